//! Advances two runs in lock-step for comparison, and finds the time at which they diverge.
//!
//! The runs are compared by their event digests. They are identical up to the divergence, and
//! independent after it.

use crate::insight::observation::events::message::sentence;
use crate::sim::Progress;
use crate::sim::time::{SimSpan, SimTime};

use super::Session;

/// Simulated time between digest comparisons, until the runs diverge.
const STEP: SimSpan = SimSpan::from_millis(100);
/// The most event messages reported for each run at the divergence.
const MESSAGES_MAX: usize = 3;

/// The point at which two runs diverge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parting {
    /// The first time at which the digests differ.
    pub at: SimTime,
    /// Run A's notable events at that time; empty if only the flow of batches differs.
    pub a: Vec<String>,
    /// Run B's notable events at that time.
    pub b: Vec<String>,
}

/// Two runs, A and B.
#[derive(Debug)]
pub struct Pair {
    /// Run A.
    pub a: Session,
    /// Run B.
    pub b: Session,
    divergence: Option<Parting>,
}

impl Pair {
    /// Pairs two runs that are at time zero.
    pub fn new(a: Session, b: Session) -> Self {
        let mut pair = Self {
            a,
            b,
            divergence: None,
        };
        if pair.differs() {
            // The brokers, topics, producers or consumers differ.
            pair.divergence = Some(Parting {
                at: SimTime::ZERO,
                a: Vec::new(),
                b: Vec::new(),
            });
        }
        pair
    }

    /// The divergence, if the runs have reached one.
    pub fn parting(&self) -> Option<&Parting> {
        self.divergence.as_ref()
    }

    /// The later of the two runs' current times.
    pub fn now(&self) -> SimTime {
        self.a.now().max(self.b.now())
    }

    /// Whether both runs are over.
    pub fn is_over(&self) -> bool {
        self.a.is_over() && self.b.is_over()
    }

    /// Advances both runs towards `target`: by one comparison step before they diverge, and
    /// afterwards by up to about `events_max` events each.
    pub fn advance_to(&mut self, target: SimTime, events_max: u64) -> Progress {
        let target = target.min(self.a.end().max(self.b.end()));
        let before = self.now();
        let next = target.min(before + STEP);
        if self.divergence.is_none() {
            self.go(next);
            if self.differs() {
                self.divergence = Some(self.find(before, next));
            }
        } else {
            let sides = [&mut self.a, &mut self.b];
            let spent = sides
                .map(|side| side.advance_to(target, events_max).progress)
                .contains(&Progress::BudgetSpent);
            return if spent {
                Progress::BudgetSpent
            } else {
                self.progress(target)
            };
        }
        self.progress(target)
    }

    /// Finishes both runs, and judges their open expectations.
    pub fn finish(&mut self) {
        self.a.finish();
        self.b.finish();
    }

    fn progress(&self, target: SimTime) -> Progress {
        if self.is_over() {
            Progress::Ended
        } else if target <= self.now() {
            Progress::Reached
        } else {
            Progress::BudgetSpent
        }
    }

    fn differs(&self) -> bool {
        self.a.digest() != self.b.digest()
    }

    /// Moves both runs to `at`, or to their end if that is earlier.
    fn go(&mut self, at: SimTime) {
        for side in [&mut self.a, &mut self.b] {
            side.approach(at);
            let _reached = side.advance_to(at, u64::MAX);
        }
    }

    /// Finds the first time after `before` at which the digests differ. Leaves both at `after`.
    fn find(&mut self, before: SimTime, after: SimTime) -> Parting {
        self.go(before);
        while !self.differs() && self.now() < after {
            let next = self.a.next_at().min(self.b.next_at()).min(after);
            self.go(next);
        }
        let at = self.now();
        let divergence = Parting {
            at,
            a: notable(&self.a, at),
            b: notable(&self.b, at),
        };
        self.go(after);
        divergence
    }
}

/// The messages of the event log's entries at `at`, which must be the current time.
fn notable(session: &Session, at: SimTime) -> Vec<String> {
    let config = session.simulation().config();
    let entries = session.insight().log().entries().rev();
    let mut messages: Vec<String> = entries
        .take_while(|entry| entry.last_at == at)
        .map(|entry| sentence(&entry.first.fact, config))
        .collect();
    messages.reverse();
    messages.truncate(MESSAGES_MAX);
    messages
}
