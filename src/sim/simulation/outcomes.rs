//! The simulation's queries for judging a run's result: records that are still pending, unsent, at
//! risk or in open transactions, and the limits of what the run has tracked.

use crate::sim::LongQueue;
use crate::sim::command::operation::RequestDelay;
use crate::sim::config::{Call, Peer, ProducerConfig};
use crate::sim::fact::latency::{LatencyLimit, RecordLatency};
use crate::sim::fact::{BrokerState, LinkState};
use crate::sim::ids::{BrokerIndex, PartitionIndex, ProducerIndex, TopicIndex};
use crate::sim::simulation::Simulation;
use crate::sim::time::SimSpan;
use crate::sim::view::batches::BatchTotals;
use crate::sim::view::unsent::Unsent;
use crate::sim::view::{EntryKind, ProcessState};

impl Simulation {
    /// The client's own count of records without a delivery result. `None` for real clients.
    pub(crate) fn records_pending(&self, producer: ProducerIndex) -> Option<u64> {
        (self.external_producer() != Some(producer))
            .then(|| self.producers[producer.index()].records_pending())
    }

    /// Visits a producer's records that have no result yet, with their age, except those in the
    /// returned queues.
    #[must_use]
    pub(crate) fn waiting_records(
        &self,
        producer: ProducerIndex,
        mut visit: impl FnMut(RecordLatency),
    ) -> Vec<LongQueue<'_>> {
        self.producers[producer.index()].waiting_records(self.now, &mut visit)
    }

    /// Whether a producer sends as fast as it can, and so fills its buffer even on a healthy
    /// cluster.
    pub(crate) fn is_unpaced(&self, producer: ProducerIndex) -> bool {
        self.producers[producer.index()].is_unpaced(self.now)
    }

    /// Whether a producer has a `source`, or records left to send at `rate = "max"`.
    pub(crate) fn has_unscheduled_work(&self, producer: ProducerIndex) -> bool {
        self.producers[producer.index()].has_unscheduled_work(self.now)
    }

    /// The records that topics held when they were deleted.
    pub(crate) const fn records_deleted(&self) -> u64 {
        self.cluster.records_deleted
    }

    /// The records of open loads that have not reached `send()`, and are already late.
    pub(crate) fn backlogged_records(
        &self,
        producer: ProducerIndex,
    ) -> impl Iterator<Item = RecordLatency> {
        self.producers[producer.index()].backlog(self.now)
    }

    pub(crate) fn latency_limit(&self, producer: ProducerIndex) -> LatencyLimit {
        self.producers[producer.index()].latency_limit()
    }

    pub(crate) fn batch_totals(&self, producer: ProducerIndex) -> BatchTotals {
        self.producers[producer.index()].batch_totals()
    }

    /// A clone that takes turns with its original misses nothing, and sends for the original.
    pub(crate) fn records_unsent(&self, producer: ProducerIndex) -> Unsent {
        let mut spared = 0;
        for (clone, original) in self.config.clones() {
            if producer == original || producer == clone {
                let [handled, missed] = self.turns_of(clone, self.now);
                spared += if producer == clone { missed } else { handled };
            }
        }
        let unsent = self.producers[producer.index()].records_unsent(self.now);
        unsent.less(spared)
    }

    /// The thread time that `send()` has been blocked for metadata, apart from brief waits and
    /// start-up.
    pub(crate) fn metadata_wait(&self, producer: ProducerIndex) -> SimSpan {
        self.producers[producer.index()].metadata_wait(self.now)
    }

    /// The sum over all simulated applications.
    pub(crate) fn all_records_unsent(&self) -> Unsent {
        let producers = self.exact_producers();
        producers.map(|it| self.records_unsent(it)).sum()
    }

    /// Whether a broker has lost its leaderships, or will when its session expires.
    fn is_failing(&self, broker: BrokerIndex) -> bool {
        let link = self.link_state(Peer::Broker(broker), Peer::Controller);
        let state = self.broker(broker).state;
        matches!(link, LinkState::Cut | LinkState::Refusing)
            || !matches!(state, BrokerState::Running | BrokerState::ShuttingDown)
    }

    /// If the leader is failing, the offset from which a replica that can succeed it lacks records.
    pub(crate) fn first_offset_at_risk(&self, index: PartitionIndex) -> Option<u64> {
        let view = self.partition_state(index);
        let leader = view.leader.or(view.last_known_leader);
        if leader.is_some_and(|it| !self.is_failing(it)) {
            return None;
        }
        let mut successors = self.replica_ends(index);
        successors.retain(|&(broker, _)| Some(broker) != leader && !self.is_failing(broker));
        let is_unclean = self.partition_log(index).settings.unclean_leader_election;
        if !is_unclean || successors.iter().any(|it| view.isr.contains(&it.0)) {
            successors.retain(|(broker, _)| view.isr.contains(broker) || view.elr.contains(broker));
        }
        successors.into_iter().map(|(_, end)| end).min()
    }

    /// Simulated producers' records in open transactions that no running client will complete.
    pub(crate) fn records_left_open(&self) -> u64 {
        let transactions = self.transactions();
        let running: Vec<_> = self
            .exact_producers()
            .map(|it| self.producer(it))
            .filter(|view| view.state == ProcessState::Running)
            .filter_map(|view| Some(view.producer_id?.0))
            .collect();
        let mut records = 0;
        for index in self.partitions() {
            let partition = self.partition_log(index);
            let Some(states) = partition.transactions() else {
                continue;
            };
            for ((id, _), first) in states.open() {
                let is_in_progress = transactions.iter().any(|view| {
                    let will_end = running.contains(&id) || view.state.prepared().is_some();
                    view.producer.0 == id && view.partitions.contains(&index) && will_end
                });
                let writer = partition.log.batches_from(first).next();
                if is_in_progress || writer.is_some_and(|it| self.is_real(it.producer)) {
                    continue;
                }
                for entry in states
                    .entries_from_last()
                    .take_while(|it| first <= it.offset)
                {
                    match entry.what {
                        EntryKind::Records { records: count, .. } if entry.producer.0 == id => {
                            records += u64::from(count);
                        }
                        _ => {}
                    }
                }
            }
        }
        records
    }

    /// Whether no request has been held back by this delay yet.
    pub(crate) fn is_delay_waiting(&self, delay: RequestDelay) -> bool {
        self.request_delays.contains(&delay)
    }

    pub(crate) fn is_real(&self, producer: ProducerIndex) -> bool {
        self.external_producer() == Some(producer)
    }

    /// Whether records were sent beyond the number whose keys are tracked.
    pub(crate) fn has_untracked_records(&self) -> bool {
        self.records.has_overflowed()
    }

    /// Whether a key of the topic can be in two partitions without the run having seen it.
    pub(crate) fn has_untracked_keys(&self, topic: TopicIndex) -> bool {
        let is_tracked = self.records.notes(topic) && self.config.focus.has_topic(topic);
        let mut producers = self.config.producers.iter();
        self.partitions_of(topic) > 1
            && (self.has_real_records(topic)
                || (!is_tracked && producers.any(|it| it.sends_keys_to(topic))))
    }
}

impl ProducerConfig {
    /// The topics that its loads and its script write, with repetitions.
    pub(crate) fn topics(&self) -> impl Iterator<Item = TopicIndex> {
        let scripted = self.script.iter().filter_map(|step| match &step.call {
            Call::Produce(record) => Some(record.topic),
            _ => None,
        });
        self.loads.iter().map(|load| load.topic).chain(scripted)
    }

    /// Whether any of its records for the topic can have a key.
    pub(crate) fn sends_keys_to(&self, topic: TopicIndex) -> bool {
        let mut loads = self.loads.iter().filter(|load| load.topic == topic);
        loads.any(|load| !load.keys.keys.is_empty() || load.replay.is_some())
            || self.script.iter().any(|step| {
                matches!(&step.call, Call::Produce(it) if it.topic == topic && it.key.is_some())
            })
    }
}
