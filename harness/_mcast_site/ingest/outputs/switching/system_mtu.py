"""Parser for ``show system mtu`` on the Catalyst switches that omit the MTU from their configuration."""

import re

from _mcast_site.facts.switch_state import SystemMtu
from ..base.output_format import ParseContext, define_format

_SIZE = r"^(?P<kind>System|System Jumbo|System Alternate|Routing) MTU size is (?P<size>\d{3,5}) bytes"
_PENDING = re.compile(r"On next reload, .* MTU (?:size )?will be ")


def _system_mtu(context: ParseContext) -> None:
    """Record the size for gigabit ports. Without a jumbo size, the system's size applies to them."""
    sizes = {}
    for line in context.block.lines:
        if match := re.match(_SIZE, line.text):
            sizes[match["kind"]] = context.at(line), int(match["size"])
        elif _PENDING.match(line.text):
            context.at(line)
    if found := sizes.get("System Jumbo") or sizes.get("System"):
        at, size = found
        context.add(at, SystemMtu, size=size)


FORMATS = (define_format("show system mtu", r"^System (?:Jumbo )?MTU size is \d", _system_mtu),)
