//! The dashboard's activity pane: a headline for each warning of a service, then the important
//! events, newest first and untruncated. The latest error moves up as far as it takes to be on the
//! first page.

use ratatui::layout::Rect;
use ratatui::text::Line;

use super::events::{self, Item};
use super::text_pane::TextPane;
use super::warnings;
use crate::command::screen::pane::Pane;
use crate::compact::SortedMap;
use crate::insight::diagnosis::statement::Statement;
use crate::insight::diagnosis::warning::Standing;
use crate::insight::diagnosis::warning::WarningKind::AcknowledgedLoss;
use crate::insight::observation::events::kind::{FactKind, Severity, severity};
use crate::insight::observation::events::message::sentence;
use crate::sim::fact::Fact;
use crate::sim::time::SimSpan;
use crate::tui::scene::Scene;
use crate::tui::state::panes::RowKey;
use crate::tui::style::text;

/// The events pane has the older ones.
const EVENTS_MAX: usize = 100;
/// A warning keeps its line for this long after it last held, so that a short one can be read.
const ENDED_SPAN: SimSpan = SimSpan::from_seconds(3);

/// The lines of one warning or event.
struct Block {
    key: RowKey,
    lines: Vec<Line<'static>>,
    is_error: bool,
}

/// The lines of the list, each with the key of its row.
struct Arranged {
    lines: Vec<Line<'static>>,
    keys: Vec<RowKey>,
    /// The first line of an error that the end of the first page would cut.
    cut_error: Option<usize>,
}

impl Arranged {
    /// Takes blocks until there are `needed` lines, and keeps `latest` within the first `height`.
    fn new(
        blocks: impl Iterator<Item = Block>,
        mut latest: Option<Block>,
        height: usize,
        needed: usize,
    ) -> Self {
        let latest_key = latest.as_ref().map(|block| block.key);
        let mut lines = Vec::new();
        let mut keys = Vec::new();
        let mut cut_error = None;
        for block in blocks {
            let is_latest = Some(block.key) == latest_key;
            let end = lines.len() + block.lines.len();
            let moved = latest.take_if(|latest| is_latest || end + latest.lines.len() > height);
            for block in moved.into_iter().chain((!is_latest).then_some(block)) {
                if block.is_error
                    && (lines.len() + 1..lines.len() + block.lines.len()).contains(&height)
                {
                    cut_error = Some(lines.len());
                }
                lines.extend(block.lines);
                keys.resize(lines.len(), block.key);
            }
            if lines.len() >= needed {
                break;
            }
        }
        if let Some(block) = latest {
            lines.extend(block.lines);
            keys.resize(lines.len(), block.key);
        }
        Self {
            lines,
            keys,
            cut_error,
        }
    }
}

/// The active warnings: whole if the pane is expanded, and otherwise one headline per service. The
/// overview's summary has the lost records.
fn warning_blocks(scene: &Scene<'_>, width: u16) -> impl Iterator<Item = Block> {
    let theme = scene.theme();
    let warnings = scene.session.insight().warnings();
    let simulation = scene.session.simulation();
    let is_active = |index: usize| warnings.all()[index].standing == Standing::Active;
    let mut groups: Vec<Vec<usize>> = Vec::new();
    let mut positions = SortedMap::new();
    for (index, warning) in warnings.all().iter().enumerate() {
        let has_just_ended = scene.now().since(warning.last) < ENDED_SPAN;
        if !(is_active(index) || (has_just_ended && !scene.is_expanded()))
            || scene.is_secret()
            || (scene.is_default_layout() && warning.kind == AcknowledgedLoss)
            || !scene.shows(Pane::Warnings, || warning.text.clone())
        {
            continue;
        }
        let position = match warning.service(simulation).filter(|_| !scene.is_expanded()) {
            Some(service) => *positions
                .entry((warning.kind, service))
                .or_insert(groups.len()),
            None => groups.len(),
        };
        groups.resize_with(groups.len().max(position + 1), Vec::new);
        groups[position].push(index);
    }
    groups.into_iter().filter_map(move |mut group| {
        let has_ended = !group.iter().any(|&it| is_active(it));
        group.retain(|&it| has_ended || is_active(it));
        let first = &warnings.all()[group[0]];
        let styles = theme.styles;
        let (mark, style, suffix) = if has_ended {
            (styles.text.dim, styles.text.dim, " (ended)")
        } else {
            (styles.tone.warn, styles.text.plain, "")
        };
        let headline = |text: &str| {
            text::marked(
                (theme.glyphs.alert, mark),
                &format!("{text}{suffix}"),
                style,
                width,
            )
        };

        let lines = match (first.service(simulation), group.len()) {
            _ if scene.is_expanded() => warnings::active_lines(scene, first, width),
            (Some(service), count @ 2..) => headline(&format!(
                "{service}: {count} {}",
                first.kind.definition().summary
            )),
            _ if !scene.is_first_to_say(Pane::Warnings, Some(Statement::of_warning(first))) => {
                return None;
            }
            _ => headline(first.headline()),
        };
        Some(Block {
            key: RowKey::Warning(group[0]),
            lines,
            is_error: false,
        })
    })
}

