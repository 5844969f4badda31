//! Dashboard key actions that the released [`Msg`] enum has no variant for.

use strum::VariantArray;

use crate::tui::state::msg::Msg;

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
    Controls,
    Menu,
    Undo,
    EndCard,
    NextCaption,
    Picker,
    OfferA,
    OfferB,
    OfferC,
    OfferD,
    OfferE,
}

impl Action {
    /// The index of the offer that it accepts.
    pub(crate) const fn offer(self) -> Option<usize> {
        (self as usize).checked_sub(Self::OfferA as usize)
    }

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
}
