"""Throughput of one connection over a link that delays IP packets, so that TCP windows matter.

The `calibration` cases isolate the window that each socket buffer allows. The `grid` cases use
other settings and are for checking a model, not for fitting it.
"""

import itertools
import re
import statistics
import subprocess
import time
from pathlib import Path
from typing import Any

from harness import net_client, net_link
from harness.golden import timed
from harness.net_broker import Broker
from harness.net_client import CLICKS, Json

NAME = "throughput"
TIME_LIMIT_SECONDS = 2400

REPETITIONS = 3
WARM_UP_SECONDS = 5
SECONDS = 12
KIB = 1024
MB = 1_000_000
SYSCTLS = ["ipv4/tcp_rmem", "ipv4/tcp_wmem", "core/rmem_max", "core/wmem_max"]
JAVA, RDKAFKA = "java", "librdkafka"


def case(
    client: str,
    round_trip_ms: int,
    batch: int = MB,
    in_flight: int | None = None,
    codec: str | None = None,
    send: int | None = None,
    receive: int | None = None,
    offload: bool = True,
) -> Json:
    """`send` is the producer's socket buffer and `receive` the broker's; None is the default."""
    config = {
        "batch.size": batch,
        "max.in.flight.requests.per.connection": in_flight,
        "compression.type": codec,
        "send.buffer.bytes" if client == JAVA else "socket.send.buffer.bytes": send,
    }
    if client == JAVA and codec:
        # A long queue would hold only batches sized by the initial compression ratio estimate.
        config["buffer.memory"] = 16 * batch
    return {
        "client": client,
        "round_trip_ms": round_trip_ms,
        "offload": offload,
        "config": {key: value for key, value in config.items() if value is not None},
        "broker": {} if receive is None else {"socket.receive.buffer.bytes": receive},
        "load": {"values": CLICKS} if codec else {"value_bytes": 1000},
    }


def consumer(config: Json) -> Json:
    """Reads what the case `both-auto` wrote."""
    source = "calibration/both-auto"
    return {
        **case(JAVA, 80, receive=-1),
        "client": "java-consumer",
        "config": config,
        "of": source,
    }


# Consecutive cases with the same broker configuration share a broker.
CASES = {
    "calibration/both-default": case(JAVA, 80),
    "calibration/receive-default": case(JAVA, 80, send=-1),
    "calibration/receive-default-no-offload": case(JAVA, 80, send=-1, offload=False),
    "calibration/send-default": case(JAVA, 80, receive=-1),
    "calibration/send-default-no-offload": case(JAVA, 80, receive=-1, offload=False),
    "calibration/send-512k": case(JAVA, 80, send=512 * KIB, receive=-1),
    "calibration/both-auto": case(JAVA, 80, send=-1, receive=-1),
    "calibration/librdkafka-auto": case(RDKAFKA, 80, receive=-1),
    "calibration/consumer-default": consumer({}),
    "calibration/consumer-auto": consumer({"receive.buffer.bytes": -1}),
    "calibration/receive-512k": case(JAVA, 80, send=-1, receive=512 * KIB),
    "grid/java-10ms-16k-1": case(JAVA, 10, 16 * KIB, 1),
    "grid/java-30ms-16k-5": case(JAVA, 30, 16 * KIB, 5),
    "grid/java-60ms-64k-2": case(JAVA, 60, 64 * KIB, 2),
    "grid/java-20ms-256k-5": case(JAVA, 20, 256 * KIB, 5),
    "grid/java-150ms-1m-5": case(JAVA, 150, MB, 5),
    "grid/java-50ms-512k-1": case(JAVA, 50, 512 * KIB, 1),
    "grid/java-40ms-128k-5-send-32k": case(JAVA, 40, 128 * KIB, 5, send=32 * KIB),
    "grid/java-50ms-16k-5-lz4": case(JAVA, 50, 16 * KIB, 5, "lz4"),
    "grid/java-30ms-16k-2-gzip": case(JAVA, 30, 16 * KIB, 2, "gzip"),
    "grid/java-70ms-32k-5-zstd": case(JAVA, 70, 32 * KIB, 5, "zstd"),
    "grid/librdkafka-100ms-1m": case(RDKAFKA, 100),
    "grid/librdkafka-25ms-16k-5": case(RDKAFKA, 25, 16 * KIB, 5),
    "grid/librdkafka-60ms-128k-1": case(RDKAFKA, 60, 128 * KIB, 1),
    "grid/librdkafka-100ms-256k-2-lz4": case(RDKAFKA, 100, 256 * KIB, 2, "lz4"),
    "grid/librdkafka-120ms-128k-5-zstd": case(RDKAFKA, 120, 128 * KIB, 5, "zstd"),
    "grid/java-120ms-256k-5-send-1m-receive-1m": case(
        JAVA, 120, 256 * KIB, 5, send=1024 * KIB, receive=1024 * KIB
    ),
    "grid/java-100ms-1m-5-send-256k-receive-1m": case(
        JAVA, 100, MB, 5, send=256 * KIB, receive=1024 * KIB
    ),
    "grid/librdkafka-150ms-1m-receive-1m": case(RDKAFKA, 150, receive=1024 * KIB),
    "grid/librdkafka-40ms-64k-2-gzip-receive-1m": case(
        RDKAFKA, 40, 64 * KIB, 2, "gzip", receive=1024 * KIB
    ),
}


