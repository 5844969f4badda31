//! Recognizes an application that sends for a fixed time and waits for each result. It writes fewer
//! records during a fault, without dropping any.

use super::trial::Observed;
use crate::sim::time::SimTime;
use crate::wire::traffic::{Slot, TopicTraffic};

/// By how many seconds the start and end of two runs can differ.
const SLACK_SECONDS: f64 = 1.5;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FixedTime {
    /// No records queued up during the fault.
    Evident,
    /// A few did, as with several threads or with a very small queue that drops the others.
    Possible,
}

/// `None` if the run ended early, gave up waiting, went on for longer, or had a backlog.
pub(super) fn fixed_time(run: &Observed, healthy: &Observed) -> Option<FixedTime> {
    let first = |run| slots(run).map(|it| it.start).min();
    let peak = |run| slots(run).map(|it| it.records).max();
    let last_ack = |run: &Observed| Some(run.traffic.last_ack?.as_seconds());

    let duration = last_ack(healthy)? - first(healthy)?.as_seconds();
    let end = first(run)?.as_seconds() + duration;
    let has_waited = duration > SLACK_SECONDS
        && last_ack(run)? > end - SLACK_SECONDS
        && !ends_stalled(run, healthy);
    let late = slots(run).filter(|it| it.start.as_seconds() > end + SLACK_SECONDS);
    let backlog = peak(run)?.max(late.map(|it| it.records).sum());
    let usual = peak(healthy)? + 1;
    (has_waited && backlog <= 2 * usual).then_some(if backlog <= usual {
        FixedTime::Evident
    } else {
        FixedTime::Possible
    })
}

/// Whether the time after the last acknowledgement is longer than in the healthy run.
pub(super) fn ends_stalled(run: &Observed, healthy: &Observed) -> bool {
    let idle = |run: &Observed| {
        run.elapsed.as_secs_f64() - run.traffic.last_ack.unwrap_or(SimTime::ZERO).as_seconds()
    };
    idle(healthy) + SLACK_SECONDS <= idle(run)
}

fn slots(run: &Observed) -> impl Iterator<Item = &Slot> {
    run.traffic.topics.values().flat_map(TopicTraffic::slots)
}
