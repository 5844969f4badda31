//! Builds a session's [`Report`]: record totals, producers, partitions, groups and expectations.

mod ledger;
mod stories;
mod topics;

use std::collections::BTreeMap;

use super::diagnosis::Diagnosis;
use super::fixes::CommandLine;
use super::focus::FocusSummary;
use super::lesson::Lesson;
use super::problems::Description;
use super::served::RealClients;
use super::summary::SummaryTable;
use super::timeline::Timeline;
use super::{Format, Warned, outlook};
use crate::experiment::replay::Budget;
use crate::experiment::replay::findings::Findings;
use crate::insight::diagnosis::why;
use crate::insight::measurement::accounts::simulated;
use crate::insight::measurement::accounts::thresholds::is_remarkable;
use crate::insight::run_summary::RunSummary;
use crate::session::assumptions::Assumptions;

use super::model::{
    ConsumerSummary, Expected, FORMAT, Happening, KeyOnPartition, KeysSummary, Latencies, Measured,
    MetricSummary, OutOfOrder, PartitionSummary, ProducerSummary, Report, SeriesRow, Totals,
    TransactionSummary, rounded,
};
use crate::compact::Sort;
use crate::insight::observation::events::kind::kind_name;
use crate::insight::observation::events::log::Row;
use crate::insight::observation::events::message::sentence;
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::latency::Stage;
use crate::insight::observation::metrics::registry::Scope;
use crate::insight::observation::metrics::sampler::reported;
use crate::insight::observation::metrics::series::Bucket;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::observation::names;
use crate::insight::verdict::expect::judge::Outcome;
use crate::insight::verdict::expect::judge::overruling::Ground;
use crate::session::Session;
use crate::sim::fact::Precedence;
use crate::sim::ids::{BrokerIndex, ConsumerIndex, GroupIndex, ProducerIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::tracking::key_places::KeySpan;
use crate::sim::view::{GroupView, PartitionView, TransactionView};

impl Report {
    /// The report of `session`, which should be finished: expectations that are still pending count
    /// as inconclusive. It does not replay the run, so its causes and fixes are untested.
    pub fn of(session: &Session) -> Self {
        Self::untested(session, Format::Json)
    }

    /// Like [`Report::of`], but with every sampled series.
    pub fn with_series(session: &Session) -> Self {
        Self {
            series: series(session, |_, _| true),
            ..Self::of(session)
        }
    }

    /// What `format` shows of a session, without replays.
    pub(crate) fn untested(session: &Session, format: Format) -> Self {
        Self::tested(session, &session.run_summary(), Budget::NONE, format)
    }

    /// What `format` shows of a session, which is replayed within `budget`.
    pub(crate) fn tested(
        session: &Session,
        summary: &RunSummary,
        budget: Budget,
        format: Format,
    ) -> Self {
        Self::new(
            session,
            summary,
            Findings::test(session, summary, budget),
            format,
        )
    }

    pub(super) fn new(
        session: &Session,
        summary: &RunSummary,
        findings: Findings,
        format: Format,
    ) -> Self {
        let simulation = session.simulation();
        let config = simulation.config();
        let real_clients = RealClients::of(session);
        let is_served = real_clients.is_some();
        let diagnoses = findings.diagnoses.iter();
        let caveats = session.caveats().into_iter();
        let command_line = CommandLine::of(session);
        let descriptions = Description::all(&findings, session, summary);
        let timeline = Timeline::of(session, &findings, &descriptions);
        Self {
            format: FORMAT,
            scenario: session.scenario().name.clone(),
            title: session.scenario().title.clone(),
            seed: config.seed,
            version: env!("CARGO_PKG_VERSION"),
            simulated_seconds: rounded(session.now().as_seconds()),
            ended: session.is_over(),
            digest: format!("{:016x}", session.digest()),
            totals: totals(session, summary, is_served),
            ledger: ledger::of(session, is_served),
            producers: producers(session, format, is_served),
            partitions: partitions(session, is_served),
            topics: topics::of(session),
            keys: keys(session),
            consumers: config
                .group_indices()
                .filter(|&group| !simulation.is_only_named(group))
                .map(|group| of_group(session, group))
                .collect(),
            transactions: transactions(session),
            expectations: expectations(session, &command_line),
            warnings: Warned::all(session, &findings),
            happenings: happenings(session),
            series: match format {
                Format::Csv => series(session, |_, _| true),
                _ => Vec::new(),
            },
            summary: SummaryTable::of(session, summary).with_actions(&timeline),
            diagnosis: diagnoses
                .map(|it| Diagnosis::new(it, &findings, config))
                .collect(),
            services: summary.services.clone(),
            assumptions: Assumptions::of(session, false),
            focus: FocusSummary::of(simulation),
            real_clients,
            seeds: None,
            timeline,
            descriptions,
            lesson: Lesson::of(session),
            own_waiting: own_waiting(session),
            outlook: outlook::sentences(&findings.outlook, session),
            caveats: caveats.chain(session.lesson_caveat()).collect(),
            is_strict: false,
            command_line,
            failed_but_written: failed_but_written(session),
            findings,
        }
    }
}

/// How a producer waits for its own results: the first that has no rate limit, or misses over 1%
/// of its rate.
fn own_waiting(session: &Session) -> Option<String> {
    let simulation = session.simulation();
    let is_limited = |&producer: &_| {
        let skipped = simulation.records_unsent(producer).in_ordinary_waits;
        simulation.is_unpaced(producer)
            || is_remarkable(skipped, simulation.producer_totals(producer).records_sent)
    };
    let mut limited = simulation.exact_producers().filter(is_limited);
    limited.find_map(|it| why::own_waiting(it, simulation))
}

/// An aborted transaction hides its records, so sending those again is right.
fn failed_but_written(session: &Session) -> u64 {
    let config = session.simulation().config();
    let producers = simulated(session.simulation());
    let plain = producers.filter(|&it| names::transactional_id(config, it).is_none());
    plain
        .map(|it| session.insight().ledger().of(it).failed_present)
        .sum()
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

fn totals(session: &Session, summary: &RunSummary, has_real_clients: bool) -> Totals {
    let simulation = session.simulation();
    let account = session.insight().account(simulation);
    let refusals = simulation
        .config()
        .producer_indices()
        .map(|producer| simulation.producer_totals(producer).records_refused)
        .sum();
    let unsent = ledger::unsent(simulation);
    Totals {
        refusals,
        records_sent: account.sent,
        records_acked: account.tally.acknowledged(),
        records_failed: account.tally.failed(),
        records_failed_present: account.tally.failed_present,
        records_refused: account.tally.refused,
        records_abandoned: account.tally.abandoned(),
        records_under_way: account.under_way,
        records_lost_acknowledged: account.tally.acknowledged_lost,
        records_duplicated: account.tally.duplicated,
        records_reordered: account.tally.reordered,
        records_aborted_acknowledged: session.insight().aborted().total(),
        records_late: summary.services.iter().map(|it| it.late.records).sum(),
        records_unsent: unsent.total(),
        records_unsent_backlog: unsent.backlog,
        has_real_clients,
    }
}

fn producers(
    session: &Session,
    format: Format,
    is_served: bool,
) -> BTreeMap<String, ProducerSummary> {
    let simulation = session.simulation();
    let all = simulation.exact_producers().map(|producer| {
        let is_real = is_served && simulation.external_producer() == Some(producer);
        let name = names::producer(simulation.config(), producer);
        (
            name.to_owned(),
            of_producer(session, producer, format, is_real),
        )
    });
    all.collect()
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

fn of_producer(
    session: &Session,
    producer: ProducerIndex,
    format: Format,
    is_real: bool,
) -> ProducerSummary {
    let insight = session.insight();
    let errors = insight.errors(producer).iter();
    // Brokers cannot see how long a record stays in a real client.
    let stages = Stage::ALL
        .into_iter()
        .filter(|&it| !is_real || it != Stage::Accumulator);
    let latencies = stages.filter_map(|stage| {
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
        // They are most of the work for a fleet.
        metrics: match format {
            Format::Json => producer_metrics(session, producer),
            _ => BTreeMap::new(),
        },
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

fn partitions(session: &Session, is_served: bool) -> BTreeMap<String, PartitionSummary> {
    let by_topic = topics::totals(session);
    let views = session.simulation().partition_views();
    let all = views.iter().map(|view| {
        let name = names::partition(session.simulation().config(), view.index);
        (name, of_partition(session, view, &by_topic, is_served))
    });
    all.collect()
}

fn of_partition(
    session: &Session,
    view: &PartitionView,
    by_topic: &[u64],
    is_served: bool,
) -> PartitionSummary {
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
        queued_bytes: (!is_served).then_some(view.queued_bytes),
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
    let consumed = members.map(|view| view.totals.records).sum::<u64>()
        + simulation.consumed_in_background(group);
    let sampled = session.insight().groups().get(group.index());
    let summary = ConsumerSummary {
        state: view.state.name(),
        generation: view.generation,
        members: view.members,
        idle_members: view.idle,
        records_consumed: (!simulation.has_real_members(group)).then_some(consumed),
        lag: lag.collect(),
        out_of_order: simulation
            .reads_out_of_order(group)
            .map(|reads| OutOfOrder {
                records: reads.records,
                keys: reads.keys,
            }),
        has_committed: sampled.is_none_or(GroupView::has_committed),
    };
    (names::group(config, group).to_owned(), summary)
}

fn expectations(session: &Session, command_line: &CommandLine) -> Vec<Expected> {
    let replay = |ground: &Ground| match *ground {
        Ground::Continued(end) => Some(command_line.until(end)),
        Ground::Moved(shift) => Some(command_line.with_sets(&session.shift_overrides(shift)?)),
        Ground::Untested(_) | Ground::Doubt => None,
    };
    let all = session.insight().judgements().iter().map(|judgement| {
        let held = match judgement.outcome {
            Outcome::Held => Some(true),
            Outcome::Failed => Some(false),
            Outcome::Pending | Outcome::Inconclusive => None,
        };
        let description = &judgement.observed;
        match &judgement.diff {
            Some(diff) => Expected::new(&judgement.name, held, format!("{description}\n{diff}")),
            None => Expected {
                name: judgement.name.clone(),
                held,
                observed: judgement.plain.as_ref().unwrap_or(description).clone(),
                description: description.clone(),
                replay: judgement.ground.as_ref().and_then(replay),
                circumstance: judgement.ground.as_ref().and_then(Ground::circumstance),
            },
        }
    });
    all.collect()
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
pub(super) fn series(session: &Session, keeps: impl Fn(Metric, SimTime) -> bool) -> Vec<SeriesRow> {
    let config = session.simulation().config();
    let mut rows = Vec::new();
    for (metric, series) in session.insight().sampler().tracked() {
        let path = metric.path(config);
        let labels = metric.labels(config);
        for (start, bucket) in series.timed().filter(|(_, bucket)| !bucket.is_empty()) {
            // The last bucket may not be full.
            let last = (start + series.bucket_span() - config.sample).min(session.now());
            if !keeps(metric, last) {
                continue;
            }
            rows.push(SeriesRow {
                path: path.clone(),
                prometheus_name: &metric.definition().prometheus,
                prometheus_labels: labels.clone(),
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
