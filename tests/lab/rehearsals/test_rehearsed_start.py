"""The start of a rehearsal's lab is compared with the archives."""

import shutil

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.cli import execute
from _mcast.errors import ExitCode
from _mcast.plan.types.live_ports import PortStatus
from _mcast_site.ingest.site_network.wiring import Card
from multicast_harness import rehearse
from support.sites.collected_sites import (
    DOWN,
    INTERFACES,
    corosync_conf,
    interfaces_file,
    listings,
    write_fix,
    write_site,
)
from support.sites.generated_sites import Site
from support.sites.routeros_repairs import write_short_membership
from support.sites.switch_effect_sites import catalyst
from support.sites.switch_effect_sites import write_site as write_switch_site

pytestmark = [
    pytest.mark.lab,
    pytest.mark.slow,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not shutil.which("corosync", path="/usr/sbin"),
        reason="corosync is not installed; fix: sudo .ci/install corosync",
    ),
]


@pytest.mark.parametrize(("isolated", "status"), [(3, "passed"), (2, "unverified")])
def test_repair_passes_only_if_the_lab_starts_with_the_observed_fault(tmp_path, isolated, status):
    missing_auto = {INTERFACES: interfaces_file(3, starts=False), **listings(3, DOWN)}
    others = [number for number in (1, 2, 3) if number != isolated]
    old = write_site(tmp_path / "old", [others, [isolated]], {3: missing_auto})
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": interfaces_file(3)})

    result = rehearse(old, new)

    assert result.runbook.trial.results[0].symptom.views["n3"].count == 1
    assert result.need_states[0] == ("quorum", "broken", "healthy")
    codes = {assumption.code for assumption in result.assumptions}
    assert (AssumptionCode.START_MISMATCH in codes) == (status == "unverified")
    assert result.status == status, result.verdict


@pytest.mark.parametrize(("isolated", "status"), [(3, "passed"), (2, "unverified")])
def test_rule_that_only_a_lab_evaluates_may_break_the_start_of_the_observed_node(tmp_path, isolated, status):
    drop = "  udp dport 5405 meta cpu != 77 drop\n"
    rules = (
        f"table inet f {{\n chain c {{\n  type filter hook input priority 0; policy accept;\n{drop} }}\n}}\n"
    )
    file = f"flush ruleset\n{rules}"
    others = [number for number in (1, 2, 3) if number != isolated]
    firewall = {"nft list ruleset": rules, "/etc/nftables.conf": file}
    old = write_site(tmp_path / "old", [others, [isolated]], {3: firewall})
    new = write_fix(
        tmp_path / "new", {"n3/etc/nftables.conf": file.replace(drop, f"  udp dport 5405 accept\n{drop}")}
    )

    result = rehearse(old, new)

    assert result.status == status, result.verdict


def test_repair_of_an_mtu_is_rehearsed_although_the_ring_of_the_lab_cannot_form_before(tmp_path):
    config = corosync_conf("udpu").replace("totem {", "totem {\n netmtu: 8982")
    jumbo = {number: interfaces_file(number) + " mtu 9000\n" for number in (1, 2, 3)}
    overrides = {number: {"/etc/corosync/corosync.conf": config} for number in (1, 2, 3)}
    for number in (1, 2):
        for command, text in listings(number).items():
            overrides[number][command] = text.replace('"mtu": 1500', '"mtu": 9000')
        overrides[number][INTERFACES] = jumbo[number]
    old = write_site(tmp_path / "old", overrides=overrides)
    new = write_fix(tmp_path / "new", {f"n3{INTERFACES}": jumbo[3]})

    result = rehearse(old, new)

    assert result.runbook.trial.is_rehearsed
    assert {after for _title, _before, after in result.need_states} == {"healthy"}
    (step,) = result.runbook.steps
    assert "ping n3 10.0.0.1" in result.runbook.trial.scenario.probes.names[step.result.slot.check_s]
    assert AssumptionCode.UNMET_PRECONDITION not in {assumption.code for assumption in result.assumptions}


def test_intermittent_loss_is_reproduced_and_its_repair_is_checked_in_the_lab(tmp_path):
    result = rehearse(*write_short_membership(tmp_path))

    assert result.status == "passed", result.verdict
    assert result.runbook.trial.results[0].symptom.is_stalled
    records = result.runbook.steps[-1].result.records
    assert records.link_states(Card("n1", "eth1")) == {PortStatus.FORWARDING}
    assert records.query_sources("n1", vlans={1}, within_s=135)
    assert not records.query_sources("n1", vlans={2}, within_s=135)
    assert records.has_querier("crs", 1)
    assert not records.has_group("crs", 1, "239.1.2.3")


def test_quorum_is_not_healthy_if_only_the_timing_of_the_lab_hides_a_missing_querier(tmp_path):
    old = Site(transport="udp").write(tmp_path / "old")
    new = Site(transport="udp", switch_lines={"ash": "vlan 41"}).write(tmp_path / "new")

    result = rehearse(old, new)

    assert result.runbook.trial.is_rehearsed
    assert result.need_states[0] == ("quorum", "broken", "broken")
    assert result.scenario_may_hide_failure
    assert AssumptionCode.NOT_SIMULATED in result.scenario_text()


@pytest.mark.parametrize(("vlan", "is_written"), [(20, False), (1, True)])
def test_scenario_of_a_failed_rollout_is_written_only_if_it_fails(tmp_path, vlan, is_written):
    # The lab does not probe for duplicate addresses of the switches, but it shows a node in another VLAN.
    changed = f"interface GigabitEthernet1/0/1\n switchport access vlan {vlan}\n"
    duplicate = "interface Vlan20\n ip address 10.0.0.1 255.255.255.0\n"
    old = write_switch_site(tmp_path / "old", catalyst())
    new = write_switch_site(tmp_path / "new", catalyst() + changed + duplicate)
    scenario = tmp_path / "rollout.scenario.yaml"

    exit_code = execute(["rehearse", str(old), str(new), "--fencing=none", f"--write-scenario={scenario}"])

    assert (exit_code, scenario.exists()) == (ExitCode.FAILED, is_written)
