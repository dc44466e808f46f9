"""Build rtnetlink messages that create or change links, bridges, veth pairs, addresses and neighbours.

pyroute2's message classes are used for encoding, but its sockets are not. A message that is needed for every
host is encoded once with sentinel values, which are then replaced in copies (``Template``). Attribute numbers
follow include/uapi/linux/if_link.h. Bridge timers are in hundredths of a second, as in the kernel. This
module performs no I/O.
"""

import socket
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from ipaddress import IPv4Address, IPv4Interface, IPv4Network, IPv6Network, ip_network
from typing import Any, Final

from pyroute2.netlink import nla, nlmsg
from pyroute2.netlink.rtnl.ifaddrmsg import ifaddrmsg
from pyroute2.netlink.rtnl.ifinfmsg import ifinfmsg
from pyroute2.netlink.rtnl.ndmsg import NUD_PERMANENT, ndmsg
from pyroute2.netlink.rtnl.rtmsg import rtmsg

from _mcast.net.sockets.groups import FAMILIES
from _mcast.net.sockets.rtnetlink import LINK_BODY, RTM_DELLINK, RTM_NEWLINK, RTM_NEWNEIGH
from _mcast.net.wire.membership import Address
from _mcast.plan.topology.static_routes import StaticRoute
from .interfaces import IGMPV2_REPORT_INTERVAL_MS, IGMPV3_REPORT_INTERVAL_MS
from .netlink import NLM_F_ACK, NLM_F_CREATE, NLM_F_EXCL, NLM_F_REPLACE, NLM_F_REQUEST, U32, encode_request

RTM_NEWADDR = 20
RTM_DELADDR = 21
RTM_NEWROUTE = 24
_RTM_DELROUTE = 25

_CHANGE = NLM_F_REQUEST | NLM_F_ACK
_NEW = _CHANGE | NLM_F_CREATE | NLM_F_EXCL
QUEUE_LENGTH = 1000
"""The kernel's default transmit queue length for a veth interface.

A veth interface never queues frames, regardless of this setting.
"""
_IFF_NOARP, _IFF_PROMISC, _IFF_ALLMULTI, _IFF_MULTICAST, _IFF_DYNAMIC = 0x80, 0x100, 0x200, 0x1000, 0x8000
_USER_FLAGS = _IFF_NOARP | _IFF_PROMISC | _IFF_ALLMULTI | _IFF_MULTICAST | _IFF_DYNAMIC
_IFF_UP = 1
_ADDR_GEN_MODE_EUI64 = 0
_ADDR_GEN_MODE_NONE = 1
_RT_TABLE_MAIN = 254
_RTPROT_STATIC = 4
_RTN_UNICAST = 1
_GATEWAY_METRIC = 10_000
_LAST_RESORT_METRIC = 254 << 24
"""The metric that the routes of every daemon beat. FRR reads its top byte as the administrative distance."""
_RTNH_F_ONLINK = 4
_RT_SCOPE_UNIVERSE, _RT_SCOPE_LINK = 0, 253
"""The route scopes from linux/rtnetlink.h. A directly connected address has link scope."""


BRIDGE_OPTIONS: Final[Mapping[str, str]] = {
    "ageing_time": "IFLA_BR_AGEING_TIME",
    "stp_state": "IFLA_BR_STP_STATE",
    "priority": "IFLA_BR_PRIORITY",
    "forward_delay": "IFLA_BR_FORWARD_DELAY",
    "max_age": "IFLA_BR_MAX_AGE",
    "mcast_router": "IFLA_BR_MCAST_ROUTER",
    "mcast_snooping": "IFLA_BR_MCAST_SNOOPING",
    "mcast_query_use_ifaddr": "IFLA_BR_MCAST_QUERY_USE_IFADDR",
    "mcast_querier": "IFLA_BR_MCAST_QUERIER",
    "mcast_hash_max": "IFLA_BR_MCAST_HASH_MAX",
    "mcast_last_member_count": "IFLA_BR_MCAST_LAST_MEMBER_CNT",
    "mcast_startup_query_count": "IFLA_BR_MCAST_STARTUP_QUERY_CNT",
    "mcast_last_member_interval": "IFLA_BR_MCAST_LAST_MEMBER_INTVL",
    "mcast_membership_interval": "IFLA_BR_MCAST_MEMBERSHIP_INTVL",
    "mcast_querier_interval": "IFLA_BR_MCAST_QUERIER_INTVL",
    "mcast_query_interval": "IFLA_BR_MCAST_QUERY_INTVL",
    "mcast_query_response_interval": "IFLA_BR_MCAST_QUERY_RESPONSE_INTVL",
    "mcast_startup_query_interval": "IFLA_BR_MCAST_STARTUP_QUERY_INTVL",
    "mcast_stats_enabled": "IFLA_BR_MCAST_STATS_ENABLED",
    "mcast_igmp_version": "IFLA_BR_MCAST_IGMP_VERSION",
    "mcast_mld_version": "IFLA_BR_MCAST_MLD_VERSION",
}
"""Maps the option names of ``ip link ... type bridge`` to their netlink attribute names.

The values of interval options are in hundredths of a second.
"""