def run(lab: Any) -> None:
    record(lab, CASES)


def record(lab: Any, planned: dict[str, Json]) -> None:
    runs: dict[str, list[Json]] = {name: [] for name in planned}
    with net_link.Link() as link, link.at("broker"):
        sysctls = {
            f"net.{name.replace('/', '.')}": [
                int(word) for word in Path("/proc/sys/net", name).read_text().split()
            ]
            for name in SYSCTLS
        }
        for config, group in itertools.groupby(
            planned.items(), lambda item: item[1]["broker"]
        ):
            with Broker(config, net_link.ADDRESSES["broker"]) as broker:
                for number, (name, settings) in itertools.product(
                    range(REPETITIONS), group
                ):
                    result = measure(link, broker, name, number, settings)
                    print(
                        f"  {name}: {result['wire_bytes_per_second']} bytes/s",
                        flush=True,
                    )
                    runs[name].append(result)
    cases = {
        name: {
            **planned[name],
            **max(results, key=lambda result: result["records_per_second"]),
            "repetitions": timed([result["records_per_second"] for result in results]),
        }
        for name, results in runs.items()
    }
    inputs = {
        "topic": "one partition, one replica, no keys; `values` are a file's lines, repeated",
        "load": "one thread, as fast as possible; settings not in a case have their defaults",
        "link": "half of round_trip_ms each way, no loss, no bandwidth limit",
        "offload": "segments cross in groups of up to 64 KiB, as with TSO and GRO",
        "mtu": net_link.MTU,
        "sysctls": sysctls,
        "warm_up_seconds": WARM_UP_SECONDS,
        "seconds": SECONDS,
        "records_per_second": "least-squares slope of the acknowledged count after the warm-up",
        "wire_bytes_per_second": "TCP payload in the direction of the records, after the warm-up",
        "repetitions": "records_per_second of every run; the other figures are from the fastest "
        "run, because a busy machine can only slow a run down",
        "tcp": "the sending socket as ss reports it; medians after the warm-up",
    }
    linux = re.findall(r"\d+\.\d+", Path("/proc/sys/kernel/osrelease").read_text())[0]
    lab.golden(inputs, cases, {"linux": linux})


def measure(
    link: net_link.Link, broker: Broker, name: str, number: int, settings: Json
) -> Json:
    topic = f"{settings.get('of', name).replace('/', '-')}-{number}"
    if "of" not in settings:
        broker.create_topic(topic, [[1]])
    link.configure(settings["round_trip_ms"], settings["offload"])
    with link.at("client"):
        app = net_client.start(
            settings["client"],
            broker.bootstrap,
            topic,
            settings["config"],
        )
    with app, link.at("broker" if "of" in settings else "client"):
        app.ask({"do": "load", "seconds": SECONDS, **settings["load"]})
        deadline = time.monotonic() + SECONDS
        time.sleep(WARM_UP_SECONDS)
        sockets = []
        while time.monotonic() < deadline:
            sockets.append(busiest_socket())
            time.sleep(0.17)
        result = app.receive()
        metrics = (
            app.ask({"do": "metrics"})["metrics"] if settings["client"] == JAVA else {}
        )
    steady = [
        (at, acked)
        for at, _, acked in result["samples"]
        if WARM_UP_SECONDS <= at <= SECONDS
    ]
    return {
        "records_per_second": slope(steady),
        "wire_bytes_per_second": slope(
            [(row["at"], row["bytes_acked"]) for row in sockets]
        ),
        "acked_at_second": [
            max(
                (acked for at, _, acked in result["samples"] if at <= second), default=0
            )
            for second in range(1, SECONDS + 1)
        ],
        "failed": result["failed"],
        "metrics": {
            name: round(metrics[name], 3)
            for name in ("batch-size-avg", "batch-size-max", "request-latency-avg")
            if name in metrics
        },
        "tcp": {
            name: statistics.median_low(row[name] for row in sockets)
            for name in sockets[0]
            if name not in ("at", "bytes_acked")
        },
    }


def busiest_socket() -> Json:
    """The connection on the link that has sent the most, in the current namespace."""
    command = ["ss", "-tinmOH", "state", "established", "dst", "10.0.0.0/24"]
    lines = subprocess.check_output(command, text=True).splitlines()
    at = time.monotonic()

    def number(line: str, label: str) -> float:
        found = re.search(rf"\b{label}([\d.]+)", line)
        return float(found[1]) if found else 0

    line = max(lines, key=lambda line: number(line, "bytes_acked:"))
    names = ["bytes_acked", "bytes_retrans", "mss", "cwnd", "snd_wnd", "unacked"]
    return {
        "at": at,
        "congestion_control": re.findall(r"\) (\w+) ", line)[0],
        "min_rtt_ms": number(line, "minrtt:"),
        "rtt_ms": number(line, "rtt:"),
        "sndbuf": int(number(line, "tb")),
        "wmem_queued": int(number(line, ",w")),
        **{name: int(number(line, f"{name}:")) for name in names},
    }


def slope(points: list[tuple[float, int]]) -> int:
    times, counts = zip(*points, strict=True)
    return round(statistics.linear_regression(times, counts).slope)
