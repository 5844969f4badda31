"""Static group members: restarts, session expiry, fencing and the group tool's output."""

import re
import time
from collections.abc import Callable
from typing import Any

from harness import java
from harness.cluster import SCRUBBED, TOOLS
from harness.driver import Lab
from harness.golden import timed
from harness.release_cluster import ReleaseCluster, release_cluster

NAME = "static-members"
TIME_LIMIT_SECONDS = 900
TOPIC = "orders"
PARTITIONS = 6
CONFIG = {"session.timeout.ms": 10_000, "heartbeat.interval.ms": 500}
SHORT_POLL_INTERVAL = {"max.poll.interval.ms": 3_000}
COOPERATIVE = {
    "partition.assignment.strategy": "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"
}
# In the order in which they join: the first leads, and its id does not sort first.
MEMBERS = ["pod-c", "pod-a", "pod-b"]
DOWN_SECONDS = 3
RUNS = 3

State = dict[str, dict[str, Any]]


class Group:
    """One consumer group with three members."""

    def __init__(
        self,
        cluster: ReleaseCluster,
        program: java.Program,
        name: str,
        config: dict[str, Any] | None = None,
    ) -> None:
        self.cluster, self.program, self.name = cluster, program, name
        self.config = {**CONFIG, **(config or {})}
        for member in program.ask({"do": "state"}):
            self.do("close", member)
        for member in MEMBERS:
            self.start(member)
            self.formed = self.settled()

    def start(self, member: str, instance: str | None = None) -> None:
        config = {
            "bootstrap.servers": self.cluster.direct_bootstrap,
            "group.id": self.name,
            "client.id": f"client-{member}",
            "group.instance.id": instance or member,
            **self.config,
        }
        self.do("start", member, config=config, topic=TOPIC)

    def do(self, verb: str, member: str = "", **more: object) -> State:
        return dict(self.program.ask({"do": verb, "member": member, **more}))

    def wait(self, holds: Callable[[State], bool]) -> State:
        while not holds(state := self.do("state")):
            time.sleep(0.02)
        return state

    def settled(self) -> State:
        """Waits until the members share a generation and all partitions."""

        def is_settled(state: State) -> bool:
            live = [member for member in state.values() if "error" not in member]
            owned = sorted(p for member in live for p in member["partitions"])
            return (
                len({member["generation"] for member in live}) == 1
                and all(member["partitions"] for member in live)
                and owned == list(range(PARTITIONS))
            )

        self.wait(is_settled)
        time.sleep(1)
        return self.wait(is_settled)

    def next_generation(self, member: str, after: int) -> State:
        """Waits until `member` has partitions in a later generation."""
        return self.wait(
            lambda state: (
                state[member]["generation"] > after and state[member]["partitions"]
            )
        )

    def describe(self, *arguments: str) -> str:
        address = self.cluster.direct_bootstrap
        common = ["--bootstrap-server", address, "--describe", "--group", self.name]
        text = self.cluster.run(TOOLS["kafka-consumer-groups.sh"], *common, *arguments)
        return re.sub(*SCRUBBED[0], text.replace(address, "127.0.0.1:19091"))


def run(lab: Lab) -> None:
    cases: dict[str, object] = {}
    members_app = java.Program(
        "kdrill.conformance.live.MembersApp", options=[java.NO_LOG]
    )
    with members_app as program, release_cluster() as cluster:
        cluster.create_topic(TOPIC, [[1]] * PARTITIONS)

        def group(name: str, config: dict[str, Any] | None = None) -> Group:
            return Group(cluster, program, name, config)

        cases["restart/static"] = restart(group("static"))
        cases["restart/cooperative"] = restart(group("cooperative", COOPERATIVE))
        cases["restart/dynamic"] = restart(
            group("dynamic", {"group.instance.id": None})
        )
        cases["duplicate"] = duplicate(group("duplicate"))
        cases["tool"] = tool(group("readers", {"session.timeout.ms": 120_000}))
        cases["expiry"] = repeat(lambda n: expiry(group(f"expiry-{n}"), "close"))
        cases["poll-interval"] = repeat(
            lambda n: expiry(group(f"stall-{n}", SHORT_POLL_INTERVAL), "stall")
        )
        cases["join-while-absent"] = repeat(
            lambda n: join_while_absent(group(f"absent-{n}"))
        )
        cases["rebalance-timeout"] = repeat(
            lambda n: join_while_absent(group(f"timeout-{n}", SHORT_POLL_INTERVAL))
        )
    inputs = {
        "partitions": PARTITIONS,
        "config": CONFIG,
        "short_poll_interval": SHORT_POLL_INTERVAL,
        "members": MEMBERS,
        "down_seconds": DOWN_SECONDS,
    }
    lab.golden(inputs, cases)


def restart(group: Group) -> dict[str, object]:
    """Restarts each member in turn, the leader first."""
    after = []
    for member in MEMBERS:
        group.do("close", member)
        time.sleep(DOWN_SECONDS)
        group.start(member)
        after.append(group.settled())
    return {"before": group.formed, "after_each": after}


def duplicate(group: Group) -> dict[str, object]:
    """A second process uses the instance id of a running member."""
    group.start("twin", instance="pod-a")
    group.wait(lambda state: any("error" in member for member in state.values()))
    return {"before": group.formed, "after": group.settled()}


def tool(group: Group) -> dict[str, object]:
    """The tool's output while one member is closed."""
    group.do("close", "pod-b")
    flags = ["--offsets", "--members", "--members --verbose", "--state"]
    return {flag: group.describe(*flag.split()) for flag in flags}


def expiry(group: Group, verb: str) -> tuple[float, dict[str, object]]:
    """A member closes or stops polling, and never returns."""
    started = time.monotonic()
    group.do(verb, "pod-b")
    group.next_generation("pod-a", group.formed["pod-a"]["generation"])
    seconds = time.monotonic() - started
    if verb == "stall":
        group.do("close", "pod-b")
    return seconds, {"before": group.formed, "after": group.settled()}


def join_while_absent(group: Group) -> tuple[float, dict[str, object]]:
    """A new member starts a rebalance while a static member is closed."""
    started = time.monotonic()
    group.do("close", "pod-b")
    group.start("pod-d")
    group.next_generation("pod-d", 0)
    seconds = time.monotonic() - started
    time.sleep(1)
    first = group.do("state")
    return seconds, {"before": group.formed, "first": first, "after": group.settled()}


def repeat(case: Callable[[int], tuple[float, dict[str, object]]]) -> dict[str, object]:
    runs = [case(number) for number in range(RUNS)]
    until = timed([round(seconds * 1000) for seconds, _ in runs])
    return {**runs[0][1], "until_next_generation_ms": until}
