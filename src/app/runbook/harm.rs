//! Ends the run of a runbook, and finds the harm that is the runbook's own: what does not happen
//! when nobody responds, with the reference solution, or without the incident.

use std::cell::OnceCell;

use super::Stage;
use super::finding::{Finding, Severity};
use super::report::{Checked, Effects, Played};
use super::run::{Damage, JUDGING, Run, SETTLING, Trouble, owner};
use crate::app::{refuse, rendered};
use crate::compact::SortedSet;
use crate::insight::verdict::expect::expectation::{Check, Expectation};
use crate::insight::verdict::expect::judge::Outcome;
use crate::os::{Exit, interrupt};
use crate::rehearsal::handover::{Handover, Standing};
use crate::rehearsal::script::ScriptLine;
use crate::report::summary::{Mark, SummaryTable};
use crate::scenario::{Overrides, Scenario};
use crate::session::{Memory, Session};
use crate::sim::command::Command;
use crate::sim::config::Peer;
use crate::sim::time::{SimSpan, SimTime};

/// A count may exceed that of a run without the runbook by 1/N, because any command shifts the
/// timing of an incident's own harm.
const MARGIN_PARTS: u64 = 10;
/// The most lines that are left out in turn, to find the one that causes a harm.
const SUSPECTS_MAX: usize = 6;
/// A line is the cause of a count that is at least this many times that of a replay without it.
const CAUSE_FACTOR: u64 = 2;

/// The runbook's run, and the runs without it. Each is played only if a comparison needs it.
struct Comparison<'a> {
    run: Run,
    scenario: Scenario,
    /// The lines that have changed something, each with the run without it.
    suspects: Vec<(&'a Played, OnceCell<Option<Run>>)>,
    handover: &'a Handover,
    idle: OnceCell<Option<Run>>,
    solved: OnceCell<Option<Run>>,
    healthy: OnceCell<Option<Run>>,
}

/// Whether a count is clearly above the one that happens `anyway`.
const fn exceeds(records: u64, anyway: u64) -> bool {
    anyway + anyway / MARGIN_PARTS < records
}

/// A clause for each setting of the runbook whose effect the simulation lacks.
fn unsimulated(session: &Session) -> Vec<String> {
    let mut keys = SortedSet::<&str>::new();
    let commands = session.journal().iter();
    for command in commands.flat_map(|it| &it.operation.commands) {
        if let Command::StoreQuota(_, key, Some(_)) = command {
            keys.extend([&key[..]]);
        }
        let own = command.unsimulated_keys(session.simulation().config());
        keys.extend(own.into_iter().map(String::as_str));
    }

    keys.into_iter()
        .map(|key| format!("the effect of `{key}` is not simulated"))
        .collect()
}

