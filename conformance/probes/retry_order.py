"""The order of a log after one retry: with one request in flight, and in `reorder-matrix`."""

import itertools
import json
import queue
import time
import tomllib
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import asdict, dataclass, field

from confluent_kafka.admin import (  # type: ignore[import-not-found]
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
)
from harness import contents, node
from harness.cluster import Cluster
from harness.driver import Lab
from harness.relay import PRODUCE
from scenario import support, units
from scenario.clients import Client, Failure, JavaClient, RdkafkaClient, Record
from scenario.kdrill import ROOT, Table

NAME = "retry-order"
TIME_LIMIT_SECONDS = 1200

MATRIX = ROOT / "scenarios" / "delivery" / "reorder-matrix.toml"
REPETITIONS = 5
LINK = "client-1"
ONE = {
    "enable.idempotence": "false",
    "linger.ms": "0",
    "max.in.flight.requests.per.connection": "1",
}
NOT_ENOUGH, NOT_LEADER = "NOT_ENOUGH_REPLICAS", "NOT_LEADER_OR_FOLLOWER"
FAULTS = {
    "an error code": "the relay responds with it to one Produce request, which it does not "
    "forward; the leader stays",
    "below-min-isr": "the broker rejects the first request, because its follower is down; "
    "min.insync.replicas is lowered before the response arrives",
    "leader-moved": "the partition has moved to broker 2, and the client does not know; "
    "only the link to broker 1 is delayed",
    "reset-request": "the connection is reset before the first request reaches the broker",
    "reset-response": "the connection is reset in place of the first response",
    "swallow": "the connection gives no more responses",
}


@dataclass(frozen=True)
class Case:
    """Sends the records A, B, … at `sends_ms`. A long round trip outweighs scheduling noise."""

    faults: list[str]
    config: dict[str, str] = field(default_factory=ONE.copy)
    sends_ms: tuple[float, ...] = (0, 40, 80, 120, 160)
    rtt_ms: float = 400
    client: str = "librdkafka"


CASES = {
    "error": Case([NOT_ENOUGH]),
    "error-with-refresh": Case([NOT_LEADER]),
    "error-twice": Case([NOT_ENOUGH] * 2),
    "error-java": Case([NOT_ENOUGH], client="java"),
    "error-idempotent": Case([NOT_ENOUGH], ONE | {"enable.idempotence": "true"}),
    "three-requests-built": Case(
        [NOT_ENOUGH], ONE | {"queue.buffering.backpressure.threshold": "3"}
    ),
    "two-records-built": Case(
        [NOT_ENOUGH], ONE | {"linger.ms": "100"}, (0, 200, 220, 400)
    ),
    "next-still-lingers": Case([NOT_ENOUGH], ONE | {"linger.ms": "500"}, (0, 700)),
    "next-during-backoff": Case(
        [NOT_ENOUGH], ONE | {"retry.backoff.ms": "500"}, (0, 600)
    ),
    "reset-request": Case(["reset-request"]),
    "reset-response": Case(["reset-response"]),
    "timeout": Case(["swallow"], ONE | {"socket.timeout.ms": "2000"}),
    "leader-moved": Case(["leader-moved"]),
    # The last, because it stops a broker.
    "below-min-isr": Case(["below-min-isr"], rtt_ms=2000),
}


def run(lab: Lab) -> None:
    cases = {}
    with lab.cluster(defaults=True) as cluster, Bench(cluster) as bench:
        # The relay's first rejection is slow, because it loads Kafka's classes.
        bench.log_after(CASES["error-java"])
        for name, case in (matrix_cases() | CASES).items():
            logs = [bench.log_after(case) for _ in range(REPETITIONS)]
            cases[name] = asdict(case) | {"logs": logs}
            print(f"  {name}: {', '.join(logs)}", flush=True)
    warm_up = "one acknowledged record before the fault; not in the logs here"
    lab.golden({"faults": FAULTS, "warm_up": warm_up}, cases)


def matrix_cases() -> dict[str, Case]:
    """One case for each producer of the built-in scenario."""
    document = tomllib.loads(MATRIX.read_text())
    rtt_ms = 1000 * units.seconds(document["cluster"]["link"]["rtt"])
    injected = [it["do"].split() for it in document["timeline"]]

    def case(producer: Table) -> Case:
        times = [units.seconds(it["at"]) for it in producer["script"] if "at" in it]
        return Case(
            [it[1] for it in injected if it[-1] == f"{producer['name']}-0"],
            support.settings(producer),
            tuple(round(1000 * (it - times[0])) for it in times),
            rtt_ms,
            producer["client"],
        )

    return {f"reorder-matrix/{it['name']}": case(it) for it in document["producer"]}


