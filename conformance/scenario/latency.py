"""The latency of a producer's records, from the first call of `send()` to the result."""

import math

from scenario.kdrill import Table

# `record-kept` follows a refusal after which the application will try again.
WAITS = ("send-called", "record-kept")


def by_record(events: list[Table], end: float) -> list[float]:
    """In seconds. A record without a result counts at its age at the process's exit, or at `end`."""
    called: dict[int, float] = {}
    ended: dict[int, float] = {}
    for event in sorted(events, key=lambda it: it["at_seconds"]):
        at: float = event["at_seconds"]
        if at > end:
            break
        if event["kind"] in WAITS:
            called.setdefault(event["record"], at)
            ended.pop(event["record"], None)
        elif event["kind"] == "application-exited":
            ended = dict.fromkeys(called, at) | ended
        elif "record" in event:
            ended[event["record"]] = at
    return [ended.get(record, end) - at for record, at in called.items()]


def p99_ms(seconds: list[float]) -> float | None:
    """By nearest rank. None without records."""
    if not seconds:
        return None
    return round(1000 * sorted(seconds)[math.ceil(len(seconds) * 99 / 100) - 1], 2)
