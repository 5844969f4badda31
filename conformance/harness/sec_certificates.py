"""A throwaway certificate authority in the working directory, made with `openssl`."""

import subprocess
from pathlib import Path

AUTHORITY = "ca.crt"
NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
VALIDITY = {
    False: "-days 2",
    True: "-startdate 20200101000000Z -enddate 20200102000000Z",
}
CONFIG = """[ca]
default_ca = own
[own]
database = index.txt
new_certs_dir = .
rand_serial = yes
default_md = sha256
copy_extensions = copy
policy = policy
[policy]
commonName = supplied
"""


def openssl(arguments: str) -> None:
    subprocess.run(["openssl", *arguments.split()], check=True, capture_output=True)


def issue(name: str, expired: bool = False) -> str:
    """The path of a PEM file with a key and its certificate for 127.0.0.1."""
    if not Path(AUTHORITY).exists():
        Path("ca.cnf").write_text(CONFIG)
        Path("index.txt").touch()
        openssl(f"req -x509 {NEW_KEY} -subj /CN=ca -keyout ca.key -out {AUTHORITY}")
    openssl(
        f"req -new {NEW_KEY} -subj /CN={name} -addext subjectAltName=IP:127.0.0.1 "
        f"-keyout {name}.key -out {name}.csr"
    )
    openssl(
        f"ca -batch -notext -config ca.cnf -cert {AUTHORITY} -keyfile ca.key "
        f"{VALIDITY[expired]} -in {name}.csr -out {name}.crt"
    )
    both = Path(f"{name}.pem")
    both.write_text(Path(f"{name}.key").read_text() + Path(f"{name}.crt").read_text())
    return str(both)
