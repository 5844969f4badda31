//! Derives a simulated broker's `server.properties`, listeners and IP address, so that all CLI
//! tools and shell commands show the same values.

use super::common::broker_id;
use super::dump_log::LOG_DIR;
use crate::compact::SortedMap;
use crate::kafka::config::shown;
use crate::kafka::listeners::SecurityProtocol;
use crate::sim::Simulation;
use crate::sim::config::host::ClientIndex;
use crate::sim::ids::BrokerIndex;

/// The address at which brokers see every client.
pub(crate) const CLIENT_IP: &str = "10.0.1.1";
/// The port that logs show.
pub(crate) const CLIENT_PORT: u16 = 9092;
const REPLICATION_PORT: u16 = 9091;
/// Listeners for further protocols follow the controller's port.
pub(super) const CONTROLLER_PORT: u16 = 9093;
const PROTOCOL_MAP: &str = "listener.security.protocol.map";
const INTER_BROKER: &str = "inter.broker.listener.name";
const ADVERTISED: &str = "advertised.listeners";

type Properties = SortedMap<String, String>;

pub(crate) fn broker_ip(broker: BrokerIndex) -> String {
    format!("10.0.0.{}", broker.index() + 1)
}

/// A broker's static configuration, with secrets masked.
pub(crate) fn of(simulation: &Simulation, broker: BrokerIndex) -> Properties {
    let own = &simulation.config().brokers[broker.index()];
    let given = own.given.iter();
    let mut all: Properties = given
        .map(|(key, value)| (key.clone(), shown(key, value).to_owned()))
        .collect();
    if !all.contains_key("listeners") && !all.contains_key(ADVERTISED) {
        add_listeners(&mut all, simulation);
    }
    let advertised = advertised(&all, simulation, broker);
    let mut set = |key: &str, value| all.insert(key.to_owned(), value);
    set(ADVERTISED, advertised);
    set("node.id", own.id.to_string());
    set("log.dirs", format!("{LOG_DIR}{}", own.id));
    if let Some(rack) = &own.rack {
        set("broker.rack", rack.clone());
    }
    all
}

/// One listener for each protocol that clients start with, and one for replication.
fn add_listeners(all: &mut Properties, simulation: &Simulation) {
    let config = simulation.config();
    let mut protocols = Vec::new();
    let is_tool = |it: &_| matches!(*it, ClientIndex::Producer(it) if config.is_tool(it));
    let producers = config.producer_indices().map(ClientIndex::Producer);
    for client in producers.chain(ClientIndex::all(config)) {
        let protocol = SecurityProtocol::of(simulation.config().transport(client));
        if !is_tool(&client) && !protocols.contains(&protocol) {
            protocols.push(protocol);
        }
    }
    if protocols.is_empty() {
        protocols.push(SecurityProtocol::Plaintext);
    }
    let ports = [CLIENT_PORT].into_iter().chain(CONTROLLER_PORT + 1..);
    let mut listeners = Vec::new();
    let mut map = Vec::new();
    for (protocol, port) in protocols.iter().zip(ports) {
        listeners.push(format!("{protocol}://:{port}"));
        map.push(format!("{protocol}:{protocol}"));
    }
    listeners.push(format!("REPLICATION://:{REPLICATION_PORT}"));
    map.push(format!("REPLICATION:{}", protocols[0]));
    all.insert("listeners".to_owned(), listeners.join(","));
    all.insert(PROTOCOL_MAP.to_owned(), map.join(","));
    all.insert(INTER_BROKER.to_owned(), "REPLICATION".to_owned());
}

/// The name, host and port of each listener in a list.
fn entries(list: Option<&String>) -> impl Iterator<Item = (&str, &str, &str)> {
    let items = list.into_iter().flat_map(|it| it.split(','));
    items.filter_map(|item| {
        let (name, address) = item.trim().split_once("://")?;
        let (host, port) = address.rsplit_once(':')?;
        Some((name, host, port))
    })
}

fn advertised(all: &Properties, simulation: &Simulation, broker: BrokerIndex) -> String {
    let own = format!("broker-{}", broker_id(simulation, broker));
    let listeners: Vec<_> = entries(all.get(ADVERTISED).or(all.get("listeners"))).collect();
    let addresses = listeners.iter().map(|&(name, host, port)| {
        let is_internal = listeners.len() > 1 && all.get(INTER_BROKER).is_some_and(|it| it == name);
        let host = match host {
            _ if simulation.advertises_wrong_address(broker) && !is_internal => "localhost",
            "" | "0.0.0.0" => &own,
            host => host,
        };
        format!("{name}://{host}:{port}")
    });
    addresses.collect::<Vec<_>>().join(",")
}

/// Each port that a broker listens on, and whether it uses TLS. Logs show [`CLIENT_PORT`] for
/// every client, so that port stands for the first listener unless another one has it.
pub(crate) fn ports(simulation: &Simulation, broker: BrokerIndex) -> Vec<(u16, bool)> {
    let all = of(simulation, broker);
    let port = |(name, _, port): (&str, &str, &str)| {
        let pairs = all
            .get(PROTOCOL_MAP)
            .into_iter()
            .flat_map(|it| it.split(','));
        let mut pairs = pairs.filter_map(|it| it.trim().split_once(':'));
        let protocol = pairs.find(|it| it.0 == name).map_or(name, |it| it.1);
        Some((port.parse().ok()?, protocol.ends_with("SSL")))
    };
    let mut ports: Vec<_> = entries(all.get(ADVERTISED)).filter_map(port).collect();
    if ports.iter().all(|it| it.0 != CLIENT_PORT) {
        ports.push((CLIENT_PORT, ports.first().is_some_and(|it| it.1)));
    }
    ports
}
