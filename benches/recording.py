#!/usr/bin/env python3
"""Measure recordings against those of another build.

    benches/recording.py target/release/kdrill --baseline /path/to/old/kdrill

Reports the ratio of median CPU times for each recording. Linux only.
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

OUTAGE = str(Path(__file__).parent.parent / "docs/gallery/broker-dies.toml")
TEN_MINUTES = ["--set", "scenario.duration=600s", "--set", "timeline=[]"]
RECORDINGS = {
    "plain.cast": ["full-buffer", *TEN_MINUTES, "--speed", "4", "--fps", "15"],
    "lesson.cast": ["fare-and-payout", "--auto"],
    "lesson-fix.cast": ["hot-key", "--auto", "--fix"],
    "lesson-fix.gif": ["hot-key", "--auto", "--fix"],
    "outage.cast": [OUTAGE, "--auto", "--fix"],
    "outage.gif": [OUTAGE, "--auto", "--fix"],
}
ROUNDS = 3


def cpu_seconds(binary: Path, name: str) -> float:
    with tempfile.TemporaryDirectory() as folder:
        child = subprocess.Popen(
            [binary, "record", *RECORDINGS[name], "-o", Path(folder) / name],
            stderr=subprocess.DEVNULL,
        )
        _, status, usage = os.wait4(child.pid, 0)
    if status != 0:
        sys.exit(f"{binary} failed on {name}")
    return usage.ru_utime + usage.ru_stime


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument(
        "--baseline", type=Path, required=True, help="another build to compare with"
    )
    arguments = parser.parse_args()
    binaries = [arguments.kdrill, arguments.baseline]

    ratios = []
    for name in RECORDINGS:
        rounds = [[cpu_seconds(it, name) for it in binaries] for _ in range(ROUNDS)]
        new, old = map(statistics.median, zip(*rounds, strict=True))
        ratios.append(new / old)
        print(f"{name:16} {new:5.2f} s, {ratios[-1]:.2f} times {old:.2f} s")
    print(f"median           {statistics.median(ratios):.2f} times the CPU")


if __name__ == "__main__":
    main()
