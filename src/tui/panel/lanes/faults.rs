//! The lane of faults and commands, and the bands that faults draw through all other lanes.

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};
use ratatui::text::{Line, Span};

use super::{LABEL_CELLS, Lane, Plot, Space, moment, push_right};
use crate::session::faults::changes::Change;
use crate::sim::time::SimSpan;
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::widget::lane::Columns;
use crate::tui::widget::time_axis::MarkKind;

const LABEL: &str = "faults";
/// The most rows that the lane takes beyond its first.
const OVERLAPS_MAX: usize = 2;
/// The index into `Glyphs::joints` of a vertical line with one to the left.
const JOINT_END: usize = 0b1101;

/// The further rows that the scenario's own faults need, because they overlap in time.
pub(crate) fn overlaps(scene: &Scene<'_>) -> u16 {
    let changes = scene.changes().iter();
    let planned = changes.filter(|it| !scene.session.has_typed_at(it.from));
    let planned: Vec<_> = planned.collect();
    let others = |(index, it): (usize, &&Change)| {
        let earlier = planned[..index].iter().rev().take(2 * OVERLAPS_MAX);
        earlier.filter(|other| other.is_in_force(it.from)).count()
    };
    let most = planned.iter().enumerate().map(others).max();
    most.unwrap_or(0).min(OVERLAPS_MAX) as u16
}

/// The columns of a change. A fault that ends as a column begins does not cover it.
fn columns_of(change: &Change, columns: Columns) -> Range<u16> {
    let end = change.to.map(|it| it - SimSpan::from_nanos(1));
    columns.between(change.from, end.unwrap_or_default().max(change.from))
}

/// The lane, in `height` rows.
pub(super) fn lane(scene: &Scene<'_>, space: Space, height: u16) -> Lane {
    let theme = scene.theme();
    let mut rows: Vec<Vec<(Range<u16>, &Change)>> = vec![Vec::new(); height.into()];
    let mut ends = vec![0; rows.len()];
    for change in scene.changes() {
        let span = columns_of(change, space.columns);
        let free = ends.iter().position(|&end| end <= span.start);
        let row = free.or_else(|| (0..ends.len()).min_by_key(|&it| ends[it]));
        if let Some(row) = row.filter(|_| !span.is_empty()) {
            ends[row] = span.end.max(ends[row]);
            rows[row].push((span, change));
        }
    }

    let mut texts = Vec::new();
    for (y, row) in (0..).zip(&rows) {
        let placed = spans(scene, row, space.columns.count).into_iter();
        texts.extend(placed.map(|(x, span)| ((x, y), Line::from(span))));
    }
    for mark in &scene.marks {
        if let MarkKind::Page | MarkKind::Step = mark.kind
            && let Some(x) = space.columns.window.column(mark.at, space.columns.count)
        {
            let (glyph, style) = mark.kind.look(theme);
            texts.push(((x, 0), Line::styled(glyph, style)));
        }
    }

    Lane {
        weight: 0,
        height,
        ..Lane::new(LABEL, status(scene, space, height), Plot::Text(texts))
    }
}

fn style(scene: &Scene<'_>, change: &Change) -> Style {
    let styles = scene.theme().styles;
    match change.is_fault {
        _ if scene.now() < change.from => styles.text.dim,
        true => styles.chart.fault,
        false => styles.text.accent,
    }
}

/// The lines, marks and labels of one row, each with its column, in the order of drawing. A label
/// lies on its line if it fits there, and otherwise beside it.
fn spans(
    scene: &Scene<'_>,
    row: &[(Range<u16>, &Change)],
    width: u16,
) -> Vec<(u16, Span<'static>)> {
    let glyphs = scene.theme().glyphs;
    // A later span replaces the modifiers of an earlier one.
    let styled = |text: String, change: &Change| {
        let style = style(scene, change);
        Span::styled(
            text,
            style.remove_modifier(Modifier::all() - style.add_modifier),
        )
    };
    let line = |(span, change): &(Range<u16>, &Change)| {
        (span.start, styled(glyphs.bar.repeat(span.len()), change))
    };
    let mut spans: Vec<_> = row.iter().map(line).collect();
    // A fault that ends on the line of another has a mark at its end.
    for (span, change) in row.iter().filter(|(span, _)| span.len() > 1) {
        let mut others = row.iter().map(|it| &it.0);
        if others.any(|it| it.start < span.end && span.end < it.end) {
            let mark = styled(glyphs.joints[JOINT_END].to_owned(), change);
            spans.push((span.end - 1, mark));
        }
    }

    // The first columns after all lines and labels so far, and after the labels.
    let [mut free, mut unlabelled] = [0; 2];
    for (index, (span, change)) in row.iter().enumerate() {
        let next = row.get(index + 1).map_or(width + 1, |it| it.0.start);
        let place = |label: &String| {
            let label = text::visible(label).into_owned();
            let cells = text::width(&label);
            let after = span.end + u16::from(span.len() > 1);
            let x = if span.start + 1 + cells <= span.end.min(next.saturating_sub(1)) {
                span.start + 1
            } else if free <= after && after + cells < next {
                after
            } else {
                span.start.checked_sub(cells).filter(|&it| free <= it)?
            };
            Some((x, label))
        };
        // An action's shortest label is its number, which can lie on the line of a fault.
        let number = change.labels.last().filter(|it| {
            change.is_action && unlabelled <= span.end && span.end + text::width(it) <= next
        });
        let label = change.labels.iter().find_map(place);
        let label = label.or(number.map(|it| (span.end, it.clone())));
        free = free.max(span.end + 1);
        if let Some((x, label)) = label {
            unlabelled = x + text::width(&label);
            free = free.max(unlabelled + 1);
            spans.push((x, styled(label, change)));
        }
        if scene.window().from <= change.from {
            let mark = if change.is_action {
                glyphs.action
            } else {
                glyphs.fault
            };
            spans.push((span.start, styled(mark.to_owned(), change)));
        }
    }
    spans
}

