//! The player's own run up to the first page, which is simulated while the trials run.

use crate::os::progress::supervise;
use crate::os::task::Task;
use crate::scenario::{Scenario, Source};
use crate::session::{Memory, Session};

use crate::app::placement::open_rehearsal;
use crate::app::placement::setting::Setting;

/// A run to the first page that may still be in progress.
pub(crate) struct Opening {
    /// The scenario, without the unavoidable records that the trials have yet to count.
    pub(super) source: Source,
    run: Task<Option<Session>>,
}

impl Opening {
    pub(super) fn start(source: Source, setting: &Setting<'_>) -> Self {
        let text = source.clone();
        let seed = setting.seed;
        let set = setting.set.to_vec();
        let run = Task::start(move || on_call(open_rehearsal(&text, seed, &set).ok()?));
        Self { source, run }
    }
}

/// `scenario` in operator mode at its first page; `None` if there is none. An `opening` must be
/// the one that was arranged with it.
pub(super) fn at_page(scenario: &Scenario, opening: Option<Opening>) -> Option<Session> {
    let _progress = supervise("starting", None);
    let Some(opening) = opening else {
        return on_call(scenario.clone());
    };
    let mut session = opening.run.wait().ok()??;
    session.adopt(scenario.clone());
    Some(session)
}

fn on_call(scenario: Scenario) -> Option<Session> {
    let mut session = Session::open(scenario, Memory::Snapshots);
    session.go_on_call().then_some(session)
}
