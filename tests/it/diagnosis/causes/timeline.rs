//! Seeded property tests of a report's timeline. The witnesses are separate runs without replays,
//! which end at the time of a row or lack an action.

use kdrill::session::{Memory, Session};
use serde_json::Value;

use super::remedies::report;
use crate::library::demos::words;
use crate::support::sandbox::Sandbox;
use crate::support::seconds;
use crate::support::tier::Tier;

const CLIENTS: [&str; 4] = [
    "config = { request.timeout.ms = 4000, delivery.timeout.ms = 12000 }",
    "client = 'librdkafka', config = { enable.idempotence = true, message.timeout.ms = 12000 }",
    "config = { request.timeout.ms = 4000, delivery.timeout.ms = 12000, buffer.memory = 262144 }",
    "client = 'librdkafka', config = { message.timeout.ms = 12000, \
     queue.buffering.max.kbytes = 256 }",
];
/// The commands that start an outage, the one that ends it, and the replication factor.
const OUTAGES: [(&[&str], &str, usize); 6] = [
    (&["disk slow 3 5KiB/s"], "broker stop 3", 3),
    (&["broker kill 1", "broker kill 2"], "broker start 1", 3),
    (&["link cut app *"], "link heal app *", 3),
    (&["broker kill 2"], "broker start 2", 1),
    (&["link refuse app *"], "link heal app *", 3),
    (&["consumer crash readers"], "consumer restart readers", 3),
];
const IDLE: &str = "kafka-configs.sh --alter --topic orders --add-config retention.ms=86400000";
const RATE: f64 = 40.0;
const RUNS: usize = 2 * CLIENTS.len() * OUTAGES.len();
const STRIDE: usize = 7;

#[derive(Clone)]
struct Incident {
    seed: usize,
    /// The faults, the action that changes nothing, and the one that ends the outage.
    timeline: Vec<(usize, &'static str)>,
}

fn number(value: &Value) -> f64 {
    value.as_f64().expect("a number")
}

fn rows(report: &Value) -> &[Value] {
    report["timeline"].as_array().expect("a list")
}

fn partitions(report: &Value) -> impl Iterator<Item = &Value> {
    report["partitions"].as_object().expect("a table").values()
}

fn isr(partition: &Value) -> &[Value] {
    partition["isr"].as_array().expect("a list")
}

fn undelivered(report: &Value) -> f64 {
    number(&report["summary"]["delivery"]["records_offered"])
        - number(&report["totals"]["records_acked"])
}

impl Incident {
    /// The seeds below [`RUNS`] give every combination, with a quick and a slow response.
    fn new(seed: usize) -> Self {
        let (faults, ending, _) = OUTAGES[seed % OUTAGES.len()];
        let start = 10 + seed % 11;
        let outage = if seed < RUNS / 2 { 40 } else { 100 };
        let faults = faults.iter().map(|&it| (start, it));
        let actions = [(start + 5 + seed % 13, IDLE), (start + outage, ending)];
        Self {
            seed,
            timeline: faults.chain(actions).collect(),
        }
    }

    fn has_readers(&self) -> bool {
        self.timeline[0].1.starts_with("consumer")
    }

    fn sandbox(&self) -> Sandbox {
        let seed = self.seed;
        let replicas = OUTAGES[seed % OUTAGES.len()].2;
        let entries = self.timeline.iter();
        let entries: Vec<_> = entries
            .map(|(at, line)| format!("{{ at = '{at}s', do = '{line}' }}"))
            .collect();
        let mut text = format!(
            "scenario = {{ duration = '170s', seed = {seed} }}\ncluster.brokers = 3\n\
             topic = [{{ name = 'orders', partitions = 6, replication-factor = {replicas}, \
             config.min.insync.replicas = {} }}]\n\
             producer = [{{ name = 'app', {}, load = [{{ topic = 'orders', rate = {RATE}, \
             value.bytes = 1024, key.uniform = 5000 }}] }}]\ntimeline = [{}]\n",
            replicas.min(2),
            CLIENTS[seed / OUTAGES.len() % CLIENTS.len()],
            entries.join(", "),
        );
        if self.has_readers() {
            text += "consumer = [{ group = 'readers', topic = 'orders' }]\n";
        }
        let sandbox = Sandbox::empty();
        sandbox.write("run.toml", text);
        sandbox
    }

