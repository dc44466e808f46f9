"""Querier election (RFC 2236 sections 3 and 7, RFC 9776 section 6.6.2)."""

from ipaddress import IPv4Address

import pytest
from hypothesis import given
from hypothesis import strategies as st

from _mcast.net.protocols.causes import CauseKind, TableChangeCause
from _mcast.net.protocols.election import MAX_OTHER_QUERIERS, ElectedQuerier, Election

OWN = IPv4Address("10.0.0.5")
LOWER, LOWEST, HIGHER = IPv4Address("10.0.0.2"), IPv4Address("10.0.0.1"), IPv4Address("10.0.0.9")
ZERO = IPv4Address(0)
STARTED = TableChangeCause(kind=CauseKind.QUERIER_STARTED)
STOPPED = TableChangeCause(kind=CauseKind.QUERIER_STOPPED)


def election(*, zero_wins: bool = False, own: IPv4Address | None = OWN) -> Election:
    made = Election(interval_s=255.0, zero_address_wins=zero_wins)
    if own is not None:
        made.enter(own, STARTED)
    return made


def test_router_starts_as_querier():
    """RFC 2236 section 3: all routers start up as a querier."""
    made = election()
    assert made.won and made.elected == ElectedQuerier(address=OWN, port="")


@pytest.mark.parametrize(
    ("own", "heard", "zero_wins", "won"),
    [
        (OWN, LOWER, False, False),
        (OWN, HIGHER, False, True),
        (OWN, OWN, False, True),  # only a lower address wins
        (OWN, ZERO, False, True),  # RFC 4541 section 2.1.1: 0.0.0.0 takes no part
        (OWN, ZERO, True, False),  # measured on Linux 6.18
        (ZERO, HIGHER, False, False),  # who asks without an address yields to everybody
        (ZERO, HIGHER, True, False),
        (ZERO, ZERO, False, True),
        (ZERO, ZERO, True, False),  # where 0.0.0.0 may win, the first that asks wins
    ],
)
def test_lowest_eligible_address_wins(own, heard, zero_wins, won):
    made = election(zero_wins=zero_wins, own=own)
    made.receive_query(heard, "p1", 0.0)
    assert made.won is won


def test_addresses_are_compared_as_numbers_not_as_text():
    made = election(own=IPv4Address("10.0.0.10"))
    made.receive_query(IPv4Address("10.0.0.9"), "p1", 0.0)
    assert not made.won


def test_other_querier_expires_after_other_querier_interval():
    """RFC 9776 section 8.5: 255 s."""
    made = election()
    made.receive_query(LOWER, "p1", 0.0)
    made.receive_query(LOWER, "p1", 100.0)
    assert made.next_deadline() == 355.0
    assert made.expire(354.9) == []
    gone, own = made.expire(355.0)
    assert (gone.address, gone.present, own.address, own.present) == (LOWER, False, OWN, True)
    assert made.won and made.next_deadline() is None


def test_query_without_state_change_has_no_effects():
    made = election()
    assert len(made.receive_query(LOWER, "p1", 0.0)) == 2
    assert made.receive_query(LOWER, "p1", 1.0) == []
    assert made.receive_query(HIGHER, "p2", 2.0) == []


def test_next_lowest_querier_is_elected_when_lowest_expires():
    """RFC 2236 section 7: any query from a lower address keeps a non-querier silent."""
    made = election()
    made.receive_query(LOWEST, "p1", 0.0)
    made.receive_query(LOWER, "p2", 200.0)
    assert made.elected == ElectedQuerier(address=LOWEST, port="p1")
    made.expire(255.0)
    assert made.elected == ElectedQuerier(address=LOWER, port="p2") and not made.won


def test_non_candidate_tracks_lowest_address():
    made = election(own=None)
    made.receive_query(HIGHER, "p1", 0.0)
    made.receive_query(LOWER, "p2", 1.0)
    made.receive_query(HIGHER, "p1", 2.0)
    assert made.elected == ElectedQuerier(address=LOWER, port="p2")


def test_withdrawal_elects_best_remaining_querier():
    made = election()
    made.receive_query(HIGHER, "p1", 0.0)
    gone, come = made.withdraw(STOPPED)
    assert (gone.address, come.address, come.port) == (OWN, HIGHER, "p1")


def test_zero_interval_never_expires():
    made = Election(interval_s=0.0, zero_address_wins=False)
    made.receive_query(LOWER, "p1", 0.0)
    assert made.next_deadline() is None


@given(st.lists(st.integers(1, 0xFFFFFFFF), max_size=300))
def test_querier_table_is_bounded_and_retains_lowest_address(numbers):
    """RFC 9776 section 9: queries can be forged."""
    made = election(own=None)
    for number in numbers:
        made.receive_query(IPv4Address(number), "p1", 0.0)
    assert len(made._other_queriers) <= MAX_OTHER_QUERIERS
    believed = None if made.elected is None else int(made.elected.address)
    assert believed == min(numbers, default=None)


@given(st.lists(st.tuples(st.integers(0, 9), st.integers(0, 200)), max_size=40), st.booleans())
def test_replaying_changes_reproduces_elected_querier(heard, zero_wins):
    """Whoever replays the changes always knows the querier."""
    made = Election(interval_s=255.0, zero_address_wins=zero_wins)
    now, known = 0.0, []
    effects = made.enter(IPv4Address(5), STARTED)
    for address, wait in heard:
        now += wait
        effects += made.expire(now) + made.receive_query(IPv4Address(address), "p1", now)
    for change in effects:
        if change.present:
            known.append((change.address, change.port))
        else:
            known.remove((change.address, change.port))
    assert made.elected is not None
    assert known == [(made.elected.address, made.elected.port)]


@pytest.mark.parametrize("first_come", [False, True])
@pytest.mark.parametrize("own", [None, OWN])
def test_querier_that_moves_is_recorded_on_its_new_port(own, first_come):
    made = election(own=own)
    made.first_come = first_come
    made.receive_query(LOWER, "p1", 0.0)
    changes = made.receive_query(LOWER, "p2", 10.0)
    assert [(change.port, change.present) for change in changes] == [("p1", False), ("p2", True)]
    assert made.receive_query(LOWER, "p2", 20.0) == []
    assert made.next_deadline() == 275.0


def test_losing_querier_that_has_moved_takes_over_on_its_new_port():
    made = election(own=None)
    made.receive_query(LOWEST, "p1", 0.0)
    made.receive_query(LOWER, "p2", 1.0)
    made.receive_query(LOWER, "p1", 100.0)
    made.expire(300.0)
    assert made.elected == ElectedQuerier(address=LOWER, port="p1")
