//! Checks whether a run tracked the record keys that an expectation about split keys or
//! out-of-order reads needs. If not, the expectation is inconclusive.

use crate::insight::observation::events::kind::FactKind;
use crate::insight::observation::metrics::pattern;
use crate::insight::observation::metrics::registry::Needs;
use crate::insight::observation::metrics::subject::Subject;
use crate::insight::verdict::expect::expectation::{Check, EventKind};
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::ids::{GroupIndex, TopicIndex};
use crate::sim::tracking::records::RECORDS_NOTED_MAX;
use crate::text::number;
use crate::text::strings::escaped;

/// The topics whose keys a metric or event expectation is about.
pub(super) fn topics(check: &Check, config: &Config) -> Vec<TopicIndex> {
    match check {
        Check::Metric(check) => {
            let metrics = pattern::expand(&check.path, config).unwrap_or_default();
            let of_keys = metrics
                .iter()
                .filter(|it| it.definition().needs == Needs::KeyHistory);
            let topics = of_keys.flat_map(|metric| match metric.subject {
                Subject::Topic(topic) => vec![topic],
                Subject::Group(group) => consumed_topics(config, Some(group)).collect(),
                _ => Vec::new(),
            });
            topics.collect()
        }
        Check::Event(check) => match &check.event {
            EventKind::Fact(FactKind::SplitKey) => config.topic_indices().collect(),
            EventKind::Fact(FactKind::OutOfOrderRead) => consumed_topics(config, None).collect(),
            _ => Vec::new(),
        },
        Check::Log { .. } | Check::No { .. } | Check::Limit(_) | Check::LeftOut(_) => Vec::new(),
    }
}

/// The topics of one group, or of all.
pub(super) fn consumed_topics(
    config: &Config,
    group: Option<GroupIndex>,
) -> impl Iterator<Item = TopicIndex> {
    let members = config.consumers.iter();
    let members = members.filter(move |it| group.is_none_or(|group| group == it.group));
    members.flat_map(|it| it.topics.iter().copied())
}

/// Why some keys of these topics are unknown.
pub(super) fn gap(
    simulation: &Simulation,
    topics: impl IntoIterator<Item = TopicIndex>,
) -> Option<String> {
    topics.into_iter().find_map(|topic| {
        let config = &simulation.config().topics[topic.index()];
        if simulation.has_untracked_records() && simulation.remembers_records(topic) {
            let limit = number::count(RECORDS_NOTED_MAX);
            return Some(format!(
                "keys are tracked only for the first {limit} records; lower the rate or the duration"
            ));
        }
        simulation.has_untracked_keys(topic).then(|| {
            let reason = if simulation.has_real_records(topic) {
                "has records of real clients"
            } else if !simulation.focus().has_topic(topic) {
                "has producers outside the focus; add them to it"
            } else if config.existing.is_none() {
                "was created during the run, and has no record history; declare it with `history`"
            } else {
                "lacks `history = \"records\"`"
            };
            format!("topic {} {reason}", escaped(&config.name))
        })
    })
}
