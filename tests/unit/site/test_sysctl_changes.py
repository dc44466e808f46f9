"""A changed sysctl has a risk only if it can remove a path that the host has today."""

import pytest
from multicast_harness._internal.site.host_settings.sysctl_changes import compare_sysctls

INTERFACES = ("vmbr0", "bond0.20")


@pytest.mark.parametrize(
    ("path", "safe", "risky"),
    [
        ("net/ipv4/ip_forward", "1", "0"),
        ("net/ipv4/conf/bond0.20/proxy_arp", "1", "0"),
        ("net/ipv6/conf/vmbr0/accept_ra", "2", "0"),
        ("net/ipv6/conf/all/disable_ipv6", "0", "1"),
        ("net/bridge/bridge-nf-call-iptables", "0", "1"),
        ("net/ipv4/igmp_max_memberships", "100", "20"),
        ("net/ipv4/conf/all/rp_filter", "2", "1"),
    ],
)
def test_risk_depends_on_the_direction_of_the_change(path, safe, risky):
    (change,) = compare_sysctls({path: safe}, {path: risky}, INTERFACES)
    (reversal,) = compare_sysctls({path: risky}, {path: safe}, INTERFACES)

    assert change.risk
    assert not reversal.risk


def test_bridge_port_may_stop_forwarding():
    path = "net/ipv4/conf/eth0.30/forwarding"

    (change,) = compare_sysctls({path: "1"}, {path: "0"}, INTERFACES)

    assert (str(change), change.risk) == ("net.ipv4.conf.eth0/30.forwarding=0", "")


@pytest.mark.parametrize(
    ("mode_of_all", "interfaces"), [("2", INTERFACES), ("1", INTERFACES), ("0", ["vmbr0"])]
)
def test_strict_reverse_path_filter_without_an_effect_has_no_risk(mode_of_all, interfaces):
    path = "net/ipv4/conf/vmbr0/rp_filter"
    old = {"net/ipv4/conf/all/rp_filter": mode_of_all, path: "0"}

    (change,) = compare_sysctls(old, old | {path: "1"}, interfaces)

    assert not change.risk


@pytest.mark.parametrize(
    "path", ["net/netfilter/nf_conntrack_count", "net/ipv6/conf/vmbr0/mtu", "net/core/rmem_max"]
)
def test_values_that_the_files_of_a_node_do_not_set_are_ignored(path):
    assert compare_sysctls({path: "1500"}, {path: "9000"}, INTERFACES) == []
