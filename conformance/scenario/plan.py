"""What to start for a scenario: brokers, topics, producer processes and commands."""

import re
import tomllib
from dataclasses import dataclass, field, replace
from pathlib import Path

from harness.node import KAFKA_VERSION

from scenario import kdrill, support, timeline, units
from scenario.kdrill import Table, Unplayable

# The patch release that stands for a version without a patch number.
RELEASES = "2.8.2 3.0.2 3.1.2 3.2.3 3.3.2 3.4.1 3.5.2 3.6.2 3.7.2 3.8.1 3.9.1 4.0.2 4.1.2 4.2.1"
RDKAFKA_VERSION = "2.16"
BROKERS_MAX, PROCESSES_MAX, PARTITIONS_MAX = 9, 24, 1000
# Links at least this fast are plain loopback.
LOOPBACK_RTT_SECONDS, LOOPBACK_BYTES_PER_SECOND = 0.002, 125e6
ANONYMOUS = "ANONYMOUS"


@dataclass(frozen=True)
class Producer:
    """One instance of a `[[producer]]`. `table` is the scenario's table."""

    name: str
    table: Table
    start: float
    # The Java client's release, or None for librdkafka.
    release: str | None
    # The name that it logs in with, if it does.
    user: str | None
    protocol: str
    mechanism: str

    @property
    def is_transactional(self) -> bool:
        return "transactional.id" in support.settings(self.table)


@dataclass
class Plan:
    document: Table
    folder: Path
    duration: float
    release: str
    brokers: list[int]
    producers: list[Producer] = field(default_factory=list)
    # For each topic that exists at the start, the replicas of each partition.
    replicas: dict[str, list[list[int]]] = field(default_factory=dict)
    commands: list[timeline.Command] = field(default_factory=list)
    not_played: list[str] = field(default_factory=list)
    # Releases that are played in place of the versions that the scenario names.
    substitutes: list[str] = field(default_factory=list)

    @property
    def cluster(self) -> Table:
        return dict(self.document["cluster"])

    def tables(self, key: str) -> list[Table]:
        return list(self.document.get(key, []))

    @property
    def has_authorizer(self) -> bool:
        is_named = "authorizer.class.name" in support.settings(self.cluster)
        return is_named or bool(self.tables("acl"))

    @property
    def keeps_logs(self) -> bool:
        """Whether the final logs hold everything that was written."""
        texts = [" ".join(command.words) for command in self.commands]
        for table in [self.cluster, *self.tables("topic")]:
            texts += support.settings(table)
        removal = re.compile(r"--delete |retention\.|cleanup\.policy")
        return not any(removal.search(text) for text in texts)


def read(scenario: str) -> Plan:
    """`scenario` is a file or the name of a built-in scenario."""
    document = tomllib.loads(kdrill.output("show", "--merged", scenario))
    path = Path(scenario)
    count = document["cluster"].get("brokers", 0)
    named = {table["id"] for table in document.get("broker", [])}
    plan = Plan(
        document,
        folder=path.resolve().parent if path.is_file() else kdrill.ROOT / "scenarios",
        duration=units.seconds(document["scenario"]["duration"]),
        release=release_of(document["scenario"].get("kafka", KAFKA_VERSION), "3.3"),
        brokers=sorted(named | set(range(1, count + 1))),
    )
    note_substitute(plan, "broker", document["scenario"].get("kafka"), plan.release)
    plan.not_played += support.unsupported_keys(without_idle_consumers(plan))
    for table in [plan.cluster, *plan.tables("broker"), *plan.tables("producer")]:
        plan.not_played += support.unsupported_settings(table)
    for table in plan.tables("producer"):
        add_producers(plan, table)
    add_commands(plan)
    add_topics(plan, scenario)
    plan.not_played = list(dict.fromkeys(plan.not_played))
    check_size(plan)
    return plan


def without_idle_consumers(plan: Plan) -> Table:
    """Consumers that never start only name the groups of transactional offset commits."""
    starts = [units.seconds(it.get("start", "0s")) for it in plan.tables("consumer")]
    if any(start < plan.duration for start in starts):
        return plan.document
    return {key: it for key, it in plan.document.items() if key != "consumer"}


def release_of(version: str, oldest: str) -> str:
    """The release to download. As in kdrill, an older version runs as the oldest one."""
    numbers = max([int(n) for n in it.split(".")] for it in (version, oldest))
    if len(numbers) == 3:
        return ".".join(map(str, numbers))
    minor = "{}.{}.".format(*numbers)
    known = [*RELEASES.split(), KAFKA_VERSION, "4.4.0"]
    return next((it for it in known if it.startswith(minor)), f"{minor}0")


def note_substitute(plan: Plan, role: str, version: str | None, release: str) -> None:
    """kdrill reads a missing patch number as 0."""
    if version and release not in (version, f"{version}.0"):
        plan.substitutes.append(f"{role} {release} for version {version}")


