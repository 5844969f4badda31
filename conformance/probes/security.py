"""Invalid credentials, expired certificates, handshakes, missing ACLs and kafka-acls.sh.

One broker has a listener for each case. Passwords and keys are made for the run.
"""

import secrets
from itertools import groupby
from typing import Any

from confluent_kafka import admin as kafka  # type: ignore[import-not-found]
from harness import java, sec_clients, sec_sandbox
from harness.sec_broker import Broker, ByteRelay, address
from harness.sec_certificates import AUTHORITY, issue
from harness.sec_clients import LIBRARIES, Action, Client, Json

NAME = "security"
TIME_LIMIT_SECONDS = 1200

PASSWORD = secrets.token_hex(12)
SCRAM = "SCRAM-SHA-256"
ITERATIONS = 4096
MODULES = {
    "PLAIN": "org.apache.kafka.common.security.plain.PlainLoginModule required",
    SCRAM: "org.apache.kafka.common.security.scram.ScramLoginModule required",
}
SCRAM_USERS = ("stable", "rotated")
PLAIN_USERS = ("stable", "writer", "describer", "nobody", "reader", "txn")
AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
REAUTHENTICATION_MS = 5000
BREAK_SECONDS, LATE_SECONDS, REPAIR_SECONDS, STOP_SECONDS = 10, 15, 30, 45
REPETITIONS = 2
HOLD_SECONDS = 0.2
# A long rack name makes a Metadata response recognizable through TLS by its size.
RACK_BYTES = 5000
APIS = {17: "SaslHandshake", 18: "ApiVersions", 36: "SaslAuthenticate"}

# Clients with an invalid password have a listener each, because its metrics count them.
PROTOCOLS = {
    "PLAIN": "PLAINTEXT",
    "TLS": "SSL",
    "MUTUAL": "SSL",
    "EXPIRED": "SSL",
    "SASL": "SASL_PLAINTEXT",
    "SASLTLS": "SASL_SSL",
    **{
        f"{case}{library}".upper(): "SASL_PLAINTEXT"
        for case in ("connected", "reauth", "late", "lateplain")
        for library in LIBRARIES
    },
}
PORTS = {name: 9001 + number for number, name in enumerate(PROTOCOLS)}


def run(lab: Any) -> None:
    inputs = {
        **sec_clients.METHOD,
        "brokers": 1,
        "partitions": 1,
        "scram": f"{SCRAM}, {ITERATIONS} iterations; the broker has another password "
        f"from {BREAK_SECONDS} s to {REPAIR_SECONDS} s",
        "connections.max.reauth.ms": {"scram-reauthenticating": REAUTHENTICATION_MS},
        "acl": f"writer lacks its ACL from {BREAK_SECONDS} s to {REPAIR_SECONDS} s; "
        f"the ACLs of acls_added come at {REPAIR_SECONDS} s",
        "acls": ACLS,
        "acls_added": ACLS_ADDED,
        "tls": "TLS 1.3, P-256 keys; certificates expired before the clients start",
        "handshake": "round trips of the bootstrap connection after TCP's handshake "
        "and before the first Metadata request",
        "tool": "commands run in the order of their numbers, with --bootstrap-server "
        "unless the case is called no-bootstrap; stack traces are left out",
    }
    lab.golden(inputs, {**sec_sandbox.run(clients), **sec_sandbox.run(tool)})


def secured_broker() -> Broker:
    users = " ".join(f'user_{user}="{PASSWORD}"' for user in PLAIN_USERS)
    supers = ("ANONYMOUS", *SCRAM_USERS, "CN=client")
    config: Json = {
        "authorizer.class.name": AUTHORIZER,
        "super.users": ";".join(f"User:{user}" for user in supers),
        "broker.rack": "r" * RACK_BYTES,
        "sasl.enabled.mechanisms": ",".join(MODULES),
        "ssl.keystore.type": "PEM",
        "ssl.keystore.location": issue("broker"),
        "ssl.truststore.type": "PEM",
        "ssl.truststore.location": AUTHORITY,
        "listener.name.mutual.ssl.client.auth": "required",
        "listener.name.expired.ssl.keystore.location": issue("old-broker", True),
    }
    for name, protocol in PROTOCOLS.items():
        prefix = f"listener.name.{name.lower()}"
        if protocol.startswith("SASL"):
            config[f"{prefix}.plain.sasl.jaas.config"] = f"{MODULES['PLAIN']} {users};"
            config[f"{prefix}.{SCRAM.lower()}.sasl.jaas.config"] = f"{MODULES[SCRAM]};"
        if name.startswith("REAUTH"):
            key = f"{prefix}.{SCRAM.lower()}.connections.max.reauth.ms"
            config[key] = REAUTHENTICATION_MS
    listeners = {n: (PROTOCOLS[n], port, address(port)) for n, port in PORTS.items()}
    return Broker(config, listeners)


