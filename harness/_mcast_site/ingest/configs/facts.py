"""Converts parsed configurations of switches, hosts and clusters into facts for the diagnosis."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from ipaddress import IPv4Interface
from itertools import islice

from _mcast.assumptions import AssumptionTopic
from _mcast.secrets import redact_lines
from _mcast_site.diagnosis.topics.ports.restrictions import port_facts
from _mcast_site.facts.gaps import Gap, GapKind, Selection, SwitchSetting
from _mcast_site.facts.observation import Fact, Place
from _mcast_site.facts.ports import PortTable
from _mcast_site.facts.snooping import Family, Snooping
from _mcast_site.facts.switch_state import LastConfigured
from _mcast_site.model.devices import Device, State
from _mcast_site.model.switchports import switchports
from ..outputs.base.log_lines import is_log_line
from ..outputs.base.parsed_output import OutputSection, ParsedOutput
from ..outputs.base.symptoms import NOT_UNDERSTOOD, is_prose
from ..outputs.base.text import Line, parse_prompt
from ..outputs.switching.switch_time import parse_change_time
from .base.line_coverage import LineStatus
from .base.line_rules import TrafficSelector
from .base.line_scope import line_scope
from .base.notes import NoteCode
from .base.setting_effects.filters import RATE_LIMIT
from .host_facts import cluster_facts, first_number, host_facts
from .linux.ifupdown import INCLUDES_FILES, INCLUDES_STOCK_FOLDER
from .read import Configuration

MIN_USED_LINES = 3
"""The minimum number of lines that a parser must use for the input to count as a configuration.

