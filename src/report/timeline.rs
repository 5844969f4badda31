//! The timeline of a finished run: its causes, the steps of their mechanisms, the actions with what
//! each saved, and the recovery. Reports, the end card, pictures and demos all render it.
//!
//! Invariant: the text of a row is true at its time.

mod actions;
mod attempt;
mod load;
mod recovery;
pub(super) mod story;
mod text;
mod turns;

use serde::{Serialize, Serializer};
use serde_json::json;

use super::model::rounded;
use super::problems::Description;
use crate::compact::Sort;
use crate::experiment::replay::findings::Findings;
use crate::experiment::replay::toll::Effect;
use crate::insight::run_summary::RunSummary;
use crate::scenario::document::Role;
use crate::secrets::masked;
use crate::session::Session;
use crate::session::faults::Fault;
use crate::session::faults::changes::{Change, labels_of_line};
use crate::session::faults::given::Given;
use crate::sim::time::SimTime;
use crate::text::clock::Clock;
use crate::text::strings::escaped;
pub(super) use actions::without_response;
pub(crate) use recovery::latest as latest_recovery;
use story::Story;

/// The most commands that are shown without being a cause or an action, unless they have a note.
const OTHERS_MAX: usize = 3;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Timeline {
    pub(crate) clock: Clock,
    /// In time order. It is empty for a healthy run.
    pub(crate) rows: Vec<Row>,
}

/// Its texts are escaped.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Row {
    pub(crate) at: SimTime,
    pub(crate) kind: Kind,
    /// A command line, or a clause.
    pub(crate) text: String,
    /// The rest of the clause, for which only a caption has room.
    sequel: &'static str,
    pub(crate) is_command: bool,
    pub(crate) note: Option<String>,
    /// What the replays say about it, in a few words.
    pub(crate) verdict: Option<String>,
    /// The figures behind the verdict of an action.
    effects: Vec<Effect>,
    /// In a picture, this ties an action to its mark, where no label may fit.
    number: Option<usize>,
    /// Whether the way from a cause to its harm, and what ended that, is clear without it.
    is_detail: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Kind {
    Cause,
    Step,
    Action,
    Recovery,
}

impl Row {
    fn new(at: SimTime, kind: Kind, text: &str) -> Self {
        Self {
            at,
            kind,
            text: escaped(text),
            sequel: "",
            is_command: false,
            note: None,
            verdict: None,
            effects: Vec::new(),
            number: None,
            is_detail: false,
        }
    }

    const fn detail_if(mut self, is_detail: bool) -> Self {
        self.is_detail = is_detail;
        self
    }

    fn of_command(given: &Given, kind: Kind) -> Self {
        Self {
            is_command: true,
            note: given.note().map(escaped),
            ..Self::new(given.command.at, kind, &masked(&given.command.line))
        }
    }

    fn of_fault(fault: &Fault, verdict: &str, run: &Session) -> Self {
        let text = match (fault.name(str::to_owned), fault.times()) {
            (name, 1) => name,
            (name, times) => format!("{name} (the first of {times})"),
        };
        Self {
            is_command: true,
            note: fault.note.as_deref().map(escaped),
            verdict: Some(verdict.to_owned()),
            ..Self::new(run.change_of(fault).from, Kind::Cause, &text)
        }
    }
}

impl Timeline {
    /// The timeline of a finished run with actions, and otherwise an empty one. A lesson has
    /// captions instead, and a rehearsal may hide its faults.
    pub(crate) fn for_picture(run: &Session) -> Self {
        let is_incident = run.lesson().measures.is_empty() && run.rehearsal().is_none();
        if !is_incident || !run.is_over() || run.changes_given().is_empty() {
            return Self::default();
        }
        let summary = run.run_summary();
        let findings = Findings::without_fixes(run, &summary);
        if findings.response.actions.is_empty() {
            return Self::default();
        }
        let mut timeline = Self::told(run, &summary, &findings);
        let actions = timeline
            .rows
            .iter_mut()
            .filter(|it| it.kind == Kind::Action);
        for (number, row) in (1..).zip(actions) {
            row.number = Some(number);
        }
        timeline
    }

    /// The timeline that a report of these findings would have.
    pub(crate) fn told(run: &Session, summary: &RunSummary, findings: &Findings) -> Self {
        Self::of(run, findings, &Description::all(findings, run, summary))
    }

    /// The changes of a time axis, with each action and its effect in place of its commands.
    pub(crate) fn marked(&self, mut changes: Vec<Change>) -> Vec<Change> {
        for row in self.rows.iter().filter(|it| it.kind == Kind::Action) {
            let mut names = labels_of_line(&row.text);
            names.retain(|it| it.contains(' ') || *it == row.text);
            names.splice(..0, row.note.clone());
            let verdict = row
                .verdict
                .iter()
                .flat_map(|it| names.iter().map(move |name| format!("{name}: {it}")));
            let labels = verdict.take(2).chain(names.iter().cloned());
            let labels = labels.map(|it| row.numbered(&it));
            let labels = labels.chain(row.number.map(|it| it.to_string())).collect();
            changes.retain(|it| it.is_action || it.from != row.at || self.has_cause_at(row.at));
            changes.push(Change {
                is_action: true,
                ..Change::instant(row.at, labels)
            });
        }
        changes.stable_sort_by_key(|it| it.from);
        changes
    }

