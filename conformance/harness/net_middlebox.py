"""A proxy whose faults apply to one connection, not to the whole link. It logs connections."""

import socket
import struct
import threading
import time
from collections import defaultdict
from contextlib import suppress
from typing import Any

from harness.relay import PRODUCE


class Middlebox:
    """Faults and events are keyed by client id.

    `hold_seconds`: the next Produce request, and all that follows on its connection, is that late.
    `idle_seconds`: a connection that was idle for so long drops everything, and is not reset.
    `half_close`: after the client has closed, responses are discarded instead of causing a reset.
    """

    def __init__(self, port: int, broker_port: int) -> None:
        self.hold_seconds: dict[str, float] = {}
        self.idle_seconds: dict[str, float] = {}
        self.half_close: set[str] = set()
        self.events: dict[str, list[tuple[float, int, str]]] = defaultdict(list)
        self.broker_port = broker_port
        self.listener = socket.create_server(("127.0.0.1", port))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with suppress(OSError):
            while True:
                connection = Connection(self, *self.listener.accept())
                threading.Thread(target=connection.requests, daemon=True).start()
                threading.Thread(target=connection.responses, daemon=True).start()

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


class Connection:
    def __init__(self, box: Middlebox, client: socket.socket, address: Any) -> None:
        self.box, self.client, self.port = box, client, address[1]
        self.broker = socket.create_connection(("127.0.0.1", box.broker_port))
        for end in (self.client, self.broker):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.client_id = ""
        self.active_at = time.monotonic()
        self.closed = False

    def note(self, event: str) -> None:
        self.box.events[self.client_id].append((time.monotonic(), self.port, event))

    def forgotten(self) -> bool:
        limit = self.box.idle_seconds.get(self.client_id)
        return limit is not None and time.monotonic() - self.active_at > limit

    def note_close(self, side: str) -> None:
        if not self.closed:
            self.closed = True
            self.note(f"closed by {side}")

    def requests(self) -> None:
        held: list[bytes] = []
        due = 0.0
        with suppress(OSError):
            while size := self.client.recv(4, socket.MSG_WAITALL):
                body = self.client.recv(int.from_bytes(size, "big"), socket.MSG_WAITALL)
                api, _, _, length = struct.unpack_from(">hhih", body)
                if not self.client_id:
                    self.client_id = body[10 : 10 + length].decode()
                    self.note("opened")
                if self.forgotten():
                    self.note(f"dropped api {api}")
                    continue
                self.active_at = time.monotonic()
                if api == PRODUCE and self.client_id in self.box.hold_seconds:
                    due = time.monotonic() + self.box.hold_seconds.pop(self.client_id)
                    release = threading.Timer(
                        due - time.monotonic(), self.release, [held]
                    )
                    release.start()
                if time.monotonic() < due:
                    held.append(size + body)
                    self.note(f"held api {api}")
                else:
                    self.note(f"api {api}")
                    self.broker.sendall(size + body)
        self.note_close("client")
        if due:
            release.join()
        self.client.close()
        with suppress(OSError):
            half = self.client_id in self.box.half_close
            # On Linux, data that arrives after SHUT_RDWR is answered with a reset.
            self.broker.shutdown(socket.SHUT_WR if half else socket.SHUT_RDWR)

    def release(self, held: list[bytes]) -> None:
        self.note("released")
        self.broker.sendall(b"".join(held))

    def responses(self) -> None:
        with suppress(OSError):
            while data := self.broker.recv(65536):
                with suppress(OSError):
                    self.client.sendall(data)
        self.note_close("broker")
        self.broker.close()
        with suppress(OSError):
            self.client.shutdown(socket.SHUT_RDWR)
