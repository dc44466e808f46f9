"""Parser for the shell commands that host network configurations run at startup.

Commands are parsed for their effect on bridges and are never executed. The parser recognises writes to sysfs
(``echo 1 > /sys/class/net/$IFACE/bridge/multicast_querier``) and settings made with ``ip``, ``bridge``,
``ifconfig`` and ``ovs-vsctl``. Any other command is marked as not understood, unless a rule shows that it is
harmless.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from itertools import pairwise

from multicast_harness._internal.secrets import HIDDEN
from multicast_harness._internal.site.devices import Settings, StaticGroup, Tunnel, state
from multicast_harness._internal.site.scripts.kernel_commands import (
    KernelCommand,
    Subject,
    parse_kernel_command,
)
from multicast_harness._internal.site.scripts.shell_lines import CONDITIONAL, QUIET, TEE, split_commands
from ..base.line_coverage import LineStatus, worst_status
from .bridge_settings import parse_boolean, parse_bridge_setting, parse_port_setting, parse_unsigned
from .decisions import harmless_if, used_if
from .links import PEER_PORT, Host, Kind, Link
from .ovs_settings import parse_vsctl_command
from .shared_rules import bridge_option, mac_address, route
from .static_routes import add_command_route

_HARMLESS = re.compile(
    r"(?:true|:|exit 0|sleep [\d.]+s?|(?:logger|echo|printf)(?: [^>`$]*)?|modprobe (?:8021q|bonding|bridge)"
    r"|(?:resolvconf|resolvectl)(?: [^>`$]*)?"
    r"|(?:echo 1 > /proc/sys/net/ipv4/ip_forward|sysctl(?: -[qw]+)* net\.ipv4\.ip_forward=1))"
)
"""Matches the shell commands that only pause, print messages, or configure DNS or unicast forwarding."""
_HIDDEN_MESSAGE = re.compile(rf'(echo|printf|logger) "{HIDDEN}"$')
"""Matches a command whose message ``mcast collect`` has removed."""
_KINDS = {"bridge": Kind.BRIDGE, "vlan": Kind.VLAN, "vxlan": Kind.VXLAN}
_QUERIER_SETTINGS = {"igmp_version": "version", "query_interval": "interval"}
_EXPANSION = re.compile(r"[$*?`\[{]")
"""Matches the characters that trigger shell expansion."""
_MAX_LENGTH = 4000


def parse_command_line(host: Host, command: str, interface: str) -> LineStatus:
    """Parse a shell command line from an interface's configuration.

    Return the most severe coverage status among the commands on the line.
    """
    if len(command) > _MAX_LENGTH:
        return _unknown(host)
    command = _HIDDEN_MESSAGE.sub(r"\1", command)
    text = TEE.sub("> ", QUIET.sub("", command))
    text = text.replace("${IFACE}", interface).replace("$IFACE", interface)
    text = text.replace('"', " ").replace("'", " ")
    commands = list(split_commands(text))
    fate = worst_status([_command(host, words) for words in commands])
    if len(commands) == 1:
        host.plain_hooks[host.decision.line.number] = interface
    return _unknown(host) if fate is LineStatus.USED and CONDITIONAL.search(text) else fate


def _command(host: Host, words: Sequence[str]) -> LineStatus:
    program, rest = words[0].rpartition("/")[2], words[1:]
    if _HARMLESS.fullmatch(" ".join((program, *rest))):
        return LineStatus.WITHOUT_INFLUENCE
    if ">" in rest:
        return (
            LineStatus.USED if program in {"echo", "printf"} and _sysfs_write(host, rest) else _unknown(host)
        )
    if _EXPANSION.search(" ".join(rest)) and program != "ovs-vsctl":
        return _unknown(host)
    if program in {"ip", "ifconfig", "route", "ethtool", "tc"}:
        command = parse_kernel_command(words)
        return worst_status((_apply(host, command), harmless_if(not command.ignored)))
    return _PROGRAMS[program](host, rest) if program in _PROGRAMS else _unknown(host)


def _unknown(host: Host) -> LineStatus:
    """Return "not understood" for an unknown shell command, and record that it may affect any interface."""
    host.decision.is_host_wide = True
    return LineStatus.NOT_UNDERSTOOD


def _on_interface(host: Host, name: str) -> LineStatus:
    """Return "not understood" for an unknown shell command, and record that it affects only the named
    interface.
    """
    host.decision.interfaces[name] = None
    return LineStatus.NOT_UNDERSTOOD


def _brctl(host: Host, words: Sequence[str]) -> LineStatus:
    match words:
        case ["addif", bridge, port]:
            host.join(bridge, port, Kind.BRIDGE)
            return LineStatus.USED
        case [("stp" | "setfd" | "sethello" | "setmaxage" | "setageing") as what, bridge, value]:
            return bridge_option(host, host.link(bridge), what.removeprefix("set"), value)
        case _:
            return _unknown(host)


# --- sysfs --------------------------------------------------------------------------------------------------


def _sysfs_write(host: Host, rest: Sequence[str]) -> bool:
    """Parse ``echo VALUE > /sys/.../net/NAME/bridge/KEY``, or the ``brport`` equivalent for a port."""
    values = [word for word in rest[: rest.index(">")] if not word.startswith("-")]
    path = [part for part in rest[-1].split("/") if part]
    if path[:1] != ["sys"] or "net" not in path or len(values) != 1 or _EXPANSION.search(rest[-1]):
        return False
    match path[path.index("net") + 1 :]:
        case [name, "bridge", "vlan_filtering"] if (on := parse_boolean(values[0])) is not None:
            host.link(name, Kind.BRIDGE).vlan_aware = on
        case [name, "bridge", key] if key.startswith("multicast_") or key == "hash_max":
            return parse_bridge_setting(host.link(name, Kind.BRIDGE).bridge, key, values[0])
        case [name, "brport", key] if key.startswith("multicast_"):
            return parse_port_setting(host.link(name).port, key, values[0])
        case [name, "mtu"] if (size := parse_unsigned(values[0])) is not None:
            host.link(name).mtu, host.link(name).has_hook_mtu = size, True
        case _:
            return False
    return True


# --- iproute2 -----------------------------------------------------------------------------------------------


def _apply(host: Host, command: KernelCommand) -> LineStatus:  # noqa: PLR0911  one return per kind of command
    """Store the effect of a command on an interface, an address or a route."""
    match command.subject, command.action:
        case Subject.LINK | Subject.NONE, "set" if command.interface not in {"", "group"}:
            return _link_set(host, command)
        case Subject.LINK, "add":
            return _link_add(host, command.arguments)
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
            command.argv[0] not in {"ip", "route"} and command.interface and command.argv.count("dev") < 2
        ):
            return _on_interface(host, command.interface)
        case _:
            return _unknown(host)


def _link_add(host: Host, words: Sequence[str]) -> LineStatus:
    """Parse the arguments of ``ip link add`` for a bridge, VLAN, VXLAN or veth interface.

    The syntax is ``[link OVER] [name|dev] NAME type KIND ...``.
    """
    if "type" not in words[:-1]:
        return _unknown(host)
    at = words.index("type")
    before, kind = list(words[:at]), _KINDS.get(words[at + 1])
    over = ""
    if before[:1] == ["link"] and len(before) > 2:
        over, before = before[1], before[2:]
    names = [word for word in before if word not in {"name", "dev"}]
    peer = [word for word in words[at + 2 :] if word != "name"]
    if words[at + 1] == "veth" and len(names) == 1 and len(peer) == 2 and peer[0] == "peer":
        return _veth_pair(host, host.link(names[0]), host.link(peer[1]))
    if kind is None or not names:
        return _unknown(host)
    name, options = names[0], words[at + 2 :]
    pairs = dict(pairwise(options))
    link = host.link(name, kind)
    link.over = over or pairs.get("dev", "")
    number = parse_unsigned(pairs.get("id", ""))
    if kind is Kind.BRIDGE:
        link.is_declared = True
        settings = parse_kernel_command(["ip", "link", "set", "dev", name, *words[at:]])
        return worst_status((used_if(len(names) == 1), _link_set(host, settings)))
    if kind is Kind.VLAN:
        link.vlan = number
    else:
        ends = {key: pairs.get(key, "") for key in ("local", "remote", "group")}
        link.tunnel = Tunnel(name=name, vni=number, **ends)
    unknown = set(options[::2]) - {"id", "dev", "local", "remote", "group"}
    is_default_port = unknown == {"dstport"} and pairs.get("dstport") == "0"
    return used_if(len(names) == 1 and number is not None and (not unknown or is_default_port))


def _veth_pair(host: Host, one: Link, other: Link) -> LineStatus:
    one.peer, other.peer = other.name, one.name
    host.decision.interfaces.update(dict.fromkeys((one.name, other.name)))
    host.decision.doubt_if(
        lambda: PEER_PORT not in one.port and PEER_PORT not in other.port,
        "a veth pair is modelled only if it connects an address of the host to a bridge",
    )
    return LineStatus.USED


def _without_options(words: Sequence[str]) -> list[str]:
    rest = list(words)
    while rest and rest[0].startswith("-"):
        rest.pop(0)
    return rest


def _link_set(host: Host, command: KernelCommand) -> LineStatus:
    """Store the settings of ``ip link set`` or ``ifconfig``."""
    link = host.link(command.interface)
    fates: list[LineStatus] = []
    for key, value in command.settings.items():
        kind = command.kind if key in command.kind_settings else ""
        fates.append(harmless_if(value == "up") if key == "admin" else _pair(host, link, kind, key, value))
    return worst_status(fates)


def _pair(host: Host, link: Link, of: str, key: str, value: str) -> LineStatus:
    if of == "bridge":
        return parse_bridge_pair(host, link, key, value)
    if of == "bridge_slave":
        return used_if(parse_port_setting(link.port, key, value))
    if key in {"multicast", "allmulticast"} and (on := parse_boolean(value)) is not None:
        link.multicast[key] = on
    elif key == "mtu" and (size := parse_unsigned(value)) is not None:
        link.mtu, link.has_hook_mtu = size, True
    elif key == "master" and value:
        host.join(value, link.name, Kind.BRIDGE)
    elif key == "address" and value:
        return mac_address(host)
    else:
        host.decision.is_host_wide |= key == "name"
        return harmless_if(key in {"alias", "txqueuelen", "txqlen"})
    return LineStatus.USED


def parse_bridge_pair(host: Host, link: Link, key: str, value: str) -> LineStatus:
    """Store an option of ``ip link set type bridge``, and return the coverage status of its line."""
    if key.startswith("mcast_"):
        link.kind = Kind.BRIDGE
        return used_if(parse_bridge_setting(link.bridge, key, value))
    if key == "vlan_filtering" and (on := parse_boolean(value)) is not None:
        link.kind, link.vlan_aware = Kind.BRIDGE, on
        return LineStatus.USED
    return bridge_option(host, link, key, value, units_per_s=100)


def _bridge(host: Host, words: Sequence[str]) -> LineStatus:
    match _without_options(words):
        case ["link", "set", "dev", name, *pairs]:
            port = host.link(name).port
            taken = [parse_port_setting(port, *pair) for pair in zip(pairs[::2], pairs[1::2], strict=False)]
            return used_if(bool(taken) and all(taken) and len(pairs) % 2 == 0)
        case ["mdb", "add", "dev", bridge, "port", port_name, "grp", group, *more]:
            vlan = parse_unsigned(more[more.index("vid") + 1]) if "vid" in more[:-1] else None
            options = [word for word in more if word != "permanent"]
            host.device.static_groups.append(StaticGroup(group=group, vlan=vlan, ports=(port_name,)))
            host.decision.interfaces.update(dict.fromkeys((bridge, port_name)))
            return used_if(options in ([], ["vid", str(vlan)]))
        case ["vlan", "global", "set", "dev", bridge, "vid", vid, *pairs] if (
            number := parse_unsigned(vid)
        ) is not None:
            host.decision.interfaces[bridge] = None
            return used_if(_vlan_global(host, number, pairs) and len(pairs) % 2 == 0)
        case ["vlan", ("add" | "del" | "delete") as action, *more] if "dev" in more[:-1]:
            if action == "add" and _vlan_add(host, more):
                return LineStatus.USED
            return _on_interface(host, more[more.index("dev") + 1])
        case _:
            return _unknown(host)


def _vlan_global(host: Host, vlan: int, pairs: Sequence[str]) -> bool:
    """Parse the per-VLAN snooping and querier settings of ``bridge vlan global``."""
    host.device.named.add(vlan)
    taken: list[bool] = []
    for key, value in zip(pairs[::2], pairs[1::2], strict=False):
        found: Settings = {}
        taken.append(parse_bridge_setting(found, key, value))
        for name, setting in found.items():
            if name in {"snooping", "querier"}:
                feature = host.device.snooping if name == "snooping" else host.device.querier
                feature.of(vlan).state = state(bool(setting))
            else:
                host.device.querier.of(vlan).settings[_QUERIER_SETTINGS.get(name, name)] = setting
    return bool(taken) and all(taken)


def _vlan_add(host: Host, words: Sequence[str]) -> bool:
    """Parse the arguments of ``bridge vlan add``: ``vid V dev P [pvid] [untagged]``."""
    pairs = dict(pairwise(words))
    vid, name = pairs.get("vid", ""), pairs.get("dev", "")
    if not vid or not name or set(words) - {"vid", vid, "dev", name, "pvid", "untagged", "tagged", "master"}:
        return False
    link = host.link(name)
    if "pvid" in words and (number := parse_unsigned(vid)) is not None:
        link.pvid = number
    else:
        link.vlan_lists.append(vid)
    return ("pvid" in words) == ("untagged" in words)


_PROGRAMS: dict[str, Callable[[Host, Sequence[str]], LineStatus]] = {
    "bridge": _bridge,
    "brctl": _brctl,
    "ovs-vsctl": parse_vsctl_command,
}