PORT_OPTIONS: Final[Mapping[str, str]] = {
    "fastleave": "IFLA_BRPORT_FAST_LEAVE",
    "learning": "IFLA_BRPORT_LEARNING",
    "flood": "IFLA_BRPORT_UNICAST_FLOOD",
    "mcast_router": "IFLA_BRPORT_MULTICAST_ROUTER",
    "mcast_flood": "IFLA_BRPORT_MCAST_FLOOD",
    "mcast_to_unicast": "IFLA_BRPORT_MCAST_TO_UCAST",
    "bcast_flood": "IFLA_BRPORT_BCAST_FLOOD",
    "isolated": "IFLA_BRPORT_ISOLATED",
}
"""Maps the port option names of ``bridge link set`` to their netlink attribute names."""

Attributes = list[tuple[str, Any]]


class SettingsLink(nlmsg):  # type: ignore[misc]  # pyroute2 is untyped
    """A netlink link message that sets an interface's configuration for an address family.

    pyroute2 supports only the format that the kernel uses in dumps. This class does not derive from
    ``ifinfmsg``, because pyroute2 caches a compiled attribute map on the class, and a subclass would inherit
    that map.
    """

    fields = ifinfmsg.fields
    nla_map = ((26, "IFLA_AF_SPEC", "af_spec"),)

    class af_spec(nla):  # type: ignore[misc]  # noqa: N801  pyroute2 finds it by this name
        """The IFLA_AF_SPEC attribute of a link, which contains one nested attribute per address family."""

        nla_map = ((socket.AF_INET, "AF_INET", "inet"), (socket.AF_INET6, "AF_INET6", "inet6"))

        class inet(nla):  # type: ignore[misc]  # noqa: N801
            """The IPv4 settings of a link.

            IFLA_INET_CONF contains nested 32-bit values, numbered like the IPV4_DEVCONF_* constants in
            linux/ip.h.
            """

            nla_map = ((1, "IFLA_INET_CONF", "devconf"),)

            class devconf(nla):  # type: ignore[misc]  # noqa: N801
                """The netlink attributes for an interface's IGMP host settings, which avoid the need to write
                to /proc.
                """

                nla_map = (
                    (17, "FORCE_IGMP_VERSION", "uint32"),
                    (27, "IGMPV2_UNSOLICITED_REPORT_INTERVAL", "uint32"),
                    (28, "IGMPV3_UNSOLICITED_REPORT_INTERVAL", "uint32"),
                )

        class inet6(nla):  # type: ignore[misc]  # noqa: N801
            """The IPv6 settings, of which only IFLA_INET6_ADDR_GEN_MODE is supported."""

            nla_map = ((8, "IFLA_INET6_ADDR_GEN_MODE", "uint8"),)


