//! Root-cause analysis of consumer lag, open or hanging transactions, and transaction coordinators.

use super::actions::attribute_to;
use super::{Cause, Context, Effect, Link, Mechanism};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::obstacle;
use crate::insight::measurement::skew::load::SUSTAINED_FACTOR;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names::{self, transactional_id};
use crate::sim::command::property::joins;
use crate::sim::command::{Command, LinkFault};
use crate::sim::config::{Peer, TransactionEnd};
use crate::sim::fact::SkippedMarker;
use crate::sim::ids::{GroupIndex, PartitionIndex, ProducerIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::{
    GroupState, GroupView, LoopState, MemberStage, PartitionView, ProcessState, TransactionView,
};
use crate::text::number;

/// The lag, in records, from which a group's lag is explained.
const LAG_MIN: u64 = 100;

impl<'a> Context<'a> {
    pub(super) fn of_transactions(self) -> Vec<Effect> {
        let producers = self.insight.producers().iter();
        let mut effects: Vec<Effect> = producers
            .filter(|view| transactional_id(self.config(), view.index).is_some())
            .flat_map(|view| self.of_producer(view.index))
            .collect();
        let is_rebalancing = |it| {
            !matches!(
                self.simulation.group(it).state,
                GroupState::Stable | GroupState::Empty
            )
        };
        let groups = self.config().group_indices();
        let stuck = groups.filter(|&it| self.stuck_at(it).is_some() || is_rebalancing(it));
        effects.extend(stuck.map(Effect::GroupBehind));
        effects.extend(self.of_warned_groups());
        if self.simulation.hanging_transactions() > 0 {
            let partitions = self.insight.partitions().iter();
            let open = partitions.filter(|it| it.last_stable_offset < it.high_watermark);
            let oldest =
                open.min_by_key(|it| self.simulation.opened_at(it.index, it.last_stable_offset));
            effects.extend(oldest.map(|it| Effect::OpenTransaction(it.index)));
        }
        effects
    }

    /// Only groups with an active warning or a failing member, since there is always some lag
    /// between two commits.
    pub(super) fn of_warned_groups(self) -> Vec<Effect> {
        let mut effects = self.of_warnings(|subject| matches!(subject, Subject::Group(_)));
        let failing = self.insight.groups().iter().filter(|view| {
            self.absent_member(view).is_some() || self.poll_timeout(view.index).is_some()
        });
        effects.extend(failing.map(|view| Effect::GroupBehind(view.index)));
        effects
    }

    /// The partition whose last stable offset has blocked a `read_committed` group longest.
    fn stuck_at(self, group: GroupIndex) -> Option<PartitionIndex> {
        let is_committed = self.config().reads_committed(group);
        let view = self.insight.groups().get(group.index())?;
        let stuck = view.partitions.iter().filter_map(|read| {
            let log = self.simulation.partition_state(read.partition);
            let has_all = read.position.is_some_and(|at| at >= log.last_stable_offset);
            let is_stuck = has_all && log.last_stable_offset < log.high_watermark;
            let since = || self.simulation.opened_at(log.index, log.last_stable_offset);
            (is_committed && is_stuck).then(|| (since(), read.partition))
        });
        stuck.min_by_key(|(since, _)| *since).map(|(_, it)| it)
    }

    pub(super) fn group_behind(self, group: GroupIndex) -> (Link, Cause) {
        let name = names::group(self.config(), group);
        let Some(view) = self.insight.groups().get(group.index()) else {
            return (
                Link::now(format!("group `{name}` has no lag data")),
                Cause::Unknown,
            );
        };
        let lag = self
            .insight
            .accounts(self.simulation)
            .lag(view)
            .unwrap_or(0);
        let text = format!("group `{name}` has a lag of {}", count(lag, "record"));
        (Link::now(text), self.lag_cause(view, lag))
    }

    fn lag_cause(self, view: &GroupView, lag: u64) -> Cause {
        let group = view.index;
        if let Some(partition) = self.stuck_at(group) {
            return Cause::Effect(Effect::OpenTransaction(partition));
        }
        let mut read = view.partitions.iter();
        let mut members = self
            .insight
            .consumers()
            .iter()
            .filter(|it| it.group == group);
        let paused = members.find(|it| it.state == ProcessState::Paused && !it.assigned.is_empty());
        if let Some(effect) = self.blocked_source(group) {
            Cause::Effect(effect)
        } else if let Some(cause) = self.missing_coordinator(view) {
            cause
        } else if let Some(member) = paused {
            let text = format!(
                "consumer `{}` is paused",
                names::consumer(self.config(), member.index)
            );
            Cause::Via(
                Mechanism::AbsentMember,
                Link::now(text),
                Box::new(self.member_change(group)),
            )
        } else if let Some(link) = self.poll_timeout(group) {
            let text = "processing the max.poll.records of one poll() exceeds the poll interval";
            let root = || Cause::Root(Link::now(text.to_owned()));
            let paused = || self.pause_of(group);
            let slowed = self.rate_change(|peer| peer == Peer::Group(group));
            Cause::Via(
                Mechanism::Condition(WarningKind::PollIntervalExceeded, Subject::Group(group)),
                link,
                Box::new(slowed.or_else(paused).or_else(root)),
            )
        } else if let Some(cause) = self.narrow_link(view) {
            cause
        } else if let Some(link) = self.absent_member(view) {
            Cause::Via(
                Mechanism::AbsentMember,
                link,
                Box::new(self.member_change(group)),
            )
        } else if view.state != GroupState::Stable {
            self.rebalance_wait(view)
        } else if let Some(unavailable) = read.find_map(|it| self.leader_unavailable(it.partition))
        {
            Cause::Effect(unavailable)
        } else if let Some(cause) = self.cut_link(group) {
            cause
        } else if let Some(cause) = self.unnoticed_partitions(view) {
            cause
        } else if let Some(partition) = self.lagging_hot_partition(view, lag) {
            Cause::Effect(Effect::Skewed(partition))
        } else if lag >= LAG_MIN {
            self.small_fetches(group)
                .unwrap_or(Cause::Effect(Effect::SlowConsumers(group)))
        } else {
            Cause::Unknown
        }
    }

    /// The offline partition of `__consumer_offsets` that leaves a group without a coordinator.
    fn missing_coordinator(self, view: &GroupView) -> Option<Cause> {
        if view.coordinator.is_some() {
            return None;
        }
        let partition = self.simulation.offsets_partition_of(view.index)?;
        let PartitionView {
            number, replicas, ..
        } = partition;
        let text = format!(
            "the group has no coordinator: __consumer_offsets-{number} has {} and is offline",
            count(replicas.len() as u64, "replica")
        );
        Some(Cause::Via(
            Mechanism::Condition(WarningKind::PartitionsOffline, Subject::Group(view.index)),
            Link::now(text),
            Box::new(Cause::Effect(Effect::Unavailable(*replicas.first()?))),
        ))
    }

    /// The hot partition that explains a group's lag.
    fn lagging_hot_partition(self, view: &GroupView, lag: u64) -> Option<PartitionIndex> {
        let worst = view.partitions.iter().max_by_key(|it| it.lag())?;
        let hot = self.hot_partitions(worst.partition.name().topic);
        let is_hot = hot.contains(&worst.partition);
        // Milder skew explains the lag if it leaves other members with nothing to read.
        let is_idle = |member| {
            view.partitions
                .iter()
                .filter(|it| it.owner == member)
                .all(|it| it.unread().unwrap_or(0) < LAG_MIN)
        };
        let is_uneven = SUSTAINED_FACTOR < self.load_factor(worst.partition)
            && view.partitions.iter().any(|it| is_idle(it.owner));
        (lag >= LAG_MIN && (is_uneven || (is_hot && worst.lag()? > lag / 2)))
            .then_some(worst.partition)
    }

    pub(super) fn leader_unavailable(self, partition: PartitionIndex) -> Option<Effect> {
        let Some(leader) = self.simulation.partition_state(partition).leader else {
            return Some(Effect::Leaderless(partition));
        };
        self.is_unavailable(leader)
            .then_some(Effect::Unavailable(leader))
    }

    /// The link that carries less than is written to the partitions that a member reads over it.
    fn narrow_link(self, view: &GroupView) -> Option<Cause> {
        let worst = view.partitions.iter().max_by_key(|it| it.lag())?;
        let leader = self.simulation.partition_state(worst.partition).leader?;
        let [group, broker] = [Peer::Group(view.index), Peer::Broker(leader)];
        let bandwidth = self.simulation.link_bandwidth(group, broker)?;

        let owned = view.partitions.iter().filter(|it| it.owner == worst.owner);
        let logs = owned.map(|it| self.simulation.partition_state(it.partition));
        let bytes: u64 = logs
            .filter(|it| it.leader == Some(leader))
            .map(|it| it.bytes_in)
            .sum();
        let load = (bytes as f64 / self.simulation.now().as_seconds()) as u64;
        (bandwidth < load).then(|| {
            let name = names::broker(self.config(), leader);
            let [load, bandwidth] = [load, bandwidth].map(number::bytes);
            let text = format!(
                "the group's link to broker {name} carries {bandwidth}/s, but {load}/s are written"
            );
            Cause::Via(
                Mechanism::LinkSaturated,
                Link::now(text),
                Box::new(self.link_command(group, broker)),
            )
        })
    }

    /// The fetch size of a lagging group whose members all wait in `poll()`.
    fn small_fetches(self, group: GroupIndex) -> Option<Cause> {
        let member = &self.config().consumers[self.simulation.members_of(group).next()?.index()];
        let mut views = self
            .insight
            .consumers()
            .iter()
            .filter(|it| it.group == group);
        let is_waiting = self.simulation.sources_of(group).next().is_none()
            && views
                .all(|it| it.application == LoopState::Polling && it.stage == MemberStage::Stable);
        let text = format!(
            "the consumers wait for their fetches (max.partition.fetch.bytes={})",
            member.settings.fetch.max_partition_bytes
        );
        let mut links = self
            .config()
            .broker_indices()
            .map(|it| self.link_command(Peer::Group(group), Peer::Broker(it)));
        is_waiting.then(|| {
            let fault = links.find(|it| matches!(it, Cause::Command(_)));
            Cause::Via(
                Mechanism::SmallFetches,
                Link::now(text),
                Box::new(fault.unwrap_or(Cause::Unknown)),
            )
        })
    }

    pub(super) fn slow_consumers(self, group: GroupIndex) -> (Link, Cause) {
        let name = names::group(self.config(), group);
        let text = format!("the consumers of `{name}` process fewer records than are produced");
        let partitions = self.simulation.group(group).partitions;
        let cause = self.rate_change(|peer| match peer {
            Peer::Producer(producer) => partitions
                .iter()
                .any(|it| self.writes_to(producer, it.partition.name().topic)),
            _ => peer == Peer::Group(group),
        });
        let brief = format!("`{name}` processes fewer records than are produced");
        (Link::now(text).briefly(brief), cause)
    }

    pub(super) fn open_transaction(self, partition: PartitionIndex) -> (Link, Cause) {
        let view = self.simulation.partition_state(partition);
        let name = names::partition(self.config(), partition);
        let states = self.simulation.partition_log(partition).transactions();
        let first = states.and_then(|it| it.first_records_from(view.last_stable_offset));

        let held = format!(
            "read_committed consumers are blocked at offset {} of {name}",
            view.last_stable_offset
        );
        let Some((_, (producer_id, epoch))) = first else {
            return (Link::now(held), Cause::Unknown);
        };
        let ids = self.simulation.transactions();
        let is_open = |id: &&TransactionView| {
            id.producer.0 == producer_id
                && !id.state.is_settled()
                && id.partitions.contains(&partition)
        };
        let Some(id) = ids.iter().find(is_open) else {
            let text = format!(
                "{held}: no coordinator tracks the open transaction of producer id \
                 {producer_id}, epoch {epoch}"
            );
            let mut skips = self.harmful_skips();
            if skips.any(|it| it.partition == partition && it.producer_id == producer_id) {
                return (
                    Link::now(text),
                    Cause::Effect(Effect::MarkerSkipped(partition)),
                );
            }
            // A coordinator that is down lists none of its transactions.
            let unavailable = self
                .config()
                .broker_indices()
                .find(|&it| self.is_unavailable(it));
            let unavailable = unavailable.filter(|_| self.simulation.hanging_transactions() == 0);
            let cause = unavailable.map_or(Effect::Hanging(partition), Effect::Unavailable);
            let brief = format!("read_committed consumers of {name} are blocked");
            return (Link::now(text).briefly(brief), Cause::Effect(cause));
        };
        let shown = names::shown(&id.transactional_id);
        let text = format!(
            "{held}: transaction `{shown}` is in state {}",
            id.state.name()
        );
        let link = Link::new(id.started, text);
        let brief = format!("read_committed consumers wait for transaction `{shown}`");
        (link.briefly(brief), self.owner_of(id))
    }

    /// A hanging transaction, and the delay that let its batch arrive after its marker.
    pub(super) fn hanging(self, partition: PartitionIndex) -> (Link, Cause) {
        let view = self.simulation.partition_state(partition);
        let appended = self
            .simulation
            .opened_at(partition, view.last_stable_offset);
        let is_writer = |&producer: &ProducerIndex| {
            transactional_id(self.config(), producer).is_some()
                && self.writes_to(producer, view.topic)
        };
        let delay = self.last_change(|it| {
            let named = match it.step {
                Command::DelayRequest(delay) => (delay.from, delay.to),
                Command::Link(a, b, LinkFault::Delay(_)) => (a, b),
                _ => return None,
            };
            let leader = Peer::Broker(view.leader?);
            let mut writers = self.config().producer_indices().filter(is_writer);
            (it.at < appended && writers.any(|it| joins(named, (Peer::Producer(it), leader))))
                .then_some(true)
        });
        let text = "the transaction is hanging; abort it with kafka-transactions.sh";
        let brief = format!(
            "a transaction hangs on {}",
            names::partition(self.config(), partition)
        );
        (
            Link::now(text.to_owned()).briefly(brief),
            attribute_to(delay),
        )
    }

    /// Skipped markers whose records do not have the outcome that was decided.
    pub(super) fn harmful_skips(self) -> impl Iterator<Item = &'a SkippedMarker> {
        let all = self.simulation.skipped_markers();
        all.filter_map(|(skipped, outcome)| skipped.is_harmful(outcome).then_some(skipped))
    }

    pub(super) fn marker_skipped(self, partition: PartitionIndex) -> (Link, Cause) {
        let root = "from 4.3, Kafka treats a partition without a leader as deleted when it sends \
                    markers; kafka-transactions.sh can abort a transaction that is left open";
        let root = Link::now(root.to_owned());
        match self
            .harmful_skips()
            .filter(|it| it.partition == partition)
            .last()
        {
            Some(it) => (
                Link::since(it.at, it.text(self.config())),
                Cause::Root(root),
            ),
            None => (root, Cause::Unknown),
        }
    }

    /// The cause that keeps the owner of an open transaction from ending it.
    fn owner_of(self, id: &TransactionView) -> Cause {
        let clients = self.simulation.transactional_clients();
        let mut owners = clients.iter().filter(|client| {
            client.transactional_id == id.transactional_id
                && client.owns.is_some_and(|(of, _)| of == id.producer.0)
        });
        if let Some(owner) = owners.next_back() {
            let view = self.simulation.producer(owner.producer);
            if view.state != ProcessState::Running {
                return Cause::Effect(Effect::ProcessStopped(owner.producer));
            }
            if let Some(&effect) = self.of_producer(owner.producer).first() {
                return Cause::Effect(effect);
            }
            let mut loads = self.config().producers[owner.producer.index()].loads.iter();
            if let Some(TransactionEnd::Every(span)) =
                loads.find_map(|it| Some(it.transaction.as_ref()?.ends))
                && span.as_millis() < id.timeout_ms
                && id
                    .started
                    .is_some_and(|it| self.simulation.now() <= it + span)
            {
                let text = format!("the producer commits only every {}", number::span(span));
                return Cause::Root(Link::now(text));
            }
        }
        let Some(started) = id.started else {
            return Cause::Unknown;
        };
        let due = started + SimSpan::from_millis(id.timeout_ms);
        let text = format!(
            "its producer has not committed or aborted; it times out at {:.1} s \
             (transaction.timeout.ms)",
            due.as_seconds()
        );
        let shown = names::shown(&id.transactional_id);
        let brief = format!("the producer keeps transaction `{shown}` open");
        Cause::Root(Link::now(text).briefly(brief))
    }

    fn missing_state_log(self) -> Option<Cause> {
        let brokers = &self.config().brokers;
        let factor = brokers
            .first()?
            .settings
            .transactions
            .state_log_replication_factor;
        (brokers.len() < factor.into()).then(|| {
            let text = format!(
                "__transaction_state cannot be created: it needs {factor} replicas, and the \
                 cluster has {}",
                count(brokers.len() as u64, "broker")
            );
            Cause::setting(Mechanism::NoStateLog, text)
        })
    }

    pub(super) fn coordinator(self, producer: ProducerIndex) -> (Link, Cause) {
        let id = transactional_id(self.config(), producer).unwrap_or("");
        let shown = names::shown(id);
        let ids = self.simulation.transactions();
        let known = ids.iter().find(|view| &*view.transactional_id == id);
        let obstacle = self.producer_condition(producer).or_else(|| {
            Some(self.obstacle_cause(
                producer,
                &obstacle::of_coordinator(producer, self.simulation)?,
            ))
        });
        let Some((view, coordinator)) = known.and_then(|id| Some((id, id.coordinator?))) else {
            let text = format!("the coordinator of `{shown}` is unavailable");
            let cause = self
                .missing_state_log()
                .or(obstacle)
                .unwrap_or_else(|| self.held_request(producer, None))
                .or_else(|| {
                    self.obstacle_cause(producer, &obstacle::of_metadata(producer, self.simulation))
                });
            return (Link::now(text), cause.or_else(|| self.aftermath(producer)));
        };
        let broker = names::broker(self.config(), coordinator);
        let text = format!(
            "the coordinator of `{shown}`, broker {broker}, reports state {}",
            view.state.name()
        );
        let brief = match (&obstacle, view.state.prepared()) {
            (Some(_), _) => format!("`{shown}` waits for its coordinator, broker {broker}"),
            (None, Some(_)) => format!("transaction `{shown}` waits for its markers"),
            (None, None) => format!("transaction `{shown}` is not finished"),
        };
        let cause = obstacle.unwrap_or(match view.state.prepared() {
            Some(_) => self.aftermath(producer),
            None => Cause::Effect(Effect::Unfinished(producer)),
        });
        (Link::since(view.updated, text).briefly(brief), cause)
    }
}
