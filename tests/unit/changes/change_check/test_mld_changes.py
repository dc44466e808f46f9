"""``check-change`` simulates IPv6 multicast if MLD settings change, or if the cluster uses IPv6."""

import pytest

IPV6_CLUSTER = """\
totem {
  version: 2
  cluster_name: c
  transport: udp
  ip_version: ipv6
  interface {
    ringnumber: 0
    mcastaddr: ff15::40
  }
}
nodelist {
  node {
    name: rack-host
    ring0_addr: fd00:40::1
  }
  node {
    name: annex-host
    ring0_addr: fd00:40::2
  }
}
"""


def fastiron(name, role, *neighbours, has_host=True):
    """Return a switch whose MLD role in VLAN 10 is "active" (a querier) or "passive"."""
    uplinks = {f"1/1/{9 + index}": neighbour for index, neighbour in enumerate(neighbours)}
    lines = ["ver 08.0.95pT213", f"hostname {name}", "vlan 10 name lan by port"]
    lines += [f" tagged ethe {port}" for port in uplinks]
    lines += [" untagged ethe 1/1/1"] * has_host + [f" multicast6 {role}", "!"]
    for port, neighbour in (uplinks | ({"1/1/1": f"{name}-host"} if has_host else {})).items():
        lines += [f"interface ethernet {port}", f" port-name {neighbour}"]
    return "\n".join(lines) + "\n"


def two_switches(rack_role, annex_role):
    return {
        "rack.cfg": fastiron("rack", rack_role, "annex"),
        "annex.cfg": fastiron("annex", annex_role, "rack"),
    }


def test_querier_may_be_removed_if_a_linked_switch_has_one(check_hosts):
    report = check_hosts(two_switches("active", "active"), two_switches("passive", "active"))
    assert report.status == "passed"
    assert any(found.network.is_ipv6 for found in report.result.comparisons)


def test_removing_the_last_querier_fails_at_its_line(check_hosts):
    report = check_hosts(two_switches("active", "passive"), two_switches("passive", "passive"))
    assert report.status == "failed"
    assert [line.text for line in report.responsible] == ["multicast6 passive"]
    assert "IPv6 multicast:" in map(str.strip, report.lines(show_all=True))


def test_querier_on_a_switch_without_hosts_is_simulated(check_hosts):
    def site(core_role):
        return {
            "rack.cfg": fastiron("rack", "passive", "annex", "core"),
            "annex.cfg": fastiron("annex", "passive", "rack"),
            "core.cfg": fastiron("core", core_role, "rack", has_host=False),
        }

    assert check_hosts(site("active"), site("passive")).status == "failed"


@pytest.mark.slow
def test_slow_recovery_after_a_restart_fails_an_ipv6_cluster(check_hosts):
    cluster = {"corosync.conf": IPV6_CLUSTER}
    report = check_hosts(
        two_switches("active", "active") | cluster, two_switches("active", "passive") | cluster
    )
    (failed,) = (found for found in report.result.comparisons if found.worse)
    assert failed.network.is_ipv6
    assert [found.planned.restarted for found in failed.differences if found.worse] == ["annex"]


def test_igmp_change_does_not_simulate_ipv6(check_hosts):
    old = two_switches("active", "passive")
    new = old | {"rack.cfg": old["rack.cfg"].replace(" multicast6", " multicast active\n multicast6")}
    comparisons = check_hosts(old, new).result.comparisons
    assert comparisons
    assert not any(found.network.is_ipv6 for found in comparisons)


def test_setting_that_only_speeds_up_learning_is_listed_as_an_assumption(check_hosts):
    old = two_switches("active", "passive")
    new = old | {"rack.cfg": old["rack.cfg"].replace("active\n", "active\n multicast6 fast-convergence\n")}
    report = check_hosts(old, new)
    assert report.status == "passed"
    assert "multicast6 fast-convergence" in [assumption.text for assumption in report.result.assumptions]
