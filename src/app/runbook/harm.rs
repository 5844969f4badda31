//! Ends the run of a runbook, and finds the harm that is the runbook's own: what does not happen
//! when nobody responds, with the reference solution, or without the incident.

use std::cell::{LazyCell, OnceCell};

use super::Stage;
use super::finding::{Finding, Severity};
use super::report::{Checked, Effects, Played};
use super::run::{Damage, JUDGING, Run, SETTLING, Trouble, damages, owner};
use crate::app::{refuse, rendered};
use crate::insight::verdict::expect::expectation::{Check, Expectation};
use crate::insight::verdict::expect::judge::Outcome;
use crate::os::{Exit, interrupt};
use crate::rehearsal::handover::{Handover, Standing};
use crate::rehearsal::script::ScriptLine;
use crate::report::summary::{Mark, SummaryTable};
use crate::scenario::{Overrides, Scenario};
use crate::session::{Memory, Session};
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
    /// The lines that have changed something, each with the run without it, apart from `intended`.
    suspects: Vec<(&'a Played, OnceCell<Option<Run>>)>,
    /// Those that say that their effect is intended, and the run without them all.
    intended: Vec<&'a Played>,
    unintended: OnceCell<Option<Run>>,
    handover: &'a Handover,
    idle: OnceCell<Option<Run>>,
    solved: OnceCell<Option<Run>>,
    healthy: OnceCell<Option<Run>>,
}

