//! Pairs each fault with the commands that restore what it changed. Such a repair is no fault
//! itself, and a replay without the fault leaves it out too.

use super::{Fault, Remainder};
use crate::compact::Sort;
use crate::kafka::acl::Permission;
use crate::sim::command::Command;
use crate::sim::command::deploy::{Deploy, Rollback};
use crate::sim::command::effects::{Assignment, Effects};
use crate::sim::command::property::{Property, PropertyOwner, RATE};
use crate::sim::config::Config;

pub(super) struct Pairing<'a> {
    /// As it was loaded, and with the clients and topics that commands have added.
    scenario: &'a Config,
    config: &'a Config,
    entries: Vec<Entry>,
}

struct Entry {
    fault: Fault,
    steps: Vec<Command>,
    /// Its changes that are still in force.
    changes: Vec<Assignment>,
}

impl<'a> Pairing<'a> {
    pub(super) const fn new(scenario: &'a Config, config: &'a Config) -> Self {
        Self {
            scenario,
            config,
            entries: Vec::new(),
        }
    }

    pub(super) fn faults(self) -> impl Iterator<Item = Fault> {
        let remainder = |change: &Assignment| match &change.property {
            Property::Address(..) | Property::Credential(_) => Remainder::FailsConnections,
            Property::Setting(_, key) if key == RATE => Remainder::None,
            Property::Scrapes(_) => Remainder::None,
            _ => Remainder::Change,
        };
        self.entries.into_iter().map(move |entry| Fault {
            remainder: entry
                .changes
                .iter()
                .map(remainder)
                .fold(Remainder::None, Ord::max),
            ..entry.fault
        })
    }

    /// Adds the next command in time order, as a fault of its own unless it is a repair.
    pub(super) fn add(&mut self, fault: Fault, steps: Vec<Command>) {
        let at = fault.at;
        let effects: Vec<_> = steps.iter().map(|it| it.effects(self.config)).collect();
        let only_clears = !effects.is_empty() && effects.iter().all(Effects::only_clears);
        let (mut restored, mut changes): (Vec<_>, Vec<_>) = effects
            .into_iter()
            .flat_map(|it| it.assignments)
            .partition(|it| it.is_healthy(self.scenario, at));
        restored.stable_sort_by(|a, b| a.property.cmp(&b.property));
        changes.stable_sort_by(|a, b| a.property.cmp(&b.property));

        let mut repaired = Vec::new();
        let mut is_undo = false;
        let latest_first = self.entries.iter_mut().rev();
        for entry in latest_first.filter(|it| it.fault.end.is_none_or(|end| at < end)) {
            let before = entry.changes.len();
            entry.changes.retain(|it| !restores(&restored, it));
            if fault.end.is_none() && entry.is_replaced_by(&changes) {
                entry.fault.replaced.get_or_insert(at);
            }

            let is_undone = steps.iter().any(|command| entry.undo(command, is_undo));
            is_undo |= is_undone;
            if is_undone || entry.changes.len() < before {
                if entry.changes.is_empty() {
                    entry.fault.end = Some(at);
                }
                repaired.push(&mut entry.fault);
            }
        }
        if is_undo {
            changes.clear();
        }
        match &mut repaired[..] {
            [only] if changes.is_empty() => only.commands.extend(fault.commands),
            // The other faults still need it in a replay without one.
            [_, _, ..] if changes.is_empty() => {}
            [] if only_clears && !fault.is_setting() => {}
            _ => self.entries.push(Entry {
                fault,
                steps,
                changes,
            }),
        }
    }
}

/// `restored` is sorted by property, because a command about a fleet has thousands of assignments.
fn restores(restored: &[Assignment], change: &Assignment) -> bool {
    let applies = |it: &Assignment| it.applies_to(&change.property, change.aspect);
    let same = restored.partition_point(|it| it.property < change.property);
    let may_have_wildcard = !matches!(change.property, Property::Setting(..));
    restored.get(same).is_some_and(applies) || (may_have_wildcard && restored.iter().any(applies))
}

impl Entry {
    /// Whether these sorted assignments give each of its changes another value.
    fn is_replaced_by(&self, later: &[Assignment]) -> bool {
        let is_replaced = |own: &Assignment| {
            let same = later.binary_search_by(|it| it.property.cmp(&own.property));
            same.is_ok_and(|index| later[index].value != own.value)
        };
        self.fault.is_setting() && !self.changes.is_empty() && self.changes.iter().all(is_replaced)
    }

