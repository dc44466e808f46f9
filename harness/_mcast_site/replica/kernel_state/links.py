"""Selects the interfaces that a replica needs, and generates the commands that create and configure them."""

import re
from collections.abc import Collection, Iterator, Mapping
from ipaddress import IPv6Address

from _mcast.algorithms import group_by
from _mcast.config.linux_commands import LinuxCommand, command
from _mcast.plan.resolve.reachability import breadth_first_search
from _mcast_site.collect.boot_scripts import GUEST_INTERFACE
from _mcast_site.ingest.outputs.hosts.iproute2.links import ADDRESS_FLAGS
from _mcast_site.model.devices import STANDARD_MTU
from _mcast_site.model.vlan_ranges import merge_ranges
from .link_listing import LinkAddress, ListedLink
from .listings import Recording, StateOption, defaults, option_words
from .model import RestoreStep, StateClass

Links = Mapping[str, ListedLink]
_OptionValues = dict[str, tuple[str, str]]
"""The recorded value and the default of each option, by keyword."""

LOOPBACK_MTU = 65536
MASTER_KINDS = frozenset({"bond", "bridge", "vrf"})
CREATION_OPTIONS = {
    "bond": defaults("""mode= miimon downdelay xmit_hash_policy=layer2 fail_over_mac=none resend_igmp=1
        num_grat_arp=1 lp_interval=1 packets_per_slave=1 tlb_dynamic_lb=1 use_carrier=1 lacp_rate=slow"""),
    "bridge": defaults("vlan_default_pvid=1"),
    "dummy": {},
    "ipvlan": defaults("mode="),
    "macvlan": defaults("mode="),
    "veth": {},
    "vlan": defaults("protocol=802.1Q id="),
    "vrf": defaults("table="),
    "vxlan": defaults("id= group= remote= local= dev= dstport= ttl tos ageing=300 df=unset"),
}
"""The kinds of interface that a replica can create, and the defaults of the options of ``ip link add``."""
_KIND_OPTIONS = {
    "bond": defaults("all_slaves_active"),
    "bridge": defaults("""ageing_time=30000 vlan_filtering vlan_protocol=802.1Q group_fwd_mask
        no_linklocal_learn mcast_snooping=1 mcast_vlan_snooping mcast_router=1 mcast_query_use_ifaddr
        mcast_hash_max=4096 mcast_last_member_count=2 mcast_startup_query_count=2
        mcast_membership_interval=26000 mcast_querier_interval=25500 mcast_query_interval=12500
        mcast_query_response_interval=1000 mcast_igmp_version=2 mcast_mld_version=1 mcast_querier
        mcast_last_member_interval=100 nf_call_iptables nf_call_ip6tables nf_call_arptables"""),
    "macvlan": defaults("mode=bridge"),
}
_PORT_OPTIONS = defaults("""hairpin=off guard=off root_block=off fastleave=off learning=on flood=on
    proxy_arp=off proxy_arp_wifi=off mcast_router=1 mcast_flood=on bcast_flood=on mcast_to_unicast=off
    neigh_suppress=off vlan_tunnel=off isolated=off locked=off""")
