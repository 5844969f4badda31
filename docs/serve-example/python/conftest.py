"""A fixture that starts a new kdrill cluster for each test."""

import json
import os
import secrets
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import pytest  # type: ignore[import-not-found]

SCENARIO = Path(__file__).parent.parent / "cluster.toml"


@dataclass
class Cluster:
    bootstrap_servers: str
    control_url: str
    token: str = field(repr=False)

    def request(self, method: str, path: str, body: str = "") -> str:
        connection = HTTPConnection(self.control_url.removeprefix("http://"))
        try:
            headers = {"Authorization": f"Bearer {self.token}"}
            connection.request(method, path, body.encode(), headers)
            response = connection.getresponse()
            text = response.read().decode()
        finally:
            connection.close()
        if response.status != 200:
            raise RuntimeError(f"{path}: {response.status} {text}")
        return text

    def command(self, line: str) -> str:
        return self.request("POST", "/command", line)

    def start(self) -> None:
        self.request("POST", "/start")

    def settle(self) -> None:
        self.request("POST", "/settle")

    def report(self) -> Any:
        return json.loads(self.request("GET", "/report"))


@pytest.fixture
def kafka() -> Iterator[Cluster]:
    token = secrets.token_hex(16)
    with subprocess.Popen(
        ["kdrill", "serve", SCENARIO, "--start", "request"],
        env=os.environ | {"KDRILL_CONTROL_TOKEN": token},
        stderr=subprocess.PIPE,
        text=True,
    ) as kdrill:
        try:
            addresses, printed = [], ""
            for line in kdrill.stderr or []:
                printed += line
                if line.startswith("serving "):
                    addresses.append(line.split()[-1])
                if len(addresses) == 2:
                    break
            else:
                raise RuntimeError(f"kdrill did not start:\n{printed}")
            yield Cluster(addresses[0], addresses[1], token)
        finally:
            kdrill.kill()
