//! The status text of the dashboard's flow view: the application's send rate and blocking, and a
//! description of the producer's bottleneck.
//!
//! A bottleneck that is a fault is marked for as long as it delays records; any other once a record
//! has waited for over a second. One that only indicates high load, such as a busy disk, appears
//! only in the title of the unexpanded pane.

use ratatui::text::{Line, Span};

use crate::command::screen::pane::Pane;
use crate::insight::measurement::accounts::thresholds::FILL_COST;
use crate::insight::measurement::obstacle::{Awaited, Bottleneck, Obstacle, Route, is_disk_slowed};
use crate::insight::measurement::pipeline::{Pipeline, restart_text};
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::{Metric, OwnMetric};
use crate::insight::observation::names;
use crate::sim::config::{OnFailed, OnRefused};
use crate::sim::fact::{BlockedOn, BrokerState, LinkState};
use crate::sim::ids::{BrokerIndex, ProducerIndex};
use crate::sim::time::SimSpan;
use crate::sim::view::ProcessState;
use crate::sim::view::queues::PartitionQueue;
use crate::text::number;
use crate::tui::panel::events;
use crate::tui::panel::wait::TRUTH_SPAN;
use crate::tui::scene::Scene;
use crate::tui::style::text;

/// Shorter waits come and go, and are shown as a share of time.
const LONG_WAIT: SimSpan = SimSpan::from_seconds(1);
/// A smaller part of the buffer is not worth a mention.
const SHARE_MIN: f64 = 0.02;

/// A symptom that holds up `send()`, such as blocking or errors.
struct Stall {
    kind: Kind,
    /// How long or how much.
    amount: String,
    /// A clause for the status line.
    text: String,
}

#[derive(Clone, Copy)]
enum Kind {
    Errors,
    ShortWaits,
    LongWait,
    Closing,
    Paused,
}

impl Kind {
    const fn word(self) -> &'static str {
        match self {
            Self::Errors => "errors",
            Self::ShortWaits | Self::LongWait => "blocked",
            Self::Closing => "closing",
            Self::Paused => "paused",
        }
    }
}

/// The stall to show. Errors and short waits come and go, unless the backlog is standing.
fn stall(scene: &Scene<'_>, pipeline: &Pipeline) -> Option<Stall> {
    let is_standing = super::is_standing(scene, pipeline.view.index);
    present_stall(scene, pipeline).filter(|it| match it.kind {
        Kind::Paused | Kind::Closing | Kind::LongWait => true,
        Kind::Errors => is_standing,
        // The waits were counted at the last sample, and the buffer may have drained since.
        Kind::ShortWaits => {
            (is_standing || !scene.shows_lanes(Pane::Fill)) && FILL_COST <= pipeline.view.fill().0
        }
    })
}

/// Greater is more worth a row: an outage, another fault, or a mere sign of load.
pub(in crate::tui::panel) fn rank(obstacle: Option<Obstacle>) -> u8 {
    use Obstacle::{Disconnected, InFlightLimit, Replicas, Retries};
    match obstacle {
        None | Some(Disconnected | InFlightLimit | Replicas(_, None) | Retries) => 0,
        Some(fault) => 1 + u8::from(fault.is_outage()),
    }
}

/// What holds a producer up at this instant, from the longest form to the shortest.
pub(in crate::tui::panel) fn notes(scene: &Scene<'_>, pipeline: &Pipeline) -> Vec<String> {
    let stall = stall(scene, pipeline);
    let is_closing = stall
        .as_ref()
        .is_some_and(|it| matches!(it.kind, Kind::Closing));
    let first = pipeline
        .bottlenecks
        .first()
        .filter(|it| !is_closing && is_lasting(scene, pipeline, it));
    let cause = first.and_then(|it| cause(scene, pipeline, it));

    let symptom = stall.map(|it| it.text);
    let both = symptom.as_ref().zip(cause.as_ref());
    let whole = both.map(|(symptom, cause)| format!("{symptom}: {cause}"));
    [whole, cause, symptom].into_iter().flatten().collect()
}

/// Whether a bottleneck is marked in a row, or is that of a standing backlog. The full view also
/// has those of the client itself.
fn is_lasting(scene: &Scene<'_>, pipeline: &Pipeline, bottleneck: &Bottleneck) -> bool {
    let mut marked = pipeline.routes.iter().filter(|it| it.obstacle.is_some());
    marked.any(|it| it.leader.is_none_or(|it| bottleneck.brokers.contains(&it)))
        || super::is_standing(scene, pipeline.view.index)
        || (bottleneck.brokers.is_empty() && !scene.shows_lanes(Pane::Fill))
}

