//! The boundary search of `kdrill sweep --find`: samples a range, then narrows the lowest interval
//! in which the outcome changes.
//!
//! The search is a pure function of the finished runs. It therefore resumes and merges like a grid,
//! and does not depend on the number of jobs.

use super::plan::Point;
use super::range::{Range, part};
use super::results::{Outcome, Results};
use crate::compact::SortedMap;

/// The first round splits the range into this many intervals.
const FIRST_INTERVALS: u64 = 8;
/// Later rounds split an interval in three: two runs keep two cores busy, and can contradict each
/// other, which one cannot.
const INTERVALS: u64 = 3;

/// The most values that a search can try.
pub(super) fn points_max(range: &Range) -> u64 {
    let widths = (0..FIRST_INTERVALS)
        .map(|nth| range.sample(nth + 1, FIRST_INTERVALS) - range.sample(nth, FIRST_INTERVALS));
    let narrowed = |width: &u64| Some(width.div_ceil(INTERVALS));
    let rounds = std::iter::successors(widths.max(), narrowed).take_while(|it| *it > 1);
    let points = FIRST_INTERVALS + 1 + rounds.count() as u64 * (INTERVALS - 1);
    points.min(range.last().saturating_add(1))
}

/// The state or result of a search, with values as positions in the range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum SearchState {
    /// These values must run first.
    Needs(Vec<u64>),
    /// Neighbouring values: every seed holds at one, and not at the other.
    Boundary {
        holds: u64,
        fails: u64,
    },
    Everywhere,
    Nowhere,
}

/// The search of one cell.
#[derive(Debug)]
pub(super) struct Search {
    pub(super) samples: SortedMap<u64, Outcome>,
    pub(super) state: SearchState,
}

impl Search {
    pub(super) fn new(range: &Range, results: &Results, cell: usize) -> Self {
        let first = (0..=FIRST_INTERVALS).map(|nth| range.sample(nth, FIRST_INTERVALS));
        let mut round: Vec<_> = first.collect();
        let mut samples = SortedMap::new();
        let state = loop {
            round.dedup();
            let outcome = |&at: &u64| Some((at, results.outcome(Point { cell, at })?));
            samples.extend(round.iter().filter_map(outcome));
            if round.iter().any(|at| !samples.contains_key(at)) {
                round.retain(|at| !samples.contains_key(at));
                break SearchState::Needs(round);
            }
            let holds = |at: u64| samples[&at] == Outcome::Held;
            let is_invalid = |at: &u64| samples[at] == Outcome::Invalid;
            let changes = round.windows(2).filter(|it| holds(it[0]) != holds(it[1]));
            // The edge of the valid values is the boundary only if there is no other.
            let change = changes.min_by_key(|it| it.iter().any(is_invalid));
            let Some(&[low, high]) = change else {
                break if holds(0) {
                    SearchState::Everywhere
                } else {
                    SearchState::Nowhere
                };
            };
            if high - low == 1 {
                let (holds, fails) = if holds(low) { (low, high) } else { (high, low) };
                break SearchState::Boundary { holds, fails };
            }
            let inner = (0..=INTERVALS).map(|nth| low + part(high - low, nth, INTERVALS));
            round = inner.collect();
        };
        Self { samples, state }
    }

    /// The first valid sample of each stretch that holds or does not, in order.
    pub(super) fn stretches(&self) -> Vec<(u64, bool)> {
        let valid = self
            .samples
            .iter()
            .filter(|(_, it)| **it != Outcome::Invalid);
        let mut stretches: Vec<_> = valid.map(|(at, it)| (*at, *it == Outcome::Held)).collect();
        stretches.dedup_by_key(|(_, holds)| *holds);
        stretches
    }

    pub(super) fn is_monotonic(&self) -> bool {
        self.stretches().len() <= 2
    }

    /// The position that represents the cell: the boundary, or the highest undecided or valid
    /// value.
    pub(super) fn subject(&self) -> u64 {
        let valid = self
            .samples
            .iter()
            .rfind(|(_, it)| **it != Outcome::Invalid);
        let undecided = self
            .samples
            .iter()
            .rfind(|(_, it)| **it == Outcome::Inconclusive);
        let valid = undecided.or(valid);
        match self.state {
            SearchState::Boundary { holds, .. } => holds,
            SearchState::Everywhere => 0,
            SearchState::Needs(_) | SearchState::Nowhere => valid.map_or(0, |(at, _)| *at),
        }
    }
}
