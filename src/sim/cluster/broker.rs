//! The state of one simulated broker process: connections, request handlers, disk and heap.

mod authorize;
pub(super) mod bulk;
pub(super) mod cleaner;
mod consumers;
mod disk;
pub(super) mod dynamic;
mod external;
mod fetch;
pub(super) mod fetch_session;
mod handler;
pub(super) mod heap;
pub(super) mod idle;
mod isr;
mod key_watch;
mod leadership;
mod lifecycle;
pub(super) mod meters;
mod pool;
mod prefetch;
mod produce;
pub(super) mod quotas;
pub(super) mod recompression;
pub(super) mod replication;
pub(super) mod retention;
pub(super) mod roll;
mod sockets;
mod throttle;

pub(crate) use disk::Space;

use std::collections::VecDeque;
use std::sync::Arc;

use crate::compact::SortedMap;
use crate::kafka::quota::QuotaSensor;
use crate::kafka::settings::BrokerSettings;
use crate::sim::cluster::broker::disk::Disk;
use crate::sim::cluster::broker::isr::IsrRequests;
use crate::sim::cluster::broker::meters::Meters;
use crate::sim::cluster::broker::pool::HandlerPool;
use crate::sim::cluster::broker::quotas::ShareKey;
use crate::sim::cluster::broker::sockets::Sockets;
use crate::sim::cluster::broker::throttle::Throttle;
use crate::sim::config::BrokerConfig;
use crate::sim::config::host::Capacity;
use crate::sim::fact::BrokerState;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::protocol::consumer::{CallId, ConnectionId};
use crate::sim::protocol::metadata::Image;
use crate::sim::protocol::request::RequestId;
use crate::sim::runtime::event::{Channel, Event, Message};
use crate::sim::runtime::queue::{EventQueue, Rank};
use crate::sim::time::{SimSpan, SimTime};

/// The incarnation of the processes that run at time zero.
pub(super) const FIRST_INCARNATION: u32 = 1;

/// One broker.
#[derive(Clone, Debug)]
pub struct Broker {
    pub(super) settings: BrokerSettings,
    pub(super) process: Process,
    /// Incremented on every start, so that events of an earlier process can be ignored.
    pub(super) incarnation: u32,
    pub(super) producers: Sockets<Channel, RequestId>,
    pub(super) consumers: Sockets<ConnectionId, CallId>,
    pub(super) handlers: HandlerPool,
    pub(super) heap: Capacity,
    /// Whether its log directory has failed, so that the process is about to end.
    pub(super) is_halting: bool,
    /// Whether a new process starts as soon as this one has ended.
    pub(super) restarts: bool,
    /// Messages and in-progress requests that a paused process handles when it resumes.
    pub(super) stalled: VecDeque<Message>,
    pub(super) stalled_handled: VecDeque<RequestId>,
    pub(super) stalled_calls: Vec<CallId>,
    /// The metadata that this broker has applied.
    pub(super) image: Arc<Image>,
    /// Partitions of which it holds a replica.
    pub(super) replica_of: Vec<PartitionIndex>,
    /// One bit for each follower that may have records to fetch from this broker.
    pub(super) lagging: u128,
    /// The number of upcoming Produce responses to drop.
    pub(super) swallow: u32,
    pub(super) disk: Disk,
    /// Handler time per request.
    pub(super) request_time: SimSpan,
    /// Extra handler time per request, injected by a command.
    pub(super) slowed_by: SimSpan,
    pub(super) requests: u32,
    pub(super) produce_requests: u64,
    /// Produce requests with `acks=0` that were handled; they get no response.
    pub(crate) requests_without_response: u64,
    /// Its `AlterPartition` requests to the controller.
    pub(super) isr_requests: IsrRequests,
    throttle: Throttle,
    pub(super) heartbeats: Heartbeats,
    pub(super) last_end: LastEnd,
    /// Recent byte rates by quota entity, and the total throttle time so far.
    pub(super) quota_sensors: SortedMap<ShareKey, QuotaSensor>,
    pub(super) throttled: SimSpan,
    pub(super) meters: Meters,
}

/// Whether the broker sends heartbeats to the controller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Heartbeats {
    /// Every `broker.heartbeat.interval.ms`.
    Regular,
    /// The process was paused when a heartbeat was due.
    Stopped,
}

/// How the broker's process last ended (the clean-shutdown file).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LastEnd {
    /// A clean shutdown, or none yet: no data is lost.
    Clean,
    /// A crash: unflushed data may be lost.
    Crash,
}

/// The state of a broker's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Process {
    /// Serving requests.
    Up,
    /// Hung: the kernel still accepts connections and bytes.
    Paused,
    /// In controlled shutdown: serving while its leaderships move away.
    ShuttingDown,
    /// Registering and recovering its logs; accepts no clients yet.
    Starting,
    /// Not running.
    Down,
}

