"""Parser for input that contains one or more netplan files (netplan-yaml(5)).

Each file starts with ``network:``, and later files extend earlier files. The only multicast setting in
netplan is ``openvswitch: {mcast-snooping: ...}``, so kernel bridges keep their defaults.
"""

import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from difflib import get_close_matches
from ipaddress import ip_address
from pathlib import Path

import yaml

from _mcast.errors import ScenarioError
from _mcast.net.addresses import try_parse
from _mcast.scenario.source import node as tree
from _mcast.scenario.source.reader import parse
from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.host_settings.table import BOND_OPTIONS
from _mcast_site.model.host_settings.tools import Tool
from ..base.line_coverage import LineStatus
from ..base.line_rules import Impact
from ..base.notes import CodedNote, NoteCode
from .bridge_settings import parse_boolean, parse_unsigned
from .decisions import Decision, harmless_if, used_if
from .links import LinkKind, LinuxHost, LinuxLink
from .shared_rules import bridge_option, mac_address, named_bond_option, route, tunnel_setting
from .static_routes import DEFAULT, add_route

_KINDS = {
    "bridges": LinkKind.BRIDGE,
    "bonds": LinkKind.BOND,
    "vlans": LinkKind.VLAN,
    "tunnels": LinkKind.VXLAN,
    "vrfs": LinkKind.VRF,
    "ethernets": None,
    "dummy-devices": None,
    "virtual-ethernets": None,
    "wifis": None,
    "modems": None,
}
_BEGINS = re.compile(r"^(?:---|network:)(?:\s|$)")
_PUNCTUATION = re.compile(r"(?:---|\.\.\.|[][{},\s-]*)\s*(?:#.*)?")
_BOND = {
    "mode": "mode",
    **{row.netplan: key for key, row in BOND_OPTIONS.items() if row.netplan},
    "gratuitious-arp": "num_grat_arp",  # netplan also accepts its original misspelling
}
_RENDERERS = {"networkd": Tool.NETWORKD, "NetworkManager": Tool.NETWORK_MANAGER}
_HARMLESS = frozenset(
    """
    nameservers optional optional-addresses critical ignore-carrier wakeonlan emit-lldp
    dhcp6 dhcp-identifier accept-ra link-local ipv6-privacy receive-checksum-offload
    transmit-checksum-offload tcp-segmentation-offload tcp6-segmentation-offload
    generic-segmentation-offload generic-receive-offload large-receive-offload
    """.split()  # noqa: SIM905
)
"""The netplan keys that do not affect cluster traffic.

They configure DNS, the default route, boot delays, automatic IPv6 addresses and offloads.
"""
_COMMON_KEYS = ("addresses", "gateway4", "gateway6", "interfaces", "nameservers", "parameters", "routes")
_ROUTE_KEYS = frozenset(
    {"to", "via", "from", "on-link", "metric", "type", "scope", "table", "mtu", "congestion-window"}
    | {"advertised-receive-window", "advertised-mss"}
)
_VXLAN = {"id": "vni", "local": "local", "remote": "remote", "link": "over"}


