//! Collects Kafka configuration properties from a scenario with their source spans, so that Kafka's
//! validation errors and warnings can point at the offending key.

use crate::command::units;
use crate::import::config::trailing_comment_hint;
use crate::kafka::config::{ConfigProblem, Note, NoteKind, shown};

use crate::scenario::problem::{Diagnostics, Problem};
use crate::scenario::read::Fields;
use crate::scenario::shape::{CONFIG_KEYS_MAX, written};
use crate::scenario::tree::{Node, Span, Value};

#[derive(Clone)]
pub(super) struct Setting {
    pub(super) key: String,
    pub(super) value: String,
    pub(super) key_span: Span,
    pub(super) span: Span,
}

/// The properties of one client, broker or topic; a later value replaces an earlier one.
#[derive(Clone, Default)]
pub(super) struct Settings {
    pub(super) list: Vec<Setting>,
    /// The keys of a client's file that are not simulated.
    pub(super) without_effect: Vec<String>,
}

impl Settings {
    /// Adds a table's `config`, overriding existing values.
    pub(super) fn put_table(&mut self, fields: &Fields<'_>) {
        let Some(table) = fields.node("config").and_then(Node::as_table) else {
            return;
        };
        for entry in table.entries.iter().take(CONFIG_KEYS_MAX) {
            let value = match &entry.node.value {
                Value::Array(items) => {
                    let texts: Vec<String> =
                        items.iter().map(|item| written(&item.value)).collect();
                    texts.join(",")
                }
                other => written(other),
            };
            self.put(Setting {
                key: entry.key.clone(),
                value,
                key_span: entry.key_span,
                span: entry.node.span,
            });
        }
    }

    pub(super) fn put(&mut self, mut setting: Setting) {
        setting.value = shown(&setting.key, &setting.value).into();
        self.list.retain(|old| old.key != setting.key);
        self.list.push(setting);
    }

    /// Sets `key` from the text of a field, unless it is set already.
    pub(super) fn put_field(&mut self, key: &str, fields: &Fields<'_>, field: &str) {
        if let Some(value) = fields.text(field).filter(|_| self.get(key).is_none()) {
            let span = fields.span_of(field);
            self.put(Setting {
                key: key.to_owned(),
                value: value.to_owned(),
                key_span: span,
                span,
            });
        }
    }

    /// The key-value pairs, as the validators in `kafka::config` take them.
    pub(super) fn pairs(&self) -> Vec<(String, String)> {
        self.list
            .iter()
            .map(|setting| (setting.key.clone(), setting.value.clone()))
            .collect()
    }

    pub(super) fn get(&self, key: &str) -> Option<&Setting> {
        self.list.iter().find(|setting| setting.key == key)
    }

    /// Reports the notes or problems of a validation, and returns its result.
    pub(super) fn report<T>(
        &self,
        checked: Result<(T, Vec<Note>), Vec<ConfigProblem>>,
        otherwise: Span,
        diagnostics: &mut Diagnostics,
    ) -> Option<T> {
        let (effective, notes) = checked
            .map_err(|problems| self.refused(problems, otherwise, diagnostics))
            .ok()?;
        self.noted(notes, otherwise, diagnostics);
        Some(effective)
    }

    /// Reports Kafka's errors at the offending keys, or at `otherwise` if the key was not set.
    fn refused(
        &self,
        problems: Vec<ConfigProblem>,
        otherwise: Span,
        diagnostics: &mut Diagnostics,
    ) {
        for refused in problems {
            let error = refused.error.name();
            let text = &refused.text;
            let problem = Problem::new(format!("{error}: {}", text.trim_end_matches('.')));
            let setting = self.get(&refused.key);
            let span = setting.map_or(otherwise, |setting| setting.span);
            let label = if setting.is_some() {
                String::new()
            } else {
                refused.key.clone()
            };
            let problem = problem.at(span, label);
            let comment = setting.and_then(|it| trailing_comment_hint(&it.value));
            let of_unit =
                |bare| format!("this Kafka property takes a number without a unit: {bare}");
            let hint = comment
                .map(str::to_owned)
                .or(refused.hint)
                .or_else(|| setting.and_then(bare_number).map(of_unit));
            let problem = hint.into_iter().fold(problem, Problem::hint);
            diagnostics.problem(problem);
        }
    }

    /// Reports, as notes, the settings that Kafka silently changes or ignores.
    fn noted(&self, notes: Vec<Note>, otherwise: Span, diagnostics: &mut Diagnostics) {
        for note in notes {
            let span = self
                .get(&note.key)
                .map_or(otherwise, |setting| setting.key_span);
            let text = note.text.trim_end_matches('.');
            let problem = Problem::new(format!("`{}`: {text}", note.key)).at(span, "");
            let is_routine =
                note.kind == NoteKind::NotModelled && self.without_effect.contains(&note.key);
            diagnostics.note(if is_routine {
                problem.routine()
            } else {
                problem
            });
        }
    }
}

/// Converts a value with a unit to the plain bytes or milliseconds that Kafka expects.
fn bare_number(setting: &Setting) -> Option<String> {
    if setting.key.rsplit('.').next() == Some("ms") {
        return units::duration(&setting.value)
            .ok()
            .map(|span| span.as_millis().to_string());
    }
    units::size(&setting.value)
        .ok()
        .map(|bytes| bytes.to_string())
}
