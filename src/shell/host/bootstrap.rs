//! Whether a Kafka tool reaches one of its bootstrap addresses.

use super::is_broker_service;
use crate::command::tools::properties::broker_ip;
use crate::command::{Kind, Problem};
use crate::shell::machine::{Machine, Stop, problem};
use crate::sim::config::Peer;
use crate::sim::fact::LinkState;
use crate::sim::fact::log_event::Process;
use crate::sim::ids::BrokerIndex;
use crate::sim::time::SimSpan;
use crate::text::pattern::is_in;

/// The time between two looks at the addresses while a tool keeps trying.
const RETRY_SECONDS: u64 = 5;

/// The seconds for which a tool tries, and its error after them.
fn patience(tool: &str) -> (u64, &'static str) {
    const TIMEOUT: &str =
        "org.apache.kafka.common.errors.TimeoutException: Timed out waiting for a node assignment.";
    match tool.trim_end_matches(".sh") {
        "kafka-broker-api-versions" => (1, "java.lang.RuntimeException: Request METADATA failed"),
        "kcat" | "kafkacat" => (
            5,
            "% ERROR: Failed to acquire metadata: Local: Broker transport failure",
        ),
        "kafka-configs" => (30, TIMEOUT),
        _ => (60, TIMEOUT),
    }
}

impl Machine<'_> {
    /// Waits as the tool would while all `addresses` name unreachable brokers, and then returns its
    /// error.
    pub(in crate::shell) fn bootstrap(
        &mut self,
        tool: &str,
        addresses: &str,
    ) -> Result<Option<Problem>, Stop> {
        let brokers = addresses.split(',').map(|it| self.broker_at(it));
        let Some(brokers) = brokers.collect::<Option<Vec<_>>>() else {
            return Ok(None);
        };
        let (mut left, error) = patience(tool);
        loop {
            self.backend.settle();
            if brokers.iter().any(|&it| self.reaches(it)) {
                return Ok(None);
            } else if left == 0 || self.check_may_wait().is_err() {
                break;
            }
            let seconds = left.min(RETRY_SECONDS);
            self.wait(SimSpan::from_seconds(seconds))?;
            left -= seconds;
        }
        let text = format!("{error}\nno broker responds at {addresses}; list several brokers");
        Ok(Some(problem(&text).of_kind(Kind::Rejected)))
    }

    /// The one broker that an address names, if it does.
    fn broker_at(&self, address: &str) -> Option<BrokerIndex> {
        let address = address.trim().rsplit("://").next()?;
        let name = address.split(':').next()?;
        let mut brokers = self.backend.simulation().config().broker_indices();
        if let Some(broker) = brokers.find(|&it| broker_ip(it) == name) {
            return Some(broker);
        }
        let is_local = is_in(name, "localhost 127.0.0.1");
        let host = if is_local {
            self.state.host.as_deref()?
        } else {
            name
        };
        match self.find(host).ok()?[..] {
            [Process::Broker(broker)] if !is_broker_service(host) => Some(broker),
            _ => None,
        }
    }

    /// Whether an address is that of a broker whose host the network does not reach. A link that
    /// refuses connections concerns only Kafka's port.
    pub(in crate::shell) fn is_cut_off(&self, address: &str) -> bool {
        let broker = self.broker_at(address);
        broker.is_some_and(|it| !self.has_link(it, &[LinkState::Cut]))
    }

    fn reaches(&self, broker: BrokerIndex) -> bool {
        self.backend.simulation().is_serving(broker)
            && self.has_link(broker, &[LinkState::Cut, LinkState::Refusing])
    }

    /// Whether the link to a broker is not `broken`. From an unknown host, any link will do.
    fn has_link(&self, broker: BrokerIndex, broken: &[LinkState]) -> bool {
        let simulation = self.backend.simulation();
        let config = simulation.config();
        let here = self.state.host.as_ref().and_then(|it| self.find(it).ok());
        let peers = if let Some(&[process, ..]) = here.as_deref() {
            vec![crate::logs::peer(config, process)]
        } else {
            let producers = config.producer_indices().take(1).map(Peer::Producer);
            producers.chain([Peer::Controller]).collect()
        };
        let is_open = |&peer: &Peer| {
            let state = simulation.link_state(peer, Peer::Broker(broker));
            peer == Peer::Broker(broker) || !broken.contains(&state)
        };
        peers.iter().any(is_open)
    }
}
