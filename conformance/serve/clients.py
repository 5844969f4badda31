"""Produce numbered records with a Python client, read them in a group, and print both.

    clients.py librdkafka|librdkafka-transactions|kafka-python [CODEC]

The other languages' programs do the same, and print the same two lists.
"""

import json
import os
import sys
import time
from typing import Any

RECORDS, INTERVAL_SECONDS, IDLE_SECONDS = 1200, 0.01, 5
TOPIC = "events"
SERVERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]


def value(number: int) -> bytes:
    """Padded, so that every client finds it worth compressing."""
    return f"{number:<200}".encode()


def read_with_librdkafka() -> list[int]:
    from confluent_kafka import Consumer  # type: ignore[import-not-found]

    config = {"group.id": "readers", "auto.offset.reset": "earliest"}
    consumer = Consumer({"bootstrap.servers": SERVERS, **config})
    consumer.subscribe([TOPIC])
    read: list[int] = []
    while message := consumer.poll(IDLE_SECONDS if read else 30):
        read += [] if message.error() else [int(message.value() or b"")]
    consumer.close()
    return read


def librdkafka(codec: str) -> tuple[list[int], list[int]]:
    from confluent_kafka import Producer

    config = {"enable.idempotence": "true", "compression.type": codec}
    producer = Producer({"bootstrap.servers": SERVERS, **config})
    acked: list[int] = []

    def report(error: Any, message: Any) -> None:
        acked.extend([] if error else [int(message.value())])

    for number in range(RECORDS):
        producer.produce(TOPIC, value(number), str(number), on_delivery=report)
        producer.poll(0)
        time.sleep(INTERVAL_SECONDS)
    producer.flush()
    return acked, read_with_librdkafka()


def librdkafka_transactions(codec: str) -> tuple[list[int], list[int]]:
    """Every third transaction is aborted, and must not be read."""
    from confluent_kafka import KafkaException, Producer

    config = {"transactional.id": "numbers", "compression.type": codec}
    producer = Producer({"bootstrap.servers": SERVERS, **config})
    producer.init_transactions()
    committed: list[int] = []
    for first in range(0, RECORDS, 50):
        producer.begin_transaction()
        for number in range(first, first + 50):
            producer.produce(TOPIC, value(number), str(number))
            time.sleep(INTERVAL_SECONDS)
        producer.flush()
        if first % 150 == 0:
            producer.abort_transaction()
            continue
        try:
            producer.commit_transaction()
            committed += range(first, first + 50)
        except KafkaException:
            producer.abort_transaction()
    return committed, read_with_librdkafka()


def kafka_python(codec: str) -> tuple[list[int], list[int]]:
    from kafka import KafkaConsumer, KafkaProducer  # type: ignore[import-untyped]

    producer = KafkaProducer(
        bootstrap_servers=SERVERS,
        acks="all",
        compression_type=None if codec == "none" else codec,
    )
    futures = []
    for number in range(RECORDS):
        futures.append(producer.send(TOPIC, value(number), str(number).encode()))
        time.sleep(INTERVAL_SECONDS)
    producer.close()
    consumer = KafkaConsumer(
        TOPIC,
        bootstrap_servers=SERVERS,
        group_id="readers",
        auto_offset_reset="earliest",
        consumer_timeout_ms=2 * IDLE_SECONDS * 1000,
    )
    read = [int(message.value) for message in consumer]
    consumer.close()
    return [number for number, it in enumerate(futures) if it.succeeded()], read


if __name__ == "__main__":
    clients = {
        "librdkafka": librdkafka,
        "librdkafka-transactions": librdkafka_transactions,
        "kafka-python": kafka_python,
    }
    acked, read = clients[sys.argv[1]](sys.argv[2] if sys.argv[2:] else "none")
    print(json.dumps({"acked": acked, "read": read}))
