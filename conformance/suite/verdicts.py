#!/usr/bin/env python3
"""Check the verdicts of `kdrill serve --suite` on applications with known bugs.

    conformance/suite/verdicts.py target/release/kdrill
    conformance/suite/verdicts.py target/release/kdrill --only go-audit --version bug

A buggy version passes if one of its expected faults fails with an expected cause.
A fixed version passes if it survives the whole suite. Needs Maven, a JDK and Go.
"""

import argparse
import hashlib
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", HERE.parent.parent / "target"))
WORK = TARGET.resolve() / "conformance/suite"
PYTHON_CLIENTS = ["confluent-kafka==2.16.*", "aiokafka==0.14.*"]
JVM = [
    "-XX:TieredStopAtLevel=1",
    "-XX:+UseSerialGC",
    "-XX:-UsePerfData",
    "-Xmx128m",
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
]
TIMEOUT_SECONDS = 1800


def install(name: str, build: Callable[[Path], object], extra: str = "") -> Path:
    """Build a copy of the folder `name`, unless its files and `extra` are unchanged."""
    sources = sorted(path for path in (HERE / name).rglob("*") if path.is_file())
    content = b"".join(path.read_bytes() for path in sources) + extra.encode()
    digest = hashlib.sha256(content).hexdigest()
    folder = WORK / name
    stamp = folder / "installed"
    if not stamp.exists() or stamp.read_text() != digest:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        if sources:
            shutil.copytree(HERE / name, folder, dirs_exist_ok=True)
        build(folder)
        stamp.write_text(digest)
    return folder


def java(kdrill: Path, name: str) -> list[str]:
    maven = ["mvn", "-q", "-B", "compile", "jar:jar", "dependency:copy-dependencies"]
    folder = install(
        "java", lambda folder: subprocess.check_call(maven, cwd=folder, stdout=2)
    )
    classes = f"{folder}/target/apps-1.jar:{folder}/target/dependency/*"
    main = [*JVM, "-cp", classes, f"apps.{name}"]
    # A class-data archive from one healthy run shortens every later start.
    archive = folder / f"{name}.jsa"
    if not archive.exists():
        serve = [str(kdrill), "serve", str(HERE / "healthy.toml"), "--"]
        record = ["java", f"-XX:ArchiveClassesAtExit={archive}", *main, "fixed"]
        subprocess.run(
            [*serve, *record], capture_output=True, timeout=TIMEOUT_SECONDS, check=False
        )
    return ["java", f"-XX:SharedArchiveFile={archive}", *main]


def python(_kdrill: Path, name: str) -> list[str]:
    def build(folder: Path) -> None:
        subprocess.check_call([sys.executable, "-m", "venv", folder])
        pip = [str(folder / "bin/pip"), "install", "-q", "--disable-pip-version-check"]
        subprocess.check_call([*pip, *PYTHON_CLIENTS])

    folder = install("python", build, extra=" ".join(PYTHON_CLIENTS))
    return [str(folder / "bin/python"), str(HERE / "apps.py"), name]


def example(kdrill: Path, name: str) -> list[str]:
    """A script of the manual."""
    interpreter = python(kdrill, name)[0]
    return [interpreter, str(HERE.parent.parent / "docs/serve-example" / name)]


def go(_kdrill: Path, name: str) -> list[str]:
    build = ["go", "build", "-buildvcs=false", "-o", "apps", "."]
    folder = install("go", lambda folder: subprocess.check_call(build, cwd=folder))
    return [str(folder / "apps"), name]


@dataclass(frozen=True)
class Application:
    install: Callable[[Path, str], list[str]]
    name: str
    faults: str = ""
    """The faults that should expose the bug. Empty if there is no buggy version."""
    causes: str = ""
    """The causes that describe the bug correctly."""


