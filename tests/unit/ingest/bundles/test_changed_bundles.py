"""``check-change`` matches collected hosts with cluster nodes in the same way as ``import``."""

import pytest

from _mcast.errors import ExitCode
from multicast_harness import check_change
from tests.unit.ingest.bundles.bundle_samples import COROSYNC, IPTABLES, SWITCH, collected, write


@pytest.mark.parametrize(
    "cluster",
    [
        COROSYNC.replace("    name: n1\n", ""),
        COROSYNC.replace("name: n1", "name: alias"),
        COROSYNC.replace("10.0.0.1", "n1-ring0"),
    ],
    ids=["no name", "other name", "name as address"],
)
@pytest.mark.parametrize(
    ("change", "exit_code"),
    [({}, ExitCode.PASSED), ({"commands/iptables-save.txt": IPTABLES}, ExitCode.FAILED)],
    ids=["unchanged", "firewall"],
)
def test_firewall_change_is_simulated_on_the_node_of_its_host(tmp_path, cluster, change, exit_code):
    shared = {"files/etc/corosync/corosync.conf": cluster, "files/etc/hosts": "10.0.0.1 n1-ring0\n"}
    for side, own in (("old", {}), ("new", change)):
        archives = {"n1.tgz": collected("n1", files=shared | own), "n2.tgz": collected("n2", files=shared)}
        write(tmp_path / side, {"sw1.cfg": SWITCH} | archives)
    assert check_change(tmp_path / "old", tmp_path / "new").exit_code is exit_code