class Template:
    """A netlink message that is encoded once, and then copied with different field values by ``stamp``.

    ``image`` is the encoded message. ``sentinels`` maps each field to its placeholder bytes, which must occur
    exactly once in ``image``. A replacement value must have the same length as its placeholder.
    """

    def __init__(self, image: bytes, sentinels: Mapping[str, bytes]) -> None:
        self._image = image
        self._fields: dict[str, slice] = {}
        for name, sentinel in sentinels.items():
            if image.count(sentinel) != 1:
                raise AssertionError(
                    f"field {name} must occur once in its message template, but occurs "
                    f"{image.count(sentinel)} times"
                )
            start = image.index(sentinel)
            self._fields[name] = slice(start, start + len(sentinel))

    def stamp(self, **values: bytes) -> bytearray:
        """Return a copy of the message with the given fields replaced."""
        message = bytearray(self._image)
        for name, value in values.items():
            message[self._fields[name]] = value
        if len(message) != len(self._image):
            raise ValueError("a value does not match the length of its field in the message template")
        return message


def _sentinel(number: int, length: int) -> bytes:
    # The first and fourth octets are below 0x80, so the signed value is positive in both byte orders.
    return bytes((0x21 + number, 0x9A, 0xC3 ^ number, 0x57, 0x6B, 0xD5 - number))[:length]


def _number_of(sentinel: bytes) -> int:
    return int(U32.unpack(sentinel)[0])


def encode(message: nlmsg, kind: int, flags: int) -> bytes:
    """Encode a pyroute2 message in the kernel's wire format."""
    message["header"]["type"] = kind
    message["header"]["flags"] = flags
    message.encode()
    return bytes(message.data)


def _link(index: int, attrs: Attributes, flags: int = _CHANGE, *, up: bool | None = None) -> bytes:
    message = ifinfmsg()
    message["index"] = index
    if up is not None:
        message["change"] = _IFF_UP
        message["flags"] = _IFF_UP if up else 0
    message["attrs"] = attrs
    return encode(message, RTM_NEWLINK, flags)


def _link_info(kind: str, data: Attributes) -> tuple[str, Any]:
    return "IFLA_LINKINFO", {"attrs": [("IFLA_INFO_KIND", kind), ("IFLA_INFO_DATA", {"attrs": data})]}


def name_field(name: str) -> bytes:
    """Return an interface name padded with NUL bytes to 16 bytes.

    Raises ValueError if the name is too long.
    """
    field = name.encode("ascii").ljust(16, b"\0")
    if len(field) != 16 or field[-1]:
        raise ValueError(f"interface name {name!r} is longer than 15 characters")
    return field


def mac_field(mac: str) -> bytes:
    """Convert a MAC address such as 02:00:00:00:00:01 to six bytes. Raises ValueError if it is invalid."""
    field = bytes.fromhex(mac.replace(":", ""))
    if len(field) != 6:
        raise ValueError(f"{mac!r} is not a valid MAC address")
    return field


def _options(options: Mapping[str, int], known: Mapping[str, str]) -> Attributes:
    unknown = [name for name in options if name not in known]
    if unknown:
        raise ValueError(f"unknown option {unknown[0]!r}; valid options: {', '.join(known)}")
    return [(known[name], value) for name, value in options.items()]


# --- bridges and their ports ------------------------------------------------------------------------------


def new_bridge(index: int, name: str, mac: str, mtu: int, options: Mapping[str, int]) -> bytes:
    """Return the netlink message that creates a bridge with the given BRIDGE_OPTIONS and brings the bridge
    up.
    """
    attrs: Attributes = [
        ("IFLA_IFNAME", name),
        ("IFLA_ADDRESS", mac),
        ("IFLA_MTU", mtu),
        _link_info("bridge", _options(options, BRIDGE_OPTIONS)),
    ]
    return _link(index, attrs, _NEW, up=True)


def new_device(index: int, name: str, mtu: int, namespace: int, kind: str, data: Attributes) -> bytes:
    """Return the message that creates a device of the given kind in another namespace, initially down.

    Interfaces referenced in ``data`` are resolved in the namespace from which the message is sent.
    """
    attrs: Attributes = [
        ("IFLA_IFNAME", name),
        ("IFLA_MTU", mtu),
        ("IFLA_NET_NS_FD", namespace),
        _link_info(kind, data),
    ]
    return _link(index, attrs, _NEW, up=False)


