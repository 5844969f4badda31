"""Run Kafka's own tools unchanged, and print what was acknowledged and what was read.

java.py CLASSPATH verifiable ACKS RECORDS RATE [CODEC]
java.py CLASSPATH copier
"""

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

SERVERS = ["--bootstrap-server", os.environ["KAFKA_BOOTSTRAP_SERVERS"]]
COPIED = 12_000


def tool(name: str, *arguments: str) -> list[str]:
    java = ["java", "-XX:TieredStopAtLevel=1", "-Xmx256m", "-cp", sys.argv[1]]
    return [*java, f"org.apache.kafka.tools.{name}", *arguments]


def events(output: str) -> Iterator[Any]:
    return (json.loads(line) for line in output.splitlines() if line.startswith("{"))


def produce(topic: str, acks: str, records: str, rate: str, codec: str) -> list[int]:
    with tempfile.NamedTemporaryFile("w") as config:
        print(f"compression.type={codec}\nretries=2147483647", file=config, flush=True)
        command = tool("VerifiableProducer", *SERVERS, "--topic", topic)
        command += ["--acks", acks, "--max-messages", records, "--throughput", rate]
        command += ["--repeating-keys", "100", "--command-config", config.name]
        output = subprocess.check_output(command, text=True)
    acked = (it for it in events(output) if it["name"] == "producer_send_success")
    return [int(it["value"]) for it in acked]


def verifiable(
    acks: str, records: str, rate: str, codec: str = "none"
) -> dict[str, Any]:
    """The consumer runs from the start, and for five seconds after the producer."""
    command = tool("VerifiableConsumer", *SERVERS, "--topic", "events", "--verbose")
    command += ["--group-id", "readers", "--reset-policy", "earliest"]
    with tempfile.TemporaryFile("w+") as output:
        consumer = subprocess.Popen(command, stdout=output)
        acked = produce("events", acks, records, rate, codec)
        try:
            sys.exit(f"the consumer exited with {consumer.wait(5)}")
        except subprocess.TimeoutExpired:
            consumer.terminate()
            consumer.wait()
        output.seek(0)
        read = [it for it in events(output.read()) if it["name"] == "record_data"]
    # After a change of coordinator, a consumer may read an offset again.
    by_offset = {(it["partition"], it["offset"]): int(it["value"]) for it in read}
    return {"acked": acked, "read": list(by_offset.values())}


def copier() -> dict[str, Any]:
    """Copies with random aborts, and reads the copy with `read_committed`."""
    for topic in ["input", "output"]:
        create = ["--create", "--topic", topic, "--replication-factor", "3"]
        subprocess.check_output(tool("TopicCommand", *SERVERS, *create))
    described = subprocess.check_output(tool("TopicCommand", *SERVERS, "--describe"))
    assert b"Topic: output\tPartition: 0" in described, described
    acked = produce("input", "-1", str(COPIED), "-1", "zstd")
    command = tool("TransactionalMessageCopier", "--broker-list", SERVERS[1])
    command += ["--input-topic", "input", "--input-partition", "0"]
    command += ["--output-topic", "output", "--consumer-group", "copiers"]
    command += ["--transactional-id", "copier", "--transaction-size", "20"]
    subprocess.check_output([*command, "--enable-random-aborts"])
    command = tool("consumer.ConsoleConsumer", *SERVERS, "--topic", "output")
    command += ["--from-beginning", "--isolation-level", "read_committed"]
    read = subprocess.check_output([*command, "--timeout-ms", "8000"])
    return {"acked": acked, "read": [int(it) for it in read.split()]}


if __name__ == "__main__":
    result = copier() if sys.argv[2] == "copier" else verifiable(*sys.argv[3:])
    print(json.dumps(result))
