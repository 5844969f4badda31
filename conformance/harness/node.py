"""Configures, formats and starts Kafka nodes of any release. Every cluster is built from these."""

import shutil
import subprocess
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from harness import java
from harness.process import spawn

KAFKA_VERSION = "4.3.1"
CLUSTER_ID = "a2RyaWxsLWNvbmZvcm1hbg"
POM = Path(__file__).resolve().parents[1] / "java" / "broker.xml"
DEPENDENCY_PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1"
WARNINGS = "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"


def write_properties(path: Path, settings: Mapping[str, object]) -> None:
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))


def format_storage(
    properties: Path, features: Iterable[str] = (), release: str = KAFKA_VERSION
) -> None:
    flags = [word for feature in features for word in ("--feature", feature)]
    arguments = ["format", "-t", CLUSTER_ID, "-c", str(properties), *flags]
    run_tool("kafka.tools.StorageTool", arguments, release)


def copy_storage(formatted: Path, folder: Path, node: int) -> None:
    """Formats another node's log directory without starting a JVM."""
    shutil.copytree(formatted, folder)
    meta = folder / "meta.properties"
    # A directory id is 16 bytes in URL-safe base64.
    own = {"node.id": node, "directory.id": f"a2RyaWxsLWZvbGRlc{node:04}A"}
    lines = [line for line in meta.read_text().splitlines() if line[0] != "#"]
    pairs = (line.partition("=")[::2] for line in lines)
    write_properties(meta, {key: own.get(key, value) for key, value in pairs})


def start(
    properties: Path,
    release: str = KAFKA_VERSION,
    options: Iterable[str] = (WARNINGS,),
    main_class: str = "kafka.Kafka",
    **streams: Any,
) -> "subprocess.Popen[bytes]":
    """Output that `streams` does not redirect is appended to the `.log` beside `properties`."""
    arguments = command(main_class, [str(properties)], release, options)
    with properties.with_suffix(".log").open("ab") as log:
        return spawn(arguments, **{"stdout": log, "stderr": log, **streams})


def run_tool(main_class: str, arguments: Iterable[str], release: str) -> str:
    """The standard output of one of a release's tools."""
    line = command(main_class, arguments, release)
    code, output, errors = java.finish(line, "", 180, subprocess.PIPE)
    if code != 0:
        raise java.JavaFailed(f"{main_class} ended with {code}:\n{errors}{output}")
    return str(output)


def command(
    main_class: str, arguments: Iterable[str], release: str, options: Iterable[str] = ()
) -> list[str]:
    is_current = release == KAFKA_VERSION
    path = java.class_path() if is_current else str(broker_jars(release) / "*")
    return ["java", *java.JVM_OPTIONS, *options, "-cp", path, main_class, *arguments]


def broker_jars(release: str) -> Path:
    """The folder with a release's broker and tools, downloaded on first use."""
    jars = java.CACHE / f"broker-{release}"
    if not (jars / "complete").exists():
        download(release, jars, "copy-dependencies")
        (jars / "complete").touch()
    return jars


def client_jar(release: str) -> Path:
    """A release's Java client, downloaded on first use."""
    jar = java.CACHE / "clients" / f"kafka-clients-{release}.jar"
    if not jar.exists():
        artifact = f"-Dartifact=org.apache.kafka:kafka-clients:{release}"
        download(release, jar.parent, "copy", artifact)
    return jar


def download(release: str, folder: Path, goal: str, *options: str) -> None:
    maven = ["mvn", "-B", "-q", "-f", str(POM), f"{DEPENDENCY_PLUGIN}:{goal}", *options]
    maven += [f"-Dkafka.version={release}", f"-DoutputDirectory={folder}"]
    code, output, _ = java.finish(maven, "", 1800, subprocess.STDOUT)
    if code != 0:
        raise java.JavaFailed(f"cannot download Kafka {release}:\n{output[-1000:]}")
