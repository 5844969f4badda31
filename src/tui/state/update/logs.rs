//! Updates the dashboard's logs pane: following a log, switching between processes, and freezing
//! the pane while it is scrolled up.

use crate::command::logs::LogsCommand;
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::logs;
use crate::session::Session;
use crate::sim::config::Peer;
use crate::tui::state::model::Model;
use crate::tui::state::panes::{Detail, LogsView};
use crate::tui::state::settings::cycle;

pub(super) fn follow(model: &mut Model, command: LogsCommand) {
    open(model);
    model.panes.logs = LogsView {
        source: command.source,
        greps: command.greps,
        held_at: None,
    };
}

fn open(model: &mut Model) {
    model.show(Pane::Events, View::Logs);
    model.panes.detail = Detail::Expanded;
}

/// Opens the pane or, if it has the focus, advances its source by `steps`. The filter stays.
pub(super) fn cycle_source(model: &mut Model, session: &Session, steps: isize) {
    if !model.is_reading_logs() {
        return open(model);
    }
    let config = session.simulation().config();
    let mut sources = vec![Peer::Any];
    for process in logs::processes(config, Peer::Any) {
        let peer = logs::peer(config, process);
        if let Peer::Member(group, 1) = peer {
            sources.push(Peer::Group(group));
        }
        sources.push(peer);
    }
    let view = &mut model.panes.logs;
    view.source = cycle(&sources, &view.source(), steps).copied();
    model.panes[Pane::Events].scroll = 0;
}

/// Freezes the pane while it is scrolled up. Rewinding to before the freeze releases it.
pub(super) fn hold(model: &mut Model, session: &Session) {
    let now = session.now();
    let held_at = model.panes.logs.held_at;
    let is_shown = model.shows_logs();
    if is_shown && held_at.is_some_and(|at| now < at) {
        model.panes[Pane::Events].scroll = 0;
    }
    let is_held = is_shown && model.panes[Pane::Events].scroll > 0;
    model.panes.logs.held_at = is_held.then(|| held_at.unwrap_or(now));
}
