"""Plays a scenario once: sets the cluster up, runs the applications and applies the timeline."""

import json
import os
import signal
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from pathlib import Path

from harness import node
from harness.cluster import ClusterFailed
from harness.process import LineProgram

from scenario import kdrill, security, shortfall, support, units
from scenario.brokers import Brokers
from scenario.kdrill import Table
from scenario.plan import Plan, Producer, login_name
from scenario.timeline import Command

STATE_TOPIC, WARM_UP_TOPIC = "__transaction_state", "kdrill-warm-up"
SIGNALS = {"kill": signal.SIGKILL, "stop": signal.SIGTERM, "restart": signal.SIGTERM}
SIGNALS |= {"pause": signal.SIGSTOP, "resume": signal.SIGCONT, "crash": signal.SIGKILL}
# A tool that takes longer gets a remark.
LATE_SECONDS = 0.25


@dataclass
class Run:
    """`events` have the shape of kdrill's trace. `remarks` say where the run left the plan."""

    events: list[Table] = field(default_factory=list)
    logs: dict[str, list[Table]] = field(default_factory=dict)
    remarks: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Process:
    """One life of a producer; a restart has another. It waits until its `start`."""

    producer: Producer
    start: float
    program: LineProgram

    def signal(self, number: signal.Signals) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self.program.process.pid, number)


def play(plan: Plan, folder: Path) -> Run:
    with Brokers(plan, folder) as brokers:
        progress(f"starting {len(brokers.nodes)} nodes of Kafka {plan.release}")
        brokers.start_all()
        for words in set_up(plan):
            if failure := brokers.tool(words):
                raise ClusterFailed(f"{words[0]} failed: {failure}")
        return Player(plan, brokers).play()


def progress(text: str) -> None:
    print(f"  {text}", file=sys.stderr, flush=True)


def set_up(plan: Plan) -> Iterator[list[str]]:
    config = support.settings(plan.cluster)
    for table in plan.tables("topic"):
        yield create(
            table["name"], plan.replicas[table["name"]], support.settings(table)
        )
    yield create(WARM_UP_TOPIC, ring(plan, len(plan.brokers), 3), {})
    factor = int(config.get("transaction.state.log.replication.factor", 3))
    if any(it.is_transactional for it in plan.producers) and factor <= len(
        plan.brokers
    ):
        # Created here because a coordinator would place its replicas at random.
        min_isr = config.get("transaction.state.log.min.isr", "2")
        settings = {"cleanup.policy": "compact", "min.insync.replicas": min_isr}
        settings["unclean.leader.election.enable"] = "false"
        yield create(STATE_TOPIC, ring(plan, state_partitions(plan), factor), settings)
    for quota in plan.tables("quota"):
        rate = f"producer_byte_rate={units.amount(quota['producer-byte-rate']):.0f}"
        words = ["kafka-configs", "--alter", "--add-config", rate]
        for key, flag in (("client-id", "--client"), ("user", "--user")):
            if quota.get(key) == "<default>":
                words.append(f"{flag}-defaults")
            elif key in quota:
                words += [flag, login_name(quota[key])]
        yield words
    yield from security.set_credentials(plan, "*", is_valid=True)
    yield from security.add_acls(plan)
    yield from warm_up_tools(plan)


def warm_up_tools(plan: Plan) -> Iterator[list[str]]:
    """Harmless uses of the timeline's tools, whose first run takes up to a second."""
    topic = ["--topic", WARM_UP_TOPIC]
    same = {"topic": WARM_UP_TOPIC, "partition": 0, "replicas": ring(plan, 1, 3)[0]}
    reassignment = json.dumps({"version": 1, "partitions": [same]})
    uses = {
        "kafka-configs": ["--alter", *topic, "--add-config", "retention.ms=86400000"],
        "kafka-reassign-partitions": [
            "--execute",
            "--reassignment-json-file",
            reassignment,
        ],
        "kafka-leader-election": [
            "--election-type",
            "preferred",
            *topic,
            "--partition",
            "0",
        ],
        "kafka-transactions": ["list"],
    }
    used = {command.words[0] for command in plan.commands}
    used |= {"kafka-configs"} if "credentials" in used else set()
    for tool in sorted(used & uses.keys()):
        yield from [[tool, *uses[tool]]] * 3


