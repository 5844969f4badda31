//! The lanes of panes 1 and 2 for real clients under `kdrill serve`: their pushed telemetry
//! (KIP-714), or else an estimate of their queue time.

use ratatui::text::{Line, Span};

use super::lanes::{Lane, Lanes, Plot, Space};
use super::wait;
use crate::command::screen::pane::Pane;
use crate::insight::observation::real_clients::{Gauge, RealClients};
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::widget::lane::{Bars, Scale};
use crate::tui::widget::scale::nice_top;

const ADDRESSES_SHOWN: usize = 3;
/// The least top of the scale of a queue time, in seconds.
const QUEUE_TOP_MIN: f64 = 0.1;

/// The real clients, if the scene shows them.
fn shown<'a>(scene: &Scene<'a>) -> Option<&'a RealClients> {
    scene
        .session
        .real_clients()
        .filter(|_| scene.is_real_producer())
}

/// The best gauge for a pane that the clients have provided.
fn gauge(real: &RealClients, pane: Pane) -> Option<Gauge> {
    let gauges: &[Gauge] = match pane {
        Pane::Fill => &[Gauge::BufferFill, Gauge::EstimatedQueueTime],
        Pane::Wait => &[Gauge::WaitRatio],
        _ => &[],
    };
    gauges
        .iter()
        .copied()
        .find(|it| real.last_at(*it).is_some())
}

/// Why a pane has no data about the real clients that the scene shows.
pub(super) fn absence(scene: &Scene<'_>, pane: Pane) -> Option<String> {
    let real = shown(scene).filter(|it| gauge(it, pane).is_none())?;
    let addresses: Vec<_> = real.bootstrap.split(',').take(ADDRESSES_SHOWN).collect();
    let bootstrap = addresses.join(",");
    Some(match (pane, scene.session.simulation().timeline_start()) {
        (Pane::Fill, None) => format!(
            "Waiting for the first record, which starts the timeline. bootstrap.servers: \
             {bootstrap}"
        ),
        (Pane::Fill, Some(_)) => {
            "No client has sent metrics, or a record with a current timestamp.".to_owned()
        }
        _ => "No client has pushed a wait ratio (KIP-714). Only Java's has one.".to_owned(),
    })
}

/// The lane of a value that the clients have pushed, or that their batches show.
pub(super) fn lanes(scene: &Scene<'_>, pane: Pane, space: Space) -> Option<Lanes> {
    let theme = scene.theme();
    let real = shown(scene)?;
    let gauge = gauge(real, pane)?;
    let series = real.series(gauge);
    let peak = series.total().max;
    let (name, format, top): (_, fn(f64) -> String, _) = match gauge {
        Gauge::BufferFill => ("used", number::percent, 1.0),
        Gauge::WaitRatio => ("reported", number::ratio, wait::top_for(peak)),
        Gauge::EstimatedQueueTime => (
            "estimated queue time",
            number::seconds,
            nice_top(peak.max(QUEUE_TOP_MIN)),
        ),
    };

    let current = real
        .value(gauge)
        .map_or_else(|| "unknown".to_owned(), format);
    let value = Line::from(vec![
        theme.dim(format!("{name} ")),
        Span::styled(current, theme.styles.text.strong),
    ]);
    let mut title = value.clone();
    title.extend([theme.dim(", "), age(scene, real, gauge)]);
    let mut with_scale = title.clone();
    with_scale.push_span(theme.dim(format!("   0 to {}", format(top))));

    let values = space.columns.values(series, |it| it.max);
    let bars = Bars::new(theme, values, Scale::Linear(top));
    Some(Lanes {
        all: vec![Lane::new(name, vec![value], Plot::Bars(bars)).with_unit(format)],
        values: vec![with_scale, title],
        ..Lanes::default()
    })
}

/// How old a gauge's value is.
fn age(scene: &Scene<'_>, real: &RealClients, gauge: Gauge) -> Span<'static> {
    let styles = scene.theme().styles;
    let now = scene.now();
    let age = now.since(real.last_at(gauge).unwrap_or(now)).as_seconds();
    let source = match gauge {
        Gauge::BufferFill | Gauge::WaitRatio => "pushed",
        Gauge::EstimatedQueueTime => "batch",
    };
    match real.value(gauge) {
        Some(_) => Span::styled(format!("{source} {age:.0} s ago"), styles.text.dim),
        None => Span::styled(format!("last {source} {age:.0} s ago"), styles.tone.warn),
    }
}
