//! Ends the run of a runbook, and finds the harm that is the runbook's own: what does not happen
//! when nobody responds, with the reference solution, or without the incident.

use std::cell::LazyCell;

use super::Stage;
use super::report::{Checked, Effects};
use super::waiting::SETTLING;
use crate::app::{refuse, rendered};
use crate::compact::{SortedMap, SortedSet};
use crate::insight::accounts::simulated;
use crate::insight::events::message::count;
use crate::insight::expect::expectation::Check;
use crate::insight::expect::judge::Outcome;
use crate::insight::expect::spec::Spec;
use crate::insight::hazard::Hazard;
use crate::insight::names;
use crate::insight::warning::Subject;
use crate::os::Exit;
use crate::os::interrupt::{self, Interrupted};
use crate::rehearsal::handover::{Handover, Standing};
use crate::rehearsal::script::ScriptLine;
use crate::report::summary::SummaryTable;
use crate::scenario::{Loaded, Overrides};
use crate::session::until::Stride;
use crate::session::{Memory, Session};
use crate::sim::Simulation;
use crate::sim::command::operation::Step;
use crate::sim::config::Peer;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;

const JUDGING: &str = "judging the harm";
/// A backlog may rise for this long after the runbook, as a group's does while a producer drains.
const CATCHING_UP: SimSpan = SimSpan::from_seconds(120);

/// What is wrong with a service, group or broker at the end of a run.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Trouble {
    Stopped,
    Failing,
    Behind,
    FillingDisk,
}

/// A clause for each trouble, by the name of who has it.
type Troubles = SortedMap<(String, Trouble), String>;

/// A finished run.
struct Run {
    session: Session,
    /// The failed and refused records of each service.
    failures: SortedMap<String, u64>,
    troubles: Troubles,
}

impl Run {
    fn of(mut session: Session, end: SimTime) -> Result<Self, Interrupted> {
        let before = SimTime::ZERO + end.since(SimTime::ZERO + SETTLING);
        session.run_to(JUDGING, before.max(session.now()))?;
        let earlier = failures(&session);
        session.run_to(JUDGING, end.max(session.now()))?;
        session.finish();

        let failures = failures(&session);
        let mut troubles = troubles(&session);
        for (service, &records) in &failures {
            if earlier.get(service).is_some_and(|&it| it < records) {
                let text = failure_text(service, records) + ", and still fails at the end";
                troubles.insert((service.clone(), Trouble::Failing), text);
            }
        }
        Ok(Self {
            session,
            failures,
            troubles,
        })
    }

    fn has_failed(&self, service: &String) -> bool {
        self.failures.get(service).is_some_and(|&it| it > 0)
    }

    /// The unsent records of a service, if they are worth a remark.
    fn never_sent(&self, service: &str) -> Option<u64> {
        let simulation = self.session.simulation();
        let instances =
            applications(simulation).filter(|&it| names::service_of(simulation, it) == service);
        let account = self.session.accounts().sum(instances);
        account.is_behind().then_some(account.never_sent)
    }

    fn outcome(&self, expectation: usize) -> Outcome {
        self.session.insight().judgements()[expectation].outcome
    }
}

/// The producers of applications, and not those of Kafka's tools.
fn applications(simulation: &Simulation) -> impl Iterator<Item = ProducerIndex> {
    simulated(simulation).filter(|&it| simulation.config().tool_producers().all(|tool| tool != it))
}

fn failures(session: &Session) -> SortedMap<String, u64> {
    let simulation = session.simulation();
    let mut failures = SortedMap::new();
    for producer in applications(simulation) {
        let account = session.accounts().producer(producer);
        let service = names::service_of(simulation, producer).to_owned();
        *failures.entry(service).or_default() += account.failed + account.dropped;
    }
    failures
}

fn failure_text(service: &str, records: u64) -> String {
    format!(
        "`{service}` had {} failed or refused",
        count(records, "record")
    )
}

