//! What the dashboard does only for a person at a terminal: it logs their inputs, notices
//! edited files, and records a library scenario as finished. A key script does none of these.

use std::cell::RefCell;
use std::time::Duration;

use tokio::time::Instant;

use crate::rehearsal::Verdict;
use crate::scenario::Source;
use crate::tui::Launch;
use crate::tui::frontend::busy::{self, BusyActivity};
use crate::tui::frontend::input_log::InputLog;
use crate::tui::keys::key::Key;
use crate::tui::run::Run;
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::front_end::Files;
use crate::tui::state::lesson::Progress;
use crate::tui::state::msg::parts::FrontEndMsg;
use crate::tui::state::msg::{Effect, Msg};

const FILE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The event loop's state for one run.
#[derive(Default)]
pub(super) struct Visit {
    /// The name of the library scenario, until it is recorded as finished.
    unfinished: Option<String>,
    /// `None` in the picker, and with real clients.
    inputs: Option<Box<InputLog>>,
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
        let can_reload = !run.session.scenario().snapshot.is_empty() && !run.session.is_live();
        Self {
            file_check: can_reload.then(Instant::now),
            unfinished,
            inputs: (!run.session.is_live()).then(|| Box::new(InputLog::new(run))),
        }
    }

    /// Compares the scenario's files if that is due, and returns whether the header has changed.
    pub(super) fn check_files(&mut self, run: &mut Run) -> bool {
        let now = Instant::now();
        let Some(due) = self.file_check.as_mut().filter(|due| **due <= now) else {
            return false;
        };
        *due = now + FILE_CHECK_INTERVAL;
        let files = if run.session.scenario().snapshot.is_outdated() {
            Files::Edited
        } else {
            Files::Current
        };
        let is_news = run.model.front_end.files != files;
        run.send(FrontEndMsg::Files(files));
        is_news
    }

    /// Applies an input to the run, logs it, and writes the file that it asks for. `key` is the
    /// key that was pressed, if one was.
    pub(super) fn handle(
        &mut self,
        run: &mut Run,
        input: Msg,
        key: Option<Key>,
        launch: &Launch<'_>,
    ) -> (Vec<Effect>, BusyActivity) {
        let entry = self
            .inputs
            .as_mut()
            .and_then(|log| log.prepare(run, &input, key));
        let loads = RefCell::new(Vec::new());
        let load = |name: &str| {
            let loaded = (launch.load)(name);
            loads.borrow_mut().push(loaded.clone());
            loaded
        };
        let (effects, mut meanwhile) = busy::supervised(|| run.handle(input, &load));
        if let Some((log, mut entry)) = self.inputs.as_mut().zip(entry) {
            entry.result.stopped_at = meanwhile.stopped_at;
            log.push(entry, run, &effects);
            log.loads.extend(loads.take());
        }
        if let Some(request) = &run.model.front_end.save {
            let reply;
            (reply, meanwhile) =
                busy::supervised(|| match (request.demo(), &self.inputs, launch.save_demo) {
                    (Some(file), Some(log), Some(save)) => {
                        save(log, run, file).map_err(Trouble::new)
                    }
                    _ => match request.screenshot().zip(launch.save_screenshot) {
                        Some((file, save)) => save(run, file).map_err(Trouble::new),
                        None => run.save_scenario(request),
                    },
                });
            self.answer(run, reply);
        }
        (effects, meanwhile)
    }

    /// Shows and logs the result of writing a file.
    pub(super) fn answer(&mut self, run: &mut Run, reply: Result<String, Trouble>) {
        if let Some(log) = &mut self.inputs {
            log.reply(reply.clone());
        }
        run.answer(reply);
    }

    /// Records a lesson that has reached its end, or an incident that is won.
    pub(super) fn record_end(&mut self, run: &mut Run, progress: &Progress) {
        let is_finished = if run.session.playbook().victory.is_empty() {
            run.session.is_over()
        } else {
            matches!(run.session.verdict(), Verdict::Won { .. })
        };
        let name = self.unfinished.take_if(|_| is_finished);
        if let Some(warning) = name.and_then(|name| progress.record(&name)) {
            run.notify(Notice::Failed(Trouble::new(warning)));
        }
    }
}
