//! `Scene` queries for the dashboard's operator (on-call) mode: the board of exported metrics, the
//! producer selected on it, and the time-of-day clock.

use super::Scene;
use crate::insight::overview::board::{Board, Table};
use crate::rehearsal::Mode;
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::state::model::Model;
use crate::tui::state::pane::Pane;
use crate::tui::state::view::View;
use crate::tui::state::zoom::TimeWindow;

fn board(session: &Session) -> Option<&Board> {
    let overview = session.insight().overview();
    overview
        .filter(|_| session.is_on_call())
        .map(|it| &it.board)
}

/// The producer under most pressure. On call it is a row of the board, judged by exported metrics.
pub(super) fn followed(session: &Session) -> usize {
    board(session).map_or_else(
        || session.insight().sampler().pressure().followed,
        |it| it.worst_first(Table::Fill).first().copied().unwrap_or(0),
    )
}

/// Selects the producer under most pressure, unless one is pinned.
pub(crate) fn follow_producer(model: &mut Model, session: &Session) {
    if session.mode() == Mode::Operator {
        let all = session.scenario().config.producers.len();
        model.producers = board(session).map_or(all, |it| it.len(Table::Fill));
    }
    if !model.is_pinned() {
        model.producer = followed(session);
        model.view_mut().followed = Some(model.producer);
    }
}

impl<'a> Scene<'a> {
    /// The table of the board that a pane shows now.
    pub(crate) fn table(&self, pane: Pane) -> Option<(&'a Board, Table)> {
        let table = match pane {
            _ if self.pane_view(pane) != View::Metrics => return None,
            Pane::Fill => Table::Fill,
            Pane::Wait => Table::Wait,
            Pane::Partitions => Table::Partitions,
            Pane::Markers => Table::Transactions,
            _ => return None,
        };
        Some((board(self.session)?, table))
    }

    /// The board's row of the selected producer.
    pub(crate) fn producer_row(&self) -> Option<usize> {
        let last = board(self.session)?.len(Table::Fill).checked_sub(1)?;
        Some(self.producer.min(last))
    }

    /// The index of the selected producer in the configuration.
    pub(super) fn producer_index(&self) -> usize {
        let named = || {
            let name = board(self.session)?.name(Table::Fill, self.producer_row()?);
            self.config()
                .producers
                .iter()
                .position(|it| it.name == name)
        };
        named().unwrap_or(self.producer)
    }

    /// On call, the epoch milliseconds of time zero: axes then show the time of day.
    pub(crate) fn clock(&self) -> Option<u64> {
        let epoch_ms = self.session.simulation().epoch_ms(SimTime::ZERO) as u64;
        self.model.is_on_call().then_some(epoch_ms)
    }

    /// The window of the charts, without the future.
    pub(crate) fn past_window(&self) -> TimeWindow {
        let window = self.window();
        let now = self.now().max(window.from + SimSpan::from_seconds(1));
        TimeWindow {
            to: window.to.min(now),
            ..window
        }
    }
}
