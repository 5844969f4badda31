//! Observes a `kdrill swarm` run as it advances: high watermarks, last stable offsets, ISRs, epochs
//! and overlapping failures.
//!
//! A partition's durability guarantee ends after an unclean election, or when every in-sync replica
//! has lost unflushed records since it last caught up.

use super::invariant::{Broken, Invariant};
use super::transactions::TransactionWatch;
use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::interval::IntervalSet;
use crate::kafka::error::ErrorCode;
use crate::sim::Simulation;
use crate::sim::command::{BrokerFault, Command, ProducerFault};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{BrokerState, Fact, Flow, Limit, Stamped};
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex, ProducerIndex};
use crate::sim::view::PartitionView;

/// Observations of one partition.
#[derive(Clone, Debug)]
pub(super) struct PartitionWatch {
    isr: Vec<BrokerIndex>,
    /// In-sync replicas that lost records and have not left the ISR since.
    lost_tail: SortedSet<BrokerIndex>,
    /// Whether acknowledged records may be lost.
    pub(super) may_lose_records: bool,
    /// The number of commands that injected errors at its leader.
    pub(super) injected_errors: u32,
    /// How many of them were `UNKNOWN_PRODUCER_ID`.
    pub(super) injected_unknown_producer: u32,
    /// Whether the log was ever truncated.
    pub(super) is_truncated: bool,
    /// The producer ids whose marker a coordinator skipped.
    pub(super) skipped_markers: SortedSet<i64>,
    /// The initial log start offset.
    pub(super) start_offset: u64,
    /// The leader's offsets at the previous observation.
    seen: Option<Offsets>,
    /// The offsets consumed, by group.
    pub(super) consumed: Vec<IntervalSet>,
}

/// A leader's epoch and offsets.
#[derive(Clone, Copy, Debug)]
struct Offsets {
    epoch: u32,
    high_watermark: u64,
    last_stable_offset: u64,
}

/// Observations of one producer.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ProducerWatch {
    /// The number of epoch bumps.
    pub(super) bumps: u64,
    /// Records whose callback reported an error.
    pub(super) failed_callbacks: u64,
    /// Batches retried.
    pub(super) retries: u64,
    /// Whether the process ended or its client was replaced before its load was done.
    pub(super) is_restarted: bool,
}

/// Observations of a run so far.
#[derive(Clone, Debug)]
pub(super) struct Watch {
    /// Partitions of user topics, without `__transaction_state`.
    pub(super) partitions: SortedMap<PartitionIndex, PartitionWatch>,
    pub(super) producers: Vec<ProducerWatch>,
    pub(super) transactions: TransactionWatch,
    /// Whether `__transaction_state` ever lost records, and with them possibly coordinator
    /// decisions.
    pub(super) is_state_lost: bool,
    pub(super) broken: Vec<Broken>,
}

impl Watch {
    /// Observes the initial state.
    pub(super) fn new(simulation: &Simulation) -> Self {
        let config = simulation.config();
        let mut watch = Self {
            partitions: SortedMap::new(),
            producers: vec![ProducerWatch::default(); config.producers.len()],
            transactions: TransactionWatch::default(),
            is_state_lost: false,
            broken: Vec::new(),
        };
        watch.add_partitions(simulation);
        watch
    }

    /// Observations of one partition.
    pub(super) fn partition(&self, partition: PartitionIndex) -> &PartitionWatch {
        &self.partitions[&partition]
    }

    /// Processes the engine's output in order, then checks the leaders' offsets.
    pub(super) fn observe(&mut self, batch: &EventBatch, simulation: &Simulation) {
        self.add_partitions(simulation);
        for stamped in &batch.facts {
            self.observe_fact(stamped, simulation);
            self.transactions.observe_fact(stamped);
        }
        for flow in &batch.flows {
            match flow {
                Flow::Consumed(consumed) => {
                    let GroupIndex(group) = consumed.group;
                    if let Some(watch) = self.partitions.get_mut(&consumed.partition) {
                        let offsets = &mut watch.consumed[group as usize];
                        offsets.insert(consumed.from_offset, consumed.to_offset);
                    }
                    self.transactions.note_consumed(consumed, simulation);
                }
                Flow::Acknowledged(acknowledged) => {
                    let config = simulation.config();
                    self.transactions.note_acknowledged(acknowledged, config);
                }
                _ => {}
            }
        }
        self.check_offsets(&simulation.partition_views(), simulation);
    }

    /// Starts to track new partitions, with all their replicas in sync.
    fn add_partitions(&mut self, simulation: &Simulation) {
        if self.partitions.len() == simulation.partition_count() {
            return;
        }
        for index in simulation.partitions() {
            if self.partitions.contains_key(&index) {
                continue;
            }
            let view = simulation.partition_state(index);
            let watch = PartitionWatch {
                isr: view.replicas,
                lost_tail: SortedSet::new(),
                may_lose_records: false,
                injected_errors: 0,
                injected_unknown_producer: 0,
                is_truncated: false,
                skipped_markers: SortedSet::new(),
                start_offset: view.log_start_offset,
                seen: None,
                consumed: vec![IntervalSet::default(); simulation.config().groups.len()],
            };
            self.partitions.insert(index, watch);
        }
    }

