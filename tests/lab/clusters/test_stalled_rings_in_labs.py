"""The installed corosync stalls if its large packets are dropped, and the cause names the fault."""

import shutil

import pytest

from _mcast import cli
from _mcast.analysis.verdicts.model import Status
from _mcast.net.protocols.totem.packing import DOWNLIST_BYTES, packet_size
from _mcast.net.wire import pcap
from multicast_harness import run_scenario
from support.scenarios.stalled_rings import FAULTS, scenario_text

pytestmark = [
    pytest.mark.lab,
    pytest.mark.slow,
    pytest.mark.usefixtures("kernel"),
    pytest.mark.skipif(
        not shutil.which("corosync"), reason="corosync is not installed; fix: apt-get install corosync"
    ),
]


@pytest.mark.parametrize(
    ("name", "transport"), [("mtu", "udpu"), ("ipv4-fragments", "udp"), ("command", "knet")]
)
def test_stalled_ring_has_no_quorum_and_names_the_fault(tmp_path, name, transport):
    fault, blamed = FAULTS[name]
    path = tmp_path / "stall.scenario.yaml"
    path.write_text(scenario_text(fault, transport, "system"))

    quorum, delivery = run_scenario(path, backend="virtual", folder=tmp_path).verdicts

    assert quorum.status is delivery.status is Status.FAILED
    assert blamed in quorum.cause
    assert blamed in delivery.cause


@pytest.mark.parametrize("net_mtu", [1500, 8000])
def test_largest_packet_of_a_new_ring_has_the_traced_size(tmp_path, monkeypatch, net_mtu):
    monkeypatch.chdir(tmp_path)
    path = tmp_path / "ring.scenario.yaml"
    path.write_text(scenario_text({"mtu": 9000, "ring": {"netmtu": net_mtu}}, "udpu", "system"))

    cli.execute(["run", path.name, "--backend", "virtual", "--pcap", "sw1:p1"])

    with next(tmp_path.rglob("sw1-p1.pcap")).open("rb") as file:
        largest = max(len(record.frame) for record in pcap.read(file))
    headers = 14 + 20 + 8
    assert largest == headers + packet_size(DOWNLIST_BYTES, net_mtu)
