//! [`EventBatch`], the output of one drain of the simulation engine: the facts, flows, traces and
//! log entries since the previous drain.

use std::sync::Arc;

use crate::compact::SortedMap;
use crate::sim::Cuts;
use crate::sim::command::operation::Operation;
use crate::sim::extension::Occurrence;
use crate::sim::fact::latency::RecordLatency;
use crate::sim::fact::log_event::LogEntry;
use crate::sim::fact::symptom::Symptom;
use crate::sim::fact::{ErrorClass, Flow, Stamped};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::sim::trace::Trace;

/// Everything that happened since the previous drain.
#[derive(Clone, Debug, Default)]
pub struct EventBatch {
    /// By time, [`Precedence`], rank, and each entity's own order.
    pub(crate) events: Vec<Emitted>,
    /// In each entity's own order only; appends in order of time.
    pub(crate) flows: Vec<Flow>,
    pub(crate) cuts: Cuts,
    /// The records that got their result, in each producer's own order only.
    pub(crate) latencies: Vec<RecordLatency>,
    /// In each entity's own order only.
    pub(crate) traces: Vec<Trace>,
    /// In each process's own order only.
    pub(crate) log: Vec<LogEntry>,
    /// The number of refused `send()` calls that have no fact of their own.
    pub(crate) repeated_refusals: SortedMap<(ProducerIndex, ErrorClass), u64>,
}

/// One event. Occurrences are rare, and boxed so that they do not enlarge the facts.
#[derive(Clone, Debug)]
pub(crate) enum Emitted {
    Fact(Stamped),
    Occurrence(Box<Occurred>),
}

#[derive(Clone, Debug)]
pub(crate) struct Occurred {
    pub(crate) at: SimTime,
    pub(crate) occurrence: Occurrence,
    /// The operation that was applied or refused; for a revert, the steps that undid it.
    pub(crate) operation: Option<Arc<Operation>>,
}

/// The order of simultaneous events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Precedence {
    /// An operation, a revert or a symptom, which the facts of that time follow from.
    Cause,
    Fact,
    Notice,
}

impl Occurrence {
    pub(crate) const fn precedence(&self) -> Precedence {
        match self {
            Self::OperationApplied(_) | Self::OperationReverted(_) | Self::Symptom(_) => {
                Precedence::Cause
            }
            _ => Precedence::Notice,
        }
    }
}

impl Emitted {
    pub(crate) fn at(&self) -> SimTime {
        match self {
            Self::Fact(stamped) => stamped.at,
            Self::Occurrence(occurred) => occurred.at,
        }
    }

    pub(crate) const fn fact(&self) -> Option<&Stamped> {
        match self {
            Self::Fact(stamped) => Some(stamped),
            Self::Occurrence(_) => None,
        }
    }
}

impl EventBatch {
    pub(crate) fn facts(&self) -> impl Iterator<Item = &Stamped> {
        self.events.iter().filter_map(Emitted::fact)
    }

    pub(crate) fn symptoms(&self) -> impl Iterator<Item = (SimTime, &Symptom)> {
        self.events.iter().filter_map(|event| match event {
            Emitted::Occurrence(occurred) => match &occurred.occurrence {
                Occurrence::Symptom(symptom) => Some((occurred.at, symptom)),
                _ => None,
            },
            Emitted::Fact(_) => None,
        })
    }
}
