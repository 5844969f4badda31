//! The board's tables as lanes on the summary's time axis. Rows that do not fit share the last
//! lane. A scrape without a value is drawn as missing data.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::BoardPane;
use super::columns::{Cell, axis, is_high};
use crate::command::screen::pane::Pane;
use crate::compact::Sort;
use crate::insight::measurement::impact::Impact;
use crate::insight::observation::monitor::RuleId;
use crate::insight::observation::overview::board::{BoardMetric, Table};
use crate::rehearsal::playbook::Predicate;
use crate::text::number;
use crate::tui::panel::Panel;
use crate::tui::panel::lanes::metric::Plotted;
use crate::tui::panel::lanes::{LABEL_CELLS, Lane, Lanes, Plot, Space, equalize, share_scale};
use crate::tui::scene::Scene;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::widget::lane::{Bars, Columns, Scale};
use crate::tui::widget::scale::nice_top;

/// The cells of a lane's first value, with its mark.
const VALUE_CELLS: usize = 7;

/// The least rows of the lane of the value that has paged.
const PAGED_ROWS: u16 = 3;

/// The rows that the summary's lanes need.
pub(in crate::tui) fn summary_rows(scene: &Scene<'_>) -> u16 {
    totals(scene).len() as u16 + paged_alert(scene).map_or(0, |_| PAGED_ROWS)
}

/// The alert of the first page, if it is a Prometheus rule and the user is on call.
fn paged_alert<'a>(scene: &Scene<'a>) -> Option<(&'a str, RuleId)> {
    scene.session.board()?;
    let rehearsal = scene.session.rehearsal()?;
    let alert = &rehearsal.playbook().alerts[rehearsal.pages().first()?.alert];
    match alert.check.predicate {
        Predicate::Rule(rule) => Some((&alert.name, rule)),
        _ => None,
    }
}

fn paged_lane(scene: &Scene<'_>, space: Space) -> Option<Lane> {
    let (name, rule) = paged_alert(scene)?;
    let alerted = scene.session.board()?.alerted(rule)?;
    let theme = scene.theme();
    let peak = |column| {
        let (from, to) = space.columns.times(column);
        alerted.peak(from, to)
    };
    let values: Vec<_> = (0..space.columns.past()).map(peak).collect();
    let highest = values.iter().flatten().copied().fold(0.0, f64::max);
    let top = nice_top(if highest > 0.0 { highest } else { 1.0 });

    let shown = |value: f64| {
        if value.abs() < 100.0 && value.fract() != 0.0 {
            number::ratio(value)
        } else {
            number::signed_count(value)
        }
    };
    let value = alerted
        .current()
        .map_or_else(|| "no data".to_owned(), shown);
    let subject = alerted.subject().map(|it| format!(" for {it}"));
    let text = [
        theme.plain(text::visible(name).into_owned()),
        theme.plain(value + &text::visible(&subject.unwrap_or_default())),
        theme.dim(format!("paged, 0 to {}", shown(top))),
    ];
    let bars = Bars::new(theme, values, Scale::Linear(top));
    Some(Lane {
        height: PAGED_ROWS.min(space.rows.saturating_sub(1)).max(1),
        is_list: true,
        weight: 2,
        ..Lane::new("paged", text.map(Line::from).into(), Plot::Bars(bars))
    })
}

