"""The last lines of a probe's output, and the counting behind them."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast_site.diagnosis.conclusion import conclusion
from _mcast_site.diagnosis.tally import MAX_RUNS, SequenceTracker
from _mcast_site.facts.probes import NothingHeard, PeerSilent
from tests.unit.diagnosis.figures import pair

ALL, NONE = range(1, 601), range(0)


def test_conclusion_for_missing_querier():
    (line,) = conclusion(pair("", "node3", range(1, 263)))
    assert line == (
        "node3: unicast 0% lost, multicast 100% lost after 262 s. "
        "Probable cause: snooping without a querier. To confirm it, run `mcast listen eth0 --for 130s`"
    )


def test_peers_with_the_same_losses_share_a_line():
    (line,) = conclusion((*pair("", "n2", range(1, 263)), *pair("", "n3", range(1, 263))))
    assert line.startswith("n2 and n3: unicast 0% lost, multicast 100% lost after 262 s. ")


def test_peers_with_different_losses_have_a_line_each():
    lines = conclusion(
        (*pair("", "n2", ALL), *pair("", "n3", NONE), *pair("", "n4", 500, unicast=490)),
        (PeerSilent(peer="n5"),),
    )
    assert lines[0].startswith("n3: unicast 0% lost, multicast 100% lost from the start. Possible cause: ")
    assert lines[1].startswith(
        "n4: unicast 18% lost, multicast 16% lost. Probable cause: unicast packets are lost"
    )
    assert lines[2].startswith("n5 did not respond. Probable cause: a node does not respond")
    assert lines[3] == "n2: unicast 0% lost, multicast 0% lost in 600 s"


def test_short_test_without_loss_is_inconclusive():
    (line,) = conclusion(pair("", "n2", range(1, 11), of=10))
    assert line == (
        "n2: unicast 0% lost, multicast 0% lost in 10 s. This result is inconclusive: the test lasted only "
        "10 s, and memberships take 260 s to expire. Run `omping -c 600 -i 1 -q NODE...`"
    )


def test_long_test_without_loss_has_no_caveat():
    assert conclusion(pair("", "n2", ALL)) == ("n2: unicast 0% lost, multicast 0% lost in 600 s",)


def test_conclusion_for_late_multicast_start():
    (line,) = conclusion(pair("", "n2", range(62, 601)))
    assert line.startswith(
        "n2: unicast 0% lost, multicast 100% lost in the first 61 s. "
        "Probable cause: multicast arrives only after the first query"
    )


def test_no_measurements_give_no_conclusion():
    assert conclusion(()) == ()


def test_conclusion_when_no_datagrams_are_received():
    (line,) = conclusion((), (NothingHeard(group="239.192.3.20", lasted_s=10.0),))
    assert line.startswith(
        "no datagrams were received for 239.192.3.20. "
        "Possible cause: the network does not forward any multicast"
    )


def test_insufficient_data_gives_no_cause():
    (line,) = conclusion(pair("", "n2", 480))
    assert "There is not enough data to determine the cause" in line


def test_sequence_tracker_records_gap():
    tally = SequenceTracker()
    for sequence in (2, 3, 4, 8, 9):
        tally.record_reply(sequence, size=69)
    tally.record_reply(9, duplicate=True)
    assert (tally.first, tally.last, tally.received, tally.duplicates) == (2, 9, 5, 1)
    assert tally.gaps == ((5, 7),)
    assert tally.size == 69


@pytest.mark.slow
@given(st.permutations(range(1, 31)), st.sets(st.integers(1, 30)))
def test_sequence_tracker_is_independent_of_arrival_order(order, lost):
    tally = SequenceTracker()
    for sequence in order:
        if sequence not in lost:
            tally.record_reply(sequence)
    came = sorted(set(range(1, 31)) - lost)
    assert tally.received == len(came)
    assert (tally.first, tally.last) == ((came[0], came[-1]) if came else (None, None))
    missing = {number for start, end in tally.gaps for number in range(start, end + 1)}
    assert missing == {number for number in lost if came and came[0] < number < came[-1]}


def test_sequence_tracker_memory_is_bounded():
    tally = SequenceTracker()
    for sequence in range(1, 10 * MAX_RUNS, 2):
        tally.record_reply(sequence)
    assert tally.scattered
    assert len(tally.gaps) < MAX_RUNS
    assert tally.last == 10 * MAX_RUNS - 1