    fn report(&self) -> Value {
        report(&self.sandbox(), "run.toml")
    }

    fn witness(&self, options: &str) -> Value {
        report(
            &self.sandbox(),
            &format!("run.toml --replay-budget 0 {options}"),
        )
    }

    fn until(&self, seconds: f64) -> Value {
        self.witness(&format!("--until {seconds:.3}s"))
    }

    /// Whether the run agrees with a row that is no command. An unknown text is not true.
    fn confirms(&self, text: &str, at: f64) -> bool {
        let [before, now] = [-0.05, 0.05].map(|it| self.until(at + it));
        let begins = |total: &str| before["totals"][total] == 0 && now["totals"][total] != 0;
        let counts = |holds: fn(&Value) -> bool| {
            text.starts_with(&format!(
                "{} ",
                partitions(&now).filter(|it| holds(it)).count()
            ))
        };
        let lag = |report: &Value| number(&report["summary"]["consumers"]["lag"]);
        let has = |words| text.contains(words);

        if has("records fail") {
            begins("records_failed")
        } else if has("send() calls are refused") {
            begins("refusals")
        } else if has("records are duplicated") {
            now["totals"]["records_duplicated"] != 0
        } else if has("is full") {
            number(&now["summary"]["buffer"]["buffer_peak_share"]) > 0.9
        } else if has("acks=all waits for broker 3") {
            let waits = |it: &Value| number(&it["high_watermark"]) < number(&it["log_end_offset"]);
            partitions(&now).any(|it| waits(it) && isr(it).contains(&3.into()))
        } else if has("partitions are under min.insync.replicas=2") {
            counts(|it| isr(it).len() < 2)
        } else if has("partitions are offline") {
            counts(|it| it["leader"].is_null())
        } else if has("keeps its partitions") {
            now["consumers"]["readers"]["members"] == 1 && lag(&now) > 5.0 * RATE
        } else if has("the group removes `readers") {
            // The crash is this far back, with the default `session.timeout.ms`.
            let silence = at - self.timeline[0].0 as f64;
            let members = |report: &Value| number(&report["consumers"]["readers"]["members"]);
            (42.0..=45.1).contains(&silence) && members(&now) < members(&before)
        } else if has("`readers` falls behind") {
            // A healthy lag is at most the 5 s between two commits.
            lag(&self.until(at - 6.0)) <= 6.0 * RATE && lag(&self.until(at + 7.0)) > 6.0 * RATE
        } else if has("`readers` begins to catch up") {
            let [earlier, later] = [-5.0, 10.0].map(|it| lag(&self.until(at + it)));
            earlier < lag(&now) && later < lag(&now)
        } else if has("`readers` has caught up") {
            // The lag falls only with the next commit, which is due within 5 s.
            let committed = self.until(at + 5.0);
            lag(&self.until(at - 5.0)) > 10.0 * RATE && lag(&committed) <= 6.0 * RATE
        } else if has("`readers` has no members") {
            now["consumers"]["readers"]["members"] == 0
        } else if has("`app` has recovered") {
            let harm = |report: &Value| {
                let harms = [
                    "records_failed",
                    "refusals",
                    "records_unsent",
                    "records_late",
                    "records_duplicated",
                    "records_reordered",
                ];
                harms.map(|it| report["totals"][it].clone())
            };
            let waiting = |report: &Value| number(&report["totals"]["records_under_way"]);
            let acked = |report: &Value| number(&report["totals"]["records_acked"]);
            let [earlier, later] = [-2.0, 1.0].map(|it| self.until(at + it));
            let is_out = partitions(&now).all(|it| !isr(it).contains(&3.into()));
            (waiting(&earlier) > waiting(&later) || harm(&earlier) != harm(&later))
                && acked(&now) < acked(&later)
                && harm(&later) == harm(&self.witness(""))
                && (is_out || !has("broker 3 out of the ISR"))
        } else {
            false
        }
    }

