"""Read the ring, node and quorum settings from a corosync.conf(5) for corosync 1 to 3."""

from collections.abc import Iterator
from dataclasses import replace
from ipaddress import ip_address
from pathlib import Path

from _mcast.config.cluster import MAX_LINKS, ClusterConfig, ClusterNode, Program, Times, Transport
from _mcast.config.corosync_keys import NETWORK_SECTIONS, ONLY_KNET, key_names
from _mcast.errors import Problem, ScenarioError
from _mcast.net.addresses import try_parse
from _mcast.net.protocols.totem.group import PORT
from _mcast.net.wire.membership import Address
from ..source.suggestions import closest
from .cmap import (
    Cmap,
    flatten,
    integer,
    knet_settings,
    link_number,
    or_default,
    public_settings,
    quorum_options,
    read_ring,
    read_times,
    with_group,
)
from .corosync_rejections import REJECTED, RejectedConfigError, rejections
from .sections import ConfigEntry, Section, parse


def read(text: str, file: Path) -> ClusterConfig:
    """Parse a corosync.conf. Raises ScenarioError listing everything that corosync would reject."""
    problems: list[Problem] = []
    found = examine(parse(text, file, problems), file, problems)
    if found.errors:
        raise ScenarioError(found.errors)
    if rejected := tuple(replace(rule, message=REJECTED + rule.message) for rule in found.rejections):
        raise RejectedConfigError(rejected)
    return replace(found, text=text)


def examine(root: Section, file: Path, problems: list[Problem]) -> ClusterConfig:
    """Extract as much of the configuration as possible, and append unreadable values to ``problems``.

    Unlike ``read``, this function accepts excerpts and files that corosync would reject.
    """
    cmap = flatten(root)
    found = _Reader(root, file, problems).config(cmap)
    if problems:
        return replace(found, errors=tuple(problems))
    rules = (
        Problem(file=file, line=at.line, column=at.column, message=rule)
        for at, rule in rejections(root, cmap, found)
    )
    return replace(found, rejections=tuple(rules))


