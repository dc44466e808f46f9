"""Read the packet filters of the current network namespace, which programs may have changed."""

import socket
import struct
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from _mcast.config.linux_commands import LinuxCommand
from _mcast.engine.netns.hosts.commands import run_program
from _mcast.engine.netns.linux import nft
from _mcast.engine.netns.linux.netlink import (
    NETLINK_NETFILTER,
    NLM_F_DUMP,
    NetlinkSocket,
    RefusedError,
    encode_request,
)
from _mcast.errors import LabError
from _mcast.net.sockets.memberships import THREAD_PROC_NET
from _mcast.net.sockets.rtnetlink import HEADER, parse_attributes
from _mcast.net.wire.igmp import ALL_HOSTS
from _mcast.secrets import redact_rules

_GET_CHAINS, _CHAIN_TABLE, _CHAIN_NAME = 4, 1, 3
_FAMILIES = {1: "inet", 2: "ip", 10: "ip6"}
_IPTABLES_CHAINS = frozenset({"PREROUTING", "INPUT", "FORWARD", "OUTPUT", "POSTROUTING"})
_RTM_GETROUTE, _RTA_DST, _RTA_SRC, _RTA_IIF = 26, 1, 2, 3


def concerns_ip_tables(notification: bytes) -> bool:
    """Return whether an nftables notification is about the firewall. The lab's links use another family."""
    return notification[HEADER.size] in _FAMILIES


def list_nftables_rules() -> Iterator[tuple[str, str]]:
    """Yield each IP table of nftables as a tool and the input that restores it. Raises LabError."""
    tables: dict[tuple[str, str], set[str]] = {}
    with NetlinkSocket(NETLINK_NETFILTER) as netlink:
        for message in netlink.dump(nft.message(_GET_CHAINS, 0, b"", NLM_F_DUMP)):
            if family := _FAMILIES.get(message[HEADER.size]):
                values = parse_attributes(message[HEADER.size + 4 :])
                table, chain = (
                    values[key][:-1].decode(errors="replace") for key in (_CHAIN_TABLE, _CHAIN_NAME)
                )
                tables.setdefault((family, table), set()).add(chain)
    for (family, table), chains in tables.items():
        saved = ""
        if family != "inet" and chains & _IPTABLES_CHAINS:
            with suppress(LabError):  # nft may have created the table
                saved = _list(f"{family}tables-nft-save", "-t", table)
        if saved:
            yield f"{family}tables-restore", saved
        else:
            yield "nft", _list("nft", "--stateless", "list", "table", family, table)


def list_legacy_rules() -> Iterator[tuple[str, str]]:
    """Like ``list_nftables_rules``, but for the legacy iptables."""
    for family in ("ip", "ip6"):
        if _read(THREAD_PROC_NET / f"{family}_tables_names"):
            yield f"{family}tables-legacy-restore", _list(f"{family}tables-legacy-save")


def find_unroutable(arrivals: Iterable[tuple[str, bytes]]) -> Iterator[str]:
    """Yield the pairs of an interface and a source address that fail the kernel's reverse path check."""
    for interface, source in sorted(arrivals):
        modes = (_read(Path("/proc/sys/net/ipv4/conf", name, "rp_filter")) for name in ("all", interface))
        if len(source) != 4 or interface == "lo" or not {"1", "2"}.intersection(modes):
            continue
        with suppress(OSError), NetlinkSocket() as netlink:  # the interface may have been deleted
            # Every interface is a member of this group, so only the source can make the lookup fail.
            body = struct.pack("=BBB9x", socket.AF_INET, 32, 32) + nft.attribute(_RTA_DST, ALL_HOSTS.packed)
            body += nft.attribute(_RTA_SRC, source)
            body += nft.attribute(_RTA_IIF, struct.pack("=I", socket.if_nametoindex(interface)))
            try:
                netlink.ask(encode_request(_RTM_GETROUTE, 0, body))
            except RefusedError:
                yield f"{interface} {socket.inet_ntoa(source)}"


def _list(*argv: str) -> str:
    result = run_program(LinuxCommand(argv))
    if result.error:
        raise LabError(result.error)
    lines = result.output.splitlines(keepends=True)
    return redact_rules("".join(line for line in lines if not line.startswith("#")))


def _read(path: Path) -> str:
    try:
        return path.read_bytes().decode().strip()
    except OSError:
        return ""
