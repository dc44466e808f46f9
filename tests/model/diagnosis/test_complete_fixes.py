"""The fix of ``mcast diagnose`` covers every node and every cause, and changes the file that is at fault.

The archives in recorded_faults come from labs with the real corosync, and are trimmed.
"""

import shutil
from pathlib import Path

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast.config.cluster import Transport
from _mcast_site.case import multicast_fixes
from _mcast_site.case.choice import create_ranking
from _mcast_site.changes.needs.cluster_versions import resolve_clusters
from _mcast_site.changes.planned.folder import planned_site
from _mcast_site.ingest.load import load_site
from _mcast_site.model.changes import START_COROSYNC, FilePatch, HostCommands
from multicast_harness import diagnose_case, rehearse, write_fix
from support.sites.collected_sites import write_site

pytestmark = pytest.mark.slow

RECORDED = Path(__file__).parent / "recorded_faults"
LAYOUTS = Path(__file__).parents[3] / "support/layouts"
CONF = "/etc/corosync/corosync.conf"
AMPLE_S = 3600
BRIEF_S = 0.01
"""The limit for the cases whose fix does not depend on the model, and hence on this limit."""


@pytest.fixture(autouse=True)
def _in_temporary_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def diagnose(folder, within_s=BRIEF_S):
    return diagnose_case([str(folder)], lab=False, within_s=within_s).report.fix


def patches(fix):
    return {(edit.device, edit.path): edit for edit in fix.change.edits if isinstance(edit, FilePatch)}


def added_lines(patch):
    return [line.strip() for hunk in patch.hunks for line in hunk.added]


def predict(fix):
    written = write_fix(fix.change, "new")
    return rehearse(written.old, written.new, accept_loss=written.accept_loss, lab=False)


def has_start_mismatch(rehearsal):
    return any(entry.code is AssumptionCode.START_MISMATCH for entry in rehearsal.assumptions)


def safe_steps(fix):
    """Return the steps of a written fix, which must be safe and start from the observed state."""
    rehearsal = predict(fix)
    assert not rehearsal.failure
    assert not has_start_mismatch(rehearsal)
    runbook = rehearsal.as_data()["runbook"]
    assert runbook["is_safe"]
    return str(runbook["steps"])


def test_fix_covers_two_independent_causes():
    fix = diagnose(RECORDED / "trunk-and-prefix")
    assert not fix.remaining
    assert len(patches(fix)) == 1
    assert fix.change.switch_commands("rack-a") and fix.change.switch_commands("rack-b")
    safe_steps(fix)


def test_stopped_corosync_is_started_by_the_written_fix():
    fix = diagnose(RECORDED / "srx-one-vlan", within_s=AMPLE_S)
    commands = [edit.commands for edit in fix.change.edits if isinstance(edit, HostCommands)]
    assert commands == [(START_COROSYNC,)]
    assert not fix.remaining
    assert START_COROSYNC in safe_steps(fix)


def test_stale_node_gets_the_whole_newer_file_only_in_etc_corosync():
    fix = diagnose(RECORDED / "missed-config-version")
    assert list(patches(fix)) == [("pve2", CONF)]
    assert sorted(added_lines(patches(fix)["pve2", CONF])) == ["config_version: 6", "token: 5000"]
    assert START_COROSYNC in safe_steps(fix)


def test_fault_in_cluster_fw_gets_one_rule_in_that_file():
    fix = diagnose(RECORDED / "cluster-fw-latent")
    assert {path for _, path in patches(fix)} == {"/etc/pve/firewall/cluster.fw"}
    assert all(len(added_lines(patch)) == 1 for patch in patches(fix).values())
    # All nodes still have quorum, so /etc/pve is writable while the firewall runs.
    # Only the undo stops it, and only if votes are missing.
    assert "pve-firewall stop" not in safe_steps(fix).replace("|| pve-firewall stop", "")


