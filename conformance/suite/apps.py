"""The Python applications. Usage: apps.py clicks|readings|payments bug|fixed"""

import asyncio
import os
import sys
import time
import uuid

SERVERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]


def clicks(is_buggy: bool) -> None:
    """Forward clicks. Bug: it ignores that flush() timed out with records left."""
    from confluent_kafka import Producer  # type: ignore

    producer = Producer({"bootstrap.servers": SERVERS, "enable.idempotence": True})
    errors = []
    count = 1250
    for number in range(count):
        producer.produce(
            "clicks",
            key=f"session-{number % 12}",
            value=f"{uuid.uuid4()} at {time.time()}",
            on_delivery=lambda error, _: errors.append(error),
        )
        producer.poll(0)
        time.sleep(0.004)
    if is_buggy:
        producer.flush(5)
    else:
        while producer.flush(5):
            print("still flushing", file=sys.stderr)
    if any(errors):
        sys.exit(f"not delivered: {next(filter(None, errors))}")
    print(f"kdrill: delivered {count}")


def readings(is_buggy: bool) -> None:
    """Forward sensor readings. Bug: it drops a reading when the queue is full."""
    from confluent_kafka import Producer

    producer = Producer(
        {
            "bootstrap.servers": SERVERS,
            "enable.idempotence": True,
            "queue.buffering.max.messages": 500,
        }
    )
    errors = []
    for number in range(1500):
        while True:
            try:
                producer.produce(
                    "readings",
                    key=f"sensor-{number % 12}",
                    value=f"reading {number}",
                    on_delivery=lambda error, _: errors.append(error),
                )
                break
            except BufferError:
                if is_buggy:
                    break
                producer.poll(0.1)
        if number == 0:
            producer.flush()  # Connect before the queue can fill.
        producer.poll(0)
        time.sleep(0.003)
    producer.flush()
    if any(errors):
        sys.exit(f"not delivered: {next(filter(None, errors))}")


def payments(is_buggy: bool) -> None:
    """Publish payments. Bug: acks=all, but aiokafka's idempotence is off by default."""
    from aiokafka import AIOKafkaProducer  # type: ignore

    async def publish() -> None:
        async with AIOKafkaProducer(
            bootstrap_servers=SERVERS, acks="all", enable_idempotence=not is_buggy
        ) as producer:
            results = []
            for number in range(1000):
                key, value = f"card-{number % 12}", f"payment {number}"
                sent = await producer.send("payments", value.encode(), key.encode())
                results.append(sent)
                await asyncio.sleep(0.004)
            await asyncio.gather(*results)

    asyncio.run(publish())


if __name__ == "__main__":
    name, version = sys.argv[1:]
    application = {"clicks": clicks, "readings": readings, "payments": payments}[name]
    application({"bug": True, "fixed": False}[version])
