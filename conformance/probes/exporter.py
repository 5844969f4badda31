"""The Prometheus JMX exporter on brokers and clients, through broker failures.

Brokers are numbered by role: 1 is the first active controller, and never fails. Broker 3 after
its restart and the second producer run the last 0.x exporter, which names some series differently.
"""

import json
import os
import re
import subprocess
import time
import urllib.request
from pathlib import Path
from typing import Any

from harness import java, load
from harness.cluster import BROKERS, Cluster, free_ports
from harness.driver import Lab
from harness.node import start

NAME = "exporter"
TIME_LIMIT_SECONDS = 900
VERSION, OLD_VERSION = "1.0.1", "0.20.0"
# A leader removes a dead follower from the ISR well before the controller fences it.
CONFIG = {"broker.session.timeout.ms": "25000", "replica.lag.time.max.ms": "8000"}
SETTLE_SECONDS = 35
# Each record is acknowledged before the next is sent, so it has a batch of its own.
RECORDS, VALUE_BYTES = 100, 7
TOPICS: dict[str, dict[str, Any]] = {
    "orders": {
        "assignment": [[2, 1, 3], [1, 3, 2], [3, 2, 1]],
        "config": {"min.insync.replicas": "2"},
    },
    "strict": {"assignment": [[1, 2]], "config": {"min.insync.replicas": "2"}},
    "single": {"assignment": [[2]], "config": {"min.insync.replicas": "1"}},
    "unclean": {
        "assignment": [[2, 3]],
        "config": {
            "min.insync.replicas": "1",
            "unclean.leader.election.enable": "true",
        },
    },
    "__consumer_offsets": {"assignment": [[1]], "config": {"min.insync.replicas": "1"}},
}
BEANS = [
    "kafka.cluster:type=Partition,*",
    "kafka.controller:type=ControllerStats,*",
    "kafka.controller:type=KafkaController,*",
    "kafka.log:type=Log,*",
    "kafka.log:type=LogManager,name=OfflineLogDirectoryCount",
    "kafka.network:type=RequestChannel,name=RequestQueueSize",
    "kafka.network:type=RequestMetrics,request=Produce,*",
    "kafka.server:type=BrokerTopicMetrics,*",
    "kafka.server:type=DelayedOperationPurgatory,name=PurgatorySize,*",
    "kafka.server:type=KafkaRequestHandlerPool,*",
    "kafka.server:type=KafkaServer,name=BrokerState",
    "kafka.server:type=ReplicaFetcherManager,*",
    "kafka.server:type=ReplicaManager,*",
]

Rule = dict[str, Any]
Page = dict[str, dict[str, Any]]


def bean_rules(name: str, attribute: str, suffix: str, kind: str | None) -> list[Rule]:
    """Rules for MBeans with a type, a name and two, one or no other properties."""
    rules = []
    for count in (2, 1, 0):
        labels = {f"${4 + 2 * n}": f"${5 + 2 * n}" for n in range(count)}
        if "Percentile" in attribute:
            labels["quantile"] = f"0.${4 + 2 * count}"
        properties = ", (.+)=(.+)" * count
        rule = {
            "pattern": rf"kafka.(\w+)<type=(.+), name={name}{properties}><>{attribute}",
            "name": f"kafka_$1_$2_$3{suffix}",
            "labels": labels,
        }
        rules.append({**rule, "type": kind} if kind else rule)
    return rules


PERCENTILES = bean_rules("(.+)", r"(\d+)thPercentile", "", "GAUGE")
SUFFIXED = [
    *bean_rules(r"(.+)Percent\w*", "(?:MeanRate|Value)", "_percent", "GAUGE"),
    *bean_rules(r"(.+)PerSec\w*", "Count", "_total", "COUNTER"),
    *bean_rules("(.+)", "Value", "", "GAUGE"),
    *bean_rules("(.+)", "Count", "_count", "COUNTER"),
    *PERCENTILES,
]
PLAIN = [
    {
        "pattern": r"kafka.(\w+)<type=(.+), name=(.+), topic=(.+), partition=(.+)><>Value",
        "name": "kafka_$1_$2_$3",
        "labels": {"topic": "$4", "partition": "$5"},
        "type": "GAUGE",
    },
    *bean_rules("(.+)", "(?:Count|Value)", "", None),
    *PERCENTILES,
    {
        "pattern": r"kafka.(\w+)<type=(.+), name=(RequestHandlerAvgIdlePercent)><>OneMinuteRate",
        "name": "kafka_$1_$2_$3_total",
        "type": "GAUGE",
    },
]
LOWER = {"lowercaseOutputName": True, "lowercaseOutputLabelNames": True}
STYLES: dict[str, dict[str, Any]] = {
    "strimzi": {"lowercaseOutputName": True, "rules": SUFFIXED},
    "jmx": {**LOWER, "rules": PLAIN},
    "capitals": {"rules": SUFFIXED},
}
CLIENT = {
    **LOWER,
    "includeObjectNames": ["kafka.producer:*", "kafka.consumer:*"],
    "excludeObjectNames": ["*:type=app-info,*", "*:type=kafka-metrics-count,*"],
    "rules": [
        {
            "pattern": f"kafka.(.+)<type=(.+){', (.+)=(.+)' * count}><>(.+):",
            "name": f"kafka_$1_$2_${3 + 2 * count}",
            "labels": {
                "client_type": "$1",
                **{f"${3 + 2 * n}": f"${4 + 2 * n}" for n in range(count)},
            },
            "type": "GAUGE",
        }
        for count in (3, 2, 1)
    ],
}


