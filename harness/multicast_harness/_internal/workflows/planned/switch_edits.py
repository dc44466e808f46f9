"""Propose edits of a switch's configuration that may produce a setting. The caller parses each proposal.

These edits cover the changes and platforms for which no command can be applied.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from multicast_harness._internal.ingest.configs.read import Configuration
from multicast_harness._internal.site.changes import SettingKey
from multicast_harness._internal.site.devices import vlan_subject
from multicast_harness._internal.workflows.emit.comparison import ALLOWED, UNTAGGED_VLAN

_DISABLED = ((r" disabled=yes", ""), (r"^(\s*)shutdown", r"\1no shutdown"), (r"^(\s*)disable\b", r"\1enable"))
_LACP = ((r"\bmode=\S+", "mode=802.3ad"), (r"\b(?:passive|on)$", "active"), (r"\btrunk$", "lacp"))
_NUMBER = r"(?<=[ =,])\d+(?![\d/.])"
_VLAN_LIST = r"(?<=[ =])\d[\d,-]*(?=\s|$)"
_NUMBERED_ENTRY = re.compile(r"\s*\d+ (permit .*)")
_TAGGED_PORTS = r"\btagged[ =]\S+"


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
    numbers.update(
        line.number for line in old.ledger.lines if subjects.intersection(old.ledger.subjects(line))
    )
    for number in sorted(numbers - {0}):
        for edited in _line_edits(lines[number - 1].rstrip("\r"), key, value):
            yield "\n".join((*lines[: number - 1], *filter(None, [edited]), *lines[number:]))
    if key.name == "lacp" and old.platform.name.startswith("junos"):
        yield f"{text}set interfaces {key.port} aggregated-ether-options lacp {value}\n"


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
    elif key.name == "lacp":
        yield from _substitutions(line, _LACP)
    elif key.name == ALLOWED:
        yield from _substitutions(line, [(_VLAN_LIST, rf"\g<0>,{key.vlan}")])
        yield from _substitutions(line, [(_TAGGED_PORTS, rf"\g<0>,{key.port}")])
    elif key.name in {UNTAGGED_VLAN, "mtu"}:
        yield from _substitutions(line, [(_NUMBER, str(value))])
        yield from _substitutions(
            line, [(r"^(?:/interface bridge port )?add .*\binterface=.*", rf"\g<0> pvid={value}")]
        )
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
