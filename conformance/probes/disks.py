"""A full disk, log recovery after a crash, and shutdown without controlled.shutdown.enable.

Broker 1 has its log directory on a tmpfs. Its metadata log is there too, as by default,
or in a separate metadata.log.dir that has room.
"""

import os
import re
import shutil
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from datetime import datetime
from pathlib import Path
from typing import Any

from confluent_kafka import Producer  # type: ignore[import-not-found]
from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[import-not-found]
from harness import sec_clients, sec_sandbox
from harness.cluster import SHORT_TIMEOUTS
from harness.process import end
from harness.sec_broker import Broker
from harness.sec_clients import LIBRARIES, Client, Json

NAME = "disks"
TIME_LIMIT_SECONDS = 1500

NODES = (1, 2, 3)
CONFIG = {**SHORT_TIMEOUTS, "auto.leader.rebalance.enable": "false"}
MIB = 1024 * 1024
DISK_MIB, BALLAST_MIB = 24, 20
REPETITIONS = 2
RECORD_BYTES = 1000
# MiB of values, and records in a batch.
SEGMENTS = [(1, 16), (128, 16), (768, 16), (128, 1)]
NOTABLE = re.compile(
    r"No space left|Shutdown broker|Stopping serving|fatal|Fatal|Exiting Kafka"
    r"|Loaded \d+ logs|no clean shutdown|Skipping recovery|Kafka Server started"
    r"|controlled shutdown|Transitioning from \w+ to"
)


def run(lab: Any) -> None:
    inputs = {
        **sec_clients.METHOD,
        "cluster": CONFIG,
        "topic": "one partition on brokers 1, 2, 3, min.insync.replicas=2; broker 1 "
        "leads and is no controller; brokers 2 and 3 are the voters",
        "disk": f"{DISK_MIB} MiB, of which a file takes {BALLAST_MIB} until it is freed",
        "leaders": "as broker 2 reports them, asked every 50 ms",
        "recovery": "one broker, one partition, one segment in the page cache, "
        f"uncompressed values of {RECORD_BYTES} bytes; the JVM has only the C1 compiler",
    }
    lab.golden(inputs, {**sec_sandbox.run(failures), **sec_sandbox.run(recovery)})


def notable(broker: Broker, origin: float) -> list[Json]:
    """The first of each notable log line, with the exceptions that follow it."""
    found: dict[str, Json] = {}
    for entry in re.split(r"\n(?=\d{4}-\d\d-\d\dT)", broker.log.read_text())[1:]:
        stamp, text = entry.split(" ", 1)
        lines = [line for line in text.splitlines() if not line.startswith("\t")]
        text = sec_clients.scrub("\n".join(lines))
        text = re.sub(r"(?<=uuid Some\()[-\w]{22}", "A" * 22, text)
        if NOTABLE.search(text):
            at = datetime.fromisoformat(stamp).timestamp() - origin
            line = {"at_s": round(at, 3) or 0, "text": text}
            found.setdefault(re.sub(r"\d+", "", text), line)
    return list(found.values())


class Watch:
    """When broker 1's process ended, and when it stopped leading a topic."""

    def __init__(self, broker: Broker, admin: AdminClient, topic: str) -> None:
        self.broker, self.admin, self.topic = broker, admin, topic
        self.times: dict[str, float] = {}
        self.threads = [
            threading.Thread(target=target, daemon=True)
            for target in (self.await_exit, self.await_leader)
        ]
        for thread in self.threads:
            thread.start()

    def await_exit(self) -> None:
        self.broker.process.wait()
        self.times["exit_s"] = time.time()

    def await_leader(self) -> None:
        while partition(self.admin, self.topic).leader == 1:
            time.sleep(0.05)
        self.times["leader_change_s"] = time.time()

    def result(self, origin: float) -> Json:
        for thread in self.threads:
            thread.join(60)
        return {
            **{name: round(at - origin, 2) for name, at in self.times.items()},
            "exit_code": self.broker.process.returncode,
            "log": [x for x in notable(self.broker, origin) if x["at_s"] >= -0.001],
        }


def partition(admin: AdminClient, topic: str) -> Any:
    return admin.list_topics(topic, 20).topics[topic].partitions.get(0)


def create(admin: AdminClient, topic: str, replicas: list[int]) -> None:
    config = {"min.insync.replicas": "2"}
    new = NewTopic(topic, 1, replica_assignment=[replicas], config=config)
    admin.create_topics([new])[topic].result()
    while not partition(admin, topic):
        time.sleep(0.1)
    assert partition(admin, topic).leader == replicas[0]


@contextmanager
def running(broker: Broker) -> Iterator[None]:
    broker.spawn()
    try:
        yield
    finally:
        end(broker.process)


