//! Generates runs in which one limit binds and all others have capacity to spare. The report must
//! name that limit and no other.

use super::remedies::report;
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

/// Each limit by its name in JSON, with the words by which `Why` names it.
const LIMITS: [(&str, &[&str]); 7] = [
    ("link", &["the link", "its link"]),
    ("host-interface", &["interface of `app`", "host of `app`"]),
    (
        "broker-interface",
        &[
            "brokers' network",
            "broker 1 uses",
            "broker 2 uses",
            "broker 3 uses",
        ],
    ),
    ("disk", &["disk"]),
    ("quota", &["quota"]),
    ("round-trip", &["round trip"]),
    ("synchronous-send", &["`app` waits for"]),
];
const CLIENTS: [&str; 2] = ["java", "librdkafka"];
/// The load, as a multiple of the capacity that binds.
const OVERLOADS: [f64; 3] = [1.5, 3.0, 10.0];
/// The delivery timeouts in seconds. Records expire with the first, and only wait with the second.
const TIMEOUTS: [u64; 2] = [6, 120];
/// The capacity of a limit that does not bind, as a multiple of the load.
const SPARE: f64 = 3.0;
const RECORD_BYTES: f64 = 1_000.0;

#[derive(Clone, Copy, Debug)]
struct Run {
    /// `None` if no limit binds.
    limit: Option<&'static str>,
    client: &'static str,
    overload: f64,
    timeout: u64,
}

impl Run {
    /// Three brokers each lead one partition and store all three.
    fn scenario(self) -> String {
        let Self {
            limit,
            client,
            overload,
            timeout,
        } = self;

        // One batch of 16 records for each broker in 200 ms, or one record in 10 ms.
        let (rtt, capacity, application) = match limit {
            Some("round-trip") => ("200ms", 240.0, ""),
            Some("synchronous-send") => ("10ms", 100.0, ", await = 'each'"),
            _ => ("2ms", 200.0, ""),
        };
        let rate = capacity * overload;
        let bytes = |name: &str, share: f64| {
            let factor = if limit == Some(name) {
                1.0 / overload
            } else {
                SPARE
            };
            format!("'{:.0}B/s'", rate * RECORD_BYTES * share * factor)
        };
        let link = bytes("link", 1.0 / 3.0);
        let host = bytes("host-interface", 1.0);
        let interface = bytes("broker-interface", 1.0);
        let disk = bytes("disk", 1.0);
        let quota = bytes("quota", 1.0 / 3.0);
        let in_flight = if limit == Some("round-trip") { 1 } else { 5 };
        let brokers = (1..=3).map(|id| format!("{{ id = {id}, host-bandwidth = {interface} }}"));
        let brokers = brokers.collect::<Vec<_>>().join(", ");

        format!(
            "scenario = {{ title = 'Generated', duration = '40s' }}
            cluster = {{ brokers = 3, append-rate = {disk} }}
            broker = [{brokers}]
            topic = [{{ name = 'rows', partitions = 3, replication-factor = 3 }}]
            link = [{{ between = ['app', '*'], rtt = '{rtt}', bandwidth = {link} }}]
            quota = [{{ client-id = 'app', producer-byte-rate = {quota} }}]
            [[producer]]
            name = 'app'
            client = '{client}'
            host-bandwidth = {host}
            config.client.id = 'app'
            config.batch.size = 16384
            config.max.in.flight.requests.per.connection = {in_flight}
            config.request.timeout.ms = {}
            config.delivery.timeout.ms = {}
            load = [{{ topic = 'rows', rate = {rate}, value.bytes = 1000, key.uniform = 9000{application} }}]",
            500 * timeout,
            1_000 * timeout,
        )
    }
}

fn runs() -> Vec<Run> {
    let mut runs = Vec::new();
    for timeout in TIMEOUTS {
        for overload in OVERLOADS {
            for client in CLIENTS {
                let limits = LIMITS.iter().map(|it| Some(it.0)).chain([None]);
                runs.extend(limits.map(|limit| Run {
                    limit,
                    client,
                    overload,
                    timeout,
                }));
            }
        }
    }
    runs
}

fn check(tier: Tier) {
    let sandbox = Sandbox::empty();
    let mut misses = Vec::new();
    // The stride has no factor in common with the eight kinds of runs.
    for run in tier.select(runs(), 13) {
        sandbox.write("run.toml", run.scenario());
        let report = report(&sandbox, "run.toml");
        let why = report["answer"]["why"].as_str().unwrap_or_default();
        let why = why.to_lowercase();

        // A synchronous send is slow because of the round trip.
        let is_implied = |name| name == "round-trip" && run.limit == Some("synchronous-send");
        let named = LIMITS
            .iter()
            .filter(|(name, words)| words.iter().any(|it| why.contains(it)) && !is_implied(*name));
        let problems = report["problems"].as_array().expect("a list").iter();
        let found = problems.filter_map(|it| it["bottleneck"].as_str());
        if !named.map(|it| it.0).eq(run.limit) || !found.eq(run.limit) {
            misses.push(format!("{run:?}: {}", report["answer"]));
        }
    }
    assert!(misses.is_empty(), "{}", misses.join("\n"));
}

#[test]
fn a_sampled_run_names_its_one_binding_limit_and_no_other() {
    check(Tier::Sample);
}

#[test]
fn request_handlers_are_named_only_if_they_are_too_few() {
    // 30 producers send 3,000 requests/s of 2 ms, which is work for 6 handlers.
    let sandbox = Sandbox::empty();
    for (threads, expected) in [(2, Some("request-handlers")), (16, None)] {
        let text = format!(
            "scenario.duration = '30s'
            cluster = {{ brokers = 1, request-time = '2ms', config.num.io.threads = {threads} }}
            topic = [{{ name = 'rows' }}]
            [[producer]]
            name = 'app'
            count = 30
            config = {{ linger.ms = 0, batch.size = 0 }}
            load = [{{ topic = 'rows', rate = 100 }}]"
        );
        sandbox.write("run.toml", text);
        let report = report(&sandbox, "run.toml");
        let found = report["problems"][0]["bottleneck"].as_str();
        assert_eq!(found, expected, "{}", report["answer"]);
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "88 runs with their replays"]
    fn every_remaining_run_names_its_one_binding_limit_and_no_other() {
        check(Tier::Rest);
    }
}
