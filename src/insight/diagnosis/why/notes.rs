//! Short statements about the cluster and about consumer groups, for what the rows of their panes
//! cannot show, such as a dead broker that is still in the ISR. A healthy run has none.

use super::Context;
use crate::insight::Insight;
use crate::insight::diagnosis::statement::Statement;
use crate::insight::diagnosis::warning::{Subject, WarningKind as Kind, consumer};
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::config::Peer;
use crate::sim::fact::BrokerState;
use crate::sim::ids::{BrokerIndex, GroupIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::{GroupView, PartitionView};
use crate::text::number::{moment, span};

/// The maximum number of notes from each source.
const NOTES_MAX: usize = 4;
/// How long a change of controller is noted.
const CONTROLLER_NEW: SimSpan = SimSpan::from_seconds(60);

#[derive(Clone, Debug)]
pub(crate) struct Note {
    pub(crate) text: String,
    /// Whether it describes a present problem, which `why` explains, and not only history.
    pub(crate) is_problem: bool,
    /// The warning that says the same.
    pub(crate) statement: Option<Statement>,
}

/// The numbers of a broker's replicas.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Replicas {
    pub(crate) all: u64,
    /// Those in the ISR of a partition that has a leader.
    pub(crate) in_sync: u64,
    /// Those of `in_sync` that are the preferred leader, but follow another.
    displaced: u64,
}

impl Note {
    const fn problem(text: String) -> Self {
        Self {
            text,
            is_problem: true,
            statement: None,
        }
    }

    const fn warning(kind: Kind, subject: Subject, text: String) -> Self {
        Self {
            text,
            is_problem: true,
            statement: Some(Statement { kind, subject }),
        }
    }

    const fn history(text: String) -> Self {
        Self {
            text,
            is_problem: false,
            statement: None,
        }
    }
}

impl Replicas {
    /// By broker index.
    pub(crate) fn count(brokers: usize, partitions: &[PartitionView]) -> Vec<Self> {
        let mut counts = vec![Self::default(); brokers];
        for partition in partitions {
            for (position, &broker) in partition.replicas.iter().enumerate() {
                let is_in_sync = partition.leader.is_some() && partition.isr.contains(&broker);
                let is_displaced = position == 0 && partition.leader != Some(broker);
                let count = &mut counts[broker.index()];
                count.all += 1;
                count.in_sync += u64::from(is_in_sync);
                count.displaced += u64::from(is_in_sync && is_displaced);
            }
        }
        counts
    }
}

/// The notes about brokers and connections, causes before their effects.
pub(crate) fn of_cluster(
    replicas: &[Replicas],
    simulation: &Simulation,
    insight: &Insight,
) -> Vec<Note> {
    let context = Context {
        simulation,
        insight,
    };
    let mut notes = context.warning_notes(|subject, kind| {
        matches!(subject, Subject::Broker(_))
            || matches!(
                kind,
                Kind::AuthenticationFailing
                    | Kind::AuthorizationFailing
                    | Kind::AddressUnreachable
                    | Kind::IdleConnectionsDropped
                    | Kind::ProtocolMismatch
                    | Kind::ClientChurn
                    | Kind::Throttled
            )
    });
    notes.extend(context.rack_notes());
    notes.extend(context.link_notes());
    notes.extend(
        context
            .warning_notes(|_, kind| matches!(kind, Kind::PartitionsOffline | Kind::UnderMinIsr)),
    );
    notes.extend(context.controller_note());
    let brokers = simulation.config().broker_indices().zip(replicas);
    let of_brokers =
        brokers.filter_map(|(broker, &replicas)| context.broker_note(broker, replicas));
    notes.extend(of_brokers.take(NOTES_MAX));
    notes
}

/// The notes about a group and its members.
pub(crate) fn of_group(group: &GroupView, simulation: &Simulation, insight: &Insight) -> Vec<Note> {
    let context = Context {
        simulation,
        insight,
    };
    let timeout = context.poll_timeout(group.index).map(|link| match link.at {
        Some(at) => format!("{}, last at {}", link.text, moment(at)),
        None => link.text,
    });
    let absent = context.absent_member(group).map(|link| link.text);
    let reads = simulation.reads_out_of_order(group.index);
    let reordered = reads.filter(|reads| reads.records > 0).map(|reads| {
        let records = count(reads.records, "record");
        let keys = count(reads.keys, "key");
        format!("{records} of {keys} read out of order")
    });
    let skipped = consumer::skipped_text(group, insight.accounts(simulation).groups, simulation);
    let subject = Subject::Group(group.index);
    let notes = [
        timeout.map(|text| Note::warning(Kind::PollIntervalExceeded, subject, text)),
        absent.map(Note::problem),
        skipped.map(|text| Note::warning(Kind::OffsetsSkipped, subject, text)),
        reordered.map(Note::problem),
    ];
    notes.into_iter().flatten().collect()
}

