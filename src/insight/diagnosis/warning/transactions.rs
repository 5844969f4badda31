//! Warning checks for open transactions that block `read_committed` consumers, and for transaction
//! markers that a coordinator skipped.

use super::{Checked, Checkup};
use crate::insight::observation::message::Message;
use crate::insight::observation::names;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionResult};
use crate::sim::ids::{GroupIndex, PartitionIndex, TopicIndex};
use crate::sim::log::transactions::producer_states::Fate;
use crate::sim::time::SimSpan;
use crate::sim::view::{PartitionView, ProcessState, TransactionView};
use crate::text::number::moment;

/// How long a transaction may be open before its blocked consumers raise a warning.
const OPEN_FOR: SimSpan = SimSpan::from_seconds(5);

/// A `read_committed` group is blocked by an open transaction.
pub(super) fn readers_wait(group: GroupIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let mut partitions = stuck_at(group, checkup);
    partitions.find_map(|view| blocked_on(group, view, checkup))
}

fn blocked_on(group: GroupIndex, view: &PartitionView, checkup: &Checkup<'_>) -> Option<Checked> {
    let (offset, owner) = checkup
        .simulation
        .partition_log(view.index)
        .transactions()?
        .first_records_from(view.last_stable_offset)?;
    let blocked = format!(
        "group `{}` is blocked on {} at last stable offset {offset} (high watermark {})",
        names::group(checkup.config(), group),
        names::partition(checkup.config(), view.index),
        view.high_watermark,
    );
    blocking_transaction(&blocked, view.index, owner, checkup).map(Checked::Raised)
}

/// The partitions in which a `read_committed` group has reached the last stable offset, while
/// the high watermark is beyond it.
fn stuck_at<'a>(
    group: GroupIndex,
    checkup: &Checkup<'a>,
) -> impl Iterator<Item = &'a PartitionView> {
    let is_committed = checkup.config().reads_committed(group);
    let of_group = checkup.groups.get(group.index()).filter(|_| is_committed);
    of_group
        .into_iter()
        .flat_map(|it| &it.partitions)
        .filter_map(|read| {
            let mut all = checkup.partitions.iter();
            let view = all.find(|view| view.index == read.partition)?;
            let has_all = read
                .position
                .is_some_and(|at| at >= view.last_stable_offset);
            (has_all && view.last_stable_offset < view.high_watermark).then_some(view)
        })
}

/// Adds the transaction to `blocked`; `None` if it is still young or already being completed.
fn blocking_transaction(
    blocked: &str,
    partition: PartitionIndex,
    (producer_id, epoch): ProducerIdAndEpoch,
    checkup: &Checkup<'_>,
) -> Option<Message> {
    let ids = checkup.simulation.transactions();
    let takes_part = |id: &&TransactionView| {
        id.producer.0 == producer_id && !id.state.is_settled() && id.partitions.contains(&partition)
    };
    let Some(id) = ids.iter().find(takes_part) else {
        let headline = format!(
            "{blocked} by a hanging transaction (producer id {producer_id}, epoch {epoch})"
        );
        let detail = "; abort it with kafka-transactions.sh";
        return Some(Message::new(headline).and(detail));
    };
    let started = id.started?;
    let is_old = checkup.now() >= started + OPEN_FOR;
    if !is_old || id.state.prepared().is_some() {
        return None;
    }
    let due = started + SimSpan::from_millis(id.timeout_ms);
    let headline = format!(
        "{blocked} by transaction `{}`, opened at {}{}",
        names::shown(&id.transactional_id),
        moment(started),
        owner(id, checkup)
    );
    let detail = format!("; it times out at {} (transaction.timeout.ms)", moment(due));
    Some(Message::new(headline).and(detail))
}

/// Describes the producer that has the transaction open, and its state.
fn owner(id: &TransactionView, checkup: &Checkup<'_>) -> String {
    let clients = checkup.simulation.transactional_clients();
    let mut owners = clients.iter().filter(|client| {
        client.transactional_id == id.transactional_id
            && client.owns.is_some_and(|(of, _)| of == id.producer.0)
    });
    let Some(client) = owners.next_back() else {
        return " by a client that has exited".to_owned();
    };
    let name = names::producer(checkup.config(), client.producer);
    let view = checkup.producers.get(client.producer.index());
    match view.map(|view| view.state) {
        Some(ProcessState::Paused) => format!(" by `{name}`, which is paused"),
        Some(ProcessState::Running) | None => format!(" by `{name}`"),
        Some(_) => format!(" by `{name}`, which has exited"),
    }
}

/// A skipped marker left records open, or a later marker gave them the opposite outcome.
pub(super) fn marker_skipped(topic: TopicIndex, checkup: &Checkup<'_>) -> Option<Checked> {
    let all = checkup.simulation.skipped_markers();
    let harmful =
        all.filter(|(it, outcome)| it.partition.name().topic == topic && it.is_harmful(*outcome));
    // One that is still open can be repaired, so it comes first.
    let (skipped, outcome) = harmful.min_by_key(|(it, outcome)| (*outcome != Fate::Open, it.at))?;
    let consequence = match outcome {
        Fate::Open => {
            let cost = match skipped.result {
                TransactionResult::Commit => ", which discards these committed records",
                TransactionResult::Abort => "",
            };
            format!(
                "its records there stay open and block read_committed consumers, and the next \
                 marker of producer id {} decides their outcome; to end it now, use \
                 kafka-transactions.sh find-hanging and abort{cost}",
                skipped.producer_id
            )
        }
        Fate::Committed => {
            "a later COMMIT marker made its aborted records visible to read_committed consumers"
                .to_owned()
        }
        Fate::Aborted => {
            "a later ABORT marker hid its committed records from read_committed consumers"
                .to_owned()
        }
    };
    let headline = format!(
        "at {} {}",
        moment(skipped.at),
        skipped.text(checkup.config())
    );
    let detail = format!("; {consequence}");
    Some(Checked::Raised(Message::new(headline).and(detail)))
}
