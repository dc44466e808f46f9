"""The decision whether a queueing discipline can still hold a datagram that was sent in the scenario."""

import pytest

from _mcast.engine.netns.linux.qdiscs import Qdisc
from _mcast.engine.netns.network.frames_in_transit import holds_backlog


@pytest.mark.parametrize(
    ("sent", "backlog", "waited_s", "is_held"),
    [
        (1000, 500, 9.0, True),
        (1499, 500, 9.0, True),
        (1500, 500, 1.9, True),
        (1500, 500, 2.0, False),
        (1200, 0, 0.1, False),
    ],
)
def test_backlog_is_gone_when_the_queue_is_empty_or_has_sent_it_after_its_delay(
    sent, backlog, waited_s, is_held
):
    before = Qdisc(sent_bytes=1000, backlog_bytes=500, longest_delay_s=2.0)
    now = Qdisc(sent_bytes=sent, backlog_bytes=backlog, longest_delay_s=2.0)
    assert holds_backlog(before, now, waited_s) is is_held


def test_deleted_queue_holds_nothing():
    assert not holds_backlog(Qdisc(sent_bytes=0, backlog_bytes=500, longest_delay_s=2.0), None, 0.0)