_STRUCTURAL = frozenset({"vlan_filtering", "vlan_protocol", "mcast_querier"})
_IRRELEVANT_GENERAL = re.compile(
    r"mtu|master|link_type|address|brd|peer|permaddr|state|mode|group|addrgenmode|qdisc|qlen|promiscuity|allmulti"
    r"|m(?:in|ax)mtu|num[rt]xqueues|[gt][sr]o_\w+|link-netns(?:id)?|parent(?:bus|dev)|port(?:id|name)|switchid"
    r"|netns-immutable|(?:head|tail)room|protodown"
)
_IRRELEVANT_DATA = re.compile(
    # Status and statistics.
    r"\w+_timer|\w+_id|port_no|root_\w+|designated_\w+|topology_\w+|config_pending|fdb_n_learned|state|\w+_str"
    r"|\w*_stats_\w+|mii_status|link_failure_count|perm_hwaddr|active_slave|\w*bcqueuelen|bclim|mcast_fast_leave"
    r"|mcast_querier_ipv[46]_\w+|churn_\w+"
    # Settings of spanning tree, LACP and link monitoring, each of which has an assumption of its own.
    r"|stp_\w+|forward_delay|hello_time|max_age|prio(?:rity)?|cost|group_address|ad_\w+|lacp_\w+|min_links"
    r"|actor_port_prio|coupled_control|arp_\w+|ns_ip6_target|primary\w*|updelay|peer_notify_delay"
    # Settings that do not affect delivery, and the flags of a VLAN.
    r"|mcast_hash_elasticity|mcast_startup_query_interval|udp\w*csum\w*|localbypass|bridge|learning|table"
    r"|srcport|\w+-qos-map|<[A-Z_,]*>"
)
_OTHER_DEFAULTS = {"reserved_bits": "0xf7ffffff000000ff"}
"""The options that a replica cannot set, and whose default is neither 0 nor off."""
_UNIVERSAL_LOCAL_BIT = 0x02
_ADDRESS_KEYS = ("brd", "metric", "noprefixroute", "autojoin")
_KNOWN_ADDRESS_KEYS = re.compile(
    "|".join([*ADDRESS_FLAGS, *_ADDRESS_KEYS, "scope|proto|label|valid_lft|preferred_lft"])
)


def select_links(
    recording: Recording, links: Links, guest_ports: Collection[str] = (), *, has_lacp: bool = False
) -> dict[str, ListedLink]:
    """Return the interfaces of the replica, with stand-ins for the kinds that it cannot create.

    The interfaces of guests are left out, except those that connect the ``guest_ports`` to a bridge. Bonds
    run LACP only if the replica ``has_lacp`` on its switches. The selected ``links`` are edited in place.
    """
    selected = _needed_links(links, guest_ports)
    for link in selected.values():
        runs_lacp = has_lacp and link.data.get("mode") == "802.3ad"
        if link.name in guest_ports:  # The port becomes an adapter, which the lab connects to the guest.
            link.kind = ""
            link.parent = ""
            link.data = {}
        elif not runs_lacp:
            _replace_unsupported(recording, link, selected)
    # This needs a second pass, because the first one can change the kind of a master.
    for link in selected.values():
        has_usable_master = link.master in selected and selected[link.master].kind in MASTER_KINDS
        if not has_usable_master:
            _detach_from_master(link)
        _note_omissions(recording, link)
    return selected


def _needed_links(links: Links, guest_ports: Collection[str]) -> dict[str, ListedLink]:
    """Return the interfaces that are in use, and the supported ones that do not belong to a guest."""
    guest_paths = _guest_paths(links, guest_ports)
    parents = {link.parent for link in links.values() if link.kind != "veth"}
    needed = {}
    for name, link in links.items():
        is_in_use = link.routable or name in parents or name in guest_paths
        is_ordinary = _is_supported_or_port(link, links) and not _is_guest(link, links)
        if is_in_use or is_ordinary:
            needed[name] = link
    return needed


def _detach_from_master(link: ListedLink) -> None:
    """Remove the master of an interface, and its settings as a port. A bridge keeps its own VLANs."""
    link.master = ""
    link.port = {}
    if link.kind != "bridge":
        link.vlans = None


def _is_supported_or_port(link: ListedLink, links: Links) -> bool:
    """Return False for an interface that needs no stand-in while it is unused, such as sit0."""
    if link.kind in {*CREATION_OPTIONS, "team"}:
        return True
    is_ethernet_or_loopback = bool(link.mac) or link.name == "lo"
    if not link.kind and is_ethernet_or_loopback:
        return True
    return link.master in links and links[link.master].kind in MASTER_KINDS


def _guest_paths(links: Links, guest_ports: Collection[str]) -> set[str]:
    """Return the guests' ports, and the firewall bridges and veth pairs through which they are connected."""
    bridges = {links[name].master for name in guest_ports}
    needed = set(guest_ports) | bridges
    for link in links.values():
        is_on_firewall_bridge = link.master in bridges and GUEST_INTERFACE.fullmatch(link.master)
        if is_on_firewall_bridge and link.kind == "veth" and link.parent in links:
            needed |= {link.name, link.parent}
    return needed