class Agent:
    """One exporter. It reloads its configuration when the file changes."""

    def __init__(
        self, path: Path, config: dict[str, Any], version: str = VERSION
    ) -> None:
        self.path, self.port = path, free_ports(1)[0]
        jar = java.CACHE / f"jmx_prometheus_javaagent-{version}.jar"
        self.option = f"-javaagent:{jar}=127.0.0.1:{self.port}:{path}"
        self.changed = time.time()
        self.configure(config)

    def configure(self, config: dict[str, Any]) -> None:
        self.path.write_text(json.dumps({"includeObjectNames": BEANS, **config}))
        self.changed = max(self.changed, time.time()) + 1
        os.utime(self.path, (self.changed, self.changed))

    def scrape(self) -> Page | None:
        """Kafka's families with their types and series; None if the target is down."""
        url = f"http://127.0.0.1:{self.port}/metrics"
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(url, timeout=60) as response:
                text = response.read().decode()
        except OSError:
            return None
        page: Page = {}
        for name, kind in re.findall(r"^# TYPE (kafka_\S+) (\w+)$", text, re.MULTILINE):
            page[name] = {"type": kind, "series": {}}
        sample = r"^(kafka_\w+)(?:\{(.*?),?\})? (\S+)$"
        for name, labels, value in re.findall(sample, text, re.MULTILINE):
            number = (
                None if value in ("NaN", "+Inf", "-Inf") else round(float(value), 4)
            )
            page[name]["series"][",".join(sorted(labels.split(",")))] = number
        return page


class Monitored(Cluster):
    """Brokers with an exporter each."""

    def __init__(self) -> None:
        super().__init__(config=CONFIG)
        self.agents: dict[int, Agent] = {}
        self.version = VERSION

    def spawn_broker(self, broker: int) -> None:
        agent = Agent(
            self.folder / f"exporter-{broker}.yml", STYLES["jmx"], self.version
        )
        self.agents[broker] = agent
        properties = self.properties_path(broker)
        self.processes[broker] = start(properties, options=[agent.option])

    def scrape(self, broker: int, style: str) -> Page | None:
        self.agents[broker].configure(STYLES[style])
        return self.agents[broker].scrape()


def run(lab: Lab) -> None:
    for version in (VERSION, OLD_VERSION):
        artifact = f"-Dartifact=io.prometheus.jmx:jmx_prometheus_javaagent:{version}"
        fetch = ["mvn", "-B", "-q", "dependency:copy", artifact]
        subprocess.run([*fetch, f"-DoutputDirectory={java.CACHE}"], check=True)
    with Monitored() as cluster:
        cases = record(cluster)
    inputs = {
        "broker": cluster.config,
        "topics": TOPICS,
        "records": RECORDS,
        "value_bytes": VALUE_BYTES,
        "settle_seconds": SETTLE_SECONDS,
    }
    lab.golden(inputs, cases, {"jmx_exporter": [VERSION, OLD_VERSION]})


def record(cluster: Monitored) -> dict[str, object]:
    first = cluster.active_controller()
    real = dict(enumerate([first, *(it for it in BROKERS if it != first)], 1))
    for name, topic in TOPICS.items():
        assignment = [[real[it] for it in replicas] for replicas in topic["assignment"]]
        cluster.create_topic(name, assignment, topic["config"])
    cases: dict[str, object] = {}

    def observe(phase: str, *styles: str) -> None:
        time.sleep(SETTLE_SECONDS)
        for style in ("jmx", *styles):
            for role, broker in real.items():
                cases[f"{phase}/{style}/{role}"] = cluster.scrape(broker, style)

    address = {"bootstrap.servers": cluster.direct_bootstrap}
    plan = {
        "producer": {**address, "client.id": "app"},
        "topic": "orders",
        "partition": 0,
        "prelude_records": RECORDS - 1,
        "value_bytes": VALUE_BYTES,
        "rate": 0.0001,
    }
    writer = Agent(cluster.folder / "producer.yml", CLIENT)
    reader = Agent(cluster.folder / "consumer.yml", CLIENT)
    members = "kdrill.conformance.live.MembersApp"
    with (
        java.Program(members, options=[java.NO_LOG, reader.option]) as consumer,
        java.Program(load.MAIN_CLASS, plan, options=[writer.option]) as producer,
    ):
        load.await_event(producer, "started")
        config = {**address, "group.id": "readers", "auto.offset.reset": "earliest"}
        consumer.ask({"do": "start", "member": "", "config": config, "topic": "orders"})
        observe("healthy", "strimzi", "capitals")
        cases["healthy/producer"] = writer.scrape()
        cases["healthy/consumer"] = reader.scrape()
        cluster.kill(real[2])
        producer.kill()
        cases["one-down/producer"] = writer.scrape()
        one = {**plan, "prelude_records": 0, "records": 1, "settle_seconds": 60}
        load.run(java, {**one, "partition": 1})
        writer = Agent(cluster.folder / "producer.yml", CLIENT, OLD_VERSION)
        with java.Program(load.MAIN_CLASS, plan, options=[writer.option]) as second:
            load.await_event(second, "started")
            once = {**address, "retries": 0, "enable.idempotence": False}
            load.run(java, {**one, "producer": once, "topic": "strict"})
            observe("one-down", "strimzi")
            cases["one-down/second-producer"] = writer.scrape()
    cluster.kill(real[3])
    observe("no-quorum")
    cluster.start(real[2])
    observe("unclean", "strimzi")
    cluster.version = OLD_VERSION
    cluster.start(real[3])
    observe("recovered")
    return cases
