"""Kafka's wire format, with the standard library only. It connects to loopback only."""

import json
import socket
import struct
import time
from pathlib import Path
from typing import Any

Message = dict[str, Any]

# "Api/version": [key, is flexible, request fields, response fields]. A field is [name, type, default].
LAYOUTS = json.loads(Path(__file__).with_name("layouts.json").read_text())
NUMBERS = {"int8": "b", "int16": "h", "int32": "i", "int64": "q", "bool": "?"}


class Closed(Exception):
    """The broker closed the connection."""


def varint(n: int) -> bytes:
    out = b""
    while n > 127:
        out, n = out + bytes([n & 127 | 128]), n >> 7
    return out + bytes([n])


def zigzag(n: int) -> bytes:
    return varint((n << 1) ^ (n >> 63))


def encode(kind: Any, value: Any, flex: bool) -> bytes:
    """`kind` is a type's name, a list of fields, or `{"of": kind}` for an array."""

    def length(n: int, short: bool = False) -> bytes:
        return varint(n + 1) if flex else struct.pack(">h" if short else ">i", n)

    if isinstance(kind, dict):
        items = b"".join(encode(kind["of"], it, flex) for it in value or [])
        return length(-1 if value is None else len(value)) + items
    if isinstance(kind, list):
        return (
            b"".join(encode(t, value.get(n, d), flex) for n, t, d in kind)
            + b"\0" * flex
        )
    if kind in NUMBERS:
        return struct.pack(">" + NUMBERS[kind], value)
    if kind == "uuid":
        return value or bytes(16)
    data = value.encode() if isinstance(value, str) else value
    return length(-1 if data is None else len(data), kind == "string") + (data or b"")


class Reader:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def take(self, n: int) -> bytes:
        self.at += n
        return self.data[self.at - n : self.at]

    def number(self, code: str) -> int:
        return struct.unpack(">" + code, self.take(struct.calcsize(">" + code)))[0]

    def varint(self) -> int:
        n = shift = 0
        while True:
            byte = self.take(1)[0]
            n, shift = n | (byte & 127) << shift, shift + 7
            if byte < 128:
                return n

    def tags(self) -> dict[int, bytes]:
        return {self.varint(): self.take(self.varint()) for _ in range(self.varint())}

    def read(self, kind: Any, flex: bool) -> Any:
        if isinstance(kind, list):
            fields = {n: self.read(t, flex) for n, t, _ in kind}
            return {**fields, "tags": self.tags()} if flex else fields
        if isinstance(kind, str) and kind in NUMBERS:
            return self.number(NUMBERS[kind])
        if kind == "uuid":
            return self.take(16)
        n = self.varint() - 1 if flex else self.number("h" if kind == "string" else "i")
        if n < 0:
            return None
        if isinstance(kind, dict):
            return [self.read(kind["of"], flex) for _ in range(n)]
        return self.take(n).decode() if kind == "string" else self.take(n)


class Connection:
    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), 20)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.waiting: list[tuple[int, bool, Any]] = []

    def send(self, api: str, version: int, **fields: Any) -> None:
        key, flex, request, response = LAYOUTS[f"{api}/{version}"]
        frame = (
            struct.pack(">hhih", key, version, 1, 4)
            + b"test"
            + b"\0" * flex
            + encode(request, fields, flex)
        )
        self.socket.sendall(struct.pack(">i", len(frame)) + frame)
        if fields.get("Acks") != 0:
            self.waiting.append((key, flex, response))

    def exactly(self, n: int) -> bytes:
        data = b""
        while len(data) < n:
            try:
                more = self.socket.recv(n - len(data))
            except ConnectionError:
                more = b""
            if not more:
                raise Closed()
            data += more
        return data

    def receive(self) -> Message:
        key, flex, response = self.waiting.pop(0)
        reader = Reader(self.exactly(struct.unpack(">i", self.exactly(4))[0])[4:])
        if flex and key != 18:
            reader.tags()
        fields = reader.read(response, flex)
        assert reader.at == len(reader.data), "the response does not fit its version"
        return fields

    def call(self, api: str, version: int, **fields: Any) -> Message:
        self.send(api, version, **fields)
        return self.receive()


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def batch(
    values: list[bytes],
    producer: tuple[int, int] = (-1, -1),
    sequence: int = -1,
    attributes: int = 0,
    times: list[int] | None = None,
    max_time: int | None = None,
    base: int = 0,
) -> bytes:
    """A record batch. `producer` is an id and an epoch, and times are in milliseconds."""
    times = times or [int(time.time() * 1000)] * len(values)
    records = b""
    for i, value in enumerate(values):
        body = b"\0" + zigzag(times[i] - times[0]) + zigzag(i) + zigzag(1) + b"k"
        body += zigzag(len(value)) + value + b"\0"
        records += zigzag(len(body)) + body
    checked = (
        struct.pack(
            ">hiqqqhii",
            attributes,
            len(values) - 1,
            times[0],
            max(times) if max_time is None else max_time,
            *producer,
            sequence,
            len(values),
        )
        + records
    )
    return (
        struct.pack(">qiibI", base, len(checked) + 9, -1, 2, crc32c(checked)) + checked
    )
