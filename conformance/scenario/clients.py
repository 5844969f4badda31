"""The Java client and librdkafka behind one interface."""

import base64
import ctypes
import json
import os
import random
import re
import socket
import struct
import subprocess
import threading
from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import dataclass, field
from typing import Any, Protocol

from harness import java, rdkafka
from harness.rdkafka import LIB

from scenario.links import HOST, background
from scenario.shortfall import CLIENT_TIME

JAVA_APP = "kdrill.conformance.live.ScenarioClient"
FOREVER_MS = 2**31 - 1
MSG_F_BLOCK = 4
PURGE_ALL = 3
# `rd_kafka_vu_t` on a little-endian 64-bit host, and its types.
ARGUMENT = struct.Struct("i4xqQ48x")
VTYPE_TOPIC, VTYPE_PARTITION, VTYPE_VALUE, VTYPE_KEY = 1, 3, 4, 5
VTYPE_OPAQUE, VTYPE_MSGFLAGS = 6, 7


@dataclass(frozen=True)
class Record:
    topic: str
    key: bytes | None
    value: bytes | None
    partition: int | None = None
    # How long its delivery callback takes.
    callback_seconds: float = 0
    # Whether librdkafka waits for queue space.
    blocks: bool = False
    # Names it in the events of all processes. A copy gets its own.
    id: int = field(init=False, default_factory=lambda: random.getrandbits(63))


@dataclass(frozen=True)
class Failure:
    """A Java exception's simple class name, or a librdkafka error name."""

    error: str
    message: str
    retriable: bool = False
    requires_abort: bool = False


# Gets the id that `send` was given, and None if the record was acknowledged.
Delivered = Callable[[int, Failure | None], None]
Offsets = list[tuple[str, int, int]]


class Client(Protocol):
    def open(self, config: dict[str, str]) -> None:
        """Creates a producer, which replaces the previous one."""

    def send(self, record: Record, record_id: int) -> Failure | None: ...

    def call(self, name: str, timeout_ms: int | None = None) -> Failure | None:
        """`name` is a script's call without arguments, such as `commit_transaction`."""

    def send_offsets(self, group: str, offsets: Offsets) -> Failure | None: ...

    def poll(self, timeout_ms: int = 0) -> None: ...


class JavaClient:
    """Calls a `KafkaProducer` in a child JVM, over one connection per thread."""

    def __init__(
        self, jar: str, log: str, delivered: Delivered, exhausted: Callable[[], None]
    ) -> None:
        logging = ["defaultLogLevel=info", f"logFile={log}", "showDateTime=true"]
        options = [f"-Dorg.slf4j.simpleLogger.{option}" for option in logging]
        path = os.pathsep.join([jar, java.class_path()])
        command = ["java", *java.JVM_OPTIONS, *options, "-cp", path, JAVA_APP]
        pipe = subprocess.PIPE
        self.jvm = subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True)
        assert self.jvm.stdout
        self.output = self.jvm.stdout
        self.port = int(self.output.readline())
        self.local = threading.local()
        background(self.listen, delivered, exhausted)

    def listen(self, delivered: Delivered, exhausted: Callable[[], None]) -> None:
        for event in map(json.loads, self.output):
            if "id" in event:
                delivered(event["id"], event["failure"] and Failure(**event["failure"]))
            else:
                exhausted()

    def ask(self, **call: object) -> Failure | None:
        if not hasattr(self.local, "stream"):
            connection = socket.create_connection((HOST, self.port))
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.local.stream = connection.makefile("rwb")
        self.local.stream.write(json.dumps(call).encode() + b"\n")
        self.local.stream.flush()
        reply = json.loads(self.local.stream.readline())
        CLIENT_TIME.seconds += reply["seconds"]
        return Failure(**reply["failure"]) if reply["failure"] else None

    def open(self, config: dict[str, str]) -> None:
        if failure := self.ask(do="open", config=config):
            raise ValueError(f"{failure.error}: {failure.message}")

    def send(self, record: Record, record_id: int) -> Failure | None:
        key, value = (
            None if it is None else base64.b64encode(it).decode()
            for it in (record.key, record.value)
        )
        return self.ask(
            do="send",
            id=record_id,
            topic=record.topic,
            partition=record.partition,
            key=key,
            value=value,
            callback_ns=int(record.callback_seconds * 1e9),
        )

    def call(self, name: str, timeout_ms: int | None = None) -> Failure | None:
        return self.ask(do=name, ms=FOREVER_MS if timeout_ms is None else timeout_ms)

    def send_offsets(self, group: str, offsets: Offsets) -> Failure | None:
        return self.ask(do="send_offsets_to_transaction", group=group, offsets=offsets)

    def poll(self, timeout_ms: int = 0) -> None:
        """The sender thread runs the callbacks."""


