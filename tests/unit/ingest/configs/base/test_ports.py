"""Lists of ports as each maker writes them."""

import pytest

from _mcast_site.ingest.configs.base.ports import expand_port_range, format_port_list, parse_port_list


@pytest.mark.parametrize(
    ("text", "ports"),
    [
        ("13-14,19", ["13", "14", "19"]),
        ("0/8,13-14,20", ["0/8", "0/13", "0/14", "0/20"]),
        ("0/1-0/3", ["0/1", "0/2", "0/3"]),
        ("A2-A4,7", ["A2", "A3", "A4", "7"]),
        ("Trk1-Trk2, 48", ["Trk1", "Trk2", "48"]),
        ("1/1/1-1/1/2", ["1/1/1", "1/1/2"]),
    ],
)
def test_port_lists_are_parsed(text: str, ports: list[str]) -> None:
    assert parse_port_list(text) == ports


@pytest.mark.parametrize("text", ["", "a", "4-1", "1/1/48-1/2/4", "1-99999", "1,,2", "Trk"])
def test_invalid_port_list_returns_none(text: str) -> None:
    assert parse_port_list(text) is None


def test_port_range_across_slots_returns_none() -> None:
    assert expand_port_range("1/1/1", "1/2/4") is None


def test_port_list_is_formatted_with_ranges() -> None:
    assert format_port_list(["1/1/1", "1/1/2", "1/1/3", "lag 3", "1/2/1"]) == "1/1/1-3, lag 3, 1/2/1"
    assert format_port_list([]) == ""
