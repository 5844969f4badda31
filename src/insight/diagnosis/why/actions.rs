//! Searches for root-cause analysis: finds the command that injected or healed a given fault, and
//! the time of the latest event of a kind.

use super::history::Applied;
use super::{Cause, Context, Link, Mechanism};
use crate::insight::observation::names;
use crate::sim::command::effects::Aspect;
use crate::sim::command::property::{Property, PropertyOwner, RATE};
use crate::sim::command::{Command, LinkFault, ProducerFault};
use crate::sim::config::Peer;
use crate::sim::fact::{BrokerState, Fact, LinkState};
use crate::sim::ids::{BrokerIndex, ProducerIndex, TopicIndex};
use crate::sim::time::SimTime;
use crate::text::number;

/// The latest step that changed one condition of a subject.
#[derive(Clone, Copy)]
pub(super) struct Change<'a> {
    pub(super) applied: &'a Applied,
    /// False if it healed the condition, or reverted a fault.
    pub(super) is_fault: bool,
}

/// The command behind a change, if that is a fault.
pub(super) fn attribute_to(change: Option<Change<'_>>) -> Cause {
    let fault = change.filter(|it| it.is_fault);
    fault.map_or(Cause::Unknown, |it| Cause::Command(it.applied.clone()))
}

/// Whether a new size is a fault. One that is too small after a rise was too small before, so the
/// rise is not to blame. `None` is unlimited.
fn is_reduction(before: Option<u64>, size: u64) -> bool {
    before.is_none_or(|before| size < before)
}

/// The cause of a symptom that has outlasted its fault.
pub(super) fn ended(repair: Change<'_>, fault: Cause) -> Cause {
    let link = Link::since(repair.applied.at, "the fault has since ended".to_owned());
    Cause::Via(Mechanism::Detail, link, Box::new(fault))
}

