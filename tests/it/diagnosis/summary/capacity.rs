//! Seeded property tests of how a run's end is judged. The truth of each run follows from the
//! capacity that it gives to a group, a quota, a link or a disk.

use serde_json::Value;

use super::{NO_CHANGE, number, report, result, shop, timeline};
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Limit {
    Group,
    Quota,
    Link,
    Disk,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Shape {
    Constant,
    /// Half of the load until the last quarter of the run.
    LateChange,
    /// A burst of 5 s in every 20 s.
    Bursts,
    BesideLargeService,
}

const LIMITS: [Limit; 4] = [Limit::Group, Limit::Quota, Limit::Link, Limit::Disk];
const SHAPES: [Shape; 4] = [
    Shape::Constant,
    Shape::LateChange,
    Shape::Bursts,
    Shape::BesideLargeService,
];
const RATES: [f64; 3] = [20.0, 500.0, 20_000.0];
const CLIENTS: [&str; 2] = ["java", "librdkafka"];
const CASES: usize = LIMITS.len() * SHAPES.len() * RATES.len() * CLIENTS.len();

#[derive(Clone, Copy, Debug)]
struct Case {
    seed: usize,
    limit: Limit,
    shape: Shape,
    rate: f64,
    client: &'static str,
}

impl Case {
    /// The seeds below [`CASES`] give every combination.
    fn new(seed: usize) -> Self {
        Self {
            seed,
            limit: LIMITS[seed % 4],
            shape: SHAPES[seed / 4 % 4],
            rate: RATES[seed / 16 % 3],
            client: CLIENTS[seed / 48 % 2],
        }
    }

    /// Bursts have the case's rate as their mean. A group may spread them over their period, but a
    /// producer that did so would make records late, so its bursts stay within 125%.
    fn rates(self) -> String {
        let step = |from: u32, factor: f64| {
            format!("{{ from = '{from}s', rate = {} }}", factor * self.rate)
        };
        let [high, low] = if self.limit == Limit::Group {
            [2.5, 0.5]
        } else {
            [1.15, 0.95]
        };
        let steps = match self.shape {
            Shape::LateChange => vec![step(0, 0.5), step(120, 1.0)],
            Shape::Bursts => (0..self.seconds())
                .step_by(5)
                .filter_map(|at| match at % 20 {
                    0 => Some(step(at, low)),
                    15 => Some(step(at, high)),
                    _ => None,
                })
                .collect(),
            Shape::Constant | Shape::BesideLargeService => vec![step(0, 1.0)],
        };
        steps.join(", ")
    }

    /// `share` is the capacity over the load. Framing adds at most 4% to a value.
    fn sandbox(self, share: f64) -> Sandbox {
        let value_bytes = if self.rate < 100.0 { 5_000.0 } else { 1_000.0 };
        let framing = if share > 1.0 { 1.04 } else { 1.0 };
        let bytes = format!("'{:.0}B/s'", share * self.rate * value_bytes * framing);
        let limit = match self.limit {
            Limit::Group => format!(
                "consumer = [{{ group = 'mail', topic = 'orders', rate = {} }}]",
                share * self.rate
            ),
            Limit::Quota => {
                format!("quota = [{{ client-id = 'shop', producer-byte-rate = {bytes} }}]")
            }
            Limit::Link => format!("link = [{{ between = ['shop', '1'], bandwidth = {bytes} }}]"),
            Limit::Disk => format!("broker = [{{ id = 1, append-rate = {bytes} }}]"),
        };
        let neighbour = if self.shape == Shape::BesideLargeService {
            "[[producer]]\nname = 'web'\nconfig = { linger.ms = 50, batch.size = 500000 }\n\
             load = [{ topic = 'clicks', rate = 50000, value.bytes = 50 }]"
        } else {
            ""
        };

        let Self { seed, client, .. } = self;
        let sandbox = Sandbox::empty();
        let scenario = format!(
            "scenario = {{ title = 'Capacity', duration = '160s', seed = {seed} }}\n\
             cluster.brokers = 2\n{limit}\n\
             topic = [{{ name = 'orders', replicas = [[1], [1]] }}, {{ name = 'clicks', replicas = [[2]] }}]\n\
             [[producer]]\nname = 'shop'\nclient = '{client}'\n\
             config = {{ client.id = 'shop', linger.ms = 20, batch.size = 200000 }}\n\
             [[producer.load]]\ntopic = 'orders'\nrate = [{}]\n\
             value.bytes = {value_bytes}\nkey.uniform = 5000\n{neighbour}",
            self.rates(),
        );
        sandbox.write("run.toml", scenario);
        sandbox
    }

    /// The runs end in every phase of a burst.
    const fn seconds(self) -> u32 {
        150 + self.seed as u32 % 19
    }

    fn report(self, share: f64) -> Value {
        report(
            &self.sandbox(share),
            &format!("--set scenario.duration={}s", self.seconds()),
        )
    }
}

fn has_mark(report: &Value, mark: &str) -> bool {
    let mut rows = report["summary"].as_object().expect("a summary").values();
    rows.any(|it| it["mark"] == mark)
}

fn check(case: Case) -> Result<(), String> {
    let require = |holds: bool, what: &str, report: &Value| {
        let rows = report["summary"].as_object().expect("a summary").values();
        let rows: Vec<_> = rows
            .map(|it| format!("{} {}", it["mark"], it["text"]))
            .collect();
        holds
            .then_some(())
            .ok_or_else(|| format!("{case:?}, {what}: {rows:?}"))
    };

    for share in [0.9, 0.5] {
        let short_of = case.report(share);
        require(
            has_mark(&short_of, "problem") && short_of["answer"]["why"].is_string(),
            "a deficit",
            &short_of,
        )?;
    }
    let ample = case.report(1.25);
    require(
        !has_mark(&ample, "problem") && ample["answer"]["fix"].is_null(),
        "ample",
        &ample,
    )?;
    require(
        number(&ample["summary"]["delivery"]["delivered_share"]) >= 1.0,
        "delivery",
        &ample,
    )?;
    if case.shape != Shape::Constant {
        return Ok(());
    }

    require(result(&ample).contains(NO_CHANGE), "steady", &ample)?;
    for seconds in [1, 4, 8, 15] {
        let short = report(
            &case.sandbox(0.9),
            &format!("--set scenario.duration={seconds}s"),
        );
        require(
            has_mark(&short, "problem") || result(&short).contains("too short"),
            "a short run",
            &short,
        )?;
    }
    for share in [0.95, 0.98, 0.995, 1.01, 1.25] {
        let sandbox = case.sandbox(share);
        if result(&report(&sandbox, "--set scenario.duration=30s")).contains(NO_CHANGE) {
            let long = report(&sandbox, "--set scenario.duration=300s");
            require(
                !has_mark(&long, "problem"),
                &format!("ten times as long at {share}"),
                &long,
            )?;
        }
    }
    Ok(())
}

fn check_all(tier: Tier) {
    // The seeds 0, 29, 58 and 87 include every limit, shape, rate and client.
    let seeds = tier.select(0..CASES, 29).into_iter();
    let misses: Vec<_> = seeds.filter_map(|it| check(Case::new(it)).err()).collect();
    assert!(misses.is_empty(), "{}", misses.join("\n"));
}

#[test]
fn a_sampled_deficit_is_a_problem_and_spare_capacity_is_not() {
    check_all(Tier::Sample);
}

#[test]
fn the_fix_of_a_rising_backlog_lasts() {
    for seed in 0..LIMITS.len() {
        let sandbox = Case::new(seed).sandbox(0.9);
        let tested = sandbox.run("run.toml --format json", 0).json();
        let fix = &tested["replays"]["problems"][0]["fixes"][0];
        assert_eq!(fix["verdict"], "helps", "{}", tested["answer"]);

        let sets = fix["set"].as_array().expect("a list").iter();
        let sets: Vec<_> = sets.map(|it| format!("--set {it}")).collect();
        let fixed = report(
            &sandbox,
            &format!("--set scenario.duration=30m {}", sets.join(" ")),
        );
        assert!(
            result(&fixed).contains(NO_CHANGE),
            "{fix}: {}",
            fixed["summary"]
        );
    }
}

#[test]
fn a_group_without_capacity_is_never_called_steady() {
    let pause = (10, "consumer pause mail --for 30s");
    let late_start = "rate = 200, start = '30s', config.auto.offset.reset = 'earliest'";
    let burst = [
        (10, "rate shop 600"),
        (25, "rate shop 200"),
        (140, "rate shop 400"),
    ];
    for (keys, commands, words) in [
        (
            "rate = 400",
            &[pause, (150, "consumer rate mail 100")][..],
            "rising lag",
        ),
        ("rate = 300", &burst, "rising lag"),
        (late_start, &[], "no spare capacity"),
        (
            "members = 1",
            &[(10, "link limit mail * 40KB/s")],
            "the group's link to broker",
        ),
    ] {
        let group = format!("consumer = [{{ group = 'mail', topic = 'orders', {keys} }}]");
        let report = report(
            &shop(&(timeline(commands) + &group)),
            "--set scenario.duration=3m",
        );
        assert!(
            report["answer"].to_string().to_lowercase().contains(words),
            "{}",
            report["answer"]
        );
        assert!(!result(&report).contains(NO_CHANGE));
    }
}

#[test]
fn each_group_that_falls_behind_gets_its_own_fix() {
    let groups = "consumer = [{ group = 'mail', topic = 'orders', rate = 180 }, \
                  { group = 'search', topic = 'orders', rate = 100 }]";
    let answer = shop(groups).run("run.toml --format json", 0).json()["answer"].take();
    for (section, group) in [(&answer, "search"), (&answer["also"][0], "mail")] {
        assert!(section["why"].to_string().contains(group), "{answer}");
        assert!(
            section["fix"]
                .to_string()
                .contains(&format!("in application `{group}`")),
            "{answer}"
        );
    }
}

#[test]
fn a_group_outside_the_focus_is_judged_too() {
    for (rate, mark) in [(180, "problem"), (250, "ok")] {
        let sandbox = shop(&format!(
            "consumer = [{{ group = 'mail', topic = 'orders', rate = {rate} }}]"
        ));
        let web = "[[producer]]\nname = 'web'\nload = [{ topic = 'clicks', rate = 10 }]";
        let scenario = sandbox.read("run.toml") + web;
        sandbox.write(
            "run.toml",
            scenario.replace("topic = [", "topic = [{ name = 'clicks' }, "),
        );

        for options in ["--focus web", "--exact"] {
            let row = &report(&sandbox, options)["summary"]["consumers"];
            assert_eq!(row["mark"], mark, "{options}: {row}");
        }
    }
}

#[test]
fn an_unfinished_ramp_is_undecided_and_a_rise_has_its_latest_growth() {
    let sandbox = shop("consumer = [{ group = 'mail', topic = 'orders', rate = 300 }]");
    let ramp = "rate = [{ from = '0s', rate = 100 }, { from = '20s', rate = 1100, ramp = '200s' }]";
    sandbox.write(
        "run.toml",
        sandbox.read("run.toml").replace("rate = 200", ramp),
    );
    assert!(result(&report(&sandbox, "--until 50s")).contains("too short"));

    // The deficit is 700 records/s at 200 s, and was 5 lower each second before. The last 5 s of
    // traffic, at most 5,000 records, were gained in under 8 s, at a mean of 680 or more.
    let row = &report(&sandbox, "--set scenario.duration=200s")["summary"]["consumers"];
    let growth = number(&row["lag_growth_per_second"]);
    assert!((665.0..=715.0).contains(&growth), "{row}");
}

#[test]
fn a_group_behind_a_hot_partition_gets_a_fix_that_lasts() {
    let sandbox =
        shop("consumer = [{ group = 'mail', topic = 'orders', members = 2, rate = 110 }]");
    let weights = "partition-weights = [45, 11, 11, 11, 11, 11]";
    sandbox.write(
        "run.toml",
        sandbox
            .read("run.toml")
            .replace("key.uniform = 5000", weights),
    );

    let tested = sandbox.run("run.toml --format json", 0).json();
    let problems = tested["replays"]["problems"].as_array().expect("a list");
    let rising = problems.iter().find(|it| it["symptom"] == "rising lag");
    let fix = &rising.expect("a problem")["fixes"][0];
    assert_eq!(fix["verdict"], "helps", "{}", tested["answer"]);

    let fixed = report(&sandbox, &format!("--until 10m --set {}", fix["set"][0]));
    assert_eq!(fixed["summary"]["consumers"]["mark"], "ok");
}

#[test]
fn a_fix_that_moves_a_backlog_to_a_producer_does_not_help() {
    let sandbox = shop("broker = [{ id = 3, append-rate = '190kB/s' }]");
    let options = "--set acks=1 --set topic.orders.partitions=3 --set topic.orders.leaders=[1,2]";
    let tested = sandbox
        .run(&format!("run.toml --format json {options}"), 0)
        .json();
    let problem = &tested["replays"]["problems"][0];
    assert_eq!(problem["symptom"], "rising replica lag");

    let mut fixes = problem["fixes"].as_array().expect("a list").iter();
    let leaders = fixes.find(|it| it["set"].to_string().contains("leaders"));
    assert_eq!(
        leaders.expect("a trial")["verdict"],
        "postpones",
        "{problem}"
    );
}

/// One record takes 120 ms on each of the three links, which makes it late.
#[test]
fn a_short_queue_on_narrow_links_is_only_a_cost() {
    // Each link has a third of 20 records/s of 10 kB, or 67 kB/s.
    for (bandwidth, mark) in [("85kB/s", "cost"), ("60kB/s", "problem")] {
        let sandbox = shop(&format!(
            "link = [{{ between = ['shop', '*'], bandwidth = '{bandwidth}' }}]"
        ));
        let report = report(
            &sandbox,
            "--set rate=20 --set producer.shop.load.1.value.bytes=10000",
        );
        assert_eq!(
            report["summary"]["latency"]["mark"], mark,
            "{}",
            report["summary"]
        );
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every limit, shape, rate and client"]
    fn every_deficit_is_a_problem_and_spare_capacity_is_not() {
        check_all(Tier::Rest);
    }
}