/// Whether an expectation is a user's limit, and no description of what the fault does.
fn is_limit(spec: &Expectation) -> bool {
    !spec.is_lesson
        && match &spec.check {
            Check::Event(check) => check.at_least == 0,
            Check::Log { .. } | Check::LeftOut(_) => false,
            Check::Metric(_) | Check::No { .. } | Check::Limit(_) => true,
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
fn finished(played: Session, stage: &Stage) -> Result<(Run, Scenario), Exit> {
    let end = (played.now() + SETTLING).min(played.end());
    if !stage.scenario.expectations.iter().any(is_limit) {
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

impl Comparison<'_> {
    fn replay(&self, scenario: &Scenario, lines: &[ScriptLine]) -> Option<Run> {
        let mut session = Session::open(scenario.clone(), Memory::ForwardsOnly);
        session.set_mode(self.run.session.mode());
        if !lines.is_empty() {
            session.play_lines(lines).ok()?;
        }
        Run::of(session, self.run.session.now()).ok()
    }

    /// The run without the runbook. A runbook that changes nothing needs no replay.
    fn idle(&self) -> Option<&Run> {
        if self.run.session.journal().is_empty() {
            return Some(&self.run);
        }
        self.idle
            .get_or_init(|| self.replay(&self.scenario, &[]))
            .as_ref()
    }

    fn solved(&self) -> Option<&Run> {
        let solution = &self.scenario.playbook.solution.lines;
        solution.first()?;
        self.solved
            .get_or_init(|| self.replay(&self.scenario, solution))
            .as_ref()
    }

    /// An incident can hide what is wrong with a cluster at all times, such as a disk that fills.
    fn healthy(&self) -> Option<&Run> {
        self.scenario.config.timeline.first()?;
        let replay = || self.replay(&self.scenario.without_timeline(), &[]);
        self.healthy.get_or_init(replay).as_ref()
    }

    fn happens_anyway(&self, happens: impl Fn(&Run) -> bool + Copy) -> bool {
        self.idle().is_some_and(happens)
            || self.solved().is_some_and(happens)
            || self.healthy().is_some_and(happens)
    }

    /// The latest line without which something no longer `happens`. The runbook as a whole is
    /// known to cause it, so a single suspect needs no replay.
    fn culprit(&self, happens: impl Fn(&Run) -> bool) -> Option<&Played> {
        if let [(only, _)] = self.suspects[..] {
            return Some(only);
        }

        let session = &self.run.session;
        let mut suspects = self.suspects.iter().rev().take(SUSPECTS_MAX);
        let found = suspects.find(|(line, replay)| {
            let play = || Run::of(session.rerun_without(line.actions.clone()), session.now()).ok();
            replay
                .get_or_init(play)
                .as_ref()
                .is_some_and(|it| !happens(it))
        });
        found.map(|it| it.0)
    }

    /// Gives a finding its line, and what the handover says about that line.
    fn blame(&self, mut finding: Finding, happens: impl Fn(&Run) -> bool) -> Finding {
        let Some(line) = self.culprit(happens) else {
            return finding;
        };
        if let Some(row) = self
            .handover
            .rows()
            .iter()
            .find(|it| line.has_any(&it.entries))
        {
            // A row with a warning has a finding of its own.
            if !row.standing.is_warning() {
                finding.advice = Some(format!("After this line, {}.", row.text()));
            }
            finding.undo = row.single_undo();
        }
        finding.at(Some(line.line))
    }

    /// The user's limits.
    fn expectations(&self) -> Vec<Checked> {
        let judgements = self.run.session.insight().judgements();
        let limits = (0..judgements.len()).filter(|&it| is_limit(&self.scenario.expectations[it]));
        let expectations = limits.map(|index| {
            let judgement = &judgements[index];
            let is_as_bad = |other: &Run| {
                let outcome = other.session.insight().judgements()[index].outcome;
                [judgement.outcome, Outcome::Failed].contains(&outcome)
            };
            Checked {
                name: judgement.name.clone(),
                outcome: judgement.outcome,
                observed: judgement.observed.clone(),
                is_caused_by_runbook: judgement.outcome != Outcome::Held
                    && !self.happens_anyway(is_as_bad),
            }
        });
        expectations.collect()
    }

    /// Whether a row of the handover accounts for a service's lost or a group's skipped records.
    fn is_explained(&self, name: &str, damage: Damage) -> bool {
        self.handover.explained_losses.iter().any(|&host| {
            matches!(host, Peer::Group(_)) == (damage == Damage::Skipped)
                && owner(host, &self.run.session) == name
        })
    }

    /// The troubles and counts that the runbook has caused.
    fn findings(&self) -> Vec<Finding> {
        let contained = contained(&self.run.session, self.handover);
        let mut findings = Vec::new();
        let mut failing = Vec::new();

        let has_moved_keys = self.handover.commands(Standing::MovedKeys).next().is_some();
        for (key @ (name, trouble), text) in &self.run.troubles {
            let happens = |it: &Run| it.troubles.contains_key(key);
            let finding = match trouble {
                Trouble::MovedKeys if has_moved_keys => continue,
                Trouble::MovedKeys => Finding::effect(Severity::Warning, text),
                _ => Finding::effect(Severity::Failure, text),
            };
            if !contained.contains(name) && !self.happens_anyway(happens) {
                findings.push(self.blame(finding, happens));
                failing.extend((*trouble == Trouble::Failing).then_some(name));
            }
        }

        for (key @ (name, damage), &records) in &self.run.damages {
            let (severity, is_judged) = match damage {
                Damage::Lost | Damage::Skipped => {
                    (Severity::Failure, self.is_explained(name, *damage))
                }
                Damage::Failed => (Severity::Warning, failing.contains(&name)),
                Damage::NeverSent => (Severity::Warning, false),
            };
            let is_as_bad = |other: &Run| {
                other
                    .damages
                    .get(key)
                    .is_some_and(|&it| !exceeds(records, it))
            };
            // The solution may be faster than the runbook, so its counts are no limit.
            let is_accepted = || self.solved().is_some_and(|it| it.damages.contains_key(key));
            if !is_judged
                && !contained.contains(name)
                && !self.happens_anyway(is_as_bad)
                && !is_accepted()
            {
                let finding = Finding::effect(severity, damage.text(name, records));
                let happens = |it: &Run| {
                    it.damages
                        .get(key)
                        .is_some_and(|&it| records < CAUSE_FACTOR * it)
                };
                findings.push(self.blame(finding, happens));
            }
        }
        findings
    }

    /// The summary of the run without the runbook. A cluster that has only good marks at the end of
    /// its scenario's `duration` is taken to keep them, which saves most of a long replay.
    fn idle_summary(&self, duration: SimSpan) -> Option<SummaryTable> {
        let session = &self.run.session;
        let has_changes = !session.journal().is_empty();
        let early = SimTime::ZERO + duration;
        if has_changes && self.idle.get().is_none() && early < session.now() {
            let mut idle = Session::open(self.scenario.clone(), Memory::ForwardsOnly);
            idle.run_to(JUDGING, early).ok()?;
            let summary = SummaryTable::of(&idle, &idle.run_summary());
            if summary.rows.iter().all(|it| it.mark <= Some(Mark::Ok)) {
                return Some(summary);
            }
            self.idle.get_or_init(|| Run::of(idle, session.now()).ok());
        }
        self.idle().map(Run::summary)
    }

    /// Marks the summary's problems that maintenance has not caused, and returns the others.
    fn attribute(&self, summary: &mut SummaryTable, duration: SimSpan) -> Vec<Finding> {
        let other = OnceCell::new();
        let mut findings = Vec::new();
        for row in summary
            .rows
            .iter_mut()
            .filter(|it| it.mark == Some(Mark::Problem))
        {
            let other = other.get_or_init(|| self.idle_summary(duration).unwrap_or_default());
            if other
                .rows
                .iter()
                .any(|it| it.kind == row.kind && it.mark == row.mark)
            {
                row.introduce("a problem without the runbook too");
            } else {
                let text = format!(
                    "the runbook affects {}: {}",
                    <&str>::from(row.kind).to_lowercase(),
                    row.text()
                );
                findings.push(Finding::effect(Severity::Note, text));
            }
        }
        findings
    }
}

fn of_expectation(checked: &Checked) -> Finding {
    let Checked { name, observed, .. } = checked;
    let (severity, verb) = match checked.outcome {
        Outcome::Failed => (Severity::Failure, "fails"),
        _ => (Severity::Open, "is inconclusive"),
    };
    Finding::effect(severity, format!("the expectation \"{name}\" {verb}"))
        .advising(format!("Observed: {observed}."))
}

/// What the whole run shows, and the findings about it that the handover does not have.
pub(super) fn effects(
    played: Session,
    stage: &Stage,
    lines: &[Played],
    handover: &Handover,
) -> Result<(Effects, Vec<Finding>), Exit> {
    let mut notes = played
        .survey()
        .map(|it| it.open_risks())
        .unwrap_or_default();
    notes.extend(unsimulated(&played));

    let (run, scenario) = finished(played, stage)?;
    let entries = run.session.command_log().entries();
    let has_change = |line: &&Played| {
        entries
            .get(line.actions.clone())
            .unwrap_or_default()
            .iter()
            .any(|it| !it.scheduled.is_empty())
    };
    let suspects = lines
        .iter()
        .filter(has_change)
        .map(|it| (it, OnceCell::new()))
        .collect();
    let comparison = Comparison {
        run,
        scenario,
        suspects,
        handover,
        idle: OnceCell::new(),
        solved: OnceCell::new(),
        healthy: OnceCell::new(),
    };
    let expectations = comparison.expectations();
    let broken = expectations.iter().filter(|it| it.is_caused_by_runbook);
    let mut findings: Vec<_> = broken.map(of_expectation).collect();
    findings.extend(comparison.findings());

    let mut summary = comparison.run.summary();
    if comparison.scenario.playbook.victory.is_empty() {
        let problems = comparison.attribute(&mut summary, stage.duration);
        let is_explained =
            !findings.is_empty() || handover.loss().is_some() || handover.withheld > 0;
        findings.extend(problems.into_iter().filter(|_| !is_explained));
    }
    findings.extend(
        notes
            .into_iter()
            .map(|it| Finding::effect(Severity::Note, it)),
    );
    interrupt::check()?;

    Ok((
        Effects {
            summary,
            expectations,
        },
        findings,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_is_the_runbooks_from_a_tenth_above_that_of_another_run() {
        assert!(exceeds(1, 0) && !exceeds(0, 0));
        assert!(exceeds(111, 100) && !exceeds(110, 100));
    }
}
