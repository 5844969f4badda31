//! Records the timeline of transactions for the dashboard, in one lane per producer, transactional
//! ID and partition.
//!
//! Events have their exact times. Process states and offsets are sampled.

mod track;

use std::cell::LazyCell;
use std::sync::Arc;

use strum::EnumCount;

use crate::compact::SortedMap;
use crate::insight::observation::events::log::{exception_of, producer_of};
use crate::insight::observation::load_scale::scheduled_rate;
use crate::insight::observation::metrics::series::Series;
use crate::insight::observation::names::transactional_id;
use crate::kafka::exception::ExceptionClass;
use crate::kafka::rdkafka_error::RdkafkaError;
use crate::kafka::transaction::{TransactionResult, TransactionState};
use crate::sim::command::{Command, ProducerFault};
use crate::sim::config::{Call, Config, LoadConfig, TransactionEnd};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{Appended, Fact, Flow, Stamped};
use crate::sim::ids::{ProducerIndex, TopicPartition};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{PartitionView, ProcessState, ProducerView};

pub(crate) use track::Run;
use track::Track;

/// The maximum number of lanes of each of the three kinds.
pub(crate) const LANES_MAX: usize = 512;
const LAG_BUCKETS_MAX: usize = 512;
/// The number of a producer's latest initializations whose epochs are kept.
const EPOCHS_MAX: usize = 16;
/// How much longer than planned a routine transaction may hold a last stable offset.
const STALL: SimSpan = SimSpan::from_seconds(2);
/// The planned length of a transaction that has no schedule, such as a script's.
const SCRIPTED: SimSpan = SimSpan::from_seconds(2);

/// The longest that the loads' transactions block readers when nothing is wrong.
pub(crate) fn routine_wait(config: &Config) -> SimSpan {
    planned_length(config) + STALL
}

/// The longest that a transaction of the loads is meant to stay open.
pub(crate) fn planned_length(config: &Config) -> SimSpan {
    let planned = |load: &LoadConfig| match load.transaction?.ends {
        TransactionEnd::Every(span) => Some(span),
        TransactionEnd::Records(records) => {
            let seconds =
                f64::from(records) / scheduled_rate(load, false).filter(|&it| it > 0.0)?;
            Some(SimSpan::from_millis((1e3 * seconds) as u64))
        }
    };
    // A copy commits after each poll().
    let loads = config
        .producers
        .iter()
        .flat_map(|it| &it.loads)
        .filter(|it| it.replay.is_none());
    loads.filter_map(planned).max().unwrap_or(SCRIPTED)
}

/// What a lane records: states, then events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, EnumCount)]
pub(crate) enum Activity {
    Idle,
    Open,
    /// Between the coordinator's decision and the last marker.
    Completing,
    Paused,
    /// The last stable offset is below the high watermark.
    Unstable,
    Stalled,
    Write,
    Begin,
    Init,
    Commit,
    Error,
    Exit,
    /// A command killed the process, which also exits at that time.
    Crash,
    Abort,
    Fenced,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Lane {
    tracks: [Track; Activity::COUNT],
    /// Partitions only: high watermark minus last stable offset.
    pub(crate) lag: Option<Series>,
    /// Partitions only: the last stable offset while it lags, and since when it has had that value.
    held_at: Option<(u64, SimTime)>,
    /// Producers only: the latest initializations and their epochs.
    epochs: Vec<(SimTime, i16)>,
    /// Producers only: the producer that took its transactional ID since it last initialized.
    pub(crate) fenced_by: Option<ProducerIndex>,
}

impl Lane {
    pub(crate) fn runs(&self, activity: Activity) -> &[Run] {
        self.tracks[activity as usize].runs()
    }

    pub(crate) fn count(&self, activity: Activity) -> u64 {
        self.runs(activity).iter().map(|run| run.count).sum()
    }

    pub(crate) fn last(&self, activity: Activity) -> Option<SimTime> {
        self.runs(activity).last().map(|run| run.to)
    }

    pub(crate) fn is(&self, state: Activity) -> bool {
        self.tracks[state as usize].is_active()
    }

    /// Since when a partition's last stable offset has stood still below its high watermark.
    pub(crate) fn held_since(&self) -> Option<SimTime> {
        self.held_at.map(|it| it.1)
    }

    /// The epoch that an initialization at this time got.
    pub(crate) fn epoch_at(&self, at: SimTime) -> Option<i16> {
        let found = self.epochs.iter().find(|(time, _)| *time == at);
        found.map(|&(_, epoch)| epoch)
    }

    pub(crate) fn has_crashed_at(&self, at: SimTime) -> bool {
        let mut crashes = self.runs(Activity::Crash).iter();
        crashes.any(|run| run.from == at || run.to == at)
    }

    fn initialize(&mut self, at: SimTime, epoch: i16) {
        if self.epochs.len() == EPOCHS_MAX {
            self.epochs.remove(0);
        }
        self.epochs.push((at, epoch));
        self.fenced_by = None;
        self.end(Activity::Init, at);
    }

