"""A Linux bridge with a link-local address sends MLD queries, even if only programs use IPv6."""

import pytest

from _mcast.net.protocols.dialect import Dialect
from tests.unit.review.small_runs import planned

PROGRAMS = {"programs": {"daemon": {"on": "n1", "run": ["sleep", "60"]}}}


@pytest.mark.parametrize(
    ("profile", "setting", "keys", "sends_queries"),
    [
        ("linux-bridge", {}, PROGRAMS, True),
        ("linux-bridge", {"ipv6": True}, {}, True),
        ("linux-bridge", {"ipv6": False}, PROGRAMS, False),
        ("linux-bridge", {}, {}, False),
        ("class-c", {}, PROGRAMS, False),
    ],
)
def test_querier_of_a_linux_bridge_also_sends_mld_queries(profile, setting, keys, sends_queries):
    switches = {"sw": {"profile": profile, "querier": True}}
    network = {"switches": switches, "nodes": {"n": {"count": 2, "on": "sw"}}, **setting}
    traffic = {"feed": {"group": "239.1.1.1", "senders": "n1", "receivers": "n2"}}
    _, plan = planned(network=network, traffic=traffic, expect=[{"deliver": "feed", "result": "all"}], **keys)

    mld = plan.switch("sw").behaviour.get(Dialect.MLD)
    assert (mld is not None and mld.effective_querier() is not None) is sends_queries
    assert not any(host.address6 for host in plan.hosts)


@pytest.mark.parametrize(("profile", "snoops"), [("dell-os10", True), ("cisco-catalyst", False)])
def test_switch_snoops_mld_by_default_if_the_hosts_have_link_local_addresses(profile, snoops):
    network = {
        "switches": {"sw": {"profile": profile}},
        "nodes": {"n": {"count": 2, "on": "sw"}},
        "ipv6": True,
    }
    traffic = {"feed": {"group": "239.1.1.1", "senders": "n1", "receivers": "n2"}}
    _, plan = planned(network=network, traffic=traffic, expect=[{"deliver": "feed", "result": "all"}])

    mld = plan.switch("sw").behaviour.get(Dialect.MLD)
    assert (mld is not None and mld.snooping) is snoops
