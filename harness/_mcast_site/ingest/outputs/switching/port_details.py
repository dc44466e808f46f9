"""Parser for the sections of ``show interfaces`` on IOS, NX-OS, EOS and Junos: port states and counters.

The formats follow the device output in the tests of genieparser, ntc-templates and NAPALM.
"""

import re
from dataclasses import dataclass, field

from _mcast.secrets import redact
from _mcast_site.facts.gaps import Gap, GapKind
from _mcast_site.facts.switch_state import PortCounters, PortState, PortStatus
from ..base.output_format import ParseContext, define_format
from ..base.text import Line
from .port_status import PORT, parse_disable_reason

_TITLE = re.compile(
    rf"^\s*(?P<port>{PORT}) is (?P<state>(?:administratively )?down|up|reset|deleted)(?P<rest>$|[ ,].*)"
)
_JUNOS_TITLE = re.compile(
    r"^\s*Physical interface: (?P<port>[^\s,]+) ?, (?P<admin>[\w ]+), Physical link is (?P<link>Up|Down)"
)
_COUNT = r"(\d{1,20})"
_COUNTERS = {
    "received": re.compile(rf"\b{_COUNT} (?:packets input|input packets)\b|^\s*Input +packets *: +{_COUNT}"),
    "sent": re.compile(rf"\b{_COUNT} (?:packets output|output packets)\b|^\s*Output +packets *: +{_COUNT}"),
    "input_errors": re.compile(rf"\b{_COUNT} input errors?\b|Input errors: +(?:Errors: )?{_COUNT}"),
    "crc_errors": re.compile(rf"\b{_COUNT} CRC\b|CRC/Align errors +{_COUNT}"),
    "giants": re.compile(rf"\b{_COUNT} giants\b"),
    "output_drops": re.compile(
        rf"Total output drops: {_COUNT}|\b{_COUNT} output discards?\b|Output errors: .*?\bDrops: {_COUNT}"
    ),
}
"""The pattern for each field of ``PortCounters``. The first match in the section of a port counts."""
_JUNOS_ERROR = re.compile(r"(?P<check>BPDU|Loop Detect PDU|Ethernet-Switching) Error: (?!None)(?P<value>\w+)")
_DESCRIPTION = re.compile(r"\s*Description: (?P<text>.*)")
_IN_SECTION = re.compile(
    r"\s|\d+ [A-Za-z]|[A-Z][\w /-]{2,40}:(?: |$)|admin state is |[RT]X$|Members in this channel|Hardware\b"
    r"|MTU \d|Last (?:input|clearing|link) |Logical interface |(?i:(?:full|half|auto)[- ]duplex)"
)
"""Matches the lines below a title. Pasted output can lack the indentation."""
_NOT_CHECKED = "the settings, rates and remaining counters in the output of show interfaces"


@dataclass(slots=True, kw_only=True)
class _Section:
    """The values of one port. ``is_complete`` is True after the first logical unit of a Junos port."""

    line: Line
    port: str
    state: PortState
    reason: str = ""
    description: str = ""
    is_complete: bool = False
    counts: dict[str, int] = field(default_factory=dict)


def _parse_title(line: Line) -> _Section | None:
    if title := _JUNOS_TITLE.match(line.text):
        is_shut_down = title["admin"] == "Administratively down"
        state = PortState.SHUT_DOWN if is_shut_down else PortState(title["link"].lower())
        return _Section(line=line, port=title["port"], state=state)
    title = _TITLE.match(line.text)
    if title is None:
        return None
    section = _Section(line=line, port=title["port"], state=PortState.DOWN)
    remark = title["rest"].partition("(")[2]
    if re.search(r"err(?:or)?[- ]?disab", remark, re.IGNORECASE):
        section.state, section.reason = PortState.ERROR_DISABLED, parse_disable_reason(remark)
    elif "administratively" in line.text.lower():
        section.state = PortState.SHUT_DOWN
    elif inactive := re.match(r"suspended|inactive|monitoring", remark):
        section.state, section.reason = PortState.INACTIVE, inactive[0]
    elif title["state"] == "up" and not re.search(r"line protocol is (?!up)", title["rest"]):
        section.state = PortState.UP
    return section


def _read_line(section: _Section, text: str, previous: str) -> None:
    if description := _DESCRIPTION.match(text):
        section.description = redact(description["text"])
        return
    if error := _JUNOS_ERROR.search(text):
        section.state, section.reason = PortState.ERROR_DISABLED, parse_disable_reason(error[0])
    if previous.endswith("put errors:"):  # Junos prints the direction on a separate line
        text = f"{previous} {text}"
    for name, pattern in _COUNTERS.items():
        if name not in section.counts and (match := pattern.search(text)):
            section.counts[name] = int(next(filter(None, match.groups())))


def _details(context: ParseContext) -> None:
    context.is_evaluated = True
    sections: list[_Section] = []
    previous = ""
    for line in context.block.lines:
        if section := _parse_title(line):
            sections.append(section)
        elif sections and _IN_SECTION.match(line.text):
            context.at(line)
            sections[-1].is_complete |= line.text.lstrip().startswith("Logical interface ")
            if not sections[-1].is_complete:
                _read_line(sections[-1], line.text, previous)
        previous = line.text
    for section in sections:
        _add_facts(context, section)
    context.gaps.append(Gap(kind=GapKind.NOT_CHECKED, reason=_NOT_CHECKED))


def _add_facts(context: ParseContext, section: _Section) -> None:
    at = context.at(section.line)
    context.add(
        at,
        PortStatus,
        port=section.port,
        state=section.state,
        reason=section.reason,
        description=section.description,
    )
    if section.counts:
        context.facts.append(
            PortCounters(where=context.block.host, at=at, port=section.port, **section.counts)
        )


FORMATS = (
    define_format(
        "show interfaces",
        rf"^\s*{PORT} is (?:administratively |up|down|reset|deleted)|^\s*Physical interface: \S+ ?, ",
        _details,
        keeps=r"\s+(?:Description: |\d+ |MTU )",
        # The IP, IGMP and PIM state of an interface starts with the same line.
        signature=(
            r"^\s*(?:Hardware(?: is|:) |Link-level type: |Interface index: |\d+ input errors?\b)"
            r"|^sh(?:ow?)? int\w*(?: \S+\d)?(?: ?\||$)"
        ),
    ),
)
