//! One row of a handover, and how the parts of one command are merged into it.

use serde::Serialize;

use super::{Handover, Standing};
use crate::compact::push_new;
use crate::rehearsal::log::Entry;
use crate::sim::command::property::PropertyOwner;
use crate::text::strings::{fold_rest, one_line};

/// The most differences, and the most commands to undo them, that one row displays.
const SHOWN_MAX: usize = 3;

/// What the costs of a handover's rows mean.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scoring {
    /// There are no points.
    Maintenance,
    Points,
}

/// How a part counts in a runbook.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Gravity {
    OfStanding,
    /// It fails the runbook, unless its line says that it is intended.
    NeedsIntent,
}

/// The differences that one command or fault has made.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Row {
    #[serde(rename = "kind")]
    pub(crate) standing: Standing,
    pub(crate) differences: Vec<String>,
    /// The input as typed; `None` for a fault that nobody was told of.
    pub(crate) command: Option<String>,
    /// In a part, only those beyond the points of its standing.
    pub(crate) points: u32,
    /// Empty if it cannot be undone.
    pub(crate) undo: Vec<String>,
    /// The log indexes of the input's commands.
    #[serde(skip)]
    pub(crate) entries: Vec<usize>,
    /// A sentence on how to avoid it.
    #[serde(skip)]
    pub(crate) advice: Option<&'static str>,
    #[serde(skip)]
    pub(super) subject: PropertyOwner,
    /// Whether the difference is still there.
    #[serde(skip)]
    pub(crate) is_lasting: bool,
    #[serde(skip)]
    gravity: Gravity,
    /// Whether no gain can excuse it: it leaves something stopped, holds back a healthy
    /// producer, or hits several brokers or services at once.
    #[serde(skip)]
    pub(super) is_certain: bool,
    /// The text of the Cost column; empty in a part.
    #[serde(skip)]
    cost: String,
}

impl Row {
    pub(super) const fn new(
        standing: Standing,
        subject: PropertyOwner,
        command: Option<String>,
    ) -> Self {
        Self {
            standing,
            differences: Vec::new(),
            command,
            points: 0,
            undo: Vec::new(),
            entries: Vec::new(),
            advice: standing.advice(),
            subject,
            is_lasting: false,
            gravity: Gravity::OfStanding,
            is_certain: false,
            cost: String::new(),
        }
    }

    pub(crate) fn needs_intent(&self) -> bool {
        self.gravity == Gravity::NeedsIntent
    }

    pub(super) const fn require_intent_if(&mut self, is_grave: bool) {
        if is_grave {
            self.gravity = Gravity::NeedsIntent;
        }
    }

    /// Whether it is about the command of this entry.
    pub(super) fn is_of(&self, entry: Option<usize>, entries: &[Entry]) -> bool {
        let pair = self.entries.first().zip(entry);
        pair.is_some_and(|(&own, other)| entries[own].is_same_command(&entries[other]))
    }

    /// One command's row, from its parts, the worst first. It has the standing of the worst part
    /// and the differences of all. Undoing a mistake does not undo a fix in the same command.
    ///
    /// For example, a release that restores `linger.ms` and also sets `acks=1` costs the points of
    /// weaker durability, lists both settings, and is undone by restoring `acks`.
    pub(super) fn merged(parts: &[&Self]) -> Self {
        let mut row = parts[0].clone();
        let is_mistake = row.standing.points() > 0;
        for part in &parts[1..] {
            row.differences.extend_from_slice(&part.differences);
            row.entries.extend_from_slice(&part.entries);
            row.is_certain |= part.is_certain && part.standing.is_needless();

            let is_fix = matches!(part.standing, Standing::Fix | Standing::Containment);
            if !(is_mistake && is_fix) {
                for command in &part.undo {
                    push_new(&mut row.undo, command.clone());
                }
            }
        }
        row
    }

