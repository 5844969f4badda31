//! The data of the dashboard's four main panes in an on-call drill: scraped metrics by producer and
//! by partition, with history.
//!
//! Invariant: a board reads only the simulated Prometheus, as `query` does, and the output of
//! `kafka-transactions.sh`. Its values change only at a scrape, and its row order also when an
//! alert fires. Clones share its data.

mod alerted;
mod metric;
mod transactions;

use std::cmp::Reverse;
use std::sync::Arc;

use strum::VariantArray;

use crate::compact::{Sort, SortedMap};
use crate::insight::observation::monitor::{Monitor, RETENTION_MS, RuleId};
use crate::promql::{Labels, Query, Value};
use crate::sim::time::{SimSpan, SimTime};

use alerted::Alerted;
pub(crate) use metric::{BoardMetric, Table};
pub(super) use transactions::Tool;
pub(crate) use transactions::Transactions;

/// Buffer fill and wait ratio rank producers in this many steps, so that noise reorders no rows.
const PRESSURE_STEPS: f64 = 20.0;
/// A partition ranks by its lag plus the records of this many seconds, in powers of two.
const RATE_WEIGHT_SECONDS: f64 = 10.0;
/// The most alerts whose values have a history.
const ALERTED_MAX: usize = 32;
/// Has a series for each producer and topic that it writes to.
const TOPICS: &str =
    "kafka_producer_producer_topic_metrics_record_send_total or librdkafka_topic_age";

/// A producer's name, or a topic and a partition number.
type Key = (String, Option<u32>);

#[derive(Clone, Debug)]
pub(crate) struct Board {
    /// The expression of each [`BoardMetric`].
    queries: Arc<[(String, Query)]>,
    /// [`TOPICS`].
    topics: Arc<Query>,
    next_scrape: SimTime,
    /// Producers, then partitions.
    rows: [Arc<Rows>; 2],
    /// Ordered by time.
    scrapes: Vec<Arc<Scrape>>,
    /// The group with the largest lag, by partition row.
    groups: Arc<SortedMap<usize, String>>,
    transactions: Arc<Transactions>,
    /// The rows of each [`Table`], worst first.
    rankings: Arc<[Vec<usize>]>,
    alerted: Arc<Vec<Alerted>>,
}

/// Every subject that has had a series, in order of appearance.
#[derive(Clone, Debug, Default)]
struct Rows {
    keys: Vec<Key>,
    indices: SortedMap<Key, usize>,
}

#[derive(Debug)]
struct Scrape {
    at: SimTime,
    /// By [`BoardMetric`] and row; NaN where there was no series.
    columns: Vec<Arc<[f64]>>,
}

impl Scrape {
    fn value(&self, metric: BoardMetric, row: usize) -> Option<f64> {
        let value = self.columns[metric as usize].get(row).copied();
        value.filter(|it| it.is_finite())
    }
}

impl Board {
    /// An empty board. The monitor scrapes its series from now on.
    pub(super) fn new(monitor: &mut Monitor) -> Self {
        let parse = |metric: &BoardMetric| {
            let text = metric.expression(monitor.setup());
            let query = Query::parse(&text).expect("a valid built-in query");
            (text, query)
        };
        let queries: Arc<[_]> = BoardMetric::VARIANTS.iter().map(parse).collect();
        let topics = Query::parse(TOPICS).expect("a valid built-in query");
        for query in queries.iter().map(|it| &it.1).chain([&topics]) {
            monitor.select_metrics(monitor.setup().inputs(query));
        }
        Self {
            queries,
            topics: topics.into(),
            next_scrape: SimTime::ZERO,
            rows: Default::default(),
            scrapes: Vec::new(),
            groups: Arc::default(),
            transactions: Arc::default(),
            rankings: vec![Vec::new(); Table::VARIANTS.len()].into(),
            alerted: Arc::default(),
        }
    }

    /// Updates the board if the monitor has scraped or an alert has fired at this sample.
    pub(super) fn sample(&mut self, now: SimTime, monitor: &Monitor, tool: Tool<'_>) {
        if now >= self.next_scrape {
            self.scrape(now, monitor, tool);
        } else if monitor.firings().next_back().is_none_or(|it| it.at < now) {
            return;
        }
        for firing in monitor.firings().rev().take_while(|it| it.at == now) {
            if self.alerted.len() < ALERTED_MAX
                && self.alerted(firing.rule).is_none()
                && let Some(mut new) = Alerted::of(firing.rule, monitor, now)
            {
                self.scrapes.iter().for_each(|it| new.read(it.at, monitor));
                Arc::make_mut(&mut self.alerted).push(new);
            }
        }
        let rank = |table: &Table| self.rank(*table, monitor, now);
        self.rankings = Table::VARIANTS.iter().map(rank).collect();
    }

