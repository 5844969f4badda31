//! The arguments of `kafka-consumer-groups.sh` and `kafka-get-offsets.sh`, and the filters of
//! `kafka-topics.sh --describe`, as engine commands and queries.

use crate::sim::ids::{GroupIndex, TopicIndex, TopicPartition};

/// The partitions to which an action on a group applies.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum GroupScope {
    /// `--all-topics`: every partition for which the group has a committed offset.
    AllTopics,
    /// `--topic T`, any number.
    Topics(Vec<TopicIndex>),
    /// `--topic T:0,1`.
    Partitions(Vec<TopicPartition>),
}

/// `--reset-offsets`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ResetOffsets {
    /// The consumer group whose offsets are reset.
    pub group: GroupIndex,
    /// The partitions to reset.
    pub(crate) scope: GroupScope,
    /// The target position.
    pub to: ResetTo,
}

/// The target of an offset reset, which is clamped to the log's range.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ResetTo {
    /// `--to-earliest`: the log start offset.
    Earliest,
    /// `--to-latest`: the high watermark.
    Latest,
    /// `--to-current`: the committed offset, or else the high watermark.
    Current,
    /// `--shift-by`: the committed offset plus this amount.
    ShiftBy(i64),
    /// `--to-offset`.
    Offset(u64),
}

/// A query of `kafka-consumer-groups.sh`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum GroupsInquiry {
    /// `--list`.
    List,
    /// `--describe` of one group, or of all if `None`.
    Describe(Option<GroupIndex>, GroupDetail),
    /// `--reset-offsets` without `--execute`.
    PlanReset(ResetOffsets, DryRun),
}

/// The aspect of a group that `--describe` shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum GroupDetail {
    /// `--offsets`, the default.
    Offsets,
    /// `--members`.
    Members,
    /// `--members --verbose`.
    MembersVerbose,
    /// `--state`.
    State,
}

/// The reason that a reset is only planned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DryRun {
    /// `--dry-run`.
    Asked,
    /// `--execute` is missing.
    Assumed,
}

/// A query of `kafka-get-offsets.sh`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct OffsetsInquiry {
    /// The partitions to query; empty means all.
    pub partitions: Vec<TopicPartition>,
    /// `--time`.
    pub time: OffsetTime,
}

/// The offset to look up in each partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum OffsetTime {
    /// `earliest` or -2: the log start offset.
    Earliest,
    /// `latest` or -1: the high watermark.
    Latest,
    /// `max-timestamp` or -3: the first of the records with the latest timestamp.
    MaxTimestamp,
    /// The first record at or after this time, in milliseconds since the run began.
    At(u64),
}

/// Which partitions `kafka-topics.sh --describe` shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TopicFilter {
    /// `--topics-with-overrides`: topics with configuration overrides, without their partitions.
    WithOverrides,
    /// `--under-replicated-partitions`.
    UnderReplicated,
    /// `--unavailable-partitions`.
    Unavailable,
    /// `--under-min-isr-partitions`.
    UnderMinIsr,
    /// `--at-min-isr-partitions`.
    AtMinIsr,
}
