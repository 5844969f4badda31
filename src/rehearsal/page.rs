//! Finds the producer, group, topic or broker that a rehearsal's firing alert (a page) is about.

use super::playbook::Predicate;
use super::watch::Watch;
use crate::insight::warning::Subject;
use crate::insight::{Insight, names};
use crate::sim::config::Config;
use crate::sim::time::SimTime;

/// The subjects of an alert that has just fired, and since when its condition has held.
pub(super) fn describe(
    watch: &Watch,
    insight: &Insight,
    config: &Config,
) -> (Vec<Subject>, SimTime) {
    let since = watch.since().unwrap_or_default();
    match *watch.predicate() {
        Predicate::Rule(rule) => {
            let monitor = insight.monitor();
            let firing = monitor.firings().rfind(|it| it.rule == rule);
            let alerts = firing.iter().flat_map(|it| &it.alerts);
            let subjects = alerts.map(|(labels, _)| subject(&|name| labels.get(name), config));
            let hold_ms = monitor.setup().rule(rule).for_ms;
            (
                subjects.collect(),
                monitor.time_of(monitor.timestamp(since) - hold_ms),
            )
        }
        Predicate::Warning(name) => {
            let warnings = insight.warnings().active().filter(|it| it.name == name);
            (warnings.map(|it| it.subject).collect(), since)
        }
        Predicate::Metric { .. } => {
            let subjects = watch.holding().map(|metric| {
                let labels = metric.subject.labels(config);
                subject(
                    &|name| Some(&labels.iter().find(|it| it.0 == name)?.1),
                    config,
                )
            });
            (subjects.collect(), since)
        }
        Predicate::Event(..) | Predicate::Alert(_) => (vec![Subject::Run], since),
    }
}

/// The most specific subject that Prometheus labels name.
fn subject<'a>(label: &dyn Fn(&str) -> Option<&'a str>, config: &Config) -> Subject {
    let producer = label("producer");
    let topic = label("topic");
    let group = label("consumergroup").or_else(|| label("group"));
    let broker = label("broker");
    let producer = config
        .producer_indices()
        .find(|&it| producer == Some(names::producer(config, it)));
    let group = config
        .group_indices()
        .find(|&it| group == Some(names::group(config, it)));
    let topic = config
        .topic_indices()
        .find(|&it| topic == Some(names::topic(config, it)));
    let broker = config
        .broker_indices()
        .find(|&it| broker == Some(&names::broker(config, it)));
    producer
        .map(Subject::Producer)
        .or(group.map(Subject::Group))
        .or(topic.map(Subject::Topic))
        .or(broker.map(Subject::Broker))
        .unwrap_or(Subject::Run)
}
