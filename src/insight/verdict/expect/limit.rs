//! The four plain limits of an `[[expect]]`, each on one figure of the run's summary.

use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::text::pattern;

/// Converts to its key in a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum LimitKind {
    MinDelivered,
    MaxP99,
    MaxBlocked,
    MaxLag,
}

/// It applies to each selected service or group separately.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Limit {
    pub(crate) kind: LimitKind,
    /// A share, seconds or records. The value itself is allowed.
    pub(crate) value: f64,
    /// A pattern for the names of services or groups; `None` selects all.
    pub(crate) names: Option<String>,
    /// The window, with both ends. It selects records by the time of their `send()` call.
    pub(crate) from: SimTime,
    /// [`SimTime::NEVER`] for the end of the run.
    pub(crate) to: SimTime,
}

impl LimitKind {
    pub(crate) fn key(self) -> &'static str {
        self.into()
    }

    /// The key that selects its subjects.
    pub(crate) const fn selector(self) -> &'static str {
        match self {
            Self::MaxLag => "group",
            _ => "producer",
        }
    }
}

impl Limit {
    pub(crate) fn allows(&self, value: f64) -> bool {
        match self.kind {
            LimitKind::MinDelivered => self.value <= value,
            _ => value <= self.value,
        }
    }

    pub(crate) fn selects(&self, name: &str) -> bool {
        let mut names = self.names.iter();
        names.all(|it| pattern::matches(it, name))
    }

    pub(crate) fn selects_producer(&self, producer: ProducerIndex, run: &Simulation) -> bool {
        self.kind != LimitKind::MaxLag && self.selects(names::service_of(run, producer))
    }

    pub(crate) fn covers(&self, at: SimTime) -> bool {
        self.from <= at && at <= self.to
    }

    pub(crate) fn is_of_whole_run(&self) -> bool {
        self.from == SimTime::ZERO && self.to == SimTime::NEVER
    }
}
