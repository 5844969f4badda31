//! Conformance with a real client and broker when a connection is reset without idempotence: the
//! requests in flight decide the log's contents.
//!
//! The recording's relay resets on the third request or its response. That time is found here from
//! a run without a reset. The relay is at the client's end, and both ends see the reset at once. It
//! counts only the requests that it read, so one written during the reset is in flight for the
//! client but not counted.

use std::fmt::Write;
use std::ops::RangeInclusive;

use kdrill::sim::fact::{Fact, Node};
use kdrill::sim::ids::BrokerIndex;
use kdrill::sim::time::SimTime;
use serde_json::Value;

use crate::comparison::{Comparison, Tolerance, median_and_spread, range, runs};
use crate::golden;
use crate::retries::{log_of, scenario};
use crate::trace::{Trace, millis, warm_up};

const MECHANISM: &str = "retries, end to end";
const START_MS: u64 = 500;
const RECORDS: u64 = 20;
/// The request, or response, that triggers the reset; the warm-up batch is number 0.
const STRUCK: usize = 3;
/// Times that the recording's broker may take for a request, in milliseconds: they are not
/// recorded, and grew shorter from case to case while it warmed up.
const REQUEST_TIMES_MS: RangeInclusive<u32> = 1..=11;
/// Candidate times until a new connection serves its first request, in milliseconds; not recorded
/// either.
const SETUP_TIMES_MS: [f64; 4] = [0.2, 4.0, 8.0, 12.0];
/// Seeds for the jitter of the two backoffs, which is not recorded either.
const SEEDS: RangeInclusive<u32> = 1..=2;
/// The recorded clock starts this long before the first record, while the probe announces its
/// start. With `acks=0` the last callback comes 190 ms after the first record, and was recorded at
/// 204.7 to 216.2 ms in six runs; this is the median difference.
const CLOCK_AHEAD_MS: f64 = 21.0;
/// A request written this shortly before a reset may not have been read.
const UNREAD_MS: f64 = 1.5;
/// The one-way latency of the wire, and the relay's added latency, in milliseconds.
const WIRE_MS: f64 = 0.1;
const RELAY_MS: f64 = 14.9;
/// Commands run after all other events of the same time, so schedule them just before.
const JUST_BEFORE_MS: f64 = 0.001;

/// Compares every case with a reset and without idempotence.
pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("retries-live");
    let cases = golden.cases.iter();
    cases
        .filter_map(|(case, real)| Reset::named(case)?.compare(&golden.path(case), real))
        .collect()
}

struct Reset<'a> {
    strikes: Strikes,
    acks: &'a str,
    in_flight: u32,
}

/// The message that the reset replaces.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Strikes {
    Request,
    Response,
}

/// The outcome of a simulated run.
struct Simulated {
    log: String,
    requests: RangeInclusive<usize>,
    settled_ms: f64,
}

impl Simulated {
    fn is_recorded(&self, log: &str, requests: u64) -> bool {
        self.log == log && self.requests.contains(&(requests as usize))
    }
}

impl<'a> Reset<'a> {
    /// `reset-after|before-acks-ACKS-in-flight-N`.
    fn named(case: &'a str) -> Option<Self> {
        let (when, rest) = case.strip_prefix("reset-")?.split_once("-acks-")?;
        let (acks, in_flight) = rest.split_once("-in-flight-")?;
        let strikes = if when == "after" {
            Strikes::Response
        } else {
            Strikes::Request
        };
        Some(Self {
            strikes,
            acks,
            in_flight: in_flight.parse().ok()?,
        })
    }

    /// Compares medians over the whole grid of unrecorded timings. A log has no median, so each
    /// recorded log must be among the grid's outcomes, with the same number of requests.
    fn compare(&self, path: &str, real: &Value) -> Option<Comparison> {
        let simulated: Vec<_> = REQUEST_TIMES_MS
            .flat_map(|time| self.simulate(time))
            .collect();
        let median =
            |of: fn(&Simulated) -> f64| median_and_spread(simulated.iter().map(of).collect()).0;
        let requests = runs(&real["produce_requests"]);
        let mut comparison = Comparison::new(path, MECHANISM).calibrated(
            "Connection resets run on a grid of 88 timings (request time 1 to 11 ms, connection \
             setup 0.2 to 12 ms, two seeds). Numbers are medians over the grid; a recorded log \
             only has to occur somewhere in it. A 21 ms clock offset comes from the acks=0 runs.",
        );
        for (log, count) in real["logs"].as_array()?.iter().zip(&requests) {
            let log = log.as_str()?;
            let occurs = simulated
                .iter()
                .any(|run| run.is_recorded(log, *count as u64));
            comparison = comparison.text(
                format!("log `{log}` occurs with {count} requests"),
                "true",
                occurs.to_string(),
            );
        }
        let (low, high) = range(&requests);
        let unread = f64::from(u8::from(self.in_flight > 1));
        comparison = comparison.number(
            "Produce requests",
            median_and_spread(requests).0,
            median(|run| *run.requests.end() as f64),
            Tolerance::Range(low, high + unread, "recorded range plus any unread request"),
        );
        // The acks=0 runs calibrate the clock, so their times are not compared.
        if self.acks == "0" {
            return Some(comparison);
        }
        let (settled_ms, spread) = median_and_spread(runs(&real["last_settled_ms"]));
        Some(comparison.number(
            "last callback, ms",
            settled_ms - CLOCK_AHEAD_MS,
            median(|run| run.settled_ms),
            Tolerance::Share(spread + 0.05, "recorded spread plus 5%"),
        ))
    }

