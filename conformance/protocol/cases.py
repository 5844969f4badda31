"""Requests that client libraries seldom send. Each case returns what it observed."""

import struct
import time
from collections.abc import Callable

from protocol.client import (
    NOW,
    Cluster,
    Transaction,
    alter,
    commit,
    committed,
    create,
    describe,
    empty_group,
    error,
    fetch,
    filled,
    heartbeat,
    join,
    join_request,
    metadata,
    offset,
    produce,
    stable,
    succeeded,
    sync,
    took,
    until,
)
from protocol.wire import Closed, batch

Case = Callable[[Cluster], object]
CASES: list[Case] = []
# Topic settings that Kafka 4.0 removed, each with a value that 3.9 accepts.
REMOVED_SETTINGS = {
    "message.downconversion.enable": "true",
    "message.format.version": "3.0",
    "message.timestamp.difference.max.ms": "1000",
}


def case(function: Case) -> Case:
    CASES.append(function)
    return function


def answers(bootstrap: str) -> dict[str, dict[str, object]]:
    """By the name of the case. The cluster must be new."""
    cluster = Cluster(bootstrap)

    def observe(function: Case) -> object:
        try:
            return function(cluster)
        except Closed:
            return "closed"

    return {it.__name__.replace("_", "-"): {"answer": observe(it)} for it in CASES}


@case
def acks_0_to_an_unknown_topic_closes_the_connection(c: Cluster) -> object:
    at = c.to()
    produce(at, "absent", batch([b"v"]), acks=0)
    time.sleep(0.5)
    return error(at.call("ApiVersions", 0))


@case
def no_batch_is_an_invalid_record(c: Cluster) -> object:
    return error(produce(c.to(), c.topic(), b""))


@case
def a_batch_with_a_base_offset_is_invalid(c: Cluster) -> object:
    return error(produce(c.to(), c.topic(), batch([b"v"], base=7)))


@case
def a_retry_is_recognized_among_ten_producers(c: Cluster) -> object:
    topic, at = c.topic(), c.to()
    batches = [batch([b"v%d" % i], c.producer()[1], 0) for i in range(10)]
    for it in batches:
        produce(at, topic, it)
    return {
        "offset of the retry": produce(c.to(), topic, batches[0])["BaseOffset"],
        "log end": offset(at, topic, -1)["Offset"],
    }


@case
def the_broker_computes_the_highest_timestamp(c: Cluster) -> object:
    topic, at = c.topic(), c.to()
    produce(at, topic, batch([b"v"] * 3, times=[NOW, NOW + 10, NOW + 20], max_time=-1))
    return [offset(at, topic, NOW + 5)["Offset"], offset(at, topic, -3)["Offset"]]


@case
def a_full_fetch_does_not_wait_for_min_bytes(c: Cluster) -> object:
    at, topic = filled(c, 10, 300)
    waited = took(
        lambda: fetch(
            at,
            topic,
            0,
            MaxWaitMs=2000,
            MinBytes=4096,
            part={"PartitionMaxBytes": 4096},
        )
    )
    return "at once" if waited < 1.5 else "after max_wait_ms"


@case
def max_bytes_caps_min_bytes(c: Cluster) -> object:
    at, topic = filled(c, 10, 300)

    def responds(max_bytes: int) -> str:
        limits = {"MaxWaitMs": 2000, "MinBytes": 1 << 20, "MaxBytes": max_bytes}
        waited = took(lambda: fetch(at, topic, 0, None, **limits))
        return "at once" if waited < 1.5 else "after max_wait_ms"

    return {"log above max_bytes": responds(4096), "log below": responds(65536)}


@case
def a_fetch_beyond_its_last_epoch_is_told_where_the_log_diverges(c: Cluster) -> object:
    at, topic = filled(c)
    it = fetch(at, topic, 20, part={"LastFetchedEpoch": 0})
    return [error(it), 0 in it["tags"]]


