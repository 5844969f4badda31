//! Fits the remedies for consumer groups, from their processing rates and their input.

use super::draft::{Draft, HEADROOM, MIB, ample, services_of, setting};
use super::size::Unit;
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::diagnosis::why::Mechanism;
use crate::kafka::settings::OffsetReset;
use crate::scenario::set_value;
use crate::sim::command::Command;
use crate::sim::config::{ConsumerConfig, Rate};

/// The shortest session that allows three heartbeats at the default interval.
const SESSION_MS: u64 = 10_000;
/// A tenth of the default interval between offset commits.
const COMMIT_INTERVAL_MS: u64 = 500;
/// With a rebalance after it, new partitions are then read before their wait is a stall.
const METADATA_AGE_MS: u64 = 5_000;
/// The brokers' default retention.
const RETENTION_MS: u64 = 604_800_000;
/// The most partitions and members that are proposed.
const MEMBERS_MAX: u64 = 200;

/// What a group has to process, and with what.
struct Workload {
    /// The path of its first `[[consumer]]` table, unless others could differ from it.
    table: Option<String>,
    members: u64,
    /// Whether a deploy has added some of them.
    is_scaled_out: bool,
    partitions: u64,
    /// In records per second: the peak of one partition, and what one member processes.
    inflow: f64,
    rate: f64,
}

impl Workload {
    /// For the first of the draft's groups, to which the draft is narrowed.
    fn of(draft: &mut Draft<'_>) -> Option<Self> {
        draft.groups.truncate(1);
        let config = draft.config;
        let group = *draft.groups.first()?;
        let members: Vec<_> = config
            .consumers
            .iter()
            .filter(|it| it.group == group)
            .collect();
        draft.topics.clone_from(&members.first()?.topics);
        let partitions: u32 = draft
            .topics
            .iter()
            .map(|&it| config.partitions_of(it))
            .sum();
        let mut tables =
            draft
                .document()
                .tables_with("consumer", "group", &config.groups[group.index()].name);
        Some(Self {
            table: tables.pop().filter(|_| tables.is_empty()),
            members: members.len() as u64,
            is_scaled_out: members.iter().any(|it| it.is_reserved),
            partitions: partitions.into(),
            inflow: draft
                .topics
                .iter()
                .map(|&it| draft.inflow(it).records)
                .sum::<f64>()
                / f64::from(partitions.max(1)),
            rate: processing_rate(draft, members[0])?,
        })
    }
}

/// The lowest records per second that a member has had; `None` if unlimited.
fn processing_rate(draft: &Draft<'_>, member: &ConsumerConfig) -> Option<f64> {
    let changed = draft
        .config
        .commands()
        .filter_map(|(_, command)| match *command {
            Command::SetConsumerRate {
                group,
                micro_records_per_second,
            } if group == member.group => Some(micro_records_per_second),
            _ => None,
        });
    let lowest = changed
        .chain(member.micro_records_per_second)
        .filter(|&it| it > 0)
        .min()?;
    Some(lowest as f64 / 1e6)
}

pub(super) fn more_consumers(draft: &mut Draft<'_>) {
    // More instances of a `source` load would change the names that commands use.
    if draft
        .groups
        .iter()
        .any(|&it| draft.run.simulation().sources_of(it).next().is_some())
    {
        draft.advise();
    }
    let Some(Workload {
        table: Some(table),
        members,
        partitions,
        inflow,
        rate,
        ..
    }) = Workload::of(draft)
    else {
        return;
    };
    let needed = partitions.div_ceil(((rate / inflow / HEADROOM) as u64).max(1));
    if members < needed && inflow < rate {
        draft.set(&table, "members", needed);
    }
}

pub(super) fn more_partitions(draft: &mut Draft<'_>) {
    let Some(Workload {
        table: Some(table),
        members,
        partitions,
        inflow,
        rate,
        is_scaled_out,
    }) = Workload::of(draft)
    else {
        return;
    };
    // The added members can keep up, and only came late.
    if is_scaled_out && inflow < rate {
        return;
    }
    let needed = ample(inflow * partitions as f64 / rate);
    if let [topic] = draft.topics[..]
        && (partitions + 1..=MEMBERS_MAX).contains(&needed)
    {
        draft.topic(topic, "partitions", needed);
        if members < needed {
            draft.set(&table, "members", needed);
        }
    }
}

/// The `rate` of a `source` load is the speed at which it processes records.
pub(super) fn faster_consumers(draft: &mut Draft<'_>) {
    draft.advise();
    let rate = Workload::of(draft).map(|it| it.rate);
    let Some(&group) = draft.groups.first() else {
        return;
    };

    if let Some(rate) = rate {
        let name = &draft.config.groups[group.index()].name;
        for table in draft.document().tables_with("consumer", "group", name) {
            draft.raise(&table, "rate", Unit::RecordsPerSecond, rate);
        }
    }
    let simulation = draft.run.simulation();
    for service in services_of(
        draft.run,
        simulation.sources_of(group).map(|it| it.producer),
    ) {
        if service.config.loads[0].rate != Rate::Max {
            let table = format!("producer.{}.load.1", service.name);
            draft.raise(
                &table,
                "rate",
                Unit::RecordsPerSecond,
                service.demand.records,
            );
        }
    }
}

