//! Folds similar events in the event log into bursts, across producers, partitions, consumers and
//! groups, so that a list of events can show one line for each burst.

use std::collections::VecDeque;
use std::mem::discriminant;
use std::sync::Arc;

use super::{Entry, has_same_details, producer_of};
use crate::compact::SortedSet;
use crate::sim::fact::{Fact, Stamped};
use crate::sim::time::SimSpan;

/// The maximum number of bursts. Older events remain in the unfolded log.
const BURSTS_MAX: usize = 1_024;
/// An event can join one of this many latest bursts.
const SEARCHED: usize = 24;
/// A longer silence ends a burst. This exceeds the Java client's maximum backoffs with jitter.
const PAUSE: SimSpan = SimSpan::from_millis(1_500);

/// Similar events in close succession, with no command between them.
#[derive(Clone, Debug)]
pub(crate) struct Burst {
    pub(crate) entry: Entry,
    /// Subjects other than that of the first event.
    others: Option<Arc<SortedSet<usize>>>,
}

impl Burst {
    /// The number of affected subjects and their plural noun, if there are several.
    pub(crate) fn subjects(&self) -> Option<(usize, &'static str)> {
        Some((
            self.others.as_ref()?.len() + 1,
            subject(&self.entry.first.fact)?.1,
        ))
    }
}

pub(super) fn push(bursts: &mut VecDeque<Burst>, event: &Stamped) {
    let joined = bursts
        .iter_mut()
        .rev()
        .take(SEARCHED)
        .take_while(|it| !matches!(it.entry.first.fact, Fact::CommandApplied(_)))
        .find(|it| {
            event.at.since(it.entry.last_at) <= PAUSE
                && is_similar(&it.entry.first.fact, &event.fact)
        });
    if let Some(burst) = joined {
        burst.entry.count += 1;
        burst.entry.last_at = event.at;
        let first = subject(&burst.entry.first.fact);
        if let Some((index, _)) = subject(&event.fact).filter(|it| Some(*it) != first) {
            Arc::make_mut(burst.others.get_or_insert_default()).insert(index);
        }
        return;
    }
    if bursts.len() == BURSTS_MAX {
        bursts.pop_front();
    }
    let entry = Entry {
        first: event.clone(),
        count: 1,
        last_at: event.at,
    };
    bursts.push_back(Burst {
        entry,
        others: None,
    });
}

/// Transaction steps and scripted calls are never similar: their order matters.
fn is_similar(first: &Fact, next: &Fact) -> bool {
    if discriminant(first) != discriminant(next) {
        return false;
    }
    match (first, next) {
        (
            Fact::LeaderChanged {
                leader: a,
                unclean: x,
                ..
            },
            Fact::LeaderChanged {
                leader: b,
                unclean: y,
                ..
            },
        ) => (a.is_some(), x) == (b.is_some(), y),
        (Fact::IsrChanged { isr: a, .. }, Fact::IsrChanged { isr: b, .. }) => a.len() == b.len(),
        (Fact::ThreadBlocked { on: a, .. }, Fact::ThreadBlocked { on: b, .. })
        | (Fact::ThreadUnblocked { on: a, .. }, Fact::ThreadUnblocked { on: b, .. }) => {
            discriminant(a) == discriminant(b)
        }
        (Fact::MemberLeft { why: a, .. }, Fact::MemberLeft { why: b, .. }) => a == b,
        (Fact::CommitFailed { error: a, .. }, Fact::CommitFailed { error: b, .. }) => a == b,
        (Fact::ClientFailed { exception: a, .. }, Fact::ClientFailed { exception: b, .. }) => {
            a.class == b.class
        }
        (Fact::Connected { .. } | Fact::OffsetReset { .. } | Fact::Rebootstrapped { .. }, _) => {
            true
        }
        (
            Fact::ClientStarted { .. }
            | Fact::ClientClosed { .. }
            | Fact::ProducerIdAssigned { epoch: 0, .. }
            | Fact::PartitionsLearned { .. }
            | Fact::ConsumerStarted { .. }
            | Fact::GroupRebalancing { .. }
            | Fact::GroupStable { .. }
            | Fact::TailCut { .. },
            _,
        ) => {
            subject(first) != subject(next)
                && !matches!(next, Fact::ProducerIdAssigned { epoch: 1.., .. })
        }
        _ => has_same_details(first, next),
    }
}

fn subject(fact: &Fact) -> Option<(usize, &'static str)> {
    Some(match fact {
        Fact::LeaderChanged { partition, .. }
        | Fact::IsrChanged { partition, .. }
        | Fact::OffsetReset { partition, .. }
        | Fact::TailCut { partition, .. } => (partition.index(), "partitions"),
        Fact::ConsumerStarted { consumer }
        | Fact::MemberLeft { consumer, .. }
        | Fact::CommitFailed { consumer, .. } => (consumer.index(), "consumers"),
        Fact::GroupRebalancing { group, .. } | Fact::GroupStable { group, .. } => {
            (group.index(), "groups")
        }
        _ => (producer_of(fact)?.index(), "producers"),
    })
}
