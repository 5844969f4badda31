//! The `key` of a what-if: salts a producer's hot keys, divides them into sub-keys, or replaces
//! them by random keys or none.

use super::{first_problem, problem};
use crate::command::Problem;
use crate::insight::observation::placing::family::{
    Form, LISTED_MAX, can_divide, families, weighted_list,
};
use crate::session::Session;
use crate::sim::config::LoadConfig;
use crate::sim::ids::ProducerIndex;
use crate::text::strings::listed;

/// The name of the setting.
pub(crate) const KEY: &str = "key";

const PLAIN: &str = "plain";
const SALTED: &str = "salted";
const SUB_KEYS: &str = "sub-keys";
const RANDOM: &str = "random";
const NONE: &str = "none";
const FORMS: [&str; 5] = [PLAIN, SALTED, SUB_KEYS, RANDOM, NONE];
/// The forms that replace a load's `key`, with its value. Another form removes these overrides.
const REPLACEMENTS: [(&str, &str); 2] = [
    (RANDOM, r#"{ uniform = 10000, format = "random-{n}" }"#),
    (NONE, r#""none""#),
];
/// The values of `salt` and `sub-keys`, and the `sub-keys` that leaves keys as they are.
const SALT: &str = "{ hottest = 3, over = 8 }";
const USERS: &str = r#"{ hottest = 100, count = 50, format = "{key}/user-{n}" }"#;
const NO_USERS: &str = r#"{ hottest = 1, count = 1, format = "{key}" }"#;

impl Session {
    /// The values of `key` for a producer; none if it has no load whose keys can change.
    pub(crate) fn key_forms(&self, producer: ProducerIndex) -> &'static [&'static str] {
        let loads = self.loads_of(producer);
        if loads.is_empty() || loads.iter().any(|load| load.replay.is_some()) {
            &[]
        } else if self.replaced_form(producer).is_some()
            || loads.iter().any(|load| can_divide(&load.keys))
        {
            &FORMS
        } else if form(loads) == NONE {
            &[RANDOM, NONE]
        } else {
            &[PLAIN, RANDOM, NONE]
        }
    }

    /// The value of `key` that a producer has.
    pub(crate) fn key_form(&self, producer: ProducerIndex) -> &'static str {
        self.replaced_form(producer)
            .unwrap_or_else(|| form(self.loads_of(producer)))
    }

    fn loads_of(&self, producer: ProducerIndex) -> &[LoadConfig] {
        let producer = self.spec.scenario.config.producers.get(producer.index());
        producer.map_or(&[], |producer| &producer.loads)
    }

    /// The form by which an override has replaced a producer's keys.
    fn replaced_form(&self, producer: ProducerIndex) -> Option<&'static str> {
        let table = &self.spec.scenario.config.focus.service_of(producer)?.name;
        let sets = &self.spec.scenario.origin.overrides.set;
        let is_set = |value| sets.contains(&format!("{}={value}", path(table, 1)));
        REPLACEMENTS
            .iter()
            .find(|(_, value)| is_set(value))
            .map(|(form, _)| *form)
    }

    /// Changes `sets` so that the producers of `table` have keys of the form `wanted`.
    pub(super) fn change_keys(
        &self,
        (producer, table): (ProducerIndex, &str),
        wanted: &str,
        sets: &mut Vec<String>,
    ) -> Result<(), Problem> {
        if self.key_forms(producer).is_empty() {
            return Err(problem(format!("`{table}` does not generate its keys")));
        }
        if !FORMS.contains(&wanted) {
            return Err(problem(format!("`{KEY}` can be {}", listed(&FORMS, "or"))));
        }
        for number in 1..=self.loads_of(producer).len() {
            let path = path(table, number);
            let divisions = [
                format!("{path}.salt={SALT}"),
                format!("{path}.sub-keys={USERS}"),
            ];
            sets.retain(|set| !divisions.contains(set));
            for (form, value) in REPLACEMENTS {
                let set = format!("{path}={value}");
                sets.retain(|other| *other != set);
                sets.extend((form == wanted).then_some(set));
            }
        }
        if REPLACEMENTS.iter().any(|(form, _)| *form == wanted) {
            return Ok(());
        }
        let restored = self
            .open_with(sets.clone())
            .map_err(|it| first_problem(&it))?;
        let loads = &restored.config.producers[producer.index()].loads;
        if form(loads) == wanted {
            return Ok(());
        }
        if !loads.iter().any(|load| can_divide(&load.keys)) {
            let text = format!("`{table}` has no text keys that are few or uneven");
            return Err(problem(text).hint("try key=random or key=none"));
        }
        for (number, load) in (1..).zip(loads).filter(|(_, load)| can_divide(&load.keys)) {
            let path = path(table, number);
            match weighted_list(&load.keys) {
                Some(list) => sets.push(format!("{path}={{ weighted = [{list}] }}")),
                None if form(std::slice::from_ref(load)) == SALTED => {
                    let text = format!("the scenario salts the keys of `{table}`");
                    return Err(problem(text).hint("a what-if cannot remove that salt"));
                }
                None => sets.push(format!("{path}.sub-keys={NO_USERS}")),
            }
            sets.extend((wanted == SALTED).then(|| format!("{path}.salt={SALT}")));
            sets.extend((wanted == SUB_KEYS).then(|| format!("{path}.sub-keys={USERS}")));
        }
        Ok(())
    }
}

fn path(table: &str, load: usize) -> String {
    format!("producer.{table}.load.{load}.{KEY}")
}

/// The form that the keys of these loads have.
fn form(loads: &[LoadConfig]) -> &'static str {
    let first = loads
        .iter()
        .flat_map(|load| families(&load.keys.keys).take(LISTED_MAX));
    match first
        .map(|family| family.form)
        .max_by_key(|form| *form != Form::Plain)
    {
        None => NONE,
        Some(Form::Plain) => PLAIN,
        Some(Form::Salted) => SALTED,
        Some(Form::SubKeys) => SUB_KEYS,
    }
}
