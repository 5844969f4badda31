"""A second grid for the `throughput` model, with settings that no constant was fitted to.

`request-time` measures what a request costs on the recording machine, which is an input.
"""

from typing import Any

from probes.throughput import JAVA, KIB, MB, RDKAFKA, case, record

NAME = "throughput-holdout"
TIME_LIMIT_SECONDS = 1500

CASES = {
    "request-time": case(JAVA, 25, 16 * KIB, 1),
    "java-15ms-32k-1": case(JAVA, 15, 32 * KIB, 1),
    "java-45ms-16k-3": case(JAVA, 45, 16 * KIB, 3),
    "java-90ms-48k-2": case(JAVA, 90, 48 * KIB, 2),
    "java-35ms-384k-4": case(JAVA, 35, 384 * KIB, 4),
    "java-200ms-200k-1": case(JAVA, 200, 200 * KIB, 1),
    "java-110ms-16k-3-snappy": case(JAVA, 110, 16 * KIB, 3, "snappy"),
    "java-140ms-16k-2-gzip": case(JAVA, 140, 16 * KIB, 2, "gzip"),
    "java-90ms-32k-1-lz4": case(JAVA, 90, 32 * KIB, 1, "lz4"),
    "librdkafka-55ms-32k-2": case(RDKAFKA, 55, 32 * KIB, 2),
    "librdkafka-35ms-512k-3": case(RDKAFKA, 35, 512 * KIB, 3),
    "librdkafka-130ms-64k-3-zstd": case(RDKAFKA, 130, 64 * KIB, 3, "zstd"),
    "librdkafka-75ms-96k-1-snappy": case(RDKAFKA, 75, 96 * KIB, 1, "snappy"),
    "java-160ms-1m-5-send-auto-receive-256k": case(
        JAVA, 160, MB, 5, send=-1, receive=256 * KIB
    ),
    "librdkafka-110ms-300k-4-receive-256k": case(
        RDKAFKA, 110, 300 * KIB, 4, receive=256 * KIB
    ),
}


def run(lab: Any) -> None:
    record(lab, CASES)
