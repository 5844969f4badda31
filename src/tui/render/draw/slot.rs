//! Draws one slot of the dashboard: its title, its pane, and lanes in any spare lines.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::insight::observation::names;
use crate::tui::layout::{Slot, below, right_of};
use crate::tui::panel::lanes::summary;
use crate::tui::panel::{self, Panel, trend};
use crate::tui::scene::Scene;
use crate::tui::state::listing::Direction;
use crate::tui::state::panes::RowKey;
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;
use crate::tui::widget::frame::{Title, inside};

/// Draws a slot's title and content. The caller has drawn its borders.
pub(super) fn draw(buffer: &mut Buffer, slot: &Slot, scene: &Scene<'_>) {
    let pane = scene.shown(slot);
    let area = inside(slot.outline);
    let (panel, rows) = panel::read_rows(scene, pane, area);
    (&title(scene, slot, panel.as_ref(), &rows)).render(slot.outline, buffer);
    if scene.shows_lanes(pane) {
        return panel.draw(area, buffer);
    }

    let height = panel.height(area);
    if trend::draw(scene, pane, below(area, height.saturating_add(1)), buffer) == 0 {
        panel.draw(area, buffer);
    } else {
        panel.draw(Rect { height, ..area }, buffer);
    }
    if scene.model.panes.is_focused(pane) {
        draw_selection(buffer, scene, &rows, panel.extent(area), area);
    }
}

/// Writes on the bottom border what the layout leaves out: values of the summary, and the keys of
/// panes. Outside the overview, those are only the main panes. A `cost` that its lane has no room
/// for comes before all of them.
pub(super) fn draw_bottom(
    buffer: &mut Buffer,
    slots: &[Slot],
    cost: Option<Line<'static>>,
    scene: &Scene<'_>,
) {
    let body = slots.iter().map(|slot| slot.outline).reduce(Rect::union);
    let Some(body) = body.filter(|_| !scene.is_expanded() && !scene.model.is_on_call()) else {
        return;
    };
    let border = Rect {
        width: body.width.saturating_sub(2),
        ..right_of(below(body, body.height.saturating_sub(1)), 1)
    };

    let theme = scene.theme();
    let mut line = Line::from(" ");
    let named: &[Pane] = if scene.is_default_layout() {
        &Pane::ALL
    } else {
        &Pane::MAIN
    };
    let warnings = scene.session.insight().warnings().active().count();
    for pane in named {
        if !slots.iter().any(|slot| slot.panes.contains(pane)) {
            line.push_span(Span::styled(
                pane.digit().to_string(),
                theme.styles.text.accent,
            ));
            line.push_span(theme.dim(format!(" {} ", scene.short_name(*pane))));
            if *pane == Pane::Warnings && warnings > 0 && !scene.is_secret() {
                line.push_span(theme.plain(format!("({warnings}) ")));
            }
        }
    }

    let cost_cells = cost.as_ref().map_or(0, Line::width);
    if !scene.has_keys() || (cost.is_some() && cost_cells + line.width() > border.width.into()) {
        line = Line::default();
    }
    let x = border.width.saturating_sub(line.width() as u16);
    let keys = (line.spans.len() > 1).then_some((x, line));
    let values = cost.map_or_else(|| summary::brief(scene, x), |it| vec![(0, it)]);
    for (x, line) in values.into_iter().chain(keys) {
        let area = right_of(border, x);
        let width = area.width.min(line.width() as u16);
        buffer.set_style(Rect { width, ..area }, Style::reset());
        text::put_line(buffer, area, 0, &line);
    }
}

/// Highlights the selected row and marks it in the margin.
fn draw_selection(
    buffer: &mut Buffer,
    scene: &Scene<'_>,
    rows: &[RowKey],
    extent: Extent,
    area: Rect,
) {
    let Some(selected) = scene.model.panes.selected else {
        return;
    };
    let pane = scene.model.panes.focus;
    let theme = scene.theme();
    let top = selected.heading_lines();
    let height = extent.visible.min(area.height.saturating_sub(top));
    let mut visible = scene.visible(pane, rows, height).to_vec();
    if pane == Pane::Events {
        visible.reverse();
    }
    for (line, _) in below(area, top)
        .rows()
        .zip(visible)
        .filter(|(_, key)| *key == selected)
    {
        panel::highlight(buffer, theme, line);
    }
}

fn title<'a>(scene: &Scene<'a>, slot: &Slot, panel: &dyn Panel, rows: &[RowKey]) -> Title<'a> {
    let pane = scene.shown(slot);
    let inside = inside(slot.outline);
    let mut name = if slot.panes.len() > 1 {
        tabs(scene, slot, pane)
    } else {
        name(scene, pane, panel.extent(inside))
    };
    name.push_span(Span::styled(
        arrangement(scene, pane, panel),
        scene.theme().styles.text.accent,
    ));
    if scene.doubled_pane() == Some(pane) {
        let run = format!("  {}", scene.run_name());
        name.push_span(Span::styled(run, scene.theme().styles.text.subject));
    }
    name.extend(row_count(scene, pane, rows, panel.extent(inside)));
    let mut width = value_width(slot.outline, &name);
    let labels = producer_labels(scene, pane);
    let fits = |label: &&String| {
        let left = width.saturating_sub(text::width(label) + 1);
        text::width(label) <= width + 1 && panel.value(left).width() <= usize::from(left)
    };
    // With several producers, the producer's name takes priority over the value.
    let is_one_of_several = scene.config().producers.len() > 1;
    let last_resort = labels.last().filter(|_| is_one_of_several);
    if let Some(label) = labels.iter().find(fits).or(last_resort) {
        let style = scene.theme().styles.text.dim;
        name.push_span(Span::styled(format!(" {label}"), style));
        width = width.saturating_sub(text::width(label) + 1);
    }
    let value = panel.value(width);
    Title { name, value }
}

