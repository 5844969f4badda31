//! What the dashboard does only for a person at a terminal: it holds time during the tour, and
//! records a library scenario as finished. A key script keeps its own timing and leaves no trace.

use crate::rehearsal::Verdict;
use crate::scenario::Source;
use crate::tui::run::Run;
use crate::tui::state::lesson::Progress;
use crate::tui::state::model::Notice;
use crate::tui::state::msg::{Life, Trouble};
use crate::tui::state::pace::Motion;
use crate::tui::state::update::front_end::FrontEndMsg;

/// The event loop's state for one run.
#[derive(Default)]
pub(super) struct Visit {
    /// The name of the library scenario, until it is recorded as finished.
    unfinished: Option<String>,
    /// Set during the tour: whether its end resumes the run.
    tour_resumes: Option<bool>,
}

impl Visit {
    pub(super) fn of(run: &Run) -> Self {
        let origin = &run.session.scenario().origin;
        let unfinished = match &origin.source {
            Source::Embedded(name) if origin.overrides.until.is_none() => Some(name.clone()),
            _ => None,
        };
        Self {
            unfinished,
            tour_resumes: None,
        }
    }

    /// Pauses when the tour has begun, and resumes when it has ended, unless the user has resumed
    /// in between.
    pub(super) fn follow_tour(&mut self, run: &mut Run) {
        let motion = run.model.pace.motion;
        let is_running = motion == Motion::Running && !run.session.is_live();
        match (run.model.tour, self.tour_resumes) {
            (Some(_), None) => {
                self.tour_resumes = Some(is_running);
                if is_running {
                    run.send(FrontEndMsg::Motion(Motion::Paused));
                }
            }
            (Some(_), Some(resumes)) => self.tour_resumes = Some(resumes && !is_running),
            (None, resumes) => {
                self.tour_resumes = None;
                let can_resume = motion == Motion::Paused && run.model.life == Life::Going;
                if resumes == Some(true) && can_resume {
                    run.send(FrontEndMsg::Play(run.model.pace.speed));
                }
            }
        }
    }

    /// Records a lesson that has reached its end, or an incident that is won.
    pub(super) fn record_end(&mut self, run: &mut Run, progress: &Progress) {
        let plan = run.session.scenario().plan.as_ref();
        let is_finished = if plan.is_some_and(|plan| !plan.victory.is_empty()) {
            matches!(run.session.verdict(), Verdict::Won { .. })
        } else {
            run.session.is_over()
        };
        let name = self.unfinished.take_if(|_| is_finished);
        if let Some(warning) = name.and_then(|name| progress.record(&name)) {
            run.notify(Notice::Failed(Trouble::new(warning)));
        }
    }
}