class RdkafkaClient:
    """Uses the C API, whose errors and messages the Python binding changes."""

    def __init__(
        self,
        log: Callable[[str], object],
        delivered: Delivered,
        now: Callable[[], float],
    ) -> None:
        self.log, self.delivered, self.now = log, delivered, now
        # Never destroyed, because other threads may still be polling a replaced client.
        self.clients: list[Any] = []

    def open(self, config: dict[str, str]) -> None:
        def delivered(record_id: int, code: int, _partition: int) -> None:
            failure = Failure(rdkafka.error_name(code), rdkafka.error_text(code))
            self.delivered(record_id, failure if code else None)

        def logged(_level: int, facility: str, text: str) -> None:
            self.log(f"{self.now():.3f} {facility} {text}")

        self.clients.append(rdkafka.Client(config, delivered, logged))

    @property
    def handle(self) -> ctypes.c_void_p:
        return self.clients[-1].handle  # type: ignore[no-any-return]

    def send(self, record: Record, record_id: int) -> Failure | None:
        topic, key, value = record.topic.encode(), record.key, record.value
        arguments = [
            (VTYPE_TOPIC, address(topic), 0),
            (VTYPE_PARTITION, -1 if record.partition is None else record.partition, 0),
            (VTYPE_VALUE, address(value), len(value or b"")),
            (VTYPE_KEY, address(key), len(key or b"")),
            (VTYPE_OPAQUE, record_id + 1, 0),
            (VTYPE_MSGFLAGS, rdkafka.MSG_F_COPY | MSG_F_BLOCK * record.blocks, 0),
        ]
        packed = b"".join(ARGUMENT.pack(*it) for it in arguments)
        count = ctypes.c_size_t(len(arguments))
        with CLIENT_TIME.waiting() if record.blocks else nullcontext():
            error = pointer_from("produceva", self.handle, packed, count)
        failure = failure_of_error(error)
        if failure is None:
            return None
        # kdrill reports the code of `rd_kafka_produce()`, which is `_FATAL` for any fatal error,
        # with the explanation that only `rd_kafka_produceva()` gives.
        name = "_FATAL" if LIB.rd_kafka_error_is_fatal(error) else failure.error
        message = re.sub(r"^Failed to \w+ message: ", "", failure.message)
        return Failure(name, message, name == "_QUEUE_FULL")

    def call(self, name: str, timeout_ms: int | None = None) -> Failure | None:
        timeout = -1 if timeout_ms is None else timeout_ms
        if name not in ("flush", "close"):
            return failure_of_error(pointer_from(name, self.handle, timeout))
        LIB.rd_kafka_flush(self.handle, timeout)
        if name == "close":
            LIB.rd_kafka_purge(self.handle, PURGE_ALL)
        return None

    def send_offsets(self, group: str, offsets: Offsets) -> Failure | None:
        listed = pointer_from("topic_partition_list_new", len(offsets))
        for topic, partition, offset in offsets:
            place = (listed, topic.encode(), partition)
            pointer_from("topic_partition_list_add", *place)
            LIB.rd_kafka_topic_partition_list_set_offset(*place, ctypes.c_int64(offset))
        metadata = pointer_from("consumer_group_metadata_new", group.encode())
        name = "send_offsets_to_transaction"
        return failure_of_error(pointer_from(name, self.handle, listed, metadata, -1))

    def poll(self, timeout_ms: int = 0) -> None:
        LIB.rd_kafka_poll(self.handle, timeout_ms)


def pointer_from(name: str, *arguments: object) -> ctypes.c_void_p:
    """Calls a function of librdkafka that returns a pointer."""
    function = getattr(LIB, f"rd_kafka_{name}")
    function.restype = ctypes.c_void_p
    return ctypes.c_void_p(function(*arguments))


def address(data: bytes | None) -> int:
    return ctypes.cast(ctypes.c_char_p(data), ctypes.c_void_p).value or 0


def failure_of_error(error: ctypes.c_void_p) -> Failure | None:
    """Reads an `rd_kafka_error_t`."""
    if not error:
        return None
    return Failure(
        rdkafka.error_name(LIB.rd_kafka_error_code(error)),
        ctypes.string_at(pointer_from("error_string", error)).decode(),
        bool(LIB.rd_kafka_error_is_retriable(error)),
        bool(LIB.rd_kafka_error_txn_requires_abort(error)),
    )
