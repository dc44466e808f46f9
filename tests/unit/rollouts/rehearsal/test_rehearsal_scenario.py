"""The switches, the steps and the waiting times in the scenario of a rehearsal."""

import re
import shutil
from dataclasses import replace

import pytest

from _mcast_site.changes.change_check.needs_check import CablingQuestion
from _mcast_site.replica.plans import plan_of
from multicast_harness import check_change, rehearse
from support.sites.generated_sites import Site, Uplink
from support.sites.layouts import LAYOUTS
from support.sites.multicast_sites import WITHOUT_QUERIER, with_querier, with_rule

pytestmark = pytest.mark.slow
MEMBERSHIP_S = 260


def predict(folder, old, new=None, steps=()):
    paths = old.write(folder / "old"), (new or old).write(folder / "new")
    return rehearse(*paths, step=steps, lab=False)


def timeline_values(result, key):
    timeline = result.runbook.trial.scenario.sections["timeline"]
    return [step[key] for step in timeline if step.get(key)]


def waits_s(result):
    return [step.wait_s for step in result.runbook.all_steps if not step.result.slot.is_final_restart]


def test_switch_step_contains_only_the_changed_setting(tmp_path):
    # The further line shifts the line numbers of all ports.
    new = Site(uplinks=(Uplink(mode="passive"), Uplink()), switch_lines={"ash": "!\n!"})

    result = predict(tmp_path, Site(), new, ["apply ash"])

    (changes,) = timeline_values(result, "configure")
    (port,) = changes["switches"]["ash"]["ports"].values()
    assert {key: value for key, value in port.items() if key != "lines"} == {"lacp": "passive"}
    plan = plan_of(result.runbook.trial.scenario.sections)
    assert {switch.profile for switch in plan.switches} == {"cisco-catalyst"}


def test_switch_restart_is_a_loss_of_power(tmp_path):
    result = predict(tmp_path, Site(), steps=["restart fir"])

    assert timeline_values(result, "power_off") == timeline_values(result, "power_on") == ["fir"]


def test_each_switch_step_outlasts_the_memberships(tmp_path):
    result = predict(tmp_path, with_querier("ash"), with_querier("fir"), ["apply fir", "apply ash"])

    assert [wait_s > MEMBERSHIP_S for wait_s in waits_s(result)] == [True, True]


def test_longer_query_interval_extends_the_wait(tmp_path):
    old = with_querier("fir")
    lines = old.switch_lines["fir"] + "\nip igmp snooping querier query-interval 600"
    new = replace(old, switch_lines=old.switch_lines | {"fir": lines})

    assert waits_s(predict(tmp_path, old, new, ["apply fir"]))[0] > 600


def test_only_the_last_of_several_corosync_restarts_outlasts_the_memberships(tmp_path):
    steps = ["restart corosync on n1", "restart corosync on n2"]

    result = predict(tmp_path, with_querier("fir"), steps=steps)

    assert [wait_s > MEMBERSHIP_S for wait_s in waits_s(result)] == [False, True]


def test_unicast_cluster_does_not_wait_for_multicast(tmp_path):
    old, new = (replace(site, transport="knet") for site in (with_querier("fir"), WITHOUT_QUERIER))

    assert waits_s(predict(tmp_path, old, new, ["apply fir"]))[0] < MEMBERSHIP_S


@pytest.mark.parametrize(("old", "is_broken"), [(WITHOUT_QUERIER, True), (with_querier("ash"), False)])
def test_repair_begins_after_the_memberships_have_expired(tmp_path, old, is_broken):
    result = predict(tmp_path, old, with_querier("ash", "fir"), ["apply ash fir"])

    assert (result.runbook.all_steps[0].result.slot.at_s > MEMBERSHIP_S) is is_broken