fn present_stall(scene: &Scene<'_>, pipeline: &Pipeline) -> Option<Stall> {
    let view = &pipeline.view;
    let now = scene.now();
    let call = if view.queue.is_some() {
        "produce()"
    } else {
        "send()"
    };
    let stall = |kind, amount, text| Some(Stall { kind, amount, text });
    if view.state == ProcessState::Paused && !scene.is_secret() {
        return stall(
            Kind::Paused,
            String::new(),
            "the process is paused".to_owned(),
        );
    }
    if let Some(restart) = scene.session.simulation().restart(view.index) {
        let left = restart
            .kill_at
            .map(|at| number::seconds(at.since(now).as_seconds()));
        let amount = left.map_or_else(String::new, |it| format!("{it} left"));
        return stall(
            Kind::Closing,
            amount,
            restart_text(scene.session.simulation(), view)?,
        );
    }
    if let Some((on, since)) = view
        .longest_wait()
        .filter(|it| LONG_WAIT <= now.since(it.1))
    {
        let text = match on {
            BlockedOn::Memory { .. } | BlockedOn::Room => format!("{call} is blocked"),
            BlockedOn::Metadata { .. } => format!("{call} waits for metadata"),
            BlockedOn::Acks => "waiting for acknowledgements".to_owned(),
            BlockedOn::Flush => "waiting in flush()".to_owned(),
            BlockedOn::Close => "waiting in close()".to_owned(),
            BlockedOn::Reports => "waiting for delivery reports".to_owned(),
            BlockedOn::Transaction(_) => "waiting in a transactional call".to_owned(),
        };
        return stall(Kind::LongWait, number::span(now.since(since)), text);
    }
    let waited = scene.recent(
        Metric::own(view.index, OwnMetric::TrueWaitShare),
        TRUTH_SPAN,
    );
    if let Some(share) = waited.filter(|&it| it >= 0.005) {
        let amount = format!("{:.0}% time", share * 100.0);
        return stall(Kind::ShortWaits, amount, format!("{call} blocks"));
    }
    let errors = error_rate(scene, pipeline);
    let amount = format!("{}/s", number::short(errors));
    stall(Kind::Errors, amount, "sends fail".to_owned()).filter(|_| errors > 0.0)
}

/// Failed and refused records per second.
fn error_rate(scene: &Scene<'_>, pipeline: &Pipeline) -> f64 {
    let loads = &scene.session.insight().sampler().pressure().loads;
    loads
        .get(pipeline.view.index.index())
        .map_or(0.0, |load| load.error_rate)
}

/// The application's rate, state and threads, the most important first.
pub(super) fn application(scene: &Scene<'_>, pipeline: &Pipeline) -> Vec<Vec<Span<'static>>> {
    let theme = scene.theme();
    let view = &pipeline.view;
    let rate = scene.last(Metric::own(view.index, OwnMetric::LoopRate));
    let rate = format!("{}/s", number::short(rate.unwrap_or(0.0)));
    let arrow = theme.dim(format!(" {}", theme.glyphs.arrow));
    let mut parts = vec![vec![theme.plain(format!("{rate:<8}")), arrow]];
    if let Some(Stall { kind, amount, .. }) = stall(scene, pipeline) {
        let texts = [format!("{}{}", theme.glyphs.alert, kind.word()), amount];
        let texts = texts.into_iter().filter(|it| !it.is_empty());
        parts.extend(texts.map(|it| vec![Span::styled(it, theme.styles.tone.warn)]));
    }
    parts.push(vec![theme.dim(count(view.threads.len() as u64, "thread"))]);
    parts
}

/// The pane's note, in at most `height` lines. While sends fail, the latest error replaces the
/// explanation, unless another pane has that error. The expanded pane has both.
pub(super) fn lines(
    scene: &Scene<'_>,
    pipeline: &Pipeline,
    width: u16,
    height: u16,
) -> Vec<Line<'static>> {
    let producer = pipeline.view.index;
    let mut lines = Vec::new();
    if error_rate(scene, pipeline) > 0.0 {
        lines = events::latest_exception(scene, Some(producer), width, height);
    }

    if lines.is_empty() || scene.is_expanded() {
        let room = height.saturating_sub(lines.len() as u16);
        lines.extend(explanation(scene, pipeline, width, room));
    }
    lines
}