impl<'a> Context<'a> {
    /// The latest step for which `is_fault` is not `None`.
    pub(super) fn last_change(
        self,
        is_fault: impl Fn(&Applied) -> Option<bool>,
    ) -> Option<Change<'a>> {
        self.insight.history.steps().rev().find_map(|applied| {
            let is_fault = is_fault(applied)?;
            Some(Change { applied, is_fault })
        })
    }

    /// The latest step that broke or restored a property.
    fn last_assignment(self, property: &Property, aspect: Aspect) -> Option<Change<'a>> {
        self.last_change(|it| it.breaks(property, aspect))
    }

    /// The steps that assigned a matching setting, the latest first. One that restores the
    /// scenario's own value is no fault.
    pub(super) fn setting_changes(
        self,
        is_match: impl Fn(PropertyOwner, &str) -> bool,
    ) -> impl Iterator<Item = Change<'a>> {
        self.insight
            .history
            .steps()
            .rev()
            .filter_map(move |applied| {
                let assignment = applied.assignments.iter().find(|it| match &it.property {
                    Property::Setting(owner, key) => is_match(*owner, key),
                    _ => false,
                })?;
                let is_fault = !assignment.is_healthy(&self.insight.initial_config, applied.at);
                Some(Change { applied, is_fault })
            })
    }

    /// The latest matching command, as the end of a chain.
    pub(super) fn caused_by(self, is_match: impl Fn(&Command) -> bool) -> Cause {
        attribute_to(self.last_change(|it| is_match(&it.step).then_some(true)))
    }

    /// When a later step first restored something that this one broke.
    pub(super) fn repair_time(self, fault: &Applied) -> Option<SimTime> {
        let mut later = self.insight.history.steps().filter(|it| fault.at < it.at);
        let repairs = |step: &&Applied| {
            let mut broken = fault.assignments.iter();
            broken.any(|it| step.breaks(&it.property, it.aspect) == Some(false))
        };
        Some(later.find(repairs)?.at)
    }

    /// The latest command that cut a link, even if that has healed.
    pub(super) fn last_cut(self, one: Peer, two: Peer) -> Cause {
        let link = Property::Link(one, two);
        attribute_to(self.last_change(|it| it.breaks(&link, Aspect::Cut)?.then_some(true)))
    }

    /// A `link delay` that has ended, but whose last messages are still in transit.
    pub(super) fn delay_in_transit(self, one: Peer, two: Peer) -> Option<Cause> {
        let mut repair = None;
        for applied in self.insight.history.steps().rev() {
            match (
                applied.breaks(&Property::Link(one, two), Aspect::Delay),
                &applied.step,
            ) {
                (Some(true), &Command::Link(_, _, LinkFault::Delay(delay))) => {
                    let repair = Change {
                        applied: repair
                            .filter(|it: &&Applied| self.simulation.now().since(it.at) <= delay)?,
                        is_fault: false,
                    };
                    return Some(ended(repair, Cause::Command(applied.clone())));
                }
                (Some(false), _) => repair = Some(applied),
                _ => {}
            }
        }
        None
    }

    /// The command that took a broker down, unless the broker has been running again since.
    pub(super) fn outage_command(self, broker: BrokerIndex) -> Cause {
        let cause = attribute_to(self.last_change(|it| it.takes_down(broker).then_some(true)));
        let state = BrokerState::Running;
        let back = self.last(|fact| *fact == Fact::BrokerChanged { broker, state });
        match cause {
            Cause::Command(it) if Some(it.at) < back && self.is_unavailable(broker) => {
                Cause::Unknown
            }
            cause => cause,
        }
    }

    /// The step that last limited or restored a broker's disk throughput.
    pub(super) fn disk_rate_change(self, broker: BrokerIndex) -> Option<Change<'a>> {
        self.last_assignment(&Property::Disk(broker), Aspect::Throughput)
    }

    /// The command that filled or shrank a broker's disk, or else the topic that did.
    pub(super) fn filled_disk(self, broker: BrokerIndex) -> Cause {
        let configured = self.simulation.config().broker_host(broker).disk.size;
        let resize = self.last_resize(&Property::DiskSize(broker), configured);
        // A resize also ends `disk full`, but `disk heal` does not restore the size.
        let fill = self.last_change(|it| match it.step {
            Command::ResizeDisk(other, _) if other == broker => Some(false),
            _ => it.breaks(&Property::Disk(broker), Aspect::Space),
        });
        attribute_to(fill.filter(|it| it.is_fault).or(resize)).or_else(|| {
            self.heaviest_topic(broker)
                .map_or(Cause::Unknown, Cause::Root)
        })
    }

    /// The one of several topics that has had most of a broker's writes.
    fn heaviest_topic(self, broker: BrokerIndex) -> Option<Link> {
        let topics = self
            .insight
            .partitions()
            .chunk_by(|a, b| a.topic == b.topic);
        let written = topics.map(|partitions| {
            let hosted = partitions.iter().filter(|it| it.replicas.contains(&broker));
            (
                hosted.map(|it| it.bytes_in).sum::<u64>(),
                partitions[0].topic,
            )
        });
        let written: Vec<_> = written.collect();
        let all: u64 = written.iter().map(|(bytes, _)| bytes).sum();
        let heaviest = written.into_iter().max();
        let (bytes, topic) = heaviest.filter(|it| it.0 < all && all < 2 * it.0)?;

        Some(Link::now(format!(
            "retention keeps too much of topic `{}`, which has {} of the disk's writes",
            names::topic(self.config(), topic),
            number::percent(bytes as f64 / all as f64)
        )))
    }

    pub(super) fn shrunk_heap(self, broker: BrokerIndex) -> Cause {
        let configured = self.simulation.config().broker_host(broker).heap.size;
        attribute_to(self.last_resize(&Property::Heap(broker), configured))
    }

    /// The latest step that set a size.
    fn last_resize(self, property: &Property, configured: Option<u64>) -> Option<Change<'a>> {
        let steps = self.insight.history.steps().rev();
        let mut resizes = steps.filter_map(|it| Some((it, it.number(property)?)));
        let (applied, size) = resizes.next()?;
        let before = resizes.next().map(|(_, size)| size).or(configured);
        let is_fault = is_reduction(before, size);
        Some(Change { applied, is_fault })
    }

    /// The command that slowed a broker's requests.
    pub(super) fn slow_requests_command(self, broker: BrokerIndex) -> Cause {
        attribute_to(self.last_assignment(&Property::RequestTime(broker), Aspect::Whole))
    }

    /// The latest fault that is still in force on a link and accounts for its state.
    pub(super) fn link_command(self, one: Peer, two: Peer) -> Cause {
        let aspects: &[Aspect] = match self.simulation.link_state(one, two) {
            LinkState::Cut => &[Aspect::Cut],
            LinkState::Refusing => &[Aspect::Refusal],
            LinkState::Degraded | LinkState::Up => {
                &[Aspect::Delay, Aspect::Throughput, Aspect::Loss]
            }
        };
        let link = Property::Link(one, two);
        let changes = aspects
            .iter()
            .filter_map(|&it| self.last_assignment(&link, it));
        let faults = changes.filter(|it| it.is_fault);
        attribute_to(faults.max_by_key(|it| it.applied.at))
    }

    pub(super) fn deletion(self, topic: TopicIndex) -> Cause {
        let name = names::topic(self.config(), topic);
        self.caused_by(|it| matches!(it, Command::DeleteTopic(deleted, _) if deleted == name))
    }

    /// The command that stopped a producer's process.
    pub(super) fn process_stop_command(self, producer: ProducerIndex) -> Cause {
        let process = Property::Process(Peer::Producer(producer));
        attribute_to(self.last_assignment(&process, Aspect::Whole))
    }

    /// The first command that paused, ended or replaced a producer's process since a time.
    pub(super) fn process_change(self, producer: ProducerIndex, since: SimTime) -> Cause {
        let changes = self.insight.history.steps().filter(|it| since <= it.at);
        let mut changes = changes.filter(|it| match &it.step {
            Command::Producer(other, fault) => {
                *other == producer && *fault != ProducerFault::Resume
            }
            Command::SetClient {
                producer: other, ..
            } => *other == producer,
            Command::Deploy(deploy) => deploy.target.hosts().contains(&Peer::Producer(producer)),
            _ => false,
        });
        changes
            .next()
            .map_or(Cause::Unknown, |it| Cause::Command(it.clone()))
    }

    /// The deploy that changed this key of a producer's application, unless it is rolled back.
    pub(super) fn deployed(self, producer: ProducerIndex, key: &str) -> Cause {
        let host = Peer::Producer(producer);
        let mut changes =
            self.setting_changes(|owner, it| owner == PropertyOwner::Host(host) && it == key);
        let rollback = self.last_change(|it| it.rolls_back(host).then_some(false));
        let is_in_force =
            |it: &Change<'_>| rollback.is_none_or(|end| end.applied.at < it.applied.at);
        attribute_to(changes.next().filter(is_in_force))
    }

    /// The latest command that gave one of these producers or groups another rate than its own.
    pub(super) fn rate_change(self, is_affected: impl Fn(Peer) -> bool) -> Cause {
        let mut changes = self.setting_changes(|owner, key| {
            key == RATE && matches!(owner, PropertyOwner::Host(peer) if is_affected(peer))
        });
        attribute_to(changes.find(|it| it.is_fault))
    }

    /// The command or start time that added a producer to a run in progress.
    pub(super) fn arrival(self, producer: ProducerIndex) -> Cause {
        let is_match =
            |it: &Command| matches!(*it, Command::CloneProducer { clone, .. } if clone == producer);
        let config = &self.config().producers[producer.index()];
        self.caused_by(is_match).or_else(|| {
            if config.start == SimTime::ZERO || self.simulation.now() < config.start {
                return Cause::Unknown;
            }
            let name = names::producer(self.config(), producer);
            Cause::remark(Link::since(
                config.start,
                format!("producer `{name}` starts"),
            ))
        })
    }

    /// The commands that changed a producer's rate or client settings, the latest first.
    pub(super) fn load_changes(self, producer: ProducerIndex) -> impl Iterator<Item = Change<'a>> {
        let host = PropertyOwner::Host(Peer::Producer(producer));
        let changes = self.setting_changes(move |owner, _| owner == host);
        changes.filter(|it| {
            matches!(
                it.applied.step,
                Command::SetRate { .. } | Command::SetClient { .. }
            )
        })
    }

    /// The time of the latest event log entry that matches.
    pub(super) fn last(self, is_match: impl Fn(&Fact) -> bool) -> Option<SimTime> {
        let entries = self.insight.log().entries().rev();
        let mut matching = entries.filter(|entry| is_match(&entry.first.fact));
        matching.next().map(|entry| entry.first.at)
    }
}

#[cfg(test)]
mod tests {
    use super::is_reduction;

    #[test]
    fn only_a_smaller_size_is_a_fault() {
        for (before, size, is_fault) in [
            (None, u64::MAX, true),
            (Some(100), 99, true),
            (Some(100), 100, false),
            (Some(100), 101, false),
        ] {
            assert_eq!(is_reduction(before, size), is_fault, "{before:?} {size}");
        }
    }
}
