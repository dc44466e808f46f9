"""Read and modify the multicast database of a Linux bridge: its member entries and router ports.

The layout follows struct br_mdb_entry and MDBA_* in include/uapi/linux/if_bridge.h, for which pyroute2 has no
class. Dumps and notifications have the same format and share one parser.

A port's source filter is spread over several entries. The group entry specifies whether sources without an
entry are forwarded (EXCLUDE mode) or not (INCLUDE mode). Each reported source has an entry that marks it as
forwarded or blocked. ``MemberTable`` combines these entries into one filter.
"""

import struct
from collections.abc import Iterator
from dataclasses import dataclass
from enum import IntEnum
from ipaddress import IPv4Address, IPv6Address
from socket import AF_BRIDGE

from _mcast.errors import LabError
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import FilterMode, SourceFilter
from _mcast.net.sockets.rtnetlink import HEADER
from _mcast.net.wire.membership import Address
from .matches import ETHERTYPE_IPV4, ETHERTYPE_IPV6
from .netlink import (
    NLM_F_ACK,
    NLM_F_CREATE,
    NLM_F_DUMP,
    NLM_F_EXCL,
    NetlinkSocket,
    attributes,
    encode_request,
)
from .nft import attribute
from .sockets import INTERFACE_INDEX

RTM_NEWMDB = 84
RTM_DELMDB = 85
RTM_GETMDB = 86
RTNLGRP_MDB = 26

_BODY = struct.Struct("=BxxxI")
_ENTRY = struct.Struct("=IBBH16s")
_MAX_DUMPS = 16
_MDBA_SET_ENTRY = 1
_MDB_PERMANENT = 1
_MDBA_MDB = 1
_MDBA_ROUTER = 2
_MDB_FLAGS_BLOCKED = 8
_MDBA_MDB_EATTR_GROUP_MODE = 3
_MDBA_MDB_EATTR_SOURCE = 4
_MDBA_ROUTER_PATTR_TYPE = 2
_MDBA_ROUTER_PATTR_INET_TIMER = 3
_MDBA_ROUTER_PATTR_INET6_TIMER = 4
_MCAST_INCLUDE = 1


class RouterKind(IntEnum):
    """The multicast router mode of a bridge port (MDB_RTR_TYPE_*)."""

    DISABLED = 0
    LEARNED = 1
    """The router port was learned from a query and can age out."""
    PERMANENT = 2
    TEMPORARY = 3
    """The administrator has configured the port as a router port for a limited time."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Member:
    """A multicast database entry for a group, or a group and source, on a bridge port.

    ``port`` is an interface index, and ``present`` is False if the entry was deleted. ``include`` means that
    the group is in INCLUDE mode, so sources without an entry are not forwarded. ``blocked`` means that this
    source is not forwarded. Neither flag is ever set with IGMPv2 or MLDv1.
    """

    present: bool
    bridge: int
    port: int
    group: Address
    source: Address | None
    include: bool = False
    blocked: bool = False
    vlan: int = 0
    """The entry's VLAN, or 0 if the bridge does not filter VLANs."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RouterPort:
    """A bridge port that leads to a multicast router. The port is identified by its interface index.

    Netlink notifications omit some details, so ``kind`` is None and ``dialects`` is empty for a port that was
    parsed from a notification.
    """

    present: bool
    bridge: int
    port: int
    kind: RouterKind | None
    dialects: tuple[Dialect, ...] = ()


def read_lines(socket: NetlinkSocket) -> Iterator[Member | RouterPort]:
    """Yield every entry of the bridge multicast database. Raises RefusedError.

    The entries have the same types as the entries that are parsed from netlink notifications.
    """
    for message in socket.dump(encode_request(RTM_GETMDB, NLM_F_DUMP, _BODY.pack(AF_BRIDGE, 0))):
        yield from parse(message)


def read_all_members(socket: NetlinkSocket) -> list[Member]:
    """Return the group entries without any omission. Raises LabError.

    The kernel resumes a long dump by position, so it skips an entry if an earlier entry has been deleted
    meanwhile, and it does not flag the dump. A dump is complete if it lacks nothing of the previous dump.
    """
    previous = None
    for _ in range(_MAX_DUMPS):
        members = [line for line in read_lines(socket) if isinstance(line, Member)]
        if previous is not None and previous <= set(members):
            return members
        previous = set(members)
    raise LabError(f"entries vanished from the bridge's multicast database during each of {_MAX_DUMPS} dumps")


def read_router_ports(socket: NetlinkSocket) -> tuple[RouterPort, ...]:
    """Return the router ports of all bridges in the socket's namespace. Raises RefusedError."""
    return tuple(line for line in read_lines(socket) if isinstance(line, RouterPort))


def permanent_member(port: int, group: Address, *, present: bool, vlan: int = 0) -> bytes:
    """Return the message that adds or removes a permanent group entry on a port (``bridge mdb add``).

    ``port`` is an ifindex.
    """
    protocol = ETHERTYPE_IPV4 if group.version == 4 else ETHERTYPE_IPV6
    entry = _ENTRY.pack(port, _MDB_PERMANENT, 0, vlan, group.packed) + protocol + bytes(2)
    body = _BODY.pack(AF_BRIDGE, INTERFACE_INDEX) + attribute(_MDBA_SET_ENTRY, entry)
    kind, flags = (RTM_NEWMDB, NLM_F_CREATE | NLM_F_EXCL) if present else (RTM_DELMDB, 0)
    return encode_request(kind, NLM_F_ACK | flags, body)