    /// One run for each seed and each connection setup time.
    fn simulate(&self, request_time_ms: u32) -> Vec<Simulated> {
        let strikes_ms = self.strikes_ms(request_time_ms);
        let each = SEEDS.flat_map(|seed| SETUP_TIMES_MS.map(|setup_ms| (seed, setup_ms)));
        each.map(|(seed, setup_ms)| self.strike((seed, request_time_ms), (strikes_ms, setup_ms)))
            .collect()
    }

    fn strike(&self, run: (u32, u32), (strikes_ms, setup_ms): (f64, f64)) -> Simulated {
        let one_way_ms = setup_ms / 2.0;
        let struck = [
            (strikes_ms, "link reset trips 1".to_string()),
            (strikes_ms, format!("link delay trips 1 {one_way_ms}ms")),
        ];
        // Without the relay's delay, ApiVersions is answered a round trip after the handshake.
        let undelayed = self.run(run, &struck);
        let handshake_ends_ms =
            ready_ms(&undelayed, strikes_ms) - 2.0 * (one_way_ms + WIRE_MS) - 0.5 * WIRE_MS;
        let [reset, no_delay] = struck;
        let commands = [reset, no_delay, (handshake_ends_ms, relay())];
        let trace = self.run(run, &commands);
        let is_retry = |fact: &Fact| matches!(fact, Fact::BatchRetried { .. });
        let retries = trace.facts.iter().filter(|f| is_retry(&f.fact)).count();
        let last = trace.acknowledged.last().map(|batch| batch.at);
        // Each batch has its own request; the warm-up does not count.
        let requests = (trace.acknowledged.len() + retries).saturating_sub(1);
        let unread = usize::from(self.may_be_unread(strikes_ms));
        Simulated {
            log: log_of(&trace).join(" "),
            requests: requests.saturating_sub(unread)..=requests,
            settled_ms: last.map_or(f64::NAN, |at| in_ms(at) - START_MS as f64),
        }
    }

    /// With several requests in flight, a record is written as it is sent, every 10 ms.
    fn may_be_unread(&self, strikes_ms: f64) -> bool {
        self.in_flight > 1 && (strikes_ms - START_MS as f64) % 10.0 < UNREAD_MS
    }

    /// The time just before the third request reaches the broker, or its response the client.
    fn strikes_ms(&self, request_time_ms: u32) -> f64 {
        let untouched = self.run((1, request_time_ms), &[]);
        let moment = match self.strikes {
            Strikes::Response => untouched.acknowledged.get(STRUCK).map(|b| in_ms(b.at)),
            Strikes::Request => untouched
                .appended
                .get(STRUCK)
                .map(|batch| in_ms(batch.at) - f64::from(request_time_ms)),
        };
        moment.unwrap_or(f64::NAN) - JUST_BEFORE_MS
    }

    /// The other brokers of the recording's cluster are not behind the relay.
    fn run(&self, (seed, request_time_ms): (u32, u32), commands: &[(f64, String)]) -> Trace {
        let mut rest = warm_up(1..2);
        for number in 0..RECORDS {
            let at = START_MS + number * 10;
            let call = format!("produce events value=r{number} partition=0");
            let _written = writeln!(rest, "[[producer.script]]\nat = \"{at}ms\"\ndo = '{call}'");
        }
        for (at, command) in [(0.0, relay())].iter().chain(commands) {
            let _written = writeln!(rest, "[[timeline]]\nat = \"{at:.4}ms\"\ndo = '{command}'");
        }
        let cluster = format!(
            "link = {{ rtt = \"{}ms\", bandwidth = \"1Gbit/s\" }}\n\
             request-time = \"{request_time_ms}ms\"",
            2.0 * WIRE_MS,
        );
        let setting = (self.acks, false, self.in_flight);
        let scenario = scenario(&cluster, setting, &rest)
            .replace("brokers = 1", "brokers = 3")
            .replace(
                "replication-factor = 1",
                "replication-factor = 1\nleaders = [1, 1]",
            );
        Trace::to_end("2s", &format!("seed = {seed}\n{scenario}"))
    }
}

fn relay() -> String {
    format!("link delay trips 1 {RELAY_MS}ms")
}

/// The time at which the client has reconnected to the broker.
fn ready_ms(trace: &Trace, after_ms: f64) -> f64 {
    let ready = trace.facts.iter().find(|stamped| {
        let node = Node::Broker(BrokerIndex(0));
        let is_it = matches!(stamped.fact, Fact::Connected { node: of, .. } if of == node);
        is_it && in_ms(stamped.at) > after_ms
    });
    ready.map_or(f64::NAN, |stamped| in_ms(stamped.at))
}

fn in_ms(at: SimTime) -> f64 {
    at.since(millis(0)).as_nanos() as f64 / 1e6
}
