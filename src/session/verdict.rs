//! Looks for a way in which a limit fails that the run as written has kept, so that a pass means
//! that there is none. Every front end gets this verdict from [`Session::finish`].
//!
//! Invariant: only the outcomes of expectations change. The run's figures and digest do not.

pub(crate) mod continued;
mod moved;

use super::Session;
use crate::insight::verdict::caveat::Caveat;
use crate::insight::verdict::expect::judge::overruling::Ground;
use crate::os::interrupt::Interrupted;

/// How far a run's limits are tested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Judging {
    Check,
    /// Only on the run itself, as in a replay.
    AsWritten,
}

impl Session {
    /// For a run whose expectations only describe it, and decide no check.
    #[doc(hidden)]
    pub const fn judge_as_written(&mut self) {
        self.judging = Judging::AsWritten;
    }

    /// A copy of the run from before it is finished, if a limit may need it.
    pub(super) fn continuable(&self) -> Option<Self> {
        let judge = self.insight.judge();
        let may_continue = self.judging == Judging::Check
            && !self.is_live()
            && self.end() <= self.now()
            && (0..judge.judgements().len()).any(|it| judge.is_lasting(it))
            && self.has_commands();
        may_continue.then(|| self.clone())
    }

    fn has_commands(&self) -> bool {
        self.timeline_times().next().is_some() || self.spec.typed().next().is_some()
    }

    /// Failures come first, because they decide more than a doubt does.
    pub(super) fn test_limits(&mut self, unfinished: Option<Self>) {
        if self.judging == Judging::AsWritten || self.held_limits().is_empty() {
            return;
        }
        let tried = self.try_other_instants();
        let tried = tried.and_then(|()| self.try_longer_run(unfinished));

        let gaps = self.gaps();
        for index in self.held_limits() {
            if let Some(gap) = self.deciding_gap(index, &gaps) {
                self.insight.judge_mut().leave_untested(index, gap.clone());
            } else if let Some(reason) = self.doubt(index, tried) {
                self.insight.judge_mut().doubt(index, &reason);
            }
        }
    }

    fn held_limits(&self) -> Vec<usize> {
        self.insight.judge().held_limits().collect()
    }

    /// A lesson's expectations describe its run, whatever that tests.
    fn deciding_gap<'a>(&self, index: usize, gaps: &'a [Caveat]) -> Option<&'a Caveat> {
        let expectation = &self.insight.judge().expectations()[index];
        let decides = |it: &&Caveat| {
            it.decisive_from
                .is_some_and(|at| expectation.lasts_until(at))
        };
        gaps.iter().find(decides).filter(|_| !expectation.is_lesson)
    }

    fn doubt(&self, index: usize, tried: Result<(), Interrupted>) -> Option<String> {
        if tried.is_err() {
            return Some("kdrill was interrupted while it tested that".to_owned());
        }
        let judge = self.insight.judge();
        // A longer run has shown what became of a backlog.
        let forecast = judge.forecast(index).filter(|_| self.continued.is_none());
        let guarantee = judge.missing_guarantee(index, &self.simulation);
        guarantee.or(forecast.map(str::to_owned))
    }

    /// Whether a check of this finished run has the outcomes of the run as written, without any
    /// further run. Only then can a replay speak for the check.
    pub(crate) fn is_decided_as_written(&self) -> bool {
        let limits = self.held_limits();
        let gaps = std::cell::LazyCell::new(|| self.gaps());
        let is_certain = |&it: &usize| {
            self.deciding_gap(it, &gaps).is_none() && self.doubt(it, Ok(())).is_none()
        };
        self.insight
            .judgements()
            .iter()
            .all(|it| it.ground.is_none())
            && limits.iter().all(is_certain)
            && self.shifts().is_empty()
            && self.continuation().is_none()
    }

    /// Whether a caveat is the reason for an inconclusive limit, and so needs no other mention.
    pub(super) fn is_decided_by(&self, caveat: &Caveat) -> bool {
        let mut grounds = self.insight.judgements().iter().map(|it| &it.ground);
        grounds.any(|ground| matches!(ground, Some(Ground::Untested(it)) if it == caveat))
    }
}