/// The summary's lanes that are sums over all partitions.
fn totals(scene: &Scene<'_>) -> &'static [(&'static str, BoardMetric)] {
    const ALL: [(&str, BoardMetric); 2] = [("rec/s", BoardMetric::Rate), ("lag", BoardMetric::Lag)];
    match scene.session.board() {
        None => &[],
        Some(_) if scene.initial_config().groups.is_empty() => &ALL[..1],
        Some(_) => &ALL,
    }
}

pub(in crate::tui::panel) fn summary(scene: &Scene<'_>, space: Space) -> Vec<Lane> {
    let Some(pane) = super::read(scene, Pane::Partitions, Rect::ZERO) else {
        return Vec::new();
    };
    let theme = pane.theme;
    let rows: Vec<_> = (0..pane.board.len(Table::Partitions)).collect();
    let lane = |&(label, metric): &(&str, BoardMetric)| {
        let values = rows.iter().filter_map(|&row| pane.board.value(metric, row));
        let value = values.reduce(|a, b| a + b);
        let value = value.map_or_else(|| "no data".to_owned(), number::signed_count);
        let text = theme.plain(format!("{label:LABEL_CELLS$}{value}"));

        let values = pane.combined(metric, &rows, space.columns, |a, b| a + b);
        let top = nice_top(values.iter().flatten().copied().fold(1.0, f64::max));
        let bars = Bars::new(theme, values, Scale::Linear(top));
        Lane::new(label, vec![text.into()], Plot::Bars(bars))
    };
    let totals = totals(scene).iter().map(lane);
    paged_lane(scene, space).into_iter().chain(totals).collect()
}

pub(in crate::tui::panel) fn read(scene: &Scene<'_>, pane: Pane, space: Space) -> Lanes {
    // A table has a row of headings, which lanes lack.
    let area = Rect::new(0, 0, 0, space.rows + 1);
    super::read(scene, pane, area).map_or_else(Lanes::default, |it| it.lanes(space))
}

/// The metrics of the selected row of a table, or else of its first or worst.
pub(in crate::tui::panel) fn trends(scene: &Scene<'_>, pane: Pane, space: Space) -> Vec<Plotted> {
    let Some(table) = super::read(scene, pane, Rect::ZERO) else {
        return Vec::new();
    };
    let Some(row) = table
        .selected
        .map(|it| it.0)
        .or(table.rows.first().copied())
    else {
        return Vec::new();
    };

    let plotted = |(heading, metric): (&str, BoardMetric)| {
        let values = table.combined(metric, &[row], space.columns, f64::max);
        let (format, top) = axis(metric, values.iter().flatten().copied().fold(0.0, f64::max));
        Plotted {
            subject: table.name(row),
            name: heading.to_owned(),
            current: table.board.value(metric, row),
            values,
            top,
            format,
            thresholds: Vec::new(),
        }
    };
    let metrics = table.spec.metrics();
    let metrics = metrics.filter(|it| table.spec.charted.contains(&it.1));
    let metrics = metrics.filter(|it| table.board.has_had(it.1, row));
    metrics.take(space.rows.into()).map(plotted).collect()
}

impl BoardPane<'_> {
    fn lanes(&self, space: Space) -> Lanes {
        let theme = self.theme;
        let metric = self.spec.charted[0];
        let height = usize::from(space.rows);
        let mut rows = self.rows.to_vec();
        if let Some((pinned, true)) = self.selected.filter(|_| height < rows.len()) {
            rows.stable_sort_by_key(|&it| it != pinned);
        }
        // A single row is better spent on the worst than on all.
        let own = rows
            .len()
            .min(height - usize::from(1 < height && height < rows.len()));
        let (shown, rest) = rows.split_at(own);

        let names: Vec<_> = shown.iter().map(|&it| self.name(it)).collect();
        let names = || names.iter().map(String::as_str);
        let cells = text::widest(names()).clamp(LABEL_CELLS as u16, space.text_cells / 2);
        let shortener = Shortener::of(names(), cells, theme.glyphs.ellipsis);
        let mut lanes = Vec::new();
        for (&row, name) in shown.iter().zip(names()) {
            let text = self.text(row, &shortener.fit(name, cells), cells, space.text_cells);
            let plot = match self.note(row) {
                Some(note) => Plot::Text(vec![((0, 0), theme.dim(note).into())]),
                None => Plot::Bars(self.bars(&[row], space.columns)),
            };
            lanes.push(Lane::new(name, vec![text], plot));
        }
        if !rest.is_empty() && own < height {
            let plot = Plot::Bars(self.bars(rest, space.columns));
            lanes.push(Lane::new("others", vec![self.others(rest)], plot));
        }
        if lanes.is_empty() {
            let text = vec![theme.dim("no data").into()];
            lanes.push(Lane::new("", text, Plot::Text(Vec::new())));
        }
        let lane_rows = (space.rows / lanes.len() as u16).max(1);
        equalize(&mut lanes, lane_rows);
        let top = share_scale(&mut lanes, |highest| axis(metric, highest).1);
        let (label, _) = axis(metric, top);

        let mut parts = self.summary();
        if own == height && !rest.is_empty() {
            parts.push(format!("1 of {}", rows.len()));
        }
        parts.push(format!("{} 0 to {}", self.spec.columns[0].0, label(top)));
        let title = |count| theme.dim(parts[..count].join(", ")).into();
        Lanes {
            all: lanes,
            values: (1..=parts.len()).rev().map(title).collect(),
            listing: Some(self.listing()),
            ..Lanes::default()
        }
    }

    /// The name and the first value, then as many further columns as fit. Flagged ones and
    /// the lag come first.
    fn text(&self, row: usize, name: &str, name_cells: u16, cells: u16) -> Line<'static> {
        let theme = self.theme;
        let is_selected = self.selected.is_some_and(|it| it.0 == row) && self.rows.len() > 1;
        let style = if is_selected {
            theme.styles.text.selected
        } else {
            theme.styles.text.plain
        };
        let value = self.span(self.spec.columns[0].1, row);
        let mut line = Line::from(vec![
            Span::styled(format!("{name:0$}", name_cells.into()), style),
            Span::styled(format!(" {:>VALUE_CELLS$}", value.content), value.style),
        ]);

        let column = |&(heading, cell): &(_, Cell)| {
            let (_, is_flagged) = self.cell(cell, row)?;
            let is_missing =
                matches!(cell, Cell::Metric(it) if self.board.value(it, row).is_none());
            (is_flagged || !is_missing).then_some((heading, cell, is_flagged))
        };
        let mut further: Vec<_> = self.spec.columns[1..].iter().filter_map(column).collect();
        further.stable_sort_by_key(|&(_, cell, is_flagged)| {
            (!is_flagged, !matches!(cell, Cell::Metric(BoardMetric::Lag)))
        });
        for (heading, cell, _) in further {
            let spans = [theme.dim(format!(" {heading} ")), self.span(cell, row)];
            if usize::from(cells) < line.width() + spans[0].width() + spans[1].width() {
                break;
            }
            line.extend(spans);
        }
        line
    }

    /// The number of these rows, and of those that have a flag or no data.
    fn others(&self, rows: &[usize]) -> Line<'static> {
        let theme = self.theme;
        let is_flagged = |row: &&usize| {
            let mut cells = self.spec.columns.iter();
            self.board.is_down(self.table, **row)
                || cells.any(|it| self.cell(it.1, **row).is_some_and(|it| it.1))
        };
        let noun = if rows.len() == 1 { "other" } else { "others" };
        let mut line = Line::from(theme.dim(format!("{} {noun}", rows.len())));
        let flagged = rows.iter().filter(is_flagged).count();
        if flagged > 0 {
            let text = format!("  {}{flagged} affected", theme.glyphs.alert);
            line.push_span(Span::styled(text, theme.styles.tone.warn));
        }
        line
    }

    /// The highest value of these rows, or their mean rate. The caller sets the scale.
    fn bars(&self, rows: &[usize], columns: Columns) -> Bars {
        let metric = self.spec.charted[0];
        let values: Vec<_> = if metric == BoardMetric::Rate {
            let sums = self.combined(metric, rows, columns, |a, b| a + b);
            let mean = |sum: Option<f64>| Some(sum? / rows.len() as f64);
            sums.into_iter().map(mean).collect()
        } else {
            self.combined(metric, rows, columns, f64::max)
        };

        let lacks_replicas = |column| {
            let (from, to) = columns.times(column);
            let peak = |metric, row| self.board.peak(metric, row, from, to);
            let is_short =
                |&row: &usize| peak(BoardMetric::Isr, row) < peak(BoardMetric::Replicas, row);
            self.table == Table::Partitions && rows.iter().any(is_short)
        };
        let impact = |(column, value): (u16, &Option<f64>)| {
            let is_high = value.is_some_and(|it| is_high(metric, it));
            Impact::Cost.when(is_high || lacks_replicas(column))
        };
        Bars {
            impacts: (0..).zip(&values).map(impact).collect(),
            ..Bars::new(self.theme, values, Scale::Linear(1.0))
        }
    }

    /// The peaks of these rows in each past column, as one value; `None` if no row has one.
    fn combined(
        &self,
        metric: BoardMetric,
        rows: &[usize],
        columns: Columns,
        combine: fn(f64, f64) -> f64,
    ) -> Vec<Option<f64>> {
        let value = |column| {
            let (from, to) = columns.times(column);
            let peaks = rows.iter();
            let peaks = peaks.filter_map(|&row| self.board.peak(metric, row, from, to));
            peaks.reduce(combine)
        };
        (0..columns.past()).map(value).collect()
    }
}
