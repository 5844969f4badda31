//! The dashboard's expectations pane: whether each of the scenario's expectations has held, failed
//! or is undecided, with its observed value.

use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::compact::Sort;
use crate::insight::verdict::expect::judge::{Judgement, Outcome};
use crate::text::number;
use crate::tui::panel::text_pane::TextPane;
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// An observed value begins with its number and unit, so it is cut down to this many cells.
const OBSERVED_CELLS_MIN: u16 = 16;

/// The content of the expectations pane.
struct Expectations<'a> {
    theme: &'a Theme,
    /// All expectations: failed ones first, then inconclusive ones, each in the scenario's order.
    judgements: Vec<&'a Judgement>,
    /// Whether the user has changed the run that the expectations were written for.
    is_outdated: bool,
    caveats: Vec<String>,
}

pub(super) fn read(scene: &Scene<'_>, area: Rect) -> TextPane {
    let theme = scene.theme();
    let all = Expectations::of(scene);
    let mut value = all.counts();
    let mut short_value = None;
    if all.is_outdated && !value.spans.is_empty() {
        value.push_span(Span::styled(", outdated", theme.styles.tone.warn));
        short_value = Some(Span::styled("outdated", theme.styles.tone.warn).into());
    }

    let first = scene.model.panes[Pane::Expectations].scroll;
    let mut pane = TextPane {
        short_value,
        ..TextPane::scrolled(value, all.lines(area.width), first.into(), area)
    };
    if all.judgements.is_empty() {
        pane.lines.push(theme.dim("no expectations").into());
    }
    pane
}

impl<'a> Expectations<'a> {
    fn of(scene: &Scene<'a>) -> Self {
        let insight = scene.session.insight();
        let mut judgements: Vec<&Judgement> = insight.judgements().iter().collect();
        judgements.retain(|one| {
            scene.shows(Pane::Expectations, || {
                format!("{} {}", one.outcome.word(), one.name)
            })
        });
        judgements.stable_sort_by_key(|judgement| {
            [Outcome::Failed, Outcome::Inconclusive].map(|it| it != judgement.outcome)
        });
        let caveats = scene
            .session
            .caveats()
            .into_iter()
            .filter(|_| !scene.is_secret() && !judgements.is_empty());
        let caveats = caveats.map(|it| it.text()).collect();
        Self {
            theme: scene.theme(),
            judgements,
            caveats,
            is_outdated: scene.session.are_expectations_outdated(),
        }
    }

    fn count(&self, outcome: Outcome) -> usize {
        self.judgements
            .iter()
            .filter(|judgement| judgement.outcome == outcome)
            .count()
    }

    fn appearance(&self, outcome: Outcome) -> (&'static str, Style) {
        let glyphs = self.theme.glyphs;
        let styles = self.theme.styles;
        let (mark, tone) = match outcome {
            Outcome::Pending => (glyphs.pending, styles.text.dim),
            Outcome::Held => (glyphs.held, styles.tone.good),
            Outcome::Failed => (glyphs.failed, styles.tone.bad),
            Outcome::Inconclusive => (glyphs.none, styles.tone.warn),
        };
        (
            mark,
            if self.is_outdated {
                styles.text.dim
            } else {
                tone
            },
        )
    }

    /// One line for each expectation. A reason that does not fit beside the name goes below it.
    fn lines(&self, width: u16) -> Vec<Line<'static>> {
        let styles = self.theme.styles;
        let mut lines = Vec::new();
        for &judgement in &self.judgements {
            let (mark, tone) = self.appearance(judgement.outcome);
            let lead = match width {
                64.. => format!("{mark} {:<8} ", judgement.outcome.word()),
                _ => format!("{mark} "),
            };
            let plain = match judgement.outcome {
                Outcome::Pending => styles.text.dim,
                _ => styles.text.plain,
            };
            let available = width.saturating_sub(text::width(&lead));
            let name = text::visible(&judgement.name);
            let observed = text::visible(&judgement.observed);
            let gap =
                available.checked_sub(text::width(&name).saturating_add(text::width(&observed)));
            let ellipsis = self.theme.glyphs.ellipsis;
            let rest = available.saturating_sub(text::width(&name).saturating_add(2));
            let name = text::fit(&name, available, ellipsis).into_owned();
            let mut line = Line::from(vec![Span::styled(lead, tone), Span::styled(name, plain)]);
            if let Some(gap @ 2..) = gap {
                line.push_span(Span::raw(" ".repeat(gap.into())));
                line.push_span(Span::styled(observed.to_string(), styles.text.dim));
            }
            let is_cut = gap.is_none_or(|it| it < 2);
            let is_below =
                is_cut && matches!(judgement.outcome, Outcome::Failed | Outcome::Inconclusive);
            if is_cut && !is_below && rest >= OBSERVED_CELLS_MIN {
                line.push_span(
                    self.theme
                        .dim(format!("  {}", text::fit(&observed, rest, ellipsis))),
                );
            }
            lines.push(line);
            if is_below {
                lines.extend(text::marked((" ", tone), &observed, styles.text.dim, width));
            }
        }
        for caveat in &self.caveats {
            lines.extend(text::marked(
                ("!", styles.tone.warn),
                caveat,
                styles.text.plain,
                width,
            ));
        }
        lines
    }

    /// How many have each outcome.
    fn counts(&self) -> Line<'static> {
        let styles = self.theme.styles;
        let mut spans = Vec::new();
        for (outcome, word) in [
            (Outcome::Failed, "failed"),
            (Outcome::Held, "held"),
            (Outcome::Pending, "pending"),
            (Outcome::Inconclusive, "inconclusive"),
        ] {
            let count = self.count(outcome);
            if count > 0 {
                let gap = if spans.is_empty() { "" } else { ", " };
                let (_, style) = self.appearance(outcome);
                spans.push(Span::styled(gap, styles.text.dim));
                spans.push(Span::styled(format!("{count} {word}"), style));
            }
        }
        Line::from(spans)
    }
}

/// The worst outcome of all expectations, and a summary; `None` if there are none.
pub fn verdict(judgements: &[Judgement]) -> Option<(Outcome, String)> {
    let count = |outcome| {
        judgements
            .iter()
            .filter(|one| one.outcome == outcome)
            .count()
    };
    let all = judgements.len();
    let worst = Outcome::overall(judgements.iter().map(|it| it.outcome));
    let text = match (all, worst) {
        (0, _) => return None,
        (1, Outcome::Held) => "the expectation held".to_owned(),
        (_, Outcome::Held) => format!("all {all} expectations held"),
        (_, Outcome::Failed) => {
            let failed = number::count(count(Outcome::Failed) as u64);
            format!("{failed} of {all} expectations failed")
        }
        _ => format!("{} of {all} expectations undecided", count(worst)),
    };
    Some((worst, text))
}