@pytest.mark.parametrize(("queriers", "deadline_s"), [(["fir"], 60), (["ash", "fir"], None)])
def test_restart_of_the_only_querier_has_a_deadline(tmp_path, queriers, deadline_s):
    result = predict(tmp_path, with_querier(*queriers), steps=["restart fir for 60s"])

    runbook = result.as_data()["runbook"]
    assert runbook["is_safe"]
    assert runbook["steps"][0]["deadline_s"] == deadline_s


@pytest.mark.parametrize("has_unknown_trunk", [True, False])
def test_verdict_names_a_trunk_that_may_lead_to_a_querier(tmp_path, has_unknown_trunk):
    port = "TenGigabitEthernet1/1/1"
    trunk = f"interface {port}\n switchport mode trunk\n{'!' if has_unknown_trunk else ' shutdown'}"
    site = replace(WITHOUT_QUERIER, switch_lines=WITHOUT_QUERIER.switch_lines | {"fir": trunk})

    result = predict(tmp_path, site, steps=["restart corosync on n1"])

    assert result.status == ("unverified" if has_unknown_trunk else "failed")
    assert isinstance(result.unapplied[0], CablingQuestion) is has_unknown_trunk
    assert (port in result.verdict) is has_unknown_trunk


@pytest.mark.parametrize(("old_rule", "status"), [("", "unverified"), ("-A INPUT -p gre -j DROP", "failed")])
def test_first_firewall_rules_may_drop_other_connections(tmp_path, old_rule, status):
    rules = (
        "-A INPUT -m state --state ESTABLISHED -j ACCEPT",
        "-A INPUT -s 10.0.0.0/24 -j ACCEPT",
        "-A INPUT -j DROP",
    )

    result = predict(tmp_path, with_rule(Site(), old_rule), with_rule(Site(), "\n".join(rules)))

    assert result.status == status


@pytest.mark.parametrize("vlan_name", ["cluster", "blue"])
def test_dropped_queries_do_not_pass_if_no_port_names_a_node(tmp_path, vlan_name):
    site = with_rule(with_querier("fir"), "-A INPUT -p igmp -j DROP").write(tmp_path)
    for path in site.glob("*.cfg"):
        text = re.sub(r" description n\d.*\n", "", path.read_text(encoding="utf-8"))
        path.write_text(text.replace("\nvlan 20\n", f"\nvlan 20\n name {vlan_name}\n"), encoding="utf-8")

    result = rehearse(site, step=["restart corosync on n1"], lab=False)

    assert result.runbook.trial.final_needs["link0"].health == "unknown"
    assert check_change(site, site, require_healthy=True).status != "passed"


@pytest.mark.parametrize(
    ("removed", "status"), [("", "passed"), ("up ip route add 10.46.0.13/32 dev ens1f1", "failed")]
)
def test_routed_mesh_needs_each_host_route(tmp_path, removed, status):
    site = shutil.copytree(LAYOUTS / "mesh-routed", tmp_path / "site")
    path = site / "pve1/etc/network/interfaces"
    path.write_text(path.read_text(encoding="utf-8").replace(removed, ""), encoding="utf-8")

    assert check_change(site, site, require_healthy=True).status == status


@pytest.mark.parametrize(
    ("small_card", "status"), [("", "passed"), ("ens1f0", "failed"), ("ens1f1", "failed")]
)
def test_routed_mesh_needs_the_same_mtu_at_both_ends_of_each_cable(tmp_path, small_card, status):
    site = shutil.copytree(LAYOUTS / "mesh-routed", tmp_path / "site")
    for path in site.glob("*/etc/network/interfaces"):
        text = path.read_text(encoding="utf-8")
        for card in ("ens1f0", "ens1f1"):
            if (path.parts[-4], card) != ("pve2", small_card):
                text = text.replace(f"iface {card} inet static\n", f"iface {card} inet static\n\tmtu 9000\n")
        path.write_text(text, encoding="utf-8")

    assert check_change(site, site, require_healthy=True).status == status
