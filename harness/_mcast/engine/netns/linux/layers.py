"""Build rtnetlink messages for bridge VLANs and LACP bonds, and detect whether the kernel supports them.

Attribute numbers follow include/uapi/linux/if_link.h and if_bridge.h.
"""

import errno
import os
import struct
import sys
from collections.abc import Mapping, Sequence
from functools import cache
from socket import AF_BRIDGE

from _mcast.net.protocols.link_aggregation import HashPolicy
from _mcast.net.sockets.rtnetlink import (
    HEADER,
    LINK_BODY,
    RTM_DELLINK,
    RTM_NEWLINK,
    RTM_SETLINK,
    parse_attributes,
)
from _mcast.plan.types.bonds import BondOptions
from .link_states import link_attribute
from .namespaces import create_namespace, inside
from .netlink import (
    NLM_F_ACK,
    NLM_F_CREATE,
    NLM_F_DUMP,
    NLM_F_EXCL,
    NetlinkSocket,
    RefusedError,
    attributes,
    encode_request,
)
from .nft import attribute

_IFLA_ADDRESS, _IFLA_IFNAME, _IFLA_MTU, _IFLA_LINKINFO, _IFLA_AF_SPEC = 1, 3, 4, 18, 26
_IFLA_MASTER = 10
_IFLA_INFO_KIND, _IFLA_INFO_DATA, _IFLA_INFO_SLAVE_KIND, _IFLA_INFO_SLAVE_DATA = 1, 2, 4, 5
_IFLA_BR_VLAN_FILTERING, _IFLA_BR_VLAN_DEFAULT_PVID = 7, 39
_IFLA_BRIDGE_FLAGS, _IFLA_BRIDGE_VLAN_INFO = 0, 2
_BRIDGE_FLAGS_SELF = 2
_ONLY_OPTIONS = 1 << 6
_PVID_AND_UNTAGGED = 0b110
_IFLA_BOND_MODE, _IFLA_BOND_MIIMON, _IFLA_BOND_XMIT_HASH_POLICY = 1, 3, 14
_IFLA_BOND_ACTIVE_SLAVE, _IFLA_BOND_UPDELAY, _IFLA_BOND_DOWNDELAY = 2, 4, 5
_IFLA_BOND_ARP_INTERVAL, _IFLA_BOND_ARP_IP_TARGET, _IFLA_BOND_ARP_VALIDATE = 7, 8, 9
_IFLA_BOND_PRIMARY, _IFLA_BOND_PRIMARY_RESELECT, _IFLA_BOND_RESEND_IGMP = 11, 12, 15
_IFLA_BOND_AD_LACP_RATE, _IFLA_BOND_AD_LACP_ACTIVE = 21, 29
_MODES = {
    "balance-rr": 0,
    "active-backup": 1,
    "balance-xor": 2,
    "802.3ad": 4,
    "balance-tlb": 5,
    "balance-alb": 6,
}
_HASH_POLICIES = (HashPolicy.LAYER2, HashPolicy.LAYER3_4, HashPolicy.LAYER2_3)
_RESELECTIONS = ("always", "better", "failure")
_VALIDATIONS = ("none", "active", "backup", "all", "filter", "filter_active", "filter_backup")
"""The values of three bond options, in the order of their numbers."""
_MII_STATUS, _ACTOR_PORT_STATE, _PARTNER_PORT_STATE = 2, 7, 8
_LINK_UP, _LINK_BACK = b"\0", b"\3"
LACP_SHORT_TIMEOUT, LACP_DEFAULTED, LACP_EXPIRED = 0x02, 0x40, 0x80
_COLLECTING_AND_DISTRIBUTING = 0x30
"""Bits of the LACP port state (IEEE 802.1AX section 6.4.2.3)."""
_CREATE = NLM_F_CREATE | NLM_F_EXCL
_IFLA_BR_MULTI_BOOLOPT = 46
_MCAST_VLAN_SNOOPING = 1 << 1
_RTM_NEWVLAN, _RTM_GETVLAN = 112, 114
_VLAN = struct.Struct("=BxxxI")
_NESTED = 0x8000
_VLANDB_ENTRY, _VLANDB_GLOBAL_OPTIONS = 1 | _NESTED, 2 | _NESTED
_ENTRY_INFO, _ENTRY_MCAST_ROUTER = 1, 6
_DUMP_FLAGS, _DUMP_GLOBAL = 1, 2
_GOPTS_ID, _GOPTS_RANGE, _GOPTS_ROUTER_PORTS, _GOPTS_QUERIER_STATE = 1, 2, 16, 17
VLAN_OPTIONS = {
    "mcast_snooping": (3, "=B"),
    "mcast_igmp_version": (4, "=B"),
    "mcast_mld_version": (5, "=B"),
    "mcast_last_member_count": (6, "=I"),
    "mcast_startup_query_count": (7, "=I"),
    "mcast_last_member_interval": (8, "=Q"),
    "mcast_membership_interval": (10, "=Q"),
    "mcast_querier_interval": (11, "=Q"),
    "mcast_query_interval": (12, "=Q"),
    "mcast_query_response_interval": (13, "=Q"),
    "mcast_startup_query_interval": (14, "=Q"),
    "mcast_querier": (15, "=B"),
}
"""The netlink attribute number and struct format of each ``bridge vlan global set`` option.

The querier option is applied last.
"""


