"""Work on client and broker threads: slow callbacks, compression, producer ids, request handlers."""

import itertools
import os
import statistics
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from confluent_kafka import Producer  # type: ignore[import-not-found]
from harness import java, net_client
from harness.golden import timed
from harness.net_broker import Broker
from harness.net_client import CLICKS, ROOT, Json
from harness.process import LineProgram

NAME = "threads"
TIME_LIMIT_SECONDS = 1200

JAVA, RDKAFKA = "java", "librdkafka"
REPETITIONS = 3
CALLBACK_LOADS = [
    {"rate": rate, "callback_ms": ms, "seconds": 30, "value_bytes": 100}
    for rate, ms in [(200, 10), (500, 4), (50, 10)]
]
CALLBACK_METRICS = [
    "record-queue-time-avg",
    "record-queue-time-max",
    "request-latency-avg",
    "request-latency-max",
    "records-per-request-avg",
]
CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
COMPRESSION_LOAD: Json = {"values": CLICKS, "records": 400_000, "seconds": 120}
# The harness otherwise stops at the JVM's first compiler, which would overstate CPU times.
OPTIMIZED = ("-XX:TieredStopAtLevel=4",)
# Thread names as Linux truncates them.
ROLES = {
    "java": "caller",
    "python": "caller",
    "kafka-producer-": "network",
    "rdk:broker1": "network",
}
EXPIRATION = {
    "producer.id.expiration.ms": 40000,
    "producer.id.expiration.check.interval.ms": 1000,
}
PRODUCER_IDS = "kafka.server:type=ReplicaManager,name=ProducerIdCount"
PRODUCE_TIME = "kafka.network:type=RequestMetrics,name={},request=Produce"
# On a combined node, RequestHandlerAvgIdlePercent includes the idle controller threads.
HANDLERS_IDLE = (
    "kafka.server:type=KafkaRequestHandlerPool,name=BrokerRequestHandlerAvgIdlePercent"
)


def run(lab: Any) -> None:
    cases: Json = {}
    with Broker({}) as broker, inspect(broker) as jmx:
        cases |= callbacks(broker)
        cases |= compression(broker)
        cases |= heap(broker, jmx)
    with Broker(EXPIRATION) as broker, inspect(broker) as jmx:
        cases |= churn(broker, jmx)
    for threads in (1, 4):
        with Broker({"num.io.threads": threads}) as broker, inspect(broker) as jmx:
            cases[f"handlers/{threads}"] = handlers(broker, jmx)
    inputs = {
        "cluster": "one broker on loopback; settings not in a case have their defaults",
        "topic": "one partition unless stated, no keys; `values` are a file's lines, repeated",
        "callback": "sleeps; librdkafka's is served by poll(0) after each produce(), on the same "
        "thread, and an application that is behind its rate catches up",
        "cpu_ns_per_byte": "thread CPU time per value byte, after a warm-up run; `caller` calls "
        "send() or produce() (librdkafka: from Python), `network` is the sender or broker thread",
        "records_per_second": "depends on the machine and its other load; prefer the CPU times",
        "heap": "used heap after a full collection, with compressed object pointers",
        "handlers": "clients and broker share the machine's cores",
        "cores": os.cpu_count(),
    }
    lab.golden(inputs, cases)


def inspect(broker: Broker) -> LineProgram:
    plan = {"pid": broker.processes[1].pid, "port": broker.port}
    return java.Program("kdrill.conformance.live.NetBrokerApp", plan)


def read(jmx: LineProgram, bean: str, attribute: str = "Value") -> Any:
    return jmx.ask({"do": "read", "bean": bean, "attribute": attribute})


