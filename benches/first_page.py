#!/usr/bin/env python3
"""Measure how long `kdrill rehearse` takes to show its briefing and its first page.

    benches/first_page.py target/release/kdrill --baseline /path/to/old/kdrill

Each game starts in a pseudo-terminal. The builds alternate, and the median of each is
reported. Times are wall-clock seconds, so use an idle machine. Linux only.

On the medium fleet the page takes 9 to 12 s with a focus, and about 40 times the CPU
time with `--exact`.
"""

import argparse
import os
import pty
import statistics
import subprocess
import sys
import tempfile
import termios
import time
from dataclasses import dataclass
from pathlib import Path

from fleet import MEDIUM

ROWS, COLUMNS = 36, 120
DASHBOARD = b"\x1b[?1049h"
# Words of the briefing, and of the sentence that the dashboard adds at the first page.
BRIEFING, PAGED = b"call", b"paged."
FLEET = "medium.toml"
GAMES = {
    # A number alone draws the incident.
    "variants": [f"--variant {number}" for number in range(1, 13)],
    "games": [f"--variant {number} --twist any" for number in range(1, 13)],
    # Each start draws another game, so use one round.
    "random": [""] * 40,
    "fleet": [
        f"{name} --on {FLEET} --seed 1" for name in ["slow-acks", "missing-replica"]
    ],
}


@dataclass(frozen=True)
class Start:
    """Seconds from the start of the process."""

    briefing: float
    page: float


def start(binary: Path, game: str, folder: str) -> Start:
    terminal, screen = pty.openpty()
    termios.tcsetwinsize(screen, (ROWS, COLUMNS))
    # A stored attempt would change the next draw.
    home = tempfile.mkdtemp(dir=folder)
    homes = {"XDG_STATE_HOME": home, "XDG_CONFIG_HOME": home}
    began, briefing, output = time.monotonic(), None, b""
    child = subprocess.Popen(
        [str(binary.resolve()), "rehearse", *game.split()],
        stdin=screen,
        stdout=screen,
        stderr=screen,
        cwd=folder,
        env=os.environ | homes | {"TERM": "xterm-256color"},
        start_new_session=True,
    )
    os.close(screen)
    try:
        while True:
            output += os.read(terminal, 65536)
            elapsed = time.monotonic() - began
            if briefing is None and BRIEFING in output:
                briefing = elapsed
            if PAGED in output.partition(DASHBOARD)[2]:
                return Start(briefing or elapsed, elapsed)
    except OSError:
        sys.exit(f"{binary} ended before the page of `{game}`: {output[-300:]!r}")
    finally:
        child.kill()
        child.wait()
        os.close(terminal)


def measure(binaries: list[Path], game: str, rounds: int, folder: str) -> list[Start]:
    starts = [[start(it, game, folder) for it in binaries] for _ in range(rounds)]
    return [
        Start(
            statistics.median(it.briefing for it in of_binary),
            statistics.median(it.page for it in of_binary),
        )
        for of_binary in zip(*starts)
    ]


def report(name: str, starts: list[Start]) -> None:
    new, *baselines = starts
    row = [new.briefing, new.page]
    for old in baselines:
        row += [old.page, new.page / old.page]
    print(f"{name:44}" + "".join(f"{it:10.2f}" for it in row), flush=True)


def percentile(starts: tuple[Start, ...], percent: int) -> Start:
    def of(times: list[float]) -> float:
        return statistics.quantiles(times, n=100, method="inclusive")[percent - 1]

    return Start(of([it.briefing for it in starts]), of([it.page for it in starts]))


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument("--baseline", type=Path, help="a binary to compare it with")
    parser.add_argument("--rounds", type=int, choices=range(1, 10), default=3)
    parser.add_argument("--only", nargs="+", choices=GAMES, default=[*GAMES])
    args = parser.parse_args()
    binaries = [args.kdrill] + ([args.baseline] if args.baseline else [])
    columns = ["briefing", "page"] + (["old page", "ratio"] if args.baseline else [])
    print(f"{'game':44}" + "".join(f"{it:>10}" for it in columns))
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, FLEET).write_text(MEDIUM.scenario())
        for group in args.only:
            results = []
            for game in GAMES[group]:
                results.append(measure(binaries, game, args.rounds, folder))
                report(game, results[-1])
            for percent in [50, 90]:
                summary = [percentile(it, percent) for it in zip(*results)]
                report(f"p{percent} of {group}", summary)


if __name__ == "__main__":
    main()
