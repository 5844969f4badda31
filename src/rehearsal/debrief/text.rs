//! Writes the sections of a rehearsal's debrief for the terminal or Markdown: verdict, comparison,
//! response times, goals, records and timeline.

use super::page::{Page, Role};
use super::{Debrief, chain_lines, verdict_text};
use crate::command::units::show_duration;
use crate::compact::Sort;
use crate::rehearsal::handover::{Row, Standing, code};
use crate::rehearsal::playbook::Twist;
use crate::rehearsal::score;
use crate::text::number::{count, signed_count};
use crate::text::strings::fold_rest;

const MORE: &str = "`--verbose` or `--debrief FILE` gives the whole debrief.";
/// The most unmet goals that the opening names.
const UNMET_MAX: usize = 3;
/// The most warnings that are listed.
const WARNINGS_MAX: usize = 12;
/// The most changes that are listed for each run of the comparison.
const CHANGES_MAX: usize = 4;

impl Page {
    /// The whole debrief.
    pub(crate) fn of(debrief: &Debrief) -> Self {
        Self::result(debrief).followed_by_all(debrief)
    }

    /// The whole debrief for a screen, whose first page names the cause too.
    pub(crate) fn for_screen(debrief: &Debrief) -> Self {
        let mut page = Self::result(debrief);
        page.short_cause(debrief);
        page.followed_by_all(debrief)
    }

    /// About one screen, for a terminal.
    pub(crate) fn brief(debrief: &Debrief) -> String {
        let summary = debrief.summary.as_ref().map_or("", |it| &it.brief_text);
        let mut page = Self::result(debrief);
        page.short_cause(debrief);
        page.changes_and_summary(debrief, summary);
        page.replay(debrief);
        page.paragraph(MORE);
        page.compact()
    }

    fn followed_by_all(mut self, debrief: &Debrief) -> Self {
        let summary = debrief.summary.as_ref().map_or("", |it| &it.text);
        self.changes_and_summary(debrief, summary);
        self.cause(debrief);
        self.replay(debrief);
        details(debrief, &mut self);
        self
    }

    /// The verdict, the score and the diagnosis.
    fn result(debrief: &Debrief) -> Self {
        let mut page = Self::default();
        page.push(Role::Title, format!("Debrief: {}", debrief.title));
        page.paragraph(verdict_text(
            debrief.result,
            &debrief.handover,
            debrief.clock,
        ));
        let score = if debrief.is_scored {
            format!("Score: {} of {}", debrief.score, score::FULL)
        } else {
            "Unscored practice: the run was rewound".to_owned()
        };
        let Debrief { seed, mode, .. } = debrief;
        let name = code(&debrief.scenario);
        let twist = described_twist(debrief);
        let with = twist.map_or_else(String::new, |it| format!(" with {}", code(&it.name)));
        page.paragraph(format!(
            "Scenario {name}{with}, seed {seed}, {mode} mode. {score}."
        ));
        if let Some(line) = diagnosis(debrief) {
            page.paragraph(line);
        }
        page
    }

    /// The first sentences of the cause and of the twist.
    fn short_cause(&mut self, debrief: &Debrief) {
        let twist = described_twist(debrief).map_or("", |it| &it.description);
        for (label, text) in [("Root cause", debrief.cause.as_str()), ("Twist", twist)] {
            if let Some(sentence) = text.split_inclusive(". ").next() {
                self.push(
                    Role::Text,
                    format!("{label}: {}", sentence.replace('\n', " ").trim()),
                );
            }
        }
    }

    fn changes_and_summary(&mut self, debrief: &Debrief, summary: &str) {
        let changes = changes(debrief);
        if !changes.is_empty() {
            list("What to change", &changes, self);
        }
        let summary: Vec<_> = summary.lines().map(str::to_owned).collect();
        self.verbatim("Summary", &summary);
    }

    fn cause(&mut self, debrief: &Debrief) {
        if !debrief.cause.is_empty() {
            self.heading("Root cause");
        }
        for line in debrief.cause.lines() {
            self.push(Role::Text, line);
        }

        if let Some(twist) = described_twist(debrief) {
            self.heading(&format!("Twist: {}", twist.name));
            if debrief.ended_before_twist {
                self.paragraph("You stopped before it had played out. In a full rehearsal:");
            }
            self.push(Role::Text, &twist.description);
        }
    }

    fn replay(&mut self, debrief: &Debrief) {
        if let Some(command) = &debrief.replay {
            self.paragraph(format!("Replay: {}", code(command)));
        }
    }
}

fn described_twist(debrief: &Debrief) -> Option<&Twist> {
    let twist = debrief.twist.as_ref();
    twist.filter(|it| !it.description.is_empty())
}

