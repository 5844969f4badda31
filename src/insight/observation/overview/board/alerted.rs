//! The history of the value that an alert has fired for.

use crate::insight::observation::monitor::{Monitor, RuleId};
use crate::promql::{Labels, Query, Value};
use crate::sim::time::SimTime;

#[derive(Clone, Debug)]
pub(crate) struct Alerted {
    pub(super) rule: RuleId,
    query: Query,
    labels: Labels,
    /// At each scrape; `None` where there was no series.
    pub(super) values: Vec<(SimTime, Option<f64>)>,
}

impl Alerted {
    /// For a rule that fires `now`. It has no values yet.
    pub(super) fn of(rule: RuleId, monitor: &Monitor, now: SimTime) -> Option<Self> {
        let condition = monitor.setup().rule(rule).query.as_ref().ok()?;
        let (query, labels) = condition.measured(monitor.store(), monitor.timestamp(now))?;
        Some(Self {
            rule,
            query,
            labels,
            values: Vec::new(),
        })
    }

    pub(super) fn read(&mut self, at: SimTime, monitor: &Monitor) {
        let value = match self.query.eval(monitor.store(), monitor.timestamp(at)) {
            Ok(Value::Vector(all)) => all.iter().find(|it| it.0 == self.labels).map(|it| it.1),
            _ => None,
        };
        self.values.push((at, value.filter(|it| it.is_finite())));
    }

    /// The client, topic or host that the series is about.
    pub(crate) fn subject(&self) -> Option<&str> {
        let names = ["producer", "consumergroup", "topic", "instance"];
        names.into_iter().find_map(|it| self.labels.get(it))
    }

    pub(crate) fn current(&self) -> Option<f64> {
        self.values.last()?.1
    }

    /// The largest value that was current between two times.
    pub(crate) fn peak(&self, from: SimTime, to: SimTime) -> Option<f64> {
        let [first, end] = [from, to].map(|at| self.values.partition_point(|it| it.0 <= at));
        let values = self.values[first.saturating_sub(1)..end].iter();
        values.filter_map(|it| it.1).reduce(f64::max)
    }
}
