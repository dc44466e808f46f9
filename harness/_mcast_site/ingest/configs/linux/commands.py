"""Store the effect of the hooks of an interfaces file, which are never executed.

A hook counts as used only in the forms that ``tests/lab/hosts/test_hook_forms.py`` confirms on a booted node.
In any other form, its probable effect is stored, but its line is marked as not understood.
The exceptions are ovs-vsctl, ifconfig, route and veth pairs, which a check of a repair doubts instead.
"""

import re
from collections.abc import Sequence

from _mcast.secrets import HIDDEN
from _mcast_site.model.devices import (
    EvaluatedHook,
    IneffectiveHook,
    Settings,
    StaticGroupEntry,
    Tunnel,
    state,
)
from _mcast_site.model.scripts import shell_lines
from _mcast_site.model.scripts.bridge_options import has_known_values, is_bridge_option, why_write_fails
from _mcast_site.model.scripts.kernel_commands import KernelCommand, Subject, parse_kernel_command
from ..base.line_coverage import LineStatus, worst_status
from .bridge_settings import parse_boolean, parse_bridge_setting, parse_port_setting, parse_unsigned
from .decisions import harmless_if, used_if
from .hook_order import HookOrder, Obstacle
from .links import PEER_PORT, LinkKind, LinuxHost, LinuxLink
from .ovs_settings import parse_vsctl_command
from .shared_rules import bridge_option, mac_address, route
from .static_routes import add_command_route, why_route_is_rejected

_HARMLESS = re.compile(
    r"(?:true|:|exit 0|sleep [\d.]+s?|(?:logger|echo|printf)(?: [^>`$]*)?|modprobe (?:8021q|bonding|bridge)"
    r"|(?:resolvconf|resolvectl)(?: [^>`$]*)?"
    r"|(?:echo 1 > /proc/sys/net/ipv4/ip_forward|sysctl(?: -[qw]+)* net\.ipv4\.ip_forward=1))"
)
"""Matches the shell commands that only pause, print messages, or configure DNS or unicast forwarding."""
_HIDDEN_MESSAGE = re.compile(rf'(echo|printf|logger) "{HIDDEN}"$')
"""Matches a command whose message ``mcast collect`` has removed."""
_KINDS = {"bridge": LinkKind.BRIDGE, "vlan": LinkKind.VLAN, "vxlan": LinkKind.VXLAN}
_QUERIER_SETTINGS = {"igmp_version": "version", "query_interval": "interval"}
_EXPANSION = re.compile(r"[$*?`\[{]")
"""Matches the characters that trigger shell expansion."""
_MAX_LENGTH = 4000


def parse_command_line(
    host: LinuxHost, command: str, interface: str, phase: str = "post-up", order: HookOrder | None = None
) -> LineStatus:
    """Store the effect of a hook of an interface, and return the most severe status among its commands."""
    if len(command) > _MAX_LENGTH:
        return _unknown(host)
    code = shell_lines.without_comment(_HIDDEN_MESSAGE.sub(r"\1", command))
    text = shell_lines.TEE.sub(" > ", shell_lines.QUIET.sub("", code))
    text = text.replace("${IFACE}", interface).replace("$IFACE", interface)
    commands = shell_lines.split_commands(text.replace('"', " ").replace("'", " "))
    relevant = [words for words in commands if not _is_harmless(words)]
    order = order or HookOrder(host=host)
    known_routes = len(host.device.routes)
    fates = [_command(host, words, interface, phase, order) for words in relevant]
    parsed = tuple(map(parse_kernel_command, commands))
    if len(parsed) == 1 and not parsed[0].ignored:
        host.plain_hooks[host.decision.line.number] = interface
    if len(relevant) > 1:
        host.device.ineffective_hooks.pop(host.decision.line.number, None)
    has_effect = LineStatus.USED in fates or len(host.device.routes) > known_routes
    if has_effect and not shell_lines.is_plain(code):
        fates.append(_unknown(host))
    may_fail = LineStatus.NOT_UNDERSTOOD in {*fates, host.decision.fate} or any(map(order.may_fail, parsed))
    hook = EvaluatedHook(
        line=host.decision.line.number,
        stanza=interface,
        phase=phase,
        commands=parsed,
        has_effect=has_effect,
        may_fail=may_fail and not shell_lines.ignores_failure(code),
    )
    host.device.hooks.append(hook)
    return worst_status(fates)


def _is_harmless(words: Sequence[str]) -> bool:
    return _HARMLESS.fullmatch(" ".join((words[0].rpartition("/")[2], *words[1:]))) is not None


