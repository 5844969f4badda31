"""KRaft brokers 3.3 to 3.9: features, defaults, API versions, transactions and min ISR."""

import re
import socket
import struct
import time
from typing import Any

from confluent_kafka import Consumer, TopicPartition  # type: ignore[import-not-found]
from confluent_kafka.admin import ConfigResource  # type: ignore[import-not-found]
from harness import java
from harness.driver import Lab
from harness.owners import CALLS_APP
from harness.relay import PRODUCE
from harness.release_cluster import ReleaseCluster, release_cluster

NAME = "old-brokers"
TIME_LIMIT_SECONDS = 1800
RELEASES = ["3.3.2", "3.4.1", "3.5.2", "3.6.2", "3.7.2", "3.8.1", "3.9.1"]
APIS = {0: "Produce", 11: "JoinGroup", 24: "AddPartitionsToTxn", 26: "EndTxn"}
API_VERSIONS = 18
IMPATIENT = {"request.timeout.ms": 2_000, "delivery.timeout.ms": 4_000, "linger.ms": 0}
MIN_ISR = {"min.insync.replicas": "2"}


class Client:
    """One Java producer."""

    def __init__(
        self, program: java.Program, name: str, config: dict[str, object]
    ) -> None:
        self.program, self.name = program, name
        self.call("new", config={"client.id": name, **config})

    def attempt(self, verb: str, **arguments: object) -> str:
        """Returns "ok" or the exception's class."""
        answer = self.program.ask({"do": verb, "producer": self.name, **arguments})
        return "ok" if answer["ok"] else str(answer["error"]["class"])

    def call(self, verb: str, **arguments: object) -> None:
        outcome = self.attempt(verb, **arguments)
        if outcome != "ok":
            raise java.JavaFailed(f"{self.name}: {verb} threw {outcome}")

    def produce(self, topic: str) -> str:
        return self.attempt("produce", topic=topic, partition=0, value="v", wait=True)


def run(lab: Lab) -> None:
    cases = {}
    with java.Program(CALLS_APP, options=[java.NO_LOG]) as program:
        for release in RELEASES:
            with release_cluster(release) as cluster:
                cases[release] = {
                    "features": features(cluster, release),
                    "defaults": defaults(cluster),
                    "api_versions": api_versions(cluster),
                    "late_write": late_write(cluster, program),
                    "min_isr": min_isr(cluster, program),
                }
            print(f"  recorded {release}", flush=True)
    inputs = {"releases": RELEASES, "late_write": IMPATIENT, "min_isr": MIN_ISR}
    lab.golden(inputs, cases)


def features(cluster: ReleaseCluster, release: str) -> str:
    package = "kafka.admin" if release < "3.6" else "org.apache.kafka.tools"
    address = ["--bootstrap-server", cluster.direct_bootstrap]
    text = cluster.run(f"{package}.FeatureCommand", *address, "describe")
    return re.sub(r"Epoch: \d+", "Epoch: 0", text)


def defaults(cluster: ReleaseCluster) -> dict[str, str]:
    """The broker's settings that have a default value."""
    admin, resource = cluster.admin(), ConfigResource(ConfigResource.Type.BROKER, "1")
    entries = admin.describe_configs([resource])[resource].result().values()
    return {it.name: it.value for it in entries if it.is_default and it.value}


def api_versions(cluster: ReleaseCluster) -> dict[str, int]:
    """The highest version of each API, from ApiVersions v0."""
    with socket.create_connection(("127.0.0.1", cluster.direct_port)) as connection:
        connection.sendall(struct.pack(">ihhih", 10, API_VERSIONS, 0, 1, 0))
        stream = connection.makefile("rb")
        response = stream.read(struct.unpack(">i", stream.read(4))[0])
    rows = struct.iter_unpack(">hhh", response[10:])
    return {APIS[key]: highest for key, _, highest in rows if key in APIS}


def late_write(cluster: ReleaseCluster, program: java.Program) -> dict[str, object]:
    """A Produce request reaches the partition after its transaction was aborted."""
    cluster.create_topic("late", [[1]])
    config = {"bootstrap.servers": cluster.bootstrap, "transactional.id": "late"}
    # Creates __transaction_state, which takes longer than the impatient client waits.
    warm_up = Client(program, "warm-up", {**config, "transactional.id": "warm-up"})
    warm_up.call("init_transactions")
    warm_up.call("close")
    client = Client(program, "late", {**config, **IMPATIENT})
    client.call("init_transactions")
    client.call("begin_transaction")
    sends = [client.produce("late")]
    cluster.relay.hold("client-1", PRODUCE, client="late")
    sends.append(client.produce("late"))
    client.call("abort_transaction")
    time.sleep(2)
    cluster.relay.release("client-1")
    time.sleep(2)
    client.call("close", ms=0)
    return {"sends": sends, **offsets(cluster, "late")}


def min_isr(cluster: ReleaseCluster, program: java.Program) -> dict[str, object]:
    """min.insync.replicas=2 with one replica, and with two of which one is stopped."""
    cluster.start(2)
    topics = {"one_replica": [[1]], "stopped_follower": [[1, 2]]}
    for topic, replicas in topics.items():
        cluster.create_topic(topic, replicas, MIN_ISR)
    time.sleep(1)
    cluster.stop(2)
    admin = cluster.admin()
    while len(admin.list_topics().topics["stopped_follower"].partitions[0].isrs) > 1:
        time.sleep(0.1)
    found: dict[str, dict[str, Any]] = {topic: {} for topic in topics}
    for acks in ["1", "all"]:
        config: dict[str, object] = {"bootstrap.servers": cluster.direct_bootstrap}
        config |= {"acks": acks, "retries": 0, "enable.idempotence": False}
        client = Client(program, f"acks-{acks}", config)
        for topic in topics:
            found[topic][f"acks={acks}"] = client.produce(topic)
        client.call("close")
    return {topic: {**found[topic], **offsets(cluster, topic)} for topic in topics}


def offsets(cluster: ReleaseCluster, topic: str) -> dict[str, int]:
    found = {}
    levels = {"high_watermark": "read_uncommitted", "last_stable": "read_committed"}
    for name, level in levels.items():
        config = {"group.id": "none", "isolation.level": level, "log_level": 0}
        consumer = Consumer({"bootstrap.servers": cluster.direct_bootstrap, **config})
        found[name] = consumer.get_watermark_offsets(TopicPartition(topic, 0), 30)[1]
        consumer.close()
    return found
