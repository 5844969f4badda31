"""Runs the `kdrill` binary."""

import csv
import json
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Table = dict[str, Any]

ROOT = Path(__file__).resolve().parents[2]
# Every expectation held, one failed, or one is inconclusive.
VERDICTS = (0, 1, 3)
ACKNOWLEDGED = "kdrill-records-acked"
P99 = "kdrill-record-latency-p99-ms"


class Unplayable(Exception):
    """The scenario cannot be played. The message is for the user."""


@dataclass(frozen=True)
class Simulation:
    """The JSON report and the trace of a headless run."""

    report: Table
    events: list[Table]
    # By producer: the start of each 0.1 s sample in which records were acknowledged.
    acknowledgements: dict[str, list[float]]
    # By producer, at the end of the run. One without records has none.
    p99_ms: dict[str, float]


def binary() -> str:
    built = ROOT / "target" / "release" / "kdrill"
    found = os.environ.get("KDRILL") or (str(built) if built.exists() else None)
    found = found or shutil.which("kdrill")
    if not found:
        raise Unplayable("no kdrill: run `cargo build --release`, or set KDRILL")
    return found


def output(*arguments: str) -> str:
    """Standard output, whatever the scenario's expectations say."""
    command = [binary(), *arguments]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode not in VERDICTS:
        raise Unplayable(result.stderr.strip().removeprefix("error: "))
    return result.stdout


def simulate(scenario: str, *flags: str) -> Simulation:
    with tempfile.TemporaryDirectory(prefix="kdrill-conformance-") as folder:
        trace = Path(folder, "trace")
        run = ("run", scenario, *flags)
        report = json.loads(output(*run, "--format=json", f"--trace={trace}"))
        metrics = [f"--metric=producer.*.{it}" for it in (ACKNOWLEDGED, P99)]
        samples = output(*run, "--format=csv", *metrics)
        p99_ms = {name: value for name, _, value in rows_of(P99, samples)}
        return Simulation(report, read_lines(trace), acknowledgements(samples), p99_ms)


def rows_of(metric: str, samples: str) -> Iterator[tuple[str, float, float]]:
    """The producer, the start and the last value of each sample."""
    for row in csv.DictReader(samples.splitlines()):
        path, _, name = row["path"].rpartition(".")
        if name == metric:
            producer = path.removeprefix("producer.")
            yield producer, float(row["from_seconds"]), float(row["last"])


def acknowledgements(samples: str) -> dict[str, list[float]]:
    times: dict[str, list[float]] = {}
    counts: dict[str, float] = {}
    for name, at, count in rows_of(ACKNOWLEDGED, samples):
        if count > counts.get(name, 0):
            times.setdefault(name, []).append(at)
        counts[name] = count
    return times


def read_lines(path: Path) -> list[Table]:
    """The complete lines of an NDJSON file; a killed writer may leave a partial one."""
    return [json.loads(line) for line in path.read_text().split("\n")[:-1]]
