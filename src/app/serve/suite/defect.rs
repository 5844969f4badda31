//! The ways in which an application fails a fault, each with its cause and a likely fix.

use serde::Serialize;

use super::trial::Observed;
use crate::explain;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::observation::outcome::RecordOutcome::{
    Aborted, AcknowledgedLoss, Duplicate, OpenTransaction, Reorder, Repeat, Unwritten,
};
use crate::remedy::Remedy;
use crate::text::number::{count, plural};
use crate::text::strings::listed;
use crate::wire::traffic::{Guarantee, TopicTraffic};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Records(RecordOutcome),
    /// The record is absent, and not known to have reached a broker.
    Missing,
    Hang,
    /// One of the fault's own expectations failed.
    Expectation,
    /// The application's group committed the record's offset, and no output is stored.
    SkippedInput,
    /// The application exited with an error.
    Stopped(Stop),
}

/// Why an exit with an error fails a run, if it does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stop {
    Tolerated,
    Routine,
    Signal,
    /// With `--require-success`.
    Unsuccessful,
}

/// How absent records are known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Basis {
    Statement,
    HealthyRuns,
    /// A broker received them.
    Brokers,
}

impl Serialize for Kind {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(match self {
            Self::Records(outcome) => outcome.suite_kind(),
            Self::Missing => "missing",
            Self::Hang => "hang",
            Self::SkippedInput => "skipped-input",
            Self::Stopped(_) => "stopped",
            Self::Expectation => "expectation",
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Cause {
    #[serde(rename = "acks-0")]
    Acks0,
    #[serde(rename = "acks-1")]
    Acks1,
    TooFewReplicas,
    NoIdempotence,
    ProducerReset,
    ApplicationResend,
    ReprocessedInput,
    Restarted,
    IgnoredError,
    GaveUp,
    NeverSent,
    TransactionNotEnded,
    TransactionNotRedone,
    Fenced,
    Hang,
    SequenceReused,
    CommittedEarly,
    RoutineFault,
    Signal,
    Unknown,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Defect {
    pub(super) kind: Kind,
    pub(super) records: u64,
    /// What was found, such as "6 acknowledged records lost".
    pub(super) summary: String,
    /// The affected topics; empty if they are not known.
    pub(super) topics: Vec<String>,
    pub(super) cause: Cause,
    /// The cause in a few words.
    #[serde(skip)]
    pub(super) hint: String,
    #[serde(skip)]
    pub(super) basis: Option<Basis>,
    pub(super) explanation: String,
    pub(super) fix: String,
}

/// The texts of a cause. `set` has the Java client's settings that belong to the fix.
struct Advice {
    hint: &'static str,
    explanation: &'static str,
    /// Follows the advice of `remedies`.
    fix: &'static str,
    remedies: &'static [Remedy],
}

impl Defect {
    /// The cause is that of the first of `topics`, or else of the topic that the fault aimed at.
    pub(super) fn new(kind: Kind, records: u64, topics: &[&str], run: &Observed) -> Self {
        let aimed_at = run
            .traffic
            .victims
            .as_ref()
            .map(|victims| victims.topic.as_str());
        let with_errors = run
            .traffic
            .topics
            .iter()
            .find(|(_, topic)| !topic.errors.is_empty());
        let topic = topics
            .first()
            .copied()
            .or(aimed_at)
            .or(with_errors.map(|(name, _)| name.as_str()));
        let cause = cause_of(kind, topic, run);
        let advice = advice(cause);
        let traffic = topic.and_then(|name| run.traffic.topics.get(name));
        let mut hint = advice.hint.to_owned();
        let mut explanation = advice.explanation.to_owned();
        let errors = traffic.iter().flat_map(|topic| &topic.errors);
        let errors = errors.filter(|error| cause != Cause::IgnoredError || !error.is_retriable());
        let errors: Vec<_> = errors.map(|error| error.name()).collect();
        if matches!(cause, Cause::IgnoredError | Cause::GaveUp) && !errors.is_empty() {
            explanation = format!(
                "A broker returned {}. {explanation}",
                listed(&errors, "and")
            );
        }
        if let (Cause::IgnoredError, [error]) = (cause, &errors[..]) {
            hint = format!("{error}, not reported to kdrill");
        }

        Self {
            kind,
            records,
            summary: summary(kind, records),
            topics: topics.iter().map(|name| (*name).to_owned()).collect(),
            cause,
            hint,
            basis: None,
            explanation,
            fix: fix(cause, traffic, run),
        }
    }

    pub(super) fn shares_advice(&self, other: &Self) -> bool {
        self.explanation == other.explanation && self.fix == other.fix
    }

    /// States how the missing records are known, and when that can mislead.
    pub(super) fn based_on(mut self, basis: Basis) -> Self {
        self.basis = Some(basis);
        if basis == Basis::Statement && matches!(self.cause, Cause::IgnoredError | Cause::NeverSent)
        {
            "stated as delivered".clone_into(&mut self.hint);
            STATEMENT_FIX.clone_into(&mut self.fix);
            if self.cause == Cause::NeverSent {
                "Either no broker received them, or the count is too high."
                    .clone_into(&mut self.explanation);
            }
        }
        self.explanation.push_str(match basis {
            Basis::Statement => " The application stated that it had delivered them.",
            Basis::Brokers => " No topic has them by their bytes or by a unique key.",
            Basis::HealthyRuns => {
                " Both healthy runs wrote them. If the application writes fewer on purpose, as \
                 when it runs for a fixed time, make it print `kdrill: delivered N`."
            }
        });
        self
    }
}

const STATEMENT_FIX: &str = "Check the result of every send and of the last flush. Count only \
    acknowledged records, and those of a transaction only after its commit.";

const WITHOUT_IDEMPOTENCE: &str = "With kafka-go or KafkaJS, use --allow duplicates, and let \
    consumers drop them: kafka-go has no idempotence, and that of KafkaJS can lose records. With \
    another client:";

/// The advice for a cause, with its settings as the topic's client spells them.
fn fix(cause: Cause, traffic: Option<&TopicTraffic>, run: &Observed) -> String {
    let advice = advice(cause);
    let software = run.traffic.software.iter().map(String::as_str);
    let writer = traffic.and_then(|topic| topic.writers.values().next());
    let names: Vec<_> = writer
        .map(|writer| writer.client_id.as_str())
        .into_iter()
        .chain(software)
        .collect();
    let client = explain::ClientLibrary::named_in(&names.join("\n"));
    let set: Vec<_> = advice
        .remedies
        .iter()
        .flat_map(|it| it.settings())
        .collect();
    // These two do not tell the broker their names.
    let may_lack_idempotence =
        cause == Cause::NoIdempotence && client.may_be(&["kafka-go", "kafkajs"]);
    let warning = may_lack_idempotence.then(|| WITHOUT_IDEMPOTENCE.to_owned());
    let mut parts: Vec<_> = warning
        .into_iter()
        .chain(advice.remedies.iter().map(|it| it.plain_advice()))
        .chain([advice.fix.to_owned(), client.spell(&set)])
        .collect();
    parts.retain(|it| !it.is_empty());
    parts.join(" ")
}

fn summary(kind: Kind, records: u64) -> String {
    let number = count(records);
    let noun = plural(records, "record", "records");
    match kind {
        Kind::Records(AcknowledgedLoss) => format!("{number} acknowledged {noun} lost"),
        Kind::Records(Duplicate | Repeat) => format!("{number} stored twice"),
        Kind::Records(Reorder) => format!("{number} out of order"),
        Kind::Records(Unwritten) => format!("{number} sent but not stored"),
        Kind::Records(OpenTransaction) => format!("{number} never committed"),
        Kind::Records(other) => format!("{number} {}", other.terms().description),
        Kind::Missing => format!("{number} {noun} missing"),
        Kind::SkippedInput => format!("{number} committed without an output"),
        Kind::Hang | Kind::Expectation | Kind::Stopped(_) => String::new(),
    }
}

pub(super) fn cause_of(kind: Kind, topic: Option<&str>, run: &Observed) -> Cause {
    let traffic = topic.and_then(|name| run.traffic.topics.get(name));
    let guarantee = traffic.map(TopicTraffic::guarantee).unwrap_or_default();
    let is_rejected = traffic.is_some_and(|it| it.errors.iter().any(|error| !error.is_retriable()));
    let is_transactional = traffic.is_some_and(TopicTraffic::has_transactions);
    let has_one_copy = topic
        .and_then(|name| run.topics.get(name))
        .is_some_and(|it| it.min_isr < 2);
    // The application reads another topic through a group, and not this one.
    let is_output =
        run.traffic.group.is_some() && !topic.is_some_and(|it| run.traffic.fetched.contains(it));
    match kind {
        Kind::Records(AcknowledgedLoss) if guarantee == Guarantee::Acks1 => Cause::Acks1,
        Kind::Records(AcknowledgedLoss | Duplicate | Repeat)
            if traffic.is_some_and(|it| it.has_reused_sequence) =>
        {
            Cause::SequenceReused
        }
        Kind::SkippedInput => Cause::CommittedEarly,
        Kind::Stopped(Stop::Routine) => Cause::RoutineFault,
        Kind::Stopped(Stop::Signal) => Cause::Signal,
        Kind::Records(AcknowledgedLoss) if has_one_copy => Cause::TooFewReplicas,
        Kind::Records(AcknowledgedLoss) | Kind::Expectation | Kind::Stopped(_) => Cause::Unknown,
        Kind::Records(Duplicate | Reorder) if guarantee < Guarantee::Idempotent => {
            Cause::NoIdempotence
        }
        Kind::Records(Duplicate | Reorder) => Cause::ProducerReset,
        Kind::Records(Repeat) if is_output && !is_transactional => Cause::ReprocessedInput,
        Kind::Records(Repeat) if run.was_restarted => Cause::Restarted,
        Kind::Records(Repeat) => Cause::ApplicationResend,
        Kind::Hang => Cause::Hang,
        _ if guarantee == Guarantee::Acks0 => Cause::Acks0,
        _ if is_transactional && run.traffic.was_fenced => Cause::Fenced,
        Kind::Records(OpenTransaction) => Cause::TransactionNotEnded,
        Kind::Records(Aborted) => Cause::TransactionNotRedone,
        // Among equal records, the audit cannot tell which were received but not written.
        Kind::Missing if run.contents.unwritten.gap.is_none() => Cause::NeverSent,
        Kind::Records(_) | Kind::Missing if is_rejected => Cause::IgnoredError,
        Kind::Records(_) | Kind::Missing => Cause::GaveUp,
    }
}

#[expect(clippy::too_many_lines, reason = "a table of texts")]
const fn advice(cause: Cause) -> Advice {
    let (hint, explanation, fix, remedies): (_, _, _, &[_]) = match cause {
        Cause::Acks0 => (
            "acks=0: use acks=all",
            "The producer uses acks=0, so it never learns whether a record was stored.",
            "Check the result of every send.",
            &[Remedy::AcksAll],
        ),
        Cause::Acks1 => (
            "acks=1: use acks=all",
            "The producer uses acks=1, so the leader acknowledged records that no follower had.",
            "",
            &[Remedy::AcksAll],
        ),
        Cause::TooFewReplicas => (
            "min.insync.replicas is 1",
            "The topic accepts acks=all writes that only its leader has.",
            "",
            &[Remedy::TwoInSync],
        ),
        Cause::NoIdempotence => (
            "idempotence is off",
            "The producer is not idempotent, so the leader appends a retry as if it were new.",
            "Leave retries to the client. Or use --allow if your consumers tolerate this.",
            &[Remedy::Idempotence],
        ),
        Cause::ProducerReset => (
            "retried under a new epoch",
            "The idempotent producer retried under a new epoch or producer id, which the leader \
             cannot match with the first attempt. Clients do so after a record has failed.",
            "Or use transactions.",
            &[Remedy::OutlastOutage],
        ),
        Cause::ApplicationResend => (
            "the application sent them again",
            "Records with the same bytes or unique key arrived as new ones, which idempotence does \
             not cover. A send that fails or times out may still have been stored.",
            "Leave retries to an idempotent client and wait for its result, or use transactions.",
            &[],
        ),
        Cause::ReprocessedInput => (
            "input was processed again",
            "Records with the same bytes or unique key arrived as new ones. Probably the consumer \
             read its input again from the last committed offset; or the application sent them \
             again.",
            "Or use --allow duplicates.",
            &[Remedy::ExactlyOnce],
        ),
        Cause::Restarted => (
            "sent again after the restart",
            "The fault restarted the application, and records with the same bytes or unique key \
             arrived as new ones. Idempotence does not cover a new process.",
            "Resume from saved progress, or use --allow duplicates.",
            &[],
        ),
        Cause::IgnoredError => (
            "an error, not reported to kdrill",
            "Clients do not retry that error. kdrill cannot see whether the application told its \
             own callers.",
            "Check the result of every send before you commit offsets or exit with 0. If it has \
             handled the error, make it print `kdrill: delivered N`.",
            &[],
        ),
        Cause::GaveUp => (
            "gave up without a report",
            "The client stopped retrying, or the application stopped waiting for it.",
            "Wait for every result, and fail on an error.",
            &[Remedy::Retry],
        ),
        Cause::NeverSent => (
            "they never reached a broker",
            "No broker received these records, so kdrill cannot see why. Usually they timed out in \
             the client, its buffer was full, the application exited before a flush had finished, \
             or it skipped some of its input.",
            "Check the result of every send and of the last flush, and fail on an error.",
            &[],
        ),
        Cause::TransactionNotEnded => (
            "a transaction was left open",
            "The application neither committed nor aborted a transaction, and did not redo it.",
            "After an error, abort the transaction and send its records again, or fail.",
            &[],
        ),
        Cause::TransactionNotRedone => (
            "an abort was not redone",
            "The application aborted a transaction, and did not send its records again.",
            "After an abort, rewind the input or send the records again, or fail.",
            &[],
        ),
        Cause::Fenced => (
            "fencing was ignored",
            "A broker told the producer that it is fenced, and the application went on.",
            "If none has, redo the work with a new producer.",
            &[Remedy::ExitWhenFenced],
        ),
        Cause::Hang => (
            "it hangs",
            "The application had not exited at the time limit. Its output may show what it waits \
             for.",
            "Count failed sends as finished, and give every wait a timeout. If it is only slow, \
             raise --time-limit.",
            &[],
        ),
        Cause::SequenceReused => (
            "the client reused a sequence number",
            "The idempotent producer gave other records a sequence number that it had used. The \
             leader then acknowledges them as duplicates without storing them, and stores the real \
             retry again. KafkaJS does this after a failed request.",
            "Use another client. Or turn its idempotence off, and use --allow duplicates.",
            &[],
        ),
        Cause::CommittedEarly => (
            "a restart skips them",
            "In healthy runs, each committed record of this topic has an output. These have none, \
             and the group will not read them again.",
            "Commit offsets only after the output is acknowledged, or in its transaction. Write \
             input that you skip on purpose to a dead-letter topic.",
            &[],
        ),
        Cause::RoutineFault => (
            "this fault is routine",
            "Clusters have this in normal operation, and clients can retry through it.",
            "Let the client retry for longer (in kafka-go, raise MaxAttempts), or keep running \
             after a retriable error. If a supervisor restarts the application, use --allow \
             stopping.",
            &[],
        ),
        Cause::Signal => (
            "it died of a signal",
            "That is a crash, and not a report of an error.",
            "Its output may show where. If that is intended, use --allow stopping.",
            &[],
        ),
        Cause::Unknown => ("", "", "", &[]),
    };
    Advice {
        hint,
        explanation,
        fix,
        remedies,
    }
}