def _is_guest(link: ListedLink, links: Links) -> bool:
    """Return whether an interface leads to a guest. The only uplink of a bridge can have such a name too."""
    if not GUEST_INTERFACE.fullmatch(link.name):
        return False
    master = links.get(link.master)
    may_be_uplink = link.kind == "veth" and re.fullmatch(r"veth\d{1,2}", link.name)
    if master is None or not may_be_uplink:
        return True
    port_names = [port.name for port in links.values() if port.master == link.master]
    has_other_uplink = any(not GUEST_INTERFACE.fullmatch(name) for name in port_names)
    return master.kind == "bridge" and has_other_uplink


def _replace_unsupported(recording: Recording, link: ListedLink, links: Links) -> None:
    """Turn an interface that a lab cannot create into a stand-in, and record the difference."""
    row = link.quote(link.kind)
    is_lacp_bond = link.kind == "bond" and link.data.get("mode") == "802.3ad"
    if link.kind == "team" or is_lacp_bond:
        reason = "an active-backup bond stands in for this aggregate, so LACP is not reproduced"
        recording.note(row, reason, effect="none")
        _turn_into_backup_bond(link)
    elif link.kind == "bond" and link.data.get("arp_interval", "0") != "0":
        reason = "this bond monitors the carrier in the replica, instead of its ARP targets"
        recording.note(row, reason, interface=link.name)
        link.data["miimon"] = "100"
    elif link.kind == "veth" and not _has_other_end(link, links):
        link.kind = ""  # The other end is not in the replica, so this end is an adapter.

    if not _can_create(link, links):
        reason = "a plain Ethernet adapter stands in for this interface and for the layers below it"
        recording.note(row, reason, interface=link.name)
        _turn_into_adapter(link)
    if link.kind == "vxlan":
        link.parent = link.data.get("dev", "")
        link.data.setdefault("ttl", "0")
        link.data.setdefault("dstport", "8472")  # This is the kernel's default port.
    if not link.kind or link.parent not in links:
        link.parent = ""


def _has_other_end(veth: ListedLink, links: Links) -> bool:
    return veth.parent in links and links[veth.parent].parent == veth.name


def _can_create(link: ListedLink, links: Links) -> bool:
    """Return whether an interface is an Ethernet adapter, or has a supported kind and any parent it needs."""
    if not link.kind:
        return bool(link.mac) or link.name == "lo"
    lacks_parent = link.kind in {"vlan", "macvlan", "ipvlan"} and link.parent not in links
    return link.kind in CREATION_OPTIONS and not lacks_parent


def _turn_into_backup_bond(link: ListedLink) -> None:
    active_member = link.data.get("active_slave", "")
    link.kind = "bond"
    link.is_stand_in = True
    link.data = {"mode": "active-backup", "miimon": "100", "active_slave": active_member}


def _turn_into_adapter(link: ListedLink) -> None:
    link.kind = ""
    link.is_stand_in = True
    link.data = {}
    link.flags = (link.flags - {"NOARP"}) | {"MULTICAST"}


def _note_omissions(recording: Recording, link: ListedLink) -> None:
    """Record the settings of an interface and of its addresses that the replica does not restore."""
    restored = {*CREATION_OPTIONS.get(link.kind, ()), *_KIND_OPTIONS.get(link.kind, ())}
    recording.note_unknown(link.row, link.general, _IRRELEVANT_GENERAL, interface=link.name)
    for unrestored in (_unrestored(link.data, restored), _unrestored(link.port, _PORT_OPTIONS)):
        recording.note_unknown(link.row, unrestored, _IRRELEVANT_DATA, interface=link.name)
    for address in link.addresses:
        recording.note_unknown(address.row, address.options, _KNOWN_ADDRESS_KEYS, interface=link.name)
    is_running = link.is_up and "LOWER_UP" in link.flags
    if is_running and link.data.get("stp_state", "0") != "0":
        reason = "spanning tree does not run in the replica, whose ports keep their recorded states"
        recording.note(link.quote("stp_state", link.data["stp_state"]), reason, effect="none")


