"""Sends 500 orders a second for eight seconds, and fails if any delivery does."""

import os
import sys
import time

from confluent_kafka import Producer  # type: ignore[import-not-found]

config = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "acks": "1"}
producer = Producer(config | dict(it.split("=") for it in sys.argv[1:]))
errors: list[object] = []

for number in range(4000):
    order = f"order-{number}"
    producer.produce("orders", order, on_delivery=lambda error, _: errors.append(error))
    producer.poll(0)
    time.sleep(0.002)
producer.flush()
sys.exit(any(errors))
