"""What brokers, controllers and clients log through failures, rebalances and fencing.

Nodes 1 to 3 are brokers and voters. Node 4 is a broker whose log directory is a tmpfs.
"""

import re
import signal
import socket
import subprocess
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from confluent_kafka import admin as kafka  # type: ignore[import-not-found]
from harness import log_clients, sec_sandbox
from harness.cluster import SHORT_TIMEOUTS
from harness.log_clients import JavaApp, Json, Producers
from harness.process import end
from harness.sec_broker import HOST, Broker, address
from harness.sec_certificates import issue

from probes import security

NAME = "log-lines"
TIME_LIMIT_SECONDS = 1800

VOTERS = (1, 2, 3)
CONFIG = {
    **SHORT_TIMEOUTS,
    "broker.session.timeout.ms": 9000,
    "offsets.topic.replication.factor": 3,
    "transaction.state.log.replication.factor": 3,
    "auto.create.topics.enable": "false",
    "leader.imbalance.check.interval.seconds": 10,
    "unclean.leader.election.interval.ms": 2000,
    "log.retention.check.interval.ms": 5000,
    "log.initial.task.delay.ms": 1000,
}
TOPICS: dict[str, tuple[list[int], Json]] = {
    **{f"orders{n}": ([n, n % 3 + 1, 4], {}) for n in VOTERS},
    "strict": ([4, 3], {"min.insync.replicas": 2}),
    "unclean": ([4, 3], {"unclean.leader.election.enable": "true"}),
    "single": ([3], {}),
    "small": ([1], {"max.message.bytes": 500}),
    "timed": ([1], {"retention.ms": 1000}),
    "sized": ([1], {"retention.bytes": 1000, "segment.ms": 2000}),
}
BOOTSTRAP = {"bootstrap.servers": ",".join(f"kafka-{n}:{9000 + n}" for n in VOTERS)}
JAVA = {"request.timeout.ms": 4000, "delivery.timeout.ms": 15000, "max.block.ms": 3000}
RDKAFKA = {
    "socket.timeout.ms": 4000,
    "delivery.timeout.ms": 15000,
    "enable.idempotence": True,
}
COOPERATIVE = "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"
MEMBER = {
    "session.timeout.ms": 6000,
    "heartbeat.interval.ms": 1000,
    "max.poll.interval.ms": 8000,
    "request.timeout.ms": 5000,
    "auto.commit.interval.ms": 1000,
}
# Logger classes and librdkafka facilities that are kept.
KEPT = {
    "broker": "BrokerHeartbeatManager BrokerLifecycleManager BrokerServer "
    "GroupMetadataManager Kafka$ KafkaRaftServer LeaderState LogDirFailureChannel "
    "LogManager Partition QuorumController ReplicaFetcherThread ReplicaManager "
    "ReplicationControlManager Selector TransactionCoordinator UnifiedLog logger",
    "java": "AppInfoParser ClassicKafkaConsumer ClientUtils ConsumerCoordinator "
    "ConsumerRebalanceListenerInvoker FetchCollector FetchSessionHandler KafkaProducer "
    "Metadata NetworkClient Sender SubscriptionState TransactionManager",
    "librdkafka": "FAIL FATAL PARTCNT REQTMOUT TXNERR",
}


def run(lab: Any) -> None:
    inputs = {
        "cluster": CONFIG,
        "level": "INFO for Java; librdkafka's default",
        "cases": "PROCESS/LOGGER or librdkafka/FACILITY: one entry of each shape, "
        "as LEVEL TEXT without stack frames",
    }
    cases: Json = {}
    for part in (incidents, denials):
        for name, shapes in sec_sandbox.run(part).items():
            cases[name] = shapes | cases.get(name, {})
    lab.golden(inputs, {k: {"lines": sorted(v.values())} for k, v in cases.items()})


def collected() -> Json:
    found: Json = {}
    names = "|".join([*TOPICS, "__consumer_offsets", "__transaction_state"])
    for process, pattern, entries in (
        ("broker", "broker-*.log", log_clients.java_entries),
        ("java", "java-*.log", log_clients.java_entries),
        ("librdkafka", "rdkafka.log", log_clients.rdkafka_entries),
    ):
        for path in sorted(Path().glob(pattern)):
            for logger, text in entries(path):
                shape = re.sub(rf"{names}|[-\w]{{22}}|\d", "", text)
                shape = text[:2] + re.sub(r"\[[^]]*]|\W", "", shape)[:200]
                if logger.split(".")[-1] in KEPT[process].split():
                    found.setdefault(f"{process}/{logger}", {}).setdefault(shape, text)
    return found


