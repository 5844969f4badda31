//! Draws a `kdrill learn` lesson on the dashboard: its question, goals, assessment and explanation
//! pages, and the task and key hints below the panes.

use ratatui::style::Style;
use ratatui::text::{Line, Span};

use super::sheet::paragraphs;
use crate::insight::verdict::expect::judge::Outcome;
use crate::scenario::challenge::limit::Limit;
use crate::scenario::challenge::{Challenge, TimedLine};
use crate::session::challenge::Check;
use crate::sim::time::SimTime;
use crate::text::strings::listed;
use crate::tui::scene::Scene;
use crate::tui::state::lesson::{Lesson, Page, Phase};
use crate::tui::state::model::{Layer, Model};
use crate::tui::state::msg::Msg;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// Accumulates the lines of a page.
struct Writer<'a> {
    theme: &'a Theme,
    width: u16,
    lines: Vec<Line<'static>>,
}

/// The title and lines of the open page; `None` outside a lesson.
pub(crate) fn page(scene: &Scene<'_>, width: u16) -> Option<(String, Vec<Line<'static>>)> {
    let lesson = scene.model.lesson()?;
    let challenge = scene.session.challenge()?;
    let mut page = Writer {
        theme: scene.theme(),
        width,
        lines: Vec::new(),
    };
    match lesson.page {
        Page::Question => page.question(challenge),
        Page::Goals => page.goals(scene, lesson, challenge),
        Page::Assessment => page.assessment(lesson),
        Page::Explanation => page.explanation(challenge),
    }
    Some((format!("Exercise {}", title(scene)?), page.lines))
}

/// `3 of 24: One dead leader`.
pub(in crate::tui) fn title(scene: &Scene<'_>) -> Option<String> {
    let lesson = scene.model.lesson()?;
    let name = text::visible(&scene.session.scenario().title);
    Some(format!(
        "{} of {}: {name}",
        lesson.current + 1,
        lesson.entries.len()
    ))
}

