#!/usr/bin/env python3
"""Measure what users wait for, in a scenario of each of several shapes.

    benches/waits.py target/release/kdrill [--baseline /path/to/old/kdrill]

Reports the CPU time of each command, and its ratio to one run of the scenario
without replays. The dashboard is driven by key scripts. Linux only.

Each undo simulates again from its change, so ten undos take 6.8 to 15 times the plain
run.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path

SECONDS = 120
PLAIN = "run s.toml --brief --replay-budget 0"
RECORD = "record s.toml --speed 64 -o out.cast --keys"
COMMANDS = {
    "tested answer": "run s.toml --brief",
    "check": "check s.toml",
    "diff": "diff s.toml --b linger.ms=20 --brief",
    "sweep of 4": "sweep s.toml --vary linger.ms=5,10,20,40",
    "shot": "shot s.toml -o out.png",
    "record --auto": "record s.toml --auto -o out.cast",
    "runbook": "runbook runbook.md s.toml",
    "alerts": "alerts rules.yml s.toml",
    "dashboard start": f"{RECORD} start.keys",
    "play and wait": f"{RECORD} wait.keys",
    "play and 10 seeks": f"{RECORD} seek.keys",
    "play and 10 undos": f"{RECORD} undo.keys",
    "play and what-if": f"{RECORD} what-if.keys",
}
# These read no scenario of the user's.
OTHERS = {
    "list": "list",
    "show": "show full-buffer",
    "metrics": "metrics",
    "explain": "explain TimeoutException",
    "new": "new",
    "lint": "lint producer.properties",
    "keys": "keys --partitions 12 one two",
    "learn": "learn --list",
    "swarm": "swarm --runs 5 --seed 1",
    "completions": "completions bash",
    "man": "man",
    "schema": "schema",
}
RULES = """groups:
  - name: replicas
    rules:
      - alert: UnderReplicated
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
"""


def scenario(partitions: int, producers: int, rate: int, faults: int) -> str:
    """An outage that fails records, and brief delays of one link."""
    step = 1000 * SECONDS // (faults + 1)
    delays = (
        f"{{ at = '{step * it}ms', do = 'link delay app 2 {it}ms --for 50ms' }}"
        for it in range(1, faults + 1)
    )
    outage = "{ at = '30s', do = 'link cut app 1 --for 50s' }"
    return f"""scenario.duration = '{SECONDS}s'
cluster.brokers = 3
consumer = [{{ group = 'mail', topic = 'orders', members = 2 }}]
topic = [{{ name = 'orders', partitions = {partitions}, replication-factor = 3 }}]
timeline = [{", ".join([outage, *delays])}]
[[producer]]
name = 'app'
count = {producers}
config.delivery.timeout.ms = 35000
load = [{{ topic = 'orders', rate = {rate}, key.uniform = 10000 }}]
"""


SHAPES = {
    "small": scenario(6, 2, 100, 0),
    "1,000 partitions": scenario(1000, 2, 500, 0),
    "200 producers": scenario(12, 200, 5, 0),
    "1,000 faults": scenario(6, 2, 100, 1000),
}


def typed(*lines: str) -> str:
    return "".join(f'type ":{it}"\npress Enter\n' for it in lines)


def files() -> dict[str, str]:
    pause = "at 110s press space\n"
    changes = "".join(
        f"at {10 * it}s press space\n"
        + typed(f"link delay app 3 {it}ms")
        + "press space\n"
        for it in range(1, 11)
    )
    scripts = {
        "start": "",
        "wait": pause + "wait 10m\n",
        "seek": pause + typed(*(f"goto {it * 37 % 110}s" for it in range(1, 11))),
        "undo": changes + pause + typed(*["undo"] * 10),
        "what-if": pause + typed("what-if linger.ms=20") + "wait 3s\n",
    }
    return {
        **{f"{name}.keys": text + "press q\n" for name, text in scripts.items()},
        "runbook.md": "```sh\nkafka-topics.sh --describe --topic orders\n```\n",
        "rules.yml": RULES,
        "producer.properties": "acks=all\nlinger.ms=20\n",
    }


def cpu_seconds(binary: Path, command: str, folder: Path) -> float:
    child = subprocess.Popen(
        [binary.resolve(), *command.split()],
        cwd=folder,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    _, status, usage = os.wait4(child.pid, 0)
    # The other codes are verdicts.
    if os.waitstatus_to_exitcode(status) not in (0, 1, 3):
        sys.exit(f"{binary} failed: {command}")
    return usage.ru_utime + usage.ru_stime


def measure(binaries: list[Path], commands: dict[str, str], folder: Path) -> None:
    plain = cpu_seconds(binaries[0], PLAIN, folder)
    print(f"  {'plain run':18} {plain:6.2f} s")
    for name, command in commands.items():
        new, *old = (cpu_seconds(it, command, folder) for it in binaries)
        against = "".join(f", {new / it:.2f} of the baseline" for it in old)
        print(f"  {name:18} {new:6.2f} s, {new / plain:4.1f} runs{against}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument("--baseline", type=Path, help="another build to compare with")
    arguments = parser.parse_args()
    binaries = [it for it in (arguments.kdrill, arguments.baseline) if it]

    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for file, text in files().items():
            (folder / file).write_text(text)
        for shape, text in SHAPES.items():
            print(shape)
            (folder / "s.toml").write_text(text)
            measure(binaries, COMMANDS | (OTHERS if shape == "small" else {}), folder)


if __name__ == "__main__":
    main()
