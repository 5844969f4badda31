//! The lines for one transactional id in the dashboard's transaction markers pane: its state, its
//! owning producers, the age of its open transaction and its coordinator's log.

use ratatui::style::{Modifier, Style};
use ratatui::text::{Line, Span};

use crate::compact::Sort;
use crate::insight::names;
use crate::kafka::transaction::{ProducerIdAndEpoch, TransactionState};
use crate::sim::view::{TransactionView, TransactionalClientView};
use crate::text::number;
use crate::tui::render::scene::Scene;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

/// Cells of the bar that shows an age against its limit.
const AGE_CELLS: u16 = 10;
/// From this width on there is such a bar.
const AGE_WIDTH_MIN: u16 = 64;
/// From this width on the coordinator's broker is named.
const BROKER_WIDTH_MIN: u16 = 48;
/// From this share of the limit on, an age is a warning.
const AGE_WARN_PERCENT: u64 = 75;

/// `fares  Ongoing  4001/2  broker 2  ▇▇▇···· 12.0 of 60 s`, in columns with the others of `all`.
pub fn head(
    scene: &Scene<'_>,
    view: &TransactionView,
    all: &[TransactionView],
    width: u16,
) -> Line<'static> {
    let styles = scene.theme().styles;
    let name = text::visible(&view.transactional_id).into_owned();
    let widest = |cells: fn(&TransactionView) -> usize| all.iter().map(cells).max().unwrap_or(0);
    let name_cells = widest(|one| one.transactional_id.len()).min(usize::from(width / 3));
    let state = format!(
        "{:<1$}",
        view.state.name(),
        widest(|one| one.state.name().len())
    );
    let mut spans = vec![
        Span::styled(format!("{name:<name_cells$}  "), styles.text.strong),
        Span::styled(state, style_of(scene.theme(), view.state)),
        Span::styled(format!("  {}", owner(view.producer)), styles.text.plain),
    ];
    if let Some(coordinator) = view.coordinator.filter(|_| width >= BROKER_WIDTH_MIN) {
        let broker = names::broker(scene.config(), coordinator);
        spans.push(Span::styled(format!("  broker {broker}"), styles.text.dim));
    }
    if view.state == TransactionState::Ongoing {
        spans.extend(age(scene, view, width));
    } else if view.state.prepared().is_some() {
        let missing = view.partitions.len();
        let text = format!("  markers pending: {missing}");
        spans.push(Span::styled(text, styles.text.dim));
    }
    Line::from(spans)
}

/// How long the transaction is open, against `transaction.timeout.ms`.
fn age(scene: &Scene<'_>, view: &TransactionView, width: u16) -> Vec<Span<'static>> {
    let Some(started) = view.started else {
        return Vec::new();
    };
    let Theme { styles, glyphs, .. } = scene.theme();
    let age = scene.now().since(started);
    let limit_ms = view.timeout_ms.max(1);
    let percent = age.as_millis().saturating_mul(100) / limit_ms;
    let style = if percent >= AGE_WARN_PERCENT {
        styles.tone.warn
    } else {
        styles.text.plain
    };
    let mut spans = vec![Span::raw("  ")];
    if width >= AGE_WIDTH_MIN {
        let full = (percent.min(100) * u64::from(AGE_CELLS)).div_ceil(100) as usize;
        let rest = usize::from(AGE_CELLS) - full;
        spans.push(Span::styled(glyphs.bar.repeat(full), style));
        spans.push(Span::styled(glyphs.free.repeat(rest), styles.text.dim));
        spans.push(Span::raw(" "));
    }
    let text = format!("{} of {} s", number::span(age), limit_ms / 1000);
    spans.push(Span::styled(text, style));
    spans
}

/// The clients that share this id, if there are several. Fenced ones are struck out.
pub fn owners(
    scene: &Scene<'_>,
    (view, clients): (&TransactionView, &[TransactionalClientView]),
    width: u16,
) -> Option<Line<'static>> {
    let has_id =
        |client: &&TransactionalClientView| client.transactional_id == view.transactional_id;
    let mut sorted: Vec<_> = clients.iter().filter(has_id).collect();
    let latest = sorted.iter().filter_map(|client| client.owns).max()?;
    if sorted.len() < 2 {
        return None;
    }
    let Theme { styles, glyphs, .. } = scene.theme();
    let mut spans = vec![Span::styled("  owner  ", styles.text.dim)];
    sorted.stable_sort_by_key(|client| std::cmp::Reverse(client.owns));
    for (index, client) in sorted.iter().enumerate() {
        let name = names::producer(scene.config(), client.producer);
        let name = text::visible(name).into_owned();
        if index > 0 {
            let dot = format!(" {} ", glyphs.dot);
            spans.push(Span::styled(dot, styles.text.dim));
        }
        match client.owns {
            Some(owns) if owns < latest => {
                let struck = styles.text.dim.add_modifier(Modifier::CROSSED_OUT);
                spans.push(Span::styled(format!("{name} {}", owner(owns)), struck));
                spans.push(Span::styled(" fenced", styles.tone.warn));
            }
            Some(owns) => {
                let text = format!("{name} {}", owner(owns));
                spans.push(Span::styled(text, styles.text.plain));
            }
            None => spans.push(scene.theme().dim(format!("{name} not initialized"))),
        }
        if Line::from(spans.clone()).width() > usize::from(width) {
            break;
        }
    }
    Some(Line::from(spans))
}

/// The last records of this id in `__transaction_state`, as many as fit, the newest last.
pub fn log(scene: &Scene<'_>, view: &TransactionView, width: u16) -> Option<Line<'static>> {
    let Theme { styles, glyphs, .. } = scene.theme();
    let head = Span::styled("  log  ", styles.text.dim);
    let mut available = usize::from(width).saturating_sub(head.width());
    let mut steps = Vec::new();
    for step in view.steps.iter().rev() {
        let at = format!("{} ", number::moment(step.at));
        let state = step.state.name();
        let epoch = format!("/{}", step.producer.1);
        let cells = at.len() + state.len() + epoch.len() + 3;
        if cells > available && !steps.is_empty() {
            break;
        }
        available = available.saturating_sub(cells);
        steps.push([
            Span::styled(at, styles.text.dim),
            Span::styled(state, style_of(scene.theme(), step.state)),
            Span::styled(epoch, styles.text.dim),
        ]);
    }
    if steps.is_empty() {
        return None;
    }
    let arrow = Span::styled(format!(" {} ", glyphs.arrow), styles.text.dim);
    let mut spans = vec![head];
    for (index, step) in steps.into_iter().rev().enumerate() {
        if index > 0 {
            spans.push(arrow.clone());
        }
        spans.extend(step);
    }
    Some(Line::from(spans))
}

/// `4001/2`: producer id and epoch.
pub fn owner((producer_id, epoch): ProducerIdAndEpoch) -> String {
    format!("{producer_id}/{epoch}")
}

pub(super) fn style_of(theme: &Theme, state: TransactionState) -> Style {
    let styles = theme.styles;
    match state {
        TransactionState::Empty => styles.text.dim,
        TransactionState::Ongoing => styles.text.plain,
        TransactionState::PrepareCommit | TransactionState::CompleteCommit => styles.tone.good,
        TransactionState::PrepareAbort | TransactionState::CompleteAbort => styles.tone.warn,
    }
}
