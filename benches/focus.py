#!/usr/bin/env python3
"""Compare focused runs of the medium fleet with exact ones, across ten faults.

    benches/focus.py target/release/kdrill --keep /tmp/exact

A figure passes if it is within 10% of the exact run, or within the exact runs' range
over five seeds. Times also pass within one sample. The other four seeds run only when
they are needed. `fleet.py` measures the speed.

The largest errors of a focused run, against the range of five exact seeds: with a slow
disk, 5,857 failed records against 3,533 to 5,092, because they wait close to their
timeout; with a saturated interface, 7,140 against 10,285 to 11,684; and with a full
disk, 1.7 s until send() blocks against 0.7 to 1.0 s.
"""

import argparse
import hashlib
import json
import subprocess
import sys
import tempfile
from collections import defaultdict
from dataclasses import dataclass, replace
from pathlib import Path

from fleet import MEDIUM

TOLERANCE = 0.10
SAMPLE_SECONDS = 0.1
SEEDS = [7, 8, 9, 10, 11]
FAULT_AT, REPAIR_AT, END = 5, 25, 50
FOCUS = [f"service{number}" for number in range(5)]
# A service has recovered once none of its records has waited this long.
SLOW_MS = 1000


@dataclass(frozen=True)
class Fault:
    begins: list[str]
    ends: list[str]
    hardware: str = ""


FAULTS = {
    "crash": Fault(["broker kill 2"], ["broker start 2"]),
    "shutdown": Fault(["broker stop 2"], ["broker start 2"]),
    "pause": Fault(["broker pause 2"], ["broker resume 2"]),
    "two-crashes": Fault(
        ["broker kill 2", "broker kill 3"], ["broker start 2", "broker start 3"]
    ),
    "full-disk": Fault(["disk full 2"], ["disk heal 2", "broker start 2"]),
    "cut": Fault(["link cut 2 *"], ["link heal 2 *"]),
    "latency": Fault(["link delay 2 * 200ms"], ["link heal 2 *"]),
    # Only the background load makes the last three faults harmful.
    "slow-disk": Fault(["disk slow 2 4MiB/s"], ["disk heal 2"]),
    "slow-handlers": Fault(["broker slow 2 50ms"], ["broker slow 2 0ms"]),
    "busy-network": Fault(
        ["broker stop 2"],
        ["broker start 2"],
        '[[broker]]\nid = 3\nhost-bandwidth = "100Mbit/s"\n',
    ),
}


def scenario(fault: Fault) -> str:
    """The focused services have small buffers and timeouts, so 50 s show failures."""
    java = """config.buffer.memory = 524288
config.max.block.ms = 1000
config.request.timeout.ms = 5000
config.delivery.timeout.ms = 8000
"""
    rdkafka = """config.queue.buffering.max.kbytes = 256
config.message.timeout.ms = 8000
"""
    text = replace(MEDIUM, seconds=END).scenario()
    for name in FOCUS:
        for client, settings in [("java", java), ("librdkafka", rdkafka)]:
            head = f'name = "{name}"\nclient = "{client}"\n'
            text = text.replace(head, head + settings)
    timeline = [(FAULT_AT, it) for it in fault.begins]
    timeline += [(REPAIR_AT, it) for it in fault.ends]
    entries = "".join(
        f'[[timeline]]\nat = "{at}s"\ndo = "{line}"\n' for at, line in timeline
    )
    text = text.replace('[[timeline]]\nat = "5s"\ndo = "broker kill 2"\n', entries)
    text = text.replace("[cluster]\n", '[cluster]\nappend-rate = "100MiB/s"\n')
    return text + fault.hardware + probes()


def probes() -> str:
    """Alerts time the harm to one sample, and expectations read the byte counters."""
    pods = f'{{producer=~"({"|".join(FOCUS)})-.*"}}'
    text = f"""
[prometheus]
scrape-interval = "{SAMPLE_SECONDS}s"
evaluation-interval = "{SAMPLE_SECONDS}s"

[[alert]]
name = "blocked"
expr = '''max(kdrill_producer_blocked_threads{pods})
  + max(kdrill_producer_refusals{pods}) > 0'''

[[alert]]
name = "slow"
expr = 'max(kdrill_producer_longest_wait_ms{pods}) > {SLOW_MS}'
"""
    for broker in range(1, MEDIUM.brokers + 1):
        for at in [FAULT_AT, REPAIR_AT]:
            text += f"""
[[expect]]
name = "{broker} {at}"
metric = "broker.{broker}.kdrill-bytes-appended"
at = "{at}s"
above = 0
"""
    return text


