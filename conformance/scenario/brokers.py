"""The real brokers and controller of a scenario, and Kafka's tools against them."""

import signal
import socket
import subprocess
import threading
import time
from contextlib import ExitStack, suppress
from pathlib import Path

from confluent_kafka import KafkaException  # type: ignore[import-not-found]
from confluent_kafka.admin import AdminClient  # type: ignore[import-not-found]
from harness import java, node
from harness.cluster import ClusterFailed
from harness.process import end

from scenario import security, segments, support
from scenario.kdrill import Table
from scenario.links import HOST, background
from scenario.network import Network
from scenario.plan import Plan, login_name
from scenario.timeline import TOOLS

TOOLS_APP = "kdrill.conformance.live.ScenarioTools"
START_SECONDS_MAX = 180
# Less memory and fewer threads. None of these affects a compared value.
SMALL = {
    "num.network.threads": 1,
    "offsets.topic.num.partitions": 1,
    "log.cleaner.dedupe.buffer.size": 8 << 20,
    "log.index.size.max.bytes": 1 << 20,
    "initial.broker.registration.timeout.ms": START_SECONDS_MAX * 1000,
}


class Brokers(ExitStack):
    """Started by `start_all`. Leaving the `with` block kills every process."""

    def __init__(self, plan: Plan, folder: Path) -> None:
        super().__init__()
        self.plan, self.folder = plan, folder
        protocols = {
            it.name: security.listener_protocol(plan, it) for it in plan.producers
        }
        self.network = Network(plan, protocols)
        self.callback(self.network.close)
        self.callback(self.kill_all)
        voters = self.network.voters
        self.nodes = sorted({*plan.brokers, *voters}, key=lambda it: it not in voters)
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        # Brokers that the timeline has not stopped or paused.
        self.responsive = set(plan.brokers)
        # How long each broker that the timeline started took to open its port.
        self.start_seconds: list[tuple[int, float]] = []
        self.tools = self.enter_context(java.Program(TOOLS_APP, options=[java.NO_LOG]))
        self.tools_lock = threading.Lock()

    def start_all(self) -> None:
        for number in self.nodes:
            node.write_properties(self.properties(number), self.settings(number))
        first, *others = self.nodes
        level = self.plan.cluster.get("transaction-version")
        has_level = level and self.plan.release >= "4"
        features = [f"transaction.version={level}"] if has_level else []
        node.format_storage(self.properties(first), features, self.plan.release)
        for number in others:
            node.copy_storage(self.logs(first), self.logs(number), number)
        for number in self.nodes:
            self.start(number)
        deadline = time.monotonic() + START_SECONDS_MAX
        for broker in self.plan.brokers:
            while not self.knows_all_brokers(broker):
                self.check_running(deadline, self.nodes)
                time.sleep(0.2)
        self.start_seconds.clear()

    def check_running(self, deadline: float, nodes: list[int]) -> None:
        for number in nodes:
            if self.processes[number].poll() is not None or time.monotonic() > deadline:
                log = (
                    self.properties(number)
                    .with_suffix(".log")
                    .read_text(errors="replace")
                )
                raise ClusterFailed(f"node {number} did not start:\n{log[-3000:]}")

    def knows_all_brokers(self, broker: int) -> bool:
        if not is_open(self.network.direct.ports[broker]):
            return False
        with suppress(KafkaException):
            return len(self.metadata([broker]).brokers) == len(self.plan.brokers)
        return False

    def properties(self, number: int) -> Path:
        return self.folder / f"node-{number}.properties"

    def logs(self, number: int) -> Path:
        return self.folder / f"node-{number}"

    def settings(self, number: int) -> dict[str, object]:
        plan, network = self.plan, self.network
        is_broker, is_voter = number in plan.brokers, number in network.voters
        listeners = [it for it in network.listeners.values() if number in it.ports]
        own = network.controller_listener_of(number)
        protocols = {it.name: it.protocol for it in [own, *listeners]}
        controllers = [own, *(it for it in listeners if it.is_controller)]
        # Controller listeners can be advertised from 3.9, and only then need to be.
        advertised = [
            it for it in listeners if plan.release >= "3.9" or not it.is_controller
        ]
        settings: dict[str, object] = {**SMALL, **support.local_settings(plan.cluster)}
        for table in plan.tables("broker"):
            if table["id"] == number:
                settings |= support.local_settings(table)
                settings |= {"broker.rack": table["rack"]} if "rack" in table else {}
        settings |= security.node_settings(plan, protocols, self.folder)
        lists = {
            "process.roles": ["broker"] * is_broker + ["controller"] * is_voter,
            "controller.quorum.voters": [
                f"{n}@{HOST}:{it}" for n, it in own.advertised.items()
            ],
            "controller.listener.names": list(
                dict.fromkeys(it.name for it in controllers)
            ),
            "listeners": [f"{it.name}://{HOST}:{it.ports[number]}" for it in listeners],
            "advertised.listeners": [
                f"{it.name}://{HOST}:{it.advertised[number]}" for it in advertised
            ],
            "listener.security.protocol.map": list(map(":".join, protocols.items())),
        }
        settings |= {key: ",".join(items) for key, items in lists.items() if items}
        if is_broker:
            settings["inter.broker.listener.name"] = network.listener_of[
                str(number)
            ].name
        return settings | {"node.id": number, "log.dirs": self.logs(number)}

    def start(self, number: int) -> None:
        """Starts a node once its last process has ended, without waiting for either."""
        previous = self.processes.get(number)
        if previous and previous.poll() is None and number in self.responsive:
            return
        if previous and previous.poll() is None:
            background(self.start_after, number, previous)
            return
        process = node.start(self.properties(number), self.plan.release)
        self.processes[number] = process
        background(self.follow, number, process)

    def start_after(self, number: int, previous: "subprocess.Popen[bytes]") -> None:
        """Stays alive with the new process, which the kernel kills when this thread ends."""
        previous.wait()
        if self.processes.get(number) is previous:
            self.start(number)
            self.processes[number].wait()

    def follow(self, number: int, process: "subprocess.Popen[bytes]") -> None:
        began = time.monotonic()
        port = (self.network.quorum.ports | self.network.direct.ports)[number]
        while process.poll() is None and not is_open(port):
            time.sleep(0.05)
        if process.poll() is None:
            self.start_seconds.append((number, time.monotonic() - began))
            self.responsive |= {number} & set(self.plan.brokers)
            self.network.set_up(number, True)
        process.wait()
        self.network.set_up(number, False)

    def signal(self, broker: int, number: signal.Signals) -> None:
        process = self.processes[broker]
        process.send_signal(number)
        self.responsive.discard(broker)
        if number == signal.SIGCONT and process.poll() is None:
            self.responsive.add(broker)

    def lose_tail(self, broker: int, records: int) -> None:
        """Truncates the logs of a killed broker, as a power loss does."""
        self.processes[broker].wait()
        for replica in self.logs(broker).glob("*-*[0-9]"):
            if not replica.name.startswith("__cluster_metadata"):
                segments.lose_tail(replica, records)

    def kill_all(self) -> None:
        processes, self.processes = self.processes, {}
        for process in processes.values():
            process.kill()
        for process in processes.values():
            end(process)

    def addresses(self, brokers: list[int] | None = None) -> str:
        brokers = brokers or sorted(self.responsive) or self.plan.brokers
        return ",".join(f"{HOST}:{self.network.direct.ports[it]}" for it in brokers)

    def metadata(
        self, brokers: list[int] | None = None
    ) -> "AdminClient.ClusterMetadata":
        admin = AdminClient(
            {"bootstrap.servers": self.addresses(brokers), "log_level": 0}
        )
        return admin.list_topics(timeout=3)

    def tool(self, words: list[str]) -> str | None:
        """Runs a tool. Returns what it printed if it failed."""
        reply = self.run_tool(words)
        return None if reply["exit"] == 0 else str(reply["output"]).strip()

    def run_tool(self, words: list[str]) -> Table:
        """A tool's `exit` code and `output`."""
        tool, *arguments = (self.argument(word) for word in words)
        arguments = ["--bootstrap-server", self.addresses(), *arguments]
        with self.tools_lock:
            return dict(self.tools.ask({"tool": TOOLS[tool], "arguments": arguments}))

    def argument(self, word: str) -> str:
        """kdrill takes JSON where the tools want a file."""
        if word.lstrip().startswith("{"):
            path = self.folder / f"argument-{time.monotonic_ns()}.json"
            path.write_text(word)
            return str(path)
        return f"User:{login_name(word)}" if word.startswith("User:") else word

    def final_logs(self) -> dict[str, list[Table]]:
        """For each topic, the replica of each partition that has the latest leader's log."""
        logs: dict[str, list[Table]] = {}
        for name in sorted({it.name for it in self.folder.glob("node-*/*-*[0-9]")}):
            topic = name.rpartition("-")[0]
            if topic.startswith(("__", "kdrill-")):
                continue
            replicas = [
                self.tools.ask({"segments": sorted(map(str, replica.glob("*.log")))})
                for replica in self.folder.glob(f"node-*/{name}")
            ]
            latest = max(replicas, key=lambda it: (it["epoch"], it["end"]))
            logs.setdefault(topic, []).append(latest)
        return logs


def is_open(port: int) -> bool:
    with socket.socket() as probe:
        probe.settimeout(1)
        return probe.connect_ex((HOST, port)) == 0
