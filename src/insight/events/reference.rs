//! The generated reference page for events.

use strum::VariantArray;

use super::kind::FactKind;
use super::row::OccurrenceKind;
use crate::compact::Sort;
use crate::sim::fact::symptom::SymptomKind;

const INTRODUCTION: &str = "\
# Events

Events appear in the events pane and in traces (`kdrill run --trace FILE`). To check one in a
scenario, write `event = \"KIND\"` in an `[[expect]]` table. Severities, from lowest to highest,
are `info`, `note`, `warn` and `error`.

The Entities column lists the trace filters that can match an event: `producer.NAME`,
`consumer.GROUP`, `broker.ID`, `topic.NAME` (also `topic.NAME.PARTITION` if the event names a
partition) and `txn.ID`. An expectation's `producer` filter applies to the kinds that list
producer, except `link-changed`.

| Kind | Severity | Entities | Meaning |
|---|---|---|---|
";

/// The Markdown page that lists every event kind.
pub(crate) fn reference() -> String {
    let facts = FactKind::ALL.iter().map(|&it| (it.name(), fact(it)));
    let occurrences = OccurrenceKind::VARIANTS.iter();
    let mut rows: Vec<_> = facts
        .chain(occurrences.map(|&it| (it.into(), occurrence(it))))
        .chain(
            SymptomKind::VARIANTS
                .iter()
                .map(|&it| (it.into(), symptom(it))),
        )
        .map(|(name, cells)| format!("| `{name}` | {} |\n", cells.join(" | ")))
        .collect();
    rows.stable_sort();
    format!("{INTRODUCTION}{}", rows.concat())
}

/// Severity, entities and meaning.
fn occurrence(kind: OccurrenceKind) -> [&'static str; 3] {
    match kind {
        OccurrenceKind::AlertFiring => [
            "error",
            "none",
            "A Prometheus rule began to fire. Not in traces.",
        ],
        OccurrenceKind::AlertResolved => ["note", "none", "It stopped firing. Not in traces."],
        OccurrenceKind::RuleProblem => [
            "warn",
            "none",
            "A Prometheus rule cannot be evaluated or finds no series. Not in traces.",
        ],
        OccurrenceKind::ConfigNotSimulated => [
            "note",
            "none",
            "A configuration key was accepted but is not simulated.",
        ],
        OccurrenceKind::FaultEnded => ["note", "none", "The `--for` of a fault is over."],
        OccurrenceKind::MarkerSkipped => [
            "warn",
            "topic",
            "A coordinator sent no marker to a partition without a leader (from Kafka 4.3).",
        ],
        OccurrenceKind::StaticMemberRejoined => [
            "note",
            "consumer",
            "A static member took its assignment back without a rebalance.",
        ],
        OccurrenceKind::TruncationDetected => [
            "warn",
            "consumer, topic",
            "A consumer went back to where a new leader's log diverges from what it had read.",
        ],
        OccurrenceKind::TopicAutoCreated => [
            "note",
            "topic",
            "Brokers created a topic because a client asked for its metadata.",
        ],
    }
}

fn symptom(kind: SymptomKind) -> [&'static str; 3] {
    use SymptomKind::{LogDirectoryFailed, LogRecovery, OutOfMemory};
    let entities = match kind {
        LogDirectoryFailed | LogRecovery | OutOfMemory => "broker",
        _ => "broker, and producer or consumer",
    };
    let (severity, meaning) = kind.definition();
    [severity.word(), entities, meaning]
}

