"""Looks up the settings of a parsed switch by the port or VLAN that they configure.

The platform parsers record every statement in a normalised form, together with its subject. Most port-level
features are a single statement whose spelling differs between vendors, so they are read from this index.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from multicast_harness.ingest.configs.base import _transcribed
from multicast_harness.ingest.configs.base._line_rules import Impact
from multicast_harness.ingest.configs.base._transcribed import PortFeature
from multicast_harness.ingest.configs.base.line_coverage import Clause, LineCoverage, vlan_subject
from multicast_harness.ingest.configs.base.model import Device, Port, RoutedInterface, Vlan
from multicast_harness.ingest.outputs.base.text import Line

CISCO_LIKE = frozenset({"cisco-ios", "cisco-nxos", "arista-eos"})
COMWARE = frozenset({"comware", "comware-5"})
_NEGATION = re.compile(r"(?:no|undo) ")
_JUNOS_INTERFACE = re.compile(
    r"interfaces (?P<name>\S+)(?: unit (?P<unit>\S+))?(?: family (?:ethernet-switching|bridge))? ?"
)
_JUNOS_VLAN = re.compile(r"(?:vlans|bridge-domains) \S+ ")


@dataclass(frozen=True, slots=True, kw_only=True)
class Setting:
    """One statement for one subject. ``text`` omits the negation and, on Junos, the path of the subject."""

    line: Line
    clause: Clause
    subject: str
    text: str
    is_no: bool

    @property
    def block(self) -> str:
        """The statement that opens the outermost block around this one, or an empty string."""
        return self.clause.context[0] if self.clause.context else ""


class SettingIndex:
    """The settings of a switch in file order, and the features that account for them."""

    def __init__(self, device: Device, ledger: LineCoverage) -> None:
        self.device = device
        self.ledger = ledger
        self.lines = {line.number: line for line in ledger.lines}
        self.settings = [setting for line in ledger.lines for setting in self._settings(line)]
        self._ports = {**device.ports, **device.lags}
        self._routed = {routed.subject: routed for routed in device.routed.values()}
        self._by_text: dict[str, list[tuple[int, Setting]]] = {}
        for position, setting in enumerate(self.settings):
            self._by_text.setdefault(setting.text, []).append((position, setting))
        self._claimed: set[Setting] = set()
        self._definitions: set[Setting] = set()

    def _settings(self, line: Line) -> Iterator[Setting]:
        for clause in self.ledger.clauses(line):
            negation = _NEGATION.match(clause.text)
            text = clause.text[negation.end() :] if negation else clause.text
            subjects = self.ledger.subjects(line) or ("",)
            if self.device.platform.startswith("junos"):
                if (path := _JUNOS_INTERFACE.match(text)) is not None:
                    routed = self.device.routed.get(f"{path['name']}.{path['unit']}")
                    subjects, text = (routed.subject if routed else path["name"],), text[path.end() :]
                elif (path := _JUNOS_VLAN.match(text)) is not None:
                    text = text[path.end() :]
                else:
                    subjects = ("",)
            for subject in subjects:
                yield Setting(line=line, clause=clause, subject=subject, text=text, is_no=bool(negation))

    def find(self, pattern: str) -> list[tuple[Setting, re.Match[str]]]:
        """Return the settings whose whole text matches a pattern. Most texts repeat for many ports."""
        matches = filter(None, map(re.compile(pattern).fullmatch, self._by_text))
        found = sorted((*entry, match) for match in matches for entry in self._by_text[match.string])
        return [(setting, match) for _, setting, match in found]

    def of_ports(self, pattern: str) -> Iterator[tuple[Port, Setting, re.Match[str]]]:
        """Yield the matching settings of ports and LAGs."""
        for setting, match in self.find(pattern):
            if setting.subject in self._ports:
                yield self._ports[setting.subject], setting, match

    def of_routed(self, pattern: str) -> Iterator[tuple[RoutedInterface, Setting, re.Match[str]]]:
        """Yield the matching settings of layer 3 interfaces."""
        for setting, match in self.find(pattern):
            if setting.subject in self._routed:
                yield self._routed[setting.subject], setting, match

    def of_vlans(self, pattern: str) -> Iterator[tuple[Vlan, Setting, re.Match[str]]]:
        """Yield the matching settings of declared VLANs and of their IP interfaces."""
        vlans = {vlan_subject(number): vlan for number, vlan in self.device.vlans.items()}
        for setting, match in self.find(pattern):
            if setting.subject in vlans:
                yield vlans[setting.subject], setting, match

    def claim(self, feature: PortFeature, *settings: Setting) -> None:
        """Record that the device model holds the whole meaning of these settings."""
        if feature in _transcribed.TRANSCRIBED:
            self._claimed.update(settings)

    def claim_definition(self, feature: PortFeature, settings: Iterable[Setting]) -> None:
        """Like ``claim``, for the lines of a named object that other statements may also refer to."""
        if feature in _transcribed.TRANSCRIBED:
            self._definitions.update(settings)

    def mark_claimed(self) -> None:
        """Mark a line as used if all its settings, for all its subjects, were claimed."""
        for line in self._complete(self._claimed):
            self.ledger.mark_used(line)

    def mark_definitions(self) -> None:
        """Mark the claimed definitions as used, unless a statement that is not modelled refers to them."""
        for line in self._complete(self._definitions):
            if self.ledger.impact(line) is not Impact.UNMODELLED or not self.ledger.is_decided(line):
                self.ledger.mark_used(line)

    def _complete(self, claimed: set[Setting]) -> set[Line]:
        lines = {setting.line for setting in claimed}
        others = (setting for setting in self.settings if setting.line in lines and setting not in claimed)
        return lines - {setting.line for setting in others}
