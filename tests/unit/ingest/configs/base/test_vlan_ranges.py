"""Parsing of VLAN lists and ranges."""

import pytest

from _mcast_site.model.vlan_ranges import vlans


@pytest.mark.parametrize(
    ("text", "expected"),
    [("1", (1,)), ("4094", (4094,)), ("4093-4094", (4093, 4094)), ("1 4093 to 4094", (1, 4093, 4094))],
)
def test_the_lowest_and_highest_vlan_ids_are_accepted(text: str, expected: tuple[int, ...]) -> None:
    assert vlans(text) == expected


@pytest.mark.parametrize("text", ["0", "4095", "0-1", "4094-4095"])
def test_reserved_vlan_ids_are_rejected(text: str) -> None:
    assert vlans(text) is None