/// One poll then takes half of the interval.
pub(super) fn smaller_polls(draft: &mut Draft<'_>) {
    limit_polls(draft, |it| it.settings.max_poll_interval_ms as f64 / 2e3);
}

/// One poll then takes a second.
pub(super) fn shorter_polls(draft: &mut Draft<'_>) {
    limit_polls(draft, |_| 1.0);
}

fn limit_polls(draft: &mut Draft<'_>, seconds: fn(&ConsumerConfig) -> f64) {
    if let Some(Workload { rate, .. }) = Workload::of(draft) {
        draft.consumers(|it| {
            let records = ((rate * seconds(it)) as u32).max(1);
            setting(
                records < it.settings.max_poll_records,
                "config.max.poll.records",
                records,
            )
        });
    }
    draft.advise();
}

/// It spares a group the rebalances of restarts, but not the wait for a member that stays away.
pub(super) fn static_membership(draft: &mut Draft<'_>) {
    let is_stall = matches!(
        draft.mechanism,
        Mechanism::Condition(WarningKind::RebalanceStalls, _)
    );
    if is_stall && !draft.causes.iter().any(|it| it.restarts_client()) {
        return;
    }

    let consumers = &draft.run.simulation().config().consumers;
    let simulation = draft.run.simulation();
    draft.groups.retain(|&group| {
        simulation
            .members_of(group)
            .all(|it| consumers[it.index()].instance_id.is_none())
    });

    // A scenario adds each member's number to the id, which a real consumer does not.
    for group in std::mem::take(&mut draft.groups) {
        let name = &draft.config.groups[group.index()].name;
        draft.groups = vec![group];
        draft.consumers(|_| setting(true, "config.group.instance.id", set_value(name)));
        if let Some(shown) = draft.fix.shown.last_mut() {
            shown.set_value(&format!("{name}-N"));
            shown.note = Some("another N for each member".to_owned());
        }
    }
    draft.advise();
}

pub(super) fn commit_offsets_sooner(draft: &mut Draft<'_>) {
    draft.consumers(|it| {
        setting(
            Some(COMMIT_INTERVAL_MS) < it.settings.auto_commit_interval_ms,
            "config.auto.commit.interval.ms",
            COMMIT_INTERVAL_MS,
        )
    });
    draft.advise();
}

pub(super) fn shorter_session(draft: &mut Draft<'_>) {
    // Another member must be there to take over.
    let simulation = draft.run.simulation();
    draft
        .groups
        .retain(|&it| simulation.members_of(it).count() > 1);
    draft.consumers(|it| {
        let timeout = SESSION_MS.max(3 * it.settings.heartbeat_interval_ms);
        setting(
            timeout < it.settings.session_timeout_ms,
            "config.session.timeout.ms",
            timeout,
        )
    });
}

pub(super) fn find_new_partitions(draft: &mut Draft<'_>) {
    draft.consumers(|it| {
        setting(
            METADATA_AGE_MS < it.settings.metadata_max_age_ms,
            "config.metadata.max.age.ms",
            METADATA_AGE_MS,
        )
    });
    reset_earliest(draft);
}

pub(super) fn reset_earliest(draft: &mut Draft<'_>) {
    draft.consumers(|it| {
        setting(
            it.settings.offset_reset != OffsetReset::Earliest,
            "config.auto.offset.reset",
            "earliest",
        )
    });
}

pub(super) fn longer_retention(draft: &mut Draft<'_>) {
    draft.topics(|it| {
        setting(
            it.settings.retention_ms? < RETENTION_MS,
            "config.retention.ms",
            RETENTION_MS,
        )
    });
    for topic in draft.topics.clone() {
        if let Some(it) = draft
            .existing(topic)
            .filter(|it| it.settings.retention_bytes.is_some())
        {
            let written =
                draft.inflow(topic).bytes * draft.run.end().as_seconds() / it.replicas.len() as f64;
            if it.settings.retention_bytes < Some(ample(written)) {
                draft.topic(topic, "config.retention.bytes", ample(written));
            }
        }
    }
}

pub(super) fn fetch_buffers(draft: &mut Draft<'_>) {
    draft.consumers(|_| setting(true, "config.receive.buffer.bytes", -1));
    draft.brokers("socket.send.buffer.bytes", -1);
}

/// Four times the limit for a partition, and at least the defaults.
pub(super) fn larger_fetches(draft: &mut Draft<'_>) {
    draft.consumers(|it| {
        setting(
            true,
            "config.max.partition.fetch.bytes",
            MIB.max(4 * u64::from(it.settings.fetch.max_partition_bytes)),
        )
    });
    draft.consumers(|it| {
        setting(
            u64::from(it.settings.fetch.max_bytes) < 50 * MIB,
            "config.fetch.max.bytes",
            50 * MIB,
        )
    });
}
