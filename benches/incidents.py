#!/usr/bin/env python3
"""Measure incidents with large backlogs, and the library's reports.

    benches/incidents.py target/release/kdrill --baseline /path/to/old/kdrill

The builds alternate, and the median of each is reported. Linux only.

The time to sample metrics or draw a frame depends on how many partitions have records
waiting, not on the number of records. The exception is the latency by record, which
reads each entry of a short queue and each librdkafka request in flight. With 1,500
partitions, a frame with that latency takes about four times as long for a backlog of 1
GiB as for 32 MiB.
"""

import argparse
import os
import subprocess
import sys
from pathlib import Path

from fleet import Cost, median

LIBRARY = Path(__file__).parent.parent / "scenarios"
NO_REPLAYS = ["--replay-budget", "0"]
LARGE_BUFFER = "producer.trips.config.buffer.memory=1073741824"
LIBRDKAFKA = "producer.trips.client=librdkafka"
LARGE_QUEUE = "producer.trips.config.queue.buffering.max.messages=1000000"
UNPACED = "producer.trips.load.1.rate=max"
# A windowed limit reads the age of the waiting records at every sample.
LATENCY_LIMIT = (
    "expect=[{metric='producer.trips.kdrill-record-latency-recent-p99-ms',"
    "from='1s',to='190s',reduce='max',below=500}]"
)


def full_buffer(*sets: str) -> list[str]:
    """A producer outruns its brokers for a minute, and is then cut off for two."""
    return ["full-buffer", *NO_REPLAYS, *(f"--set={it}" for it in sets)]


def librdkafka(*sets: str) -> list[str]:
    """The same without the lesson, which reads the Java client's metrics."""
    return full_buffer(LIBRDKAFKA, "expect=[]", "narration=[]", *sets)


WORKLOADS = {
    "32-mib": full_buffer(),
    "1-gib": full_buffer(LARGE_BUFFER),
    "32-mib-p99": full_buffer(LATENCY_LIMIT),
    "1-gib-p99": full_buffer(LATENCY_LIMIT, LARGE_BUFFER),
    "max-rate": full_buffer(UNPACED, LARGE_BUFFER),
    "rdkafka": librdkafka(),
    "rdkafka-max-rate": librdkafka(UNPACED, LARGE_QUEUE),
    "rdkafka-no-poll": librdkafka(LARGE_QUEUE, "producer.trips.load.1.poll=never"),
    "full-buffer": ["full-buffer"],
    "five-minutes-cut": ["five-minutes-cut"],
    "ten-quiet": ["ten-quiet-producers"],
    "library": [str(LIBRARY)],
}


def run(binary: Path, name: str) -> Cost:
    """CPU time and peak resident memory. A workload may fail its expectations."""
    command = [str(binary.resolve()), "run", *WORKLOADS[name], "--headless"]
    child = subprocess.Popen(command, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(child.pid, 0)
    if os.waitstatus_to_exitcode(status) not in (0, 1):
        sys.exit(f"{binary} failed on {name}")
    return Cost(usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument("--baseline", type=Path, help="a binary to compare it with")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", nargs="+", choices=WORKLOADS, default=[*WORKLOADS])
    args = parser.parse_args()
    if args.rounds < 1:
        parser.error("give at least one round")
    binaries = [args.kdrill] + ([args.baseline] if args.baseline else [])
    columns = ["CPU s", "MB", "old CPU s", "old MB", "CPU ratio"]
    print(f"{'workload':18}" + "".join(f"{it:>10}" for it in columns))
    for name in args.only:
        rounds = [[run(it, name) for it in binaries] for _ in range(args.rounds)]
        cost, *baselines = (median(list(it)) for it in zip(*rounds, strict=True))
        row = [cost.seconds, cost.megabytes]
        for old in baselines:
            row += [old.seconds, old.megabytes, cost.seconds / old.seconds]
        print(f"{name:18}" + "".join(f"{it:10.2f}" for it in row), flush=True)


if __name__ == "__main__":
    main()
