#!/usr/bin/env python3
"""Measure what a tested answer costs, against the same run without replays.

    benches/replays.py target/release/kdrill
    benches/replays.py target/release/kdrill --baseline /path/to/old/kdrill

Reports ratios of median wall time and peak memory. With a baseline, it compares
the CPU time of both builds instead, with and without replays. Linux only.
"""

import argparse
import os
import statistics
import subprocess
import sys
import time
from dataclasses import astuple, dataclass
from pathlib import Path

FOLDER = Path(__file__).parent.parent / "tests/fixtures/remedies"
NAMES = ["acks1", "diskfull", "hotkey", "noisy", "roll", "stalls"]
NO_REPLAYS = ["--replay-budget", "0"]
ROUNDS = 3


@dataclass(frozen=True)
class Usage:
    wall_seconds: float
    cpu_seconds: float
    megabytes: float


def run(binary: Path, name: str, options: list[str]) -> Usage:
    start = time.monotonic()
    child = subprocess.Popen(
        [binary, FOLDER / f"{name}.toml", "--headless", *options],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    _, status, usage = os.wait4(child.pid, 0)
    if status != 0:
        sys.exit(f"{binary} failed on {name}")
    return Usage(
        wall_seconds=time.monotonic() - start,
        cpu_seconds=usage.ru_utime + usage.ru_stime,
        megabytes=usage.ru_maxrss * 1024 / 1e6,
    )


def medians(name: str, commands: list[tuple[Path, list[str]]]) -> list[Usage]:
    """Runs the commands in turn, and returns the median usage of each."""
    rounds = [
        [run(binary, name, options) for binary, options in commands]
        for _ in range(ROUNDS)
    ]
    return [
        Usage(*map(statistics.median, zip(*map(astuple, runs), strict=True)))
        for runs in zip(*rounds, strict=True)
    ]


def against_no_replays(binary: Path) -> None:
    ratios = []
    for name in NAMES:
        bare, tested = medians(name, [(binary, NO_REPLAYS), (binary, [])])
        ratios.append(tested.wall_seconds / bare.wall_seconds)
        memory = tested.megabytes / bare.megabytes
        print(
            f"{name:9} {ratios[-1]:.1f} times {bare.wall_seconds:.2f} s, "
            f"{memory:.1f} times {bare.megabytes:.0f} MB"
        )
    print(f"median    {statistics.median(ratios):.1f} times the wall time")


def against_baseline(binary: Path, baseline: Path) -> None:
    for label, options in [("summary", NO_REPLAYS), ("tested answer", [])]:
        ratios = []
        for name in NAMES:
            new, old = medians(name, [(binary, options), (baseline, options)])
            ratios.append(new.cpu_seconds / old.cpu_seconds)
            print(f"{name:9} {ratios[-1]:.2f} times {old.cpu_seconds:.2f} s")
        print(f"median    {statistics.median(ratios):.2f} times the CPU for a {label}")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument("--baseline", type=Path, help="another build to compare with")
    arguments = parser.parse_args()
    if arguments.baseline:
        against_baseline(arguments.kdrill, arguments.baseline)
    else:
        against_no_replays(arguments.kdrill)


if __name__ == "__main__":
    main()