@case
def a_marker_has_the_time_of_the_commit(c: Cluster) -> object:
    topic, at, t = c.topic(), c.to(), Transaction(c)
    t.add(topic)
    t.send(at, topic)
    t.commit()
    until(lambda: offset(at, topic, -1, isolation=1), lambda it: it["Offset"] == 2)
    return (
        abs(
            struct.unpack(">q", fetch(at, topic, 1)["Records"][35:43])[0] / 1000
            - time.time()
        )
        < 60
    )


@case
def list_offsets_refuses_a_partition_that_is_named_twice(c: Cluster) -> object:
    at, topic = filled(c)
    done = at.call(
        "ListOffsets",
        7,
        ReplicaId=-1,
        Topics=[{"Name": topic, "Partitions": [{"Timestamp": -1}, {"Timestamp": -2}]}],
    )
    return sorted({error(it) for it in done["Topics"][0]["Partitions"]})


@case
def max_timestamp_needs_version_7(c: Cluster) -> object:
    at, topic = filled(c)
    return error(offset(at, topic, -3, version=6))


@case
def an_invalid_topic_name_is_not_retriable(c: Cluster) -> object:
    return error(metadata(c, "orders, refunds")[0])


@case
def metadata_lists_a_topic_once(c: Cluster) -> object:
    topic = c.topic()
    return len(metadata(c, topic, topic))


@case
def authorized_operations_are_given_on_request(c: Cluster) -> object:
    return (
        metadata(c, c.topic(), IncludeTopicAuthorizedOperations=True)[0][
            "TopicAuthorizedOperations"
        ]
        > 0
    )


@case
def a_join_needs_a_protocol_type(c: Cluster) -> object:
    at, group = empty_group(c)
    return error(join(at, group, ProtocolType=""))


@case
def a_sync_with_another_protocol_is_refused(c: Cluster) -> object:
    at, group, joined = stable(c)
    return error(sync(at, group, joined, ProtocolType="consumer", ProtocolName="other"))


@case
def a_leader_that_never_syncs_is_expelled(c: Cluster) -> object:
    at, group = empty_group(c)
    joined = join(at, group, version=3, rebalance=1000)
    return until(lambda: heartbeat(at, group, joined), lambda it: it != "NONE", 30)


@case
def a_rebalance_waits_for_a_member_that_has_its_id(c: Cluster) -> object:
    at, group, joined = stable(c)
    late = c.to(c.coordinator(group))
    member = join(late, group)["MemberId"]
    join_request(at, group, member=joined["MemberId"])
    time.sleep(0.5)
    join_request(late, group, member=member)
    return len(at.receive()["Members"])


@case
def a_returning_static_leader_skips_the_assignment(c: Cluster) -> object:
    at, group, _ = stable(c, instance="i", version=9)
    joined = join(at, group, instance="i", version=9)
    return [
        joined["Leader"] == joined["MemberId"],
        len(joined["Members"]),
        joined["SkipAssignment"],
    ]


@case
def a_static_member_with_a_new_custom_assignor_rebalances(c: Cluster) -> object:
    at, group, _ = stable(c, instance="i", protocols=["old"])
    return join(at, group, instance="i", protocols=["new", "old"])["GenerationId"]


@case
def removing_an_unknown_instance_fails(c: Cluster) -> object:
    at, group, _ = stable(c, instance="i")
    return error(
        at.call(
            "LeaveGroup", 5, GroupId=group, Members=[{"GroupInstanceId": "misspelled"}]
        )["Members"][0]
    )


@case
def committing_minus_one_replaces_the_offset(c: Cluster) -> object:
    (at, group), topic = empty_group(c), c.topic()
    time.sleep(0.3)
    assert commit(at, group, topic, 5) == commit(at, group, topic, -1) == "NONE"
    return committed(at, group, topic)["CommittedOffset"]


