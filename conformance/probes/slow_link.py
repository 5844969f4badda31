"""Requests in flight, their latency and their timeouts on a link that carries less than the load.

Linux's token bucket filter limits the client's interface, so both ends use real TCP buffers.
The `holdout` cases were added after the model was fitted to the others.
"""

import statistics
import time
from contextlib import closing
from typing import Any

from confluent_kafka import Consumer, TopicPartition  # type: ignore[import-not-found]
from harness import net_client, net_link
from harness.golden import timed
from harness.net_broker import Broker
from harness.net_client import Json

from probes.throughput import JAVA, KIB, RDKAFKA, busiest_socket, case

NAME = "slow-link"
TIME_LIMIT_SECONDS = 1800

REPETITIONS = 3
ROUND_TRIP_MS = 2
FAR = {"round_trip_ms": 60}
WARM_UP_SECONDS = 8
SECONDS = 20
STATISTICS_MS = 250
# The load, as a multiple of the link's bandwidth.
OVERLOAD = 2.5


def saturated(
    client: str,
    bandwidth: int,
    batch: int,
    in_flight: int | None,
    send: int | None = None,
) -> Json:
    """`bandwidth` is in bytes per second, and `send` is the producer's socket buffer."""
    settings = case(client, ROUND_TRIP_MS, batch, in_flight, send=send, offload=False)
    load = settings["load"]
    load["rate"] = round(OVERLOAD * bandwidth / load["value_bytes"])
    if client == RDKAFKA:
        settings["config"]["statistics.interval.ms"] = STATISTICS_MS
    return {**settings, "bandwidth": bandwidth}


def timing_out(in_flight: int) -> Json:
    """A request takes 1 s on the link and has 3 s, so only one that waits behind others fails."""
    settings = saturated(JAVA, 16_000, 16 * KIB, in_flight)
    settings["config"] |= {"acks": 1, "retries": 0, "request.timeout.ms": 3000}
    return settings


CASES = {
    "java-16k-5-timeout": timing_out(5),
    "java-16k-5": saturated(JAVA, 100_000, 16 * KIB, 5),
    "java-16k-1": saturated(JAVA, 100_000, 16 * KIB, 1),
    "java-128k-5": saturated(JAVA, 500_000, 128 * KIB, 5),
    "java-32k-5-send-32k": saturated(JAVA, 200_000, 32 * KIB, 5, send=32 * KIB),
    "java-16k-1-timeout": timing_out(1),
    "librdkafka-16k-5": saturated(RDKAFKA, 100_000, 16 * KIB, 5),
    "librdkafka-16k-1": saturated(RDKAFKA, 100_000, 16 * KIB, 1),
    "librdkafka-16k-send-128k": saturated(
        RDKAFKA, 200_000, 16 * KIB, None, send=128 * KIB
    ),
    "librdkafka-16k": saturated(RDKAFKA, 100_000, 16 * KIB, None),
    "librdkafka-64k": saturated(RDKAFKA, 1_000_000, 64 * KIB, None),
    "holdout/java-64k-5-60ms": saturated(JAVA, 300_000, 64 * KIB, 5) | FAR,
    "holdout/java-256k-5": saturated(JAVA, 1_500_000, 256 * KIB, 5),
    "holdout/librdkafka-32k-5": saturated(RDKAFKA, 400_000, 32 * KIB, 5),
    "holdout/librdkafka-32k-60ms": saturated(RDKAFKA, 300_000, 32 * KIB, None) | FAR,
}


def run(lab: Any) -> None:
    runs: dict[str, list[Json]] = {name: [] for name in CASES}
    with (
        net_link.Link() as link,
        link.at("broker"),
        Broker({}, net_link.ADDRESSES["broker"]) as broker,
    ):
        for number in range(REPETITIONS):
            for name, settings in CASES.items():
                topic = f"{name.replace('/', '-')}-{number}"
                result = measure(link, broker, topic, settings)
                print(f"  {name}: {result}", flush=True)
                runs[name].append(result)

    cases = {
        name: CASES[name]
        | {key: timed([result[key] for result in results]) for key in results[0]}
        for name, results in runs.items()
    }
    inputs = {
        "topic": "one partition, one replica, no keys",
        "link": "`bandwidth` bytes/s of IP packets towards the broker, from the first record on",
        "seconds": SECONDS,
        "warm_up_seconds": WARM_UP_SECONDS,
        "requests_in_flight": "mean after the warm-up of requests-in-flight or waitresp_cnt",
        "request_latency_ms": "Java: request-latency-avg at the end; "
        "librdkafka: mean rtt of the responses after the warm-up",
        "tcp_send_buffer": "the size of the socket's send buffer during the warm-up, as ss reports it",
    }
    lab.golden(inputs, cases)


def measure(link: net_link.Link, broker: Broker, topic: str, settings: Json) -> Json:
    broker.create_topic(topic, [[1]])
    link.configure(settings["round_trip_ms"], settings["offload"])
    client, config = settings["client"], settings["config"]
    with link.at("client"):
        app = net_client.start(client, broker.bootstrap, topic, config)

    with link.at("client"), link.limit(settings["bandwidth"]), app:
        app.ask({"do": "load", "seconds": SECONDS, **settings["load"]})
        time.sleep(WARM_UP_SECONDS / 2)
        socket = busiest_socket()
        result = app.receive()
        metrics = app.ask({"do": "metrics"})["metrics"]
        with link.at("broker"):
            stored = log_end(broker, topic)

    in_flight, latency_ms = (
        java_requests(result, metrics) if client == JAVA else rdkafka_requests(metrics)
    )
    _, sent, acknowledged = result["samples"][-1]
    return {
        "requests_in_flight": round(in_flight, 2),
        "request_latency_ms": round(latency_ms),
        "sent": sent,
        "acknowledged": acknowledged,
        "failed": result["failed"],
        "stored": stored,
        "tcp_send_buffer": socket["sndbuf"],
    }


def log_end(broker: Broker, topic: str) -> int:
    config = {"bootstrap.servers": broker.direct_bootstrap, "group.id": "unused"}
    with closing(Consumer(config)) as consumer:
        return int(consumer.get_watermark_offsets(TopicPartition(topic, 0), 10)[1])


def java_requests(result: Json, metrics: Json) -> tuple[float, float]:
    counts = [count for at, count in result["in_flight"] if at >= WARM_UP_SECONDS]
    return statistics.mean(counts), metrics["request-latency-avg"]


def rdkafka_requests(reports: list[Json]) -> tuple[float, float]:
    steady = [
        broker
        for report in reports
        for broker in report["brokers"].values()
        if broker["nodeid"] == 1 and report["age"] >= WARM_UP_SECONDS * 1e6
    ]
    total_us = sum(broker["rtt"]["sum"] for broker in steady)
    responses = sum(broker["rtt"]["cnt"] for broker in steady)
    in_flight = statistics.mean(broker["waitresp_cnt"] for broker in steady)
    return in_flight, total_us / responses / 1000
