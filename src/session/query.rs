//! The `query EXPR` prompt command: evaluates `PromQL` over the run's simulated Prometheus scrapes.

mod advice;
mod render;

use std::time::Duration;

use super::Session;
use crate::command::prompt::table::{self, QueryCommand};
use crate::command::{Kind, Problem};
use crate::compact::SortedSet;
use crate::insight::observation::exposition::SIMULATOR_PREFIX;
use crate::insight::observation::monitor::RETENTION_MS;
use crate::os::interrupt::{self, Interrupted, Status};
use crate::promql::{Matrix, Query, QueryError, Store, Value, Work};
use crate::shell::{input, work as allowance};
use crate::sim::time::{SimSpan, SimTime};

const USAGE: &str =
    "usage: query [--chart] EXPR, such as `query sum by (topic) (kafka_consumergroup_lag)`";
const REPLAYING: &str = "replaying for the query";
/// The longest replay for the history of a metric that was not scraped, in an interactive run.
const REPLAY_TIME_MAX: Duration = Duration::from_secs(2);
/// Evaluations for a chart, and for a table's trend column.
const CHART_STEPS: i64 = 60;
const TREND_STEPS: i64 = 12;
/// Those evaluations may use about 1/N of the input's remaining work allowance.
const HISTORY_SHARE: usize = 4;
/// The cost of one table row, charged to the work allowance.
const ROW_COST: usize = 1_000;

impl Session {
    /// Evaluates a `query`, which was parsed from `line`.
    pub(super) fn query(&mut self, command: &QueryCommand, line: &str) -> Result<String, Problem> {
        let expr = command.expr.as_str();
        let is_chart = command.is_chart;
        let start = command.start;
        let work = Work::default();
        let _parsing_reports_it = Query::admit(expr, &work);
        let mut kind = Kind::Failed;
        let answer = match Query::parse(expr) {
            _ if expr.is_empty() => Err("`query` requires an expression".to_owned()),
            Ok(query) => match self.unknown_series(expr, &query) {
                // Not a failure: Prometheus accepts any name, and real exporters may have it.
                Some(text) => return Err(Problem::unsupported(text, start..line.len())),
                None => self.answer(expr, &query, is_chart, &work),
            },
            Err(error) => {
                if matches!(error, QueryError::Unsupported(_)) {
                    kind = Kind::Unsupported;
                }
                Err(error.to_string())
            }
        };
        let spent = allowance::spend(work.used(), Work::UNIT_NANOS);
        if spent.is_err() || work.check().is_err() {
            kind = Kind::Unsupported;
        }
        let problem = |text| {
            Problem::new(text, start..line.len())
                .hint(USAGE)
                .of_kind(kind)
        };
        answer
            .and_then(|text| spent.map(|()| text))
            .map_err(problem)
    }

    fn unknown_series(&self, expr: &str, query: &Query) -> Option<String> {
        let setup = self.insight.monitor().setup();
        let (name, known) = setup.unknown_series(query)?;
        let is_shown = |it: &&str| !(self.is_on_call() && it.starts_with(SIMULATOR_PREFIX));
        let known: Vec<_> = known.iter().map(String::as_str).filter(is_shown).collect();
        let text = advice::unknown(&name, &known);
        let text = format!("{text} (naming profile: {})", setup.naming.profile);
        is_shown(&expr).then_some(text)
    }

    /// Notes on an empty result, or on a total that was selected without a range.
    fn notes(&self, expr: &str, names: &SortedSet<String>, is_empty: bool) -> String {
        let profile = self.insight.monitor().setup().naming.profile;
        match names.first().filter(|_| names.len() == 1) {
            _ if is_empty && self.simulation.focus().is_partial() => render::line(
                "note: clients in the background are not simulated, and export nothing",
            ),
            Some(name) if is_empty => {
                let series = self.insight.scrape(&self.simulation, &|it| it == name);
                let note =
                    "note: no running process has this series, or it is not simulated here\n";
                if series.is_empty() {
                    note.to_owned()
                } else {
                    String::new()
                }
            }
            Some(name) if !expr.contains('[') => {
                advice::total_note(name, profile).unwrap_or_default()
            }
            _ => String::new(),
        }
    }

