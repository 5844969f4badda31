#!/usr/bin/env python3
"""Measure what a verdict costs beyond the run as written.

    benches/checks.py target/release/kdrill --baseline /path/to/old/kdrill

Reports ratios of median wall and CPU time. A check with nothing to try is
compared with the baseline's, and the others with the same run without
expectations. Linux only.
"""

import argparse
import os
import statistics
import subprocess
import tempfile
import time
from pathlib import Path

ROUNDS = 9
SCENARIO = """
scenario.duration = "60s"
cluster = {{ brokers = 3, config.min.insync.replicas = 2 }}
topic = [{{ name = "orders", partitions = 6, replication-factor = 3 }}]
timeline = [{{ at = "{at}", do = "{fault}" }}]
expect = [{{ {limits} }}]

[[producer]]
name = "shop"
config.acks = "{acks}"
load = [{{ topic = "orders", rate = {rate}, key.uniform = 1000 }}]
"""
CRASH = "broker kill 1 --for 15s"
SAFE = 'no = ["lost"], max-p99 = "15s"'
# No try fails this limit, so all twenty are played.
TOLERANT = 'min-delivered = "99%"'
# The name, the time, the fault, the limits and the acks of each check.
CHECKS = [
    ("twenty instants", "10s", CRASH, TOLERANT, "1"),
    ("twenty instants of a roll", "10s", "broker restart * --roll", TOLERANT, "1"),
    ("a heartbeat's phase", "11s", CRASH, SAFE, "all"),
    ("a fault in force", "10s", "broker kill 1", SAFE, "all"),
]


def seconds(command: list[str]) -> tuple[float, float]:
    """The wall time and the CPU time of a check that passes."""
    start = time.monotonic()
    child = subprocess.Popen(
        command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    )
    _, status, usage = os.wait4(child.pid, 0)
    if status != 0:
        raise SystemExit(f"{command} did not pass")
    return time.monotonic() - start, usage.ru_utime + usage.ru_stime


def compare(name: str, check: list[str], plain: list[str]) -> None:
    rounds = [(seconds(check), seconds(plain)) for _ in range(ROUNDS)]
    wall, cpu = (
        statistics.median(one[kind] / other[kind] for one, other in rounds)
        for kind in range(2)
    )
    print(f"{name:44} {wall:5.2f} times the wall time, {cpu:5.2f} times the CPU time")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--baseline", required=True)
    args = parser.parse_args()

    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "check.toml"
        options = [str(path), "--brief", "--replay-budget", "0"]
        check = [args.binary, *options]
        for rate in [200, 10_000]:
            path.write_text(
                SCENARIO.format(
                    at="10s", fault=CRASH, limits=SAFE, acks="all", rate=rate
                )
            )
            compare(f"nothing to try, {rate}/s", check, [args.baseline, *options])
            for name, at, fault, limits, acks in CHECKS:
                path.write_text(
                    SCENARIO.format(
                        at=at, fault=fault, limits=limits, acks=acks, rate=rate
                    )
                )
                compare(f"{name}, {rate}/s", check, [*check, "--set", "expect=[]"])


if __name__ == "__main__":
    main()
