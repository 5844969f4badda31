//! Names what holds a producer's records up.

use super::{Subject, Verdict, WarningKind};
use crate::insight::events::message::{count, state_words};
use crate::insight::names;
use crate::insight::pipeline::{Obstacle, Pipeline};
use crate::sim::Simulation;
use crate::sim::config::Config;
use crate::sim::fact::LinkState;
use crate::sim::ids::{BrokerIndex, ProducerIndex};

/// The share of a buffer or queue from which records that linger in it are the bottleneck.
const LINGER_FILL: f64 = 0.5;

/// A finding about the producer, the obstacle behind which most of its records wait, or lingering.
pub(super) fn of(producer: ProducerIndex, simulation: &Simulation) -> Option<String> {
    let subject = Subject::Producer(producer);
    let finding = WarningKind::findings(subject, simulation)
        .find(|it| !matches!(it, WarningKind::ClientChurn | WarningKind::LateRequests));
    if let Some(finding) = finding {
        return Some(finding.observe(subject, simulation)?.text);
    }
    let pipeline = Pipeline::without_rates(producer, simulation);
    let Some(route) = pipeline.bottleneck() else {
        let client = simulation.client_settings(producer);
        let lingers =
            pipeline.view.oldest_age()? <= client.linger() && LINGER_FILL <= pipeline.view.fill().0;
        return lingers.then(|| format!("its batches wait for {}", names::linger_setting(client)));
    };
    let (obstacle, config) = (route.obstacle?, simulation.config());
    let Some(leader) = route.leader else {
        let partition = names::partition(config, route.queues[0].partition);
        return Some(format!("{partition} has no leader"));
    };
    let mut text = describe(obstacle, leader, config);
    if obstacle == Obstacle::InFlightLimit {
        text = format!(
            "{text} ({} without a response)",
            count(route.in_flight.into(), "request")
        );
    }
    Some(text)
}

/// Raises `text`, followed by the bottleneck if one is known.
pub(super) fn raise(text: String, producer: ProducerIndex, simulation: &Simulation) -> Verdict {
    Verdict::Raised(match of(producer, simulation) {
        Some(bottleneck) => format!("{text}; {bottleneck}"),
        None => text,
    })
}

pub(super) fn describe(obstacle: Obstacle, broker: BrokerIndex, config: &Config) -> String {
    let broker = format!("broker {}", names::broker(config, broker));
    match obstacle {
        Obstacle::NoLeader => format!("{broker} is not the leader"),
        Obstacle::Link(LinkState::Cut) => format!("the link to {broker} is cut"),
        Obstacle::Link(LinkState::Refusing) => format!("connections to {broker} are refused"),
        Obstacle::Link(_) => format!("the link to {broker} is slow"),
        Obstacle::Broker(state) => format!("{broker} {}", state_words(state)),
        Obstacle::Quota => format!("{broker} throttles it for its producer_byte_rate quota"),
        Obstacle::MinIsr => format!("a partition on {broker} is under min ISR"),
        Obstacle::Replicas => format!("{broker} waits for its followers (acks=all)"),
        Obstacle::Disk => format!("the disk of {broker} is the bottleneck"),
        Obstacle::Handlers => format!("{broker} is slow to handle requests"),
        Obstacle::Disconnected => format!("it is not connected to {broker}"),
        Obstacle::Retries => format!("it keeps retrying requests to {broker}"),
        Obstacle::InFlightLimit => format!("it is at the in-flight limit for {broker}"),
    }
}
