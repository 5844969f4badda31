"""Requests that several cases share."""

import struct
import time
from collections.abc import Callable, Iterable
from typing import Any, TypeVar

from protocol.wire import Connection, Message, batch

T = TypeVar("T")
NOW = int(time.time() * 1000)
SUBSCRIPTION = struct.pack(">hii", 0, 0, -1)
TRANSACTIONAL = 0x10
# The codes that the cases wait for or expect. Any other is shown as its number.
ERRORS = {
    0: "NONE",
    3: "UNKNOWN_TOPIC_OR_PARTITION",
    14: "COORDINATOR_LOAD_IN_PROGRESS",
    15: "COORDINATOR_NOT_AVAILABLE",
    16: "NOT_COORDINATOR",
    17: "INVALID_TOPIC_EXCEPTION",
    23: "INCONSISTENT_GROUP_PROTOCOL",
    25: "UNKNOWN_MEMBER_ID",
    35: "UNSUPPORTED_VERSION",
    40: "INVALID_CONFIG",
    42: "INVALID_REQUEST",
    48: "INVALID_TXN_STATE",
    51: "CONCURRENT_TRANSACTIONS",
    79: "MEMBER_ID_REQUIRED",
    87: "INVALID_RECORD",
    120: "TRANSACTION_ABORTABLE",
}


class Cluster:
    """Three brokers with the ids 1 to 3."""

    def __init__(self, bootstrap: str) -> None:
        self.any = Connection(int(bootstrap.split(",")[0].rsplit(":", 1)[1]))
        self.ports = {
            it["NodeId"]: it["Port"]
            for it in self.any.call("Metadata", 12, Topics=[])["Brokers"]
        }
        self.count = 0

    def to(self, broker: int = 1) -> Connection:
        return Connection(self.ports[broker])

    def name(self) -> str:
        self.count += 1
        return f"name-{self.count}"

    def topic(self, **configs: object) -> str:
        """Creates a topic with one partition on broker 1, and waits until that serves it."""
        name, leader = self.name(), self.to()
        settings = [
            {"Name": k.replace("_", "."), "Value": str(v)} for k, v in configs.items()
        ]
        layout = {
            "NumPartitions": -1,
            "ReplicationFactor": -1,
            "Assignments": [{"BrokerIds": [1]}],
        }
        done = create(self, dict(Name=name, Configs=settings, **layout))[0]
        assert succeeded(done), done
        until(lambda: offset(leader, name, -1), succeeded)
        return name

    def coordinator(self, key: str, kind: int = 0) -> int:
        found = until(
            lambda: self.any.call("FindCoordinator", 3, Key=key, KeyType=kind),
            succeeded,
        )
        if kind == 0:
            probe = self.to(found["NodeId"])
            until(
                lambda: probe.call("OffsetFetch", 7, GroupId=key, Topics=None),
                succeeded,
            )
        return found["NodeId"]

    def producer(self, name: str | None = None) -> tuple[Connection, tuple[int, int]]:
        """The coordinator's connection, and a producer id with its epoch."""
        at = self.to(self.coordinator(name, 1)) if name else self.any
        done = until(
            lambda: at.call(
                "InitProducerId", 4, TransactionalId=name, TransactionTimeoutMs=60000
            ),
            succeeded,
        )
        return at, (done["ProducerId"], done["ProducerEpoch"])


def until(
    attempt: Callable[[], T], is_good: Callable[[T], bool], tries: int = 150
) -> T:
    """The first good result, or else the last one."""
    for _ in range(tries):
        result = attempt()
        if is_good(result):
            break
        time.sleep(0.1)
    return result


def produce(
    at: Connection, topic: str, records: bytes, acks: int = -1, name: str | None = None
) -> Message:
    at.send(
        "Produce",
        11,
        TransactionalId=name,
        Acks=acks,
        TimeoutMs=5000,
        TopicData=[{"Name": topic, "PartitionData": [{"Records": records}]}],
    )
    return at.receive()["Responses"][0]["PartitionResponses"][0] if acks else {}


def offset(
    at: Connection, topic: str, timestamp: int, isolation: int = 0, version: int = 7
) -> Message:
    return at.call(
        "ListOffsets",
        version,
        ReplicaId=-1,
        IsolationLevel=isolation,
        Topics=[{"Name": topic, "Partitions": [{"Timestamp": timestamp}]}],
    )["Topics"][0]["Partitions"][0]


def fetch(
    at: Connection, topic: str, start: int, part: Message | None = None, **more: Any
) -> Message:
    wanted = {
        "Partition": 0,
        "FetchOffset": start,
        "PartitionMaxBytes": 1 << 20,
        **(part or {}),
    }
    fields = {"MaxWaitMs": 0, "MinBytes": 1, **more}
    return at.call(
        "Fetch", 12, Topics=[{"Topic": topic, "Partitions": [wanted]}], **fields
    )["Responses"][0]["Partitions"][0]


def error(response: Message) -> str:
    return ERRORS.get(response["ErrorCode"], str(response["ErrorCode"]))


def succeeded(response: Message) -> bool:
    return error(response) == "NONE"


def first(response: Message) -> Message:
    return response["Topics"][0]["Partitions"][0]


def filled(c: Cluster, batches: int = 3, size: int = 10) -> tuple[Connection, str]:
    """A topic with batches of three records, 10 ms apart."""
    topic, at = c.topic(), c.to()
    for i in range(batches):
        produce(
            at,
            topic,
            batch([b"x" * size] * 3, times=[NOW + 30 * i + 10 * j for j in range(3)]),
        )
    return at, topic


def took(action: Callable[[], object]) -> float:
    start = time.time()
    action()
    return time.time() - start


