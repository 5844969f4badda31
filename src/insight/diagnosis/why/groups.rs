//! Root-cause analysis of a consumer group's repeated rebalances and failing members, and of lag or
//! duplicates in a consume-transform-produce (`source`) load.

use super::actions::attribute_to;
use super::{Cause, Context, Effect, Link, Mechanism};
use crate::insight::diagnosis::warning::{Subject, WarningKind, rebalances};
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::sim::command::{Command, ConsumerFault, ProducerFault};
use crate::sim::config::{ConsumerConfig, Peer};
use crate::sim::fact::{Fact, LinkState};
use crate::sim::ids::GroupIndex;
use crate::sim::simulation::source::{Interruption, InterruptionKind};
use crate::sim::view::{GroupState, GroupView, LoopState, ProcessState};

impl Context<'_> {
    pub(super) fn rebalances(self, group: GroupIndex) -> (Link, Cause) {
        let name = names::group(self.config(), group);
        let generation = self.simulation.group(group).generation;
        let link = Link::new(
            self.last(|it| matches!(it, Fact::GroupStable { group: of, .. } if *of == group)),
            format!("group `{name}` keeps rebalancing, and is in generation {generation}"),
        );
        (link, Cause::Effect(Effect::Restarts(group)))
    }

    pub(super) fn restarts(self, group: GroupIndex) -> (Link, Cause) {
        let stops = |fault| !matches!(fault, ConsumerFault::Pause | ConsumerFault::Resume);
        let cause = self.caused_by(|command| match *command {
            Command::Consumer(consumer, fault) => {
                self.config().consumers[consumer.index()].group == group && stops(fault)
            }
            Command::Group(other, fault) => other == group && stops(fault),
            Command::Producer(producer, ProducerFault::Crash | ProducerFault::Restart) => {
                let mut sources = self.simulation.sources_of(group);
                sources.any(|it| it.producer == producer)
            }
            _ => false,
        });
        (Link::now(rebalances::reason(self.simulation, group)), cause)
    }

    /// What a rebalance that is in progress waits for.
    pub(super) fn rebalance_wait(self, view: &GroupView) -> Cause {
        let group = view.index;
        let name = names::group(self.config(), group);
        let at =
            self.last(|it| matches!(it, Fact::GroupRebalancing { group: of, .. } if *of == group));
        let is_processing = self.insight.consumers().iter().any(|member| {
            member.group == group
                && member.state == ProcessState::Running
                && matches!(member.application, LoopState::Processing { .. })
        });

        if is_processing && view.state == GroupState::PreparingRebalance {
            let text =
                format!("a rebalance of `{name}` waits for a member to process its last poll()");
            let slowed = self.rate_change(|peer| peer == Peer::Group(group));
            let cause = slowed.or_else(|| self.member_change(group));
            return Cause::Via(Mechanism::LongPoll, Link::new(at, text), Box::new(cause));
        }

        let text = format!(
            "group `{name}` is in state {}: consumption is paused",
            view.state.name()
        );
        // Its last member can have left long after the last rebalance.
        let link = if view.state == GroupState::Empty {
            Link::now(text).briefly(format!("`{name}` has no members"))
        } else {
            Link::new(at, text).briefly(format!("a rebalance of `{name}` pauses consumption"))
        };
        Cause::Via(
            Mechanism::Condition(WarningKind::RebalanceStalls, Subject::Group(group)),
            link,
            Box::new(self.member_change(group)),
        )
    }

    /// Partitions with records that a stable group has assigned to no member, because they were
    /// added after its last metadata refresh.
    pub(super) fn unnoticed_partitions(self, view: &GroupView) -> Option<Cause> {
        let config = self.config();
        let unassigned = view.partitions.iter().filter(|it| {
            let name = it.partition.name();
            it.owner.is_none()
                && it.high_watermark > 0
                && config.has_grown(name.topic, name.number + 1)
        });
        let topic = unassigned.clone().next()?.partition.name().topic;
        let member = self.simulation.members_of(view.index).next()?;

        let text = format!(
            "the consumers have not noticed {} of `{}` (metadata.max.age.ms={})",
            count(unassigned.count() as u64, "new partition"),
            names::topic(config, topic),
            config.consumers[member.index()]
                .settings
                .metadata_max_age_ms
        );
        let growth = self.caused_by(|it| it.growth().is_some_and(|(grown, _)| grown == topic));
        Some(Cause::Via(
            Mechanism::StaleMetadata,
            Link::now(text),
            Box::new(growth),
        ))
    }

    /// A link to a broker that carries none of a group's fetches, or has yet to resend them.
    pub(super) fn cut_link(self, group: GroupIndex) -> Option<Cause> {
        let group = Peer::Group(group);
        let mut brokers = self.config().broker_indices().map(Peer::Broker);
        brokers.find_map(|broker| match self.simulation.link_state(group, broker) {
            LinkState::Cut | LinkState::Refusing => {
                Some(Cause::Effect(Effect::LinkBroken(group, broker)))
            }
            LinkState::Up if self.simulation.awaits_retransmission(group, broker) => {
                let text =
                    "the group's fetches wait until TCP resends them after the cut".to_owned();
                let cut = self.last_cut(group, broker);
                Some(Cause::Via(
                    Mechanism::Reason,
                    Link::now(text),
                    Box::new(cut),
                ))
            }
            _ => None,
        })
    }

    /// The latest command that paused, ended or started a member of a group.
    pub(super) fn member_change(self, group: GroupIndex) -> Cause {
        self.caused_by(|command| match *command {
            Command::Consumer(consumer, _) => {
                self.config().consumers[consumer.index()].group == group
            }
            Command::Group(other, _) => other == group,
            Command::Producer(producer, _) => self
                .simulation
                .sources_of(group)
                .any(|it| it.producer == producer),
            _ => false,
        })
    }

    /// The command that paused a member of a group whose polls otherwise fit their interval.
    pub(super) fn pause_of(self, group: GroupIndex) -> Cause {
        let consumers = &self.config().consumers;
        let is_slow = |it: &ConsumerConfig| {
            it.micro_records_per_second.is_some_and(|rate| {
                it.settings.max_poll_interval_ms as f64 * (rate as f64 / 1e9)
                    < it.settings.max_poll_records.into()
            })
        };
        if consumers.iter().any(|it| it.group == group && is_slow(it)) {
            return Cause::Unknown;
        }
        self.caused_by(|command| match *command {
            Command::Consumer(it, ConsumerFault::Pause) => consumers[it.index()].group == group,
            Command::Group(it, ConsumerFault::Pause) => it == group,
            _ => false,
        })
    }

    /// A running member that has recently left its group for exceeding `max.poll.interval.ms`.
    pub(super) fn poll_timeout(self, group: GroupIndex) -> Option<Link> {
        let timeout = self
            .insight
            .evidence
            .poll_timeouts
            .recent(group, self.simulation)?;
        Some(Link::new(timeout.at, timeout.message.text))
    }

    /// A member whose process is gone, and whose partitions wait for its session to expire.
    pub(super) fn absent_member(self, group: &GroupView) -> Option<Link> {
        let is_unread = group.partitions.iter().any(|it| it.owner.is_none());
        if group.state != GroupState::Stable || !is_unread {
            return None;
        }
        let members = self.simulation.group_members(group.index);
        let absent = members.iter().find(|member| {
            let view = self.insight.consumers().get(member.consumer.index());
            !member.assigned.is_empty()
                && view.is_some_and(|it| {
                    matches!(it.state, ProcessState::Exited | ProcessState::Closed)
                })
        })?;
        let settings = &self.config().consumers[absent.consumer.index()].settings;
        Some(Link::now(format!(
            "consumer `{}` has exited, but keeps its partitions for session.timeout.ms ({} ms)",
            names::consumer(self.config(), absent.consumer),
            settings.session_timeout_ms,
        )))
    }

    /// The effect that blocks a producer that `group` feeds, and therefore the group's `poll()`.
    pub(super) fn blocked_source(self, group: GroupIndex) -> Option<Effect> {
        let mut sources = self.simulation.sources_of(group);
        sources.find_map(|it| self.of_producer(it.producer).first().copied())
    }

    pub(super) fn source_duplicates(self, group: GroupIndex) -> (Link, Cause) {
        let totals = self.simulation.source_totals(group);
        let link = Link::new(
            totals.and_then(|it| it.last_duplicate),
            format!(
                "group `{}` sent {} again",
                names::group(self.config(), group),
                count(totals.map_or(0, |it| it.duplicates), "source record"),
            ),
        );
        (link, Cause::Effect(Effect::SourceRewound(group)))
    }

    pub(super) fn source_rewound(self, group: GroupIndex) -> (Link, Cause) {
        let totals = self.simulation.source_totals(group);
        let interruption = totals.and_then(|it| it.duplicate_cause);
        let reset = self.caused_by(|command| match command {
            Command::ResetOffsets(reset) => reset.group == group,
            Command::DeleteOffsets { group: other, .. } | Command::DeleteGroup(other) => {
                *other == group
            }
            _ => false,
        });
        if matches!(&reset, Cause::Command(by) if Some(by.at) >= interruption.map(|it| it.at)) {
            return (Link::now("the committed offsets moved back".into()), reset);
        }
        let Some(interruption) = interruption else {
            let text = "partitions moved before their offsets were committed";
            return (Link::now(text.into()), Cause::Unknown);
        };
        let producer = interruption.producer;
        let (what, cause) = match interruption.kind {
            InterruptionKind::Exit => ("exited", self.stopped_at(interruption)),
            InterruptionKind::Pause => ("paused", self.stopped_at(interruption)),
            InterruptionKind::FailedSend => {
                let effect = self.of_producer(producer).first().copied();
                (
                    "had a failed send",
                    effect.map_or(Cause::Unknown, Cause::Effect),
                )
            }
        };
        let name = names::producer(self.config(), producer);
        let text =
            format!("`{name}` {what} after sending records whose offsets were not committed");
        (Link::since(interruption.at, text), cause)
    }

    /// The last command that stopped the producer before the interruption.
    fn stopped_at(self, interruption: Interruption) -> Cause {
        attribute_to(self.last_change(|it| match it.step {
            Command::Producer(producer, fault) => {
                let stops = producer == interruption.producer && fault != ProducerFault::Resume;
                (stops && it.at <= interruption.at).then_some(true)
            }
            _ => None,
        }))
    }
}
