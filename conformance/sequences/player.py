"""Plays operator sequences on real brokers, and observes the cluster after each step."""

import re
import shlex
import signal
import time
from collections.abc import Callable
from pathlib import Path

from harness import java
from harness.cluster import ClusterFailed
from harness.node import KAFKA_VERSION
from scenario.brokers import Brokers
from scenario.kdrill import Table
from scenario.plan import Plan
from scenario.player import create, progress

from sequences.draw import BROKERS, TOPIC, Sequence

CLIENTS_APP = "kdrill.conformance.live.SequenceClients"
# Written to each partition after each step, one to a batch.
RECORDS = 40
# Short timers, no periodic elections, and one batch per partition in a follower's fetch.
CLUSTER = {
    "broker.heartbeat.interval.ms": "500",
    "broker.session.timeout.ms": "4000",
    "replica.fetch.backoff.ms": "200",
    "replica.fetch.wait.max.ms": "200",
    "replica.fetch.max.bytes": "100",
    "auto.leader.rebalance.enable": "false",
    "unclean.leader.election.interval.ms": "86400000",
    "group.initial.rebalance.delay.ms": "0",
}
CLIENT = {"metadata.max.age.ms": "300", "reconnect.backoff.max.ms": "100"}
PRODUCER = CLIENT | {
    "enable.idempotence": "false",
    "retries": "0",
    "batch.size": "1",
    "linger.ms": "0",
    "request.timeout.ms": "3000",
    "delivery.timeout.ms": "4000",
}
CONSUMER = CLIENT | {
    "auto.offset.reset": "earliest",
    "auto.commit.interval.ms": "200",
    "fetch.max.wait.ms": "100",
    "retry.backoff.max.ms": "200",
}
# A step has settled when nothing has changed for this long.
QUIET_SECONDS = 2.0
# Under a throttle, a follower's first fetch from a new leader waits until the 11 s quota window
# has passed.
THROTTLED_SECONDS = 13.0
WAIT_SECONDS_MAX = 60
THROTTLE_RATES = "leader.replication.throttled.rate,follower.replication.throttled.rate"


