//! Compares two runs: what differs between them, most important first.
//!
//! A [`Summary`] holds each [`Measure`] for the whole run and for each producer, topic or group.
//! Subjects are matched by name, so the runs can be of different scenarios.

pub(in crate::insight) mod summary;

use serde::Serialize;

use crate::compact::SortedMap;
use crate::insight::observation::measure::Pair;
use crate::insight::verdict::expect::expectation::Expectation;
use crate::insight::verdict::expect::judge::Outcome;
use crate::text::strings::escaped;

pub(crate) use crate::insight::observation::measure::Measure;
pub(crate) use summary::Summary;

/// One difference between two runs.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Change {
    /// The measure's key, or `expectation`.
    name: &'static str,
    /// A producer, topic, group or expectation; `None` for the whole run.
    pub(crate) subject: Option<String>,
    #[serde(flatten)]
    values: Values,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
#[serde(untagged)]
enum Values {
    Measured {
        #[serde(skip)]
        measure: Measure,
        /// Whether the second run has ended.
        #[serde(skip)]
        is_final: bool,
        before: Option<f64>,
        after: Option<f64>,
    },
    Expected {
        /// How many expectations changed in this way.
        #[serde(skip)]
        count: usize,
        before: &'static str,
        after: &'static str,
    },
}

impl Change {
    /// `None` for an expectation.
    pub(crate) fn measure(&self) -> Option<Measure> {
        Some(self.measured()?.0)
    }

    /// The values before and after; `None` for an expectation.
    pub(crate) fn values(&self) -> Option<Pair> {
        Some(self.measured()?.1)
    }

    fn measured(&self) -> Option<(Measure, Pair)> {
        match self.values {
            Values::Measured {
                measure,
                before,
                after,
                ..
            } => Some((measure, [before, after])),
            Values::Expected { .. } => None,
        }
    }

    /// The escaped label: `lost`, `lag (billing)` or an expectation's name in quotes.
    pub(crate) fn label(&self) -> String {
        match (self.values, self.subject.as_deref().map(escaped)) {
            (Values::Measured { measure, .. }, Some(name)) => {
                format!("{} ({name})", measure.label())
            }
            (Values::Measured { measure, .. }, None) => measure.label().to_owned(),
            (Values::Expected { count: 1, .. }, Some(name)) => format!("\"{name}\""),
            (Values::Expected { count: 1, .. }, None) => "1 expectation".to_owned(),
            (Values::Expected { count, .. }, _) => format!("{count} expectations"),
        }
    }

    /// The values before and after, with their units.
    pub(crate) fn shown(&self) -> [String; 2] {
        match self.values {
            Values::Measured {
                measure,
                is_final,
                before,
                after,
            } => [before, after].map(|value| measure.show(value, is_final)),
            Values::Expected { before, after, .. } => [before, after].map(str::to_owned),
        }
    }

    /// [`Change::shown`] to follow the label, as in `buffer full at 7.7 s`.
    pub(crate) fn phrases(&self) -> [String; 2] {
        let [before, after] = self.shown();
        let at = match self.measured() {
            Some((Measure::BufferFull, [Some(_), _])) => ["at ", ""],
            Some((Measure::BufferFull, _)) => ["", "at "],
            _ => ["", ""],
        };
        [format!("{}{before}", at[0]), format!("{}{after}", at[1])]
    }

    /// An expectation is neither worse nor better, because it may describe a fault.
    pub(crate) fn is_worse(&self) -> bool {
        self.is_improvement() == Some(false)
    }

    pub(crate) fn is_better(&self) -> bool {
        self.is_improvement() == Some(true)
    }

    fn is_improvement(&self) -> Option<bool> {
        let (measure, pair) = self.measured()?;
        Some(measure.is_more_better()? == (measure.increase(pair) > 0.0))
    }
}

/// The differences that matter. Expectations follow the measures that can explain them.
pub(crate) fn changes(before: &Summary, after: &Summary) -> Vec<Change> {
    changes_in(|_| true, before, after, &[])
}

fn changes_in(
    is_compared: fn(Measure) -> bool,
    before: &Summary,
    after: &Summary,
    victims: &[&str],
) -> Vec<Change> {
    let mut changes: Vec<Change> = Vec::new();
    for &measure in Measure::ALL.iter().filter(|&&it| is_compared(it)) {
        if measure == Measure::FIRST_VOLUME {
            changes.extend(expectations(before, after));
        }
        for change in of_measure(measure, before, after, victims) {
            // Unless an application retries, each refusal drops a record.
            let refusals = change.measured().map(|(_, pair)| (Measure::Refused, pair));
            if measure != Measure::Dropped || changes.iter().all(|it| it.measured() != refusals) {
                changes.push(change);
            }
        }
    }
    // A difference that rounding hides is too small to show.
    changes.retain(|change| matches!(change.shown(), [before, after] if before != after));
    changes
}

