//! Writes the sections of a rehearsal's debrief for the terminal or Markdown: verdict, comparison,
//! response times, goals, records and timeline.

use super::page::{Page, Role};
use super::{Debrief, Moment};
use crate::compact::Sort;
use crate::rehearsal::clock::Clock;
use crate::rehearsal::handover::{Row, Standing, code};
use crate::rehearsal::playbook::Twist;
use crate::rehearsal::{Review, score};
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
    pub(crate) fn of(debrief: &Debrief, review: Option<&Review>) -> Self {
        Self::result(debrief, review).followed_by_all(debrief, review)
    }

    /// The whole debrief for a screen, whose first page names the cause too.
    pub(crate) fn for_screen(debrief: &Debrief, review: Option<&Review>) -> Self {
        let mut page = Self::result(debrief, review);
        page.short_cause(debrief, review);
        page.followed_by_all(debrief, review)
    }

    /// About one screen, for a terminal.
    pub(crate) fn brief(review: &Review) -> String {
        let debrief = &review.debrief;
        let summary: Vec<_> = review
            .wording
            .brief_summary
            .lines()
            .map(str::to_owned)
            .collect();

        let mut page = Self::result(debrief, Some(review));
        page.short_cause(debrief, Some(review));
        page.changes_and_summary(debrief, Some(review), &summary);
        page.replay(Some(review));
        page.paragraph(MORE);
        page.compact()
    }

    fn followed_by_all(mut self, debrief: &Debrief, review: Option<&Review>) -> Self {
        let summary = review.map_or(&[][..], |it| &it.wording.summary);
        self.changes_and_summary(debrief, review, summary);
        self.cause(debrief, review);
        self.replay(review);
        details(debrief, review, &mut self);
        self
    }

    /// Lists the lines of a script that failed, if there are any.
    pub(crate) fn failures(&mut self, failures: &[String]) {
        if !failures.is_empty() {
            list("Script lines that failed", failures, self);
        }
    }

    /// The verdict, the score and the diagnosis.
    fn result(debrief: &Debrief, review: Option<&Review>) -> Self {
        let mut page = Self::default();
        page.push(Role::Title, format!("Debrief: {}", debrief.title));
        page.paragraph(review.map_or(&debrief.verdict_text, |it| &it.wording.verdict));
        let score = match review {
            Some(it) if !it.is_scored => "Unscored practice: the run was rewound".to_owned(),
            _ => format!("Score: {} of {}", debrief.score, score::FULL),
        };
        let mode = review.map_or_else(String::new, |it| format!(", {} mode", it.mode));
        let name = code(&debrief.scenario);
        let seed = debrief.seed;
        let twist = described_twist(review);
        let with = twist.map_or_else(String::new, |it| format!(" with {}", code(&it.name)));
        page.paragraph(format!(
            "Scenario {name}{with}, seed {seed}{mode}. {score}."
        ));
        if let Some(line) = review.and_then(diagnosis) {
            page.paragraph(line);
        }
        page
    }

    /// The first sentences of the cause and of the twist.
    fn short_cause(&mut self, debrief: &Debrief, review: Option<&Review>) {
        let twist = described_twist(review).map_or("", |it| &it.description);
        for (label, text) in [("Root cause", debrief.cause.as_str()), ("Twist", twist)] {
            if let Some(sentence) = text.split_inclusive(". ").next() {
                self.push(
                    Role::Text,
                    format!("{label}: {}", sentence.replace('\n', " ").trim()),
                );
            }
        }
    }

    fn changes_and_summary(
        &mut self,
        debrief: &Debrief,
        review: Option<&Review>,
        summary: &[String],
    ) {
        let changes = changes(debrief, review);
        if !changes.is_empty() {
            list("What to change", &changes, self);
        }
        self.verbatim("Summary", summary);
    }

    fn cause(&mut self, debrief: &Debrief, review: Option<&Review>) {
        if !debrief.cause.is_empty() {
            self.heading("Root cause");
        }
        for line in debrief.cause.lines() {
            self.push(Role::Text, line);
        }

        if let Some(twist) = described_twist(review) {
            self.heading(&format!("Twist: {}", twist.name));
            if review.is_some_and(|it| it.wording.ended_before_twist) {
                self.paragraph("You stopped before it had played out. In a full rehearsal:");
            }
            self.push(Role::Text, &twist.description);
        }
    }

    fn replay(&mut self, review: Option<&Review>) {
        if let Some(command) = review.and_then(|it| it.replay.as_ref()) {
            self.paragraph(format!("Replay: {}", code(command)));
        }
    }
}

fn described_twist(review: Option<&Review>) -> Option<&Twist> {
    review?
        .twist
        .as_ref()
        .filter(|it| !it.description.is_empty())
}

fn details(debrief: &Debrief, review: Option<&Review>, page: &mut Page) {
    let clock = review.map_or(Clock(None), |it| it.wording.clock);
    if let Some(review) = review {
        page.handover(&review.handover);
        comparison(review, page);
        review.focus.iter().for_each(|it| page.paragraph(it));
    }
    times(debrief, clock, page);
    goals(debrief, review, clock, page);

    damage(debrief, review, page);
    let actions = review.map_or(&debrief.deeds, |it| &it.inputs).iter();
    let actions =
        actions.map(|it| format!("{}: {} ({})", clock.show(it.at), code(&it.line), it.kind));
    list("Operator actions", &actions.collect::<Vec<_>>(), page);
    if let Some(review) = review.filter(|it| !it.replies.is_empty()) {
        list("Replies", &review.replies, page);
    }
    page.failures(review.map_or(&[], |it| &it.failures));
    timeline(debrief, review, clock, page);
    page.verbatim("Reference solution", &debrief.solution);
    page.verbatim("Common fix that does not work", &debrief.trap);
}