    fn has_cause_at(&self, at: SimTime) -> bool {
        self.rows
            .iter()
            .any(|it| it.at == at && it.is_command && it.kind != Kind::Action)
    }

    pub(super) fn of(run: &Session, findings: &Findings, descriptions: &[Description]) -> Self {
        let response = &findings.response;
        let problems = findings.problems.iter().zip(descriptions);
        let told: Vec<_> = problems.filter(|(_, it)| it.is_told).collect();
        let mut causes: Vec<_> = told.iter().flat_map(|(it, _)| &it.faults).collect();

        let mut rows: Vec<_> = told.iter().flat_map(|(_, it)| it.rows.clone()).collect();
        if let Some(intended) = findings.intended().filter(|_| told.is_empty()) {
            rows = Story::of_finding(intended, findings, run).rows(true);
        }
        for fault in response.averted.iter().map(|&it| &findings.faults[it]) {
            rows.push(Row::of_fault(fault, "harmful without a response", run));
            causes.push(fault);
        }
        if !rows.is_empty() {
            let actions = response.actions.iter();
            rows.splice(
                ..0,
                actions.map(|it| actions::row(it, &findings.outlook, run.clock())),
            );
            rows.extend(others(run, findings, &causes, &rows));
            rows = distinct(rows);
            let problems: Vec<_> = told.iter().map(|&(it, _)| it).collect();
            rows.extend(recovery::rows(run, &problems, &rows));
            rows.extend(
                problems
                    .first()
                    .into_iter()
                    .flat_map(|it| turns::rows(run, it)),
            );
            rows.stable_sort_by_key(|it| (it.at, !it.is_command));
        }
        // A lesson's conclusion stands beside its timeline, and takes the room of the details.
        if run.follows_its_lesson() {
            rows.retain(|it| !it.is_detail);
        }
        Self {
            clock: run.clock(),
            rows,
        }
    }
}

/// In time order. Problems can have a cause or a step in common.
fn distinct(mut rows: Vec<Row>) -> Vec<Row> {
    let mut distinct: Vec<Row> = Vec::new();
    rows.stable_sort_by_key(|it| (it.at, !it.is_command));
    for row in rows {
        let is_same = |it: &Row| {
            it.text == row.text
                && (it.at == row.at
                    || (!row.is_command && row.kind == Kind::Step && it.kind == Kind::Step))
        };
        match distinct.iter_mut().find(|it| is_same(it)) {
            Some(first) => first.is_detail &= row.is_detail,
            None => distinct.push(row),
        }
    }
    distinct
}

/// What the replays say about a fault beside the cause of the worst problem, unless they clear it.
fn role_of(fault: &Fault, findings: &Findings) -> Option<&'static str> {
    let causes = &findings.problems.first()?.causes;
    let index = findings.faults.iter().position(|it| it == fault)?;
    if causes.effects.iter().any(|it| it.0 == index) {
        Some("adds to the harm")
    } else {
        causes.untested.contains(&index).then_some("untested")
    }
}

/// The commands that have no row yet, but that a reader needs: those with a note, those that end a
/// cause, and the faults beside a response.
fn others(run: &Session, findings: &Findings, causes: &[&Fault], rows: &[Row]) -> Vec<Row> {
    let response = &findings.response;
    let mut unlabelled = 0;
    let row = |it: &Given| {
        let command = &it.command;
        let is_own = |fault: &Fault| fault.commands[0] == *command;
        let fault = findings.faults.iter().find(|it| is_own(it));
        let has_row = fault.is_some_and(|fault| {
            rows.iter().any(|it| {
                it.is_command && it.text == Row::of_fault(fault, "", run).text && it.at == fault.at
            })
        });
        if run.now() < command.at || run.is_live() || has_row || response.has(command) {
            return None;
        }
        let row = Row {
            verdict: fault
                .and_then(|it| role_of(it, findings))
                .map(str::to_owned),
            ..Row::of_command(it, Kind::Step)
        };
        let mut entry = it.entry.iter();
        if entry.any(|it| it.note.is_some() || it.role == Some(Role::Cause)) {
            return Some(row);
        }

        let ends_cause = causes
            .iter()
            .any(|it| it.times() == 1 && it.commands[1..].contains(command));
        let is_beside = fault.is_some() && !response.actions.is_empty();
        let is_needed = (ends_cause || is_beside) && !run.has_refused(command);
        unlabelled += usize::from(is_needed);
        (is_needed && unlabelled <= OTHERS_MAX).then(|| row.detail_if(!ends_cause))
    };
    run.changes_given().iter().filter_map(row).collect()
}

impl Serialize for Timeline {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let effect = |it: &Effect| {
            json!({
                "figure": <&str>::from(it.figure),
                "before": rounded(it.before),
                "after": rounded(it.after),
            })
        };
        serializer.collect_seq(self.rows.iter().map(|row| {
            json!({
                "seconds": rounded(row.at.as_seconds()),
                "time": self.clock.at(row.at),
                "kind": row.kind,
                "text": row.text,
                "note": row.note,
                "verdict": row.verdict,
                "effects": row.effects.iter().map(effect).collect::<Vec<_>>(),
            })
        }))
    }
}
