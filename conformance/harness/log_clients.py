"""Clients that are run only for their logs, and the normalized form of a log."""

import json
import os
import re
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

from confluent_kafka import KafkaException, Producer  # type: ignore[import-not-found]

from harness import java
from harness.process import spawn
from harness.sec_broker import LOGGING

Json = dict[str, Any]

JAVA_ENTRY = re.compile(r"^\d{4}-\d\d-\d\dT\S+ (\w+) (\S+) - ", re.MULTILINE)
LINES_MAX, CHARACTERS_MAX = 5, 900
SCRUBBED = [
    (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UUID"),
    (r"(?<![-\w/+])(?=([-a-z\d_/+]*[A-Z]){5})[-\w/+]{21}[AQgw](?![-\w/+])", "ID"),
    (r"\b1\d{12}\b", "1700000000000"),
    (r"\|1\d{9}\.\d{3}\|", "|1700000000.000|"),
    (r"(?<=port=)\d+", "9092"),
    (r"(127\.0\.0\.1|kafka-\d|\.invalid):\d+", r"\1:9092"),
    (r"@[0-9a-f]{6,8}\b", "@0"),
    (r"\w{3} \w{3} \d\d \d\d:\d\d:\d\d \w+ \d{4}", "DATE"),
]


def scrub(text: str) -> str:
    text = text.replace(str(Path.cwd()), "")
    for pattern, replacement in SCRUBBED:
        text = re.sub(pattern, replacement, text)
    return text


def java_entries(path: Path) -> Iterator[tuple[str, str]]:
    """Each entry's logger, and its level and text without stack frames."""
    parts = JAVA_ENTRY.split(path.read_text(errors="replace"))[1:]
    for level, logger, text in zip(parts[::3], parts[1::3], parts[2::3]):
        lines = [x for x in text.splitlines() if not re.match(r"\t(at |\.\.\.)", x)]
        if " values: " not in lines[0]:
            text = "\n".join(lines[:LINES_MAX])
            yield logger, scrub(f"{level} {text}")[:CHARACTERS_MAX]


def rdkafka_entries(path: Path) -> Iterator[tuple[str, str]]:
    """Each line's facility, and the line."""
    for line in path.read_text(errors="replace").splitlines():
        if re.match(r"%\d\|", line):
            yield line.split("|")[2], scrub(line)


class JavaApp:
    """`CallsApp` or `MembersApp`, logging to `java-NAME.log`. Answers are ignored."""

    def __init__(self, main: str, name: str) -> None:
        command = java.command(f"kdrill.conformance.live.{main}", options=LOGGING)
        self.lock = threading.Lock()
        with open(f"java-{name}.log", "w") as log:
            pipe, ignored = subprocess.PIPE, subprocess.DEVNULL
            self.process = spawn(command, stdin=pipe, stdout=ignored, stderr=log)

    def call(self, do: str, name: str, **arguments: Any) -> None:
        line = json.dumps({"do": do, "producer": name, "member": name, **arguments})
        with self.lock:
            self.process.stdin.write(f"{line}\n".encode())
            self.process.stdin.flush()


class Producers:
    """Pairs of a Java and a librdkafka producer that make the same calls."""

    def __init__(self) -> None:
        self.java = JavaApp("CallsApp", "producers")
        self.rdkafka: dict[str, Producer] = {}
        self.loads: list[tuple[str, str]] = []
        self.running = True
        self.thread = threading.Thread(target=self.send_loads, daemon=True)
        self.thread.start()

    def new(self, name: str, java_config: Json, rdkafka_config: Json) -> None:
        self.java.call("new", name, config={"client.id": name, **java_config})
        self.rdkafka[name] = Producer({"client.id": name, **rdkafka_config})

    def call(self, name: str, do: str) -> None:
        self.java.call(do, name)
        timeout = [] if do == "begin_transaction" else [20]
        with suppress(KafkaException, SystemError):
            getattr(self.rdkafka[name], do)(*timeout)

    def produce(self, name: str, topic: str, size: int = 100) -> None:
        value = "v" * size
        self.java.call("produce", name, topic=topic, key="k", value=value)
        with suppress(KafkaException, SystemError):
            self.rdkafka[name].produce(topic, value, "k")
            self.rdkafka[name].poll(0)

    def send_loads(self) -> None:
        while self.running:
            for name, topic in list(self.loads):
                self.produce(name, topic)
            time.sleep(0.2)


@contextmanager
def producers() -> Iterator[Producers]:
    """librdkafka writes to standard error, which is `rdkafka.log` within the block."""
    saved = os.dup(2)
    with open("rdkafka.log", "w") as log:
        os.dup2(log.fileno(), 2)
    pairs = Producers()
    try:
        yield pairs
    finally:
        pairs.running = False
        pairs.thread.join()
        pairs.java.process.kill()
        pairs.rdkafka.clear()
        os.dup2(saved, 2)