@case
def a_later_plain_commit_beats_an_open_transaction(c: Cluster) -> object:
    (at, group), topic, t = empty_group(c), c.topic(), Transaction(c)
    t.add_group(group)
    assert (
        t.offsets(at, group, topic, 10)
        == commit(at, group, topic, 20)
        == t.commit()
        == "NONE"
    )
    return until(lambda: committed(at, group, topic, RequireStable=True), succeeded)[
        "CommittedOffset"
    ]


@case
def an_unverified_write_with_produce_11_is_abortable(c: Cluster) -> object:
    return error(Transaction(c).send(c.to(), c.topic()))


@case
def a_plain_batch_inside_a_transaction_is_refused(c: Cluster) -> object:
    topic, at, t = c.topic(), c.to(), Transaction(c)
    t.add(topic)
    t.send(at, topic)
    return error(produce(at, topic, batch([b"plain"], t.producer, 1)))


@case
def validate_only_returns_the_layout(c: Cluster) -> object:
    it = create(
        c,
        {"Name": c.name(), "NumPartitions": 4, "ReplicationFactor": 2},
        validateOnly=True,
    )[0]
    return [it["NumPartitions"], it["ReplicationFactor"]]


@case
def create_topics_returns_the_configuration(c: Cluster) -> object:
    it = create(
        c, {"Name": c.name(), "Configs": [{"Name": "retention.ms", "Value": "5000"}]}
    )[0]
    return {k["Name"]: k["Value"] for k in it["Configs"] or []}.get("retention.ms")


@case
def assignments_exclude_a_partition_count(c: Cluster) -> object:
    return error(
        create(
            c,
            {
                "Name": c.name(),
                "NumPartitions": 6,
                "ReplicationFactor": -1,
                "Assignments": [{"BrokerIds": [1]}],
            },
        )[0]
    )


@case
def a_topic_that_is_named_twice_is_not_created(c: Cluster) -> object:
    name = c.name()
    errors = {error(it) for it in create(c, {"Name": name}, {"Name": name})}
    time.sleep(0.3)
    return [sorted(errors), error(metadata(c, name)[0])]


@case
def colliding_names_are_invalid(c: Cluster) -> object:
    name = c.name()
    create(c, {"Name": name + ".a"})
    return error(create(c, {"Name": name + "_a"})[0])


@case
def a_null_configuration_value_is_refused(c: Cluster) -> object:
    return error(
        create(
            c, {"Name": c.name(), "Configs": [{"Name": "retention.ms", "Value": None}]}
        )[0]
    )


@case
def a_topic_with_a_removed_setting_is_not_created(c: Cluster) -> object:
    results = [
        create(c, {"Name": c.name(), "Configs": [{"Name": key, "Value": value}]})[0]
        for key, value in REMOVED_SETTINGS.items()
    ]
    return [[error(it), it["ErrorMessage"]] for it in results]


@case
def a_removed_setting_cannot_be_set(c: Cluster) -> object:
    topic = c.topic()
    results = [alter(c, topic, *it) for it in REMOVED_SETTINGS.items()]
    return [[error(it), it["ErrorMessage"]] for it in results]


@case
def a_removed_setting_can_be_deleted(c: Cluster) -> object:
    topic = c.topic()
    return [error(alter(c, topic, key, None)) for key in REMOVED_SETTINGS]


@case
def a_configuration_has_its_type_and_synonyms(c: Cluster) -> object:
    it = describe(c.to(), 2, c.topic(retention_ms=5000), IncludeSynonyms=True)[
        "retention.ms"
    ]
    return [it["ConfigType"], len(it["Synonyms"]) > 0]


@case
def a_broker_describes_its_topic_creation_defaults(c: Cluster) -> object:
    return {
        k: v["Value"]
        for k, v in sorted(
            describe(
                c.to(), 4, "1", ["num.partitions", "default.replication.factor"]
            ).items()
        )
    }
