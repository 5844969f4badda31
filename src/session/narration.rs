//! Session accessors for a scenario's narration: the initial dashboard view, the captions and the
//! lesson.

use crate::rehearsal::narration::Caption;
use crate::scenario::lesson::{Lesson, Suggestion};
use crate::scenario::view::View;
use crate::sim::time::SimTime;

use super::Session;

impl Session {
    /// The initial dashboard view that the scenario requests.
    pub fn view(&self) -> &View {
        &self.scenario.view
    }

    /// All captions that apply to the scenario, in file order.
    pub fn narration(&self) -> &[Caption] {
        &self.scenario.narration
    }

    /// Whether the scenario has captions.
    pub fn is_narrated(&self) -> bool {
        !self.narration().is_empty() && !self.is_on_call()
    }

    /// The captions that have fired up to now, with their times, oldest first.
    pub fn captions(&self) -> impl DoubleEndedIterator<Item = (SimTime, &Caption)> {
        self.narrator.fired().filter(|_| !self.is_on_call())
    }

    /// The scenario's `[lesson]`.
    pub(crate) fn lesson(&self) -> &Lesson {
        &self.scenario.lesson
    }

    /// The lesson's suggestions that this run does not have applied.
    pub(crate) fn untried_suggestions(&self) -> impl Iterator<Item = &Suggestion> {
        let applied = &self.scenario.origin.overrides.set;
        let suggestions = self.lesson().suggestions.iter();
        suggestions.filter(|it| !it.overrides().iter().all(|set| applied.contains(set)))
    }

    /// The time of the key caption, once it has fired.
    pub(crate) fn key_moment(&self) -> Option<SimTime> {
        let (at, _) = self.captions().find(|(_, caption)| caption.is_key)?;
        Some(at)
    }

    /// The latest caption.
    pub fn caption(&self) -> Option<&Caption> {
        self.captions().next_back().map(|(_, caption)| caption)
    }
}
