"""Construct a producer for each line of tab-separated settings: construct.py PACKAGE ADDRESS.

Prints "ok" or the client's error.
"""

import ast
import asyncio
import sys
from importlib import import_module


async def construct(package: str, address: str, settings: dict[str, str]) -> None:
    if package == "confluent-kafka":
        import_module("confluent_kafka").Producer(settings)
        return
    arguments = {key: ast.literal_eval(value) for key, value in settings.items()}
    arguments["bootstrap_servers"] = address
    if package == "aiokafka":
        await import_module("aiokafka").AIOKafkaProducer(**arguments).stop()
    else:
        # With a version, the client needs no response from a broker.
        kafka = import_module("kafka")
        kafka.KafkaProducer(api_version=(2, 5, 0), **arguments).close(timeout=0)


if __name__ == "__main__":
    for line in sys.stdin.read().splitlines():
        pairs = dict(setting.split("=", 1) for setting in line.split("\t"))
        try:
            asyncio.run(construct(sys.argv[1], sys.argv[2], pairs))
            print("ok")
        except Exception as error:  # noqa: BLE001 - each client has its own classes
            print(repr(error).replace("\n", " "))
