//! The top lanes of the dashboard: the time axis, the faults, and the summary of the run.
//!
//! Harmed records are totals. Every other value describes the displayed instant, and has a note on
//! its worst value once that is in the past.

pub(crate) mod harms;
mod rows;

use std::cmp::Reverse;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use super::{
    LABEL_CELLS, Lane, LanePane, Lanes, Plot, RUN_NAME_CELLS, Space, draw_axis, faults, marked,
    moment, push_right,
};
use crate::compact::Sort;
use crate::insight::measurement::history::{History, Level};
use crate::insight::measurement::impact::{Impact, Track};
use crate::insight::run_summary::RowKind;
use crate::sim::config::TopicConfig;
use crate::tui::layout::lanes::{axis, split};
use crate::tui::panel::{Panel, board};
use crate::tui::scene::Scene;
use crate::tui::style::clock::RunClock;
use crate::tui::style::text;
use crate::tui::widget::frame::{Title, inside};
use crate::tui::widget::lane::Bars;

/// The cells of each value on a border. They are fixed, so that a value seldom moves the next.
const BRIEF_CELLS: u16 = 24;
/// One lane of the summary.
struct Row {
    label: &'static str,
    /// `None` while there is nothing to judge.
    impact: Option<Impact>,
    /// The displayed instant, in forms from the longest to the shortest.
    values: Vec<String>,
    /// The run so far, likewise.
    notes: Vec<String>,
    /// What stands for the run beside another, such as its peak; likewise.
    results: Vec<String>,
    /// For a single line without room for a note, if the values alone would hide something.
    summaries: Vec<String>,
    /// Further lines of a value that is too long for one.
    rest: Vec<String>,
    /// The worst impact so far.
    worst: Impact,
    bars: Bars,
    weight: u16,
    is_outcome: bool,
}

impl Row {
    fn new(label: &'static str, track: &Track, bars: Bars) -> Self {
        Self {
            label,
            impact: Some(track.last.impact),
            values: Vec::new(),
            notes: Vec::new(),
            results: Vec::new(),
            summaries: Vec::new(),
            rest: Vec::new(),
            worst: track.periods.worst(),
            bars,
            weight: 1,
            is_outcome: false,
        }
    }

    /// The forms of a single line's text.
    fn summaries(&self) -> &[String] {
        if self.summaries.is_empty() {
            &self.values
        } else {
            &self.summaries
        }
    }

    /// The value with its longest note, on two lines if necessary. A lane of one row has a shorter
    /// note, or none.
    fn lane(self, scene: &Scene<'_>, cells: u16) -> Lane {
        let theme = scene.theme();
        let line = |impact, value: &String| marked(theme, self.label, impact, value);
        let fitting = |impact, values: &[String], cells: u16| {
            let mut lines = values.iter().map(|it| line(impact, it));
            let shortest = values.last().map(|it| line(impact, it));
            lines.find(|it| it.width() <= cells.into()).or(shortest)
        };
        let with_note = |note: &String| {
            self.values.iter().find_map(|value| {
                let mut line = line(self.impact, value);
                push_right(&mut line, theme.dim(text::visible(note)), cells).then_some(line)
            })
        };

        let text = self.notes.first().and_then(with_note).map_or_else(
            || {
                let indent = " ".repeat(LABEL_CELLS + 2);
                let below = |it: &String| theme.dim(format!("{indent}{}", text::visible(it)));
                let mut notes = self.notes.iter().map(below);
                let note = notes.find(|it| it.width() <= cells.into()).map(Line::from);
                let first = fitting(self.impact, &self.values, cells);
                let rest = self.rest.iter().map(|it| {
                    let mut line = marked(theme, "", self.impact, it);
                    line.spans[1].content = "  ".into();
                    line
                });
                first.into_iter().chain(rest).chain(note).collect()
            },
            |line| vec![line],
        );
        let brief = if self.summaries.is_empty() {
            self.notes.iter().find_map(with_note)
        } else {
            fitting(self.impact, &self.summaries, cells)
        };

        // A run's name follows its result.
        let cells = cells.saturating_sub(RUN_NAME_CELLS);
        let is_total = self.notes.is_empty() || self.impact.unwrap_or_default() >= self.worst;
        let result = if !self.results.is_empty() {
            fitting(Some(self.worst), &self.results, cells)
        } else if is_total {
            fitting(self.impact, self.summaries(), cells)
        } else {
            fitting(Some(self.worst), &self.notes, cells)
        };
        let on_border = |label: &str, text: &String| {
            let mut line = marked(theme, "", self.impact, text);
            line.spans[0] = theme.plain(label);
            line.push_span(" ");
            line
        };
        let counts = self.summaries.iter().filter(|_| self.is_outcome);
        let whole = counts.clone().take(1).map(|it| on_border(" harmed ", it));
        Lane {
            in_full: whole.chain(counts.map(|it| on_border(" ", it))).collect(),
            brief,
            result,
            weight: self.weight,
            is_outcome: self.is_outcome,
            ..Lane::new(self.label, text, Plot::Bars(self.bars))
        }
    }
}

struct Reader<'a> {
    scene: &'a Scene<'a>,
    history: &'a History,
    space: Space,
}