/// Whether the screen says this elsewhere: the overview's log view draws the truncated offsets, and
/// a command names the link that it changes.
fn is_repeated(scene: &Scene<'_>, item: &Item<'_>, all: &[Item<'_>]) -> bool {
    match item.row.fact {
        Fact::RecordsTruncated { .. } => scene.is_default_layout() && scene.is_log_asked_for(),
        Fact::LinkChanged { .. } => {
            let mut simultaneous = all.iter().filter(|it| it.row.at == item.row.at);
            simultaneous.any(|it| FactKind::of(it.row.fact) == FactKind::CommandApplied)
        }
        _ => false,
    }
}

pub(super) fn read(scene: &Scene<'_>, area: Rect) -> (TextPane, Vec<RowKey>) {
    let theme = scene.theme();
    let config = scene.config();
    let active = warning_blocks(scene, area.width);
    let is_scripted = scene.is_scripted();
    let items = events::items(scene);
    let is_shown =
        |item: &Item<'_>| scene.shows(Pane::Warnings, || sentence(item.row.fact, config));
    let is_repeated = |item: &Item<'_>| is_repeated(scene, item, &items);
    let block = |key, item: &Item<'_>| Block {
        key,
        lines: events::wrapped(scene, item, area.width),
        is_error: severity(item.row.fact) == Severity::Error,
    };
    let latest = events::latest_errors(&items).first().copied();
    let latest = latest
        .filter(|&index| is_shown(&items[index]) && !is_repeated(&items[index]))
        .and_then(|index| {
            let mut block = block(events::keys(&items).nth(index)?, &items[index]);
            block.lines = events::fitted(scene, &items[index], block.lines, area);
            Some(block)
        });
    let important = events::keys(&items)
        .zip(&items)
        .filter(|(_, it)| is_scripted || severity(it.row.fact) > Severity::Info)
        .filter(|(_, it)| is_shown(it))
        .filter(|(_, it)| match it.row.fact {
            // A symptom has the text of its warning.
            Fact::Symptom(symptom) => {
                scene.is_first_to_say(Pane::Events, Statement::of_symptom(symptom, config))
            }
            _ => !is_repeated(it),
        })
        .take(EVENTS_MAX)
        .map(|(key, it)| block(key, it));
    let height = usize::from(area.height);
    let scroll = usize::from(scene.model.panes[Pane::Warnings].scroll);
    // Wrapping is costly, and only the focused pane needs to know its length.
    let needed = if scene.model.panes.is_focused(Pane::Warnings) {
        usize::MAX
    } else {
        scroll + height
    };
    let Arranged {
        lines,
        keys,
        cut_error,
    } = Arranged::new(active.chain(important), latest, height, needed);
    let length = lines.len();
    let first = scroll.min(length.saturating_sub(height));
    let mut lines = warnings::page(theme, lines, &keys, first, area);
    if let Some(start) = cut_error.filter(|_| first == 0 && scene.model.panes.selected.is_none()) {
        lines.truncate(start);
        let more = format!("{} more errors", theme.glyphs.more_below);
        lines.push(theme.dim(more).into());
    }
    let has_warning = scene.session.insight().warnings().active().next().is_some();
    if lines.is_empty() && (!has_warning || scene.is_secret()) {
        lines.push(theme.dim("no warnings, faults or errors").into());
    }
    (TextPane::page(value(scene), lines, length), keys)
}

fn value(scene: &Scene<'_>) -> Line<'static> {
    let theme = scene.theme();
    let warnings = scene.session.insight().warnings();
    let active = warnings.active().count();
    match (active, warnings.all().len() - active) {
        _ if scene.is_secret() => theme.dim("warnings hidden").into(),
        (0, 0) => Line::default(),
        (active, past) => warnings::counts(theme, active, past),
    }
}
