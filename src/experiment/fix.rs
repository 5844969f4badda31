//! Chooses the remedies for a harm by its cause, and fits each to the scenario as a [`Fix`].
//!
//! A fix is a guess until a replay has tested it.

mod capacity;
mod consumers;
mod draft;
mod durability;
mod label;
pub(crate) mod limits;
mod operations;
mod records;
pub(crate) mod responses;
pub(crate) mod size;
mod subset;
mod target;
mod throughput;
mod timeouts;
mod transactions;

use crate::command::Problem;
use crate::compact::{Sort, push_new};
use crate::insight::diagnosis::triage::{Class, Finding, ProblemHarm, Symptom, Triage};
use crate::insight::diagnosis::warning::Warning;
use crate::insight::diagnosis::why::Mechanism;
use crate::insight::measurement::hazard::Hazard;
use crate::remedy::{self, Approach, Remedy};
use crate::scenario::Scenario;
use crate::scenario::lesson::{self, Suggestion};
use crate::scenario::secrets::redact_override;
use crate::secrets::masked;
use crate::session::Session;
use crate::session::faults::Fault;
use crate::sim::fact::symptom::SymptomKind;
use crate::text::strings::escaped;
use draft::Draft;
use label::Shown;
use size::Capacity;
use target::Target;

/// Changes to a run that are tried together. Without any, it is only advice.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Fix {
    /// Without their prerequisites. Empty for a lesson's suggestion.
    pub(crate) remedies: Vec<Remedy>,
    pub(crate) suggestion: Option<Suggestion>,
    /// Paths of `--set` and their values.
    pub(crate) changes: Vec<(String, String)>,
    /// The faults that it leaves out.
    pub(crate) omitted: Vec<Fault>,
    /// The `--set` argument that leaves them out, with secrets masked.
    omission: Option<String>,
    /// Since when the run has been without all of them anyway.
    ended_at: Option<String>,
    /// What an operator would have run, and when, as a sentence.
    response: Option<String>,
    /// A sentence on the actions that it leaves out beside its changes.
    spared: Option<String>,
    /// The changes as the user would make them.
    shown: Vec<Shown>,
    /// The changes whose values replays choose.
    capacities: Vec<Capacity>,
    /// For each fix that it was joined from: the remedies and the paths of the changes.
    joined: Vec<(Vec<Remedy>, Vec<String>)>,
    /// The least value that replays found for one of its capacities, with its unit.
    pub(crate) need: Option<String>,
}

impl Fix {
    pub(crate) fn suggested(suggestion: &Suggestion, scenario: &Scenario) -> Self {
        Self {
            suggestion: Some(suggestion.clone()),
            ..Self::of_changes(suggestion.changes.clone(), scenario)
        }
    }

    /// `changes` are paths of `--set` and their values.
    pub(crate) fn of_changes(changes: Vec<(String, String)>, scenario: &Scenario) -> Self {
        let document = &scenario.document;
        let target = |(path, _): &(String, String)| Target::of(path, document);
        let mut shown = Vec::new();
        for change in &changes {
            // The steps of a timeline are described together.
            let mut together = changes.clone();
            together
                .retain(|it| it == change || [it, change].map(target) == <[Target; 2]>::default());
            let text = document.describe(&lesson::overrides(&together), &scenario.config);
            push_new(&mut shown, Shown::new(target(change), &text.clone(), text));
        }
        Self {
            changes,
            shown,
            ..Self::default()
        }
    }

    pub(crate) const fn can_be_replayed(&self) -> bool {
        !self.changes.is_empty() || !self.omitted.is_empty()
    }

    /// Whether it only leaves out a fault that nobody chose, such as a crash or a surge. That tests
    /// a cause, and is no fix.
    pub(crate) fn is_counterfactual(&self) -> bool {
        let remedy = self
            .remedies
            .first()
            .filter(|_| !self.omitted.is_empty() && self.spared.is_none());
        remedy.is_some_and(|it| it.approach() != Approach::Setting)
    }

