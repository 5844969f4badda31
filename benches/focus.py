#!/usr/bin/env python3
"""Compare focused runs of the medium fleet with exact ones, across ten faults.

    benches/focus.py target/release/kdrill --keep /tmp/exact

A figure passes if it is within 10% of the exact run, or within the exact runs' range
over five seeds. Times also pass within one sample. The other four seeds run only when
they are needed. `fleet.py` measures the speed.
"""

import argparse
import csv
import hashlib
import json
import subprocess
import sys
import tempfile
from collections import defaultdict
from dataclasses import dataclass, replace
from pathlib import Path

from fleet import MEDIUM

TOLERANCE = 0.10
SAMPLE_SECONDS = 0.1
SEEDS = [7, 8, 9, 10, 11]
FAULT_AT, REPAIR_AT, END = 5, 25, 50
FOCUS = [f"service{number}" for number in range(5)]
# A service has recovered once none of its records has waited this long.
SLOW_MS = 1000


@dataclass(frozen=True)
class Fault:
    begins: list[str]
    ends: list[str]
    hardware: str = ""


FAULTS = {
    "crash": Fault(["broker kill 2"], ["broker start 2"]),
    "shutdown": Fault(["broker stop 2"], ["broker start 2"]),
    "pause": Fault(["broker pause 2"], ["broker resume 2"]),
    "two-crashes": Fault(
        ["broker kill 2", "broker kill 3"], ["broker start 2", "broker start 3"]
    ),
    "full-disk": Fault(["disk full 2"], ["disk heal 2", "broker start 2"]),
    "cut": Fault(["link cut 2 *"], ["link heal 2 *"]),
    "latency": Fault(["link delay 2 * 200ms"], ["link heal 2 *"]),
    # Only the background load makes the last three faults harmful.
    "slow-disk": Fault(["disk slow 2 4MiB/s"], ["disk heal 2"]),
    "slow-handlers": Fault(["broker slow 2 50ms"], ["broker slow 2 0ms"]),
    "busy-network": Fault(
        ["broker stop 2"],
        ["broker start 2"],
        '[[broker]]\nid = 3\nhost-bandwidth = "100Mbit/s"\n',
    ),
}


def scenario(fault: Fault) -> str:
    """The focused services have small buffers and timeouts, so 50 s show failures."""
    java = """config.buffer.memory = 524288
config.max.block.ms = 1000
config.request.timeout.ms = 5000
config.delivery.timeout.ms = 8000
"""
    rdkafka = """config.queue.buffering.max.kbytes = 256
config.message.timeout.ms = 8000
"""
    text = replace(MEDIUM, seconds=END).scenario()
    for name in FOCUS:
        for client, settings in [("java", java), ("librdkafka", rdkafka)]:
            head = f'name = "{name}"\nclient = "{client}"\n'
            text = text.replace(head, head + settings)
    timeline = [(FAULT_AT, it) for it in fault.begins]
    timeline += [(REPAIR_AT, it) for it in fault.ends]
    entries = "".join(
        f'[[timeline]]\nat = "{at}s"\ndo = "{line}"\n' for at, line in timeline
    )
    text = text.replace('[[timeline]]\nat = "5s"\ndo = "broker kill 2"\n', entries)
    text = text.replace("[cluster]\n", '[cluster]\nappend-rate = "100MiB/s"\n')
    return text + fault.hardware


Series = dict[str, dict[str, list[tuple[float, float]]]]
"""By metric name and subject: the time and the value of each sample."""


def sample(binary: Path, text: str, seed: int, is_focused: bool) -> Series:
    names = ["records-failed", "refusals", "blocked-threads", "longest-wait-ms"]
    paths = [f"producer.{it}-*.kdrill-{name}" for it in FOCUS for name in names]
    paths.append("broker.*.kdrill-bytes-appended")
    with tempfile.TemporaryDirectory() as folder:
        file, report = Path(folder, "fleet.toml"), Path(folder, "report.csv")
        file.write_text(text)
        command = [str(binary), "run", str(file), "--seed", str(seed)]
        command += ["--format", "csv", "--output", str(report)]
        command += ["--focus", ",".join(FOCUS)] if is_focused else []
        command += [word for path in paths for word in ["--metric", path]]
        subprocess.run(command, check=True)
        series: Series = defaultdict(lambda: defaultdict(list))
        with report.open() as rows:
            for row in csv.DictReader(rows):
                subject, _, name = row["path"].rpartition(".kdrill-")
                service = subject.removeprefix("producer.").split("-")[0]
                if service in FOCUS or subject.startswith("broker."):
                    point = (float(row["from_seconds"]), float(row["last"]))
                    series[name][subject].append(point)
    return series


