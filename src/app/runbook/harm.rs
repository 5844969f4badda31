//! Ends the run of a runbook, and finds the harm that is the runbook's own: what happens neither
//! when nobody responds nor with the reference solution.

use std::cell::LazyCell;

use super::Stage;
use super::report::{Checked, Effects};
use super::waiting::SETTLING;
use crate::app::{refuse, rendered};
use crate::compact::SortedMap;
use crate::insight::ending::Ending;
use crate::insight::events::message::count;
use crate::insight::expect::expectation::Check;
use crate::insight::expect::judge::Outcome;
use crate::insight::expect::spec::Spec;
use crate::insight::names;
use crate::insight::run_summary::simulated;
use crate::insight::warning::Subject;
use crate::os::Exit;
use crate::os::interrupt::{self, Interrupted};
use crate::rehearsal::handover::{Handover, Standing};
use crate::rehearsal::script::ScriptLine;
use crate::report::summary::SummaryTable;
use crate::scenario::Overrides;
use crate::session::until::Stride;
use crate::session::{Memory, Session};
use crate::sim::Simulation;
use crate::sim::config::Peer;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;

const JUDGING: &str = "judging the harm";
/// A backlog may rise for this long after the runbook, as a group's does while a producer drains.
const CATCHING_UP: SimSpan = SimSpan::from_seconds(120);

/// A finished run.
struct Run {
    session: Session,
    /// The failed and refused records of each service.
    failures: SortedMap<String, u64>,
    /// A clause for each service, group or broker that ends in trouble.
    troubles: SortedMap<String, String>,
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
                troubles.insert(service.clone(), text);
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
        let tally = session.insight().ledger().of(producer);
        let service = names::service_of(simulation, producer).to_owned();
        *failures.entry(service).or_default() += tally.failed() + tally.refused;
    }
    failures
}

fn failure_text(service: &str, records: u64) -> String {
    format!(
        "`{service}` had {} failed or refused",
        count(records, "record")
    )
}

/// The service, group or broker that a host belongs to.
fn owner(host: Peer, session: &Session) -> String {
    match host {
        Peer::Producer(it) => names::service_of(session.simulation(), it).to_owned(),
        _ => session.names().peer_name(host),
    }
}

/// The hosts whose backlog rises or whose disk fills, each with a clause that says so.
fn threats(session: &Session) -> impl Iterator<Item = (Peer, String)> {
    let threats = Ending::of(session.simulation(), session.insight()).threats;
    threats.into_iter().filter_map(|threat| {
        let host = match threat.subject {
            Subject::Producer(it) => Peer::Producer(it),
            Subject::Group(it) => Peer::Group(it),
            Subject::Broker(it) => Peer::Broker(it),
            _ => return None,
        };
        Some((host, threat.text))
    })
}

/// The [`threats`], the services that are stopped, and the brokers that are down with replicas.
fn troubles(session: &Session) -> SortedMap<String, String> {
    let simulation = session.simulation();
    let mut troubles = SortedMap::new();
    troubles.extend(threats(session).map(|(host, text)| (owner(host, session), text)));

    let mut has_instance = SortedMap::<&str, bool>::new();
    for producer in applications(simulation) {
        let service = names::service_of(simulation, producer);
        *has_instance.entry(service).or_default() |=
            simulation.producer(producer).state != ProcessState::Exited;
    }
    for (service, _) in has_instance.into_iter().filter(|&(_, runs)| !runs) {
        troubles.insert(service.to_owned(), format!("`{service}` is left stopped"));
    }

    let partitions = session.insight().partitions();
    for broker in simulation.config().broker_indices() {
        let has_replicas = partitions.iter().any(|it| it.replicas.contains(&broker));
        if has_replicas && simulation.is_stopping_or_down(broker) {
            let id = owner(Peer::Broker(broker), session);
            let text = format!("broker {id} is left down, and still has replicas");
            troubles.insert(id, text);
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

/// With `is_strict`, failed records are harm even if the service has recovered.
pub(super) fn effects(
    mut played: Session,
    stage: &Stage,
    handover: &Handover,
    is_strict: bool,
) -> Result<Effects, Exit> {
    let mode = played.mode();
    let contained = contained(&played, handover);
    let is_calm = |it: &Session| threats(it).next().is_none();
    played.advance_until(
        JUDGING,
        played.now() + CATCHING_UP,
        Stride::Every(SETTLING),
        &is_calm,
    )?;

    let mut scenario = stage.scenario.clone();
    let mut end = (played.now() + SETTLING).min(played.end());
    // Expectations are judged only in a run that reaches its own end.
    let session = if scenario.specs.iter().any(is_limit) {
        end = end.max(SimTime::ZERO + stage.duration);
        let overrides = Overrides {
            until: Some(end.since(SimTime::ZERO)),
            ..stage.overrides.clone()
        };
        scenario = scenario
            .reopen(&overrides)
            .map_err(|it| refuse(rendered(&it)))?;
        played.rerun_in(scenario.clone())
    } else {
        played
    };
    let run = Run::of(session, end)?;

    let replay = |lines: &[ScriptLine]| {
        let mut session = Session::open(scenario.clone(), Memory::ForwardsOnly);
        session.set_mode(mode);
        if !lines.is_empty() {
            session.play_lines(lines).ok()?;
        }
        Run::of(session, end).ok()
    };
    let solution = &scenario.playbook.solution.lines;
    let idle = LazyCell::new(|| replay(&[]));
    let solved = LazyCell::new(|| (!solution.is_empty()).then(|| replay(solution))?);
    let happens_anyway = |happens: &dyn Fn(&Run) -> bool| {
        idle.as_ref().is_some_and(happens) || solved.as_ref().is_some_and(happens)
    };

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
    let expectations = expectations.collect();

    let mut troubles = run.troubles.clone();
    troubles.retain(|name, _| !happens_anyway(&|it| it.troubles.contains_key(name)));
    for (service, &records) in run.failures.iter().filter(|_| is_strict) {
        if records > 0 && !happens_anyway(&|it| it.has_failed(service)) {
            let text = || failure_text(service, records);
            troubles.entry(service.clone()).or_insert_with(text);
        }
    }
    troubles.retain(|name, _| !contained.contains(name));
    interrupt::check()?;

    Ok(Effects {
        summary: SummaryTable::of(&run.session, &run.session.run_summary()),
        expectations,
        troubles: troubles.into_values().collect(),
    })
}
