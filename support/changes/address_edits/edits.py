"""Derive an edit from a seed. The edits have no labels, because a kernel shows their effect."""

from copy import deepcopy
from ipaddress import IPv4Interface
from random import Random
from typing import NamedTuple

from support.changes.address_edits.site import (
    GATEWAY_KINDS,
    GUESTS,
    MANAGEMENT,
    NODES,
    STORAGE,
    UNUSED,
    VLANS,
    Address,
    Port,
    Site,
    healthy_site,
    node_address,
)


class Case(NamedTuple):
    name: str
    old: Site
    new: Site


def _remembered(rng: Random) -> list[str]:
    """Return all nodes, or sometimes only a part of them."""
    return rng.sample(NODES, rng.choice((0, 2, 3, 3, 3, 3)))


def _allowed(port: Port) -> set[int]:
    assert port.allowed is not None
    return port.allowed


def add_tagged_network(site: Site, rng: Random) -> None:
    for node in rng.sample(NODES, rng.choice((2, 3))):
        site.addresses[node, UNUSED] = Address(value=node_address(node, UNUSED), tag=UNUSED)
    for node in _remembered(rng):
        _allowed(site.ports[node, "eno1"]).add(UNUSED)


def add_network_on_spare_cards(site: Site, rng: Random) -> None:
    mtu = rng.choice((1500, 1500, 9000))
    for node in NODES:
        site.addresses[node, UNUSED] = Address(value=node_address(node, UNUSED), card="eno2", mtu=mtu)
    for node in _remembered(rng):
        site.ports[node, "eno2"].untagged = UNUSED


def renumber_vlan(site: Site, rng: Random) -> None:
    network = rng.choice((MANAGEMENT, STORAGE))
    for node in _remembered(rng):
        port = site.ports[node, "eno1"]
        port.allowed = _allowed(port) - {network} | {UNUSED}
        if port.untagged == network:
            port.untagged = UNUSED
    for node in NODES:
        if site.addresses[node, network].tag:
            site.addresses[node, network].tag = UNUSED
    if network == MANAGEMENT and rng.random() < 0.5:
        site.gateway_vlan = UNUSED


def change_tagging(site: Site, rng: Random) -> None:
    native, tag = (MANAGEMENT, 0) if site.addresses["pve1", MANAGEMENT].tag else (1, MANAGEMENT)
    for node in NODES:
        site.ports[node, "eno1"].untagged = native
        _allowed(site.ports[node, "eno1"]).add(native)
    for node in _remembered(rng):
        site.addresses[node, MANAGEMENT].tag = tag


def move_storage_to_spare_cards(site: Site, rng: Random) -> None:
    for node in NODES:
        site.addresses[node, STORAGE] = Address(value=node_address(node, STORAGE), card="eno2")
    for node in _remembered(rng):
        site.ports[node, "eno2"].untagged = STORAGE
        _allowed(site.ports[node, "eno1"]).discard(STORAGE)


def prune_trunk(site: Site, rng: Random) -> None:
    allowed = rng.choice([port.allowed for port in site.ports.values() if port.allowed])
    allowed.remove(rng.choice(sorted(allowed)))


def change_other_port(site: Site, rng: Random) -> None:
    port = rng.choice([port for (device, _), port in site.ports.items() if device not in NODES])
    if rng.random() < 0.5:
        port.is_down = True
    else:
        port.untagged = rng.choice((MANAGEMENT, STORAGE, GUESTS))


def delete_vlan(site: Site, rng: Random) -> None:
    rng.choice([*site.vlans.values(), *site.bridge_vlans.values()]).remove(rng.choice(VLANS))


def change_address(site: Site, rng: Random) -> None:
    suffix = rng.choice(("12/24", "21/24", "11/25", "11/30", "200/25"))
    site.addresses["pve1", STORAGE].value = IPv4Interface(f"10.51.{STORAGE}.{suffix}")


def move_ring_ports(site: Site, rng: Random) -> None:
    for node in rng.sample(NODES, rng.choice((2, 3, 3))):
        site.ports[node, "eno3"].untagged = UNUSED


EDITS = (
    add_tagged_network,
    add_network_on_spare_cards,
    renumber_vlan,
    change_tagging,
    move_storage_to_spare_cards,
    prune_trunk,
    change_other_port,
    delete_vlan,
    change_address,
    move_ring_ports,
)


def generate(seed: int) -> Case:
    """Return the case of a seed. The kinds of edit take turns, and some sites already have a fault."""
    rng = Random(seed)
    old = healthy_site(rng.choice(GATEWAY_KINDS), switches=rng.choice((1, 2)), is_tagged=rng.random() < 0.5)
    if rng.random() < 0.15:
        _allowed(old.ports["pve3", "eno1"]).remove(STORAGE)
    edit = EDITS[seed % len(EDITS)]
    new = deepcopy(old)
    while new == old:
        edit(new, rng)
    return Case(edit.__name__, old, new)
