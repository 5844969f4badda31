"""TCP proxies that carry the links of a scenario and their faults.

A cut attaches a socket filter that drops every packet, so both ends retransmit and time out
as on a real network. That needs no privileges.
"""

import ctypes
import queue
import socket
import struct
import threading
import time
from collections.abc import Callable
from contextlib import suppress

HOST = "127.0.0.1"
SO_ATTACH_FILTER, SO_DETACH_FILTER = 26, 27
# A classic BPF program of one instruction: return 0.
DROP_ALL = ctypes.create_string_buffer(struct.pack("HBBI", 0x06, 0, 0, 0))
# The broker's default `socket.receive.buffer.bytes`. Larger buffers would hide a stalled peer.
BUFFER_BYTES = 102_400


class Link:
    """Connections from one host to one port of a node."""

    def __init__(
        self, port: int, target: int, delay: float, rate: float | None
    ) -> None:
        self.port, self.target = port, target
        # One-way seconds and bytes per second, as configured and as faults have set them.
        self.configured = (delay, rate)
        self.delay, self.rate = delay, rate
        self.is_cut = self.is_refused = self.is_target_up = False
        self.listener: socket.socket | None = None
        self.sockets: set[socket.socket] = set()
        self.lock = threading.RLock()

    def apply(self, verb: str, value: float | None = None) -> None:
        """`verb` is that of a `link` command; `end-VERB` undoes it."""
        with self.lock:
            if verb in ("cut", "refuse", "heal"):
                self.is_cut, self.is_refused = verb == "cut", verb == "refuse"
            self.is_cut &= verb != "end-cut"
            self.is_refused &= verb != "end-refuse"
            if verb in ("delay", "heal", "end-delay"):
                self.delay = self.configured[0] + (value or 0)
            if verb in ("limit", "heal", "end-limit"):
                self.rate = value or self.configured[1]
            self.refresh()
            if verb in ("refuse", "reset"):
                self.reset(*self.sockets)

    def set_target_up(self, is_up: bool) -> None:
        with self.lock:
            self.is_target_up = is_up
            self.refresh()

    def close(self) -> None:
        self.apply("refuse")

    def refresh(self) -> None:
        """A cut link keeps its port open, so that connection attempts get no answer."""
        listens = self.is_cut or (self.is_target_up and not self.is_refused)
        if listens and not self.listener:
            self.listener = socket.create_server((HOST, self.port))
            self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, BUFFER_BYTES)
            background(self.accept, self.listener)
        elif self.listener and not listens:
            self.listener.shutdown(socket.SHUT_RDWR)
            self.listener.close()
            self.listener = None
        for end in filter(None, [self.listener, *self.sockets]):
            with suppress(OSError):
                if self.is_cut:
                    program = struct.pack("HP", 1, ctypes.addressof(DROP_ALL))
                    end.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, program)
                else:
                    end.setsockopt(socket.SOL_SOCKET, SO_DETACH_FILTER, 0)

    def reset(self, *ends: socket.socket) -> None:
        with self.lock:
            for end in ends:
                self.sockets.discard(end)
                with suppress(OSError), end:
                    linger = struct.pack("ii", 1, 0)
                    end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, linger)
                    end.shutdown(socket.SHUT_RD)

    def accept(self, listener: socket.socket) -> None:
        with suppress(OSError):
            while True:
                background(self.connect, listener.accept()[0])

    def connect(self, near: socket.socket) -> None:
        try:
            far = socket.create_connection((HOST, self.target))
        except OSError:
            return self.reset(near)
        with self.lock:
            for end in (near, far):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                end.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, BUFFER_BYTES // 8)
                self.sockets.add(end)
            self.refresh()
        responses = background(self.forward, far, near)
        self.forward(near, far)
        responses.join()
        with self.lock, near, far:
            self.sockets -= {near, far}

    def forward(self, source: socket.socket, sink: socket.socket) -> None:
        """Passes on data, then the end of the stream or a reset."""
        chunks: queue.Queue[tuple[float, bytes]] = queue.Queue()
        writer = background(self.write, chunks, sink)
        try:
            while data := source.recv(self.chunk_bytes()):
                time.sleep(len(data) / self.rate if self.rate else 0)
                chunks.put((time.monotonic() + self.delay, data))
                if not self.delay:
                    chunks.join()
            is_reset = source not in self.sockets
        except OSError:
            is_reset = True
        chunks.put((0, b""))
        if is_reset:
            return self.reset(source, sink)
        writer.join()
        with suppress(OSError):
            sink.shutdown(socket.SHUT_WR)

    def chunk_bytes(self) -> int:
        """About 10 ms of a limited link, so that a request does not wait for those behind it."""
        return int(min(65536, max(256, self.rate / 100))) if self.rate else 65536

    def write(
        self, chunks: "queue.Queue[tuple[float, bytes]]", sink: socket.socket
    ) -> None:
        for due, data in iter(chunks.get, (0, b"")):
            time.sleep(max(0, due - time.monotonic()))
            with suppress(OSError):
                sink.sendall(data)
            chunks.task_done()


def background(work: Callable[..., object], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread
