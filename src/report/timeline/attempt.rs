//! The timeline of a rehearsal: its faults and their mechanism, the pages, all that the operator
//! did, the teams' replies, and the recovery.

use super::story::Story;
use super::{Kind, Row, Timeline, actions, distinct};
use crate::compact::Sort;
use crate::experiment::replay::actions::{Action, Credit};
use crate::experiment::replay::findings::Findings;
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::observation::events::message::count;
use crate::insight::observation::events::release;
use crate::rehearsal::log::{self, Entry};
use crate::rehearsal::playbook::Task;
use crate::rehearsal::{Rehearsal, Verdict};
use crate::session::Session;
use crate::session::faults::Fault;
use crate::sim::command::operation::Verb;
use crate::sim::config::ProducerConfig;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::text::strings::{abridged, append, one_line};

/// The most rows for the commands of the scenario, and for pages. The last counts the others.
const FAULTS_MAX: usize = 5;
const PAGES_MAX: usize = 3;
/// The most problems whose mechanisms are told.
const PROBLEMS_MAX: usize = 2;

struct Attempt<'a> {
    run: &'a Session,
    rehearsal: &'a Rehearsal,
    findings: &'a Findings,
}

impl Timeline {
    pub(in crate::report) fn of_attempt(run: &Session, findings: &Findings) -> Self {
        let attempt = run.rehearsal().map(|rehearsal| Attempt {
            run,
            rehearsal,
            findings,
        });
        Self {
            clock: run.clock(),
            rows: attempt.map(|it| it.rows()).unwrap_or_default(),
        }
    }

    /// Only its causes, and its actions with their verdicts.
    pub(in crate::report) fn commands(&self) -> Self {
        let mut brief = self.clone();
        brief.rows.retain(|it| it.kind != Kind::Step);
        brief
    }
}