/// Whether a count is clearly above the one that happens `anyway`.
const fn exceeds(records: u64, anyway: u64) -> bool {
    anyway + anyway / MARGIN_PARTS < records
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
    let settled = (played.now() + SETTLING).min(played.end());
    let end = settled.max(SimTime::ZERO + stage.duration);
    if !stage.scenario.expectations.iter().any(is_limit) {
        // Without goals, only the whole scenario shows what the runbook had to prevent.
        let end = played.maintenance().map_or(settled, |_| end);
        return Ok((Run::of(played, end)?, stage.scenario.clone()));
    }

    // Expectations are judged only in a run that reaches its own end.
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
            // As for a user's script, a win then waits for the last line.
            session.expect_failed_inspections();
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

    /// Whether something no longer `happens` without the lines that say that they are intended.
    fn is_intended(&self, happens: impl Fn(&Run) -> bool) -> bool {
        let session = &self.run.session;
        let entries = self.intended.iter().flat_map(|it| it.actions.clone());
        let play = || Run::of(session.rerun_without(entries), session.now()).ok();
        !self.intended.is_empty()
            && self
                .unintended
                .get_or_init(play)
                .as_ref()
                .is_some_and(|it| !happens(it))
    }

    /// [`Self::blame`] for records that are held up or fail, which a line can say is intended.
    /// `remains` tells whether any of it happens in another run.
    fn blame_unless_intended(
        &self,
        finding: Finding,
        remains: impl Fn(&Run) -> bool,
        happens: impl Fn(&Run) -> bool,
    ) -> Finding {
        if self.is_intended(remains) {
            return finding.unless_intended(true);
        }
        self.blame(finding, happens).unless_intended(false)
    }

    /// The latest line without which something no longer `happens`. The runbook as a whole is
    /// known to cause it, so a single suspect needs no replay.
    fn culprit(&self, happens: impl Fn(&Run) -> bool) -> Option<&Played> {
        if let ([(only, _)], []) = (&self.suspects[..], &self.intended[..]) {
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
        let has_row = |standing| self.handover.commands(standing).next().is_some();
        let mut findings = Vec::new();
        let mut failing = Vec::new();

        for (key @ (name, trouble), text) in &self.run.troubles {
            let happens = |it: &Run| it.troubles.contains_key(key);
            let is_judged = *trouble == Trouble::MovedKeys && has_row(Standing::MovedKeys);
            if is_judged || contained.contains(name) || self.happens_anyway(happens) {
                continue;
            }

            let failure = Finding::effect(Severity::Failure, text);
            let finding = match trouble {
                Trouble::MovedKeys => self.blame(Finding::effect(Severity::Warning, text), happens),
                Trouble::Stopped | Trouble::FillingDisk => self.blame(failure, happens),
                Trouble::Failing | Trouble::Behind => {
                    self.blame_unless_intended(failure, happens, happens)
                }
            };
            if *trouble == Trouble::Failing && finding.severity == Severity::Failure {
                failing.push(name);
            }
            findings.push(finding);
        }

        for (key @ (name, damage), &records) in &self.run.damages {
            let is_judged = match damage {
                Damage::Lost | Damage::Skipped => self.is_explained(name, *damage),
                Damage::Failed => failing.contains(&name),
                Damage::NeverSent => false,
                Damage::Abandoned => !has_row(Standing::DiscardedRecords),
            };
            if !is_judged && !contained.contains(name) {
                findings.extend(self.of_count(key, records));
            }
        }
        findings
    }

    /// The finding about a count, if the runbook has caused it.
    fn of_count(&self, key: &(String, Damage), records: u64) -> Option<Finding> {
        let count = |run: &Run| *run.damages.get(key).unwrap_or(&0);
        let idle = || self.idle().map_or(0, count);
        // The solution may be faster than the runbook, so a count that it causes has no limit.
        if self.happens_anyway(|it| !exceeds(records, count(it)))
            || self.solved().is_some_and(|it| exceeds(count(it), idle()))
        {
            return None;
        }

        let (name, damage) = key;
        let finding = Finding::effect(Severity::Failure, damage.text(name, records));
        let happens = |it: &Run| records < CAUSE_FACTOR * count(it);
        Some(match damage {
            Damage::Lost | Damage::Skipped | Damage::Abandoned => self.blame(finding, happens),
            Damage::Failed | Damage::NeverSent => {
                self.blame_unless_intended(finding, |it| exceeds(count(it), idle()), happens)
            }
        })
    }

    /// The records that fail or stay unsent without the runbook, and that it does not save. Those
    /// from before it `begins` do not count.
    fn unprevented(&self, begins: SimTime) -> Vec<Finding> {
        let before = LazyCell::new(|| {
            let mut session = Session::open(self.scenario.clone(), Memory::ForwardsOnly);
            let _interrupted = session.run_to(JUDGING, begins);
            damages(&session)
        });
        let mut findings = Vec::new();
        for (key @ (name, damage), &records) in &self.run.damages {
            let is_undelivered = matches!(damage, Damage::Failed | Damage::NeverSent);
            let idle = is_undelivered.then(|| self.idle()).flatten();
            let Some(&anyway) = idle.and_then(|it| it.damages.get(key)) else {
                continue;
            };

            let before = *before.get(key).unwrap_or(&0);
            let [own, anyway] = [records, anyway].map(|it| it.saturating_sub(before));
            let is_unchanged = exceeds(records, before) && !exceeds(anyway, own);
            if is_unchanged || self.run.is_rising(key) {
                let text = damage.text(name, records) + ", which the runbook does not prevent";
                findings.push(Finding::effect(Severity::Failure, text).advising(
                    "That happens without the runbook too, so the scenario is an incident. To test \
                     maintenance, use a healthy scenario.",
                ));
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
        Outcome::Failed if checked.is_caused_by_runbook => (Severity::Failure, "fails"),
        Outcome::Failed => (Severity::Open, "fails with and without the runbook"),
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
    let notes = played
        .survey()
        .map(|it| it.open_risks())
        .unwrap_or_default();
    let maintenance = played.maintenance();

    let (run, scenario) = finished(played, stage)?;
    let entries = run.session.command_log().entries();
    let has_change = |line: &&Played| {
        entries
            .get(line.actions.clone())
            .unwrap_or_default()
            .iter()
            .any(|it| !it.scheduled.is_empty())
    };
    let (intended, suspects): (Vec<_>, Vec<_>) = lines
        .iter()
        .filter(has_change)
        .partition(|it| it.is_intended);
    let comparison = Comparison {
        run,
        scenario,
        suspects: suspects
            .into_iter()
            .map(|it| (it, OnceCell::new()))
            .collect(),
        intended,
        unintended: OnceCell::new(),
        handover,
        idle: OnceCell::new(),
        solved: OnceCell::new(),
        healthy: OnceCell::new(),
    };
    let expectations = comparison.expectations();
    // An incident breaks expectations before anyone can respond.
    let broken = expectations.iter().filter(|it| {
        it.is_caused_by_runbook || maintenance.is_some() && it.outcome == Outcome::Failed
    });
    let mut findings: Vec<_> = broken.map(of_expectation).collect();
    findings.extend(comparison.findings());

    let mut summary = comparison.run.summary();
    if let Some(begins) = maintenance {
        findings.extend(comparison.unprevented(begins));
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
