"""Parser for /etc/network/interfaces as used by Debian, Proxmox VE and Cumulus Linux.

The syntax follows interfaces(5) of ifupdown and ifupdown2. A stanza extends to the next stanza keyword, and
``parse_option`` parses its lines. Hook commands are parsed after all options because they run later.
"""

import re
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.host_settings.tools import (
    ANY_IFUPDOWN,
    IFUPDOWN2,
    RECORDED_IFUPDOWN2,
    TOOL_CHOICES,
    Tool,
)
from ..base.line_coverage import LineStatus
from ..syntax.continuation_lines import join_continuations
from .commands import parse_command_line
from .decisions import UNKNOWN_TEXT, used_if
from .hook_order import HookOrder, with_lower_links
from .ifupdown_options import Stanza, is_multicast_option, parse_option
from .links import LinkKind, LinuxHost, LinuxLink
from .static_routes import DEFAULT, add_route
from .templates import expand_templates

_BEGINS = re.compile(
    r"^(?:iface|auto|allow-[\w-]+|mapping|rename|template|vlan|source|source-directory|no-auto-down|no-scripts)$"
)
_UP = ("pre-up", "up", "post-up")
_DOWN = frozenset({"down", "post-down", "pre-down"})
_METHODS = frozenset({"static", "manual", "loopback", "dhcp", "auto"})
_VLAN_INTERFACE = re.compile(r"^(?P<over>.+)\.(?P<vlan>\d{1,4})$")
_VLAN_NAME = re.compile(r"^vlan(?P<vlan>\d{1,4})$", re.IGNORECASE)
INCLUDES_FILES = "this line includes other files that are not part of the input"
INCLUDES_STOCK_FOLDER = f"{INCLUDES_FILES}, so their folder is assumed to be empty"
_STOCK_INCLUDE = re.compile(r"(?:/etc/network/)?interfaces\.d(?:/\*?)?")
"""Matches the folder that the default file of Debian or Proxmox VE includes, whether or not it has files."""
_ALIAS_NOT_STARTED = "ifupdown does not bring up an alias without its own auto line"
_IFUPDOWN2_ONLY = "this option is supported by ifupdown2 but not by ifupdown"
_NEEDS_IFUPDOWN2 = re.compile(
    r"bridge-(?:vids|pvid|access|trunk|port-p?vids)|vlan-id|bond-ports|(?:vxlan|vrf|veth)\b.*"
)
"""Matches the options without which a file cannot work, and that the original ifupdown lacks."""
_IDENTIFIES_IFUPDOWN2 = re.compile(rf"\s*(?:iface \S+\s*$|%\s*for |(?:{_NEEDS_IFUPDOWN2.pattern})\s)")
_INLINE_COMMENT = "ifupdown does not support inline comments and treats the text after # as part of the value"


class _Hook(NamedTuple):
    line: Line
    code: str
    stanza: str
    phase: str