def settings(
    library: str,
    listener: str,
    mechanism: str = "PLAIN",
    user: str = "stable",
    certificate: str | None = None,
) -> Json:
    protocol = PROTOCOLS[listener]
    config = {
        "bootstrap.servers": address(PORTS[listener]),
        "security.protocol": protocol,
    }
    if protocol.startswith("SASL"):
        config["sasl.mechanism"] = mechanism
        if library == "java":
            login = f'username="{user}" password="{PASSWORD}"'
            config["sasl.jaas.config"] = f"{MODULES[mechanism]} {login};"
        else:
            config |= {"sasl.username": user, "sasl.password": PASSWORD}
    if protocol.endswith("SSL") and library == "java":
        config |= {"ssl.truststore.type": "PEM", "ssl.truststore.location": AUTHORITY}
        if certificate:
            config |= {"ssl.keystore.type": "PEM", "ssl.keystore.location": certificate}
    elif protocol.endswith("SSL"):
        config["ssl.ca.location"] = AUTHORITY
        if certificate:
            config["ssl.certificate.location"] = config["ssl.key.location"] = (
                certificate
            )
    return config


def clients() -> Json:
    with secured_broker() as broker:
        broker.create_topics("orders", "other", "warm-up")
        for user in SCRAM_USERS:
            set_password(broker, user, PASSWORD)
        grant(broker, ACLS)
        warm_up = [settings("java", "SASLTLS", SCRAM), settings("java", "SASL")]
        cases = {**handshakes(warm_up), **certificates(warm_up)}
        for _ in range(REPETITIONS):
            for name, case in incidents(broker, warm_up).items():
                cases.setdefault(name, {"runs": []})["runs"].append(case)
        return cases


# === TLS and handshakes


def certificates(warm_up: list[Json]) -> Json:
    cases = {
        "tls-broker-expired": ("EXPIRED", None),
        "tls-client-expired": ("MUTUAL", issue("old-client", True)),
        "tls-client-missing": ("MUTUAL", None),
    }
    plan = [
        Client(case, library, settings(library, listener, certificate=pem), 12)
        for case, (listener, pem) in cases.items()
        for library in LIBRARIES
    ]
    return sec_clients.run(plan, warm_up)


def handshakes(warm_up: list[Json]) -> Json:
    certificate = issue("client")
    cases = {
        "plaintext": ("PLAIN", "", None),
        "ssl": ("TLS", "", None),
        "ssl-mutual": ("MUTUAL", "", certificate),
        "sasl-plaintext-plain": ("SASL", "PLAIN", None),
        "sasl-plaintext-scram": ("SASL", SCRAM, None),
        "sasl-ssl-plain": ("SASLTLS", "PLAIN", None),
        "sasl-ssl-scram": ("SASLTLS", SCRAM, None),
    }
    plan: list[Client] = []
    relays = []
    for case, (listener, mechanism, pem) in cases.items():
        for library in LIBRARIES:
            relay = ByteRelay(9200 + len(plan), PORTS[listener], HOLD_SECONDS)
            relay.open()
            config = {
                **settings(library, listener, mechanism, certificate=pem),
                "bootstrap.servers": address(relay.port),
                "enable.idempotence": False,
                "enable.metrics.push": False,
                **({"max.block.ms": 20000} if library == "java" else {}),
            }
            start = len(plan) * 0.3
            name = f"handshake-{case}"
            plan.append(Client(name, library, config, 0, start, kind="metadata"))
            relays.append(relay)
    results = sec_clients.run(plan, warm_up)
    for client, relay in zip(plan, relays):
        relay.close()
        result = results[client.name]
        assert not result["errors"], result
        encrypted = client.config["security.protocol"].endswith("SSL")
        results[client.name] = {
            "client": result["client"],
            **flights(relay.traces[0], encrypted),
        }
    return results