    /// Returns the rows that the run does not confirm.
    fn false_rows(&self, report: &Value) -> Vec<String> {
        let seed = self.seed;
        let mut commands = Vec::new();
        let mut misses = Vec::new();
        for row in rows(report) {
            let text = row["text"].as_str().expect("text");
            let at = number(&row["seconds"]);
            if row["kind"] == "cause" || row["kind"] == "action" {
                commands.push((at as usize, text.replace('\'', "")));
            } else if !self.confirms(text, at) {
                misses.push(format!("seed {seed}: {text} at {at}"));
            }
        }
        let given = self.timeline.iter().map(|&(at, it)| (at, it.to_owned()));
        assert_eq!(commands, given.collect::<Vec<_>>(), "seed {seed}");
        let last = rows(report).last().expect("a row");
        assert_eq!(last["kind"], "recovery", "seed {seed}");
        misses
    }

    fn check_credit(&self, report: &Value) {
        let seed = self.seed;
        let actions = rows(report).iter().filter(|it| it["kind"] == "action");
        let [idle, ending] = actions.collect::<Vec<_>>()[..] else {
            panic!("seed {seed}: {:#}", report["timeline"]);
        };
        assert_eq!(idle["verdict"], "no effect", "seed {seed}");

        let mut unaided = self.clone();
        unaided.timeline.pop();
        let measure = |report: &Value| {
            if self.has_readers() {
                number(&report["summary"]["consumers"]["lag_peak"])
            } else {
                undelivered(report)
            }
        };
        let saved = measure(&unaided.witness("")) - measure(report);
        let effect = &ending["effects"][0];
        let credited = number(&effect["before"]) - number(&effect["after"]);
        // Records that are under way at the end are neither delivered nor missed.
        assert!(
            saved > 10.0 * RATE && (credited - saved).abs() <= RATE,
            "seed {seed}: {ending} against {saved}"
        );
    }

