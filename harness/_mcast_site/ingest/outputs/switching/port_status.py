"""Parsers for the tables of port states and error counters of IOS, NX-OS, EOS and Junos.

The formats follow the device output in the tests of genieparser, ntc-templates and NAPALM.
"""

import re

from _mcast.secrets import redact
from _mcast_site.facts.disable_reasons import DISABLE_REASONS
from _mcast_site.facts.switch_state import PortCounters, PortState, PortStatus
from ..base.output_format import ParseContext, define_format
from ..base.text import Line

PORT = r"[A-Za-z][A-Za-z-]*\d[\d/.:]*"
"""Matches the name of an interface at the start of a row."""
_MAX_REASON_LENGTH = 40
_STATES = {
    PortState.UP: r"connected|up",
    PortState.ERROR_DISABLED: r"err-?disab\w*|\w+Err(?:Dis\w*)?|errDis\w*|secViol\w*|udld\w+|linkFlap\w*",
    PortState.SHUT_DOWN: r"disabled",
    PortState.DOWN: r"notconnec\w*|down|(?:sfp|xcvr)(?:Abs|Inv)\w*|noOperMem\w*|channelDo\w*|linkDown",
    PortState.INACTIVE: r"inactive|suspended|suspnd\w*|monitoring|faulty|dormant|standby",
}
"""The words in the status column. NX-OS cuts them off after nine characters."""
_STATUS_HEADING = r"^\s*Port\s+Name\s+Status\s+(?:Vlan|Reason)\b"
_STATUS_ROW = re.compile(
    rf"\s*(?P<port>{PORT})\s+(?:(?P<name>.*)\s)?"
    r"(?!(?:a-)?(?:full|half)\b|auto\b)(?P<status>[a-z][\w-]+)(?:: \w*)?\s+"
    r"(?:\d[\d,]*|trunk|routed|unassigned|f-path|in \S+|pvlan \w+|tap|tool|--)\s+"
    r"(?:(?:a-)?(?:full|half)|auto|unconf|--)(?:\s|$)"
)
_REASON_ROW = re.compile(
    rf"\s*(?P<port>{PORT})\s+(?:(?P<name>.*?)\s)??(?:{_STATES[PortState.ERROR_DISABLED]}|down|notconnec\w*)"
    r"\s+(?P<reason>[A-Za-z].*)"
)
_RULE = re.compile(r"[-\s]+$")


def parse_disable_reason(text: str) -> str:
    """Return the key in ``DISABLE_REASONS`` for a switch's wording of a reason.

    An unknown reason is returned as it is written. The result is empty if the text names no reason.
    """
    letters = re.sub(r"[^a-z]", "", text.lower())
    for key, reason in DISABLE_REASONS.items():
        if any(keyword in letters for keyword in reason.keywords):
            return key
    if re.fullmatch(r"(?:err(?:or)?disab[a-z]*)?", letters):
        return ""
    return re.sub(r"[^\w -]", "", redact(text))[:_MAX_REASON_LENGTH].strip()


def _report_row(context: ParseContext, line: Line) -> None:
    """Report a line that starts like the row of a port, but could not be parsed."""
    if re.match(rf"\s*{PORT}\s\s", line.text):
        context.report(line, "the row of the switch port could not be read")


def _status(context: ParseContext) -> None:
    """Parse ``show interfaces status``, or the table that lists the reason for each disabled port."""
    context.is_evaluated = True
    for line in context.block.lines:
        if re.match(_STATUS_HEADING, line.text) or _RULE.match(line.text):
            context.at(line)
        elif row := _STATUS_ROW.match(line.text):
            _add_status(context, line, row)
        elif line.text.startswith("Tunnel"):  # NX-OS lists tunnels with other columns
            context.at(line)
        elif row := _REASON_ROW.match(line.text):
            context.add(
                line,
                PortStatus,
                port=row["port"],
                state=PortState.ERROR_DISABLED,
                reason=parse_disable_reason(row["reason"]),
                description=redact(row["name"] or "").strip(),
            )
        else:
            _report_row(context, line)


