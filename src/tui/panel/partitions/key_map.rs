//! The key map of the load pane: the partitions that each key is written to and by whom, which
//! keys are split, and why. In a tall pane, the bars follow it.

mod wording;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::Partitions;
use super::notes::Tone;
use super::read::Role;
use super::segments::key_text;
use crate::command::screen::pane::Pane;
use crate::command::screen::view::View;
use crate::compact::Sort;
use crate::insight::observation::placing::family::{Form, deserialized, families};
use crate::insight::observation::placing::key_map::{
    self, Cell, KeyScope, Placements, Row, keyed_loads,
};
use crate::insight::observation::placing::{Placer, Placing};
use crate::sim::ids::TopicIndex;
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::layout::below;
use crate::tui::panel::{Panel, Selectable, list, without_rows};
use crate::tui::scene::Scene;
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;

/// The lines of the summary, the heading, and the gap beside the bars.
const MARGIN_LINES: usize = 3;
/// The most keys in a short map, and the least that the bars leave to a full one.
const SHORT_ROWS: usize = 6;
/// The bars need this many lines.
const BARS_LINES_MIN: u16 = 5;
const KEY_CELLS_MAX: u16 = 24;
const CELL_CELLS_MAX: u16 = 24;
/// The cells that the headings leave to the notes, if they can.
const NOTE_CELLS_MIN: u16 = 24;
/// With fewer cells left for the notes, the gaps between columns shrink.
const HEADLINE_CELLS: usize = 10;
const GAP: u16 = 3;

#[derive(Debug)]
pub(super) struct KeyMap<'a> {
    scene: &'a Scene<'a>,
    placements: Placements<'a>,
}

/// The key map as a view of the pane.
#[derive(Debug)]
struct KeysPane<'a> {
    scene: &'a Scene<'a>,
    value: &'static str,
    /// The summary and the heading.
    head: Vec<Line<'static>>,
    rows: Vec<Line<'static>>,
    /// The number of rows that are visible.
    visible: u16,
    bars: Option<Partitions<'a>>,
}

pub(in crate::tui::panel) fn read<'a>(scene: &'a Scene<'a>, area: Rect) -> Selectable<'a> {
    let map = KeyMap::read(scene, scene.filter(Pane::Partitions));
    let all: Vec<_> = map.placements.rows.iter().collect();
    let mut rows = map.table(&all, area.width);
    let mut head = map.summary(area.width);
    head.extend(rows.drain(..rows.len().min(1)));
    let height = area.height.saturating_sub(head.len() as u16);
    let keys = rows.len() as u16;
    let least = keys.min(SHORT_ROWS as u16);
    let left = height.saturating_sub(least + 1);
    let bar_lines = super::bar_lines(scene);
    let (visible, bars) = if BARS_LINES_MIN.min(bar_lines) <= left {
        let visible = (least + left.saturating_sub(bar_lines)).min(keys);
        let rest = below(area, head.len() as u16 + visible + 1);
        (
            visible,
            Some(Partitions::read_as(scene, rest, Role::Secondary).0),
        )
    } else {
        (height.min(keys), None)
    };
    without_rows(KeysPane {
        scene,
        value: wording::source(scene, &map.placements),
        head,
        rows,
        visible,
        bars,
    })
}

impl KeysPane<'_> {
    /// The lines above the bars.
    fn map_lines(&self) -> u16 {
        self.head.len() as u16 + self.visible + 1
    }
}

impl Panel for KeysPane<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let skew = self.bars.as_ref().map(|bars| bars.value(width));
        let skew = skew.filter(|line| line.width() > 0);
        skew.unwrap_or_else(|| self.scene.theme().dim(self.value).into())
    }

    fn extent(&self, _area: Rect) -> Extent {
        list(self.rows.len(), self.visible)
    }

    fn height(&self, area: Rect) -> u16 {
        let bars = self.bars.as_ref().map(|bars| bars.height(area));
        bars.map_or(area.height, |lines| lines.saturating_add(self.map_lines()))
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let rows = self
            .scene
            .visible(Pane::Partitions, &self.rows, self.visible);
        for (y, line) in (0..area.height).zip(self.head.iter().chain(rows)) {
            text::put_line_cut(buffer, area, y, line, self.scene.theme().glyphs.ellipsis);
        }
        if let Some(bars) = &self.bars {
            bars.draw(below(area, self.map_lines()), buffer);
        }
    }
}

impl<'a> KeyMap<'a> {
    pub(super) fn read(scene: &'a Scene<'a>, filter: Option<&LineEdit>) -> Self {
        let scope = KeyScope {
            simulation: scene.session.simulation(),
            original: &scene.session.scenario().config,
            topic: scene.topic(),
            is_secret: scene.is_secret(),
            is_fleet: scene.is_fleet(),
        };
        let placements =
            Placements::read(scope, &|key| filter.is_none_or(|it| it.is_found_in(key)));
        Self { scene, placements }
    }

