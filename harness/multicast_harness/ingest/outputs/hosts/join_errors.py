"""Parser for log messages about joins that failed with ENOBUFS ("No buffer space available").

This error means that a socket has reached net.ipv4.igmp_max_memberships. The formats follow the logs of
igmpproxy, mrouted, smcroute and minisatip. Sending can fail with the same error, so the line must mention a
join or a membership.
"""

from __future__ import annotations

import re

from multicast_harness.diagnostics.diagnosis.facts import JoinRefused
from multicast_harness.ingest.outputs.base.output_format import ParseContext, define_format
from multicast_harness.ingest.outputs.base.text import Line

_ERROR = "No buffer space available"
_REFUSED = re.compile(rf"(?i:\bjoin|membership).*{_ERROR}")
_GROUP = re.compile(
    r"\bgroup (?P<group>2(?:2[4-9]|3\d)(?:\.\d{1,3}){3})(?: on(?: interface)? (?P<interface>[\w.@-]+))?"
)


def _log(sheet: ParseContext) -> None:
    """Parse a log for failed multicast joins, and record one fact for each group that a host failed to join.

    Log lines that name no group are counted together.
    """
    found: dict[tuple[str, str], list[Line]] = {}
    for line in sheet.block.lines:
        if _REFUSED.search(line.text):
            named = _GROUP.search(line.text)
            key = (named["group"], named["interface"] or "") if named else ("", "")
            found.setdefault(key, []).append(line)
            sheet.at(line)
    for (group, interface), lines in found.items():
        sheet.facts.append(
            JoinRefused(
                where=sheet.block.host,
                at=sheet.at(lines[0]),
                group=group,
                interface=interface,
                times=len(lines),
            )
        )


FORMATS = (define_format("log of a program that joins groups", _REFUSED.pattern, _log, holds=(_ERROR,)),)
