//! Key actions that [`Msg`] has no variant for.

use strum::VariantArray;

use crate::tui::model::Model;
use crate::tui::msg::Msg;

/// [`Msg`] is exhaustive, so these travel as [`Msg::Jump`] with numbers that no explanation has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
#[repr(u8)]
pub(crate) enum Action {
    Open = 128,
    NextView,
    Pin,
    Captions,
    Left,
    Right,
    NextLog,
    PreviousLog,
    Runbook,
    CopyStep,
    TickStep,
}

impl Action {
    pub(crate) const fn msg(self) -> Msg {
        Msg::Jump(self as u8)
    }

    pub(crate) fn of(msg: &Msg) -> Option<Self> {
        let Msg::Jump(number) = *msg else {
            return None;
        };
        Self::VARIANTS
            .iter()
            .copied()
            .find(|it| *it as u8 == number)
    }

    /// Whether the footer offers it now.
    pub(crate) fn is_offered(self, model: &Model) -> bool {
        let view = model.view();
        match self {
            Self::Runbook | Self::CopyStep => model.checklist().is_some(),
            Self::TickStep => model.is_reading_checklist(),
            Self::Open if model.is_reading_checklist() => false,
            Self::Open => view.row_to_open().is_some(),
            Self::NextView => view.views > 1,
            Self::Pin => model.is_pinned(),
            Self::Captions => view.captions_seen > 0,
            Self::Left | Self::Right => view.sheet_left_max > 0,
            Self::NextLog | Self::PreviousLog => model.is_reading_logs(),
        }
    }
}