class _Reader:
    """Converts the sections of one corosync.conf file to configuration values."""

    def __init__(self, root: Section, file: Path, problems: list[Problem]) -> None:
        self._root = root
        self._file = file
        self._problems = problems
        self._remarks: list[Problem] = []

    def config(self, cmap: Cmap) -> ClusterConfig:
        totem = self._merged("totem")
        quorum = self._merged("quorum")
        interface = self._first_interface(totem)
        self._look_for_unknown_keys()
        transport = self._transport(totem)
        nodes = tuple(self._nodes()) or tuple(_members(totem))
        times = self._times(totem)
        group = self._group(interface, transport)
        broadcast = _text(interface, "broadcast") == "yes"
        name = _text(totem, "cluster_name")
        if transport is Transport.UDP and group is None and not name and not broadcast:
            self._add_error(
                totem,
                "the udp transport has no multicast group; set mcastaddr, or set cluster_name so that "
                "corosync can derive the group from it",
            )
        if broadcast and (entry := interface.last("mcastaddr")) is not None:
            self._add_warning(entry, "mcastaddr has no effect because broadcast is enabled")
        numbers = {link_number(section) for section in totem.named("interface")}
        numbers.update(number for node in nodes for number, _ in node.links)
        ip_version = 6 if _text(totem, "ip_version") == "ipv6" else 4
        rings = (read_ring(cmap, number) for number in sorted(numbers) or [0])
        return ClusterConfig(
            program=Program.COROSYNC,
            name=name,
            transport=transport,
            nodes=nodes,
            group=group,
            broadcast=broadcast,
            port=self._integer(interface, "mcastport", 0, 65535) or PORT,
            ttl=or_default(self._integer(interface, "ttl", 0, 255), 1),
            net_mtu=self._integer(totem, "netmtu") or None,
            times=times,
            expected_votes=self._integer(quorum, "expected_votes") or None,
            two_node=bool(integer(quorum.last("two_node"))),
            version=self._integer(totem, "config_version", most=(1 << 64) - 1),
            remarks=tuple(self._remarks),
            knet=knet_settings(cmap, nodes),
            quorum=quorum_options(cmap),
            settings=public_settings(cmap),
            rings=tuple(with_group(ring, transport, name, ip_version) for ring in rings),
            is_transport_set=totem.last("transport") is not None,
            token_ms=integer(totem.last("token")),
            rrp_mode=_text(totem, "rrp_mode"),
            qdevice=device.value if (device := cmap.get("quorum.device.model")) else "",
        )

    # --- sections -----------------------------------------------------------------------------------------

    def _merged(self, name: str) -> Section:
        """Merge all sections with the given name, as corosync does."""
        found = list(self._root.named(name))
        merged = Section(
            name=name, line=found[0].line if found else 1, column=found[0].column if found else 1
        )
        for section in found:
            merged.entries += section.entries
            merged.sections += section.sections
        if name == "totem" and not found:
            self._add_error(merged, "the totem section is missing; this is not a valid corosync.conf")
        return merged

    def _first_interface(self, totem: Section) -> Section:
        """Return the ``interface`` section for ring 0.

        In a cluster with a single ring, only this interface sends multicast.
        """
        interfaces = list(totem.named("interface"))
        for interface in interfaces:
            if link_number(interface) == 0:
                return interface
        return Section(name="interface", line=totem.line, column=totem.column)

    def _look_for_unknown_keys(self) -> None:
        for entry in self._root.entries:
            self._add_warning(entry, f"{entry.key} is outside any section, so corosync ignores it")
        for path, section in self._root.walk():
            known = key_names(path)
            for entry in section.entries if path in {*NETWORK_SECTIONS, "nodelist.node"} else ():
                if entry.key not in known:
                    hint = closest(entry.key, known)
                    self._add_warning(entry, f"corosync ignores the unknown key {entry.key} in {path}{hint}")

    # --- values -------------------------------------------------------------------------------------------

    def _transport(self, totem: Section) -> Transport:
        entry = totem.last("transport")
        if entry is None:
            old = any(
                interface.last("ringnumber") or interface.last("mcastaddr")
                for interface in totem.named("interface")
            )
            written = {
                entry.key for section in (totem, *totem.named("interface")) for entry in section.entries
            }
            return Transport.UDP if old and not written & ONLY_KNET else Transport.KNET
        try:
            return Transport(entry.value)
        except ValueError:
            known = [transport.value for transport in Transport]
            listed = ", ".join(known)
            hint = closest(entry.value, known)
            self._add_error(entry, f"unsupported transport {entry.value!r} (supported: {listed}){hint}")
            return Transport.KNET

    def _group(self, interface: Section, transport: Transport) -> Address | None:
        entry = interface.last("mcastaddr")
        if entry is None:
            return None
        if (group := try_parse(ip_address, entry.value)) is None:
            self._add_error(entry, f"mcastaddr: {entry.value!r} is not an IP address")
            return None
        if not transport.needs_multicast:
            self._add_warning(
                entry,
                f"mcastaddr has no effect because the {transport.value} transport does not use multicast",
            )
        elif not group.is_multicast and _text(interface, "broadcast") != "yes":
            self._add_error(entry, f"mcastaddr: {group} is not a multicast address")
        return group if group.is_multicast else None

    def _nodes(self) -> Iterator[ClusterNode]:
        for section in (node for nodelist in self._root.named("nodelist") for node in nodelist.named("node")):
            links = tuple(
                (link, entry.value)
                for link in range(MAX_LINKS)
                if (entry := section.last(f"ring{link}_addr"))
            )
            if not links:
                self._add_error(section, "this node has no ring0_addr")
            yield ClusterNode(
                address=links[0][1] if links else "",
                links=links,
                altname=_text(section, "ring1_addr"),
                name=_text(section, "name"),
                node_id=self._integer(section, "nodeid") or None,
                votes=or_default(self._integer(section, "quorum_votes"), 1),
                has_votes=section.last("quorum_votes") is not None,
            )

    def _times(self, totem: Section) -> Times:
        """Read the timers. Corosync replaces 0 with the default, except for the token coefficient."""
        coefficient = self._integer(totem, "token_coefficient")
        coefficient_s = None if coefficient is None else coefficient / 1000
        return read_times(lambda key: self._integer(totem, key) or None, coefficient_s)

    def _integer(self, section: Section, key: str, least: int = 0, most: int = (1 << 32) - 1) -> int | None:
        entry = section.last(key)
        if entry is None:
            return None
        if (value := integer(entry)) is not None and least <= value <= most:
            return value
        self._add_error(entry, f"{key}: expected a number from {least} to {most}, got {entry.value!r}")
        return None

    def _add_error(self, at: ConfigEntry | Section, message: str) -> None:
        self._problems.append(Problem(file=self._file, line=at.line, column=at.column, message=message))

    def _add_warning(self, at: ConfigEntry, message: str) -> None:
        self._remarks.append(Problem(file=self._file, line=at.line, column=at.column, message=message))


def _members(totem: Section) -> Iterator[ClusterNode]:
    """Yield the udpu nodes of a file without a node list, in the notation of corosync 1.4."""
    for interface in totem.named("interface"):
        for member in interface.named("member"):
            if (address := member.last("memberaddr")) is not None:
                yield ClusterNode(address=address.value)


def _text(section: Section, key: str) -> str:
    entry = section.last(key)
    return "" if entry is None else entry.value