impl Writer<'_> {
    fn push_text(&mut self, text: &str) {
        self.lines.extend(paragraphs(self.theme, text, self.width));
    }

    /// Starts a paragraph that stands out.
    fn heading(&mut self, text: &str, style: Style) {
        if !self.lines.is_empty() {
            self.lines.push(Line::default());
        }
        let lines = text::wrap(&text::visible(&text.replace('\n', " ")), self.width);
        self.lines.extend(text::styled(lines, style));
    }

    fn item(&mut self, mark: (&str, Style), text: &str) {
        let plain = self.theme.styles.text.plain;
        self.lines
            .extend(text::marked(mark, text, plain, self.width));
    }

    fn check(&mut self, check: &Check) {
        let glyphs = self.theme.glyphs;
        let tone = self.theme.styles.tone;
        let (mark, word) = match check.outcome {
            Outcome::Held => ((glyphs.held, tone.good), "met"),
            Outcome::Failed => ((glyphs.failed, tone.bad), "NOT MET"),
            Outcome::Pending | Outcome::Inconclusive => ((glyphs.none, tone.warn), "undecided"),
        };
        let gap = if check.observed.is_empty() { "" } else { ": " };
        self.item(
            mark,
            &format!("{} ({word}{gap}{})", check.name, check.observed),
        );
    }

    fn question(&mut self, challenge: &Challenge) {
        let styles = self.theme.styles.text;
        self.push_text(&challenge.story);
        self.heading(&challenge.question, styles.strong);
        for (number, choice) in (1..).zip(&challenge.choices) {
            let mark = (&*format!("{number})"), styles.accent);
            // The mark is one cell wider than others.
            self.lines.extend(text::marked(
                mark,
                &choice.answer,
                styles.plain,
                self.width - 1,
            ));
        }
    }

    fn goals(&mut self, scene: &Scene<'_>, lesson: &Lesson, challenge: &Challenge) {
        let styles = self.theme.styles;
        let bullet = ("-", self.theme.styles.text.dim);
        let right = lesson
            .choices
            .iter()
            .zip(&challenge.choices)
            .filter(|it| it.0.holds());
        if lesson
            .choices
            .get(lesson.prediction)
            .is_some_and(Check::holds)
        {
            self.heading("Your prediction was right.", styles.tone.good);
        } else {
            self.heading("Your prediction was wrong. This happened:", styles.tone.bad);
        }
        for (check, choice) in right {
            self.item((self.theme.glyphs.held, styles.tone.good), &choice.answer);
            let evidence = match choice.evidence.as_str() {
                "" => format!("Observed: {}.", check.observed),
                evidence => evidence.replace('\n', " "),
            };
            self.item((" ", styles.text.dim), &evidence);
        }
        self.heading(
            &format!("Your task: {}", challenge.task),
            styles.text.strong,
        );
        for goal in scene.session.insight().judgements() {
            self.item(bullet, &goal.name);
        }
        self.heading("Constraints", styles.text.strong);
        for limit in &challenge.limits {
            self.item(bullet, &limit.rule());
        }
        let commands = challenge.commands.iter();
        let commands: Vec<_> = commands
            .map(|it| format!("commands like `{}`", it.0))
            .collect();
        let allowed: Vec<_> = challenge
            .controls
            .iter()
            .map(|it| &it.name)
            .chain(&challenge.allow)
            .map(String::as_str)
            .chain(["producer settings"])
            .chain(commands.iter().map(String::as_str))
            .collect();
        self.item(
            bullet,
            &format!("only allowed changes: {}", listed(&allowed, "and")),
        );
        // Plain mode has no screen, and the story is still above.
        if !scene.model.area.is_empty() {
            self.heading("The story", styles.text.dim);
            self.push_text(&challenge.story);
        }
    }

    fn assessment(&mut self, lesson: &Lesson) {
        let styles = self.theme.styles;
        let assessment = &lesson.assessment;
        if assessment.is_solved() {
            self.heading("Solved.", styles.tone.good);
        } else {
            self.heading("Not solved yet.", styles.tone.bad);
        }
        for (title, checks) in [
            ("Goals, over the whole run", &assessment.goals),
            ("Constraints", &assessment.constraints),
        ] {
            self.heading(title, styles.text.strong);
            for check in checks {
                self.check(check);
            }
        }
        if let Some(warning) = lesson.warning.as_ref().filter(|_| assessment.is_solved()) {
            self.heading(warning, styles.tone.warn);
        }
    }

    fn explanation(&mut self, challenge: &Challenge) {
        let strong = self.theme.styles.text.strong;
        self.push_text(&challenge.explanation);
        self.heading(
            &format!("One solution: {}", typed(&challenge.solution)),
            strong,
        );
        self.heading(
            &format!("Tempting, but wrong: {}", typed(&challenge.wrong)),
            strong,
        );
        self.push_text(&challenge.why_wrong);
    }
}

fn typed(lines: &[TimedLine]) -> String {
    let line = |(at, line): &TimedLine| match *at {
        SimTime::ZERO => format!("`{line}`"),
        at => format!("`{line}` at {at}"),
    };
    lines.iter().map(line).collect::<Vec<_>>().join(", then ")
}

/// The first `count` hints. The solution comes after the last one.
pub(crate) fn hints(challenge: &Challenge, count: usize) -> String {
    let all = challenge.hints.len();
    let hints = (1..).zip(&challenge.hints).take(count);
    let hints = hints.map(|(number, hint)| format!("Hint {number} of {all}: {hint}"));
    let last = match count.cmp(&all) {
        std::cmp::Ordering::Less => "Ask again for the next hint.".to_owned(),
        std::cmp::Ordering::Equal => "The next hint is a solution.".to_owned(),
        std::cmp::Ordering::Greater => format!("A solution: {}", typed(&challenge.solution)),
    };
    hints.chain([last]).collect::<Vec<_>>().join("\n\n")
}