/// ` 3 of 12`, if a table hides rows. `rows` has the key of each of its lines.
fn row_count(
    scene: &Scene<'_>,
    pane: Pane,
    rows: &[RowKey],
    extent: Extent,
) -> Option<Span<'static>> {
    // Lists of events have no total, the log view shows one partition, and lanes count the rest.
    if matches!(pane, Pane::Warnings | Pane::Events)
        || scene.pane_view(pane) == View::Log
        || scene.shows_lanes(pane)
    {
        return None;
    }
    // The tables of an operator on call have their count in their heading.
    if rows.is_empty() && !scene.model.is_on_call() && 0 < extent.scroll_max() {
        return Some(
            scene
                .theme()
                .dim(format!(" {} of {} lines", extent.visible, extent.lines)),
        );
    }
    let count = |lines: &[RowKey]| lines.chunk_by(PartialEq::eq).count();
    let lines = panel::list(rows.len(), 0)
        .lines
        .saturating_sub(extent.scroll_max());
    let shown = count(scene.visible(pane, rows, lines));
    let all = count(rows);
    (shown < all).then(|| scene.theme().dim(format!(" {shown} of {all}")))
}

/// ` /orders by lag↓`: how the rows are filtered and sorted.
fn arrangement(scene: &Scene<'_>, pane: Pane, panel: &dyn Panel) -> String {
    let order = scene.model.panes[pane].order;
    let glyphs = scene.theme().glyphs;
    let arrow = match order.direction {
        Direction::Falling => glyphs.more_below,
        Direction::Rising => glyphs.more_above,
    };
    let filter = scene
        .filter(pane)
        .map(|line| format!(" /{}", text::visible(&line.text())));
    let sorted = order.column.and_then(|column| {
        Some(format!(
            " by {}{arrow}",
            panel.listing().columns().get(column)?
        ))
    });
    let topic = scene
        .topic()
        .filter(|_| pane == Pane::Partitions && scene.pane_view(pane) != View::Topics);
    let topic = topic.map(|it| format!(" {}", names::topic(scene.config(), it)));
    topic.into_iter().chain(filter).chain(sorted).collect()
}

/// A pane's digit and name, such as `1 Accumulator fill`, with scroll arrows.
fn name(scene: &Scene<'_>, pane: Pane, extent: Extent) -> Line<'static> {
    let styles = scene.theme().styles;
    let style = title_style(scene, pane);
    let mut spans = vec![
        Span::styled(format!("{} ", pane.digit()), styles.text.accent),
        Span::styled(scene.pane_name(pane), style),
    ];
    if scene.model.panes.is_focused(pane) && extent.scroll_max() > 0 && scene.demo().is_none() {
        spans.push(Span::styled(scrolled(scene, pane, extent), styles.text.dim));
    }
    Line::from(spans)
}

fn title_style(scene: &Scene<'_>, pane: Pane) -> Style {
    let styles = scene.theme().styles.frame;
    if scene.model.panes.is_focused(pane) {
        styles.title_focused
    } else {
        styles.title
    }
}

/// Cells that a title leaves for the value.
fn value_width(outline: Rect, name: &Line<'_>) -> u16 {
    const AROUND: u16 = 8;
    let used = u16::try_from(name.width()).unwrap_or(u16::MAX);
    outline.width.saturating_sub(used.saturating_add(AROUND))
}

/// Labels for the pane's producer, longest first. The caller uses the first that fits.
fn producer_labels(scene: &Scene<'_>, pane: Pane) -> Vec<String> {
    let is_of_one = pane.is_of_one_producer()
        && matches!(
            scene.pane_view(pane),
            View::Standard | View::Flow | View::Latency
        );
    let Some(producer) = scene.producer().filter(|_| is_of_one) else {
        return Vec::new();
    };
    let name = names::producer(scene.config(), producer);
    let pinned = if scene.shows_pin() { " pinned" } else { "" };
    [
        &scene.producer_words(producer),
        &format!("{name}{pinned}"),
        name,
    ]
    .into_iter()
    .map(|label| text::visible(label).into_owned())
    .collect()
}

/// Arrows for the directions in which the focused pane can scroll.
fn scrolled(scene: &Scene<'_>, pane: Pane, extent: Extent) -> String {
    let glyphs = scene.theme().glyphs;
    let offset = scene.model.panes.scroll_of(pane, extent);
    let back = offset > 0;
    let on = offset < extent.scroll_max();
    let (above, below) = if pane == Pane::Events {
        (on, back)
    } else {
        (back, on)
    };
    let above = if above { glyphs.more_above } else { "" };
    let below = if below { glyphs.more_below } else { "" };
    format!(" {above}{below}")
}

/// Tabs such as `5 Cluster 6 Warn 7 Events`. If they do not fit, only the shown pane has one.
fn tabs(scene: &Scene<'_>, slot: &Slot, shown: Pane) -> Line<'static> {
    let styles = scene.theme().styles;
    let width = slot.outline.width.saturating_sub(6);
    let spelled: u16 = slot
        .panes
        .iter()
        .map(|pane| text::width(scene.short_name(*pane)) + 3)
        .sum();
    let mut spans = Vec::new();
    for &pane in slot.panes {
        if pane != shown && width < spelled {
            continue;
        }
        spans.push(Span::styled(pane.digit().to_string(), styles.text.accent));
        if pane == shown {
            let style = title_style(scene, pane);
            spans.push(Span::styled(format!(" {}", scene.short_name(pane)), style));
        } else {
            spans.push(scene.theme().dim(format!(" {}", scene.short_name(pane))));
        }
        spans.push(Span::raw(" "));
    }
    spans.pop();
    Line::from(spans)
}