type ReadRow = (Level, fn(&Reader<'_>) -> Row);

/// The rows of a run, in the order of their lanes. A blind rehearsal hides them.
fn rows(scene: &Scene<'_>) -> Vec<ReadRow> {
    let session = scene.session;
    let config = scene.initial_config();
    let exists = |kind: RowKind| kind.exists(session.simulation(), session.insight());
    let is_replicated = |topic: &TopicConfig| {
        let existing = topic.existing.as_ref();
        existing.is_none_or(|it| it.replicas.iter().any(|replicas| replicas.len() > 1))
    };
    let all: [(ReadRow, bool); 6] = [
        ((Level::Acked, |it| it.throughput()), true),
        ((Level::Harmed, |it| it.harmed()), true),
        ((Level::Latency, |it| it.latency()), true),
        (
            (Level::Unread, |it| it.unread()),
            !config.groups.is_empty() || session.is_live(),
        ),
        (
            (Level::Replicas, |it| it.replicas()),
            config.brokers.len() > 1 && config.topics.iter().any(is_replicated),
        ),
        ((Level::Disk, |it| it.disk()), exists(RowKind::Disks)),
    ];
    let shown = all.into_iter().filter(|it| it.1 && !scene.is_secret());
    shown.map(|(row, _)| row).collect()
}

/// The number of the summary's lanes, with that of the faults. The few calls of a script need no
/// others beside the panes that it has chosen.
pub(crate) fn lanes(scene: &Scene<'_>) -> u16 {
    if scene.is_scripted() && !scene.session.is_live() && !scene.is_default_layout() {
        return 1;
    }
    1 + rows(scene).len() as u16 + board::lanes::summary_rows(scene)
}

pub(super) fn read(scene: &Scene<'_>, space: Space) -> Lanes {
    let rows = rows(scene);
    let spare = space.rows.saturating_sub(1 + rows.len() as u16);
    let pairs = (1 + u16::from(spare > 2)) * u16::from(scene.is_comparison());
    let height = 1 + faults::overlaps(scene).min(spare.saturating_sub(pairs));
    let mut lanes = vec![faults::lane(scene, space, height)];

    if let Some(history) = scene.history() {
        let reader = Reader {
            scene,
            history,
            space,
        };
        lanes.extend(rows.iter().map(|&(level, read)| {
            let mut lane = read(&reader).lane(scene, space.text_cells);
            // The throughput also shows the load, which has no impact.
            if scene.is_flat(level) {
                lane.weight = (level == Level::Acked).into();
            }
            lane
        }));
    }
    lanes.extend(board::lanes::summary(scene, space));
    Lanes {
        all: lanes,
        ..Lanes::default()
    }
}

/// Draws the displayed time and the axis on the top border, and the lanes below them. Returns all
/// counts of harmed records, if their lane has no room for them.
pub(crate) fn draw(scene: &Scene<'_>, outline: Rect, buffer: &mut Buffer) -> Option<Line<'static>> {
    let theme = scene.theme();
    let title = Title {
        name: Line::from(vec![
            theme.dim("now "),
            Span::styled(
                RunClock::of(scene.session).exact(scene.now()),
                theme.styles.text.strong,
            ),
            theme.dim(format!(" of {}", moment(scene, scene.session.end()))),
        ]),
        value: Line::default(),
    };
    (&title).render(outline, buffer);
    draw_axis(scene, axis(outline), buffer);

    let area = inside(outline);
    let pane = LanePane::read(scene, area, &read, false);
    pane.draw(area, buffer);

    let mut lanes = pane.content.all.into_iter();
    let forms = lanes.find(|it| it.is_outcome)?.in_full;
    if forms.first()?.width() <= split(area)[0].width.into() {
        return None;
    }
    let mut forms = forms.into_iter();
    forms.find(|it| it.width() + 2 <= outline.width.into())
}

/// The values of the summary that have no lane, each with its column on a border. As many as fit
/// into `width` are chosen, the worst first.
pub(crate) fn brief(scene: &Scene<'_>, width: u16) -> Vec<(u16, Line<'static>)> {
    let Some(history) = scene.history().filter(|_| BRIEF_CELLS <= width) else {
        return Vec::new();
    };
    let mut space = Space::of(scene, Rect::ZERO);
    space.text_cells = BRIEF_CELLS;
    let reader = Reader {
        scene,
        history,
        space,
    };

    let lanes = inside(scene.summary()).height.saturating_sub(1);
    let rows = rows(scene).into_iter().skip(lanes.into());
    let mut rows: Vec<_> = rows.map(|(_, read)| read(&reader)).enumerate().collect();
    rows.stable_sort_by_key(|(_, row)| Reverse(row.impact.unwrap_or_default()));

    let line = |(order, row): (usize, Row)| {
        let counts = row.results.last().filter(|_| row.is_outcome);
        let value = counts.or(row.summaries().last()).map_or("", String::as_str);
        let mut line = marked(scene.theme(), "", row.impact, value);
        line.spans[0] = scene.theme().plain(format!(" {} ", row.label));
        line.push_span(" ");
        (order, (line.width() as u16).max(BRIEF_CELLS), line)
    };
    let mut lines: Vec<_> = rows.into_iter().map(line).collect();
    while lines.iter().map(|it| it.1).sum::<u16>() > width {
        lines.pop();
    }
    lines.stable_sort_by_key(|(order, ..)| *order);

    let mut x = 0;
    let mut values = Vec::new();
    for (_, cells, line) in lines {
        values.push((x, line));
        x += cells;
    }
    values
}