/// [`changes`] for one line: expectations with the same two results are counted. A single one is
/// named only if no measure precedes it.
pub(crate) fn brief_changes(before: &Summary, after: &Summary) -> Vec<Change> {
    brief(changes(before, after))
}

/// [`brief_changes`] between the measures of two finished runs, without and with a fix. Where
/// a measure has some of the `victims` among its subjects, only their gains count.
pub(crate) fn fix_changes(before: &Summary, after: &Summary, victims: &[&str]) -> Vec<Change> {
    let [before, after] = [before, after].map(Summary::with_delivery_by_service);
    brief(changes_in(Measure::shows_fix, &before, &after, victims))
}

fn brief(changes: Vec<Change>) -> Vec<Change> {
    let mut brief: Vec<Change> = Vec::new();
    for mut change in changes {
        if let Values::Expected {
            before: old,
            after: new,
            ..
        } = change.values
        {
            let same = brief.iter_mut().find_map(|it| match &mut it.values {
                Values::Expected {
                    count,
                    before,
                    after,
                } if (*before, *after) == (old, new) => Some(count),
                _ => None,
            });
            if let Some(count) = same {
                *count += 1;
                continue;
            }
            change.subject.take_if(|_| !brief.is_empty());
        }
        brief.push(change);
    }
    brief
}

/// The only subject that changed. If several did: for each direction of change, the total, or the
/// subject that changed most if the total hides that direction.
fn of_measure(
    measure: Measure,
    before: &Summary,
    after: &Summary,
    victims: &[&str],
) -> Vec<Change> {
    let total = [before.value(measure), after.value(measure)];
    let mut changed = before.paired_with(after, measure);
    let has_victims = changed.iter().any(|(name, _)| victims.contains(name));
    changed.retain(|(name, pair)| {
        let is_gain = measure.is_more_better() == Some(measure.increase(*pair) > 0.0);
        measure.is_significant(*pair) && !(is_gain && has_victims && !victims.contains(name))
    });
    if has_victims && changed.is_empty() {
        return Vec::new();
    }
    let change = |subject: Option<&str>, [old, new]: Pair| Change {
        name: measure.key(),
        subject: subject.map(str::to_owned),
        values: Values::Measured {
            measure,
            is_final: after.is_over,
            before: old,
            after: new,
        },
    };
    let named = |&(name, pair): &(&str, Pair)| change(Some(name), pair);
    if let ([only], true) = (&changed[..], before.has_subjects_of(after, measure)) {
        return vec![named(only)];
    }

    // The highest values before and after can be those of different subjects, so one is named.
    let is_mixed = matches!(
        measure,
        Measure::Latency | Measure::PeakLag | Measure::Delivered
    ) && !changed.is_empty();
    let mut changes = Vec::new();
    for sign in [1.0, -1.0] {
        let size = |pair| sign * measure.increase(pair);
        if !is_mixed && measure.is_significant(total) && size(total) > 0.0 {
            changes.insert(0, change(None, total));
        } else {
            let all = changed.iter().rev().filter(|(_, pair)| size(*pair) > 0.0);
            let weight = |pair: &Pair| match pair {
                [Some(old), Some(new)] if is_mixed && measure != Measure::Delivered => {
                    old.max(*new)
                }
                _ => size(*pair),
            };
            let largest = all.max_by(|(_, one), (_, other)| weight(one).total_cmp(&weight(other)));
            changes.extend(largest.map(named));
        }
    }
    changes
}

/// Expectations are paired in their order: by name, and then unnamed ones by their subject.
fn expectations(before: &Summary, after: &Summary) -> Vec<Change> {
    let word = |outcome: Outcome| match outcome {
        Outcome::Failed => "failed",
        other => other.word(),
    };
    let mut partners = vec![None; before.expectations.len()];
    let mut unpaired: Vec<_> = after.outcomes.iter().copied().map(Some).collect();
    let keys: [fn(&Expectation) -> Option<&String>; 2] =
        [|it| Some(&it.name), |it| it.unnamed_subject.as_ref()];
    for key in keys {
        let mut later: SortedMap<_, Vec<_>> = SortedMap::new();
        for (expectation, outcome) in after.expectations.iter().zip(&mut unpaired).rev() {
            if let Some(key) = outcome.and(key(expectation)) {
                later.entry(key).or_default().push(outcome);
            }
        }
        for (expectation, partner) in before.expectations.iter().zip(&mut partners) {
            *partner = partner.or_else(|| later.get_mut(&key(expectation)?)?.pop()?.take());
        }
    }
    let earlier = before.expectations.iter().zip(&before.outcomes);
    let changed = earlier
        .zip(partners)
        .filter_map(|((expectation, old), new)| {
            let new = new?;
            (new != *old).then(|| Change {
                name: "expectation",
                subject: Some(expectation.name.clone()),
                values: Values::Expected {
                    count: 1,
                    before: word(*old),
                    after: word(new),
                },
            })
        });
    changed.collect()
}
