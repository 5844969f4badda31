"""Compare the speed of `kdrill serve` with that of three real brokers.

    conformance/run speed target/release/kdrill

Both have six partitions with three replicas, and take turns in each round.
"""

import argparse
import os
import re
import statistics
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from confluent_kafka import Producer  # type: ignore[import-not-found]
from harness import java
from harness.cluster import Cluster
from scenario.served import Server

TOPIC = "speed"
ASSIGNMENT = [[1, 2, 3], [2, 3, 1], [3, 1, 2]] * 2
SCENARIO = f"""\
scenario = {{ format = 1, title = "Speed", duration = "1h" }}
cluster = {{ brokers = 3 }}
[[topic]]
name = "{TOPIC}"
partitions = {len(ASSIGNMENT)}
replication-factor = 3
"""
# The brokers' default thread counts, which the harness otherwise lowers.
THREADS = {"num.network.threads": "3", "num.io.threads": "8"}
# By record size in bytes: the number of records.
WORKLOADS = {100: 3_000_000, 1_000: 400_000}
SYNCHRONOUS_SENDS = 2_000


def serve(stack: ExitStack) -> Server:
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    return Server(stack, Path(folder, "speed.toml"), SCENARIO)


def throughput(bootstrap: str, size: int, records: int) -> float:
    """Records per second of kafka-producer-perf-test.sh, with the client's defaults."""
    arguments = ["--bootstrap-server", bootstrap, "--topic", TOPIC, "--throughput=-1"]
    arguments += [f"--num-records={records}", f"--record-size={size}"]
    output = java.run_text("org.apache.kafka.tools.ProducerPerformance", arguments)
    return float(
        re.findall(rf"^{records} records sent, ([\d.]+)", output, re.MULTILINE)[-1]
    )


def latencies(bootstrap: str) -> list[float]:
    """The milliseconds from each send to its delivery report, in ascending order."""
    settings = {"bootstrap.servers": bootstrap, "linger.ms": 0, "log_level": 0}
    producer = Producer(settings)
    found = []
    for _ in range(SYNCHRONOUS_SENDS):
        errors: list[object] = []
        began = time.perf_counter()
        report = lambda error, _, errors=errors: errors.append(error)
        producer.produce(TOPIC, b"x" * 100, partition=0, on_delivery=report)
        producer.flush()
        found.append((time.perf_counter() - began) * 1_000)
        assert errors == [None], errors
    return sorted(found)


def compare(real: str, size: int, rounds: int) -> None:
    records, ours, theirs = WORKLOADS[size], [], []
    throughput(real, size, records)  # The brokers' JIT compilers need a round.
    for _ in range(rounds):
        theirs.append(throughput(real, size, records))
        with ExitStack() as stack:
            server = serve(stack)
            ours.append(throughput(server.bootstrap, size, records))
            assert server.report()["real_clients"]["records_acked"] == records
    ratio = statistics.median(ours) / statistics.median(theirs)
    print(f"{size}-byte records/s: kdrill reaches {ratio:.2f} × Kafka")
    for name, rates in [("kdrill", ours), ("Kafka", theirs)]:
        print(f"  {name:8}" + "".join(f"{it:>10,.0f}" for it in rates), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to measure")
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    os.environ["KDRILL"] = str(args.kdrill.resolve())
    # As in Kafka's scripts. The harness's options trade throughput for a quick start.
    java.JVM_OPTIONS[:] = ["-Xmx1g", "-XX:+UseG1GC", java.NO_LOG]
    with Cluster(THREADS, defaults=True) as cluster:
        cluster.create_topic(TOPIC, ASSIGNMENT)
        for size in WORKLOADS:
            compare(cluster.direct_bootstrap, size, args.rounds)
    with ExitStack() as stack:
        server = serve(stack)
        measured = latencies(server.bootstrap)
        report = server.report()
    simulated = report["producers"]["real-app"]["latency_ms"]["total"]
    print("a synchronous send, in ms:")
    for percent in [50, 99]:
        own, rest = simulated[f"p{percent}"], measured[len(measured) * percent // 100]
        print(f"  p{percent}: {rest:.2f} = {own:.2f} simulated + {rest - own:.2f}")


if __name__ == "__main__":
    main()