def add_producers(plan: Plan, table: Table) -> None:
    name, config = table["name"], support.settings(table)
    if any("source" in load or "replay" in load for load in table.get("load", [])):
        plan.not_played.append(f"the producer `{name}`, which reads a topic")
        return
    if support.peak_rate(table) > support.RATE_MAX:
        plan.not_played.append(f"the full rate of `{name}`, which sends what it can")
    for load in table.get("load", []):
        if isinstance(load.get("value"), dict) and "sample" in load["value"]:
            load["value"]["sample"] = str(find_sample(plan, load["value"]["sample"]))
    for step in table.get("script", []):
        call, *words = timeline.split(step["do"])
        if call == "send_offsets_to_transaction" and words[-1].startswith("timeout="):
            plan.not_played.append(f"the timeout of `{step['do']}`")
    release = None
    if table.get("client", "java") == "java":
        release = release_of(table.get("version", plan.release), "2.1")
        note_substitute(plan, f"`{name}` with client", table.get("version"), release)
    elif not table.get("version", RDKAFKA_VERSION).startswith(RDKAFKA_VERSION):
        plan.not_played.append(f"librdkafka {table['version']}; {RDKAFKA_VERSION} runs")
    protocol = config.get("security.protocol", "PLAINTEXT").upper()
    mechanism = config.get("sasl.mechanism", config.get("sasl.mechanisms", "PLAIN"))
    user = table.get("principal") or (name if "SASL" in protocol else ANONYMOUS)
    if "SASL" not in protocol and (user != ANONYMOUS or plan.has_authorizer):
        # Only a login tells this client from the brokers, which are anonymous super users.
        protocol, mechanism = f"SASL_{protocol}", "PLAIN"
    first = Producer(
        name,
        table,
        start=units.seconds(table.get("start", "0s")),
        release=release,
        user=login_name(user) if "SASL" in protocol else None,
        protocol=protocol,
        mechanism=mechanism if mechanism.startswith("SCRAM") else "PLAIN",
    )
    numbers = range(1, table.get("count", 0) + 1)
    plan.producers += [replace(first, name=f"{name}-{n}") for n in numbers] or [first]


def login_name(principal: str) -> str:
    return principal.removeprefix("User:").replace(ANONYMOUS, "unauthenticated")


def find_sample(plan: Plan, written: str) -> Path:
    built_in = kdrill.ROOT / "scenarios" / "samples" / Path(written).name
    for path in (plan.folder / written, built_in):
        if path.is_file():
            return path
    raise Unplayable(f"cannot find the sample `{written}` from {plan.folder}")


def add_commands(plan: Plan) -> None:
    entries = [(units.seconds(it["at"]), it) for it in plan.tables("timeline")]
    for at, entry in sorted(entries, key=lambda it: it[0]):
        try:
            commands = timeline.parse(at, entry["do"], names_in(plan))
            for command in commands:
                prepare(plan, command)
        except timeline.NotPlayed as reason:
            plan.not_played.append(f"`{entry['do']}` at {entry['at']}: {reason}")
        else:
            plan.commands += [it for it in commands if it.at < plan.duration]
    plan.commands.sort(key=lambda command: command.at)


def names_in(plan: Plan) -> timeline.Names:
    racks = {table["id"]: table.get("rack") for table in plan.tables("broker")}
    return timeline.Names(
        brokers={str(it): racks.get(it) for it in plan.brokers},
        producers={it.name: it.table.get("rack") for it in plan.producers},
        groups={table["group"] for table in plan.tables("consumer")},
    )


def prepare(plan: Plan, command: timeline.Command) -> None:
    """Adds the process that a command needs, or names what is not played of it."""
    match command.words:
        case ["producer", "clone", name]:
            add_clone(plan, name, command.at)
            if has_link_fault(plan, name, command.at):
                plan.not_played.append(
                    f"the link faults that a clone of `{name}` inherits"
                )
        case ["producer", _, name]:
            if any(it.name == name and it.start >= command.at for it in plan.producers):
                raise timeline.NotPlayed(f"`{name}` has not started by then")
        case ["link", _, a, b, *_] if "controllers" in plan.cluster:
            clients = {it.name for it in plan.producers}
            if not any(clients.issuperset(end.split(",")) for end in (a, b)):
                plan.not_played.append("link faults between combined controllers")
        case ["credentials", "expire", user]:
            users = [it for it in plan.producers if login_name(user) in ("*", it.user)]
            if any(it.mechanism == "PLAIN" for it in users):
                plan.not_played.append("expired credentials without SCRAM")


def has_link_fault(plan: Plan, host: str, at: float) -> bool:
    """A fault counts until its `--for` ends, or a `heal` names the same ends."""
    faults: set[tuple[str, ...]] = set()
    for command in sorted(plan.commands, key=lambda it: it.at):
        match command.words if command.at <= at else []:
            case ["link", "heal", a, b]:
                faults = {it for it in faults if it[1:] != (a, b)}
            case ["link", verb, a, b, *_] if verb.startswith("end-"):
                faults.discard((verb.removeprefix("end-"), a, b))
            case ["link", verb, a, b, *_] if verb != "reset":
                faults.add((verb, a, b))
    return any(host in end.split(",") for it in faults for end in it[1:])


def add_clone(plan: Plan, original: str, at: float) -> None:
    clones = sum(it.words == ["producer", "clone", original] for it in plan.commands)
    name = f"{original}-clone" + (f"-{clones + 1}" if clones else "")
    originals = [it for it in plan.producers if it.name == original]
    plan.producers += [replace(it, name=name, start=at) for it in originals]


def add_topics(plan: Plan, scenario: str) -> None:
    """Takes the placement from kdrill: at the start, each ISR lists all replicas in order."""
    start = kdrill.simulate(scenario, "--until", "1ns").report["partitions"]
    for table in plan.tables("topic"):
        name = table["name"]
        count = sum(key.rpartition("-")[0] == name for key in start)
        plan.replicas[name] = [start[f"{name}-{n}"]["isr"] for n in range(count)]


def check_size(plan: Plan) -> None:
    partitions = sum(map(len, plan.replicas.values()))
    for count, limit, noun in (
        (len(plan.brokers), BROKERS_MAX, "brokers"),
        (len(plan.producers), PROCESSES_MAX, "producers"),
        (partitions, PARTITIONS_MAX, "partitions"),
    ):
        if count > limit:
            raise Unplayable(f"{count} {noun} do not fit on one host (limit: {limit})")
    if not plan.producers:
        raise Unplayable(f"nothing to play without {', '.join(plan.not_played)}")
