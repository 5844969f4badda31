//! The handover list of a rehearsal's debrief: unfinished reassignments, stopped or hung processes,
//! expired credentials, changed settings and firing alerts that are left for the next shift.

use crate::compact::SortedMap;
use crate::kafka::acl::Acl;
use crate::kafka::config::broker::dynamic::THROTTLES;
use crate::kafka::quota::{QuotaEntity, QuotaName};
use crate::rehearsal::Rehearsal;
use crate::session::Session;
use crate::sim::command::Command;
use crate::sim::command::deploy::{Deploy, Target};
use crate::sim::command::operation::{Operation, Step};
use crate::sim::config::Rate;
use crate::sim::config::environment::ClientIndex;
use crate::sim::fact::BrokerState;
use crate::sim::ids::GroupIndex;
use crate::sim::view::ProcessState;
use crate::text::strings::abridged;

/// A setting's name, prefixed with its resource, and its value if it is set.
type Setting = (String, Option<String>);

impl Session {
    /// One sentence for each thing that is unfinished, changed or stopped.
    pub(in crate::session) fn left_behind(&self) -> Vec<String> {
        let simulation = &self.simulation;
        let names = &self.names;
        let moving = simulation.moving_partitions().into_iter();
        let moving = moving.map(|it| simulation.partition_name(it));
        let mut left: Vec<_> = moving
            .map(|it| format!("the reassignment of {it} is unfinished"))
            .collect();
        let mut throttled = Vec::new();
        for broker in simulation.config().broker_indices() {
            let configs = simulation.broker_configs(Some(broker));
            if THROTTLES.iter().any(|it| configs.contains_key(it.name)) {
                throttled.push(names.broker_name(broker));
            }
            if simulation.is_stopping_or_down(broker) {
                left.push(format!("broker {} is down", names.broker_name(broker)));
            } else if simulation.broker(broker).state == BrokerState::Paused {
                left.push(format!("broker {} hangs", names.broker_name(broker)));
            }
        }
        if !throttled.is_empty() {
            left.push(format!(
                "replication is throttled on broker {}",
                throttled.join(", ")
            ));
        }
        for producer in self.spec.scenario.config.producer_indices() {
            let state = match simulation.producer(producer).state {
                ProcessState::Exited => "is stopped",
                ProcessState::Paused => "hangs",
                _ => continue,
            };
            left.push(format!(
                "producer {} {state}",
                names.producer_name(producer)
            ));
        }
        for group in (0..self.spec.scenario.config.groups.len() as u16).map(GroupIndex) {
            if simulation.members_of(group).next().is_some() && self.running_members(group) == 0 {
                left.push(format!("group {} is stopped", names.group_name(group)));
            }
        }
        let expired = Vec::from_iter(simulation.expired_principals());
        if !expired.is_empty() {
            let expired = abridged(&expired);
            left.push(format!("the credentials of {expired} have expired"));
        }
        left.extend(self.changed_settings());
        let pages = self.rehearsal.iter().flat_map(Rehearsal::pages);
        let firing = pages.filter(|it| it.resolved.is_none());
        left.extend(
            firing.map(|it| format!("alert {} is firing", self.playbook().alerts[it.alert].name)),
        );
        left.extend(
            self.in_progress()
                .map(|it| format!("`{}` is in progress", it.quoted())),
        );
        left
    }

    fn running_members(&self, group: GroupIndex) -> usize {
        let states = self
            .simulation
            .members_of(group)
            .map(|it| self.simulation.consumer(it).state);
        states.filter(|it| *it != ProcessState::Exited).count()
    }

    /// The settings that differ from their values before the operator's first change.
    fn changed_settings(&self) -> Vec<String> {
        let mut seen = Vec::new();
        let mut changed = Vec::new();
        for entry in self.command_log().until(self.now()) {
            let current = entry.operation.iter().flat_map(|it| self.settings(it));
            let current: SortedMap<_, _> = current.collect();
            let mut solution = self.playbook().solution.meanings.iter();
            let is_fix = solution.any(|fix| entry.meanings.iter().any(|it| fix.is_met_by(it)));
            for (name, before) in &entry.replaced {
                let value = current.get(name).cloned().flatten();
                // A faulty setting that the fix removed leaves nothing to hand over.
                let is_removed = is_fix && value.is_none();
                if !seen.contains(&name) && value != *before && !is_removed {
                    let [value, before] =
                        [&value, before].map(|it| it.as_deref().unwrap_or("not set"));
                    changed.push(crate::secrets::masked(&format!(
                        "{name} is {value} (was {before})"
                    )));
                }
                seen.push(name);
            }
        }
        changed
    }

