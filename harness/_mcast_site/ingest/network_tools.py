"""Recognise ifupdown and ifupdown2 in the logs of archives, by the description of networking.service."""

import re
from collections.abc import Iterator, Sequence

from ..model.host_settings.tools import RECORDED_IFUPDOWN2, Tool
from .bundles import InputFileError, Member, MemberKind

_INTERFACES = "/etc/network/interfaces"
_MAX_LOG_BYTES = 4 << 20
_TOOLS = {"Network initialization": RECORDED_IFUPDOWN2, "Raise network interfaces": Tool.IFUPDOWN.value}
_UNIT_START = re.compile(
    rf" systemd\[1\]: (?:Starting|Started|Finished) (?:networking\.service - )?({'|'.join(_TOOLS)})\."
)


def recorded_network_tool(members: Sequence[Member]) -> str:
    """Return the tool that the archive of every host with an interfaces file shows, or an empty string."""
    snapshots = {member.snapshot for member in members if member.path == _INTERFACES}
    if None in snapshots:
        return ""
    tools: set[str] = set()
    for snapshot in snapshots:
        own = set(_logged_tools([member for member in members if member.snapshot == snapshot]))
        if not own:
            return ""
        tools |= own
    return tools.pop() if len(tools) == 1 else ""


def _logged_tools(members: Sequence[Member]) -> Iterator[str]:
    for member in members:
        if member.kind is not MemberKind.LOG or member.size > _MAX_LOG_BYTES:
            continue
        try:
            text = member.text(_MAX_LOG_BYTES)
        except InputFileError:  # The parser of the log reports the error.
            continue
        for description in _UNIT_START.findall(text):
            yield _TOOLS[description]
