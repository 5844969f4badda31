//! Observations of the real Kafka clients connected to `kdrill serve`: their buffer metrics, the
//! outcomes of their records, and the partitions and brokers that they use.

use strum::{EnumCount, VariantArray};

use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::metrics::series::Series;
use crate::sim::command::operation::Operation;
use crate::sim::ids::{BrokerIndex, PartitionIndex};
use crate::sim::time::{SimSpan, SimTime};

/// How often clients are asked to push their metrics.
pub(crate) const PUSH_INTERVAL: SimSpan = SimSpan::from_seconds(1);
/// An older value leaves a gap in the chart. A client adds up to half an interval of jitter.
const AGE_MAX: SimSpan = SimSpan::from_millis(1_600);
const BUCKETS_MAX: usize = 4_096;
/// How long a client counts as active after its last record.
const GRACE_MIN: SimSpan = SimSpan::from_millis(50);
const GRACE_MAX: SimSpan = SimSpan::from_millis(500);

#[derive(Clone, Copy, Debug, PartialEq, Eq, EnumCount, VariantArray)]
pub(crate) enum Gauge {
    /// The share of `buffer.memory` in use.
    BufferFill,
    /// `bufferpool-wait-ratio`.
    WaitRatio,
    /// Seconds from a batch's first timestamp until it was read from the socket.
    EstimatedQueueTime,
}

/// What starts the timeline and the expectations. A request to start them always does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum TimelineStart {
    #[default]
    FirstRecord,
    /// The Produce request that takes the records sent beyond this number, before it is handled.
    AfterRecords(u64),
    OnRequest,
}

#[derive(Clone, Debug)]
pub(crate) struct RealClients {
    /// The value of `bootstrap.servers`.
    pub(crate) bootstrap: String,
    /// By error code. Each attempt counts.
    pub(crate) batches_rejected: SortedMap<i16, u64>,
    pub(crate) usage: Usage,
    pub(crate) timeline_start: TimelineStart,
    /// The records in all Produce requests so far, without retries.
    pub(crate) records_sent: u64,
    /// The first refusal of a command in the timeline, as the event log describes it.
    pub(crate) refusal: Option<String>,
    /// The latest refusal of any command, until the control endpoint takes it.
    pub(crate) last_refusal: Option<String>,
    /// The faults that came through the control endpoint, each with its time in the run.
    pub(crate) requested_faults: Vec<(SimTime, Operation)>,
    /// Whether a command from there has failed since the timeline started.
    pub(crate) has_failed_request: bool,
    /// Set when the run is finished.
    pub(crate) contents: Option<Contents>,
    /// The timeline has left the command paused or dead, so it has no exit status.
    pub(crate) is_command_down: bool,
    tracks: [Track; Gauge::COUNT],
}

/// The parts of the cluster that real clients depend on.
#[derive(Clone, Debug, Default)]
pub(crate) struct Usage {
    pub(crate) partitions: SortedSet<PartitionIndex>,
    /// The brokers that they have used as a leader or coordinator.
    pub(crate) brokers: SortedSet<BrokerIndex>,
    /// When they last produced or consumed a record, or ended a transaction.
    pub(crate) last_record: Option<SimTime>,
    longest_pause: SimSpan,
    pub(crate) was_throttled: bool,
    /// Whether one of their connections was refused.
    pub(crate) was_refused: bool,
}

impl Usage {
    pub(crate) fn note_record(&mut self, now: SimTime) {
        let pause = now.since(self.last_record.replace(now).unwrap_or(now));
        self.longest_pause = self.longest_pause.max(pause);
    }

    /// A fault may have prevented the next record, so activity lasts two pauses beyond the last.
    pub(crate) fn is_active_at(&self, at: SimTime) -> bool {
        let grace = self.longest_pause.times(2).clamp(GRACE_MIN, GRACE_MAX);
        self.last_record.is_some_and(|it| at <= it + grace)
    }
}

/// The records of real clients, compared by topic, key and value.
#[derive(Clone, Debug, Default)]
pub(crate) struct Contents {
    pub(crate) records: Followed,
    /// A broker received them, but neither they nor an equal record are in a log.
    pub(crate) unwritten: Count,
    /// The application never ended their transaction, and no equal record is committed.
    pub(crate) left_open: Count,
    /// The application aborted their transaction, and no equal record is committed.
    pub(crate) aborted: Count,
    /// Readable records that equal an earlier one, and are no retry of it.
    pub(crate) repeated: Count,
    /// If records are unwritten, the names of the errors that no retry can overcome.
    pub(crate) rejections: Vec<&'static str>,
}

