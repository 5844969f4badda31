//! Changes the outcome of a limit that held in the run as written, and prepares the judge of a run
//! that tests such a limit further.

use super::exposure::Shift;
use super::{Judge, Judgement, Outcome, Records, State, forbidden, wording};
use crate::insight::verdict::caveat::Caveat;
use crate::insight::verdict::expect::expectation::Check;
use crate::sim::time::{SimSpan, SimTime};

/// Why a limit does not pass, although the run as written kept it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Ground {
    /// The run was continued until this time.
    Continued(SimTime),
    /// The commands were moved.
    Moved(Shift),
    /// The run did not test what its scenario says.
    Untested(Caveat),
    /// No run has decided it.
    Doubt,
}

impl Ground {
    /// How the run that decided differs from the one as written, if another run decided.
    pub(crate) fn circumstance(&self) -> Option<String> {
        match self {
            Self::Continued(end) => {
                Some(format!("if the run continues to {}", wording::time(*end)))
            }
            Self::Moved(Shift { by, .. }) => {
                let by = wording::time(SimTime::ZERO + (*by).max(SimSpan::from_millis(1)));
                Some(format!("with the fault {by} later"))
            }
            Self::Untested(_) | Self::Doubt => None,
        }
    }
}

impl Judgement {
    pub(crate) fn fails_as_written(&self) -> bool {
        self.outcome == Outcome::Failed && self.ground.is_none()
    }

    /// The first ground stands.
    fn overrule(&mut self, outcome: Outcome, ground: Ground, reason: &str) {
        if self.outcome != Outcome::Held {
            return;
        }
        self.outcome = outcome;
        self.ground = Some(ground);
        for text in self.plain.iter_mut().chain([&mut self.observed]) {
            *text = format!("{text}; but {reason}");
        }
    }
}

impl Judge {
    /// The indexes of the upper limits and `no` lists that hold.
    pub(crate) fn held_limits(&self) -> impl Iterator<Item = usize> {
        let all = self.expectations.iter().zip(&self.judgements).enumerate();
        all.filter(|(_, (spec, it))| it.outcome == Outcome::Held && spec.is_upper_limit())
            .map(|(index, _)| index)
    }

    /// Whether a longer run can test it. A lesson's expectation describes the run as written.
    pub(crate) fn is_lasting(&self, index: usize) -> bool {
        let spec = &self.expectations[index];
        let grows = matches!(&self.states[index], State::Metric(it) if it.grows_with_time());
        spec.is_open_ended && spec.is_upper_limit() && !spec.is_lesson && !grows
    }

    /// Why a limit that has held may not last.
    pub(crate) fn forecast(&self, index: usize) -> Option<&str> {
        self.forecasts.get(&index).map(String::as_str)
    }

    /// Takes the outcome that `other` has in the run that `ground` describes.
    pub(crate) fn adopt(&mut self, index: usize, other: &Judgement, ground: Ground) {
        let circumstance = ground.circumstance().unwrap_or_default();
        let reason = format!("{circumstance}: {}", other.observed);
        self.judgements[index].overrule(other.outcome, ground, &reason);
    }

    pub(crate) fn doubt(&mut self, index: usize, reason: &str) {
        self.judgements[index].overrule(Outcome::Inconclusive, Ground::Doubt, reason);
    }

    pub(crate) fn leave_untested(&mut self, index: usize, caveat: Caveat) {
        let reason = caveat.text();
        self.judgements[index].overrule(Outcome::Inconclusive, Ground::Untested(caveat), &reason);
    }

    /// Lets these expectations go on beyond the end of a run that has not been finished.
    pub(crate) fn reopen(&mut self, indexes: &[usize]) {
        for &index in indexes {
            if let State::Metric(state) = &mut self.states[index] {
                state.reopen();
                self.judgements[index].outcome = Outcome::Pending;
            }
        }
    }

    /// Moves the windows with the commands, to whose times they refer.
    pub(crate) fn shift(&mut self, shift: Shift, end: SimTime) {
        let moved = |at| shift.apply(at, end);
        for state in &mut self.states {
            match state {
                State::Metric(state) => state.retime(moved),
                State::Limit(state) => state.retime(moved),
                State::Event(_) | State::AtEnd | State::Invalid => {}
            }
        }
    }

    pub(in crate::insight) fn is_broken(&self, index: usize, records: Records<'_>) -> bool {
        match (&self.states[index], &self.expectations[index].check) {
            _ if self.judgements[index].outcome == Outcome::Failed => true,
            (State::Limit(state), _) => state.is_broken,
            (State::Metric(state), _) => state.breaks_bound(),
            (_, Check::No { outcomes, only }) => {
                forbidden::check(outcomes, *only, records).outcome == Outcome::Failed
            }
            _ => false,
        }
    }
}
