//! Plays a script of timed commands in a rehearsal.

use crate::command::prompt;
use crate::command::prompt::table::{Line, SessionCommand};
use crate::insight::comparison::Summary;
use crate::insight::measurement::delay;
use crate::insight::run_summary::RunSummary;
use crate::rehearsal::debrief::Debrief;
use crate::rehearsal::debrief::comparison::Outcome;
use crate::rehearsal::log::Kind;
use crate::rehearsal::result_note::ResultNote;
use crate::rehearsal::script::{Moment, ScriptLine, ScriptProblem};
use crate::rehearsal::{Mode, Verdict};
use crate::sim::time::SimTime;

use super::Session;
use super::until::Stride;

/// The other runs of a debrief's comparison, and the mode that they were played in.
pub(crate) type Trials = (Mode, Vec<Outcome>);

impl Session {
    /// Plays a script until the rehearsal is won or lost, or the run is over.
    #[doc(hidden)]
    pub fn play(&mut self, lines: &[ScriptLine]) -> Result<(), ScriptProblem> {
        self.play_lines(lines)?;
        self.finish();
        Ok(())
    }

    /// [`Self::play`], after which the run can go on.
    pub(crate) fn play_lines(&mut self, lines: &[ScriptLine]) -> Result<(), ScriptProblem> {
        let stride = Stride::Every(self.spec.scenario.config.sample);
        self.prepare_queries(lines.iter().map(|it| it.command.as_str()));
        let mut left: Vec<&ScriptLine> = lines.iter().collect();
        while self.verdict() == Verdict::UnderWay {
            let page = self.paged_at();
            let due_at = |line: &ScriptLine| match line.when {
                Moment::At(at) => Some(at),
                Moment::AfterPage(span) => page.map(|page| page + span),
            };
            let now = self.now();
            let is_due = |line: &&ScriptLine| due_at(line).is_some_and(|at| at <= now);
            if self.spec.attempt.failures.is_some() {
                let is_awaited = |line: &&ScriptLine| {
                    self.delays_win(due_at(line).unwrap_or(now), &line.command)
                };
                // A line may take any time, so the end is known only once the last one has run.
                self.spec.attempt.script_end = if left.iter().any(is_awaited) {
                    SimTime::NEVER
                } else {
                    self.spec.attempt.script_end.min(now)
                };
            }
            if let Some(index) = left.iter().position(is_due) {
                self.type_line(left.remove(index))?;
                continue;
            }
            if self.end() <= now {
                break;
            }
            let due = left.iter().filter_map(|line| due_at(line)).min();
            let has_news = |it: &Self| it.verdict() != Verdict::UnderWay || it.paged_at() != page;
            self.advance_until("playing", due.unwrap_or(SimTime::NEVER), stride, &has_news)
                .map_err(|interrupted| ScriptProblem {
                    line: left.first().map_or(0, |it| it.number),
                    text: interrupted.to_string(),
                })?;
        }
        // The cause can be named until the debrief.
        for line in left {
            let first = line.command.trim_start().lines().next().unwrap_or_default();
            if let Line::Session(SessionCommand::Diagnose(_)) = self.parse_script_line(first) {
                self.type_line(line)?;
            } else {
                self.spec.attempt.unplayed.push(line.number);
            }
        }
        Ok(())
    }

    /// Whether a win waits for a line of a user's script. A saved attempt ends as it did.
    fn delays_win(&self, at: SimTime, command: &str) -> bool {
        let first = command.trim_start().lines().next().unwrap_or_default();
        !self.spec.attempt.is_saved
            && self.rehearsal().is_some_and(|it| at < it.deadline())
            && !matches!(
                self.parse_script_line(first),
                Line::Rehearsal(_)
                    | Line::Session(SessionCommand::Diagnose(_) | SessionCommand::Wait(_))
            )
    }

