"""A lab performs the interruptions that switch commands cause."""

import shutil

import pytest

from _mcast_site.ingest.draft.switches.spanning_tree import TreeTranscriber
from multicast_harness import rehearse
from support.sites import switch_effect_sites as sites
from support.sites.generated_sites import Site
from support.sites.switch_effect_sites import BOND, SINGLE, catalyst, nexus, routeros

pytestmark = [
    pytest.mark.lab,
    pytest.mark.slow,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not shutil.which("corosync", path="/usr/sbin"),
        reason="corosync is not installed; fix: sudo .ci/install corosync",
    ),
]


def rehearse_switch(folder, old, new, host=SINGLE):
    versions = [sites.write_site(folder / name, text, host) for name, text in (("old", old), ("new", new))]
    return rehearse(*versions, step=["apply ash"], fencing="none").runbook


@pytest.mark.parametrize(
    ("old", "new"),
    [(catalyst(port="", mode="pvst"), catalyst(port="")), (catalyst(), catalyst("system mtu jumbo 9000"))],
    ids=["spanning tree", "reload"],
)
def test_nodes_lose_quorum_during_a_long_interruption(tmp_path, old, new):
    runbook = rehearse_switch(tmp_path, old, new)

    assert runbook.trial.is_rehearsed
    assert set(runbook.steps[0].result.inquorate) == {"n1", "n2", "n3"}


def test_messages_stall_while_a_routeros_bridge_stops(tmp_path):
    runbook = rehearse_switch(tmp_path, routeros("igmp-snooping=yes "), routeros())

    assert runbook.trial.is_rehearsed
    assert "link0" in runbook.steps[0].result.during
    assert runbook.steps[0].result.stalls


def test_lag_keeps_forwarding_while_its_members_restart_in_turn(tmp_path):
    runbook = rehearse_switch(tmp_path, nexus(), nexus(member=" lacp rate fast\n"), BOND)

    assert runbook.trial.is_rehearsed
    assert runbook.trial.is_safe


def test_link_between_switches_restarts_when_its_speed_changes(tmp_path):
    old, new = (Site().write(tmp_path / name) for name in ("old", "new"))
    text = (new / "ash.cfg").read_text(encoding="utf-8")
    (new / "ash.cfg").write_text(
        text.replace(" channel-group", " speed 1000\n channel-group"), encoding="utf-8"
    )

    runbook = rehearse(old, new, step=["apply ash"], fencing="none").runbook

    assert runbook.trial.is_rehearsed
    assert runbook.steps[0].result.stalls


def test_ports_block_for_the_forward_delay_of_the_root(tmp_path):
    timers = "spanning-tree vlan 20 forward-time 4\nspanning-tree vlan 20 max-age 6"
    uplink = "interface GigabitEthernet1/0/24\n switchport mode trunk\n"
    old, new = (catalyst(timers, port) + uplink for port in ("", " flowcontrol receive off\n"))

    periods = rehearse_switch(tmp_path, old, new).steps[0].result.inquorate["n1"]

    # With the switch's own delay, the ports would block for 8 s of virtual time.
    assert max(until_s - from_s for from_s, until_s in periods) > 20


def test_lab_without_the_predicted_interruption_does_not_overrule_the_model(tmp_path, monkeypatch):
    monkeypatch.setattr(TreeTranscriber, "_with_tree", lambda _self, _switch, entry: entry)

    runbook = rehearse_switch(tmp_path, catalyst(port=""), catalyst(port=" flowcontrol receive off\n"))

    assert runbook.trial.is_rehearsed
    assert not runbook.steps[0].result.inquorate
    assert not runbook.trial.is_safe
