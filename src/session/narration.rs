//! Session accessors for a scenario's narration: the initial dashboard view, the captions and the
//! lesson.

use crate::os::interrupt::Interrupted;
use crate::rehearsal::narration::Caption;
use crate::scenario::document::{Difference, DifferenceKind, Document};
use crate::scenario::lesson::{Lesson, Suggestion};
use crate::scenario::view::View;
use crate::sim::time::SimTime;

use super::{Memory, Session};

/// The most changes that a label names.
const NAMED_MAX: usize = 6;

impl Session {
    /// The initial dashboard view that the scenario requests.
    #[doc(hidden)]
    pub fn view(&self) -> &View {
        &self.spec.scenario.view
    }

    /// All captions that apply to the scenario, in file order.
    #[doc(hidden)]
    pub fn narration(&self) -> &[Caption] {
        &self.spec.scenario.narration
    }

    /// Whether the scenario has captions.
    #[doc(hidden)]
    pub fn is_narrated(&self) -> bool {
        self.narration().iter().any(|it| !it.is_of_second_run) && !self.is_on_call()
    }

    /// The captions that have fired up to now, with their times, oldest first. Those of a lesson
    /// end where the run begins to differ from it.
    #[doc(hidden)]
    pub fn captions(&self) -> impl DoubleEndedIterator<Item = (SimTime, &Caption)> {
        let changed = self.lesson_changed_since().unwrap_or(SimTime::NEVER);
        let fired = self.narrator.fired();
        let fired = fired.filter(|(_, it)| !it.is_of_second_run && !self.is_on_call());
        fired.filter(move |(at, caption)| !caption.is_of_lesson || *at < changed)
    }

    /// Whether the scenario has captions for the second run of a demo.
    pub(crate) fn captions_second_run(&self) -> bool {
        self.narration().iter().any(|it| it.is_of_second_run)
    }

    /// Those of them that have fired up to now.
    pub(crate) fn second_run_captions(&self) -> impl Iterator<Item = (SimTime, &Caption)> {
        self.narrator.fired().filter(|(_, it)| it.is_of_second_run)
    }

    /// The time, up to now, from which the run differs from the lesson that it is based on.
    pub(crate) fn lesson_changed_since(&self) -> Option<SimTime> {
        let spec = &self.spec;
        let lesson = spec.scenario.changes.lesson.as_ref()?;
        let typed = spec.typed().next().map(|it| it.at);
        let schedule = self.journal();
        let omitted = spec
            .omitted
            .iter()
            .any(|it| !schedule.contains(it))
            .then_some(SimTime::ZERO);
        let since = [lesson.changed_from, typed, omitted]
            .into_iter()
            .flatten()
            .min();
        since.filter(|&at| at <= self.now() && self.challenge().is_none())
    }

    /// Whether the run is a changed lesson, and has no captions of the user's own.
    pub(crate) fn are_captions_outdated(&self) -> bool {
        self.lesson_changed_since().is_some() && self.narration().iter().all(|it| it.is_of_lesson)
    }

    /// Whether the expectations describe a lesson that this run has changed.
    pub(crate) fn are_expectations_outdated(&self) -> bool {
        self.lesson_changed_since().is_some() && self.spec.scenario.has_lesson_expectations()
    }

    /// What distinguishes the run from its base scenario so far, such as `what if acks=all`. For a
    /// lesson, that includes the seed, the duration and added commands.
    pub(crate) fn change_label(&self) -> Option<String> {
        let is_lesson = !self.lesson().measures.is_empty();
        let typed = self
            .spec
            .typed()
            .take(if is_lesson { NAMED_MAX + 1 } else { 0 });
        let typed: Vec<_> = typed
            .map(|it| Difference::added_command(it.at, &it.line))
            .collect();
        let is_named = |it: &&Difference| match it.kind {
            // The randomized values of an incident would give its cause away.
            _ if !self.playbook().victory.is_empty() || self.spec.scenario.is_blind() => false,
            // `serve` adds its own overrides.
            _ if self.is_live() => false,
            DifferenceKind::Setting => true,
            DifferenceKind::Focus => false,
            _ => is_lesson && it.from <= self.now(),
        };
        let opened = self
            .spec
            .opened_with
            .iter()
            .filter(is_named)
            .map(|it| &it.text);
        let typed = typed.iter().filter(is_named).map(|it| &it.text);
        let all = opened
            .chain(&self.spec.what_ifs[self.spec.what_ifs_replaced..])
            .chain(typed);
        Some(format!("what if {}", summarized(all.map(String::as_str))?))
    }

