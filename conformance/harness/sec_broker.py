"""A broker with any listeners, and a byte relay. Both use fixed ports: see `sec_sandbox`."""

import contextlib
import json
import socket
import subprocess
import threading
import time
from pathlib import Path
from typing import Any, Self

from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[import-not-found]

from harness.cluster import SMALL
from harness.node import KAFKA_VERSION, format_storage, start, write_properties
from harness.process import end

HOST = "127.0.0.1"
START_SECONDS_MAX = 180
LOGGING = [
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=info",
    "-Dorg.slf4j.simpleLogger.showDateTime=true",
    "-Dorg.slf4j.simpleLogger.dateTimeFormat=yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
    "-Dorg.slf4j.simpleLogger.showThreadName=false",
]


def address(port: int) -> str:
    return f"{HOST}:{port}"


class Broker:
    """`listeners` maps a name to its protocol, its port and its advertised address.
    The listener DIRECT is plain text, for set-up and replication."""

    def __init__(
        self,
        config: dict[str, Any],
        listeners: dict[str, tuple[str, int, str]] | None = None,
        node: int = 1,
        voters: tuple[int, ...] = (1,),
    ) -> None:
        self.node = node
        self.address = address(19090 + node)
        self.log = Path(f"broker-{node}.log")
        self.properties = Path(f"broker-{node}.properties")
        controller = {"CONTROLLER": ("PLAINTEXT", 19190 + node, address(19190 + node))}
        every = {
            "DIRECT": ("PLAINTEXT", 19090 + node, self.address),
            **(controller if node in voters else {}),
            **(listeners or {}),
        }.items()
        self.settings = {
            **SMALL,
            "num.network.threads": 1,
            "offsets.topic.replication.factor": 1,
            "transaction.state.log.replication.factor": 1,
            "transaction.state.log.min.isr": 1,
            "process.roles": "broker,controller" if node in voters else "broker",
            "node.id": node,
            "controller.quorum.voters": ",".join(
                f"{voter}@{address(19190 + voter)}" for voter in voters
            ),
            "listeners": ",".join(f"{n}://{address(v[1])}" for n, v in every),
            "advertised.listeners": ",".join(f"{n}://{v[2]}" for n, v in every),
            "listener.security.protocol.map": ",".join(
                f"{n}:{v[0]}" for n, v in {**controller, **dict(every)}.items()
            ),
            "inter.broker.listener.name": "DIRECT",
            "controller.listener.names": "CONTROLLER",
            "log.dirs": f"logs-{node}",
            **config,
        }
        self.configure({})
        format_storage(self.properties)

    def configure(self, changes: dict[str, Any]) -> None:
        """Takes effect at the next start."""
        self.settings.update(changes)
        write_properties(self.properties, self.settings)

    def spawn(self) -> None:
        """Starts the process, with an empty log."""
        main = "kdrill.conformance.live.SecBroker"
        with self.log.open("wb") as log:
            pipe = subprocess.PIPE
            streams = {"stdin": pipe, "stdout": pipe, "stderr": log}
            self.process: Any = start(
                self.properties, KAFKA_VERSION, LOGGING, main, **streams
            )

    def serves(self) -> bool:
        """Waits until the broker has started or its process has ended."""
        deadline = time.monotonic() + START_SECONDS_MAX
        while "Kafka Server started" not in self.log.read_text():
            if self.process.poll() is not None:
                return False
            if time.monotonic() > deadline:
                raise TimeoutError(self.log.read_text()[-3000:])
            time.sleep(0.1)
        return True

    def __enter__(self) -> Self:
        self.spawn()
        if not self.serves():
            raise RuntimeError(self.log.read_text()[-3000:])
        self.admin = AdminClient({"bootstrap.servers": self.address, "log_level": 0})
        return self

    def __exit__(self, *_: object) -> None:
        end(self.process)

    def create_topics(self, *names: str) -> None:
        topics = [NewTopic(name, 1, 1) for name in names]
        for future in self.admin.create_topics(topics).values():
            future.result()

    def authentications(self) -> dict[str, dict[str, int]]:
        """The `*authentication-total` metrics of each listener."""
        self.process.stdin.write(b"\n")
        self.process.stdin.flush()
        return json.loads(self.process.stdout.readline())


class ByteRelay:
    """Forwards a port while open and refuses connections while closed.

    With `hold_seconds` it gathers what arrives in that time into one write, and keeps
    each connection's writes in `traces` as (from the client, bytes).
    """

    def __init__(self, port: int, target: int, hold_seconds: float = 0) -> None:
        self.port, self.target, self.hold_seconds = port, target, hold_seconds
        self.sockets: list[socket.socket] = []
        self.traces: list[list[tuple[bool, bytes]]] = []

    def open(self) -> None:
        server = socket.create_server((HOST, self.port))
        self.sockets.append(server)
        threading.Thread(target=self.accept, args=[server], daemon=True).start()

    def close(self) -> None:
        while self.sockets:
            with self.sockets.pop(0) as closing, contextlib.suppress(OSError):
                closing.shutdown(socket.SHUT_RDWR)

    def accept(self, server: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while True:
                client = server.accept()[0]
                broker = socket.create_connection((HOST, self.target))
                self.sockets += [client, broker]
                self.traces.append([])
                for way in ((client, broker, True), (broker, client, False)):
                    arguments = [*way, self.traces[-1]]
                    threading.Thread(
                        target=self.pump, args=arguments, daemon=True
                    ).start()

    def pump(
        self,
        source: socket.socket,
        sink: socket.socket,
        from_client: bool,
        trace: list[tuple[bool, bytes]],
    ) -> None:
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while source.recv(1, socket.MSG_PEEK):
                time.sleep(self.hold_seconds)
                data = source.recv(1 << 20)
                if self.hold_seconds:
                    trace.append((from_client, data))
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)