    /// The map in at most `lines` lines, with the split keys first if not all keys fit; empty if
    /// no key is split.
    pub(super) fn short(&self, width: u16, lines: usize) -> Vec<Line<'static>> {
        let mut rows: Vec<_> = self.placements.rows.iter().collect();
        let is_flagged = |row: &&Row<'_>| wording::tone(row.status) > Tone::Remark;
        if !rows.iter().any(is_flagged) {
            return Vec::new();
        }
        let mut all = self.summary(width);
        if lines < all.len() {
            return Vec::new();
        }
        let most = lines.saturating_sub(all.len() + 1).min(SHORT_ROWS);
        if most < rows.len() {
            rows.stable_sort_by_key(|row| !is_flagged(row));
            rows.truncate(most);
        }
        all.extend(self.table(&rows, width));
        all
    }

    fn summary(&self, width: u16) -> Vec<Line<'static>> {
        let theme = self.scene.theme();
        match wording::summary(self.scene, &self.placements) {
            (Tone::Remark, summary) => text::styled(
                text::wrap(&text::visible(&summary), width),
                theme.styles.text.plain,
            ),
            (_, summary) => {
                let style = theme.styles.tone.warn;
                text::marked((theme.glyphs.alert, style), &summary, style, width)
            }
        }
    }

    /// The heading and these rows; empty without rows.
    fn table(&self, rows: &[&Row<'_>], width: u16) -> Vec<Line<'static>> {
        if rows.is_empty() {
            return Vec::new();
        }
        let scene = self.scene;
        let theme = self.scene.theme();
        let has_others = rows.iter().any(|row| !row.others.is_empty());
        let texts = |row: &&Row<'_>| {
            let others = has_others.then(|| Cell {
                partitions: row.others.clone(),
                is_any: false,
            });
            let cells = row.cells.iter().chain(&others);
            let cells = cells.map(|cell| wording::cell(theme, cell, CELL_CELLS_MAX));
            let key = key_text(&row.name);
            let key = text::fit(&key, KEY_CELLS_MAX, theme.glyphs.ellipsis).into_owned();
            [key].into_iter().chain(cells).collect::<Vec<_>>()
        };
        let texts: Vec<_> = rows.iter().map(texts).collect();
        let widths = |headings: &[String]| -> Vec<u16> {
            let column = |(index, heading): (usize, &String)| {
                let cells = texts.iter().map(|row| row[index].as_str());
                text::widest(cells.chain([heading.as_str()])) + GAP
            };
            headings.iter().enumerate().map(column).collect()
        };
        let [long, short] = wording::headings(scene, &self.placements, has_others);
        let total = widths(&long)
            .iter()
            .fold(NOTE_CELLS_MIN, |sum, it| sum.saturating_add(*it));
        let headings = if total <= width { long } else { short };
        let mut widths = widths(&headings);
        if usize::from(width)
            < widths.iter().map(|&it| usize::from(it)).sum::<usize>() + HEADLINE_CELLS
        {
            for cells in &mut widths {
                *cells -= 1;
            }
        }
        let line = |texts: &[String], style| -> Line<'static> {
            let padded = |(text, cells): (&String, &u16)| {
                let padding = " ".repeat((cells - text::width(text)).into());
                Span::styled(format!("{text}{padding}"), style)
            };
            texts.iter().zip(&widths).map(padded).collect()
        };
        let mut lines = vec![line(&headings, theme.styles.text.heading)];
        for (row, texts) in rows.iter().zip(&texts) {
            let mut line = line(texts, theme.styles.text.plain);
            let left = usize::from(width).saturating_sub(line.width()) as u16;
            if let Some(note) = wording::note(scene, &self.placements, row)
                && let Some(shown) = text::clauses_in(&note.text, left)
            {
                line.push_span(Span::styled(shown.to_owned(), note.style(theme)));
            }
            lines.push(line);
        }
        lines
    }
}

/// The finding that the key map flags, if pane 3 can show one.
pub(crate) fn finding(scene: &Scene<'_>) -> Option<String> {
    if scene.pane_view(Pane::Partitions) != View::Keys && !may_split(scene) {
        return None;
    }
    match wording::summary(scene, &KeyMap::read(scene, None).placements) {
        (Tone::Remark, _) => None,
        (_, summary) => Some(summary),
    }
}

/// Whether the run has split keys, or is set up to get some. It reads only each load's first key.
pub(super) fn may_split(scene: &Scene<'_>) -> bool {
    let config = scene.config();
    let simulation = scene.session.simulation();
    if scene.is_fleet() || scene.is_secret() {
        return false;
    }
    let rule = |load: Placer<'_>| {
        let key = load.first_key();
        let placing = load.current(simulation).placing;
        (placing.method(key), key.map(|key| deserialized(key).0))
    };
    let differ = |topics: &[TopicIndex]| {
        let mut rules = topics
            .iter()
            .flat_map(|&it| keyed_loads(config, it))
            .map(rule);
        rules
            .next()
            .is_some_and(|first| rules.any(|other| other != first))
    };
    let scatters = |load: Placer<'_>| {
        let topic = load.load.topic;
        let now = load.current(simulation).placing;
        let count = config
            .partitions_planned(topic)
            .max(simulation.partitions_of(topic));
        let is_salted = families(&load.load.keys.keys)
            .next()
            .is_some_and(|it| it.form == Form::Salted);
        let is_spread =
            load.first_key() != Some(&[]) && now.place(load.first_key(), count).is_none();
        let has_grown = config.has_grown(topic, count);
        count > 1 && !matches!(now, Placing::Named(_)) && (is_salted || is_spread || has_grown)
    };
    simulation.split_keys_in_all() > 0
        || config
            .topic_indices()
            .any(|it| differ(&[it]) || keyed_loads(config, it).any(scatters))
        || key_map::join(config).is_some_and(|(_, pair)| differ(&pair))
}

/// The lines of a key map with at most [`SHORT_ROWS`] keys, and of the gap beside it.
pub(super) fn lines(scene: &Scene<'_>) -> u16 {
    let loads = scene.config().producers.iter().flat_map(|it| &it.loads);
    let keys = loads
        .take(SHORT_ROWS)
        .map(|it| families(&it.keys.keys).take(SHORT_ROWS).count());
    let keys = keys.max().filter(|count| *count > 0).unwrap_or(SHORT_ROWS);
    (keys + MARGIN_LINES) as u16
}
