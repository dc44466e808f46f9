"""The predictions for changes to the snooping and the transport of a multicast cluster."""

import shutil

import pytest

from multicast_harness import check_change, rehearse
from support.sites.layouts import LAYOUTS

pytestmark = pytest.mark.slow

QUERIER = "vlan configuration 20\n  ip igmp snooping querier 10.50.20.2\n"
NO_SNOOPING = "vlan configuration 20\n  no ip igmp snooping\n"


def write_site(folder, snooping):
    shutil.copytree(LAYOUTS / "centos-multicast", folder, ignore=shutil.ignore_patterns("core.cfg"))
    switch = folder / "tor.cfg"
    nodes, _, _ = switch.read_text().partition("interface Ethernet1/48")
    switch.write_text(nodes + snooping)
    return folder


@pytest.mark.parametrize(("before", "after"), [(QUERIER, NO_SNOOPING), (NO_SNOOPING, QUERIER)])
def test_switch_never_snoops_without_its_querier_between_two_commands(tmp_path, before, after):
    old, new = write_site(tmp_path / "old", before), write_site(tmp_path / "new", after)

    assert rehearse(old, new, lab=False).failure == ""


def test_rule_that_only_the_model_rejects_is_left_to_the_lab(tmp_path):
    old = write_site(tmp_path / "old", QUERIER)
    limit = ":FLOOD - [0:0]\n-A INPUT -p icmp -j FLOOD\n-A FLOOD -m recent --update --hitcount 6 -j DROP\n"
    for path in old.glob("*/etc/sysconfig/iptables"):
        path.write_text(path.read_text().replace("COMMIT", f"{limit}COMMIT"))
    new = shutil.copytree(old, tmp_path / "new")
    (new / "tor.cfg").write_text((old / "tor.cfg").read_text().replace("10.50.20.2", "10.50.20.3"))

    assert any(item.is_model_limit for item in check_change(old, new, lab=False).unverified)
    assert not any(item.is_model_limit for item in rehearse(old, new, lab=False).unapplied)


def test_ignored_property_is_not_rehearsed_with_the_rest_of_its_line(tmp_path):
    old = shutil.copytree(LAYOUTS / "lacp-mikrotik", tmp_path / "old")
    new = shutil.copytree(old, tmp_path / "new")
    port = "add bridge=bridge interface=bond-pve1"
    (new / "crs.rsc").write_text((old / "crs.rsc").read_text().replace(port, f"{port} horizon=1"))

    assert [item.change for item in rehearse(old, new, lab=False).open_doubts if item.line] == ["added"]


def test_edit_of_the_hosts_file_does_not_wait_for_multicast_timers(tmp_path):
    old = write_site(tmp_path / "old", QUERIER)
    new = write_site(tmp_path / "new", QUERIER.replace("20.2", "20.3"))
    node = min(old.glob("*/etc")).parent.name
    for site, line in ((old, "127.0.0.1 localhost"), (new, "127.0.0.1 localhost\n10.50.20.99 backup")):
        with (site / node / "etc/hosts").open("a") as file:
            print(line, file=file)
    (tmp_path / "steps").write_text(f"apply {node} network\napply tor\n")

    steps = rehearse(old, new, steps=tmp_path / "steps", lab=False).as_data()["runbook"]["steps"]

    assert [step["wait_s"] > 260 for step in steps[:2]] == [False, True]