impl Attempt<'_> {
    fn rows(&self) -> Vec<Row> {
        let mut rows = [self.faults(), self.mechanism(), self.pages(), self.steps()].concat();
        rows.extend(self.replies());
        rows.extend(self.inputs());
        if let Verdict::Won { since, .. } = self.run.verdict() {
            rows.push(Row::new(since, Kind::Recovery, "all goals are met"));
        }
        rows.retain(|it| it.at <= self.run.now());
        rows.stable_sort_by_key(|it| it.at);

        // Inspections that follow each other share a row.
        let groups = rows.chunk_by(|one, next| is_inspection(one) && is_inspection(next));
        let rows = groups.flat_map(|it| folded(it.to_vec(), 1, "more inspection"));
        let masked = |row: Row| Row {
            text: self.run.masked(&row.text),
            ..row
        };
        rows.map(masked).collect()
    }

    /// The scenario's commands and rises of load. A routine command has a row only if it has a
    /// note, has ended a fault, or has harmed a client.
    fn faults(&self) -> Vec<Row> {
        let Findings {
            faults, problems, ..
        } = self.findings;
        let config = self.run.simulation().config();
        let playbook = self.rehearsal.playbook();
        let mut rows: Vec<Row> = Vec::new();
        for given in self.run.changes_given() {
            let command = &given.command;
            let Some(entry) = given
                .entry
                .as_ref()
                .filter(|_| command.at <= self.run.now())
            else {
                continue;
            };
            let fault = faults.iter().find(|it| it.commands.contains(command));
            let is_first = fault.is_some_and(|it| it.commands[0] == *command);
            let is_repeated =
                !is_first && fault.is_some_and(|it| it.steps() == command.operation.commands);
            let mut harmful = problems.iter().flat_map(|it| &it.faults);
            let is_needed = !entry.is_routine
                || entry.note.is_some()
                || fault.is_some_and(|own| !is_first || harmful.any(|it| it == own));
            if is_repeated || !is_needed {
                continue;
            }

            let is_cause = is_first && !entry.is_routine && playbook.begins <= command.at;
            let mut row = Row::of_command(&given, if is_cause { Kind::Cause } else { Kind::Step });
            let mut commands = command.operation.commands.iter();
            if let Some(words) = commands.find_map(|it| release::words(it, config)) {
                row.text = Row::new(row.at, row.kind, &words).text;
            }
            let times = fault.filter(|_| is_first).map_or(1, Fault::times);
            if times > 1 {
                row.text += ", repeatedly";
            }
            row.verdict = (entry.is_routine && entry.note.is_none()).then(|| "routine".to_owned());
            rows.push(row);
        }

        let rise = self.rise().map(|(at, producer)| {
            let ProducerConfig { name, start, .. } = &config.producers[producer.index()];
            let text = if at == *start {
                format!("producer `{name}` starts")
            } else {
                format!("the load of `{name}` rises")
            };
            let page = self.rehearsal.called_at().unwrap_or(SimTime::NEVER);
            let is_alone = rows.iter().all(|it| it.kind != Kind::Cause || page < it.at);
            Row::new(at, if is_alone { Kind::Cause } else { Kind::Step }, &text)
        });
        rows.dedup_by(|next, first| (next.at, &next.text) == (first.at, &first.text));
        let mut rows = folded(rows, FAULTS_MAX, "more command");
        rows.extend(rise);
        rows
    }

    /// The incident's first rise of a load.
    fn rise(&self) -> Option<(SimTime, ProducerIndex)> {
        let rises = self.run.scenario().config.rises();
        rises
            .filter(|it| self.rehearsal.playbook().begins <= it.0)
            .min()
    }

    /// No replay has tested the chains, so only those that end at a known cause are told.
    fn mechanism(&self) -> Vec<Row> {
        let playbook = self.rehearsal.playbook();
        let has_rise = self.rise().is_some();
        let is_known = |it: &&TestedProblem| match it.explained.cause.command() {
            Some((at, command)) => playbook.begins <= at && !playbook.routine.contains(command),
            None => has_rise || it.faults.iter().any(|it| playbook.begins <= it.at),
        };
        let problems = self.findings.problems.iter().filter(is_known);
        let problems = problems.take(PROBLEMS_MAX).enumerate();
        // A chain tells its latest state, which an action may have ended.
        let response = &self.findings.response;
        let acted = response.actions.first().map_or(SimTime::NEVER, Action::at);
        let rows = problems.flat_map(|(rank, problem)| {
            let root = problem.explained.cause.command();
            let mut given = response.actions.iter().flat_map(|it| &it.commands);
            let is_of_action = given.any(|it| {
                root.is_some_and(|(at, step)| {
                    it.command.at == at && it.command.operation.commands.contains(step)
                })
            });
            let mut rows = Story::of(problem, self.findings, self.run).rows(rank == 0);
            rows.retain(|it| is_of_action || it.at < acted);
            rows
        });
        let steps = rows.filter(|it| it.kind == Kind::Step && !it.is_command && !it.is_detail);
        distinct(steps.collect())
    }

    fn pages(&self) -> Vec<Row> {
        let alerts = &self.rehearsal.playbook().alerts;
        let together = self.rehearsal.pages().chunk_by(|a, b| a.fired == b.fired);
        let rows = together.map(|pages| {
            let names: Vec<_> = pages
                .iter()
                .map(|it| alerts[it.alert].name.clone())
                .collect();
            let mut ends = pages.iter().map(|it| it.resolved);
            let end = ends.try_fold(SimTime::ZERO, |last, it| Some(last.max(it?)));
            Row {
                verdict: end.map(|it| format!("resolved by {}", self.run.clock().at(it))),
                ..Row::new(
                    pages[0].fired,
                    Kind::Step,
                    &format!("page: {}", abridged(&names)),
                )
            }
        });
        folded(rows.collect(), PAGES_MAX, "later page")
    }

    /// The steps of the playbook that have run out of time, or that a state has completed.
    fn steps(&self) -> Vec<Row> {
        let rows = self.rehearsal.step_states().filter_map(|(step, state)| {
            let reached = state
                .done
                .filter(|_| matches!(step.require, Some(Task::State(_))));
            let missed = state.missed.map(|at| (at, "step missed"));
            let (at, label) = missed.or(reached.map(|at| (at, "step done")))?;
            Some(Row::new(
                at,
                Kind::Step,
                &format!("{label}: {}", one_line(&step.say)),
            ))
        });
        rows.collect()
    }

    fn replies(&self) -> impl Iterator<Item = Row> {
        let log = self.run.command_log();
        let asked = log.entries().iter().filter(|it| it.team().is_some());
        let replies = asked.filter_map(|it| log.completion(it));
        replies.map(|(at, reply)| Row::new(at, Kind::Step, &one_line(&reply)))
    }

    fn inputs(&self) -> Vec<Row> {
        let mut rows: Vec<Row> = Vec::new();
        let mut credited: Vec<(&Action, usize)> = Vec::new();
        for (entry, text) in self.run.command_log().inputs().flat_map(commands) {
            let Some(mut row) = self.input(entry, text) else {
                continue;
            };
            let action = self.findings.response.action_of(entry);
            if let Some(action) = action.filter(|_| !self.is_pending(entry)) {
                let is_with = |it: &&(&Action, usize)| {
                    std::ptr::eq(it.0, action) || self.reverses(action, it.0)
                };
                match credited.iter().find(is_with).map(|it| &mut rows[it.1]) {
                    Some(first) if first.at == row.at => {
                        append(&mut first.text, format_args!("; {}", row.text));
                        continue;
                    }
                    Some(first) => {
                        let time = self.run.clock().at(first.at);
                        row.verdict = Some(format!("counted with {time}"));
                    }
                    None => {
                        actions::credit_in_attempt(&mut row, action, self.run.clock());
                        credited.push((action, rows.len()));
                    }
                }
            }
            rows.push(row);
        }
        rows
    }

    /// Whether an action is counted with an `earlier` one, which it undoes.
    fn reverses(&self, action: &Action, earlier: &Action) -> bool {
        let mut faults = self.findings.faults.iter();
        matches!(action.credit, Credit::CountedWith(_))
            && faults.any(|it| {
                earlier.has(&it.commands[0]) && it.commands.contains(&action.commands[0].command)
            })
    }

    /// Whether nothing of a command has taken effect yet.
    fn is_pending(&self, entry: &Entry) -> bool {
        let now = self.run.now();
        entry.is_in_progress(now) && entry.scheduled.iter().all(|it| now < it.at)
    }

    fn input(&self, entry: &Entry, text: &str) -> Option<Row> {
        let at = entry.at;
        let typed = |kind, verdict: Option<&str>| Row {
            is_command: true,
            verdict: verdict.map(str::to_owned),
            ..Row::new(at, kind, &one_line(text))
        };
        let told = |text: &str| Row::new(at, Kind::Step, text);
        Some(match entry.kind {
            log::Kind::Viewed | log::Kind::Acknowledged => return None,
            log::Kind::Change if self.is_pending(entry) => typed(Kind::Action, Some("unfinished")),
            log::Kind::Change if entry.meanings.is_empty() => {
                typed(Kind::Step, Some("nothing to do"))
            }
            log::Kind::Change => typed(Kind::Action, None),
            log::Kind::Refused(_) => typed(Kind::Step, Some("refused")),
            log::Kind::Read => typed(Kind::Step, None).detail_if(!entry.has_verb(Verb::Diagnose)),
            log::Kind::Hint(_) => told("you read a hint"),
            log::Kind::GaveUp => told("you end the rehearsal"),
        })
    }
}