def bridge_options(index: int, options: Mapping[str, int]) -> tuple[bytes, ...]:
    """Return the messages that set BRIDGE_OPTIONS, with the querier option in a separate final message.

    In a combined message, the kernel would apply the querier option first and then flood for the previous
    response interval (measured on Linux 6.18: the default of 10 s).
    """
    first = {name: value for name, value in options.items() if name != "mcast_querier"}
    last = {name: value for name, value in options.items() if name == "mcast_querier"}
    messages = []
    for part in (first, last):
        if part:
            info = _link_info("bridge", _options(part, BRIDGE_OPTIONS))
            messages.append(_link(index, [info]))
    return tuple(messages)


def port_options(index: int, options: Mapping[str, int]) -> bytes:
    """Return the netlink message that sets options (``PORT_OPTIONS``) on a bridge port."""
    data = {"attrs": _options(options, PORT_OPTIONS)}
    info = {"attrs": [("IFLA_INFO_SLAVE_KIND", "bridge"), ("IFLA_INFO_SLAVE_DATA", data)]}
    return _link(index, [("IFLA_LINKINFO", info)])


# --- links ------------------------------------------------------------------------------------------------


def set_link(
    index: int,
    *,
    up: bool | None = None,
    mtu: int | None = None,
    master: int | None = None,
    queue_length: int | None = None,
) -> bytes:
    """Return the message that changes the given attributes of a link."""
    attrs: Attributes = []
    if queue_length is not None:
        attrs.append(("IFLA_TXQLEN", queue_length))
    if mtu is not None:
        attrs.append(("IFLA_MTU", mtu))
    if master is not None:
        attrs.append(("IFLA_MASTER", master))
    return _link(index, attrs, up=up)


def delete_link(index: int) -> bytes:
    """Return the message that deletes a link."""
    return encode_request(RTM_DELLINK, NLM_F_ACK, LINK_BODY.pack(0, 0, index, 0, 0))


def move_link(index: int, namespace: int) -> bytes:
    """Return the message that moves a link to another namespace, where it is down and has no addresses."""
    return _link(index, [("IFLA_NET_NS_FD", namespace)])


def reset_veth(end: VethEnd) -> bytes:
    """Return the message that restores the attributes that a veth interface keeps in a new namespace."""
    message = ifinfmsg()
    message["index"] = end.index
    message["change"], message["flags"] = _USER_FLAGS, _IFF_MULTICAST
    message["attrs"] = [
        ("IFLA_IFNAME", end.name),
        ("IFLA_ADDRESS", end.mac),
        ("IFLA_MTU", end.mtu),
        ("IFLA_TXQLEN", QUEUE_LENGTH),
        ("IFLA_GROUP", 0),
        ("IFLA_LINKMODE", 0),
        ("IFLA_IFALIAS", ""),
    ]
    return encode(message, RTM_NEWLINK, _CHANGE)


@dataclass(frozen=True, slots=True, kw_only=True)
class VethEnd:
    """One end of a veth pair. ``index`` is unique in its namespace and greater than 1."""

    index: int
    name: str
    mac: str
    mtu: int


_ONE_QUEUE = ("IFLA_NUM_TX_QUEUES", 1), ("IFLA_NUM_RX_QUEUES", 1)
"""The netlink attributes that give a veth interface a single transmit queue and a single receive queue.

By default, the kernel creates one queue per CPU, each with sysfs files, and then uses only one queue.
"""
_VETH_NAMES = ("sentinel-name-a", "sentinel-name-b")


def _veth_template() -> Template:
    names = ("index", "master", "mtu", "flags", "peer_index", "peer_mtu", "peer_ns")
    number = {name: _sentinel(place, 4) for place, name in enumerate(names)}
    mac, peer_mac = _sentinel(20, 6), _sentinel(21, 6)
    peer = {
        "index": _number_of(number["peer_index"]),
        "attrs": [
            ("IFLA_IFNAME", _VETH_NAMES[1]),
            ("IFLA_ADDRESS", peer_mac.hex(":")),
            ("IFLA_MTU", _number_of(number["peer_mtu"])),
            ("IFLA_NET_NS_FD", _number_of(number["peer_ns"])),
            *_ONE_QUEUE,
        ],
    }
    message = ifinfmsg()
    message["index"] = _number_of(number["index"])
    message["flags"] = _number_of(number["flags"])
    message["change"] = _IFF_UP
    message["attrs"] = [
        ("IFLA_IFNAME", _VETH_NAMES[0]),
        ("IFLA_ADDRESS", mac.hex(":")),
        ("IFLA_MTU", _number_of(number["mtu"])),
        ("IFLA_MASTER", _number_of(number["master"])),
        *_ONE_QUEUE,
        _link_info("veth", [("VETH_INFO_PEER", peer)]),
    ]
    image = encode(message, RTM_NEWLINK, _NEW)
    name, peer_name = (name_field(sentinel) for sentinel in _VETH_NAMES)
    return Template(image, {**number, "name": name, "peer_name": peer_name, "mac": mac, "peer_mac": peer_mac})


