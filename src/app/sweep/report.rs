//! Writes the report of a finished `kdrill sweep` as text, CSV or JSON, streaming cell by cell.

use std::io::{self, Write};

use serde_json::{Value, json};

use super::cell::{self, Cell};
use super::measures;
use super::plan::Plan;
use super::results::{MEASURES, Results};
use super::search::SearchState;
use crate::compact::SortedMap;
use crate::insight::observation::events::message::count;
use crate::os::Exit;
use crate::text::columns::Columns;
use crate::text::strings::{csv_cell, escaped, titled};

/// The version of the JSON report.
const FORMAT: u32 = 1;

#[derive(Clone, Copy)]
pub(super) struct Report<'a> {
    pub(super) plan: &'a Plan,
    pub(super) results: &'a Results,
}

impl<'a> Report<'a> {
    pub(super) fn cell(self, index: usize) -> Cell<'a> {
        Cell::new(self.plan, self.results, index)
    }

    fn cells(self) -> impl Iterator<Item = Cell<'a>> {
        (0..self.plan.cells()).map(move |index| self.cell(index))
    }

    fn searched_cells(self) -> impl Iterator<Item = Cell<'a>> {
        self.cells().take_while(|it| it.search.is_some())
    }

    pub(super) fn warnings(self) -> impl Iterator<Item = String> {
        self.searched_cells().filter_map(|it| it.warning())
    }

    /// The exit code. Failing cells are results, not errors, so only a search can fail.
    pub(super) fn exit(self) -> Exit {
        let is_fruitless = |it: Cell<'_>| {
            it.state() == Some(&SearchState::Nowhere)
                && it.summary.invalid.is_none()
                && !it.is_undecided()
        };
        if self.cells().all(|it| it.summary.invalid.is_some()) {
            Exit::Usage
        } else if self.searched_cells().any(is_fruitless) {
            Exit::Failed
        } else if self.searched_cells().any(|it| it.is_undecided()) {
            Exit::Inconclusive
        } else {
            Exit::Held
        }
    }

    /// `24 cells, 5 seeds from 7, 120 runs`.
    pub(super) fn size(self) -> String {
        let cells = count(self.plan.cells() as u64, "cell");
        let runs = count(self.results.runs, "run");
        format!("{cells}, {}, {runs}", self.plan.seeds_label())
    }

    pub(super) fn text(self, out: &mut dyn Write) -> io::Result<()> {
        let plan = self.plan;
        let spec = &self.plan.spec;
        writeln!(out, "{}", titled(&spec.scenario, &spec.title))?;
        let flags = [
            ("set", &spec.set[..]),
            ("vary", &spec.vary[..]),
            ("find", spec.find.as_slice()),
        ];
        for (flag, values) in flags {
            for value in values {
                writeln!(out, "  {flag} {}", escaped(value))?;
            }
        }
        let has_ranges = spec.seeds > 1 && !spec.metrics.is_empty();
        let ranges = if has_ranges {
            "; metrics are median (min..max)"
        } else {
            ""
        };
        writeln!(out, "  {}{ranges}", self.size())?;
        let shown = measures::shown(plan, self.results);
        if spec.seeds > 1 && !shown.is_empty() {
            writeln!(
                out,
                "  delivered is that of the worst seed; the other figures are medians"
            )?;
        }
        writeln!(out, "{}", self.results.assumptions().text())?;
        let mut headings: Vec<_> = plan.axes.iter().map(|it| plan.heading(&it.path)).collect();
        headings.push(match &plan.find {
            Some(find) => format!("holds for {}", plan.heading(&find.path)),
            None => "held".to_owned(),
        });
        headings.extend(spec.metrics.iter().map(cell::metric_heading));
        headings.extend(shown.iter().map(|&it| MEASURES[it].label().to_owned()));
        let rows = self.cells().map(|cell| text_row(&cell, &shown));
        let columns = Columns::by_display_width(rows.chain([headings.clone()]));
        let rows = self
            .cells()
            .map(|it| (text_row(&it, &shown), text_note(&it, &shown)));
        for (row, note) in std::iter::once((headings, String::new())).chain(rows) {
            let line = format!("{}  {note}", columns.line(&row, "  "));
            writeln!(out, "{}", line.trim_end())?;
        }
        self.warnings().try_for_each(|it| writeln!(out, "\n{it}"))
    }

    pub(super) fn csv(self, out: &mut dyn Write) -> io::Result<()> {
        let plan = self.plan;
        let mut columns: Vec<_> = plan.axes.iter().map(|it| it.path.clone()).collect();
        columns.push("status".to_owned());
        columns.extend(match &plan.find {
            Some(find) => [find.path.as_str(), "fails_at", "monotonic"].map(str::to_owned),
            None => ["held", "seeds", "share"].map(str::to_owned),
        });
        for (path, _) in &plan.spec.metrics {
            columns.extend(["median", "min", "max"].map(|it| format!("{path} {it}")));
        }
        columns.push("note".to_owned());
        let shown = measures::shown(plan, self.results);
        columns.extend(shown.iter().map(|&it| MEASURES[it].key().to_owned()));
        let mut writer = csv::Writer::from_writer(out);
        for row in std::iter::once(columns).chain(self.cells().map(|it| self.csv_row(&it, &shown)))
        {
            writer.write_record(row.iter().map(|it| csv_cell(it)))?;
        }
        writer.flush()
    }

    fn csv_row(self, cell: &Cell<'_>, shown: &[usize]) -> Vec<String> {
        let number = |value: Option<f64>| value.map(|it| it.to_string()).unwrap_or_default();
        let values = self.plan.values(cell.point.cell);
        let mut row: Vec<_> = values.iter().map(|it| it.text.clone()).collect();
        row.push(cell.status().to_owned());
        let summary = &cell.summary;
        let share = cell.summary.share(self.plan);
        row.extend(if let Some((_, search)) = &cell.search {
            let [holds, fails] = boundary(cell).unwrap_or_default();
            [holds, fails, search.is_monotonic().to_string()]
        } else {
            let held = share.map(|_| summary.held.into());
            [number(held), summary.runs.to_string(), number(share)]
        });
        for spread in &summary.metrics {
            let values = spread.map_or([None; 3], |it| [it.median, it.min, it.max].map(Some));
            row.extend(values.map(number));
        }
        row.push(cell.note());
        row.extend(
            shown
                .iter()
                .map(|&it| number(measures::value(it, summary.measures[it]))),
        );
        row
    }

    /// One object, with each cell on a line of its own.
    pub(super) fn json(self, out: &mut dyn Write) -> io::Result<()> {
        let plan = self.plan;
        let spec = &self.plan.spec;
        let axes = plan.axes.iter().map(|axis| {
            let values: Vec<_> = axis.values.iter().map(|it| typed(&it.text)).collect();
            json!({ "path": axis.path, "values": values })
        });
        let metrics = spec
            .metrics
            .iter()
            .map(|(path, unit)| json!({ "path": path, "unit": unit }));
        let find = plan.find.as_ref().map(|find| {
            let [low, high] = [0, find.range.last()].map(|at| typed(&find.range.value_at(at).text));
            json!({ "path": find.path, "low": low, "high": high })
        });
        let fields = [
            ("format", json!(FORMAT)),
            ("version", json!(env!("CARGO_PKG_VERSION"))),
            ("scenario", json!(spec.scenario)),
            ("title", json!(spec.title)),
            ("set", json!(spec.set)),
            ("seed", json!(spec.seed)),
            ("seeds", json!(spec.seeds)),
            ("runs", json!(self.results.runs)),
            ("axes", axes.collect()),
            ("find", json!(find)),
            ("metrics", metrics.collect()),
        ];
        writeln!(out, "{{")?;
        for (name, value) in fields {
            writeln!(out, "  \"{name}\": {value},")?;
        }
        for (name, value) in self.results.assumptions().fields() {
            writeln!(out, "  \"{name}\": {value},")?;
        }
        write!(out, "  \"cells\": [")?;
        for cell in self.cells() {
            let comma = if cell.point.cell == 0 { "" } else { "," };
            write!(out, "{comma}\n    {}", self.json_cell(&cell))?;
        }
        writeln!(out, "\n  ]\n}}")
    }

    fn json_cell(self, cell: &Cell<'_>) -> Value {
        let plan = self.plan;
        let summary = &cell.summary;
        let values = plan.axes.iter().zip(plan.values(cell.point.cell));
        let values: SortedMap<_, _> = values
            .map(|(axis, it)| (&axis.path, typed(&it.text)))
            .collect();
        let paths = plan.spec.metrics.iter().map(|(path, _)| path);
        let metrics: SortedMap<_, _> = paths.zip(&summary.metrics).collect();
        let measures: SortedMap<_, _> = MEASURES
            .iter()
            .map(|it| it.key())
            .zip(&summary.measures)
            .collect();
        let failing = cell.summary_at(cell.failing_point().at);
        let failures = failing.failures.iter();
        let failures = failures.map(|(name, seeds)| json!({ "expectation": name, "seeds": seeds }));
        let share = summary.share(plan);
        let mut object = json!({
            "values": values,
            "status": cell.status(),
            "held": share.map(|_| summary.held),
            "share": share,
            "failures": failures.collect::<Value>(),
            "invalid": failing.invalid,
            "metrics": metrics,
            "summary": measures,
            "problems": summary.problems,
            "undecided": summary.undecided,
        });
        if !summary.caveats.is_empty() {
            object["caveats"] = json!(summary.caveats);
        }
        if let Some((find, search)) = &cell.search {
            let boundary = boundary(cell).map(|it| it.map(|text| typed(&text)));
            let samples = search.samples.iter().map(|(&at, outcome)| {
                let value = find.range.value_at(at).text;
                let held = cell.summary_at(at).held;
                json!({ "value": typed(&value), "outcome": outcome, "held": held })
            });
            object["boundary"] = json!(boundary.as_ref().map(|[holds, _]| holds));
            object["fails_at"] = json!(boundary.as_ref().map(|[_, fails]| fails));
            object["monotonic"] = json!(search.is_monotonic());
            object["samples"] = samples.collect();
        }
        object
    }
}

