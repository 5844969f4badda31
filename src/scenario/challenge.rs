//! The model of a `kdrill learn` challenge: a question about a scenario, and the rules on which
//! settings and commands the learner may use to reach its goals.

pub(crate) mod limit;

use super::Scenario;
use crate::command::Names;
use crate::insight::verdict::expect::expectation::Expectation;
use crate::sim::command::deploy::{ApplicationChanges, Deploy, Target};
use crate::sim::command::operation::Operation;
use crate::sim::command::operation::meaning::Meaning;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::pattern;
use limit::Limit;

/// The `[challenge]` table of a scenario, whose expectations are the goals.
#[derive(Debug)]
pub struct Challenge {
    pub(crate) story: String,
    pub(crate) question: String,
    pub(crate) choices: Vec<Choice>,
    pub(crate) task: String,
    pub(crate) hints: Vec<String>,
    pub(crate) explanation: String,
    pub(crate) solution: Vec<TimedLine>,
    pub(crate) wrong: Vec<TimedLine>,
    pub(crate) why_wrong: String,
    /// Patterns of the `--set` paths that may change.
    pub(crate) allow: Vec<String>,
    /// Examples of the commands that may be used.
    pub(crate) commands: Vec<(String, Vec<Meaning>)>,
    pub(crate) limits: Vec<Limit>,
    pub(crate) controls: Vec<Control>,
}

/// One answer to a challenge's question.
#[derive(Debug)]
pub(crate) struct Choice {
    pub(crate) answer: String,
    /// The expectation that holds in the unchanged run if this answer is right.
    pub(crate) spec: Expectation,
    /// The text shown as evidence in that case; if empty, the observed value is shown.
    pub(crate) evidence: String,
}

/// A command and the time at which it is typed.
pub(crate) type TimedLine = (SimTime, String);

/// A choice between variants of the scenario. The first variant changes nothing.
#[derive(Debug)]
pub(crate) struct Control {
    pub(crate) name: String,
    pub(crate) meaning: String,
    pub(crate) variants: Vec<Variant>,
}

#[derive(Debug)]
pub(crate) struct Variant {
    pub(crate) name: String,
    /// Overrides, as `path=value`.
    pub(crate) sets: Vec<String>,
}

impl Control {
    /// The variant with the most overrides among those that `sets` fully contains.
    pub(crate) fn chosen(&self, sets: &[String]) -> Option<&Variant> {
        let is_applied = |it: &&Variant| it.sets.iter().all(|set| sets.contains(set));
        let applied = self.variants.iter().filter(is_applied);
        applied.max_by_key(|it| it.sets.len())
    }
}

impl Challenge {
    pub(crate) fn allows_path(&self, path: &str) -> bool {
        self.allow.iter().any(|it| pattern::matches(it, path))
    }

    /// Whether `set`, which is one of `all` overrides, is within the rules.
    pub(crate) fn allows_override(&self, set: &str, all: &[String], names: &Names) -> bool {
        let path = set.split('=').next().unwrap_or(set);
        // A load has a `config` too: that of its source.
        let is_client_setting = path.strip_prefix("producer.").is_some_and(|rest| {
            let mut tables = names.producers().flat_map(limit::tables_of);
            rest.starts_with("config.")
                || tables.any(|it| rest.starts_with(&format!("{it}.config.")))
        });
        let mut chosen = self.controls.iter().filter_map(|it| it.chosen(all));
        is_client_setting
            || self.allows_path(path)
            || chosen.any(|variant| variant.sets.iter().any(|it| it == set))
    }

    /// Whether a typed operation with these meanings is within the rules.
    pub(crate) fn allows_command(&self, operation: &Operation, meanings: &[Meaning]) -> bool {
        let is_of_settings = |it: &Deploy| {
            matches!(it.target, Target::Producers(_))
                && it.application == ApplicationChanges::default()
                && it.rollback.is_none()
        };
        let deploys = operation.client_changes();
        let is_listed = |typed: &Meaning| {
            let mut listed = self.commands.iter().flat_map(|it| &it.1);
            listed.any(|it| it.is_example_of(typed))
        };
        (deploys.len() == operation.commands.len() && deploys.iter().all(is_of_settings))
            || meanings.iter().all(is_listed)
    }
}

impl Scenario {
    /// The same scenario, with producers that would start only after its end.
    pub(crate) fn without_producers(&self) -> Self {
        let mut idle = self.clone();
        let config = idle.config_mut();
        for producer in &mut config.producers {
            producer.start = SimTime::ZERO + config.duration + SimSpan::from_seconds(1);
        }
        idle
    }
}
