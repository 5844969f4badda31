//! The registry of warnings: each one's check, trigger and fix.

use crate::insight::finding::Finding;

use super::{
    Checkup, Diagnosis, Scope, Subject, Verdict, cluster, compression, consumer, keys, producer,
    quota, rdkafka, rebalances, replication, skew, source, transactions, waiting,
};

/// Every warning, in display order. Add new ones last: [`super::DIAGNOSES`] is a fixed prefix.
#[derive(Clone, Copy, Debug, strum::VariantArray)]
pub(super) enum WarningKind {
    AcknowledgedLoss,
    PartitionsOffline,
    UnderMinIsr,
    DeadLeaderPinsPool,
    BufferBound,
    BufferFilling,
    ReportsUnpolled,
    QueueFull,
    MetadataBlocked,
    MetricLies,
    BatchesExpiring,
    ReorderingRisk,
    TinyBatches,
    LostAtExit,
    Throttled,
    SplitKeys,
    OutOfOrderReads,
    SkewedPartitions,
    MixedHashing,
    DiskBound,
    CompressedInVain,
    CompressedTwice,
    ReadersWait,
    LagGrows,
    MoreMembersThanPartitions,
    RebalanceStalls,
    RepeatedRebalances,
    SourceDuplicates,
}

impl WarningKind {
    pub(super) const ALL: &[Self] = <Self as strum::VariantArray>::VARIANTS;

    pub(super) const fn diagnosis(self) -> &'static dyn Diagnosis {
        self.definition().0
    }

    /// The check, its trigger and the fix.
    #[expect(clippy::too_many_lines, reason = "one exhaustive match")]
    const fn definition(self) -> (&'static dyn Diagnosis, &'static str, &'static str) {
        match self {
            Self::AcknowledgedLoss => (
                &cluster::AcknowledgedLoss,
                "Acknowledged records are missing from the log.",
                "Use `acks=all` with `min.insync.replicas` of 2 or more, and disable unclean \
                 leader election.",
            ),
            Self::PartitionsOffline => (
                &replication::PartitionsOffline,
                "A partition has no leader.",
                "Start an eligible replica. An unclean election restores service but can lose \
                 records.",
            ),
            Self::UnderMinIsr => (
                &replication::UnderMinIsr,
                "A partition's ISR is smaller than `min.insync.replicas`.",
                "Restore the missing replicas. Lowering `min.insync.replicas` reduces \
                 durability.",
            ),
            Self::DeadLeaderPinsPool => (
                &cluster::DeadLeaderPinsPool,
                "Batches for partitions without a live leader hold at least 25% of all producer \
                 buffers.",
                "Restore the leader, lower `delivery.timeout.ms`, or use separate producers per \
                 topic.",
            ),
            Self::BufferBound => (
                &waiting::BufferBound,
                "Threads spent at least 10% of the last 10 s waiting for buffer or queue \
                 capacity.",
                "Run `why` to find the bottleneck, or lower the send rate. A larger buffer only \
                 absorbs bursts.",
            ),
            Self::BufferFilling => (
                &waiting::BufferFilling,
                "The buffer is at least 25% used, has grown for 3 s and will be full within 60 \
                 s.",
                "Lower the send rate, or remove the broker, network or quota bottleneck.",
            ),
            Self::ReportsUnpolled => (
                &rdkafka::ReportsUnpolled,
                "Unpolled delivery reports occupy at least 25% of \
                 `queue.buffering.max.messages`.",
                "Call `rd_kafka_poll()` regularly.",
            ),
            Self::QueueFull => (
                &rdkafka::QueueFull,
                "librdkafka's queue is at least 99% full, mostly with undelivered messages.",
                "Restore broker throughput. On `_QUEUE_FULL`, poll and retry.",
            ),
            Self::MetadataBlocked => (
                &waiting::MetadataBlocked,
                "`send()` has waited at least 1 s for metadata.",
                "Check that the topic exists and a broker is reachable. `max.block.ms` bounds \
                 the wait.",
            ),
            Self::MetricLies => (
                &waiting::MetricLies,
                "`bufferpool-wait-ratio` is falling or zero while a thread has waited at least 5 \
                 s for memory.",
                "Also alert on `waiting-threads` and `buffer-available-bytes`.",
            ),
            Self::BatchesExpiring => (
                &producer::BatchesExpiring,
                "Records expired in the last 10 s.",
                "Restore the leader or link, or raise `delivery.timeout.ms` \
                 (`message.timeout.ms` in librdkafka).",
            ),
            Self::ReorderingRisk => (
                &producer::ReorderingRisk,
                "A non-idempotent producer that allows several in-flight requests retried in the \
                 last 10 s.",
                "Set `enable.idempotence=true`.",
            ),
            Self::TinyBatches => (
                &producer::TinyBatches,
                "Batches average under 2 records, and the producer sends at least 1,000 a second \
                 or waits for acknowledgements half of the time.",
                "Send asynchronously and raise `linger.ms`.",
            ),
            Self::LostAtExit => (
                &producer::LostAtExit,
                "A producer process exited with buffered records.",
                "Call `flush()` or `close()` before exiting.",
            ),
            Self::Throttled => (
                &quota::Throttled,
                "The client's metrics show a throttle time above zero.",
                "Raise `producer_byte_rate`, enable compression or lower the send rate.",
            ),
            Self::SplitKeys => (
                &keys::SplitKeys,
                "A tracked key has records on several partitions.",
                "Keep the partition count and partitioner of a keyed topic fixed.",
            ),
            Self::OutOfOrderReads => (
                &keys::OutOfOrderReads,
                "A group consumed a tracked record after a newer one with the same key.",
                "Pause producers and let consumers catch up before adding partitions.",
            ),
            Self::SkewedPartitions => (
                &skew::SkewedPartitions,
                "One partition receives far more records than the topic's mean.",
                "Address the cause in the message, for example by salting a hot key.",
            ),
            Self::MixedHashing => (
                &skew::MixedHashing,
                "Two producers map the same key to different partitions.",
                "Use one hash everywhere: librdkafka's `partitioner=murmur2_random` matches \
                 Java.",
            ),
            Self::DiskBound => (
                &cluster::DiskBound,
                "A broker's disk write backlog is at least 1 s.",
                "Lower the write rate, enable compression or reassign partitions.",
            ),
            Self::CompressedInVain => (
                &compression::CompressedInVain,
                "A Java producer compresses, but `compression-rate-avg` is at least 0.95.",
                "Build larger batches, or set `compression.type=none` for incompressible values.",
            ),
            Self::CompressedTwice => (
                &compression::CompressedTwice,
                "A topic's `compression.type` differs from a producer's codec.",
                "Set `compression.type=producer` on the topic, or match the codecs.",
            ),
            Self::ReadersWait => (
                &transactions::ReadersWait,
                "A `read_committed` group is blocked by a transaction that is hanging or has \
                 been open for 5 s.",
                "End the transaction or restart its producer. Abort a hanging one with \
                 `kafka-transactions.sh`.",
            ),
            Self::LagGrows => (
                &consumer::LagGrows,
                "Lag grew every second for 10 s, by at least 5% of the records produced and by \
                 1,000 records (or half of those produced, if fewer).",
                "Speed up processing, or add consumers up to the partition count.",
            ),
            Self::MoreMembersThanPartitions => (
                &consumer::MoreMembersThanPartitions,
                "A stable group has members without partitions.",
                "Remove consumers or add partitions, unless the idle members are standbys.",
            ),
            Self::RebalanceStalls => (
                &consumer::RebalanceStalls,
                "A group has been rebalancing for at least 10 s.",
                "Restart or close the unresponsive member, or lower `session.timeout.ms` and \
                 `max.poll.interval.ms`.",
            ),
            Self::RepeatedRebalances => (
                &rebalances::RepeatedRebalances,
                "A group had at least 2 member restarts and 3 rebalances in the last 120 s.",
                "Set `group.instance.id`, and a `session.timeout.ms` longer than a restart.",
            ),
            Self::SourceDuplicates => (
                &source::SourceDuplicates,
                "A `source` load sent records again, not counting aborted transactions.",
                "Set `transactional.id` and read the output with `read_committed`, or \
                 deduplicate downstream.",
            ),
        }
    }
}