def figures(binary: Path, text: str, seed: int, is_focused: bool) -> dict[str, float]:
    """Times count from the fault, but a recovery after the repair counts from that."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "fleet.toml")
        file.write_text(text)
        command = [str(binary), "run", str(file), f"--seed={seed}", "--format=json"]
        command += ["--focus", ",".join(FOCUS)] if is_focused else []
        report = json.loads(subprocess.check_output(command))

    def times(alert: str, kind: str) -> list[float]:
        events = (it for it in report["happenings"] if it["kind"] == f"alert-{kind}")
        own = (it for it in events if it["text"].split()[1] == alert)
        return [it["seconds"] for it in own if it["seconds"] >= FAULT_AT]

    fired, resolved = times("slow", "firing"), times("slow", "resolved")
    recovered = END if len(fired) > len(resolved) else max(resolved, default=FAULT_AT)
    ledgers = report["ledger"]["producers"].items()
    fates = [it for name, it in ledgers if name.split("-")[0] in FOCUS]
    harms = ["records_failed_absent", "records_failed_present", "records_refused"]
    result: dict[str, float] = {
        "failed records": sum(it[harm] for it in fates for harm in harms),
        "time to block": min(times("blocked", "firing"), default=END) - FAULT_AT,
        "recovery time": recovered - (REPAIR_AT if recovered > REPAIR_AT else FAULT_AT),
    }
    written = {
        it["name"]: float(it["observed"].split()[0].replace(",", ""))
        for it in report["expectations"]
    }
    for broker in range(1, MEDIUM.brokers + 1):
        during = written[f"{broker} {REPAIR_AT}"] - written[f"{broker} {FAULT_AT}"]
        result[f"broker.{broker} MB/s"] = during / (REPAIR_AT - FAULT_AT) / 1e6
    return result


def exact(binary: Path, text: str, seed: int, keep: Path) -> dict[str, float]:
    file = keep / f"{hashlib.sha256(text.encode()).hexdigest()[:16]}-{seed}.json"
    if not file.exists():
        file.write_text(json.dumps(figures(binary, text, seed, False)))
    return dict(json.loads(file.read_text()))


def passes(name: str, value: float, references: list[float]) -> bool:
    slack = SAMPLE_SECONDS if "time" in name else 0
    is_near = abs(value - references[0]) <= max(TOLERANCE * references[0], slack) + 1e-9
    return is_near or min(references) <= value <= max(references)


def compare(binary: Path, fault: str, keep: Path, seeds: list[int]) -> int:
    """Prints the focused services' figures, the worst broker and every miss."""
    text = scenario(FAULTS[fault])
    focused = figures(binary, text, seeds[0], True)
    references: dict[str, list[float]] = defaultdict(list)
    misses: list[str] = []
    for seed in seeds:
        for name, value in exact(binary, text, seed, keep).items():
            references[name].append(value)
        misses = [it for it in focused if not passes(it, focused[it], references[it])]
        if not misses:
            break
    brokers = [it for it in focused if it.startswith("broker.")]
    worst = max(brokers, key=lambda it: abs(focused[it] - references[it][0]))
    for name, value in focused.items():
        if name not in brokers or name == worst or name in misses:
            values = references[name]
            spread = f"{min(values):.1f} to {max(values):.1f}" if values[1:] else ""
            row = f"{fault:14}{name:16}{value:10.1f}{values[0]:10.1f}{spread:>22}"
            print(row + ("  MISS" if name in misses else ""), flush=True)
    return len(misses)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument("--only", nargs="+", choices=FAULTS, default=[*FAULTS])
    parser.add_argument("--seeds", type=int, choices=range(1, 6), default=len(SEEDS))
    parser.add_argument("--keep", type=Path, help="reuse exact figures in this folder")
    args = parser.parse_args()
    binary, seeds = args.kdrill.resolve(), SEEDS[: args.seeds]
    print(f"{'fault':14}{'figure':16}{'focused':>10}{'exact':>10}{'seeds':>22}")
    with tempfile.TemporaryDirectory() as folder:
        keep = args.keep or Path(folder)
        keep.mkdir(parents=True, exist_ok=True)
        misses = sum(compare(binary, fault, keep, seeds) for fault in args.only)
    sys.exit(f"{misses} figures miss their tolerance" if misses else 0)


if __name__ == "__main__":
    main()