APPLICATIONS = {
    "java-prices": Application(java, "Prices", "retriable-errors", "no-idempotence"),
    "java-export": Application(java, "Export", "rejected-records", "hang"),
    "java-transfers": Application(java, "Transfers", "fencing", "fenced"),
    "java-invoices": Application(java, "Invoices", "rejected-records", "ignored-error"),
    "python-clicks": Application(python, "clicks", "long-outage", "never-sent gave-up"),
    "python-readings": Application(
        python, "readings", "long-outage too-few-replicas", "never-sent"
    ),
    "python-payments": Application(
        python, "payments", "lost-acknowledgement", "no-idempotence"
    ),
    "go-audit": Application(go, "audit", "leader-crash leader-pause", "acks-1"),
    "go-metrics": Application(
        go,
        "metrics",
        "leader-crash leader-pause rejected-records retriable-errors",
        "acks-0",
    ),
    "go-emails": Application(
        go, "emails", "leader-pause too-few-replicas long-outage", "application-resend"
    ),
    "service": Application(example, "load.py"),
    "spring": Application(java, "Shipments"),
    "streams": Application(java, "OrderCounts"),
}


def check(suite: list[str], command: list[str], name: str, version: str) -> bool:
    """Run the suite once, print its row, and return whether its verdict is right."""
    row = f"{name:17}{version:7}"
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "report.json")
        done = subprocess.run(
            [*suite, "--format", "json", "-o", str(file), "--", *command],
            capture_output=True,
            text=True,
            errors="replace",
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
        if not file.exists():
            print(f"{row}WRONG  no report\n{done.stderr[-4000:]}", flush=True)
            return False
        report = json.loads(file.read_text())
    failures = {
        fault["name"]: {finding["cause"] for finding in fault["findings"]}
        for fault in report["faults"]
        if fault["verdict"] == "failed"
    }
    faults, causes = APPLICATIONS[name].faults, APPLICATIONS[name].causes
    if version == "bug":
        found = {cause for fault in faults.split() for cause in failures.get(fault, [])}
        passes = report["verdict"] == "failed" and done.returncode == 1
        passes &= not found.isdisjoint(causes.split())
    else:
        passes = report["verdict"] == "survived" and done.returncode == 0
    row += f"{'ok' if passes else 'WRONG':7}{report['verdict']:13}"
    row += f"{report['seconds']:4.0f} s"
    for fault, blamed in failures.items():
        row += f"  {fault} ({', '.join(sorted(blamed))})"
    if not passes:
        expected = f"{causes} under {faults}" if version == "bug" else "survived"
        row += f"\n  expected {expected}; exit code {done.returncode}"
        for fault in [report["healthy"], *report["faults"]]:
            is_expected = version == "bug" and fault["name"] in faults.split()
            if is_expected or fault["verdict"] in ("failed", "inconclusive"):
                row += f"\n  {fault['name']}: {fault['verdict']}: {fault['summary']}"
                row += "".join(f"\n    {line}" for line in fault["output"][-5:])
    print(row, flush=True)
    return passes


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("kdrill", type=Path, help="the binary to drive")
    parser.add_argument("--only", nargs="+", choices=APPLICATIONS, metavar="NAME")
    parser.add_argument("--version", choices=["bug", "fixed"], help="default: both")
    parser.add_argument("--repeat", type=int, default=1, help="runs of each version")
    parser.add_argument("--jobs", type=int, default=4, help="faults to run at once")
    parser.add_argument("--faults", nargs="+", default=[], help="default: all")
    parser.add_argument(
        "--print-command",
        action="store_true",
        help="install the applications and print their commands",
    )
    args = parser.parse_args()
    kdrill = args.kdrill.resolve()
    suite = [str(kdrill), "serve", "--suite", "--jobs", str(args.jobs)]
    for fault in args.faults:
        suite += ["--only", fault]
    passed = []
    for name in args.only or APPLICATIONS:
        application = APPLICATIONS[name]
        for version in [args.version] if args.version else ["bug", "fixed"]:
            if version == "bug" and not application.faults:
                continue
            command = [*application.install(kdrill, application.name), version]
            if args.print_command:
                print(shlex.join(command))
                continue
            passed += [check(suite, command, name, version) for _ in range(args.repeat)]
    sys.exit(not all(passed))


if __name__ == "__main__":
    main()
