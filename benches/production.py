#!/usr/bin/env python3
"""Measure the tested answer for incidents of production size, and check it.

    benches/production.py target/release/kdrill [NAME...]

Reports its CPU time against the run without replays, and its peak memory. It then
runs the proposed fix exactly, and compares its missed and late records with those
that the report gave. Linux only.

Smaller scenarios get no coarse copy, and nearly all the time of their replays is the
engine's.
"""

import argparse
import json
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).parent / "production"
NO_REPLAYS = ["--replay-budget", "0"]
# The keys of a fix's changes, and where the summary has each.
FIGURES = {
    "records_failed": ("delivery", "records_failed"),
    "records_late": ("latency", "records_late"),
    "lag_peak": ("consumers", "lag_peak"),
}


@dataclass(frozen=True)
class Run:
    report: dict[str, Any]
    cpu_seconds: float
    megabytes: float

    def figure(self, key: str) -> float:
        row, field = FIGURES[key]
        return float((self.report["summary"].get(row) or {}).get(field) or 0)


def run(binary: Path, name: str, options: list[str]) -> Run:
    command = [str(binary), str(FOLDER / f"{name}.toml"), "--format", "json", *options]
    child = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    assert child.stdout is not None
    text = child.stdout.read()
    _, status, usage = os.wait4(child.pid, 0)
    if status != 0:
        sys.exit(f"{binary} failed on {name}")
    seconds = usage.ru_utime + usage.ru_stime
    return Run(json.loads(text), seconds, usage.ru_maxrss * 1024 / 1e6)


def measure(binary: Path, name: str) -> None:
    bare, tested = run(binary, name, NO_REPLAYS), run(binary, name, [])
    fix = tested.report["problems"][0]["fix"]
    fixed = run(binary, name, NO_REPLAYS + [f"--set={it}" for it in fix["set"]])
    errors = [
        abs(it["after"] - fixed.figure(it["name"]))
        for it in fix["changes"]
        if it["name"] in FIGURES and it["subject"] is None
    ]
    before, after = (sum(map(it.figure, FIGURES)) for it in (bare, fixed))
    print(
        f"{name:14} {tested.cpu_seconds / bare.cpu_seconds:.2f} times "
        f"{bare.cpu_seconds:.1f} s, {tested.megabytes:.0f} MB; the fix {fix['verdict']}"
        f", leaves {len(fixed.report['problems'])} problems, and its {len(errors)} "
        f"figures are within {max(errors) / max(before, after):.2%} of the harm",
        flush=True,
    )


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument("names", nargs="*", help="incidents in benches/production")
    arguments = parser.parse_args()
    for name in arguments.names or sorted(it.stem for it in FOLDER.glob("*.toml")):
        measure(arguments.kdrill, name)


if __name__ == "__main__":
    main()