def figures(series: Series) -> dict[str, float]:
    """Times count from the fault, but a recovery after the repair counts from that."""

    def times_above(name: str, limit: float) -> list[float]:
        points = (it for subject in series[name].values() for it in subject)
        return [at for at, value in points if value > limit]

    def total(name: str) -> float:
        return sum(points[-1][1] for points in series[name].values())

    blocked = times_above("blocked-threads", 0) + times_above("refusals", 0)
    recovered = max(times_above("longest-wait-ms", SLOW_MS), default=FAULT_AT)
    since = REPAIR_AT if recovered >= REPAIR_AT else FAULT_AT
    result = {
        "failed records": total("records-failed") + total("refusals"),
        "time to block": min(blocked, default=END) - FAULT_AT,
        "recovery time": recovered - since,
    }
    for broker, points in series["bytes-appended"].items():
        first, last = (
            max(value for at, value in points if at <= time)
            for time in [FAULT_AT, REPAIR_AT]
        )
        result[f"{broker} MB/s"] = (last - first) / (REPAIR_AT - FAULT_AT) / 1e6
    return result


def exact(binary: Path, text: str, seed: int, keep: Path) -> dict[str, float]:
    file = keep / f"{hashlib.sha256(text.encode()).hexdigest()[:16]}-{seed}.json"
    if not file.exists():
        file.write_text(json.dumps(figures(sample(binary, text, seed, False))))
    return dict(json.loads(file.read_text()))


def passes(name: str, value: float, references: list[float]) -> bool:
    slack = SAMPLE_SECONDS if "time" in name else 0
    is_near = abs(value - references[0]) <= max(TOLERANCE * references[0], slack) + 1e-9
    return is_near or min(references) <= value <= max(references)


def compare(binary: Path, fault: str, keep: Path, seeds: list[int]) -> int:
    """Prints the focused services' figures, the worst broker and every miss."""
    text = scenario(FAULTS[fault])
    focused = figures(sample(binary, text, seeds[0], True))
    references: dict[str, list[float]] = defaultdict(list)
    misses: list[str] = []
    for seed in seeds:
        for name, value in exact(binary, text, seed, keep).items():
            references[name].append(value)
        misses = [it for it in focused if not passes(it, focused[it], references[it])]
        if not misses:
            break
    brokers = [it for it in focused if it.startswith("broker.")]
    worst = max(brokers, key=lambda it: abs(focused[it] - references[it][0]))
    for name, value in focused.items():
        if name not in brokers or name == worst or name in misses:
            values = references[name]
            spread = f"{min(values):.1f} to {max(values):.1f}" if values[1:] else ""
            row = f"{fault:14}{name:16}{value:10.1f}{values[0]:10.1f}{spread:>22}"
            print(row + ("  MISS" if name in misses else ""), flush=True)
    return len(misses)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument("--only", nargs="+", choices=FAULTS, default=[*FAULTS])
    parser.add_argument("--seeds", type=int, choices=range(1, 6), default=len(SEEDS))
    parser.add_argument("--keep", type=Path, help="reuse exact figures in this folder")
    args = parser.parse_args()
    binary, seeds = args.kdrill.resolve(), SEEDS[: args.seeds]
    print(f"{'fault':14}{'figure':16}{'focused':>10}{'exact':>10}{'seeds':>22}")
    with tempfile.TemporaryDirectory() as folder:
        keep = args.keep or Path(folder)
        keep.mkdir(parents=True, exist_ok=True)
        misses = sum(compare(binary, fault, keep, seeds) for fault in args.only)
    sys.exit(f"{misses} figures miss their tolerance" if misses else 0)


if __name__ == "__main__":
    main()