def join_request(
    at: Connection,
    group: str,
    member: str = "",
    version: int = 5,
    instance: str | None = None,
    protocols: Iterable[str] = ("range",),
    rebalance: int = 4000,
    **more: Any,
) -> None:
    at.send(
        "JoinGroup",
        version,
        **{
            "GroupId": group,
            "SessionTimeoutMs": 10000,
            "RebalanceTimeoutMs": rebalance,
            "MemberId": member,
            "GroupInstanceId": instance,
            "ProtocolType": "consumer",
            "Protocols": [{"Name": it, "Metadata": SUBSCRIPTION} for it in protocols],
            **more,
        },
    )


def join(at: Connection, group: str, **more: Any) -> Message:
    join_request(at, group, **more)
    return at.receive()


def sync(at: Connection, group: str, joined: Message, **more: Any) -> Message:
    shares = [
        {"MemberId": it["MemberId"], "Assignment": b"share"} for it in joined["Members"]
    ]
    return at.call(
        "SyncGroup",
        5,
        **{
            "GroupId": group,
            "GenerationId": joined["GenerationId"],
            "MemberId": joined["MemberId"],
            "ProtocolType": "consumer",
            "ProtocolName": joined["ProtocolName"],
            "Assignments": shares,
            **more,
        },
    )


def heartbeat(at: Connection, group: str, joined: Message) -> str:
    member = {"GenerationId": joined["GenerationId"], "MemberId": joined["MemberId"]}
    return error(at.call("Heartbeat", 4, GroupId=group, **member))


def empty_group(c: Cluster) -> tuple[Connection, str]:
    group = c.name()
    return c.to(c.coordinator(group)), group


def stable(c: Cluster, **more: Any) -> tuple[Connection, str, Message]:
    """A group with one member."""
    at, group = empty_group(c)
    joined = join(at, group, **more)
    if error(joined) == "MEMBER_ID_REQUIRED":
        joined = join(at, group, member=joined["MemberId"], **more)
    assert succeeded(sync(at, group, joined))
    return at, group, joined


def commit(at: Connection, group: str, topic: str, value: int) -> str:
    wanted = [{"Name": topic, "Partitions": [{"CommittedOffset": value}]}]
    return error(first(at.call("OffsetCommit", 8, GroupId=group, Topics=wanted)))


def committed(at: Connection, group: str, topic: str, **more: Any) -> Message:
    return first(
        at.call(
            "OffsetFetch",
            7,
            GroupId=group,
            Topics=[{"Name": topic, "PartitionIndexes": [0]}],
            **more,
        )
    )


class Transaction:
    """A producer with a new transactional id."""

    def __init__(self, c: Cluster) -> None:
        self.name = c.name()
        self.at, self.producer = c.producer(self.name)
        self.owner = {
            "TransactionalId": self.name,
            "ProducerId": self.producer[0],
            "ProducerEpoch": self.producer[1],
        }

    def add(self, topic: str) -> None:
        fields: Message = {"V3AndBelow" + k: v for k, v in self.owner.items()}
        fields["V3AndBelowTopics"] = [{"Name": topic, "Partitions": [0]}]

        def ask() -> int:
            topics = self.at.call("AddPartitionsToTxn", 3, **fields)[
                "ResultsByTopicV3AndBelow"
            ]
            return topics[0]["ResultsByPartition"][0]["PartitionErrorCode"]

        assert until(ask, lambda code: code == 0) == 0

    def send(self, at: Connection, topic: str) -> Message:
        return produce(
            at, topic, batch([b"v"], self.producer, 0, TRANSACTIONAL), name=self.name
        )

    def add_group(self, group: str) -> None:
        until(
            lambda: self.at.call("AddOffsetsToTxn", 3, GroupId=group, **self.owner),
            succeeded,
        )

    def offsets(self, at: Connection, group: str, topic: str, value: int) -> str:
        wanted = [{"Name": topic, "Partitions": [{"CommittedOffset": value}]}]
        return error(
            first(
                at.call(
                    "TxnOffsetCommit", 3, GroupId=group, Topics=wanted, **self.owner
                )
            )
        )

    def commit(self) -> str:
        return error(
            until(
                lambda: self.at.call("EndTxn", 3, Committed=True, **self.owner),
                succeeded,
            )
        )


def create(c: Cluster, *topics: Message, **more: Any) -> list[Message]:
    wanted = [{"NumPartitions": 1, "ReplicationFactor": 1, **it} for it in topics]
    return c.any.call("CreateTopics", 7, Topics=wanted, timeoutMs=5000, **more)[
        "Topics"
    ]


def metadata(c: Cluster, *names: str, **more: Any) -> list[Message]:
    return c.any.call(
        "Metadata",
        12,
        Topics=[{"Name": it} for it in names],
        AllowAutoTopicCreation=False,
        **more,
    )["Topics"]


def describe(
    at: Connection, kind: int, name: str, keys: list[str] | None = None, **more: Any
) -> dict[str, Message]:
    """A resource's settings by name. `kind` is 2 for a topic, and 4 for a broker."""
    resource = {"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": keys}
    result = at.call("DescribeConfigs", 4, Resources=[resource], **more)["Results"][0]
    return {it["Name"]: it for it in result["Configs"]}


def alter(c: Cluster, topic: str, key: str, value: str | None) -> Message:
    """Sets a topic's setting, or deletes it if `value` is None."""
    change = {"Name": key, "ConfigOperation": int(value is None), "Value": value}
    resource = {"ResourceType": 2, "ResourceName": topic, "Configs": [change]}
    done = c.any.call("IncrementalAlterConfigs", 1, Resources=[resource])
    return done["Responses"][0]
