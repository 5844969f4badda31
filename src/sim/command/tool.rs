//! Commands of the console and performance producers, and offset resets of several groups.

use std::hash::{Hash, Hasher};

use crate::compact::SortedMap;
use crate::kafka::quota::QuotaEntity;
use crate::sim::command::{GroupScope, ResetTo};
use crate::sim::config::{ClientConfig, LoadConfig, ScriptStep};
use crate::sim::ids::{GroupIndex, ProducerIndex, TopicIndex, TopicPartition};
use crate::sim::time::SimSpan;

/// A producer that a tool starts, and that exits when it has sent its records.
#[derive(Clone, Debug, PartialEq)]
pub struct ToolProducer {
    /// The index that it reserves, like a clone.
    pub(crate) index: ProducerIndex,
    /// Its name, unless that is taken.
    pub(crate) name: &'static str,
    /// The index is reserved too if the run does not know the topic.
    pub(crate) topic: (TopicIndex, String),
    pub(crate) client: ClientConfig,
    pub(crate) given: Vec<(String, String)>,
    pub(crate) load: Option<LoadConfig>,
    pub(crate) script: Vec<ScriptStep>,
    pub(crate) report: Report,
}

/// Validated settings contain no NaN.
impl Eq for ToolProducer {}

impl Hash for ToolProducer {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.index.hash(state);
    }
}

/// The tool whose output format reports the outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Report {
    Console,
    Kcat,
    /// With its `--reporting-interval` and `--print-metrics`.
    Performance {
        interval: SimSpan,
        prints_metrics: bool,
    },
}

/// `--reset-offsets` of several groups, or to a time.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct GroupReset {
    pub(crate) groups: Vec<GroupIndex>,
    /// `--all-groups` skips the groups that no coordinator knows.
    pub(crate) is_all: bool,
    pub(crate) scope: GroupScope,
    pub(crate) to: ResetTarget,
    /// The rows of `--from-file`.
    pub(crate) listed: Vec<(GroupIndex, TopicPartition, u64)>,
    /// `--export`: the output is CSV.
    pub(crate) exports: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ResetTarget {
    Position(ResetTo),
    /// `--to-datetime`, in milliseconds since the Unix epoch.
    Datetime(i64),
    /// `--by-duration`.
    Ago(SimSpan),
    /// `--from-file`.
    Listed,
}

/// Quotas that are stored and described, but throttle nothing: by entity and key, as the bits of
/// an `f64`.
pub(crate) type StoredQuotas = SortedMap<(QuotaEntity, &'static str), u64>;