class Bench(ExitStack):
    """Runs each case with a new topic and a new producer."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__()
        self.cluster, self.relay = cluster, cluster.relay
        self.topics = (f"order-{n}" for n in itertools.count())
        self.results: queue.Queue[Failure | None] = queue.Queue()
        self.admin = AdminClient(
            {"bootstrap.servers": cluster.direct_bootstrap, "log_level": 0}
        )
        jar, log = node.client_jar(node.KAFKA_VERSION), cluster.folder / "client.log"
        java = JavaClient(str(jar), str(log), self.delivered, lambda: None)
        self.callback(java.jvm.kill)
        rdkafka = RdkafkaClient(lambda _: None, self.delivered, time.monotonic)
        self.callback(lambda: [it.close() for it in rdkafka.clients])
        self.clients: dict[str, Client] = {"java": java, "librdkafka": rdkafka}

    def delivered(self, _record: int, failure: Failure | None) -> None:
        self.results.put(failure)

    def log_after(self, case: Case) -> str:
        topic, client = next(self.topics), self.clients[case.client]
        is_below_min_isr = "below-min-isr" in case.faults
        if is_below_min_isr:
            self.cluster.stop(3)
        self.cluster.create_topic(topic, [[1, 3] if is_below_min_isr else [1]])
        client.open(case.config | {"bootstrap.servers": self.cluster.bootstrap})
        client.send(Record(topic, None, b"warm-up", 0), 0)
        self.await_results(client, 1)
        for fault in case.faults:
            self.prepare(fault, topic)
        time.sleep(0.5)
        self.relay.delay(LINK, case.rtt_ms / 2, case.rtt_ms / 2)
        wait_until = stopwatch()
        for number, at_ms in enumerate(case.sends_ms):
            wait_until(at_ms)
            client.send(Record(topic, None, bytes([ord("A") + number]), 0), number)
        if is_below_min_isr:
            wait_until(0.75 * case.rtt_ms)
            self.set_min_isr(topic, 1)
        self.await_results(client, len(case.sends_ms))
        self.relay.delay(LINK, 0, 0)
        client.call("close", 0)
        return " ".join(contents.read(self.cluster, topic)[1:])

    def await_results(self, client: Client, count: int) -> None:
        """Does not flush, which would end the linger."""
        while self.results.qsize() < count:
            client.poll()
            time.sleep(0.01)
        failures = [self.results.get() for _ in range(count)]
        assert not any(failures), failures

    def prepare(self, fault: str, topic: str) -> None:
        match fault:
            case "below-min-isr":
                self.set_min_isr(topic, 2)
            case "leader-moved":
                self.move(topic, 2)
            case "reset-request" | "reset-response":
                self.relay.reset_at(LINK, PRODUCE, 1, fault.removeprefix("reset-"))
            case "swallow":
                self.relay.swallow(LINK, PRODUCE, 0)
            case error:
                self.relay.reject(LINK, PRODUCE, error)

    def set_min_isr(self, topic: str, count: int) -> None:
        entry = ConfigEntry(
            "min.insync.replicas",
            str(count),
            incremental_operation=AlterConfigOpType.SET,
        )
        resource = ConfigResource("topic", topic, incremental_configs=[entry])
        self.admin.incremental_alter_configs([resource])[resource].result()

    def move(self, topic: str, broker: int) -> None:
        plan = self.cluster.folder / "move.json"
        target = {"topic": topic, "partition": 0, "replicas": [broker]}
        plan.write_text(json.dumps({"version": 1, "partitions": [target]}))
        flags = ["--execute", "--reassignment-json-file", plan]
        code, output = self.cluster.tool("kafka-reassign-partitions.sh", *flags)
        assert code == 0, output
        while self.cluster.leader(topic, 0) != broker:
            time.sleep(0.1)


def stopwatch() -> Callable[[float], None]:
    """A function that sleeps until a number of milliseconds after this call."""
    began = time.monotonic()
    return lambda ms: time.sleep(max(0, began + ms / 1000 - time.monotonic()))
