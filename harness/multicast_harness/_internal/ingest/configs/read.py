"""Entry point for parsing a configuration: detect the platform, build the device and classify the lines.

The module of each platform family defines ``PLATFORMS``. Input that matches no platform may be command
output, which the ``ingest.outputs`` package handles.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache

from multicast_harness._internal.site.devices import Device
from ..outputs.base.text import Line, numbered_lines, parse_prompt
from .base.classify import classify
from .base.line_coverage import LineCoverage, LineStatus
from .base.platform import CONCLUSIVE_WEIGHT, Platform, without_numbers
from .feature_scopes import read_feature_scopes
from .linux import hosts
from .routing import read_routing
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
_UNNAMED = re.compile(r"switch|router|console|hp|h3c|hpe|huawei|dell|brocade|os10|telnet|vlan", re.IGNORECASE)
"""Matches the factory default host names that appear in the prompts of unnamed switches."""
_NAME = re.compile(r'\s*(?:hostname|sysname|switchname|(?:set system )?host-name) "?(?P<name>[^\s";]+)')
_HEADER = re.compile(
    r"\s?(?:Building configuration|[!]?Current configuration|Running configuration|!\s?Command: show run"
    r"|## Last (?:commit|changed)|(?:set )?version \d|ver \d|! ?(?:Software )?Version |config-file-header"
    r"|; .{0,40} Configuration Editor|# .{0,40} by RouterOS \d|!RANCID-CONTENT-TYPE)",
    re.IGNORECASE,
)
"""Matches a line that a switch prints at the start of its configuration."""
_BODY = re.compile(r"\s*(?:interfaces? |set interfaces |vlan \d|/interface )")
_COMMAND = re.compile(r"(?:sh|show?|dis|display|more|conf|configure|sys|system-view)\b|/export")


@dataclass(frozen=True, slots=True, kw_only=True)
class Configuration:
    """A parsed configuration: its platform, its device, and the status of each line."""

    platform: Platform
    device: Device
    ledger: LineCoverage
    other_platforms: tuple[str, ...] = ()
    """The names of the other platforms that fit the text as well, if the platform was detected."""
    may_be_unsupported: bool = False
    """Whether so little of the text was understood that it may come from a platform without a parser."""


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
    parts = list(_split(lines))
    if len(parts) > 1 and (switches := _read_parts(parts, source, platform)):
        return switches
    whole = _read_lines(lines, source, platform, network_tool)
    return () if whole is None else (whole,)


def _read_parts(parts: Iterable[Sequence[Line]], source: str, platform: str) -> tuple[Configuration, ...]:
    """Parse the sections of a terminal log, merging the sections that come from the same switch.

    Return an empty tuple if any section comes from a host instead of a switch.
    """
    groups: list[tuple[str, list[Line]]] = []
    for part in parts:
        found = _read_lines(part, source, platform)
        if found is not None and not found.platform.profile:
            return ()
        host = "" if found is None else found.device.host
        same = next((lines for name, lines in groups if host and name == host), None)
        if groups and (found is None or same is not None or not (host or found.device.ports)):
            (groups[-1][1] if same is None else same).extend(part)
        else:
            groups.append((host, list(part)))
    read_groups = (_read_lines(lines, source, platform) for _, lines in groups)
    return tuple(configuration for configuration in read_groups if configuration is not None)


def _read_lines(
    lines: Sequence[Line], source: str, platform: str, network_tool: str = ""
) -> Configuration | None:
    if chosen := next((candidate for candidate in PLATFORMS if candidate.name == platform), None):
        return _read_as(chosen, lines, source, network_tool)
    plain = "\n".join(line.text for line in lines)
    candidates = _candidates(plain)
    if not candidates or (candidates[0].profile and unsupported_switch(plain)):
        return None
    readings = [_read_as(candidate, lines, source, network_tool) for candidate in candidates]
    if not candidates[0].profile:
        return readings[0]
    is_identified = CONCLUSIVE_WEIGHT in candidates[0].evidence(plain).values()
    if not is_identified and len(lines) <= _MAX_EXCERPT_LINES and _unparsed_igmp(readings[0]):
        # An excerpt's marks can favour the wrong vendor, so use a platform that understands all of it.
        others = [other for other in PLATFORMS if other.profile and other.match_score(plain)]
        others.sort(key=lambda other: -other.match_score(plain))
        parsed = (_read_as(other, lines, source) for other in others)
        readings = [
            other for other in parsed if not other.ledger.counts()[LineStatus.NOT_UNDERSTOOD]
        ] or readings
    if is_identified and len(readings) == 1:
        return readings[0]
    # A candidate is ruled out if its parser understands less of the text than another candidate's parser.
    # A parser that uses no line at all has few unknown statements only because it cannot split the lines.
    readings = [reading for reading in readings if reading.ledger.counts()[LineStatus.USED]] or readings
    unknown = [len(_statement_kinds(reading.ledger, only_unknown=True)) for reading in readings]
    best, *rivals = (
        reading for reading, count in zip(readings, unknown, strict=True) if count == min(unknown)
    )
    limit = max(_MIN_UNKNOWN_KINDS, _MAX_UNKNOWN_SHARE * len(_statement_kinds(best.ledger)))
    return replace(
        best,
        other_platforms=tuple(rival.platform.name for rival in rivals),
        may_be_unsupported=not is_identified and min(unknown) >= limit,
    )


def _statement_kinds(ledger: LineCoverage, *, only_unknown: bool = False) -> set[str]:
    """Return the kinds of statements in a configuration, or only those that no parser or rule recognises."""
    return {
        without_numbers(line.text)
        for line, status, note in ledger
        if ledger.clauses(line) and (not only_unknown or (status is LineStatus.NOT_UNDERSTOOD and not note))
    }


def _unparsed_igmp(found: Configuration) -> bool:
    return any(
        status is LineStatus.NOT_UNDERSTOOD and not note and "igmp" in line.text
        for line, status, note in found.ledger
    )


def _read_as(found: Platform, lines: Sequence[Line], source: str, network_tool: str = "") -> Configuration:
    device = Device(platform=found.name, header=found.header, packet=found.packet)
    device.tooling.specified = network_tool
    ledger = LineCoverage(source=source, lines=lines)
    found.read(ledger, device)
    if found.profile:
        skip_wrapped_keys(ledger)
        index = complete_port_model(device, ledger)
        report_unmodelled(device, ledger)
        index.mark_claimed()
        classify(ledger)
        index.mark_definitions()
        read_routing(device, ledger)
        read_feature_scopes(device, ledger)
    device.host = device.host or _prompted(lines)
    for lag in device.lags.values():
        members = (device.ports[name].description for name in lag.members if name in device.ports)
        lag.description = lag.description or next(filter(None, members), "")
    return Configuration(platform=found, device=device, ledger=ledger)


def _prompted(lines: Iterable[Line]) -> str:
    """Return the switch name from the first CLI prompt that is followed by a known command.

    Return an empty string if there is no such prompt.
    """
    typed = (parsed for line in lines if (parsed := parse_prompt(line.text)) is not None)
    return next(
        (entry.host for entry in typed if _TYPED.match(entry.command) and not _UNNAMED.fullmatch(entry.host)),
        "",
    )


# Splits input that contains the configurations of several switches, such as a terminal log.


def _split(lines: Sequence[Line]) -> Iterator[Sequence[Line]]:
    """Split input into switch configurations, and yield the lines of each configuration.

    Input with a single configuration is yielded whole. Once a switch's interfaces or VLANs have appeared, a
    new configuration starts at a prompt with a different host name, at a configuration header, or at a line
    that sets a different host name.
    """
    start, name, has_body = 0, "", False
    last_prompt: int | None = None
    last_body = max((index for index, line in enumerate(lines) if _BODY.match(line.text)), default=0)
    for index, line in enumerate(lines):
        typed = parse_prompt(line.text)
        host = typed.host if typed is not None and _COMMAND.match(typed.command) else ""
        if (named := _NAME.match(line.text)) is not None and index < last_body:
            host = named["name"]
        host = "" if _UNNAMED.fullmatch(host) else host.lower()
        is_other = bool(host and name) and not _is_same_host(host, name)
        is_header = index < last_body and _is_header(line.text)
        if has_body and (is_header or is_other):
            boundary = index if last_prompt is None or not is_header else last_prompt
            yield lines[start:boundary]
            start, name, has_body = boundary, "", False
        name = host or name
        if typed is not None:
            last_prompt = index
        elif line.text.strip():
            last_prompt = None
        has_body = has_body or _BODY.match(line.text if typed is None else typed.command) is not None
    yield lines[start:]


def _is_header(text: str) -> bool:
    """Return whether a line marks the start of a device configuration.

    An indented ``version`` line does not count, because it belongs to a block such as the RIP configuration.
    """
    return _HEADER.match(text) is not None and (not text[0].isspace() or "," in text)


def _is_same_host(first: str, second: str) -> bool:
    """Return whether two host names refer to the same device.

    The comparison ignores the domain and uses only 20 characters, because IOS truncates the name in prompts
    to that length.
    """
    return first.partition(".")[0][:20] == second.partition(".")[0][:20]
