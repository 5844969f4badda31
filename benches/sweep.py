#!/usr/bin/env python3
"""Measure how a sweep scales with jobs, and its peak memory with grid size.

    benches/sweep.py target/release/kdrill

One and two jobs alternate, and the median of each is reported. The speed-up means
little unless two cores are idle; "cores used" shows whether they were. Linux only.
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

SCENARIO = """# How large a buffer survives an outage?
scenario = { title = "An outage", duration = "40s", seed = 7 }
cluster = { brokers = 3, link = { rtt = "1ms", bandwidth = "1Gbit/s" } }
topic = [{ name = "orders", partitions = 6, replication-factor = 3 }]
timeline = [
    { at = "10s", do = "link cut checkout *" },
    { at = "20s", do = "link heal checkout *" },
]
expect = [{ metric = "ledger.records-refused", equals = 0 }]

[[producer]]
name = "checkout"
config.max.block.ms = 1000

[[producer.load]]
topic = "orders"
rate = 1000
pacing = "closed"
key = { uniform = 5000, format = "order-{n}" }
value = { bytes = 1024 }
"""
# Many thousands of runs must fit into seconds.
SHORT_RUNS = ["--set", "scenario.duration=200ms", "--set", "timeline=[]"]


@dataclass(frozen=True)
class Cost:
    seconds: float
    cpu_seconds: float
    megabytes: float


def sweep(binary: Path, cells: int, jobs: int, options: list[str]) -> Cost:
    """One sweep of `cells` buffer sizes with four seeds each, into a new results file."""
    with tempfile.TemporaryDirectory() as folder:
        scenario = Path(folder, "outage.toml")
        scenario.write_text(SCENARIO)
        command = [str(binary.resolve()), "sweep", str(scenario), *options]
        command += [
            "--vary",
            f"producer.checkout.config.buffer.memory=4MiB..32MiB:lin{cells}",
        ]
        command += ["--seeds", "4", "--metric", "ledger.records-refused"]
        command += ["--jobs", str(jobs), "--format", "csv"]
        command += ["--results", str(Path(folder, "results.jsonl"))]
        errors = Path(folder, "errors")
        with errors.open("w") as stderr:
            start = time.perf_counter()
            child = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=stderr)
            _, status, usage = os.wait4(child.pid, 0)
            seconds = time.perf_counter() - start
        if status != 0:
            sys.exit(f"{binary} failed:\n{errors.read_text()}")
    return Cost(seconds, usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6)


def speed_up(binary: Path, cells: int, rounds: int) -> None:
    costs: dict[int, list[Cost]] = {1: [], 2: []}
    for _ in range(rounds):
        for jobs, measured in costs.items():
            measured.append(sweep(binary, cells, jobs, []))
    seconds = {}
    print(
        f"{4 * cells} runs of 40 s\n{'jobs':>8}{'wall s':>10}{'cores used':>12}{'MB':>8}"
    )
    for jobs, measured in costs.items():
        seconds[jobs] = statistics.median(it.seconds for it in measured)
        cores = statistics.median(it.cpu_seconds / it.seconds for it in measured)
        megabytes = max(it.megabytes for it in measured)
        print(f"{jobs:8}{seconds[jobs]:10.2f}{cores:12.2f}{megabytes:8.1f}")
    print(f"two jobs are {seconds[1] / seconds[2]:.2f} times as fast as one\n")


def memory(binary: Path, grids: list[int]) -> None:
    print(f"runs of 0.2 s with two jobs\n{'runs':>8}{'wall s':>10}{'MB':>8}")
    for cells in grids:
        cost = sweep(binary, cells, 2, SHORT_RUNS)
        print(f"{4 * cells:8}{cost.seconds:10.2f}{cost.megabytes:8.1f}")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--cells", type=int, default=16, help="for the speed-up")
    parser.add_argument(
        "--grids",
        type=int,
        nargs="+",
        default=[25, 250, 2500],
        help="cells, for memory",
    )
    args = parser.parse_args()
    if args.rounds < 1:
        parser.error("give at least one round")
    speed_up(args.kdrill, args.cells, args.rounds)
    memory(args.kdrill, args.grids)


if __name__ == "__main__":
    main()
