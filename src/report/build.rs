//! Builds a session's [`Report`]: record totals, producers, partitions, groups and expectations.

mod ledger;
mod stories;
mod topics;

use std::collections::BTreeMap;

use super::exposition::Exposed;
use super::model::{
    ConsumerSummary, Expected, FORMAT, Happening, KeyOnPartition, KeysSummary, Latencies, Measured,
    MetricSummary, OutOfOrder, PartitionSummary, ProducerSummary, Report, SeriesRow, Totals,
    TransactionSummary, Warned, rounded,
};
use crate::compact::Sort;
use crate::insight::observation::events::kind::kind_name;
use crate::insight::observation::events::log::Row;
use crate::insight::observation::events::message::sentence;
use crate::insight::observation::ledger::LedgerField;
use crate::insight::observation::metrics::MetricId;
use crate::insight::observation::metrics::latency::Stage;
use crate::insight::observation::metrics::registry::Scope;
use crate::insight::observation::metrics::sampler::reported;
use crate::insight::observation::metrics::series::Bucket;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::observation::names;
use crate::insight::verdict::expect::judge::Outcome;
use crate::session::Session;
use crate::sim::fact::Precedence;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::tracking::key_places::KeySpan;
use crate::sim::view::{PartitionView, TransactionView};

impl Report {
    /// The report of `session`, which should be finished: expectations that are still pending count
    /// as inconclusive.
    pub fn of(session: &Session) -> Self {
        let mut report = Self::without_producer_metrics(session);
        let config = session.simulation().config();
        for producer in session.simulation().exact_producers() {
            if let Some(summary) = report.producers.get_mut(names::producer(config, producer)) {
                summary.metrics = producer_metrics(session, producer);
            }
        }
        report
    }

    /// [`Report::of`] for a format that does not show [`ProducerSummary::metrics`], which are most
    /// of the work for a fleet.
    pub(crate) fn without_producer_metrics(session: &Session) -> Self {
        let config = session.simulation().config();
        let by_topic = topics::totals(session);
        Self {
            format: FORMAT,
            scenario: session.scenario().name.clone(),
            title: session.scenario().title.clone(),
            seed: config.seed,
            version: env!("CARGO_PKG_VERSION"),
            simulated_seconds: rounded(session.now().as_seconds()),
            ended: session.is_over(),
            digest: format!("{:016x}", session.digest()),
            totals: totals(session),
            producers: session
                .simulation()
                .exact_producers()
                .map(|producer| {
                    (
                        names::producer(config, producer).to_owned(),
                        of_producer(session, producer),
                    )
                })
                .collect(),
            partitions: session
                .simulation()
                .partition_views()
                .iter()
                .map(|view| {
                    (
                        names::partition(config, view.index),
                        of_partition(session, view, &by_topic),
                    )
                })
                .collect(),
            ledger: ledger::of(session),
            topics: topics::of(session),
            keys: keys(session),
            consumers: config
                .group_indices()
                .filter(|&group| !session.simulation().is_only_named(group))
                .map(|group| of_group(session, group))
                .collect(),
            transactions: transactions(session),
            expectations: expectations(session),
            warnings: warnings(session),
            happenings: happenings(session),
            start_epoch_ms: session.simulation().config().start_epoch_ms,
            series: Vec::new(),
        }
    }

    /// Like [`Report::of`], but with every sampled series.
    pub fn with_series(session: &Session) -> Self {
        let mut report = Self::of(session);
        report.series = series(session, |_, _| true);
        report
    }
}

fn transactions(session: &Session) -> BTreeMap<String, TransactionSummary> {
    let views = session.simulation().transactions().into_iter();
    let summary = |view: TransactionView| {
        let (producer_id, epoch) = view.producer;
        let summary = TransactionSummary {
            state: view.state.name().to_owned(),
            producer_id,
            epoch,
        };
        (view.transactional_id.to_string(), summary)
    };
    views.map(summary).collect()
}

fn totals(session: &Session) -> Totals {
    let simulation = session.simulation();
    let account = session.insight().account(simulation);
    let refusals = simulation
        .config()
        .producer_indices()
        .map(|producer| simulation.producer_totals(producer).records_refused)
        .sum();
    Totals {
        refusals,
        records_sent: account.field(LedgerField::Sent),
        records_acked: account.field(LedgerField::Acked),
        records_failed: account.field(LedgerField::Failed),
        records_failed_present: account.field(LedgerField::FailedPresent),
        records_refused: account.field(LedgerField::Refused),
        records_abandoned: account.field(LedgerField::Abandoned),
        records_under_way: account.field(LedgerField::UnderWay),
        records_lost_acknowledged: account.field(LedgerField::LostAcknowledged),
        records_duplicated: account.field(LedgerField::Duplicated),
        records_reordered: account.field(LedgerField::Reordered),
    }
}