fn text_row(cell: &Cell<'_>, shown: &[usize]) -> Vec<String> {
    let mut row = cell.labels();
    row.push(cell.result());
    row.extend(cell.summary.metrics.iter().copied().map(cell::spread));
    row.extend(
        shown
            .iter()
            .map(|&it| measures::text(it, cell.summary.measures[it])),
    );
    row
}

/// The measures do not show every problem, so a cell without another note names those rows.
fn text_note(cell: &Cell<'_>, shown: &[usize]) -> String {
    let note = cell.note();
    if !note.is_empty() || shown.is_empty() {
        return note;
    }

    match (&cell.summary.problems[..], &cell.summary.undecided[..]) {
        ([], []) => note,
        ([], rows) => format!("undecided: {}", rows.join(", ")),
        (rows, _) => format!("problem: {}", rows.join(", ")),
    }
}

/// The neighbouring values that hold and fail, as `--set` takes them.
fn boundary(cell: &Cell<'_>) -> Option<[String; 2]> {
    let (find, search) = cell.search.as_ref()?;
    let SearchState::Boundary { holds, fails } = search.state else {
        return None;
    };
    Some([holds, fails].map(|at| find.range.value_at(at).text))
}

/// A number if that loses nothing, and otherwise a string.
fn typed(text: &str) -> Value {
    let number = serde_json::from_str::<serde_json::Number>(text).ok();
    let exact = number.filter(|it| it.to_string().as_str() == text);
    exact.map_or_else(|| text.into(), Value::Number)
}
