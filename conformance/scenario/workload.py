"""The records of a `[[producer.load]]` and the times between them."""

import itertools
import random
from collections.abc import Iterator
from pathlib import Path

from scenario import support, units
from scenario.clients import Record
from scenario.kdrill import Table

RAMP_STEP_SECONDS = 0.01


def records(load: Table) -> Iterator[Record]:
    callback = units.seconds(load.get("callback-time", "0s"))
    blocks = load.get("on-refused") == "block"
    pairs = zip(
        keys(load.get("key", "none")), values(load.get("value", {})), strict=False
    )
    for key, value in itertools.islice(pairs, load.get("records")):
        yield Record(load["topic"], key, value, load.get("partition"), callback, blocks)


def keys(spec: str | list[str | Table] | Table) -> Iterator[bytes | None]:
    if isinstance(spec, str):
        yield from itertools.repeat(None)
        return
    table: Table = {"weighted": spec} if isinstance(spec, list) else spec
    count = table.get("uniform") or table.get("cycle") or table.get("count", 1)
    numbers = range(1, count + 1)
    template = table.get("format", "key-{n}")
    weighted = [
        (template.replace("{n}", str(n)), n ** -table.get("zipf", 0)) for n in numbers
    ]
    if "weighted" in table:
        rows = [{"key": it} if isinstance(it, str) else it for it in table["weighted"]]
        weighted = [(row["key"], row.get("weight", 1)) for row in rows]
    names = [name.encode() for name, _ in weighted]
    if "cycle" in table:
        yield from itertools.cycle(names)
    cumulative = list(itertools.accumulate(weight for _, weight in weighted))
    while True:
        yield from random.choices(names, cum_weights=cumulative, k=64)


def values(spec: str | Table) -> Iterator[bytes | None]:
    """Generated values are random: they do not compress, and tell records apart in a log."""
    if isinstance(spec, str):
        yield from itertools.repeat(None)
        return
    if "sample" in spec:
        yield from itertools.cycle(Path(spec["sample"]).read_bytes().splitlines())
    fixed = spec.get("bytes", 1024)
    low, high = (int(units.amount(spec.get(it) or fixed)) for it in ("min", "max"))
    while True:
        yield random.randbytes(random.randint(low, high))


class Pace:
    """The schedule of one of a load's threads."""

    def __init__(self, load: Table, changes: list[tuple[float, float, float]]) -> None:
        """`changes` are steps from `rate` commands; the first replaces all later steps."""
        until = changes[0][0] if changes else float("inf")
        self.steps = [it for it in support.rate_steps(load) if it[0] < until] + changes
        self.threads = load.get("threads", 1)
        self.is_poisson = load.get("arrival") == "poisson"

    def after(self, time: float) -> float:
        """When the record after one at `time` is due."""
        work = self.threads * (random.expovariate(1) if self.is_poisson else 1)
        while True:
            rate, until = self.rate_at(time)
            if rate * (until - time) >= work:
                return float(time + work / rate)
            if until == float("inf"):
                return until
            work, time = work - rate * (until - time), until

    def rate_at(self, time: float) -> tuple[float, float]:
        """The records per second, and until when they hold."""
        rate, until = 0.0, float("inf")
        for start, ramp, target in self.steps:
            if time < start:
                return rate, min(until, start)
            if time < start + ramp:
                rate += (target - rate) * (time - start) / ramp
                until = time + RAMP_STEP_SECONDS
            else:
                rate = target
        return rate, until