fn details(debrief: &Debrief, page: &mut Page) {
    let clock = debrief.clock;
    page.handover(&debrief.handover);
    comparison(debrief, page);
    debrief.focus.iter().for_each(|it| page.paragraph(it));
    times(debrief, page);
    goals(debrief, page);

    damage(debrief, page);
    let actions = debrief.inputs.iter();
    let actions =
        actions.map(|it| format!("{}: {} ({})", clock.show(it.at), code(&it.line), it.kind));
    list("Operator actions", &actions.collect::<Vec<_>>(), page);
    if !debrief.replies.is_empty() {
        list("Replies", &debrief.replies, page);
    }
    if !debrief.failures.is_empty() {
        list("Script lines that failed", &debrief.failures, page);
    }
    timeline(debrief, page);
    page.verbatim("Reference solution", &debrief.solution);
    page.verbatim("Common fix that does not work", &debrief.trap);
}

/// The goals that a lost attempt has missed, and the mistakes.
fn changes(debrief: &Debrief) -> Vec<String> {
    let unmet = debrief.goals.iter().filter(|it| !it.is_reached);
    let mut changes: Vec<_> = unmet
        .map(|it| format!("Goal not met: {}", it.name))
        .collect();
    fold_rest(&mut changes, UNMET_MAX, |more| {
        format!("and {more} more goals")
    });

    let mut costs: Vec<_> = debrief.costs.iter().collect();
    costs.stable_sort_by_key(|it| std::cmp::Reverse(it.points));
    changes.extend(
        costs
            .iter()
            .map(|it| format!("−{}: {}", it.points, it.what)),
    );
    // A scored win already lists its mistakes among the deductions.
    if debrief.costs.is_empty() {
        let rows = debrief.handover.rows().iter();
        let obstructions = rows.filter(|it| it.standing == Standing::Obstruction);
        changes.extend(obstructions.map(Row::cause));
        changes.extend_from_slice(&debrief.mistakes);
    }
    changes
}

fn diagnosis(debrief: &Debrief) -> Option<String> {
    let diagnosis = &debrief.diagnosis;
    let named = diagnosis.named.as_deref().unwrap_or("none");
    let cause = diagnosis.accepted.join(" or ");
    let judgement = match diagnosis.is_correct {
        Some(true) => " (correct)".to_owned(),
        Some(false) if diagnosis.is_near => format!(" (near). The cause was {cause}"),
        Some(false) => format!(". The cause was {cause}"),
        None if diagnosis.named.is_some() => String::new(),
        None => return None,
    };
    Some(format!("Diagnosis: {named}{judgement}."))
}

fn comparison(debrief: &Debrief, page: &mut Page) {
    if debrief.comparison.len() < 2 {
        return;
    }
    let header = [
        "", "Result", "Score", "Recovery", "Failed", "Lost", "Dupl.", "Late",
    ];
    let mut rows = vec![header.map(str::to_owned)];
    for (index, run) in debrief.comparison.iter().enumerate() {
        let is_scored = index > 0 || debrief.is_scored;
        rows.push([
            run.run.to_owned(),
            run.verdict.to_owned(),
            if is_scored {
                run.score.to_string()
            } else {
                "none".to_owned()
            },
            run.recovery
                .map_or_else(|| "never".to_owned(), |it| format!("{it:.0} s")),
            count(run.failed),
            count(run.lost),
            count(run.duplicated),
            count(run.delayed),
        ]);
    }
    page.heading("Comparison");
    page.table(&rows);
    page.paragraph("Recovery counts from the page, and records up to each run's result.");
    let late = match debrief.objective.map(show_duration) {
        Some(within) => {
            format!("Unlike the summary, Late counts only acknowledgements slower than {within}.")
        }
        None => "Late is always 0, because the scenario has no objective.".to_owned(),
    };
    page.paragraph(&late);
    for other in debrief
        .comparison
        .iter()
        .filter(|it| !it.changes.is_empty())
    {
        let changes = other.changes.iter().take(CHANGES_MAX);
        let changes: Vec<_> = changes.map(|it| it.text("→")).collect();
        let name = other.run;
        page.paragraph(format!(
            "From {name} to this attempt: {}.",
            changes.join(", ")
        ));
    }
}

/// Formats a time, with its offset from the first page.
fn since_page(debrief: &Debrief, value: Option<f64>) -> String {
    let clock = debrief.clock;
    match (value, debrief.times.page) {
        (Some(value), Some(page)) => {
            format!(
                "{} ({:+.1} s after the page)",
                clock.show(value),
                value - page
            )
        }
        (Some(value), None) => clock.show(value),
        (None, _) => "never".to_owned(),
    }
}

fn times(debrief: &Debrief, page: &mut Page) {
    let Debrief { times, clock, .. } = debrief;
    let paged = times.page.map_or_else(
        || "never".to_owned(),
        |at| {
            let since = at - times.begins;
            let at = clock.show(at);
            format!("{at} ({since:.1} s after the incident began)")
        },
    );
    let [detect, mitigate] = [times.detect, times.mitigate].map(|it| since_page(debrief, it));
    page.heading("Response times");
    page.item(format!("Time to page: {paged}"));
    page.item(format!("Time to detect: {detect}"));
    page.item(format!("Time to mitigate: {mitigate}"));
    page.item(format!("Deadline: {}", clock.show(times.deadline)));
    for line in &debrief.pages {
        let resolved = line.resolved.map_or_else(
            || "still firing".to_owned(),
            |at| format!("resolved at {}", clock.show(at)),
        );
        let alert = &line.alert;
        let fired = clock.show(line.fired);
        page.item(format!("Alert {alert}: fired at {fired}, {resolved}"));
    }
}

