"""Runs the cases against `kdrill serve`, and compares its answers with those of real brokers.

    cd conformance && kdrill serve protocol/serve.toml -- python3 -m protocol

Exits with 1 if an answer differs.
"""

import json
import os
import sys
from pathlib import Path

from protocol.cases import answers

RECORDING = Path(__file__).parents[2] / "tests" / "golden" / "real" / "protocol.json"

recorded = json.loads(RECORDING.read_text())["cases"]
served = answers(os.environ["KAFKA_BOOTSTRAP_SERVERS"])
names = sorted({*recorded, *served})
different = [it for it in names if recorded.get(it) != served.get(it)]
for name in different:
    print(f"{name}: Kafka {recorded.get(name)}, kdrill {served.get(name)}")
print(f"{len(names) - len(different)} of {len(names)} answers agree")
sys.exit(bool(different))