/// Every diagnosis, in display order.
pub(super) fn diagnoses() -> impl Iterator<Item = &'static dyn Diagnosis> {
    let findings = <Finding as strum::VariantArray>::VARIANTS.iter();
    let kinds = WarningKind::ALL.iter().map(|kind| kind.diagnosis());
    kinds.chain(findings.map(|finding| finding as &dyn Diagnosis))
}

impl Diagnosis for Finding {
    fn name(&self) -> &'static str {
        self.into()
    }

    fn summary(&self) -> &'static str {
        self.about().summary
    }

    fn scope(&self) -> Scope {
        self.about().scope
    }

    fn check(&self, subject: Subject, checkup: &Checkup<'_>) -> Verdict {
        let observed = self.observe(subject, checkup.simulation);
        observed.map_or(Verdict::Quiet, |it| Verdict::Raised(it.text))
    }
}

/// The Markdown page that lists every warning.
#[cfg(test)]
pub(crate) fn reference() -> String {
    let findings = <Finding as strum::VariantArray>::VARIANTS.iter();
    let findings = findings.map(|it| (it as &dyn Diagnosis, it.about().trigger, it.about().fix));
    let kinds = WarningKind::ALL.iter().map(|kind| kind.definition());
    let rows = kinds.chain(findings).map(|(diagnosis, trigger, fix)| {
        format!("| `{}` | {trigger} | {fix} |\n", diagnosis.name())
    });
    format!(
        "# Warnings\n\n\
         kdrill checks these conditions once per simulated second. A warning is active while \
         its condition holds,\nand stays in the report afterwards.\n\n\
         | Warning | Trigger | Fix |\n|---|---|---|\n{}",
        rows.collect::<Vec<_>>().concat()
    )
}

#[test]
fn the_reference_lists_each_warning_once() {
    let page = super::reference();
    for name in super::DIAGNOSES.map(Diagnosis::name) {
        assert_eq!(page.matches(&format!("\n| `{name}` |")).count(), 1);
    }
}
