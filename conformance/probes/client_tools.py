"""Verbatim output of the console clients, kcat and further admin tools, healthy and failing.

Cases run in the order of their numbers. Warnings and errors that a Java tool logs are kept, as its
shipped logging configuration prints them. Needs `kcat` on the path.
"""

import re
import shlex
import subprocess
import time
from typing import Any

from confluent_kafka import Consumer, TopicPartition  # type: ignore[import-not-found]
from harness import java
from harness.cluster import TOOLS, Cluster

NAME = "client-tools"
TIME_LIMIT_SECONDS = 1200

PACKAGE = "org.apache.kafka.tools"
CLASSES = {
    **TOOLS,
    "kafka-log-dirs.sh": f"{PACKAGE}.LogDirsCommand",
    "kafka-broker-api-versions.sh": f"{PACKAGE}.BrokerApiVersionsCommand",
    "kafka-console-consumer.sh": f"{PACKAGE}.consumer.ConsoleConsumer",
    "kafka-console-producer.sh": f"{PACKAGE}.ConsoleProducer",
    "kafka-producer-perf-test.sh": f"{PACKAGE}.ProducerPerformance",
    "kafka-cluster.sh": f"{PACKAGE}.ClusterTool",
}
LOGGING = [
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
    "-Dorg.slf4j.simpleLogger.showThreadName=false",
]
TOPICS: dict[str, tuple[list[list[int]], dict[str, str]]] = {
    "events": (
        [[1, 2, 3], [2, 3, 1], [3, 1, 2]],
        {"min.insync.replicas": "2", "retention.ms": "3600000"},
    ),
    "strict": ([[1, 3]], {"min.insync.replicas": "2"}),
    "single": ([[3]], {}),
    "load": ([[1, 2]], {"max.message.bytes": "20000"}),
}
CONSUMER = "kafka-console-consumer.sh --topic events"
PRODUCER = "kafka-console-producer.sh"
PERF = "kafka-producer-perf-test.sh"
GROUPS = "kafka-consumer-groups.sh"
RESET = f"{GROUPS} --reset-offsets --topic events"
ALTER = "kafka-configs.sh --alter"
DESCRIBE = "kafka-configs.sh --describe"
SHORT = "--command-property max.block.ms=3000"