/// The latest faults in force, in the order of their rows, or else the temporary changes, or else
/// when the last fault ended.
fn status(scene: &Scene<'_>, space: Space, height: u16) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let now = scene.now();
    let faults = || scene.changes().iter().filter(|it| it.is_fault);
    let in_force = scene.changes().iter().filter(|it| it.is_in_force(now));
    let (broken, changed): (Vec<_>, Vec<_>) = in_force.partition(|it| it.is_fault);
    let active = if broken.is_empty() { changed } else { broken };
    let lead = |row| {
        theme.plain(format!(
            "{:LABEL_CELLS$}",
            if row == 0 { LABEL } else { "" }
        ))
    };

    if active.is_empty() {
        let ended = faults().filter_map(|it| it.to).filter(|&it| it <= now);
        // Such a fault acts once, but its effect can last.
        let instants = faults().filter(|it| it.to.is_none() && it.from <= now);
        let instant = instants.map(|it| it.from).max();
        let ended = ended.max();
        let text = match ended.max(instant) {
            _ if scene.model.is_on_call() => "hidden; ! is a page".to_owned(),
            _ if scene.is_secret() => "hidden".to_owned(),
            Some(at) if ended < instant => format!("last at {}", moment(scene, at)),
            Some(at) => format!("ended at {}", moment(scene, at)),
            None => "none now".to_owned(),
        };
        return vec![Line::from(vec![lead(0), theme.dim(text)])];
    }

    let hidden = active.len().saturating_sub(height.into());
    let line = |(row, change): (usize, &&Change)| {
        let more = (hidden > 0 && row == 0).then(|| theme.dim(format!(" +{hidden}")));
        let cells = usize::from(space.text_cells)
            .saturating_sub(LABEL_CELLS + more.as_ref().map_or(0, Span::width));
        // The shortest label has no subject.
        let mut labels = change.labels[..change.labels.len() - 1].iter();
        let fitting = labels.find(|it| usize::from(text::width(it)) <= cells);
        let label = text::visible(fitting.unwrap_or(&change.labels[0]));
        let label = text::fit(&label, cells as u16, theme.glyphs.ellipsis).into_owned();

        let mut line = Line::from(vec![lead(row), Span::styled(label, style(scene, change))]);
        line.extend(more);
        let since = format!("since {}", moment(scene, change.from));
        push_right(&mut line, theme.dim(since), space.text_cells);
        line
    };
    active[hidden..].iter().enumerate().map(line).collect()
}

/// Shades the past columns in which a fault was in force. Without a shade, its first and last
/// column get a dotted line where they are blank.
pub(super) fn shade(scene: &Scene<'_>, columns: Columns, plot: Rect, buffer: &mut Buffer) {
    let theme = scene.theme();
    let past = columns.past();
    let shade = scene.model.settings.shade();
    let faults = scene.changes().iter();
    for change in faults.filter(|it| it.is_fault && it.to.is_some() && it.from <= scene.now()) {
        let span = columns_of(change, columns);
        for column in span.start..span.end.min(past) {
            let is_edge = column == span.start || column + 1 == span.end;
            for y in plot.top()..plot.bottom() {
                let cell = &mut buffer[(plot.x + column, y)];
                match shade {
                    Some(colour) if !cell.modifier.contains(Modifier::REVERSED) => cell.bg = colour,
                    None if is_edge && cell.symbol() == " " => {
                        cell.set_symbol(theme.glyphs.fault_line)
                            .set_style(theme.styles.chart.axis);
                    }
                    _ => {}
                }
            }
        }
    }
}
