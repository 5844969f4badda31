//! Compares two runs: what differs between them, most important first.
//!
//! A [`Summary`] holds each [`Measure`] for the whole run and for each producer, topic or group.
//! Subjects are matched by name, so the runs can be of different scenarios.

mod measure;
mod summary;

use serde::Serialize;

use super::Outcome;
use crate::compact::SortedMap;
use crate::text::strings::escaped;

pub(crate) use measure::Measure;
pub(crate) use summary::Summary;

/// One difference between two runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Change {
    /// The measure's key, or `expectation`.
    name: &'static str,
    /// A producer, topic, group or expectation; `None` for the whole run.
    subject: Option<String>,
    #[serde(flatten)]
    values: Values,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(untagged)]
enum Values {
    Measured {
        #[serde(skip)]
        measure: Measure,
        before: Option<f64>,
        after: Option<f64>,
    },
    Expected {
        before: &'static str,
        after: &'static str,
    },
}

impl Change {
    fn measured(measure: Measure, subject: Option<&str>, [before, after]: Pair) -> Self {
        Self {
            name: measure.key(),
            subject: subject.map(str::to_owned),
            values: Values::Measured {
                measure,
                before,
                after,
            },
        }
    }

    /// `None` for an expectation.
    pub(crate) fn measure(&self) -> Option<Measure> {
        match self.values {
            Values::Measured { measure, .. } => Some(measure),
            Values::Expected { .. } => None,
        }
    }

    /// What changed, escaped: `lost`, `lag (billing)` or an expectation's name in quotes.
    pub(crate) fn label(&self) -> String {
        let subject = self.subject.as_deref().map(escaped);
        match (self.measure(), subject) {
            (Some(measure), Some(subject)) => format!("{} ({subject})", measure.label()),
            (Some(measure), None) => measure.label().to_owned(),
            (None, name) => format!("\"{}\"", name.unwrap_or_default()),
        }
    }

    /// The values before and after, with their units.
    pub(crate) fn shown(&self) -> [String; 2] {
        match self.values {
            Values::Measured {
                measure,
                before,
                after,
            } => [before, after].map(|value| measure.show(value)),
            Values::Expected { before, after } => [before, after].map(str::to_owned),
        }
    }

    /// `lost 144 → 0`.
    pub(crate) fn text(&self, arrow: &str) -> String {
        let [before, after] = self.shown();
        format!("{} {before} {arrow} {after}", self.label())
    }

    /// An expectation is neither worse nor better, because it may describe a fault.
    pub(crate) fn is_worse(&self) -> bool {
        self.is_improvement() == Some(false)
    }

    pub(crate) fn is_better(&self) -> bool {
        self.is_improvement() == Some(true)
    }

    fn is_improvement(&self) -> Option<bool> {
        match self.values {
            Values::Measured {
                measure,
                before,
                after,
            } => Some(measure.is_more_better()? == (measure.increase([before, after]) > 0.0)),
            Values::Expected { .. } => None,
        }
    }
}

/// A value before and after.
type Pair = [Option<f64>; 2];

/// The differences that matter. Expectations follow the measures that can explain them.
pub(crate) fn changes(before: &Summary, after: &Summary) -> Vec<Change> {
    let totals = |measure| [before.value(measure), after.value(measure)];
    let mut changes = Vec::new();
    for &measure in Measure::ALL {
        if measure == Measure::FIRST_VOLUME {
            changes.extend(expectations(before, after));
        }
        if measure != Measure::Dropped || totals(measure) != totals(Measure::Refused) {
            changes.extend(of_measure(measure, before, after));
        }
    }
    changes
}

/// The only subject that changed, or else the total and the subject that it hides most.
fn of_measure(measure: Measure, before: &Summary, after: &Summary) -> Vec<Change> {
    let total = [before.value(measure), after.value(measure)];
    let mut changed = before.paired_with(after, measure);
    changed.retain(|(_, pair)| measure.matters(*pair));
    let named = |&(name, pair): &(&str, Pair)| Change::measured(measure, Some(name), pair);
    if let ([only], true) = (&changed[..], before.has_subjects_of(after, measure)) {
        return vec![named(only)];
    }
    let mut changes = Vec::new();
    for sign in [1.0, -1.0] {
        let size = |pair| sign * measure.increase(pair);
        if measure.matters(total) && size(total) > 0.0 {
            changes.insert(0, Change::measured(measure, None, total));
        } else {
            let all = changed.iter().rev().filter(|(_, pair)| size(*pair) > 0.0);
            let largest = all.max_by(|(_, one), (_, other)| size(*one).total_cmp(&size(*other)));
            changes.extend(largest.map(named));
        }
    }
    changes
}

/// Expectations of the same name are paired in their order.
fn expectations(before: &Summary, after: &Summary) -> Vec<Change> {
    let word = |outcome: Outcome| match outcome {
        Outcome::Failed => "failed",
        other => other.word(),
    };
    let mut later: SortedMap<&str, Vec<Outcome>> = SortedMap::new();
    for (name, outcome) in after.expectations.iter().rev() {
        later.entry(name).or_default().push(*outcome);
    }
    let changed = before.expectations.iter().filter_map(|(name, old)| {
        let new = later.get_mut(&name.as_str())?.pop()?;
        (new != *old).then(|| Change {
            name: "expectation",
            subject: Some(name.clone()),
            values: Values::Expected {
                before: word(*old),
                after: word(new),
            },
        })
    });
    changed.collect()
}
