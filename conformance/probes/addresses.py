"""Bootstrap and advertised addresses that refuse connections or do not resolve.

One broker has a listener for each fault, and all clients run side by side.
"""

from pathlib import Path
from typing import Any

from harness import sec_clients, sec_sandbox
from harness.sec_broker import HOST, Broker, ByteRelay, address
from harness.sec_clients import LIBRARIES, Action, Client, Json

NAME = "addresses"
TIME_LIMIT_SECONDS = 300

STOP_SECONDS = 40
LISTENERS = {
    "GOOD": ("PLAINTEXT", 9001, address(9001)),
    "REFUSED": ("PLAINTEXT", 9002, address(9102)),
    "UNRESOLVED": ("PLAINTEXT", 9003, "broker.invalid:9003"),
    "OUTAGE": ("PLAINTEXT", 9004, address(9104)),
}
# Each case's bootstrap.servers, and what happens to it.
CASES = {
    "bootstrap-refused": (address(9101), "refuses until 22 s"),
    "bootstrap-unresolved": ("bootstrap.invalid:9001", "resolves from 22 s"),
    "bootstrap-one-unresolved": (
        f"bootstrap.invalid:9001,{address(9001)}",
        "the first of two bootstrap names resolves from 22 s",
    ),
    "advertised-refused": (address(9002), "refuses until 22 s"),
    "advertised-unresolved": (address(9003), "resolves from 22 s"),
    "bootstrap-lost": (address(9201), "refuses from 5 s on"),
    "bootstrap-lost-then-outage": (
        address(9204),
        "bootstrap refuses from 5 s on; advertised refuses from 10 s to 13 s",
    ),
}
VARIANTS: list[tuple[str, str, Json, tuple[str, ...]]] = [
    ("advertised-refused", "no-idempotence", {"enable.idempotence": False}, ("java",)),
    *(
        (case, "no-rebootstrap", {"metadata.recovery.strategy": "none"}, LIBRARIES)
        for case in ("advertised-refused", "bootstrap-lost-then-outage")
    ),
]


def run(lab: Any) -> None:
    inputs = {
        **sec_clients.METHOD,
        "brokers": 1,
        "partitions": 1,
        "faults": {case: fault for case, (_, fault) in CASES.items()},
    }
    lab.golden(inputs, sec_sandbox.run(record))


def client(case: str, suffix: str, config: Json, library: str) -> Client:
    config = {"bootstrap.servers": CASES[case][0], **config}
    return Client(case + suffix, library, config, STOP_SECONDS)


def record() -> Json:
    clients = [client(case, "", {}, each) for case in CASES for each in LIBRARIES]
    for case, variant, config, libraries in VARIANTS:
        clients += [client(case, f"-{variant}", config, each) for each in libraries]
    refusing = [ByteRelay(9101, 9001), ByteRelay(9102, 9002)]
    lost = [ByteRelay(9201, 9001), ByteRelay(9204, 9004)]
    outage = ByteRelay(9104, 9004)

    def lose() -> None:
        for relay in lost:
            relay.close()

    def repair() -> None:
        for relay in refusing:
            relay.open()
        with Path("hosts").open("a") as hosts:
            hosts.write(f"{HOST} bootstrap.invalid broker.invalid\n")

    actions: list[Action] = [
        (5, "bootstrap lost", lose),
        (10, "outage begins", outage.close),
        (13, "outage ends", outage.open),
        (22, "repaired", repair),
    ]
    with Broker({}, LISTENERS) as broker:
        broker.create_topics("orders", "warm-up")
        for relay in (*lost, outage):
            relay.open()
        warm_up = [{"bootstrap.servers": broker.address}]
        return sec_clients.run(clients, warm_up, actions)