_VETH = _veth_template()


def new_veth(port: VethEnd, master: int, peer: VethEnd, peer_namespace: int, *, up: bool) -> bytearray:
    """Return the netlink message that creates a veth pair, with ``port`` in a local bridge and ``peer`` in
    another namespace.

    The peer is initially down, because the kernel refuses to bring it up before both ends exist (ENOTCONN).
    """
    pack = U32.pack
    return _VETH.stamp(
        index=pack(port.index),
        flags=pack(_IFF_UP if up else 0),
        name=name_field(port.name),
        mac=mac_field(port.mac),
        mtu=pack(port.mtu),
        master=pack(master),
        peer_index=pack(peer.index),
        peer_name=name_field(peer.name),
        peer_mac=mac_field(peer.mac),
        peer_mtu=pack(peer.mtu),
        peer_ns=pack(peer_namespace),
    )


# --- hosts ------------------------------------------------------------------------------------------------


def neighbour(index: int, ip: Address, mac: str) -> bytes:
    """Return the netlink message that adds a permanent ARP or neighbour discovery entry, replacing any
    existing entry.
    """
    message = ndmsg()
    message["family"] = FAMILIES[ip.version]
    message["ifindex"] = index
    message["state"] = NUD_PERMANENT
    message["attrs"] = [("NDA_DST", str(ip)), ("NDA_LLADDR", mac)]
    return encode(message, RTM_NEWNEIGH, _CHANGE | NLM_F_CREATE)


def route(index: int, to: Address, *, gateway: IPv4Address | None = None) -> bytes:
    """Return the message that adds or replaces a host route through an interface.

    If ``to`` is the unspecified address, the message adds the default route instead. The gateway does not
    have to be in the interface's subnet. A route with a gateway has a high metric, so that a host's commands
    can add a better route.
    """
    destination = ip_network((to, 0 if to.is_unspecified else to.max_prefixlen))
    return _route(index, destination, gateway, metric=0 if gateway is None else _GATEWAY_METRIC)


def static_route(index: int, planned: StaticRoute, *, gone: bool = False) -> bytes:
    """Return the message that adds, replaces or removes a route of a plain host."""
    metric = _LAST_RESORT_METRIC if planned.is_last_resort else 0
    is_connected = planned.is_gateway_connected
    return _route(
        index, planned.destination, planned.gateway, metric=metric, is_connected=is_connected, gone=gone
    )


def _route(
    index: int,
    to: IPv4Network | IPv6Network,
    gateway: IPv4Address | None,
    *,
    metric: int,
    is_connected: bool = False,
    gone: bool = False,
) -> bytes:
    message = rtmsg()
    message["family"] = FAMILIES[to.version]
    message["dst_len"] = to.prefixlen
    message["table"] = _RT_TABLE_MAIN
    message["proto"] = _RTPROT_STATIC
    message["scope"] = _RT_SCOPE_LINK if to.version == 4 and gateway is None else _RT_SCOPE_UNIVERSE
    message["type"] = _RTN_UNICAST
    attributes: Attributes = [("RTA_DST", str(to.network_address)), ("RTA_OIF", index)]
    if gateway is not None:
        message["flags"] = 0 if is_connected else _RTNH_F_ONLINK
        attributes.append(("RTA_GATEWAY", str(gateway)))
    if metric:
        attributes.append(("RTA_PRIORITY", metric))
    message["attrs"] = attributes
    if gone:
        return encode(message, _RTM_DELROUTE, _CHANGE)
    return encode(message, RTM_NEWROUTE, _CHANGE | NLM_F_CREATE | NLM_F_REPLACE)


