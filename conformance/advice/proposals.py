#!/usr/bin/env python3
"""Check that real clients start with every configuration that kdrill proposes.

    conformance/advice/proposals.py target/debug/kdrill

The settings are taken as a user would paste them: from the reports of the library and
the remedy fixtures, and from `explain` and `lint` on the fixtures' client files.
Needs Maven and a JDK, but no broker. Clients are installed in target/conformance/advice.
"""

import ast
import json
import os
import re
import socket
import subprocess
import sys
import tomllib
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
WORK = ROOT / "target/conformance/advice"
FIXTURES = ROOT / "tests/fixtures/remedies"
# The fixtures that are no scenarios.
TABLES = ["cases", "lessons", "mechanisms", "unfixed"]
KAFKA = "4.3"
# These need a real cluster's addresses, credentials or classes.
EXTERNAL = re.compile(r"(bootstrap|sasl|ssl|security)[._]|partitioner\.class$|kdrill\.")
ERRORS = [
    "REQUEST_TIMED_OUT",
    "NOT_LEADER_OR_FOLLOWER",
    "NETWORK_EXCEPTION",
    "MESSAGE_TOO_LARGE",
    "PRODUCER_FENCED",
    "Expiring 4 record(s) for orders-1:30001 ms has passed since batch creation",
    "Kafka producer has low throughput",
    "Kafka producer writes duplicates",
]
Settings = dict[str, str]


@dataclass(frozen=True, order=True)
class Client:
    """The Java `producer` or `consumer`, or a Python package."""

    name: str
    version: str


@dataclass(frozen=True)
class Case:
    origin: str
    client: Client
    settings: Settings
    is_valid: bool = True


JAVA = Client("producer", KAFKA)
LIBRDKAFKA = Client("confluent-kafka", "2.16.*")
# The check must be able to fail with each library.
REFUSED = [
    Case("control", client, settings, is_valid=False)
    for client, settings in [
        (JAVA, {"delivery.timeout.ms": "30000", "request.timeout.ms": "90000"}),
        (LIBRDKAFKA, {"socket.receive.buffer.bytes": "-1"}),
        (Client("kafka-python", "2.0.2"), {"enable_idempotence": "True"}),
    ]
]


def kdrill(*arguments: str | Path) -> str:
    command = [sys.argv[1], *arguments]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1, 3):
        raise RuntimeError(f"{arguments}: {done.stderr}")
    return done.stdout


def pairs(settings: list[str]) -> Settings:
    return dict(setting.split("=", 1) for setting in settings)


def flattened(table: dict[str, Any], prefix: str = "") -> Settings:
    settings: Settings = {}
    for key, value in table.items():
        if isinstance(value, dict):
            settings |= flattened(value, f"{prefix}{key}.")
        else:
            settings[prefix + key] = json.dumps(value).strip('"')
    return settings


def client_file(path: Path) -> Case:
    text = path.read_text()
    if path.suffix == ".properties":
        client = LIBRDKAFKA if path.stem == "librdkafka" else JAVA
        return Case(path.name, client, pairs(text.split()))
    release = re.search(r"kafka-python (\S+)", text)
    client = (
        Client("kafka-python", release[1]) if release else Client("aiokafka", "0.14.*")
    )
    keywords = (it for it in ast.walk(ast.parse(text)) if isinstance(it, ast.keyword))
    return Case(
        path.name, client, {str(it.arg): ast.unparse(it.value) for it in keywords}
    )


def configured(path: Path, kind: str, name: str) -> Case:
    """A scenario's client before any fix. An instance or clone has its service's table."""
    if file := re.search(r'config-file = "(.*\.py)"', path.read_text()):
        return client_file(path.parent / file[1])
    scenario = tomllib.loads(kdrill("show", path, "--merged"))
    loads = [load for it in scenario["producer"] for load in it.get("load", [])]
    if kind == "consumer":
        sources = [it["source"] for it in loads if "source" in it]
        table = next(
            it for it in scenario.get(kind, []) + sources if it["group"] == name
        )
    else:
        services = [it for it in scenario[kind] if name.startswith(it["name"])]
        table = max(services, key=lambda it: len(it["name"]))
    version = table.get("version", scenario["scenario"].get("kafka", KAFKA))
    client = (
        LIBRDKAFKA if table.get("client") == "librdkafka" else Client(kind, version)
    )
    return Case(path.name, client, flattened(table.get("config", {})))


