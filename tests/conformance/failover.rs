//! Conformance with real brokers when a leader or follower fails under load: time without a leader,
//! lost records and ISR changes.
//!
//! The failure's phase within the heartbeat interval is not recorded, so the median over several
//! phases is compared. Values that depend on process start-up time are left out.

mod follower;
mod leader;
mod unclean;

use serde_json::Value;

use crate::comparison::{Comparison, Tolerance, range, runs};
use crate::golden;

const MECHANISM: &str = "leader and follower failures";
/// The broker configuration of the recordings.
const SHORT_SESSION: &str = "config.broker.session.timeout.ms = 3000\n\
                             config.broker.heartbeat.interval.ms = 500\n\
                             config.replica.lag.time.max.ms = 4000";
/// The number of failure times tried within one heartbeat interval.
const PHASES: u64 = 5;

/// Compares every case that a scenario can express.
pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("failover");
    let cases = golden.cases.iter();
    cases
        .filter_map(|(case, real)| compare_case(&golden.path(case), case, real))
        .collect()
}

fn compare_case(path: &str, case: &str, real: &Value) -> Option<Comparison> {
    match case.split_once('/') {
        Some((failure, "leader")) => {
            return Some(leader::compare_time(path, failure, real));
        }
        Some((failure, setting)) => {
            return leader::compare_records(path, (failure, setting), real);
        }
        _ => {}
    }
    match case {
        "crash-at-defaults" => Some(leader::compare_at_defaults(path, real)),
        "unclean-on" | "unclean-off" => Some(unclean::compare(path, case, real)),
        "isr-silent-without-load" | "isr-silent-from-the-start" => {
            Some(follower::compare_silent(path, case, real))
        }
        _ => follower::compare(path, case.strip_prefix("isr-")?, real),
    }
}

fn median(mut figures: Vec<f64>) -> f64 {
    figures.sort_by(f64::total_cmp);
    figures.get(figures.len() / 2).copied().unwrap_or(f64::NAN)
}

/// Compares the simulated median with the range of the recorded runs. `slack` extends the range
/// for the unrecorded failure time, by at most half of the smallest run.
///
/// If an effect occurs in only some recorded runs, its size is compared over the runs that show it.
fn beside(
    comparison: Comparison,
    name: &str,
    real: &Value,
    (mut simulated, slack): (Vec<f64>, f64),
) -> Comparison {
    let mut recorded = runs(real);
    let mut name = name.to_owned();
    if recorded.contains(&0.0) && range(&recorded).1 > 0.0 {
        name.push_str(" (nonzero runs)");
        recorded.retain(|run| *run != 0.0);
        if range(&simulated).1 > 0.0 {
            simulated.retain(|run| *run != 0.0);
        }
    }
    let (low, high) = range(&recorded);
    let slack = slack.min(low / 2.0);
    let reason = if slack > 0.0 {
        "recorded range plus a margin for failure timing"
    } else {
        "recorded range"
    };
    let tolerance = Tolerance::Range(low - slack, high + slack, reason);
    comparison.number(name, median(recorded), median(simulated), tolerance)
}