def start(*brokers: Broker) -> None:
    for broker in brokers:
        broker.log = Path(f"broker-{broker.node}-{time.monotonic_ns()}.log")
        broker.spawn()
    for broker in brokers:
        broker.serves()


def node(number: int) -> Broker:
    with open("hosts", "a") as hosts:
        print(HOST, f"kafka-{number}", file=hosts)
    listeners = {
        "CLIENT": ("PLAINTEXT", 9000 + number, f"kafka-{number}:{9000 + number}"),
        "UNKNOWN": ("PLAINTEXT", 9100 + number, "kafka.invalid:9092"),
    }
    disk = {} if number in VOTERS else {"log.dirs": "disk/logs"}
    return Broker({**CONFIG, **disk}, listeners, number, VOTERS)


def incidents() -> Json:
    Path("disk").mkdir()
    mount = ["mount", "-t", "tmpfs", "-o", "size=32m", "tmpfs", "disk"]
    subprocess.run(mount, check=True)
    brokers = {number: node(number) for number in (*VOTERS, 4)}
    start(*brokers.values())
    admin = kafka.AdminClient({**BOOTSTRAP, "log_level": 0})
    for name, (replicas, config) in TOPICS.items():
        topic = kafka.NewTopic(name, 1, replica_assignment=[replicas], config=config)
        admin.create_topics([topic])[name].result()
    with log_clients.producers() as pairs:
        members = JavaApp("MembersApp", "members")
        for name in TOPICS:
            pairs.new(name, BOOTSTRAP | JAVA, BOOTSTRAP | RDKAFKA)
            pairs.loads.append((name, name))
            join(members, name, name, topic=name)
        addresses(pairs)
        groups(members, admin)
        transactions(pairs)
        failures(brokers)
        members.process.kill()
    return collected()


def join(app: JavaApp, name: str, group: str, topic: str, **more: str) -> None:
    own = {"client.id": name, "group.id": group}
    extra = {key.replace("_", "."): value for key, value in more.items()}
    app.call("start", name, topic=topic, config=BOOTSTRAP | MEMBER | own | extra)


def addresses(pairs: Producers) -> None:
    """Addresses that refuse, drop or do not resolve; a missing topic; a batch too large."""
    with socket.create_server((HOST, 9201), backlog=0) as full:
        filler = socket.create_connection(full.getsockname())
        servers = {
            "refused": "kafka-1:9200",
            "silent": "kafka-1:9201",
            "unresolvable": "kafka.invalid:9092",
            "misadvertised": "kafka-1:9101",
            "missing": BOOTSTRAP["bootstrap.servers"],
        }
        for name, server in servers.items():
            config = {
                "bootstrap.servers": server,
                "socket.connection.setup.timeout.ms": 2000,
            }
            pairs.new(name, config | JAVA, config)
            pairs.produce(name, "missing")
        pairs.new("split", BOOTSTRAP | {"linger.ms": 3000}, BOOTSTRAP)
        for _ in range(8):
            pairs.produce("split", "small")
        time.sleep(25)
        filler.close()
    for name in [*servers, "split"]:
        pairs.java.call("close", name, ms=0)
        del pairs.rdkafka[name]


def groups(members: JavaApp, admin: kafka.AdminClient) -> None:
    """Members join, leave, stall and freeze; a static member restarts and is fenced."""
    frozen = JavaApp("MembersApp", "frozen")
    for name in ("stays", "leaves", "stalls"):
        join(members, name, "readers", "orders1")
    join(frozen, "freezes", "readers", "orders1")
    join(frozen, "freezes-alone", "alone", "timed", enable_auto_commit="false")
    join(members, "static", "static", "orders1", group_instance_id="one")
    members.call("close", "sized")
    time.sleep(15)
    admin.create_partitions([kafka.NewPartitions("orders1", 6)])["orders1"].result()
    members.call("close", "leaves")
    members.call("close", "static")
    join(members, "static", "static", "orders1", group_instance_id="one")
    time.sleep(6)
    join(members, "twin", "static", "orders1", group_instance_id="one")
    frozen.process.send_signal(signal.SIGSTOP)
    time.sleep(7)
    frozen.process.send_signal(signal.SIGCONT)
    for number in range(3):
        strategy = {"partition_assignment_strategy": COOPERATIVE}
        join(members, f"cooperative-{number}", "cooperative", "orders1", **strategy)
        time.sleep(6)
    frozen.process.kill()
    # Retention has passed its committed offset.
    join(members, "sized", "sized", "sized")
    time.sleep(10)
    members.call("stall", "stalls")
    time.sleep(12)
    members.call("close", "stalls")


