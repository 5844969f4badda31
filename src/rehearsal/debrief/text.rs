//! Writes the sections of a rehearsal's debrief for the terminal or Markdown.

use super::comparison::Outcome;
use super::page::{Page, Role};
use super::{Debrief, Rendered, verdict_text};
use crate::compact::Sort;
use crate::rehearsal::handover::{Row, Standing, code};
use crate::rehearsal::playbook::Twist;
use crate::rehearsal::score;
use crate::text::number::count;
use crate::text::strings::fold_rest;

const MORE: &str = "`--verbose` or `--debrief FILE` gives the whole debrief.";
/// The most unmet goals that the opening names.
const UNMET_MAX: usize = 3;

type Column = (&'static str, fn(&Outcome) -> u64);

/// The columns of the comparison that are shown if a run has something in them.
const COUNTS: [Column; 6] = [
    ("Failed", |it| it.failed),
    ("Never sent", |it| it.never_sent),
    ("Abandoned", |it| it.abandoned),
    ("Lost", |it| it.lost),
    ("Dupl.", |it| it.duplicated),
    ("Late", |it| it.delayed),
];

impl Page {
    /// The whole debrief, for a terminal.
    pub(crate) fn of(debrief: &Debrief) -> Self {
        Self::whole(debrief, |it| &it.text)
    }

    /// The same for the dashboard.
    pub(crate) fn sheet(debrief: &Debrief) -> Self {
        Self::whole(debrief, |it| &it.sheet_text)
    }

    pub(super) fn whole(debrief: &Debrief, form: fn(&Rendered) -> &String) -> Self {
        let mut page = Self::result(debrief);
        page.cause(debrief, |it| it);
        page.changes(debrief);
        page.rendered("Summary", debrief.summary.as_ref(), form);
        page.rendered("Timeline", debrief.timeline.as_ref(), form);
        page.comparison(debrief);
        page.handover(&debrief.handover);
        page.replay(debrief);
        page
    }

    /// About one screen, for a terminal. The timeline stands in for a cause that nobody described.
    pub(crate) fn brief(debrief: &Debrief) -> String {
        let mut page = Self::result(debrief);
        page.cause(debrief, |it| it.split_inclusive(". ").next().unwrap_or(it));
        page.changes(debrief);
        page.rendered("Summary", debrief.summary.as_ref(), |it| &it.brief_text);
        let timeline = debrief
            .timeline
            .as_ref()
            .filter(|_| debrief.cause.is_empty());
        page.rendered("Timeline", timeline, |it| &it.brief_text);
        page.replay(debrief);
        page.paragraph(MORE);
        page.compact()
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
        page.push(
            Role::Text,
            format!("Scenario {name}{with}, seed {seed}, {mode} mode. {score}."),
        );
        if let Some(line) = diagnosis(debrief) {
            page.push(Role::Text, line);
        }
        page
    }

    /// A `part` of what the authors say about the cause and the twist.
    fn cause(&mut self, debrief: &Debrief, part: fn(&str) -> &str) {
        let twist = described_twist(debrief).map_or("", |it| &it.description);
        let twist_label = if debrief.ended_before_twist {
            "Twist, which had yet to play out"
        } else {
            "Twist"
        };
        for (label, text) in [("Root cause", debrief.cause.as_str()), (twist_label, twist)] {
            if !text.is_empty() {
                self.paragraph(format!("{label}: {}", part(text).replace('\n', " ").trim()));
            }
        }
    }

    fn changes(&mut self, debrief: &Debrief) {
        let changes = changes(debrief);
        if !changes.is_empty() {
            self.heading("What to change");
        }
        for change in changes {
            self.item(change);
        }
    }

    fn rendered(&mut self, title: &str, part: Option<&Rendered>, form: fn(&Rendered) -> &String) {
        self.verbatim(title, part.map_or("", |it| form(it)));
    }

    fn comparison(&mut self, debrief: &Debrief) {
        let runs = &debrief.comparison;
        if runs.len() < 2 {
            return;
        }
        let mut counts = COUNTS.to_vec();
        counts.retain(|(_, value)| runs.iter().any(|it| value(it) > 0));
        // Every group has some lag, so it tells something only if a response has cut it.
        let lag = |run: &Outcome| {
            run.peak_lags
                .get(runs[0].group.as_ref()?.0.index())
                .copied()
        };
        let has_lag = runs
            .iter()
            .any(|it| lag(it).map(|it| 2 * it) < lag(&runs[1]));
        let group = runs[0].group.as_ref().filter(|_| has_lag);

        let header = ["", "Result", "Score", "Recovery"].into_iter();
        let header = header
            .chain(counts.iter().map(|it| it.0))
            .map(str::to_owned);
        let lag_header = group.map(|it| format!("Peak lag of {}", it.1));
        let mut rows = vec![header.chain(lag_header).collect()];
        for (index, run) in runs.iter().enumerate() {
            let score = (index > 0 || debrief.is_scored).then(|| run.score.to_string());
            let recovery = run.recovery.map(|it| format!("{it:.0} s"));
            let mut row = vec![
                run.run.to_owned(),
                run.verdict.to_owned(),
                score.unwrap_or_else(|| "none".to_owned()),
                recovery.unwrap_or_else(|| "none".to_owned()),
            ];
            row.extend(counts.iter().map(|(_, value)| count(value(run))));
            row.extend(has_lag.then(|| count(lag(run).unwrap_or(0))));
            rows.push(row);
        }
        self.heading("Comparison");
        self.table(&rows);
        self.paragraph(
            "Recovery counts from the page. Each run ends with its own result, and each effect in \
             the timeline with yours.",
        );
        debrief
            .focus
            .iter()
            .for_each(|it| self.push(Role::Text, it));
        for (label, lines) in [
            ("Reference", &debrief.solution),
            ("Does not help", &debrief.trap),
        ] {
            let lines: Vec<_> = lines.iter().map(|it| code(it)).collect();
            if !lines.is_empty() {
                self.push(Role::Text, format!("{label}: {}.", lines.join(", then ")));
            }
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

/// The goals that a lost attempt has missed, and the mistakes.
fn changes(debrief: &Debrief) -> Vec<String> {
    let unmet = debrief.goals.iter().filter(|it| !it.is_reached);
    let line = |goal: &super::GoalLine| {
        let condition = goal.condition.as_ref().map(|it| format!(" ({it})"));
        format!(
            "Goal not met: {}{}",
            goal.name,
            condition.unwrap_or_default()
        )
    };
    let mut changes: Vec<_> = unmet.map(line).collect();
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
    changes.extend(
        debrief
            .failures
            .iter()
            .map(|it| format!("In the script, {it}")),
    );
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