def flights(trace: list[tuple[bool, bytes]], encrypted: bool) -> Json:
    """A flight is all that travels in one direction before the direction changes."""
    joined = [
        b"".join(data for _, data in writes)
        for _, writes in groupby(trace, key=lambda write: write[0])
    ]
    pairs = list(zip(joined[::2], joined[1::2]))
    del pairs[[len(response) > RACK_BYTES for _, response in pairs].index(True) :]
    keys = [int.from_bytes(request[4:6], "big") for request, _ in pairs]
    return {
        "round_trips": len(pairs),
        "bytes_sent_received": [[len(sent), len(received)] for sent, received in pairs],
        "requests": None if encrypted else [APIS.get(key, key) for key in keys],
    }


# === Passwords and ACLs that change under load

# User, operation, resource type and name.
WRITE = ("writer", "WRITE", "TOPIC", "orders")
ACLS = [
    WRITE,
    ("describer", "DESCRIBE", "TOPIC", "orders"),
    ("txn", "WRITE", "TOPIC", "orders"),
    ("reader", "READ", "TOPIC", "other"),
    ("reader", "READ", "GROUP", "allowed-1"),
    ("reader", "READ", "GROUP", "allowed-2"),
    ("reader", "DESCRIBE", "TOPIC", "warm-up"),
]
ACLS_ADDED = [
    ("describer", "WRITE", "TOPIC", "orders"),
    ("nobody", "WRITE", "TOPIC", "orders"),
]


def set_password(broker: Broker, user: str, password: str) -> None:
    info = kafka.ScramCredentialInfo(kafka.ScramMechanism.SCRAM_SHA_256, ITERATIONS)
    change = kafka.UserScramCredentialUpsertion(user, info, password.encode())
    broker.admin.alter_user_scram_credentials([change])[user].result()


def binding(kind: Any, acl: tuple[str, ...]) -> Any:
    user, operation, resource, name = acl
    return kind(resource, name, "LITERAL", f"User:{user}", "*", operation, "ALLOW")


def grant(broker: Broker, acls: list[tuple[str, str, str, str]]) -> None:
    bindings = [binding(kafka.AclBinding, acl) for acl in acls]
    for future in broker.admin.create_acls(bindings).values():
        future.result()


def revoke(broker: Broker, acls: list[tuple[str, str, str, str]]) -> None:
    filters = [binding(kafka.AclBindingFilter, acl) for acl in acls]
    for future in broker.admin.delete_acls(filters).values():
        future.result()


def incidents(broker: Broker, warm_up: list[Json]) -> Json:
    plan, listeners = [], {}
    for library in LIBRARIES:
        for case, listener, start, idempotent in (
            ("connected", "CONNECTED", 0, True),
            ("reauthenticating", "REAUTH", 0, True),
            ("late", "LATE", LATE_SECONDS, True),
            ("late-no-idempotence", "LATEPLAIN", LATE_SECONDS, False),
        ):
            listener += library.upper()
            config = settings(library, listener, SCRAM, "rotated")
            config["enable.idempotence"] = idempotent
            plan.append(Client(f"scram-{case}", library, config, STOP_SECONDS, start))
            listeners[plan[-1].name] = listener
        plan += acl_producers(library)
    plan += acl_consumers()
    other = secrets.token_hex(12)
    actions: list[Action] = [
        (
            BREAK_SECONDS,
            "password invalid",
            lambda: set_password(broker, "rotated", other),
        ),
        (BREAK_SECONDS, "acl removed", lambda: revoke(broker, [WRITE])),
        (
            REPAIR_SECONDS,
            "password valid",
            lambda: set_password(broker, "rotated", PASSWORD),
        ),
        (REPAIR_SECONDS, "acls added", lambda: grant(broker, [WRITE, *ACLS_ADDED])),
    ]
    before = broker.authentications()
    cases = sec_clients.run(plan, warm_up, actions)
    after = broker.authentications()
    for name, listener in listeners.items():
        cases[name]["broker_metrics"] = {
            metric: count - before[listener][metric]
            for metric, count in after[listener].items()
        }
    revoke(broker, ACLS_ADDED)
    return cases


def acl_producers(library: str) -> list[Client]:
    plan = []
    for case, user, start in (
        ("running", "writer", 0),
        ("late", "writer", LATE_SECONDS),
        ("describe-only", "describer", LATE_SECONDS),
        ("none", "nobody", LATE_SECONDS),
    ):
        for suffix, idempotent in (("", True), ("-no-idempotence", False)):
            config = settings(library, "SASL", user=user)
            config["enable.idempotence"] = idempotent
            name = f"acl-{case}{suffix}"
            plan.append(Client(name, library, config, STOP_SECONDS, start))
    config = {**settings(library, "SASL", user="txn"), "transactional.id": library}
    return [*plan, Client("acl-no-transactional-id", library, config, 4, 2, drain=1)]