    /// If the run is a changed lesson, plays the unchanged one for [`Session::unchanged_lesson`].
    pub(crate) fn play_unchanged_lesson(&mut self) -> Result<(), Interrupted> {
        let scenario = &self.spec.scenario;
        let changed = self
            .lesson_changed_since()
            .or(scenario.lesson_changed_from());
        if changed.is_some()
            && self.unchanged.is_none()
            && !self.is_live()
            && let Some(lesson) = scenario.unchanged_lesson()
        {
            let mut unchanged = Self::open(lesson, Memory::ForwardsOnly);
            unchanged.run_to("playing the unchanged example", SimTime::NEVER)?;
            self.unchanged = Some(Box::new(unchanged));
        }
        Ok(())
    }

    /// The finished run of the lesson as it is written, if this run has changed it.
    pub(crate) fn unchanged_lesson(&self) -> Option<&Self> {
        self.lesson_changed_since().and(self.unchanged.as_deref())
    }

    /// The run that shows the state before a lesson's or a demo's change.
    pub(crate) fn before(&self) -> Option<&Self> {
        self.before.as_deref()
    }

    pub(crate) fn before_mut(&mut self) -> Option<&mut Self> {
        self.before.as_deref_mut()
    }

    pub(crate) fn set_before(&mut self, before: Option<Self>) {
        self.before = before.map(Box::new);
    }

    /// The scenario's `[lesson]`.
    pub(crate) fn lesson(&self) -> &Lesson {
        &self.spec.scenario.lesson
    }

    /// Whether this is an unchanged lesson that has ended with all its expectations held.
    pub(crate) fn follows_its_lesson(&self) -> bool {
        !self.lesson().measures.is_empty()
            && self.is_over()
            && !self.is_live()
            && self.lesson_changed_since().is_none()
            && self
                .insight
                .judgements()
                .iter()
                .all(|it| it.outcome == crate::insight::verdict::expect::judge::Outcome::Held)
    }

    /// The caption at the end of the run.
    pub(crate) fn closing_caption(&self) -> Option<&str> {
        let (at, caption) = self.captions().next_back()?;
        (at == self.end()).then_some(caption.say.as_str())
    }

    /// The lesson's suggestions that this run does not have applied.
    pub(crate) fn untried_suggestions(&self) -> impl Iterator<Item = &Suggestion> {
        let scenario = &self.spec.scenario;
        self.lesson().suggestions.iter().filter(|suggestion| {
            let changed = Document::clone(&scenario.document).with(&suggestion.overrides());
            !changed
                .differences(&scenario.document, &scenario.config)
                .is_empty()
        })
    }

    /// The time of the key caption, once it has fired. A changed lesson has that of the unchanged
    /// one, once that has been played, so that both are seen at the same time.
    pub(crate) fn key_caption_time(&self) -> Option<SimTime> {
        let is_inherited = self
            .narration()
            .iter()
            .any(|it| it.is_key && it.is_of_lesson);
        let run = self
            .unchanged_lesson()
            .filter(|_| is_inherited)
            .unwrap_or(self);
        run.key_condition_met()
            .filter(|&at| at <= self.now() && !self.is_on_call())
    }

    /// When this run met the condition of the key caption, even if the caption is withdrawn.
    pub(crate) fn key_condition_met(&self) -> Option<SimTime> {
        let (at, _) = self.narrator.fired().find(|(_, caption)| caption.is_key)?;
        Some(at)
    }

    /// The latest caption, unless the run no longer follows it.
    #[doc(hidden)]
    pub fn caption(&self) -> Option<&Caption> {
        let (_, caption) = self.captions().next_back()?;
        (!self.are_captions_outdated()).then_some(caption)
    }
}

/// The first changes as one label; `None` if there are none.
pub(super) fn summarized<'a>(mut changes: impl Iterator<Item = &'a str>) -> Option<String> {
    let mut named: Vec<_> = changes.by_ref().take(NAMED_MAX).collect();
    named.extend(changes.next().map(|_| "and more"));
    (!named.is_empty()).then(|| named.join("; "))
}
