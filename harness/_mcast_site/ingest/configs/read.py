"""Entry point for parsing a configuration: detect the platform, build the device and classify the lines.

The module of each platform family defines ``PLATFORMS``. Input that matches no platform may be command
output, which the ``ingest.outputs`` package handles.
"""

import re
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import lru_cache
from ipaddress import IPv4Network

from _mcast_site.model.devices import Device
from ..outputs.base.text import Line, numbered_lines, parse_prompt
from .base.classify import classify
from .base.line_coverage import LineCoverage, LineStatus
from .base.platform import CONCLUSIVE_WEIGHT, Platform, without_numbers
from .feature_scopes import read_feature_scopes
from .linux import hosts
from .linux.file_splitting import ONE_FILE_PER_INTERFACE
from .routing import read_routing
from .segments import UNNAMED, Segment, is_same_host, split_segments
from .switches import (
    aos_cx,
    cisco,
    cisco_sg,
    comware,
    dell,
    dell_n,
    fastiron,
    fastpath,
    junos,
    procurve,
    routeros,
)
from .switches.port_model import complete_port_model
from .syntax.continuation_lines import skip_wrapped_keys
from .unmodelled import report_unmodelled
from .unsupported import unsupported_switch

PLATFORMS: tuple[Platform, ...] = (
    *cisco.PLATFORMS,
    *cisco_sg.PLATFORMS,
    *dell.PLATFORMS,
    *dell_n.PLATFORMS,
    *fastiron.PLATFORMS,
    *fastpath.PLATFORMS,
    *aos_cx.PLATFORMS,
    *procurve.PLATFORMS,
    *hosts.PLATFORMS,
    *junos.PLATFORMS,
    *routeros.PLATFORMS,
    *comware.PLATFORMS,
)
_LIKE_CISCO = re.compile(
    r"^(?:[^\n]{0,60}?(?:switchport (?:access|trunk|mode) |ip igmp snooping)|\s{0,9}sw (?:mo|tr|acc?) )",
    re.MULTILINE,
)
"""Matches Cisco-style lines that many vendors use.

Input that contains such lines but matches no specific platform may be IOS, NX-OS or EOS.
"""
_MAX_EXCERPT_LINES = 200
_MIN_UNKNOWN_KINDS = 5
_MAX_UNKNOWN_SHARE = 0.4
"""The platform is in doubt if this share of the kinds of statements is unknown, and no mark is conclusive."""
_TYPED = re.compile(
    r"(?:sh(?:ow?)?|dis(?:play)?|sys(?:tem-view)?|conf(?:igure)?|interface|int|vlan|ip|set|edit|exit|end)"
    r"(?: |$)"
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Configuration:
    """A parsed configuration: its platform, its device, and the status of each line."""

    platform: Platform
    device: Device
    coverage: LineCoverage
    other_platforms: tuple[str, ...] = ()
    """The names of the other platforms that fit the text as well, if the platform was detected."""
    may_be_unsupported: bool = False
    """Whether so little of the text was understood that it may come from a platform without a parser."""


@dataclass(slots=True, kw_only=True)
class DeviceText:
    """The lines of one device in pasted input. ``name`` is empty if the input does not name the device."""

    name: str
    lines: list[Line]
    segments: list[Configuration]
    """The configurations in the device's segments, each parsed on its own."""

    @property
    def found(self) -> Configuration | None:
        """The configuration that shows the kind of the device, or None if the lines are only output."""
        return max(self.segments, key=lambda found: bool(found.device.network.interfaces), default=None)

    @property
    def is_switch(self) -> bool:
        """Whether the lines configure a switch."""
        return self.found is not None and bool(self.found.platform.profile)


def detect_platform(text: str) -> Platform | None:
    """Return the platform that best matches the configuration text, or None if no platform matches."""
    return next(iter(_candidates(text)), None)


@lru_cache(maxsize=32)  # loading a site detects the platform of each file several times
def _candidates(text: str) -> tuple[Platform, ...]:
    """Return the platforms whose marks fit a text, starting with the best match.

    Vendors share so much syntax that only the marks that two platforms do not share can distinguish them. A
    platform remains a candidate if such marks give it at least half the weight that they give the best match.
    """
    scores = {platform: platform.match_score(text) for platform in PLATFORMS}
    best = max(PLATFORMS, key=scores.__getitem__)
    if scores[best] and not best.profile:
        return (best,)
    evidence = {
        platform: platform.evidence(text) for platform in PLATFORMS if platform.profile and scores[platform]
    }
    if not evidence:
        return tuple(cisco.PLATFORMS) if _LIKE_CISCO.search(text) else ()
    best, *others = sorted(evidence, key=lambda platform: -sum(evidence[platform].values()))
    found = [best]
    for other in others:
        against = sum(weight for kind, weight in evidence[best].items() if kind not in evidence[other])
        favour = sum(weight for kind, weight in evidence[other].items() if kind not in evidence[best])
        if 2 * favour >= against:
            found.append(other)
    return tuple(found)


def read(text: str, source: str = "", platform: str = "", network_tool: str = "") -> Configuration | None:
    """Parse a configuration, detecting the platform unless it is given. Return None if detection fails."""
    return _read_lines(numbered_lines(text), source, platform, network_tool)


def read_all(
    text: str, source: str = "", platform: str = "", network_tool: str = ""
) -> tuple[Configuration, ...]:
    """Parse every configuration in the input.

    A terminal log can contain the configurations of several switches.
    """
    lines = numbered_lines(text)
    devices = split_devices(lines, platform)
    if len(devices) > 1 and all(device.is_switch for device in devices):
        switches = (_read_lines(device.lines, source, platform) for device in devices)
        return tuple(switch for switch in switches if switch is not None)
    whole = _read_lines(lines, source, platform, network_tool)
    return () if whole is None else (whole,)


def split_devices(
    lines: Sequence[Line], platform: str = "", stands_alone: Callable[[str], bool] = lambda _: False
) -> list[DeviceText]:
    """Group the lines of pasted input by device. Input with one device is not parsed.

    The text of a device without a configuration stays with its neighbour, unless ``stands_alone`` accepts it.
    """
    segments = list(split_segments(lines))
    if len(segments) == 1:
        return [DeviceText(name="", lines=list(lines), segments=[])]
    devices: list[DeviceText] = []
    previous = None
    for segment in segments:
        part = _read_segment(segment, platform)
        owner = next((other for other in devices if part.name and is_same_host(other.name, part.name)), None)
        if owner is None and previous is not None and _continues(previous, part, segment):
            owner = previous
        if owner is None:
            devices.append(part)
        else:
            owner.name = owner.name or part.name
            owner.lines += part.lines
            owner.segments += part.segments
        previous = owner or part
    if not any(device.found for device in devices):
        return [DeviceText(name="", lines=list(lines), segments=[])]

    kept = [device for device in devices if device.found or stands_alone(join_lines(device.lines))]
    neighbour = kept[0]
    for device in devices:
        if any(device is other for other in kept):
            neighbour = device
        else:
            neighbour.lines = sorted((*neighbour.lines, *device.lines), key=lambda line: line.number)
    return kept


def _read_segment(segment: Segment, platform: str) -> DeviceText:
    renumbered = [Line(number=number, text=line.text) for number, line in enumerate(segment.lines, start=1)]
    found = _read_lines(renumbered, "", platform)
    if found is None or not _describes_device(found):
        return DeviceText(name=segment.name, lines=list(segment.lines), segments=[])
    if not found.platform.profile:
        return DeviceText(name=segment.name, lines=list(segment.lines), segments=[found])
    # A shell prompt names the host that displays the configuration, and a heading is not a setting.
    name = found.device.host or (segment.name if segment.heading else "")
    lines = [line for line in segment.lines if line is not segment.heading]
    return DeviceText(name=name, lines=lines, segments=[found])


def _describes_device(found: Configuration) -> bool:
    device = found.device
    if found.platform.profile:
        return bool(device.host or device.ports) and found.coverage.counts()[LineStatus.USED] > 0
    return bool(device.network.interfaces or device.cluster)


def _continues(previous: DeviceText, part: DeviceText, segment: Segment) -> bool:
    """Return whether a segment belongs to the preceding device, although no common name shows it."""
    if part.name and (previous.name or previous.is_switch or segment.heading):
        return False
    if part.found is None:
        return True
    if part.is_switch or previous.is_switch:
        return part.is_switch and previous.is_switch and not segment.has_header
    return _unique_parts(previous).isdisjoint(_unique_parts(part))


def _unique_parts(host: DeviceText) -> set[str | IPv4Network]:
    """Return the interfaces with an IPv4 address, and their subnets. One host's files rarely repeat them."""
    parts: set[str | IPv4Network] = set()
    for found in host.segments:
        for name, interface in found.device.network.interfaces.items():
            for address in interface.addresses or ():
                if name == "lo" or "." not in address:
                    continue
                parts.add(name)
                # An alias or a second path to the storage has a separate file in the same subnet.
                if found.platform.name not in ONE_FILE_PER_INTERFACE:
                    with suppress(ValueError):
                        parts.add(IPv4Network(address, strict=False))
    return parts


def join_lines(lines: Iterable[Line]) -> str:
    """Join numbered lines into one text."""
    return "\n".join(line.text for line in lines)


def _read_lines(
    lines: Sequence[Line], source: str, platform: str, network_tool: str = ""
) -> Configuration | None:
    if chosen := next((candidate for candidate in PLATFORMS if candidate.name == platform), None):
        return _read_as(chosen, lines, source, network_tool)
    plain = join_lines(lines)
    candidates = _candidates(plain)
    if not candidates or (candidates[0].profile and unsupported_switch(plain)):
        return None
    readings = [_read_as(candidate, lines, source, network_tool) for candidate in candidates]
    if not candidates[0].profile:
        return readings[0]
    is_identified = CONCLUSIVE_WEIGHT in candidates[0].evidence(plain).values()
    is_short = plain.lstrip("\n").count("\n") < _MAX_EXCERPT_LINES
    if not is_identified and is_short and _unparsed_igmp(readings[0]):
        # An excerpt's marks can favour the wrong vendor, so use a platform that understands all of it.
        others = [other for other in PLATFORMS if other.profile and other.match_score(plain)]
        others.sort(key=lambda other: -other.match_score(plain))
        parsed = (_read_as(other, lines, source) for other in others)
        readings = [
            other for other in parsed if not other.coverage.counts()[LineStatus.NOT_UNDERSTOOD]
        ] or readings
    if is_identified and len(readings) == 1:
        return readings[0]
    # A candidate is ruled out if its parser understands less of the text than another candidate's parser.
    # A parser that uses no line at all has few unknown statements only because it cannot split the lines.
    readings = [reading for reading in readings if reading.coverage.counts()[LineStatus.USED]] or readings
    unknown = [len(_statement_kinds(reading.coverage, only_unknown=True)) for reading in readings]
    best, *rivals = (
        reading for reading, count in zip(readings, unknown, strict=True) if count == min(unknown)
    )
    limit = max(_MIN_UNKNOWN_KINDS, _MAX_UNKNOWN_SHARE * len(_statement_kinds(best.coverage)))
    return replace(
        best,
        other_platforms=tuple(rival.platform.name for rival in rivals),
        may_be_unsupported=not is_identified and min(unknown) >= limit,
    )


def _statement_kinds(coverage: LineCoverage, *, only_unknown: bool = False) -> set[str]:
    """Return the kinds of statements in a configuration, or only those that no parser or rule recognises."""
    return {
        without_numbers(line.text)
        for line, status, note in coverage
        if coverage.clauses(line) and (not only_unknown or (status is LineStatus.NOT_UNDERSTOOD and not note))
    }


def _unparsed_igmp(found: Configuration) -> bool:
    return any(
        status is LineStatus.NOT_UNDERSTOOD and not note and "igmp" in line.text
        for line, status, note in found.coverage
    )


def _read_as(found: Platform, lines: Sequence[Line], source: str, network_tool: str = "") -> Configuration:
    device = Device(platform=found.name, header=found.header, packet=found.packet)
    device.tooling.specified = network_tool
    coverage = LineCoverage(source=source, lines=lines)
    found.read(coverage, device)
    if found.profile:
        skip_wrapped_keys(coverage)
        index = complete_port_model(device, coverage)
        report_unmodelled(device, coverage)
        index.mark_claimed()
        classify(coverage)
        index.mark_definitions()
        read_routing(device, coverage)
        read_feature_scopes(device, coverage)
    device.host = device.host or _prompted(lines)
    for lag in device.lags.values():
        members = (device.ports[name].description for name in lag.members if name in device.ports)
        lag.description = lag.description or next(filter(None, members), "")
    return Configuration(platform=found, device=device, coverage=coverage)


def _prompted(lines: Iterable[Line]) -> str:
    """Return the switch name from the first CLI prompt that is followed by a known command.

    Return an empty string if there is no such prompt.
    """
    typed = (parsed for line in lines if (parsed := parse_prompt(line.text)) is not None)
    return next(
        (entry.host for entry in typed if _TYPED.match(entry.command) and not UNNAMED.fullmatch(entry.host)),
        "",
    )
