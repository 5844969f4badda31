"""Reduces a timeline's commands to those that the player carries out.

Every word of a line is either understood or raises `NotPlayed`.
"""

import re
import shlex
from dataclasses import dataclass

from scenario import support, units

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
    "coordinator": {"kill": "start"},
}
VERBS["broker"] |= dict.fromkeys(("start", "restart", "resume"))
VERBS["producer"] |= dict.fromkeys(("resume", "restart", "clone"))
VERBS["link"] |= dict.fromkeys(("reset", "heal"))
ROLES = ("leader:", "followers:", "coordinator:", "txn-coordinator:")
CONTROLLER = "controller"


class NotPlayed(Exception):
    """The message says which part of a line the player cannot carry out."""


@dataclass(frozen=True)
class Command:
    """`at` is in seconds, and a tool has no `.sh`.

    A `broker` command names one id or one role. Each end of a `link` is a list of hosts.
    """

    at: float
    words: list[str]
    # The records that a killed broker loses from each log.
    lose_tail: int = 0
    # For the end of a fault with `--for`: when the fault began.
    since: float | None = None


@dataclass(frozen=True)
class Names:
    """What a command can name. Brokers and played producers map to their racks."""

    brokers: dict[str, str | None]
    producers: dict[str, str | None]
    groups: set[str]

    def hosts(self, word: str) -> list[str]:
        """The hosts of a name, a list of ids, `rack:NAME` or `*`."""
        racks = self.brokers | {CONTROLLER: None} | self.producers
        if word == "*":
            return list(racks)
        if word in racks:
            return [word]
        if word.startswith(ROLES):
            raise NotPlayed("a role is played only as the target of a broker fault")
        found = [it for it, rack in racks.items() if rack and word == f"rack:{rack}"]
        if re.fullmatch(r"\d+(,\d+)*", word):
            found = list(dict.fromkeys(str(int(it)) for it in word.split(",")))
        if not found or not racks.keys() >= set(found):
            raise NotPlayed(f"`{word}` is not a played host")
        return found

    def broker_ids(self, word: str) -> list[str]:
        return [it for it in self.hosts(word) if it in self.brokers]

    def producer(self, word: str) -> str:
        if word not in self.producers:
            raise NotPlayed(f"`{word}` is not a played producer")
        return word

    def ends(self, a: str, b: str) -> list[str]:
        """Opposite other hosts, `*` means the rest, so that those stay connected."""
        first, second = self.hosts(a), self.hosts(b)
        if a == "*" != b:
            first = [it for it in first if it not in second]
        if b == "*" != a:
            second = [it for it in second if it not in first]
        if self.brokers.keys().isdisjoint(first + second):
            raise NotPlayed("neither end is a broker")
        return [",".join(first), ",".join(second)]


def split(line: str) -> list[str]:
    """The words of a line. Unlike in `shlex`, a comment cannot begin inside a word."""
    quoted = r"""(?:\\.|'[^']*'|"(?:\\.|[^"\\])*"|[^\s'"\\])+"""
    words = re.findall(rf"#[^\n]*|{quoted}", line.replace("\\\n", ""), re.DOTALL)
    return [shlex.split(it)[0] for it in words if not it.startswith("#")]


def parse(at: float, line: str, names: Names) -> list[Command]:
    """The commands for one line that `kdrill` has validated."""
    words = split(line)
    program = words[0].rpartition("/")[2].removesuffix(".sh")
    if program in TOOLS:
        return [tool(at, [program, *without_addresses(words[1:])])]
    match words:
        case ["rate", producer, rate]:
            if rate == "max" or units.amount(rate) > support.RATE_MAX:
                raise NotPlayed(f"the limit is {support.RATE_MAX:,} records/s")
            return [Command(at, ["rate", names.producer(producer), rate])]
        case ["topic", "config", topic, setting]:
            return [alter(at, ["--topic", topic], setting)]
        case ["broker", "config", "*", setting]:
            return [alter(at, ["--broker-defaults"], setting)]
        case ["broker", "config", target, setting]:
            ids = names.broker_ids(target)
            return [alter(at, ["--broker", it], setting) for it in ids]
        case [noun, verb, *arguments] if verb in VERBS.get(noun, {}):
            return faults(at, noun, verb, arguments, names)
    raise NotPlayed("the player lacks this command")


def alter(at: float, entity: list[str], setting: str) -> Command:
    key, _, value = setting.partition("=")
    if "," in value and not value.startswith("["):
        setting = f"{key}=[{value}]"
    return tool(at, ["kafka-configs", "--alter", *entity, "--add-config", setting])


def tool(at: float, words: list[str]) -> Command:
    if any(part.startswith(ROLES) for word in words for part in word.split("=")):
        raise NotPlayed("a role is played only as the target of a broker fault")
    if support.sets_foreign(words) or any("SCRAM-SHA-" in it for it in words):
        raise NotPlayed("it sets an address, a file, a secret or a plug-in")
    # JSON becomes a file only if it is a word of its own.
    parts = [it.split("=", 1) if re.match(r"--[\w-]+=", it) else [it] for it in words]
    return Command(at, [word for part in parts for word in part])


def faults(
    at: float, noun: str, verb: str, arguments: list[str], names: Names
) -> list[Command]:
    operands, flags = split_flags(arguments)
    end = VERBS[noun][verb]
    duration = flags.pop("--for", None) if end else None
    lose_tail = int(flags.pop("--lose-tail", 0)) if verb == "kill" else 0
    if flags:
        raise NotPlayed(f"the player lacks `{min(flags)}`")
    if noun == "coordinator":
        noun, operands = "broker", [f"txn-coordinator:{it}" for it in operands]
    commands = []
    for target in targets(noun, verb, operands, names):
        commands.append(Command(at, [noun, verb, *target], lose_tail))
        if duration and end:
            until = at + units.seconds(duration)
            commands.append(Command(until, [noun, end, *target], since=at))
    return commands


def split_flags(arguments: list[str]) -> tuple[list[str], dict[str, str]]:
    """Every flag of a fault has a value, and can be anywhere in the line."""
    operands, flags, words = [], {}, iter(arguments)
    for word in words:
        if word.startswith("--"):
            flag, has_value, value = word.partition("=")
            flags[flag] = value if has_value else next(words, "")
        else:
            operands.append(word)
    return operands, flags


def targets(noun: str, verb: str, operands: list[str], names: Names) -> list[list[str]]:
    """The operands of each command that a fault consists of."""
    match noun, operands:
        case "broker", [role] if role.startswith(ROLES):
            kind, _, name = role.partition(":")
            is_group = kind == "coordinator" and name in names.groups
            if is_group or name.startswith("__consumer_offsets-"):
                raise NotPlayed("there are no consumer groups")
            return [[role]]
        case "broker", [target]:
            return [[it] for it in names.broker_ids(target)]
        case "producer", [name]:
            return [[names.producer(name)]]
        case "credentials", [_]:
            return [operands]
        case "link", [a, b]:
            return [names.ends(a, b)]
        case "link", [a, b, value] if verb in ("delay", "limit"):
            return [[*names.ends(a, b), value]]
    raise NotPlayed("the player lacks these arguments")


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