def of_report(path: Path) -> list[Case]:
    report = json.loads(kdrill("run", path, "--format", "json"))
    fixes = [fix for it in report["replays"]["problems"] for fix in it["fixes"]]
    cases = []
    for target in (target for fix in fixes for target in fix["targets"]):
        if target["kind"] not in ("producer", "consumer"):
            continue
        for name in target["names"]:
            before = configured(path, target["kind"], name)
            changes = pairs(
                [it for it in target["settings"] if it != "no partitioner.class"]
            )
            client = Client(
                before.client.name, changes.pop("version", before.client.version)
            )
            cases.append(Case(path.name, client, before.settings | changes))
    return cases


def of_file(path: Path) -> Iterator[Case]:
    before = client_file(path)
    lint = " ".join(kdrill("lint", path).split())
    proposals = [it.split() for it in re.findall(r"Set (retries=.*?)\. ", lint)]
    for message in ERRORS:
        answer = kdrill("explain", message, "--properties", path, "--format", "json")
        for cause in json.loads(answer)["errors"][0]["causes"]:
            if "on the consumer" not in (cause["set_note"] or ""):
                proposals.append(cause["set"])
    for proposal in filter(None, proposals):
        changes = pairs([it.replace("BYTES", "2000000") for it in proposal])
        yield Case(path.name, before.client, before.settings | changes)


def installed(client: Client) -> list[str]:
    """The command that constructs such clients."""
    if client.name in ("producer", "consumer"):
        version = ".".join(f"{client.version}.0".split(".")[:3])
        jars = WORK / f"java-{version}"
        for artifact in [
            "org.slf4j:slf4j-api:1.7.36",
            "com.github.luben:zstd-jni:1.5.6-10",
            f"org.apache.kafka:kafka-clients:{version}",
        ]:
            if not (jars / f"kafka-clients-{version}.jar").exists():
                copy = [
                    "dependency:copy",
                    f"-Dartifact={artifact}",
                    f"-DoutputDirectory={jars}",
                ]
                subprocess.check_call(["mvn", "-q", "-B", *copy])
        return ["java", "-cp", f"{jars}/*", str(HERE / "Construct.java")]
    folder = WORK / f"{client.name}-{client.version.rstrip('.*')}"
    if not folder.exists():
        install = [
            sys.executable,
            "-m",
            "pip",
            "install",
            "-q",
            "--target",
            str(folder),
        ]
        subprocess.check_call(
            [*install, f"{client.name}=={client.version}", "lz4", "cramjam"]
        )
    return ["env", f"PYTHONPATH={folder}", sys.executable, str(HERE / "construct.py")]


def failures(client: Client, cases: list[Case], address: str) -> int:
    by_line = {}
    for case in cases:
        settings = [
            f"{key}={it}"
            for key, it in case.settings.items()
            if not EXTERNAL.match(key)
        ]
        if settings:
            by_line["\t".join(settings)] = case
    command = [*installed(client), client.name, address]
    output = subprocess.check_output(
        command, input="\n".join(by_line), text=True, stderr=subprocess.DEVNULL
    )
    failed = 0
    for (line, case), result in zip(by_line.items(), output.splitlines(), strict=True):
        if (result == "ok") != case.is_valid:
            print(f"FAILED {case.origin}: {line}: {result}")
            failed += 1
    print(
        f"{client.name} {client.version}: {len(by_line)} configurations, {failed} failed"
    )
    return failed


def main() -> int:
    fixtures = [it for it in FIXTURES.glob("*.toml") if it.stem not in TABLES]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        reports = pool.map(of_report, [*ROOT.glob("scenarios/*/*.toml"), *fixtures])
        cases = [case for report in reports for case in report]
    for path in [*FIXTURES.glob("*.py"), *FIXTURES.glob("*.properties")]:
        cases += of_file(path)
    by_client = defaultdict(list)
    for case in cases + REFUSED:
        by_client[case.client].append(case)
    # A bound port without a listener refuses the clients' connections.
    with socket.socket() as port:
        port.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{port.getsockname()[1]}"
        return sum(failures(it, by_client[it], address) for it in sorted(by_client))


if __name__ == "__main__":
    sys.exit(1 if main() else 0)
