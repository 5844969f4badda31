"""Which delays of a load are the player's own."""

import unittest

from scenario import shortfall

INTERVAL = 0.01


def play(cost, is_closed, blocks=0, pause=0):
    """The shortfall after 20 s at 100 records/s. The player needs `cost` seconds for a record.

    The first record also blocks in the client, or meets a pause of the process.
    """
    thread = shortfall.Shortfall([(0, pause)])
    now = due = worst = 0
    while now < 20:
        now = max(now, due) + cost + blocks + pause
        thread.sent(due, now, blocks)
        blocks = pause = 0
        worst = max(worst, thread.seconds)
        if is_closed and now - due > 0.05:
            thread.reschedule()
            due = now
        due += INTERVAL
    return worst


class Shortfall(unittest.TestCase):
    def test_a_player_at_half_the_rate_loses_half_of_the_run(self):
        self.assertAlmostEqual(play(2 * INTERVAL, is_closed=False), 10, delta=0.05)
        # A closed load also waits one interval each time that it is rescheduled.
        self.assertGreater(play(2 * INTERVAL, is_closed=True), 10)

    def test_a_blocked_client_and_a_paused_process_do_not_count(self):
        for is_closed in (False, True):
            for delay in ({}, {"blocks": 8}, {"pause": 8}):
                with self.subTest(is_closed=is_closed, **delay):
                    # At worst, the 800 overdue records and the first take 0.1 ms each.
                    self.assertLess(play(0.0001, is_closed, **delay), 0.0802)

    def test_a_blocked_client_does_not_hide_a_slow_player(self):
        # The other 12 s hold 600 records, which an ideal thread sends at once.
        seconds = play(2 * INTERVAL, is_closed=False, blocks=8)
        self.assertAlmostEqual(seconds, 12, delta=0.05)

    def test_a_run_is_refused_above_a_second_and_a_twentieth_of_its_duration(self):
        def check(seconds, duration):
            event = {"kind": shortfall.EVENT, "producer": "shop", "seconds": seconds}
            shortfall.check([{"kind": "acknowledged"}, event], duration)

        for limit, duration in ((1, 10), (5, 100)):
            check(limit, duration)
            with self.assertRaisesRegex(shortfall.RateNotOffered, "`shop` fell"):
                check(limit + 0.1, duration)
