//! What the last frames have shown, so that a playing table does not flicker. Of the lanes, only
//! the order of those in pane 4 is kept here, and no scale is.
//!
//! Times are those of the screen, so a table can be read at any speed. A paused frame uses none of
//! this, and shows exactly its instant.

use std::any::{Any, TypeId};
use std::fmt;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crate::command::screen::Branch;
use crate::command::screen::pane::Pane;
use crate::compact::SortedMap;
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::time::SimTime;

/// A state is shown for at least this long, unless a worse one follows.
const READING: Duration = Duration::from_secs(2);
/// A state that returns within this time has not ended.
const GAP: Duration = Duration::from_millis(1_500);

/// A part of the screen that is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Part {
    /// The order of a table with this many rows.
    Order(Pane, usize),
    Severities(Pane, usize),
    Lags,
    Queues(ProducerIndex),
    Link(ProducerIndex, BrokerIndex),
    /// The members that lag now, and those that are listed first.
    Lagging(GroupIndex),
    Members(GroupIndex),
    Note(PartitionIndex),
    /// The partition that a topic's note is about.
    WorstOf(TopicIndex),
    /// The note below the load bars.
    Footer,
    /// The height of their legend.
    Segments,
    /// The legend of the transaction lanes.
    Legend,
    Comparison,
}

/// One state of a part. Its value, such as the figures in its rows, may change freely.
#[derive(Clone)]
pub(crate) struct State<K, V> {
    /// Greater is worse.
    pub(crate) rank: u8,
    pub(crate) kind: K,
    pub(crate) value: V,
}

/// A state on the screen.
pub(crate) struct Held<K, V> {
    state: State<K, V>,
    /// When it last held.
    seen: Duration,
    /// The end of its reading time.
    until: Duration,
    /// Whether it has replaced a worse state, which must not return at once.
    is_relief: bool,
}

impl<K: PartialEq, V: Clone> Held<K, V> {
    /// The value to show at `clock`, given the true state.
    pub(crate) fn show(held: &mut Option<Self>, state: State<K, V>, clock: Duration) -> V {
        let Some(held) = held else {
            let first = held.insert(Self {
                state,
                seen: clock,
                until: clock + READING,
                is_relief: false,
            });
            return first.state.value.clone();
        };
        let is_same = held.state.rank == state.rank && held.state.kind == state.kind;
        let is_read = held.until <= clock;
        let may_change = if held.state.rank < state.rank {
            is_read || !held.is_relief
        } else {
            is_read && held.seen + GAP <= clock
        };
        if !is_same && may_change {
            held.until = clock + READING;
            held.is_relief = state.rank < held.state.rank;
        }
        if is_same || may_change {
            held.state = state;
            held.seen = clock;
        }
        held.state.value.clone()
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    part: Part,
    is_branch_b: bool,
    content: TypeId,
}

/// A cache that drawing fills. It is no part of the model's value: a clone is empty, and all are
/// equal.
#[derive(Default)]
pub(crate) struct Steady {
    /// The real time for which the run has played.
    clock: Duration,
    /// The simulated time of the latest frame.
    at: Option<SimTime>,
    parts: Mutex<SortedMap<Key, Box<dyn Any + Send>>>,
}

impl Steady {
    /// Notes a frame that has played up to `at`.
    pub(super) fn play(&mut self, elapsed: Duration, at: SimTime) {
        self.clock += elapsed;
        self.at = Some(at);
    }

    pub(crate) fn has_played_to(&self, now: SimTime) -> bool {
        self.at == Some(now)
    }

    /// Calls `update` with the memory of a part and the screen's clock. It must not hold another.
    pub(crate) fn with<M: Default + Send + 'static, R>(
        &self,
        part: Part,
        branch: Option<Branch>,
        update: impl FnOnce(&mut M, Duration) -> R,
    ) -> R {
        let key = Key {
            part,
            is_branch_b: branch == Some(Branch::B),
            content: TypeId::of::<M>(),
        };
        let mut parts = self.parts.lock().unwrap_or_else(PoisonError::into_inner);
        let memory = parts.entry(key).or_insert_with(|| Box::<M>::default());
        update(memory.downcast_mut().expect("the key's type"), self.clock)
    }
}

impl Clone for Steady {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl PartialEq for Steady {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl fmt::Debug for Steady {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Steady").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_worse_state_shows_at_once_and_stays_while_it_recurs() {
        // One rank for each half second. Reading takes four of them, and a gap three.
        for (ranks, shown) in [
            ("01000000", "01111000"),
            ("0100100100000", "0111111111000"),
            ("0120000000", "0122220000"),
            ("01000011111", "01111000011"),
        ] {
            let mut held = None;
            let show = |(half, rank): (u64, u8)| {
                let state = State {
                    rank,
                    kind: (),
                    value: char::from(rank),
                };
                Held::show(&mut held, state, Duration::from_millis(500 * half))
            };
            let frames: String = (0..).zip(ranks.bytes()).map(show).collect();
            assert_eq!(frames, shown, "{ranks}");
        }
    }
}
