"""Two network namespaces joined by a link that delays IP packets. Needs root and iproute2.

The namespaces have no names, so they disappear with the last process that uses them.
"""

import fcntl
import os
import select
import struct
import subprocess
import sys
import time
from collections import deque
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Self

from harness.process import LIBC, end, spawn

ADDRESSES = {"client": "10.0.0.1", "broker": "10.0.0.2"}
MTU = 1500
CONGESTION_CONTROL = "cubic"

CLONE_NEWNET = 0x40000000
TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
IFF_TUN, IFF_NO_PI, IFF_VNET_HDR = 0x1, 0x1000, 0x4000
TUN_F_CSUM, TUN_F_TSO4 = 0x1, 0x2


class Link(ExitStack):
    """A link without loss. Call `configure` before sending anything."""

    def __enter__(self) -> Self:
        self.forwarder: subprocess.Popen[bytes] | None = None
        self.callback(self.stop_forwarder)
        self.home = self.open("/proc/thread-self/ns/net", os.O_RDONLY)
        self.namespaces: dict[str, int] = {}
        self.devices: list[int] = []
        for side in ADDRESSES:
            check(LIBC.unshare(CLONE_NEWNET))
            try:
                self.set_up(side)
            finally:
                check(LIBC.setns(self.home, CLONE_NEWNET))
        return self

    def open(self, path: str, flags: int) -> int:
        descriptor = os.open(path, flags)
        self.callback(os.close, descriptor)
        return descriptor

    def set_up(self, side: str) -> None:
        self.namespaces[side] = self.open("/proc/thread-self/ns/net", os.O_RDONLY)
        device = self.open("/dev/net/tun", os.O_RDWR)
        flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wan", flags))
        self.devices.append(device)
        commands = f"""link set lo up
            link set wan mtu {MTU} txqueuelen 10000 up
            address add {ADDRESSES[side]}/32 dev wan
            route add 10.0.0.0/24 dev wan congctl {CONGESTION_CONTROL}"""
        subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)
        # Otherwise a connection starts with what the previous one learned about the path.
        with open("/proc/sys/net/ipv4/tcp_no_metrics_save", "w") as setting:
            setting.write("1")

    @contextmanager
    def at(self, side: str) -> Iterator[None]:
        """Sockets, threads and processes created in the block belong to that side."""
        previous = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        check(LIBC.setns(self.namespaces[side], CLONE_NEWNET))
        try:
            yield
        finally:
            check(LIBC.setns(previous, CLONE_NEWNET))
            os.close(previous)

    def configure(self, round_trip_ms: float, offload: bool) -> None:
        """With `offload`, segments cross in groups of up to 64 KiB, as with TSO and GRO."""
        self.stop_forwarder()
        for device in self.devices:
            fcntl.ioctl(
                device, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4 if offload else 0
            )
        arguments = [round_trip_ms / 2000, *self.devices]
        command = [sys.executable, "-m", __name__, *map(str, arguments)]
        self.forwarder = spawn(command, pass_fds=self.devices)

    @contextmanager
    def limit(self, bytes_per_second: int) -> Iterator[None]:
        """Limits what the current side sends. Packets queue on its interface, and none is dropped."""
        bucket = f"tbf rate {bytes_per_second}bps burst {2 * MTU} limit 16mb"
        subprocess.run(f"tc qdisc add dev wan root {bucket}".split(), check=True)
        try:
            yield
        finally:
            subprocess.run(["tc", "qdisc", "del", "dev", "wan", "root"], check=True)

    def stop_forwarder(self) -> None:
        if self.forwarder:
            end(self.forwarder)


def check(result: int) -> None:
    if result != 0:
        raise OSError(
            "cannot create or enter a network namespace; this probe needs root"
        )


def forward(delay_seconds: float, one: int, other: int) -> None:
    packets: deque[tuple[float, int, bytes]] = deque()
    while True:
        timeout = max(0, packets[0][0] - time.monotonic()) if packets else None
        for source in select.select([one, other], [], [], timeout)[0]:
            target = other if source == one else one
            packets.append(
                (time.monotonic() + delay_seconds, target, os.read(source, 66000))
            )
        while packets and packets[0][0] <= time.monotonic():
            os.write(*packets.popleft()[1:])


if __name__ == "__main__":
    forward(float(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3]))