    fn observe_fact(&mut self, stamped: &Stamped, simulation: &Simulation) {
        match &stamped.fact {
            Fact::CommandApplied(command) => self.command(command, simulation),
            Fact::MarkerSkipped(skipped) => {
                if let Some(watch) = self.partitions.get_mut(&skipped.partition) {
                    watch.skipped_markers.insert(skipped.producer_id);
                }
            }
            Fact::IsrChanged { partition, isr } => {
                if let Some(watch) = self.partitions.get_mut(partition) {
                    watch.lost_tail.retain(|broker| isr.contains(broker));
                    watch.isr.clone_from(isr);
                    // The ISR may have shrunk to only replicas that lost records.
                    watch.update_durability();
                }
            }
            Fact::LeaderChanged {
                partition,
                unclean: true,
                ..
            } => self.allow_loss(*partition),
            Fact::RecordsTruncated { partition, .. } => match self.partitions.get_mut(partition) {
                Some(watch) => watch.is_truncated = true,
                None => self.is_state_lost = true,
            },
            Fact::ProducerIdAssigned {
                producer, epoch, ..
            } => self.of(*producer).bumps += u64::from(*epoch > 0),
            Fact::BatchRetried { producer, .. } => self.of(*producer).retries += 1,
            Fact::BatchFailed {
                producer, records, ..
            }
            | Fact::UnassignedFailed {
                producer, records, ..
            } => self.of(*producer).failed_callbacks += u64::from(*records),
            Fact::ApplicationExited { producer, .. } => self.of(*producer).is_restarted = true,
            Fact::LimitReached {
                limit: Limit::EventsAtOneMoment,
            } => self.broken.push(Broken {
                invariant: Invariant::TimePasses,
                text: format!("simulated time stopped advancing at {}", stamped.at),
            }),
            _ => {}
        }
    }

    fn command(&mut self, command: &Command, simulation: &Simulation) {
        match command {
            Command::Broker(broker, BrokerFault::Kill { lose_tail_records }) => {
                self.lose_tail(*broker, *lose_tail_records);
            }
            Command::KillCoordinator(kill) => {
                if let Some(broker) = kill.found {
                    self.lose_tail(broker, kill.lose_tail_records);
                }
            }
            Command::Inject {
                error, partition, ..
            } => {
                let index = simulation.find_partition(*partition);
                if let Some(watch) = index.and_then(|index| self.partitions.get_mut(&index)) {
                    watch.injected_errors += 1;
                    watch.injected_unknown_producer +=
                        u32::from(*error == ErrorCode::UnknownProducerId);
                }
            }
            Command::Producer(producer, ProducerFault::Crash | ProducerFault::Restart)
            | Command::SetClient { producer, .. } => self.of(*producer).is_restarted = true,
            _ => {}
        }
    }

    /// A broker crashes and loses the tail of each log.
    fn lose_tail(&mut self, broker: BrokerIndex, lose_tail_records: u64) {
        for watch in self.partitions.values_mut() {
            if lose_tail_records > 0 && watch.isr.contains(&broker) {
                watch.lost_tail.insert(broker);
                watch.update_durability();
            }
        }
    }

    pub(super) fn check_offsets(&mut self, views: &[PartitionView], simulation: &Simulation) {
        for view in views {
            let Some(watch) = self.partitions.get_mut(&view.index) else {
                continue;
            };
            let Some((leader, epoch)) = view.office else {
                watch.seen = None;
                continue;
            };
            if simulation.broker(leader).state != BrokerState::Running {
                // A leader that is not running has no valid high watermark.
                watch.seen = None;
                continue;
            }
            let now = Offsets {
                epoch,
                high_watermark: view.high_watermark,
                last_stable_offset: view.last_stable_offset,
            };
            let before = watch.seen.replace(now).filter(|seen| seen.epoch == epoch);
            let wrong = now.wrong(before, view.log_end_offset);
            self.broken.extend(wrong.map(|(invariant, what)| Broken {
                invariant,
                text: format!(
                    "{}: in leader epoch {epoch} {what} (seen at {})",
                    simulation.partition_name(view.index),
                    simulation.now()
                ),
            }));
        }
    }

    fn allow_loss(&mut self, partition: PartitionIndex) {
        if let Some(watch) = self.partitions.get_mut(&partition) {
            watch.may_lose_records = true;
        }
    }

    fn of(&mut self, producer: ProducerIndex) -> &mut ProducerWatch {
        &mut self.producers[producer.index()]
    }
}

impl Offsets {
    /// Checks the offsets against each other and against earlier ones of the same epoch.
    fn wrong(self, before: Option<Self>, log_end_offset: u64) -> Option<(Invariant, String)> {
        let before = before.unwrap_or(self);
        let mark = self.high_watermark;
        let stable = self.last_stable_offset;
        let back =
            |what: &str, from: u64, to: u64| format!("the {what} went from {from} back to {to}");
        let beyond = |what: &str, at: u64, end: &str, end_at: u64| {
            format!("the {what} {at} is beyond the {end} {end_at}")
        };
        if mark < before.high_watermark {
            let text = back("high watermark", before.high_watermark, mark);
            Some((Invariant::HighWatermarkMonotone, text))
        } else if log_end_offset < mark {
            let text = beyond("high watermark", mark, "log end offset", log_end_offset);
            Some((Invariant::HighWatermarkMonotone, text))
        } else if stable < before.last_stable_offset {
            let text = back("last stable offset", before.last_stable_offset, stable);
            Some((Invariant::LastStableOffsetMonotone, text))
        } else if mark < stable {
            let text = beyond("last stable offset", stable, "high watermark", mark);
            Some((Invariant::LastStableOffsetMonotone, text))
        } else {
            None
        }
    }
}

impl PartitionWatch {
    fn update_durability(&mut self) {
        let mut intact = self.isr.iter();
        self.may_lose_records |=
            intact.all(|broker| self.lost_tail.contains(broker)) && !self.isr.is_empty();
    }
}