def create(topic: str, replicas: list[list[int]], config: dict[str, str]) -> list[str]:
    assignment = ",".join(":".join(map(str, brokers)) for brokers in replicas)
    settings = [
        word for pair in config.items() for word in ("--config", "=".join(pair))
    ]
    flags = ["--topic", topic, "--replica-assignment", assignment, *settings]
    return ["kafka-topics", "--create", *flags]


def ring(plan: Plan, partitions: int, factor: int) -> list[list[int]]:
    count = len(plan.brokers)
    return [
        (plan.brokers * 2)[n % count :][: min(factor, count)] for n in range(partitions)
    ]


def state_partitions(plan: Plan) -> int:
    config = support.settings(plan.cluster)
    return int(config.get("transaction.state.log.num.partitions", 50))


class Applications(ABC):
    """Runs the producers' processes, whatever cluster they talk to."""

    def __init__(self, plan: Plan, stack: ExitStack, folder: Path) -> None:
        self.plan, self.stack, self.folder, self.run = plan, stack, folder, Run()
        self.processes: list[Process] = []
        self.began = 0.0

    @abstractmethod
    def connection(self, producer: Producer) -> tuple[Table, str]:
        """The settings with which it connects, and the brokers for its warm-up."""

    def begin(self) -> None:
        """Called at time zero."""
        progress(f"playing {self.plan.duration:g} s")

    def now(self) -> float:
        return time.monotonic() - self.began

    def play(self) -> Run:
        for producer in self.plan.producers:
            restarts = self.commands_for(producer, "producer", "restart")
            for start in [producer.start, *(it.at for it in restarts)]:
                self.launch(producer, start)
        for process in self.processes:
            process.program.receive()
        self.began = time.monotonic() + 0.5
        for process in self.processes:
            process.program.send(self.began)
        time.sleep(max(0, -self.now()))
        self.begin()
        for command in self.plan.commands:
            time.sleep(max(0, command.at - self.now()))
            progress(f"{command.at:g} s: {' '.join(command.words)}")
            self.apply(command)
        time.sleep(max(0, self.plan.duration - self.now()))
        return self.finish()

    def commands_for(self, producer: Producer, *verb: str) -> list[Command]:
        start = [*verb, producer.name]
        return [it for it in self.plan.commands if it.words[: len(start)] == start]

    def pauses(self, producer: Producer, start: float) -> list[tuple[float, float]]:
        """The periods in which the process that starts at `start` is stopped."""
        resumes = [it.at for it in self.commands_for(producer, "producer", "resume")]
        ends = [*resumes, self.plan.duration]
        return [
            (pause.at, min((at for at in ends if at >= pause.at), default=pause.at))
            for pause in self.commands_for(producer, "producer", "pause")
            if pause.at > start
        ]

    def launch(self, producer: Producer, start: float) -> None:
        settings, warm_up = self.connection(producer)
        rates = self.commands_for(producer, "rate")
        request = {
            "name": producer.name,
            "start": start,
            "table": producer.table,
            "rates": [(it.at, 0, units.amount(it.words[2])) for it in rates],
            "pauses": self.pauses(producer, start),
            "jar": producer.release and str(node.client_jar(producer.release)),
            "config": support.local_settings(producer.table) | settings,
            "warm_up": {"topic": WARM_UP_TOPIC, "bootstrap": warm_up},
            "files": str(self.folder / f"{producer.name}.{len(self.processes)}"),
        }
        command = [sys.executable, "-m", "scenario.application"]
        process = Process(producer, start, LineProgram(producer.name, command))
        self.stack.enter_context(process.program)
        self.stack.callback(process.signal, signal.SIGKILL)
        self.processes.append(process)
        process.program.send(request)

    def apply(self, command: Command) -> None:
        """Carries out a `producer` command. A clone knows its start in advance."""
        verb = command.words[1]
        if verb != "clone":
            number = SIGNALS["crash" if verb == "restart" else verb]
            self.signal_producers(command, number)

    def signal_producers(self, command: Command, number: signal.Signals) -> None:
        for process in self.processes:
            is_named = command in self.commands_for(
                process.producer, *command.words[:2]
            )
            is_running = (
                process.start < command.at and process.program.process.poll() is None
            )
            if is_named and is_running:
                process.signal(number)
                if number == signal.SIGKILL:
                    event = {
                        "kind": "application-exited",
                        "producer": process.producer.name,
                    }
                    self.run.events.append({**event, "at_seconds": command.at})

    def finish(self) -> Run:
        """Freezes the run by killing every process, then reads what they left."""
        for process in self.processes:
            process.signal(signal.SIGKILL)
        for path in self.folder.glob("*.events"):
            self.run.events += kdrill.read_lines(path)
        for event in self.run.events:
            if event["kind"] == "application-crashed":
                raise ClusterFailed(f"{event['producer']}: {event['text']}")
        shortfall.check(self.run.events, self.plan.duration)
        return self.run