class Lab(Brokers):
    """One cluster for many sequences, each with a topic of its own."""

    def __init__(self, folder: Path) -> None:
        document = {"cluster": {"config": CLUSTER}}
        super().__init__(Plan(document, folder, 0, KAFKA_VERSION, [*BROKERS]), folder)
        self.clients = self.enter_context(
            java.Program(CLIENTS_APP, options=[java.NO_LOG])
        )
        self.played, self.topic = 0, TOPIC
        # A tool gives up on a dead broker after 3 s instead of 60 s.
        self.admin_config = folder / "admin.properties"
        self.admin_config.write_text(
            "default.api.timeout.ms=3000\nrequest.timeout.ms=3000\n"
        )

    def prepare(self) -> None:
        self.start_all()
        # Changes of the cluster's default must not stop the group's commits.
        config = {"cleanup.policy": "compact", "min.insync.replicas": "1"}
        self.must(create("__consumer_offsets", [[*BROKERS]], config))

    def must(self, words: list[str]) -> None:
        if failure := self.tool(words):
            raise ClusterFailed(f"{words[0]} failed: {failure}")

    def play(self, sequence: Sequence) -> list[Table]:
        """The observations before the first step, and after each one."""
        if self.played:
            self.clean_up()
        self.played += 1
        self.topic = f"{TOPIC}{self.played}"
        self.must(create(self.topic, sequence.replicas, sequence.config))
        wait_until(lambda: "Leader" in self.describe(), "the topic")
        address = {"bootstrap.servers": self.addresses()}
        producer = PRODUCER | address | {"acks": sequence.acks}
        consumer = CONSUMER | address | {"group.id": self.topic}
        begin = {"topic": self.topic, "producer": producer, "consumer": consumer}
        self.clients.ask({"do": "begin", **begin})
        wait_until(lambda: self.count()["assigned"] > 0, "the consumer")
        lost: dict[int, int] = {}
        observations, is_throttled = [self.observe(lost)], False
        for step in sequence.steps:
            progress(step)
            began, before = time.monotonic(), leaders(self.describe())
            answer = self.apply(step)
            settle(self.describe, QUIET_SECONDS)
            is_throttled |= "--throttle" in step or "throttled.rate" in step
            is_changed = leaders(self.describe()) != before or "start" in step
            if is_throttled and is_changed:
                time.sleep(max(0, began + THROTTLED_SECONDS - time.monotonic()))
                settle(self.describe, QUIET_SECONDS / 2)
            observations.append(answer | self.observe(lost))
        return observations

    def apply(self, step: str) -> Table:
        match shlex.split(step.replace(TOPIC, self.topic)):
            case ["broker", verb, number]:
                broker = int(number)
                if verb != "start":
                    self.end(broker, verb == "kill")
                if verb in ("start", "restart"):
                    self.bring_up([broker])
                return {}
            case [tool, *arguments]:
                flag = "--command-config"
                words = [tool.removesuffix(".sh"), flag, str(self.admin_config)]
                reply = self.run_tool([*words, *arguments])
                return {"exit": reply["exit"], "output": self.scrub(reply["output"])}
        raise ClusterFailed("an empty step")

    def end(self, broker: int, is_crash: bool) -> None:
        self.signal(broker, signal.SIGKILL if is_crash else signal.SIGTERM)
        self.processes[broker].wait()
        wait_until(lambda: broker not in self.metadata().brokers, "fencing")

    def bring_up(self, brokers: list[int]) -> None:
        for broker in brokers:
            self.start(broker)
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        while not {*brokers} <= self.responsive:
            self.check_running(deadline, brokers)
            time.sleep(0.25)
        wait_until(lambda: {*brokers} <= {*self.metadata().brokers}, "unfencing")

    def describe(self) -> str:
        words = ["kafka-topics", "--describe", "--topic", self.topic]
        return self.scrub(self.run_tool(words)["output"])

    def scrub(self, output: str) -> str:
        """Without stack traces, the trapped exit, and what differs between runs."""
        output = re.sub(r"(?m)^\s+(at |\.\.\. ).*\n|TopicId: \S+\t", "", output)
        output = re.sub(
            r"(exit\n)?java.lang.IllegalStateException: exit\n+", "", output
        )
        output = re.sub(rf"{self.folder}/node-(\d)", r"/tmp/kafka-logs-\1", output)
        output = re.sub(r"--bootstrap-server \S+ --command-config \S+ ", "", output)
        return output.replace(self.topic, TOPIC)

    def count(self) -> Table:
        return dict(self.clients.ask({"do": "count"}))

    def observe(self, lost: dict[int, int]) -> Table:
        """Writes to every partition. `lost` keeps its count for one without a leader."""
        current = leaders(self.describe())
        self.clients.ask(
            {"do": "write", "partitions": len(current), "records": RECORDS}
        )
        settle(self.count, QUIET_SECONDS / 2)
        state, description = self.count(), self.describe()
        for partition, leader in enumerate(leaders(description)):
            if leader != "none":
                folder = self.logs(int(leader)) / f"{self.topic}-{partition}"
                log = b"".join(it.read_bytes() for it in folder.glob("*.log"))
                own = (value for at, value in state["acknowledged"] if at == partition)
                lost[partition] = sum(value.encode() not in log for value in own)
        return {
            "describe": description,
            "acknowledged": len(state["acknowledged"]),
            "lost": sum(lost.values()),
            "read": state["read"],
            "read twice": state["read twice"],
            "consumer failure": state["failure"],
        }

    def clean_up(self) -> None:
        self.clients.ask({"do": "end"})
        # A broker can fail to start if it finds the log of a deleted topic.
        self.bring_up([it for it in BROKERS if it not in self.responsive])
        self.must(["kafka-topics", "--delete", "--topic", self.topic])
        alter = ["kafka-configs", "--alter"]
        self.must(
            [*alter, "--broker-defaults", "--add-config", "min.insync.replicas=1"]
        )
        for broker in BROKERS:
            self.must(
                [*alter, "--broker", str(broker), "--delete-config", THROTTLE_RATES]
            )
        offsets = ["kafka-topics", "--describe", "--topic", "__consumer_offsets"]
        full = re.compile(r"Isr: \d,\d,\d")
        wait_until(
            lambda: bool(full.search(self.run_tool(offsets)["output"])), "an ISR"
        )


def leaders(description: str) -> list[str]:
    return re.findall(r"Leader: (\w+)", description)


def wait_until(holds: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not holds():
        if time.monotonic() > deadline:
            raise ClusterFailed(f"waited {WAIT_SECONDS_MAX} s for {what}")
        time.sleep(0.25)


def settle(look: Callable[[], object], seconds: float) -> None:
    """Returns once `look` has given the same result for `seconds`."""
    last, since = look(), time.monotonic()
    while time.monotonic() - since < seconds:
        time.sleep(0.5)
        if (now := look()) != last:
            last, since = now, time.monotonic()
