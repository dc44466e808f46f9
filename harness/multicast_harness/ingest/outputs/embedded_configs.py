"""Passes configurations found in pasted text to the parsers that ``mcast import`` uses."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING

from multicast_harness.ingest.outputs.base.output_format import Block
from multicast_harness.ingest.outputs.base.text import Line

if TYPE_CHECKING:
    from multicast_harness.ingest.outputs.read import ParsedOutput

CONFIG_START = re.compile(
    r"(?:auto|allow-hotplug) [\w.:-]+$|iface \S+(?: inet6? \w+)?$|network:$|\[(?:Match|NetDev|connection)\]$"
    r"|(?:DEVICE|ONBOOT|STARTMODE|BOOTPROTO|TYPE)=|(?:totem|nodelist|quorum|logging)\s*\{"
    r"|\s*<(?:cluster|cman)\b|(?:no )?ip igmp snooping\b|(?:hostname|sysname) \S+$"
)
"""A line that starts a configuration, and therefore ends the command output above it."""


def with_configurations(
    reading: ParsedOutput, lines: Sequence[Line], blocks: Sequence[Block]
) -> ParsedOutput:
    """Add the configurations among ``lines`` to a reading. ``blocks`` hold the lines that are not output."""
    # The configuration parsers import this package, so they cannot be imported at module level.
    from multicast_harness.ingest.configs._pasted import add_configurations  # noqa: PLC0415

    return add_configurations(reading, lines, blocks)
