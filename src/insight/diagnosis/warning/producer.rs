//! Warning checks for a producer's deliveries: expired batches, the risk of reordering or loss,
//! records lost at exit, and an exit after a failed send.

use super::evidence::SECONDS;
use super::progress::is_exit_due;
use super::{Checked, Checkup};
use crate::insight::observation::events::message::{count, sentence};
use crate::insight::observation::message::Message;
use crate::insight::observation::names;
use crate::kafka::settings::Acks;
use crate::sim::config::{AwaitAcks, ClientConfig};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::text::number::{self, plural};

/// Batches reach `delivery.timeout.ms`.
pub(super) fn batches_expiring(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (_, evidence, name) = checkup.producer(producer)?;
    let expired = evidence.increase(|counts| counts.records_expired);
    if expired == 0 {
        return None;
    }
    let client = checkup.client(producer);
    let timeout_ms = client.delivery_timeout().map_or(0, SimSpan::as_millis);
    let key = match client {
        ClientConfig::Java(_) => "delivery.timeout.ms",
        ClientConfig::Rdkafka(_) => "message.timeout.ms",
    };
    let headline = format!(
        "producer `{name}` has expired {}{}",
        count(evidence.counts.records_expired, "record"),
        recently(expired, evidence.counts.records_expired)
    );
    let detail = format!(": no acknowledgement within {key} ({timeout_ms} ms)");
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

/// Retries may overtake each other.
pub(super) fn reordering_risk(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (_, evidence, name) = checkup.producer(producer)?;
    let client = checkup.client(producer);
    let retried = evidence.increase(|counts| counts.batches_retried);
    if retried == 0 || client.is_idempotent() || client.mutes_partitions() {
        return None;
    }
    // A thread that waits for each record has no later one that could overtake it.
    let config = &checkup.config().producers[producer.index()];
    if config.script.is_empty()
        && config
            .loads
            .iter()
            .all(|it| it.await_acks == AwaitAcks::Every(1))
    {
        return None;
    }
    let in_flight = match client.max_in_flight() {
        1 => "its next request already built".to_owned(),
        limit => format!("up to {limit} requests in flight"),
    };
    let headline = format!(
        "producer `{name}` has retried {}{} without idempotence and with {in_flight}",
        batches(evidence.counts.batches_retried),
        recently(retried, evidence.counts.batches_retried)
    );
    let detail = ": records may be reordered or duplicated";
    Some(Checked::Raised(Message::new(headline).and(detail)))
}

/// Real brokers apply a leader change at different times, so the old leader can acknowledge a
/// record after the new one has stopped fetching. The simulated ones apply it together.
pub(super) fn handover_loss_risk(
    producer: ProducerIndex,
    checkup: &Checkup<'_>,
) -> Option<Checked> {
    let (at, partition) = checkup.simulation.last_handover(producer)?;
    let is_recent = checkup.now().since(at) <= SimSpan::from_seconds(SECONDS as u64);
    let is_unharmed = checkup.ledger.of(producer).acknowledged_lost == 0;
    (is_recent && is_unharmed && checkup.client(producer).acks() == Some(Acks::Leader)).then(|| {
        let headline = format!(
            "producer `{}` wrote with acks=1 while the leader of {} changed",
            names::producer(checkup.config(), producer),
            names::partition(checkup.config(), partition)
        );
        let detail = ": real brokers can lose records that they acknowledge during a handover, \
                      even where kdrill loses none";
        Checked::Raised(Message::new(headline).and(detail))
    })
}

/// A process ended while its client held records.
pub(super) fn lost_at_exit(producer: ProducerIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let (view, evidence, name) = checkup.producer(producer)?;
    let lost = evidence.counts.records_lost_at_exit;
    if lost == 0 {
        return None;
    }
    let config = &checkup.config().producers[producer.index()];
    let how = if is_exit_due(config, view, checkup.now()) {
        "exited without flush()"
    } else {
        "was killed or failed"
    };
    Some(Checked::raised(format!(
        "producer `{name}` {how} and lost {} in its buffer",
        count(lost, "record")
    )))
}

/// The recent part of a total, if it is not all of it.
fn recently(recent: u64, total: u64) -> String {
    if recent == total {
        return String::new();
    }
    format!(" ({} in the last {SECONDS} s)", number::count(recent))
}

fn batches(number: u64) -> String {
    format!("{number} {}", plural(number, "batch", "batches"))
}

/// A process is down because of `on-failed = "exit"`.
pub(super) fn exited_on_failed_send(
    producer: ProducerIndex,
    checkup: &Checkup<'_>,
) -> Option<Checked> {
    let failure = checkup.evidence.fatal_send(producer, checkup.simulation)?;
    let (_, _, name) = checkup.producer(producer)?;
    let failure = sentence(&failure.fact, checkup.config());
    let headline = format!("producer `{name}` exited at its first failed send");
    let detail = format!(": {}", failure.trim_end_matches('.'));
    Some(Checked::Raised(Message::new(headline).and(detail)))
}