def _command(host: LinuxHost, words: Sequence[str], stanza: str, phase: str, order: HookOrder) -> LineStatus:
    command = parse_kernel_command(words)
    if ">" in words and not _writes_known_file(command):
        return _unknown(host)
    if command.argv[0] == "ovs-vsctl":
        return parse_vsctl_command(host, words[1:])
    if _EXPANSION.search(" ".join(words)):
        return _unknown(host)

    obstacle = None
    if command.subject is Subject.LINK and command.action == "add":
        order.creators[command.interface] = stanza
    elif reason := why_write_fails(command) or why_route_is_rejected(command):
        obstacle = Obstacle(reason, is_certain=True)
    elif command.action and command.subject is not Subject.NONE:
        obstacle = order.find_obstacle(command, stanza, phase)
    if obstacle and obstacle.is_certain:
        ineffective = IneffectiveHook(command=command, stanza=stanza, reason=obstacle.reason)
        host.device.ineffective_hooks[host.decision.line.number] = ineffective
        host.decision.doubt(f"this hook fails at boot, because {obstacle.reason}")
        return _on_interface(host, stanza, command.interface)
    if not has_known_values(command):
        return _on_interface(host, command.interface)
    if obstacle:
        host.decision.doubt(obstacle.reason)
    return worst_status((_apply(host, command), harmless_if(not command.ignored)))


def _writes_known_file(command: KernelCommand) -> bool:
    if not command.writes_sysfs:
        return False
    return all(is_bridge_option(command.kind, key) or key == "mtu" for key in command.settings)


def _unknown(host: LinuxHost) -> LineStatus:
    """Return "not understood" for an unknown shell command, and record that it may affect any interface."""
    host.decision.is_host_wide = True
    return LineStatus.NOT_UNDERSTOOD


def _on_interface(host: LinuxHost, *names: str) -> LineStatus:
    """Return "not understood" for a shell command, and record that it affects only the named interfaces."""
    host.decision.interfaces.update(dict.fromkeys(names))
    return LineStatus.NOT_UNDERSTOOD


def _apply(host: LinuxHost, command: KernelCommand) -> LineStatus:  # noqa: PLR0911  one return per kind of command
    """Store the effect of a command on an interface, an address or a route."""
    match command.subject, command.action:
        case Subject.LINK | Subject.NONE, "set" if command.interface not in {"", "group"}:
            return _link_set(host, command)
        case Subject.LINK, "add":
            return _link_add(host, command)
        case Subject.VLAN, "set" if (vlan := parse_unsigned(command.target)) is not None:
            return _vlan_global(host, command, vlan)
        case Subject.VLAN, "add" if command.interface and command.target and not command.ignored:
            return _vlan_add(host, command)
        case Subject.MDB, "add" if command.options.keys() >= {"dev", "port", "grp"}:
            return _group_add(host, command)
        case Subject.ADDRESS, "add" | "replace" if command.interface:
            address, *options = command.arguments
            host.add_address(host.link(command.interface), address, needs_prefix=False)
            return used_if(set(options[::2]) <= {"dev", "label", "brd", "broadcast"})
        case Subject.ROUTE, "add" | "replace":
            add_command_route(host, command)
            is_ordinary = command.kind == "unicast" and not command.ignored
            return route(host, command.target) if is_ordinary else _unknown(host)
        case Subject.NONE, "" if command.argv[0] == "ethtool":
            return LineStatus.WITHOUT_INFLUENCE
        case _ if (
            command.argv[0] not in {"ip", "route", "sysctl", "arp"}
            and command.interface
            and command.argv.count("dev") < 2
        ):
            return _on_interface(host, command.interface)
        case _:
            return _unknown(host)


def _link_add(host: LinuxHost, command: KernelCommand) -> LineStatus:
    """Store a new bridge, VLAN, VXLAN or veth interface."""
    settings = command.settings
    if command.kind == "veth" and settings.keys() == {"peer"}:
        return _veth_pair(host, host.link(command.interface), host.link(settings["peer"]))
    if command.kind not in _KINDS:
        return _unknown(host)
    link = host.link(command.interface, _KINDS[command.kind])
    if link.kind is LinkKind.BRIDGE:
        link.is_declared = True
        return worst_status((LineStatus.USED, _link_set(host, command)))
    link.over = settings.get("link") or settings.get("dev", "")
    number = parse_unsigned(settings.get("id", ""))
    if link.kind is LinkKind.VLAN:
        link.vlan = number
    else:
        ends = {key: settings.get(key, "") for key in ("local", "remote", "group")}
        link.tunnel = Tunnel(name=link.name, vni=number, **ends)
    is_known = settings.keys() <= {"id", "link", "dev", "local", "remote", "group", "dstport"}
    return used_if(is_known and number is not None and settings.get("dstport", "0") == "0")


