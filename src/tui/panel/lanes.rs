//! The dashboard's panes as lanes on one time axis. A lane has a text about the displayed
//! instant on the left, and its history on the right.
//!
//! Invariants:
//! - A column of cells is the same period in every lane.
//! - A frame depends only on the run's time. Nothing is held over from earlier frames.

pub(crate) mod buffer;
mod detailed;
mod faults;
pub(super) mod fleet;
pub(super) mod latency;
pub(super) mod metric;
mod pairs;
mod queues;
pub(crate) mod summary;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use super::views::ReadLanes;
use super::{Panel, Selectable, list, whole};
use crate::command::screen::pane::Pane;
use crate::insight::measurement::impact::{Impact, Track};
use crate::insight::observation::metrics::series::Bucket;
use crate::sim::time::SimTime;
use crate::tui::layout::lanes::split;
use crate::tui::layout::{below, right_of};
use crate::tui::scene::Scene;
use crate::tui::state::listing::Listing;
use crate::tui::state::panes::RowKey;
use crate::tui::state::scroll::Extent;
use crate::tui::style::clock::RunClock;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::frame::inside;
use crate::tui::widget::lane::{Bars, Columns, Scale, appearance};
use crate::tui::widget::time_axis::{TICK_JOINT, ticks};
pub(super) use detailed::Detailed;
pub(crate) use faults::overlaps;
pub(crate) use pairs::differences;

/// The cells of a lane's label, with the blank after it.
pub(super) const LABEL_CELLS: usize = 9;
/// The cells of a paired lane that name its run.
const RUN_NAME_CELLS: u16 = " before".len() as u16;
/// From this height on, the middle of a scale has a label too.
const LABELLED_MIDDLE_ROWS: u16 = 5;
/// The index into `Glyphs::joints` of a vertical line.
const JOINT_VERTICAL: usize = 0b0101;

/// The history of a lane.
#[derive(Debug)]
pub(super) enum Plot {
    Bars(Bars),
    /// Texts, each at a column and a row of the lane.
    Text(Vec<((u16, u16), Line<'static>)>),
}

#[derive(Debug)]
pub(super) struct Lane {
    /// It identifies the lane in another run.
    pub(super) label: String,
    /// The text about the displayed instant, one line for each row that the lane may get.
    pub(super) text: Vec<Line<'static>>,
    /// Replaces a text of several lines in a lane of one row.
    pub(super) brief: Option<Line<'static>>,
    /// What `brief` stands for once it has replaced the text, in ever shorter forms for a border.
    pub(super) in_full: Vec<Line<'static>>,
    /// Whether the text is a list, which begins in the first row.
    pub(super) is_list: bool,
    /// The outcome of the run so far, which replaces the text beside another run.
    pub(super) result: Option<Line<'static>>,
    /// Whether it is the first to be paired with the lane of another run.
    pub(super) is_outcome: bool,
    pub(super) plot: Plot,
    /// Writes a value of its scale, which an expanded pane labels.
    pub(super) unit: Option<fn(f64) -> String>,
    /// Its share of the spare rows.
    pub(super) weight: u16,
    /// The rows that it needs, and later those that it has.
    pub(super) height: u16,
    pub(super) key: Option<RowKey>,
}

impl Lane {
    pub(super) fn new(label: impl Into<String>, text: Vec<Line<'static>>, plot: Plot) -> Self {
        Self {
            label: label.into(),
            text,
            brief: None,
            in_full: Vec::new(),
            is_list: false,
            result: None,
            is_outcome: false,
            plot,
            unit: None,
            weight: 1,
            height: 1,
            key: None,
        }
    }

    pub(super) fn with_unit(self, unit: fn(f64) -> String) -> Self {
        Self {
            unit: Some(unit),
            ..self
        }
    }

    /// Labels the top and the middle of its scale, in the free rows above its text.
    fn draw_scale(&self, theme: &Theme, free: Rect, buffer: &mut Buffer) {
        let (Plot::Bars(bars), Some(unit)) = (&self.plot, self.unit) else {
            return;
        };
        let middle = (self.height / 2, 0.5);
        let middle = Some(middle).filter(|_| LABELLED_MIDDLE_ROWS <= self.height);
        for (row, share) in [(0, 1.0)].into_iter().chain(middle) {
            let label = unit(bars.scale.value_at(share));
            text::put_right(buffer, free, row, &label, theme.styles.chart.axis);
        }
    }

    const fn bars_mut(&mut self) -> Option<&mut Bars> {
        match &mut self.plot {
            Plot::Bars(bars) => Some(bars),
            Plot::Text(_) => None,
        }
    }
}

/// The space of a pane's lanes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Space {
    pub(super) columns: Columns,
    pub(super) text_cells: u16,
    pub(super) rows: u16,
    /// Whether its lanes can be paired with those of another run.
    pub(super) is_paired: bool,
}

impl Space {
    fn of(scene: &Scene<'_>, area: Rect) -> Self {
        let [text, plot] = split(area);
        Self {
            columns: Columns {
                window: scene.window(),
                count: plot.width,
                now: scene.now(),
                sample: scene.config().sample,
            },
            text_cells: text.width,
            rows: area.height,
            is_paired: scene.is_comparison(),
        }
    }

