"""The emulated Proxmox VE firewall agrees with the kernel, which ran the rules of the real compiler."""

import json
from ipaddress import ip_address, ip_interface

import pytest

from _mcast.net.protocols.firewall.packet import ICMP, Direction, Packet
from _mcast_site.ingest.load import load_site
from _mcast_site.ingest.node_firewalls.compiler import compile_node_firewall
from _mcast_site.ingest.node_firewalls.selection import SiteFirewalls
from tests.recordings import extract

ADDRESSES = {"vmbr0": "192.168.40.12", "eno2": "10.10.10.2", "eno3": "10.10.20.2"}
ECHO_REQUEST = 8


@pytest.fixture(scope="module")
def recordings(tmp_path_factory):
    return extract("firewall", tmp_path_factory.mktemp("firewall"))


def first_packet(key):
    direction, interface, peer, protocol, port = key.split()
    ends = [ip_address(peer), ip_address(ADDRESSES[interface])]
    source, destination = ends if direction == "in" else reversed(ends)
    fields = {"source_port": 40000, "destination_port": int(port)}
    if int(protocol) == ICMP:
        fields = {"message_type": ECHO_REQUEST}
    packet = Packet(
        protocol=int(protocol), source=source, destination=destination, interface=interface, **fields
    )
    return Direction[direction.upper()], packet


@pytest.mark.parametrize("number", range(1, 21))
def test_emulated_firewall_agrees_with_the_compiled_rules(recordings, tmp_path, number):
    (case,) = recordings.glob(f"{number:02}-*")
    (tmp_path / "nodes/pve2").mkdir(parents=True)
    for file in (recordings / "corosync.conf", *case.glob("*.fw")):
        folder = tmp_path / "nodes/pve2" if file.name == "host.fw" else tmp_path
        (folder / file.name).write_bytes(file.read_bytes())
    site = load_site([tmp_path])
    found = SiteFirewalls(site, ["pve1", "pve2", "pve3"])
    firewall = compile_node_firewall(
        found.shared,
        found.of("pve2"),
        node="pve2",
        host=None,
        cluster=site.cluster,
        management=ip_interface("192.168.40.12/24"),
    )
    verdicts = json.loads((case / "verdicts.json").read_text())
    assert len(verdicts) == 240
    assert {key: firewall.decide(*first_packet(key)).passes for key in verdicts} == verdicts
