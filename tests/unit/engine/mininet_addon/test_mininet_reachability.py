"""What the test of multicast says in plain Mininet."""

from _mcast.engine.mininet_addon.reachability import table

NAMES = {"10.0.0.1": "n1", "10.0.0.2": "n2", "10.0.0.3": "n3"}


def test_table_shows_received_senders_and_last_reception_time():
    heard = {
        "10.0.0.1": {"10.0.0.2": 2.64, "10.0.0.3": 2.6},
        "10.0.0.2": {"10.0.0.1": 3.18, "10.0.0.3": 1.3},
        "10.0.0.3": {"10.0.0.1": 3.19},
    }
    assert table(heard, NAMES, speed=100) == [
        "n1: n2 n3 received until about 260 s",
        "n2: n1 received until the end, n3 received until about 130 s",
        "n3: n1 received until the end, n2 never received",
    ]
