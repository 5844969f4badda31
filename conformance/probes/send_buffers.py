"""The `throughput` cases that a send buffer limits, on an interface with 16 KiB offload units.

With the default of 64 KiB, the recorded kernel lets one large write exceed the send buffer by
several hundred kilobytes. With smaller units it keeps to twice the configured size.
"""

import subprocess
from typing import Any

from harness import net_link
from harness.golden import timed
from harness.net_broker import Broker

from probes.throughput import JAVA, KIB, MB, REPETITIONS, case, measure

NAME = "send-buffers"
TIME_LIMIT_SECONDS = 600

GSO_MAX_SIZE = 16 * KIB
CASES = {
    "java-100ms-1m-send-default": case(JAVA, 100, MB, receive=-1),
    "java-100ms-1m-send-256k": case(JAVA, 100, MB, send=256 * KIB, receive=-1),
}


def run(lab: Any) -> None:
    cases = {}
    with net_link.Link() as link, link.at("broker"):
        with link.at("client"):
            command = ["ip", "link", "set", "wan", "gso_max_size", str(GSO_MAX_SIZE)]
            subprocess.run(command, check=True)
        config = {"socket.receive.buffer.bytes": -1}
        with Broker(config, net_link.ADDRESSES["broker"]) as broker:
            for name, settings in CASES.items():
                runs = [
                    measure(link, broker, name, number, settings)
                    for number in range(REPETITIONS)
                ]
                cases[name] = {
                    **settings,
                    **max(runs, key=lambda run: run["records_per_second"]),
                    "repetitions": timed([run["records_per_second"] for run in runs]),
                }
    inputs = {"method": "as in the throughput probe", "gso_max_size": GSO_MAX_SIZE}
    lab.golden(inputs, cases)
