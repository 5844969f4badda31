#!/usr/bin/env python3
"""Drive `kdrill serve` with real clients through broker failures.

    conformance/serve/run.py target/release/kdrill            # Java and librdkafka
    conformance/serve/run.py target/release/kdrill --all      # also needs Go and Node.js

A case passes if the acknowledged records that its consumer misses are exactly those
that kdrill reports as lost, and if it reads as many twice as kdrill reports duplicated.
The cases `pytest` and `junit` run the examples of the control endpoint.
Clients are installed in target/conformance/serve.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from pathlib import Path

HERE = Path(__file__).resolve().parent
WORK = HERE.parent.parent / "target/conformance/serve"
EXAMPLES = HERE.parent.parent / "docs/serve-example"
KAFKA = "4.3.1"
PYTHON_CLIENTS = ["confluent-kafka==2.16.*", "kafka-python==3.0.*", "pytest==9.*"]
FAILURE = [str(HERE / "leader-failure.toml")]
TIMEOUT_SECONDS = 180


@cache
def java() -> list[str]:
    jars = WORK / f"kafka-{KAFKA}"
    if not jars.exists():
        project = [
            "-f",
            str(HERE.parent / "java/broker.xml"),
            f"-Dkafka.version={KAFKA}",
        ]
        goal = ["dependency:copy-dependencies", f"-DoutputDirectory={jars}.part"]
        subprocess.check_call(["mvn", "-q", "-B", *project, *goal])
        Path(f"{jars}.part").rename(jars)
    return [sys.executable, str(HERE / "java.py"), f"{jars}/*"]


@cache
def python() -> list[str]:
    interpreter = str(WORK / "python/bin/python")
    subprocess.check_call([sys.executable, "-m", "venv", str(WORK / "python")])
    install = ["-m", "pip", "install", "-q", "--disable-pip-version-check"]
    subprocess.check_call([interpreter, *install, *PYTHON_CLIENTS])
    return [interpreter, str(HERE / "clients.py")]


@cache
def go() -> list[str]:
    subprocess.check_call(["go", "build", "-o", str(WORK / "go"), "."], cwd=HERE / "go")
    return [str(WORK / "go")]


@cache
def node() -> list[str]:
    shutil.copytree(HERE / "js", WORK / "js", dirs_exist_ok=True)
    subprocess.check_call(["npm", "install", "--silent"], cwd=WORK / "js")
    return ["node", "--no-warnings", str(WORK / "js/client.js")]


@dataclass(frozen=True)
class Case:
    install: Callable[[], list[str]]
    arguments: str
    scenario: list[str]
    loses: bool = False
    is_exactly_once: bool = True


V1 = [*FAILURE, "--set", "cluster.transaction-version=1"]
CASES = {
    "java": Case(java, "verifiable -1 6000 500 lz4", FAILURE),
    "java-acks-1": Case(
        java,
        "verifiable 1 28000 1000 snappy",
        ["acks-1-loss", "--as", "trips"],
        loses=True,
        is_exactly_once=False,
    ),
    "java-copier": Case(java, "copier", FAILURE),
    "java-copier-v1": Case(java, "copier", V1),
    "librdkafka": Case(python, "librdkafka gzip", FAILURE),
    "librdkafka-transactions": Case(python, "librdkafka-transactions zstd", FAILURE),
}
OTHERS = {
    "kafka-python": Case(python, "kafka-python", FAILURE, is_exactly_once=False),
    "franz-go": Case(go, "franz-go", FAILURE),
    "sarama": Case(go, "sarama", FAILURE, is_exactly_once=False),
    "kafkajs": Case(node, "", FAILURE, is_exactly_once=False),
}


def pytest_example(_: Path) -> list[str]:
    """The fixture starts the kdrill that it finds on the PATH."""
    options = ["-q", "-p", "no:cacheprovider"]
    return [python()[0], "-B", "-m", "pytest", *options, str(EXAMPLES / "python")]


def junit_example(kdrill: Path) -> list[str]:
    shutil.copytree(EXAMPLES / "junit", WORK / "junit", dirs_exist_ok=True)
    serve = [str(kdrill), "serve", str(EXAMPLES / "cluster.toml"), "--start=request"]
    return [*serve, "--", "mvn", "-q", "-B", "-f", str(WORK / "junit"), "test"]


DRIVERS = {"pytest": pytest_example, "junit": junit_example}


def drive(kdrill: Path, name: str) -> bool:
    """Run an example whose own assertions decide."""
    done = subprocess.run(
        DRIVERS[name](kdrill),
        env=os.environ | {"PATH": f"{kdrill.parent}{os.pathsep}{os.environ['PATH']}"},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=TIMEOUT_SECONDS,
        check=False,
    )
    failure = f"FAILED, with exit code {done.returncode}\n{done.stdout[-4000:]}"
    print(f"{name:24}{failure if done.returncode else 'passed':>11}", flush=True)
    return done.returncode == 0


def play(kdrill: Path, name: str, case: Case) -> bool:
    client = [*case.install(), *case.arguments.split()]
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "report.json")
        serve = [str(kdrill), "serve", *case.scenario, "--format=json", f"-o{file}"]
        done = subprocess.run(
            [*serve, "--", *client],
            capture_output=True,
            text=True,
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
        if not done.stdout or not file.exists():
            print(f"{name}: no result\n{done.stderr[-4000:]}")
            return False
        real = json.loads(file.read_text())["real_clients"]
    result = json.loads(done.stdout)
    acked, read = set(result["acked"]), result["read"]
    missing, surplus = len(acked - set(read)), len(read) - len(acked & set(read))
    lost = real["records_lost_acknowledged"]
    passes = bool(acked) and missing == lost and (lost > 0) == case.loses
    passes &= surplus == 0 or not case.is_exactly_once
    read_twice = len(read) - len(set(read))
    passes &= read_twice == real["records_duplicated"]
    if case.is_exactly_once:
        others = ("records_unwritten", "records_left_open", "records_repeated")
        passes &= all(real[it] == 0 for it in others)
    passes &= done.returncode == int(case.loses)
    counts = [len(acked), missing, lost, read_twice]
    counts += [real["records_duplicated"], real["records_aborted"]]
    print(f"{name:24}" + "".join(f"{it:>11}" for it in counts), flush=True)
    if not passes:
        print(f"  FAILED, with exit code {done.returncode}\n{done.stderr[-4000:]}")
    return passes


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to drive")
    parser.add_argument("--all", action="store_true", help="add four more clients")
    parser.add_argument("--only", nargs="+", choices=[*CASES, *OTHERS, *DRIVERS])
    args = parser.parse_args()
    WORK.mkdir(parents=True, exist_ok=True)
    names = args.only or [*CASES, *(OTHERS if args.all else []), *DRIVERS]
    columns = ["acked", "not read", "lost", "read twice", "duplicated", "aborted"]
    print(f"{'':24}" + "".join(f"{it:>11}" for it in columns))
    kdrill, cases = args.kdrill.resolve(), CASES | OTHERS
    passed = [
        drive(kdrill, name) if name in DRIVERS else play(kdrill, name, cases[name])
        for name in names
    ]
    sys.exit(not all(passed))


if __name__ == "__main__":
    main()
