"""The optional probes: a passive ``mcast listen`` summary and an omping run.

The probes run after everything else has been collected. omping addresses each node by its ``ring0_addr``, or
else by its name. A node without Python 3.11 uses its installed omping.
"""

from __future__ import annotations

import base64
import re
import shlex
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache
from ipaddress import IPv4Address, IPv6Address, ip_address, ip_interface

from _mcast.config.cluster import MAX_LINKS
from .items import MAX_OUTPUT_BYTES, TIMEOUT_S, Ask, Item, Message, request, summarise
from .node import Node

Meet = Callable[[str | None], list[str]]
"""Announces a node's cluster address, waits for the other nodes and returns every node's address."""

_MAX_INTERFACES = 8
_START_TOOLS = """\
import base64, ctypes, sys
with open(ctypes.CDLL(None).memfd_create(b"mcast-tools", 0), "wb", closefd=False) as file:
    file.write(base64.b64decode(sys.stdin.read()))
    sys.path.insert(0, "/proc/self/fd/%d" % file.fileno())
from _mcast_site.probes.__main__ import main
sys.exit(main())
"""
"""Runs the tools file from memory, so that nothing is written to the node's disk.

Some builds of Python lack ``os.memfd_create``.
"""
_OLD_PYTHON = "this probe needs Python 3.11 or newer on the node"


@dataclass(frozen=True, slots=True, kw_only=True)
class ProbeOptions:
    """The probes to run. A duration of 0 disables a probe."""

    listen_s: float = 0.0
    omping_s: float = 0.0
    interfaces: tuple[str, ...] = ()
    """The interfaces to listen on. By default, the interfaces with the node's cluster addresses are used."""

    @property
    def duration_s(self) -> float:
        """The total duration of the probes, which run concurrently."""
        return max(self.listen_s, self.omping_s)


def collect_probes(ask: Ask, node: Node, options: ProbeOptions, meet: Meet | None) -> Iterator[Item]:
    """Run the probes concurrently and yield their output. ``meet`` is None if only this node is collected."""
    probes: dict[str, list[str]] = {}
    own = _own_addresses(ask, node)
    links = (node.corosync_values(f"ring{number}_addr") for number in range(MAX_LINKS))
    members = next(filter(None, links), [])
    if options.listen_s:
        interfaces = options.interfaces or tuple(dict.fromkeys(own.values()))
        for name in interfaces[:_MAX_INTERFACES]:
            probes[f"listen-{name}"] = ["listen", "-q", "--for", f"{options.listen_s:g}s", "--", name]
        if not interfaces:
            yield _failed("listen", "no interface has an address from corosync.conf; use --interface")
        for name in interfaces[_MAX_INTERFACES:]:
            yield _failed(f"listen-{name}", f"more than {_MAX_INTERFACES} interfaces")
    if options.omping_s and _launcher(node, "omping") is None:
        yield _failed("omping", _OLD_PYTHON)
    elif options.omping_s:
        peers = members if meet is None else meet(next((name for name in members if name in own), None))
        if len(peers) < 2 or any(peer.startswith("-") for peer in peers):
            yield _failed("omping", "no peers; omping needs two nodes in corosync.conf or in --ssh")
        else:
            probes["omping"] = ["omping", "-T", f"{options.omping_s:g}", *peers]
    requests = {name: _request(node, words, options.duration_s) for name, words in probes.items()}
    runnable = {name: message for name, message in requests.items() if message is not None}
    for name, reply in zip(runnable, ask(list(runnable.values())), strict=True):
        yield _probe_item(name, probes[name], reply)
    yield from (_failed(name, _OLD_PYTHON) for name in probes if name not in runnable)


def _failed(name: str, detail: str) -> Item:
    return Item(
        path=f"probes/{name}.txt", command=f"mcast {name.partition('-')[0]}", status="failed", detail=detail
    )


@cache
def _encoded_tools() -> str:
    from .tools_file import build_tools_file  # noqa: PLC0415  rarely needed

    return base64.b64encode(build_tools_file()).decode()


def _launcher(node: Node, tool: str) -> list[str] | None:
    """Return the interpreter arguments that precede a probe's command line.

    Return an empty list if the node has no suitable Python but has ``tool`` installed, and None if the node
    cannot run the probe.
    """
    pythons = [name for name in node.programs if name.startswith("python")]
    if node.description["python"] >= [3, 11]:
        pythons.insert(0, node.description["executable"])
    if pythons:
        return [pythons[0], "-I", "-S", "-B", "-c", _START_TOOLS]
    return [] if tool in node.programs else None


def _request(node: Node, words: list[str], duration_s: float) -> Message | None:
    """Return the request that runs a probe, or None if the node cannot run it."""
    launcher = _launcher(node, words[0])
    if launcher is None:
        return None
    arguments, tools = [*launcher, *words], _encoded_tools() if launcher else ""
    timeout_s = duration_s + 2 * TIMEOUT_S
    return request("run", timeout_s, arguments=arguments, limit=MAX_OUTPUT_BYTES, standard_input=tools)


def _probe_item(name: str, words: list[str], reply: Message) -> Item:
    status, text, errors = reply["status"], reply.get("text") or None, reply.get("errors", "")
    detail = reply.get("detail") or summarise(errors)
    if status == "ok" and text is None:
        status = "unreadable" if "CAP_NET_RAW" in errors else "failed"
    elif status == "ok" and reply.get("code") and errors:  # omping reports a failed join or send on stderr
        text = f"{text}{errors}"
    command = shlex.join(["mcast", *(word for word in words if word != "--")])
    return Item(path=f"probes/{name}.txt", command=command, status=status, detail=detail, text=text)


def _own_addresses(ask: Ask, node: Node) -> dict[str, str]:
    """Map each of the node's own addresses, host names and networks in corosync.conf to its interface."""
    names = node.corosync_values(r"ring\d_addr|bindnetaddr")
    listing, *resolved = ask(
        [
            request("run", arguments=["ip", "-o", "address", "show"], limit=MAX_OUTPUT_BYTES),
            *(request("resolve", name=name) for name in names),
        ]
    )
    interfaces: dict[IPv4Address | IPv6Address, str] = {}
    for interface, text in re.findall(r"(?m)^\d+: (\S+)\s+inet6? ([\da-f.:/]+)", listing.get("text", "")):
        local = ip_interface(text)
        if not local.ip.is_loopback:
            interfaces |= {local.network.network_address: interface, local.ip: interface}
    return {
        name: interfaces[address]
        for name, reply in zip(names, resolved, strict=True)
        for address in (ip_address(text.partition("%")[0]) for text in reply.get("addresses", ()))
        if address in interfaces
    }
