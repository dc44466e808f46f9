"""Propose edits of a switch's configuration that may produce a setting. The caller parses each proposal.

These edits cover the changes and platforms for which no command can be applied.
"""

import re
from collections.abc import Iterator, Sequence

from ..ingest.configs.read import Configuration
from ..model.changes import SettingKey
from ..model.devices import Port, vlan_subject
from .comparison import ALLOWED, UNTAGGED_VLAN

_DISABLED = ((r" disabled=yes", ""), (r"^(\s*)shutdown", r"\1no shutdown"), (r"^(\s*)disable\b", r"\1enable"))
_LACP = ((r"\bmode=\S+", "mode=802.3ad"), (r"\b(?:passive|on)$", "active"), (r"\btrunk$", "lacp"))
_NUMBER = r"(?<=[ =,])\d+(?![\d/.])"
_VLAN_LIST = r"(?<=[ =])\d[\d,-]*(?=\s|$)"
_NUMBERED_ENTRY = re.compile(r"\s*\d+ (permit .*)")
_EXPIRY_TIMER = re.compile(r"membership|group-timeout|age-interval|host-aging-time")
_TAGGED_PORTS = r"\btagged[ =]\S+"
_BRIDGE_PORT = r"^(?:/interface bridge port )?add .*\binterface=.*"
_LACP_RATES = (
    (r"\blacp-rate=30secs", "lacp-rate=1sec"),
    (r"\bmode=802\.3ad", r"lacp-rate=1sec \g<0>"),
    (r"\b(lacp rate|periodic) (?:slow|normal)", r"\1 fast"),
)
_PORTFAST = {
    "cisco-ios": ("spanning-tree portfast", "spanning-tree portfast trunk"),
    "cisco-nxos": ("spanning-tree port type edge", "spanning-tree port type edge trunk"),
    "arista-eos": ("spanning-tree portfast", "spanning-tree portfast"),
    "aos-cx": ("spanning-tree port-type admin-edge", "spanning-tree port-type admin-edge"),
}
"""The command of each platform for an access port, and for a trunk."""
_FAST_LACP = {
    **dict.fromkeys(("cisco-ios", "cisco-nxos", "aos-cx"), "lacp rate fast"),
    "arista-eos": "lacp timer fast",
}


def text_edits(old: Configuration, text: str, key: SettingKey, value: object) -> Iterator[str]:
    """Yield versions of a configuration in which one line of a port or of a VLAN is changed or added."""
    lines = text.split("\n")
    lag = old.device.lags.get(key.port)
    vlan = key.vlan or (value if key.name == UNTAGGED_VLAN and isinstance(value, int) else 0)
    subjects = {key.port, vlan_subject(vlan), *(lag.members if lag else ())}
    port = lag or old.device.ports.get(key.port)
    numbers = set(port.lines.values()) if port else set()
    if vlan in old.device.vlans:
        numbers.update(old.device.vlans[vlan].lines.values())
    if key.name == "querier":
        numbers.update(svi.lines.get("igmp", 0) for svi in old.device.svis(vlan))
    if key.name == "membership_interval":  # The timer can be a global setting, which belongs to no subject.
        numbers.update(line.number for line in old.coverage.lines)
    numbers.update(
        line.number for line in old.coverage.lines if subjects.intersection(old.coverage.subjects(line))
    )
    for number in sorted(numbers - {0}):
        for edited in _line_edits(lines[number - 1].rstrip("\r"), key, value):
            yield "\n".join((*lines[: number - 1], *filter(None, [edited]), *lines[number:]))
    if port is not None and not value and (number := port.lines.get(key.name, 0)):
        yield "\n".join((*lines[: number - 1], *lines[number:]))
    if key.name == "lacp" and old.platform.name.startswith("junos"):
        yield f"{text}set interfaces {key.port} aggregated-ether-options lacp {value}\n"
    if key.name == ALLOWED and port is not None and port.bridge:  # RouterOS has no entry for this VLAN yet.
        yield f"{text}/interface bridge vlan add bridge={port.bridge} tagged={key.port} vlan-ids={key.vlan}\n"
    if port is not None and (key.name, value) in {("portfast", True), ("lacp_rate", "fast")}:
        yield from _failover_edits(old, text, key.name, port)


