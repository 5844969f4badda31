"""A small KRaft cluster of any Kafka release. Node 1 is the only controller."""

import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from confluent_kafka import KafkaException  # type: ignore[import-not-found]
from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[import-not-found]

from harness.cluster import SMALL, ClusterFailed, free_ports
from harness.node import (
    KAFKA_VERSION,
    format_storage,
    run_tool,
    start,
    write_properties,
)
from harness.process import end
from harness.relay import Relay

START_SECONDS_MAX = 180
ONE_REPLICA = {
    "offsets.topic.replication.factor": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
}


class ReleaseCluster:
    """Clients reach broker N through the relay link `client-N`, or directly."""

    def __init__(self, release: str, folder: Path, stack: ExitStack) -> None:
        self.release, self.folder, self.stack = release, folder, stack
        self.relay = Relay()
        stack.callback(self.relay.close)
        self.controller_port, self.relay_port, *self.ports = free_ports(8)
        self.bootstrap = f"127.0.0.1:{self.relay_port}"
        self.direct_port = self.ports[-1]
        self.direct_bootstrap = f"127.0.0.1:{self.direct_port}"
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, node: int) -> None:
        direct, client = self.ports.pop(), self.ports.pop()
        relayed = self.relay_port if node == 1 else self.ports.pop()
        self.relay.link(f"client-{node}", relayed, client)
        listeners = f"DIRECT://127.0.0.1:{direct},CLIENT://127.0.0.1:"
        controller = f",CONTROLLER://127.0.0.1:{self.controller_port}"
        properties = {
            **SMALL,
            **ONE_REPLICA,
            "process.roles": "broker,controller" if node == 1 else "broker",
            "node.id": node,
            "controller.quorum.voters": f"1@127.0.0.1:{self.controller_port}",
            "listeners": f"{listeners}{client}{controller if node == 1 else ''}",
            "advertised.listeners": f"{listeners}{relayed}",
            "listener.security.protocol.map": "CLIENT:PLAINTEXT,DIRECT:PLAINTEXT,"
            "CONTROLLER:PLAINTEXT",
            "inter.broker.listener.name": "DIRECT",
            "controller.listener.names": "CONTROLLER",
            "log.dirs": self.folder / f"broker-{node}",
        }
        path = self.folder / f"broker-{node}.properties"
        write_properties(path, properties)
        format_storage(path, release=self.release)
        log_path = path.with_suffix(".log")
        self.processes[node] = process = start(path, self.release)
        self.stack.callback(end, process)
        deadline = time.monotonic() + START_SECONDS_MAX
        while not self.is_registered(node, direct):
            if process.poll() is not None or time.monotonic() > deadline:
                raise ClusterFailed(log_path.read_text(errors="replace")[-3000:])
            time.sleep(0.3)

    def is_registered(self, node: int, port: int) -> bool:
        try:
            socket.create_connection(("127.0.0.1", port), timeout=1).close()
            return node in self.admin().list_topics(timeout=2).brokers
        except (KafkaException, OSError):
            return False

    def stop(self, node: int) -> None:
        """Controlled shutdown."""
        end(self.processes[node], START_SECONDS_MAX)

    def admin(self) -> AdminClient:
        return AdminClient({"bootstrap.servers": self.direct_bootstrap, "log_level": 0})

    def create_topic(
        self, name: str, replicas: list[list[int]], config: dict[str, str] | None = None
    ) -> None:
        topic = NewTopic(
            name, len(replicas), replica_assignment=replicas, config=config or {}
        )
        # librdkafka fails a request if it drops that broker's connection meanwhile.
        for attempts_left in reversed(range(10)):
            try:
                admin = self.admin()
                if name not in admin.list_topics(timeout=30).topics:
                    admin.create_topics([topic])[name].result()
                return
            except KafkaException:
                if attempts_left == 0:
                    raise
                time.sleep(1)

    def run(self, main_class: str, *arguments: str) -> str:
        """The standard output of one of this release's tools."""
        return run_tool(main_class, arguments, self.release)


@contextmanager
def release_cluster(release: str = KAFKA_VERSION) -> Iterator[ReleaseCluster]:
    """Starts node 1. Afterwards no process and no file is left."""
    with ExitStack() as stack:
        folder = Path(tempfile.mkdtemp(prefix="kdrill-conformance-"))
        stack.callback(shutil.rmtree, folder, ignore_errors=True)
        cluster = ReleaseCluster(release, folder, stack)
        cluster.start(1)
        yield cluster
