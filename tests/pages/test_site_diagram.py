"""The diagrams show the cables and names of a site, and a run's summary leads with its worst effect."""

import pytest

from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build
from _mcast.reporting.diagram.layout import lay_out
from _mcast.reporting.diagram.svg import svg
from _mcast.reporting.html.masking import Mask
from _mcast.reporting.html.picture import lay_out_run
from _mcast.reporting.html.playback_data import drawn_conditions
from _mcast.reporting.timeline.builder import build_timeline
from _mcast.scenario.loader import load
from _mcast_site.case.presentation.interface_names import with_site_names
from _mcast_site.ingest.load import load_site

MLAG = """\
scenario: A bridge and a node have bonds to an MLAG pair
duration: 4s
network:
  subnet: 10.0.50.0/24
  switches:
    quince:
      profile: arista
      mlag_peer: medlar
      vlans: {"30": {}, "50": {}, "51": {}}
      ports:
        Ethernet21: {vlan: 50}
        Port-Channel11: {mode: trunk, vlans: 'QUINCE_VLANS', members: [Ethernet1], lacp: active, mlag: 11}
        Port-Channel12: {vlan: 51, members: [Ethernet2], lacp: active, mlag: 12}
    medlar:
      profile: arista
      mlag_peer: quince
      vlans: {"30": {}, "50": {}, "51": {}}
      ports:
        Port-Channel11: {mode: trunk, vlans: 'MEDLAR_VLANS', members: [Ethernet7], lacp: active, mlag: 11}
        Port-Channel12: {vlan: 51, members: [greengage8], lacp: active, mlag: 12}
    n1-vmbr0:
      profile: linux-bridge
      vlans: {"30": {}, "50": {}, "51": {}}
      ports: {bond0: {mode: trunk}}
      bond: {mode: 802.3ad, on: ['quince:Ethernet1', 'medlar:Ethernet7']}
  nodes:
    n1:
      nics:
        eth0: {on: 'quince:Ethernet21', address: 10.0.50.1/24}
        link1: {on: n1-vmbr0, vlan: 51, tagged: on, address: 10.0.51.1/24}
    n2: {address: 10.0.51.2/24, bond: {mode: 802.3ad, on: ['quince:Ethernet2', 'medlar:greengage8']}}
  links: [[quince, medlar]]
traffic: {t: {group: 239.192.3.20, rate: 1/s}}
timeline: [{at: 2s, link_down: n2}]
expect: [{deliver: t, result: all}]
"""
INTERFACES = """\
auto enp3s0 bond0 vmbr0 vmbr0.51
iface enp3s0 inet static
    address 10.0.50.1/24
iface bond0 inet manual
    bond-slaves ens2f0 ens2f1
    bond-mode 802.3ad
iface vmbr0 inet manual
    bridge-ports bond0
    bridge-vlan-aware yes
    bridge-vids 2-4094
iface vmbr0.51 inet static
    address 10.0.51.1/24
"""
POWER_LOSS = """\
scenario: A switch loses power
duration: 80s
network:
  switches: {sw: {count: 2, profile: arista}}
  links: [[sw1, sw2]]
  nodes: {n: {count: 2, on: sw2}, old: {on: sw1}}
traffic: {pve: {corosync: all, transport: knet, fencing: proxmox}}
timeline: [{at: 10s, power_off: sw1}]
expect: [{cluster: pve, at: 79s, ring: whole}]
"""


def plan_of(tmp_path, text=MLAG, quince="30,51", medlar="30,51"):
    file = tmp_path / "drawn.scenario.yaml"
    file.write_text(text.replace("QUINCE_VLANS", quince).replace("MEDLAR_VLANS", medlar))
    return build(load(file).variants[0])


def labels_of(plan):
    """Return the lines of each label, by the switch and the device below it."""
    order = ["quince", "medlar", "n1-vmbr0", "n1", "n2"]
    return {
        tuple(sorted((line.a, line.b), key=order.index)): line.label.split("\n")
        for line in lay_out(plan).lines
    }


def timeline_of(plan):
    prediction = predict(plan)
    return build_timeline(plan, prediction.records, prediction.outcome.verdicts)


def test_bond_is_cabled_to_both_mlag_peers(tmp_path):
    labels = labels_of(plan_of(tmp_path))
    assert labels["quince", "n1-vmbr0"] == ["Ethernet1", "Port-Channel11", "to eno1", "VLAN 51"]
    assert labels["medlar", "n1-vmbr0"] == ["Ethernet7", "Port-Channel11", "to eno2", "VLAN 51"]
    assert labels["quince", "n2"] == ["Ethernet2", "Port-Channel12"]
    assert labels["medlar", "n2"] == ["greengage8", "Port-Channel12"]


@pytest.mark.parametrize("peer", ["quince", "medlar"])
def test_missing_vlan_is_labelled_at_the_peer_that_lacks_it(tmp_path, peer):
    labels = labels_of(plan_of(tmp_path, **{peer: "30"}))
    notes = {ends: label[-1] for ends, label in labels.items() if "lacks" in label[-1] or "VLAN 30" in label}
    assert notes == {(peer, "n1-vmbr0"): "lacks VLAN 51"}


def test_interfaces_have_the_names_of_the_site(tmp_path):
    file = tmp_path / "site/n1/etc/network/interfaces"
    file.parent.mkdir(parents=True)
    file.write_text(INTERFACES)
    labels = labels_of(with_site_names(plan_of(tmp_path), load_site([tmp_path / "site"]).hosts))
    assert "to ens2f0" in labels["quince", "n1-vmbr0"]
    assert "to ens2f1" in labels["medlar", "n1-vmbr0"]
    assert labels["quince", "n1"] == ["Ethernet21 - enp3s0"]
    assert labels["n1-vmbr0", "n1"] == ["vmbr0.51"]


def test_anonymised_diagram_has_the_same_cables_without_the_names(tmp_path):
    plan, mask = plan_of(tmp_path, medlar="30"), Mask()
    mask.learn(plan)
    masked = lay_out(mask.data(plan))
    assert len(masked.lines) == len(lay_out(plan).lines)
    for name in ("quince", "medlar", "greengage", "vmbr0"):
        assert name not in svg(masked)


def test_state_of_an_mlag_is_shown_on_both_of_its_links(tmp_path):
    plan = plan_of(tmp_path)
    timeline = timeline_of(plan)
    picture = lay_out_run(timeline, plan)
    lines = [picture.lines[number] for number, _ in drawn_conditions(timeline, picture)]
    assert {(line.a, line.b) for line in lines} == {("quince", "n2"), ("medlar", "n2")}


def test_summary_of_a_failed_run_leads_with_the_fencing(tmp_path):
    impact = timeline_of(plan_of(tmp_path, POWER_LOSS)).summary.impact
    assert impact.index("old would be fenced") < impact.index("no quorum from 18 s")
    assert "79" not in impact
