"""One KRaft broker, for probes that need no replication."""

import tempfile
from pathlib import Path
from typing import Any, Self

from harness import node
from harness.cluster import SMALL, Cluster, free_ports


class Broker(Cluster):
    """Clients connect to `host`, or through a proxy on `proxy_port` if `proxied` is set."""

    def __init__(
        self, config: dict[str, Any], host: str = "127.0.0.1", proxied: bool = False
    ) -> None:
        super().__init__(config, defaults=True)
        self.host = host
        self.port, self.proxy_port, direct, controller = free_ports(4)
        self.ports = {("direct", 1): direct, ("controller", 1): controller}
        self.advertised_port = self.proxy_port if proxied else self.port

    def __enter__(self) -> Self:
        try:
            self.folder = Path(tempfile.mkdtemp(prefix="kdrill-conformance-"))
            self.write_properties(1)
            node.format_storage(self.properties_path(1))
            self.spawn_broker(1)
            self.wait_until_registered([1])
        except BaseException:
            self.close()
            raise
        return self

    @property
    def bootstrap(self) -> str:
        return f"{self.host}:{self.advertised_port}"

    @property
    def direct_bootstrap(self) -> str:
        return f"127.0.0.1:{self.ports['direct', 1]}"

    def write_properties(self, broker: int) -> None:
        controller = f"127.0.0.1:{self.ports['controller', broker]}"
        direct = f"DIRECT://{self.direct_bootstrap}"
        properties = {
            **SMALL,
            "process.roles": "broker,controller",
            "node.id": broker,
            "controller.quorum.voters": f"{broker}@{controller}",
            "listeners": f"CLIENT://{self.host}:{self.port},{direct},CONTROLLER://{controller}",
            "advertised.listeners": f"CLIENT://{self.bootstrap},{direct}",
            "listener.security.protocol.map": "CLIENT:PLAINTEXT,DIRECT:PLAINTEXT,"
            "CONTROLLER:PLAINTEXT",
            "inter.broker.listener.name": "DIRECT",
            "controller.listener.names": "CONTROLLER",
            "log.dirs": self.log_folder(broker),
            **self.config,
        }
        node.write_properties(self.properties_path(broker), properties)
