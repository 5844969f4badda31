"""Requests that arrive after their retry, idle connections that are dropped or closed."""

import re
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from typing import Any

from harness import contents, net_client
from harness.golden import timed
from harness.net_broker import Broker
from harness.net_client import Json
from harness.net_middlebox import Middlebox
from harness.process import LineProgram

NAME = "connections"
TIME_LIMIT_SECONDS = 900

REPETITIONS = 3
JAVA, RDKAFKA = "java", "librdkafka"
JAVA_METRICS = [
    "connection-close-total",
    "connection-creation-total",
    "record-retry-total",
]
TIMEOUT = {
    JAVA: {"request.timeout.ms": 2000},
    RDKAFKA: {"request.timeout.ms": 2000, "socket.timeout.ms": 2000},
}
PLAIN = {"enable.idempotence": False}
IDEMPOTENT = {"enable.idempotence": True}
ONE = {"a": 0, "b": 4.5}
FIVE = {value: index / 5 for index, value in enumerate("abcde")}
# More batches than the five that the broker remembers for each producer.
SEVEN = {"a": 0, **{value: 4 + index / 4 for index, value in enumerate("bcdefg")}}


def late(client: str, config: Json, sends: Json, **more: Any) -> Json:
    return {
        "client": client,
        "config": config,
        "sends": sends,
        "hold_seconds": 6,
        "end": 8,
        **more,
    }


def idle(client: str, config: Json) -> Json:
    return {
        "client": client,
        "config": config,
        "sends": {"a": 10},
        "idle_seconds": 7,
        "end": 10,
    }


LATE = {
    f"late/{client}-{name}": late(client, {**TIMEOUT[client], **config}, sends)
    for client in (JAVA, RDKAFKA)
    for name, config, sends in [
        ("plain", PLAIN, ONE),
        ("idempotent", IDEMPOTENT, ONE),
        ("idempotent-six-later-batches", IDEMPOTENT, SEVEN),
        ("plain-five-requests", PLAIN, FIVE),
    ]
} | {
    "late/librdkafka-request-timeout-only": late(
        RDKAFKA, {**TIMEOUT[JAVA], **PLAIN}, ONE
    ),
    "late/java-plain-five-requests-no-reset": late(
        JAVA, {**TIMEOUT[JAVA], **PLAIN}, FIVE, half_close=True
    ),
}
PAUSED = {
    f"paused-broker/{client}": {
        "client": client,
        "config": {**TIMEOUT[client], **PLAIN, "retries": 0},
        "sends": FIVE,
        "pause_seconds": 5,
        "end": 7,
    }
    for client in (JAVA, RDKAFKA)
}
MAX_IDLE = {"connections.max.idle.ms": 3000}
FORGOTTEN = {
    "forgotten/java-default": idle(JAVA, {}),
    "forgotten/java-max-idle": idle(JAVA, MAX_IDLE),
    "forgotten/java-max-idle-linger-0": idle(JAVA, {**MAX_IDLE, "linger.ms": 0}),
    "forgotten/java-max-idle-request-timeout": idle(
        JAVA, {**MAX_IDLE, **TIMEOUT[JAVA]}
    ),
    "forgotten/java-metadata-age": idle(JAVA, {"metadata.max.age.ms": 3000}),
    "forgotten/librdkafka-default": idle(RDKAFKA, {}),
    "forgotten/librdkafka-max-idle": idle(RDKAFKA, MAX_IDLE),
    "forgotten/librdkafka-keepalive": idle(RDKAFKA, {"socket.keepalive.enable": True}),
}
CLOSED = {
    f"broker-idle/{name}": {
        "client": client,
        "config": config,
        "sends": {"a": 13},
        "end": 13,
    }
    for name, client, config in [
        ("java", JAVA, {}),
        ("librdkafka", RDKAFKA, {}),
        ("librdkafka-idempotent", RDKAFKA, IDEMPOTENT),
    ]
}
# For each broker configuration, groups of cases that run at the same time.
GROUPS: list[tuple[Json, list[Json]]] = [
    ({}, [LATE, PAUSED, FORGOTTEN]),
    ({"connections.max.idle.ms": 2000}, [CLOSED]),
]