def _unrestored(options: Mapping[str, str], restored_keys: Collection[str]) -> dict[str, str]:
    """Return the options that the replica does not set, except those that have their known default."""
    unrestored = {}
    for key, value in options.items():
        has_default = value == _OTHER_DEFAULTS.get(key)
        if key not in restored_keys and not has_default:
            unrestored[key] = value
    return unrestored


def lower_links(link: ListedLink, links: Links) -> list[ListedLink]:
    """Return the parent and the ports of an interface."""
    lower = []
    if link.parent and link.kind != "veth":  # The "parent" of a veth interface is the other end of the pair.
        lower.append(links[link.parent])
    if link.kind != "vrf":  # A VRF only selects the routing table of its members.
        lower += [port for port in links.values() if port.master == link.name]
    return lower


def stack(link: ListedLink, links: Links) -> list[ListedLink]:
    """Return an interface and all interfaces below it, from the top down."""
    names = breadth_first_search(
        link.name, lambda upper: [each.name for each in lower_links(links[upper], links)]
    )
    return [links[name] for name in names]


def bottom_up(links: Links) -> list[ListedLink]:
    """Return the interfaces in an order in which each follows the interfaces below it."""
    return sorted(links.values(), key=lambda link: len(stack(link, links)))


def is_bond_member(link: ListedLink, links: Links) -> bool:
    """Return whether an interface takes its MAC address and its MTU from a bond."""
    return bool(link.master) and links[link.master].kind == "bond"


def set_link(link: ListedLink, *words: object) -> LinuxCommand:
    """Return an ``ip link set`` command."""
    return command("ip", "link", "set", "dev", link.name, *words)


def create_link(link: ListedLink, links: Links, **changed: str) -> LinuxCommand:
    """Return the command that creates an interface, optionally with other values for some of its options."""
    data = link.data | changed
    non_default = [key for key, default in CREATION_OPTIONS[link.kind].items() if data.get(key) != default]
    words = option_words(data, non_default)
    if link.kind == "veth":
        words = ["peer", "name", link.parent]
    elif link.kind == "vxlan" and data.get("learning") == "off":
        words.append("nolearning")
    # A veth pair and a VXLAN name their other interface among the options.
    is_stacked = link.parent in links and link.kind not in {"veth", "vxlan"}
    parent = ["link", link.parent] if is_stacked else []
    return command("ip", "link", "add", *parent, "name", link.name, "type", link.kind, *words)


def creation_steps(links: Links) -> Iterator[RestoreStep]:
    """Yield the steps that create the interfaces, stack them and set their MTUs. They remain down."""
    ordered = bottom_up(links)
    yield from _steps_that_add(ordered, links)
    # The first member of a bond becomes its active member.
    for link in sorted(ordered, key=lambda link: not _is_active_member(link, links)):
        if link.master:
            yield link.row.step(set_link(link, "master", link.master))
    # A bond overwrites the MTU of its members, so they come last.
    for link in sorted(ordered, key=lambda link: is_bond_member(link, links)):
        if not _has_automatic_mtu(link, links):
            yield link.row.step(set_link(link, "mtu", link.mtu))


def _steps_that_add(ordered: list[ListedLink], links: Links) -> Iterator[RestoreStep]:
    """Yield the steps that add the interfaces other than adapters, and that set all MAC addresses."""
    created = set()
    for link in ordered:
        # The first end of a veth pair creates both.
        exists = link.kind == "veth" and link.parent in created
        if link.kind and not exists:
            created.add(link.name)
            yield link.row.step(create_link(link, links))
        # A VLAN and an ipvlan interface inherit their address, and follow it when it changes.
        inherits_mac = link.kind in {"vlan", "ipvlan"} and links[link.parent].mac == link.mac
        if link.mac and not inherits_mac:
            # A bond member shows the address of its bond, and lists its own as perm_hwaddr.
            own_mac = link.port.get("perm_hwaddr", link.mac)
            yield link.row.step(set_link(link, "address", own_mac))


def _has_automatic_mtu(link: ListedLink, links: Links) -> bool:
    """Return whether an interface is certain to get its recorded MTU without a command."""
    if link.kind == "vxlan":
        return False
    if link.name == "lo":
        return link.mtu == LOOPBACK_MTU
    if is_bond_member(link, links):
        return link.mtu == links[link.master].mtu
    return all(layer.mtu == STANDARD_MTU for layer in stack(link, links))