/// Severity, entities and meaning.
#[expect(clippy::too_many_lines, reason = "one exhaustive match")]
fn fact(kind: FactKind) -> [&'static str; 3] {
    match kind {
        FactKind::CommandApplied => ["note", "none", "A fault or operator command was applied."],
        FactKind::CommandRefused => ["warn", "none", "A command was rejected and had no effect."],
        FactKind::PoolExhausted => [
            "warn",
            "producer",
            "`buffer.memory` is exhausted, so `send()` blocks.",
        ],
        FactKind::ThreadBlocked => [
            "warn",
            "producer",
            "An application thread is blocked in a client call.",
        ],
        FactKind::ThreadUnblocked => ["info", "producer", "A blocked application thread resumed."],
        FactKind::RecordRefused => [
            "error",
            "producer, topic",
            "The client rejected a record before buffering it.",
        ],
        FactKind::BatchFailed => ["error", "producer, topic", "A batch failed permanently."],
        FactKind::BatchRetried => [
            "warn",
            "producer, topic",
            "A batch got a retriable error and will be retried.",
        ],
        FactKind::BatchSplit => ["warn", "producer, topic", "An oversized batch was split."],
        FactKind::LoadThrottled => [
            "note",
            "producer",
            "The application throttled or restored its send rate.",
        ],
        FactKind::CallReturned => [
            "info; error with an exception",
            "producer",
            "A scripted call completed.",
        ],
        FactKind::ApplicationExited => [
            "note; error if records were abandoned",
            "producer",
            "A producer process exited.",
        ],
        FactKind::ClientStarted => ["info", "producer", "A producer client was created."],
        FactKind::ClientClosed => ["info", "producer", "A producer client was closed."],
        FactKind::Connected => [
            "info",
            "producer, broker",
            "A producer connected to a broker.",
        ],
        FactKind::Disconnected => [
            "warn; info if idle or closed by the client",
            "producer, broker",
            "A connection failed or was closed.",
        ],
        FactKind::MetadataUpdated => ["info", "producer", "A producer received metadata."],
        FactKind::Rebootstrapped => [
            "warn",
            "producer",
            "A producer returned to `bootstrap.servers`.",
        ],
        FactKind::ProducerIdAssigned => [
            "info",
            "producer",
            "A producer got a producer id or a new epoch.",
        ],
        FactKind::ConsumerStarted => ["info", "consumer", "A consumer started."],
        FactKind::ConsumerExited => ["note", "consumer", "A consumer exited."],
        FactKind::ConsumerFailed => ["error", "consumer", "`poll()` threw an exception."],
        FactKind::MemberLeft => [
            "note; warn after a timeout",
            "consumer",
            "A consumer left its group or was removed.",
        ],
        FactKind::GroupRebalancing => ["note", "consumer", "A rebalance started."],
        FactKind::GroupStable => [
            "note; warn with idle members",
            "consumer",
            "A rebalance completed.",
        ],
        FactKind::GroupEmpty => ["warn", "consumer", "A group lost its last member."],
        FactKind::PartitionsDiscovered => [
            "note",
            "consumer, topic",
            "A consumer saw a new partition count.",
        ],
        FactKind::OffsetReset => [
            "info",
            "consumer, topic",
            "A consumer applied `auto.offset.reset`.",
        ],
        FactKind::CommitFailed => ["warn", "consumer", "An offset commit failed."],
        FactKind::BrokerChanged => [
            "warn; note if running; error if down or fenced",
            "broker",
            "A broker changed state.",
        ],
        FactKind::PartitionsAdded => ["note", "topic", "A topic was created or gained partitions."],
        FactKind::PartitionsLearned => [
            "note",
            "producer, topic",
            "A producer saw a new partition count, which remaps keys.",
        ],
        FactKind::LeaderChanged => [
            "warn; error if offline or unclean",
            "broker, topic",
            "A partition changed or lost its leader.",
        ],
        FactKind::IsrChanged => ["note", "broker, topic", "The ISR shrank or expanded."],
        FactKind::RecordsTruncated => [
            "error",
            "topic",
            "Truncation removed records from a partition.",
        ],
        FactKind::LogCleaned => ["info", "topic", "The log cleaner compacted a partition."],
        FactKind::SplitKey => ["warn", "topic", "A key has records on several partitions."],
        FactKind::OutOfOrderRead => [
            "warn",
            "consumer, topic",
            "A group consumed a record after a newer one with the same key.",
        ],
        FactKind::LinkChanged => [
            "error; warn if degraded; note if up",
            "producer, consumer, broker",
            "A network link changed state.",
        ],
        FactKind::LimitReached => ["error", "none", "A simulation limit was reached."],
        FactKind::Ended => ["note", "none", "The run ended."],
        FactKind::ClientFailed => ["error", "producer", "A producer client hit a fatal error."],
        FactKind::UnassignedFailed => [
            "error",
            "producer, topic",
            "Records failed before librdkafka assigned them a partition.",
        ],
        FactKind::SegmentsDeleted => ["note", "topic", "Retention deleted log segments."],
        FactKind::ProducerForgotten => [
            "info",
            "producer, topic",
            "Producer state expired after `producer.id.expiration.ms`.",
        ],
        FactKind::TailCut => [
            "warn",
            "broker, topic",
            "A follower truncated its divergent log tail.",
        ],
        FactKind::TransactionChanged => [
            "info; warn for `PrepareAbort`",
            "topic, txn",
            "A transaction changed state at its coordinator.",
        ],
        FactKind::MarkerWritten => ["info", "topic", "A commit or abort marker was appended."],
        FactKind::TransactionCallFailed => ["error", "producer", "A transactional call failed."],
        FactKind::TransactionsShown => {
            ["note", "none", "`kafka-transactions.sh` returned a result."]
        }
        FactKind::TransactionFailed => [
            "error",
            "producer",
            "The current transaction failed in the client.",
        ],
        FactKind::ControllerChanged => [
            "warn; error if none is active",
            "broker",
            "The active controller changed.",
        ],
    }
}

#[test]
fn the_page_lists_facts_and_occurrences() {
    let page = super::reference();
    assert!(page.contains("| `batch-failed` | error | producer, topic |"));
    assert!(page.contains("| `config-not-simulated` | note |"));
}
