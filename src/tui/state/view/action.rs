//! Dashboard key actions that the released `Msg` enum has no variant for.

use strum::VariantArray;

/// The released key table numbers these in order, so a new variant goes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
pub enum Action {
    Open,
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
    Differences,
    SeekBack,
    SeekAhead,
    /// Like the two before, in any pane.
    AlwaysSeekBack,
    AlwaysSeekAhead,
    NextProducer,
    PreviousProducer,
}

impl Action {
    /// The index of the offer that it accepts.
    pub(crate) const fn offer(self) -> Option<usize> {
        match self {
            Self::OfferA | Self::OfferB | Self::OfferC | Self::OfferD | Self::OfferE => {
                Some(self as usize - Self::OfferA as usize)
            }
            _ => None,
        }
    }
}
