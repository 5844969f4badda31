"""Gives each host its own way to each node, so that a fault affects one link only.

A host is a producer, a broker or the controller. One with a slow or faulty link gets a listener
of its own on every broker, which advertises a proxy where the link needs one.
"""

import math
from dataclasses import dataclass

from harness.cluster import free_ports

from scenario import plan as plans
from scenario import units
from scenario.links import HOST, Link
from scenario.plan import Plan, Producer
from scenario.timeline import CONTROLLER


@dataclass(frozen=True)
class Listener:
    name: str
    protocol: str
    # By node id.
    ports: dict[int, int]
    advertised: dict[int, int]
    is_controller: bool

    @property
    def bootstrap(self) -> str:
        return ",".join(f"{HOST}:{port}" for port in self.advertised.values())


class Network:
    def __init__(self, plan: Plan, protocols: dict[str, str]) -> None:
        """`protocols` has the security protocol of the listener that each producer reaches."""
        self.plan = plan
        self.voters: list[int] = plan.cluster.get("controllers") or [
            max(plan.brokers) + 1
        ]
        hosts = len(plan.producers) + 2 * len(plan.brokers) + 2
        self.spare_ports = free_ports(2 * hosts * len(plan.brokers))
        self.links: dict[tuple[str, str, str], Link] = {}
        self.listeners: dict[str, Listener] = {}
        self.direct = self.listener_for(None, "PLAINTEXT")
        self.quorum = self.listener_for(None, "PLAINTEXT", is_controller=True)
        self.listener_of = {
            host: self.listener_for(host, protocols.get(host, "PLAINTEXT"))
            for host in [*protocols, *map(str, plan.brokers)]
        }
        # Voters share one listener, so faults between them are not played.
        self.observers = {
            broker: self.listener_for(str(broker), "PLAINTEXT", is_controller=True)
            for broker in plan.brokers
            if broker not in self.voters
        }

    def controller_listener_of(self, node: int) -> Listener:
        return self.observers.get(node, self.quorum)

    def host(self, node: int) -> str:
        return str(node) if node in self.plan.brokers else CONTROLLER

    def names(self, host: str) -> set[str]:
        """The endpoints of a `[[link]]` that include a host. A clone has its original's."""
        tables = {it.table["name"] for it in self.plan.producers if it.name == host}
        return {"*", host, host.partition("-clone")[0], *tables}

    def joins(self, ends: list[str], source: str, target: str) -> bool:
        (a, b), sources, targets = ends, self.names(source), self.names(target)
        return (a in sources and b in targets) or (b in sources and a in targets)

    def listener_for(
        self, source: str | None, protocol: str, is_controller: bool = False
    ) -> Listener:
        """The listener through which a host, or the player itself, reaches the nodes."""
        nodes = self.voters if is_controller else self.plan.brokers
        shapes = {it: source and self.shape(source, self.host(it)) for it in nodes}
        name = "QUORUM" if is_controller else protocol.replace("_", "") + "CLIENTS"
        name += str(len(self.listeners)) if any(shapes.values()) else ""
        if name not in self.listeners:
            ports = {node: self.spare_ports.pop() for node in nodes}
            listener = Listener(name, protocol, ports, dict(ports), is_controller)
            self.listeners[name] = listener
            for node, shape in shapes.items():
                if source and shape:
                    link = Link(self.spare_ports.pop(), ports[node], *shape)
                    self.links[source, self.host(node), name] = link
                    listener.advertised[node] = link.port
        return self.listeners[name]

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
        is_faulty = any(affects(words[2:4], source, target) for words in faults)
        return (
            (delay, limit)
            if source != target and (delay or limit or is_faulty)
            else None
        )

    def apply(self, verb: str, ends: list[str], argument: str | None) -> None:
        """Carries out a `link` command. As in kdrill, `reset` affects clients only."""
        read = {"delay": units.seconds, "limit": units.amount}.get(verb)
        value = None
        if read and argument:
            value = math.inf if argument == "none" else read(argument)
        clients = {producer.name for producer in self.plan.producers}
        for (source, target, _), link in self.links.items():
            if affects(ends, source, target) and (verb != "reset" or source in clients):
                link.apply(verb, value)

    def set_up(self, node: int, is_up: bool) -> None:
        """Opens or closes the proxies in front of a node, to follow its own ports."""
        for (_, target, _), link in self.links.items():
            if target == self.host(node):
                link.set_target_up(is_up)

    def bootstrap(self, producer: Producer) -> str:
        return self.listener_of[producer.name].bootstrap

    def close(self) -> None:
        for link in self.links.values():
            link.close()


def affects(ends: list[str], source: str, target: str) -> bool:
    """Whether the ends of a `link` command include the link between two hosts."""
    a, b = (end.split(",") for end in ends)
    return (source in a and target in b) or (source in b and target in a)
