//! The simulated `kubectl rollout history`, `rollout undo` and `set env` of deployments.

use crate::secrets::key_of_variable;
use crate::shell::host::{row, table};
use crate::shell::machine::{Machine, Status, invalid, unsupported};
use crate::shell::options::Options;
use crate::shell::{expand, filters, tool};
use crate::sim::command::deploy::{ApplicationChanges, Target};
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::log_event::Process;
use crate::sim::time::{SimSpan, SimTime};

/// The variable that names the client library of an image.
const LIBRARY: &str = "CLIENT_LIBRARY";
const NO_BROKER_REVISIONS: &str = "the brokers' revisions are not simulated\n\
    use `kubectl get events` and `kafka-configs.sh`";

/// Commit-style descriptions of changes to client settings, by a part of the variable's name.
const SETTING_SUBJECTS: [(&str, &str); 6] = [
    (
        "RETR IDEMPOTENCE ACKS",
        "Change how failed sends are handled",
    ),
    ("CONNECT", "Change how connections are managed"),
    ("METADATA", "Change how partition leaders are looked up"),
    ("TRANSACTION", "Rework the use of transactions"),
    ("BATCH LINGER BUFFER", "Change how records are buffered"),
    ("POLL FETCH", "Rework the poll loop"),
];

/// Names and values, without secrets.
pub(super) type Variables = Vec<(String, String)>;

/// One revision of a deployment.
pub(super) struct Release {
    pub(super) number: usize,
    pub(super) at: SimTime,
    pub(super) image: String,
    /// Describes a change of settings like one of code, so that its form reveals nothing.
    pub(super) summary: String,
    pub(super) cause: String,
    variables: Variables,
}

/// Commit-style descriptions of changes to an application's behavior.
fn commit_subjects(changes: ApplicationChanges, client: ClientIndex) -> Vec<&'static str> {
    let subjects = [
        changes.callback_time.map(|it| match it {
            SimSpan::ZERO => "Handle delivery results on a worker thread",
            _ => "Store each delivery result when its send completes",
        }),
        changes.records_per_client.map(|it| match it {
            0 => "Share one producer between requests",
            _ => "Move producer setup into the request handler",
        }),
        changes.rate.map(|_| match client {
            ClientIndex::Producer(_) => "Change the publishing schedule",
            ClientIndex::Consumer(_) => "Rework record processing",
        }),
        changes.record_size.map(|_| "Change the payload's fields"),
        changes
            .compresses_to_ppm
            .map(|_| "Change the payload's encoding"),
    ];
    subjects.into_iter().flatten().collect()
}

/// The commit-style description of the changes that [`difference`] found.
fn setting_subject(changed: &[String]) -> &'static str {
    let is_changed = |part: &str| {
        changed
            .iter()
            .any(|it| it.split('=').next().is_some_and(|name| name.contains(part)))
    };
    let found = SETTING_SUBJECTS
        .iter()
        .find(|it| it.0.split(' ').any(is_changed));
    found.map_or("Update the client's configuration", |it| it.1)
}

/// The arguments of the `kubectl set env` that leads from one environment to another.
fn difference(old: &Variables, new: &Variables) -> Vec<String> {
    let set = new.iter().filter(|it| !old.contains(it));
    let removed = old.iter().filter(|it| new.iter().all(|new| new.0 != it.0));
    let removed = removed.map(|it| format!("{}-", it.0));
    set.map(assignment).chain(removed).collect()
}

fn assignment((name, value): &(String, String)) -> String {
    format!("{name}={value}")
}

/// `KAFKA_PRODUCER_LINGER_MS=5` as `linger.ms=5`, and `KAFKA_LINGER_MS-` as `linger.ms=`.
fn setting(variable: &str) -> String {
    let removed = || (variable.trim_end_matches('-'), "");
    let (name, value) = variable.split_once('=').unwrap_or_else(removed);
    format!("{}={value}", key_of_variable(name))
}