/// A clause for each setting of the runbook whose effect the simulation lacks.
fn unsimulated(session: &Session) -> Vec<String> {
    let mut keys = SortedSet::<&str>::new();
    let commands = session.command_log().schedule().iter();
    for step in commands.flat_map(|it| &it.operation.steps) {
        match step {
            Step::StoreQuota(_, key, Some(_)) => keys.extend([&key[..]]),
            Step::Command(command) => {
                let own = command.unsimulated_keys(session.simulation().config());
                keys.extend(own.into_iter().map(String::as_str));
            }
            _ => {}
        }
    }

    keys.into_iter()
        .map(|key| format!("the effect of `{key}` is not simulated"))
        .collect()
}

/// The service, group or broker that a host belongs to.
fn owner(host: Peer, session: &Session) -> String {
    match host {
        Peer::Producer(it) => names::service_of(session.simulation(), it).to_owned(),
        _ => session.names().peer_name(host),
    }
}

/// The backlogs that rise, and the disks that fill.
fn threats(session: &Session) -> Troubles {
    let threats = session
        .insight()
        .ending(session.simulation())
        .into_owned()
        .threats;
    let troubles = threats.into_iter().filter_map(|threat| {
        let host = match threat.subject {
            Subject::Producer(it) => Peer::Producer(it),
            Subject::Group(it) => Peer::Group(it),
            Subject::Broker(it) => Peer::Broker(it),
            _ => return None,
        };
        let trouble = match threat.hazard {
            Hazard::FillingDisk => Trouble::FillingDisk,
            _ => Trouble::Behind,
        };
        Some(((owner(host, session), trouble), threat.text))
    });
    troubles.collect()
}

/// The [`threats`], the services that are stopped, and the brokers that are down with replicas.
fn troubles(session: &Session) -> Troubles {
    let simulation = session.simulation();
    let mut troubles = threats(session);

    let mut has_instance = SortedMap::<&str, bool>::new();
    for producer in applications(simulation) {
        let service = names::service_of(simulation, producer);
        *has_instance.entry(service).or_default() |=
            simulation.producer(producer).state != ProcessState::Exited;
    }
    for (service, _) in has_instance.into_iter().filter(|&(_, runs)| !runs) {
        let text = format!("`{service}` is left stopped");
        troubles.insert((service.to_owned(), Trouble::Stopped), text);
    }

    let partitions = session.insight().partitions();
    for broker in simulation.config().broker_indices() {
        let has_replicas = partitions.iter().any(|it| it.replicas.contains(&broker));
        if has_replicas && simulation.is_stopping_or_down(broker) {
            let id = owner(Peer::Broker(broker), session);
            let text = format!("broker {id} is left down, and still has replicas");
            troubles.insert((id, Trouble::Stopped), text);
        }
    }
    troubles
}

/// Whether an expectation is a user's limit, and no description of what the fault does.
fn is_limit(spec: &Spec) -> bool {
    !spec.is_lesson
        && match &spec.expectation.check {
            Check::Event(check) => check.at_least == 0,
            Check::Log { .. } => false,
            Check::Metric(_) | Check::No(_) => true,
        }
}

/// What the runbook has stopped or limited because it causes the incident, or as the playbook asks.
fn contained(session: &Session, handover: &Handover) -> Vec<String> {
    let entries = session.command_log().entries();
    let changes = |standing| {
        let commands = handover.commands(standing);
        commands.flat_map(|it| entries[it].impact.changes())
    };
    let stops = changes(Standing::Fix).filter(|it| it.after.is_fault());
    let all = changes(Standing::Containment).chain(stops);
    let hosts = all.flat_map(|it| it.property.hosts(session.simulation()));
    hosts.map(|it| owner(it, session)).collect()
}

/// The runbook's run after it has had time to settle, and the scenario that ends with it.
fn finished(mut played: Session, stage: &Stage) -> Result<(Run, Loaded), Exit> {
    let is_calm = |it: &Session| threats(it).keys().all(|it| it.1 != Trouble::Behind);
    let latest = played.now() + CATCHING_UP;
    played.advance_until(JUDGING, latest, Stride::Every(SETTLING), &is_calm)?;

    let end = (played.now() + SETTLING).min(played.end());
    if !stage.scenario.specs.iter().any(is_limit) {
        return Ok((Run::of(played, end)?, stage.scenario.clone()));
    }

    // Expectations are judged only in a run that reaches its own end.
    let end = end.max(SimTime::ZERO + stage.duration);
    let overrides = Overrides {
        until: Some(end.since(SimTime::ZERO)),
        ..stage.overrides.clone()
    };
    let scenario = stage.scenario.reopen(&overrides);
    let scenario = scenario.map_err(|it| refuse(rendered(&it)))?;
    Ok((Run::of(played.rerun_in(scenario.clone()), end)?, scenario))
}

