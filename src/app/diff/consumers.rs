//! Finds the differences between two runs that come from when a group joins or commits, and not
//! from how fast it reads.

use crate::insight::comparison::{Change, Measure};
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::insight::verdict::caveat::{Caveat, CaveatKind};
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;

/// A group that joins less than this much later has only met other network delays.
const JOIN_DELAY_MIN: SimSpan = SimSpan::from_seconds(1);

/// Whether it is a change of the last lag that mostly consists of records that have been read, and
/// only wait for their commit.
pub(super) fn is_commit_timing(change: &Change, runs: [&Session; 2]) -> bool {
    let (Some(Measure::Lag), Some([Some(before), Some(after)])) =
        (change.measure(), change.values())
    else {
        return false;
    };

    let uncommitted = runs.map(|run| {
        let config = run.simulation().config();
        let groups = config.group_indices().zip(run.accounts().groups);
        let own = groups.filter(|&(group, _)| {
            let subject = change.subject.as_deref();
            subject.is_none_or(|it| it == names::group(config, group))
        });
        own.map(|(_, it)| it.uncommitted as f64).sum::<f64>()
    });
    0.5 < (uncommitted[1] - uncommitted[0]) / (after - before)
}

/// A caveat for each group that joins later in `run` than in `other`, and so passes over more
/// records.
pub(super) fn later_starts(run: &Session, other: &Session) -> Vec<Caveat> {
    let others = starts(other);
    let later = starts(run).into_iter().filter_map(|own| {
        let earlier = others.iter().find(|it| it.name == own.name)?;
        if own.joined_at < earlier.joined_at + JOIN_DELAY_MIN || own.missed <= earlier.missed {
            return None;
        }

        let summary = format!(
            "`{}` joins {} later",
            own.name,
            number::span(own.joined_at.since(earlier.joined_at))
        );
        let detail = format!(
            "with auto.offset.reset=latest, it never reads the {} written before that, against {} \
             in the other run",
            count(own.missed, "record"),
            number::count(earlier.missed)
        );
        Some(Caveat::new(CaveatKind::LaterJoin, &summary, &detail))
    });
    later.collect()
}

struct Start<'a> {
    name: &'a str,
    joined_at: SimTime,
    /// The records that were written while it joined, and that it never reads.
    missed: u64,
}

fn starts(run: &Session) -> Vec<Start<'_>> {
    let simulation = run.simulation();
    let groups = run.insight().groups().iter().filter_map(|view| {
        let account = run.accounts().group(view.index)?;
        Some(Start {
            name: names::group(simulation.config(), view.index),
            joined_at: account.joined_at?,
            missed: account.missed_while_joining(view, simulation),
        })
    });
    groups.collect()
}
