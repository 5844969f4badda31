//! Plays doing nothing, the solution and the trap of one scenario, and finds their problems.

use serde::Serialize;

use super::{Job, notes, reckless};
use crate::os::interrupt::Interrupted;
use crate::rehearsal::log::Kind;
use crate::rehearsal::playbook::Predicate;
use crate::rehearsal::script::{Moment, ScriptLine};
use crate::rehearsal::{AlertState, Mode, Verdict, grade};
use crate::scenario::Scenario;
use crate::session::Session;
use crate::sim::time::SimSpan;
use crate::text::number::moment;

/// A trap that wins must score at least this much less than the solution.
const TRAP_PENALTY_MIN: u32 = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Run {
    #[strum(to_string = "doing nothing")]
    DoingNothing,
    #[strum(to_string = "the solution")]
    Solution,
    #[strum(to_string = "the trap")]
    Trap,
    /// The trials that choose the victims of `--on` or a variant.
    #[strum(to_string = "the incident")]
    Fit,
    #[strum(to_string = "reckless attempts")]
    Reckless,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Flaw {
    NoPage,
    EarlyPage,
    DoingNothingWins,
    NoSolution,
    RefusedLine,
    ForbiddenLine,
    UndescribedCause,
    UnmetGoal,
    WrongDiagnosis,
    TrapWins,
    DoesNotApply,
}

impl Flaw {
    const fn help(self) -> &'static str {
        match self {
            Self::NoPage => {
                "make the fault stronger or longer, or lower an alert's threshold or its `for`; \
                 `kdrill alerts` shows what each rule sees"
            }
            Self::EarlyPage => {
                "raise the alert's threshold or its `for`, or start the fault later; \
                 `[rehearsal] begins` is the first timeline entry by default"
            }
            Self::DoingNothingWins => {
                "make the fault last, or add a [[victory]] that it breaks; a goal without `for` is \
                 met by a single good sample"
            }
            Self::NoSolution => "add `solution = [\"at page+5s COMMAND\"]` to [rehearsal]",
            Self::RefusedLine => {
                "use a command that an operator has, at `page+TIME`; add an [[escalation]] for a \
                 fault that only another team can repair"
            }
            Self::ForbiddenLine => "remove the command from the solution, or from `forbid`",
            Self::UndescribedCause => {
                "spell the cause in `[rehearsal] causes` as in `diagnosis`, and describe it"
            }
            Self::UnmetGoal => {
                "complete the solution, relax the goal, or allow more time with `deadline` and \
                 `duration`"
            }
            Self::WrongDiagnosis => {
                "end the solution with `diagnose CAUSE`, for a cause in `[rehearsal] diagnosis`"
            }
            Self::TrapWins => {
                "add a [[victory]] that the trap breaks, or a [[step]] that forbids it"
            }
            Self::DoesNotApply => {
                "say what the targets need and how the fault scales in [portable]; `--variant 0` \
                 verifies only the incident as written"
            }
        }
    }

    fn with(self, text: String) -> Problem {
        let kind = self;
        let help = self.help();
        Problem { kind, text, help }
    }
}

#[derive(Debug, Serialize)]
pub(super) struct Problem {
    kind: Flaw,
    pub(super) text: String,
    pub(super) help: &'static str,
}

/// One run, and what is wrong with it.
#[derive(Debug, Serialize)]
pub(super) struct Row {
    run: Run,
    /// `None` unless it was played and won.
    score: Option<u32>,
    /// As a sentence.
    pub(super) result: String,
    pub(super) problems: Vec<Problem>,
    /// Observations that fail nothing.
    pub(super) notes: Vec<String>,
}

impl Row {
    /// A setting that does not apply is a problem only if the author
    /// or the command line asks for it.
    pub(super) fn unfit(why: &str, is_required: bool) -> Self {
        let mut row = Self::unplayed(
            Run::Fit,
            "does not apply",
            Flaw::DoesNotApply.with(why.to_owned()),
        );
        if !is_required {
            row.problems.clear();
            row.notes
                .push(format!("{why}; a [portable] table can adapt it"));
        }
        row
    }

    pub(super) fn is_unfit(&self) -> bool {
        self.run == Run::Fit
    }

