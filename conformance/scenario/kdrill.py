"""Runs the `kdrill` binary."""

import csv
import json
import os
import shutil
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Table = dict[str, Any]

ROOT = Path(__file__).resolve().parents[2]
# Every expectation held, one failed, or one is inconclusive.
VERDICTS = (0, 1, 3)
ACKNOWLEDGED = "kdrill-records-acked"


class Unplayable(Exception):
    """The scenario cannot be played. The message is for the user."""


@dataclass(frozen=True)
class Simulation:
    """The JSON report and the trace of a headless run."""

    report: Table
    events: list[Table]
    # By producer: the start of each 0.1 s sample in which records were acknowledged.
    acknowledgements: dict[str, list[float]]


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
        samples = output(*run, "--format=csv", f"--metric=producer.*.{ACKNOWLEDGED}")
        return Simulation(report, read_lines(trace), acknowledgements(samples))


def acknowledgements(samples: str) -> dict[str, list[float]]:
    times: dict[str, list[float]] = {}
    counts: dict[str, float] = {}
    for row in csv.DictReader(samples.splitlines()):
        path, _, metric = row["path"].rpartition(".")
        name = path.removeprefix("producer.")
        if metric == ACKNOWLEDGED:
            if float(row["last"]) > counts.get(name, 0):
                times.setdefault(name, []).append(float(row["from_seconds"]))
            counts[name] = float(row["last"])
    return times


def read_lines(path: Path) -> list[Table]:
    """The complete lines of an NDJSON file; a killed writer may leave a partial one."""
    return [json.loads(line) for line in path.read_text().split("\n")[:-1]]
