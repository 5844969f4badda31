"""Java and librdkafka clients side by side on one clock, summarized in one form."""

import json
import re
import subprocess
import time
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import Any

from confluent_kafka import KafkaError, KafkaException, Producer  # type: ignore[import-not-found]

from harness import java
from harness.process import end, spawn

Json = dict[str, Any]
Action = tuple[float, str, Callable[[], object]]

LIBRARIES = ("java", "librdkafka")
TIMEOUTS: dict[str, Json] = {
    "java": {
        "delivery.timeout.ms": 10000,
        "request.timeout.ms": 5000,
        "max.block.ms": 6000,
    },
    "librdkafka": {"delivery.timeout.ms": 10000},
}
METHOD = {
    "clock": "seconds since the start of the run",
    "load": "one thread per client, no keys; calls missed while blocked are not made up",
    "from": "constructor, send (thrown by send() or produce()), send_future (send() "
    "returns a failed future and runs the callback itself), callback, error_callback, "
    "poll (librdkafka: a fatal error, which the Python binding raises from poll()), "
    "or the name of another call",
    "recovered_s": "the first acknowledgement after the last failed record",
}
# Keys whose values are ports, files or credentials.
UNPUBLISHED = re.compile(r"bootstrap|jaas|password|location|store")
SCRUBBED = [
    (r"(127\.0\.0\.1|localhost|\.invalid):\d+", r"\1:PORT"),
    (r"(?<=after )\d+(?=ms in state)|(?<=:)\d+(?= ms has passed)", "N"),
    (r"(?<=Expiring )\d+|(?<=correlation id )\d+|(?<=correlationId=)\d+", "N"),
    (r", \d+ identical error\(s\) suppressed", ""),
    (r"\w{3} \w{3} \d\d \d\d:\d\d:\d\d \w+ \d{4}", "DATE"),
]


@dataclass
class Client:
    """`kind` is produce, metadata (one request) or consume (Java only). After `stop` a
    producer waits up to `drain` seconds for its records."""

    case: str
    library: str
    config: Json
    stop: float
    start: float = 0
    topic: str = "orders"
    kind: str = "produce"
    rate: float = 10
    size: int = 100
    drain: float = 11

    @property
    def name(self) -> str:
        return f"{self.case}-{self.library}"

    def settings(self) -> Json:
        timeouts = {} if self.kind == "consume" else TIMEOUTS[self.library]
        return {"client.id": self.name, **timeouts, **self.config}

    def published(self) -> Json:
        config = {k: v for k, v in self.settings().items() if not UNPUBLISHED.search(k)}
        return {**asdict(self), "config": config}


def scrub(text: str) -> str:
    for pattern, replacement in SCRUBBED:
        text = re.sub(pattern, replacement, text)
    return text.replace(f"{Path.cwd()}/", "")