def transactions(pairs: Producers) -> None:
    """A producer is fenced by its successor, whose transaction then times out."""
    config: Json = BOOTSTRAP | {"transactional.id": "oversized"}
    pairs.new("oversized", BOOTSTRAP, config)
    pairs.call("oversized", "init_transactions")
    pairs.call("oversized", "begin_transaction")
    pairs.produce("oversized", "small", size=1000)
    for name, timeout in (("zombie", 60000), ("successor", 4000)):
        config = BOOTSTRAP | {"transaction.timeout.ms": timeout}
        ids = [{"transactional.id": library} for library in ("java", "librdkafka")]
        pairs.new(name, config | ids[0], config | ids[1])
        pairs.call(name, "init_transactions")
        pairs.call(name, "begin_transaction")
        pairs.produce(name, "orders2")
        time.sleep(8)
    for name in ("zombie", "successor"):
        pairs.produce(name, "orders2")
        time.sleep(2)
        pairs.call(name, "commit_transaction")
        pairs.call(name, "abort_transaction")


def failures(brokers: dict[int, Broker]) -> None:
    # A pause; then a crash that leaves node 4 alone in two ISRs.
    brokers[2].process.send_signal(signal.SIGSTOP)
    time.sleep(22)
    brokers[2].process.send_signal(signal.SIGCONT)
    time.sleep(15)
    brokers[3].process.send_signal(signal.SIGSTOP)
    time.sleep(1)
    end(brokers[3].process)
    time.sleep(25)
    # A full disk, and a start while it is full.
    with suppress(OSError):
        Path("disk/ballast").write_bytes(bytes(40 << 20))
    brokers[4].process.wait(120)
    start(brokers[4])
    end(brokers[4].process)
    Path("disk/ballast").unlink()
    # An unclean election, after which node 4 truncates.
    start(brokers[3])
    time.sleep(15)
    start(brokers[4])
    time.sleep(15)
    end(brokers[1].process, grace_seconds=60)
    start(brokers[1])
    time.sleep(15)
    # The quorum loses its majority, and then the clients lose every broker.
    for numbers in ((2, 3), (1, 4)):
        for number in numbers:
            end(brokers[number].process)
        time.sleep(15)


def denials() -> Json:
    """Invalid passwords, expired certificates, missing ACLs and wrong protocols."""
    with security.secured_broker() as broker, log_clients.producers() as pairs:
        broker.create_topics("orders")
        security.grant(broker, security.ACLS)
        denied = ("TOPIC", "orders", "LITERAL", "User:reader", "*", "ALL", "DENY")
        for future in broker.admin.create_acls([kafka.AclBinding(*denied)]).values():
            future.result()
        security.set_password(broker, "rotated", "another")
        cases: dict[str, tuple[str, Json]] = {
            "plain": ("SASL", {"user": "unknown"}),
            "scram": ("SASL", {"user": "rotated", "mechanism": security.SCRAM}),
            "old-broker": ("EXPIRED", {}),
            "old-client": ("MUTUAL", {"certificate": issue("old-client", True)}),
            "nobody": ("SASL", {"user": "nobody"}),
            "describer": ("SASL", {"user": "describer"}),
            "reader": ("SASL", {"user": "reader"}),
            "txn": ("SASL", {"user": "txn"}),
        }
        members = JavaApp("MembersApp", "members")
        for name, (listener, options) in cases.items():
            java, rdkafka = (
                security.settings(library, listener, **options)
                for library in ("java", "librdkafka")
            )
            own = {"transactional.id": name} if name == "txn" else {}
            plain = {"enable.idempotence": False} if name == "describer" else {}
            pairs.new(name, java | JAVA | own | plain, rdkafka | own)
            config = java | {"client.id": name, "group.id": name}
            members.call("start", name, topic="orders", config=config)
            if own:
                pairs.call(name, "init_transactions")
            else:
                pairs.loads.append((name, "orders"))
        for spoken, listener in (
            ("TLS", "PLAIN"),
            ("PLAIN", "SASL"),
            ("SASL", "PLAIN"),
        ):
            server = {"bootstrap.servers": address(security.PORTS[listener])}
            java, rdkafka = (
                security.settings(library, spoken) | server
                for library in ("java", "librdkafka")
            )
            pairs.new(f"{spoken}-on-{listener}", java | JAVA, rdkafka)
            pairs.loads.append((f"{spoken}-on-{listener}", "orders"))
        time.sleep(20)
        members.process.kill()
    return collected()
