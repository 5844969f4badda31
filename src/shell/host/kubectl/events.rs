//! The simulated `kubectl get events`: pod lifecycle, rollouts and audited Kafka changes. Injected
//! faults themselves never appear as events.

use crate::command::{Reply, render};
use crate::compact::{Sort, SortedMap};
use crate::logs::processes::Exit;
use crate::shell::host::{exit_code, row, table};
use crate::shell::machine::{Machine, Status, Stop, unsupported};
use crate::shell::options::Options;
use crate::shell::{expand, work};
use crate::sim::command::deploy::Target;
use crate::sim::command::operation::{Credential, Operation, Validity, Verb};
use crate::sim::command::{Command, Reassign};
use crate::sim::fact::log_event::Process;
use crate::sim::time::SimTime;
use crate::text::number;

pub(super) struct Event {
    at: SimTime,
    is_warning: bool,
    reason: &'static str,
    kind: &'static str,
    name: String,
    message: String,
}

/// A `Normal` event. `object` is a kind and a name.
fn event(
    at: SimTime,
    reason: &'static str,
    object: (&'static str, &str),
    message: String,
) -> Event {
    Event {
        at,
        is_warning: false,
        reason,
        kind: object.0,
        name: object.1.to_owned(),
        message,
    }
}

impl Event {
    const fn level(&self) -> &'static str {
        if self.is_warning { "Warning" } else { "Normal" }
    }

    pub(super) fn is_about(&self, kind: &str, name: &str) -> bool {
        self.kind == kind && self.name == name
    }

    fn field(&self, key: &str) -> Option<&str> {
        match key {
            "type" => Some(self.level()),
            "reason" => Some(self.reason),
            "involvedObject.kind" => Some(self.kind),
            "involvedObject.name" => Some(&self.name),
            _ => None,
        }
    }
}

/// Keeps the events that match `KEY=VALUE` or `KEY!=VALUE`.
fn select(events: &mut Vec<Event>, term: &str) -> Result<(), Stop> {
    let (key, value) = term.split_once('=').unwrap_or_default();
    let field = key.trim_end_matches('!');
    let value = value.trim_start_matches('=');
    let blank = event(SimTime::ZERO, "", ("", ""), String::new());
    if blank.field(field).is_none() {
        return Err(unsupported(format!(
            "the field selector `{term}` is not supported\n\
             use type, reason, involvedObject.kind or involvedObject.name"
        )));
    }
    events.retain(|it| {
        it.field(field)
            .is_some_and(|it| it.eq_ignore_ascii_case(value))
            == (field == key)
    });
    Ok(())
}