    fn scrape(&mut self, now: SimTime, monitor: &Monitor, tool: Tool<'_>) {
        let interval = monitor.setup().scrape_interval;
        self.next_scrape = SimTime::ZERO + interval.times(now.as_nanos() / interval.as_nanos() + 1);
        let mut columns = Vec::new();
        for &metric in BoardMetric::VARIANTS {
            let query = &self.queries[metric as usize].1;
            let vector = match query.eval(monitor.store(), monitor.timestamp(now)) {
                Ok(Value::Vector(vector)) => vector,
                _ => Vec::new(),
            };
            columns.push(self.column(metric, &vector));
        }
        let oldest = now - SimSpan::from_millis(RETENTION_MS as u64);
        self.scrapes.retain(|it| oldest <= it.at);
        self.scrapes.push(Arc::new(Scrape { at: now, columns }));
        for alerted in Arc::make_mut(&mut self.alerted) {
            alerted.values.retain(|it| oldest <= it.0);
            alerted.read(now, monitor);
        }
        let keys = self.rows(Table::Transactions).keys.iter().enumerate();
        let unstable = keys.filter(|(row, _)| self.value(BoardMetric::LsoLag, *row) > Some(0.0));
        self.transactions = Arc::new(tool.read(unstable));
    }

    /// The largest value of each row. An unchanged column is shared with the previous scrape.
    fn column(&mut self, metric: BoardMetric, vector: &[(Labels, f64)]) -> Arc<[f64]> {
        if metric >= BoardMetric::UnderReplicated {
            return vector.iter().map(|it| it.1).collect();
        }
        let mut series: Vec<_> = vector
            .iter()
            .filter_map(|it| Some((key(&it.0)?, it)))
            .collect();
        series.stable_sort_by(|a, b| a.0.cmp(&b.0));
        let rows = &mut self.rows[usize::from(!metric.is_of_producer())];
        let mut values = Vec::new();
        let mut groups = SortedMap::new();
        for (key, (labels, value)) in series {
            let row = rows.indices.get(&key).copied().unwrap_or_else(|| {
                let rows = Arc::make_mut(rows);
                rows.indices.insert(key.clone(), rows.keys.len());
                rows.keys.push(key);
                rows.keys.len() - 1
            });
            values.resize(rows.keys.len(), f64::NAN);
            if values[row].is_nan() || values[row] < *value {
                values[row] = *value;
                groups.extend(labels.get("consumergroup").map(|it| (row, it.to_owned())));
            }
        }
        if metric == BoardMetric::Lag {
            self.groups = Arc::new(groups);
        }
        let bits = |it: &f64| it.to_bits();
        let previous = self.scrapes.last().map(|it| &it.columns[metric as usize]);
        let same = previous.filter(|it| it.iter().map(bits).eq(values.iter().map(bits)));
        same.map_or_else(|| values.into(), Arc::clone)
    }

    /// Partitions that refuse writes come first. The subjects of firing alerts follow, led by the
    /// one in the latest page's text. Among healthy partitions, those of the topics that a paged
    /// producer writes to come first.
    fn rank(&self, table: Table, monitor: &Monitor, now: SimTime) -> Vec<usize> {
        let mut paged = SortedMap::new();
        let mut producers = Vec::new();
        let is_firing = |rule| monitor.active(rule).is_some_and(|it| it.is_firing);
        for firing in monitor.firings().filter(|it| is_firing(it.rule)) {
            for (index, (labels, _)) in firing.alerts.iter().enumerate() {
                let subject = match table {
                    Table::Fill | Table::Wait => labels.get("producer"),
                    Table::Partitions => labels.get("topic"),
                    Table::Transactions => None,
                };
                let priority =
                    (index == 0, firing.at).max(paged.get(&subject).copied().unwrap_or_default());
                paged.insert(subject, priority);
                producers.extend(labels.get("producer"));
            }
        }
        let mut topics = Vec::new();
        if table == Table::Partitions
            && !producers.is_empty()
            && let Ok(Value::Vector(all)) =
                self.topics.eval(monitor.store(), monitor.timestamp(now))
        {
            let is_paged =
                |it: &&Labels| it.get("producer").is_some_and(|it| producers.contains(&it));
            let written = all.iter().map(|it| &it.0).filter(is_paged);
            topics.extend(written.filter_map(|it| it.get("topic").map(str::to_owned)));
        }
        // Once an alert has fired, partitions keep their order until their health changes.
        let is_settled = table == Table::Partitions && monitor.firings().any(|it| it.at < now);
        let mut rows = self.worst_first(table).to_vec();
        rows.retain(|_| is_settled);
        rows.extend(rows.len()..self.len(table));
        rows.stable_sort_by_cached_key(|&row| {
            let name = self.rows(table).keys[row].0.as_str();
            let (worst, bad, size) = self.severity(table, row);
            let is_written = topics.iter().any(|it| it == name);
            if is_settled {
                return Reverse((worst, None, false, bad, false, 0));
            }
            let refuses = worst && table == Table::Partitions;
            let page = paged.get(&Some(name)).copied();
            Reverse((refuses, page, worst, bad, is_written, size))
        });
        rows
    }