def failures() -> Json:
    cases: Json = {}
    with ExitStack() as stack:
        others = [Broker(CONFIG, node=node, voters=NODES[1:]) for node in NODES[1:]]
        for broker in others:
            stack.enter_context(running(broker))
        assert all(broker.serves() for broker in others)
        admin = AdminClient({"bootstrap.servers": others[0].address, "log_level": 0})
        create(admin, "warm-up", [2, 3])
        Path("disk").mkdir()
        mount = ["mount", "-t", "tmpfs", "-o", f"size={DISK_MIB}m", "tmpfs", "disk"]
        subprocess.run(mount, check=True)
        config = {**CONFIG, "log.dirs": "disk/logs"}
        for name, own in (("shared", {}), ("separate", {"metadata.log.dir": "meta"})):
            shutil.rmtree("disk/logs", ignore_errors=True)
            broker = Broker({**config, **own}, voters=NODES[1:])
            found = full_disk(broker, admin, name, others[0].address)
            cases |= {f"full-{name}-{key}": case for key, case in found.items()}
        for controlled in ("true", "false"):
            broker.configure({"controlled.shutdown.enable": controlled})
            runs = [
                shutdown(broker, admin, f"stop-{controlled}-{number}")
                for number in range(REPETITIONS)
            ]
            cases[f"controlled-shutdown-{controlled}"] = {"runs": runs}
    return cases


def full_disk(broker: Broker, admin: AdminClient, topic: str, bootstrap: str) -> Json:
    ballast = Path("disk/ballast")
    ballast.write_bytes(bytes(BALLAST_MIB * MIB))
    address = {"bootstrap.servers": bootstrap}
    config = {**address, "delivery.timeout.ms": 30000}
    clients = [
        Client("client", library, config, 35, topic=topic, rate=50, size=4000)
        for library in LIBRARIES
    ]
    with broker:
        create(admin, topic, list(NODES))
        watch = Watch(broker, admin, topic)
        began: list[float] = []
        mark = (0, "start", lambda: began.append(time.time()))
        cases = sec_clients.run(clients, [address], [mark])
        lines = notable(broker, began[0])
        failed = next(line["at_s"] for line in lines if "No space" in line["text"])
        cases["broker"] = {
            "clock": "seconds since the first failed write was logged",
            "first_failed_write_on_client_clock_s": failed,
            **watch.result(began[0] + failed),
        }
    cases["start-while-full"] = restart(broker, admin, topic)
    ballast.unlink()
    cases["start-after-freeing"] = restart(broker, admin, topic)
    admin.delete_topics([topic])[topic].result()
    return cases


def restart(broker: Broker, admin: AdminClient, topic: str) -> Json:
    """Starts the broker and watches until it ends or is back in the ISR."""
    free, origin = shutil.disk_usage("disk").free, time.time()
    with running(broker):
        started = broker.serves()
        deadline = time.monotonic() + 20
        while broker.process.poll() is None and time.monotonic() < deadline:
            if 1 in partition(admin, topic).isrs:
                break
            time.sleep(0.05)
        return {
            "free_bytes": free,
            "started": started,
            "exit_code": broker.process.poll(),
            "in_isr": 1 in partition(admin, topic).isrs,
            "until_s": round(time.time() - origin, 2),
            "log": notable(broker, origin),
        }


def shutdown(broker: Broker, admin: AdminClient, topic: str) -> Json:
    """Seconds since SIGTERM."""
    with broker:
        create(admin, topic, list(NODES))
        time.sleep(2)
        watch, origin = Watch(broker, admin, topic), time.time()
        broker.process.terminate()
        return watch.result(origin)


def recovery() -> Json:
    cases: Json = {}
    for mib, records in SEGMENTS:
        broker = Broker({})
        with broker:
            broker.create_topics("segment")
            batches = fill(broker, mib, records)
        size = os.path.getsize(f"logs-1/segment-0/{0:020}.log")
        # Leaving the block kills the broker, unless it has stopped.
        starts = []
        for number in range(2 * REPETITIONS):
            with broker:
                starts.append(loaded(broker))
                if number % 2 == 0:
                    broker.process.terminate()
                    broker.process.wait()
        cases[f"recovery-{mib}-mib-{records}-per-batch"] = {
            "segment_bytes": size,
            "batches": batches,
            "batch_bytes": round(size / batches),
            "after_kill": starts[::2],
            "after_clean_stop": starts[1::2],
        }
        shutil.rmtree("logs-1")
    return cases


def fill(broker: Broker, mib: int, records: int) -> int:
    """Writes full batches and returns their number."""
    producer = Producer(
        {
            "bootstrap.servers": broker.address,
            "enable.idempotence": False,
            "batch.num.messages": records,
            "linger.ms": 1000,
            "queue.buffering.max.messages": 0,
        }
    )
    batches, value = mib * MIB // RECORD_BYTES // records, bytes(RECORD_BYTES)
    for _ in range(batches * records):
        producer.produce("segment", value, partition=0)
    assert producer.flush(200) == 0
    return batches


def loaded(broker: Broker) -> Json:
    line = re.findall(r"Loaded \d+ logs in (\d+) ?ms", broker.log.read_text())
    texts = [entry["text"] for entry in notable(broker, 0)]
    return {
        "ms": int(line[0]),
        "load_per_core": round(os.getloadavg()[0] / (os.cpu_count() or 1), 1),
        "log": [text for text in texts if re.search("Loaded|recovery|Recover", text)],
    }
