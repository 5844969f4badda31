"""The process of one producer. It behaves as kdrill's application does, with a real client.

It reads a request and warms up, prints a line, and reads the time at which the run begins.
Its events go to a file, in the shape of kdrill's trace.
"""

import itertools
import json
import os
import signal
import sys
import threading
import time
import traceback
import zlib
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import partial
from typing import NoReturn

from scenario import timeline, units, workload
from scenario.clients import Client, Failure, JavaClient, RdkafkaClient, Record
from scenario.kdrill import Table
from scenario.links import background
from scenario.load import Load
from scenario.shortfall import CLIENT_TIME
from scenario.transactions import Transactions

WARM_UP_ROUNDS, WARM_UP_RECORDS = 6, 100


@dataclass
class Pending:
    """A record without a delivery result. `on_failed` is its load's handler."""

    record: Record
    on_failed: Callable[[Record], None] | None
    done: threading.Event = field(default_factory=threading.Event)


class Application:
    def __init__(self, request: Table) -> None:
        self.request, self.table = request, request["table"]
        self.began: float | None = None
        self.events = append_to(request["files"] + ".events")
        self.ids = itertools.count()
        self.pending: dict[int, Pending] = {}
        self.is_java = bool(request["jar"])
        log = request["files"] + ".log"
        self.client: Client
        if self.is_java:
            exhausted = partial(self.emit, "pool-exhausted")
            self.client = JavaClient(request["jar"], log, self.delivered, exhausted)
        else:
            self.client = RdkafkaClient(append_to(log), self.delivered, self.now)
        loads = [it for it in self.table.get("load", []) if "transaction" in it]
        self.transactions = Transactions(self, loads[0]) if loads else None

    def now(self) -> float:
        return 0 if self.began is None else time.monotonic() - self.began

    def emit(self, kind: str, failure: Failure | None = None, **fields: object) -> None:
        if self.began is None:
            return
        event = {
            "kind": kind,
            "producer": self.request["name"],
            "at_seconds": self.now(),
        }
        event |= {"error": failure.error, "message": failure.message} if failure else {}
        self.events(json.dumps(event | fields))

    def crashed(self, crash: threading.ExceptHookArgs) -> None:
        text = "".join(traceback.format_exception(crash.exc_value))
        self.emit("application-crashed", text=text)

    def warm_up(self) -> None:
        """Runs the code of a cold JVM and of cold brokers, which is slow the first time."""
        config = {
            "bootstrap.servers": self.request["warm_up"]["bootstrap"],
            "acks": "all",
        }
        is_transactional = "transactional.id" in self.request["config"]
        if is_transactional:
            config["transactional.id"] = f"kdrill-warm-up-{os.getpid()}"
        self.client.open(config | ({"max.block.ms": "15000"} if self.is_java else {}))
        if is_transactional and self.client.call("init_transactions", 15000):
            return
        for _ in range(WARM_UP_ROUNDS):
            if is_transactional:
                self.client.call("begin_transaction")
            for key in range(WARM_UP_RECORDS):
                self.send(
                    Record(self.request["warm_up"]["topic"], b"%d" % key, bytes(200))
                )
            self.client.call(
                "commit_transaction" if is_transactional else "flush", 15000
            )

    def run(self, began: float) -> None:
        self.began = began
        time.sleep(max(0, self.request["start"] - self.now()))
        self.client.open(self.request["config"])
        changes = [tuple(step) for step in self.request["rates"]]
        for table in self.table.get("load", []):
            Load(self, table, workload.Pace(table, changes)).start()
        self.run_script()

    def replace_client(self) -> None:
        """Records of the old client get no delivery result."""
        abandoned, self.pending = self.pending, {}
        for pending in list(abandoned.values()):
            self.emit("record-abandoned", record=pending.record.id)
        self.client.call("close", 0)
        self.client.open(self.request["config"])

    def exit(self) -> NoReturn:
        self.emit("application-exited")
        os.killpg(0, signal.SIGKILL)
        raise SystemExit

    def send(
        self, record: Record, on_failed: Callable[[Record], None] | None = None
    ) -> Pending | Failure:
        record_id = next(self.ids)
        pending = self.pending[record_id] = Pending(record, on_failed)
        self.emit("send-called", record=record.id)
        failure = self.client.send(record, record_id)
        if failure:
            self.pending.pop(record_id, None)
            self.emit("record-refused", failure, record=record.id)
        return failure or pending

    def delivered(self, record_id: int, failure: Failure | None) -> None:
        pending = self.pending.pop(record_id, None)
        if pending is None:
            return
        record = pending.record
        if not self.is_java:
            time.sleep(record.callback_seconds)
            CLIENT_TIME.seconds += record.callback_seconds
        checksum = "/".join(
            str(zlib.crc32(it or b"")) for it in (record.key, record.value)
        )
        kind = "batch-failed" if failure else "acknowledged"
        self.emit(kind, failure, checksum=checksum, record=record.id)
        pending.done.set()
        if failure and self.transactions:
            self.transactions.spoiled.set()
        if failure and pending.on_failed:
            pending.on_failed(record)

    def wait_for(self, pending: Pending) -> None:
        with CLIENT_TIME.waiting():
            while not pending.done.wait(None if self.is_java else 0):
                self.client.poll(10)

    def run_script(self) -> None:
        for number, step in enumerate(self.table.get("script", [])):
            time.sleep(max(0, units.seconds(step.get("at", "0s")) - self.now()))
            name, *words = timeline.split(step["do"])
            if failure := self.call(name, words):
                self.emit("call-returned", failure, call=number)

    def call(self, name: str, words: list[str]) -> Failure | None:
        """Makes one call of a script."""
        if name == "produce":
            return self.produce(
                words[0], dict(word.split("=", 1) for word in words[1:])
            )
        if name == "send_offsets_to_transaction":
            places = [word.rpartition("=") for word in words[1:] if "-" in word]
            rows = [
                (*place.rpartition("-")[::2], offset) for place, _, offset in places
            ]
            return self.client.send_offsets(
                words[0], [(t, int(p), int(o)) for t, p, o in rows]
            )
        timeout = (
            round(units.seconds(words[0].removeprefix("timeout=")) * 1000)
            if words
            else None
        )
        if name == "exit":
            self.exit()
        elif name == "new_producer":
            self.replace_client()
        elif name == "poll":
            self.client.poll(timeout or 0)
        else:
            return self.client.call(name, timeout)
        return None

    def produce(self, topic: str, options: dict[str, str]) -> Failure | None:
        key, value = (
            options[it].encode() if it in options else None for it in ("key", "value")
        )
        partition = int(options["partition"]) if "partition" in options else None
        result = self.send(Record(topic, key, value, partition))
        if isinstance(result, Failure):
            return result
        if options.get("await") == "true":
            self.wait_for(result)
        return None


def append_to(path: str) -> Callable[[str], object]:
    """Writes each line at once, so that a killed process loses none and threads do not mix."""
    file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
    return lambda line: os.write(file, f"{line}\n".encode())


def main() -> None:
    application = Application(json.loads(sys.stdin.readline()))
    application.warm_up()
    application.client.call("close", 0)
    print(json.dumps("ready"), flush=True)
    threading.excepthook = application.crashed
    background(application.run, json.loads(sys.stdin.readline()))
    sys.stdin.read()
    os.killpg(0, signal.SIGKILL)


if __name__ == "__main__":
    main()