    /// That of its costliest remedy. A lesson's suggestion follows every remedy that gives nothing
    /// up.
    pub(crate) fn approach(&self) -> Approach {
        let all = self.remedies.iter().map(|it| it.approach());
        all.max().unwrap_or(Approach::LessTraffic)
    }

    pub(crate) fn is_last_resort(&self) -> bool {
        self.approach() >= Approach::LessTraffic
    }

    /// What to do, in whole sentences.
    pub(crate) fn advice(&self) -> String {
        match &self.suggestion {
            Some(it) => format!("The example suggests: {}.", it.say.trim_end_matches('.')),
            None => self
                .remedies
                .iter()
                .map(|&it| self.advice_for(it))
                .collect::<Vec<_>>()
                .join(" "),
        }
    }

    /// A change that has ended needs no repair, and a second rollback would bring it back.
    fn advice_for(&self, remedy: Remedy) -> String {
        match (remedy, &self.ended_at, &self.response) {
            (Remedy::RollBack | Remedy::RemoveDenial | Remedy::GrantAccess, Some(at), _) => {
                let name = self.omitted[0].name(|it| format!("`{}`", masked(it)));
                format!("Do not repeat {name}, which ended at {at}.")
            }
            (.., Some(response)) => response.clone(),
            _ => remedy.advice().to_owned(),
        }
    }

    /// Sentences on the costs that no measure shows.
    pub(crate) fn prices(&self) -> impl Iterator<Item = &'static str> {
        self.remedies
            .iter()
            .map(|it| it.definition().price)
            .filter(|it| !it.is_empty())
    }

    /// [`Fix::advice`] and [`Fix::prices`] around the `instruction`. With several remedies, each
    /// price follows its own advice.
    pub(crate) fn sentences(&self, instruction: Option<String>) -> Vec<String> {
        if self.remedies.len() < 2 {
            let prices = self.prices().map(str::to_owned);
            return [self.advice()]
                .into_iter()
                .chain(instruction)
                .chain(prices)
                .chain(self.spared.clone())
                .collect();
        }

        let all = self
            .remedies
            .iter()
            .flat_map(|&it| [self.advice_for(it), it.definition().price.to_owned()]);
        let last = instruction.into_iter().chain(self.spared.clone());
        all.filter(|it| !it.is_empty()).chain(last).collect()
    }

    /// The `--set` arguments that apply the fix, with secrets masked.
    pub(crate) fn overrides(&self) -> Vec<String> {
        // An omission has the whole timeline.
        let mut changes = self.changes.clone();
        changes.retain(|(path, _)| self.omission.is_none() || !path.starts_with("timeline"));
        let changes = lesson::overrides(&changes)
            .into_iter()
            .map(|it| redact_override(&it));
        changes.chain(self.omission.clone()).collect()
    }

    /// This fix together with the settings of one that was proposed for its replay.
    /// `None` if both change the timeline, which `--set` could then not express.
    pub(crate) fn with(&self, next: &Self) -> Option<Self> {
        if self.omission.is_some()
            && next
                .changes
                .iter()
                .any(|(path, _)| path.starts_with("timeline."))
        {
            return None;
        }
        let mut fix = self.clone();
        let origin = |it: &Self| {
            (
                it.remedies.clone(),
                it.changes.iter().map(|(path, _)| path.clone()).collect(),
            )
        };
        if fix.joined.is_empty() {
            fix.joined.push(origin(self));
        }
        fix.joined.push(origin(next));

        fix.changes
            .retain(|(path, _)| next.changes.iter().all(|(other, _)| other != path));
        fix.changes.extend_from_slice(&next.changes);
        fix.shown.retain(|old| {
            next.shown
                .iter()
                .all(|it| it.key != old.key || it.target != old.target)
        });
        fix.shown.extend_from_slice(&next.shown);
        fix.capacities
            .retain(|old| next.changes.iter().all(|(path, _)| *path != old.path));
        fix.capacities.extend_from_slice(&next.capacities);

        for &remedy in &next.remedies {
            push_new(&mut fix.remedies, remedy);
        }
        Some(fix)
    }
}