/// The symptom, its cause and the application's reaction, in at most `height` lines.
fn explanation(
    scene: &Scene<'_>,
    pipeline: &Pipeline,
    width: u16,
    height: u16,
) -> Vec<Line<'static>> {
    let notes = notes(scene, pipeline);
    let reaction = notes.first().zip(reaction(scene, pipeline));
    let longest = reaction.map(|(note, reaction)| format!("{note}; {reaction}"));
    // The cause, or else the symptom.
    let main = notes.get(1).or(notes.first()).map(String::as_str);
    let shortened = main.and_then(|it| text::clauses_in(it, width.saturating_sub(2)));

    let theme = scene.theme();
    let style = theme.styles.tone.warn;
    let whole = notes.first().map(String::as_str);
    let forms = [longest.as_deref(), whole, main, shortened];
    forms
        .into_iter()
        .flatten()
        .map(|it| text::marked((theme.glyphs.alert, style), it, style, width))
        .find(|lines| lines.len() <= height.into())
        .unwrap_or_default()
}

/// How an application with one load throttles itself, and handles the errors that it has had.
fn reaction(scene: &Scene<'_>, pipeline: &Pipeline) -> Option<String> {
    let totals = pipeline.view.totals;
    let [load] = &scene.config().producers[pipeline.view.index.index()].loads[..] else {
        return None;
    };
    let throttle = load.throttle.map(|it| {
        let share = f64::from(it.factor_ppm) / 1e4;
        let metric = it.metric.name();
        format!("slows to {share}% while {metric} > {}", it.above)
    });
    let refused = (totals.records_refused > 0).then(|| match load.on_refused {
        OnRefused::Drop | OnRefused::Block => "drops refused records".to_owned(),
        OnRefused::Retry => "retries refused records at once".to_owned(),
        OnRefused::Spill => "spills refused records to a local queue".to_owned(),
        OnRefused::Pause(span) => format!("retries refused records after {}", number::span(span)),
    });
    let failed = (totals.records_failed > 0).then(|| match load.on_failed {
        OnFailed::Count | OnFailed::Exit | OnFailed::Skip => "drops failed records".to_owned(),
        OnFailed::Resend => "resends failed records".to_owned(),
        OnFailed::Spill => "spills failed records to a local queue".to_owned(),
    });
    let parts: Vec<_> = [throttle, refused, failed].into_iter().flatten().collect();
    (!parts.is_empty() && load.transaction.is_none() && !scene.is_secret())
        .then(|| format!("the application {}", parts.join(" and ")))
}

/// A short description of an obstacle; `None` if the symptom already explains it.
fn cause(scene: &Scene<'_>, pipeline: &Pipeline, bottleneck: &Bottleneck) -> Option<String> {
    let view = &pipeline.view;
    let brokers = &bottleneck.brokers;
    let cause = match (bottleneck.obstacle, view.queue) {
        (Obstacle::Linger, None) if view.buffer.open_bytes > view.buffer.total_bytes / 2 => {
            let share = view.buffer.open_bytes as f64 / view.buffer.total_bytes as f64;
            format!("open batches hold {:.0}% of the buffer", share * 100.0)
        }
        (Obstacle::Unpolled, Some(queue)) => {
            format!(
                "{} delivery reports wait for poll()",
                number::count(queue.reported)
            )
        }
        (Obstacle::NoMetadata, queue) => {
            format!(
                "{} messages wait for metadata",
                number::count(queue?.unassigned)
            )
        }
        (other, _) => obstacle_text(scene, other, brokers, view.index),
    };
    let Some(route) = route_of(pipeline, bottleneck) else {
        return Some(cause);
    };
    // Without a mark in its row, a queue is worth naming only if it crowds the buffer.
    let holder =
        holder(pipeline, route).filter(|it| route.obstacle.is_some() || FILL_COST <= it.share);
    Some(match holder {
        Some(queue) => format!(
            "{} holds {:.0}% of the {} ({})",
            names::partition(scene.config(), queue.partition),
            queue.share * 100.0,
            view.queue.map_or("buffer", |_| "queue"),
            route.leader.map_or("no leader", |_| &cause),
        ),
        None if route.leader.is_none() && route.queues.len() > 1 => {
            format!("{} partitions have no leader", route.queues.len())
        }
        None => cause,
    })
}