def read(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse all netplan files in the input."""
    host.device.tooling.candidates = (Tool.NETWORKD,)
    references = []
    for file in _files(lines):
        reader = _Reader(host, file)
        reader.read()
        references += reader.references
    for line, name in references:
        if name not in host.links or not host.links[name].is_declared:
            note = f"netplan rejects the configuration unless another file defines {name}"
            host.doubt(line, note)
    _apply_renderer(host)


def find_structure_error(text: str) -> tuple[int, str] | None:
    """Return the line at which the structure of a saved file is invalid, and a predicate that describes it.

    Return None if the structure is valid. Only a pasted excerpt may omit ``network:``.
    """
    try:
        events = list(yaml.parse(text, Loader=getattr(yaml, "CSafeLoader", yaml.SafeLoader)))  # as netplan
    except yaml.YAMLError as error:
        mark = error.problem_mark if isinstance(error, yaml.MarkedYAMLError) else None
        return None if mark is None else (mark.line + 1, "is not valid YAML")
    match events:
        case [_, _, yaml.MappingStartEvent(), yaml.ScalarEvent(value=key, start_mark=start), *_]:
            if key != "network" and start is not None:
                return start.line + 1, 'is outside the section "network:"'
    return None


def _apply_renderer(host: LinuxHost) -> None:
    """Apply the defaults of the renderer, which any of the files may select."""
    tooling = host.device.tooling
    for link in host.links.values():
        if link.kind is LinkKind.BRIDGE and not link.software and Tool.NETWORK_MANAGER in tooling.candidates:
            link.bridge.setdefault("stp", True)
        if link.kind is LinkKind.VLAN and link.mtu:
            tooling.handed_down_mtus[link.name] = link.mtu


def _files(lines: Sequence[Line]) -> Iterator[list[Line]]:
    """Split the input into netplan files and yield the lines of each file."""
    file: list[Line] = []
    has_begun = False
    for line in lines:
        if _BEGINS.match(line.text):
            if has_begun:
                yield file
                file = []
            has_begun = line.text.startswith("network:")
        file.append(line)
    if file:
        yield file


class _Reader:
    """Parser for one netplan file."""

    def __init__(self, host: LinuxHost, lines: Sequence[Line]) -> None:
        self._host = host
        self._coverage = host.coverage
        self._lines = lines
        self.references: list[tuple[Line, str]] = []
        """The interfaces that other interfaces refer to, each with the line that names it."""

    def read(self) -> None:
        text = "\n".join("" if line.text.startswith(("---", "...")) else line.text for line in self._lines)
        for line in self._lines:
            if line.text.lstrip().startswith("#") or _PUNCTUATION.fullmatch(line.text):
                self._coverage.mark_irrelevant(line)
            else:
                self._coverage.mark_not_understood(line, "this line is not part of a known netplan setting")
        if not any(line.text.strip() and not line.text.lstrip().startswith("#") for line in self._lines):
            return
        try:
            root = parse(text, Path(self._coverage.source or "netplan"))
        except ScenarioError as error:
            self._reject_all({problem.line: problem.message for problem in error.problems})
            return
        network = root.get("network") if isinstance(root, tree.Mapping) else None
        network = root if network is None else network
        if not isinstance(network, tree.Mapping):
            self._reject_all({})
            return
        if isinstance(root, tree.Mapping) and (top := root.key("network")) is not None:
            self._at(top, LineStatus.USED)
        for key, node in network.entries:
            if key.text in _KINDS and isinstance(node, tree.Mapping):
                self._at(key, LineStatus.USED)
                for name, settings in node.entries:
                    self._interface(name, settings, _KINDS[key.text])
            else:
                with self._parsing(key, node) as decision:
                    decision.add(_global_setting(self._host, key.text, node))

    def _reject_all(self, messages: dict[int, str]) -> None:
        """Mark all settings of an invalid netplan file as not understood.

        The meaning of each setting depends on a valid file structure.
        """
        for number, line in enumerate(self._lines, 1):
            if line.text.strip() and not line.text.lstrip().startswith("#"):
                self._coverage.mark_not_understood(
                    line, messages.get(number, "the file is not valid netplan YAML")
                )

    # --- line status ----------------------------------------------------------------------------------------

    def _at(self, key: tree.Scalar, fate: LineStatus, *names: str) -> None:
        """Record a coverage status for the line that contains a YAML key. Several keys may share a line."""
        self._host.decide(self._lines[key.where.line - 1], fate, *names)

    @contextmanager
    def _parsing(self, key: tree.Scalar | None, node: tree.Node, *names: str) -> Iterator[Decision]:
        """Enter the context for parsing one netplan setting, and yield the setting's ``Decision``.

        The resulting coverage status is applied to every line of the setting's value.
        """
        first = key or node
        with self._host.parsing(self._lines[first.where.line - 1], *names) as decision:
            yield decision
        for number in {scalar.where.line for scalar, _ in _scalars(node)} - {first.where.line}:
            with self._host.parsing(self._lines[number - 1], *names) as below:
                below.add(decision.fate, decision.note)
                below.impact = below.impact if decision.impact is Impact.NONE else decision.impact
                below.is_host_wide |= decision.is_host_wide
                below.conditions.extend(decision.conditions[-1:])

    # --- interfaces -----------------------------------------------------------------------------------------

    def _interface(self, name: tree.Scalar, node: tree.Node, kind: LinkKind | None) -> None:
        if name.text == "renderer":
            with self._parsing(name, node) as decision:
                decision.add(_renderer(self._host, _text(node)))
            return
        link = self._host.link(name.text, kind)
        link.is_declared = link.tells_members = link.tells_addresses = True
        lacks_mode = kind is LinkKind.VXLAN and isinstance(node, tree.Mapping) and node.get("mode") is None
        self._at(name, used_if(link.tunnel is not None or not lacks_mode), link.name)
        for key, value in node.entries if isinstance(node, tree.Mapping) else ():
            if key.text in {"parameters", "openvswitch", "match"} and isinstance(value, tree.Mapping):
                self._at(key, LineStatus.USED, link.name)
                if key.text == "openvswitch" and link.kind is LinkKind.BRIDGE:
                    link.as_ovs()
                elif key.text == "parameters" and link.kind is LinkKind.BRIDGE:
                    link.bridge.setdefault("stp", True)  # netplan's default
                for below, child in value.entries:
                    with self._parsing(below, child, link.name) as decision:
                        decision.add(self._parameter(link, key.text, below.text, child))
            elif key.text == "routes" and isinstance(value, tree.Sequence):
                self._at(key, LineStatus.WITHOUT_INFLUENCE, link.name)
                for item in value.items:
                    with self._parsing(None, item, link.name) as decision:
                        destination = item.get("to") if isinstance(item, tree.Mapping) else None
                        decision.add(route(self._host, _text(destination)))
                        entries = item.entries if isinstance(item, tree.Mapping) else ()
                        _add_route(self._host, link, {entry.text: _text(child) for entry, child in entries})
                        if any(entry.text not in _ROUTE_KEYS for entry, _ in entries):
                            decision.doubt("this route has an unknown key")
            else:
                with self._parsing(key, value, link.name) as decision:
                    decision.add(self._setting(link, key.text, value))

    def _setting(self, link: LinuxLink, key: str, node: tree.Node) -> LineStatus:
        texts = [scalar.text for scalar, _ in _scalars(node)]
        text = _text(node)
        if key not in _COMMON_KEYS and get_close_matches(key, _COMMON_KEYS, cutoff=0.85):
            self._host.decision.doubt(CodedNote(NoteCode.MISSPELT_KEY, key))
        if not _has_valid_type(key, node):
            self._host.decision.doubt(f"netplan requires another type of value for {key}")
        match key:
            case "interfaces":
                self._refer(node)
                kind = link.kind if link.kind is not LinkKind.PLAIN else LinkKind.BRIDGE
                for member in filter(None, texts):
                    self._host.join(link.name, member, kind)
                return used_if(kind is not LinkKind.VRF and isinstance(node, tree.Sequence) and all(texts))
            case "addresses":
                addresses = list(_addresses(node))
                for address in addresses:
                    self._host.add_address(link, address)
                keys = {scalar.text for scalar, is_key in _scalars(node) if is_key}
                return used_if(keys <= {"label", *addresses})
            case "dhcp4" if parse_boolean(text) is not None:  # a later file overrides an earlier one
                link.addresses = [other for other in link.addresses if other != "dhcp"]
                link.addresses.extend(("dhcp",) if parse_boolean(text) else ())
            case "mtu" if (size := parse_unsigned(text)) is not None:
                link.mtu = size
            case "id" if link.kind is LinkKind.VLAN and (number := parse_unsigned(text)) is not None:
                link.vlan = number
            case "link" if link.kind is LinkKind.VLAN:
                link.over = text
                self._refer(node)
            case _:
                return _other_setting(self._host, link, key, texts)
        return LineStatus.USED

    def _refer(self, node: tree.Node) -> None:
        self.references += ((self._lines[scalar.where.line - 1], scalar.text) for scalar, _ in _scalars(node))

    def _parameter(self, link: LinuxLink, of: str, key: str, node: tree.Node) -> LineStatus:
        text = _text(node)
        if of == "match":
            return mac_address(self._host)
        if of == "openvswitch":
            return _ovs_parameter(link, key, text)
        if key == "primary":
            self._refer(node)
        if key == "arp-ip-targets" and isinstance(node, tree.Sequence):
            text = " ".join(map(_text, node.items))
        if link.kind is LinkKind.BOND and text == "0" and _BOND.get(key) in {"resend_igmp", "num_grat_arp"}:
            return self._host.decision.matters_on_change("netplan ignores the value 0 for this option")
        if link.kind is LinkKind.BOND:
            return named_bond_option(link, _BOND, key, text)
        return bridge_option(self._host, link, key, text)


def _has_valid_type(key: str, node: tree.Node) -> bool:
    """Return whether a setting has the type that netplan requires. Netplan otherwise rejects the file."""
    if key == "nameservers":
        return isinstance(node, tree.Mapping) and all(
            _is_name_server_list(name.text, value) for name, value in node.entries
        )
    if key in {"addresses", "optional-addresses", "link-local"}:
        return isinstance(node, tree.Sequence)
    return key not in _HARMLESS or key == "dhcp-identifier" or parse_boolean(_text(node)) is not None


def _is_name_server_list(key: str, node: tree.Node) -> bool:
    if not isinstance(node, tree.Sequence):
        return False
    if key == "addresses":
        return all(try_parse(ip_address, _text(item)) for item in node.items)
    return key == "search"


def _add_route(host: LinuxHost, link: LinuxLink, values: dict[str, str]) -> None:
    to, via, metric, table, kind = (values.get(key, "") for key in ("to", "via", "metric", "table", "type"))
    is_onlink = bool(parse_boolean(values.get("on-link", "")))
    source = values.get("from", "")
    add_route(
        host, to, via, link.name, metric=metric, table=table, kind=kind, is_onlink=is_onlink, source=source
    )


def _renderer(host: LinuxHost, name: str) -> LineStatus:
    """Return the status of a ``renderer`` line. The model applies the global renderer to all interfaces."""
    host.decision.doubt_if(
        lambda: _RENDERERS.get(name) not in host.device.tooling.candidates,
        "this renderer differs from that of the whole host, whose default settings are assumed",
    )
    return host.decision.matters_on_change("netplan renderers have different default settings")


def _global_setting(host: LinuxHost, key: str, node: tree.Node) -> LineStatus:
    if key == "renderer":
        host.device.tooling.candidates = (_RENDERERS.get(_text(node), Tool.NETWORKD),)
        return _renderer(host, _text(node))
    if (key, _text(node)) == ("version", "2"):
        return LineStatus.WITHOUT_INFLUENCE
    return harmless_if(key in _KINDS and isinstance(node, tree.Scalar) and node.value is None)


def _other_setting(host: LinuxHost, link: LinuxLink, key: str, texts: Sequence[str]) -> LineStatus:
    text = texts[0] if texts else ""
    if key in {"macaddress", "set-name"}:
        return mac_address(host)
    if key == "renderer":
        return _renderer(host, text)
    if key in {"gateway4", "gateway6"}:
        add_route(host, DEFAULT, text, link.name)
        return route(host, DEFAULT)
    if key in {"dhcp4-overrides", "dhcp6-overrides"}:
        return harmless_if("use-mtu" not in texts)
    if key in _HARMLESS:
        return LineStatus.WITHOUT_INFLUENCE
    return _of_tunnel(link, key, text) if link.kind is LinkKind.VXLAN else LineStatus.NOT_UNDERSTOOD


def _ovs_parameter(link: LinuxLink, key: str, text: str) -> LineStatus:
    if key == "mcast-snooping" and (on := parse_boolean(text)) is not None:
        link.bridge["snooping"] = on
    elif key == "lacp" and text in {"active", "passive", "off"}:
        link.bond["lacp"] = text
    elif key == "fail-mode":
        link.bridge["fail_mode"] = text
    else:
        return harmless_if(key in {"external-ids", "protocols"})
    return LineStatus.USED


def _text(node: tree.Node | None) -> str:
    return node.text if isinstance(node, tree.Scalar) else ""


def _addresses(node: tree.Node) -> Iterator[str]:
    """Yield the IP addresses in a netplan address list.

    An address that has options is written as a mapping key.
    """
    for item in node.items if isinstance(node, tree.Sequence) else (node,):
        if isinstance(item, tree.Mapping):
            yield from (key.text for key, _ in item.entries)
        elif isinstance(item, tree.Scalar) and item.text:
            yield item.text


def _scalars(node: tree.Node) -> Iterator[tuple[tree.Scalar, bool]]:
    """Yield all scalars under a YAML node, each with a flag that is true if the scalar is a mapping key."""
    waiting: list[tuple[tree.Node, bool]] = [(node, False)]
    while waiting:
        current, is_key = waiting.pop()
        if isinstance(current, tree.Scalar):
            yield current, is_key
        elif isinstance(current, tree.Sequence):
            waiting.extend((item, False) for item in reversed(current.items))
        else:
            for key, value in reversed(current.entries):
                waiting.extend(((value, False), (key, True)))


def _of_tunnel(link: LinuxLink, key: str, text: str) -> LineStatus:
    status = tunnel_setting(link, _VXLAN.get(key, ""), text)
    if key == "mode":
        link.kind = LinkKind.VXLAN if text == "vxlan" else LinkKind.PLAIN
        return used_if(text == "vxlan")
    return status