# A name, a command line and, for producers, standard input.
HEALTHY = [
    ("kcat-produce", "kcat -P -t events -p 0 -K :", "a:one\nb:two\nc:three\n"),
    (
        "produce-keyed",
        (
            f"{PRODUCER} --topic events --property parse.key=true "
            "--property key.separator=: --producer-property acks=1"
        ),
        "k1:four\n",
    ),
    (
        "produce-no-key",
        f"{PRODUCER} --topic events --reader-property parse.key=true",
        "x\n",
    ),
    ("produce-unknown", f"{PRODUCER} --topic missing {SHORT}", "x\n"),
    ("produce-old-flag", f"{PRODUCER} --topic events --broker-list b:9092", ""),
    ("consume-one", f"{CONSUMER} --partition 0 --offset 1 --max-messages 1", ""),
    (
        "consume-timeout",
        f"{CONSUMER} --partition 0 --from-beginning --timeout-ms 3000",
        "",
    ),
    (
        "consume-properties",
        (
            f"{CONSUMER} --partition 0 --offset earliest --max-messages 2 "
            "--property print.key=true --property print.offset=true "
            "--property print.partition=true --property print.timestamp=true "
            "--property print.headers=true"
        ),
        "",
    ),
    ("consume-no-partition", f"{CONSUMER} --offset 1", ""),
    ("kcat-list", "kcat -L -t events", ""),
    ("kcat-list-json", "kcat -L -J -t strict", ""),
    ("kcat-list-unknown", "kcat -L -t missing", ""),
    ("kcat-tail", "kcat -C -t events -p 0 -o -2 -e", ""),
    ("kcat-keys", "kcat -C -t events -p 0 -o beginning -c 2 -K :", ""),
    ("kcat-format", r"kcat -C -t events -p 0 -e -q -f '%t %p %o %k %K %s %S\n'", ""),
    ("kcat-offsets", "kcat -C -t events -p 0 -o 1 -c 1 -O -K :", ""),
    ("kcat-json", "kcat -C -t events -p 0 -c 1 -J", ""),
    ("kcat-consume-unknown", "kcat -C -t missing -e", ""),
    ("kcat-no-partition", "kcat -C -t events -p 7 -e", ""),
    ("kcat-query", "kcat -Q -t events:0:-1", ""),
    ("kcat-query-time", "kcat -Q -t events:0:1", ""),
    ("kcat-query-future", "kcat -Q -t events:0:9999999999999", ""),
    ("kcat-produce-unknown", "kcat -P -t missing -X message.timeout.ms=2000", "x\n"),
    (
        "log-dirs",
        "kafka-log-dirs.sh --describe --broker-list 1 --topic-list events",
        "",
    ),
    ("log-dirs-all", "kafka-log-dirs.sh --describe --topic-list strict", ""),
    ("log-dirs-unknown", "kafka-log-dirs.sh --describe --broker-list 9", ""),
    ("api-versions", "kafka-broker-api-versions.sh", ""),
    ("cluster-id", "kafka-cluster.sh cluster-id", ""),
    (
        "perf-throttled",
        (
            f"{PERF} --topic load --num-records 600 --record-size 200 --throughput 100 "
            "--producer-props acks=1"
        ),
        "",
    ),
    (
        "perf-too-large",
        f"{PERF} --topic load --num-records 1 --record-size 30000 --throughput -1",
        "",
    ),
    ("topics-prefix", "kafka-topics.sh --desc --topic 'ev.*' --topics-with", ""),
    ("topics-list-pattern", "kafka-topics.sh --list --topic 's.*'", ""),
    ("topics-describe-pattern", "kafka-topics.sh --describe --topic 'ev.*'", ""),
    ("topics-zookeeper", "kafka-topics.sh --list --zookeeper z:2181", ""),
    ("transactions-prefix", "kafka-transactions.sh find-hanging --broker 1", ""),
    (
        "quotas-alter",
        (
            f"{ALTER} --entity-type clients --entity-name shop --add-config "
            "producer_byte_rate=4096,consumer_byte_rate=8192,request_percentage=150"
        ),
        "",
    ),
    (
        "quotas-both",
        f"{ALTER} --user ann --client shop --add-config producer_byte_rate=20000000",
        "",
    ),
    ("quotas-clients", f"{DESCRIBE} --entity-type clients", ""),
    ("quotas-users", f"{DESCRIBE} --entity-type users", ""),
    ("quotas-pairs", f"{DESCRIBE} --entity-type users --entity-type clients", ""),
    ("configs-ips", f"{DESCRIBE} --entity-type ips", ""),
    ("configs-groups", f"{DESCRIBE} --entity-type groups", ""),
    ("configs-client-metrics", f"{DESCRIBE} --entity-type client-metrics", ""),
    ("configs-loggers", f"{DESCRIBE} --entity-type broker-loggers", ""),
    ("configs-topics", f"{DESCRIBE} --entity-type topics", ""),
    ("configs-topic-all", f"{DESCRIBE} --topic events --all", ""),
    ("configs-broker-all", f"{DESCRIBE} --broker 1 --all", ""),
    (
        "reset-datetime",
        f"{RESET}:0 --group billing --to-datetime 2001-01-01T00:00:00.000",
        "",
    ),
    ("reset-duration", f"{RESET}:0 --group billing --by-duration PT0S --dry-run", ""),
    ("reset-export", f"{RESET} --group billing --to-current --dry-run --export", ""),
    ("groups-list-state", f"{GROUPS} --list --state", ""),
]
WITH_ACTIVE_GROUP = [
    (
        "reset-all",
        f"{GROUPS} --reset-offsets --all-groups --all-topics --to-latest --execute",
        "",
    ),
]
# These create groups with random names, so they follow the cases that list groups.
SUBSCRIBING = [
    ("consume-group", f"{CONSUMER} --from-beginning --max-messages 4", ""),
    (
        "consume-unknown",
        "kafka-console-consumer.sh --topic missing --timeout-ms 2000",
        "",
    ),
]
WITHOUT_BROKER_3 = [
    ("dead-log-dirs", "kafka-log-dirs.sh --describe --broker-list 3", ""),
    ("dead-api-versions", "kafka-broker-api-versions.sh", ""),
    ("dead-kcat-list", "kcat -L -t single", ""),
    ("dead-kcat-list-isr", "kcat -L -t events", ""),
    ("dead-kcat-query", "kcat -Q -t single:0:-1", ""),
    ("dead-kcat-strict", "kcat -P -t strict -X message.timeout.ms=2000", "x\n"),
    ("dead-kcat-no-retries", "kcat -P -t strict -X retries=0", "x\n"),
    ("dead-produce-strict", f"{PRODUCER} --topic strict", "x\n"),
    (
        "dead-produce-acks-1",
        f"{PRODUCER} --topic strict --request-required-acks 1",
        "x\n",
    ),
    (
        "dead-produce-offline",
        f"{PRODUCER} --topic single --command-property delivery.timeout.ms=4000",
        "x\n",
    ),
    (
        "dead-consume-offline",
        "kafka-console-consumer.sh --topic single --from-beginning --timeout-ms 3000",
        "",
    ),
    (
        "dead-perf",
        (
            f"{PERF} --topic strict --num-records 2 --record-size 10 --throughput -1 "
            "--command-property retries=0"
        ),
        "",
    ),
    (
        "dead-election-all",
        "kafka-leader-election.sh --election-type preferred --all-topic-partitions",
        "",
    ),
]


