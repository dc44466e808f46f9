"""When a need counts as an outage, and as worse than before (docs/reference/change-rules.md, "States")."""

import pytest

from _mcast_site.changes.needs.assessment import NeedResult, severity
from _mcast_site.changes.needs.delivery import ConnectionOutcome
from _mcast_site.changes.needs.end_state.results import _Requirements
from support.tables import row
from tests.unit.changes.needs.three_nodes import BROKEN, DEGRADED, HEALTHY, UNKNOWN

A, B = ("n1", "n2"), ("n1", "n3")


def need(health, pairs=None, *, redundant=False) -> NeedResult:
    return NeedResult(name="link0", title="", health=health, pairs=pairs or {}, is_redundant=redundant)


@pytest.mark.parametrize(
    ("before", "after", "is_worse"),
    [
        row("a new need works", None, need(HEALTHY), False),
        row("a new need is degraded", None, need(DEGRADED), True),
        row("unchanged and healthy", need(HEALTHY), need(HEALTHY), False),
        row("redundancy is lost", need(HEALTHY), need(DEGRADED), True),
        row("an unknown state may be an outage", need(DEGRADED), need(UNKNOWN), True),
        row("a possible outage becomes certain", need(UNKNOWN), need(BROKEN), True),
        row("an outage ends", need(BROKEN), need(DEGRADED), False),
        row("an outage continues", need(BROKEN, {A: BROKEN}), need(BROKEN, {A: BROKEN}), False),
        row("a further pair fails", need(BROKEN, {A: BROKEN}), need(BROKEN, {A: BROKEN, B: BROKEN}), True),
        row("the fault moves", need(BROKEN, {A: BROKEN}), need(BROKEN, {B: DEGRADED}), True),
        row("a pair recovers", need(BROKEN, {A: BROKEN, B: BROKEN}), need(BROKEN, {A: BROKEN}), False),
        row("a broken link loses its substitute", need(BROKEN, redundant=True), need(BROKEN), True),
        row(
            "a broken link keeps its substitute",
            need(BROKEN, redundant=True),
            need(BROKEN, redundant=True),
            False,
        ),
        row("a broken link gains a substitute", need(BROKEN), need(BROKEN, redundant=True), False),
    ],
)
def test_need_is_worse(before, after, is_worse):
    assert after.is_worse_than(before) is is_worse


@pytest.mark.parametrize(
    ("result", "is_outage"),
    [
        row("broken", need(BROKEN), True),
        row("another link takes over", need(BROKEN, redundant=True), False),
        row("degraded", need(DEGRADED), False),
        row("unknown", need(UNKNOWN), False),
    ],
)
def test_outage_is_a_broken_need_without_a_substitute(result, is_outage):
    assert result.is_outage is is_outage


def test_certain_fault_outranks_a_guess_of_the_same_health():
    guessed = ConnectionOutcome(BROKEN, is_guess=True)
    assert severity(ConnectionOutcome(UNKNOWN)) < severity(guessed) < severity(ConnectionOutcome(BROKEN))


@pytest.mark.parametrize(
    ("old", "outcomes", "redundant", "expected"),
    [
        row("healthy", {}, {A: HEALTHY}, [], (HEALTHY, {}, False)),
        row("new outage", {}, {A: DEGRADED, B: BROKEN}, [], (BROKEN, {A: DEGRADED, B: BROKEN}, True)),
        row(
            "only a redundant link fails",
            {},
            {A: DEGRADED, B: BROKEN},
            [B],
            (BROKEN, {A: DEGRADED, B: BROKEN}, False),
        ),
        row("a further pair fails", {}, {A: BROKEN, B: BROKEN}, [A], (BROKEN, {A: BROKEN, B: BROKEN}, True)),
        row(
            "an old fault remains",
            {"own": need(BROKEN, {A: BROKEN})},
            {A: BROKEN},
            [],
            (BROKEN, {A: BROKEN}, True),
        ),
        row(
            "an old fault is repaired",
            {"own": need(BROKEN, {A: BROKEN})},
            {A: HEALTHY},
            [],
            (HEALTHY, {}, False),
        ),
        row(
            "a new fault describes the need",
            {"own": need(BROKEN, {A: BROKEN})},
            {A: BROKEN, B: DEGRADED},
            [],
            (DEGRADED, {A: BROKEN, B: DEGRADED}, False),
        ),
        row(
            "the fault belonged to another need",
            {"own": need(HEALTHY), "other": need(BROKEN, {A: BROKEN})},
            {A: BROKEN},
            [],
            (HEALTHY, {}, False),
        ),
        row(
            "corosync stops using a broken link",
            {"own": need(BROKEN, {A: BROKEN}, redundant=True)},
            {A: BROKEN},
            [],
            (BROKEN, {A: BROKEN}, False),
        ),
        row(
            "a new fault is not covered by old redundancy",
            {"own": need(BROKEN, {A: BROKEN}, redundant=True)},
            {A: BROKEN, B: BROKEN},
            [],
            (BROKEN, {A: BROKEN, B: BROKEN}, True),
        ),
    ],
)
def test_requirements_of_an_address_are_compared_with_old(old, outcomes, redundant, expected):
    by_pair = {pair: ConnectionOutcome(health) for pair, health in outcomes.items()}
    result = _Requirements("", outcomes=by_pair, redundant=set(redundant)).result("own", old)
    assert (result.health, result.pairs, result.is_outage) == expected
    assert result.tolerates_old_faults
