"""Runs a function in its own user, network and mount namespaces.

Only loopback exists there, so every port is free and no packet leaves. Names resolve from
the file `hosts` in the working directory alone. Mounts end with the process.
"""

import importlib
import json
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness.process import end, spawn

UNSHARE = ["unshare", "--user", "--map-root-user", "--net", "--mount"]
FILES = {"hosts": "127.0.0.1 localhost\n", "nsswitch.conf": "hosts: files\n"}


def run(function: Callable[[], dict[str, Any]]) -> dict[str, Any]:
    """The function's result. Its working directory is temporary."""
    module = ["-m", __name__, function.__module__, function.__name__]
    with tempfile.TemporaryDirectory(prefix="kdrill-conformance-") as folder:
        process = spawn([*UNSHARE, sys.executable, *module], cwd=folder)
        try:
            if process.wait() != 0:
                raise RuntimeError(f"{function.__name__} failed")
        finally:
            end(process)
        return json.loads(Path(folder, "result.json").read_text())


def main(module: str, function: str) -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for name, text in FILES.items():
        Path(name).write_text(text)
        subprocess.run(["mount", "--bind", name, f"/etc/{name}"], check=True)
    result = getattr(importlib.import_module(module), function)()
    Path("result.json").write_text(json.dumps(result))


if __name__ == "__main__":
    main(*sys.argv[1:])