    fn unplayed(run: Run, result: &str, problem: Problem) -> Self {
        Self {
            run,
            score: None,
            result: format!("{run} {result}"),
            problems: vec![problem],
            notes: Vec::new(),
        }
    }

    fn of(run: Run, session: &Session, problems: Vec<Problem>) -> Self {
        let score = score(session);
        let result = score.map_or("loses".to_owned(), |it| format!("wins with {it} points"));
        let page = match (run, session.called_at()) {
            (Run::DoingNothing, Some(at)) => format!(" pages at {} and", moment(at)),
            (Run::DoingNothing, None) => " does not page, and".to_owned(),
            _ => String::new(),
        };
        Self {
            run,
            score,
            result: format!("{run}{page} {result}"),
            problems,
            notes: Vec::new(),
        }
    }
}

/// The rows of a scenario. If it `is_fitted`, the trials have checked doing nothing already.
pub(super) fn of(
    scenario: &Scenario,
    mode: Mode,
    is_fitted: bool,
    job: &Job<'_>,
) -> Result<Vec<Row>, Interrupted> {
    let solution = &scenario.playbook.solution.lines;
    let trap = &scenario.playbook.trap.lines;
    let paged = Session::trial(scenario.clone(), mode, &[&solution[..], trap].concat())?;
    let mut rows = Vec::new();
    if !is_fitted {
        let mut idle = paged.clone();
        idle.play_idle().map_err(|_| Interrupted)?;
        let mut problems = page_problems(&idle);
        let text = "the goals are met without any action".to_owned();
        problems.extend(score(&idle).map(|_| Flaw::DoingNothingWins.with(text)));
        rows.push(Row::of(Run::DoingNothing, &idle, problems));
        if idle.called_at().is_none() {
            // Scripts count from the page.
            return Ok(rows);
        }
    }
    let (solved, mut problems) = played(&paged, solution);
    problems.extend(solution_problems(&solved));
    rows.push(if solution.is_empty() {
        let problem = Flaw::NoSolution.with("nothing shows that it can be won".to_owned());
        Row::unplayed(Run::Solution, "is missing", problem)
    } else {
        Row {
            notes: notes::of_solution(scenario, &solved)?,
            ..Row::of(Run::Solution, &solved, problems)
        }
    });
    if !trap.is_empty() {
        let (trapped, problems) = played(&paged, trap);
        let mut row = Row::of(Run::Trap, &trapped, problems);
        if row.score.is_some() {
            let (informed, _) = played(&paged, &[&reads(&solved)[..], trap].concat());
            let is_full = |it: &u32| it + TRAP_PENALTY_MIN > score(&solved).unwrap_or(0);
            if let Some(score) = score(&informed).filter(is_full) {
                let text =
                    format!("with the solution's inspections and diagnosis, it scores {score}");
                row.problems.push(Flaw::TrapWins.with(text));
            }
        }
        rows.push(row);
    }
    if job.is_detailed
        && let Some(reference) = score(&solved)
    {
        rows.push(reckless(&paged, &solved, reference));
    }
    Ok(rows)
}

/// Plays each reckless attempt with the solution's inspections and diagnosis.
fn reckless(paged: &Session, solved: &Session, reference: u32) -> Row {
    let attempts = reckless::attempts(paged);
    let mut wins = Vec::new();
    let mut notes = Vec::new();
    for attempt in &attempts {
        let mut session = paged.clone();
        session.expect_saved_attempt();
        let _interrupted = session.play(&[&reads(solved)[..], &attempt.lines].concat());
        let Some(score) = score(&session) else {
            continue;
        };
        let advice = if score + TRAP_PENALTY_MIN > reference {
            "; if that is no fix, add a [[victory]] that it breaks"
        } else {
            ""
        };
        notes.push(format!("{} wins with {score} points{advice}", attempt.name));
        wins.push(score);
    }
    Row {
        run: Run::Reckless,
        result: format!(
            "{} of {} {} lose",
            attempts.len() - wins.len(),
            attempts.len(),
            Run::Reckless
        ),
        score: wins.into_iter().max(),
        problems: Vec::new(),
        notes,
    }
}