    /// Whether a gain would excuse it.
    pub(super) const fn is_doubtful(&self) -> bool {
        self.standing.is_needless() && !self.is_certain
    }

    pub(super) fn describe_cost(&mut self, scoring: Scoring) {
        let Self {
            standing, points, ..
        } = *self;
        self.cost = match (scoring, standing) {
            // The purpose of maintenance is unknown, so nothing in it is needless.
            (Scoring::Maintenance, Standing::Disruption) => "disruption".to_owned(),
            (Scoring::Maintenance, _) if standing.is_warning() => standing.to_string(),
            (_, Standing::LostRecords) => "loses the incident".to_owned(),
            (_, Standing::Obstruction) => standing.to_string(),
            _ if standing.points() == 0 => format!("none ({standing})"),
            _ if points == 0 => format!("counted above ({standing})"),
            _ => format!("{points} points ({standing})"),
        };
    }

    /// The first few differences, as one clause.
    pub(crate) fn text(&self) -> String {
        shortened(self.differences.clone())
    }

    /// The command that undoes it, if that takes only one.
    pub(crate) fn single_undo(&self) -> Option<String> {
        self.undo.first().filter(|_| self.undo.len() == 1).cloned()
    }

    /// Its standing, with its command or else its differences.
    pub(crate) fn cause(&self) -> String {
        let cause = self.command.as_deref().map_or_else(|| self.text(), code);
        format!("{}: {cause}", self.standing)
    }

    /// The cells after the first, each with its column's name, for a terminal.
    pub(crate) fn details(&self) -> impl Iterator<Item = String> {
        let cells = Handover::COLUMNS.into_iter().zip(self.cells()).skip(1);
        cells
            .filter(|(_, it)| !it.is_empty())
            .map(|(column, cell)| format!("{column}: {cell}"))
    }

    /// The text under each of [`Handover::COLUMNS`]; empty if there is nothing to say.
    pub(crate) fn cells(&self) -> [String; 4] {
        let undo = match shortened(self.undo.iter().map(|it| code(it)).collect()) {
            none if none.is_empty() && self.is_lasting && self.standing.points() > 0 => {
                "not possible".to_owned()
            }
            commands => commands,
        };
        [
            self.text(),
            self.command.as_deref().map(code).unwrap_or_default(),
            self.cost.clone(),
            undo,
        ]
    }
}

/// A command as a code span of one line.
pub(crate) fn code(command: &str) -> String {
    format!("`{}`", one_line(command).replace('`', "'"))
}

pub(super) fn shortened(mut texts: Vec<String>) -> String {
    fold_rest(&mut texts, SHOWN_MAX, |more| format!("and {more} more"));
    texts.join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn part(standing: Standing, name: &str) -> Row {
        Row {
            differences: vec![name.to_owned()],
            undo: vec![format!("undo {name}")],
            ..Row::new(standing, PropertyOwner::Cluster, None)
        }
    }

    #[test]
    fn undoing_a_mistake_keeps_the_fix_of_the_same_command() {
        let fix = part(Standing::Fix, "linger.ms");
        let row = Row::merged(&[&part(Standing::WeakerDurability, "acks"), &fix]);
        assert_eq!(row.standing, Standing::WeakerDurability);
        assert_eq!(row.differences, ["acks", "linger.ms"]);
        assert_eq!(row.undo, ["undo acks"]);

        let row = Row::merged(&[&part(Standing::Untested, "batch.size"), &fix]);
        assert_eq!(row.undo, ["undo batch.size", "undo linger.ms"]);
    }

    #[test]
    fn only_a_needless_part_makes_a_row_certain() {
        let certain = |standing| Row {
            is_certain: true,
            ..part(standing, "b")
        };
        let first = part(Standing::Disruption, "a");
        assert!(!Row::merged(&[&first, &certain(Standing::Unrelated)]).is_doubtful());
        assert!(Row::merged(&[&first, &certain(Standing::Containment)]).is_doubtful());
    }
}
