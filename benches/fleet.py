#!/usr/bin/env python3
"""Measure production-shaped fleets, optionally beside another build of kdrill.

    benches/fleet.py target/release/kdrill --baseline /path/to/old/kdrill
    benches/fleet.py target/release/kdrill --only medium-6s --instructions
    benches/fleet.py --print large > large.toml

The builds alternate, and the median of each is reported. Instruction counts need
valgrind; unlike times, they do not depend on the machine's load. Linux only.
"""

import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path

EXPRESSIONS = [
    "kafka_server_replicamanager_underreplicatedpartitions",
    "sum by (topic) (kafka_cluster_partition_underreplicated)",
    "sum by (instance) (kafka_cluster_partition_underminisr)",
    "sum by (consumergroup, topic) (delta(kafka_consumergroup_lag[5m]))",
    "kafka_consumergroup_lag",
    "sum by (topic) (rate(kafka_topic_partition_current_offset[1m]))",
    "count by (topic) (kafka_topic_partition_in_sync_replica < 3)",
    "sum by (instance) (kafka_log_log_size)",
    "avg_over_time(kafka_producer_producer_metrics_record_retry_rate[1m])",
    "1 - up",
]


def alert(number: int) -> str:
    expression = EXPRESSIONS[number % len(EXPRESSIONS)]
    return f"""
[[alert]]
name = "Rule{number}"
expr = "{expression} > {number // len(EXPRESSIONS)}"
"""


@dataclass(frozen=True)
class Fleet:
    """One service and one consumer group per topic. Broker 2 crashes after 5 s."""

    brokers: int
    topics: int
    partitions: int
    pods: int
    rate: int = 200
    seconds: int = 20
    idle_partitions: int = 0
    has_rules: bool = False
    focus: int = 0
    """How many of the first services are in focus; 0 runs all of them exactly."""
    background_rate: int = 1
    background_pods: int = 1
    """Factors for the services outside the focus."""

    def records(self) -> int:
        factor = self.background_rate * self.background_pods
        services = self.focus + (self.topics - self.focus) * factor
        return services * self.pods * self.rate * self.seconds

    def scenario(self) -> str:
        names = [f"service{number}" for number in range(self.focus)]
        focus = f"focus = {json.dumps(names)}\n" if names else ""
        text = f"""# How does a fleet take the crash of a broker?
[scenario]
format = 1
title = "A fleet"
duration = "{self.seconds}s"
seed = 7
{focus}
[cluster]
brokers = {self.brokers}
link = {{ rtt = "1ms", bandwidth = "10Gbit/s" }}

[[timeline]]
at = "5s"
do = "broker kill 2"
"""
        text += "".join(self.service(number) for number in range(self.topics))
        if self.idle_partitions:
            text += f"""
[[topic]]
name = "idle"
partitions = {self.idle_partitions}
replication-factor = 3
"""
        if self.has_rules:
            text += "".join(alert(number) for number in range(50))
        return text

    def service(self, number: int) -> str:
        pods, rate = self.pods, self.rate
        if number >= self.focus:
            pods, rate = pods * self.background_pods, rate * self.background_rate
        return f"""
[[topic]]
name = "topic{number}"
partitions = {self.partitions}
replication-factor = 3
config.min.insync.replicas = 2

[[producer]]
name = "service{number}"
client = "{"librdkafka" if number % 4 == 3 else "java"}"
count = {pods}

[[producer.load]]
topic = "topic{number}"
rate = {rate}
arrival = "poisson"
pacing = "open"
key = {{ uniform = 10000, format = "id-{{n}}" }}
value = {{ bytes = 500 }}

[[consumer]]
group = "readers{number}"
topic = "topic{number}"
members = 3
rate = 50000
"""


@dataclass(frozen=True)
class OneProducer:
    """The workload of the same name in `engine.rs`: full batches and no replication."""

    rate: int = 1_000_000
    seconds: int = 60

    def records(self) -> int:
        return self.rate * self.seconds

    def scenario(self) -> str:
        return f"""# How fast is one producer?
[scenario]
format = 1
title = "One producer"
duration = "{self.seconds}s"
seed = 1

[cluster]
brokers = 3
link = {{ rtt = "1ms", bandwidth = "100Gbit/s" }}

[[topic]]
name = "events"
partitions = 12
replication-factor = 1

[[producer]]
name = "trips"

[[producer.load]]
topic = "events"
rate = {self.rate}
pacing = "closed"
key = {{ zipf = 1.1, count = 5000, format = "tenant-{{n}}" }}
value = {{ bytes = 100 }}
"""


SMALL = Fleet(brokers=3, topics=4, partitions=12, pods=3)
MEDIUM = Fleet(brokers=12, topics=50, partitions=48, pods=6)
LARGE = Fleet(brokers=30, topics=200, partitions=50, pods=5)
WORKLOADS: dict[str, Fleet | OneProducer] = {
    "small": SMALL,
    "medium": MEDIUM,
    "medium-6s": replace(MEDIUM, seconds=6),
    "medium-50-rules": replace(MEDIUM, has_rules=True),
    "large": LARGE,
    "large-focus": replace(LARGE, focus=5),
    "focus-rate-x10": replace(LARGE, focus=5, background_rate=10),
    "focus-pods-x10": replace(LARGE, focus=5, background_pods=10),
    "partitions-x10": replace(SMALL, partitions=120),
    "producers-x10": replace(SMALL, pods=30),
    "duration-x10": replace(SMALL, seconds=200),
    "idle-partitions": replace(SMALL, idle_partitions=10_000),
    "one-producer": OneProducer(),
}
# The first release needs many minutes and several GB for one, and has no PromQL
# or focus.
WITHOUT_BASELINE = {"large", "medium-50-rules"} | {
    name for name in WORKLOADS if "focus" in name
}