def read(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Parse an interfaces file."""
    stanza: Stanza | None = None
    hooks: list[_Hook] = []
    classes: dict[str, set[str]] = {}
    declared: dict[str, LinuxLink] = {}
    started: set[str] = set()
    aliases: dict[str, Line] = {}
    gateways: list[tuple[Line, str, Stanza]] = []
    for line in expand_templates(host.coverage, tuple(join_continuations(host.coverage, lines))):
        key, value = (*line.text.split(maxsplit=1), "", "")[:2]
        if key.startswith("#") or key in _DOWN:
            host.decide(line, LineStatus.WITHOUT_INFLUENCE)
        elif key == "auto" or key.startswith("allow-"):
            stanza = None
            started.update(value.partition("#")[0].split())
            names = [word.partition(":")[0] for word in value.partition("#")[0].split()]
            for name in names:
                classes.setdefault(name, set()).add(key.removeprefix("allow-"))
            host.decide(line, LineStatus.USED, *names)
        elif _BEGINS.match(key):
            stanza = _begin(host, line, key, value)
            if stanza is not None and key == "iface":
                declared[stanza.link.name] = stanza.link
                aliases |= {name: line for name in value.split()[:1] if ":" in name}
        elif stanza is None:
            host.doubt(line, UNKNOWN_TEXT)
            host.coverage.limit_quote(line, 0)
        elif key in _UP:
            hooks.append(_Hook(line=line, code=value, stanza=stanza.link.name, phase=key))
        else:
            _option(host, stanza, line, key, value)
            gateways += [(line, value, stanza)] if key == "gateway" else []
    _add_gateways(host, gateways)
    _describe_tools(host, lines)
    host.device.start_classes = classes
    _name_vlans(host)
    _apply_hooks(host, hooks, list(declared), lines)
    for name in aliases.keys() - started if started else ():
        host.doubt(aliases[name], _ALIAS_NOT_STARTED)
    _name_vlans(host)
    _mark_not_started(host, declared, classes)


def _apply_hooks(
    host: LinuxHost, hooks: Sequence[_Hook], stanzas: Sequence[str], lines: Sequence[Line]
) -> None:
    """Apply the hooks of each stanza in the order of their phases."""
    auto = [name for name, classes in host.device.start_classes.items() if "auto" in classes]
    is_one_file = all(first.number + 1 == second.number for first, second in pairwise(lines))
    order = HookOrder(host=host, auto=auto, stanzas=stanzas if is_one_file else ())
    # For the original ifupdown, post-up is another name for up.
    last_phase = _UP.index("up" if Tool.IFUPDOWN in host.device.tooling.candidates else "post-up")
    positions = {name: position for position, name in enumerate(stanzas)}

    def start_time(hook: _Hook) -> tuple[int, int]:
        return positions.get(hook.stanza, 0), min(_UP.index(hook.phase), last_phase)

    for hook in sorted(hooks, key=start_time):
        with host.parsing(hook.line) as decision:
            decision.add(parse_command_line(host, hook.code, hook.stanza, hook.phase, order))


def _describe_tools(host: LinuxHost, lines: Sequence[Line]) -> None:
    """Store the possible tools, and the MTUs that the scripts of bridge-utils and vlan hand down."""
    tooling = host.device.tooling
    # Only releases of Proxmox VE with the original ifupdown wrote their options with underscores.
    keys = {line.text.split(maxsplit=1)[0] for line in lines if line.text.strip()}
    is_old_notation = "bridge_ports" in keys and "bridge-ports" not in keys
    is_current_proxmox = any(name.startswith("vmbr") for name in host.links) and not is_old_notation
    if tooling.specified == RECORDED_IFUPDOWN2:
        tooling.candidates = IFUPDOWN2
    elif tooling.specified:
        tooling.candidates = TOOL_CHOICES[tooling.specified]
    elif any(_IDENTIFIES_IFUPDOWN2.match(line.text) for line in lines):
        tooling.candidates = IFUPDOWN2
    elif is_current_proxmox:
        tooling.candidates, tooling.is_guessed = IFUPDOWN2, True
    else:
        tooling.candidates = ANY_IFUPDOWN
    for link in host.links.values():
        is_linux_bridge = link.kind is LinkKind.BRIDGE and not link.software
        if link.mtu and (is_linux_bridge or link.over):
            tooling.handed_down_mtus[link.name] = link.mtu


def _add_gateways(host: LinuxHost, gateways: Sequence[tuple[Line, str, Stanza]]) -> None:
    """Store the default routes, which both ifupdown and ifupdown2 add with ``onlink``.

    The metric of a stanza may follow its gateway.
    """
    for line, value, stanza in gateways:
        with host.parsing(line):
            if gateway := value.partition("#")[0].strip():
                add_route(host, DEFAULT, gateway, stanza.link.name, metric=stanza.metric, is_onlink=True)


def _option(host: LinuxHost, stanza: Stanza, line: Line, key: str, value: str) -> None:
    value, remark, _ = value.partition(" #")
    with host.parsing(line, stanza.link.name) as decision:
        if is_multicast_option(key) or _NEEDS_IFUPDOWN2.fullmatch(key):
            if host.device.tooling.specified != Tool.IFUPDOWN:
                host.device.tooling.ifupdown2_options.append((stanza.link.name, key))
            elif is_multicast_option(key):
                decision.matters_on_change(_IFUPDOWN2_ONLY)
                return
            else:
                decision.doubt(_IFUPDOWN2_ONLY)
        fate = parse_option(host, stanza, key, value.strip())
        if (key.replace("_", "-"), value.strip()) == ("bridge-vlan-aware", "yes"):
            stanzas = host.device.tooling.vlan_aware_stanzas
            if not stanzas or stanzas[-1][0] != stanza.link.name:
                stanzas.append((stanza.link.name, line.number))
        note = _INLINE_COMMENT if remark else _IFUPDOWN2_ONLY if is_multicast_option(key) else ""
        decision.add(fate, "" if fate is LineStatus.NOT_UNDERSTOOD else note)


def _begin(host: LinuxHost, line: Line, key: str, value: str) -> Stanza | None:
    """Parse a top-level line of an interfaces file. Return the stanza that the line starts, or None."""
    words = value.partition("#")[0].split()
    if key in {"source", "source-directory"}:
        note = INCLUDES_STOCK_FOLDER if _STOCK_INCLUDE.fullmatch(" ".join(words)) else INCLUDES_FILES
        host.doubt(line, note)
    elif key in {"mapping", "rename", "template"}:
        host.doubt(line, "interface mappings, renames and templates are not evaluated")
    elif key == "no-auto-down":
        host.decide(line, LineStatus.WITHOUT_INFLUENCE, *words)
    elif key == "no-scripts":
        host.doubt(line, "no-scripts prevents bridges and bonds from being set up", *words)
    elif not words or "$" in words[0]:
        host.doubt(line, "the interface name is missing or contains a variable")
    elif key == "vlan":
        match = _VLAN_INTERFACE.match(words[0])
        host.decide(line, used_if(match is not None and not words[1:]), match["over"] if match else words[0])
        return Stanza(
            link=LinuxLink(name=match["over"] if match else words[0]), vlan=int(match["vlan"]) if match else 0
        )
    else:
        with host.parsing(line) as decision:
            is_known = len(words) == 3 and words[1] in {"inet", "inet6"} and words[2] in _METHODS
            is_misplaced = "loopback" in words[2:] and not words[0].startswith("lo")
            decision.add(used_if((is_known and not is_misplaced) or words[1:] in ([], ["inet"])))
            return _interface(host, words)
    return None


def _interface(host: LinuxHost, words: Sequence[str]) -> Stanza:
    """Parse ``iface NAME [FAMILY METHOD]``. An alias (``eth0:1``) adds an address to its base interface."""
    link = host.link(words[0].partition(":")[0] or words[0])
    link.is_declared = link.tells_members = link.tells_addresses = link.hands_vlans_down = True
    if list(words[1:3]) == ["inet", "dhcp"]:
        link.addresses.append("dhcp")
    return Stanza(link=link, method="".join(words[2:3]))


def _mark_not_started(
    host: LinuxHost, declared: Mapping[str, LinuxLink], classes: Mapping[str, set[str]]
) -> None:
    """Store ``autostart: False`` for the configured interfaces that are not brought up at boot.

    An interface counts as started if an interface on top of it is started. Hotplug activation applies only to
    physical interfaces.
    """
    listed = [
        name
        for name, link in declared.items()
        if classes.get(name, set()) & {"auto", "ovs", *(("hotplug",) if link.kind is LinkKind.PLAIN else ())}
    ]
    started = with_lower_links(host, listed)
    for name, link in declared.items():
        if name not in started and (link.addresses or link.kind is not LinkKind.PLAIN):
            link.options["autostart"] = False


def _name_vlans(host: LinuxHost) -> None:
    """Recognise VLAN interfaces by their names, as ifupdown and ifupdown2 do.

    Bridge ports are checked too.
    """
    members = [name for link in host.links.values() for name in link.members]
    for name in dict.fromkeys((*host.links, *members)):
        found = host.links.get(name)
        if found is not None and found.kind is not LinkKind.PLAIN:
            continue
        of_vlan, named = _VLAN_INTERFACE.match(name), _VLAN_NAME.match(name)
        if of_vlan is not None or (named is not None and found is not None and found.over):
            link = host.link(name, LinkKind.VLAN)
            link.over = link.over or (of_vlan["over"] if of_vlan else "")
            match = of_vlan or named
            if link.vlan is None and match is not None:
                link.vlan = int(match["vlan"])