Input with fewer used lines is a fragment, or command output that resembles a configuration.
"""
_MAX_VLANS = 64
_CONDITIONAL_GAPS = {
    INCLUDES_FILES: GapKind.IF_STATE_UNKNOWN,
    INCLUDES_STOCK_FOLDER: GapKind.IF_STATE_UNKNOWN,
    NoteCode.UNKNOWN_ZONE: GapKind.IF_ZONES_UNKNOWN,
}
_SELECTIONS = {
    TrafficSelector.SENDER: Selection.SENDER,
    TrafficSelector.UNTAGGED: Selection.SENDER,
    TrafficSelector.FRAME: Selection.SIZE,
    TrafficSelector.MULTICAST: Selection.MULTICAST,
}
_NAMES_MULTICAST = re.compile(r"(?i)m(?:ulti)?cast|snoop|flood|\b(?:mld|pim|mvr|mrouter)")
_UNUSED = re.compile(r"\b(?:spare|unused|free|not (?:in use|used)|disabled|reserved|parked)", re.IGNORECASE)
"""Matches a port description that marks the switch port as unused, such as "spare"."""
JUNOS_FRAGMENT = "show protocols igmp-snooping (Junos)"
"""The name of a command output format that also matches part of a complete Junos configuration."""
_SECTION_NAMES = {
    "linux-ifupdown": "/etc/network/interfaces",
    "linux-ifupdown2": "/etc/network/interfaces",
    "corosync": "corosync.conf",
    "cman": "cluster.conf",
}
_TOPOLOGY = "cabling, MTUs and MLD settings in the configurations (use mcast import and mcast predict)"
_CLUSTER_SETTINGS = "corosync timers, votes and encryption"
_DISPLAY_COMMAND = re.compile(r"(?:sh(?:ow?)?|dis(?:play)?|term\w*|cat) |$")


def used_lines(found: Configuration) -> list[Line]:
    """Return the lines of a configuration that its parser has used."""
    return [line for line, fate, _ in found.coverage if fate is LineStatus.USED]


def merge_configurations(
    reading: ParsedOutput, found: Iterable[tuple[Configuration, Sequence[Line], bool]]
) -> ParsedOutput:
    """Add parsed configurations to parsed command output.

    Each item of ``found`` is a configuration, the input lines that it was parsed from, and a flag that is
    true if the configuration is only a fragment.
    """
    added = [
        (_section(configuration, lines, is_fragment=is_fragment), configuration, lines)
        for configuration, lines, is_fragment in found
    ]
    sections = [old for old in reading.sections if not any(_is_replaced(old, new) for new, _, _ in added)]
    unknown = {line.number: line for line in reading.unknown}
    output = spanned_line_numbers(sections) - unknown.keys()
    settled: set[int] = set()
    gaps: list[Gap] = []
    for section, configuration, lines in added:
        sections.append(section)
        for parsed, fate, note in configuration.coverage:
            line = lines[parsed.number - 1]
            if line.number in output or is_log_line(line.text):
                continue
            if fate is not LineStatus.NOT_UNDERSTOOD or _is_display_command(line):
                unknown.pop(line.number, None)
                settled.add(line.number)
            elif note or (section.first <= line.number <= section.last and not is_prose(line.text)):
                unknown[line.number] = line
                settled.add(line.number)
                at = Place(source=reading.source, line=line.number)
                # A note may quote a value from its line.
                reason = note if note and redact_lines([line.text]) == [line.text] else NOT_UNDERSTOOD
                kind = _CONDITIONAL_GAPS.get(
                    configuration.coverage.note_code(parsed) or note, GapKind.NOT_UNDERSTOOD
                )
                setting = _switch_setting(configuration, parsed) if configuration.platform.profile else None
                gaps.append(Gap(kind=kind, reason=reason, at=at, setting=setting))
        gaps += _shut_interfaces(configuration, lines)
        gaps += _unchecked(configuration, Place(source=reading.source, line=section.first))
    kept = [gap for gap in reading.gaps if gap.at is None or gap.at.line not in settled]
    return replace(
        reading,
        sections=tuple(sorted(sections, key=lambda section: section.first)),
        unknown=tuple(line for _, line in sorted(unknown.items())),
        gaps=(*kept, *gaps),
    )


def spanned_line_numbers(sections: Iterable[OutputSection]) -> set[int]:
    """Return the numbers of all lines in some sections."""
    return {number for section in sections for number in range(section.first, section.last + 1)}


def _switch_setting(found: Configuration, line: Line) -> SwitchSetting | None:
    """Return the reach of an unevaluated line, or None if the line was not read as a setting."""
    scope = line_scope(found.device, found.coverage, line)
    clauses = found.coverage.clauses(line)
    if not clauses:
        return None
    is_control = found.coverage.topic(line) is AssumptionTopic.MULTICAST_CONTROL
    selection = Selection.UNKNOWN
    if scope.rule is RATE_LIMIT:
        selection = Selection.LOAD
    elif scope.rule is not None and scope.rule.selector in _SELECTIONS:
        selection = _SELECTIONS[scope.rule.selector]
    elif is_control or any(_NAMES_MULTICAST.search(str(clause)) for clause in clauses):
        selection = Selection.MULTICAST
    return SwitchSetting(switch=found.device.host, subjects=scope.subjects, selection=selection)


def _is_display_command(line: Line) -> bool:
    typed = parse_prompt(line.text)
    return typed is not None and _DISPLAY_COMMAND.match(typed.command) is not None


def _is_replaced(old: OutputSection, new: OutputSection) -> bool:
    """Return whether the configuration section ``new`` supersedes ``old``, which was parsed from overlapping
    lines.
    """
    return old.name in {JUNOS_FRAGMENT, new.name} and old.first <= new.last and new.first <= old.last


def _section(found: Configuration, lines: Sequence[Line], *, is_fragment: bool) -> OutputSection:
    """Build the ``OutputSection`` for a parsed configuration, with the line numbers of the whole input."""
    numbers = tuple(line.number for line in lines)
    used = [numbers[line.number - 1] for line in used_lines(found)]
    parsed = _fragment_facts(found) if is_fragment else _device_facts(found)
    return OutputSection(
        name=_SECTION_NAMES.get(found.platform.name, f"configuration ({found.platform.title})"),
        host=found.device.host,
        first=min(used),
        last=max(used),
        facts=tuple(_with_port_facts(_renumber(fact, numbers) for fact in parsed)),
        is_configuration=True,
    )


def _change_times(found: Configuration) -> Iterator[LastConfigured]:
    for line in found.coverage.lines:
        if time := parse_change_time(line.text):
            at = Place(source=found.coverage.source, line=line.number)
            yield LastConfigured(where=found.device.host, at=at, time=time)


def _renumber(fact: Fact, numbers: tuple[int, ...]) -> Fact:
    """Convert the line number of a fact so that it refers to the whole input instead of one configuration."""
    if isinstance(fact, PortTable):
        fact = replace(fact, input_lines=numbers)
    return replace(fact, at=fact.at and replace(fact.at, line=fact.at.line and numbers[fact.at.line - 1]))


def _shut_interfaces(found: Configuration, lines: Sequence[Line]) -> Iterator[Gap]:
    """Yield a diagnosis gap for each interface that is shut down but appears to be in use.

    Interfaces that are already covered by a fact about a switch port are skipped.
    """
    device = found.device
    ports = () if found.platform.profile else (*device.ports.values(), *device.lags.values())
    names = [
        port.name
        for port in ports
        if port.is_down and port.description and not _UNUSED.search(port.description)
    ]
    names += [
        name
        for name, routed in device.routed.items()
        if routed.is_down
        and routed.address[:1].isdigit()
        and not ("mode" in routed.lines and routed.description)
    ]
    used = used_lines(found)
    heads = {line.text.lower().removeprefix("interface "): line for line in reversed(used)}
    for name in dict.fromkeys(names):
        line = lines[heads.get(name.lower(), used[0]).number - 1]
        at = Place(source=found.coverage.source, line=line.number)
        yield Gap(kind=GapKind.UNEXPLAINED, reason=f"{name} is shut down, but appears to be in use", at=at)


def _unchecked(found: Configuration, at: Place) -> Iterator[Gap]:
    """Yield a diagnosis gap for each aspect of a configuration that the diagnosis does not check."""
    subject = _TOPOLOGY if found.device.cluster is None else _CLUSTER_SETTINGS
    yield Gap(kind=GapKind.NOT_CHECKED, reason=subject, at=at)
    if found.platform.profile and (count := len(_vlans(found.device))) > _MAX_VLANS:
        reason = f"only the first {_MAX_VLANS} of {count} VLANs were checked"
        yield Gap(kind=GapKind.UNEXPLAINED, reason=reason, at=at)


def _with_port_facts(parsed: Iterable[Fact]) -> Iterator[Fact]:
    for fact in parsed:
        yield from port_facts(fact) if isinstance(fact, PortTable) else (fact,)


def _device_facts(found: Configuration) -> Iterator[Fact]:
    """Yield the facts that the diagnosis needs from a parsed configuration.

    For a switch, the facts are the snooping and querier settings of each VLAN, and the VLANs missing from
    trunks. For a host, they are the addresses, bridges, MTUs and tunnels. For a cluster, they are the
    transport settings.
    """
    if not found.platform.profile:
        yield from host_facts(found)
        yield from cluster_facts(found)
        return
    yield from _change_times(found)
    places = _IgmpPlaces(found)
    for vlan in islice(_vlans(found.device), _MAX_VLANS) if _vlans(found.device) else (None,):
        if (snooping := _snooping(found.device, vlan, places.of(vlan))).on is not None:
            yield replace(snooping, is_default=not places.of_igmp)
    ports = switchports(found.device).values()
    if in_use := tuple(port for port in ports if port.lines and not _UNUSED.search(port.description)):
        at = Place(source=found.coverage.source, line=min(in_use[0].lines.values()))
        yield PortTable(where=found.device.host, at=at, device=found.device, ports=in_use)


def _fragment_facts(found: Configuration) -> Iterator[Fact]:
    """Yield the diagnosis facts from a pasted configuration fragment.

    If the fragment does not mention a querier, a querier may still be configured elsewhere.
    """
    device = found.device
    explicit = {State.ENABLED, State.DISABLED, State.WITHOUT_EFFECT}
    vlans: list[int | None] = [*_vlans(device)[:_MAX_VLANS]]
    if not vlans or {device.snooping.state, device.querier.state} & explicit:
        vlans.insert(0, None)
    places = _IgmpPlaces(found)
    for vlan in vlans:
        snooping = _snooping(device, vlan, places.of(vlan))
        if not snooping.querier and not {device.querier.state, device.querier.in_vlan(vlan).state} & explicit:
            snooping = replace(snooping, querier=None)
        if snooping.on is not None or snooping.querier is not None:
            yield snooping


def _vlans(device: Device) -> list[int]:
    routed = {svi.vlan for svi in device.routed.values() if svi.vlan and svi.is_igmp_querier}
    return sorted({*device.vlans, *device.snooping.vlans, *device.querier.vlans, *routed})


def _snooping(device: Device, vlan: int | None, at: Place) -> Snooping:
    """Return the snooping state of a VLAN. A router interface takes precedence over the snooping querier."""
    snooping, querier, svis = device.snooping.in_vlan(vlan), device.querier.in_vlan(vlan), device.svis(vlan)
    routers = [svi for svi in svis if svi.is_igmp_querier]
    intervals = [svi.settings.get("igmp_interval") for svi in routers]
    addresses = [svi.address for svi in svis if not svi.is_down and svi.address[:1].isdigit()]
    return Snooping(
        where=device.host,
        at=at,
        family=Family.IGMP,
        on=snooping.state.is_on,
        vlan="" if vlan is None else str(vlan),
        querier=bool(routers) or querier.state.is_on,
        querier_address="" if routers else str(querier.settings.get("address", "")),
        is_router=bool(routers),
        query_interval_s=first_number(*intervals, querier.settings.get("interval")),
        membership_s=first_number(snooping.settings.get("membership_interval")),
        address=str(IPv4Interface(addresses[0])) if addresses else "",
    )


class _IgmpPlaces:
    """Finds the configuration line that is most relevant to IGMP in a VLAN."""

    def __init__(self, found: Configuration) -> None:
        self._source, self._used = found.coverage.source, used_lines(found)
        self.of_igmp = [line for line in self._used if "igmp" in line.text]
        self._first_with_word = {word: line for line in reversed(self._used) for word in line.text.split()}

    def of(self, vlan: int | None) -> Place:
        """Return the location of a line that mentions both IGMP and the VLAN.

        Otherwise, prefer a line that mentions IGMP, then the VLAN, and finally any line that the parser used.
        """
        both = (line for line in self.of_igmp if vlan is not None and str(vlan) in line.text.split())
        of_vlan = None if vlan is None else self._first_with_word.get(str(vlan))
        line = next(both, None) or next(iter(self.of_igmp), of_vlan or self._used[0])
        return Place(source=self._source, line=line.number)