def _message(kind: int, index: int, body: bytes, *, flags: int = 0, family: int = 0) -> bytes:
    return encode_request(kind, NLM_F_ACK | flags, LINK_BODY.pack(family, 0, index, 0, 0) + body)


def _link_info(kind: bytes, *data: bytes) -> bytes:
    info = attribute(_IFLA_INFO_KIND, kind) + attribute(_IFLA_INFO_DATA, b"".join(data))
    return attribute(_IFLA_LINKINFO, info)


_NO_DEFAULT_VLAN = _link_info(b"bridge", attribute(_IFLA_BR_VLAN_DEFAULT_PVID, bytes(2)))
_FILTERING = _link_info(b"bridge", attribute(_IFLA_BR_VLAN_FILTERING, b"\1"))
_LACP = _link_info(b"bond", attribute(_IFLA_BOND_MODE, bytes((_MODES["802.3ad"],))))


def filter_vlans(bridge: int) -> tuple[bytes, ...]:
    """Return the netlink messages that remove the default VLAN from a bridge's ports and enable VLAN
    filtering.

    Two messages are needed because the kernel changes the default VLAN only while filtering is off.
    """
    return _message(RTM_NEWLINK, bridge, _NO_DEFAULT_VLAN), _message(RTM_NEWLINK, bridge, _FILTERING)


def add_vlan(port: int, vlan: int, *, tagged: bool) -> bytes:
    """Return the message that adds a VLAN to a bridge port. An untagged VLAN is also the port's PVID."""
    info = struct.pack("=HH", 0 if tagged else _PVID_AND_UNTAGGED, vlan)
    body = attribute(_IFLA_AF_SPEC, attribute(_IFLA_BRIDGE_VLAN_INFO, info))
    return _message(RTM_SETLINK, port, body, family=AF_BRIDGE)


def remove_vlan(port: int, vlan: int) -> bytes:
    """Return the message that removes a VLAN from a bridge port."""
    body = attribute(_IFLA_AF_SPEC, attribute(_IFLA_BRIDGE_VLAN_INFO, struct.pack("=HH", 0, vlan)))
    return _message(RTM_DELLINK, port, body, family=AF_BRIDGE)


def add_own_vlan(bridge: int, vlan: int) -> bytes:
    """Return the message that makes the bridge device itself a tagged member of a VLAN."""
    flags = attribute(_IFLA_BRIDGE_FLAGS, struct.pack("=H", _BRIDGE_FLAGS_SELF))
    body = attribute(_IFLA_AF_SPEC, flags + attribute(_IFLA_BRIDGE_VLAN_INFO, struct.pack("=HH", 0, vlan)))
    return _message(RTM_SETLINK, bridge, body, family=AF_BRIDGE)


def vlan_snooping(bridge: int, *, on: bool) -> bytes:
    """Return the netlink message that enables or disables per-VLAN snooping (``mcast_vlan_snooping``) on a
    bridge.
    """
    value = struct.pack("=II", _MCAST_VLAN_SNOOPING if on else 0, _MCAST_VLAN_SNOOPING)
    return _message(RTM_NEWLINK, bridge, _link_info(b"bridge", attribute(_IFLA_BR_MULTI_BOOLOPT, value)))


def _vlan_message(kind: int, flags: int, index: int, body: bytes) -> bytes:
    return encode_request(kind, flags, _VLAN.pack(AF_BRIDGE, index) + body)