    /// Applies a command whose effect depends on the state, and says whether it undoes this fault.
    /// `has_undone` tells whether it has already undone a later one.
    fn undo(&mut self, command: &Command, has_undone: bool) -> bool {
        let before = self.changes.len();
        match command {
            Command::Deploy(Deploy {
                target,
                rollback: Some(to),
                ..
            }) if self.fault.is_deploy() && (!has_undone || *to == Rollback::To(1)) => {
                let hosts = target.hosts();
                self.changes.retain(|it| match it.property {
                    Property::Setting(PropertyOwner::Host(host), _) => {
                        hosts.binary_search(&host).is_err()
                    }
                    _ => true,
                });
            }
            Command::RemoveAcls(filter) => self.changes.retain(|it| match &it.property {
                Property::Acl(acl) => !(acl.permission == Permission::Deny && filter.selects(acl)),
                _ => true,
            }),
            Command::AddAcls(acls) => {
                return self.steps.iter().any(|own| match own {
                    Command::RemoveAcls(filter) => acls.iter().any(|it| filter.selects(it)),
                    _ => false,
                });
            }
            _ => {}
        }
        self.changes.len() < before
    }
}

#[cfg(test)]
mod tests {
    use crate::scenario::{Overrides, Source, open};
    use crate::session::{Memory, Session};
    use crate::sim::time::SimTime;

    const SCENARIO: &str = "
        cluster.brokers = 3
        topic = [{ name = 'orders', replication-factor = 3, config.min.insync.replicas = 2 }]
        producer = [{ name = 'shop', load = [{ topic = 'orders', rate = 10 }] }]
        consumer = [{ group = 'mail', topic = 'orders', members = 2 }]
        scenario = { title = 'Faults', duration = '9s' }";

    /// The seconds that each fault lasts, if the commands are given a second apart.
    fn durations(commands: &str) -> Vec<Option<u64>> {
        let entry = |(second, line)| format!("{{ at = '{second}s', do = '{line}' }}");
        let timeline: Vec<_> = (1..).zip(commands.split("; ")).map(entry).collect();
        let source = Source::Text {
            name: "faults".to_owned(),
            text: format!("{SCENARIO}\ntimeline = [{}]", timeline.join(",")),
        };
        let session = Session::open(
            open(source, &Overrides::default()).unwrap(),
            Memory::ForwardsOnly,
        );
        let faults = session.faults_until(SimTime::NEVER).into_iter();
        faults
            .map(|it| Some(it.duration()?.as_millis() / 1_000))
            .collect()
    }

    #[test]
    fn a_repair_ends_its_fault_and_is_no_suspect() {
        for commands in [
            "broker kill 1 --for 1s",
            "broker kill 1 --for 5s; broker start 1",
            "broker stop 1; broker start 1",
            "broker pause 1; broker resume 1",
            "broker pause 1; broker restart 1",
            "broker slow 1 2s; broker slow 1 0s",
            "disk slow 1 5KB/s; disk heal 1",
            "disk full 1; disk heal 1; broker start 1",
            "link cut shop 1; link heal 1 shop",
            "link delay shop 1 1s; link heal shop *",
            "producer crash shop; producer restart shop",
            "consumer pause mail/1; consumer resume mail",
            "rate shop 500; rate shop 10",
            "deploy shop max.request.size=100; rollback shop",
            "deploy shop max.request.size=100; deploy shop max.request.size=",
            "topic config orders min.insync.replicas=3; topic config orders min.insync.replicas=2",
            "topic config orders max.message.bytes=9; \
             topic config orders max.message.bytes=1048588",
            "deploy shop buffer.memory=99999; deploy shop buffer.memory=33554432",
        ] {
            assert_eq!(durations(commands), [Some(1)], "{commands}");
        }
    }

    #[test]
    fn a_fault_lasts_until_all_that_it_changed_is_restored() {
        for (commands, expected) in [
            ("broker start 1", &[][..]),
            ("broker restart 1", &[None]),
            ("broker kill 1; broker start 2", &[None]),
            ("link cut shop 1; link delay shop 1 0s", &[None]),
            ("link cut shop *; link heal shop 1", &[None]),
            ("consumer pause mail/1; consumer resume mail/2", &[None]),
            ("rate shop 500; rate shop 400", &[None, None]),
            (
                "topic config orders min.insync.replicas=3; \
                 topic config orders min.insync.replicas=1",
                &[None, None],
            ),
            ("broker kill *; broker start 1; broker start *", &[Some(2)]),
            (
                "link cut shop 1; link cut shop 2; link heal shop *",
                &[Some(2), Some(1)],
            ),
            (
                "deploy shop acks=1; deploy shop linger.ms=9; rollback shop",
                &[None, Some(1)],
            ),
            ("producer crash shop; deploy shop acks=1", &[Some(1), None]),
        ] {
            assert_eq!(durations(commands), expected, "{commands}");
        }
    }
}