def run(lab: Any) -> None:
    cases = {}
    for config, groups in GROUPS:
        with (
            Broker(config, proxied=True) as broker,
            closing(Middlebox(broker.proxy_port, broker.port)) as box,
        ):
            for group in groups:
                runs = [
                    run_group(broker, box, group, number)
                    for number in range(REPETITIONS)
                ]
                for name, settings in group.items():
                    own = [results[name] for results in runs]
                    latency = timed(
                        [result["outcomes"]["a"]["latency_ms"] for result in own]
                    )
                    cases[name] = {
                        **settings,
                        "broker": config,
                        "runs": own,
                        "a_ms": latency,
                    }
    inputs = {
        "topic": "one partition, one replica; the record `first` is acknowledged before time 0",
        "sends": "value: seconds; the producer is flushed at `end` seconds, then the log is read",
        "hold_seconds": "the first Produce request after time 0, and all that follows on its "
        "connection, arrives this late; the first response to a closed client causes a reset, "
        "unless half_close is set",
        "pause_seconds": "the broker process is stopped for this long from time 0; no proxy",
        "idle_seconds": "a connection idle for this long drops everything, without a reset",
        "wire": "[ms, connection, event] at the proxy; `api N` is a request with that API key",
        "keepalive_minutes": "time to the first TCP keepalive probe at time 0; null if it is off",
        "a_ms": "latency of the record `a`",
    }
    lab.golden(inputs, cases)


def run_group(broker: Broker, box: Middlebox, group: Json, number: int) -> Json:
    with ThreadPoolExecutor(len(group)) as pool, ExitStack() as stack:
        apps = {}
        for name, settings in group.items():
            topic = f"{name.replace('/', '-')}-{number}"
            broker.create_topic(topic, [[1]])
            address = (
                broker.direct_bootstrap
                if "pause_seconds" in settings
                else broker.bootstrap
            )
            config = {"client.id": topic, **settings["config"]}
            app = net_client.start(settings["client"], address, topic, config)
            apps[name] = topic, stack.enter_context(app)
        barrier = threading.Barrier(len(group))
        futures = {
            name: pool.submit(observe, broker, box, barrier, group[name], *apps[name])
            for name in group
        }
        return {name: future.result() for name, future in futures.items()}


def observe(
    broker: Broker,
    box: Middlebox,
    barrier: threading.Barrier,
    settings: Json,
    topic: str,
    app: LineProgram,
) -> Json:
    app.ask({"do": "send", "value": "first"})
    app.ask({"do": "flush"})
    barrier.wait(60)
    started = time.monotonic()
    result: Json = {}
    if "hold_seconds" in settings:
        box.hold_seconds[topic] = settings["hold_seconds"]
    if "half_close" in settings:
        box.half_close.add(topic)
    if "idle_seconds" in settings:
        box.idle_seconds[topic] = settings["idle_seconds"]
        result["keepalive_minutes"] = keepalive_minutes(box.events[topic][-1][1])
    if "pause_seconds" in settings:
        broker.pause(1)
        threading.Timer(settings["pause_seconds"], broker.resume, [1]).start()
        time.sleep(0.1)
    for value, seconds in settings["sends"].items():
        time.sleep(max(0, started + seconds - time.monotonic()))
        app.ask({"do": "send", "value": value})
    time.sleep(max(0, started + settings["end"] - time.monotonic()))
    outcomes = app.ask({"do": "flush"})["outcomes"]
    state = app.ask({"do": "metrics"})
    events = list(box.events[topic])
    ports = list(dict.fromkeys(port for _, port, _ in events))

    def ms(at: float) -> int:
        return round((at - started) * 1000)

    def scrub(text: str) -> str:
        return re.sub(r"(?<=127\.0\.0\.1:)\d+", "9092", text).replace(topic, "orders")

    if settings["client"] == JAVA:
        result["metrics"] = {name: state["metrics"][name] for name in JAVA_METRICS}
    else:
        result["events"] = [
            [ms(e["at"]), e["kind"], scrub(e["text"])] for e in state["events"]
        ]
    return {
        **result,
        "outcomes": {outcome.pop("value"): outcome for outcome in outcomes},
        "log": contents.read(broker, topic),
        "wire": [[ms(at), ports.index(port), event] for at, port, event in events],
    }


def keepalive_minutes(port: int) -> int | None:
    text = subprocess.check_output(
        ["ss", "-tnoH", "src", f"127.0.0.1:{port}"], text=True
    )
    found = re.search(r"keepalive,(\d+)min", text)
    return int(found[1]) if found else None
