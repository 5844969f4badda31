"""Truncates the log segments of a broker that is down."""

import os
import struct
from collections.abc import Iterator
from pathlib import Path

# A batch's length, and its last offset delta.
HEADER = struct.Struct(">8xi11xi")
# The base offset and the length itself, which the length does not include.
LOG_OVERHEAD = 12


def lose_tail(replica: Path, records: int) -> None:
    """Removes the fewest whole batches that hold the last `records` offsets."""
    for segment in sorted(replica.glob("*.log"), reverse=True):
        for position, count in reversed(list(batches(segment.read_bytes()))):
            if records <= 0:
                return
            os.truncate(segment, position)
            records -= count


def batches(data: bytes) -> Iterator[tuple[int, int]]:
    """The position of each batch, and its number of offsets."""
    position = 0
    while position + HEADER.size <= len(data):
        length, last_delta = HEADER.unpack_from(data, position)
        if length <= 0:
            return
        yield position, last_delta + 1
        position += LOG_OVERHEAD + length
