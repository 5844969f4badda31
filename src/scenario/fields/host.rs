//! Scenario file schema of `[[acl]]` and the shared host keys: bandwidth, disk, heap, principal.

use super::{BYTE_RATE, DURATION, Field, Kind, TableSpec, default, optional, required};
use crate::command::units::Quantity;

const SIZE: Kind = Kind::Quantity(Quantity::Size);

pub(super) const HOST_BANDWIDTH: Field = optional(
    "host-bandwidth",
    BYTE_RATE,
    "bandwidth of each host's network interface in each direction, shared by all of its links; unlimited by default",
);
pub(super) const DISK_SIZE: Field = optional(
    "disk-size",
    SIZE,
    "size of the log directory; the broker halts when it is full. Unlimited by default",
);
pub(super) const DISK_USED: Field = optional(
    "disk-used",
    SIZE,
    "data on the disk before the run, which retention does not free",
);
pub(super) const RECOVERY_RATE: Field = optional(
    "recovery-rate",
    BYTE_RATE,
    "active segment bytes that one thread recovers after an unclean shutdown; see Fidelity for the default",
);
pub(super) const HEAP_SIZE: Field = optional(
    "heap-size",
    SIZE,
    "the broker's maximum heap, which producer state can exhaust; unlimited by default",
);
pub(super) const HEAP_USED: Field = optional(
    "heap-used",
    SIZE,
    "live heap data other than the run's producer state",
);
pub(super) const IDLE_TIMEOUT: Field = optional(
    "idle-timeout",
    DURATION,
    "a middlebox silently drops client connections that were idle for longer; none by default or with \"0s\"",
);
pub(super) const PRINCIPAL: Field = optional(
    "principal",
    Kind::Text,
    "user name for ACLs, quotas and credential faults; by default the producer or group name with SASL or a client certificate, otherwise ANONYMOUS",
);

pub(super) static ACL: TableSpec = TableSpec {
    name: "[[acl]]",
    help: "ACLs of one principal on one resource. With any ACL, brokers deny what is not allowed",
    fields: &[
        required(
            "principal",
            Kind::Text,
            "user name, with or without `User:`; \"*\" for everybody",
        ),
        required(
            "operations",
            Kind::List(&Kind::Text),
            "operations, such as \"Write\", \"Read\", \"Describe\" or \"All\"",
        ),
        optional("topic", Kind::Text, "topic name, or \"*\""),
        optional("group", Kind::Text, "consumer group id, or \"*\""),
        optional("transactional-id", Kind::Text, "transactional id, or \"*\""),
        optional("cluster", Kind::Flag, "whether the resource is the cluster"),
        default(
            "pattern",
            Kind::Word(&["literal", "prefixed"]),
            "literal",
            "how the resource name matches",
        ),
        default(
            "permission",
            Kind::Word(&["allow", "deny"]),
            "allow",
            "deny wins over allow",
        ),
    ],
};
