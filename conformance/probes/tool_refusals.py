"""Refusals and row order of the tools for groups, quotas and reassignments.

Cases run in the order of their numbers, and are scrubbed like those of `tools`.
"""

import time
from collections.abc import Callable

from harness import java
from harness.cluster import Cluster
from harness.driver import Lab
from harness.rdkafka import Client

from probes.tools import Terminal

NAME = "tool-refusals"
TIME_LIMIT_SECONDS = 600

PARTITIONS = 12
ASSIGNMENT = [[n % 3 + 1, (n + 1) % 3 + 1] for n in range(PARTITIONS)]
RECORDS_PER_PARTITION = 2
GROUP = "billing-reconciliation"
MEMBERS = ["billing-1", "billing-2"]
CONSUMER = {
    "group.id": GROUP,
    "partition.assignment.strategy": "org.apache.kafka.clients.consumer.RoundRobinAssignor",
    "auto.offset.reset": "earliest",
    "auto.commit.interval.ms": 200,
    "heartbeat.interval.ms": 500,
}
PLAN = {
    "version": 1,
    "partitions": [
        {"topic": "orders", "partition": 10, "replicas": [2, 1]},
        {"topic": "orders", "partition": 2, "replicas": [3, 2]},
    ],
}

GROUPS = "kafka-consumer-groups.sh"
REASSIGN = "kafka-reassign-partitions.sh"
DESCRIBE = f"{GROUPS} --describe --group {GROUP}"
RESET = f"{GROUPS} --reset-offsets --group"
ALTER = "kafka-configs.sh --alter --client"
WITH_BOTH_MEMBERS = {
    "groups-describe": DESCRIBE,
    "groups-state": f"{DESCRIBE} --state",
    "groups-members": f"{DESCRIBE} --members",
    "active-delete": f"{GROUPS} --delete --group {GROUP}",
    "active-delete-offsets": f"{GROUPS} --delete-offsets --group {GROUP} --topic orders",
    "active-reset": f"{RESET} {GROUP} --to-earliest --topic orders --execute",
    "absent-delete": f"{GROUPS} --delete --group absent",
    "absent-delete-offsets": f"{GROUPS} --delete-offsets --group absent --topic orders",
    "absent-state": f"{GROUPS} --describe --group absent --state",
    "reset-missing-topic": f"{RESET} absent --topic missing --to-earliest --execute",
    "describe-no-group": f"{GROUPS} --describe",
    "quota-delete-no-quota": f"{ALTER} shpo --delete-config producer_byte_rate",
    "quota-add": f"{ALTER} shop --add-config producer_byte_rate=4096",
    "quota-delete-other-key": f"{ALTER} shop --delete-config consumer_byte_rate",
    "quota-delete": f"{ALTER} shop --delete-config producer_byte_rate",
}


def run(lab: Lab) -> None:
    with (
        lab.cluster(config={"auto.create.topics.enable": "false"}) as cluster,
        java.Program("kdrill.conformance.live.MembersApp") as members,
    ):
        set_up(cluster, members)
        terminal = Terminal(cluster)
        for name, line in WITH_BOTH_MEMBERS.items():
            terminal.run(name, *line.split())

        plan = ["--reassignment-json-file", terminal.file("plan.json", PLAN)]
        terminal.run("reassign-execute", REASSIGN, "--execute", *plan)
        wait(lambda: "No partition" in cluster.tool(REASSIGN, "--list")[1])
        terminal.run("reassign-verify", REASSIGN, "--verify", *plan)

        members.ask({"do": "close", "member": "billing-2"})
        wait(lambda: partition_counts(members) == [PARTITIONS])
        terminal.run("describe-one-member", *DESCRIBE.split())
        members.ask({"do": "close", "member": "billing-1"})
        terminal.run("describe-no-members", *DESCRIBE.split())

        inputs = {
            "brokers": 3,
            "broker_config": cluster.config,
            "topics": {"orders": ASSIGNMENT},
            "records_per_partition": RECORDS_PER_PARTITION,
            "members": MEMBERS,
            "consumer_config": CONSUMER,
            "plan": PLAN,
        }
        lab.golden(inputs, terminal.cases)


def set_up(cluster: Cluster, members: java.Program) -> None:
    """Fills the topic, then starts the members and waits until they have committed."""
    cluster.create_topic("orders", ASSIGNMENT)
    address = {"bootstrap.servers": cluster.direct_bootstrap}
    with Client({**address, "enable.idempotence": "true"}) as client:
        for partition in list(range(PARTITIONS)) * RECORDS_PER_PARTITION:
            assert client.produce("orders", b"order", partition=partition) == 0
        assert client.flush(30_000) == 0
    for name in MEMBERS:
        config = {**address, **CONSUMER, "client.id": name}
        members.ask(
            {"do": "start", "member": name, "config": config, "topic": "orders"}
        )
    wait(lambda: partition_counts(members) == [PARTITIONS // 2] * 2)
    wait(lambda: lags(cluster) == ["0"] * PARTITIONS)


def partition_counts(members: java.Program) -> list[int]:
    return [len(it["partitions"]) for it in members.ask({"do": "state"}).values()]


def lags(cluster: Cluster) -> list[str]:
    rows = cluster.tool(*DESCRIBE.split())[1].splitlines()
    return [row.split()[5] for row in rows if row.startswith(GROUP)]


def wait(holds: Callable[[], bool]) -> None:
    while not holds():
        time.sleep(0.2)
