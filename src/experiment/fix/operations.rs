//! Fits an operator's actions: they leave out, move or rewrite commands of the timeline.

use super::draft::{Draft, MIB, ample};
use super::target::Target;
use super::{Fix, Shown};
use crate::command::units::show_duration;
use crate::compact::SortedSet;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::observation::names;
use crate::kafka::acl::ResourceType;
use crate::remedy::Remedy;
use crate::scenario::document::short_time;
use crate::scenario::{Scenario, quoted};
use crate::secrets::masked;
use crate::session::Session;
use crate::session::faults::{Fault, ended_at};
use crate::sim::command::operation::Operation;
use crate::sim::command::operation::meaning::{self, Meaning};
use crate::sim::command::{BrokerFault, Command, Placement, Reassign};
use crate::sim::config::Peer;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::symptom::{Detail, SymptomKind};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::pattern::pattern;

/// The least time that a restarted broker gets to catch up.
pub(super) const CATCH_UP: SimSpan = SimSpan::from_seconds(20);

/// A `[[timeline]]` table.
struct Entry<'a> {
    path: String,
    at: SimTime,
    line: String,
    operation: &'a Operation,
}

impl Entry<'_> {
    fn is_in(&self, fault: &Fault) -> bool {
        fault
            .commands
            .iter()
            .any(|it| it.at == self.at && *it.operation == *self.operation)
    }
}

/// In time order, without those that the run leaves out.
fn entries(run: &Session) -> Vec<Entry<'_>> {
    entries_of(run.scenario(), run)
}

fn entries_of<'a>(scenario: &'a Scenario, run: &Session) -> Vec<Entry<'a>> {
    let written = scenario.document.timeline_entries().into_iter();
    let all = written
        .zip(&scenario.config.timeline)
        .map(|(entry, (_, operation))| Entry {
            path: format!("timeline.{}", entry.number),
            at: entry.at,
            line: entry.line,
            operation,
        });
    all.filter(|it| !run.spec().omits(it.at, it.operation))
        .collect()
}

/// A `[[timeline]]` table as an inline table.
pub(super) fn entry(at: SimTime, line: &str) -> String {
    format!(
        "{{at={},do={}}}",
        quoted(&crate::scenario::continued::moment(at)),
        quoted(line)
    )
}

/// One fix for each kind of fault among `causes`, which leaves all of that kind out.
pub(super) fn repairs(run: &Session, causes: &[&Fault]) -> Vec<Fix> {
    let mut fixes: Vec<Fix> = Vec::new();
    for &fault in causes {
        let remedies = vec![fault.repair()];
        match fixes.iter_mut().find(|it| it.remedies == remedies) {
            Some(fix) => fix.omitted.push(fault.clone()),
            None => fixes.push(Fix {
                remedies,
                omitted: vec![fault.clone()],
                ..Fix::default()
            }),
        }
    }
    for fix in &mut fixes {
        fix.describe_omission(run);
    }
    fixes
}

impl Fix {
    /// Completes a fix whose `omitted` faults are known.
    pub(super) fn describe_omission(&mut self, run: &Session) {
        self.omit_from(run.scenario(), run);
        self.ended_at = ended_at(&self.omitted, run.now()).map(|it| run.clock().at(it));
    }

    /// `scenario` is that of the run, with the changes of this fix. No command can name a clone
    /// that is left out.
    pub(super) fn omit_from(&mut self, scenario: &Scenario, run: &Session) {
        let steps = self.omitted.iter().flat_map(Fault::steps);
        let clones = steps.filter_map(|it| match *it {
            Command::CloneProducer { clone, .. } => {
                Some(meaning::Target::Host(Peer::Producer(clone)))
            }
            _ => None,
        });
        let clones: Vec<_> = clones.map(meaning::Subject::Target).collect();
        let is_left_out = |entry: &Entry<'_>| {
            let meanings = entry.operation.meanings(&scenario.config);
            let mut subjects = meanings.iter().flat_map(Meaning::subjects);
            self.omitted.iter().any(|it| entry.is_in(it)) || subjects.any(|it| clones.contains(it))
        };
        let kept = entries_of(scenario, run)
            .into_iter()
            .filter(|it| !is_left_out(it));
        let kept: Vec<_> = kept.map(|it| entry(it.at, &masked(&it.line))).collect();
        self.omission = Some(format!("timeline=[{}]", kept.join(",")));
    }
}

/// Leaves out the restarts and deploys among the causes. A crash is nobody's decision.
pub(super) fn keep_running(draft: &mut Draft<'_>) {
    draft.fix.omitted = draft
        .causes
        .iter()
        .filter(|it| it.restarts_client())
        .map(|&it| it.clone())
        .collect();
    if !draft.fix.omitted.is_empty() {
        draft.fix.describe_omission(draft.run);
    }
}

