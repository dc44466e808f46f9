"""The comparison of ``benchmarks/agreement/datagram_agreement.py``."""

import json

import pytest

from benchmarks.agreement.datagram_agreement_cases.comparison import (
    DELIVERIES_FILE,
    Result,
    compare,
    find_differences,
)
from benchmarks.agreement.format_agreement_cases.comparison import MODEL_FILE
from support.tables import row

SCENARIO = """
scenario: One receiver
duration: 60s
network:
  switches: {sw1: {profile: unmanaged}}
  nodes: {n1: %s, n2: {on: sw1}, idle: {on: sw1}}
traffic: {feed: {group: 239.1.1.1, senders: n1, receivers: n2}}
timeline: [%s]
"""
PLAIN, BALANCED = "{on: sw1}", "{bond: {mode: balance-alb, on: [sw1, sw1]}}"
UNROUTED = "{nics: {eth0: {on: sw1}, eth1: {on: sw1}}, rp_filter: 2}"


@pytest.mark.parametrize(
    ("model", "reference", "expected"),
    [
        row("within the tolerance", "1" * 20, "0" * 8 + "1" * 12, []),
        row("above the tolerance", "1" * 20, "0" * 9 + "1" * 11, [(0, 9, "1")]),
        row("every second datagram twice", "1" * 20, "21" * 10, [(0, 19, "1")]),
        row("two short differences", "1" * 20, "0" * 6 + "1" * 8 + "0" * 6, []),
        row("opposite differences", "1" * 10 + "0" * 10, "0" * 10 + "1" * 10, [(0, 10, "1"), (10, 20, "0")]),
    ],
)
def test_only_long_differences_count(model, reference, expected):
    found = find_differences({"a b": model}, {"a b": reference})
    assert [(item.from_s, item.until_s, item.copies) for item in found] == expected


@pytest.mark.parametrize(
    ("sender", "timeline", "delivered", "results"),
    [
        row("agreement", PLAIN, "", "1x60", []),
        row("no assumption", PLAIN, "", "1x20 0x40", [Result.FALSE_PASS]),
        row("related assumption", BALANCED, "", "1x20 2x40", [Result.EXCUSED]),
        row(
            "unrelated assumption",
            UNROUTED,
            "{at: 5s, remove_address: n1.eth1}",
            "1x20 0x40",
            [Result.UNRELATED],
        ),
    ],
)
def test_assumption_excuses_only_a_difference_that_it_can_cause(
    sender, timeline, delivered, results, tmp_path
):
    (tmp_path / MODEL_FILE).write_text(SCENARIO % (sender, timeline))
    deliveries = {"n1 n2": delivered, "n1 idle": "1x60"}
    (tmp_path / DELIVERIES_FILE).write_text(json.dumps({"error": "", "deliveries": deliveries}))
    assert [item.result for item in compare(tmp_path)] == results