def vlan_options(bridge: int, vlan: int, options: Mapping[str, int]) -> bytes:
    """Return the netlink message that sets the multicast options (``VLAN_OPTIONS``) of one bridge VLAN."""
    fields = attribute(_GOPTS_ID, struct.pack("=H", vlan))
    for name, value in options.items():
        kind, layout = VLAN_OPTIONS[name]
        fields += attribute(kind, struct.pack(layout, value))
    return _vlan_message(_RTM_NEWVLAN, NLM_F_ACK, bridge, attribute(_VLANDB_GLOBAL_OPTIONS, fields))


def vlan_router_port(port: int, vlan: int, router: int) -> bytes:
    """Return the netlink message that sets a bridge port's multicast router mode (``mcast_router``) in one
    VLAN.
    """
    info = attribute(_ENTRY_INFO, struct.pack("=HH", _ONLY_OPTIONS, vlan))
    body = attribute(_VLANDB_ENTRY, info + _u8(_ENTRY_MCAST_ROUTER, router))
    return _vlan_message(_RTM_NEWVLAN, NLM_F_ACK, port, body)


def read_vlan_state(socket: NetlinkSocket, bridge: int, vlan: int) -> tuple[bytes, bytes]:
    """Return the encoded querier state and router ports of a VLAN. Either may be empty."""
    flags = attribute(_DUMP_FLAGS, struct.pack("=I", _DUMP_GLOBAL))
    for message in socket.dump(_vlan_message(_RTM_GETVLAN, NLM_F_DUMP, bridge, flags)):
        for _, start, end in attributes(message, HEADER.size + _VLAN.size, len(message)):
            found = parse_attributes(message[start:end])
            (first,) = struct.unpack("=H", found[_GOPTS_ID])
            (last,) = struct.unpack("=H", found.get(_GOPTS_RANGE, found[_GOPTS_ID]))
            if first <= vlan <= last:
                return found.get(_GOPTS_QUERIER_STATE, b""), found.get(_GOPTS_ROUTER_PORTS, b"")
    return b"", b""


def _u8(kind: int, value: int) -> bytes:
    return attribute(kind, bytes((value,)))


def _u32(kind: int, value: int) -> bytes:
    return attribute(kind, struct.pack("=I", value))


def _milliseconds(kind: int, time_s: float) -> bytes:
    return _u32(kind, round(time_s * 1000))


def new_bond(
    index: int, name: bytes, mac: bytes, mtu: int, options: BondOptions, *, is_passive: bool = False
) -> bytes:
    """Return the message that creates a bond without members, initially down. See also ``finish_bond``."""
    data = [
        _u8(_IFLA_BOND_MODE, _MODES[options.mode]),
        _milliseconds(_IFLA_BOND_MIIMON, options.miimon_s),
        _u8(_IFLA_BOND_XMIT_HASH_POLICY, _HASH_POLICIES.index(options.hash_policy)),
        _u8(_IFLA_BOND_PRIMARY_RESELECT, _RESELECTIONS.index(options.primary_reselect)),
        _u32(_IFLA_BOND_RESEND_IGMP, options.resend_igmp),
    ]
    if options.is_fast:
        data.append(_u8(_IFLA_BOND_AD_LACP_RATE, 1))
    if is_passive:
        data.append(_u8(_IFLA_BOND_AD_LACP_ACTIVE, 0))
    if options.arp_interval_s:
        targets = (attribute(number, target.packed) for number, target in enumerate(options.arp_targets))
        data.append(_milliseconds(_IFLA_BOND_ARP_INTERVAL, options.arp_interval_s))
        data.append(attribute(_IFLA_BOND_ARP_IP_TARGET, b"".join(targets)))
        data.append(_u32(_IFLA_BOND_ARP_VALIDATE, _VALIDATIONS.index(options.arp_validate)))
    fields = attribute(_IFLA_IFNAME, name), attribute(_IFLA_ADDRESS, mac), _u32(_IFLA_MTU, mtu)
    return _message(RTM_NEWLINK, index, b"".join(fields) + _link_info(b"bond", *data), flags=_CREATE)


def finish_bond(index: int, options: BondOptions, members: Sequence[int]) -> bytes:
    """Return the message that sets the primary and the delays of a bond that has its members.

    The delays come last, so that they do not apply to the carriers that the members have from the start.
    """
    data = []
    if options.primary is not None:
        data.append(_u32(_IFLA_BOND_PRIMARY, members[options.primary]))
    if options.miimon_s:
        data.append(_milliseconds(_IFLA_BOND_UPDELAY, options.updelay_s))
        data.append(_milliseconds(_IFLA_BOND_DOWNDELAY, options.downdelay_s))
    return _message(RTM_NEWLINK, index, _link_info(b"bond", *data))


