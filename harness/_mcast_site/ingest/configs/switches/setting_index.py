"""Looks up the settings of a parsed switch by the port or VLAN that they configure.

The platform parsers record every statement in a normalised form, together with the port or VLAN that the
statement configures. Most port features consist of a single statement whose spelling differs between vendors,
so these features are read from this index.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from functools import lru_cache

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.model.devices import Device, Port, RoutedInterface, Vlan, vlan_subject
from ..base.line_coverage import Clause, LineCoverage
from ..base.line_rules import Impact

CISCO_LIKE = frozenset({"cisco-ios", "cisco-nxos", "arista-eos"})
COMWARE = frozenset({"comware", "comware-5"})
_NEGATION = re.compile(r"(?:no|undo) ")
_JUNOS_INTERFACE = re.compile(
    r"interfaces (?P<name>\S+)(?: unit (?P<unit>\S+))?(?:(?<= 0) family ethernet-switching| family bridge)? ?"
)
_JUNOS_VLAN = re.compile(r"(?:vlans|bridge-domains) \S+ ")
_compile = lru_cache(maxsize=1024)(re.compile)  # other patterns would evict these from the cache of ``re``


@dataclass(frozen=True, slots=True, kw_only=True)
class Setting:
    """A switch configuration statement, as applied to one port, VLAN or other object (``subject``).

    ``text`` omits any negation prefix and, on Junos, the hierarchy path of the configured object.
    """

    line: Line
    clause: Clause
    subject: str
    text: str
    is_no: bool

    @property
    def block(self) -> str:
        """The line that opens the outermost configuration block containing this statement.

        The value is an empty string for a top-level statement.
        """
        return self.clause.outermost_block


class SettingIndex:
    """A searchable index of a switch's configuration statements, in file order.

    The index also records which statements the device model fully represents.
    """

    def __init__(self, device: Device, coverage: LineCoverage) -> None:
        self.device = device
        self.coverage = coverage
        self.lines = {line.number: line for line in coverage.lines}
        self.settings = [setting for line in coverage.lines for setting in self._settings(line)]
        self._ports = {**device.ports, **device.lags}
        self._routed = device.routed | {routed.subject: routed for routed in device.routed.values()}
        self._by_text: dict[str, list[tuple[int, Setting]]] = {}
        for position, setting in enumerate(self.settings):
            self._by_text.setdefault(setting.text, []).append((position, setting))
        self._claimed: set[Setting] = set()
        self._definitions: set[Setting] = set()

    def _settings(self, line: Line) -> Iterator[Setting]:
        for clause in self.coverage.clauses(line):
            negation = _NEGATION.match(clause.text)
            text = clause.text[negation.end() :] if negation else clause.text
            subjects = self.coverage.subjects(line) or ("",)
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
        """Return the switch configuration statements whose entire text matches a regular expression.

        Each distinct text is tested only once, because most statements are repeated for many ports.
        """
        matches = filter(None, map(_compile(pattern).fullmatch, self._by_text))
        found = sorted((*entry, match) for match in matches for entry in self._by_text[match.string])
        return [(setting, match) for _, setting, match in found]

    def of_ports(self, pattern: str) -> Iterator[tuple[Port, Setting, re.Match[str]]]:
        """Yield the configuration statements of ports and LAGs that match a regular expression."""
        for setting, match in self.find(pattern):
            if setting.subject in self._ports:
                yield self._ports[setting.subject], setting, match

    def of_routed(self, pattern: str) -> Iterator[tuple[RoutedInterface, Setting, re.Match[str]]]:
        """Yield the configuration statements of layer 3 interfaces that match a regular expression."""
        for setting, match in self.find(pattern):
            if setting.subject in self._routed:
                yield self._routed[setting.subject], setting, match

    def of_vlans(self, pattern: str) -> Iterator[tuple[Vlan, Setting, re.Match[str]]]:
        """Yield the configuration statements of declared VLANs and their IP interfaces that match a regular
        expression.
        """
        vlans = {vlan_subject(number): vlan for number, vlan in self.device.vlans.items()}
        for setting, match in self.find(pattern):
            if setting.subject in vlans:
                yield vlans[setting.subject], setting, match

    def claim(self, *settings: Setting) -> None:
        """Record that the device model fully represents the given configuration statements."""
        self._claimed.update(settings)

    def claim_definition(self, settings: Iterable[Setting]) -> None:
        """Record that the device model fully represents the definition of a named object, such as an access
        list.

        Definitions are tracked separately from other statements (see ``claim``), because further statements
        may refer to the object.
        """
        self._definitions.update(settings)

    def mark_claimed(self) -> None:
        """Mark the configuration lines that the device model fully represents as used.

        A line qualifies only if ``claim`` was called for each of its settings, on every port or VLAN that the
        line configures.
        """
        for line in self._complete(self._claimed):
            self.coverage.mark_used(line)
        unclaimed = {(setting.line, setting.clause) for setting in set(self.settings) - self._claimed}
        for setting in self._claimed:
            if (setting.line, setting.clause) not in unclaimed:
                self.coverage.set_stored(setting.line, setting.clause, is_stored=True)

    def mark_definitions(self) -> None:
        """Mark the fully modelled definitions of named objects, such as access lists, as used.

        A definition is not marked if an unmodelled statement refers to the object.
        """
        for line in self._complete(self._definitions):
            if self.coverage.impact(line) is not Impact.UNMODELLED or not self.coverage.is_decided(line):
                self.coverage.mark_used(line)

    def _complete(self, claimed: set[Setting]) -> set[Line]:
        lines = {setting.line for setting in claimed}
        others = (setting for setting in self.settings if setting.line in lines and setting not in claimed)
        return lines - {setting.line for setting in others}