impl Machine<'_> {
    pub(super) fn print_events(&mut self, options: &Options) -> Status {
        let is_by_time = |it: &str| it.to_lowercase().contains("time");
        if !options.value("sort-by").is_none_or(is_by_time)
            || options.value("o").is_some_and(|it| it != "wide")
            || !options.operands.is_empty()
            || options.has("l")
        {
            return Err(unsupported(
                "events are only listed as a table, oldest first\n\
                 filter them with `--field-selector`, `--for` or `grep`",
            ));
        }
        let mut events = self.events()?;
        for selector in options.values("field-selector") {
            expand::check_set(&[selector])?;
            for term in selector.split(',') {
                select(&mut events, term)?;
            }
        }
        if let Some(types) = options.value("types") {
            events.retain(|it| {
                types
                    .split(',')
                    .any(|ty| ty.eq_ignore_ascii_case(it.level()))
            });
        }
        if let Some(object) = options.value("for") {
            expand::check_set(&[object])?;
            let (kind, name) = object.split_once('/').ok_or("`--for` needs KIND/NAME")?;
            let kind = kind.trim_end_matches('s').to_lowercase();
            events.retain(|it| it.kind.starts_with(&kind) && it.name == name);
        }
        self.backend.inspected("status", Verb::Events, None);
        if options.has("w") {
            self.follow();
        }
        if events.is_empty() {
            return self.reply_unless_captured(Reply::confirmation("No events found.".to_owned()));
        }
        let rows = self.event_rows(&events);
        self.print(&table(&rows[usize::from(options.has("no-headers"))..]))
    }

    /// Table rows for these events, with a header.
    pub(super) fn event_rows<'e>(
        &self,
        events: impl IntoIterator<Item = &'e Event>,
    ) -> Vec<Vec<String>> {
        let header = ["LAST SEEN", "TIME", "TYPE", "REASON", "OBJECT", "MESSAGE"];
        let rows = events.into_iter().map(|it| {
            let age = self.age_of(it.at);
            let time = self.time_of(it.at, "%T");
            let object = format!("{}/{}", it.kind, it.name);
            row(&[&age, &time, it.level(), it.reason, &object, &it.message])
        });
        std::iter::once(row(&header)).chain(rows).collect()
    }

    /// All events up to now, oldest first.
    pub(super) fn events(&self) -> Result<Vec<Event>, Stop> {
        let audit = &self.backend.processes().audit;
        let mut events = Vec::new();
        for (name, pods) in self.workloads(&self.everything()) {
            self.add_releases(&name, &pods, &mut events);
        }
        for (at, operation) in audit.operations.iter() {
            events.extend(self.change_event(*at, operation));
        }
        for (&process, &at) in &self.state.scaled_down {
            // The shell's state outlasts a rewind.
            if self.see(process).life.last_exit.is_none() {
                continue;
            }
            let kind = super::workload_kind(process);
            let name = self.service_name(process);
            let message = format!("Scaled down: removed pod {}", self.host_name(process));
            events.push(event(at, "ScalingReplicaSet", (kind, &name), message));
        }
        let mut previous = SortedMap::new();
        for &(at, (process, exit)) in audit.processes.iter() {
            let since = previous.insert(process, at);
            let is_deleted = self
                .deletions(process)
                .any(|it| it == at || since < Some(it) && it < at);
            let (reason, message, is_warning) = match exit {
                None => ("Started", "Started container".to_owned(), false),
                Some(it) if it == Exit::Stopped || it == Exit::Killed && is_deleted => {
                    ("Killing", "Stopped container".to_owned(), false)
                }
                Some(it) => {
                    let message = format!("Container exited with code {}", exit_code(it));
                    ("Exited", message, true)
                }
            };
            let normal = event(at, reason, ("pod", &self.host_name(process)), message);
            events.push(Event {
                is_warning,
                ..normal
            });
        }
        work::spend(events.len(), work::ITEM)?;
        events.retain(|it| it.at <= self.now());
        events.stable_sort_by_key(|it| it.at);
        Ok(events)
    }

    /// Adds an event for each of a workload's revisions, except one from the start of the run.
    fn add_releases(&self, name: &str, pods: &[Process], events: &mut Vec<Event>) {
        for release in self.releases(pods) {
            let number = release.number;
            let image = &release.image;
            let (reason, message) = match number {
                1 if release.at == SimTime::ZERO => continue,
                1 => ("Created", format!("New deployment with image {image}")),
                _ => ("Rollout", format!("Revision {number}: {}", release.summary)),
            };
            events.push(event(release.at, reason, ("deployment", name), message));
        }
    }

    fn change_event(&self, at: SimTime, operation: &Operation) -> Option<Event> {
        let host = |broker| self.host_name(Process::Broker(broker));
        let audited = |reason| event(at, reason, ("cluster", "kafka"), operation.line.clone());
        // A command among several commands has its own entry.
        let is_own = |it: &&Command| !it.has_own_fact();
        if let Some(command) = operation.command().filter(|it| it.has_own_fact()) {
            return self.command_event(at, command);
        }
        Some(match operation.commands.iter().find(is_own)? {
            Command::Deploy(deploy) => {
                let (Target::Group(group), None) = (&deploy.target, deploy.rollback) else {
                    return None;
                };
                let message = format!("Scaled to {} replicas", deploy.application.members?);
                let name = self.backend.names().group_name(*group);
                event(at, "ScalingReplicaSet", ("deployment", name), message)
            }
            Command::ResizeDisk(broker, bytes) => {
                let name = self.volume_name(*broker);
                let message = format!("Volume resized to {}", number::bytes(*bytes));
                event(at, "Resized", ("pvc", &name), message)
            }
            Command::ResizeHeap(broker, bytes) => {
                let message = format!("Maximum heap set to {}", number::bytes(*bytes));
                event(at, "ConfigChanged", ("pod", &host(*broker)), message)
            }
            Command::Credential(credential, Validity::Valid) => {
                let owner = match credential {
                    Credential::BrokerCertificate(broker) => host(*broker),
                    Credential::Sasl(name) | Credential::ClientCertificate(name) => {
                        name.clone().unwrap_or_else(|| "clients".to_owned())
                    }
                };
                let message = "Credentials renewed".to_owned();
                event(at, "Renewed", ("secret", &owner), message)
            }
            // One password expires silently, but a rotation of all is a deliberate change.
            Command::Credential(Credential::Sasl(None), _) => {
                let message = "SASL passwords rotated; new connections need renewed credentials";
                event(at, "Rotated", ("secret", "clients"), message.to_owned())
            }
            Command::AddAcls(_) | Command::RemoveAcls(_) => audited("AclChanged"),
            Command::StoreQuota(..) => audited("QuotaChanged"),
            Command::ResetGroups(_) => audited("GroupChanged"),
            _ => return None,
        })
    }

    fn command_event(&self, at: SimTime, command: &Command) -> Option<Event> {
        let names = self.backend.names();
        let cluster = ("cluster", "kafka");
        let topic = |it| ("topic", names.topic_name(it));
        let (reason, object) = match command {
            Command::CloneProducer { original, .. } => {
                let name = self.service_name(Process::Producer(*original));
                let message = "Scaled up by 1 replica".to_owned();
                return Some(event(
                    at,
                    "ScalingReplicaSet",
                    ("deployment", &name),
                    message,
                ));
            }
            Command::SetTopic { topic: it, .. } => ("ConfigChanged", topic(*it)),
            Command::AddPartitions { topic: it, .. }
            | Command::PlacePartitions { topic: it, .. } => ("PartitionsAdded", topic(*it)),
            Command::CreateTopic(new) => ("Created", topic(new.topic)),
            Command::DeleteTopic(name, _) => ("Deleted", ("topic", name.as_str())),
            Command::SetBroker { .. } => ("ConfigChanged", cluster),
            Command::SetQuota { .. } => ("QuotaChanged", cluster),
            Command::Reassign(Reassign::Execute { .. } | Reassign::Cancel { .. }) => {
                ("Reassignment", cluster)
            }
            Command::ElectLeaders { .. } => ("LeaderElection", cluster),
            Command::AbortTransaction(_) | Command::ForceTerminate(_) => {
                ("TransactionAborted", cluster)
            }
            Command::ResetOffsets(_) | Command::DeleteOffsets { .. } | Command::DeleteGroup(_) => {
                ("GroupChanged", cluster)
            }
            _ => return None,
        };
        Some(event(at, reason, object, render(command, names)?))
    }
}