/// The user's limits. `happens_anyway` tells whether a replay without the runbook passes a test.
fn checked(
    run: &Run,
    scenario: &Loaded,
    happens_anyway: impl Fn(&dyn Fn(&Run) -> bool) -> bool,
) -> Vec<Checked> {
    let judgements = run.session.insight().judgements();
    let limits = (0..judgements.len()).filter(|&it| is_limit(&scenario.specs[it]));
    let expectations = limits.map(|index| {
        let judgement = &judgements[index];
        let is_as_bad =
            |it: &Run| [judgement.outcome, Outcome::Failed].contains(&it.outcome(index));
        Checked {
            name: judgement.name.clone(),
            outcome: judgement.outcome,
            observed: judgement.observed.clone(),
            is_caused_by_runbook: judgement.outcome != Outcome::Held && !happens_anyway(&is_as_bad),
        }
    });
    expectations.collect()
}

/// With `is_strict`, failed records are harm even if the service has recovered.
pub(super) fn effects(
    played: Session,
    stage: &Stage,
    handover: &Handover,
    is_strict: bool,
) -> Result<Effects, Exit> {
    let mode = played.mode();
    let contained = contained(&played, handover);
    let (run, scenario) = finished(played, stage)?;
    let end = run.session.now();

    let replay = |scenario: &Loaded, lines: &[ScriptLine]| {
        let mut session = Session::open(scenario.clone(), Memory::ForwardsOnly);
        session.set_mode(mode);
        if !lines.is_empty() {
            session.play_lines(lines).ok()?;
        }
        Run::of(session, end).ok()
    };
    let solution = &scenario.playbook.solution.lines;
    let idle = LazyCell::new(|| replay(&scenario, &[]));
    let solved = LazyCell::new(|| (!solution.is_empty()).then(|| replay(&scenario, solution))?);
    // An incident can hide what is wrong with a cluster at all times, such as a disk that fills.
    let healthy = LazyCell::new(|| {
        (!scenario.setup.timeline.is_empty()).then(|| replay(&scenario.without_timeline(), &[]))?
    });
    let happens_anyway = |happens: &dyn Fn(&Run) -> bool| {
        idle.as_ref().is_some_and(happens)
            || solved.as_ref().is_some_and(happens)
            || healthy.as_ref().is_some_and(happens)
    };

    let expectations = checked(&run, &scenario, happens_anyway);

    let mut troubles = run.troubles.clone();
    troubles.retain(|key, _| !happens_anyway(&|it| it.troubles.contains_key(key)));
    let mut remarks = unsimulated(&run.session);
    for (service, &records) in run
        .failures
        .iter()
        .filter(|(it, _)| !contained.contains(it))
    {
        if records > 0 && !happens_anyway(&|it| it.has_failed(service)) {
            let text = failure_text(service, records);
            if is_strict {
                troubles
                    .entry((service.clone(), Trouble::Failing))
                    .or_insert(text);
            } else {
                remarks.push(text + ", which fails with --strict");
            }
        }
        if let Some(unsent) = run.never_sent(service)
            && !happens_anyway(&|it| it.never_sent(service).is_some())
        {
            let records = count(unsent, "record");
            remarks.push(format!(
                "`{service}` never sent {records}, which `min-delivered` can limit"
            ));
        }
    }
    troubles.retain(|(name, _), _| !contained.contains(name));
    interrupt::check()?;

    Ok(Effects {
        summary: SummaryTable::of(&run.session, &run.session.run_summary()),
        expectations,
        troubles: troubles.into_values().collect(),
        remarks,
    })
}
