//! Refreshes the output of the `watch` and `tail -f` shell commands on the dashboard as simulated
//! time advances.

use super::Run;
use crate::command::units::show_duration;
use crate::tui::state::model::Layer;
use crate::tui::state::msg::parts::{ConsoleMsg, PanesMsg};
use crate::tui::state::sheet::Sheet;

/// Stands for empty output, which would not open a sheet.
pub(super) const NO_OUTPUT: &str = "(no output)\n";

impl Run {
    /// After a command: marks its sheet as watched, if the session will renew it.
    pub(super) fn begin_watch(&mut self) {
        let is_open = matches!(self.model.layer, Layer::Sheet(Sheet::Output(_)));
        if is_open && self.session.watch().is_some() {
            self.show_watch(None);
        }
    }

    pub(super) fn renew_watch(&mut self) {
        let is_open = matches!(
            self.model.layer,
            Layer::Sheet(Sheet::Output(_)) | Layer::Search(Sheet::Output(_))
        );
        if self.model.console().is_some_and(|it| it.watch.is_some()) {
            let output = self.renewed_output();
            self.send(ConsoleMsg::Renew(output, self.watch_status()));
        } else if is_open
            && self.model.sheet.is_watching
            && let Some(output) = self.renewed_output()
        {
            self.show_watch(Some(output));
        }
    }

    fn renewed_output(&mut self) -> Option<String> {
        let output = self.session.renew_watch()?;
        Some(if output.is_empty() {
            NO_OUTPUT.to_owned()
        } else {
            output
        })
    }

    /// What the console's title says while the session renews an output.
    pub(super) fn watch_status(&self) -> Option<String> {
        let watch = self.session.watch()?;
        Some(match watch.follows_from {
            Some(_) => "following".to_owned(),
            None => format!("every {}", watch.every),
        })
    }

    fn show_watch(&mut self, output: Option<String>) {
        let now = self.session.clock().time(self.session.now());
        let title = match self.session.watch() {
            Some(watch) if watch.follows_from.is_some() => format!("Following, at {now}"),
            Some(watch) => format!("Every {}, at {now}", show_duration(watch.every)),
            None => format!("Output at {now}"),
        };
        self.send(PanesMsg::Watch { title, output });
    }
}
