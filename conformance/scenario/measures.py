"""The values that are compared, and their tolerances.

`tests/conformance/scenarios.rs` reads the same values from the simulation.
"""

import re
from collections import Counter
from itertools import pairwise

from scenario import latency, support
from scenario.kdrill import Simulation, Table
from scenario.plan import Plan
from scenario.player import Run

# A count, a time or None if it never happened, or a sorted list of errors.
Value = float | list[str] | None
Values = dict[str, Value]

SHARE = 0.15
# The controller checks sessions every 1.125 s, at a phase that a recording cannot choose.
TIME_SECONDS = 1.2
GAP = "longest gap between acknowledgements, s"
P99 = "p99 latency by record, ms"
# Without a stall, p99 is that of a new client's first records, or of a wait for a processor.
LATENCY_MS = 250
# These counts depend on what is in flight at one instant, not on the duration of a fault.
HARMS = ("duplicates", "failed but stored", "acknowledged but lost")
HARM_RECORDS = 2
# Where the application meets an error, by event kind.
PLACES = {
    "batch-failed": "callback",
    "unassigned-failed": "callback",
    "record-refused": "send",
    "transaction-call-failed": "call",
    "call-returned": "call",
}
ADDRESS, NUMBER = re.compile(r"[\w.:/-]+:\d+/\w+"), re.compile(r"(\B-)?\d+(\.\d+)?")


def predicted(plan: Plan, simulation: Simulation) -> Values:
    ledgers, events = simulation.report["ledger"]["producers"], simulation.events
    values: Values = {}
    for producer in plan.producers:
        ledger = Counter(ledgers.get(producer.name, {}))
        kinds = ("acked_present", "lost_acknowledged", "unconfirmed")
        acknowledged = sum(ledger[f"records_{kind}"] for kind in kinds)
        values |= of_producer(producer.name, acknowledged, events)
        times = simulation.acknowledgements.get(producer.name, [])
        values[f"{producer.name}: {GAP}"] = longest_gap(plan, times)
        values[f"{producer.name}: {P99}"] = simulation.p99_ms.get(producer.name)
    if plan.keeps_logs:
        totals = simulation.report["totals"]
        values["duplicates"] = totals["records_duplicated"]
        values["failed but stored"] = totals["records_failed_present"]
        values["acknowledged but lost"] = totals["records_lost_acknowledged"]
        markers = Counter(
            it["result"] for it in events if it["kind"] == "marker-written"
        )
        values |= {f"{kind} markers": markers[kind] for kind in ("COMMIT", "ABORT")}
        values |= log_ends(simulation.report)
    return values


def log_ends(report: Table) -> Counter[str]:
    ends: Counter[str] = Counter()
    for name, partition in report["partitions"].items():
        ends[f"log end of {name.rpartition('-')[0]}"] += partition["log_end_offset"]
    return ends


def recorded(plan: Plan, run: Run, reads_logs: bool = True) -> Values:
    events = [it for it in run.events if it["at_seconds"] <= plan.duration]
    acknowledged = [it for it in events if it["kind"] == "acknowledged"]
    values: Values = {}
    for producer in plan.producers:
        times = [
            it["at_seconds"] for it in acknowledged if it["producer"] == producer.name
        ]
        values |= of_producer(producer.name, len(times), events)
        values[f"{producer.name}: {GAP}"] = longest_gap(plan, times)
        own = [it for it in events if it["producer"] == producer.name]
        latencies = latency.by_record(own, plan.duration)
        values[f"{producer.name}: {P99}"] = latency.p99_ms(latencies)
    if not (reads_logs and plan.keeps_logs):
        return values
    logs = [log for partitions in run.logs.values() for log in partitions]
    stored = Counter(record for log in logs for record in log["records"])
    # Checksums identify records only if no two acknowledged ones are equal.
    if len({it["checksum"] for it in acknowledged}) == len(acknowledged):
        failed = [it for it in events if it["kind"] == "batch-failed"]
        values["duplicates"] = stored.total() - len(stored)
        values["failed but stored"] = sum(it["checksum"] in stored for it in failed)
        lost = [it for it in acknowledged if it["checksum"] not in stored]
        values["acknowledged but lost"] = len(lost)
    markers = Counter(marker for log in logs for marker in log["markers"])
    values |= {f"{kind} markers": markers[kind] for kind in ("COMMIT", "ABORT")}
    for topic, partitions in run.logs.items():
        values[f"log end of {topic}"] = sum(log["end"] for log in partitions)
    return values


def of_producer(name: str, acknowledged: int, events: list[Table]) -> Values:
    own = [it for it in events if it.get("producer") == name]
    failures = [it for it in own if it["kind"] in PLACES and "error" in it]
    at = {
        place: [it for it in failures if PLACES[it["kind"]] == place]
        for place in PLACES.values()
    }
    values: Values = {
        "acknowledged": acknowledged,
        "failed": sum(it.get("records", 1) for it in at["callback"]),
        "refused": len(at["send"]),
        "exits": sum(it["kind"] == "application-exited" for it in own),
        "first failed callback, s": first(at["callback"]),
        "first refused send, s": first(at["send"]),
        "first failed call, s": first(at["call"]),
        "first wait for memory, s": first(
            [it for it in own if it["kind"] == "pool-exhausted"]
        ),
        "errors": sorted(set(map(error_text, failures))),
    }
    return {f"{name}: {key}": value for key, value in values.items()}


def longest_gap(plan: Plan, times: list[float]) -> float:
    """The start and the end of the run count as acknowledgements."""
    ordered = sorted([0, *times, plan.duration])
    return round(max(after - before for before, after in pairwise(ordered)), 2)


def first(events: list[Table]) -> float | None:
    return min((round(it["at_seconds"], 2) for it in events), default=None)


def error_text(event: Table) -> str:
    """Where it surfaced, its class, and its message without addresses and numbers."""
    step = f"step {event['call'] + 1}" if "call" in event else PLACES[event["kind"]]
    message = NUMBER.sub("N", ADDRESS.sub("BROKER", event["message"]))
    return f"{event.get('operation', step)}: {event['error']}: {message}"


def tolerance(plan: Plan, name: str, real: Value) -> float:
    """How far a prediction may be from one recorded value. Zero must be zero, and vice versa."""
    if real is None or isinstance(real, list) or real == 0:
        return 0
    if name in HARMS:
        return harm_tolerance(real)
    if name.endswith(P99):
        return round(max(SHARE * real, LATENCY_MS), 2)
    if name.endswith(GAP):
        return round(max(SHARE * real, TIME_SECONDS), 2)
    if name.endswith(", s"):
        fault = min((command.at for command in plan.commands), default=0)
        return round(max(SHARE * (real - fault), TIME_SECONDS), 2)
    second_of_load = sum(support.peak_rate(it.table) for it in plan.producers)
    counts_records = not name.endswith(("markers", "exits"))
    return round(max(SHARE * real, second_of_load * counts_records), 2)


def harm_tolerance(real: float) -> float:
    return round(max(SHARE * real, HARM_RECORDS), 2) if real else 0


def agrees(prediction: Value, real: Value, allowed: float) -> bool:
    if (
        isinstance(prediction, int | float)
        and isinstance(real, int | float)
        and prediction
    ):
        return abs(prediction - real) <= allowed
    return prediction == real
