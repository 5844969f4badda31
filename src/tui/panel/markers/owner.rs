//! The style of a transactional id's state in the dashboard's transaction markers pane.

use ratatui::style::Style;

use crate::kafka::transaction::TransactionState;
use crate::tui::style::theme::Theme;

pub(super) fn style_of(theme: &Theme, state: TransactionState) -> Style {
    let styles = theme.styles;
    match state {
        TransactionState::Empty => styles.text.dim,
        TransactionState::Ongoing => styles.text.plain,
        TransactionState::PrepareCommit | TransactionState::CompleteCommit => styles.tone.good,
        TransactionState::PrepareAbort | TransactionState::CompleteAbort => styles.tone.warn,
    }
}