def acl_consumers() -> list[Client]:
    config = settings("java", "SASL", user="reader")
    return [
        Client(
            f"acl-consumer-{case}",
            "java",
            {**config, "group.id": group, "auto.offset.reset": "earliest"},
            stop=9,
            topic=topic,
            kind="consume",
        )
        for case, topic, group in (
            ("no-topic", "orders", "allowed-1"),
            ("describe-only", "warm-up", "allowed-2"),
            ("no-group", "other", "denied"),
        )
    ]


# === kafka-acls.sh

ALICE = "--allow-principal User:alice"
BOB = "--allow-principal User:bob"
WRITE_ORDERS = f"{ALICE} --operation Write --topic orders"
COMMANDS = {
    "list-empty": "--list",
    "list-topic-empty": "--list --topic orders",
    "add": f"--add {WRITE_ORDERS}",
    "add-existing": f"--add {WRITE_ORDERS}",
    "add-producer": f"--add {BOB} --producer --topic orders",
    "add-consumer": f"--add {BOB} --consumer --topic payments --group billing",
    "add-deny": "--add --deny-principal User:eve --operation Write --topic orders",
    "add-transactional-id": f"--add {ALICE} --operation Write --operation Describe "
    "--transactional-id pay-1",
    "add-producer-transactional": f"--add {BOB} --producer --topic refunds "
    "--transactional-id pay-2",
    "add-cluster": f"--add {ALICE} --operation IdempotentWrite --cluster",
    "add-prefixed": f"--add {ALICE} --operation Read --topic ord "
    "--resource-pattern-type prefixed",
    "add-no-operation": f"--add {ALICE} --topic audit",
    "list": "--list",
    "list-topic": "--list --topic orders",
    "list-topic-match": "--list --topic orders --resource-pattern-type match",
    "list-principal": "--list --principal User:alice",
    "list-principal-empty": "--list --principal User:nobody",
    "remove": f"--remove --force {WRITE_ORDERS}",
    "remove-absent": f"--remove --force {WRITE_ORDERS}",
    "remove-producer": f"--remove --force {BOB} --producer --topic orders",
    "list-after-remove": "--list --topic orders",
    "remove-resource": "--remove --force --topic orders",
    "list-after-remove-resource": "--list --topic orders",
    "no-action": "--topic orders",
    "two-actions": "--add --list",
    "no-resource": f"--add {ALICE} --operation Write",
    "no-principal": "--add --operation Write --topic orders",
    "bad-principal": "--add --allow-principal alice --operation Write --topic orders",
    "bad-operation": f"--add {ALICE} --operation Fly --topic orders",
    "wrong-operation": f"--add {ALICE} --operation Write --group billing",
    "consumer-no-group": f"--add {ALICE} --consumer --topic orders",
    "producer-no-topic": f"--add {ALICE} --producer",
    "producer-and-operation": f"--add {WRITE_ORDERS} --producer",
    "unknown-option": "--list --nonsense",
    "no-bootstrap": "--list",
}
WITHOUT_AUTHORIZER = {
    "no-authorizer-list": "--list",
    "no-authorizer-add": f"--add {WRITE_ORDERS}",
    "no-authorizer-remove": f"--remove --force {WRITE_ORDERS}",
}


def tool() -> Json:
    cases: Json = {}
    broker = Broker({"super.users": "User:ANONYMOUS"})
    for authorizer, commands in ((AUTHORIZER, COMMANDS), ("", WITHOUT_AUTHORIZER)):
        broker.configure({"authorizer.class.name": authorizer})
        with broker:
            for name, arguments in commands.items():
                server = ["--bootstrap-server", broker.address]
                code, output = java.run_tool(
                    "org.apache.kafka.tools.AclCommand",
                    ([] if name == "no-bootstrap" else server) + arguments.split(),
                )
                lines = output.splitlines(keepends=True)
                cases[f"tool-{len(cases) + 1:03}-{name}"] = {
                    "command": f"kafka-acls.sh {arguments}",
                    "exit": code,
                    "output": "".join(x for x in lines if not x.startswith("\tat ")),
                }
    return cases
