"""What each producer of the built-in `acks-matrix` loses, with either client."""

import tempfile
from collections import Counter
from pathlib import Path

from harness.driver import Lab
from scenario import plan as plans
from scenario import player
from scenario.kdrill import Table
from scenario.plan import Plan, Producer

NAME = "acks-matrix"
TIME_LIMIT_SECONDS = 1500

REPETITIONS = 2
# Between the leader's crash and the isolation of its successor.
BETWEEN_FAULTS_SECONDS = 44


def run(lab: Lab) -> None:
    cases: dict[str, Table] = {}
    for client in ("java", "librdkafka") * REPETITIONS:
        with tempfile.TemporaryDirectory(prefix="kdrill-conformance-") as folder:
            plan = plan_for(client, Path(folder))
            played = player.play(plan, Path(folder))
        for producer in plan.producers:
            name, counts = f"{client}/{producer.name}", outcome(producer, played)
            print(f"  {name}: {counts}", flush=True)
            for key, count in counts.items():
                cases.setdefault(name, {}).setdefault(key, []).append(count)
    inputs = {
        "scenario": f"{NAME}, with the case's client for every producer",
        "timeline": plan.tables("timeline"),
        "lost_in_crash": f"acknowledged by {BETWEEN_FAULTS_SECONDS} s, and not in the final log",
    }
    lab.golden(inputs, cases)


def plan_for(client: str, folder: Path) -> Plan:
    text = f'extends = "{NAME}"\n'
    for producer in plans.read(NAME).producers:
        text += f'[[producer]]\nname = "{producer.name}"\nclient = "{client}"\n'
    path = folder / "scenario.toml"
    path.write_text(text)
    plan = plans.read(str(path))
    assert not plan.not_played, plan.not_played
    return plan


def outcome(producer: Producer, played: player.Run) -> dict[str, int]:
    (log,) = played.logs[producer.table["load"][0]["topic"]]
    stored: Counter[str] = Counter(log["records"])
    own = [it for it in played.events if it["producer"] == producer.name]
    acknowledged = [it for it in own if it["kind"] == "acknowledged"]
    lost = [it["at_seconds"] for it in acknowledged if it["checksum"] not in stored]
    return {
        "acknowledged": len(acknowledged),
        "lost_in_crash": sum(at <= BETWEEN_FAULTS_SECONDS for at in lost),
        "lost_with_tail": sum(at > BETWEEN_FAULTS_SECONDS for at in lost),
        "duplicates": stored.total() - len(stored),
    }
