"""Draws a small topic, and the faults and commands that an operator applies to it."""

import json
import random
from dataclasses import dataclass

BROKERS = (1, 2, 3)
TOPIC = "orders"
STEPS = (8, 11)
ALTER_TOPIC = f"kafka-configs.sh --alter --topic {TOPIC}"
ALTER_BROKERS = "kafka-configs.sh --alter --entity-type brokers"
REASSIGN = "kafka-reassign-partitions.sh"
# One batch exceeds it for a whole quota window, so a throttled replica never catches up.
THROTTLE = 1


@dataclass(frozen=True)
class Sequence:
    """`steps` are lines for kdrill's prompt."""

    replicas: list[list[int]]
    config: dict[str, str]
    acks: str
    steps: list[str]


def running(steps: list[str]) -> set[int] | None:
    """The brokers that are up afterwards; None if a step does not fit, or stops the last one."""
    up = set(BROKERS)
    for noun, verb, target, *_ in map(str.split, steps):
        if noun != "broker":
            continue
        broker = int(target)
        if (broker in up) == (verb == "start") or up == {broker}:
            return None
        up = up | {broker} if verb in ("start", "restart") else up - {broker}
    return up


def draw(seed: int) -> Sequence:
    rng = random.Random(seed)
    factor = rng.choice((2, 2, 3))
    replicas = [rng.sample(BROKERS, factor) for _ in range(2)]
    config = rng.choice(
        ({}, {"min.insync.replicas": "2"}, {"min.insync.replicas": "2"})
    )
    if rng.random() < 0.2:
        config["unclean.leader.election.enable"] = "true"
    operator, count = Operator(rng, factor), rng.randint(*STEPS)
    steps: list[str] = []
    while len(steps) < count:
        more = operator.act()
        if up := running(steps + more):
            steps, operator.up = steps + more, sorted(up)
    return Sequence(replicas, config, rng.choice(("all", "all", "1")), steps)


class Operator:
    """Knows only its own commands, so some of them are pointless or refused."""

    def __init__(self, rng: random.Random, factor: int) -> None:
        self.rng, self.factor, self.partitions = rng, factor, 2
        self.plans: list[str] = []
        self.up = [*BROKERS]

    def act(self) -> list[str]:
        weights = {
            self.fail: 30,
            self.start: 40,
            self.elect: 10,
            self.reassign: 16,
            self.follow_up: 20,
            self.configure: 14,
            self.throttle: 4,
            self.grow: 4,
        }
        return self.rng.choices(list(weights), list(weights.values()))[0]()

    def fail(self) -> list[str]:
        verb = self.rng.choice(("kill", "kill", "stop", "stop", "restart"))
        return [f"broker {verb} {self.rng.choice(BROKERS)}"]

    def start(self) -> list[str]:
        return [f"broker start {self.rng.choice(BROKERS)}"]

    def elect(self) -> list[str]:
        kind = self.rng.choice(("preferred", "unclean"))
        where = f"--topic {TOPIC} --partition {self.rng.randrange(2)}"
        return [f"kafka-leader-election.sh --election-type {kind} {where}"]

    def reassign(self) -> list[str]:
        """The tool refuses a plan that names a fenced broker, so few plans do."""
        brokers = self.up if self.rng.random() < 0.85 else BROKERS
        factor = min(self.rng.choice((1, 2, 2, 2, 3)), len(brokers))
        replicas = self.rng.sample(brokers, factor)
        entry = {
            "topic": TOPIC,
            "partition": self.rng.randrange(2),
            "replicas": replicas,
        }
        plan = json.dumps({"version": 1, "partitions": [entry]}, separators=(",", ":"))
        self.plans.append(f"--reassignment-json-file '{plan}'")
        flags = self.rng.choice(("", f" --throttle {THROTTLE}"))
        flags += self.rng.choice(("", " --additional", " --additional"))
        return [f"{REASSIGN} --execute {self.plans[-1]}{flags}"]

    def follow_up(self) -> list[str]:
        action = self.rng.choice(("--cancel", "--cancel", "--verify"))
        return [f"{REASSIGN} {action} {plan}" for plan in self.plans[-1:]]

    def configure(self) -> list[str]:
        least = f"--add-config min.insync.replicas={self.rng.choice((1, 1, 2, 3))}"
        unclean = self.rng.choice(("true", "true", "false"))
        lines = (
            f"{ALTER_TOPIC} {least}",
            f"{ALTER_TOPIC} {least}",
            f"{ALTER_TOPIC} --delete-config min.insync.replicas",
            f"{ALTER_TOPIC} --add-config unclean.leader.election.enable={unclean}",
            f"{ALTER_BROKERS} --entity-default {least}",
        )
        return [self.rng.choice(lines)]

    def throttle(self) -> list[str]:
        key = f"{self.rng.choice(('leader', 'follower'))}.replication.throttled"
        broker = f"--entity-name {self.rng.choice(BROKERS)}"
        return [
            f"{ALTER_TOPIC} --add-config {key}.replicas=*",
            f"{ALTER_BROKERS} {broker} --add-config {key}.rate={THROTTLE}",
        ]

    def grow(self) -> list[str]:
        """Names the replicas, because the controller would place them at random."""
        if self.partitions > 2:
            return []
        self.partitions += 1
        each = ":".join(map(str, self.rng.sample(BROKERS, self.factor)))
        flags = f"--partitions 3 --replica-assignment {each},{each},{each}"
        return [f"kafka-topics.sh --alter --topic {TOPIC} {flags}"]