def test_network_without_multicast_gets_a_unicast_transport():
    fix = diagnose(RECORDED / "hosted-no-multicast")
    assert list(patches(fix)) == [(f"srv{number}", CONF) for number in (1, 2, 3)]
    assert all("transport: knet" in added_lines(patch) for patch in patches(fix).values())
    # The file has a config_version, but the archives show that Proxmox VE is not installed.
    assert "/etc/pve" not in safe_steps(fix)


def test_change_to_unicast_is_not_trusted_without_evidence_that_unicast_works():
    fix = diagnose(write_site(Path("old"), partitions=[(1,), (2,), (3,)], transport="udp"))
    assert fix.change.obstacles or has_start_mismatch(predict(fix))


def test_corosync_that_has_merely_stopped_gets_a_fix_without_files():
    status = {"corosync-quorumtool -s": "Cannot initialize CMAP service\n"}
    fix = diagnose(write_site(Path("old"), partitions=[(1, 2), (3,)], overrides={3: status}))
    assert not patches(fix)
    assert START_COROSYNC in safe_steps(fix)


UFW_RULES = """*filter
:ufw-before-input - [0:0]
-A ufw-before-input -i lo -j ACCEPT
-A ufw-before-input -p tcp -j ACCEPT
COMMIT
"""


def test_ufw_gets_a_rule_in_its_first_file_on_every_affected_node():
    listing = UFW_RULES.replace(":ufw", ":INPUT DROP [0:0]\n:OUTPUT ACCEPT [0:0]\n:ufw")
    listing = listing.replace("COMMIT", "-A INPUT -j ufw-before-input\nCOMMIT")
    routes = "default via 10.9.0.254 dev eth0\n10.0.0.0/24 dev eth1 proto kernel scope link\n"
    files = {
        "/etc/ufw/before.rules": UFW_RULES,
        "iptables-save -c": listing,
        "ip route show table all": routes,
    }
    fix = diagnose(
        write_site(Path("old"), partitions=[(1,), (2,), (3,)], overrides={1: files, 2: files, 3: files})
    )
    assert list(patches(fix)) == [(f"n{number}", "/etc/ufw/before.rules") for number in (1, 2, 3)]
    steps = safe_steps(fix)
    assert "ufw reload" in steps
    assert "iptables-restore" not in steps


WITHOUT_NODE_LIST = """totem {
  version: 2
  secauth: off
  interface {
    ringnumber: 0
    bindnetaddr: 10.49.20.0
    mcastaddr: 239.192.1.1
    ttl: 2
  }
}
quorum {
  provider: corosync_votequorum
  expected_votes: 3
}
"""
CMAN = """<?xml version="1.0"?>
<cluster name="site" config_version="4">
  <cman keyfile="/var/lib/pve-cluster/corosync.authkey"/>
  <clusternodes>
    <clusternode name="pve1" votes="1" nodeid="1"/>
    <clusternode name="pve2" votes="1" nodeid="2"/>
    <clusternode name="pve3" votes="1" nodeid="3"/>
  </clusternodes>
</cluster>
"""


@pytest.mark.parametrize(("name", "text"), [("corosync.conf", WITHOUT_NODE_LIST), ("cluster.conf", CMAN)])
def test_bridge_querier_and_then_udpu_replace_a_querier_on_the_switch(name, text):
    shutil.copytree(LAYOUTS / "pve5-multicast", "old", ignore=shutil.ignore_patterns("corosync.conf"))
    Path("old", name).write_text(text)
    switch = Path("old/ex2200.conf")
    switch.write_text(switch.read_text().replace("igmp interface vlan.20", "igmp interface vlan.30"))
    site, reading = load_site(["old"]), diagnose_case(["old"], lab=False, within_s=AMPLE_S).reading
    ranking = create_ranking(site, reading, may_search=True)

    proposals = multicast_fixes.workarounds(ranking.needs, reading.faults)
    querier, unicast = (ranking.evaluate([proposal]) for proposal in proposals)

    assert "link0" in querier.effect.needs
    assert "link0" in unicast.effect.needs
    planned = planned_site(unicast.change, site)
    assert not planned.cluster.errors
    assert len(planned.cluster.nodes) == 3
    assert resolve_clusters([site, planned])[1].transport is Transport.UDPU