    /// The bars of a track, with one value of each column's samples.
    fn bars(self, theme: &Theme, track: &Track, pick: fn(&Bucket) -> f64, scale: Scale) -> Bars {
        Bars {
            impacts: self.columns.impacts(track.periods.all()),
            ..Bars::new(theme, self.columns.values(&track.series, pick), scale)
        }
    }
}

pub(super) fn mean(bucket: &Bucket) -> f64 {
    bucket.mean().unwrap_or(0.0)
}

/// What a pane shows.
#[derive(Debug, Default)]
pub(super) struct Lanes {
    pub(super) all: Vec<Lane>,
    /// The texts for the pane's title, the longest first.
    pub(super) values: Vec<Line<'static>>,
    /// Every row that can be selected.
    pub(super) keys: Vec<RowKey>,
    /// The number of rows, if they scroll but cannot be selected.
    pub(super) count: usize,
    /// How many rows have a lane now.
    pub(super) page: u16,
    pub(super) listing: Option<Listing>,
}

#[derive(Debug)]
struct LanePane<'a> {
    scene: &'a Scene<'a>,
    content: Lanes,
    columns: Columns,
    /// The selected row, if this pane has the focus.
    selected: Option<RowKey>,
}

impl<'a> LanePane<'a> {
    /// Reads the lanes of this run, pairs them with those of another unless the whole pane
    /// `is_doubled`, and gives each its rows.
    fn read(scene: &'a Scene<'a>, area: Rect, read: &Read<'_>, is_doubled: bool) -> Self {
        let area = below(area, axis_rows(scene, area));
        let mut space = Space::of(scene, area);
        space.is_paired &= !is_doubled;
        let mut content = read(scene, space);
        if space.is_paired {
            pairs::arrange(scene, &mut content.all, read, space);
        } else {
            share_rows(&mut content.all, area.height);
        }

        let fits = |it: &Line<'_>| it.width() <= space.text_cells.into();
        for lane in &mut content.all {
            if let Some(brief) = lane.brief.take_if(|_| lane.text.len() > lane.height.into()) {
                lane.text = vec![brief];
            } else if lane.text.iter().all(fits) {
                lane.in_full.clear();
            }
        }
        Self {
            scene,
            content,
            columns: space.columns,
            selected: None,
        }
    }

    fn draw_playhead(&self, plot: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        let past = self.columns.past();
        if past == plot.width || self.scene.session.is_over() {
            return;
        }
        for y in plot.top()..plot.bottom() {
            let cell = &mut buffer[(plot.x + past, y)];
            if cell.symbol() == " " {
                cell.set_symbol(theme.glyphs.joints[JOINT_VERTICAL])
                    .set_style(theme.styles.text.accent);
            }
        }
    }
}

/// Reads the lanes of one pane or of the summary.
type Read<'a> = dyn Fn(&Scene<'_>, Space) -> Lanes + 'a;