def _add_status(context: ParseContext, line: Line, row: re.Match[str]) -> None:
    state = next((state for state, words in _STATES.items() if re.fullmatch(words, row["status"])), None)
    reason = ""
    if state is PortState.ERROR_DISABLED:
        reason = parse_disable_reason(row["status"])
    elif state in {None, PortState.INACTIVE}:
        reason = row["status"][:_MAX_REASON_LENGTH]
    context.add(
        line,
        PortStatus,
        port=row["port"],
        state=state or PortState.INACTIVE,
        reason=reason,
        description=redact(row["name"] or "").strip(),
    )


_TERSE_HEADING = r"^\s*Interface\s+Admin\s+Link\s+(?:Proto|Description)\b"
_TERSE_ROW = re.compile(r"\s*(?P<port>[a-z][\w/:.-]*)\s+(?P<admin>up|down)\s+(?P<link>up|down)\b(?P<rest>.*)")


def _terse(context: ParseContext) -> None:
    """Parse ``show interfaces terse`` or ``descriptions`` of Junos. Logical units follow their ports."""
    context.is_evaluated = True
    has_descriptions = False
    for line in context.block.lines:
        row = _TERSE_ROW.match(line.text)
        if row and "." not in row["port"]:
            state = PortState.SHUT_DOWN if row["admin"] == "down" else PortState(row["link"])
            description = redact(row["rest"]).strip() if has_descriptions else ""
            context.add(line, PortStatus, port=row["port"], state=state, description=description)
        elif re.match(_TERSE_HEADING, line.text):
            has_descriptions = line.text.endswith("Description")
            context.at(line)
        elif row or line.text.startswith(" " * 20):  # further protocols and addresses of a unit
            context.at(line)
        else:
            _report_row(context, line)


_COLUMNS = {
    "FCS-Err": "crc_errors",
    "FCS": "crc_errors",
    "Rcv-Err": "input_errors",
    "Rx": "input_errors",
    "Giants": "giants",
    "OutDiscards": "output_drops",
}
"""The field of ``PortCounters`` for each column. The other columns are parts of these totals, or are rare."""
_COUNTER_HEADING = (
    r"^\s*Port\s+(?:Align-Err|Single-Col|Giants|OverSize|FCS\s+Align|InDiscards|OutDiscards|Stomped-CRC)\b"
)
_COUNTER_ROW = re.compile(rf"\s*(?P<port>{PORT}|Totals)(?P<values>(?:\s+(?:\d{{1,20}}|--?|N/A))+)$")


def _counters(context: ParseContext) -> None:
    """Parse ``show interfaces counters errors`` or ``discards``. A port has a row in several tables."""
    context.is_evaluated = True
    columns: list[str] = []
    ports: dict[str, tuple[Line, dict[str, int]]] = {}
    for line in context.block.lines:
        row = _COUNTER_ROW.match(line.text)
        if re.match(_COUNTER_HEADING, line.text):
            columns = line.text.split()[1:]
        elif row and len(row["values"].split()) == len(columns):
            _, counts = ports.setdefault(row["port"], (line, {}))
            for column, value in zip(columns, row["values"].split(), strict=True):
                if column in _COLUMNS and value.isdecimal():
                    counts[_COLUMNS[column]] = int(value)
        elif not _RULE.match(line.text):
            _report_row(context, line)
            continue
        context.at(line)
    for port, (line, counts) in ports.items():
        if port != "Totals":
            context.facts.append(
                PortCounters(where=context.block.host, at=context.at(line), port=port, **counts)
            )


_SHOW_INTERFACES = r"(?:do )?sh(?:ow?)? int\w* "
FORMATS = (
    define_format(
        "show interfaces status", _STATUS_HEADING, _status, command=rf"{_SHOW_INTERFACES}(?:\S+ )?status\b"
    ),
    define_format(
        "show interfaces terse (Junos)",
        _TERSE_HEADING,
        _terse,
        command=rf"{_SHOW_INTERFACES}(?:\S+ )?terse\b",
    ),
    define_format("show interfaces counters errors", _COUNTER_HEADING, _counters),
)
