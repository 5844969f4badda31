"""Every key in the ConfigDefs of brokers, topics, producers and consumers, by release."""

import os
import subprocess
from pathlib import Path

from harness import java
from harness.driver import Lab

NAME = "config-keys"
TIME_LIMIT_SECONDS = 600
# Kafka removes keys in major releases, so the last release of each line has all of that line's.
RELEASES = ["2.8.2", "3.9.1", "4.3.1", "4.4.0"]
POM = Path(__file__).resolve().parents[1] / "java" / "release.xml"


def run(lab: Lab) -> None:
    cases: dict[str, dict[str, list[str]]] = {}
    for release in RELEASES:
        for line in list_keys(release):
            component, name, *definition = line.split("\t")
            cases.setdefault(f"{component}-{release}", {})[name] = definition
    lab.golden(
        {"releases": RELEASES, "columns": ["type", "validator", "update"]}, cases
    )


def list_keys(release: str) -> list[str]:
    jars = java.CACHE / f"release-{release}"
    goal = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies"
    options = [f"-Dkafka.version={release}", f"-DoutputDirectory={jars}"]
    subprocess.run(["mvn", "-B", "-q", "-f", str(POM), goal, *options], check=True)
    class_path = os.pathsep.join([str(java.CACHE / "classes"), str(jars / "*")])
    command = ["java", "-cp", class_path, "kdrill.conformance.exact.ConfigKeys"]
    return subprocess.check_output(command, text=True).splitlines()
