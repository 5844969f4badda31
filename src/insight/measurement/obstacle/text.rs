//! The text that describes a producer's obstacle, such as "the link to broker 2 is cut".

use super::{Awaited, Bottleneck, Obstacle};
use crate::compact::Sort;
use crate::insight::measurement::condition;
use crate::insight::observation::events::message::{count, state_words};
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::config::Polling;
use crate::sim::fact::LinkState;
use crate::sim::ids::{BrokerIndex, ProducerIndex};

/// More brokers than this are counted instead of listed.
const LISTED_MAX: usize = 5;

impl Bottleneck {
    /// Describes the obstacle, after the kind of request that it delays unless that is Produce.
    pub(crate) fn text(&self, producer: ProducerIndex, simulation: &Simulation) -> String {
        let text = self.obstacle.text(&self.brokers, producer, simulation);
        match self.awaited {
            Awaited::Metadata if self.obstacle != Obstacle::NoMetadata => {
                format!("it waits for metadata; {text}")
            }
            Awaited::Transaction => format!("it waits for its transaction coordinator; {text}"),
            Awaited::Metadata | Awaited::Produce => text,
        }
    }
}

/// What follows "does not poll" for an application that does poll at times.
pub(crate) fn poll_qualifier(producer: ProducerIndex, simulation: &Simulation) -> &'static str {
    let settings = simulation.config().producers.get(producer.index());
    let mut loads = settings.into_iter().flat_map(|it| &it.loads);
    if loads.all(|it| it.polling == Polling::Never) {
        ""
    } else {
        " often enough"
    }
}

impl Obstacle {
    pub(crate) fn text(
        self,
        brokers: &[BrokerIndex],
        producer: ProducerIndex,
        simulation: &Simulation,
    ) -> String {
        let config = simulation.config();
        let client = simulation.client_settings(producer);
        let mut ids: Vec<_> = brokers
            .iter()
            .map(|it| config.brokers[it.index()].id)
            .collect();
        ids.stable_sort();
        let (at, s, is, verb_s) = match ids.len() {
            1 => (format!("broker {}", ids[0]), "", "is", "s"),
            ..=LISTED_MAX => (format!("brokers {}", names::numbers(&ids)), "s", "are", ""),
            more => (format!("{more} brokers"), "s", "are", ""),
        };
        let observed =
            |it: Option<condition::Observed>| it.map(|it| it.message.text).unwrap_or_default();
        match self {
            Self::Client => observed(condition::holding_up(producer, simulation)),
            Self::Unpolled => format!(
                "its queue holds mostly delivery reports: the application is not calling poll(){}",
                poll_qualifier(producer, simulation)
            ),
            Self::Linger => format!("its batches wait for {}", names::linger_setting(client)),
            Self::NoMetadata => "it waits for metadata".to_owned(),
            Self::NoTopic(it) => format!("topic `{}` does not exist", names::topic(config, it)),
            Self::NoLeader(it) => format!("{} has no leader", names::partition(config, it)),
            Self::Broker(state) => format!("{at} {}", state_words(state).replacen("is", is, 1)),
            Self::Link(LinkState::Cut, _) => format!("the link{s} to {at} {is} cut"),
            Self::Link(LinkState::Refusing, _) => format!("connections to {at} are refused"),
            Self::Link(..) => format!("the link{s} to {at} {is} slow"),
            Self::MinIsr(it) => format!("{} is under min ISR", names::partition(config, it)),
            Self::Stalled(it) => format!(
                "a request from before min.insync.replicas was lowered still waits on {}",
                names::partition(config, it)
            ),
            Self::Withheld => format!("a request to {at} gets no response"),
            Self::Quota => {
                format!("{at} throttle{verb_s} the client for its producer_byte_rate quota")
            }
            Self::Replicas(..) => format!("{at} wait{verb_s} for followers (acks=all)"),
            Self::Handlers => format!("{at} {is} slow to handle requests"),
            Self::Disk => format!("the disk{s} of {at} {is} the bottleneck"),
            Self::Overloaded => observed(
                brokers
                    .first()
                    .and_then(|&it| condition::overloading(it, simulation)),
            ),
            Self::Disconnected => format!("it is not connected to {at}"),
            Self::Retransmission => {
                format!("TCP has yet to resend what the cut link{s} to {at} dropped")
            }
            Self::Retries => format!("it keeps retrying requests to {at}"),
            Self::InFlightLimit => format!(
                "it is at the in-flight limit for {at} ({} without a response)",
                count(client.max_in_flight().into(), "request")
            ),
        }
    }
}
