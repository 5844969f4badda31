//! A property of all routes to a changed run: at the prompt, as flags, in the file, by a reload
//! and through a saved file.

use std::path::{Path, PathBuf};

use rand::{Rng, SeedableRng};
use rand_pcg::Pcg64;

use super::*;
use crate::scenario::{Overrides, Source, open, quoted};

const FAULTS: [&str; 7] = [
    "broker kill 2",
    "broker stop 3",
    "broker pause 1 --for 3s",
    "link cut auditor 1",
    "rate auditor 60",
    "kafka-topics.sh --alter --topic orders --partitions 6",
    "producer restart shop",
];
const QUERIES: [&str; 2] = [
    "query up",
    "query sum by (topic) (kafka_log_log_logendoffset)",
];

/// The values of the scenario file. Each can also be changed by a path or a short name.
#[derive(Clone)]
struct Values {
    seed: u32,
    brokers: u32,
    replicas: u32,
    linger: u32,
    rate: u32,
    is_focused: bool,
    /// Seconds and commands.
    timeline: Vec<(u64, &'static str)>,
}

impl Values {
    fn focus(&self) -> &'static str {
        if self.is_focused { "['shop']" } else { "[]" }
    }

    fn timeline(&self) -> String {
        let entry = |(at, line): &(u64, &str)| format!("{{ at = '{at}s', do = {} }}", quoted(line));
        format!(
            "[{}]",
            self.timeline
                .iter()
                .map(entry)
                .collect::<Vec<_>>()
                .join(", ")
        )
    }

    fn write(&self, path: &Path) {
        let Self {
            seed,
            brokers,
            replicas,
            linger,
            rate,
            ..
        } = self;
        let focus = self.focus();
        let timeline = self.timeline();
        let text = format!(
            "timeline = {timeline}
            scenario = {{ title = 'Routes', duration = '30s', seed = {seed}, focus = {focus} }}
            cluster.brokers = {brokers}
            [[topic]]
            name = 'orders'
            partitions = 3
            replication-factor = {replicas}
            [[topic]]
            name = 'audit'
            partitions = 2
            replication-factor = 2
            [[producer]]
            name = 'shop'
            config.linger.ms = {linger}
            config.metadata.max.age.ms = 2000
            load = [{{ topic = 'orders', rate = {rate}, key = {{ uniform = 20 }} }}]
            [[producer]]
            name = 'auditor'
            client = 'librdkafka'
            load = [{{ topic = 'audit', rate = 10, arrival = 'poisson' }}]
            [[expect]]
            metric = 'ledger.shop.records-failed'
            equals = 0
            [[expect]]
            metric = 'ledger.shop.records-acked'
            at = '15s'
            above = 290"
        );
        std::fs::write(path, text).unwrap();
    }

    fn flags(&self) -> Overrides {
        let set = vec![
            format!("topic.orders.replication-factor={}", self.replicas),
            format!("producer.shop.config.linger.ms={}", self.linger),
            format!("producer.shop.load.1.rate={}", self.rate),
            format!("scenario.focus={}", self.focus()),
            format!("timeline={}", self.timeline()),
        ];
        Overrides {
            seed: Some(self.seed.into()),
            set,
            ..Overrides::default()
        }
    }
}

fn load(path: &Path, overrides: &Overrides) -> Scenario {
    open(Source::Path(PathBuf::from(path)), overrides).unwrap()
}

/// The digest, warnings, verdicts, caveats and query results of the whole run.
fn results(mut session: Session) -> Vec<String> {
    session.run_to("", SimTime::NEVER).unwrap();

    let mut results = vec![
        session.digest().to_string(),
        format!("{:?}", session.insight().warnings().all()),
        format!("{:?}", session.insight().judgements()),
        format!("{:?}", session.caveats()),
    ];
    results.extend(QUERIES.map(|query| session.command(query).unwrap()));
    results
}

/// Makes one drawn change at the prompt, at `second`, and the same change to `values`.
fn change(
    session: &mut Session,
    values: &mut Values,
    second: u64,
    draw: &mut impl FnMut(usize) -> usize,
) {
    session.run_to("", SimTime::from_seconds(second)).unwrap();
    let (key, value) = match draw(9) {
        0 => {
            values.linger = draw(200) as u32;
            ("linger.ms", values.linger.to_string())
        }
        1 => {
            values.rate = 10 + draw(30) as u32;
            ("rate", values.rate.to_string())
        }
        2 => {
            values.replicas = 1 + draw(3) as u32;
            ("replication-factor", values.replicas.to_string())
        }
        3 => {
            values.seed = draw(1000) as u32;
            ("scenario.seed", values.seed.to_string())
        }
        4 => {
            values.is_focused = true;
            ("scenario.focus", values.focus().to_owned())
        }
        5 => {
            let faults = session.applied_faults();
            if let Some(fault) = faults.get(draw(2)) {
                values
                    .timeline
                    .retain(|(at, _)| SimTime::from_seconds(*at) != fault.at);
                *session = session.what_if_without(fault);
            }
            return;
        }
        _ => {
            let line = FAULTS[draw(FAULTS.len())];
            // A tool reports at once that the topic has grown already.
            if session.command(line).is_ok() {
                values.timeline.push((second, line));
            }
            return;
        }
    };
    let shop = session.names().producer("shop");
    *session = session
        .what_if(shop, &[(key.to_owned(), value)], key.to_owned())
        .unwrap();
}

fn check_routes(seed: u64) {
    let mut random = Pcg64::seed_from_u64(seed);
    let mut draw = |count: usize| random.next_u32() as usize % count;
    let folder = tempfile::tempdir().unwrap();
    let [base, edited, saved] =
        ["base", "edited", "saved"].map(|it| folder.path().join(it).with_extension("toml"));
    let mut values = Values {
        seed: 1,
        brokers: 3 + draw(2) as u32,
        replicas: 1 + draw(3) as u32,
        linger: 5,
        rate: 20,
        is_focused: draw(4) == 0,
        timeline: vec![(2, FAULTS[draw(FAULTS.len())])],
    };
    values.write(&base);
    let none = Overrides::default();
    let mut typed = Session::open(load(&base, &none), Memory::Snapshots);
    for step in 1..=5 {
        change(&mut typed, &mut values, 5 * step, &mut draw);
    }
    values.write(&edited);
    typed.save(Some(&saved)).unwrap();
    let run = |path, overrides| results(Session::open(load(path, overrides), Memory::ForwardsOnly));
    let at_prompt = results(typed.clone());
    let in_file = run(&edited, &none);
    assert_eq!(at_prompt, run(&saved, &none), "saved, seed {seed}");
    assert_eq!(in_file, run(&base, &values.flags()), "flags, seed {seed}");
    // A client stays in focus when its fault is left out, so then the file has another run.
    let omitted = &typed.spec.omitted;
    if !values.is_focused || omitted.iter().all(|it| !it.line.contains("auditor")) {
        assert_eq!(at_prompt, in_file, "file, seed {seed}");
    }
    if omitted.is_empty() {
        values.timeline.truncate(1);
        values.write(&base);
        assert_eq!(
            at_prompt,
            results(typed.reloaded(load(&base, &none))),
            "reload, seed {seed}"
        );
    }
}

#[test]
fn sampled_changes_give_the_same_results_by_every_route() {
    (0..20).for_each(check_routes);
}

mod slow {
    #[test]
    #[ignore = "further seeds"]
    fn further_changes_give_the_same_results_by_every_route() {
        (20..400).for_each(super::check_routes);
    }
}