/// Lists the victory goals and the playbook's requirements.
fn goals(debrief: &Debrief, page: &mut Page) {
    page.heading("Goals");
    for goal in &debrief.goals {
        let mark = if goal.is_reached { "x" } else { " " };
        let condition = goal.condition.as_ref();
        let unmet = condition
            .filter(|_| !goal.is_reached)
            .map(|it| format!(" ({it})"));
        page.item(format!(
            "[{mark}] {}{}",
            goal.name,
            unmet.unwrap_or_default()
        ));
    }
    for (requirement, step) in debrief.requirements.iter().zip(&debrief.steps) {
        let mark = if step.is_complete || step.is_waived {
            "x"
        } else {
            " "
        };
        let when = match (
            requirement.done.map(|it| debrief.clock.show(it)),
            requirement.is_missed,
        ) {
            (Some(done), _) if step.is_misdiagnosed => {
                format!("tried at {done}, but the diagnosis was wrong")
            }
            (Some(done), _) if !step.is_complete => {
                format!("tried at {done}, but the goals were not met")
            }
            (Some(done), false) => format!("done at {done}"),
            (Some(done), true) => format!("done too late, at {done}"),
            (None, true) => "missed".to_owned(),
            (None, false) if step.is_waived => "waived: the goals were met without it".to_owned(),
            (None, false) if step.is_complete => "done after the result".to_owned(),
            (None, false) => "not done".to_owned(),
        };
        let step_text = Some(step.say.trim_end_matches('.')).filter(|it| !it.is_empty());
        let what = step_text.unwrap_or(&requirement.what);
        let command = step.command.as_deref();
        let command = command.map_or_else(String::new, |it| format!(": {}", code(it)));
        page.item(format!("[{mark}] playbook: {what}, {when}{command}"));
    }
}

fn damage(debrief: &Debrief, page: &mut Page) {
    let unavoidable = debrief.unavoidable;
    let withheld = debrief.handover.withheld;
    let records = &debrief.records;
    let lines = [
        ("sent", records.sent),
        ("acknowledged", records.acknowledged),
        ("acknowledged but lost", records.lost),
        ("abandoned at exit", records.abandoned),
        ("duplicated", records.duplicated),
        ("out of order", records.reordered),
        ("delayed", records.delayed),
        ("refused by send()", records.refused),
        ("failed", records.failed),
        ("pending", records.under_way),
    ];
    let mut rows = vec![["Outcome", "Records"].map(str::to_owned)];
    rows.extend(lines.map(|(what, records)| [what.to_owned(), count(records)]));
    if withheld > 0 {
        rows.push(["kept from being sent".to_owned(), count(withheld)]);
    }
    page.heading("Records");
    page.table(&rows);
    let Some(budget) = &debrief.budget else {
        return;
    };
    page.paragraph(format!(
        "Error budget: {} of {} records count as bad, {} allowed ({:.0}% used).",
        count(budget.bad),
        count(budget.records),
        signed_count(budget.allowed),
        budget.used() * 100.0
    ));
    if unavoidable > 0 {
        let exempt = match unavoidable {
            1 => "One bad record is".to_owned(),
            _ => format!("Up to {} bad records are", count(unavoidable)),
        };
        let why = "not counted: the reference solution has as many";
        page.push(Role::Text, format!("{exempt} {why}."));
    }
}

fn list(title: &str, items: &[String], page: &mut Page) {
    page.heading(title);
    if items.is_empty() {
        page.paragraph("Nothing.");
    }
    for item in items {
        page.item(item);
    }
}

fn timeline(debrief: &Debrief, page: &mut Page) {
    let item = |at: f64, text: &String| vec![format!("{}: {text}", debrief.clock.show(at))];
    let faults = debrief.faults.iter();
    let faults = faults.map(|it| item(it.at, it.release.as_ref().unwrap_or(&it.text)));
    let chains = debrief
        .chains
        .iter()
        .map(|it| chain_lines(it, debrief.clock));
    let warnings = debrief.warnings.iter();
    let mut warnings: Vec<_> = warnings.map(|it| item(it.at, &it.text)).collect();
    if let Some(more @ 1..) = warnings.len().checked_sub(WARNINGS_MAX) {
        warnings.truncate(WARNINGS_MAX);
        warnings.push(vec![format!("and {more} more")]);
    }
    let parts = [
        ("Faults and routine changes:", faults.collect()),
        ("Warnings, by time first raised:", warnings),
        (
            "Causal chain, from the page to the fault:",
            chains.collect(),
        ),
    ];
    for (index, (title, items)) in parts.iter().filter(|it| !it.1.is_empty()).enumerate() {
        if index == 0 {
            page.heading("Timeline");
        }
        page.paragraph(title);
        page.space();
        for (depth, text) in items.iter().flat_map(|it| it.iter().enumerate()) {
            page.push(if depth == 0 { Role::Item } else { Role::Link }, text);
        }
    }
}
