"""``mcast rehearse`` on the sites in support/layouts, with a few cases of the agreement benchmark."""

import shutil

import pytest

from _mcast.engine.netns.switches import vswitchd
from benchmarks.agreement.command_agreement import run_case
from multicast_harness import rehearse
from support.sites.layouts import LAYOUTS, NAMES

pytestmark = [
    pytest.mark.lab,
    pytest.mark.slow,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not shutil.which("corosync", path="/usr/sbin"),
        reason="corosync is not installed; fix: sudo .ci/install corosync",
    ),
]
FEATURES = {
    **dict.fromkeys(("centos-multicast", "pve3-cman", "pve5-multicast"), "multicast"),
    **dict.fromkeys(("mesh-rstp", "ovs-procurve"), "Open vSwitch"),
    **dict.fromkeys(("lacp-mikrotik", "mesh-broadcast", "netplan-aruba", "rhel-juniper"), "bond"),
    "qdevice-netgear": "quorum device",
}
"""CI rehearses one layout with each feature, and one of the other layouts."""


@pytest.mark.parametrize("layout", NAMES)
@pytest.mark.sweep(1, per=lambda case: FEATURES.get(case["layout"]))
def test_layout_passes_the_restart_of_a_node(layout):
    if layout in {"mesh-rstp", "ovs-procurve"} and vswitchd.missing() is not None:
        pytest.skip("Open vSwitch is not installed; fix: sudo .ci/install openvswitch-switch")
    if layout == "qdevice-netgear" and not shutil.which("corosync-qnetd"):
        pytest.skip("qnetd is not installed; fix: sudo .ci/install corosync-qnetd corosync-qdevice")
    node = "db2" if (LAYOUTS / layout / "db2").is_dir() else "pve2"

    result = rehearse(LAYOUTS / layout, step=[f"restart {node}"])

    assert result.status == "passed", result.verdict
    assert result.as_data()["runbook"]["is_rehearsed"]


# The seeds are a harmless and a harmful change, each with unicast and with multicast.
@pytest.mark.parametrize("seed", [19, 4, 11, 59])
def test_lab_and_predictions_state_the_expected_health(seed, tmp_path):
    record = run_case(seed, tmp_path, lab=True)

    assert [statement.health for statement in record.statements.values()] == [record.expected] * 3, record
    assert not record.is_lab_unverified, record
