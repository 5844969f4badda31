"""Plays generated operator sequences on real brokers, and compares kdrill with each step.

Exits with 0 if every sequence agrees, 1 if one differs, and 2 if they cannot be played.
"""

import argparse
import json
import os
import signal
import subprocess
import sys
import tempfile
from collections import Counter
from dataclasses import asdict, replace
from pathlib import Path

from harness.cluster import ClusterFailed
from harness.driver import interrupt
from harness.java import JavaFailed
from harness.node import KAFKA_VERSION
from harness.process import EndedEarly
from scenario.kdrill import ROOT, Table

from sequences import player
from sequences.draw import Sequence, draw, running

RECORDINGS = ROOT / "tests" / "golden" / "real" / "sequences"
ATTEMPTS_MAX = 3


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="conformance/run sequences", description=__doc__
    )
    parser.add_argument(
        "sequences",
        nargs="+",
        metavar="SEED|FILE",
        help="a seed, or a JSON file with `replicas`, `config`, `acks` and `steps`",
    )
    parser.add_argument(
        "--save",
        metavar="SET",
        help="keep each recording as tests/golden/real/sequences/SET-NAME.json",
    )
    parser.add_argument(
        "--shrink",
        action="store_true",
        help="remove steps from a sequence that differs, for as long as it still does",
    )
    return parser.parse_args()


def named(word: str) -> tuple[str, Sequence]:
    if word.isdigit():
        return word, draw(int(word))
    document = json.loads(Path(word).read_text())
    sequence = Sequence(**document.get("sequence", document))
    if not running(sequence.steps):
        raise ClusterFailed(f"{word}: a broker command does not fit the broker's state")
    return Path(word).stem, sequence


def comparer() -> str:
    """The test program that replays a recording in kdrill; `KDRILL_COMPARER` names a built one."""
    if built := os.environ.get("KDRILL_COMPARER"):
        return built
    build = ["cargo", "test", "--test=conformance", "--no-run", "--message-format=json"]
    lines = subprocess.check_output(build, cwd=ROOT, text=True).splitlines()
    messages = [it for it in map(json.loads, lines) if it.get("executable")]
    return str(next(it for it in messages if it["profile"]["test"])["executable"])


def record(lab: player.Lab, program: str, sequence: Sequence) -> Table:
    """`first_try` has what differs from the model as it is now, at the first step that does."""
    recording: Table = {
        "kafka": KAFKA_VERSION,
        "cluster": player.CLUSTER,
        "producer": player.PRODUCER,
        "consumer": player.CONSUMER,
        "records": player.RECORDS,
        "sequence": asdict(sequence),
        "observed": lab.play(sequence),
    }
    path = lab.folder / "recording.json"
    path.write_text(json.dumps(recording))
    test = [program, "--ignored", "--exact", "sequences::compare_one_recording"]
    environment = os.environ | {"KDRILL_RECORDING": str(path)}
    subprocess.run(test, env=environment, stdout=subprocess.DEVNULL, check=True)
    differences = json.loads(path.with_suffix(".out").read_text())
    first = [it for it in differences if it["step"] == differences[0]["step"]]
    return {"first_try": first} | recording


def shrink(lab: player.Lab, program: str, recording: Table) -> Table:
    """Cuts the steps after the first difference, then tries without each earlier one."""
    sequence = Sequence(**recording["sequence"])
    steps = sequence.steps[: recording["first_try"][0]["step"]]
    for index in reversed(range(len(steps) - 1)):
        fewer = steps[:index] + steps[index + 1 :]
        if running(fewer):
            attempt = record(lab, program, replace(sequence, steps=fewer))
            if attempt["first_try"]:
                steps, recording = fewer, attempt
    return recording


def save(path: Path, recording: Table) -> None:
    """One line for each observation, so that a change shows."""
    path.parent.mkdir(parents=True, exist_ok=True)
    head = json.dumps({k: v for k, v in recording.items() if k != "observed"})
    observed = ",\n".join(map(json.dumps, recording["observed"]))
    unfinished = path.with_suffix(".unfinished")
    unfinished.write_text(f'{head[:-1]},\n"observed": [\n{observed}\n]}}\n')
    unfinished.replace(path)


def play(
    name: str,
    sequence: Sequence,
    lab: player.Lab,
    program: str,
    arguments: argparse.Namespace,
) -> bool:
    """Prints the result, and returns whether the sequence agrees."""
    print(f"Sequence {name}", file=sys.stderr, flush=True)
    recording = record(lab, program, sequence)
    if recording["first_try"] and arguments.shrink:
        recording = shrink(lab, program, recording)
    if arguments.save:
        save(RECORDINGS / f"{arguments.save}-{name}.json", recording)
    print(f"{name}: {'differs' if recording['first_try'] else 'agrees'}")
    for difference in recording["first_try"]:
        print(f"  {difference['text']}")
    sys.stdout.flush()
    return not recording["first_try"]


def main() -> int:
    arguments = parse_arguments()
    sequences, program = [*map(named, arguments.sequences)], comparer()
    results: list[bool] = []
    failures: Counter[int] = Counter()
    while len(results) < len(sequences):
        try:
            with (
                tempfile.TemporaryDirectory(prefix="kdrill-conformance-") as folder,
                player.Lab(Path(folder)) as lab,
            ):
                lab.prepare()
                for name, sequence in sequences[len(results) :]:
                    results.append(play(name, sequence, lab, program, arguments))
        except ClusterFailed as failure:
            # Now and then, a broker that starts never catches up with the controller.
            failures[len(results)] += 1
            if failures[len(results)] == ATTEMPTS_MAX:
                raise
            reason = str(failure).splitlines()[0].rstrip(":")
            print(f"{reason}; trying again on a new cluster", file=sys.stderr)
    print(f"{sum(results)} of {len(results)} agree")
    return int(not all(results))


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt)
    try:
        sys.exit(main())
    except (
        ClusterFailed,
        JavaFailed,
        EndedEarly,
        OSError,
        subprocess.CalledProcessError,
    ) as failure:
        print(f"error: {failure}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)
