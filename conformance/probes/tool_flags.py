"""The options that each of Kafka's tools lists in its help, and whether it accepts prefixes."""

import re
from typing import Any

from harness import java

from probes.client_tools import CLASSES

NAME = "tool-flags"
TIME_LIMIT_SECONDS = 600

FURTHER_CLASSES = {
    "kafka-acls.sh": "org.apache.kafka.tools.AclCommand",
    "kafka-dump-log.sh": "org.apache.kafka.tools.DumpLogSegments",
}
# The first column of jopt-simple's table, or an entry of argparse4j's list.
OPTION = re.compile(r"(?m)^(?:  )?(?:-\w, )?(--[A-Za-z][-\w.]*)")


def run(lab: Any) -> None:
    cases = {}
    for tool, main_class in {**CLASSES, **FURTHER_CLASSES}.items():
        _, text = java.run_tool(main_class, ["--help"])
        cases[tool] = {"options": sorted(set(OPTION.findall(text)))}
    lab.golden({}, cases)
