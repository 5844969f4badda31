"""Plays a scenario's producer with a real client against `kdrill serve`."""

import json
import subprocess
from contextlib import ExitStack
from pathlib import Path

from confluent_kafka import Producer as Client  # type: ignore[import-not-found]

from scenario import kdrill, measures
from scenario.kdrill import Table, Unplayable
from scenario.plan import Plan, Producer
from scenario.player import WARM_UP_TOPIC, Applications
from scenario.timeline import Command

# The command of a served run. It prints the address, and ends with its input.
HOLD = ["sh", "-c", 'echo "$KAFKA_BOOTSTRAP_SERVERS"; exec cat']
TOPIC = f'[[topic]]\nname = "{WARM_UP_TOPIC}"\npartitions = 1\nreplication-factor = 1\n'
HEALTHY = """\
scenario = { format = 1, title = "Warm-up", duration = "1h" }
cluster = { brokers = 3 }
"""


class Server:
    def __init__(self, stack: ExitStack, file: Path, text: str, *flags: str) -> None:
        """Serves a scenario with the warm-up topic added."""
        file.write_text(text + TOPIC)
        self.path = report = file.with_suffix(".json")
        command = [kdrill.binary(), "serve", str(file), *flags]
        with report.with_suffix(".log").open("w") as log:
            self.process = subprocess.Popen(
                [*command, "--format=json", f"-o{report}", "--", *HOLD],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        stack.enter_context(self.process)
        stack.callback(self.process.kill)
        assert self.process.stdout
        self.bootstrap = self.process.stdout.readline().strip()
        if not self.bootstrap:
            raise Unplayable(report.with_suffix(".log").read_text())

    def report(self) -> Table:
        """Ends the run."""
        self.process.communicate()
        return dict(json.loads(self.path.read_text()))


class Served(Applications):
    """kdrill applies the faults of the cluster, and this class those of the application."""

    def __init__(
        self, plan: Plan, scenario: str, stack: ExitStack, folder: Path
    ) -> None:
        super().__init__(plan, stack, folder)
        # Warm-up records would start the timeline, so they have a cluster of their own.
        self.warm_up = Server(stack, folder / "warm-up.toml", HEALTHY).bootstrap
        producer, path = plan.producers[0], Path(scenario)
        text = f"extends = '{path.resolve() if path.is_file() else scenario}'\n"
        if plan.has_authorizer:
            own = {"principal": producer.user, "topic": WARM_UP_TOPIC}
            # These replace the ACLs of the parent.
            for acl in [*plan.tables("acl"), own | {"operations": ["Write"]}]:
                text += "[[acl]]\n"
                text += "".join(f"{k} = {json.dumps(v)}\n" for k, v in acl.items())
        name = producer.table["name"]
        self.server = Server(stack, folder / "served.toml", text, "--as", name)
        settings = {"acks": 1, "enable.metrics.push": False, "log_level": 0}
        self.starter = Client({"bootstrap.servers": self.server.bootstrap, **settings})
        self.starter.list_topics(WARM_UP_TOPIC)

    def connection(self, producer: Producer) -> tuple[Table, str]:
        return {"bootstrap.servers": self.server.bootstrap}, self.warm_up

    def begin(self) -> None:
        """Starts the timeline when the application starts, as in a recording."""
        self.starter.produce(WARM_UP_TOPIC, b"start")
        self.starter.flush()
        del self.starter
        super().begin()

    def apply(self, command: Command) -> None:
        if command.words[0] == "producer":
            super().apply(command)


def play(plan: Plan, scenario: str, folder: Path) -> measures.Values:
    """The application's own results, and the state of the logs as kdrill reports it."""
    if len({it.table["name"] for it in plan.producers}) > 1:
        raise Unplayable("--served needs a scenario with one producer")
    if any(it.words[0] == "credentials" for it in plan.commands):
        raise Unplayable("--served cannot play `credentials`, because there is no SASL")
    with ExitStack() as stack:
        served = Served(plan, scenario, stack, folder)
        run = served.play()
        report = served.server.report()
    values = measures.recorded(plan, run, reads_logs=False)
    if plan.keeps_logs:
        real = report["real_clients"]
        values["duplicates"] = real["records_duplicated"]
        values["acknowledged but lost"] = real["records_lost_acknowledged"]
        ends = measures.log_ends(report)
        del ends[f"log end of {WARM_UP_TOPIC}"]
        values |= ends
    return values
