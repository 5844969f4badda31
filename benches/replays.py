#!/usr/bin/env python3
"""Measure what a tested answer costs, against the same run without replays.

    benches/replays.py target/release/kdrill

Reports ratios of median wall time and peak memory. Linux only.
"""

import argparse
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path

from fleet import Cost, median

FOLDER = Path(__file__).parent.parent / "tests/fixtures/remedies"
NAMES = ["acks1", "diskfull", "hotkey", "noisy", "roll", "stalls"]
ROUNDS = 3


def run(binary: Path, name: str, options: list[str]) -> Cost:
    start = time.monotonic()
    child = subprocess.Popen(
        [binary, FOLDER / f"{name}.toml", "--headless", *options],
        stdout=subprocess.DEVNULL,
    )
    _, status, usage = os.wait4(child.pid, 0)
    if status != 0:
        sys.exit(f"{binary} failed on {name}")
    return Cost(time.monotonic() - start, usage.ru_maxrss * 1024 / 1e6)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    binary = parser.parse_args().kdrill
    ratios = []
    for name in NAMES:
        rounds = [
            [run(binary, name, ["--replay-budget", "0"]), run(binary, name, [])]
            for _ in range(ROUNDS)
        ]
        bare, tested = (median(list(costs)) for costs in zip(*rounds, strict=True))
        ratios.append(tested.seconds / bare.seconds)
        memory = tested.megabytes / bare.megabytes
        print(
            f"{name:9} {ratios[-1]:.1f} times {bare.seconds:.2f} s, "
            f"{memory:.1f} times {bare.megabytes:.0f} MB"
        )
    print(f"median    {statistics.median(ratios):.1f} times the wall time")


if __name__ == "__main__":
    main()
