//! What the dashboard does only for a person at a terminal: it holds time during the tour, notices
//! edited files, and records a library scenario as finished. A key script does none of these.

use std::time::Duration;

use tokio::time::Instant;

use crate::rehearsal::Verdict;
use crate::scenario::Source;
use crate::tui::run::Run;
use crate::tui::state::lesson::Progress;
use crate::tui::state::model::Notice;
use crate::tui::state::msg::{Life, Trouble};
use crate::tui::state::pace::Motion;
use crate::tui::state::update::front_end::FrontEndMsg;
use crate::tui::state::view::Files;

const FILE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The event loop's state for one run.
#[derive(Default)]
pub(super) struct Visit {
    /// The name of the library scenario, until it is recorded as finished.
    unfinished: Option<String>,
    /// Set during the tour: whether its end resumes the run.
    tour_resumes: Option<bool>,
    /// When to compare the scenario's files next; `None` if there are none to reload.
    pub(super) file_check: Option<Instant>,
}

impl Visit {
    pub(super) fn of(run: &Run) -> Self {
        let origin = &run.session.scenario().origin;
        let unfinished = match &origin.source {
            Source::Embedded(name) if origin.overrides.until.is_none() => Some(name.clone()),
            _ => None,
        };
        let can_reload = !run.session.loaded().snapshot.is_empty() && !run.session.is_live();
        Self {
            file_check: can_reload.then(Instant::now),
            unfinished,
            tour_resumes: None,
        }
    }

    /// Compares the scenario's files if that is due, and returns whether the header has changed.
    pub(super) fn check_files(&mut self, run: &mut Run) -> bool {
        let now = Instant::now();
        let Some(due) = self.file_check.as_mut().filter(|due| **due <= now) else {
            return false;
        };
        *due = now + FILE_CHECK_INTERVAL;
        let files = if run.session.loaded().snapshot.is_outdated() {
            Files::Edited
        } else {
            Files::Current
        };
        let is_news = run.model.view().files != files;
        run.send(FrontEndMsg::Files(files));
        is_news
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
