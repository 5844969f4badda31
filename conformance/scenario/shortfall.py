"""Measures how far the player itself falls behind a load's schedule.

A load is also late when its client blocks or its process is paused. The scenario causes those
delays and kdrill predicts them, so they do not count.
"""

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

from scenario.kdrill import Table, Unplayable

EVENT = "load-behind"
# A count may differ by 15% or one second of load. The player may use a third of that share.
SHARE_MAX, SECONDS_MIN = 0.05, 1.0
# A thread reports its shortfall each time that it has grown by this much.
REPORT_SECONDS = 0.1


class RateNotOffered(Unplayable):
    """A run had less load than its scenario, so it says nothing about kdrill."""


class ClientTime(threading.local):
    """The seconds that the current thread has waited for its client since the last `take`."""

    seconds = 0.0

    @contextmanager
    def waiting(self) -> Iterator[None]:
        """Counts a whole block, in place of the waits within it."""
        before, began = self.seconds, time.monotonic()
        yield
        self.seconds = before + time.monotonic() - began

    def take(self) -> float:
        seconds, self.seconds = self.seconds, 0.0
        return seconds


CLIENT_TIME = ClientTime()


class Shortfall:
    """Compares one thread with an ideal one, which spends time only in its client."""

    def __init__(self, pauses: list[tuple[float, float]]) -> None:
        """`pauses` are the periods in which the timeline has stopped the process."""
        self.pauses = pauses
        # When this thread and the ideal one finished their latest record.
        self.actual = self.ideal = 0.0
        # Seconds of the schedule that a closed load has skipped because of the player.
        self.skipped = 0.0

    @property
    def seconds(self) -> float:
        return self.skipped + self.actual - self.ideal

    def sent(self, due: float, now: float, client_seconds: float) -> None:
        paused = sum(
            max(0, min(now, end) - max(self.actual, start))
            for start, end in self.pauses
        )
        self.ideal = min(now, max(self.ideal, due) + client_seconds + paused)
        self.actual = now

    def reschedule(self) -> None:
        """A closed load continues from now, and never makes up for its delay."""
        self.skipped, self.ideal = self.seconds, self.actual


def check(events: list[Table], duration: float) -> None:
    """Raises `RateNotOffered` if any thread fell too far behind."""
    reports = [it for it in events if it["kind"] == EVENT]
    worst = max(reports, key=lambda it: it["seconds"], default=None)
    if worst and worst["seconds"] > max(SHARE_MAX * duration, SECONDS_MIN):
        raise RateNotOffered(
            f"the player could not offer the scenario's rate: producer `{worst['producer']}` "
            f"fell {worst['seconds']:.1f} s behind its schedule in a run of {duration:g} s, "
            "not counting waits for its client. Use an idle machine or a lower rate"
        )