    /// Makes a win wait for a line that the caller is going to type.
    pub(crate) fn expect_line(&mut self, at: SimTime, command: &str) {
        if self.delays_win(at, command) {
            self.spec.attempt.script_end = self.spec.attempt.script_end.max(at);
        }
    }

    /// The debrief's attempt as a script with its result, and without the secrets known by now.
    pub(crate) fn attempt_script(&self, debrief: &Debrief) -> String {
        let mask = |input: &str| self.shell.secrets.mask_for_replay(input);
        let note = ResultNote::of(debrief).comment();
        format!("{note}\n{}", debrief.transcript.script(&mask))
    }

    /// Lets [`Session::play`] go on after an invalid line, as the operator of a saved attempt did.
    pub(crate) const fn expect_saved_attempt(&mut self) {
        self.spec.attempt.is_saved = true;
    }

    /// Lets [`Session::play`] go on after an inspection that fails, and list it in the debrief.
    pub(crate) fn expect_failed_inspections(&mut self) {
        self.spec.attempt.failures = Some(Vec::new());
    }

    /// The time from which `after page` counts.
    fn paged_at(&self) -> Option<SimTime> {
        let page = self.rehearsal()?.pages().first().map(|it| it.fired);
        page.or(self.called_at().filter(|_| self.mode() == Mode::Operator))
    }

    /// A refused change or failed inspection is part of the attempt; an invalid change before the
    /// recovery is an error.
    fn type_line(&mut self, line: &ScriptLine) -> Result<(), ScriptProblem> {
        if let Line::Rehearsal(command) = self.parse_script_line(&line.command) {
            let _reply = self.rehearsal_command(command);
            return Ok(());
        }
        let before = self.command_log().entries().len();
        let result = self.command(line.command.trim_end());
        let Some(problem) = result.err().filter(|_| !self.spec.attempt.is_saved) else {
            return Ok(());
        };
        let logged = self
            .command_log()
            .entries()
            .get(before..)
            .unwrap_or_default();
        let is_refused = logged.iter().any(|it| matches!(it.kind, Kind::Refused(_)));
        let has_recovered = self.rehearsal().is_some_and(|it| it.recovery().is_some());
        let may_fail = self.spec.attempt.failures.is_some()
            && (has_recovered || !self.shell.has_failed_change);
        if logged.is_empty() && !may_fail {
            let line = line.number;
            let text = problem.to_string();
            return Err(ScriptProblem { line, text });
        }
        if let Some(failures) = self.spec.attempt.failures.as_mut().filter(|_| !is_refused) {
            failures.push(format!(
                "line {} failed: {}",
                line.number,
                problem.headline()
            ));
        }
        Ok(())
    }

    /// Parses a line without its trailing comment.
    fn parse_script_line(&self, command: &str) -> Line {
        let command = command.trim_end();
        let uncommented = command.split_once(" #").filter(|_| !command.contains('\n'));
        let command = uncommented.map_or(command, |(code, _comment)| code);
        prompt::parse(command, &self.names, &[prompt::Mode::Rehearsal])
    }

    /// The values by which this run is compared with another.
    pub(crate) fn summary(&self) -> Summary {
        let services = delay::by_service(&self.simulation, &self.insight.latency().by_record);
        Summary::of(&self.simulation, &self.insight).with_services(&services)
    }

    pub(crate) fn run_summary(&self) -> RunSummary {
        RunSummary::of(&self.simulation, &self.insight)
    }

    /// Excludes this many bad records from the error budget.
    pub(crate) fn excuse(&mut self, records: u64) {
        self.rehearsal
            .iter_mut()
            .for_each(|it| it.set_unavoidable(records));
    }

    /// The runs that were played in advance, in the mode of this one.
    pub(crate) fn trials(&self) -> Option<&[Outcome]> {
        let (mode, outcomes) = self.trials.as_ref()?;
        (*mode == self.mode()).then_some(outcomes)
    }

    pub(crate) fn set_trials(&mut self, trials: Option<Trials>) {
        self.trials = trials;
    }
}