/// Rolls the restarts among `causes`, and the stops of several brokers that have an end. Every
/// other restart is rolled too, because one that stays could overlap with them.
pub(super) fn rolled(run: &Session, causes: &[&Fault]) -> Option<Fix> {
    let brokers_of = |operation: &Operation| -> Option<Vec<String>> {
        let is_group_stop = operation.duration.is_some() && operation.commands.len() > 1;
        let id_of = |command: &Command| match *command {
            Command::RestartBroker(it) => Some(it),
            Command::Broker(it, BrokerFault::Stop) if is_group_stop => Some(it),
            _ => None,
        };
        let ids = operation
            .commands
            .iter()
            .map(|it| Some(names::broker(run.simulation().config(), id_of(it)?)));
        ids.collect()
    };
    let mut fix = Fix {
        remedies: vec![Remedy::StaggerRestarts],
        ..Fix::default()
    };

    let mut is_cause = false;
    let mut restarts = 0;
    for entry in entries(run) {
        let Some(ids) = brokers_of(entry.operation) else {
            continue;
        };
        is_cause |= causes.iter().any(|it| entry.is_in(it));
        restarts += ids.len();
        let is_all = ids.len() == run.simulation().config().brokers.len();
        let line = format!(
            "broker restart {} --roll",
            if is_all {
                "*".to_owned()
            } else {
                ids.join(",")
            }
        );
        fix.shown
            .push(Shown::new(Target::default(), &entry.path, line.clone()));
        fix.changes.push((format!("{}.do", entry.path), line));
    }

    // A single restart has nothing to wait for, unless another fault is in force.
    (is_cause && (restarts > 1 || run.applied_faults().len() > 1)).then_some(fix)
}

/// The faults that each take one broker down and bring it back, if there are several.
fn restarts(draft: &Draft<'_>) -> Vec<Fault> {
    let mut faults = draft.run.applied_faults();
    faults.retain(|fault| match fault.steps() {
        [Command::Broker(_, BrokerFault::Stop | BrokerFault::Kill { .. })] => {
            fault.duration().is_some()
        }
        commands => matches!(commands, [Command::RestartBroker(_)]),
    });
    if faults.len() < 2 {
        faults.clear();
    }
    faults
}

/// Kills are a rolling restart if they take each broker once, one at a time. Any others are
/// crashes.
pub(super) fn controlled_shutdown(draft: &mut Draft<'_>) {
    if !draft.config.brokers[0].settings.controlled_shutdown {
        return draft.brokers("controlled.shutdown.enable", true);
    }
    let mut faults = restarts(draft);
    faults.retain(|it| matches!(it.steps(), [Command::Broker(_, BrokerFault::Kill { .. })]));
    if faults.len() < draft.config.brokers.len().max(2) {
        return;
    }

    for (index, fault) in faults.iter().enumerate() {
        let end = fault.at + fault.duration().unwrap_or_default();
        if faults[index + 1..]
            .iter()
            .any(|later| later.at < end || later.steps() == fault.steps())
        {
            return;
        }
    }
    for entry in entries(draft.run)
        .iter()
        .filter(|it| faults.iter().any(|fault| it.is_in(fault)))
    {
        if let [Command::Broker(broker, BrokerFault::Kill { .. })] = entry.operation.commands[..] {
            let line = format!("broker stop {}", draft.config.brokers[broker.index()].id);
            let line = match entry.operation.duration {
                Some(it) => format!("{line} --for {}", show_duration(it)),
                None => line,
            };
            draft.put(format!("{}.do", entry.path), &line);
            draft.show("do", line);
        }
    }
}

/// Gives each broker as long to catch up as it was down, or as much of that as the run has left.
/// Only a stop can be postponed: a crash stays where it is, and a restart is [`rolled`].
pub(super) fn stagger_restarts(draft: &mut Draft<'_>) {
    let faults = restarts(draft);
    let [first, .., last] = &faults[..] else {
        return;
    };
    let down = |fault: &Fault| fault.duration().unwrap_or_default();
    let busy = faults.iter().fold(first.at, |end, it| end + down(it)) - down(last);
    let spare = (draft.run.end() - CATCH_UP.max(down(last) + SimSpan::from_seconds(1)))
        .since(busy)
        .as_millis()
        / 1_000
        / (faults.len() as u64 - 1);
    let is_stop = |it: &Fault| matches!(it.steps(), [Command::Broker(_, BrokerFault::Stop)]);
    if faults
        .windows(2)
        .any(|it| it[1].at < it[0].at + down(&it[0]) && is_stop(&it[1]))
    {
        draft.advise();
    }
    let mut earliest = first.at;
    for fault in faults.iter().filter(|_| spare > 0) {
        let delay = if is_stop(fault) {
            earliest.since(fault.at)
        } else {
            SimSpan::ZERO
        };
        if delay > SimSpan::ZERO {
            for entry in entries(draft.run).iter().filter(|it| it.is_in(fault)) {
                draft.put(format!("{}.at", entry.path), short_time(entry.at + delay));
            }
            draft.show(
                "at",
                format!("{} at {}", fault.line, short_time(fault.at + delay)),
            );
        }
        earliest = fault.at
            + delay
            + down(fault)
            + down(fault).max(CATCH_UP).min(SimSpan::from_seconds(spare));
    }
}

