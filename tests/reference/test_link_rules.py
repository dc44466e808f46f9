"""Compare the link rules that the planner and the diagnosis share with Linux bridges and bonds."""

from itertools import combinations_with_replacement, product

import pytest

from _mcast.config.link_rules import VlanMembership, is_lacp_mismatch, is_native_mismatch
from _mcast.engine.kernels import cache
from _mcast.errors import HostError
from support.reference import machine

VLANS = (10, 20)
# Each port has an untagged VLAN and, if it is a trunk, its allowed VLANs.
PORTS = [(10, None), (20, None), (10, VLANS), (20, VLANS), (None, VLANS), (None, (20,)), (10, (20,))]
# A bond with min_links 2 has no carrier unless LACP bundles both members.
BONDS = {
    "active": "mode 802.3ad lacp_rate fast min_links 2",
    "passive": "mode 802.3ad lacp_rate fast min_links 2 lacp_active off",
    "off": "mode balance-xor",
}


@pytest.fixture
def measure():
    try:
        kernel = cache.find()
    except HostError as error:
        pytest.skip(str(error))
    guest = machine.GUEST.with_name("broadcast_guest.py")

    def run(cases):
        result = machine.run_cached(kernel, {"cases": cases}, machine.CACHE / "reference", guest)
        return [set(map(tuple, pairs)) for pairs in result["pairs"]]

    return run


def linked_bridges(number, ports, bonds=()):
    """Return a job with two linked bridges, a and b, that each have one host in every VLAN."""
    ends = ("up1", "up2") if bonds else ("up0",)
    links = [f"link add {end} netns a-{number} type veth peer name {end} netns b-{number}" for end in ends]
    steps, hosts = [], {}
    for index, side in enumerate("ab"):
        commands = ["link add br0 up type bridge vlan_filtering 1 vlan_default_pvid 0"]
        if bonds:
            commands.append(f"link add up0 type bond miimon 100 {BONDS[bonds[index]]}")
            commands += ["link set up1 master up0", "link set up2 master up0"]
        commands.append("link set up0 master br0 up")
        untagged, allowed = ports[index]
        vlans = [
            f"vlan add dev up0 vid {vlan}{' pvid untagged' if vlan == untagged else ''}"
            for vlan in allowed or (untagged,)
        ]
        for vlan in VLANS:
            host = f"{side}{vlan}"
            hosts[host] = (f"{host}-{number}", "eth")
            links.append(
                f"link add eth netns {host}-{number} type veth peer name {host} netns {side}-{number}"
            )
            commands.append(f"link set {host} master br0 up")
            vlans.append(f"vlan add dev {host} vid {vlan} pvid untagged")
            address = f"address add 10.0.0.{vlan + index}/24 dev eth"
            steps.append((f"{host}-{number}", "ip", ["link set eth up", address]))
        steps += [(f"{side}-{number}", "ip", commands), (f"{side}-{number}", "bridge", vlans)]
    namespaces = [f"{name}-{number}" for name in ("a", "b", *hosts)]
    return {"namespaces": namespaces, "steps": [("", "ip", links), *steps], "hosts": hosts}


@pytest.mark.slow
def test_vlan_rules_predict_the_vlan_in_which_frames_arrive(measure):
    links = list(combinations_with_replacement(PORTS, 2))
    measured = measure([linked_bridges(number, ports) for number, ports in enumerate(links)])
    for ports, real in zip(links, measured, strict=True):
        ends = {
            side: VlanMembership(untagged=untagged, allows=allowed and allowed.__contains__)
            for side, (untagged, allowed) in zip("ab", ports, strict=True)
        }
        for (near, far), vlan in product(("ab", "ba"), VLANS):
            arrived = next((other for other in VLANS if (f"{near}{vlan}", f"{far}{other}") in real), None)
            tag = ends[near].egress(vlan)
            if ends[far].allows is None and tag == ends[far].untagged:
                # Linux is one of the platforms whose access ports accept the tag of their own VLAN.
                assert (ends[far].ingress(tag), arrived) == (None, vlan)
                continue
            assert (None if tag is None else ends[far].ingress(tag)) == arrived, (ports, near, vlan)
            if arrived is not None:
                assert is_native_mismatch(ends[near], ends[far], vlan) == (arrived != vlan)


@pytest.mark.slow
def test_lacp_rule_predicts_which_bonds_form(measure):
    # Linux 6.1 bundles two passive bonds, although a passive end must not start the negotiation (IEEE
    # 802.1AX-2014, 6.4.1), so the kernel is not a reference for that pair.
    modes = [bonds for bonds in product(BONDS, repeat=2) if bonds != ("passive", "passive")]
    measured = measure([linked_bridges(number, [PORTS[0]] * 2, bonds) for number, bonds in enumerate(modes)])
    failed = {bonds for bonds, real in zip(modes, measured, strict=True) if ("a10", "b10") not in real}
    assert failed == {bonds for bonds in modes if is_lacp_mismatch(*bonds)}
