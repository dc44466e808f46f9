"""Matching of device names in port descriptions."""

import pytest

from _mcast_site.model.descriptions import Certainty, DeviceNames, is_upstream

KNOWN = (
    "db",
    "db-b",
    "node.dc1.example.com",
    "node.dc2.example.com",
    "oob-sw1",
    "pve1.oob.example.com",
    "core-a",
)


@pytest.mark.parametrize(
    ("description", "name", "certainty"),
    [
        ("db-b eno1", "db", None),
        ("db-b eno1", "db-b", Certainty.LIKELY),
        ("node.dc1", "node.dc1.example.com", Certainty.LIKELY),
        ("node.dc2.example.com", "node.dc1.example.com", None),
        ("uplink to oob-sw1", "oob-sw1", Certainty.LIKELY),
        ("pve1.oob.example.com", "pve1.oob.example.com", Certainty.LIKELY),
        ("pve1 OOB", "pve1.oob.example.com", Certainty.CONTROLLER),
        ("core_a Gi1/0/24", "core-a", Certainty.LIKELY),
        ("core-a-to-db", "db", Certainty.LIKELY),
        ("web1.db.example.com", "db", Certainty.DOUBTFUL),
        ("db-2", "db", Certainty.DOUBTFUL),
        ("db rack-4", "db", Certainty.LIKELY),
        ("db ceph cluster", "db", Certainty.OTHER_PURPOSE),
        ("db mgmt+corosync", "db", Certainty.CLUSTER),
        ("10.0.0.10", "10.0.0.1", None),
        ("db", "", None),
    ],
)
def test_certainty_of_a_description(description, name, certainty):
    assert DeviceNames(KNOWN).certainty(description, name) is certainty


@pytest.mark.parametrize(
    ("description", "expected"),
    [("to r1 (spine uplink)", True), ("to sw2 (spine downlink)", False), ("core downstream", False)],
)
def test_downlink_is_not_upstream_whatever_its_tier(description, expected):
    assert is_upstream(description) == expected
