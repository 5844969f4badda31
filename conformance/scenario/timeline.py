"""Reduces a timeline's commands to those that the player carries out."""

import shlex
from dataclasses import dataclass

from scenario import units

TOOLS = {
    "kafka-topics": "org.apache.kafka.tools.TopicCommand",
    "kafka-configs": "kafka.admin.ConfigCommand",
    "kafka-acls": "org.apache.kafka.tools.AclCommand",
    "kafka-leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "kafka-transactions": "org.apache.kafka.tools.TransactionsCommand",
}
# A tool always talks to the player's brokers. The tools accept prefixes of these flags.
ADDRESS_FLAGS = ("--bootstrap-server", "--bootstrap-controller", "--command-config")
# The playable verbs, and what ends each one after `--for`.
VERBS: dict[str, dict[str, str | None]] = {
    "broker": {"kill": "start", "stop": "start", "pause": "resume"},
    "producer": {"pause": "resume", "crash": "restart"},
    "link": {verb: f"end-{verb}" for verb in ("cut", "refuse", "delay", "limit")},
    "credentials": {"expire": "renew", "renew": None},
    "coordinator": {"kill": None},
}
VERBS["broker"] |= dict.fromkeys(("start", "restart", "resume"))
VERBS["producer"] |= dict.fromkeys(("resume", "restart", "clone"))
VERBS["link"] |= dict.fromkeys(("reset", "heal"))


@dataclass(frozen=True)
class Command:
    """`at` is in seconds. A `broker` command names one broker, and a tool has no `.sh`."""

    at: float
    words: list[str]


def parse(at: float, line: str, racks: dict[int, str | None]) -> list[Command] | None:
    """The commands for one line, or None if it cannot be played."""
    words = shlex.split(line)
    tool = words[0].rpartition("/")[2].removesuffix(".sh")
    if tool in TOOLS:
        return [Command(at, [tool, *without_addresses(words[1:])])]
    alter = ["kafka-configs", "--alter"]
    match words:
        case ["rate", _, _]:
            return [Command(at, words)]
        case ["topic", "config", topic, setting]:
            return [Command(at, [*alter, "--topic", topic, "--add-config", setting])]
        case ["broker", "config", target, setting]:
            each = [["--broker", str(it)] for it in brokers(target, racks)]
            scopes = [["--broker-defaults"]] if target == "*" else each
            return [
                Command(at, [*alter, *it, "--add-config", setting]) for it in scopes
            ]
        case [noun, verb, *arguments] if verb in VERBS.get(noun, {}):
            return faults(at, noun, verb, arguments, racks)
    return None


def faults(
    at: float, noun: str, verb: str, arguments: list[str], racks: dict[int, str | None]
) -> list[Command] | None:
    steps = [(at, verb)]
    if arguments[-2:-1] == ["--for"] and (end := VERBS[noun][verb]):
        steps.append((at + units.seconds(arguments[-1]), end))
        arguments = arguments[:-2]
    if any(word.startswith("--") for word in arguments):
        return None
    targets = [arguments]
    if noun == "broker":
        targets = [[str(broker)] for broker in brokers(arguments[0], racks)]
    return [Command(when, [noun, do, *it]) for when, do in steps for it in targets]


def brokers(target: str, racks: dict[int, str | None]) -> list[int]:
    return [n for n, rack in racks.items() if target in ("*", str(n), f"rack:{rack}")]


def without_addresses(arguments: list[str]) -> list[str]:
    kept, words = [], iter(arguments)
    for word in words:
        flag, has_value, _ = word.partition("=")
        if len(flag) <= len("--") or not any(
            it.startswith(flag) for it in ADDRESS_FLAGS
        ):
            kept.append(word)
        elif not has_value:
            next(words, None)
    return kept