impl Broker {
    /// A broker that runs from the start.
    pub(crate) fn new(config: &BrokerConfig, image: Arc<Image>) -> Self {
        Self {
            settings: config.settings.clone(),
            process: Process::Up,
            incarnation: FIRST_INCARNATION,
            producers: Sockets::default(),
            consumers: Sockets::default(),
            handlers: HandlerPool::default(),
            heap: config.host.heap,
            is_halting: false,
            restarts: false,
            stalled: VecDeque::new(),
            stalled_handled: VecDeque::new(),
            stalled_calls: Vec::new(),
            image,
            replica_of: Vec::new(),
            lagging: 0,
            swallow: 0,
            disk: Disk::new(config),
            request_time: config.request_time,
            slowed_by: SimSpan::ZERO,
            requests: 0,
            produce_requests: 0,
            requests_without_response: 0,
            isr_requests: IsrRequests::default(),
            throttle: Throttle::default(),
            heartbeats: Heartbeats::Regular,
            last_end: LastEnd::Clean,
            quota_sensors: SortedMap::new(),
            throttled: SimSpan::ZERO,
            meters: Meters::default(),
        }
    }

    /// Schedules the first heartbeat and the first `isr-expiration` run of a started process.
    pub(super) fn schedule_tasks(
        &self,
        queue: &mut EventQueue<Event>,
        broker: BrokerIndex,
        now: SimTime,
    ) {
        let incarnation = self.incarnation;
        let heartbeat = Event::Heartbeat {
            broker,
            incarnation,
        };
        queue.push(now, Rank::broker(broker), heartbeat);
        let period = SimSpan::from_millis((self.settings.replication.lag_time_max_ms / 2).max(1));
        let expiration = Event::IsrExpiration {
            broker,
            incarnation,
        };
        queue.push(now + period, Rank::broker(broker), expiration);
    }

    /// Whether the log directory is full.
    pub fn is_full(&self) -> bool {
        self.disk.space == Space::Full
    }

    /// Whether the process responds to requests.
    pub(crate) fn is_serving(&self) -> bool {
        matches!(self.process, Process::Up | Process::ShuttingDown)
    }

    /// The state that results from the process state and the controller's fencing.
    pub fn state(&self, is_unfenced: Fencing) -> BrokerState {
        match (self.process, is_unfenced) {
            (Process::Down, Fencing::Unfenced) => BrokerState::Dead,
            (Process::Paused, _) => BrokerState::Paused,
            (Process::ShuttingDown, _) => BrokerState::ShuttingDown,
            (Process::Starting, _) => BrokerState::Starting,
            (Process::Up | Process::Down, Fencing::Fenced) => BrokerState::Fenced,
            (Process::Up, Fencing::Unfenced) => BrokerState::Running,
        }
    }

    /// Queues a message if the process is paused, and returns whether it did. Connection attempts
    /// are not queued, since the kernel accepts them.
    #[inline]
    pub(super) fn stalls(&mut self, message: Message) -> bool {
        let waits = self.process == Process::Paused && !matches!(message, Message::Connect(_));
        if waits {
            self.stalled.push_back(message);
        }
        waits
    }

    pub(crate) fn is_stopping_or_down(&self) -> bool {
        matches!(self.process, Process::ShuttingDown | Process::Down)
    }

    /// Whether its process may end at any time, without a command.
    pub(super) fn may_exit(&self) -> bool {
        self.process == Process::ShuttingDown
            || self.is_halting
            || self.disk.capacity.size.is_some()
            || self.heap.size.is_some()
    }

    pub(crate) fn disk_rate(&self) -> Option<u64> {
        self.disk.rate
    }

    pub(crate) fn disk_size(&self) -> Option<u64> {
        self.disk.capacity.size
    }

    /// `RequestQueueSize`. Network threads stop reading while the queue is full.
    pub(crate) fn request_queue_size(&self, now: SimTime) -> usize {
        self.handlers
            .queued(now)
            .min(self.settings.requests.queued_max_requests as usize)
    }

    pub(crate) fn request_queue_time(&self, now: SimTime) -> SimSpan {
        self.handlers.queue_time(now)
    }

    #[inline]
    pub(crate) fn handler_threads(&self) -> u32 {
        self.settings.requests.num_io_threads
    }

    /// The time that the average handler has worked so far.
    pub(crate) fn handlers_busy(&self, now: SimTime) -> SimSpan {
        self.handlers.busy(now)
    }

    /// The current handler time per Produce request, excluding disk time.
    pub(crate) fn time_of_a_request(&self) -> SimSpan {
        self.slowed_by + self.request_time
    }

    /// The time until all queued writes are done.
    pub(crate) fn disk_backlog(&self, now: SimTime) -> SimSpan {
        self.disk.free_at.since(now)
    }

    /// Bytes appended so far.
    pub(crate) fn bytes_appended(&self) -> u64 {
        self.disk.bytes
    }

    /// Requests received and not yet responded to.
    pub(crate) fn requests_in_progress(&self) -> u32 {
        self.requests
    }

    /// The total quota throttle time of all clients so far.
    pub(crate) fn throttled(&self) -> SimSpan {
        self.throttled
    }

    /// Produce responses sent so far.
    pub(crate) fn produce_responses(&self) -> u64 {
        self.produce_requests
    }
}

/// The controller's view of a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fencing {
    /// Registered and alive.
    Unfenced,
    /// May not lead.
    Fenced,
}