/// A pane's lanes.
pub(super) fn read<'a>(
    scene: &'a Scene<'a>,
    pane: Pane,
    area: Rect,
    read: ReadLanes,
) -> Selectable<'a> {
    let mut panel = LanePane::read(scene, area, &read, scene.doubled_pane() == Some(pane));
    if scene.model.panes.is_focused(pane) {
        panel.selected = scene.model.panes.selected;
    }
    let keys = panel.content.keys.clone();
    (Box::new(panel), keys)
}

/// Draws lanes in the spare lines of a pane, and returns their number.
pub(super) fn draw(
    scene: &Scene<'_>,
    area: Rect,
    read: &dyn Fn(&Scene<'_>, Space) -> Lanes,
    buffer: &mut Buffer,
) -> u16 {
    let pane = LanePane::read(scene, area, read, false);
    if !pane.content.all.is_empty() {
        pane.draw(area, buffer);
    }
    pane.content.all.len() as u16
}

/// Whether lanes in `area` would have other columns than the summary's.
pub(super) fn is_off_axis(scene: &Scene<'_>, area: Rect) -> bool {
    let summary = inside(scene.summary());
    !summary.is_empty() && (summary.x, summary.width) != (area.x, area.width)
}

/// Lanes that cannot share the summary's time axis have their own, in their first row.
fn axis_rows(scene: &Scene<'_>, area: Rect) -> u16 {
    is_off_axis(scene, area).into()
}

/// Draws a tick and a label for each round time over a line.
pub(super) fn draw_axis(scene: &Scene<'_>, line: Rect, buffer: &mut Buffer) {
    let theme = scene.theme();
    let window = scene.window();
    let mut free = 0;
    for (at, label) in ticks(window, RunClock::of(scene.session), line.width) {
        let label = format!("{}{label}", theme.glyphs.joints[TICK_JOINT]);
        if let Some(x) = window.column(at, line.width)
            && free <= x
            && x + text::width(&label) <= line.width
        {
            free = text::put(buffer, line, (x, 0), &label, theme.styles.chart.axis);
        }
    }
}

/// A time as the axis would label it.
pub(super) fn moment(scene: &Scene<'_>, at: SimTime) -> String {
    RunClock::of(scene.session).rounded(at)
}

/// Gives all bars one linear scale, and returns its top. `top` is given the highest value.
pub(super) fn share_scale(lanes: &mut [Lane], top: impl FnOnce(f64) -> f64) -> f64 {
    let mut all: Vec<_> = lanes.iter_mut().filter_map(Lane::bars_mut).collect();
    let values = all.iter().flat_map(|it| it.values.iter().flatten());
    let top = top(values.copied().fold(0.0, f64::max));
    for bars in &mut all {
        bars.scale = Scale::Linear(top);
    }
    top
}

/// The height of each of `count` equal lanes. Beside another run, half of the rows stay free.
pub(super) fn equal_height(space: Space, count: usize) -> u16 {
    let runs = 1 + usize::from(space.is_paired);
    (usize::from(space.rows) / (runs * count).max(1)).max(1) as u16
}

/// Gives each lane this height, so that their bars can be compared.
pub(super) fn equalize(lanes: &mut [Lane], height: u16) {
    for lane in lanes {
        lane.weight = 0;
        lane.height = height;
    }
}

/// Shares out the rows that the lanes do not need, by their weights. The two lanes of a pair grow
/// together, so that their bars can be compared.
fn share_rows(lanes: &mut [Lane], rows: u16) {
    let mut spare = rows.saturating_sub(lanes.iter().map(|it| it.height).sum());
    while spare > 0 {
        let pairs = lanes.chunk_by_mut(|one, next| one.label == next.label);
        let growing = pairs.filter(|it| it[0].weight > 0 && it.len() <= spare.into());
        let Some(pair) =
            growing.min_by_key(|it| 120 * u32::from(it[0].height) / u32::from(it[0].weight))
        else {
            return;
        };
        for lane in pair {
            lane.height += 1;
            spare -= 1;
        }
    }
}

impl Panel for LanePane<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let mut values = self.content.values.iter();
        let fitting = values.find(|it| it.width() <= width.into());
        fitting.cloned().unwrap_or_default()
    }

    fn extent(&self, area: Rect) -> Extent {
        match self.content.keys.len().max(self.content.count) {
            0 => whole(area),
            count => list(count, self.content.page),
        }
    }

    fn listing(&self) -> Listing {
        self.content.listing.clone().unwrap_or(Listing::None)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        let area = area.intersection(buffer.area);
        let [text_area, plot] = split(below(area, axis_rows(self.scene, area)));
        if area.y < plot.y {
            draw_axis(self.scene, Rect { y: area.y, ..plot }, buffer);
        }

        let mut top = 0;
        for lane in &self.content.all {
            let [text_area, plot] = [text_area, plot].map(|it| {
                let rest = below(it, top);
                Rect {
                    height: lane.height.min(rest.height),
                    ..rest
                }
            });
            // The text stands on the baseline of its bars.
            let first = match lane.plot {
                Plot::Bars(_) if !lane.is_list => {
                    lane.height.saturating_sub(lane.text.len() as u16)
                }
                _ => 0,
            };
            if self.scene.is_expanded() {
                let height = first.min(text_area.height);
                lane.draw_scale(
                    theme,
                    Rect {
                        height,
                        ..text_area
                    },
                    buffer,
                );
            }
            let text_area = below(text_area, first);
            for (row, line) in (0..).zip(&lane.text) {
                text::put_line_cut(buffer, text_area, row, line, theme.glyphs.ellipsis);
            }
            match &lane.plot {
                Plot::Bars(bars) => bars.draw(theme, plot, buffer),
                Plot::Text(texts) => {
                    for ((x, y), line) in texts {
                        text::put_line(buffer, right_of(plot, *x), *y, line);
                    }
                }
            }
            if let Some(line) = text_area.rows().next()
                && lane.key.is_some_and(|it| self.selected == Some(it))
            {
                super::highlight(buffer, theme, line);
            }
            top += lane.height;
        }

        if plot.is_empty() {
            return;
        }
        for y in plot.top()..plot.bottom() {
            buffer[(plot.x - 1, y)]
                .set_symbol(theme.glyphs.joints[JOINT_VERTICAL])
                .set_style(theme.styles.frame.line);
        }
        self.draw_playhead(plot, buffer);
        faults::shade(self.scene, self.columns, plot, buffer);
    }
}

