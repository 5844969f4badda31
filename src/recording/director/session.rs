//! Replays a saved session. Each input gets a frame, the clock never passes the next `at`, and a
//! long stretch without keys or captions is fast-forwarded.

use std::cell::RefCell;
use std::time::Duration;

use super::{Director, Style};
use crate::recording::header::Header;
use crate::recording::journal::Journal;
use crate::recording::script::Action;
use crate::recording::spec::{FPS, RecordingSpec};
use crate::scenario::Scenario;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::run::{Patience, Run};
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::pace::{Motion, Speed};

/// The seconds of the recording after a key or caption that play at the session's speed. The speed
/// then doubles twice a second.
const UNHURRIED_SECONDS: u64 = 5;
const DOUBLINGS_MAX: u64 = 10;
/// The frames in which the maximum speed plays a whole run.
const FRAMES_AT_MAX_SPEED: u64 = 45;

impl Director {
    /// `loads` are the scenarios that the session's restarts loaded, if they are known.
    pub(in crate::recording) fn of_session(
        mut run: Run,
        loads: Vec<Result<Scenario, String>>,
        spec: &RecordingSpec,
    ) -> Self {
        run.patience = Patience::Whole;
        if !spec
            .script
            .header
            .as_ref()
            .is_some_and(Header::has_direct_controls)
        {
            run.send(FrontEndMsg::UseIndirectControls);
        }
        Self {
            style: Style::Session,
            to: SimTime::limit(spec.to),
            scripted: None,
            loads: RefCell::new(loads.into()),
            ..Self::of(run, Journal::new(), spec)
        }
    }

    /// The time of the next input, if it has one.
    fn next_input_at(&self) -> SimTime {
        let next = self.script.actions.iter().find(|it| {
            !matches!(
                it,
                Action::Type(_) | Action::Wait(_) | Action::Say(_) | Action::Reply(_)
            )
        });
        match next {
            Some(Action::At(at)) => SimTime::ZERO + *at,
            _ => SimTime::NEVER,
        }
    }

    /// Limits a seek that `action` may begin. Returns whether the frame ends after it.
    pub(super) fn prepare_in_session(&mut self, action: &Action) -> bool {
        self.run.horizon = self.next_input_at();
        let is_answered = matches!(self.script.actions.front(), Some(Action::Reply(_)));
        !is_answered
            && matches!(
                action,
                Action::Type(_)
                    | Action::Press(_)
                    | Action::Tell(_)
                    | Action::Prompt(_)
                    | Action::Reply(_)
            )
    }

    pub(super) fn pass_in_session(&mut self, elapsed: Duration) {
        let now = self.run.session.now();
        let is_awaited = matches!(self.script.actions.front(), Some(Action::At(_)));
        let mut horizon = self.next_input_at().min(self.to);
        if !self.run.is_moving() {
            // A verdict pauses the run at the end of a frame, and the session had other frames.
            if is_awaited {
                self.run.go_to(horizon);
            }
            return;
        }
        let pace = &self.run.model.playback.pace;
        if pace.speed == Speed::Max && pace.motion == Motion::Running {
            horizon = horizon.min(
                now + SimSpan::from_nanos(
                    self.run.session.end().as_nanos() / FRAMES_AT_MAX_SPEED + 1,
                ),
            );
        }
        self.run.horizon = horizon;
        let quiet_halves = (self.before_micros - self.eventful_micros) / 500_000;
        let doublings = quiet_halves
            .saturating_sub(2 * UNHURRIED_SECONDS)
            .min(DOUBLINGS_MAX)
            * u64::from(is_awaited);
        let captions = self.run.session.captions().count();
        for _ in 0..1 << doublings {
            let session = &self.run.session;
            if horizon <= session.now()
                || !self.run.is_moving()
                || session.captions().count() != captions
                || self.checkpoint().is_err()
            {
                break;
            }
            self.tell(Msg::Frame(elapsed));
        }
        // The measured speed would show the pace of the recording, and not that of the session.
        self.run.model.playback.pace.forget();
        if doublings > 0 {
            self.badge.hurry(self.before_micros);
        }
    }

    pub(super) fn is_session_over(&self) -> bool {
        let now = self.run.session.now();
        match self.script.actions.front() {
            Some(Action::At(at)) => {
                now < SimTime::ZERO + *at && self.to.min(self.run.session.end()) <= now
            }
            next => next.is_none(),
        }
    }

    /// An estimate of the recording time that the rest of the script takes.
    pub(super) fn time_left(&self) -> SimSpan {
        let spans = self.script.actions.iter().map(|action| match action {
            Action::Wait(span) => *span,
            Action::At(_) => SimSpan::from_seconds(1),
            _ => SimSpan::from_millis(1_000 / u64::from(FPS)),
        });
        SimSpan::from_nanos(spans.map(SimSpan::as_nanos).fold(0, u64::saturating_add))
    }
}