    fn severity(&self, table: Table, row: usize) -> (bool, bool, u64) {
        let number = |metric| self.value(metric, row).unwrap_or(0.0);
        match table {
            Table::Fill | Table::Wait => {
                let pressure = number(BoardMetric::Fill).max(number(BoardMetric::WaitRatio));
                let steps = (pressure * PRESSURE_STEPS) as u64;
                (steps > 1, self.is_down(table, row), steps)
            }
            Table::Partitions => {
                let records =
                    number(BoardMetric::Lag) + number(BoardMetric::Rate) * RATE_WEIGHT_SECONDS;
                let size = (records as u64).checked_ilog2().unwrap_or(0).into();
                let refuses = self.is_offline(row) || self.is_under_min_isr(row);
                (refuses, self.is_under_replicated(row), size)
            }
            Table::Transactions => {
                let lag = number(BoardMetric::LsoLag) as u64;
                (lag > 0, self.is_offline(row), lag)
            }
        }
    }

    fn rows(&self, table: Table) -> &Rows {
        &self.rows[usize::from(!table.is_of_producers())]
    }

    pub(crate) fn len(&self, table: Table) -> usize {
        self.rows(table).keys.len()
    }

    /// `checkout` or `orders-3`.
    pub(crate) fn name(&self, table: Table, row: usize) -> String {
        match &self.rows(table).keys[row] {
            (topic, Some(number)) => format!("{topic}-{number}"),
            (producer, None) => producer.clone(),
        }
    }

    pub(crate) fn worst_first(&self, table: Table) -> &[usize] {
        &self.rankings[table as usize]
    }

    /// The value at the latest scrape.
    pub(crate) fn value(&self, metric: BoardMetric, row: usize) -> Option<f64> {
        self.scrapes.last()?.value(metric, row)
    }

    /// Whether any scrape that is still kept had a value.
    pub(crate) fn has_had(&self, metric: BoardMetric, row: usize) -> bool {
        let mut scrapes = self.scrapes.iter().rev();
        scrapes.any(|it| it.value(metric, row).is_some())
    }

    /// The largest value that was current between two times; `None` if there was a gap.
    pub(crate) fn peak(
        &self,
        metric: BoardMetric,
        row: usize,
        from: SimTime,
        to: SimTime,
    ) -> Option<f64> {
        let [first, end] = [from, to].map(|at| self.scrapes.partition_point(|it| it.at <= at));
        let mut scrapes = self.scrapes[first.checked_sub(1)?..end].iter();
        scrapes.try_fold(f64::MIN, |peak, it| Some(peak.max(it.value(metric, row)?)))
    }

    /// Whether the latest scrape of a producer failed, or a partition's leader did not respond.
    pub(crate) fn is_down(&self, table: Table, row: usize) -> bool {
        if table.is_of_producers() {
            return self.value(BoardMetric::Up, row).is_none_or(|it| it < 1.0);
        }
        self.value(BoardMetric::HighWatermark, row).is_none()
    }

    fn is_offline(&self, row: usize) -> bool {
        self.is_down(Table::Partitions, row) && self.value(BoardMetric::Replicas, row).is_some()
    }

    pub(crate) fn is_under_replicated(&self, row: usize) -> bool {
        self.value(BoardMetric::Isr, row) < self.value(BoardMetric::Replicas, row)
    }

    pub(crate) fn is_under_min_isr(&self, row: usize) -> bool {
        self.value(BoardMetric::UnderMinIsr, row) > Some(0.0)
    }

    /// The value that a rule has fired for.
    pub(crate) fn alerted(&self, rule: RuleId) -> Option<&Alerted> {
        self.alerted.iter().find(|it| it.rule == rule)
    }

    /// The consumer group that a partition's [`BoardMetric::Lag`] belongs to.
    pub(crate) fn group(&self, row: usize) -> Option<&str> {
        self.groups.get(&row).map(String::as_str)
    }

    /// A total of the cluster at the latest scrape; 0 without a series.
    pub(crate) fn total(&self, metric: BoardMetric) -> usize {
        self.value(metric, 0).unwrap_or(0.0) as usize
    }

    /// Whether any broker listed the partitions at the latest scrape.
    pub(crate) fn has_metadata(&self) -> bool {
        (0..self.len(Table::Partitions)).any(|it| self.value(BoardMetric::Replicas, it).is_some())
    }

    pub(crate) fn transactions(&self) -> &Transactions {
        &self.transactions
    }

    /// The `PromQL` expression of a value, as typed after `query`.
    pub(crate) fn expression(&self, metric: BoardMetric) -> &str {
        &self.queries[metric as usize].0
    }
}

fn key(labels: &Labels) -> Option<Key> {
    if let Some(producer) = labels.get("producer") {
        return Some((producer.to_owned(), None));
    }
    let number = labels.get("partition")?.parse().ok()?;
    Some((labels.get("topic")?.to_owned(), Some(number)))
}
