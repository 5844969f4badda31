//! Ends the run of a runbook, and finds the harm that is the runbook's own: what happens neither
//! when nobody responds nor with the reference solution.

use std::cell::LazyCell;

use super::report::{Checked, Effects};
use super::{Stage, waiting};
use crate::app::{refuse, rendered};
use crate::compact::SortedMap;
use crate::insight::events::message::count;
use crate::insight::expect::expectation::Check;
use crate::insight::expect::judge::Outcome;
use crate::insight::expect::spec::Spec;
use crate::insight::names;
use crate::insight::run_summary::simulated;
use crate::os::Exit;
use crate::os::interrupt::{self, Interrupted};
use crate::rehearsal::handover::{Handover, Standing};
use crate::rehearsal::script::ScriptLine;
use crate::report::summary::SummaryTable;
use crate::scenario::Overrides;
use crate::session::{Memory, Session};
use crate::sim::config::Peer;
use crate::sim::time::SimTime;

/// The failed and refused records of each service.
type Failures = SortedMap<String, u64>;

/// A finished run.
struct Run {
    session: Session,
    failures: Failures,
    /// The failures before the last [`waiting::SETTLING`] of the run.
    earlier: Failures,
}

impl Run {
    fn of(mut session: Session, end: SimTime) -> Result<Self, Interrupted> {
        let before = SimTime::ZERO + end.since(SimTime::ZERO + waiting::SETTLING);
        session.run_to("judging the harm", before.max(session.now()))?;
        let earlier = failures(&session);

        session.run_to("judging the harm", end.max(session.now()))?;
        session.finish();
        Ok(Self {
            failures: failures(&session),
            earlier,
            session,
        })
    }

    fn has_failed(&self, service: &String) -> bool {
        self.failures.get(service).is_some_and(|&it| it > 0)
    }

    fn still_fails(&self, service: &String) -> bool {
        self.has_failed(service) && self.earlier.get(service) < self.failures.get(service)
    }

    fn outcome(&self, expectation: usize) -> Outcome {
        self.session.insight().judgements()[expectation].outcome
    }
}

fn failures(session: &Session) -> Failures {
    let simulation = session.simulation();
    let mut failures = Failures::new();
    for producer in simulated(simulation) {
        let tally = session.insight().ledger().of(producer);
        let service = names::service_of(simulation, producer).to_owned();
        *failures.entry(service).or_default() += tally.failed() + tally.refused;
    }
    failures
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

/// The services that the runbook has stopped or limited because they cause the incident.
fn contained(session: &Session, handover: &Handover) -> Vec<String> {
    let simulation = session.simulation();
    let entries = session.command_log().entries();
    let commands = handover.commands(Standing::Containment);
    let changes = commands.flat_map(|it| entries[it].impact.changes());
    let hosts = changes.flat_map(|it| it.property.hosts(simulation));
    hosts
        .filter_map(|host| match host {
            Peer::Producer(it) => Some(names::service_of(simulation, it).to_owned()),
            _ => None,
        })
        .collect()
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
    let mut scenario = stage.scenario.clone();
    let mut end = (played.now() + waiting::SETTLING).min(played.end());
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

    let services = run
        .failures
        .iter()
        .filter(|(it, _)| !contained.contains(it));
    let failing = services.filter_map(|(service, &records)| {
        let text = format!(
            "`{service}` had {} failed or refused",
            count(records, "record")
        );
        if run.still_fails(service) && !happens_anyway(&|it| it.still_fails(service)) {
            Some(format!("{text}, and still fails at the end"))
        } else {
            let counts = is_strict && records > 0;
            (counts && !happens_anyway(&|it| it.has_failed(service))).then_some(text)
        }
    });
    let failing = failing.collect();
    interrupt::check()?;

    Ok(Effects {
        summary: SummaryTable::of(&run.session, &run.session.run_summary()),
        expectations,
        failing,
    })
}