/// The goals that a lost attempt has missed, and the mistakes.
fn changes(debrief: &Debrief, review: Option<&Review>) -> Vec<String> {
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
    if let Some(review) = review.filter(|_| debrief.costs.is_empty()) {
        let rows = review.handover.rows().iter();
        let obstructions = rows.filter(|it| it.standing == Standing::Obstruction);
        changes.extend(obstructions.map(Row::cause));
        changes.extend_from_slice(&review.mistakes);
    }
    changes
}

fn diagnosis(review: &Review) -> Option<String> {
    let diagnosis = &review.diagnosis;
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

fn comparison(review: &Review, page: &mut Page) {
    if review.comparison.len() < 2 {
        return;
    }
    let header = [
        "", "Result", "Score", "Recovery", "Failed", "Lost", "Dupl.", "Late",
    ];
    let mut rows = vec![header.map(str::to_owned)];
    for (index, run) in review.comparison.iter().enumerate() {
        let is_scored = index > 0 || review.is_scored;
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
    page.push(
        Role::Text,
        "Late counts only the records that were acknowledged.",
    );
    for other in review.comparison.iter().filter(|it| !it.changes.is_empty()) {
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
fn since_page(debrief: &Debrief, clock: Clock, value: Option<f64>) -> String {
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

fn times(debrief: &Debrief, clock: Clock, page: &mut Page) {
    let times = &debrief.times;
    let paged = times.page.map_or_else(
        || "never".to_owned(),
        |at| {
            let since = at - times.begins;
            let at = clock.show(at);
            format!("{at} ({since:.1} s after the incident began)")
        },
    );
    let [detect, mitigate] =
        [times.detect, times.mitigate].map(|it| since_page(debrief, clock, it));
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
fn goals(debrief: &Debrief, review: Option<&Review>, clock: Clock, page: &mut Page) {
    page.heading("Goals");
    for (index, goal) in debrief.goals.iter().enumerate() {
        let mark = if goal.is_reached { "x" } else { " " };
        let condition = review.and_then(|it| it.wording.conditions.get(index)?.as_ref());
        let unmet = condition
            .filter(|_| !goal.is_reached)
            .map(|it| format!(" ({it})"));
        page.item(format!(
            "[{mark}] {}{}",
            goal.name,
            unmet.unwrap_or_default()
        ));
    }
    for (index, requirement) in debrief.requirements.iter().enumerate() {
        let step = review.and_then(|it| it.steps.get(index));
        let is_complete = step.map_or(requirement.done.is_some(), |it| it.is_complete);
        let is_waived = step.is_some_and(|it| it.is_waived);
        let mark = if is_complete || is_waived { "x" } else { " " };
        let when = match (
            requirement.done.map(|it| clock.show(it)),
            requirement.is_missed,
        ) {
            (Some(done), _) if step.is_some_and(|it| it.is_misdiagnosed) => {
                format!("tried at {done}, but the diagnosis was wrong")
            }
            (Some(done), _) if !is_complete => {
                format!("tried at {done}, but the goals were not met")
            }
            (Some(done), false) => format!("done at {done}"),
            (Some(done), true) => format!("done too late, at {done}"),
            (None, true) => "missed".to_owned(),
            (None, false) if is_waived => "waived: the goals were met without it".to_owned(),
            (None, false) if is_complete => "done after the result".to_owned(),
            (None, false) => "not done".to_owned(),
        };
        let step_text = step
            .map(|it| it.say.trim_end_matches('.'))
            .filter(|it| !it.is_empty());
        let what = step_text.unwrap_or(&requirement.what);
        let command = step.and_then(|it| it.command.as_deref());
        let command = command.map_or_else(String::new, |it| format!(": {}", code(it)));
        page.item(format!("[{mark}] playbook: {what}, {when}{command}"));
    }
}

fn damage(debrief: &Debrief, review: Option<&Review>, page: &mut Page) {
    let unavoidable = review.map_or(0, |it| it.unavoidable);
    let withheld = review.map_or(0, |it| it.handover.withheld);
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

fn timeline(debrief: &Debrief, review: Option<&Review>, clock: Clock, page: &mut Page) {
    let chains = review.map_or(&debrief.chains, |it| &it.wording.chains);
    let faults = review.map_or(&debrief.faults, |it| &it.wording.faults);
    let item_of = |it: &Moment| vec![format!("{}: {}", clock.show(it.at), it.text)];
    let faults: Vec<_> = faults.iter().map(item_of).collect();
    let mut warnings: Vec<_> = debrief.warnings.iter().map(item_of).collect();
    if let Some(more @ 1..) = warnings.len().checked_sub(WARNINGS_MAX) {
        warnings.truncate(WARNINGS_MAX);
        warnings.push(vec![format!("and {more} more")]);
    }
    let parts = [
        ("Faults and routine changes:", &faults[..]),
        ("Warnings, by time first raised:", &warnings),
        ("Causal chain, from the page to the fault:", chains),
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
