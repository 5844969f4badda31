"""Plays a scenario with real clients and brokers on loopback, and compares kdrill with them.

Exits with 0 if one run agrees in every value, 1 if none does, and 2 if the scenario cannot be played.
A run in which the player could not offer the scenario's rate is neither compared nor saved.
"""

import argparse
import json
import signal
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import confluent_kafka  # type: ignore[import-not-found]
from harness.cluster import ClusterFailed
from harness.driver import interrupt
from harness.java import JavaFailed
from harness.process import EndedEarly

from scenario import kdrill, measures, player, served
from scenario import plan as plans
from scenario.kdrill import Table, Unplayable
from scenario.measures import Value
from scenario.plan import Plan
from scenario.shortfall import RateNotOffered

RECORDINGS = kdrill.ROOT / "tests" / "golden" / "real" / "scenarios"
OTHER_SEEDS = range(101, 109)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="conformance/run scenario", description=__doc__
    )
    parser.add_argument(
        "scenario", metavar="FILE", help="a file or a built-in scenario"
    )
    parser.add_argument(
        "--runs", type=int, default=1, metavar="N", help="default: 1; 0 only predicts"
    )
    parser.add_argument(
        "--save",
        action="store_true",
        help="keep the first prediction and all runs in tests/golden/real/scenarios",
    )
    parser.add_argument(
        "--served",
        action="store_true",
        help="run the client against `kdrill serve`, and compare with the saved runs",
    )
    parser.add_argument(
        "--keep", type=Path, metavar="DIR", help="keep logs and events in DIR"
    )
    return parser.parse_args()


def main() -> int:
    arguments = parse_arguments()
    plan = plans.read(arguments.scenario)
    for item in plan.not_played:
        print(f"Not played: {item}", flush=True)
    for item in plan.substitutes:
        print(f"Plays {item}", flush=True)
    if arguments.save and plan.not_played:
        raise Unplayable("--save needs a scenario that is played whole")
    path = RECORDINGS / f"{Path(arguments.scenario).stem}.json"
    if arguments.served:
        runs = json.loads(path.read_text())["runs"]
        with workspace(arguments.keep) as folder:
            values = served.play(plan, arguments.scenario, folder)
        return int(print_comparison(values, runs) > 0)
    prediction = measures.predicted(plan, kdrill.simulate(arguments.scenario))
    recording: Table = {"first_prediction": prediction, "runs": []}
    if arguments.save and path.exists():
        recording = json.loads(path.read_text())
    if arguments.save:
        save(path, recording)

    discarded = 0
    for number in range(arguments.runs):
        print(f"Run {number + 1} of {arguments.runs}", file=sys.stderr, flush=True)
        try:
            recording["runs"].append(record(plan, arguments.keep))
        except RateNotOffered as reason:
            print(f"Run {number + 1} is not compared, because {reason}", flush=True)
            discarded += 1
        if arguments.save:
            save(path, recording)
    if 0 < discarded == arguments.runs:
        raise Unplayable("no run reached the scenario's rate")

    misses = print_comparison(prediction, recording["runs"])
    if recording["runs"]:
        partly = f"; {len(plan.not_played)} not played (see above)" * bool(
            plan.not_played
        )
        print(
            f"\n{misses or 'No'} value{'s' * (misses > 1)} outside the tolerance of the closest run{partly}"
        )
    if misses:
        print_other_seeds(arguments.scenario, plan, recording["runs"])
    return int(misses > 0)


def print_other_seeds(scenario: str, plan: Plan, runs: list[Table]) -> None:
    """Tells a random outcome from a fault of the model."""
    agreeing = []
    for seed in map(str, OTHER_SEEDS):
        values = measures.predicted(plan, kdrill.simulate(scenario, "--seed", seed))
        if not differences(values, runs):
            agreeing.append(seed)
    found = (
        f"kdrill agrees with --seed {' or '.join(agreeing)}"
        if agreeing
        else "none agrees"
    )
    print(f"Of {len(OTHER_SEEDS)} other seeds, {found}")


def recorded(name: str, runs: list[Table]) -> list[tuple[Any, float]]:
    """A value and its tolerance, from each run that has it."""
    runs = [it for it in runs if name in it["values"]]
    if name in measures.HARMS:
        # Older recordings have a wider tolerance for these.
        values = [it["values"][name] for it in runs]
        return [(it, measures.harm_tolerance(it)) for it in values]
    return [(it["values"][name], it["tolerances"].get(name, 0)) for it in runs]


def differences(prediction: measures.Values, runs: list[Table]) -> set[str]:
    """The values outside their tolerance, in the run that has the fewest."""

    def of(run: Table) -> set[str]:
        return {
            name
            for name, value in prediction.items()
            for real in recorded(name, [run])
            if not measures.agrees(value, *real)
        }

    return min(map(of, runs), key=len, default=set())


@contextmanager
def workspace(keep: Path | None) -> Iterator[Path]:
    if keep:
        keep.mkdir(parents=True, exist_ok=True)
        yield Path(tempfile.mkdtemp(prefix="run-", dir=keep.resolve()))
    else:
        with tempfile.TemporaryDirectory(prefix="kdrill-conformance-") as folder:
            yield Path(folder)


def record(plan: Plan, keep: Path | None) -> Table:
    with workspace(keep) as folder:
        run = player.play(plan, folder)
    values = measures.recorded(plan, run)
    allowed = {
        name: measures.tolerance(plan, name, real) for name, real in values.items()
    }
    return {
        "kafka": plan.release,
        "librdkafka": confluent_kafka.libversion()[0],
        "values": values,
        "tolerances": {name: it for name, it in allowed.items() if it},
        "remarks": run.remarks,
    }


def save(path: Path, recording: Table) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    unfinished = path.with_suffix(".unfinished")
    runs = ",\n".join(map(json.dumps, recording["runs"]))
    first = json.dumps(recording["first_prediction"])
    unfinished.write_text(f'{{"first_prediction": {first},\n"runs": [\n{runs}\n]}}\n')
    unfinished.replace(path)


def print_comparison(prediction: measures.Values, runs: list[Table]) -> int:
    """Prints the values that are not zero everywhere. Returns how many differ from the closest run."""
    different, width = differences(prediction, runs), max(map(len, prediction))
    print(f"\n  {'':{width}}  {'predicted':>9}  recorded")
    for name, value in prediction.items():
        real, is_different = recorded(name, runs), name in different
        mark = "✗" if is_different else " "
        if isinstance(value, list):
            for error in sorted({*value, *(error for it, _ in real for error in it)}):
                seen = sum(error in it for it, _ in real)
                is_predicted = error in value
                own = mark if seen != len(real) * is_predicted else " "
                row = f"{'yes' if is_predicted else 'no':>9}  in {seen} of {len(real)}"
                print(f"{own} {name:{width}}  {row}\n      {error}")
        elif value or any(it for it, _ in real):
            cells = [
                shown(it) + f" ±{allowed:g}" * bool(allowed) for it, allowed in real
            ]
            print(
                f"{mark} {name:{width}}  {shown(value):>9}  {', '.join(cells) or '-'}"
            )
    for number, run in enumerate(runs, 1):
        for remark in run["remarks"]:
            print(f"Run {number}: {remark}")
    return len(different)


def shown(value: Value) -> str:
    return "never" if value is None else str(value)


if __name__ == "__main__":
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt)
    try:
        sys.exit(main())
    except (Unplayable, ClusterFailed, JavaFailed, EndedEarly, OSError) as failure:
        print(f"error: {failure}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)