    fn answer(
        &mut self,
        expr: &str,
        query: &Query,
        is_chart: bool,
        work: &Work,
    ) -> Result<String, String> {
        let setup = self.insight.monitor().setup();
        let mut names = setup.inputs(query);
        if self.is_on_call() {
            if expr.contains(SIMULATOR_PREFIX) {
                return Err(format!("no real exporter has `{SIMULATOR_PREFIX}*` series"));
            }
            names.retain(|name| !name.starts_with(SIMULATOR_PREFIX));
        }
        let since = self.scrape_history(&names).map_err(|it| it.to_string())?;
        let monitor = self.insight.monitor();
        let now = self.now();
        let at_ms = monitor.timestamp(now);
        let mut store = monitor.store().clone();
        if now < since {
            store = Store::default();
            store.scrape(
                at_ms,
                self.insight
                    .scrape(&self.simulation, &|it| names.contains(it)),
            );
        }
        let step_ms = monitor.setup().scrape_interval.as_millis() as i64;
        let span_ms = (at_ms - monitor.timestamp(since)).clamp(0, RETENTION_MS);
        let is_running = |reached_ms: &i64| {
            let status = Status {
                activity: "evaluating the query",
                from: monitor.time_of(at_ms - span_ms),
                now: monitor.time_of(*reached_ms),
                until: now,
            };
            // The shell reports an interruption.
            interrupt::checkpoint(status).is_ok()
        };
        let parsing = work.used();
        let value = query.eval_within(&store, at_ms, work)?;
        // A costly query gets fewer steps, so that it leaves work for the rest of the input.
        let units = allowance::left() / Work::UNIT_NANOS / HISTORY_SHARE;
        let affordable = (units / (work.used() - parsing).max(1)) as i64;
        let history = |steps: i64| {
            if affordable < 2 {
                return Ok(Matrix::new());
            }
            let times = times(at_ms, span_ms, step_ms, steps.min(affordable));
            query.history(&store, times.take_while(is_running), work)
        };
        let show_time = |at| self.clock().short_time(monitor.time_of(at));
        let chart = |history: &Matrix| render::charts(history, &show_time);
        let is_empty = matches!(&value, Value::Vector(it) if it.is_empty());
        let mut text = match value {
            Value::String(text) => render::line(&text),
            Value::Matrix(series) => chart(&series),
            _ if is_chart && affordable < 2 => return Err(allowance::exhausted()),
            _ if is_chart => chart(&history(CHART_STEPS)?),
            Value::Scalar(value) => render::line(&render::value(value)),
            Value::Vector(vector) => {
                allowance::spend(vector.len(), ROW_COST)?;
                render::table(&vector, &history(TREND_STEPS)?)
            }
        };
        let interval = SimSpan::from_millis(step_ms as u64);
        text += &render::footer(now, interval, since, self.clock());
        Ok(text + &self.notes(expr, &names, is_empty))
    }

    /// Starts scraping these metrics, and replays the run for their history if that is quick.
    /// Returns the time of the first scrape that has all of them.
    fn scrape_history(&mut self, names: &SortedSet<String>) -> Result<SimTime, Interrupted> {
        let is_quick = !self.snapshots.are_kept()
            || self.replay_time(self.now().since(SimTime::ZERO)) <= REPLAY_TIME_MAX;
        if self.insight.monitor().scraped_since(names).is_none() && is_quick {
            let mut replay = self.rerun();
            let selected = self.insight.monitor().selected_metrics().chain(names);
            replay
                .insight
                .monitor_mut()
                .select_metrics(selected.cloned());

            replay.run_to(REPLAYING, self.now())?;
            std::mem::swap(self.insight.monitor_mut(), replay.insight.monitor_mut());
        }
        let monitor = self.insight.monitor_mut();
        monitor.select_metrics(names.iter().cloned());
        Ok(monitor.scraped_since(names).unwrap_or(SimTime::ZERO))
    }

    /// Starts scraping the metrics that these inputs will query, so that they need no replay.
    pub(crate) fn prepare_queries<'a>(&mut self, inputs: impl Iterator<Item = &'a str> + Clone) {
        if !inputs.clone().any(|it| it.contains("query")) {
            return;
        }
        // A name may reach a query through a variable or a loop.
        let is_separator = |c: char| !c.is_ascii_alphanumeric() && c != '_' && c != ':';
        let words: SortedSet<_> = inputs
            .clone()
            .flat_map(|it| it.split(is_separator))
            .collect();
        let patterns = inputs
            .filter(|it| it.contains("__name__"))
            .filter_map(|it| Query::parse(&table::query(input::query(it.trim())?.0).expr).ok());
        let setup = self.insight.monitor().setup();
        let selected: SortedSet<_> = patterns.flat_map(|it| setup.inputs(&it)).collect();
        let is_used = |name: &String| words.contains(name.as_str()) || selected.contains(name);
        let names: Vec<_> = self.query_names().filter(is_used).collect();
        self.insight.monitor_mut().select_metrics(names);
    }

    /// The names of all metrics that `query` knows.
    pub(crate) fn query_names(&self) -> impl Iterator<Item = String> {
        self.insight
            .monitor()
            .setup()
            .naming
            .metric_names()
            .filter(|name| !(self.is_on_call() && name.starts_with(SIMULATOR_PREFIX)))
            .map(str::to_owned)
    }
}

/// Up to `steps` times that end at `at_ms` and are at least `step_ms` apart.
fn times(at_ms: i64, span_ms: i64, step_ms: i64, steps: i64) -> impl Iterator<Item = i64> {
    let step_ms = step_ms.max((span_ms + steps - 2) / (steps - 1));
    (0..=span_ms / step_ms)
        .rev()
        .map(move |back| at_ms - back * step_ms)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{Overrides, Source, open};
    use crate::session::Memory;

    #[test]
    fn a_prepared_query_needs_no_replay_and_gives_the_same_result() {
        let loaded = open(Source::Embedded("zombie".to_owned()), &Overrides::default());
        let mut plain = Session::open(loaded.unwrap(), Memory::ForwardsOnly);
        let mut prepared = plain.clone();
        let inputs = [
            "for m in kafka_brokers; do query $m; done",
            "query {__name__=~'u.'}",
        ];
        prepared.prepare_queries(inputs.into_iter());
        for session in [&mut plain, &mut prepared] {
            session.run_to("", SimTime::from_seconds(2)).unwrap();
        }
        let expected = inputs.map(|it| plain.command(it).unwrap());
        let _supervision = interrupt::supervise(|status| {
            assert_ne!(status.activity, REPLAYING);
            Ok(())
        });
        assert_eq!(inputs.map(|it| prepared.command(it).unwrap()), expected);
    }
}
