"""Labs with real tags, VLAN-filtering bridges and LACP bonds, in the kernel for virtual time."""

import textwrap

import pytest

from _mcast.engine.netns.linux import layers
from _mcast.engine.netns.network.real_devices import RealDevices
from _mcast.net.wire import pcap
from _mcast.plan.build import build_all
from tests.lab.model_comparison import run_both

HYPERVISORS = """\
scenario: two hypervisors on LACP trunks, with a querier in the office VLAN
source: a test
speed: 30
duration: 300s
network:
  switches:
    sw1:
      profile: class-c
      vlans: {10: {querier: on}, 20: {snooping: off}}
      ports:
        Po1: {mode: trunk, members: [Gi1, Gi2], lacp: active}
        Po2: {mode: trunk, members: [Gi3, Gi4], lacp: active}
        Po3: {vlan: 10, members: [Gi5, Gi6], lacp: active}
  bridges:
    br1: &bridge
      vlans: [10, 20]
      vlan_snooping: off
      ports: {bond0: {mode: trunk, members: [eno1, eno2], lacp: active}}
    br2: *bridge
  nodes:
    pve1: {on: br1, vlan: 20, tagged: on}
    pve2: {on: br2, vlan: 20, tagged: on}
    guest: {on: br1, vlan: 10}
    server: {bond: {mode: 802.3ad, on: ["sw1:Gi5", "sw1:Gi6"]}}
  links:
    - ["br1:bond0", "sw1:Po1"]
    - ["br2:bond0", "sw1:Po2"]
traffic:
  cluster: {group: 239.192.0.1, senders: [pve1, pve2], receivers: [pve1, pve2], rate: 0.5/s}
  office: {group: 239.192.0.2, senders: [guest, server], receivers: [guest, server], rate: 0.5/s}
"""
UDP = 17


@pytest.mark.lab
@pytest.mark.usefixtures("kernel")
def test_a_querier_in_one_vlan_stops_another_until_vlan_snooping_is_enabled(tmp_path):
    rest = """\
    timeline:
      - {at: 284s, set: {switch: br1, vlan_snooping: on}}
      - {at: 284s, set: {switch: br2, vlan_snooping: on}}
    expect:
      - {deliver: cluster, until: 255s, result: all}
      - {deliver: cluster, from: 275s, until: 283s, result: none}
      - {deliver: cluster, from: 286s, result: all}
      - {deliver: office, result: all}
    """
    text = HYPERVISORS + textwrap.dedent(rest)
    outcome = run_both(tmp_path, text, backend="virtual", captures=(("br1.10", "p1"),))
    assert outcome.remarks == (
        "real Linux bridges with VLANs: br1, br2 (kernel bridges with 802.1Q tags)",
        "real bonds: server (kernel bonds)",
        "real LACP bundles: br1:bond0, br2:bond0 (kernel bonds)",
    )
    with (outcome.folder / "br1.10-p1.pcap").open("rb") as file:
        groups = {packet.frame[30:34] for packet in pcap.read(file) if packet.frame[23] == UDP}
    assert groups == {bytes((239, 192, 0, 2))}


@pytest.mark.lab
@pytest.mark.usefixtures("kernel")
def test_bridge_that_omits_vlan_snooping_has_the_default_of_the_kernel(tmp_path):
    rest = "expect: [{deliver: cluster, from: 275s, result: none}, {deliver: office, result: all}]\n"
    outcome = run_both(
        tmp_path, HYPERVISORS.replace("      vlan_snooping: off\n", "") + rest, backend="virtual"
    )
    assert outcome.remarks[0].startswith("real Linux bridges with VLANs: br1, br2")


def remarks(tmp_path, monkeypatch, rest="", *, supported=True, possible=True):
    monkeypatch.setattr(layers, "_can_create", lambda _: supported)
    path = tmp_path / "choice.scenario.yaml"
    path.write_text(f"{HYPERVISORS}{rest}\nexpect: [{{deliver: office, result: all}}]\n")
    (plan,) = build_all(path)
    return list(RealDevices(plan, possible=possible).remarks())


def test_a_kernel_without_the_drivers_emulates_the_devices_and_reports_it(tmp_path, monkeypatch):
    bridges, *bundles = remarks(tmp_path, monkeypatch, supported=False)
    assert bridges.startswith("emulated Linux bridges with VLANs: br1, br2 (this kernel has no bridge VLAN")
    assert bundles
    assert all(text.startswith(("emulated bonds: ", "emulated LACP bundles: ")) for text in bundles)


def test_a_backend_with_other_wiring_emulates_the_devices(tmp_path, monkeypatch):
    assert [text.split()[0] for text in remarks(tmp_path, monkeypatch, possible=False)] == ["emulated"] * 3


@pytest.mark.parametrize(
    ("step", "emulated"),
    [
        ('link_down: "br2:bond0"', "emulated LACP bundles: br2:bond0 ("),
        ('link_down: "server:eno1"', "emulated bonds: server ("),
        ("link_down: [br1.20, sw1.20]", "emulated Linux bridges with VLANs: br1 ("),
        ("restart_node: server", "emulated bonds: server ("),
        (
            "set: {switch: br1, vlan_snooping: on}}, {at: 20s, restart_switch: br1.10",
            "emulated Linux bridges with VLANs: br1 (",
        ),
    ],
)
def test_only_the_device_that_the_kernel_cannot_reproduce_is_emulated(step, emulated, tmp_path, monkeypatch):
    found = remarks(tmp_path, monkeypatch, f"timeline: [{{at: 10s, {step}}}]")
    assert [text for text in found if text.startswith(emulated)]
    assert [text for text in found if text.startswith("real LACP bundles")]
