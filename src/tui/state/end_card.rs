//! The state of the dashboard's end card, which says how a run ended and offers changes to try as
//! what-ifs.

use crate::experiment::effects::MeasuredChange;
use crate::experiment::fix::Fix;
use crate::report::timeline::Timeline;
use crate::scenario::lesson::Suggestion;
use crate::session::Session;

/// Whether the card shows.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum CardState {
    #[default]
    Closed,
    /// The user has asked for the card, and the run is seeking to its end.
    Wanted,
    Open(Box<EndCard>),
}

/// Describes the run before any what-if that is being compared with it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct EndCard {
    pub(crate) headline: String,
    /// Paragraphs about the run.
    pub(crate) text: Vec<String>,
    /// It follows the first paragraph.
    pub(crate) timeline: Timeline,
    /// At least one.
    pub(crate) choices: Vec<Choice>,
    pub(crate) selected: usize,
    /// Whether it has only three lines, so that the lanes keep their place.
    pub(crate) is_folded: bool,
    /// Whether a what-if is replaying to the end.
    pub(crate) is_trying: bool,
    pub(crate) comparison: Option<Comparison>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Choice {
    pub(crate) title: String,
    /// Shown beside the title.
    pub(crate) detail: String,
    /// Shown while the choice is selected: the effects that a replay has measured.
    pub(crate) evidence: Option<String>,
    pub(crate) step: Step,
}

impl Choice {
    pub(crate) fn suggested(suggestion: &Suggestion, session: &Session) -> Self {
        let fix = Fix::suggested(suggestion, session.scenario());
        Self {
            title: suggestion.say.clone(),
            detail: fix.settings(),
            evidence: None,
            step: Step::Try(Box::new(fix)),
        }
    }
}

/// What Enter does on a choice.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Step {
    Try(Box<Fix>),
    /// Open the library scenario of this name.
    Open(String),
    Picker,
}

/// A finished what-if against the run before it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Comparison {
    pub(crate) label: String,
    /// The index of the choice that it tried, if any.
    pub(crate) choice: Option<usize>,
    pub(crate) effects: Vec<MeasuredChange>,
    /// Set if a run reached a limit of the engine, the measure did not change as the suggestion
    /// promised, or the change cannot help.
    pub(crate) warning: Option<String>,
}
