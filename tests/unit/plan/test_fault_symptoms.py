"""The expectations of a fault that state a symptom, which its fix must remove."""

from pathlib import Path

import pytest

from _mcast.plan.build import build
from _mcast.plan.symptoms import find_symptoms
from _mcast.scenario.loader import load

FAULT = """
scenario: A cluster with one link
duration: 30s
network: {switches: {sw1: {profile: unmanaged}}, nodes: {n: {count: 3, on: sw1}}}
traffic: {pve: {corosync: all, transport: knet}}
expect: [{cluster: pve, at: 20s, ring: whole, links: %s}]
"""


@pytest.mark.parametrize(("links", "symptoms"), [("down", ["pve"]), ("up", [])])
def test_lost_corosync_link_is_a_symptom_although_the_ring_is_whole(links, symptoms):
    (fault,) = load(Path("fault.scenario.yaml"), text=FAULT % links).variants
    assert [part.name for part in find_symptoms(build(fault))] == symptoms
