//! One view of facts and occurrences, for everything that lists events.

use crate::sim::config::Config;
use crate::sim::extension::Occurrence;
use crate::sim::fact::Fact;
use crate::sim::time::SimTime;

use super::kind::{self, Severity};
use super::message::sentence;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Event<'a> {
    Fact(&'a Fact),
    Occurrence(&'a Occurrence),
}

#[derive(Clone, Copy, Debug, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum OccurrenceKind {
    ConfigNotSimulated,
}

/// An event and its immediate repetitions.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Row<'a> {
    pub(crate) at: SimTime,
    pub(crate) count: u64,
    pub(crate) event: Event<'a>,
}

impl Event<'_> {
    pub(crate) fn kind(self) -> &'static str {
        match self {
            Self::Fact(fact) => kind::kind_name(fact),
            Self::Occurrence(Occurrence::ConfigNotSimulated(_)) => {
                OccurrenceKind::ConfigNotSimulated.into()
            }
        }
    }

    pub(crate) fn severity(self) -> Severity {
        match self {
            Self::Fact(fact) => kind::severity(fact),
            Self::Occurrence(Occurrence::ConfigNotSimulated(_)) => Severity::Notice,
        }
    }

    pub(crate) fn text(self, config: &Config) -> String {
        match self {
            Self::Fact(fact) => sentence(fact, config),
            Self::Occurrence(Occurrence::ConfigNotSimulated(key)) => {
                format!("{} is accepted, but not simulated", key.escape_debug())
            }
        }
    }
}
