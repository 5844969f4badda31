//! Refreshes the output of the `watch` and `tail -f` shell commands on the dashboard as simulated
//! time advances.

use super::Run;
use crate::command::units::show_duration;
use crate::tui::state::model::{Layer, Sheet};

/// Stands for empty output, which would not open a sheet.
pub(super) const NO_OUTPUT: &str = "(no output)\n";

impl Run {
    /// After a command: marks its sheet as watched, if the session will renew it.
    pub(super) fn begin_watch(&mut self) {
        let is_open = matches!(self.model.layer, Layer::Sheet(Sheet::Output(_)));
        if is_open && self.session.watch().is_some() {
            self.model.view_mut().is_watching = true;
            self.show_watch(true);
        }
    }

    pub(super) fn renew_watch(&mut self) {
        if self.model.console().is_some_and(|it| it.watch.is_some()) {
            return self.renew_console();
        }
        let (is_watching, extent) = (self.model.view().is_watching, self.model.layer_extent);
        if let Layer::Sheet(Sheet::Output(shown)) | Layer::Search(Sheet::Output(shown)) =
            &mut self.model.layer
            && is_watching
            && let Some(text) = self.session.renew_watch()
        {
            *shown = if text.is_empty() {
                NO_OUTPUT.to_owned()
            } else {
                text
            };
            self.show_watch(self.model.sheet_scroll >= extent.scroll_max());
        }
    }

    fn renew_console(&mut self) {
        let (text, status) = (self.session.renew_watch(), self.watch_status());
        if let Some(console) = self.model.console_mut() {
            console.watch = status;
            match text {
                Some(text) if text.is_empty() => console.renew(NO_OUTPUT.to_owned()),
                Some(text) => console.renew(text),
                None => {}
            }
        }
    }

    /// What the console's title says while the session renews an output.
    pub(super) fn watch_status(&self) -> Option<String> {
        let watch = self.session.watch()?;
        Some(match watch.follows_from {
            Some(_) => "following".to_owned(),
            None => format!("every {}", watch.every),
        })
    }

    /// Sets the title. A followed log stays at its end, unless the user has scrolled up.
    fn show_watch(&mut self, was_at_end: bool) {
        let now = self.session.clock().time(self.session.now());
        let title = match self.session.watch() {
            Some(watch) if watch.follows_from.is_some() => {
                if was_at_end {
                    self.model.sheet_scroll = u16::MAX;
                }
                format!("Following, at {now}")
            }
            Some(watch) => format!("Every {}, at {now}", show_duration(watch.every)),
            None => format!("Output at {now}"),
        };
        self.model.view_mut().sheet_title = Some(title);
    }
}
