"""The MTUs on a path decide a connection's health, but the default MTU of a stand-in never breaks it."""

from ipaddress import IPv4Address

import pytest

from _mcast_site.changes.needs.delivery import Connection, Health
from _mcast_site.changes.needs.packet_sizes import MtuLimit, size_outcome

HEALTHY, DEGRADED, UNKNOWN, BROKEN = Health
STAND_IN = MtuLimit(1500, "eth0 of n3", stand_in="n3")
HIDDEN = MtuLimit(1500, "Gi1", is_hidden=True)
EQUAL, JUMBO = {"needs_equal_mtus": True}, {"size": 9000}


def outcome(path, options):
    limits = [MtuLimit(each, f"place {n}") if isinstance(each, int) else each for n, each in enumerate(path)]
    connection = Connection(sender="n1", receiver="n2", destination=IPv4Address("10.0.0.2"), **options)
    return size_outcome(connection, limits)


@pytest.mark.parametrize(
    ("path", "options", "health"),
    [
        pytest.param((9000, 9000, 9000), EQUAL | JUMBO, HEALTHY, id="exact fit"),
        pytest.param((9000, 8999, 9000), {}, BROKEN, id="narrow port"),
        pytest.param((9000, 1500, 1500), {}, HEALTHY, id="TCP uses the receiver's size"),
        pytest.param((9000, 9000, 1500), EQUAL, DEGRADED, id="smaller receiver"),
        pytest.param((1500, 9000, 9000), EQUAL, HEALTHY, id="smaller sender"),
        pytest.param((9000, 9000, 1500), JUMBO, BROKEN, id="fixed size above the receiver"),
        pytest.param((1500, 1500, 1500), JUMBO, HEALTHY, id="sender fragments"),
        pytest.param((1500, 9000, 9000), JUMBO | {"may_fragment": False}, BROKEN, id="no fragments"),
        pytest.param((9000, HIDDEN, 9000), {}, UNKNOWN, id="hidden MTU"),
        pytest.param((1500, HIDDEN, 1500), {}, HEALTHY, id="hidden MTU suffices"),
        pytest.param((9000, HIDDEN, 4000, 9000), {}, BROKEN, id="narrow port beside a hidden MTU"),
        pytest.param((1500, 1500, STAND_IN), EQUAL, HEALTHY, id="stand-in matches"),
        pytest.param((9000, 9000, STAND_IN), {}, HEALTHY, id="stand-in need not match"),
        pytest.param((9000, 9000, STAND_IN), EQUAL, UNKNOWN, id="stand-in is smaller"),
        pytest.param((STAND_IN, 9000, 1400), EQUAL, UNKNOWN, id="stand-in is larger"),
        pytest.param((9000, 9000, STAND_IN), JUMBO, UNKNOWN, id="fixed size above a stand-in"),
        pytest.param((STAND_IN, 9000, 1400), {"size": 1500}, UNKNOWN, id="stand-in may fragment"),
        pytest.param((9000, 1500, STAND_IN), JUMBO, BROKEN, id="narrow port before a stand-in"),
        pytest.param((STAND_IN, 1400, 1500), {}, BROKEN, id="narrow port behind a stand-in"),
    ],
)
def test_health_of_a_path_with_mtu_limits(path, options, health):
    assert outcome(path, options).health is health


def test_fault_names_the_known_place_instead_of_the_stand_in():
    result = outcome((9000, 4000, STAND_IN), JUMBO)
    assert result.reason.startswith("place 1 has an MTU of 4000")