    fn record(&mut self, event: Activity, at: SimTime) {
        self.tracks[event as usize].push(at, at);
    }

    fn set(&mut self, state: Activity, at: SimTime, active: bool) {
        self.tracks[state as usize].set(at, active);
    }

    fn begin(&mut self, at: SimTime) {
        if !self.is(Activity::Open) {
            self.record(Activity::Begin, at);
            self.set(Activity::Open, at, true);
        }
    }

    /// Records an event after which no transaction is open.
    fn end(&mut self, event: Activity, at: SimTime) {
        self.record(event, at);
        self.set(Activity::Open, at, false);
    }

    fn sample_offsets(
        &mut self,
        view: Option<&PartitionView>,
        now: SimTime,
        routine: SimSpan,
        config: &Config,
    ) {
        let interval = config.sample;
        let lag = view.map(|it| it.high_watermark.saturating_sub(it.last_stable_offset));
        self.lag
            .get_or_insert_with(|| Series::new(now, interval, LAG_BUCKETS_MAX))
            .push(lag.map(|lag| lag as f64));
        let held = view
            .filter(|_| lag > Some(0))
            .map(|it| it.last_stable_offset);
        self.set(Activity::Idle, now, view.is_some());
        // A marker since the previous sample dates the end of the gap more precisely.
        let marker = self.last(Activity::Commit).max(self.last(Activity::Abort));
        let changed = marker
            .filter(|&at| held.is_none() && now.since(at) < interval)
            .unwrap_or(now);
        self.set(Activity::Unstable, changed, held.is_some());
        if let Some((offset, since)) = self.held_at
            && held == Some(offset)
        {
            self.set(Activity::Stalled, since, now.since(since) >= routine);
        } else {
            self.set(Activity::Stalled, changed, false);
            self.held_at = held.map(|offset| (offset, now));
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct TransactionHistory {
    pub(crate) producers: SortedMap<ProducerIndex, Lane>,
    pub(crate) coordinators: SortedMap<Arc<str>, Lane>,
    pub(crate) partitions: SortedMap<TopicPartition, Lane>,
    /// The producer that initialized each transactional ID last, until it exits.
    owners: SortedMap<String, ProducerIndex>,
}

impl TransactionHistory {
    /// The stalls of last stable offsets. A merged run is left out, since it also covers the time
    /// between several.
    pub(crate) fn stalls(&self) -> impl Iterator<Item = (TopicPartition, &Run)> {
        self.partitions.iter().flat_map(|(&partition, lane)| {
            let runs = lane.runs(Activity::Stalled).iter();
            runs.filter(|it| it.count == 1)
                .map(move |it| (partition, it))
        })
    }

    /// The length of the longest of them so far.
    pub(crate) fn longest_wait(&self, now: SimTime) -> SimSpan {
        let lengths = self.stalls().map(|(_, it)| it.to.min(now).since(it.from));
        lengths.max().unwrap_or_default()
    }

    pub(in crate::insight) fn observe(&mut self, output: &EventBatch, config: &Config) {
        if !config.is_transactional() {
            return;
        }
        // In time order, so that slicing does not decide which lanes fall under the limit.
        let mut facts = output.facts.iter().peekable();
        for flow in &output.flows {
            if let Flow::Appended(batch) = flow {
                while let Some(fact) = facts.next_if(|fact| fact.at <= batch.at) {
                    self.observe_fact(fact, config);
                }
                self.observe_write(batch, config);
            }
        }
        for fact in facts {
            self.observe_fact(fact, config);
        }
    }

    pub(in crate::insight) fn sample<'a>(
        &mut self,
        now: SimTime,
        producers: impl Iterator<Item = &'a ProducerView>,
        partitions: &[PartitionView],
        config: &Config,
    ) {
        for view in producers {
            if let Some(lane) = self.producer(view.index, config) {
                let is_alive = matches!(view.state, ProcessState::Running | ProcessState::Paused);
                lane.set(Activity::Idle, now, is_alive);
                lane.set(Activity::Paused, now, view.state == ProcessState::Paused);
            }
        }

        let routine = LazyCell::new(|| routine_wait(config));
        for (name, lane) in self.partitions.iter_mut() {
            let found = partitions.binary_search_by_key(name, PartitionView::name);
            lane.sample_offsets(found.ok().map(|at| &partitions[at]), now, *routine, config);
        }
    }

    /// Whether lanes may be missing because of [`LANES_MAX`].
    pub(crate) fn is_full(&self) -> bool {
        [
            self.producers.len(),
            self.coordinators.len(),
            self.partitions.len(),
        ]
        .contains(&LANES_MAX)
    }

    pub(in crate::insight) fn bytes_copied(&self) -> usize {
        let bytes = |lane: &Lane| {
            let runs = lane.tracks.iter().map(|track| size_of_val(track.runs()));
            let lag = lane.lag.as_ref().map_or(0, Series::bytes_copied);
            size_of::<Lane>() + runs.sum::<usize>() + lag
        };
        let lanes = self.producers.values().chain(self.coordinators.values());
        lanes.chain(self.partitions.values()).map(bytes).sum()
    }

    fn producer(&mut self, producer: ProducerIndex, config: &Config) -> Option<&mut Lane> {
        transactional_id(config, producer)?;
        lane(&mut self.producers, producer)
    }

    fn observe_write(&mut self, batch: &Appended, config: &Config) {
        if transactional_id(config, batch.producer).is_some() {
            let producer = lane(&mut self.producers, batch.producer);
            let partition = lane(&mut self.partitions, batch.partition.name());
            for lane in producer.into_iter().chain(partition) {
                lane.record(Activity::Write, batch.at);
            }
        }
    }

    fn observe_fact(&mut self, stamped: &Stamped, config: &Config) -> Option<()> {
        let at = stamped.at;
        match &stamped.fact {
            Fact::TransactionChanged {
                transactional_id,
                state,
                ..
            } => {
                self.observe_state(transactional_id, *state, at);
            }
            Fact::MarkerWritten {
                partition, result, ..
            } => {
                lane(&mut self.partitions, partition.name())?.record(outcome(*result), at);
            }
            Fact::ProducerIdAssigned {
                producer, epoch, ..
            } => {
                let id = transactional_id(config, *producer)?;
                let previous = self.owners.insert(id.to_owned(), *producer);
                self.producer(*producer, config)?.initialize(at, *epoch);
                let fenced = previous.filter(|previous| previous != producer)?;
                let lane = self.producer(fenced, config)?;
                lane.end(Activity::Fenced, at);
                lane.fenced_by = Some(*producer);
            }
            Fact::CommandApplied(command) => {
                if let Command::Producer(producer, ProducerFault::Crash | ProducerFault::Restart) =
                    **command
                {
                    self.producer(producer, config)?.record(Activity::Crash, at);
                }
            }
            Fact::ApplicationExited { producer, .. } => {
                self.producer(*producer, config)?.end(Activity::Exit, at);
                self.owners.retain(|_, owner| owner != producer);
            }
            Fact::CallReturned {
                producer,
                call,
                exception: None,
            } => {
                let lane = self.producer(*producer, config)?;
                let script = &config.producers[producer.index()].script;
                match script.get(*call as usize)?.call {
                    Call::BeginTransaction => lane.begin(at),
                    Call::CommitTransaction | Call::AbortTransaction | Call::Close(_) => {
                        lane.set(Activity::Open, at, false);
                    }
                    _ => {}
                }
            }
            Fact::UnassignedFailed { .. } => {}
            fact => {
                let producer = producer_of(fact)?;
                let class = exception_of(fact)?.class;
                let lane = self.producer(producer, config)?;
                let is_fencing = class.is_java(ExceptionClass::ProducerFenced)
                    || class == RdkafkaError::Fenced.into();
                if is_fencing && lane.last(Activity::Fenced) < lane.last(Activity::Init) {
                    lane.end(Activity::Fenced, at);
                } else {
                    lane.record(Activity::Error, at);
                }
            }
        }
        Some(())
    }

    fn observe_state(&mut self, id: &Arc<str>, state: TransactionState, at: SimTime) {
        let owner = self.owners.get(&**id);
        if let Some(lane) = owner.and_then(|owner| self.producers.get_mut(owner)) {
            if state == TransactionState::Ongoing {
                // A generated load does not report its beginTransaction() calls.
                lane.begin(at);
            } else if let Some(result) = state.prepared()
                && lane.is(Activity::Open)
            {
                lane.end(outcome(result), at);
            }
        }
        let Some(lane) = lane(&mut self.coordinators, Arc::clone(id)) else {
            return;
        };
        match state {
            TransactionState::Empty
            | TransactionState::Ongoing
            | TransactionState::PrepareCommit
            | TransactionState::PrepareAbort => {}
            TransactionState::CompleteCommit => lane.record(Activity::Commit, at),
            TransactionState::CompleteAbort => lane.record(Activity::Abort, at),
        }
        lane.set(Activity::Idle, at, true);
        lane.set(Activity::Open, at, state == TransactionState::Ongoing);
        lane.set(Activity::Completing, at, state.prepared().is_some());
    }
}

/// The lane of `key`, which is added if the limit allows.
fn lane<K: Ord>(lanes: &mut SortedMap<K, Lane>, key: K) -> Option<&mut Lane> {
    if lanes.len() < LANES_MAX {
        Some(lanes.entry(key).or_default())
    } else {
        lanes.get_mut(&key)
    }
}

const fn outcome(result: TransactionResult) -> Activity {
    match result {
        TransactionResult::Commit => Activity::Commit,
        TransactionResult::Abort => Activity::Abort,
    }
}
