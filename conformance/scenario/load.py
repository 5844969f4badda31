"""The threads of one `[[producer.load]]`."""

import threading
import time
from collections import deque
from contextlib import nullcontext
from dataclasses import replace
from typing import TYPE_CHECKING

from scenario import shortfall, units, workload
from scenario.clients import Failure, Record
from scenario.kdrill import Table
from scenario.links import background
from scenario.shortfall import CLIENT_TIME

if TYPE_CHECKING:
    from scenario.application import Application, Pending

# A waiting thread checks this often whether its transaction must end.
TICK_SECONDS = 0.01
# A shorter delay is scheduling noise, which a closed load makes up for.
NOISE_SECONDS = 0.05
QUEUE_FULL_PAUSE_MS = 10


class Load:
    def __init__(
        self, application: "Application", table: Table, pace: workload.Pace
    ) -> None:
        self.application, self.table, self.pace = application, table, pace
        self.records = workload.records(table)
        self.lock = threading.Lock()
        self.busy_threads = pace.threads
        # Records to send again. After a spill, they wait for a send that succeeds.
        self.backlog: deque[Record] = deque()
        self.is_backlog_open = False
        poll = "never" if application.is_java else table.get("poll", {"every": 1})
        self.calls_per_poll = poll["every"] if isinstance(poll, dict) else None
        self.poll_seconds = units.seconds(poll) if isinstance(poll, str) else 0
        self.calls = 0
        awaits = table.get("await", "none")
        self.await_every = (
            awaits["every"] if isinstance(awaits, dict) else int(awaits == "each")
        )

    def start(self) -> None:
        start, threads = self.application.request["start"], self.pace.threads
        if self.application.transactions:
            self.application.transactions.busy_threads += threads
        for number in range(1, threads + 1):
            first = start + (self.pace.after(start) - start) * number / threads
            background(self.run, first)
        if self.poll_seconds:
            background(self.poll_forever, self.poll_seconds)

    def poll_forever(self, seconds: float) -> None:
        while True:
            time.sleep(seconds)
            self.application.client.poll()

    def run(self, due: float) -> None:
        application = self.application
        awaited: list[Pending] = []
        behind, reported = shortfall.Shortfall(application.request["pauses"]), 0.0
        while taken := self.next_record():
            record, is_resent = taken
            if not is_resent:
                self.wait_until(due)
            pending = self.send(record, is_resent)
            awaited += [pending] if pending and self.await_every else []
            has_awaited = bool(awaited) and len(awaited) >= self.await_every
            while has_awaited and awaited:
                application.wait_for(awaited.pop())

            now = application.now()
            behind.sent(due, now, CLIENT_TIME.take())
            if behind.seconds > reported + shortfall.REPORT_SECONDS:
                reported = behind.seconds
                application.emit(shortfall.EVENT, seconds=reported)

            is_late = has_awaited or now - due > NOISE_SECONDS
            if self.table.get("pacing", "closed") == "closed" and is_late:
                behind.reschedule()
                due = self.pace.after(now)
            elif not is_resent:
                due = self.pace.after(due)
        self.finish()

    def next_record(self) -> tuple[Record, bool] | None:
        """The record, and whether it comes from the backlog."""
        with self.lock:
            is_open = self.is_backlog_open and self.backlog
            if not is_open and (record := next(self.records, None)):
                return record, False
            return (self.backlog.popleft(), True) if self.backlog else None

    def wait_until(self, due: float) -> None:
        transactions = self.application.transactions
        while (left := due - self.application.now()) > 0:
            if transactions:
                transactions.advance()
                transactions.spoiled.wait(min(left, TICK_SECONDS))
            else:
                time.sleep(min(left, 60))

    def send(self, record: Record, is_resent: bool) -> "Pending | None":
        application, transactions = self.application, self.application.transactions
        policy = self.table.get("on-refused", "drop")
        while True:
            began, waited = application.now(), CLIENT_TIME.seconds
            with transactions.sending() if transactions else nullcontext():
                result = application.send(record, self.on_failed)
                if transactions:
                    transactions.count(result if isinstance(result, Failure) else None)
            self.calls += 1
            if self.calls_per_poll and self.calls % self.calls_per_poll == 0:
                application.client.poll()
            if not isinstance(result, Failure):
                self.is_backlog_open = True
                return result
            if result.retriable and policy != "drop":
                application.emit("record-kept", record=record.id)
            if not result.retriable or policy in ("drop", "spill"):
                if result.retriable and policy == "spill":
                    self.is_backlog_open = False
                    (self.backlog.appendleft if is_resent else self.backlog.append)(
                        record
                    )
                return None
            self.pause_before_retry(policy)
            # The client had no space, so a faster attempt would have gained nothing.
            CLIENT_TIME.seconds = waited + application.now() - began

    def pause_before_retry(self, policy: str | Table) -> None:
        if isinstance(policy, dict):
            time.sleep(units.seconds(policy["pause"]))
        elif self.calls_per_poll:
            self.application.client.poll(QUEUE_FULL_PAUSE_MS)
        elif not self.application.is_java:
            time.sleep(QUEUE_FULL_PAUSE_MS / 1000)

    def on_failed(self, record: Record) -> None:
        policy = self.table.get("on-failed", "count")
        if policy == "exit":
            self.application.exit()
        if policy in ("resend", "spill"):
            self.backlog.append(replace(record))
            self.is_backlog_open |= policy == "resend"

    def finish(self) -> None:
        """Ends the load, then goes on polling and resending what fails later."""
        application = self.application
        if application.transactions:
            application.transactions.finish()
        with self.lock:
            self.busy_threads -= 1
            if self.busy_threads:
                return
        at_end = self.table.get("at-end", "idle")
        if at_end == "exit":
            application.exit()
        if at_end != "idle":
            application.client.call(at_end)
        while at_end != "close":
            time.sleep(TICK_SECONDS)
            if self.calls_per_poll:
                application.client.poll()
            if self.backlog:
                self.send(self.backlog.popleft(), is_resent=True)
