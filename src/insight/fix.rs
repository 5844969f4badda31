//! Proposes configuration changes that may prevent a warning, or harm to records such as loss.
//!
//! A proposal is a guess until a replay has tested it.

mod remedies;

use std::cmp::Reverse;
use std::fmt::Display;

use super::ledger::DuplicateCause;
use super::warning::{Subject, Warning, WarningKind, Warnings};
use super::why::{Diagnosis, Family, Harm};
use crate::compact::{Sort, SortedMap, SortedSet};
use crate::kafka::exception::ExceptionClass;
use crate::sim::command::Command;
use crate::sim::command::operation::Step;
use crate::sim::config::{Call, Peer, ProducerConfig};
use crate::sim::extension::Setup;
use crate::sim::fact::ErrorClass;
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::time::SimSpan;
use crate::text::strings::listed;
use remedies as to;

/// The maximum number of services, and of topics, that one fix changes.
const SUBJECTS_MAX: usize = 16;

/// Changes to a scenario that are tried together.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Fix {
    /// Paths of `--set` and their values.
    pub(crate) changes: Vec<(String, String)>,
    /// The last key of each path and its value, without repetitions.
    settings: Vec<(String, String)>,
    /// The producers and topics that change, if the scenario has others of their kind.
    subjects: Vec<String>,
    /// A cost that no measure of a run shows.
    pub(crate) caveat: Option<&'static str>,
}

impl Fix {
    /// `acks=all linger.ms=0`. A key with a value for each subject shows the first.
    pub(crate) fn settings(&self) -> String {
        let by_key = self
            .settings
            .chunk_by(|one, other| one.0 == other.0)
            .map(|values| {
                let (key, value) = &values[0];
                format!("{key}={value}{}", if values.len() > 1 { ",…" } else { "" })
            });
        by_key.collect::<Vec<_>>().join(" ")
    }

    /// `` `acks=all` for trips ``.
    pub(crate) fn label(&self) -> String {
        let settings = format!("`{}`", self.settings());
        let subjects: Vec<_> = self.subjects.iter().map(String::as_str).collect();
        match subjects[..] {
            [] => settings,
            [first, _, _, _, ..] => {
                format!("{settings} for {first} and {} more", subjects.len() - 1)
            }
            _ => format!("{settings} for {}", listed(&subjects, "and")),
        }
    }

    /// The `--set` arguments that apply the fix.
    pub(crate) fn overrides(&self) -> Vec<String> {
        overrides(&self.changes)
    }
}

/// The `--set` arguments for paths and their values.
pub(crate) fn overrides(changes: &[(String, String)]) -> Vec<String> {
    let argument = |(path, value): &(String, String)| format!("{path}={value}");
    changes.iter().map(argument).collect()
}

/// Adds the settings of one remedy to a draft, unless they are in effect or do not apply.
type Remedy = fn(&mut Draft<'_>);

/// A fix under construction, with its subjects as configured at the start of the run.
#[derive(Clone)]
struct Draft<'a> {
    setup: &'a Setup,
    /// The name of each `[[producer]]` table, and its first instance.
    services: Vec<(&'a str, &'a ProducerConfig)>,
    topics: Vec<TopicIndex>,
    /// From the start of the problem, or of its fault, to its last occurrence.
    duration: SimSpan,
    has_timed_out: bool,
    /// Whether the cause lies in the clients or their links.
    is_client_fault: bool,
    fix: Fix,
}

