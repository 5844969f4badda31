"""The transaction loop that all loads of a producer share, as in `load_transaction.rs`."""

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from enum import Enum, auto
from typing import TYPE_CHECKING

from scenario import units
from scenario.clients import Failure
from scenario.kdrill import Table
from scenario.shortfall import CLIENT_TIME

if TYPE_CHECKING:
    from scenario.application import Application

OPERATIONS = {
    "init_transactions": "initTransactions",
    "begin_transaction": "beginTransaction",
    "commit_transaction": "commitTransaction",
    "abort_transaction": "abortTransaction",
}


class Phase(Enum):
    NEW = auto()
    READY = auto()
    OPEN = auto()
    BROKEN = auto()


class Transactions:
    def __init__(self, application: "Application", load: Table) -> None:
        self.application = application
        self.ends, self.on_fenced = load["transaction"], load.get("on-fenced", "exit")
        # Held for every transactional call and every send.
        self.lock = threading.RLock()
        self.phase = Phase.NEW
        # Set if a record has failed, so that the transaction can only be aborted.
        self.spoiled = threading.Event()
        self.records, self.since = 0, 0.0
        # Threads that have records left to send.
        self.busy_threads = 0

    @contextmanager
    def sending(self) -> Iterator[None]:
        """Waits for an open transaction, and keeps other threads from ending it."""
        with CLIENT_TIME.waiting():
            self.lock.acquire()
        try:
            self.advance()
            yield
        finally:
            self.lock.release()

    def count(self, refusal: Failure | None) -> None:
        """Counts one send. librdkafka's full queue is no error of the transaction."""
        if refusal is None:
            self.records += 1
        elif self.application.is_java or not refusal.retriable:
            self.spoiled.set()

    def finish(self) -> None:
        with self.lock:
            self.busy_threads -= 1
            self.advance()

    def advance(self) -> None:
        """Makes calls until a transaction takes records, or the last one has ended."""
        with CLIENT_TIME.waiting(), self.lock:
            while True:
                if self.phase is Phase.NEW:
                    self.enter(Phase.READY, "init_transactions")
                elif self.phase is Phase.BROKEN:
                    self.give_up_client()
                elif self.phase is Phase.READY and self.busy_threads:
                    self.spoiled.clear()
                    self.records, self.since = 0, self.application.now()
                    self.enter(Phase.OPEN, "begin_transaction")
                elif self.phase is Phase.OPEN and self.spoiled.is_set():
                    self.enter(Phase.READY, "abort_transaction")
                elif self.phase is Phase.OPEN and self.is_due():
                    if self.call("commit_transaction"):
                        self.phase = Phase.READY
                    else:
                        self.spoiled.set()
                else:
                    return

    def is_due(self) -> bool:
        if "records" in self.ends:
            return bool(self.records >= self.ends["records"] or not self.busy_threads)
        age = self.application.now() - self.since
        is_old = self.records > 0 and age >= units.seconds(self.ends["every"])
        return is_old or not self.busy_threads

    def enter(self, phase: Phase, call: str) -> None:
        self.phase = phase if self.call(call) else Phase.BROKEN

    def call(self, name: str) -> bool:
        """Repeats a call for as long as the client allows. Returns whether it succeeded."""
        application = self.application
        limit = float(application.request["config"].get("max.block.ms", 60_000)) / 1000
        while True:
            began = application.now()
            failure = application.client.call(name)
            if failure is None:
                return True
            application.emit(
                "transaction-call-failed", failure, operation=OPERATIONS[name]
            )
            if application.is_java:
                # Only a call that ran out of `max.block.ms` can be resumed.
                is_resumable = application.now() - began >= limit * 0.99
                is_resumable &= failure.error == "TimeoutException"
            else:
                is_abort = name == "abort_transaction" and failure.requires_abort
                is_resumable = failure.retriable or is_abort
            if not is_resumable:
                return False

    def give_up_client(self) -> None:
        if self.on_fenced == "exit":
            self.application.exit()
        time.sleep(units.seconds(self.on_fenced["rebuild-after"]))
        self.application.replace_client()
        self.phase = Phase.NEW
