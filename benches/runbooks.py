#!/usr/bin/env python3
"""Measure the CPU time that `kdrill runbook` takes for its verdict.

    benches/runbooks.py target/release/kdrill --baseline /path/to/old/kdrill

The builds alternate, and the median of each is reported. Linux only.
"""

import argparse
import os
import statistics
import subprocess
import tempfile
from pathlib import Path

CLUSTER = """
scenario = { title = "Shop", duration = "60s" }
cluster = { brokers = 3 }

[[topic]]
name = "orders"
partitions = 12
replication-factor = 3
config.min.insync.replicas = 2

[[producer]]
name = "shop"
load = [{ topic = "orders", rate = 2000, key = { uniform = 5000 }, value.bytes = 500 }]

[[consumer]]
group = "billing"
topic = "orders"
members = 3
"""
SCENARIO = "shop.toml"
GROW = "kafka-topics.sh --alter --topic orders --partitions 24"
RESTART = "kubectl rollout restart deploy/shop"
STOP, START = (f"kubectl scale deploy/shop --replicas={it}" for it in (0, 1))
# The scenario and the commands of each runbook.
WORKLOADS = {
    "inspection": (SCENARIO, ["kafka-topics.sh --describe"]),
    "rolling-restart": (
        SCENARIO,
        ["for n in 1 2 3; do broker restart $n; sleep 60; done"],
    ),
    "unclean-restart": (
        SCENARIO,
        [
            "for n in 1 2 3; do ssh kafka-$n pkill -9 java; broker start $n; sleep 60; done"
        ],
    ),
    "safe-growth": (
        SCENARIO,
        [GROW, "kubectl rollout restart deploy/billing", "sleep 30", RESTART],
    ),
    "skipping-growth": (SCENARIO, [GROW, RESTART]),
    "pause": (SCENARIO, [STOP, "sleep 60", START]),
    "resolved": ("missing-replica", ["disk resize 2 750GB", "broker start 2"]),
    "unresolved": ("slow-acks", ["kafka-topics.sh --describe"]),
}


def cpu_seconds(binary: Path, scenario: str, folder: Path) -> float:
    """A runbook may fail, but must be played."""
    command = [str(binary.resolve()), "runbook", "runbook.md", scenario]
    child = subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(child.pid, 0)
    if os.waitstatus_to_exitcode(status) not in (0, 1):
        raise SystemExit(f"{binary} gave no verdict for {scenario}")
    return usage.ru_utime + usage.ru_stime


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("--baseline", type=Path, required=True)
    parser.add_argument("--rounds", type=int, default=5)
    arguments = parser.parse_args()
    builds = [arguments.baseline, arguments.binary]

    print(f"{'runbook':18}{'baseline':>10}{'CPU':>10}{'ratio':>8}")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / SCENARIO).write_text(CLUSTER)

        for workload, (scenario, commands) in WORKLOADS.items():
            block = "\n".join(["```sh", *commands, "```"])
            (folder / "runbook.md").write_text(block)
            rounds = [
                [cpu_seconds(build, scenario, folder) for build in builds]
                for _ in range(arguments.rounds)
            ]
            old, new = (statistics.median(it) for it in zip(*rounds, strict=True))
            print(f"{workload:18}{old:9.2f}s{new:9.2f}s{new / old:8.2f}")


if __name__ == "__main__":
    main()
