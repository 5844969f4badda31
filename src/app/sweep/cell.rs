//! One cell of a `kdrill sweep` grid: the status, labels, notes and number formats that the reports
//! and heat maps share.

use super::plan::{Find, Plan, Point};
use super::results::{Outcome, Results, Spread, Summary};
use super::search::{Search, SearchState};
use crate::insight::observation::monitor::and_more;
use crate::text::number;
use crate::text::strings::escaped;

/// The maximum number of holding or failing stretches that a warning lists.
const STRETCHES_MAX: usize = 6;

pub(super) struct Cell<'a> {
    plan: &'a Plan,
    pub(super) results: &'a Results,
    /// With `--find`, the point at the value that represents the cell.
    pub(super) point: Point,
    pub(super) summary: Summary,
    pub(super) search: Option<(&'a Find, Search)>,
}

impl<'a> Cell<'a> {
    pub(super) fn new(plan: &'a Plan, results: &'a Results, cell: usize) -> Self {
        let search = plan
            .find
            .as_ref()
            .map(|it| (it, Search::new(&it.range, results, cell)));
        let at = search.as_ref().map_or(0, |(_, it)| it.subject());
        let point = Point { cell, at };
        Self {
            plan,
            results,
            point,
            summary: results.summary(plan, point),
            search,
        }
    }

    /// The same cell at another value of `--find`.
    pub(super) fn summary_at(&self, at: u64) -> Summary {
        self.results.summary(self.plan, Point { at, ..self.point })
    }

    pub(super) fn state(&self) -> Option<&SearchState> {
        self.search.as_ref().map(|(_, it)| &it.state)
    }

