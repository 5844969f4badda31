//! The heat map view of the dashboard's load pane: records per second by partition and time, scaled
//! to the peak of the visible rows.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::severity::{self, Lags};
use crate::command::screen::pane::Pane;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::metrics::sampler::traffic::Rates;
use crate::insight::observation::names;
use crate::sim::ids::PartitionIndex;
use crate::sim::view::PartitionView;
use crate::text::number;
use crate::tui::layout::right_of;
use crate::tui::panel::lanes::draw_axis;
use crate::tui::panel::{Panel, list};
use crate::tui::scene::Scene;
use crate::tui::state::listing::{Listing, SortKey};
use crate::tui::state::panes::RowKey;
use crate::tui::state::scroll::Extent;
use crate::tui::style::shorten::Shortener;
use crate::tui::style::text;
use crate::tui::style::theme::Charset;

const PANE: Pane = Pane::Partitions;
/// Lines of the time axis and the legend.
const MARGIN_LINES: u16 = 2;
const SHADES: usize = 4;
const SORT_KEYS: [SortKey<PartitionView>; 2] = [
    ("records", |view| view.records_in as f64),
    ("queued", |view| view.queued_bytes as f64),
];

#[derive(Debug)]
pub(crate) struct HeatMap<'a> {
    scene: &'a Scene<'a>,
    visible: Vec<(PartitionIndex, String)>,
    rows: usize,
}

impl<'a> HeatMap<'a> {
    pub(crate) fn read(scene: &'a Scene<'a>, area: Rect) -> (Self, Vec<RowKey>) {
        let all = scene.partitions();
        let views = scene.topic().map_or(&*all, |topic| of_topic(&all, topic));
        let name = |view: &PartitionView| names::partition(scene.config(), view.index);
        let mut order = scene.arranged(PANE, views, &SORT_KEYS, name);
        let height = area.height.saturating_sub(MARGIN_LINES);
        let severities = severity::of_all(views, &Lags::read(scene), scene);
        scene.worst_first(PANE, &mut order, height, |it| severities[it]);
        let visible = scene.visible(PANE, &order, height).iter();
        let visible = visible
            .map(|&it| (views[it].index, name(&views[it])))
            .collect();
        let keys = order.iter().map(|&it| RowKey::Partition(views[it].index));
        (
            Self {
                scene,
                visible,
                rows: order.len(),
            },
            keys.collect(),
        )
    }

    /// Level 0 is no traffic, and [`SHADES`] is the peak.
    fn shade(&self, level: usize) -> Span<'static> {
        let theme = self.scene.theme();
        let glyphs = match theme.charset {
            Charset::Unicode => ["·", "░", "▒", "▓", "█"],
            Charset::Ascii => [".", ":", "+", "*", "#"],
        };
        let style = match level {
            0 => theme.styles.text.dim,
            SHADES => theme.styles.buffer.in_flight,
            _ => theme.styles.buffer.ready,
        };
        Span::styled(glyphs[level], style)
    }

    fn offline(&self) -> Span<'static> {
        let theme = self.scene.theme();
        Span::styled(theme.glyphs.failed, theme.styles.tone.bad)
    }

    fn legend(&self, peak: f64) -> Line<'static> {
        let dim = self.scene.theme().styles.text.dim;
        if self.rows == 0 {
            return Line::styled("no matching rows", dim);
        }
        let mut line = Line::from(vec![self.shade(0), Span::styled(" 0  ", dim)]);
        line.extend((1..=SHADES).map(|level| self.shade(level)));
        line.push_span(Span::styled(
            format!(" up to {}  ", number::rate(peak)),
            dim,
        ));
        line.extend([self.offline(), Span::styled(" offline", dim)]);
        line
    }

    /// The rates of each visible row in each of `width` columns.
    fn cells(&self, width: u16) -> Vec<Vec<Option<Rates>>> {
        let traffic = self.scene.session.insight().sampler().traffic();
        let window = self.scene.window();
        let interval =
            |x| traffic.between(window.start_of(x, width), window.start_of(x + 1, width));
        let intervals: Vec<_> = (0..width).map_while(interval).collect();
        let row = |partition| intervals.iter().map(|it| it.rates(partition)).collect();
        self.visible
            .iter()
            .map(|(partition, _)| row(*partition))
            .collect()
    }
}

impl Panel for HeatMap<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        Span::styled("records/s", self.scene.theme().styles.text.dim).into()
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.rows, area.height.saturating_sub(MARGIN_LINES))
    }

    fn listing(&self) -> Listing {
        Listing::table(&SORT_KEYS)
    }

    fn height(&self, area: Rect) -> u16 {
        self.extent(area).lines.saturating_add(MARGIN_LINES)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let theme = self.scene.theme();
        let names = || self.visible.iter().map(|(_, name)| name.as_str());
        let name_cells = text::widest(names()).min(area.width / 3);
        let shortener = Shortener::of(names(), name_cells, theme.glyphs.ellipsis);
        let left = name_cells + 1;
        let width = area.width.saturating_sub(left);
        draw_axis(self.scene, right_of(area, left), buffer);
        let cells = self.cells(width);
        let peak = cells
            .iter()
            .flatten()
            .flatten()
            .map(|it| it.records)
            .fold(1.0, f64::max);
        for ((y, name), row) in (1..).zip(names()).zip(&cells) {
            text::put(
                buffer,
                area,
                (0, y),
                &shortener.fit(name, name_cells),
                theme.styles.text.plain,
            );
            for (x, rates) in (left..).zip(row) {
                let span = match rates {
                    None => continue,
                    Some(it) if it.is_offline => self.offline(),
                    Some(it) => self.shade((it.records / peak * SHADES as f64).ceil() as usize),
                };
                text::put(buffer, area, (x, y), &span.content, span.style);
            }
        }
        text::put_line(buffer, area, cells.len() as u16 + 1, &self.legend(peak));
    }
}
