"""Which time each record counts with."""

import unittest

from scenario import latency


def by_record(*events: tuple[float, str]) -> list[float]:
    """Of one record that is sent at 1 s, in a run of 10 s."""
    rows = [(1, "send-called"), *events]
    return latency.by_record(
        [{"at_seconds": at, "kind": kind, "record": 7} for at, kind in rows], 10
    )


class Latency(unittest.TestCase):
    def test_a_record_counts_until_its_result_or_its_loss(self) -> None:
        for kind in (
            "acknowledged",
            "batch-failed",
            "record-refused",
            "record-abandoned",
            "application-exited",
        ):
            with self.subTest(kind):
                self.assertEqual(by_record((4, kind), (6, "application-exited")), [3])

    def test_a_waiting_record_counts_at_its_age_at_the_end(self) -> None:
        self.assertEqual(by_record(), [9])
        self.assertEqual(by_record((11, "acknowledged")), [9])

    def test_a_refused_record_that_is_kept_counts_once_from_its_first_call(
        self,
    ) -> None:
        kept = [(2, "record-refused"), (2, "record-kept")]
        self.assertEqual(by_record(*kept), [9])
        self.assertEqual(by_record(*kept, (3, "send-called"), (5, "acknowledged")), [4])

    def test_p99_is_the_nearest_rank(self) -> None:
        for count, expected in {0: None, 1: 1, 100: 99, 101: 100}.items():
            seconds = [it / 1000 for it in range(count, 0, -1)]
            self.assertEqual(latency.p99_ms(seconds), expected)