/// The fixes for these diagnoses, each with the number of records that it targets, largest first.
/// Producers that suffer the same harm get the same fix.
pub(crate) fn for_harm<'a>(
    diagnoses: impl Iterator<Item = &'a Diagnosis>,
    warnings: &Warnings,
    setup: &Setup,
) -> Vec<(Fix, u64)> {
    let mut by_harm: SortedMap<Harm, Vec<&Diagnosis>> = SortedMap::new();
    for diagnosis in diagnoses {
        let harm = match diagnosis.harm {
            harm @ Harm::Duplicated(DuplicateCause::Application | DuplicateCause::StateExpired) => {
                harm
            }
            Harm::Duplicated(_) => Harm::Duplicated(DuplicateCause::Unknown),
            harm => harm,
        };
        by_harm.entry(harm).or_default().push(diagnosis);
    }
    let has_timed_out = warnings
        .all()
        .iter()
        .any(|it| it.kind() == Some(WarningKind::TransactionTimedOut));
    let mut fixes = Vec::new();
    for (&harm, diagnoses) in &by_harm {
        let producers = diagnoses.iter().flat_map(|it| it.producers.iter().copied());
        let start = |it: &Diagnosis| it.cause.command().map_or(it.first, |(at, _)| at);
        let duration = diagnoses.iter().map(|it| it.last.since(start(it))).max();
        let mut draft = Draft::new(setup, producers, duration.unwrap_or_default());
        draft.has_timed_out = has_timed_out;
        draft.is_client_fault = diagnoses.iter().all(|it| {
            it.cause
                .command()
                .is_some_and(|(_, step)| is_at_client(step))
        });
        let records = diagnoses.iter().map(|it| it.records).sum();
        fixes.extend(
            draft
                .complete(remedies(harm))
                .into_iter()
                .map(|fix| (fix, records)),
        );
    }
    fixes.stable_sort_by_key(|&(_, records)| Reverse(records));
    fixes
}

/// The fixes for records of a producer that a fault has kept from being sent or acknowledged.
pub(crate) fn for_stall(
    producer: ProducerIndex,
    fault: &Step,
    is_unsent: bool,
    setup: &Setup,
) -> Vec<Fix> {
    let mut draft = Draft::new(setup, std::iter::once(producer), SimSpan::ZERO);
    draft.is_client_fault = is_at_client(fault);
    let fixes: &[&[Remedy]] = &[&[to::replicate], &[to::larger_buffer]];
    draft.complete(if is_unsent { fixes } else { &fixes[..1] })
}

/// Whether a fault is in a client or its access to the cluster, where replicas cannot help.
fn is_at_client(step: &Step) -> bool {
    let is_client = |peer| matches!(peer, Peer::Producer(_));
    match *step {
        Step::Command(Command::Link(one, other, _)) => is_client(one) || is_client(other),
        Step::Command(Command::Producer(..)) | Step::Credential(..) | Step::RemoveAcls(_) => true,
        _ => false,
    }
}

/// The candidate fixes for a harm, the most likely first.
fn remedies(harm: Harm) -> &'static [&'static [Remedy]] {
    let is_refused = matches!(harm, Harm::Refused(_));
    match (harm, harm.error().map(Family::of)) {
        (Harm::Lost, _) => &[
            &[to::acks_all],
            &[to::acks_all, to::clean_elections],
            &[to::acks_all, to::two_in_sync],
            &[to::acks_all, to::replicate],
            &[to::idempotence],
        ],
        (Harm::Duplicated(DuplicateCause::Application), _) => &[&[to::longer_delivery]],
        (Harm::Duplicated(DuplicateCause::StateExpired), _) => &[&[to::keep_producer_ids]],
        (Harm::Duplicated(_), _) => &[&[to::idempotence]],
        (Harm::Reordered, _) => &[&[to::idempotence], &[to::one_in_flight]],
        (Harm::Abandoned, _) => &[&[to::flush]],
        (Harm::Aborted, _) | (_, Some(Family::Fenced)) => {
            &[&[to::unique_transactional_id], &[to::longer_transactions]]
        }
        // This refusal waits for metadata, not for memory.
        (Harm::Refused(ErrorClass::Java(ExceptionClass::Timeout)), _) => &[&[to::longer_block]],
        (_, Some(Family::Timeout)) if is_refused => &[
            &[to::poll],
            &[to::replicate],
            &[to::compress],
            &[to::larger_buffer],
            &[to::longer_block],
        ],
        (_, Some(Family::Timeout | Family::Retriable | Family::Consequence)) => &[
            &[to::retry],
            &[to::replicate],
            &[to::tolerate_one_replica],
            &[to::longer_delivery],
            &[to::longer_delivery, to::replicate],
            &[to::compress],
        ],
        (_, Some(Family::TooLarge)) => &[&[to::larger_records]],
        (_, Some(Family::Invalid)) => &[&[to::keys], &[to::no_compaction]],
        (_, Some(Family::UnknownId)) => &[&[to::keep_transactional_ids]],
        _ => &[],
    }
}