impl Session {
    /// The same run from the start, with a fix.
    pub(crate) fn what_if_fixed(&self, fix: &Fix) -> Result<Self, Problem> {
        let omitted = fix.omitted.iter().flat_map(|it| it.commands.clone());
        self.what_if_changed(
            &crate::scenario::lesson::overrides(&fix.changes),
            omitted,
            fix.settings(),
        )
    }

    /// Untested advice for one part of a finding: the first remedies that apply to its cause.
    pub(crate) fn advice(&self, finding: &Finding, part: usize, faults: &[Fault]) -> String {
        let harm = ProblemHarm::of(finding, part);
        if harm.main().is_intended {
            return remedy::NONE_NEEDED.to_owned();
        }
        let mut remedies = Vec::new();
        let proposals = self.proposals(&harm, &crate::session::faults::behind(faults, &harm));
        // A tuning hint gets no replay that would give its values.
        if let Some(hint) = proposals
            .first()
            .filter(|it| harm.main().is_minor() && !it.changes.is_empty())
        {
            return format!("{} Untested: {}.", hint.advice(), escaped(&hint.label()));
        }
        for fix in proposals {
            push_new(&mut remedies, fix.remedies[0]);
        }
        // Only a replay shows whether a cause passes while records wait.
        remedies.stable_sort_by_key(|it| {
            matches!(it.approach(), Approach::Wait | Approach::LessTraffic)
        });
        remedies.retain(|it| it.approach() != Approach::Weaken);
        remedies.truncate(2);
        match finding.symptom {
            Symptom::Warning(kind) if remedies.is_empty() => {
                let general = remedy::alternatives(kind.definition().remedies);
                format!("No remedy is known to fit this run. In general: {general}")
            }
            _ => remedy::alternatives(&remedies),
        }
    }

    /// [`Session::advice`] for a warning.
    pub(crate) fn advice_for(&self, warning: &Warning) -> Option<String> {
        let triage = Triage::of(self.simulation(), self.insight(), None);
        let finding = triage
            .findings
            .iter()
            .find(|it| it.symptom == Symptom::Warning(warning.kind))?;
        Some(self.advice(
            finding,
            finding.part_of(warning.subject)?,
            &self.suspect_faults(),
        ))
    }

    /// The fixes for a harm, by [`Approach`]. `causes` are the faults behind it.
    pub(super) fn proposals(&self, harm: &ProblemHarm, causes: &[&Fault]) -> Vec<Fix> {
        // A larger disk would only fill later, so no replay could confirm it.
        if harm.symptom == Symptom::Ending(Hazard::FillingDisk) {
            return vec![Fix {
                remedies: vec![Remedy::LimitRetention],
                ..Fix::default()
            }];
        }

        let part = harm.whole();
        let class = harm.symptom.class();
        let is_direct = harm.symptom.is_left_to_chance();
        let mut mechanisms: Vec<_> = part.cause.mechanisms().collect();
        mechanisms.truncate(if is_direct { 1 } else { usize::MAX });

        let mut fixes = Vec::new();
        for &mechanism in mechanisms.iter().rev() {
            // The load is the last link of many chains. It matters only where records wait.
            let is_incidental = matches!(mechanism, Mechanism::Overload(_)) && class > Class::Risk;
            let has_specific_remedy = !fixes.is_empty() || !causes.is_empty();
            let is_explained = mechanisms.last() != Some(&mechanism) && has_specific_remedy;
            if is_incidental || (mechanism.is_general() && is_explained) {
                continue;
            }
            let draft = Draft::new(self, &part, class, causes, mechanism);
            fixes.extend(
                mechanism
                    .remedies()
                    .iter()
                    .filter_map(|&it| draft.clone().complete(it)),
            );
        }
        // Waiting shortens no delay, and no delay is worth a guarantee.
        if class == Class::Delay {
            fixes.retain(|it| !matches!(it.approach(), Approach::Wait | Approach::Weaken));
        }
        let mut repairs = operations::repairs(self, causes);
        // A topic may grow as long as no key moves.
        if mechanisms.contains(&Mechanism::StaleMetadata)
            && self.insight().curves.keys.shares.is_empty()
        {
            repairs.retain(|it| it.remedies != [Remedy::KeepPartitions]);
        }

        fixes.retain(|it| {
            it.can_be_replayed() || repairs.iter().all(|repair| repair.remedies != it.remedies)
        });
        // A fault that is not in the chain has only set off what the chain describes.
        if is_direct || class == Class::Loss || part.cause.command().is_none() {
            fixes.extend(repairs);
        } else {
            fixes.splice(..0, repairs);
        }
        fixes.splice(..0, operations::rolled(self, causes));
        fixes.stable_sort_by_key(Fix::approach);
        let mut distinct = Vec::new();
        for fix in fixes {
            push_new(&mut distinct, fix);
        }
        distinct
    }
}

