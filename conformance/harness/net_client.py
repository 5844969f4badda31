"""A Java or librdkafka producer in its own process, driven by JSON commands.

`NetApp.java` documents the commands. Run as a program, this module is its librdkafka counterpart:
one thread calls produce() and serves the callbacks with poll().
"""

import json
import logging
import select
import sys
import time
from pathlib import Path
from typing import Any

from confluent_kafka import Producer  # type: ignore[import-not-found]

from harness import java
from harness.process import LineProgram

Json = dict[str, Any]

ROOT = Path(__file__).resolve().parents[2]
CLICKS = "scenarios/samples/clicks.ndjson"
MAIN_CLASS = "kdrill.conformance.live.NetApp"
SAMPLE_SECONDS = 0.02


def start(
    client: str, bootstrap: str, topic: str, config: Json, options: tuple[str, ...] = ()
) -> LineProgram:
    """`client` is `java`, `java-consumer` or `librdkafka`; `options` are for the JVM."""
    if client == "librdkafka":
        command = [sys.executable, "-m", __name__]
    else:
        command = java.command(MAIN_CLASS, options=[java.NO_LOG, *options])
    program = LineProgram(client, command)
    config = {"bootstrap.servers": bootstrap, **config}
    program.ask({"client": client, "topic": topic, "config": config, "root": str(ROOT)})
    return program


def reply(document: Json) -> None:
    print(json.dumps(document), flush=True)


class App:
    def __init__(self, plan: Json) -> None:
        self.topic = plan["topic"]
        self.events: list[Json] = []
        self.outcomes: list[Json] = []
        self.statistics: list[Json] = []
        self.acked = self.failed = 0
        logger = logging.getLogger("librdkafka")
        logger.setLevel(logging.DEBUG)
        logger.addFilter(self.log)
        self.producer = Producer(
            plan["config"],
            logger=logger,
            error_cb=lambda error: self.note(f"error_cb {error.name()}", error.str()),
            stats_cb=lambda text: self.statistics.append(json.loads(text)),
        )

    def log(self, record: logging.LogRecord) -> bool:
        self.note(f"log {record.levelname}", record.getMessage())
        return False

    def note(self, kind: str, text: str) -> None:
        self.events.append({"at": time.monotonic(), "kind": kind, "text": text})

    def send(self, command: Json) -> Json:
        started = time.monotonic()

        def delivered(error: Any, message: Any) -> None:
            result = {"error": error.name()} if error else {"offset": message.offset()}
            latency_ms = round((time.monotonic() - started) * 1000)
            self.outcomes.append(
                {"value": command["value"], "latency_ms": latency_ms, **result}
            )

        self.producer.produce(self.topic, command["value"], on_delivery=delivered)
        return {}

    def flush(self, _: Json) -> Json:
        self.producer.flush()
        return {"outcomes": self.outcomes}

    def metrics(self, _: Json) -> Json:
        return {"metrics": self.statistics, "events": self.events}

    def load(self, command: Json) -> Json:
        values = [b"." * command.get("value_bytes", 0)]
        if "values" in command:
            values = (ROOT / command["values"]).read_bytes().splitlines()
        callback_seconds = command.get("callback_ms", 0) / 1000
        rate, records = command.get("rate"), command.get("records")
        self.acked = self.failed = sent = 0

        def delivered(error: Any, _: Any) -> None:
            if callback_seconds:
                # One poll() serves every pending callback, which can take seconds.
                samples.append((time.monotonic() - started, sent, self.acked))
                time.sleep(callback_seconds)
            if error:
                self.failed += 1
            else:
                self.acked += 1

        self.producer.list_topics(self.topic)
        reply({})
        samples: list[tuple[float, int, int]] = []
        started = time.monotonic()
        while (now := time.monotonic() - started) < command[
            "seconds"
        ] and sent != records:
            if now >= len(samples) * SAMPLE_SECONDS:
                samples.append((now, sent, self.acked))
            if rate and now < sent / rate:
                self.producer.poll(0.001)
                continue
            try:
                self.producer.produce(
                    self.topic, values[sent % len(values)], on_delivery=delivered
                )
                sent += 1
                self.producer.poll(0)
            except BufferError:
                self.producer.poll(SAMPLE_SECONDS)
        if records:
            self.producer.flush()
        samples.append((time.monotonic() - started, sent, self.acked))
        return {"samples": samples, "failed": self.failed}


def main() -> None:
    app = App(json.loads(input()))
    reply({})
    while True:
        app.producer.poll(0)
        if select.select([sys.stdin], [], [], 0.002)[0]:
            command = json.loads(input())
            reply(getattr(app, command["do"])(command))


if __name__ == "__main__":
    main()