/// The fixes for warnings of one kind, the most likely first.
pub(crate) fn for_warnings(warnings: &[&Warning], setup: &Setup) -> Vec<Fix> {
    use WarningKind as Kind;
    let fixes: &[&[Remedy]] = match warnings.first().and_then(|warning| warning.kind()) {
        Some(Kind::PartitionsOffline | Kind::DeadLeaderPinsPool) => &[&[to::replicate]],
        Some(Kind::UnderMinIsr) => &[&[to::replicate], &[to::tolerate_one_replica]],
        Some(
            Kind::BufferBound
            | Kind::BufferFilling
            | Kind::QueueFull
            | Kind::Throttled
            | Kind::HostBandwidthBound
            | Kind::CompressionBound,
        ) => &[&[to::compress]],
        Some(Kind::ReportsUnpolled) => &[&[to::poll]],
        Some(Kind::ReorderingRisk | Kind::LateRequests) => &[&[to::idempotence]],
        Some(Kind::HandoverLossRisk) => &[&[to::acks_all]],
        Some(Kind::TinyBatches) => &[&[to::asynchronous], &[to::linger]],
        Some(Kind::LingerBound) => &[&[to::no_linger]],
        Some(Kind::MixedHashing | Kind::SplitKeys) => &[&[to::murmur2]],
        Some(Kind::SkewedPartitions) => &[&[to::spread_keyless], &[to::salt]],
        Some(Kind::StickySkew) => &[&[to::keys]],
        Some(Kind::CompressedInVain) => &[&[to::no_compression]],
        Some(Kind::CompressedTwice) => &[&[to::keep_codec]],
        Some(Kind::SocketBufferBound) => &[&[to::socket_buffers]],
        Some(Kind::IdleConnectionsDropped) => &[&[to::close_idle]],
        Some(Kind::SlowCallbacks) => &[&[to::fast_callbacks]],
        Some(Kind::TransactionTimedOut) => &[&[to::longer_transactions]],
        Some(Kind::TransactionalIdExpired) => &[&[to::keep_transactional_ids]],
        _ => return Vec::new(),
    };
    let config = &setup.config;
    let subjects = warnings.iter().map(|warning| warning.subject);
    let subjects: SortedSet<Subject> = subjects.collect();
    let is_concerned = |&producer: &ProducerIndex| {
        let written = topics(&config.producers[producer.index()]).map(Subject::Topic);
        let mut candidates = written.chain([Subject::Producer(producer), Subject::Run]);
        candidates.any(|subject| subjects.contains(&subject))
    };
    let duration = warnings.iter().map(|it| it.last.since(it.first)).max();
    let producers = config.producer_indices().filter(is_concerned);
    let mut draft = Draft::new(setup, producers, duration.unwrap_or_default());
    if let Some(Subject::Topic(_)) = subjects.first() {
        draft.topics.clear();
    }
    for subject in subjects.iter().take(SUBJECTS_MAX) {
        if let Subject::Topic(topic) = *subject {
            draft.topics.push(topic);
        }
    }
    draft.complete(fixes)
}