/// A leader's throttle also counts its in-sync followers, so it must exceed what all followers of
/// the moving partitions fetch.
pub(super) fn throttle_reassignment(draft: &mut Draft<'_>) {
    for entry in entries(draft.run) {
        let Some(Command::Reassign(Reassign::Execute { plan, .. })) = entry.operation.command()
        else {
            continue;
        };
        let mut traffic = vec![0.0; draft.config.brokers.len()];
        for Placement {
            partition,
            replicas,
        } in plan
        {
            let lists = draft
                .existing(partition.topic)
                .map_or(&[][..], |it| &it.replicas);
            let Some(old) = lists.get(partition.number as usize) else {
                continue;
            };
            let inflow = draft.inflow(partition.topic).bytes / lists.len() as f64;
            traffic[old[0].index()] += inflow * (old.len() - 1) as f64;
            for added in replicas.iter().filter(|it| !old.contains(it)) {
                traffic[old[0].index()] += inflow;
                traffic[added.index()] += inflow;
            }
        }
        let throttle = format!(
            "--throttle {}",
            ample(traffic.into_iter().fold(MIB as f64, f64::max))
        );
        let line = pattern!(r" --throttle[ =]+\S+").replace(&entry.line, "");
        draft.put(
            format!("{}.do", entry.path),
            quoted(&format!("{line} {throttle}")),
        );
        draft.show("throttle", throttle);
    }
}

/// Adds the ACLs that were missing from the start.
pub(super) fn grant_access(draft: &mut Draft<'_>) {
    if !draft.causes.is_empty() {
        return;
    }
    let denied = ClientIndex::all(draft.config).flat_map(|it| {
        draft
            .run
            .simulation()
            .symptoms(SymptomKind::AuthorizationFailed, Some(it))
    });
    let mut tables = SortedSet::new();
    for seen in denied {
        let Detail::AuthorizationFailed(denial) = &seen.symptom.detail else {
            continue;
        };
        // No grant overrides a rule that denies.
        if denial.rule.is_some() {
            continue;
        }
        let operation = match seen.symptom.client {
            Some(ClientIndex::Producer(_)) => "Write",
            _ => "Read",
        };
        let (kind, name) = &denial.resource;
        let (key, operation) = match kind {
            ResourceType::Topic => ("topic", operation),
            ResourceType::Group => ("group", "Read"),
            ResourceType::TransactionalId => ("transactional-id", operation),
            ResourceType::Cluster => continue,
        };
        tables.insert(format!(
            "{{principal={},{key}={},operations=[\"{operation}\"]}}",
            quoted(&denial.principal),
            quoted(name)
        ));
    }
    for table in tables {
        draft.append("acl", &table);
        draft.show("acl", format!("acl={table}"));
    }
}

pub(super) fn create_topic(draft: &mut Draft<'_>) {
    for topic in draft.topics.clone() {
        if draft.existing(topic).is_none() && draft.run.simulation().partitions_of(topic) == 0 {
            let name = &draft.config.topics[topic.index()].name;
            draft.put(format!("topic.{}", quoted(name)), "{}");
            draft.put(
                format!("topic.{name}.replication-factor"),
                draft.config.brokers.len().min(3),
            );
            draft.show("topic", format!("kafka-topics.sh --create --topic {name}"));
        }
    }
}

/// Makes a broker that is configured to be slow as fast as the others.
pub(super) fn repair_broker(draft: &mut Draft<'_>) {
    let brokers = &draft.config.brokers;
    if let Some(Subject::Broker(slow)) = draft.mechanism.subject()
        && let Some(fastest) = brokers.iter().map(|it| it.request_time).min()
        && fastest < brokers[slow.index()].request_time
    {
        for table in draft.host_tables("request-time", |it| {
            fastest < brokers[it.index()].request_time
        }) {
            draft.set(&table, "request-time", show_duration(fastest));
        }
    }
}

pub(super) fn remove_denial(draft: &mut Draft<'_>) {
    if !draft
        .document()
        .tables_with("acl", "permission", "deny")
        .is_empty()
    {
        draft.advise_after(SymptomKind::AuthorizationFailed);
    }
}

pub(super) fn dedicated_controllers(draft: &mut Draft<'_>) {
    draft.set("cluster", "controllers", "[]");
}
