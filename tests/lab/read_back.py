"""The data plane of an emulated switch, of which tests ask what the kernel has."""

import errno
from collections.abc import Iterable
from ipaddress import ip_address

from pyroute2.netlink.nfnetlink.nftsocket import NFT_MSG_GETSETELEM, nft_set_elem_list_msg

from _mcast.engine.netns.linux.netlink import NLM_F_DUMP, NetlinkSocket, RefusedError
from _mcast.engine.netns.linux.nft import NFPROTO_BRIDGE, attributes, message
from _mcast.engine.netns.switches.data_plane import TABLE, DataPlane
from _mcast.engine.netns.switches.forwarding import LAYERS, Entry, Layer, SetName
from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.effects import ANY_SOURCE, FilterMode, SourceFilter
from _mcast.net.wire.membership import Address


class ReadablePlane(DataPlane):
    """Tells what is in the kernel's sets, whatever it remembers itself."""

    def members(self) -> dict[Entry, SourceFilter]:
        """Return what the kernel lets ports receive, of the switches that look IP addresses up."""
        found: dict[Entry, SourceFilter] = {}
        for layer in LAYERS.values():
            sources: dict[Entry, list[Address]] = {}
            for kind in (SetName.SOURCES, SetName.REFUSED):
                for port, (group, source) in self._entries(layer, kind):
                    sources.setdefault((group, port), []).append(source)
            for port, (group,) in self._entries(layer, SetName.MEMBERS):
                refused = sources.pop((group, port), [])
                found[group, port] = SourceFilter(sources=tuple(sorted(refused))) if refused else ANY_SOURCE
            for entry, wanted in sources.items():
                found[entry] = SourceFilter(mode=FilterMode.INCLUDE, sources=tuple(sorted(wanted)))
        return found

    def member_macs(self) -> frozenset[tuple[str, str]]:
        """Return (MAC address, port), of the switches that look MAC addresses up."""
        keys = [key for layer in LAYERS.values() for key in self._keys(layer, SetName.MEMBER_MACS)]
        return frozenset((key[16:22].hex(":"), _port(key)) for key in keys)

    def groups(self) -> frozenset[Address]:
        """Return the registered groups that the kernel knows."""
        keys = [key for layer in LAYERS.values() for key in self._keys(layer, SetName.GROUPS)]
        return frozenset(ip_address(key) for key in keys)

    def routers(self) -> frozenset[tuple[Dialect, str]]:
        """Return the router ports that the kernel knows."""
        return frozenset(
            (dialect, _port(key))
            for dialect, layer in LAYERS.items()
            for key in self._keys(layer, SetName.ROUTERS)
        )

    def _entries(self, layer: Layer, kind: SetName) -> Iterable[tuple[str, tuple[Address, ...]]]:
        """Yield the port and the addresses of each key of a set."""
        size = layer.address_length
        for key in self._keys(layer, kind):
            yield _port(key), tuple(ip_address(key[at : at + size]) for at in range(16, len(key), size))

    def _keys(self, layer: Layer, kind: SetName) -> list[bytes]:
        try:
            return read_elements(self._socket, NFPROTO_BRIDGE, TABLE, layer.name(kind))
        except RefusedError as refused:
            if refused.errno != errno.ENOENT:  # of a dialect that is not installed
                raise
            return []


def read_elements(socket: NetlinkSocket, family: int, table: str, set_name: str) -> list[bytes]:
    """Return the keys that the kernel has in a set.

    The kernel moves a set that has grown to a larger table in the background. A reading that takes several
    messages meanwhile leaves out some keys and has others twice, so two in a row must be the same.
    """
    last = None
    for _ in range(100):
        keys = sorted(_read_elements(socket, family, table, set_name))
        if keys == last:
            return keys
        last = keys
    raise AssertionError(f"{set_name} never came to rest: {len(last or ())} keys in the last reading")


def _read_elements(socket: NetlinkSocket, family: int, table: str, set_name: str) -> list[bytes]:
    request = message(NFT_MSG_GETSETELEM, family, attributes(table, set_name), NLM_F_DUMP)
    keys: list[bytes] = []
    for data in socket.dump(request):
        found = nft_set_elem_list_msg(data)
        found.decode()
        keys.extend(
            bytes(element.get_attr("NFTA_SET_ELEM_KEY").get_attr("NFTA_DATA_VALUE"))
            for element in found.get_attr("NFTA_SET_ELEM_LIST_ELEMENTS") or ()
        )
    return keys


def _port(key: bytes) -> str:
    return key[:16].rstrip(b"\0").decode("ascii")