    /// One word for CSV and JSON.
    pub(super) fn status(&self) -> &'static str {
        match self.state() {
            None => self.summary.status(self.plan),
            Some(SearchState::Needs(_)) => "searching",
            Some(SearchState::Boundary { holds, fails }) if fails < holds => "holds-from",
            Some(SearchState::Boundary { .. }) => "holds-up-to",
            Some(SearchState::Everywhere) => "holds-everywhere",
            Some(SearchState::Nowhere) if self.summary.invalid.is_some() => "invalid",
            Some(SearchState::Nowhere) if self.is_undecided() => "inconclusive",
            Some(SearchState::Nowhere) => "holds-nowhere",
        }
    }

    /// Whether a search found no value that holds, but one that may.
    pub(super) fn is_undecided(&self) -> bool {
        self.search.as_ref().is_some_and(|(_, search)| {
            let mut outcomes = search.samples.values();
            search.state == SearchState::Nowhere && outcomes.any(|it| *it == Outcome::Inconclusive)
        })
    }

    /// The labels of the cell's values.
    pub(super) fn labels(&self) -> Vec<String> {
        let values = self.plan.values(self.point.cell);
        values.iter().map(|it| escaped(&it.label)).collect()
    }

    /// The cell's settings, such as `buffer.memory=8MiB, acks=1`.
    pub(super) fn name(&self) -> String {
        let pairs = self.plan.axes.iter().zip(self.labels());
        let pairs = pairs.map(|(axis, label)| format!("{}={label}", self.plan.heading(&axis.path)));
        pairs.collect::<Vec<_>>().join(", ")
    }

    /// The seeds that held, such as `3/5 (60%)`, or what the search found.
    pub(super) fn result(&self) -> String {
        let Some((find, search)) = &self.search else {
            let Summary { held, runs, .. } = self.summary;
            return match self.summary.share(self.plan) {
                Some(share) => format!("{held}/{runs} ({})", percent(share)),
                None if self.summary.invalid.is_some() => "invalid".to_owned(),
                None if self.summary.inconclusive > 0 => "inconclusive".to_owned(),
                None => "-".to_owned(),
            };
        };
        let (word, at) = match search.state {
            SearchState::Boundary { holds, fails } if fails < holds => ("from", holds),
            SearchState::Boundary { holds, .. } => ("up to", holds),
            SearchState::Everywhere => return "at every value tried".to_owned(),
            SearchState::Nowhere if self.summary.invalid.is_none() && !self.is_undecided() => {
                return "at no value tried".to_owned();
            }
            SearchState::Nowhere | SearchState::Needs(_) => return self.status().to_owned(),
        };
        let text = find.range.value_at(at).text;
        match find.range.rounded_at(at) {
            Some(rounded) => format!("{word} {text} ({rounded})"),
            None => format!("{word} {text}"),
        }
    }

    /// The nearest value of `--find` that does not hold, or else the cell itself.
    pub(super) fn failing_point(&self) -> Point {
        match self.state() {
            Some(&SearchState::Boundary { fails, .. }) => Point {
                at: fails,
                ..self.point
            },
            _ => self.point,
        }
    }

    /// Why the expectations did not hold, and what the cell's runs did not test.
    pub(super) fn note(&self) -> String {
        let caveats = &self.summary.caveats;
        let mut parts = vec![self.failure()];
        let caveat = caveats.first().map(|first| and_more(first, caveats.len()));
        parts.extend(caveat.map(|text| match &self.search {
            Some((find, _)) => format!("at {}, {text}", find.range.value_at(self.point.at).text),
            None => text,
        }));
        parts.retain(|part| !part.is_empty());
        parts.join("; ")
    }

    /// Why the expectations did not hold; with `--find`, at the failing point.
    fn failure(&self) -> String {
        let Some((find, _)) = &self.search else {
            return self.summary.note();
        };
        let at = self.failing_point().at;
        let summary = self.summary_at(at);
        let value = find.range.value_at(at).text;
        let note = summary.note();
        let runs = summary.runs;
        match runs - summary.held {
            0 => String::new(),
            others if runs > 1 && summary.invalid.is_none() => {
                format!("at {value}, {others} of {runs} seeds {note}")
            }
            _ => format!("at {value}, {note}"),
        }
    }

    /// The warning for a search whose samples contradict a single boundary.
    pub(super) fn warning(&self) -> Option<String> {
        let (find, search) = self.search.as_ref().filter(|(_, it)| !it.is_monotonic())?;
        let stretches = search
            .stretches()
            .into_iter()
            .take(STRETCHES_MAX)
            .map(|(at, holds)| {
                let verb = match search.samples[&at] {
                    Outcome::Inconclusive => "are inconclusive",
                    _ if holds => "hold",
                    _ => "fail",
                };
                format!("{verb} at {}", find.range.value_at(at).text)
            });
        let place = match self.name() {
            name if name.is_empty() => name,
            name => format!(" with {name}"),
        };
        Some(format!(
            "warning: results are not monotonic in {}{place}: the expectations {}; only the \
             lowest boundary found is reported",
            self.plan.heading(&find.path),
            stretches.collect::<Vec<_>>().join(", "),
        ))
    }
}

/// Formats a share of seeds. Rounding never turns a partial share into 0% or 100%.
pub(super) fn percent(share: f64) -> String {
    let rounded = (share * 100.0).round();
    let is_partial = 0.0 < share && share < 1.0;
    format!(
        "{}%",
        if is_partial {
            rounded.clamp(1.0, 99.0)
        } else {
            rounded
        }
    )
}

/// A metric's value, to about four digits but with all those before the point.
pub(super) fn amount(value: f64) -> String {
    let size = value.abs();
    if size >= 1_000.0 {
        return number::signed_count(value);
    }
    let decimals = match size {
        100.0.. => 1,
        1.0.. => 2,
        0.001.. => 4,
        _ => 6,
    };
    let text = format!("{value:.decimals$}");
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// `median (min..max)`, or only the value if the seeds agree.
pub(super) fn spread(spread: Option<Spread>) -> String {
    match spread.map(|it| [it.median, it.min, it.max].map(amount)) {
        None => "-".to_owned(),
        Some([median, min, max]) if min == max => median,
        Some([median, min, max]) => format!("{median} ({min}..{max})"),
    }
}

/// A metric's path with its unit.
pub(super) fn metric_heading((path, unit): &(String, String)) -> String {
    match unit.as_str() {
        "" | "records" => escaped(path),
        _ => escaped(&format!("{path} [{unit}]")),
    }
}
