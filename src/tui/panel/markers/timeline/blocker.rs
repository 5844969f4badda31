//! The note below the dashboard's transaction timeline that says what blocks `read_committed`
//! consumers, or what blocked them longest.

use crate::insight::observation::names;
use crate::sim::ids::PartitionIndex;
use crate::sim::time::SimTime;
use crate::sim::view::ProducerView;
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::style::clock::RunClock;

/// Describes the oldest stall of a last stable offset that still lasts, or else the longest one.
pub(super) fn note(scene: &Scene<'_>) -> Option<String> {
    let simulation = scene.session.simulation();
    let stalls = scene.session.insight().transaction_history().stalls();
    let (partition, stall) = stalls.max_by_key(|(_, run)| run.to.since(run.from))?;
    let name = names::topic_partition(scene.config(), partition);
    let length = number::span(stall.to.min(scene.now()).since(stall.from));
    if stall.to != SimTime::NEVER {
        return Some(format!(
            "{name}: an open transaction blocked read_committed for {length}, until {}",
            RunClock::of(scene.session).tenths(stall.to)
        ));
    }
    let index = simulation.find_partition(partition)?;
    let offset = simulation.partition_state(index).last_stable_offset;
    let cause = cause(scene, index).filter(|_| !scene.is_secret());
    Some(format!(
        "{name}: read_committed is blocked at offset {offset} for {length}{}",
        cause.unwrap_or_default()
    ))
}

/// The open transaction at the partition's last stable offset, as a clause.
fn cause(scene: &Scene<'_>, index: PartitionIndex) -> Option<String> {
    let blocker = scene.session.simulation().blocker(index)?;
    let (id, epoch) = blocker.producer;
    let has_id = |view: &&ProducerView| view.producer_id == Some((id, epoch));
    let mut producers = scene.session.insight().producers().iter();
    let owner = match blocker
        .writer
        .or_else(|| Some(producers.find(has_id)?.index))
    {
        Some(writer) => format!("`{}`", names::producer(scene.config(), writer)),
        None => format!("producer id {id}"),
    };
    Some(if blocker.is_hanging {
        format!(" by a hanging transaction of {owner} (epoch {epoch}) that no coordinator tracks")
    } else {
        format!(" by the open transaction of {owner} (epoch {epoch})")
    })
}
