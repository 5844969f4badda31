//! The states at the end of a run that will do harm if it goes on.

use crate::insight::observation::subject::Subject;
use crate::sim::time::SimTime;

/// A state at the end of a run that is a problem, even if no record has been harmed yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
pub(crate) enum Hazard {
    #[strum(serialize = "rising lag")]
    RisingLag,
    #[strum(serialize = "rising backlog")]
    RisingBacklog,
    #[strum(serialize = "rising replica lag")]
    RisingReplicaLag,
    #[strum(serialize = "filling disks")]
    FillingDisk,
    #[strum(serialize = "moved keys")]
    MovedKeys,
}

/// One hazard of one subject.
#[derive(Clone, Debug)]
pub(crate) struct Threat {
    pub(crate) hazard: Hazard,
    pub(crate) subject: Subject,
    /// The records of a backlog, the percentage of keys, or 1 for a disk.
    pub(crate) amount: u64,
    pub(crate) since: SimTime,
    /// A sentence without its full stop. It is not escaped.
    pub(crate) text: String,
}
