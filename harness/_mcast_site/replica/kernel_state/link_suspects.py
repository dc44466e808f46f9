"""Finds the suspects among the interfaces of a host."""

import hashlib
from collections.abc import Iterator
from itertools import product

from _mcast.algorithms import group_by
from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.net.wire import ipv6
from _mcast_site.model.devices import STANDARD_MTU
from .comparison import HostNetworkState, PeerComparison, PeerHost, SuspectDraft
from .link_listing import ListedLink
from .links import (
    CREATION_OPTIONS,
    LOOPBACK_MTU,
    MASTER_KINDS,
    Links,
    add_address,
    bottom_up,
    create_link,
    default_vlans,
    embedded_mac,
    is_bond_member,
    lower_links,
    set_link,
    stack,
    vlan_commands,
)
from .model import StateClass

_IDENTITY = {"vlan": "id protocol", "vxlan": "id group dstport", "bond": "mode", "ipvlan": "mode"}
"""The options that must agree between hosts, and that only a new interface can change."""
_NO_VLAN = "none"
_NO_MASTER = ""


def identities(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the interfaces that were created with another VLAN ID, tunnel endpoint or mode."""
    for link in comparison.links.values():
        for key in _IDENTITY.get(link.kind, "").split():
            if link.is_stand_in or key not in link.data:
                continue
            current = link.data[key]
            expected, remark = _expected_identity(comparison, link, key)
            if expected != current:
                yield SuspectDraft(
                    state_class=StateClass.LINK,
                    text=f"the {link.kind} {key} {current} of {link.name}{remark}",
                    row=link.quote(link.kind, key, current),
                    commands=_recreate(comparison.host, link, **{key: expected}),
                    undo=_recreate(comparison.host, link),
                )


def _expected_identity(comparison: PeerComparison, link: ListedLink, key: str) -> tuple[str, str]:
    """Return the value that an option of ``ip link add`` should have, and a remark that names a peer."""
    peer_values = {}
    for peer_name, peer_link in comparison.counterparts(link).items():
        is_comparable = peer_link.kind == link.kind and not peer_link.is_stand_in
        if is_comparable and key in peer_link.data:
            peer_values[peer_name] = peer_link.data[key]
    # The name of a VLAN interface usually ends with the intended ID.
    default = link.name.rpartition(".")[2] if key == "id" else CREATION_OPTIONS[link.kind][key]
    return comparison.consensus(link.data[key], peer_values, default)


def extra_interfaces(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the unused interfaces on top of the cluster's interfaces, which can take away their frames."""
    host = comparison.host
    for link in host.links.values():
        is_stacked = link.kind != "veth" and link.parent in host.cluster_links
        if is_stacked and host.is_free(link) and not comparison.counterparts(link):
            delete, *undo = _recreate(host, link)
            text = f"the additional {link.kind} interface {link.name} on {link.parent}"
            yield SuspectDraft(
                state_class=StateClass.LINK,
                text=text,
                row=link.quote(link.kind),
                commands=[delete],
                undo=undo,
            )


def _recreate(host: HostNetworkState, link: ListedLink, **changed: str) -> list[LinuxCommand]:
    """Return the commands that delete an interface, and restore it and its dependents with other options."""
    deleted_names = set(host.above(link))
    creation = create_link(link, host.links)
    commands = [command("ip", "link", "del", "dev", link.name)]
    for step in host.steps:
        argv = step.command.argv
        names_deleted_interface = not deleted_names.isdisjoint(argv)
        is_routing_rule = "rule" in argv[:3]  # A rule outlives the interface that it names.
        if step.command == creation:
            commands.append(create_link(link, host.links, **changed))
        elif names_deleted_interface and not is_routing_rule:
            commands.append(step.command)
    return commands


def missing_interface(host: HostNetworkState, peer: PeerHost, top: ListedLink) -> SuspectDraft | None:
    """Return the suspect for a peer's interface that the host lacks, with any missing interfaces below it.

    Return None if the host has no interface to build on, or uses one of the names for another interface.
    """
    layers = stack(top, peer.host.links)
    present = [link for link in layers if link.name in peer.own_names]
    missing = [link for link in layers if link.kind and link.name not in peer.own_names]
    missing_names = {link.name for link in missing}
    is_name_taken = not missing_names.isdisjoint(host.links)
    if top not in missing or not present or is_name_taken:
        return None

    # The existing interfaces that become ports of a new bridge or bond, by their names on this host.
    ports = {peer.own_names[link.name]: link for link in present if link.master in missing_names}
    # A bond accepts only members that are down.
    bond_members = [name for name, link in ports.items() if is_bond_member(link, peer.host.links)]
    commands = [set_link(host.links[name], "down") for name in bond_members]
    commands += _copied_commands(peer, missing_names, set(ports))
    undo = [command("ip", "link", "del", "dev", link.name) for link in missing]

    # No line shows the missing interface, so the suspect cites the highest interface that exists.
    highest_present = host.links[peer.own_names[present[0].name]]
    return SuspectDraft(
        state_class=StateClass.LINK,
        text=f"the missing interface {top.name}",
        row=highest_present.address_row.quoting("no link", top.name),
        commands=commands,
        undo=undo,
        blocks=[(top.name, 4), (top.name, 6)],
    )


def _copied_commands(peer: PeerHost, interfaces: set[str], ports: set[str]) -> Iterator[LinuxCommand]:
    """Yield the commands that create some of a peer's interfaces, with the host's own interface names.

    The MAC address is specific to the peer, and the ``ports`` keep their settings except for the VLANs.
    """
    for step in peer.host.steps:
        argv = tuple(peer.own_names.get(word, word) for word in step.command.argv)
        subcommand = argv[1]
        names_interface = not interfaces.isdisjoint(argv)
        names_port = not ports.isdisjoint(argv)
        is_link_setting = subcommand == "link" and names_interface and "address" not in argv
        is_vlan_setting = subcommand == "vlan" and (names_interface or names_port)
        if is_link_setting or is_vlan_setting:
            yield LinuxCommand(argv)


def duplicate_macs(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the MAC addresses that a peer also uses, unless only the peer shows signs of a change."""
    host = comparison.host
    owners = (link for link in bottom_up(host.links) if link.mac and not is_bond_member(link, host.links))
    for mac, links in group_by(owners, lambda link: link.mac).items():
        other_users = [peer.host for peer in comparison.peers if _uses_mac(peer.host, mac)]
        if not other_users:
            continue
        original = _original_mac(host, mac)
        only_peers_have_changed = not original and all(_original_mac(user, mac) for user in other_users)
        if only_peers_have_changed:
            continue
        unique = original or _generated_mac(host, mac)
        text = f"the MAC address {mac} of {links[0].name}, which {other_users[0].name} also uses"
        commands = [set_link(link, "address", unique) for link in links]
        undo = [set_link(link, "address", mac) for link in links]
        yield SuspectDraft(
            state_class=StateClass.LINK,
            text=text,
            row=links[0].quote("link/ether", mac),
            commands=commands,
            undo=undo,
        )


def _uses_mac(host: HostNetworkState, mac: str) -> bool:
    return any(link.mac == mac for link in host.links.values())


def _generated_mac(host: HostNetworkState, replaced: str) -> str:
    """Return a locally administered address that differs between hosts, but is the same in every run."""
    digest = hashlib.sha256(f"{host.name} {replaced}".encode()).digest()
    return "02:" + digest[:5].hex(":")


def _original_mac(host: HostNetworkState, mac: str) -> str:
    """Return the address that an interface had before this one, or an empty string if none is known."""
    for link in host.links.values():
        if link.mac != mac or is_bond_member(link, host.links):
            continue
        # The permanent address survives a change, and so does a link-local address that was derived earlier.
        candidates = [link.general.get("permaddr", "")]
        candidates += [embedded_mac(address) for address in link.addresses]
        for candidate in candidates:
            if candidate and candidate != mac:
                return candidate
    return ""


def masters(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the interfaces that are missing from their bridge or bond, or that should not be in one."""
    for link in comparison.links.values():
        expected = _expected_master(comparison, link)
        if expected != link.master:
            yield _wrong_master(comparison, link, expected)


def _wrong_master(comparison: PeerComparison, link: ListedLink, expected: str) -> SuspectDraft:
    """Return the suspect whose reset gives an interface the ``expected`` master, or none if that is empty."""
    links = comparison.links
    if link.master:
        named_master = links[link.master]
        text = f"the membership of {link.name} in {named_master.name}"
        row = link.quote(f"master {link.master}")
    else:
        named_master = links[expected]
        text = f"the missing membership of {link.name} in {named_master.name}"
        row = link.quote("nomaster")
    old_master = links.get(link.master)
    new_master = links.get(expected)
    commands = _move(link, old=old_master, new=new_master)
    if new_master is not None:
        commands += _copy_port_vlans(comparison, link, new_master)
    draft = SuspectDraft(
        state_class=StateClass.BRIDGE if named_master.kind == "bridge" else StateClass.LINK,
        text=text,
        row=row,
        commands=commands,
        undo=_move(link, old=new_master, new=old_master),
    )
    if named_master.kind == "vrf":
        draft.blocks = [(link.name, 4), (link.name, 6)]
    return draft


def _copy_port_vlans(comparison: PeerComparison, port: ListedLink, bridge: ListedLink) -> list[LinuxCommand]:
    """Return the commands that replace the default VLAN of a new port with the VLANs of a peer's port."""
    peer_vlans = [other.vlans for other in comparison.counterparts(port).values() if other.vlans]
    if bridge.vlans is None or not peer_vlans:
        return []
    # A default VLAN gets the flags None, which deletes it, unless the peer's port has it too.
    changes: dict[int, str | None] = dict.fromkeys(default_vlans(bridge, comparison.links))
    changes.update(peer_vlans[0])
    return list(vlan_commands(port, changes))


def _expected_master(comparison: PeerComparison, link: ListedLink) -> str:
    """Return the bridge, bond or VRF to which an interface should belong, or an empty string."""
    host, links = comparison.host, comparison.links
    usual = _usual_master(comparison, link)
    carries_cluster_address = any(top.name in host.above(link) for top, _ in host.cluster_addresses)
    if carries_cluster_address:
        # A port of a bridge or a bond cannot use an address of its own, but a member of a VRF can.
        has_foreign_master = link.master and link.master not in host.cluster_links
        if has_foreign_master and links[link.master].kind != "vrf":
            return _NO_MASTER
        # The interface keeps its master only if it has one on most hosts.
        return link.master if usual else _NO_MASTER
    if usual:
        can_have_ports = links[usual].kind in MASTER_KINDS
        return usual if can_have_ports else link.master
    # Remove a port from the cluster's bridge or bond only if the peers have fewer ports.
    is_cluster_port = link.master in host.cluster_links
    if is_cluster_port and _has_more_ports_than_peers(comparison, links[link.master]):
        return _NO_MASTER
    return link.master


def _usual_master(comparison: PeerComparison, link: ListedLink) -> str:
    """Return the host's name for the master that an interface has on most hosts, or an empty string."""
    peer_masters = {}
    for peer in comparison.peers:
        peer_link = peer.links.get(link.name)
        if peer_link is None or peer_link.kind != link.kind:
            continue
        if peer_link.master in peer.own_names:
            peer_masters[peer.name] = peer.own_names[peer_link.master]
        elif peer_link.master:
            # A master without a counterpart is a difference in design, which says nothing about this host.
            peer_masters[peer.name] = link.master
        else:
            peer_masters[peer.name] = _NO_MASTER
    # In a tie, having a master wins over having none.
    default = link.master or max(peer_masters.values(), default=_NO_MASTER)
    master, _ = comparison.consensus(link.master, peer_masters, default)
    return master


def _has_more_ports_than_peers(comparison: PeerComparison, master: ListedLink) -> bool:
    """Return whether every peer has a corresponding bridge or bond, with fewer ports but at least one."""
    port_count = len(lower_links(master, comparison.links))
    for peer in comparison.peers:
        peer_master = peer.links.get(master.name)
        if peer_master is None or peer_master.kind != master.kind:
            return False
        peer_port_count = len(lower_links(peer_master, peer.host.links))
        if not 0 < peer_port_count < port_count:
            return False
    return True


def _move(link: ListedLink, old: ListedLink | None, new: ListedLink | None) -> list[LinuxCommand]:
    """Return the commands that change the master of an interface."""
    old_kind = old.kind if old else ""
    new_kind = new.kind if new else ""
    commands = [set_link(link, "master", new.name) if new else set_link(link, "nomaster")]
    if new_kind == "bond":  # A bond accepts only members that are down.
        commands.insert(0, set_link(link, "down"))
    elif old_kind == "bond" and link.is_up:  # A bond shuts a member down when it releases it.
        commands.append(set_link(link, "up"))
    if "vrf" in {old_kind, new_kind}:
        # The kernel restarts the interface, which removes its IPv6 addresses.
        ipv6 = [address for address in link.routable if address.value.version == 6]
        commands += [add_address(address, verb="replace") for address in ipv6]
    return commands


def mtus(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the MTUs that differ. Interfaces that have inherited an MTU from each other form one suspect."""
    links = comparison.links
    targets: dict[str, str] = {}
    remarks: dict[str, str] = {}
    for link in links.values():
        targets[link.name], remarks[link.name] = _expected_mtu(comparison, link)
    differing = [link for link in bottom_up(links) if targets[link.name] != str(link.mtu)]
    for group in _group_by_inheritance(differing, links, targets):
        changed = []  # A bond sets the MTU of its members, so they need no command.
        for link in differing:
            follows_bond = is_bond_member(link, links) and link.master in group
            if link.name in group and not follows_bond:
                changed.append(link)
        if not changed:
            continue
        lowest = changed[0]
        draft = _wrong_mtu(comparison, changed, target=targets[lowest.name], remark=remarks[lowest.name])
        if lowest.mtu < ipv6.MIN_MTU:  # The kernel removes the IPv6 addresses of such an interface.
            draft.blocks = [(name, 6) for name in group]
        yield draft


def _wrong_mtu(
    comparison: PeerComparison, stacked: list[ListedLink], *, target: str, remark: str
) -> SuspectDraft:
    """Return the suspect for some interfaces with the same MTU. It names the first, which is the lowest."""
    lowest = stacked[0]
    return SuspectDraft(
        state_class=StateClass.LINK,
        text=f"the MTU {lowest.mtu} of {lowest.name}{remark}",
        row=lowest.quote("mtu", lowest.mtu),
        commands=[set_link(link, "mtu", target) for link in stacked],
        undo=[set_link(link, "mtu", lowest.mtu) for link in stacked],
        is_shared=any(other.mtu == lowest.mtu for other in comparison.counterparts(lowest).values()),
    )


def _group_by_inheritance(
    differing: list[ListedLink], links: Links, targets: dict[str, str]
) -> list[set[str]]:
    """Group the stacked interfaces that have the same MTU and the same target. Lower ones must come first."""
    groups: list[set[str]] = []
    for link in differing:
        inherited_from = set()
        for lower in lower_links(link, links):
            if lower.mtu == link.mtu and targets[lower.name] == targets[link.name]:
                inherited_from.add(lower.name)
        # The interface merges the groups of all interfaces from which it has inherited its MTU.
        merged = {link.name}
        unrelated = []
        for group in groups:
            if group.isdisjoint(inherited_from):
                unrelated.append(group)
            else:
                merged |= group
        groups = [*unrelated, merged]
    return groups


def _expected_mtu(comparison: PeerComparison, link: ListedLink) -> tuple[str, str]:
    """Return the MTU that an interface should have, and a remark that names a peer that has it."""
    default = LOOPBACK_MTU if link.name == "lo" else STANDARD_MTU
    peer_mtus = {name: other.mtu for name, other in comparison.counterparts(link).items()}
    # In a tie, the default wins if a host has it, and otherwise the largest MTU does.
    all_mtus = [link.mtu, *peer_mtus.values()]
    usual = default if default in all_mtus else max(all_mtus)
    peer_values = {name: str(mtu) for name, mtu in peer_mtus.items()}
    target, remark = comparison.consensus(str(link.mtu), peer_values, str(usual))
    # A small MTU is suspect even if all hosts have it, unless it leaves room for the headers of a tunnel.
    is_tunnel = any(_may_be_tunnel(layer) for layer in stack(link, comparison.links))
    minimum = ipv6.MIN_MTU if is_tunnel or link.name == "lo" else default
    if int(target) < minimum:
        return str(default), ""
    return target, remark


def _may_be_tunnel(link: ListedLink) -> bool:
    """Return whether an interface is a VXLAN, or an adapter that stands in for an unsupported kind."""
    return link.kind == "vxlan" or (link.is_stand_in and not link.kind)


def link_states(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the interfaces that are down, and the adapters that have no carrier."""
    host = comparison.host
    for link in bottom_up(host.links):
        # Only an adapter has a carrier of its own.
        is_adapter = not link.kind
        lacks_carrier = is_adapter and "LOWER_UP" not in link.flags
        if link.is_up and not lacks_carrier:
            continue
        # A VLAN goes down and comes up with its parent.
        if link.kind == "vlan" and not host.links[link.parent].is_up:
            continue
        peer_carriers = ["LOWER_UP" in other.flags for other in comparison.counterparts(link).values()]
        # An unused interface is probably a spare, unless it works on most peers.
        works_on_most_peers = sum(peer_carriers) * 2 > len(peer_carriers)
        is_unused = link.name != "lo" and host.is_free(link)
        if is_unused and not works_on_most_peers:
            continue
        yield _wrong_state(host, link, is_shared=not all(peer_carriers))


def _wrong_state(host: HostNetworkState, link: ListedLink, *, is_shared: bool) -> SuspectDraft:
    """Return the suspect for an interface that is down, or that is up without a carrier."""
    flags = ",".join(sorted(link.flags))
    row = link.quote(f"<{flags}>", "state", link.general.get("state", "DOWN"))
    if link.is_up:
        text = f"the missing carrier of {link.name}"
        return SuspectDraft(
            state_class=StateClass.LINK, text=text, row=row, is_shared=is_shared, connects=link.name
        )
    return SuspectDraft(
        state_class=StateClass.LINK,
        text=f"the state DOWN of {link.name}",
        row=row,
        commands=[set_link(link, "up")],
        undo=[set_link(link, "down")],
        is_shared=is_shared,
        blocks=list(product(host.above(link), (4, 6))),  # Each interface loses both IP versions.
    )


def vlans(comparison: PeerComparison) -> Iterator[SuspectDraft]:
    """Yield the bridge VLANs that are missing, or that have other flags than on the peers."""
    for link in comparison.links.values():
        if link.vlans is None or link.vlan_row is None:
            continue
        current = link.vlans
        changes = _expected_vlans(comparison, link, current)
        for add in vlan_commands(link, changes):
            ids_text, ids = _added_vlans(add)
            first_id = ids[0]
            new_flags = changes[first_id]  # All VLANs of one command get the same flags.
            problem = "flags of" if first_id in current else "missing"
            expected = new_flags or "tagged"
            yield SuspectDraft(
                state_class=StateClass.BRIDGE,
                text=f"the {problem} VLAN {ids_text} on {link.name} (expected: {expected})",
                row=link.vlan_row,
                commands=[add],
                undo=_undo_vlans(link, current, ids, sets_pvid="pvid" in new_flags),
            )


def _undo_vlans(
    link: ListedLink, current: dict[int, str], ids: range, *, sets_pvid: bool
) -> list[LinuxCommand]:
    """Return the commands that give some VLANs their ``current`` flags again, or delete the added ones."""
    old_flags = {vlan: current.get(vlan) for vlan in ids}
    if sets_pvid:  # An interface has only one PVID, so the old one must be restored too.
        old_pvid = {vlan: flags for vlan, flags in current.items() if "pvid" in flags}
        old_flags.update(old_pvid)
    return list(vlan_commands(link, old_flags))


def _added_vlans(add: LinuxCommand) -> tuple[str, range]:
    """Return the ID or range in the command "bridge vlan add dev NAME vid IDS", as text and as numbers."""
    after_name = add.argv[5:]
    text = after_name[after_name.index("vid") + 1]
    first, _, last = text.partition("-")
    return text, range(int(first), int(last or first) + 1)


def _expected_vlans(comparison: PeerComparison, link: ListedLink, current: dict[int, str]) -> dict[int, str]:
    """Return the VLANs to add or to change. An additional VLAN is harmless unless it displaces the PVID."""
    vlans_by_peer = {}
    for peer_name, peer_link in comparison.counterparts(link).items():
        if peer_link.vlans is not None:
            vlans_by_peer[peer_name] = peer_link.vlans
    if not vlans_by_peer:
        return _vlans_without_peers(link, comparison.links, current)

    differing: set[int] = set()
    for peer_vlans in vlans_by_peer.values():
        differing.update(vlan for vlan, flags in peer_vlans.items() if current.get(vlan) != flags)
    default = default_vlans(link, comparison.links)
    changes = {}
    for vlan in differing:
        current_flags = current.get(vlan, _NO_VLAN)
        peer_flags = {name: peer_vlans.get(vlan, _NO_VLAN) for name, peer_vlans in vlans_by_peer.items()}
        # In a tie, an existing VLAN gets its default flags, and a missing VLAN is added.
        if vlan in current:
            tie_breaker = default.get(vlan, "")
        else:
            flags_in_use = [flags for flags in peer_flags.values() if flags != _NO_VLAN]
            tie_breaker = flags_in_use[0]
        usual_flags, _ = comparison.consensus(current_flags, peer_flags, tie_breaker)
        if usual_flags not in {_NO_VLAN, current_flags}:
            changes[vlan] = usual_flags
    return changes


def _vlans_without_peers(link: ListedLink, links: Links, current: dict[int, str]) -> dict[int, str]:
    """Return the VLANs that a port lacks: those of the interfaces on top of its bridge, and a PVID."""
    bridge = link.name if link.kind == "bridge" else link.master
    needed = {}
    for upper in links.values():
        vlan = upper.data.get("id", "")
        is_vlan_id = vlan.isdecimal() and len(vlan) < 5
        if upper.parent == bridge and is_vlan_id and int(vlan) not in current:
            needed[int(vlan)] = ""  # A VLAN without flags is tagged.
    has_pvid = any("pvid" in flags for flags in current.values())
    if not has_pvid:
        needed |= default_vlans(link, links)
    return needed