def run(lab: Any) -> None:
    cases: dict[str, Any] = {}
    with lab.cluster(config={"auto.create.topics.enable": "false"}) as cluster:
        for topic, (assignment, config) in TOPICS.items():
            cluster.create_topic(topic, assignment, config)
        billing = join(cluster, "billing")
        billing.commit(
            offsets=[TopicPartition("events", n, 0) for n in range(3)],
            asynchronous=False,
        )
        billing.close()
        record(cluster, HEALTHY, cases)
        consumer = join(cluster, "active")
        record(cluster, WITH_ACTIVE_GROUP, cases)
        consumer.close()
        record(cluster, SUBSCRIBING, cases)
        cluster.kill(3)
        time.sleep(12)
        record(cluster, WITHOUT_BROKER_3, cases)
        inputs = {"brokers": 3, "broker_config": cluster.config, "topics": TOPICS}
        lab.golden(inputs, cases, {"kcat": kcat_version()})


def join(cluster: Cluster, group: str) -> Any:
    """A member of a group that has its partitions."""
    address = cluster.direct_bootstrap
    consumer = Consumer(
        {"bootstrap.servers": address, "group.id": group, "log_level": 0}
    )
    consumer.subscribe(["events"])
    while not consumer.assignment():
        consumer.poll(0.1)
    return consumer


def record(
    cluster: Cluster, steps: list[tuple[str, str, str]], cases: dict[str, Any]
) -> None:
    address = f"127.0.0.1:{cluster.ports['direct', 1]}"
    for name, line, text in steps:
        arguments = process_arguments(shlex.split(line), address)
        code, output, _ = java.finish(arguments, text, 120, subprocess.STDOUT)
        output = re.sub(
            r"(?m)^\tat .*\n|^\t\.\.\. \d+ more\n", "", cluster.scrub(output)
        )
        output = re.sub(r"console-consumer-\d+", "console-consumer-0", output)
        case = {"command": line, "stdin": text, "exit": code, "output": output}
        cases[f"{len(cases) + 1:02}-{name}"] = case


def process_arguments(words: list[str], address: str) -> list[str]:
    tool, *rest = words
    if tool == "kcat":
        return [tool, "-b", address, *rest]
    server = ["--bootstrap-server", address]
    arguments = [*rest, *server] if tool == "kafka-cluster.sh" else [*server, *rest]
    command: list[str] = java.command(CLASSES[tool], arguments, options=LOGGING)
    return command


def kcat_version() -> str:
    text = subprocess.run(
        ["kcat", "-V"], capture_output=True, text=True, check=True
    ).stdout
    return text.split("Version ")[1].split()[0]