def _bond_number(message: bytes, kind: int) -> int:
    """Return a 32-bit option from an RTM_NEWLINK message, or 0 if the link is not a bond or lacks it."""
    info = parse_attributes(link_attribute(message, _IFLA_LINKINFO))
    if info.get(_IFLA_INFO_KIND) != b"bond\0":
        return 0
    return int.from_bytes(parse_attributes(info[_IFLA_INFO_DATA]).get(kind, b""), sys.byteorder)


def active_member(message: bytes) -> int:
    """Return the interface index of a bond's active member, or 0 if it has none."""
    return _bond_number(message, _IFLA_BOND_ACTIVE_SLAVE)


def updelay_s(message: bytes) -> float:
    """Return the updelay of a bond, or 0 for any other link."""
    return _bond_number(message, _IFLA_BOND_UPDELAY) / 1000


def miimon_s(message: bytes) -> float:
    """Return the interval of a bond's link monitor, or 0 for any other link."""
    return _bond_number(message, _IFLA_BOND_MIIMON) / 1000


def master_of(message: bytes) -> int:
    """Return the interface index of a link's master, or 0 if it has none."""
    return int.from_bytes(link_attribute(message, _IFLA_MASTER), sys.byteorder)


def set_lacp(bond: int, lacp: str, *, is_fast: bool) -> bytes:
    """Return the message that sets the LACP mode, active or passive, and rate of a bond that is down."""
    rate = attribute(_IFLA_BOND_AD_LACP_RATE, bytes((is_fast,)))
    mode = attribute(_IFLA_BOND_AD_LACP_ACTIVE, bytes((lacp == "active",)))
    return _message(RTM_NEWLINK, bond, _link_info(b"bond", rate, mode))


class BondMember:
    """The state of a link in its bond, parsed from an RTM_NEWLINK message.

    All properties are false if the link is not in a bond.
    """

    def __init__(self, message: bytes) -> None:
        info = parse_attributes(link_attribute(message, _IFLA_LINKINFO))
        self._fields: dict[int, bytes] = {}
        if info.get(_IFLA_INFO_SLAVE_KIND) == b"bond\0":
            self._fields = parse_attributes(info[_IFLA_INFO_SLAVE_DATA])

    @property
    def has_lacp_state(self) -> bool:
        """Whether LACP runs on the member. It starts up to 100 ms after the member has joined the bond."""
        return _ACTOR_PORT_STATE in self._fields

    @property
    def is_negotiating(self) -> bool:
        """Whether the member runs LACP, and at least one end does not use it yet."""
        states = self._lacp_states()
        return any(state & _COLLECTING_AND_DISTRIBUTING != _COLLECTING_AND_DISTRIBUTING for state in states)

    @property
    def is_expired(self) -> bool:
        """Whether one end misses LACPDUs."""
        return any(state & (LACP_DEFAULTED | LACP_EXPIRED) for state in self._lacp_states())

    @property
    def awaits_link_monitor(self) -> bool:
        """Whether the bond considers the member down."""
        return self._fields.get(_MII_STATUS, _LINK_UP) != _LINK_UP

    @property
    def awaits_updelay(self) -> bool:
        """Whether the member has a carrier, but the bond does not trust it yet."""
        return self._fields.get(_MII_STATUS) == _LINK_BACK

    def _lacp_states(self) -> tuple[int, ...]:
        """Return the port states of the actor and the partner, or an empty tuple without LACP."""
        if not self.has_lacp_state:
            return ()
        return tuple(self._fields.get(kind, b"\0")[0] for kind in (_ACTOR_PORT_STATE, _PARTNER_PORT_STATE))


def has_vlan_filtering() -> bool:
    """Return whether the kernel can create a VLAN-filtering bridge."""
    return _can_create(_FILTERING)


def has_bonding() -> bool:
    """Return whether the kernel can create an 802.3ad bond."""
    return _can_create(_LACP)


@cache
def _can_create(link_info: bytes) -> bool:
    """Return whether the kernel can create a given type of network device, by trying in a temporary
    namespace.
    """
    namespace = create_namespace()
    try:
        with inside(namespace), NetlinkSocket() as socket:
            socket.request((_message(RTM_NEWLINK, 0, link_info, flags=_CREATE),))
    except RefusedError as error:
        if error.errno not in {errno.EOPNOTSUPP, errno.EPERM}:
            raise
        return False
    finally:
        os.close(namespace)
    return True
