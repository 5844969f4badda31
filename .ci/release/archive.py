#!/usr/bin/env python3
"""Build a release archive for this machine, and its SHA-256 checksum.

    .ci/release/archive.py [FOLDER]

The archive holds the stripped binary, shell completions, man pages and licences.
The binary is linked statically on Linux, which needs the C library's libc.a.
"""

import argparse
import hashlib
import json
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
COMPLETIONS = {
    "bash": "kdrill.bash",
    "elvish": "kdrill.elv",
    "fish": "kdrill.fish",
    "powershell": "_kdrill.ps1",
    "zsh": "_kdrill",
}
LICENCE_FILE = re.compile(r"(?i)licen[sc]e|copying|copyright|notice|unlicense")
# Folders of bundled C libraries that are not compiled into the binary.
UNUSED_FOLDERS = {"contrib", "docs", "examples", "programs", "tests", "zlib-ng"}
GLIBC_NOTICE = """\
The Linux binary contains the GNU C Library, licensed under the LGPL 2.1 or later.
Source and licence: https://www.gnu.org/software/libc/
To link kdrill with another copy of that library, build kdrill from its source.
"""

Package = dict[str, Any]


def output(*command: str | Path) -> str:
    """A command's standard output. Its progress and errors go to the terminal."""
    return subprocess.check_output(command, cwd=ROOT, encoding="utf-8")


def build(target: str, profile: str) -> Path:
    # These flags apply to the binary alone, so an earlier release build is reused.
    flags = ["-Cstrip=symbols"]
    if "linux" in target:
        flags.append("-Ctarget-feature=+crt-static")
    command = ["cargo", "rustc", f"--profile={profile}", "--locked", "--bin=kdrill"]
    messages = output(
        *command, "--message-format=json-render-diagnostics", "--", *flags
    )
    executables = (json.loads(it).get("executable") for it in messages.splitlines())
    return Path(next(it for it in executables if it))


def linked_packages(target: str) -> tuple[Package, list[Package]]:
    """kdrill, and the crates that its binary contains."""
    command = ["cargo", "metadata", "--locked", "--format-version=1"]
    metadata = json.loads(output(*command, f"--filter-platform={target}"))
    packages = {(it["name"], f"v{it['version']}"): it for it in metadata["packages"]}
    tree = output(
        "cargo", "tree", "--locked", "--edges=normal,no-proc-macro", "--prefix=none"
    )
    own, *others = ((line.split()[0], line.split()[1]) for line in tree.splitlines())
    return packages[own], [packages[key] for key in sorted(set(others))]


def notice(package: Package) -> str:
    """A crate's licence, authors and source, followed by its licence files."""
    name, version = package["name"], package["version"]
    lines = [
        "=" * 80,
        f"{name} {version}",
        f"Licence: {package['license']}",
        f"Authors: {', '.join(package['authors']) or f'the {name} contributors'}",
        f"Source: https://crates.io/crates/{name}/{version}",
    ]
    folder = Path(package["manifest_path"]).parent
    for file in sorted(folder.rglob("*")):
        path = file.relative_to(folder)
        is_licence = file.is_file() and LICENCE_FILE.match(file.name)
        if is_licence and UNUSED_FOLDERS.isdisjoint(path.parts):
            text = file.read_text(encoding="utf-8", errors="replace")
            lines += ["", f"--- {path.as_posix()}", "", text]
    return "\n".join(lines) + "\n"


def fill(folder: Path, binary: Path, notices: str) -> None:
    (folder / "completions").mkdir(parents=True)
    shutil.copy(binary, folder)
    for name in ["README.md", "CHANGELOG.md", "LICENSE-APACHE", "LICENSE-MIT"]:
        shutil.copy(ROOT / name, folder)
    # The manual, and everything that it and the README link to.
    for name in ["docs", "monitoring", "recipes"]:
        shutil.copytree(ROOT / name, folder / name)
    (folder / "conformance").mkdir()
    for name in ["CONTRIBUTING.md", "conformance/README.md", "conformance/results.md"]:
        shutil.copy(ROOT / name, folder / name)
    (folder / "THIRD-PARTY-LICENSES.txt").write_text(notices, encoding="utf-8")
    for shell, name in COMPLETIONS.items():
        script = output(binary, "completions", shell)
        (folder / "completions" / name).write_text(script, encoding="utf-8")
    output(binary, "man", folder / "man" / "man1")


def anonymous(member: tarfile.TarInfo) -> tarfile.TarInfo:
    """Drop the builder's account and umask."""
    member.uid = member.gid = 0
    member.uname = member.gname = ""
    member.mode = 0o755 if member.mode & 0o100 else 0o644
    return member


def pack(folder: Path, target: str) -> Path:
    if "windows" in target:
        return Path(shutil.make_archive(str(folder), "zip", folder.parent, folder.name))
    archive = folder.with_name(f"{folder.name}.tar.gz")
    with tarfile.open(archive, "w:gz") as tar:
        tar.add(folder, folder.name, filter=anonymous)
    return archive


def release(destination: Path, profile: str) -> Path:
    target = output("rustc", "--print", "host-tuple").strip()
    destination.mkdir(parents=True, exist_ok=True)
    binary = build(target, profile)
    own, others = linked_packages(target)
    notices = "kdrill contains Rust's standard library (MIT OR Apache-2.0).\n"
    if target.endswith("linux-gnu"):
        notices += GLIBC_NOTICE
    notices += "".join(notice(package) for package in others)
    with tempfile.TemporaryDirectory(dir=destination) as staging:
        folder = Path(staging, f"kdrill-{own['version']}-{target}")
        fill(folder, binary, notices)
        packed = pack(folder, target)
        archive = packed.replace(destination / packed.name)
    digest = hashlib.sha256(archive.read_bytes()).hexdigest()
    checksum = archive.with_name(f"{archive.name}.sha256")
    checksum.write_bytes(f"{digest}  {archive.name}\n".encode())
    return archive


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "folder",
        type=Path,
        nargs="?",
        default=ROOT / "target" / "dist",
        help="where to write the two files (default: target/dist)",
    )
    parser.add_argument(
        "--profile", default="release", help="the Cargo profile (default: release)"
    )
    args = parser.parse_args()
    try:
        print(release(args.folder.resolve(), args.profile))
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
