//! Root-cause analysis of warnings: maps each kind to the effect at which its causal chain begins.

use super::evidence::Evidence;
use super::{Cause, Context, Effect, Link};
use crate::insight::diagnosis::warning::{Subject, Warning, WarningKind as Kind};
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::names;
use crate::sim::fact::BlockedOn;
use crate::sim::ids::GroupIndex;
use crate::sim::time::SimSpan;

/// The time between two checks of the warnings.
const CHECK_INTERVAL: SimSpan = SimSpan::from_seconds(1);

impl<'a> Context<'a> {
    pub(super) fn of_warnings(self, is_selected: impl Fn(Subject) -> bool) -> Vec<Effect> {
        let warnings = self.insight.warnings().active();
        let selected = warnings.filter(|it| is_selected(it.subject));
        let mut effects: Vec<_> = selected.flat_map(|it| self.of_warning(it)).collect();
        effects.dedup();
        effects
    }

    /// The state that a warning is about. If that has no chain, an active warning starts one.
    pub(super) fn of_warning(self, warning: &Warning) -> Vec<Effect> {
        let Warning { kind, subject, .. } = *warning;
        let effects = match (subject, kind) {
            (Subject::Producer(it), Kind::MetadataBlocked) => vec![Effect::NoMetadata(it)],
            // A commit flushes, so it does not wait for batches to linger.
            (Subject::Producer(it), Kind::TinyBatches | Kind::LingerBound)
                if self
                    .simulation
                    .producer(it)
                    .longest_wait()
                    .is_some_and(|(on, _)| !matches!(on, BlockedOn::Transaction(_))) =>
            {
                vec![Effect::Waits(it)]
            }
            // A delay at the same time is not the cause of these.
            (_, Kind::TinyBatches | Kind::CompressedInVain) => Vec::new(),
            (Subject::Producer(it), Kind::HandoverLossRisk) => {
                let deposed = self
                    .simulation
                    .last_handover(it)
                    .and_then(|(_, partition)| {
                        let (former, _) = self.insight.history.former_leader(partition)?;
                        Some(Effect::Deposed(partition, former))
                    });
                deposed.into_iter().collect()
            }
            (Subject::Producer(it), _) => self.of_producer(it),
            (Subject::Broker(it), _) => self.of_broker(it),
            (Subject::Topic(topic), Kind::MarkerSkipped) => {
                let partitions = self.harmful_skips().map(|it| it.partition);
                let of_topic = partitions.filter(|it| it.name().topic == topic);
                of_topic.map(Effect::MarkerSkipped).collect()
            }
            (Subject::Topic(it), Kind::PartitionsOffline | Kind::UnderMinIsr) => {
                self.of_replication(of_topic(self.insight.partitions(), it))
            }
            (Subject::Topic(it), Kind::SkewedPartitions) => {
                let hot = self.hot_partitions(it).into_iter();
                hot.map(Effect::Skewed).collect()
            }
            (Subject::Group(it), Kind::RepeatedRebalances) => vec![Effect::Rebalances(it)],
            (Subject::Group(it), Kind::PollIntervalExceeded | Kind::NoGroupCoordinator) => {
                vec![Effect::GroupBehind(it)]
            }
            (Subject::Group(it), Kind::SourceDuplicates) => vec![Effect::SourceDuplicates(it)],
            (
                Subject::Group(it),
                Kind::LagGrows | Kind::ReadersWaitForTransaction | Kind::RebalanceStalls,
            ) => [self.conditions(subject), vec![Effect::GroupBehind(it)]].concat(),
            (Subject::Group(_), Kind::ConsumersLockedOut | Kind::FetchBufferBound) => {
                self.conditions(subject)
            }
            (_, Kind::DeadLeaderPinsPool) => self.of_producers(),
            _ => Vec::new(),
        };
        // The diagnoses explain lost records.
        let is_open = effects.is_empty() && kind != Kind::AcknowledgedLoss;
        match self.warning(kind, subject) {
            Some(_) if is_open => vec![Effect::Warned(kind, subject)],
            _ => effects,
        }
    }

    /// The warning, while it is active.
    pub(super) fn warning(self, kind: Kind, subject: Subject) -> Option<&'a Warning> {
        let mut active = self.insight.warnings().active();
        active.find(|it| it.subject == subject && it.kind == kind)
    }

    /// The growth of a topic, if a group has begun one of its new partitions at the end.
    fn skipped_in_added_partitions(self, group: GroupIndex) -> Cause {
        let partitions = self.simulation.group(group).partitions;
        let mut all = partitions.iter().map(|it| it.partition);
        let Some(partition) = all.find(|&it| self.simulation.skipped(group, it).at_start > 0)
        else {
            return Cause::Unknown;
        };

        let topic = partition.name().topic;
        self.caused_by(|it| it.growth().is_some_and(|(grown, _)| grown == topic))
    }

    /// A warning about a recent fault or a setting. Its text names the setting.
    pub(super) fn warned(self, kind: Kind, subject: Subject) -> (Link, Cause) {
        let warning = self.warning(kind, subject);
        let (text, raised) =
            warning.map_or_else(Default::default, |it| (it.text.clone(), it.first));
        let cause = match (subject, kind) {
            (Subject::Topic(it), Kind::SplitKeys) => self.keys_moved(it),
            (Subject::Topic(it), Kind::UnusedPartitions) => self.round_robin(it),
            (Subject::Topic(it), Kind::MixedHashing) => self.partitioner_change(it),
            (Subject::Group(it), Kind::OutOfOrderReads) => {
                let first = self
                    .simulation
                    .reads_out_of_order(it)
                    .and_then(|it| it.first);
                first.map_or(Cause::Unknown, |it| {
                    self.keys_moved(it.partition.name().topic)
                })
            }
            (Subject::Group(it), Kind::OffsetsSkipped) => self.skipped_in_added_partitions(it),
            (Subject::Producer(it), Kind::Throttled) => Cause::Effect(Effect::Throttled(it)),
            (Subject::Producer(it), Kind::LostAtExit) => {
                self.process_change(it, raised - CHECK_INTERVAL)
            }
            (
                Subject::Producer(it),
                Kind::BufferBound
                | Kind::BufferFilling
                | Kind::QueueFull
                | Kind::BatchesExpiring
                | Kind::ReorderingRisk
                | Kind::NoProgress
                | Kind::TransactionTimedOut,
            ) => {
                let fault = self
                    .insight
                    .diagnoses()
                    .evidence(it)
                    .and_then(Evidence::latest);
                fault.and_then(|(it, _)| it.command).map_or_else(
                    || self.refused_timeout(it),
                    |it| Cause::Command((*it).clone()),
                )
            }
            _ => Cause::Unknown,
        };
        let brief = match (subject, kind) {
            (Subject::Topic(it), Kind::MixedHashing) => self.mixed_methods(it),
            (Subject::Topic(it), Kind::SplitKeys) => {
                let name = names::topic(self.config(), it);
                Some(format!("keys of `{name}` reach a second partition"))
            }
            _ => None,
        };
        let link = Link {
            brief: brief.or_else(|| warning.map(|it| it.brief().to_owned())),
            ..Link::now(text)
        };
        (link, cause)
    }
}
