"""Passes configurations found in pasted text to the parsers that ``mcast import`` uses."""

import re
from collections.abc import Callable, Sequence
from typing import Any

from .base.output_format import Block
from .base.text import Line
lazy from ..configs.pasted import add_configurations  # the configuration parsers import this package
lazy from ..draft.neighbours.facts import add_neighbours, cabling_facts
lazy from .base.parsed_output import ParsedOutput

Parse = Callable[[str, str, str], Sequence[Any]]
"""A function that takes a text, its source and a platform, and returns the configurations in the text."""

CONFIG_START = re.compile(
    r"(?:auto|allow-hotplug) [\w.:-]+$|iface \S+(?: inet6? \w+)?$|network:$|\[(?:Match|NetDev|connection)\]$"
    r"|(?:DEVICE|ONBOOT|STARTMODE|BOOTPROTO|TYPE)=|(?:totem|nodelist|quorum|logging)\s*\{"
    r"|\s*<(?:cluster|cman)\b|(?:no )?ip igmp snooping\b|(?:hostname|sysname) \S+$"
)
"""Matches a line that starts a configuration and therefore ends any preceding command output."""
NEIGHBOURS_START = re.compile(r"Capability [Cc]odes:|Device[ -]ID[: ]|Local Intf: |Chassis id: ")
"""Matches the first line of the LLDP or CDP output of a Cisco switch."""
_NEIGHBOURS = re.compile(r"Neighbor|neighbor|Chassis|Device[ -]ID|Local ?(?:Intf|Interface|Port)|LOCAL-PORT")


def with_configurations(
    reading: ParsedOutput, lines: Sequence[Line], blocks: Sequence[Block], parse: Parse | None = None
) -> ParsedOutput:
    """Parse the neighbour tables and device configurations in ``lines`` and add them to the result.

    ``blocks`` contains the lines that are not command output.
    """
    if (cabling := cabling_facts(lines, reading.source)) is not None:
        return cabling
    if any(_NEIGHBOURS.search(line.text) for line in reading.unknown):
        reading = add_neighbours(reading, lines, blocks[0].host if blocks else "")
    return add_configurations(reading, lines, blocks, parse)
