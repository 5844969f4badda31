"""The brokers' answers to the requests of `protocol/cases.py`."""

from harness.driver import Lab
from protocol.cases import answers

NAME = "protocol"
TIME_LIMIT_SECONDS = 300
CONFIG = {"group.initial.rebalance.delay.ms": "0"}


def run(lab: Lab) -> None:
    with lab.cluster(config=CONFIG, defaults=True) as cluster:
        cases = answers(cluster.direct_bootstrap)
    lab.golden({"cluster": CONFIG}, cases)