/// The inspections and the diagnosis of a run, as lines for the time of the page.
fn reads(session: &Session) -> Vec<ScriptLine> {
    let entries = session.command_log().entries().iter();
    let lines = entries
        .filter(|it| it.kind == Kind::Read)
        .map(|it| ScriptLine {
            number: 0,
            when: Moment::AfterPage(SimSpan::ZERO),
            command: it.line.clone(),
        });
    lines.collect()
}

/// The score of a run that was won.
fn score(session: &Session) -> Option<u32> {
    session
        .debrief()
        .filter(|_| session.is_won())
        .map(|it| it.score)
}

/// A script's run from `paged`, and its invalid or refused lines.
fn played(paged: &Session, lines: &[ScriptLine]) -> (Session, Vec<Problem>) {
    let mut session = paged.clone();
    let invalid = session.play(lines).err().map(|it| it.to_string());
    let entries = session.command_log().entries().iter();
    let refused = entries.filter_map(|entry| match &entry.kind {
        Kind::Refused(why) => Some(format!("`{}` was refused: {why}", entry.line)),
        _ => None,
    });
    let problems = refused.chain(invalid).map(|it| Flaw::RefusedLine.with(it));
    let problems = problems.collect();
    (session, problems)
}

/// The first page must come after the fault. A rule that fires before the fault never pages.
fn page_problems(idle: &Session) -> Vec<Problem> {
    let Some(rehearsal) = idle.rehearsal() else {
        return Vec::new();
    };
    let playbook = rehearsal.playbook();
    let page = rehearsal.pages().first();
    let problems = playbook
        .alerts
        .iter()
        .enumerate()
        .filter_map(|(index, alert)| {
            let fired = match (page, rehearsal.alert(index)) {
                (Some(page), _) => {
                    (page.alert == index && page.fired < playbook.begins).then_some(page.fired)?
                }
                (None, AlertState::Firing { since }) => since,
                (None, _) => {
                    let unmatched = match alert.check.predicate {
                        Predicate::Rule(rule) => idle.insight().monitor().unmatched(rule),
                        _ => None,
                    };
                    let why = unmatched
                        .map_or_else(String::new, |it| format!(": it finds no series for {it}"));
                    return Some(Flaw::NoPage.with(format!("`{}` never pages{why}", alert.name)));
                }
            };
            let name = &alert.name;
            let fired = moment(fired);
            let begins = moment(playbook.begins);
            Some(Flaw::EarlyPage.with(format!(
                "`{name}` fires at {fired}, before the fault at {begins}"
            )))
        });
    problems.collect()
}

fn solution_problems(solved: &Session) -> Vec<Problem> {
    let Some(review) = solved.debrief() else {
        return Vec::new();
    };
    let is_lost = matches!(solved.verdict(), Verdict::Lost { .. });
    let goals = review.goals.iter();
    let unmet = goals.filter(|it| is_lost && !it.is_reached).map(|goal| {
        let condition = goal
            .condition
            .as_deref()
            .unwrap_or("has no value at the end");
        Flaw::UnmetGoal.with(format!("the goal \"{}\" {condition}", goal.name))
    });
    let mut problems: Vec<_> = unmet.collect();
    if is_lost && problems.is_empty() {
        let text = "the goals did not hold together for long enough after the page".to_owned();
        problems.push(Flaw::UnmetGoal.with(text));
    }
    let rehearsal = solved.rehearsal().into_iter();
    let entries = solved.command_log().entries();
    let forbidden = rehearsal
        .flat_map(|it| grade::forbidden(it, entries))
        .map(|it| entries[it].quoted());
    problems.extend(forbidden.map(|it| Flaw::ForbiddenLine.with(format!("a step forbids `{it}`"))));
    let playbook = solved.playbook();
    let mut offered = playbook.offered_causes().into_iter();
    if !playbook.causes.is_empty() && offered.any(|it| it.1.is_empty()) {
        let text = "`causes` does not describe every cause in `diagnosis`".to_owned();
        problems.push(Flaw::UndescribedCause.with(text));
    }
    let diagnosis = &review.diagnosis;
    if diagnosis.is_correct == Some(false) && solved.verdict() != Verdict::UnderWay {
        let named = diagnosis.named.as_deref().unwrap_or("missing");
        let accepted = diagnosis.accepted.join(" or ");
        problems.push(
            Flaw::WrongDiagnosis.with(format!("its diagnosis is {named}; the cause is {accepted}")),
        );
    }
    problems
}