/// Adds the settings of a remedy to a draft. It adds none if they are in effect or do not apply.
type Fit = fn(&mut Draft<'_>);

#[expect(clippy::too_many_lines, reason = "one row for each remedy")]
fn fit_of(remedy: Remedy) -> Fit {
    match remedy {
        Remedy::TwoInSync => durability::two_in_sync,
        Remedy::CleanElections => durability::clean_elections,
        Remedy::Replicate => durability::replicate,
        Remedy::SpreadRacks => durability::spread_racks,
        Remedy::TolerateOneFailure => durability::tolerate_one_failure,
        Remedy::OneInSync => durability::one_in_sync,
        Remedy::KeepProducerIds => durability::keep_producer_ids,
        Remedy::Flush => durability::flush,
        Remedy::Retry => durability::retry,
        Remedy::OutlastOutage => timeouts::outlast_outage,
        Remedy::LargerBuffer => timeouts::larger_buffer,
        Remedy::KeepMetadata => timeouts::keep_metadata,
        Remedy::LongerBlock => timeouts::longer_block,
        Remedy::FailFast => timeouts::fail_fast,
        Remedy::ShorterRequests => timeouts::shorter_requests,
        Remedy::FasterFailover => timeouts::faster_failover,
        Remedy::FasterIsrShrink => timeouts::faster_isr_shrink,
        Remedy::CloseIdle => timeouts::close_idle,
        Remedy::ControlledShutdown => operations::controlled_shutdown,
        Remedy::StaggerRestarts => operations::stagger_restarts,
        Remedy::KeepRunning => operations::keep_running,
        Remedy::GrantAccess => operations::grant_access,
        Remedy::RemoveDenial => operations::remove_denial,
        Remedy::DedicatedControllers => operations::dedicated_controllers,
        Remedy::CreateTopic => operations::create_topic,
        Remedy::RepairBroker => operations::repair_broker,
        Remedy::ThrottleReassignment => operations::throttle_reassignment,
        Remedy::RaiseQuota => throughput::raise_quota,
        Remedy::SeparateQuota => throughput::separate_quota,
        Remedy::AddQuota => throughput::add_quota,
        Remedy::LowerRate => throughput::lower_rate,
        Remedy::Compress => throughput::compress,
        Remedy::NoCompression => throughput::no_compression,
        Remedy::KeepCodec => throughput::keep_codec,
        Remedy::LargerBatches => throughput::larger_batches,
        Remedy::SmallerBatches => throughput::smaller_batches,
        Remedy::NoLinger => throughput::no_linger,
        Remedy::MoreInFlight => throughput::more_in_flight,
        Remedy::Asynchronous => throughput::asynchronous,
        Remedy::Poll => throughput::poll,
        Remedy::FastCallbacks => throughput::fast_callbacks,
        Remedy::ShareProducer => throughput::share_producer,
        Remedy::SocketBuffers => throughput::socket_buffers,
        Remedy::ReplicaBuffers => capacity::replica_buffers,
        Remedy::MoreHandlers => capacity::more_handlers,
        Remedy::SpreadLeaders => capacity::spread_leaders,
        Remedy::FasterDisks => capacity::faster_disks,
        Remedy::MoreBandwidth => capacity::more_bandwidth,
        Remedy::MoveCloser => capacity::move_closer,
        Remedy::LargerDisk => capacity::larger_disk,
        Remedy::LargerHeap => capacity::larger_heap,
        Remedy::LargerRecords => records::larger_records,
        Remedy::FitBatches => records::fit_batches,
        Remedy::EntityKeys => records::entity_keys,
        Remedy::NoCompaction => records::no_compaction,
        Remedy::SpreadKeyless => records::spread_keyless,
        Remedy::DistinctKeys => records::distinct_keys,
        Remedy::DefaultPartitioner => records::default_partitioner,
        Remedy::AdaptivePartitioner => records::adaptive_partitioner,
        Remedy::AnyRack => records::any_rack,
        Remedy::RefreshMetadata => records::refresh_metadata,
        Remedy::Salt => records::salt,
        Remedy::NoSalt => records::no_salt,
        Remedy::SameHash => records::same_hash,
        Remedy::SameSerializer => records::same_serializer,
        Remedy::ExactlyOnce => transactions::exactly_once,
        Remedy::UniqueTransactionalId => transactions::unique_transactional_id,
        Remedy::ExitWhenFenced => transactions::exit_when_fenced,
        Remedy::AllowTransactionTimeout => transactions::allow_transaction_timeout,
        Remedy::CommitSooner => transactions::commit_sooner,
        Remedy::LargerTransactions => transactions::larger_transactions,
        Remedy::LongerTransactions => transactions::longer_transactions,
        Remedy::ReuseTransactionalId => transactions::reuse_transactional_id,
        Remedy::SmallerStateLog => transactions::smaller_state_log,
        Remedy::ShorterTransactions => transactions::shorter_transactions,
        Remedy::KeepTransactionalIds => transactions::keep_transactional_ids,
        Remedy::VerifyTransactions => transactions::verify_transactions,
        Remedy::MoreConsumers => consumers::more_consumers,
        Remedy::MorePartitions => consumers::more_partitions,
        Remedy::FasterConsumers => consumers::faster_consumers,
        Remedy::LargerFetches => consumers::larger_fetches,
        Remedy::ShorterPolls => consumers::shorter_polls,
        Remedy::CommitOffsetsSooner => consumers::commit_offsets_sooner,
        Remedy::SmallerPolls => consumers::smaller_polls,
        Remedy::StaticMembership => consumers::static_membership,
        Remedy::ShorterSession => consumers::shorter_session,
        Remedy::FindNewPartitions => consumers::find_new_partitions,
        Remedy::ResetEarliest => consumers::reset_earliest,
        Remedy::LongerRetention => consumers::longer_retention,
        Remedy::FetchBuffers => consumers::fetch_buffers,
        Remedy::AcksAll => durability::acks_all,
        Remedy::Idempotence => durability::idempotence,
        Remedy::UpgradeClient => durability::upgrade_client,
        Remedy::LargerRequests => throughput::larger_requests,
        Remedy::SeparateProducers => |it| {
            if it.topics.len() > 1 {
                it.advise();
            }
        },
        Remedy::RenewCredentials => |it| it.advise_after(SymptomKind::AuthenticationFailed),
        Remedy::CorrectAddress => |it| it.advise_after(SymptomKind::ConnectFailed),
        Remedy::MatchProtocol => |it| it.advise_after(SymptomKind::ProtocolMismatch),
        // The engine cannot express these.
        Remedy::DurableSource
        | Remedy::WatchBlockedThreads
        | Remedy::FenceInstances
        | Remedy::AbortHanging
        | Remedy::FewerConsumers
        | Remedy::LongerRequests => |draft| draft.advise(),
        // Only the user knows for how long records must be kept.
        Remedy::LimitRetention => |draft| draft.advise(),
        // These need the time of the incident, and are tried after the other remedies.
        Remedy::ActSooner | Remedy::LeaveOutAction
        | Remedy::StopBroker
        // These leave out a fault, so they apply only where one is the cause.
        | Remedy::RollBack
        | Remedy::RepairDisk
        | Remedy::RestoreBroker
        | Remedy::RepairNetwork
        | Remedy::RestoreProcess
        | Remedy::AvoidCommand
        | Remedy::RemoveError
        | Remedy::StopGracefully
        | Remedy::RewindOffsets
        | Remedy::KeepPartitions => |_| {},
    }
}
