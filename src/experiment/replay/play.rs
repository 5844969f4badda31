//! Plays one replay until its question is answered.

use std::cell::Cell;
use std::sync::Arc;

use super::outcome::ReplayOutcome;
use super::recovery::Recovery;
use crate::os::interrupt;
use crate::session::Session;
use crate::session::until::Stride;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// How often in a whole run a replay looks whether its question is answered.
const LOOKS: u64 = 32;

/// Whether a replay has already done too much harm to be of use.
pub(super) type Cutoff = Arc<dyn Fn(&Session) -> bool + Send + Sync>;

pub(super) struct Play {
    pub(super) session: Session,
    pub(super) end: SimTime,
    pub(super) events_max: u64,
    pub(super) cutoff: Option<Cutoff>,
    /// Set if it may stop at its final recovery.
    pub(super) recovery: Option<Recovery>,
    pub(super) culprits: Vec<ProducerIndex>,
    pub(super) is_other_seed: bool,
    pub(super) is_coarse: bool,
    pub(super) activity: &'static str,
}

pub(super) enum Ended {
    /// With the session, if that has stopped at its recovery.
    Answered(Box<ReplayOutcome>, Option<Box<Session>>),
    CutOff,
    /// It has spent its events, or was interrupted.
    Unfinished,
}

impl Play {
    /// Also returns the events that it has taken.
    pub(super) fn run(self) -> (u64, Ended) {
        let mut session = self.session;
        let start = session.events();
        let interval = SimSpan::from_nanos(self.end.as_nanos() / LOOKS);
        let next_look = Cell::new(session.now() + interval);
        let is_cut_off = |it: &Session| self.cutoff.as_ref().is_some_and(|cutoff| cutoff(it));
        let has_recovered = |it: &Session| self.recovery.is_some_and(|own| own.is_final(it));
        let must_stop = |it: &Session| {
            let is_due = next_look.get() <= it.now();
            if is_due {
                next_look.set(it.now() + interval);
            }
            start.saturating_add(self.events_max) < it.events()
                || (is_due && (is_cut_off(it) || has_recovered(it)))
        };
        let _interrupted =
            session.advance_until(self.activity, self.end, Stride::Samples, &must_stop);

        let events = session.events() - start;
        let (ended, paused) = if self.end.min(session.end()) <= session.now() {
            session.finish();
            (session, None)
        } else if is_cut_off(&session) {
            return (events, Ended::CutOff);
        } else if has_recovered(&session) {
            (session.ended(), Some(Box::new(session)))
        } else {
            return (events, Ended::Unfinished);
        };
        if interrupt::check().is_err() {
            return (events, Ended::Unfinished);
        }
        let mut outcome = ReplayOutcome::of_replay(&ended, &self.culprits, self.is_other_seed);
        if paused.is_some() {
            outcome.unplayed = self.end.since(ended.now());
        }
        if self.is_coarse {
            outcome.coarsen(ended.now());
        }
        (events, Ended::Answered(Box::new(outcome), paused))
    }
}
