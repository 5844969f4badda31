//! The log view of pane 4: the replicas of a partition on one offset axis.
//!
//! ```text
//! events-0  144 acknowledged records lost             leader epoch 1, ISR 2 of 3, min 2
//! offset               10,300      10,400      10,500      10,600                   end
//! broker 1 down       …━━━━━━✗✗✗✗✗✗✗✗✗✗✗✗✗✗✗✗✗ 144 acknowledged, now lost        10,494
//! broker 2 leader     …━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━━… 20,197
//! ```
//!
//! This file ranks the partitions and shares the pane's lines among them. `log` gathers what is
//! known of one partition, `axis` chooses and lays out its offsets, and `picture` draws the rows.

mod axis;
mod entry;
mod log;
mod picture;
mod strip;
mod verdict;

use std::cmp::Reverse;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::{Panel, Selectable};
use crate::command::screen::pane::Pane;
use crate::compact::{Sort, SortedSet};
use crate::sim::ids::PartitionIndex;
use crate::tui::scene::Scene;
use crate::tui::state::msg::Msg;
use crate::tui::state::panes::{LogMove, RowKey};
use crate::tui::state::scroll::Extent;
use crate::tui::style::text;
use log::{Cluster, Interest, Log};
use picture::{Need, Row};

/// The most partitions that get a line before the first one has its details.
const NOTABLE_MAX: usize = 5;
/// Up to this many topics, a quiet one is listed early, to be compared with the others.
const TOPICS_COMPARED_MAX: usize = 8;
/// The partitions that stay in view above the selected one.
const ABOVE_SELECTED: usize = 2;

pub(super) fn read<'a>(scene: &'a Scene<'a>, area: Rect) -> Selectable<'a> {
    let mut pane = LogPane::read(scene, area);
    let rows = std::mem::take(&mut pane.rows);
    (Box::new(pane), rows)
}

/// The lines that the view can fill. They follow from the configuration, so they are stable.
pub(crate) fn lines(scene: &Scene<'_>) -> u16 {
    let config = scene.config();
    let topics = config.topics.iter().take(NOTABLE_MAX + 1);
    let existing = topics.filter_map(|topic| topic.existing.as_ref());
    let mut replicas = 1;
    let mut topics = 0_usize;
    let mut partitions = 0;
    for topic in existing {
        replicas = topic.replicas.first().map_or(0, Vec::len).max(replicas);
        topics += 1;
        partitions += topic.replicas.len();
    }
    let transactions = if config.is_transactional() { 4 } else { 0 };
    let first = 6 + replicas.min(5) + config.groups.len().min(3) + transactions;
    let others = 4 * topics.saturating_sub(1) + partitions.saturating_sub(topics).min(5);
    (first + others).min(26) as u16
}

/// The content of the log view.
#[derive(Debug)]
pub(super) struct LogPane<'a> {
    scene: &'a Scene<'a>,
    pub(super) lines: Vec<Line<'static>>,
    /// All partitions that pass the filter, the most interesting first.
    rows: Vec<RowKey>,
    /// The number of partitions that have a line.
    shown: usize,
}

/// One partition's share of the pane: a summary line, or some of the rows of its picture.
struct Block<'a> {
    log: Log<'a>,
    /// Each row of its picture, and whether it is shown. Empty until the picture is wanted.
    rows: Vec<(Row, bool)>,
    /// Whether the picture replaces the summary.
    is_open: bool,
}

impl Block<'_> {
    /// Replaces the summary with the picture's essential rows, if `spare` has the lines for them.
    fn open(&mut self, width: u16, spare: &mut usize) {
        if self.is_open || *spare < 2 {
            return;
        }
        if self.rows.is_empty() {
            self.read_rows(width, &[]);
        }
        let rows = self.rows.iter().map(|(row, _)| row);
        let essential = rows.filter(|row| row.need <= Need::Evidence);
        if essential.map(|row| row.lines.len()).sum::<usize>() <= *spare + 1 {
            self.show_picture(spare);
        }
    }

    fn read_rows(&mut self, width: u16, moves: &[LogMove]) {
        let rows = picture::rows(&self.log, width, moves).into_iter();
        self.rows = rows.map(|row| (row, false)).collect();
    }

    fn show_picture(&mut self, spare: &mut usize) {
        self.is_open = true;
        *spare += 1;
        self.grant(Need::Evidence, spare);
    }

    /// Shows the rows up to `need` that fit, the most needed first.
    fn grant(&mut self, need: Need, spare: &mut usize) {
        if !self.is_open {
            return;
        }
        for level in Need::ALL.into_iter().filter(|level| *level <= need) {
            for (row, is_shown) in &mut self.rows {
                if row.need == level && !*is_shown && row.lines.len() <= *spare {
                    *is_shown = true;
                    *spare -= row.lines.len();
                }
            }
        }
    }
}