fn topics(producer: &ProducerConfig) -> impl Iterator<Item = TopicIndex> {
    let scripted = producer.script.iter().filter_map(|step| match &step.call {
        Call::Produce(record) => Some(record.topic),
        _ => None,
    });
    producer.loads.iter().map(|load| load.topic).chain(scripted)
}

impl<'a> Draft<'a> {
    fn new(
        setup: &'a Setup,
        producers: impl Iterator<Item = ProducerIndex>,
        duration: SimSpan,
    ) -> Self {
        let config = &setup.config;
        // A clone has the settings of its original.
        let original = |producer| {
            let found = config
                .timeline
                .iter()
                .find_map(|(_, command)| match *command {
                    Command::CloneProducer { original, clone } if clone == producer => {
                        Some(original)
                    }
                    _ => None,
                });
            found.unwrap_or(producer)
        };
        let services = producers.filter_map(|producer| setup.focus.service_of(original(producer)));
        let services: SortedSet<_> = services.map(|it| (it.first(), it.name.as_str())).collect();
        let services: Vec<_> = services
            .iter()
            .take(SUBJECTS_MAX)
            .map(|&(first, name)| (name, &config.producers[first.index()]))
            .collect();
        let written = services.iter().flat_map(|(_, producer)| topics(producer));
        let written: SortedSet<_> = written.collect();
        Self {
            setup,
            services,
            topics: written.iter().copied().take(SUBJECTS_MAX).collect(),
            duration,
            has_timed_out: true,
            is_client_fault: false,
            fix: Fix::default(),
        }
    }

    /// One fix for each list whose last remedy changes something. The others are its prerequisites.
    fn complete(self, fixes: &[&[Remedy]]) -> Vec<Fix> {
        let complete = |remedies: &&[Remedy]| {
            let mut draft = self.clone();
            let mut before = 0;
            for remedy in *remedies {
                before = draft.fix.changes.len();
                remedy(&mut draft);
            }
            let is_new = before < draft.fix.changes.len();
            (is_new && !draft.is_overridden()).then_some(draft.fix)
        };
        fixes.iter().filter_map(complete).collect()
    }

    /// Whether the timeline gives the clients another value for one of the settings.
    fn is_overridden(&self) -> bool {
        let deploys = self
            .setup
            .timeline
            .iter()
            .flat_map(|(_, operation)| operation.client_changes());
        let mut of_services = deploys.filter(|deploy| {
            let service = |host: Peer| match host {
                Peer::Producer(producer) => self.setup.focus.service_of(producer),
                _ => None,
            };
            let mut services = deploy.target.hosts().into_iter().filter_map(service);
            services.any(|service| self.services.iter().any(|(name, _)| *name == service.name))
        });
        let is_set = |(key, _): &(String, _)| self.fix.settings.iter().any(|(name, _)| name == key);
        of_services.any(|deploy| deploy.settings.iter().any(is_set))
    }

    /// Sets `path` in the table of this kind and name. The user sees the path's last key.
    fn set(&mut self, (kind, name): (&str, &str), path: &str, value: impl Display) {
        let config = &self.setup.config;
        let value = value.to_string();
        let (table, tables) = match kind {
            "producer" => (
                format!("producer.{name}"),
                self.setup.focus.services().len(),
            ),
            "topic" => (format!("topic.{name}"), config.first_topics().len()),
            _ => (kind.to_owned(), 1),
        };
        let key = path
            .strip_prefix("config.")
            .or_else(|| Some(path.strip_prefix("load.")?.split_once('.')?.1))
            .unwrap_or(path);
        push_new(&mut self.fix.settings, (key.to_owned(), value.clone()));
        push_new(&mut self.fix.changes, (format!("{table}.{path}"), value));
        if tables > 1 {
            push_new(&mut self.fix.subjects, name.to_owned());
        }
    }
}

fn push_new<T: PartialEq>(items: &mut Vec<T>, item: T) {
    if !items.contains(&item) {
        items.push(item);
    }
}
