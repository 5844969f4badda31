//! Formats the simulated log lines of the controller, brokers and their coordinators.

use super::{PORT, Writer, ip, list};
use crate::command::tools::properties::CLIENT_IP;
use crate::insight::observation::names;
use crate::kafka::acl::{AclOperation, ResourceType};
use crate::kafka::hash::coordinator_partition;
use crate::logs::templates as t;
use crate::sim::fact::MemberLoss;
use crate::sim::fact::log_event::{
    BrokerEvent, ControllerEvent, Denial, GroupEvent, Isr, Process, Reason, Registration, Shrink,
    Transition,
};
use crate::sim::ids::{BrokerIndex, GroupIndex, PartitionIndex};

/// An idle controller appends a record this often.
const IDLE_RECORD_MS: u64 = 500;
pub(super) const CLOSED: &str = "the consumer is being closed";
pub(super) const POLL_TIMEOUT: &str = "consumer poll timeout has expired.";

impl Writer<'_> {
    pub(super) fn controller(&mut self, event: &ControllerEvent) {
        let offset = self.entry.at.as_millis() / IDLE_RECORD_MS;
        match *event {
            ControllerEvent::Elected { epoch } => self.write(t::ELECTED, &[&epoch, &(offset + 1)]),
            ControllerEvent::LostMajority { epoch, timeout_ms } => {
                let key = |it| format!("ReplicaKey(id={}, directoryId=<undefined>)", self.id(it));
                let voters = list(&self.config.controllers, key);
                self.write(t::NO_MAJORITY, &[&timeout_ms, &voters]);
                self.write(t::RENOUNCING, &[&epoch, &(epoch + 1), &offset]);
            }
            ControllerEvent::Performance(drawn) => self.performance(drawn),
            ControllerEvent::SessionExpired(broker) => {
                self.write(t::FENCING, &[&self.id(broker), &0]);
            }
            ControllerEvent::Registration(broker, change, count) => {
                let id = self.id(broker);
                match change {
                    Registration::Unfenced => self.write(t::UNFENCING, &[&id, &0]),
                    Registration::ShuttingDown => self.write(t::SHUTDOWN_GRANTED, &[&id]),
                    Registration::Fenced | Registration::AfterCrash => {}
                }
                match change {
                    _ if count == 0 => {}
                    Registration::Fenced => self.write(t::CHANGING_FENCED, &[&count]),
                    Registration::Unfenced => self.write(t::CHANGING_UNFENCED, &[&count]),
                    Registration::AfterCrash => self.write(t::CHANGING_CRASHED, &[&count]),
                    Registration::ShuttingDown => self.write(t::CHANGING_SHUTDOWN, &[&id, &count]),
                }
            }
            ControllerEvent::Unclean(partition, ref change) => {
                let ([old, new], version) = &**change;
                let elr = match &old.elr[..] {
                    [] => String::new(),
                    elr => format!("elr: [{}] -> [], ", self.ids(elr, ", ")),
                };
                let isrs = [old, new].map(|it| self.ids(&it.isr, ", "));
                let leaders = [old, new].map(|it| self.leader(it.leader));
                self.write(
                    t::UNCLEAN,
                    &[
                        &self.partition(partition),
                        &self.topic_id(partition.name().topic),
                        &isrs[0],
                        &isrs[1],
                        &leaders[0],
                        &leaders[1],
                        &old.epoch,
                        &new.epoch,
                        &elr,
                        &(version - 1),
                        version,
                    ],
                );
            }
        }
    }

    #[expect(clippy::too_many_lines, reason = "one exhaustive match")]
    pub(super) fn broker(&mut self, event: &BrokerEvent) {
        match *event {
            BrokerEvent::Silenced | BrokerEvent::Resumed => {}
            BrokerEvent::Starting { logs, is_clean } => {
                self.write(t::STARTING, &[]);
                self.write(
                    if is_clean {
                        t::SKIPPING_RECOVERY
                    } else {
                        t::RECOVERING
                    },
                    &[&logs],
                );
            }
            BrokerEvent::Started => {
                self.write(t::UNFENCED, &[]);
                self.write(t::STARTED, &[]);
            }
            BrokerEvent::ShuttingDown => {
                self.write(t::STOPPING, &[]);
                self.write(t::CONTROLLED_SHUTDOWN, &[]);
            }
            BrokerEvent::Stopped => self.write(t::STOPPED, &[]),
            BrokerEvent::HeartbeatFailed => self.write(t::NO_HEARTBEAT, &[]),
            BrokerEvent::DiskFull(partition) => {
                let name = partition.map(|it| self.partition(it));
                self.write(
                    t::NO_SPACE,
                    &[&name.as_deref().unwrap_or("__cluster_metadata-0")],
                );
            }
            BrokerEvent::Halted => {
                self.write(t::STOPPING_LOGS, &[]);
                self.write(t::HALTING, &[]);
            }
            BrokerEvent::StartFailed => self.write(t::START_FAILED, &[]),
            BrokerEvent::OutOfMemory => self.write(t::OUT_OF_MEMORY, &[]),
            BrokerEvent::NewEpoch(partition, ref it) => self.new_epoch(partition, it),
            BrokerEvent::Shrinking(partition, ref it) => self.shrinking(partition, it),
            BrokerEvent::IsrUpdated(partition, ref isr) => {
                let name = self.partition(partition);
                let ids = self.ids(&isr.members, ",");
                self.write(
                    t::ISR_UPDATED,
                    &[&name, &ids, &under_min(isr), &isr.version],
                );
            }
            BrokerEvent::NotEnoughReplicas(partition, ref isr) => {
                let name = self.partition(partition);
                let ids = self.ids(&isr.members, ", ");
                let size = isr.members.len();
                self.write(
                    t::NOT_ENOUGH_REPLICAS,
                    &[
                        &self.topic_id(partition.name().topic),
                        &name,
                        &size,
                        &isr.min,
                        &name,
                        &ids,
                    ],
                );
            }
            BrokerEvent::LeaderLost(leader) => {
                self.write(
                    t::LEADER_LOST,
                    &[&self.id(leader), &1, &1, &self.id(leader)],
                );
            }
            BrokerEvent::Truncated(partition, offset) => {
                self.write(t::TRUNCATING, &[&self.partition(partition), &offset]);
            }
            BrokerEvent::LogStart(partition, offset) => {
                self.write(t::LOG_START, &[&self.partition(partition), &offset]);
            }
            BrokerEvent::Initialized(ref id, (producer_id, epoch), partition) => {
                self.write(t::INITIALIZED, &[id, &producer_id, &epoch, &partition]);
            }
            BrokerEvent::RolledBack(ref id) => self.write(t::ROLLED_BACK, &[id]),
            BrokerEvent::AuthenticationFailed(ref reason) => {
                self.write(t::CLIENT_REJECTED, &[&CLIENT_IP, &self.channel(), reason]);
            }
            BrokerEvent::UnexpectedRequest(cause) => {
                self.write(
                    t::UNEXPECTED_REQUEST,
                    &[&CLIENT_IP, &self.channel(), &cause],
                );
            }
            BrokerEvent::Denied(ref denial) => self.denied(denial),
        }
    }

    /// The id of a client's connection.
    fn channel(&self) -> String {
        format!("{}:{PORT}-{CLIENT_IP}:49152-0-0", ip(self.me()))
    }

    fn me(&self) -> BrokerIndex {
        match self.entry.process {
            Process::Broker(broker) => broker,
            _ => BrokerIndex(0),
        }
    }

    fn leader(&self, leader: Option<BrokerIndex>) -> i64 {
        leader.map_or(-1, |it| self.id(it))
    }

    fn new_epoch(&mut self, partition: PartitionIndex, it: &Transition) {
        let name = self.partition(partition);
        let version = it.isr.version;
        let epoch = it.epoch;
        let end = it.end_offset;
        let watermark = it.high_watermark;
        let (previous, before) = match it.previous {
            Some((leader, epoch)) => (format!("Some({})", self.leader(leader)), epoch.into()),
            None => ("None".to_owned(), -1_i64),
        };
        if it.leader == Some(self.me()) {
            let isr = self.ids(&it.isr.members, ",");
            let under = under_min(&it.isr);
            self.write(
                t::LEADER,
                &[
                    &name,
                    &self.topic_id(partition.name().topic),
                    &epoch,
                    &end,
                    &version,
                    &watermark,
                    &isr,
                    &under,
                    &previous,
                    &before,
                ],
            );
        } else {
            let leader = self.leader(it.leader);
            self.write(
                t::FOLLOWER,
                &[
                    &name, &epoch, &end, &version, &watermark, &leader, &previous, &before,
                ],
            );
        }
    }

    fn shrinking(&mut self, partition: PartitionIndex, it: &Shrink) {
        let laggards = it.laggards.iter().map(|&(broker, end, caught_up)| {
            let id = self.id(broker);
            let millis = self.epoch_ms(caught_up);
            let end = end.map_or(-1, |it| it as i64);
            format!("(brokerId: {id}, endOffset: {end}, lastCaughtUpTimeMs: {millis})")
        });
        let laggards = laggards.collect::<Vec<_>>().join(" ");
        let name = self.partition(partition);
        let from = self.ids(&it.from, ",");
        let to = self.ids(&it.to, ",");
        self.write(
            t::SHRINKING,
            &[
                &name,
                &from,
                &to,
                &it.high_watermark,
                &it.end_offset,
                &laggards,
            ],
        );
    }

    fn denied(&mut self, denial: &Denial) {
        let (kind, name) = &denial.resource;
        let (kind, request) = match (kind, denial.operation) {
            (ResourceType::Topic, AclOperation::Write) => ("Topic", "Produce"),
            (ResourceType::Topic, AclOperation::Read) => ("Topic", "Fetch"),
            (ResourceType::Topic, _) => ("Topic", "Metadata"),
            (ResourceType::Group, AclOperation::Read) => ("Group", "JoinGroup"),
            (ResourceType::Group, _) => ("Group", "FindCoordinator"),
            (_, AclOperation::Write) => ("TransactionalId", "InitProducerId"),
            _ => ("TransactionalId", "FindCoordinator"),
        };
        let mut arguments: Vec<&dyn std::fmt::Display> = vec![
            &denial.principal,
            &denial.operation,
            &CLIENT_IP,
            &kind,
            name,
            &request,
        ];
        let Some(acl) = &denial.rule else {
            return self.write(t::DENIED, &arguments);
        };
        let pattern = &acl.pattern;
        arguments.extend_from_slice(&[&pattern.resource, &pattern.name, &pattern.kind]);
        arguments.extend_from_slice(&[&acl.principal, &acl.operation]);
        self.write(t::DENIED_BY_ACL, &arguments);
    }

    pub(super) fn group(&mut self, group: GroupIndex, event: &GroupEvent) {
        const UNKNOWN: &str = "not provided";
        let name = names::group(self.config, group);
        let partitions = self.config.brokers[0]
            .settings
            .groups
            .offsets_num_partitions;
        let at = coordinator_partition(name, partitions);
        match *event {
            GroupEvent::Rebalancing(member, reason, generation) => {
                let id = self.member(member);
                let instance = self.simulation.instance_id(member.0);
                let rejoin = format!("need to re-join with the given member-id: {id}");
                let (template, more): (_, &[&str]) = match (reason, instance) {
                    (Reason::Added, Some(instance)) => (t::MEMBER_ADDED, &[instance, UNKNOWN]),
                    (Reason::Added, None) => (t::MEMBER_ADDED, &["null", &rejoin]),
                    (Reason::LeaderRejoined, _) => (t::LEADER_REJOINED, &[UNKNOWN]),
                    (Reason::Updated, _) => (t::MEMBER_UPDATED, &[UNKNOWN]),
                    (Reason::Left(MemberLoss::Left | MemberLoss::PollInterval), _) => {
                        (t::AFTER_LEAVING, &[])
                    }
                    (Reason::Left(_), _) => (t::AFTER_EXPIRY, &[]),
                };
                let mut arguments: Vec<&dyn std::fmt::Display> = vec![&at, &name, &generation, &id];
                arguments.extend(more.iter().map(|it| it as &dyn std::fmt::Display));
                self.write(template, &arguments);
            }
            GroupEvent::Left(member, why) => {
                let id = self.member(member);
                match why {
                    MemberLoss::Left => self.write(t::MEMBER_LEFT, &[&at, &name, &id, &CLOSED]),
                    MemberLoss::PollInterval => {
                        self.write(t::MEMBER_LEFT, &[&at, &name, &id, &POLL_TIMEOUT]);
                    }
                    _ => self.write(t::MEMBER_FAILED, &[&at, &id, &name]),
                }
            }
            GroupEvent::Late(ref members) => {
                self.write(
                    t::MEMBERS_LATE,
                    &[&at, &name, &list(members, |it| self.member(it))],
                );
            }
            GroupEvent::Generation { number, members: 0 } => {
                self.write(t::GROUP_EMPTY, &[&at, &name, &number]);
            }
            GroupEvent::Generation { number, members } => {
                self.write(t::STABILIZED, &[&at, &name, &number, &members]);
            }
            GroupEvent::StaticRejoin => self.write(t::STATIC_REJOIN, &[&at]),
        }
    }
}

fn under_min(isr: &Isr) -> &'static str {
    if isr.members.len() < isr.min {
        "(under-min-isr)"
    } else {
        ""
    }
}