def callbacks(broker: Broker) -> Json:
    cases: Json = {}
    for number in range(REPETITIONS):
        with ExitStack() as stack:
            apps = {}
            for client, load in itertools.product((JAVA, RDKAFKA), CALLBACK_LOADS):
                name = f"callback/{client}-{load['rate']}-{load['callback_ms']}ms"
                topic = f"{name.replace('/', '-')}-{number}"
                broker.create_topic(topic, [[1]])
                config = {} if client == JAVA else {"statistics.interval.ms": 10000}
                cases.setdefault(name, {"client": client, "load": load, "runs": []})
                app = net_client.start(client, broker.bootstrap, topic, config)
                apps[name] = stack.enter_context(app)
            with ThreadPoolExecutor(len(apps)) as pool:
                results = pool.map(
                    slow_callback, apps.values(), [cases[name] for name in apps]
                )
                for name, result in zip(apps, results, strict=True):
                    cases[name]["runs"].append(result)
    for case in cases.values():
        case["acked"] = timed(
            [result["acked_at_second"][-1] for result in case["runs"]]
        )
    return cases


def slow_callback(app: LineProgram, case: Json) -> Json:
    app.ask({"do": "load", **case["load"]})
    samples = app.receive()["samples"]
    metrics = app.ask({"do": "metrics"})["metrics"]
    if case["client"] == JAVA:
        metrics = {name: round(metrics[name], 1) for name in CALLBACK_METRICS}
    else:
        # One entry for each statistics report that poll() has served so far.
        nodes = [
            n
            for report in metrics
            for n in report["brokers"].values()
            if n["nodeid"] == 1
        ]
        metrics = {
            f"{name}.avg_us": [node[name]["avg"] for node in nodes if node[name]["cnt"]]
            for name in ("int_latency", "rtt")
        }
    seconds = [
        max((row for row in samples if row[0] <= second), default=(0, 0, 0))
        for second in range(1, case["load"]["seconds"] + 1)
    ]
    return {
        "sent_at_second": [row[1] for row in seconds],
        "acked_at_second": [row[2] for row in seconds],
        "metrics": metrics,
    }


def compression(broker: Broker) -> Json:
    value_bytes = statistics.mean(map(len, (ROOT / CLICKS).read_bytes().splitlines()))
    total_bytes = value_bytes * COMPRESSION_LOAD["records"]
    cases = {}
    for client, codec in itertools.product((JAVA, RDKAFKA), CODECS):
        topic = f"{client}-{codec}"
        broker.create_topic(topic, [[1]])
        config = {"batch.size": 131072, "compression.type": codec, "linger.ms": 100}
        runs = []
        with net_client.start(
            client, broker.bootstrap, topic, config, OPTIMIZED
        ) as app:
            for _ in range(1 + REPETITIONS):
                app.ask({"do": "load", **COMPRESSION_LOAD})
                before = cpu_ns(app)
                seconds, _, acked = app.receive()["samples"][-1]
                assert acked == COMPRESSION_LOAD["records"]
                runs.append((acked / seconds, cpu_ns(app) - before))
        del runs[0]
        stored = sum(
            path.stat().st_size
            for path in (broker.log_folder(1) / f"{topic}-0").glob("*.log")
        )
        cases[f"compression/{topic}"] = {
            "client": client,
            "config": config,
            "load": COMPRESSION_LOAD,
            "mean_value_bytes": round(value_bytes, 2),
            "log_bytes_per_value_byte": round(
                stored / total_bytes / (1 + REPETITIONS), 4
            ),
            "records_per_second": timed([round(rate) for rate, _ in runs]),
            "cpu_ns_per_byte": {
                role: timed([round(cpu[role] / total_bytes, 2) for _, cpu in runs])
                for role in ("caller", "network")
            },
        }
    return cases


def cpu_ns(app: LineProgram) -> Counter[str]:
    times: Counter[str] = Counter()
    for task in Path(f"/proc/{app.process.pid}/task").iterdir():
        # Short-lived threads can end in between.
        with suppress(OSError):
            role = ROLES.get((task / "comm").read_text().strip(), "other")
            times[role] += int((task / "schedstat").read_text().split()[0])
    return times


