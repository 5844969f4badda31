"""Which keys of a scenario are played, and which have no real counterpart here."""

import re
from collections.abc import Iterator

from scenario import units
from scenario.kdrill import Table

# For each table, the keys that are played or that do not affect the compared values.
KEYS = {
    "": "scenario cluster broker link topic producer quota acl timeline expect rehearsal alert "
    "step escalation victory portable prometheus shell view narration lesson",
    "cluster": "brokers link config transaction-version next-producer-id controllers",
    "cluster.link": "rtt bandwidth",
    "broker": "id rack config",
    "link": "between rtt bandwidth",
    "topic": "name partitions replication-factor leaders replicas history config",
    "producer": "name client version count start principal config trace monitor load script",
    "producer.load": "topic rate pacing arrival threads key value partition await poll "
    "on-refused on-failed callback-time records at-end on-fenced transaction",
    "producer.load.key": "uniform zipf count cycle weighted format",
    "producer.load.value": "bytes min max sample",
}
# Addresses, files, secrets and plug-ins belong to the user's hosts. Nothing in a scenario may
# point a process at them.
FOREIGN_SETTING = re.compile(
    r"listener|bootstrap\.(servers|controllers)|broker\.list|voters|zookeeper|process\.roles"
    r"|^(node|broker)\.id$|log\.dirs?$|ssl|sasl|security\.|serializer$|interceptor|plugin"
    r"|providers|reporters|remote\.log|^test\.|\.class(\.name)?$|super\.users"
)
# The harness sets these itself, to the same effect.
REPLACED_SETTING = re.compile(
    r"listeners$|listener\.security|listener\.names?$|bootstrap\.servers|broker\.list|ssl|sasl|serializer$"
    r"|security\.protocol|^authorizer\.class|super\.users"
)
# Records per second that one process keeps up. Java, called from Python, reaches about twice that.
RATE_MAX = 2_000


def unsupported_keys(table: Table, path: str = "") -> Iterator[str]:
    for key, value in table.items():
        child = f"{path}.{key}".lstrip(".")
        if key not in KEYS[path].split():
            yield f"`{child}`"
        elif child in KEYS:
            for item in value if isinstance(value, list) else [value]:
                if isinstance(item, dict):
                    yield from unsupported_keys(item, child)


def settings(table: Table) -> dict[str, str]:
    """The `config` of a table, with dotted keys and Kafka's spelling of values."""

    def flatten(value: object, key: str) -> Iterator[tuple[str, str]]:
        if isinstance(value, dict):
            for name, inner in value.items():
                yield from flatten(inner, f"{key}.{name}".lstrip("."))
        elif isinstance(value, list):
            yield key, ",".join(map(str, value))
        else:
            yield key, str(value).lower() if isinstance(value, bool) else str(value)

    return dict(flatten(table.get("config", {}), ""))


def is_foreign(key: str, value: str) -> bool:
    if key == "partitioner.class":
        return not value.startswith("org.apache.kafka.")
    return value == "[hidden]" or bool(FOREIGN_SETTING.search(key))


def sets_foreign(words: list[str]) -> bool:
    """Whether a tool's arguments have a setting that is not passed to a real process."""
    pairs = re.findall(r"([\w.]+)=([^,\s]*)", " ".join(words))
    return any(is_foreign(key, value) for key, value in pairs)


def local_settings(table: Table) -> dict[str, str]:
    """The settings that are passed to a real process."""
    return {k: v for k, v in settings(table).items() if not is_foreign(k, v)}


def unsupported_settings(table: Table) -> Iterator[str]:
    for key, value in settings(table).items():
        if is_foreign(key, value) and not REPLACED_SETTING.search(key):
            yield f"the setting `{key}`"


def peak_rate(producer: Table) -> float:
    """The records per second of all loads of a producer, each at its highest."""
    loads = producer.get("load", [])
    return sum(max(rate for *_, rate in rate_steps(load)) for load in loads)


def rate_steps(load: Table) -> list[tuple[float, float, float]]:
    """Each step's start and ramp in seconds, and its records per second."""
    rate = 10 * RATE_MAX if load["rate"] == "max" else load["rate"]
    steps: list[Table] = rate if isinstance(rate, list) else [{"rate": rate}]
    return [
        (
            units.seconds(step.get("from", "0s")),
            units.seconds(step.get("ramp", "0s")),
            units.amount(step["rate"]),
        )
        for step in steps
    ]