class Player(Applications):
    """Plays against real brokers."""

    def __init__(self, plan: Plan, brokers: Brokers) -> None:
        super().__init__(plan, brokers, brokers.folder)
        self.brokers = brokers
        # The brokers that had a role at a time, so that `--for` repairs the same ones.
        self.holders: dict[tuple[str, float], list[int]] = {}
        # Tools run in order, beside the faults: one may wait long for a paused broker.
        self.operator = ThreadPoolExecutor(max_workers=1)
        brokers.callback(self.operator.shutdown, wait=False, cancel_futures=True)

    def connection(self, producer: Producer) -> tuple[Table, str]:
        network = self.brokers.network
        settings: Table = {"bootstrap.servers": network.bootstrap(producer)}
        settings |= security.client_settings(producer, self.folder)
        return settings, network.direct.bootstrap

    def apply(self, command: Command) -> None:
        match command.words:
            case ["broker", verb, target]:
                for broker in self.brokers_of(target, command):
                    if verb != "start":
                        self.brokers.signal(broker, SIGNALS[verb])
                    if command.lose_tail:
                        self.brokers.lose_tail(broker, command.lose_tail)
                    if verb in ("start", "restart"):
                        self.brokers.start(broker)
            case ["link", verb, a, b, *value]:
                self.brokers.network.apply(verb, [a, b], next(iter(value), None))
            case ["producer", *_]:
                super().apply(command)
            case ["credentials", verb, user]:
                for words in security.set_credentials(self.plan, user, verb == "renew"):
                    self.operator.submit(self.run_tool, command, words)
            case ["rate", *_]:
                pass  # The applications know these in advance.
            case words:
                self.operator.submit(self.run_tool, command, words)

    def brokers_of(self, target: str, command: Command) -> list[int]:
        if target.isdigit():
            return [int(target)]
        if command.since is not None:
            return self.holders[target, command.since]
        found = self.holders[target, command.at] = self.resolve(target)
        if not found:
            self.run.remarks.append(f"no broker was `{target}` at {command.at:g} s")
        return found

    def resolve(self, role: str) -> list[int]:
        kind, _, name = role.partition(":")
        if kind.endswith("coordinator"):
            name = f"{STATE_TOPIC}-{self.state_partition(name)}"
        topic, _, number = name.rpartition("-")
        described = self.brokers.metadata().topics.get(topic)
        partition = described.partitions.get(int(number)) if described else None
        if partition is None or partition.leader < 0:
            return []
        followers = [it for it in partition.replicas if it != partition.leader]
        return followers if kind == "followers" else [partition.leader]

    def state_partition(self, transactional_id: str) -> int:
        code = 0
        for character in transactional_id:
            code = (31 * code + ord(character) + 2**31) % 2**32 - 2**31
        return abs(code) % state_partitions(self.plan)

    def run_tool(self, command: Command, words: list[str]) -> None:
        failure, line = self.brokers.tool(words), " ".join(command.words)
        if failure is not None:
            self.run.remarks.append(f"`{line}` failed: {failure.partition(chr(10))[0]}")
        elif (late := self.now() - command.at) > LATE_SECONDS:
            self.run.remarks.append(f"`{line}` took {late:.1f} s; kdrill takes no time")

    def finish(self) -> Run:
        for process in self.processes:
            process.signal(signal.SIGKILL)
        self.brokers.kill_all()
        if self.brokers.tools_lock.locked():
            self.run.remarks.append("a tool was still running at the end")
        with self.brokers.tools_lock:
            self.run.logs = self.brokers.final_logs()
        for broker, seconds in self.brokers.start_seconds:
            self.run.remarks.append(
                f"broker {broker} opened its port after {seconds:.1f} s"
            )
        return super().finish()