fn producer_metrics(session: &Session, producer: ProducerIndex) -> BTreeMap<String, MetricSummary> {
    let insight = session.insight();
    let sampler = insight.sampler();
    let config = session.simulation().config();
    let prefix = format!("producer.{}.", names::producer(config, producer));
    let reading = insight.reading(session.simulation());
    let mut named = Vec::new();
    for group in reported(config, producer).chunk_by(|one, next| one.subject == next.subject) {
        let path = group[0].subject.segments(config).join(".") + ".";
        let subject = path.strip_prefix(prefix.as_str()).unwrap_or(&path);
        named.extend(group.iter().map(|metric| {
            let summary = summary(sampler.total(*metric), metric.read(&reading));
            ([subject, metric.definition().name].concat(), summary)
        }));
    }
    let mut metrics = BTreeMap::from_iter(named);
    for metric in Scope::Producer.metrics(Subject::Producer(producer)) {
        if let Some(series) = sampler.series_of(metric) {
            let summary = summary(Some(series.total()), series.last());
            metrics.insert(metric.definition().name.to_owned(), summary);
        }
    }
    metrics
}

fn of_producer(session: &Session, producer: ProducerIndex) -> ProducerSummary {
    let insight = session.insight();
    let errors = insight.errors(producer).iter();
    let latencies = Stage::ALL.into_iter().filter_map(|stage| {
        let found = insight.latency().percentiles(producer, stage)?;
        let latencies = Latencies {
            batches: found.batches,
            p50: millis(found.p50),
            p95: millis(found.p95),
            p99: millis(found.p99),
            max: millis(found.max),
        };
        Some((stage.name().replace(' ', "_"), latencies))
    });
    ProducerSummary {
        metrics: BTreeMap::new(),
        errors: errors
            .map(|(class, count)| (class.name().to_owned(), *count))
            .collect(),
        latency_ms: latencies.collect(),
    }
}

fn summary(samples: Option<&Bucket>, last: Option<f64>) -> MetricSummary {
    let samples = samples.filter(|samples| !samples.is_empty());
    MetricSummary {
        last: Measured::new(last),
        min: Measured::new(samples.map(|samples| samples.min)),
        mean: Measured::new(samples.and_then(Bucket::mean)),
        max: Measured::new(samples.map(|samples| samples.max)),
    }
}

fn of_partition(session: &Session, view: &PartitionView, by_topic: &[u64]) -> PartitionSummary {
    let total = by_topic.get(view.topic.index()).copied().unwrap_or(0);
    let brokers = &session.simulation().config().brokers;
    let id = |broker: BrokerIndex| brokers.get(broker.index()).map(|broker| broker.id);
    PartitionSummary {
        leader: view.leader.and_then(id),
        isr: view.isr.iter().filter_map(|&broker| id(broker)).collect(),
        log_start_offset: view.log_start_offset,
        log_end_offset: view.log_end_offset,
        high_watermark: view.high_watermark,
        last_stable_offset: view.last_stable_offset,
        records_in: view.records_in,
        bytes_in: view.bytes_in,
        queued_bytes: view.queued_bytes,
        share: Measured::new((0 < total).then(|| view.records_in as f64 / total as f64)),
    }
}

/// Key statistics for the topics whose records are tracked individually.
fn keys(session: &Session) -> BTreeMap<String, KeysSummary> {
    let simulation = session.simulation();
    let config = simulation.config();
    let of_topic = |topic| {
        let split = simulation.split_keys(topic).filter(|_| {
            simulation.focus().has_topic(topic) && !simulation.has_real_records(topic)
        })?;
        let traced = simulation.traced_keys().iter().filter_map(|key| {
            let history = simulation.key_history(topic, key)?;
            let spans = history.spans.iter();
            let spans = spans.map(|span| (names::partition(config, span.partition), of_span(span)));
            Some((names::key(key), spans.collect()))
        });
        let traced = traced.collect();
        let summary = KeysSummary {
            split,
            traced,
            stories: stories::of(session, topic),
        };
        Some((names::topic(config, topic).to_owned(), summary))
    };
    config.topic_indices().filter_map(of_topic).collect()
}

fn of_span(span: &KeySpan) -> KeyOnPartition {
    KeyOnPartition {
        records: span.records,
        first_offset: span.first_offset,
        last_offset: span.last_offset,
        first_seconds: rounded(span.first_at.as_seconds()),
        last_seconds: rounded(span.last_at.as_seconds()),
    }
}