@cache
def default_route(index: int) -> bytes:
    """Return the message that adds an IPv4 default route through an interface. The message is cached."""
    return route(index, IPv4Address(0))


@dataclass(frozen=True, slots=True, kw_only=True)
class HostSettings:
    """The kernel settings of a host's interface.

    If ``force_igmp_version`` is 0, the kernel uses the querier's IGMP version. If ``ipv6`` is False, the
    interface gets no link-local address and therefore sends no MLD messages or solicitations. ``ipv6`` must
    be None if the MTU is too small for IPv6, because the kernel then rejects every IPv6 setting.
    """

    igmpv2_report_interval_ms: int = IGMPV2_REPORT_INTERVAL_MS
    igmpv3_report_interval_ms: int = IGMPV3_REPORT_INTERVAL_MS
    force_igmp_version: int = 0
    ipv6: bool | None = False


@cache
def _settings_template(index: int, *, ipv6: bool | None) -> Template:
    version, v2, v3 = (_sentinel(place, 4) for place in range(3))
    devconf = {
        "attrs": [
            ("FORCE_IGMP_VERSION", _number_of(version)),
            ("IGMPV2_UNSOLICITED_REPORT_INTERVAL", _number_of(v2)),
            ("IGMPV3_UNSOLICITED_REPORT_INTERVAL", _number_of(v3)),
        ]
    }
    mode = _ADDR_GEN_MODE_EUI64 if ipv6 else _ADDR_GEN_MODE_NONE
    families: Attributes = [("AF_INET", {"attrs": [("IFLA_INET_CONF", devconf)]})]
    if ipv6 is not None:
        families.append(("AF_INET6", {"attrs": [("IFLA_INET6_ADDR_GEN_MODE", mode)]}))
    message = SettingsLink()
    message["index"] = index
    message["attrs"] = [("IFLA_AF_SPEC", {"attrs": families})]
    image = encode(message, RTM_NEWLINK, _CHANGE)
    return Template(image, {"version": version, "v2": v2, "v3": v3})


def host_settings(index: int, settings: HostSettings) -> bytearray:
    """Return the netlink message that applies a host's IGMP settings and enables or disables IPv6 link-local
    addresses.
    """
    return _settings_template(index, ipv6=settings.ipv6).stamp(
        version=U32.pack(settings.force_igmp_version),
        v2=U32.pack(settings.igmpv2_report_interval_ms),
        v3=U32.pack(settings.igmpv3_report_interval_ms),
    )


def encode_address(
    index: int, family: int, prefix_length: int, attrs: Attributes, *, flags: int = 0, gone: bool
) -> bytes:
    """Encode the request that adds an address to an interface or removes the address."""
    message = ifaddrmsg()
    message.update(family=family, prefixlen=prefix_length, flags=flags, index=index, attrs=attrs)
    return encode(message, RTM_DELADDR, _CHANGE) if gone else encode(message, RTM_NEWADDR, _NEW)


@cache
def _address_template(index: int, prefix_length: int, *, gone: bool) -> Template:
    local, here, broadcast = (_sentinel(place, 4) for place in range(3))
    attrs: Attributes = [
        ("IFA_ADDRESS", str(IPv4Address(here))),
        ("IFA_LOCAL", str(IPv4Address(local))),
        ("IFA_BROADCAST", str(IPv4Address(broadcast))),
    ]
    image = encode_address(index, socket.AF_INET, prefix_length, attrs, gone=gone)
    return Template(image, {"local": local, "here": here, "broadcast": broadcast})


def address(index: int, interface: IPv4Interface, *, gone: bool = False) -> bytearray:
    """Return the netlink message that adds an IPv4 address to an interface or removes the address.

    The address includes its prefix length. A /31 or /32 has no broadcast address.
    """
    packed, network = interface.ip.packed, interface.network
    broadcast = network.broadcast_address.packed if network.num_addresses > 2 else bytes(4)
    template = _address_template(index, network.prefixlen, gone=gone)
    return template.stamp(local=packed, here=packed, broadcast=broadcast)


@cache
def link_up(index: int) -> bytes:
    """Return the netlink message that brings an interface up. The message is cached."""
    return set_link(index, up=True)
