//! Warning checks for threads that block in `send()` on buffer memory or metadata, or soon will.

use super::evidence::SECONDS;
use super::{Checked, Checkup, bottleneck, records_per_second};
use crate::insight::observation::message::Message;
use crate::insight::observation::names;
use crate::sim::fact::BlockedOn;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{ProducerView, ThreadState};
use crate::text::number::{bytes, moment, ratio, seconds};

/// The share of thread time in `BufferPool.allocate` at which a producer is buffer-bound.
const BOUND_SHARE: f64 = 0.10;
/// Seconds over which a buffer must grow without pause to be called filling.
const FILLING_SECONDS: usize = 3;
/// The fill of `buffer.memory` below which growth is ignored.
const FILLING_SHARE: f64 = 0.25;
/// How far ahead a full buffer is forecast.
const FORECAST_SECONDS_MAX: f64 = 60.0;
/// The wait for metadata that raises a warning.
const METADATA_WAIT: SimSpan = SimSpan::from_millis(1_000);
/// A wait for memory of this length should be visible in `bufferpool-wait-ratio`.
const UNREPORTED_WAIT: SimSpan = SimSpan::from_seconds(5);

/// Threads spend their time waiting for `buffer.memory`.
pub(super) fn buffer_bound(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, evidence, name) = checkup.producer(producer)?;
    let Some((before, latest)) = evidence.over(SECONDS) else {
        return Some(Checked::Unsure);
    };
    let spent = latest.at.since(before.at).as_seconds();
    let threads = view.threads.len().max(1) as f64;
    let waited = latest.true_wait.as_seconds() - before.true_wait.as_seconds();
    let share = waited / spent / threads;
    if share < BOUND_SHARE {
        return None;
    }
    let rate = (latest.records_sent - before.records_sent) as f64 / spent;
    let what = match checkup.client(producer).java() {
        Some(_) => "buffer.memory",
        None => view.queue.unwrap_or_default().fill().1,
    };
    let mut since_last_wait = evidence
        .last(SECONDS)
        .filter(|it| it.true_wait == latest.true_wait);
    let state = match since_last_wait.next().filter(|it| it.at < latest.at) {
        Some(end) => format!("was buffer-bound until {}", moment(end.at)),
        None => "is buffer-bound".to_owned(),
    };
    let headline = format!("producer `{name}` {state}");
    let detail = format!(
        ": its threads spent {:.0}% of the last {SECONDS} s waiting for {what} ({} in \
             total) and sent {}",
        share * 100.0,
        seconds(latest.true_wait.as_seconds() / threads),
        records_per_second(rate)
    );
    let message = Message::new(headline).and(detail);
    Some(bottleneck::raise(message, producer, checkup.simulation))
}

/// The accumulator grows and will be full before long.
pub(super) fn buffer_filling(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, evidence, name) = checkup.producer(producer)?;
    let (before, latest) = evidence.over(FILLING_SECONDS)?;
    let used = evidence.last(FILLING_SECONDS).map(|it| it.used_bytes);
    let total = view.buffer.total_bytes;
    let is_growing = used.is_sorted_by(|earlier, later| earlier < later);
    let is_low = (latest.used_bytes as f64) < FILLING_SHARE * total as f64;
    // A full buffer fluctuates, and has no waiting thread at some instants.
    let has_waited = evidence
        .over(1)
        .is_some_and(|(last, _)| last.true_wait < latest.true_wait);
    if !is_growing || is_low || has_waited || 0 < view.buffer.waiting_threads {
        return None;
    }
    let spent = latest.at.since(before.at).as_seconds();
    let growth = (latest.used_bytes - before.used_bytes) as f64 / spent;
    let left = total.saturating_sub(latest.used_bytes) as f64 / growth;
    if FORECAST_SECONDS_MAX < left {
        return None;
    }
    let headline = format!(
        "producer `{name}` is filling its buffer at {}/s",
        bytes(growth as u64)
    );
    let detail = format!(
        ": buffer.memory ({}) will be full {}",
        bytes(total),
        time_ahead(left)
    );
    let message = Message::new(headline).and(detail);
    Some(bottleneck::raise(message, producer, checkup.simulation))
}

/// Describes a time this many seconds ahead.
fn time_ahead(seconds: f64) -> String {
    if seconds < 1.0 {
        "within a second".to_owned()
    } else {
        format!("in about {seconds:.0} s")
    }
}

pub(super) fn metadata_blocked(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, _, name) = checkup.producer(producer)?;
    let config = checkup.config();
    let waiting = view.threads.iter().find_map(|thread| match thread.state {
        ThreadState::Blocked {
            on: BlockedOn::Metadata { topic },
            since,
        } if METADATA_WAIT <= checkup.now().since(since) => Some((topic, since)),
        _ => None,
    });
    let (topic, since) = waiting?;
    // librdkafka's calls never wait for metadata.
    let max_block_ms = checkup.client(producer).java()?.max_block_ms;
    let headline = format!(
        "producer `{name}` has waited for metadata of topic `{}` since {since}",
        names::topic(config, topic)
    );
    let detail = format!(": send() blocks for up to {max_block_ms} ms (max.block.ms)");
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

/// `bufferpool-wait-ratio` falls while a thread is still blocked, since it counts only ended waits.
pub(super) fn metric_lies(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, evidence, name) = checkup.producer(producer)?;
    let since = memory_wait(view)?;
    if checkup.now().since(since) < UNREPORTED_WAIT {
        return None;
    }
    let Some((before, latest)) = evidence.over(2) else {
        return Some(Checked::Unsure);
    };
    match (before.wait_ratio, latest.wait_ratio) {
        (Some(before), Some(latest)) if latest < before || latest == 0.0 => {
            let headline = format!(
                "producer `{name}` under-reports bufferpool-wait-ratio ({})",
                ratio(latest)
            );
            let detail = format!(
                ": a thread has been blocked since {since}, but a wait is recorded only \
                     when it ends"
            );
            Some(Checked::Raised(Message::new(headline).and(detail)))
        }
        _ => Some(Checked::Unsure),
    }
}

/// The start of the longest current wait for memory.
fn memory_wait(view: &ProducerView) -> Option<SimTime> {
    let waits = view.threads.iter().filter_map(|thread| match thread.state {
        ThreadState::Blocked {
            on: BlockedOn::Memory { .. },
            since,
        } => Some(since),
        _ => None,
    });
    waits.min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_less_than_a_second_ahead_is_shown_as_within_a_second() {
        assert_eq!(time_ahead(0.0), "within a second");
        assert_eq!(time_ahead(0.4), "within a second");
        assert_eq!(time_ahead(0.99), "within a second");
        assert_eq!(time_ahead(1.0), "in about 1 s");
        assert_eq!(time_ahead(20.6), "in about 21 s");
    }
}
