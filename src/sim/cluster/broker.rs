//! One broker's process: connections, request handlers, disk and heap.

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
mod sockets;
mod throttle;

pub use disk::Space;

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
use crate::sim::config::environment::{BrokerHost, Capacity};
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
    /// Grows with every start, so that what belongs to an earlier process is recognised.
    pub(super) incarnation: u32,
    pub(super) producers: Sockets<Channel, RequestId>,
    pub(super) consumers: Sockets<ConnectionId, CallId>,
    pub(super) handlers: HandlerPool,
    pub(super) heap: Capacity,
    /// Whether its log directory has failed, so that the process is about to end.
    pub(super) is_halting: bool,
    /// Whether a new process starts as soon as this one has ended.
    pub(super) restarts: bool,
    /// Messages, and requests in hand, that a paused process will see when it goes on.
    pub(super) stalled: VecDeque<Message>,
    pub(super) stalled_handled: VecDeque<RequestId>,
    pub(super) stalled_calls: Vec<CallId>,
    /// The metadata that this broker has applied.
    pub(super) image: Arc<Image>,
    /// Partitions of which it holds a replica.
    pub(super) replica_of: Vec<PartitionIndex>,
    /// One bit for each follower that may have something to fetch from it.
    pub(super) lagging: u128,
    /// Responses that vanish next.
    pub(super) swallow: u32,
    pub(super) disk: Disk,
    /// Time of a handler per request.
    pub(super) request_time: SimSpan,
    /// What a command added to it.
    pub(super) slowed_by: SimSpan,
    pub(super) requests: u32,
    pub(super) produce_requests: u64,
    /// Produce requests with `acks=0` that were handled; they get no response.
    pub(crate) unanswered_requests: u64,
    /// What it asks the controller for.
    pub(super) isr_requests: IsrRequests,
    throttle: Throttle,
    pub(super) heartbeats: Heartbeats,
    pub(super) last_end: LastEnd,
    /// What each share of a quota has sent lately, and how long clients were throttled so far.
    pub(super) quota_sensors: SortedMap<ShareKey, QuotaSensor>,
    pub(super) throttled: SimSpan,
    pub(super) meters: Meters,
}

/// Whether heartbeats go out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heartbeats {
    /// Every `broker.heartbeat.interval.ms`.
    Regular,
    /// The process hung when one was due.
    Stopped,
}

/// How a broker's process ended last (the clean-shutdown file).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LastEnd {
    /// In order, or not yet: nothing is lost.
    Clean,
    /// It crashed: what was not flushed may be lost.
    Crash,
}

/// Whether a broker's process lives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Process {
    /// Serves.
    Up,
    /// Hangs: the kernel still takes connections and bytes.
    Paused,
    /// Serves while its leaders move away.
    ShuttingDown,
    /// Registers and recovers its logs; takes no client yet.
    Starting,
    /// Does not exist.
    Down,
}

impl Broker {
    /// A broker that runs from the start.
    pub(crate) fn new(config: &BrokerConfig, host: BrokerHost, image: Arc<Image>) -> Self {
        Self {
            settings: config.settings.clone(),
            process: Process::Up,
            incarnation: FIRST_INCARNATION,
            producers: Sockets::default(),
            consumers: Sockets::default(),
            handlers: HandlerPool::default(),
            heap: host.heap,
            is_halting: false,
            restarts: false,
            stalled: VecDeque::new(),
            stalled_handled: VecDeque::new(),
            stalled_calls: Vec::new(),
            image,
            replica_of: Vec::new(),
            lagging: 0,
            swallow: 0,
            disk: Disk::new(config, host),
            request_time: config.request_time,
            slowed_by: SimSpan::ZERO,
            requests: 0,
            produce_requests: 0,
            unanswered_requests: 0,
            isr_requests: IsrRequests::default(),
            throttle: Throttle::default(),
            heartbeats: Heartbeats::Regular,
            last_end: LastEnd::Clean,
            quota_sensors: SortedMap::new(),
            throttled: SimSpan::ZERO,
            meters: Meters::default(),
        }
    }

    /// Its process begins to serve: the first heartbeat, and the first look for followers that lag.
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

    /// Whether its log directory takes nothing more.
    pub fn is_full(&self) -> bool {
        self.disk.space == Space::Full
    }

    /// Whether its process answers.
    pub fn is_serving(&self) -> bool {
        matches!(self.process, Process::Up | Process::ShuttingDown)
    }

    /// Process and registration in one word.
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

    /// Keeps a message for later when the process hangs; says whether it did. Connections are
    /// taken by the kernel.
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

    pub(crate) fn handler_threads(&self) -> u32 {
        self.settings.requests.num_io_threads
    }

    /// The time that the average handler has worked so far.
    pub(crate) fn handlers_busy(&self, now: SimTime) -> SimSpan {
        self.handlers.busy(now)
    }

    /// Time that a handler spends on one Produce request now, the disk's not included.
    pub fn time_of_a_request(&self) -> SimSpan {
        self.slowed_by + self.request_time
    }

    /// How far the disk is behind.
    pub fn disk_backlog(&self, now: SimTime) -> SimSpan {
        self.disk.free_at.since(now)
    }

    /// Bytes appended so far.
    pub fn bytes_appended(&self) -> u64 {
        self.disk.bytes
    }

    /// Requests that arrived and are not answered.
    pub fn requests_in_hand(&self) -> u32 {
        self.requests
    }

    /// How long clients over their quotas were throttled so far, all together.
    pub fn throttled(&self) -> SimSpan {
        self.throttled
    }

    /// Produce requests answered so far.
    pub fn produce_requests_answered(&self) -> u64 {
        self.produce_requests
    }
}

/// The controller's view of a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fencing {
    /// Registered and alive.
    Unfenced,
    /// May not lead.
    Fenced,
}