/// A number of records that may be incomplete.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Count {
    pub(crate) found: u64,
    /// Why there may be more, as a clause that follows "because".
    pub(crate) gap: Option<String>,
}

impl Count {
    pub(crate) const fn new(found: u64, gap: Option<String>) -> Self {
        Self { found, gap }
    }

    pub(crate) fn plus(self, other: Self) -> Self {
        Self::new(self.found + other.found, self.gap.or(other.gap))
    }

    /// `None` if not even one is known, although there may be some.
    pub(crate) fn known(&self) -> Option<u64> {
        (self.found > 0 || self.gap.is_none()).then_some(self.found)
    }
}

#[derive(Clone, Debug)]
struct Track {
    /// By connection: its last value, until that is too old.
    recent: SortedMap<u64, (SimTime, f64)>,
    last_at: Option<SimTime>,
    series: Series,
}

impl RealClients {
    pub(crate) fn new(bootstrap: String, start: SimTime, sample: SimSpan) -> Self {
        let track = |_| Track {
            recent: SortedMap::new(),
            last_at: None,
            series: Series::new(start, sample, BUCKETS_MAX),
        };
        Self {
            bootstrap,
            batches_rejected: SortedMap::new(),
            usage: Usage::default(),
            timeline_start: TimelineStart::default(),
            records_sent: 0,
            refusal: None,
            last_refusal: None,
            requested_faults: Vec::new(),
            has_failed_request: false,
            contents: None,
            is_command_down: false,
            tracks: std::array::from_fn(track),
        }
    }

    pub(crate) fn record(&mut self, gauge: Gauge, connection: u64, now: SimTime, value: f64) {
        if value.is_finite() && value >= 0.0 {
            let track = &mut self.tracks[gauge as usize];
            track.recent.insert(connection, (now, value));
            track.last_at = Some(now);
        }
    }

    pub(crate) fn sample(&mut self, now: SimTime) {
        for &gauge in Gauge::VARIANTS {
            let recent = &mut self.tracks[gauge as usize].recent;
            recent.retain(|_, (at, _)| now.since(*at) <= AGE_MAX);
            let value = self.value(gauge);
            self.tracks[gauge as usize].series.push(value);
        }
    }

    /// The highest recent value of any connection.
    pub(crate) fn value(&self, gauge: Gauge) -> Option<f64> {
        let values = self.tracks[gauge as usize].recent.values();
        values.map(|it| it.1).reduce(f64::max)
    }

    /// The time of the last value; `None` if there never was one.
    pub(crate) const fn last_at(&self, gauge: Gauge) -> Option<SimTime> {
        self.tracks[gauge as usize].last_at
    }

    pub(crate) const fn series(&self, gauge: Gauge) -> &Series {
        &self.tracks[gauge as usize].series
    }
}

/// The checksums of a record's topic, key and value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ContentId {
    pub(crate) topic: u32,
    pub(crate) key: Option<u64>,
    pub(crate) value: Option<u64>,
}

impl ContentId {
    pub(crate) fn of_topic(name: &str) -> u32 {
        crc32c::crc32c(name.as_bytes())
    }
}

/// The records of real clients by outcome, without the copies from retries. After the audit, each
/// list is sorted.
#[derive(Clone, Debug, Default)]
pub(crate) struct Followed {
    /// What a `read_committed` consumer gets.
    pub(crate) readable: Vec<ContentId>,
    pub(crate) unwritten: Vec<ContentId>,
    pub(crate) left_open: Vec<ContentId>,
    pub(crate) aborted: Vec<ContentId>,
    /// Those that are stored after a later record with the same key, or also without one.
    pub(crate) overtaken: Vec<ContentId>,
    /// The readable records before the committed offsets of the clients' group.
    pub(crate) consumed: Vec<ContentId>,
}

/// How many of these sorted records equal the one before.
pub(crate) fn repeats(records: &[ContentId]) -> u64 {
    records.windows(2).filter(|pair| pair[0] == pair[1]).count() as u64
}
