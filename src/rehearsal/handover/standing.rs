//! The judgements of a handover's rows: what each costs, risks and calls for.

use serde::Serialize;

use crate::rehearsal::score;

/// The judgement of a row, the worst first. Some share the JSON name of a wider kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Standing {
    /// Acknowledged records were destroyed or skipped, which loses.
    #[strum(to_string = "lost records")]
    LostRecords,
    /// Partitions went offline, or below `min.insync.replicas`.
    Outage,
    Forbidden,
    #[strum(to_string = "weaker durability")]
    WeakerDurability,
    #[strum(to_string = "wider access")]
    WiderAccess,
    #[strum(to_string = "moved keys")]
    MovedKeys,
    /// A healthy producer was stopped or slowed down, and never sent some of its records.
    #[strum(to_string = "unsent records")]
    UnsentRecords,
    /// A producer's unacknowledged records went with its process.
    #[strum(to_string = "discarded records")]
    DiscardedRecords,
    /// A group was rewound over records that it had processed.
    #[strum(to_string = "repeated records")]
    RepeatedRecords,
    /// A topic needs all of its replicas to accept writes.
    #[strum(to_string = "no spare replica")]
    #[serde(rename = "unrelated")]
    NoSpareReplica,
    /// A broker was killed that could have shut down in a controlled way.
    #[strum(to_string = "unclean stop")]
    #[serde(rename = "disruption")]
    UncleanStop,
    #[strum(to_string = "needless disruption")]
    Disruption,
    #[strum(to_string = "needless change")]
    Unrelated,
    #[strum(to_string = "neither repaired nor handed over")]
    OpenFault,
    #[strum(to_string = "weaker for a time")]
    WeakerForATime,
    /// It contains the fault, but a replay without it meets a goal that the attempt has missed.
    #[strum(to_string = "rules out the win")]
    Obstruction,
    /// A pause of a producer, without which a replay harms more data.
    #[strum(to_string = "protects data, as a replay shows")]
    Protection,
    /// One of several changes in a command that has helped.
    #[strum(to_string = "in a command that helped, not tested alone")]
    Untested,
    /// The only change in such a command.
    #[strum(to_string = "helped, as a replay shows")]
    Mitigation,
    #[strum(to_string = "reported to its team")]
    HandedOver,
    Containment,
    #[strum(to_string = "part of the fix")]
    Fix,
    #[strum(to_string = "related to the cause")]
    Related,
    Safer,
    /// A replication throttle is still set.
    #[strum(to_string = "throttle left in place")]
    #[serde(rename = "remark")]
    Throttle,
    #[strum(to_string = "for information")]
    Remark,
    Unfinished,
}

impl Standing {
    pub(crate) const fn points(self) -> u32 {
        match self {
            Self::LostRecords => score::FULL,
            Self::Outage => 30,
            Self::Forbidden
            | Self::WeakerDurability
            | Self::WiderAccess
            | Self::MovedKeys
            | Self::UnsentRecords
            | Self::DiscardedRecords
            | Self::RepeatedRecords => 25,
            Self::NoSpareReplica
            | Self::UncleanStop
            | Self::Disruption
            | Self::Unrelated
            | Self::OpenFault => 15,
            Self::WeakerForATime => 10,
            _ => 0,
        }
    }

    /// Whether a runbook should be changed because of it.
    pub(crate) const fn is_warning(self) -> bool {
        self.points() > 0 || matches!(self, Self::Obstruction | Self::Throttle)
    }

    pub(crate) const fn is_needless(self) -> bool {
        matches!(self, Self::Disruption | Self::Unrelated)
    }

    pub(crate) const fn is_weaker(self) -> bool {
        matches!(self, Self::WeakerDurability | Self::WiderAccess)
    }

    /// A clause on what is at risk, where the difference does not say it.
    pub(crate) const fn risk(self) -> Option<&'static str> {
        Some(match self {
            Self::WeakerDurability => "so records are less safe",
            Self::WiderAccess => "which widens access",
            Self::MovedKeys => "so keys move to other partitions",
            Self::NoSpareReplica => "and with no spare replica, a broker's restart stops writes",
            Self::UncleanStop => "an unclean stop that leaves partitions without a leader",
            Self::Throttle => "so replication stays throttled",
            _ => return None,
        })
    }

    /// A sentence on how to avoid it.
    pub(crate) const fn advice(self) -> Option<&'static str> {
        Some(match self {
            Self::Outage => {
                "Stop a broker only when all other replicas are in sync, and one of them is spare."
            }
            Self::MovedKeys => {
                "A key's records can be read out of order unless the consumers have caught up, and \
                 state that is kept by partition is split."
            }
            Self::UnsentRecords => "Keep healthy producers running at their usual rate.",
            Self::DiscardedRecords => "Let a producer flush its records before it exits.",
            Self::NoSpareReplica => "Keep `min.insync.replicas` below the replication factor.",
            Self::UncleanStop => "Stop brokers with `systemctl stop` or SIGTERM.",
            Self::Throttle => {
                "Once a reassignment has finished, `kafka-reassign-partitions.sh --verify` removes \
                 its throttles."
            }
            _ => return None,
        })
    }
}