fn of_group(session: &Session, group: GroupIndex) -> (String, ConsumerSummary) {
    let simulation = session.simulation();
    let config = simulation.config();
    let view = simulation.group(group);
    let reading = session.insight().reading(simulation);
    let lag = view.partitions.iter().filter_map(|partition| {
        let name = names::partition(config, partition.partition);
        Some((name, reading.lag(group, partition)?))
    });
    let members = (0..config.consumers.len() as u16)
        .map(|place| simulation.consumer(ConsumerIndex(place)))
        .filter(|view| view.group == group);
    let summary = ConsumerSummary {
        state: view.state.name(),
        generation: view.generation,
        members: view.members,
        idle_members: view.idle,
        records_consumed: members.map(|view| view.totals.records).sum::<u64>()
            + simulation.consumed_in_background(group),
        lag: lag.collect(),
        out_of_order: simulation
            .reads_out_of_order(group)
            .map(|reads| OutOfOrder {
                records: reads.records,
                keys: reads.keys,
            }),
    };
    (names::group(config, group).to_owned(), summary)
}

fn expectations(session: &Session) -> Vec<Expected> {
    let judgements = session.insight().judgements().iter();
    judgements
        .enumerate()
        .map(|(index, judgement)| Expected {
            name: judgement.name.clone(),
            held: match judgement.outcome {
                Outcome::Held => Some(true),
                Outcome::Failed => Some(false),
                Outcome::Pending | Outcome::Inconclusive => None,
            },
            observed: match session.insight().log_diff(index) {
                Some(diff) => format!("{}\n{diff}", judgement.observed),
                None => judgement.observed.clone(),
            },
        })
        .collect()
}

fn warnings(session: &Session) -> Vec<Warned> {
    let warnings = session.insight().warnings().all().iter();
    warnings
        .map(|warning| Warned {
            name: warning.name.to_owned(),
            text: warning.text.clone(),
            first_seconds: rounded(warning.first.as_seconds()),
            last_seconds: rounded(warning.last.as_seconds()),
        })
        .collect()
}

fn happenings(session: &Session) -> Vec<Happening> {
    let config = session.simulation().config();
    let log = session.insight().log();
    let happening = |row: Row<'_>| Happening {
        seconds: rounded(row.at.as_seconds()),
        kind: kind_name(row.fact).to_owned(),
        text: sentence(row.fact, config),
        count: row.count,
        last_seconds: rounded(row.at.as_seconds()),
    };
    let (causes, others): (Vec<_>, Vec<_>) = log
        .asides(0)
        .partition(|row| row.order().1 == Precedence::Cause);
    let markers = log.markers().iter().map(|marker| Happening {
        seconds: rounded(marker.at.as_seconds()),
        kind: kind_name(&marker.fact).to_owned(),
        text: sentence(&marker.fact, config),
        count: marker.count,
        last_seconds: rounded(marker.last_at.as_seconds()),
    });
    let mut all: Vec<_> = causes
        .into_iter()
        .map(happening)
        .chain(markers)
        .chain(others.into_iter().map(happening))
        .collect();
    all.stable_sort_by(|a, b| a.seconds.total_cmp(&b.seconds));
    all
}

/// The buckets that `keeps` accepts, given their metric and the time of their last sample.
pub(super) fn series(
    session: &Session,
    keeps: impl Fn(MetricId, SimTime) -> bool,
) -> Vec<SeriesRow> {
    let config = session.simulation().config();
    let mut rows = Vec::new();
    for (metric, series) in session.insight().sampler().tracked() {
        let path = metric.path(config);
        let exposed = Exposed {
            name: metric.definition().prometheus.clone(),
            labels: metric.labels(config),
        };
        for (start, bucket) in series.timed().filter(|(_, bucket)| !bucket.is_empty()) {
            // The last bucket may not be full.
            let last = (start + series.bucket_span() - config.sample).min(session.now());
            if !keeps(metric, last) {
                continue;
            }
            rows.push(SeriesRow {
                path: path.clone(),
                exposed: exposed.clone(),
                from_seconds: rounded(start.as_seconds()),
                to_seconds: rounded((start + series.bucket_span()).as_seconds()),
                last_seconds: rounded(last.as_seconds()),
                values: summary(Some(bucket), Some(bucket.last)),
            });
        }
    }
    rows
}

fn millis(span: SimSpan) -> f64 {
    rounded(span.as_nanos() as f64 / 1e6)
}
