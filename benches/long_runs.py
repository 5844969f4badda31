#!/usr/bin/env python3
"""Measure how a quiet transactional run grows with its duration.

    benches/long_runs.py target/release/kdrill /path/to/old/kdrill

Reports the dashboard's peak memory after eight simulated hours, and the ratio of CPU
times for four hours and for 24 minutes with a read_committed group. Linux only.
"""

import argparse
import os
import pty
import select
import subprocess
import sys
import tempfile
import termios
from pathlib import Path

from fleet import median, run

SCENARIO = """
scenario = {{ title = "A long run", duration = "{duration}" }}
cluster.brokers = 3
topic = [{{ name = "orders", partitions = 3, replication-factor = 3 }}]
consumer = [{consumer}]
[[producer]]
name = "checkout"
config.transactional.id = "checkout"
load = [{{ topic = "orders", rate = 5, key.uniform = 50, transaction.every = "1s" }}]
"""
READER = '{ group = "billing", topic = "orders", isolation = "read_committed" }'
# A word of the end card.
ENDED = b"another"
SILENCE_SECONDS_MAX = 120
ROUNDS = 5


def write(folder: str, duration: str, consumer: str) -> Path:
    path = Path(folder, f"{duration}.toml")
    path.write_text(SCENARIO.format(duration=duration, consumer=consumer))
    return path


def dashboard_megabytes(binary: Path, folder: str) -> float:
    terminal, screen = pty.openpty()
    termios.tcsetwinsize(screen, (36, 120))
    homes = {"XDG_STATE_HOME": folder, "XDG_CONFIG_HOME": folder}
    child = subprocess.Popen(
        [binary, write(folder, "8h", ""), "--speed", "max"],
        stdin=screen,
        stdout=screen,
        stderr=screen,
        env=os.environ | homes | {"TERM": "xterm-256color"},
        start_new_session=True,
    )
    os.close(screen)
    try:
        output = b""
        while ENDED not in output:
            if not select.select([terminal], [], [], SILENCE_SECONDS_MAX)[0]:
                sys.exit(f"{binary} did not reach the end")
            output = output[-len(ENDED) :] + os.read(terminal, 65536)
            if b"end the tour" in output:
                os.write(terminal, b"\x1b")
    finally:
        child.kill()
        os.close(terminal)
    _, _, usage = os.wait4(child.pid, 0)
    return usage.ru_maxrss * 1024 / 1e6


def cpu_ratio(binary: Path, folder: str) -> float:
    scenarios = [write(folder, duration, READER) for duration in ["24m", "4h"]]
    rounds = [[run(binary, it) for it in scenarios] for _ in range(ROUNDS)]
    short, long = (median(list(costs)) for costs in zip(*rounds, strict=True))
    return long.seconds / short.seconds


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, nargs="+", help="the binaries to measure")
    for binary in parser.parse_args().kdrill:
        with tempfile.TemporaryDirectory() as folder:
            megabytes = dashboard_megabytes(binary.resolve(), folder)
            ratio = cpu_ratio(binary, folder)
        print(f"{binary}: {megabytes:.0f} MB; {ratio:.1f} times the CPU time")


if __name__ == "__main__":
    main()