/// The completed rebalances of a group since it first formed.
pub(crate) fn rebalances(group: GroupIndex, insight: &Insight) -> u64 {
    insight.history.rebalances.get(&group).copied().unwrap_or(0)
}

/// The records per second written to a group's partitions, and the recent time that this covers.
pub(crate) fn arrivals(group: GroupIndex, insight: &Insight) -> Option<(f64, SimSpan)> {
    insight.evidence.arrivals(group)
}

impl Context<'_> {
    /// Active warnings. A finding is observed again, so that it agrees with the pane's columns.
    fn warning_notes(self, is_selected: impl Fn(Subject, Kind) -> bool) -> Vec<Note> {
        let active = self.insight.warnings().active();
        let selected = active.filter(|it| is_selected(it.subject, it.kind));
        let notes = selected.filter_map(|warning| {
            let kind = warning.kind;
            let text = if kind.definition().cause.is_empty() {
                warning.text.clone()
            } else {
                kind.observe(warning.subject, self.simulation)?.message.text
            };
            Some(Note::warning(kind, warning.subject, text))
        });
        notes.take(NOTES_MAX).collect()
    }

    /// Racks of several brokers, none of which is available.
    fn rack_notes(self) -> Vec<Note> {
        let config = self.config();
        let rack_of = |broker: BrokerIndex| config.brokers[broker.index()].rack.as_deref();
        let down = config
            .broker_indices()
            .filter(|&it| self.is_unavailable(it));
        let notes = down.filter_map(|broker| {
            let rack = rack_of(broker)?;
            let all: Vec<_> = config
                .broker_indices()
                .filter(|&it| rack_of(it) == Some(rack))
                .collect();
            (1 < all.len() && all[0] == broker && all.iter().all(|&it| self.is_unavailable(it)))
                .then(|| format!("every broker in rack {rack} is unavailable"))
        });
        notes.map(Note::problem).collect()
    }

    /// Faulty links that no producer's row shows.
    fn link_notes(self) -> Vec<Note> {
        let is_producer = |peer| matches!(peer, Peer::Producer(_));
        let mut links = Vec::new();
        for (a, b) in self.changed_links().rev() {
            let is_listed = links.contains(&(a, b)) || links.contains(&(b, a));
            if !is_listed && !is_producer(a) && !is_producer(b) && self.is_broken((a, b)) {
                links.push((a, b));
            }
        }
        links
            .into_iter()
            .take(NOTES_MAX)
            .map(|(a, b)| Note::problem(self.link_broken(a, b).0.text))
            .collect()
    }

    fn controller_note(self) -> Option<Note> {
        let (at, active, former) = self.insight.history.election?;
        let former = former.or(self.config().controllers.first().copied())?;
        let is_new = self.simulation.now().since(at) <= CONTROLLER_NEW;
        let [former, active] = [former, active].map(|it| names::broker(self.config(), it));
        (is_new && former != active).then(|| {
            Note::history(format!(
                "controller moved from broker {former} to {active} at {}; all sessions restarted",
                moment(at)
            ))
        })
    }

    fn broker_note(self, broker: BrokerIndex, replicas: Replicas) -> Option<Note> {
        let name = || names::broker(self.config(), broker);
        let behind = replicas.all - replicas.in_sync;
        match self.simulation.broker(broker).state {
            BrokerState::Dead | BrokerState::Paused if 0 < replicas.in_sync => {
                Some(Note::problem(format!(
                    "broker {} does not respond, but stays in {} until its session expires",
                    name(),
                    count(replicas.in_sync, "ISR"),
                )))
            }
            BrokerState::Fenced => {
                let &(down, fenced) = self.insight.history.outages.get(&broker)?;
                let delay = fenced?.since(down);
                Some(Note::history(format!(
                    "broker {} stopped responding at {} and was fenced {} later",
                    name(),
                    moment(down),
                    span(delay),
                )))
            }
            BrokerState::Running if 0 < behind => Some(Note::problem(format!(
                "broker {} is running, but out of sync on {}",
                name(),
                count(behind, "partition"),
            ))),
            BrokerState::Running if 0 < replicas.displaced => Some(Note::history(format!(
                "broker {} is the preferred leader of {} that it does not lead",
                name(),
                count(replicas.displaced, "partition"),
            ))),
            _ => None,
        }
    }
}
