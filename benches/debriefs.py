#!/usr/bin/env python3
"""Compare the CPU time that two builds take to play a game and write its debrief.

    benches/debriefs.py target/release/kdrill --baseline /path/to/old/kdrill

Each game is played with its reference solution, after a restart that is not needed.

A debrief replays the rehearsal about twice for each action.
"""

import argparse
import json
import statistics
import subprocess
import tempfile
from pathlib import Path

from waits import cpu_seconds

GAMES = [f"--variant {number} --twist any" for number in range(1, 11)]
ROUNDS = 3


def named(binary: Path, game: str, folder: Path) -> tuple[str, str]:
    """The arguments that give any build this game, and its script."""
    idle = subprocess.run(
        [str(binary), "rehearse", *game.split(), "--mode=operator", "--format=json"],
        cwd=folder,
        capture_output=True,
        check=False,
    )
    debrief = json.loads(idle.stdout)
    # The summary names the producer whose buffer was fullest.
    producer = debrief["summary"]["buffer"]["text"].split("`")[1]
    lines = [f"at page producer restart {producer}", *debrief["solution"]]
    return debrief["replay"].removeprefix("kdrill rehearse "), "\n".join(lines)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument("--baseline", type=Path, required=True)
    args = parser.parse_args()
    binaries = [args.kdrill.resolve(), args.baseline.resolve()]
    ratios = []
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        for drawn in GAMES:
            game, script = named(binaries[0], drawn, folder)
            (folder / "acts.txt").write_text(script)
            command = f"rehearse {game} --mode operator --script acts.txt"
            rounds = [
                [cpu_seconds(it, command, folder) for it in binaries]
                for _ in range(ROUNDS)
            ]
            new, old = (statistics.median(it) for it in zip(*rounds))
            ratios.append(new / old)
            print(f"{game:52}{new / old:6.2f} times {old:.2f} s", flush=True)
    print(f"{'median':52}{statistics.median(ratios):6.2f} times")


if __name__ == "__main__":
    main()