/// A few words on a producer's obstacle at these brokers.
pub(in crate::tui::panel) fn obstacle_text(
    scene: &Scene<'_>,
    obstacle: Obstacle,
    brokers: &[BrokerIndex],
    producer: ProducerIndex,
) -> String {
    let state = |broker| scene.session.simulation().broker(broker).state;
    let (at, is, waits) = match brokers[..] {
        [it] => (
            format!("broker {}", names::broker(scene.config(), it)),
            "is",
            "waits",
        ),
        _ => (format!("{} brokers", brokers.len()), "are", "wait"),
    };
    match obstacle {
        Obstacle::Link(LinkState::Cut, _) => format!("link cut to {at}"),
        Obstacle::Link(LinkState::Refusing, _) => format!("connections to {at} are refused"),
        Obstacle::Link(..) => format!("slow link to {at}"),
        it @ Obstacle::Broker(_) => format!("{at} {is} {}", label(it)),
        Obstacle::Quota => format!("throttled by {at}"),
        Obstacle::MinIsr(_) => format!("too few in-sync replicas on {at}"),
        Obstacle::Stalled(_) => format!("a request on {at} still waits for the old min ISR"),
        // Behind a slow link, each leader can wait for another follower.
        Obstacle::Replicas(_, Some(follower)) if state(follower) != BrokerState::Running => {
            let id = names::broker(scene.config(), follower);
            let state = label(Obstacle::Broker(state(follower)));
            format!("{at} {waits} for replicas on broker {id}, which is {state}")
        }
        Obstacle::Replicas(..) => format!("{at} {waits} for replicas"),
        Obstacle::Disk if brokers.iter().all(|&it| has_slowed_disk(scene, it)) => {
            format!("slow disk on {at}")
        }
        Obstacle::Disk => format!("disk at its write limit on {at}"),
        Obstacle::Disconnected => format!("not connected to {at}"),
        Obstacle::Retries => format!("retrying requests to {at}"),
        Obstacle::InFlightLimit => format!("in-flight limit reached for {at}"),
        other => other.text(brokers, producer, scene.session.simulation()),
    }
}

fn route_of<'a>(pipeline: &'a Pipeline, bottleneck: &Bottleneck) -> Option<&'a Route> {
    pipeline.routes.iter().find(|route| {
        route.leader == bottleneck.brokers.first().copied()
            && route.obstacle.is_none_or(|it| it == bottleneck.obstacle)
            && bottleneck.awaited == Awaited::Produce
    })
}

/// The queue of a route that holds most of the buffer in use.
pub(in crate::tui::panel) fn holder<'a>(
    pipeline: &Pipeline,
    route: &'a Route,
) -> Option<&'a PartitionQueue> {
    let used: f64 = pipeline.routes.iter().map(Route::share).sum();
    route
        .queues
        .iter()
        .find(|it| SHARE_MIN <= it.share && used / 2.0 < it.share)
}

pub(super) fn has_slowed_disk(scene: &Scene<'_>, broker: BrokerIndex) -> bool {
    is_disk_slowed(broker, scene.session.simulation())
}

/// The label of a route's obstacle, of at most nine cells.
pub(in crate::tui::panel) fn route_label(
    scene: &Scene<'_>,
    obstacle: Obstacle,
    leader: Option<BrokerIndex>,
) -> &'static str {
    match (obstacle, leader) {
        (Obstacle::Disk, Some(leader)) if has_slowed_disk(scene, leader) => "slow disk",
        _ => label(obstacle),
    }
}

const fn label(obstacle: Obstacle) -> &'static str {
    match obstacle {
        Obstacle::NoLeader(_) => "no leader",
        Obstacle::Link(LinkState::Cut, _) => "link cut",
        Obstacle::Link(LinkState::Refusing, _) => "refused",
        Obstacle::Link(..) => "slow link",
        Obstacle::Broker(BrokerState::Paused) => "paused",
        Obstacle::Broker(BrokerState::ShuttingDown) => "stopping",
        Obstacle::Broker(BrokerState::Starting) => "starting",
        Obstacle::Broker(BrokerState::Fenced) => "fenced",
        Obstacle::Broker(_) => "down",
        Obstacle::Quota => "throttled",
        Obstacle::MinIsr(_) => "< min ISR",
        Obstacle::Stalled(_) => "stalled",
        Obstacle::Replicas(..) => "slow ISR",
        Obstacle::Disk => "disk busy",
        Obstacle::Withheld => "no reply",
        Obstacle::Disconnected => "no socket",
        Obstacle::Retransmission => "was cut",
        Obstacle::Retries => "retries",
        Obstacle::InFlightLimit => "at limit",
        _ => "slow",
    }
}
