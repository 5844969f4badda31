//! A scenario's `[[narration]]`: captions that explain a run as it plays. They are triggered by the
//! same conditions as rehearsals, but are not scored and change neither the digest nor the report.
//!
//! Invariant: a caption fires at most once, at the start, a sample or the end of the run, so its
//! time does not depend on speed or rewinding.

use std::sync::Arc;

use crate::command::screen::named::NamedPane;
use crate::insight::Insight;
use crate::sim::config::Config;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::time::{SimSpan, SimTime};

use super::Rehearsal;
use super::playbook::Predicate;
use super::watch::Watch;

/// One entry of `[[narration]]`.
#[derive(Clone, Debug, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Caption {
    /// The text, on one line.
    pub say: String,
    /// The dashboard pane that the caption is about.
    pub focus: Option<NamedPane>,
    /// Whether it marks the scenario's key moment.
    pub is_key: bool,
    /// Whether a lesson wrote it, so that it describes only the unchanged run.
    pub(crate) is_of_lesson: bool,
    /// Whether only the second run of a demo shows it.
    pub(crate) is_of_second_run: bool,
    pub(crate) trigger: Trigger,
    pub(crate) delay: SimSpan,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Trigger {
    At(SimTime),
    /// A condition, and how long it must hold.
    When(Predicate, SimSpan),
}

#[derive(Clone, Debug)]
enum State {
    Watching(Watch, SimSpan),
    Due(SimTime),
    Fired,
}

/// The state of all captions in a run.
#[derive(Clone, Debug)]
pub(crate) struct Narrator {
    captions: Arc<[Caption]>,
    states: Vec<State>,
    /// Times and caption indexes, oldest first.
    fired: Vec<(SimTime, usize)>,
}

impl Narrator {
    pub(crate) fn new(captions: &Arc<[Caption]>, insight: &mut Insight, config: &Config) -> Self {
        let states = captions.iter().map(|caption| match &caption.trigger {
            Trigger::At(at) => State::Due(*at + caption.delay),
            Trigger::When(predicate, hold) => {
                State::Watching(Watch::unreported(predicate.clone(), insight, config), *hold)
            }
        });
        let mut narrator = Self {
            captions: Arc::clone(captions),
            states: states.collect(),
            fired: Vec::new(),
        };
        narrator.fire_due(SimTime::ZERO);
        narrator
    }

    pub(crate) fn observe(&mut self, batch: &EventBatch, config: &Config) {
        for state in &mut self.states {
            if let State::Watching(watch, _) = state {
                for event in &batch.facts {
                    watch.observe(&event.fact, config);
                }
            }
        }
    }

    pub(crate) fn sample(
        &mut self,
        insight: &Insight,
        rehearsal: Option<&Rehearsal>,
        now: SimTime,
    ) {
        let firing = rehearsal.map(Rehearsal::firing).unwrap_or_default();
        for (state, caption) in self.states.iter_mut().zip(&*self.captions) {
            if let State::Watching(watch, hold) = state {
                watch.sample(insight, (now, &firing));
                if watch.holds(*hold, now) {
                    *state = State::Due(now + caption.delay);
                }
            }
        }
        self.fire_due(now);
    }

    pub(crate) fn fire_due(&mut self, now: SimTime) {
        for (index, state) in self.states.iter_mut().enumerate() {
            if matches!(*state, State::Due(at) if at <= now) {
                *state = State::Fired;
                self.fired.push((now, index));
            }
        }
    }

    pub(crate) fn fired(&self) -> impl DoubleEndedIterator<Item = (SimTime, &Caption)> {
        self.fired
            .iter()
            .map(|&(at, index)| (at, &self.captions[index]))
    }
}
