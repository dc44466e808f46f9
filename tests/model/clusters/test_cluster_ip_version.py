"""A cluster uses the IP version of its configuration."""

import json

import pytest

from _mcast.analysis.verdicts.judge import judge
from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import AssumptionCode
from support.scenarios.predicted import plan_of, records_of

IPV6 = "ring0_addr: 2001:db8::{}"


def plan_with(folder, addresses, totem="", keys=""):
    nodes = "".join(f"node {{;nodeid: {number};{addresses.format(number, number)};}};" for number in (1, 2))
    config = f"totem {{;version: 2;cluster_name: six;token: 1000;{totem};}};nodelist {{;{nodes}}};"
    config = json.dumps(config.replace(";", "\n"))
    text = f"""
        scenario: The bridge forwards no IPv6
        source: corosync issue 554
        network:
          subnet6: 2001:db8::/64
          bridges: {{br: {{snooping: off, forward_firewall: {{ip6tables: [-P FORWARD DROP]}}}}}}
          nodes: {{n: {{count: 2, on: br}}}}
        traffic:
          ring: {{corosync: all, config: {config}, {keys}}}
        expect: [{{cluster: ring, at: 6s, ring: whole}}]
    """
    return plan_of(folder, text)


@pytest.mark.parametrize(
    ("addresses", "totem", "version"),
    [
        (IPV6, "transport: udp", 6),
        (IPV6, "transport: udpu", 6),
        (IPV6, "transport: knet", 6),
        (IPV6, "transport: udpu;interface {;mcastaddr: 239.1.1.1;}", 6),
        ("ring0_addr: n{}", "transport: knet;ip_version: ipv6", 6),
        ("ring0_addr: n{}", "transport: knet;ip_version: ipv4-6", 4),
        ("ring0_addr: 10.77.0.{}", "transport: knet;ip_version: ipv6-4", 4),
    ],
)
def test_ipv6_filter_splits_only_a_cluster_over_ipv6(tmp_path, addresses, totem, version):
    plan = plan_with(tmp_path, addresses, totem)
    (verdict,) = judge(plan, records_of(plan))
    assert verdict.status is (Status.FAILED if version == 6 else Status.PASSED)
    assert ("-P FORWARD DROP" in verdict.cause) is (version == 6)


def test_version_key_overrides_the_node_list_with_an_assumption(tmp_path):
    plan = plan_with(tmp_path, IPV6, "transport: udpu", "version: 4")
    assert plan.tools[0].version == 4
    assert AssumptionCode.CLUSTER_SETTING in {item.code for item in plan.assumptions}


@pytest.mark.parametrize(("keys", "is_assumed"), [("", True), ("version: 4", False)])
def test_node_names_in_a_network_with_ipv6_need_an_assumption(tmp_path, keys, is_assumed):
    plan = plan_with(tmp_path, "ring0_addr: n{}", "transport: knet", keys)
    assert (AssumptionCode.CLUSTER_SETTING in {item.code for item in plan.assumptions}) is is_assumed