impl<'a> LogPane<'a> {
    pub(super) fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let cluster = Cluster::read(scene);
        let ranked = ranked(scene, &cluster);
        let view = &scene.model.panes;
        let selected = view.selected.or(view.partition.map(RowKey::Partition));
        let selected = selected.filter(|_| scene.model.panes.focus == Pane::Markers);
        let is_selected = |ranked: &Ranked| Some(RowKey::Partition(ranked.index)) == selected;
        let selected = ranked.iter().position(is_selected);
        let moves = selected.map(|_| view.log_moves.as_slice());
        let blocks = share(&cluster, &ranked, (selected.unwrap_or(0), moves), area);
        let shown = blocks.len();
        let mut lines = join(blocks, area);
        if ranked.is_empty() {
            let note = match scene.filter(Pane::Markers) {
                Some(_) => "no partition matches the filter",
                None => "no partitions",
            };
            lines.push(scene.theme().dim(note).into());
        }
        let rows = ranked.iter().map(|ranked| RowKey::Partition(ranked.index));
        Self {
            scene,
            lines,
            rows: rows.collect(),
            shown,
        }
    }
}

struct Ranked {
    index: PartitionIndex,
    interest: Interest,
    /// Whether it stands for its topic, and so precedes the topic's other partitions.
    is_leading: bool,
}

/// The partitions in order: harm first, then those of the scenario's topic, then by interest.
fn ranked(scene: &Scene<'_>, cluster: &Cluster<'_>) -> Vec<Ranked> {
    let simulation = scene.session.simulation();
    let views = cluster.partitions.iter();
    let views =
        views.filter(|view| scene.shows(Pane::Markers, || simulation.partition_name(view.index)));
    let mut ranked: Vec<_> = views
        .map(|view| Ranked {
            index: view.index,
            interest: cluster.interest(view),
            is_leading: false,
        })
        .collect();
    let topic = scene.topic();
    ranked.stable_sort_by_cached_key(|ranked| {
        let is_chosen = Some(ranked.index.name().topic) == topic;
        let is_harmed = ranked.interest >= Interest::Blocked;
        // One byte compares faster than a tuple, and a fleet has thousands of partitions.
        Reverse((u8::from(is_harmed) << 5) | (u8::from(is_chosen) << 4) | ranked.interest as u8)
    });
    if scene.config().topics.len() <= TOPICS_COMPARED_MAX {
        let mut topics = SortedSet::new();
        for ranked in ranked
            .iter_mut()
            .filter(|ranked| ranked.interest > Interest::Empty)
        {
            ranked.is_leading = topics.insert(ranked.index.name().topic);
        }
        ranked.stable_sort_by_key(|ranked| !ranked.is_leading);
    }
    ranked
}

