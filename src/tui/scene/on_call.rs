//! `Scene` queries for the dashboard's operator (on-call) mode: the board of exported metrics, and
//! the producer selected on it.

use super::Scene;
use crate::insight::observation::overview::board::Table;

impl Scene<'_> {
    /// The board's row of the selected producer.
    pub(crate) fn producer_row(&self) -> Option<usize> {
        let last = self.session.board()?.len(Table::Fill).checked_sub(1)?;
        Some(self.producer.min(last))
    }

    /// The index of the selected producer in the configuration.
    pub(super) fn producer_index(&self) -> usize {
        let named = || {
            let name = self
                .session
                .board()?
                .name(Table::Fill, self.producer_row()?);
            self.config()
                .producers
                .iter()
                .position(|it| it.name == name)
        };
        named().unwrap_or(self.producer)
    }
}
