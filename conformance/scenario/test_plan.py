"""Every form of a timeline's command is played or named. Needs `kdrill`, but no Java."""

import json
import struct
import tempfile
import unittest
from pathlib import Path

from scenario import plan as plans
from scenario import segments, timeline, units
from scenario.network import Network

SCENARIO = """
scenario = { format = 1, title = "Forms", duration = "5m" }
cluster = { brokers = 3 }
broker = [{ id = 1, rack = "a" }, { id = 2, rack = "a" }, { id = 3, rack = "b" }]
topic = [{ name = "orders", replication-factor = 3 }]
consumer = [{ group = "billing", topic = "orders" }]
producer = [
  { name = "app", count = 2 },
  { name = "txn", start = "5s", config = { "transactional.id" = "t" } },
]
"""


def read(*lines: str) -> plans.Plan:
    """The plan of a timeline that has these lines at 1 s."""
    steps = [f'[[timeline]]\nat = "1s"\ndo = {json.dumps(it)}\n' for it in lines]
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "forms.toml")
        path.write_text(SCENARIO + "".join(steps))
        plan = plans.read(str(path))
    plan.not_played.remove("`consumer`")
    return plan


def cut_links(*lines: str) -> set[str]:
    """The links whose proxies are cut after the timeline."""
    plan = read(*lines)
    network = Network(plan, {it.name: "PLAINTEXT" for it in plan.producers})
    for _, verb, *ends in (it.words for it in plan.commands if it.words[0] == "link"):
        network.apply(verb, ends, None)
    cut = {"/".join(sorted(key[:2])) for key, it in network.links.items() if it.is_cut}
    network.close()
    return cut


class Forms(unittest.TestCase):
    def test_a_cut_reaches_exactly_the_links_that_it_names(self) -> None:
        others = ("3", "controller", "app-1", "app-2", "txn")
        isolated = {f"{a}/{b}" for a in "12" for b in others}
        for ends, links in {
            "2 1,3": {"1/2", "2/3"},
            "1,3 controller": {"1/controller", "3/controller"},
            "app-2 rack:a": {"1/app-2", "2/app-2"},
            "rack:a *": isolated,
            "* 1,2": isolated,
        }.items():
            with self.subTest(ends):
                self.assertEqual(cut_links(f"link cut {ends}"), links)

    def test_a_cut_of_a_producer_spares_its_clone(self) -> None:
        self.assertEqual(cut_links("producer clone txn", "link cut txn 1"), {"1/txn"})

    def test_a_fault_that_a_clone_inherits_is_named(self) -> None:
        cut, clone = "link cut txn * --for 1s", "producer clone txn"
        self.assertEqual(len(read(cut, clone).not_played), 1)
        self.assertEqual(read(cut, "link heal txn *", clone).not_played, [])

    def test_the_end_of_a_refusal_leaves_a_later_cut(self) -> None:
        self.assertEqual(cut_links("link refuse 1 2 --for 1s", "link cut 1 2"), {"1/2"})

    def test_targets_and_flags_become_commands(self) -> None:
        throttled = "leader.replication.throttled.replicas"
        for line, expected in {
            "broker kill 1,3,1": "1 broker kill 1; 1 broker kill 3",
            "broker stop rack:b # don't wait": "1 broker stop 3",
            "broker pause --for=1min 02": "1 broker pause 2; 61 broker resume 2",
            "broker stop followers:orders-0": "1 broker stop followers:orders-0",
            "coordinator kill t --for 2s": "1 broker kill txn-coordinator:t; "
            "3 broker start txn-coordinator:t",
            "producer crash app-2": "1 producer crash app-2",
            "rate app-1 1k": "1 rate app-1 1k",
            f"topic config orders {throttled}=0:1,0:2": "1 kafka-configs --alter "
            f"--topic orders --add-config {throttled}=[0:1,0:2]",
        }.items():
            with self.subTest(line):
                plan = read(line)
                commands = [f"{it.at:g} {' '.join(it.words)}" for it in plan.commands]
                self.assertEqual(("; ".join(commands), plan.not_played), (expected, []))

    def test_the_other_forms_are_named(self) -> None:
        lines = [
            "link cut leader:orders-0 *",
            "link cut billing 1",
            "link delay billing/1 * 5ms",
            "link cut app-1 controller",
            "link loss app-1 1 5%",
            "broker kill coordinator:billing",
            "broker config leader:orders-0 num.io.threads=6",
            "kafka-configs.sh --alter --broker=leader:orders-0 --add-config num.io.threads=6",
            "producer pause txn --for 9s",
            "rate app-1 max",
            "rate app-1 50k",
        ]
        plan = read(*lines)
        self.assertEqual(plan.commands, [])
        self.assertEqual([it.split("`")[1] for it in plan.not_played], lines)

    def test_a_form_that_kdrill_does_not_have_yet_is_not_skipped(self) -> None:
        names = plans.names_in(read())
        for line in [
            "broker kill all",
            "broker kill 1-2",
            "broker kill 1,9",
            "broker kill 1 2",
            "broker start 1 --for 1s",
            "link cut app-* 1",
            "link cut 1 2 --one-way",
            "producer pause app",
        ]:
            with self.subTest(line), self.assertRaises(timeline.NotPlayed):
                timeline.parse(1, line, names)

    def test_a_patch_release_is_played_as_written(self) -> None:
        versions = ["3.1.0", "3.1", "2.0.1"]
        releases = [plans.release_of(it, "2.1") for it in versions]
        self.assertEqual(releases, ["3.1.0", "3.1.2", "2.1.0"])

    def test_only_a_release_that_kdrill_does_not_simulate_is_named(self) -> None:
        plan = read()
        for version, release in [("3.1.0", "3.1.0"), ("4.4", "4.4.0"), ("3.9", "3.9.1")]:
            plans.note_substitute(plan, "broker", version, release)
        self.assertEqual(plan.substitutes, ["broker 3.9.1 for version 3.9"])

    def test_bits_and_bytes_differ_by_case(self) -> None:
        rates = ["8Mb/s", "8Mbit/s", "8mbps", "1MB/s", "1MBps", "1000000 bytes/sec"]
        self.assertEqual({units.amount(it) for it in rates}, {1e6})
        self.assertEqual(units.amount("1mib/s"), 2**20)

    def test_a_kill_loses_whole_batches_across_segments(self) -> None:
        kill, start = read("broker kill --lose-tail 7 1 --for 1s").commands
        self.assertEqual((kill.lose_tail, start.lose_tail), (7, 0))
        three_records = struct.pack(">qi11xi34x", 0, 49, 2)
        with tempfile.TemporaryDirectory() as folder:
            files = [Path(folder, f"{base:020}.log") for base in (0, 6)]
            for file in files:
                file.write_bytes(three_records * 2)
            segments.lose_tail(Path(folder), kill.lose_tail)
            self.assertEqual([it.read_bytes() for it in files], [three_records, b""])
