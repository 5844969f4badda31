//! Turns a rehearsal's firing alerts into pages, and finds what each is about.

use super::playbook::Predicate;
use super::watch::Watch;
use super::{AlertState, PAGES_MAX, Page, Rehearsal};
use crate::compact::push_new;
use crate::insight::Insight;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::command::property::Property;
use crate::sim::config::{Config, Peer};
use crate::sim::time::SimTime;

impl Rehearsal {
    /// Adds the subjects of the pages from this index on, and the
    /// producers with late or failed records.
    pub(super) fn add_victims(&mut self, first: usize, insight: &Insight, simulation: &Simulation) {
        for page in &self.pages[first..] {
            let watch = &self.alerts[page.alert].0;
            let is_about_disks = is_about_disks(watch.predicate(), insight);
            for subject in subjects(watch, insight, &self.config) {
                let host = match subject {
                    Subject::Producer(it) => Peer::Producer(it),
                    Subject::Group(it) => Peer::Group(it),
                    Subject::Broker(it) => Peer::Broker(it),
                    _ => Peer::Any,
                };
                let owner = match host {
                    _ if is_about_disks => "storage",
                    Peer::Any => continue,
                    _ => Property::Process(host).owner(),
                };
                push_new(&mut self.paged_owners, (owner, host));
                if host != Peer::Any {
                    push_new(&mut self.victims, host);
                }
            }
        }

        let suffering = simulation
            .exact_producers()
            .filter(|&it| insight.has_been_late(it) || insight.ledger().of(it).failed() > 0);
        for host in suffering.map(Peer::Producer) {
            push_new(&mut self.victims, host);
        }
    }

    /// The hosts that paged and that a team owns; all brokers for a disk that no label names.
    pub(crate) fn paged_hosts_of(&self, team: &str) -> Vec<Peer> {
        let own = self.paged_owners.iter().filter(|it| it.0 == team);
        own.flat_map(|&(_, host)| match host {
            Peer::Any => self.config.broker_indices().map(Peer::Broker).collect(),
            _ => vec![host],
        })
        .collect()
    }

    pub(super) fn firing(&self) -> Vec<bool> {
        let states = self.alerts.iter();
        states
            .map(|(_, state)| matches!(state, AlertState::Firing { .. }))
            .collect()
    }

    /// `previous` is the time of the sample before.
    pub(super) fn sample_alerts(&mut self, insight: &Insight, previous: SimTime) {
        let now = self.now;
        let playbook = &self.playbook;
        for (index, ((watch, state), rule)) in
            self.alerts.iter_mut().zip(&playbook.alerts).enumerate()
        {
            // An alert depends on metrics and events, not on other alerts.
            watch.sample(insight, (now, &[]));
            let fires = watch.holds(rule.check.hold, now);
            let starts = fires && !matches!(state, AlertState::Firing { .. });
            let is_new = if rule.is_follow_up {
                // It may have begun to fire before the first page.
                let is_unreported = fires && self.pages.iter().all(|it| it.alert != index);
                !self.pages.is_empty()
                    && (starts || is_unreported || watch.has_new_series(insight, previous))
            } else {
                starts
            };
            // An imported rule may fire all the time, as a watchdog does.
            let is_unrelated =
                watch.is_rule() && !playbook.victory.is_empty() && now <= playbook.begins;
            if is_new && !is_unrelated && self.pages.len() < PAGES_MAX {
                self.pages.push(Page {
                    alert: index,
                    fired: now,
                    resolved: None,
                });
            }
            *state = match (*state, watch.since()) {
                (AlertState::Firing { since }, _) if fires => AlertState::Firing { since },
                (AlertState::Firing { .. }, _) => {
                    for page in self.pages.iter_mut().filter(|page| page.alert == index) {
                        page.resolved.get_or_insert(now);
                    }
                    AlertState::Resolved { since: now }
                }
                (_, Some(_)) if fires => AlertState::Firing { since: now },
                (_, Some(since)) => AlertState::Pending { since },
                (AlertState::Resolved { since }, None) => AlertState::Resolved { since },
                (_, None) if self.pages.iter().any(|page| page.alert == index) => {
                    AlertState::Resolved { since: now }
                }
                (_, None) => AlertState::Inactive,
            };
        }
    }
}

fn is_about_disks(predicate: &Predicate, insight: &Insight) -> bool {
    const WORDS: [&str; 5] = ["disk", "filesystem", "volume", "log_size", "logdirectory"];
    let names = match predicate {
        Predicate::Rule(rule) => &insight.monitor().setup().rule(*rule).expr,
        Predicate::Metric { metrics, .. } => metrics.first().map_or("", |it| it.definition().name),
        Predicate::Warning(kind) => kind.name(),
        Predicate::Event(..) | Predicate::Alert(_) | Predicate::Healthy(_) => return false,
    };
    WORDS.iter().any(|it| names.contains(it))
}

/// The subjects of an alert that has just fired.
fn subjects(watch: &Watch, insight: &Insight, config: &Config) -> Vec<Subject> {
    match watch.predicate() {
        &Predicate::Rule(rule) => {
            let firing = insight.monitor().firings().rfind(|it| it.rule == rule);
            let alerts = firing.iter().flat_map(|it| &it.alerts);
            let subjects = alerts.map(|(labels, _)| subject(&|name| labels.get(name), config));
            subjects.collect()
        }
        &Predicate::Warning(kind) => {
            let warnings = insight.warnings().active().filter(|it| it.kind == kind);
            warnings.map(|it| it.subject).collect()
        }
        Predicate::Metric { .. } => {
            let subjects = watch.holding().map(|metric| {
                let labels = metric.subject.labels(config);
                subject(
                    &|name| Some(&labels.iter().find(|it| it.0 == name)?.1),
                    config,
                )
            });
            subjects.collect()
        }
        Predicate::Event(..) | Predicate::Alert(_) | Predicate::Healthy(_) => vec![Subject::Run],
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
