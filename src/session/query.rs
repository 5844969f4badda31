//! `query EXPR`: evaluates `PromQL` over the scrapes of the run so far.

mod render;

use std::time::Duration;

use super::{Memory, Session};
use crate::command::CommandProblem;
use crate::compact::{SortedMap, SortedSet};
use crate::insight::exposition::SIMULATOR_PREFIX;
use crate::insight::monitor::RETENTION_MS;
use crate::os::interrupt::{self, Interrupted, Status};
use crate::promql::{Labels, Query, Store, Value};
use crate::shell::input;
use crate::sim::time::{SimSpan, SimTime};

const USAGE: &str =
    "usage: query [--chart] EXPR, such as `query sum by (topic) (kafka_consumergroup_lag)`";
const REPLAYING: &str = "replaying for the query";
/// The longest replay for the history of a metric that was not scraped, in an interactive run.
const REPLAY_TIME_MAX: Duration = Duration::from_secs(2);
/// Evaluations for a chart, and for a table's trend column.
const CHART_STEPS: i64 = 60;
const TREND_STEPS: i64 = 12;

/// The times and values of each series.
type History = Vec<(Labels, Vec<(i64, f64)>)>;

impl Session {
    /// Runs the line if it is a `query`.
    pub(super) fn query(&mut self, line: &str) -> Option<Result<String, CommandProblem>> {
        let rest = line.trim_start().strip_prefix("query")?;
        if !rest.is_empty() && !rest.starts_with(char::is_whitespace) {
            return None;
        }
        let chart = rest.trim_start().strip_prefix("--chart");
        let expr = chart.unwrap_or(rest).trim_start();
        let place = line.len() - expr.len()..line.len();
        let answer = self.answer(unquoted(expr.trim_end()), chart.is_some());
        Some(answer.map_err(|text| CommandProblem::new(text, place).hint(USAGE)))
    }

    fn answer(&mut self, expr: &str, is_chart: bool) -> Result<String, String> {
        if expr.is_empty() {
            return Err("`query` requires an expression".to_owned());
        }
        let query = Query::parse(expr).map_err(|error| error.to_string())?;
        let setup = self.insight.monitor().setup();
        if let Some(problem) = setup.unknown_series(&query) {
            return Err(format!(
                "{problem} (naming profile: {})",
                setup.naming.profile
            ));
        }
        let mut names = setup.inputs(&query);
        if self.is_on_call() {
            if expr.contains(SIMULATOR_PREFIX) {
                return Err(format!("no real exporter has `{SIMULATOR_PREFIX}*` series"));
            }
            names.retain(|name| !name.starts_with(SIMULATOR_PREFIX));
        }
        let since = self.scrape_history(&names).map_err(|it| it.to_string())?;
        let (monitor, now) = (self.insight.monitor(), self.now());
        let (at_ms, mut store) = (monitor.timestamp(now), monitor.store().clone());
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
        let checkpoint = |reached_ms| {
            interrupt::checkpoint(Status {
                activity: "evaluating the query",
                from: monitor.time_of(at_ms - span_ms),
                now: monitor.time_of(reached_ms),
                until: now,
            })
        };
        let history = |steps| {
            history(
                &query,
                &store,
                (at_ms, span_ms),
                (step_ms, steps),
                &checkpoint,
            )
        };
        let chart = |history: &History| render::charts(history, &|at| monitor.time_of(at));
        let mut text = match query.eval(&store, at_ms)? {
            Value::String(text) => render::line(&text),
            Value::Matrix(series) => chart(&series),
            _ if is_chart => chart(&history(CHART_STEPS)),
            Value::Scalar(value) => render::line(&render::value(value)),
            Value::Vector(vector) => render::table(&vector, &history(TREND_STEPS)),
        };
        let interval = SimSpan::from_millis(step_ms as u64);
        text += &render::footer(now, interval, since);
        Ok(text)
    }

    /// Starts scraping these metrics, and replays the run for their history if that is quick.
    /// Returns the time of the first scrape that has all of them.
    fn scrape_history(&mut self, names: &SortedSet<String>) -> Result<SimTime, Interrupted> {
        let is_quick = !self.snapshots.are_kept()
            || self.replay_time(self.now().since(SimTime::ZERO)) <= REPLAY_TIME_MAX;
        if self.insight.monitor().scraped_since(names).is_none() && is_quick {
            let mut replay = Self::open((*self.scenario).clone(), Memory::ForwardsOnly);
            let wanted = self.insight.monitor().wanted().chain(names);
            replay.insight.monitor_mut().want(wanted.cloned());
            replay.log_mut().clone_from(self.command_log());
            replay.run_to(REPLAYING, self.now())?;
            std::mem::swap(self.insight.monitor_mut(), replay.insight.monitor_mut());
        }
        let monitor = self.insight.monitor_mut();
        monitor.want(names.iter().cloned());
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
            .filter_map(|input| {
                let expr = input::query(input.trim())?.0.strip_prefix("query")?.trim();
                Query::parse(unquoted(expr.trim_start_matches("--chart").trim())).ok()
            });
        let setup = self.insight.monitor().setup();
        let selected: SortedSet<_> = patterns.flat_map(|it| setup.inputs(&it)).collect();
        let is_used = |name: &String| words.contains(name.as_str()) || selected.contains(name);
        let names: Vec<_> = self.query_names().filter(is_used).collect();
        self.insight.monitor_mut().want(names);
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

/// Removes the quotes that a shell would need.
fn unquoted(expr: &str) -> &str {
    let inner = expr.strip_prefix('\'').and_then(|it| it.strip_suffix('\''));
    inner.filter(|it| !it.contains('\'')).unwrap_or(expr)
}

/// Evaluates at up to `steps` times that end at `at_ms` and are at least `step_ms` apart.
fn history(
    query: &Query,
    store: &Store,
    (at_ms, span_ms): (i64, i64),
    (step_ms, steps): (i64, i64),
    checkpoint: &dyn Fn(i64) -> Result<(), Interrupted>,
) -> History {
    let step_ms = step_ms.max((span_ms + steps - 2) / (steps - 1));
    let mut series = SortedMap::<Labels, Vec<_>>::new();
    for at_ms in (0..=span_ms / step_ms)
        .rev()
        .map(|back| at_ms - back * step_ms)
    {
        // The shell reports an interruption.
        if checkpoint(at_ms).is_err() {
            break;
        }
        let vector = match query.eval(store, at_ms) {
            Ok(Value::Vector(vector)) => vector,
            Ok(Value::Scalar(value)) => vec![(Labels::new([]), value)],
            _ => continue,
        };
        for (labels, value) in vector {
            series.entry(labels).or_default().push((at_ms, value));
        }
    }
    series.into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{Overrides, Source, open};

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