def _veth_pair(host: LinuxHost, one: LinuxLink, other: LinuxLink) -> LineStatus:
    one.peer, other.peer = other.name, one.name
    host.decision.interfaces.update(dict.fromkeys((one.name, other.name)))
    host.decision.doubt_if(
        lambda: PEER_PORT not in one.port and PEER_PORT not in other.port,
        "a veth pair is modelled only if it connects an address of the host to a bridge",
    )
    return LineStatus.USED


def _link_set(host: LinuxHost, command: KernelCommand) -> LineStatus:
    """Store the settings of an interface, a bridge or a bridge port."""
    link = host.link(command.interface)
    fates: list[LineStatus] = []
    for key, value in command.settings.items():
        kind = command.kind if key in command.kind_settings else ""
        if kind == "bridge_slave":
            fates.append(used_if(is_bridge_option(kind, key) and parse_port_setting(link.port, key, value)))
        elif kind != "bridge":
            fates.append(harmless_if(value == "up") if key == "admin" else _pair(host, link, key, value))
        elif is_bridge_option(kind, key):
            fates.append(parse_bridge_pair(host, link, key, value))
        else:
            units_per_s = 1 if command.argv[0] == "brctl" else 100
            fates.append(bridge_option(host, link, key, value, units_per_s=units_per_s))
    return worst_status(fates)


def _pair(host: LinuxHost, link: LinuxLink, key: str, value: str) -> LineStatus:
    if key in {"multicast", "allmulticast"} and value in {"on", "off"}:
        link.multicast[key] = value == "on"
    elif key == "mtu" and (size := parse_unsigned(value)) is not None:
        link.mtu, link.has_hook_mtu = size, True
    elif key == "master" and value:
        host.join(value, link.name, LinkKind.BRIDGE)
    elif key == "address" and value:
        return mac_address(host)
    else:
        host.decision.is_host_wide |= key == "name"
        return harmless_if(key in {"alias", "txqueuelen", "txqlen"})
    return LineStatus.USED


def parse_bridge_pair(host: LinuxHost, link: LinuxLink, key: str, value: str) -> LineStatus:
    """Store an option of ``ip link set type bridge``, and return the coverage status of its line."""
    if key.startswith("mcast_"):
        link.kind = LinkKind.BRIDGE
        return used_if(parse_bridge_setting(link.bridge, key, value))
    if key == "vlan_filtering" and (on := parse_boolean(value)) is not None:
        link.kind, link.vlan_aware = LinkKind.BRIDGE, on
        return LineStatus.USED
    return bridge_option(host, link, key, value, units_per_s=100)


def _group_add(host: LinuxHost, command: KernelCommand) -> LineStatus:
    """Store a static member port. An entry that is not permanent expires."""
    port, vlan = command.options["port"], parse_unsigned(command.options.get("vid", ""))
    host.device.static_groups.append(StaticGroupEntry(group=command.target, vlan=vlan, ports=(port,)))
    host.decision.interfaces.update(dict.fromkeys((command.interface, port)))
    return used_if("permanent" in command.arguments and (vlan is not None or "vid" not in command.arguments))


def _vlan_global(host: LinuxHost, command: KernelCommand, vlan: int) -> LineStatus:
    """Store the snooping and querier settings of one VLAN."""
    host.decision.interfaces[command.interface] = None
    host.device.named.add(vlan)
    taken: list[bool] = []
    for key, value in command.settings.items():
        found: Settings = {}
        taken.append(is_bridge_option(command.kind, key) and parse_bridge_setting(found, key, value))
        for name, setting in found.items():
            if name in {"snooping", "querier"}:
                feature = host.device.snooping if name == "snooping" else host.device.querier
                feature.of(vlan).state = state(bool(setting))
            else:
                host.device.querier.of(vlan).settings[_QUERIER_SETTINGS.get(name, name)] = setting
    return used_if(bool(taken) and all(taken))


def _vlan_add(host: LinuxHost, command: KernelCommand) -> LineStatus:
    link, is_pvid = host.link(command.interface), "pvid" in command.arguments
    if is_pvid and (number := parse_unsigned(command.target)) is not None:
        link.pvid = number
    else:
        link.vlan_lists.append(command.target)
    return used_if(is_pvid == ("untagged" in command.arguments))