/// The commands that stand for one input, with their texts: each of its changes, or else its first
/// inspection or key. Waiting is none.
fn commands(entries: &[Entry]) -> Vec<(&Entry, &str)> {
    let mut changes: Vec<&Entry> = Vec::new();
    for entry in entries.iter().filter(|it| it.kind == log::Kind::Change) {
        if !changes.iter().any(|it| it.is_same_command(entry)) {
            changes.push(entry);
        }
    }
    if changes.len() > 1 {
        return changes
            .into_iter()
            .map(|it| (it, it.line.as_str()))
            .collect();
    }
    let main = changes
        .pop()
        .or_else(|| entries.iter().find(|it| !it.has_verb(Verb::Wait)));
    Vec::from_iter(main.map(|it| (it, it.quoted())))
}

const fn is_inspection(row: &Row) -> bool {
    row.is_command && row.is_detail
}

/// At most this many rows, of which the last counts those that are left out.
fn folded(mut rows: Vec<Row>, most: usize, noun: &str) -> Vec<Row> {
    if let Some(more @ 1..) = rows.len().checked_sub(most) {
        rows.truncate(most);
        let last = &mut rows[most - 1];
        append(
            &mut last.text,
            format_args!(", and {}", count(more as u64, noun)),
        );
        last.verdict = None;
    }
    rows
}