/// Gives the lines of `area` to the partition at `main` and to its neighbours, in their order.
/// `moves` is set if the user has selected that partition.
fn share<'a>(
    cluster: &'a Cluster<'a>,
    ranked: &[Ranked],
    (main, moves): (usize, Option<&[LogMove]>),
    area: Rect,
) -> Vec<Block<'a>> {
    let (Some(first), Some(mut spare)) =
        (ranked.get(main), usize::from(area.height).checked_sub(1))
    else {
        return Vec::new();
    };
    let summary = |ranked: &Ranked| Block {
        log: Log::read(cluster, ranked.index),
        rows: Vec::new(),
        is_open: false,
    };
    let mut block = summary(first);
    block.log.is_selected = moves.is_some();
    if spare > 0 {
        block.read_rows(area.width, moves.unwrap_or_default());
        block.show_picture(&mut spare);
    }
    let start = main.saturating_sub(ABOVE_SELECTED);
    let others = ranked[start..]
        .iter()
        .filter(|other| other.index != first.index);
    let mut others = others
        .filter(|other| other.interest > Interest::Empty)
        .peekable();
    let mut blocks = vec![block];
    let is_notable = |other: &&Ranked| other.is_leading || other.interest > Interest::Records;
    while spare > 0
        && blocks.len() <= NOTABLE_MAX
        && let Some(other) = others.next_if(is_notable)
    {
        blocks.push(summary(other));
        spare -= 1;
    }
    let mut topics = SortedSet::new();
    for block in blocks
        .iter_mut()
        .filter(|block| topics.insert(block.log.view.topic))
    {
        block.open(area.width, &mut spare);
    }
    blocks[0].grant(Need::Context, &mut spare);
    for block in &mut blocks {
        block.open(area.width, &mut spare);
    }
    for need in [Need::Context, Need::Detail] {
        for block in &mut blocks {
            block.grant(need, &mut spare);
        }
    }
    for other in others.take(spare) {
        blocks.push(summary(other));
        spare -= 1;
    }
    if let Some(row) = picture::second(&blocks[0].log, area.width, moves.unwrap_or_default(), spare)
    {
        blocks[0].rows.push((row, false));
    }
    for block in &mut blocks {
        block.open(area.width, &mut spare);
        block.grant(Need::Detail, &mut spare);
    }
    let above = ranked[start..main].iter();
    let above = above
        .filter(|other| other.interest > Interest::Empty)
        .count();
    let above = above.min(blocks.len() - 1);
    blocks[..=above].rotate_left(1);
    blocks
}

/// The lines of all blocks, with blank lines around pictures as far as there is room.
fn join(blocks: Vec<Block<'_>>, area: Rect) -> Vec<Line<'static>> {
    let of_block = |block: Block<'_>| {
        if !block.is_open {
            return vec![picture::summary(&block.log, area.width)];
        }
        let shown = block.rows.into_iter().filter(|(_, is_shown)| *is_shown);
        shown.flat_map(|(row, _)| row.lines).collect()
    };
    let blocks: Vec<Vec<_>> = blocks.into_iter().map(of_block).collect();
    let mut spare = usize::from(area.height).saturating_sub(blocks.iter().map(Vec::len).sum());
    let mut lines = Vec::new();
    let mut previous = 0;
    for block in blocks {
        if spare > 0 && previous > 0 && previous + block.len() > 2 {
            lines.push(Line::default());
            spare -= 1;
        }
        previous = block.len();
        lines.extend(block);
    }
    lines
}

impl Panel for LogPane<'_> {
    fn value(&self, width: u16) -> Line<'static> {
        let model = self.scene.model;
        let simulation = self.scene.session.simulation();
        let topics = self.scene.config().topic_indices();
        let all: u32 = topics.map(|topic| simulation.partitions_of(topic)).sum();
        let mut parts = Vec::new();
        if self.shown < all as usize {
            parts.push(format!("{} of {all} partitions", self.shown));
        }
        let has_keys = !model.is_plain_mode() && self.scene.has_keys();
        if model.panes.is_focused(Pane::Markers) && has_keys {
            let key = |msg: Msg| model.settings.keymap.label_of(&msg);
            parts.push(format!("{} {} zoom", key(Msg::ZoomIn), key(Msg::ZoomOut)));
            let left = key(Msg::ProducerPrevious);
            let right = key(Msg::ProducerNext);
            parts.push(format!("{left} {right} pan"));
        }
        while text::width(&parts.join("   ")) > width {
            parts.pop();
        }
        self.scene.theme().dim(parts.join("   ")).into()
    }

    /// Nothing scrolls: the selection moves the partitions.
    fn extent(&self, _area: Rect) -> Extent {
        Extent::default()
    }

    fn height(&self, area: Rect) -> u16 {
        area.height.min(self.lines.len() as u16)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        let ellipsis = self.scene.theme().glyphs.ellipsis;
        for (row, line) in (0..area.height).zip(&self.lines) {
            text::put_line_cut(buffer, area, row, line, ellipsis);
        }
    }
}