impl Machine<'_> {
    /// The revisions of a workload, oldest first. Brokers have none.
    pub(super) fn releases(&self, pods: &[Process]) -> Vec<Release> {
        let simulation = self.backend.simulation();
        let producer = |it: &Process| match it {
            Process::Producer(it) => Some(*it),
            _ => None,
        };
        let target = match pods.first() {
            Some(Process::Producer(_)) => {
                Target::Producers(pods.iter().filter_map(producer).collect())
            }
            Some(Process::Consumer(it)) => {
                Target::Group(simulation.config().consumers[it.index()].group)
            }
            _ => return Vec::new(),
        };
        let name = self.service_name(pods[0]);
        let mut start = None;
        let releases = simulation.revisions(&target).into_iter().map(|it| {
            let variables = self.client_variables(it.client, it.end);
            let before = start.replace(it.end);
            let before = before.map(|end| self.client_variables(it.client, end));
            let changed = before.as_ref().map(|old| difference(old, &variables));
            let changed = changed.filter(|it| !it.is_empty());
            let subjects = commit_subjects(it.changes, it.client).into_iter();
            let mut causes: Vec<_> = subjects.map(str::to_owned).collect();
            let subject = causes
                .first()
                .cloned()
                .or_else(|| Some(setting_subject(changed.as_ref()?).to_owned()))
                .filter(|_| it.restores.is_none());
            causes.extend(changed.map(|it| format!("set env {}", it.join(" "))));
            let cause = match it.restores {
                Some(number) => format!("Roll back to revision {number}"),
                None if before.is_none() => "<none>".to_owned(),
                None if causes.is_empty() => "Redeploy".to_owned(),
                None => causes.join("; "),
            };
            Release {
                number: it.number,
                at: it.at,
                image: format!("{name}:1.{}.0", it.build - 1),
                summary: subject.unwrap_or_else(|| cause.clone()),
                cause,
                variables,
            }
        });
        releases.collect()
    }

    /// A client's environment before the release at position `end`.
    fn client_variables(&self, client: ClientIndex, end: usize) -> Variables {
        let template = self.backend.simulation().template(client, end);
        let name = |key: String| format!("KAFKA_{}", key.to_uppercase().replace('.', "_"));
        let settings = template.properties().into_iter();
        let settings = settings.map(|(key, value)| (name(key), value));
        let library = (LIBRARY.to_owned(), template.library());
        std::iter::once(library).chain(settings).collect()
    }

    /// The current environment of a process.
    pub(super) fn variables(&self, process: Process) -> Variables {
        match (process, process.client()) {
            (_, Some(client)) => self.client_variables(client, usize::MAX),
            (Process::Broker(it), _) => self.heap_options(it).into_iter().collect(),
            _ => Vec::new(),
        }
    }

    /// The environment that most of these pods have.
    pub(super) fn usual_variables(&self, pods: &[Process]) -> Variables {
        let all: Vec<_> = pods.iter().map(|&it| self.variables(it)).collect();
        let count = |own: &&Variables| all.iter().filter(|it| it == own).count();
        all.iter()
            .rev()
            .max_by_key(count)
            .cloned()
            .unwrap_or_default()
    }

    /// The `env` output for the process on the current host.
    pub(in crate::shell) fn host_variables(&mut self) -> String {
        self.backend.settle();
        let here = self.state.host.as_ref().and_then(|it| self.find(it).ok());
        let Some(&process) = here.as_ref().and_then(|it| it.first()) else {
            return String::new();
        };
        self.inspected_status(Some(&[process]));
        filters::unlines(self.variables(process).iter().map(assignment))
    }

    pub(super) fn history(&mut self, options: &mut Options) -> Status {
        let wanted: Option<usize> = options.number("revision")?.filter(|it| *it > 0);
        let (is_workload, processes) = self.resources(options)?;
        if !is_workload {
            return Err("usage: kubectl rollout history deployment/NAME [--revision=N]".into());
        }
        self.inspected_pods(options, &processes);
        let mut parts = Vec::new();
        for (name, pods) in self.workloads(&processes) {
            let mut releases = self.releases(&pods);
            if releases.is_empty() {
                return Err(unsupported(NO_BROKER_REVISIONS));
            }
            releases.retain(|it| it.at <= self.now() && wanted.is_none_or(|n| n == it.number));
            let mut rows = vec![row(&["REVISION", "TIME", "IMAGE", "CHANGE-CAUSE"])];
            rows.extend(releases.iter().map(|it| {
                let time = self.time_of(it.at, "%F %T");
                row(&[&it.number.to_string(), &time, &it.image, &it.cause])
            }));
            let details = match (wanted, releases.first()) {
                (None, _) => String::new(),
                (_, Some(release)) => super::describe::environment(&release.variables),
                (Some(number), None) => {
                    return Err(invalid(format!("`{name}` has no revision {number}")));
                }
            };
            parts.push(format!("deployment.apps/{name}\n{}{details}", table(&rows)));
        }
        self.print(&parts.join("\n"))
    }

    pub(super) fn undo(&mut self, options: &mut Options) -> Status {
        let revision: usize = options.number("to-revision")?.unwrap_or(0);
        let (is_workload, processes) = self.resources(options)?;
        if !is_workload || options.operands.is_empty() && !options.has("l") {
            return Err("usage: kubectl rollout undo deployment/NAME [--to-revision=N]".into());
        }
        if processes.iter().any(|it| matches!(it, Process::Broker(_))) {
            return Err(unsupported(NO_BROKER_REVISIONS));
        }
        for (service, pods) in self.workloads(&processes) {
            let name = match pods[..] {
                [only @ Process::Producer(_)] => self.grammar_name(only),
                _ => service,
            };
            let mut words = vec!["rollback".to_owned(), name];
            words.extend((revision > 0).then(|| format!("--to-revision={revision}")));
            self.ask(&tool::join(&words))?;
        }
        self.report(&processes, "rolled back")
    }

    pub(super) fn set_env(&mut self, options: &mut Options) -> Status {
        let operands = std::mem::take(&mut options.operands).into_iter();
        let (settings, names): (Vec<_>, Vec<_>) =
            operands.partition(|it| it.contains('=') || it.ends_with('-'));
        options.operands = names;
        let (_, processes) = self.resources(options)?;
        expand::check_set(&settings)?;
        if settings.is_empty() && options.has("list") {
            self.inspected_pods(options, &processes);
            for (name, pods) in self.workloads(&processes) {
                let lines = filters::unlines(self.usual_variables(&pods).iter().map(assignment));
                self.print(&format!(
                    "# {} {name}\n{lines}",
                    super::workload_kind(pods[0])
                ))?;
            }
            return Ok(0);
        }
        if settings.is_empty() || options.operands.is_empty() || options.has("list") {
            return Err("usage: kubectl set env deployment/NAME (KEY=VALUE… | --list)".into());
        }
        if settings.iter().any(|it| it.starts_with(LIBRARY)) {
            return Err(format!("{LIBRARY} is part of the image, and cannot be set").into());
        }
        if processes.iter().any(|it| matches!(it, Process::Broker(_))) {
            self.set_heap(&processes, &settings)?;
            return self.report(&processes, "env updated");
        }
        for (_, name) in self.grammar_names(&processes) {
            let mut words = vec!["deploy".to_owned(), name];
            words.extend(settings.iter().map(|it| setting(it)));
            self.ask(&tool::join(&words))?;
        }
        self.report(&processes, "env updated")
    }
}
