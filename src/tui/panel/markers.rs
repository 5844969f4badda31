//! The offset view of the dashboard's transaction markers pane: a lane per partition, and the state
//! of each transactional id. The view by time is in `timeline`.
//!
//! A lane shows the tail of the log, newest on the right. A transaction's records are grouped, with
//! a glyph for open, committed or aborted, and markers are letters in reverse video. Below are the
//! offsets, with the last stable offset and the high watermark. To fit, the pane drops first the
//! coordinator's log, then the owners, then the offsets; the rest scrolls.

mod lane;
mod owner;
pub(crate) mod timeline;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::compact::Sort;
use crate::kafka::transaction::TransactionState;
use crate::sim::ids::PartitionIndex;
use crate::sim::view::{TransactionView, TransactionalClientView};
use crate::tui::panel::{Panel, list};
use crate::tui::render::scene::Scene;
use crate::tui::state::model::Extent;
use crate::tui::state::pane::Pane;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// The text shown if no producer is transactional.
const NONE: &str = "no transactional producers";
/// The maximum number of partitions read per frame.
const PARTITIONS_MAX: usize = 200;
/// The maximum number of transactional ids read per frame.
const IDS_MAX: usize = 100;

/// The level of detail. Each level includes the previous ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Detail {
    /// A line for each id and each lane.
    Lines,
    /// Offsets below the lanes.
    Offsets,
    /// The producers that own, or owned, an id.
    Owners,
    /// The coordinator's records in `__transaction_state`.
    Log,
}

/// The content of the offset view.
#[derive(Debug)]
pub struct Markers<'a> {
    /// The colours and glyphs to draw with.
    pub theme: &'a Theme,
    /// The lines of ids and lanes; empty if no producer is transactional.
    pub lines: Vec<Line<'static>>,
    /// Transactions that are open or being ended.
    pub open: usize,
    /// Transactions that are open in a partition, and that no coordinator knows of.
    pub hanging: usize,
    /// First line shown.
    pub first: u16,
}

impl<'a> Markers<'a> {
    /// Reads the pane's current content.
    pub fn read(scene: &'a Scene<'a>, area: Rect) -> Self {
        let transactions = transactions(scene);
        let (open, hanging) = counts(scene, &transactions);
        Self {
            theme: scene.theme(),
            open,
            hanging,
            lines: lines(scene, &transactions, area),
            first: scene.model.scroll[Pane::Markers.index()],
        }
    }

    fn lines(&self) -> Vec<Line<'static>> {
        if !self.lines.is_empty() {
            return self.lines.clone();
        }
        vec![Line::styled(NONE, self.theme.styles.text.dim)]
    }
}

fn transactions(scene: &Scene<'_>) -> Vec<TransactionView> {
    if !scene.config().is_transactional() {
        return Vec::new();
    }
    let mut transactions = scene.session.simulation().transactions();
    // Shorter ids first: `fares-2` comes before `fares-10`.
    transactions.stable_sort_by_key(|view| view.transactional_id.len());
    transactions
}

/// How many transactions are open, and how many are hanging.
fn counts(scene: &Scene<'_>, transactions: &[TransactionView]) -> (usize, usize) {
    if transactions.is_empty() {
        return (0, 0);
    }
    let open = transactions
        .iter()
        .filter(|view| view.state.prepared().is_some() || view.state == TransactionState::Ongoing);
    (
        open.count(),
        scene.session.simulation().hanging_transactions(),
    )
}

fn title(theme: &Theme, counts: Option<(usize, usize)>) -> Line<'static> {
    let styles = theme.styles;
    let Some((open, hanging)) = counts else {
        return Line::from(Span::styled("none", styles.text.dim));
    };
    let open = match open {
        0 => Span::styled("none open", styles.text.dim),
        open => Span::styled(format!("{open} open"), styles.text.plain),
    };
    let hanging = (hanging > 0).then(|| {
        let text = format!(", {hanging} hanging");
        Span::styled(text, styles.tone.warn)
    });
    [Some(open), hanging].into_iter().flatten().collect()
}

/// The pane's lines, at the highest level of detail that fits.
fn lines(scene: &Scene<'_>, transactions: &[TransactionView], area: Rect) -> Vec<Line<'static>> {
    if !scene.config().is_transactional() {
        return Vec::new();
    }
    let simulation = scene.session.simulation();
    let partitions = simulation
        .partitions()
        .filter(|&index| simulation.has_transactions(index))
        .filter(|&index| scene.shows(Pane::Markers, || simulation.partition_name(index)));
    let partitions: Vec<PartitionIndex> = partitions.take(PARTITIONS_MAX).collect();
    let ids = &transactions[..transactions.len().min(IDS_MAX)];
    let clients = simulation.transactional_clients();
    let levels = [Detail::Log, Detail::Owners, Detail::Offsets, Detail::Lines];
    // With few lanes, keep the offsets even if the pane has to scroll.
    let few = partitions.len() * 4 <= usize::from(area.height);
    let least = if few { Detail::Offsets } else { Detail::Lines };
    let mut lines = Vec::new();
    for detail in levels.into_iter().filter(|&detail| detail >= least) {
        lines = in_detail(scene, ids, &clients, &partitions, area.width, detail);
        if lines.len() <= usize::from(area.height) {
            break;
        }
    }
    if !partitions.is_empty() {
        let spare = usize::from(area.height).saturating_sub(lines.len());
        lines.extend(
            lane::legend(scene.theme(), area.width)
                .into_iter()
                .take(spare),
        );
    }
    lines
}

fn in_detail(
    scene: &Scene<'_>,
    ids: &[TransactionView],
    clients: &[TransactionalClientView],
    partitions: &[PartitionIndex],
    width: u16,
    detail: Detail,
) -> Vec<Line<'static>> {
    let mut of_ids = Vec::new();
    for view in ids {
        let head = owner::head(scene, view, ids, width);
        if !scene.shows(Pane::Markers, || head.to_string()) {
            continue;
        }
        of_ids.push(head);
        if detail >= Detail::Owners {
            of_ids.extend(owner::owners(scene, (view, clients), width));
        }
        if detail >= Detail::Log {
            of_ids.extend(owner::log(scene, view, width));
        }
    }
    if ids.is_empty() {
        let text = "no transactional.id initialized yet";
        of_ids.push(Line::styled(text, scene.theme().styles.text.dim));
    }
    let of_lanes = lane::lanes(scene, partitions, width, detail);
    // Many ids would hide the lanes.
    if ids.len() > 3 {
        of_lanes.into_iter().chain(of_ids).collect()
    } else {
        of_ids.into_iter().chain(of_lanes).collect()
    }
}

impl Panel for Markers<'_> {
    fn value(&self, _width: u16) -> Line<'static> {
        title(
            self.theme,
            (!self.lines.is_empty()).then_some((self.open, self.hanging)),
        )
    }

    fn extent(&self, area: Rect) -> Extent {
        list(self.lines().len(), area.height)
    }

    fn draw(&self, area: Rect, buffer: &mut Buffer) {
        self.render(area, buffer);
    }
}

impl Widget for &Markers<'_> {
    fn render(self, area: Rect, buffer: &mut Buffer) {
        let lines = self.lines();
        let first = self.first.min(self.extent(area).scroll_max());
        let ellipsis = self.theme.glyphs.ellipsis;
        for (row, line) in (0..area.height).zip(lines.iter().skip(usize::from(first))) {
            text::put_line_cut(buffer, area, row, line, ellipsis);
        }
    }
}