def run(
    clients: Sequence[Client], warm_up: Sequence[Json], actions: Sequence[Action] = ()
) -> Json:
    """One case for each client. Actions are (seconds, name, function). `warm_up` has the
    configurations of Java producers that first send a record to the topic `warm-up`."""
    plans = [
        {**asdict(client), "name": client.name, "config": client.settings()}
        for client in clients
        if client.library == "java"
    ]
    warn = ["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
    command = java.command("kdrill.conformance.live.SecClients", options=warn)
    log = Path("clients.log")
    with log.open("w") as errors:
        pipe = subprocess.PIPE
        app = spawn(command, stdin=pipe, stdout=pipe, stderr=errors, text=True)
    try:
        request = json.dumps({"clients": plans, "warm_up": warm_up})
        print(request, file=app.stdin, flush=True)
        if not app.stdout.readline():
            raise java.JavaFailed(log.read_text()[-3000:])
        print("go", file=app.stdin, flush=True)
        origin = time.monotonic()
        done = {}
        with ThreadPoolExecutor(len(clients)) as pool:
            futures = {
                client.name: pool.submit(Librdkafka(client, origin).run)
                for client in clients
                if client.library == "librdkafka"
            }
            for at, name, action in sorted(actions, key=lambda entry: entry[0]):
                time.sleep(max(0, origin + at - time.monotonic()))
                action()
                done[name] = round(time.monotonic() - origin, 2)
        results = json.loads(app.stdout.readline())
    finally:
        end(app)
    for name, result in results.items():
        result["extra"]["log"] = warnings(log.read_text(), name)
    results.update({name: future.result() for name, future in futures.items()})
    return {
        client.name: {
            "client": client.published(),
            "actions_done_s": done,
            **summary(results[client.name]["events"]),
            **results[client.name]["extra"],
        }
        for client in clients
    }


def warnings(log: str, client: str) -> dict[str, int]:
    """How often a Java client logged each of its most frequent warnings and errors."""
    found = re.findall(
        rf"(WARN|ERROR) \S+ - \[\w+ clientId={client}(?:,.*?)?] (.*)", log
    )
    return dict(Counter(scrub(" ".join(line)) for line in found).most_common(8))


def summary(events: list[Json]) -> Json:
    def of(*kinds: str) -> list[Json]:
        return [event for event in events if event["kind"] in kinds]

    def span(values: list[float]) -> list[float] | None:
        return [round(min(values), 2), round(max(values), 2)] if values else None

    calls, refused = of("call"), of("send", "send_future")
    acked = [event["at"] for event in of("callback") if not event["error"]]
    # A send() that throws may also fail its callback: the record counts once.
    errors = refused + [event for event in of("callback") if event["error"]]
    failed = list({event["began"]: event for event in errors}.values())
    last_failure = max((event["at"] for event in failed), default=float("inf"))
    recovered = [at for at in acked if at > last_failure]
    groups: dict[tuple[str, str], list[Json]] = {}
    for event in sorted(events, key=lambda event: event["at"]):
        if event["error"]:
            key = (event["kind"], scrub(json.dumps(event["error"])))
            groups.setdefault(key, []).append(event)
    blocked = [call["at"] - call["began"] for call in calls]
    by_second = Counter(int(at) for at in acked)
    gaps = [(after - before, before, after) for before, after in pairwise(acked)]
    return {
        "calls": len(calls),
        "accepted": len(calls) - len(refused),
        "acknowledged": len(acked),
        "failed": len(failed),
        "outstanding": len(calls) - len(acked) - len(failed),
        "consumed": len(of("consumed")),
        "blocked_s": {
            "max": round(max(blocked, default=0), 2),
            "total": round(sum(blocked), 2),
        },
        "acknowledged_first_last_s": span(acked),
        "longest_gap_from_to_s": span(list(max(gaps)[1:])) if gaps else None,
        "recovered_s": round(min(recovered), 2) if recovered else None,
        "acknowledged_by_second": [
            by_second[second] for second in range(max(by_second, default=-1) + 1)
        ],
        "errors": [
            {
                "from": kind,
                **json.loads(error),
                "count": len(group),
                "first_last_s": span([event["at"] for event in group]),
                "since_call_min_max_s": span([e["at"] - e["began"] for e in group]),
            }
            for (kind, error), group in groups.items()
        ],
    }


class Librdkafka:
    """The counterpart of `SecClients.java` for one librdkafka producer."""

    def __init__(self, client: Client, origin: float) -> None:
        self.client, self.origin = client, origin
        self.events: list[Json] = []

    def now(self) -> float:
        return time.monotonic() - self.origin

    def note(self, kind: str, began: float, error: KafkaError | None, *_: Any) -> None:
        described = None
        if error is not None:
            described = {
                "code": error.name(),
                "text": error.str(),
                "fatal": error.fatal(),
            }
        event = {"kind": kind, "began": began, "at": self.now(), "error": described}
        self.events.append(event)

    def attempt(self, kind: str, call: Callable[[], Any]) -> Any:
        began = self.now()
        try:
            return call()
        except (KafkaException, SystemError) as error:
            # The binding wraps a fatal error when another callback follows it.
            cause: Any = error
            while not isinstance(cause, KafkaException):
                cause = cause.__cause__
            self.note(kind, began, cause.args[0])
            return None

    def run(self) -> Json:
        client = self.client
        time.sleep(max(0, client.start - self.now()))
        config = {
            **client.settings(),
            "log_level": 0,
            "error_cb": lambda error: self.note("error_callback", self.now(), error),
        }
        producer = self.attempt("constructor", lambda: Producer(config))
        if producer is not None and client.kind == "metadata":
            self.attempt("metadata", lambda: producer.list_topics(client.topic, 20))
        elif producer is not None:
            self.produce(producer)
        return {"events": list(self.events), "extra": {}}

    def produce(self, producer: Producer) -> None:
        client = self.client
        if "transactional.id" in client.config:
            self.attempt("init_transactions", lambda: producer.init_transactions(6))
            self.attempt("begin_transaction", producer.begin_transaction)
        due = self.now()
        while due < client.stop:
            began = self.now()
            report = partial(self.note, "callback", began)
            record = (client.topic, bytes(client.size))
            self.attempt("send", partial(producer.produce, *record, on_delivery=report))
            self.note("call", began, None)
            due = max(due + 1 / client.rate, self.now())
            while (left := due - self.now()) > 0:
                self.attempt("poll", partial(producer.poll, max(left, 0.001)))
        self.attempt("poll", lambda: producer.flush(client.drain))
