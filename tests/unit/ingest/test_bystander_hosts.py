"""Hosts outside the cluster, such as hypervisors, can have an idle corosync."""

import shutil

import pytest

from multicast_harness import diagnose_case
from support.sites.sosreports import write_sosreport

STOCK = "totem {\nversion: 2\n}\nnodelist {\nnode {\nname: node1\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n"


@pytest.mark.parametrize(("nodes", "is_ignored"), [(("n1", "n2", "n3"), True), (("n2", "n3"), False)])
def test_idle_corosync_is_ignored_only_if_every_node_has_another_report(tmp_path, nodes, is_ignored):
    model = write_sosreport(tmp_path)
    for name in (*nodes, "kvm1"):
        report = shutil.copytree(model, tmp_path / "case" / f"sosreport-{name}-2026-03-04-abcdefg")
        (report / "etc/hostname").write_text(f"{name}\n")
    (report / "etc/corosync/corosync.conf").write_text(STOCK)
    (report / "sos_commands/corosync/corosync-quorumtool_-s").write_text("Cannot initialize CMAP service\n")
    causes = diagnose_case(tmp_path / "case", within_s=0, lab=False).report.causes
    blamed = [cause.key for cause in causes if "kvm1" in cause.devices]
    assert {"config-mismatch", "corosync-stopped"}.isdisjoint(blamed) == is_ignored