@dataclass(frozen=True)
class Cost:
    seconds: float
    megabytes: float


@cache
def without_replays(binary: Path) -> list[str]:
    """Reports replay a small run to test its causes, which would hide how it scales."""
    usage = subprocess.check_output([binary.resolve(), "run", "--help"], text=True)
    return ["--replay-budget", "0"] if "--replay-budget" in usage else []


def command(binary: Path, scenario: Path) -> list[str]:
    run = [str(binary.resolve()), "run", str(scenario), "--headless"]
    return run + without_replays(binary)


def builds_for(name: str, binaries: list[Path]) -> list[Path]:
    return binaries[:1] if name in WITHOUT_BASELINE else binaries


def instructions(binary: Path, scenario: Path) -> int:
    """The instructions of one headless run, in all of its threads."""
    counts = scenario.with_suffix(".cachegrind")
    valgrind = ["valgrind", "--tool=cachegrind", "--cache-sim=no"]
    valgrind.append(f"--cachegrind-out-file={counts}")
    child = subprocess.run(
        valgrind + command(binary, scenario), capture_output=True, check=False
    )
    if child.returncode != 0:
        sys.exit(f"{binary} failed on {scenario.stem} under valgrind")
    _, summary = counts.read_text().rsplit("summary:", 1)
    return int(summary)


def count_instructions(names: list[str], binaries: list[Path]) -> None:
    columns = ["million", "per record", "old million", "ratio"]
    print(f"\n{'instructions':16}" + "".join(f"{it:>12}" for it in columns))
    with tempfile.TemporaryDirectory() as folder:
        for name in names:
            scenario = Path(folder, f"{name}.toml")
            scenario.write_text(WORKLOADS[name].scenario())
            builds = builds_for(name, binaries)
            count, *baselines = (instructions(it, scenario) for it in builds)
            row = f"{name:16}{count / 1e6:12.0f}"
            row += f"{count / WORKLOADS[name].records():12.0f}"
            for old in baselines:
                row += f"{old / 1e6:12.0f}{count / old:12.3f}"
            print(row, flush=True)


def run(binary: Path, scenario: Path) -> Cost:
    """CPU time and peak resident memory of one headless run."""
    child = subprocess.Popen(command(binary, scenario), stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(child.pid, 0)
    if status != 0:
        sys.exit(f"{binary} failed on {scenario.stem}")
    return Cost(usage.ru_utime + usage.ru_stime, usage.ru_maxrss * 1024 / 1e6)


def median(costs: list[Cost]) -> Cost:
    return Cost(
        statistics.median(cost.seconds for cost in costs),
        statistics.median(cost.megabytes for cost in costs),
    )


def measure(
    names: list[str], binaries: list[Path], rounds: int
) -> dict[str, list[Cost]]:
    """Each round runs every workload, so that a slow minute affects all of them."""
    costs: dict[str, dict[int, list[Cost]]] = {name: {} for name in names}
    with tempfile.TemporaryDirectory() as folder:
        for _ in range(rounds):
            for name in names:
                scenario = Path(folder, f"{name}.toml")
                scenario.write_text(WORKLOADS[name].scenario())
                for index, binary in enumerate(builds_for(name, binaries)):
                    costs[name].setdefault(index, []).append(run(binary, scenario))
    return {name: [median(it) for it in costs[name].values()] for name in names}


def report(results: dict[str, list[Cost]]) -> None:
    columns = ["CPU s", "x real", "us/record", "MB", "x small"]
    columns += ["old CPU s", "old MB", "speed-up"]
    print(f"{'workload':16}" + "".join(f"{it:>10}" for it in columns))
    for name, (cost, *baselines) in results.items():
        workload = WORKLOADS[name]
        small = results["small"][0].seconds if "small" in results else float("nan")
        row = [
            cost.seconds,
            workload.seconds / cost.seconds,
            cost.seconds * 1e6 / workload.records(),
            cost.megabytes,
            cost.seconds / small,
        ]
        for old in baselines:
            row += [old.seconds, old.megabytes, old.seconds / cost.seconds]
        print(f"{name:16}" + "".join(f"{it:10.2f}" for it in row))


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, nargs="?", help="the binary to measure")
    parser.add_argument("--baseline", type=Path, help="a binary to compare it with")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", nargs="+", choices=WORKLOADS, default=[*WORKLOADS])
    parser.add_argument("--print", choices=WORKLOADS, help="print a scenario and exit")
    parser.add_argument(
        "--instructions",
        action="store_true",
        help="also count instructions, which takes about 15 times as long as a run",
    )
    args = parser.parse_args()
    if args.print:
        print(WORKLOADS[args.print].scenario(), end="")
    elif args.kdrill is None or args.rounds < 1:
        parser.error("give a binary and at least one round")
    elif args.instructions and shutil.which("valgrind") is None:
        parser.error("--instructions needs valgrind")
    else:
        binaries = [args.kdrill] + ([args.baseline] if args.baseline else [])
        report(measure(args.only, binaries, args.rounds))
        if args.instructions:
            count_instructions(args.only, binaries)


if __name__ == "__main__":
    main()
