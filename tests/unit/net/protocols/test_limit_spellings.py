"""A rate limit in a rule file equals the form in which iptables lists it."""

import pytest

from _mcast_site.model.firewall import parse_rule_lines


def matches(limit):
    *_, line = parse_rule_lines("iptables", ["*filter", f"-A INPUT -m limit --limit {limit} -j ACCEPT"])
    return line.parsed[0].matches


@pytest.mark.parametrize(
    ("written", "is_equal"),
    [
        ("7", True),
        ("7/s", True),
        ("7/second --limit-burst 5", True),
        ("7/m", False),
        ("7 --limit-burst 6", False),
    ],
)
def test_only_the_spelling_of_a_limit_is_ignored(written, is_equal):
    assert (matches(written) == matches("7/sec")) is is_equal
