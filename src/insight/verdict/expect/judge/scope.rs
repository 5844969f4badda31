//! What an expectation is about: its clients, and the outcomes of records that it limits.

use super::proof::outcomes_of;
use super::{Judge, State};
use crate::insight::observation::metrics::Metric;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::observation::names;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::verdict::expect::expectation::Check;
use crate::insight::verdict::expect::limit::LimitKind;
use crate::sim::Simulation;
use crate::sim::config::{Config, Peer};
use crate::text::pattern;

impl Judge {
    pub(super) fn limited_outcomes(&self, index: usize) -> Vec<RecordOutcome> {
        match (&self.states[index], &self.expectations[index].check) {
            (State::Metric(state), _) => {
                let name = state.metrics().next().map(|it| it.definition().name);
                RecordOutcome::counted_by(name.unwrap_or_default())
            }
            (_, Check::No { outcomes, .. }) => outcomes.clone(),
            (_, Check::Event(check)) => outcomes_of(&check.event),
            (_, Check::Limit(limit)) if limit.kind == LimitKind::MinDelivered => {
                use RecordOutcome::{Aborted, AcknowledgedLoss, Failed, Unwritten};
                vec![AcknowledgedLoss, Unwritten, Failed, Aborted]
            }
            _ => Vec::new(),
        }
    }

    /// Whether one record with such an outcome fails it.
    pub(super) fn allows_none(&self, index: usize) -> bool {
        match &self.expectations[index].check {
            Check::Metric(check) => !check.bound.holds(1.0),
            Check::Event(check) => check.at_most == Some(0),
            Check::Limit(limit) => 1.0 <= limit.value,
            _ => true,
        }
    }

    /// Whether a longer outage can fail it. A loss or a duplicate needs more than time.
    pub(crate) fn depends_on_outage(&self, index: usize) -> bool {
        let outcomes = self.limited_outcomes(index);
        let is_slow = |it: &RecordOutcome| it.follows_from_waiting();
        outcomes.is_empty() || outcomes.iter().any(is_slow)
    }

    /// Whether it measures this producer or group, alone or among others.
    pub(super) fn is_about(&self, index: usize, client: Peer, simulation: &Simulation) -> bool {
        let config = simulation.config();
        match (&self.states[index], &self.expectations[index].check, client) {
            (State::Metric(state), ..) => state.metrics().any(|it| measures(it, client, config)),
            (_, Check::Limit(limit), Peer::Producer(it)) => limit.selects_producer(it, simulation),
            (_, Check::Limit(limit), Peer::Group(it)) => {
                limit.kind == LimitKind::MaxLag && limit.selects(names::group(config, it))
            }
            (_, Check::No { outcomes, only }, Peer::Producer(it)) => {
                only.is_none_or(|only| only == it) && outcomes[..] != [RecordOutcome::Skipped]
            }
            (_, Check::No { outcomes, .. }, Peer::Group(_)) => {
                outcomes.contains(&RecordOutcome::Skipped)
            }
            (_, Check::Event(check), Peer::Producer(it)) => {
                let mut patterns = check.producers.iter();
                !outcomes_of(&check.event).is_empty()
                    && check.producer.is_none_or(|only| only == it)
                    && patterns.all(|own| pattern::matches(own, names::producer(config, it)))
            }
            _ => false,
        }
    }
}

fn measures(metric: Metric, client: Peer, config: &Config) -> bool {
    match metric.subject {
        Subject::Ledger => matches!(client, Peer::Producer(_)),
        Subject::Group(it) | Subject::GroupTopic(it, _) | Subject::GroupPartition(it, _) => {
            client == Peer::Group(it)
        }
        subject => subject.client(config) == Some(client),
    }
}
