"""Listener protocols, logins and ACLs. Keys and passwords are generated for each run."""

import re
import secrets
import subprocess
from collections.abc import Iterator
from pathlib import Path

from scenario import support
from scenario.plan import Plan, Producer, login_name

PASSWORD = secrets.token_hex(8)
MODULES = {
    "PLAIN": "org.apache.kafka.common.security.plain.PlainLoginModule",
    "SCRAM": "org.apache.kafka.common.security.scram.ScramLoginModule",
}
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
PROTOCOLS = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}
RESOURCES = ("topic", "group", "transactional-id")


def listener_protocol(plan: Plan, producer: Producer) -> str:
    """The protocol of the listener that a producer reaches, by the rule of `listeners.rs`."""
    config, own = support.settings(plan.cluster), support.settings(producer.table)
    mapping = config.get("listener.security.protocol.map", "").upper()
    protocols = dict(re.findall(r"([\w-]+) *: *(\w+)", mapping))
    hidden = f"CONTROLLER,{config.get('controller.listener.names', '')}".upper().split(
        ","
    )
    addresses = config.get("advertised.listeners") or config.get("listeners", "")
    listeners = re.findall(r"([\w-]+)://[^,]*:(\d+)", addresses.upper())
    listeners.sort(
        key=lambda it: it[0] == config.get("inter.broker.listener.name", "").upper()
    )
    offered = {
        port: protocols.get(name, name)
        for name, port in listeners
        if name not in hidden
    }
    wanted = own.get("security.protocol", "PLAINTEXT").upper()
    servers = own.get("bootstrap.servers", own.get("metadata.broker.list", ""))
    reached = offered.get(servers.split(",")[0].rpartition(":")[2].strip())
    if not reached and {*offered.values()} <= PROTOCOLS - {wanted}:
        reached = next(iter(offered.values()), None)
    return reached if reached in PROTOCOLS - {wanted} else producer.protocol


def key_store(folder: Path) -> Path:
    """A self-signed certificate, which the brokers present and Java clients trust."""
    path = folder / "keys.p12"
    if not path.exists():
        flags = ["-keyalg", "EC", "-dname", "CN=kafka", "-ext", "SAN=ip:127.0.0.1"]
        store = ["-keystore", str(path), "-storepass", PASSWORD]
        subprocess.run(
            ["keytool", "-genkeypair", *flags, *store], check=True, capture_output=True
        )
    return path


def node_settings(
    plan: Plan, protocols: dict[str, str], folder: Path
) -> dict[str, object]:
    """`protocols` is by listener name."""
    settings: dict[str, object] = {}
    users = {it.user for it in plan.producers if it.user}
    logins = " ".join(f'"user_{user}"="{PASSWORD}"' for user in sorted(users))
    mechanisms = sorted({it.mechanism for it in plan.producers})
    for name in (name for name, protocol in protocols.items() if "SASL" in protocol):
        settings["sasl.enabled.mechanisms"] = ",".join(mechanisms)
        for mechanism in mechanisms:
            key = f"listener.name.{name}.{mechanism}.sasl.jaas.config".lower()
            settings[key] = f"{MODULES[mechanism[:5]]} required {logins};"
    if any("SSL" in protocol for protocol in protocols.values()):
        settings["ssl.keystore.location"] = key_store(folder)
        settings["ssl.keystore.password"] = PASSWORD
    if plan.has_authorizer:
        listed = support.settings(plan.cluster).get("super.users", "").split(";")
        supers = ["ANONYMOUS", *map(login_name, filter(None, listed))]
        settings["authorizer.class.name"] = AUTHORIZER
        settings["super.users"] = ";".join(f"User:{user}" for user in supers)
    return settings


def client_settings(producer: Producer, folder: Path) -> dict[str, str]:
    settings = {"security.protocol": producer.protocol}
    if "SSL" in producer.protocol and producer.release:
        settings["ssl.truststore.location"] = str(key_store(folder))
        settings["ssl.truststore.password"] = PASSWORD
    elif "SSL" in producer.protocol:
        settings["enable.ssl.certificate.verification"] = "false"
    if producer.user:
        settings["sasl.mechanism"] = producer.mechanism
        login = f'username="{producer.user}" password="{PASSWORD}"'
        java = {
            "sasl.jaas.config": f"{MODULES[producer.mechanism[:5]]} required {login};"
        }
        native = {"sasl.username": producer.user, "sasl.password": PASSWORD}
        settings |= java if producer.release else native
    return settings


def set_credentials(plan: Plan, user: str, is_valid: bool) -> Iterator[list[str]]:
    """The commands that set the SCRAM password of a user, or of all for `*`."""
    password = PASSWORD if is_valid else f"not-{PASSWORD}"
    logins = {(it.user, it.mechanism) for it in plan.producers if it.user}
    for name, mechanism in sorted(logins):
        if mechanism != "PLAIN" and login_name(user) in ("*", name):
            setting = f"{mechanism}=[password={password}]"
            yield ["kafka-configs", "--alter", "--user", name, "--add-config", setting]


def add_acls(plan: Plan) -> Iterator[list[str]]:
    """As in kdrill, everything is allowed if a scenario has an authorizer but no ACLs."""
    acls = plan.tables("acl")
    adds = any("--allow-principal" in it.words for it in plan.commands)
    by_default = support.settings(plan.cluster).get("allow.everyone.if.no.acl.found")
    if plan.has_authorizer and not (acls or adds or by_default == "true"):
        everybody = {"principal": "*", "operations": ["All"], "cluster": True}
        acls.append(everybody | dict.fromkeys(RESOURCES, "*"))
    for acl in acls:
        principal = f"User:{acl['principal'].removeprefix('User:')}"
        words = [f"--{acl.get('permission', 'allow')}-principal", principal]
        words += ["--resource-pattern-type", acl.get("pattern", "literal")]
        words += [word for it in acl["operations"] for word in ("--operation", it)]
        words += [
            word for it in RESOURCES if it in acl for word in (f"--{it}", acl[it])
        ]
        yield [
            "kafka-acls",
            "--add",
            *words,
            *["--cluster"] * acl.get("cluster", False),
        ]