    /// The current values of the settings that an operation changes.
    pub(super) fn settings(&self, operation: &Operation) -> Vec<Setting> {
        let simulation = &self.simulation;
        let mut all = Vec::new();
        let authorizer = simulation.authorizer();
        let acls = || authorizer.into_iter().flat_map(|it| it.acls.iter());
        let acl = |it: &Acl| {
            let is_set = authorizer.is_some_and(|all| all.acls.contains(it));
            (acl_name(it), is_set.then(|| "set".to_owned()))
        };
        for step in &operation.steps {
            match step {
                Step::Command(Command::SetBroker { broker, changes }) => {
                    let owner = broker
                        .map_or_else(|| "default".to_owned(), |it| self.names.broker_name(it));
                    let level = simulation.broker_configs(*broker);
                    all.extend(changes.iter().map(|(key, _)| {
                        (format!("broker {owner}: {key}"), level.get(key).cloned())
                    }));
                }
                Step::Command(Command::SetTopic { topic, changes }) => {
                    let owner = self.names.topic_name(*topic);
                    let level = simulation.topic_configs(*topic);
                    all.extend(changes.iter().map(|(key, _)| {
                        (format!("topic {owner}: {key}"), level.get(key).cloned())
                    }));
                }
                Step::Command(Command::SetQuota { entity, .. }) => {
                    let quota = simulation.quotas().iter().find(|it| it.entity == *entity);
                    let rate = quota.map(|it| it.producer_byte_rate.to_string());
                    all.push((quota_name(entity, "producer_byte_rate"), rate));
                }
                Step::StoreQuota(entity, key, _) => {
                    let bits = simulation.stored_quotas().get(&(entity.clone(), *key));
                    all.push((
                        quota_name(entity, key),
                        bits.map(|it| f64::from_bits(*it).to_string()),
                    ));
                }
                Step::AddAcls(added) => all.extend(added.iter().map(acl)),
                Step::RemoveAcls(filter) => {
                    all.extend(acls().filter(|it| filter.selects(it)).map(acl));
                }
                _ => {}
            }
        }
        for deploy in operation.client_changes() {
            self.client_settings(&deploy, &mut all);
        }
        all
    }

    fn client_settings(&self, deploy: &Deploy, all: &mut Vec<Setting>) {
        let simulation = &self.simulation;
        let of = |owner: &str, given: &[(String, String)]| -> Vec<Setting> {
            let value = |key: &String| given.iter().rfind(|it| it.0 == *key).map(|it| it.1.clone());
            let keys = deploy.settings.iter();
            keys.map(|(key, _)| (format!("{owner}: {key}"), value(key)))
                .collect()
        };
        match deploy.target {
            Target::Producers(ref producers) => {
                for &producer in producers {
                    let owner = format!("producer {}", self.names.producer_name(producer));
                    all.extend(of(&owner, simulation.client_properties(producer)));
                    if deploy.application.rate.is_some() {
                        let loads = simulation.config().producers[producer.index()].loads.iter();
                        let rates = loads.map(|load| match &load.rate {
                            Rate::Steps(steps) => steps
                                .iter()
                                .rfind(|it| it.from <= self.now())
                                .map(|it| it.micro_records_per_second as f64 / 1e6),
                            Rate::Max => None,
                        });
                        let rate = rates
                            .sum::<Option<f64>>()
                            .map(|it| format!("{it} records/s"));
                        all.push((format!("{owner}: the rate"), rate));
                    }
                }
            }
            Target::Group(group) => {
                let owner = format!("group {}", self.names.group_name(group));
                let first = simulation
                    .members_of(group)
                    .next()
                    .map(ClientIndex::Consumer);
                let given = first.map(|it| simulation.environment().client(it).given);
                all.extend(of(&owner, &given.unwrap_or_default()));
                if deploy.application.members.is_some() {
                    let members = self.running_members(group).to_string();
                    all.push((format!("{owner}: the number of members"), Some(members)));
                }
            }
        }
    }
}

fn acl_name(acl: &Acl) -> String {
    let pattern = &acl.pattern;
    let principal = &acl.principal;
    format!(
        "ACL {} {principal} {} on {}:{}:{}",
        acl.permission, acl.operation, pattern.resource, pattern.kind, pattern.name
    )
}

fn quota_name(entity: &QuotaEntity, key: &str) -> String {
    let part = |(kind, name): (&str, &Option<QuotaName>)| match name.as_ref()? {
        QuotaName::Of(name) => Some(format!("{kind} {name}")),
        QuotaName::Default => Some(format!("the default {kind}")),
    };
    let parts = [("user", &entity.user), ("client", &entity.client_id)];
    let parts: Vec<_> = parts.into_iter().filter_map(part).collect();
    format!("quota of {}: {key}", parts.join(", "))
}
