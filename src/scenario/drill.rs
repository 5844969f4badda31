//! Writes the drill of a scenario that has a fault but no goals: an ordinary incident that extends
//! the scenario.

use toml::{Table, Value, toml};

use super::merged::{document_with, overlay};
use super::transplant::{description, items, table};
use super::{BUILTIN_RULES, Scenario, Source};
use crate::command::units::show_duration;
use crate::sim::time::{SimSpan, SimTime};

const BRIEFING: &str = "Make every service and group that was healthy before the incident healthy \
    again. Do not lose records, or make a group skip any.";

/// What a drill adds to its scenario.
#[derive(Clone, Debug, Default)]
pub(crate) struct Drill {
    /// `None` leaves that to the rule for any incident.
    pub(crate) begins: Option<SimTime>,
    pub(crate) deadline: SimTime,
    /// The services and groups that must be healthy, and for how long.
    pub(crate) goals: Vec<String>,
    pub(crate) hold: SimSpan,
    /// The numbers of the timeline's entries that are actions, and their lines in a script.
    pub(crate) actions: Vec<usize>,
    pub(crate) response: Vec<String>,
}

impl Drill {
    /// Whether a value of `--set` is part of a drill's text, which has its own duration and
    /// numbers its timeline anew.
    pub(crate) fn includes(set: &str) -> bool {
        let path = set.split('=').next().unwrap_or(set).trim();
        let path = path.strip_prefix("scenario.").unwrap_or(path);
        matches!(path.split('.').next(), Some("duration" | "timeline"))
    }

    /// Fails if `scenario` has no name by which to extend it. The error is ready to print.
    pub(crate) fn of(&self, scenario: &Scenario) -> Result<Source, String> {
        let own = document_with(&scenario.origin.source, &scenario.origin.overrides.set);
        let shown = |at: SimTime| show_duration(at.since(SimTime::ZERO));
        let entries = (1..).zip(items(&own, "timeline"));
        let kept = entries.filter(|(number, _)| !self.actions.contains(number));
        let timeline: Vec<Value> = kept.map(|it| it.1.clone()).collect();
        let hold = show_duration(self.hold);
        let goal = |name: &String| toml! { healthy = (name.as_str()) for = (hold.as_str()) };
        let goals: Vec<Table> = self.goals.iter().map(goal).collect();

        let mut rehearsal = toml! {
            briefing = (format!("{} {BRIEFING}", description(scenario)))
            cause = ""
            deadline = (shown(self.deadline))
            response = (self.response.clone())
        };
        rehearsal.extend(
            self.begins
                .map(|it| ("begins".to_owned(), shown(it).into())),
        );
        overlay(&mut rehearsal, table(&own, "rehearsal"));
        let end = self.deadline.max(SimTime::ZERO + scenario.config.duration);
        let mut root = toml! {
            extends = (scenario.reference()?)
            timeline = timeline
            victory = goals
            rehearsal = rehearsal
            narration = []
            scenario = { title = (scenario.title.as_str()), duration = (shown(end)) }
        };
        if scenario.playbook.alerts.is_empty() {
            let key = ["rules", "extra-rules"]
                [usize::from(table(&own, "prometheus").contains_key("rules"))];
            let rules = Table::from_iter([(key.to_owned(), vec![BUILTIN_RULES].into())]);
            root.insert("prometheus".to_owned(), rules.into());
        }
        if scenario.has_lesson_expectations() {
            root.insert("expect".to_owned(), Value::Array(Vec::new()));
        }
        Ok(Source::Text {
            name: scenario.name.clone(),
            text: format!("# What is wrong, and how do you restore service?\n\n{root}"),
        })
    }
}