/// The task and keys below the panes; empty while a page, which repeats them, is open.
pub(crate) fn band(scene: &Scene<'_>, width: u16) -> Vec<Line<'static>> {
    let model = scene.model;
    let theme = scene.theme();
    let lesson = model.lesson().filter(|_| model.page().is_none());
    let Some((lesson, challenge)) = lesson.zip(scene.session.challenge()) else {
        return Vec::new();
    };
    let styles = theme.styles.text;
    let predicted = challenge
        .choices
        .get(lesson.prediction)
        .map(|it| &it.answer);
    let predicted = predicted.filter(|_| lesson.phase < Phase::Solving);
    let text = predicted.map_or(challenge.task.clone(), |it| format!("You predicted: {it}"));
    let mark = (theme.glyphs.selected, styles.subject);
    let mut lines = text::marked(mark, &text.replace('\n', " "), styles.strong, width);
    lines.truncate(2);
    if predicted.is_none() && !challenge.limits.is_empty() {
        let simulation = scene.session.simulation();
        let is_broken = |it: &&Limit| it.readings(simulation).any(|(_, holds)| !holds);
        let broken = challenge.limits.iter().find(is_broken);
        let rules: Vec<_> = challenge.limits.iter().map(Limit::rule).collect();
        let (rules, style) = match broken {
            Some(it) => (
                format!("Limit broken: {}", it.rule()),
                theme.styles.tone.bad,
            ),
            None => (format!("Limits: {}", rules.join("; ")), styles.plain),
        };
        lines.push(Line::from(Span::styled(
            format!("  {}", text::visible(&rules)),
            style,
        )));
    }
    let mut keys = keys(model);
    keys.spans.insert(0, Span::raw("  "));
    lines.push(keys);
    lines
}

/// The key hints for the lesson's current page and phase.
pub(crate) fn keys(model: &Model) -> Line<'static> {
    let keymap = &model.settings.keymap;
    let Some(lesson) = model.lesson() else {
        return Line::default();
    };
    let enter = match model.page() {
        None if model.dialog().is_none() => keymap.label_of(&Msg::Open),
        _ => "Enter".to_owned(),
    };
    let tune = match model.dialog() {
        Some(_) if model.panes.producers > 1 => (keymap.label_of(&Msg::Pin), "next producer"),
        _ => (keymap.label_of(&Msg::Controls), "controls"),
    };
    let hint = (keymap.label_of(&Msg::Hint), "hint");
    let back = ("Esc".to_owned(), "back");
    let restart = (keymap.label_of(&Msg::Restart), "start over");
    let mut keys = match (model.page(), lesson.phase) {
        (Some(_), Phase::Predicting) => vec![("Type a number".to_owned(), "to predict")],
        (Some(_), Phase::Watching) => vec![(enter, "watch")],
        (Some(Page::Assessment), _) if lesson.assessment.is_solved() => {
            vec![(enter, "explanation"), back]
        }
        (Some(Page::Explanation), _) if lesson.next().is_none() => vec![(enter, "finish")],
        (Some(Page::Explanation), _) => vec![(enter, "next exercise"), back],
        (Some(Page::Assessment), _) => vec![tune, hint, restart, back],
        (Some(_), _) => vec![tune, hint, back],
        (None, _) if model.layer != Layer::None => Vec::new(),
        (None, phase) => {
            let is_free = model.enter_proceeds();
            let enter = if is_free {
                enter
            } else {
                format!("Esc {enter}")
            };
            let goals = (keymap.label_of(&Msg::OpenBriefing), "briefing");
            let next = (keymap.label_of(&Msg::CopyStep), "next exercise");
            match phase {
                Phase::Predicting | Phase::Watching => vec![(enter, "skip to the result"), goals],
                Phase::Solving => vec![tune, (enter, "check"), hint, goals, restart],
                Phase::Solved => vec![next, tune, (enter, "check"), goals],
            }
        }
    };
    if model.page().is_some() {
        let scrolls = model.sheet.extent.scroll_max() > 0;
        keys.extend(scrolls.then(|| ("Down".to_owned(), "more")));
        keys.push((keymap.label_of(&Msg::Quit), "quit"));
    }
    let theme = &model.theme;
    let spans = keys.into_iter().flat_map(|(key, action)| {
        let key = Span::styled(key, theme.styles.text.accent);
        [key, theme.plain(format!(" {action}  "))]
    });
    spans.collect()
}