def _is_active_member(link: ListedLink, links: Links) -> bool:
    return bool(link.master) and links[link.master].data.get("active_slave") == link.name


def link_options(link: ListedLink, links: Links) -> Iterator[StateOption]:
    """Yield the options of an interface that can be changed while it is in use."""
    general = _general_options(link)
    yield from _as_options(
        link, state_class=StateClass.LINK, noun="option", prefix=set_link(link).argv, values=general
    )

    kind_class = StateClass.BRIDGE if link.kind == "bridge" else StateClass.LINK
    of_kind = _with_defaults(link.data, _KIND_OPTIONS.get(link.kind, {}))
    yield from _as_options(
        link,
        state_class=kind_class,
        noun="option",
        prefix=set_link(link, "type", link.kind).argv,
        values=of_kind,
    )

    if link.master and links[link.master].kind == "bridge":
        of_port = _port_options(link, links[link.master])
        prefix = ("bridge", "link", "set", "dev", link.name)
        yield from _as_options(
            link, state_class=StateClass.BRIDGE, noun="bridge port option", prefix=prefix, values=of_port
        )


def _general_options(link: ListedLink) -> _OptionValues:
    """Return the options of ``ip link set`` that do not depend on the kind of an interface."""
    options = {
        "arp": ("off" if "NOARP" in link.flags else "on", "on"),
        "multicast": ("on" if "MULTICAST" in link.flags else "off", "on"),
        "allmulticast": ("on" if "ALLMULTI" in link.flags else "off", "off"),
        "promisc": ("on" if "PROMISC" in link.flags else "off", "off"),
        "group": (link.general.get("group", "default"), "default"),
        "protodown": (link.general.get("protodown", "off"), "off"),
        "state": ("dormant" if link.general.get("state") == "DORMANT" else "up", "up"),
        "addrgenmode": ("none" if link.general.get("addrgenmode") == "none" else "eui64", "eui64"),
    }
    if link.mac and not link.is_stand_in:
        options["broadcast"] = (link.general.get("brd", "ff:ff:ff:ff:ff:ff"), "ff:ff:ff:ff:ff:ff")
    if link.name == "lo" or link.kind in {"dummy", "vrf", "ipvlan"}:  # These kinds have other defaults.
        del options["arp"], options["multicast"]
    return options


def _port_options(link: ListedLink, bridge: ListedLink) -> _OptionValues:
    """Return the options of ``bridge link set``."""
    options = _with_defaults(link.port, _PORT_OPTIONS)
    # The kernel disables a port by itself if the port has no carrier or the bridge is down.
    if "LOWER_UP" in link.flags and bridge.is_up:
        # Without spanning tree, the kernel would unblock a blocking port at once.
        state = link.port.get("state", "forwarding").replace("blocking", "disabled")
        options["state"] = (state, "forwarding")
    return options


def _with_defaults(recorded: Mapping[str, str], default_values: Mapping[str, str]) -> _OptionValues:
    return {key: (recorded.get(key, default), default) for key, default in default_values.items()}


def _as_options(
    link: ListedLink, state_class: StateClass, noun: str, prefix: tuple[str, ...], values: _OptionValues
) -> Iterator[StateOption]:
    """Yield the options that are set with the command ``prefix``."""
    for key, (value, default) in values.items():
        yield StateOption(
            state_class=state_class,
            interface=link.name,
            name=f"{noun} {key}",
            value=value,
            default=default,
            prefix=(*prefix, key),
            row=link.quote(key, value),
            is_structural=key in _STRUCTURAL,
        )


def activation_steps(links: Links) -> Iterator[RestoreStep]:
    """Yield the steps that bring the interfaces up and add their addresses."""
    for link in bottom_up(links):
        if link.name == "lo" and not link.is_up:  # A lab brings this interface up, which adds its addresses.
            yield link.row.step(command("ip", "address", "flush", "dev", "lo"))
            yield link.row.step(set_link(link, "down"))
        elif link.is_up:
            yield link.row.step(set_link(link, "up"))
    for link in links.values():
        # A bond brings its members up, and a parent its VLANs.
        comes_up_implicitly = is_bond_member(link, links) or link.kind == "vlan"
        if comes_up_implicitly and not link.is_up:
            yield link.row.step(set_link(link, "down"))
    for link in links.values():
        yield from _address_steps(link)