class MemberTable:
    """Tracks the source filters of a bridge's ports from the kernel's individual MDB entries."""

    def __init__(self) -> None:
        self._groups: dict[tuple[Address, int], Member] = {}
        self._sources: dict[tuple[Address, int], dict[Address, bool]] = {}

    def take(self, line: Member) -> SourceFilter | None:
        """Apply a multicast database entry and return the port's new source filter for the group.

        Return None if the port is not a member of the group.
        """
        entry = (line.group, line.port)
        if line.source is not None:
            sources = self._sources.setdefault(entry, {})
            sources.pop(line.source, None)
            if line.present:
                sources[line.source] = line.blocked
        elif line.present:
            self._groups[entry] = line
        else:
            self._groups.pop(entry, None)
        return self._filter(entry)

    def database_size(self) -> int:
        """Return the number of entries that count towards ``mcast_hash_max``: groups and their sources."""
        sources = {(group, source) for (group, _), listed in self._sources.items() for source in listed}
        return len({group for group, _ in self._groups}) + len(sources)

    def _filter(self, entry: tuple[Address, int]) -> SourceFilter | None:
        sources = self._sources.get(entry, {})
        group = self._groups.get(entry)
        blocked = group is not None and not group.include
        named = tuple(sorted(source for source, is_blocked in sources.items() if is_blocked == blocked))
        if blocked:
            return SourceFilter(mode=FilterMode.EXCLUDE, sources=named)
        return SourceFilter(mode=FilterMode.INCLUDE, sources=named) if named else None


def parse(message: bytes) -> Iterator[Member | RouterPort]:
    """Yield the multicast database entries in an RTM_NEWMDB or RTM_DELMDB message.

    ``message`` must include the netlink header. RTM_GETMDB is also accepted because, unlike other dumps, an
    MDB dump uses that type for its responses. Messages of other types are ignored.
    """
    kind = HEADER.unpack_from(message)[1]
    if kind not in {RTM_NEWMDB, RTM_DELMDB, RTM_GETMDB}:
        return
    present = kind != RTM_DELMDB
    bridge = int(_BODY.unpack_from(message, HEADER.size)[1])
    for table, start, end in attributes(message, HEADER.size + _BODY.size, len(message)):
        if table == _MDBA_MDB:
            for _, first, last in attributes(message, start, end):
                for _, entry, stop in attributes(message, first, last):
                    yield from _member(message, entry, stop, bridge=bridge, present=present)
        elif table == _MDBA_ROUTER:
            for _, first, last in attributes(message, start, end):
                yield _router_port(message, first, last, bridge=bridge, present=present)


def parse_router_ports(data: bytes) -> Iterator[RouterPort]:
    """Yield the ports in a sequence of MDBA_ROUTER attributes, as found in the options of a VLAN."""
    for _, start, end in attributes(data, 0, len(data)):
        for _, first, last in attributes(data, start, end):
            yield _router_port(data, first, last, bridge=INTERFACE_INDEX, present=True)


def _member(message: bytes, start: int, end: int, *, bridge: int, present: bool) -> Iterator[Member]:
    port, _, flags, vlan, group = _ENTRY.unpack_from(message, start)
    protocol_at = start + _ENTRY.size
    protocol = message[protocol_at : protocol_at + 2]
    if protocol not in {ETHERTYPE_IPV4, ETHERTYPE_IPV6}:
        return
    source: Address | None = None
    include = False
    for kind, first, last in attributes(message, protocol_at + 4, end):
        if kind == _MDBA_MDB_EATTR_SOURCE:
            source = _address(message[first:last], protocol)
        elif kind == _MDBA_MDB_EATTR_GROUP_MODE:
            include = message[first] == _MCAST_INCLUDE
    yield Member(
        present=present,
        bridge=bridge,
        port=port,
        group=_address(group, protocol),
        source=source,
        include=include,
        blocked=bool(flags & _MDB_FLAGS_BLOCKED),
        vlan=vlan,
    )


def _address(data: bytes, protocol: bytes) -> Address:
    return IPv4Address(data[:4]) if protocol == ETHERTYPE_IPV4 else IPv6Address(data[:16])


def _router_port(message: bytes, start: int, end: int, *, bridge: int, present: bool) -> RouterPort:
    port = int(struct.unpack_from("=I", message, start)[0])
    router: RouterKind | None = None
    dialects: list[Dialect] = []
    for kind, first, _ in attributes(message, start + 4, end):
        if kind == _MDBA_ROUTER_PATTR_TYPE:
            router = RouterKind(message[first])
        elif kind == _MDBA_ROUTER_PATTR_INET_TIMER:
            dialects.append(Dialect.IGMP)
        elif kind == _MDBA_ROUTER_PATTR_INET6_TIMER:
            dialects.append(Dialect.MLD)
    return RouterPort(present=present, bridge=bridge, port=port, kind=router, dialects=tuple(dialects))
