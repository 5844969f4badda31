"""Gives each host its own way to each node, so that a fault affects one link only.

A host is a producer, a broker or the controller. One with a slow or faulty link gets a listener
of its own on every broker, which advertises a proxy where the link needs one.
"""

from dataclasses import dataclass

from harness.cluster import free_ports

from scenario import plan as plans
from scenario import units
from scenario.links import HOST, Link
from scenario.plan import Plan, Producer

CONTROLLER = "controller"
DIRECT = "DIRECT"


@dataclass(frozen=True)
class Listener:
    name: str
    protocol: str
    # By broker id.
    ports: dict[int, int]
    advertised: dict[int, int]

    @property
    def bootstrap(self) -> str:
        return ",".join(f"{HOST}:{port}" for port in self.advertised.values())


class Network:
    def __init__(self, plan: Plan, protocols: dict[str, str]) -> None:
        """`protocols` has the security protocol of the listener that each producer reaches."""
        self.plan = plan
        hosts = len(plan.producers) + len(plan.brokers) + 2
        self.spare_ports = free_ports(2 * hosts * (len(plan.brokers) + 1))
        self.links: dict[tuple[str, str], Link] = {}
        self.listeners: dict[str, Listener] = {}
        self.direct = self.add_listener(DIRECT, "PLAINTEXT")
        self.listener_of = {
            host: self.listener_for(host, protocols.get(host, "PLAINTEXT"))
            for host in [*protocols, *map(str, plan.brokers)]
        }

    def names(self, host: str) -> set[str]:
        """The link endpoints that include a host."""
        names = {"*", host}
        names |= {it.table["name"] for it in self.plan.producers if it.name == host}
        racks = [it for it in self.plan.tables("broker") if str(it["id"]) == host]
        return names | {f"rack:{it['rack']}" for it in racks if "rack" in it}

    def joins(self, ends: list[str], source: str, target: str) -> bool:
        (a, b), sources, targets = ends, self.names(source), self.names(target)
        return (a in sources and b in targets) or (b in sources and a in targets)

    def add_listener(self, name: str, protocol: str) -> Listener:
        ports = {broker: self.spare_ports.pop() for broker in self.plan.brokers}
        self.listeners[name] = Listener(name, protocol, ports, dict(ports))
        return self.listeners[name]

    def listener_for(self, host: str, protocol: str) -> Listener:
        if not any(self.shape(host, str(broker)) for broker in self.plan.brokers):
            name = DIRECT if protocol == "PLAINTEXT" else protocol.replace("_", "")
            return self.listeners.get(name) or self.add_listener(name, protocol)
        listener = self.add_listener(f"HOST{len(self.listeners)}", protocol)
        for broker, port in listener.ports.items():
            listener.advertised[broker] = self.route(host, str(broker), port)
        return listener

    def route(self, source: str, target: str, port: int) -> int:
        """The port through which `source` reaches `port` of `target`."""
        shape = self.shape(source, target)
        if shape is None:
            return port
        self.links[source, target] = Link(self.spare_ports.pop(), port, *shape)
        return self.links[source, target].port

    def shape(self, source: str, target: str) -> tuple[float, float | None] | None:
        """One-way delay and bandwidth of a link, or None if loopback will do."""
        table = dict(self.plan.cluster.get("link", {}))
        for link in self.plan.tables("link"):
            if self.joins([str(end) for end in link["between"]], source, target):
                table |= link
        rtt = units.seconds(table.get("rtt", "0s"))
        rate = units.amount(table.get("bandwidth", plans.LOOPBACK_BYTES_PER_SECOND))
        delay = rtt / 2 if rtt > plans.LOOPBACK_RTT_SECONDS else 0
        limit = rate if rate < plans.LOOPBACK_BYTES_PER_SECOND else None
        faults = [it.words for it in self.plan.commands if it.words[0] == "link"]
        is_faulty = any(self.joins(words[2:4], source, target) for words in faults)
        return (delay, limit) if source != target and (delay or limit or is_faulty) else None

    def apply(self, verb: str, ends: list[str], argument: str | None) -> None:
        """Carries out a `link` command. As in kdrill, `reset` affects clients only."""
        read = {"delay": units.seconds, "limit": units.amount}.get(verb)
        value = read(argument) if read and argument and argument != "none" else None
        clients = {producer.name for producer in self.plan.producers}
        for (source, target), link in self.links.items():
            if self.joins(ends, source, target) and (verb != "reset" or source in clients):
                link.apply(verb, value)

    def set_up(self, node: str, is_up: bool) -> None:
        """Opens or closes the proxies in front of a node, to follow its own ports."""
        for (_, target), link in self.links.items():
            if target == node:
                link.set_target_up(is_up)

    def bootstrap(self, producer: Producer) -> str:
        return self.listener_of[producer.name].bootstrap

    def close(self) -> None:
        for link in self.links.values():
            link.close()
