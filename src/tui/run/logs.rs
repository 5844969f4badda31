//! Controls the dashboard's logs pane: the `logs` command that follows a log, switching between
//! processes, and freezing the pane while it is scrolled up.

use super::Run;
use crate::command::logs::LogsCommand;
use crate::logs;
use crate::sim::config::Peer;
use crate::tui::state::model::Detail;
use crate::tui::state::pane::Pane;
use crate::tui::state::settings::round;
use crate::tui::state::view::{LogsView, View};

impl Run {
    /// Opens the pane to follow a log.
    pub(super) fn logs_command(&mut self, command: LogsCommand) -> String {
        // Following a log counts as reading it.
        self.session
            .record_logs_read(command.source.unwrap_or(Peer::Any));
        self.open_logs();
        self.model.view_mut().logs = LogsView {
            source: command.source,
            greps: command.greps,
            held_at: None,
        };
        let source = self.model.view().logs.source();
        format!(
            "following {}",
            logs::source_name(self.session.simulation().config(), source)
        )
    }

    fn open_logs(&mut self) {
        self.model.show(Pane::Events, View::Logs);
        self.model.detail = Detail::Expanded;
    }

    /// Opens the pane or, if it has the focus, advances its source by `places`. The filter stays.
    pub(super) fn turn_logs(&mut self, places: isize) {
        if !self.model.is_reading_logs() {
            return self.open_logs();
        }
        let config = self.session.simulation().config();
        let mut sources = vec![Peer::Any];
        for process in logs::processes(config, Peer::Any) {
            let peer = logs::peer(config, process);
            if let Peer::Member(group, 1) = peer {
                sources.push(Peer::Group(group));
            }
            sources.push(peer);
        }
        let view = &mut self.model.view_mut().logs;
        view.source = round(&sources, &view.source(), places).copied();
        self.model.scroll[Pane::Events.index()] = 0;
    }

    /// Freezes the pane while it is scrolled up. Rewinding to before the freeze releases it.
    pub(super) fn hold_logs(&mut self) {
        let (now, index) = (self.session.now(), Pane::Events.index());
        let view = self.model.view();
        let (held_at, is_shown) = (view.logs.held_at, self.model.shows_logs());
        if is_shown && held_at.is_some_and(|at| now < at) {
            self.model.scroll[index] = 0;
        }
        let is_held = is_shown && self.model.scroll[index] > 0;
        self.model.view_mut().logs.held_at = is_held.then(|| held_at.unwrap_or(now));
    }
}