/// A label, the mark of an impact and a value, such as `latency  ✓ 7 ms`. Without an impact, there
/// is nothing to judge.
pub(super) fn marked(
    theme: &Theme,
    label: &str,
    impact: Option<Impact>,
    value: &str,
) -> Line<'static> {
    let unknown = ("?", theme.styles.text.dim);
    let (glyph, style) = impact.map_or(unknown, |it| appearance(theme, it));
    let mark = match impact {
        Some(Impact::None) => theme.styles.tone.good,
        _ => style,
    };
    Line::from(vec![
        theme.plain(format!("{label:LABEL_CELLS$}")),
        Span::styled(format!("{glyph} "), mark),
        Span::styled(text::visible(value).into_owned(), style),
    ])
}

/// Adds `note` at the right edge of a line of `cells`, and returns whether it fits.
fn push_right(line: &mut Line<'static>, note: Span<'static>, cells: u16) -> bool {
    let gap = usize::from(cells).saturating_sub(line.width() + note.width());
    if gap > 0 {
        line.extend([Span::raw(" ".repeat(gap)), note]);
    }
    gap > 0
}

/// A horizontal bar of `cells`, of which `share` is filled. Only zero leaves it empty.
fn gauge(theme: &Theme, share: f64, cells: u16, style: Style) -> [Span<'static>; 2] {
    let filled = (share.min(1.0) * f64::from(cells)).round() as u16;
    let filled = filled.max(u16::from(share > 0.0)).min(cells);
    let [.., full] = theme.glyphs.levels;
    [
        Span::styled(full.repeat(filled.into()), style),
        theme.dim(theme.glyphs.free.repeat((cells - filled).into())),
    ]
}