def _failover_edits(old: Configuration, text: str, setting: str, port: Port) -> Iterator[str]:
    """Yield versions of a configuration that enable portfast or the fast LACP rate on a port."""
    platform = old.platform.name
    if platform.startswith("junos") and setting == "lacp_rate":
        yield f"{text}set interfaces {port.name} aggregated-ether-options lacp periodic fast\n"
    elif platform.startswith("junos"):
        yield from (f"{text}set protocols {name} interface {port.name} edge\n" for name in ("rstp", "mstp"))
    elif setting == "portfast" and platform in _PORTFAST:
        yield _with_port_line(old, text, [port.name], _PORTFAST[platform][port.mode == "trunk"])
    elif setting == "lacp_rate" and platform in _FAST_LACP:
        names = [port.name] if platform == "aos-cx" else port.members
        yield _with_port_line(old, text, names, _FAST_LACP[platform])


def _with_port_line(old: Configuration, text: str, names: Sequence[str], command: str) -> str:
    """Add a line to the start of the block of each named port, with the indentation of that block."""
    lines = text.split("\n")
    ports = old.device.ports | old.device.lags
    for number in sorted({ports[name].lines.get("port", 0) for name in names} - {0}, reverse=True):
        following = "".join(lines[number : number + 1])
        lines.insert(number, (following.removesuffix(following.lstrip()) or " ") + command)
    return "\n".join(lines)


def access_list_edits(
    old: Configuration, text: str, key: SettingKey, commands: Sequence[str]
) -> Iterator[str]:
    """Yield a configuration in which the entries that some commands permit are at the top of a list."""
    entries = old.device.acls.get(key.name.removeprefix("acl "), ())
    permitted = [match[1] for match in map(_NUMBERED_ENTRY.fullmatch, commands) if match]
    if entries and permitted:
        lines, position = text.split("\n"), entries[0].line - 1
        yield "\n".join((*lines[:position], *(f" {entry}" for entry in permitted), *lines[position:]))


def _line_edits(line: str, key: SettingKey, value: object) -> Iterator[str]:
    if key.name == "state":
        yield from _substitutions(line, _DISABLED)
        yield ""
        yield f"{line}\n    no shutdown"
    elif key.name == "querier" and value is True:
        yield ""
        yield line.removesuffix(" disable")
    elif key.name == "membership_interval" and value is None and _EXPIRY_TIMER.search(line):
        yield from _substitutions(line, [(r" membership-interval=\S+", "")])
        yield ""
    elif key.name == "mode" and value == "access":  # A later edit replaces the VLAN.
        access = r"\1switchport\n\1switchport mode access\n\1switchport access vlan 1"
        yield from _substitutions(line, [(r"^( +)no switchport$", access)])
    elif key.name == "lacp":
        yield from _substitutions(line, _LACP)
    elif key.name == "portfast":
        yield from _substitutions(line, [(r" edge=\S+", " edge=yes"), (_BRIDGE_PORT, r"\g<0> edge=yes")])
    elif key.name == "lacp_rate":
        yield from _substitutions(line, _LACP_RATES)
    elif key.name == ALLOWED:
        yield from _substitutions(line, [(_VLAN_LIST, rf"\g<0>,{key.vlan}")])
        yield from _substitutions(line, [(_TAGGED_PORTS, rf"\g<0>,{key.port}")])
    elif key.name in {UNTAGGED_VLAN, "mtu"}:
        yield from _substitutions(line, [(_NUMBER, str(value))])
        yield from _substitutions(line, [(_BRIDGE_PORT, rf"\g<0> pvid={value}")])
        yield ""


def _substitutions(line: str, rules: Sequence[tuple[str, str]]) -> Iterator[str]:
    """Yield the line with each match of each pattern replaced in turn."""
    for pattern, replacement in rules:
        for match in re.finditer(pattern, line):
            yield line[: match.start()] + match.expand(replacement) + line[match.end() :]


def with_appended_commands(text: str, commands: Sequence[str]) -> str:
    """Return a configuration that ends with some commands, which override its earlier lines."""
    lines = text.rstrip("\n").split("\n")
    end = len(lines) - (lines[-1].strip() == "end")
    return "\n".join((*lines[:end], *commands, *lines[end:])) + "\n"