    /// Returns the number of figures that it has compared.
    fn check_command(&self, original: &Value) -> usize {
        let sandbox = self.sandbox();
        let brief = sandbox.run("run run.toml --brief", 0).out;
        let Some((_, rest)) = brief.split_once("Try it   kdrill ") else {
            return 0;
        };
        let rest = rest.replace("\\\n", "");
        let command = rest.lines().next().expect("a line");
        let fixed = report(&sandbox, &format!("{command} --replay-budget 0"));

        let table = &original["replays"]["problems"][0]["fixes"][0]["table"];
        let table = table.as_array().expect("a list");
        for row in table {
            let [label, before, after] =
                ["label", "before", "after"].map(|it| row[it].as_str().expect("text"));
            let printed = format!("{label} {before} {after}");
            assert!(words(&brief).contains(&printed), "{printed}: {brief}");
            let (path, unit) = figure(label);
            for (shown, run) in [(before, original), (after, &fixed)] {
                let digits = shown.replace(|it: char| !it.is_ascii_digit() && it != '.', "");
                let unit = if shown.ends_with(" ms") { 0.001 } else { unit };
                let value = number(run.pointer(path).expect("that field")) / unit;
                let last_digit = if shown.contains('.') { 0.1 } else { 0.51 };
                assert!(
                    (digits.parse::<f64>().expect("a number") - value).abs() <= last_digit,
                    "seed {}: {printed} against {value} for {command}",
                    self.seed
                );
            }
        }
        table.len()
    }
}

/// The field of a report behind a row of a fix's table, and the row's unit in that field's.
fn figure(label: &str) -> (&'static str, f64) {
    match label {
        "delivered" => ("/summary/delivery/delivered_share", 0.01),
        "failed" => ("/totals/records_failed", 1.0),
        "refused" => ("/totals/refusals", 1.0),
        "never sent" => ("/totals/records_unsent", 1.0),
        "late" => ("/totals/records_late", 1.0),
        "duplicated" => ("/totals/records_duplicated", 1.0),
        "reordered" => ("/totals/records_reordered", 1.0),
        "lost" => ("/totals/records_lost_acknowledged", 1.0),
        "p99" => ("/summary/latency/latency_p99_seconds", 1.0),
        "peak lag" => ("/summary/consumers/lag_peak", 1.0),
        _ => panic!("no field is known for `{label}`"),
    }
}

fn check_incidents(tier: Tier) {
    let mut figures = 0;
    let mut misses = Vec::new();
    for incident in tier.select((0..RUNS).map(Incident::new), STRIDE) {
        let report = incident.report();
        misses.extend(incident.false_rows(&report));
        incident.check_credit(&report);
        figures += incident.check_command(&report);
    }
    assert!(misses.is_empty(), "{misses:#?}");
    assert!(figures >= 10, "{figures}");
}

/// While a client cannot reach any broker, stopping and starting one does nothing for it.
fn check_useless_restarts(tier: Tier) {
    let incidents = (0..RUNS).map(Incident::new);
    let cut = incidents.filter(|it| it.timeline[0].1.starts_with("link"));
    for mut incident in tier.select(cut, STRIDE) {
        let start = incident.timeline[0].0;
        let seed = incident.seed;
        let pair = [
            (start + 19, "broker stop 2"),
            (start + 27, "broker start 2"),
        ];
        incident.timeline.splice(1..2, pair);
        let report = incident.report();
        let actions = rows(&report).iter().filter(|it| it["kind"] == "action");
        let is_gain = |it: &Value| number(&it["after"]) < number(&it["before"]);
        let gains: Vec<_> = actions
            .map(|it| {
                it["effects"]
                    .as_array()
                    .expect("a list")
                    .iter()
                    .any(is_gain)
            })
            .collect();
        assert_eq!(
            gains,
            [false, false, true],
            "seed {seed}: {:#}",
            report["timeline"]
        );
    }
}

#[test]
fn sampled_rows_are_true_and_their_credit_and_tables_agree_with_separate_runs() {
    check_incidents(Tier::Sample);
}

#[test]
fn a_sampled_stop_and_start_that_help_nobody_get_no_credit() {
    check_useless_restarts(Tier::Sample);
}

#[test]
fn the_witnesses_deny_a_row_at_the_wrong_time_or_with_the_wrong_count() {
    // Broker 2 has the only replica of two partitions, and is down from 13 s to 53 s.
    let incident = Incident::new(3);
    assert!(incident.confirms("2 partitions are offline", 30.0));
    for (text, at) in [
        ("2 partitions are offline", 12.0),
        ("2 partitions are offline", 70.0),
        ("3 partitions are offline", 30.0),
        ("records fail", 20.0),
        ("records fail", 40.0),
        ("`app` has recovered", 45.0),
        ("`app` has recovered", 90.0),
    ] {
        assert!(!incident.confirms(text, at), "{text} at {at}");
    }
}

#[test]
fn a_picture_has_the_times_notes_and_effects_of_the_report_and_no_keys() {
    let sandbox = Sandbox::of("answers");
    let report = report(&sandbox, "noted-night.toml");
    for size in ["80x24", "120x36"] {
        let line = format!("shot noted-night.toml --size {size} --format txt");
        let picture = words(&sandbox.run(&line, 0).out);
        let actions = rows(&report).iter().filter(|it| it["kind"] == "action");
        for (number, action) in (1..).zip(actions) {
            let [time, verdict] = ["time", "verdict"].map(|it| action[it].as_str().unwrap());
            for text in [&format!("{time} ● {number}. "), verdict] {
                assert!(picture.contains(text), "{text}: {picture}");
            }
        }
        assert!(
            picture.contains("1. Bigger buffer") && !picture.contains("quit"),
            "{picture}"
        );
    }
}

#[test]
fn an_action_on_the_line_of_a_fault_keeps_its_number() {
    let line = "shot early-election.toml --size 80x24 --format txt";
    let picture = Sandbox::of("answers").run(line, 0).out;
    let lane = picture.lines().find(|it| it.contains("faults"));
    let marks = ["●1", "●2", "●3"].map(|mark| lane.is_some_and(|it| it.contains(mark)));
    assert_eq!(marks, [true; 3], "{picture}");
}

#[test]
fn a_comparison_is_drawn_if_its_file_is_a_picture() {
    let sandbox = Sandbox::of("answers");
    let diff = "diff filling.toml --b linger.ms=5 -o";
    sandbox.run(&format!("{diff} both.png"), 1);
    let bytes = std::fs::read(sandbox.path("both.png")).unwrap();
    assert!(bytes.starts_with(b"\x89PNG"));
    sandbox.run(&format!("{diff} both.svg"), 1);
    assert!(sandbox.read("both.svg").contains("linger.ms=5"));
}

#[test]
fn a_time_of_day_is_the_same_as_its_offset_and_needs_a_start() {
    let sandbox = Sandbox::of("answers");
    let digest = |at: &str| {
        let options = format!("--replay-budget 0 --set timeline.2.at={at}");
        report(&sandbox, &format!("stop-helps.toml {options}"))["digest"].clone()
    };
    // It starts at 02:12.
    assert_eq!(digest("02:13:30"), digest("90s"));
    assert_ne!(digest("02:13:31"), digest("90s"));
    sandbox
        .run("run useless-restart.toml --set timeline.2.at=02:13", 2)
        .has("start");
}

#[test]
fn a_saved_session_keeps_its_notes() {
    let sandbox = Sandbox::of("answers");
    let scenario = sandbox.open("noted-night.toml", &[]);
    let mut session = Session::open(scenario, Memory::Snapshots);
    let _ = session.advance_to(seconds(200.0), u64::MAX);
    session.save(Some(&sandbox.path("saved.toml"))).unwrap();
    let timeline = |name| report(&sandbox, &format!("{name} --until 200s"))["timeline"].clone();
    let saved = timeline("saved.toml");
    assert_eq!(saved[0]["note"], "Disk degrades");
    assert_eq!(saved, timeline("noted-night.toml"));
}

#[test]
fn the_load_of_a_clone_is_due_once_with_a_shared_id_and_ends_with_its_process() {
    let sandbox = Sandbox::of("answers");
    // The records that were sent or due, in seconds of one load of 80 records/s.
    let seconds = |options: &str| {
        let report = report(
            &sandbox,
            &format!("second-copy.toml --replay-budget 0 {options}"),
        );
        let totals = ["records_sent", "records_unsent"].map(|it| number(&report["totals"][it]));
        totals.iter().sum::<f64>() / 80.0
    };
    // The run lasts 240 s, and the clone lives from 30 s to 165 s. Each instance has its own
    // start-ups and commits.
    let shared = seconds("");
    assert!((240.0 - shared).abs() < 10.0, "{shared}");
    for (at, both) in [(30, 135.0), (100, 65.0)] {
        let deploy = "do=\"deploy settle-clone transactional.id=own\"";
        let apart = seconds(&format!("--set 'timeline.5={{at=\"{at}s\",{deploy}}}'"));
        assert!((240.0 + both - apart).abs() < 10.0, "{apart} from {at} s");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "a run with its replays and its witnesses for each seed"]
    fn remaining_rows_are_true_and_their_credit_and_tables_agree_with_separate_runs() {
        check_incidents(Tier::Rest);
    }

    #[test]
    #[ignore = "a run with its replays for each seed"]
    fn no_remaining_stop_and_start_that_help_nobody_get_credit() {
        check_useless_restarts(Tier::Rest);
    }
}