def heap(broker: Broker, jmx: LineProgram) -> Json:
    cases = {}
    for batches, count in [(1, 10000), (5, 4000)]:
        topic = f"heap-{batches}"
        broker.create_topic(topic, [[1]])
        steps = []
        for _ in range(1 + REPETITIONS):
            jmx.ask({"do": "fill", "topic": topic, "count": count, "batches": batches})
            steps.append((read(jmx, PRODUCER_IDS), jmx.ask({"do": "heap"})))
        per_id = [
            round((b[1] - a[1]) / (b[0] - a[0])) for a, b in itertools.pairwise(steps)
        ]
        cases[f"producer-ids/{topic}"] = {
            "batches_per_id": batches,
            "ids_per_run": count,
            "heap_bytes_per_id": timed(per_id),
        }
    return cases


def churn(broker: Broker, jmx: LineProgram) -> Json:
    broker.create_topic("churn", [[1]] * 3)
    started = time.monotonic()
    steps, java_ms = [], []

    def note(**step: int) -> int:
        count: int = read(jmx, PRODUCER_IDS)
        seconds = round(time.monotonic() - started, 1)
        steps.append({**step, "seconds": seconds, "ProducerIdCount": count})
        return count

    for count, partitions in [(200, 1), (10, 3)]:
        java_ms += jmx.ask(
            {"do": "churn", "topic": "churn", "count": count, "partitions": partitions}
        )
        note(producers=count, partitions=partitions)
    while note():
        time.sleep(2)
    cases: Json = {
        "producer-ids/churn": {"broker": EXPIRATION, "steps": steps},
        "first-ack/java": {
            "first_in_process_ms": round(java_ms[0], 1),
            "ms": timed([round(ms, 1) for ms in java_ms[180:200]]),
        },
    }
    for name, idempotent in [("librdkafka", False), ("librdkafka-idempotent", True)]:
        config = {"enable.idempotence": idempotent}
        runs = [first_ack_ms(broker, config) for _ in range(10)]
        cases[f"first-ack/{name}"] = {"config": config, "ms": timed(runs)}
    return cases


def first_ack_ms(broker: Broker, config: Json) -> float:
    started = time.monotonic()
    producer = Producer(
        {"bootstrap.servers": broker.bootstrap, "log_level": 0, **config}
    )
    producer.produce("churn", b".", partition=0)
    # Unlike flush(), poll() respects linger.ms.
    while len(producer):
        producer.poll(0.001)
    return round((time.monotonic() - started) * 1000, 1)


def handlers(broker: Broker, jmx: LineProgram) -> Json:
    """Each producer has its own partition, because a partition recompresses under its lock."""
    topic_config = {"compression.type": "gzip"}
    config = {"batch.size": 131072}
    load = {"values": CLICKS, "seconds": 25}
    producers, warm_up_seconds = 6, 8
    with ExitStack() as stack:
        apps = []
        for number in range(producers):
            broker.create_topic(f"gzip-{number}", [[1]], topic_config)
            app = net_client.start(JAVA, broker.bootstrap, f"gzip-{number}", config)
            apps.append(stack.enter_context(app))
        for app in apps:
            app.send({"do": "load", **load})
        for app in apps:
            app.receive()
        time.sleep(warm_up_seconds)
        started, idle_ns = time.monotonic(), read(jmx, HANDLERS_IDLE, "Count")
        time.sleep(15)
        idle = (
            (read(jmx, HANDLERS_IDLE, "Count") - idle_ns)
            / 1e9
            / (time.monotonic() - started)
        )
        medians = {
            name: read(jmx, PRODUCE_TIME.format(name), "50thPercentile")
            for name in ("RequestQueueTimeMs", "LocalTimeMs", "TotalTimeMs")
        }
        acked = sum(app.receive()["samples"][-1][2] for app in apps)
    return {
        "broker": broker.config,
        "topic": topic_config,
        "producers": producers,
        "config": config,
        "load": load,
        "acked": acked,
        "BrokerRequestHandlerAvgIdlePercent": round(idle, 4),
        "median": medians,
    }