def _address_steps(link: ListedLink) -> Iterator[RestoreStep]:
    """Yield the steps that add the addresses of an interface, so that they keep their recorded order."""
    ipv4 = [address for address in link.addresses if address.value.version == 4]
    # IPv6 lists the newest address of each scope first.
    ipv6 = [address for address in reversed(link.addresses) if address.value.version == 6]
    for address in ipv4 + ipv6:
        if _is_automatic(address, link) or "dadfailed" in address.options:
            continue
        flags = ["nodad"] if address.value.version == 6 else []
        yield address.row.step(add_address(address, *flags))


def _is_automatic(address: LinkAddress, link: ListedLink) -> bool:
    """Return whether the kernel adds an address when the interface comes up."""
    if link.name == "lo":
        return link.is_up and str(address.value) in {"127.0.0.1/8", "::1/128"}
    is_generated = link.general.get("addrgenmode") != "none" and not link.is_stand_in
    return is_generated and bool(link.mac) and embedded_mac(address) == link.mac


def embedded_mac(address: LinkAddress) -> str:
    """Return the MAC address from which a link-local address was derived (RFC 4291), or an empty string."""
    if not isinstance(address.value, IPv6Address) or not address.value.is_link_local:
        return ""
    # The identifier is the MAC address with ff:fe in its middle, and with the universal/local bit inverted.
    identifier = address.value.packed[8:]
    if identifier[3:5] != b"\xff\xfe":
        return ""
    mac = bytearray(identifier[:3] + identifier[5:])
    mac[0] ^= _UNIVERSAL_LOCAL_BIT
    return mac.hex(":")


def add_address(address: LinkAddress, *extra: str, verb: str = "add") -> LinuxCommand:
    """Return the command that adds an address with its recorded options."""
    words = option_words(address.options, _ADDRESS_KEYS, ADDRESS_FLAGS)
    if address.value.version == 4 and address.options.get("scope", "global") != "global":
        words += ["scope", address.options["scope"]]
    if "deprecated" in address.options:
        words += ["preferred_lft", "0"]
    return command("ip", "address", verb, *address.row.words, *words, *extra)


def default_vlans(link: ListedLink, links: Links) -> dict[int, str]:
    """Return the VLANs that a bridge or a new port of a bridge has by default."""
    bridge = link if link.kind == "bridge" else links[link.master]
    pvid = bridge.data.get("vlan_default_pvid", "1")
    if not re.fullmatch(r"[1-9][0-9]{0,3}", pvid):  # The value 0 turns the default VLAN off.
        return {}
    return {int(pvid): "pvid untagged"}


def vlan_commands(link: ListedLink, changes: Mapping[int, str | None]) -> Iterator[LinuxCommand]:
    """Yield the commands that give VLANs the specified flags, or delete them if the flags are None."""
    ranges: list[tuple[int, int]] = []  # Each holds consecutive IDs with equal flags.
    for ids in group_by(changes, changes.get).values():
        ranges += merge_ranges((vlan, vlan) for vlan in ids)
    for first, last in sorted(ranges):
        flags = changes[first]
        verb = "del" if flags is None else "add"
        words = ["vid", str(first) if first == last else f"{first}-{last}"]
        if flags:
            words += flags.split()
        if link.kind == "bridge":
            words.append("self")
        yield command("bridge", "vlan", verb, "dev", link.name, *words)


def vlan_steps(links: Links) -> Iterator[RestoreStep]:
    """Yield the steps that restore the VLANs of bridges and their ports."""
    for link in links.values():
        if link.vlans is None or link.vlan_row is None:
            continue
        default = default_vlans(link, links)
        changes = {}
        for vlan in default | link.vlans:
            flags = link.vlans.get(vlan)  # None deletes a default VLAN that the host does not have.
            if flags != default.get(vlan):
                changes[vlan] = flags
        for vlan_command in vlan_commands(link, changes):
            yield link.vlan_row.step(vlan_command)
