"""Finds the learned addresses of bridges and the groups of VXLAN interfaces in the output of ``bridge fdb``.

The entry for 00:00:00:00:00:00 gives the destination of unknown and broadcast frames. If that destination is
a multicast group, all flooded cluster traffic depends on multicast in the underlay network.
"""

import re

from _mcast_site.facts.canonical import is_group
from _mcast_site.facts.host_multicast import TunnelGroup
from _mcast_site.facts.identities import LearnedAddress
from ..base.output_format import ParseContext, define_format
from .iproute2.bridges import FORWARDING
from .links import place_of

_COMMAND = re.compile(r"\bdev (\S+)")


def _fdb(context: ParseContext) -> None:
    named = _COMMAND.search(context.block.command)
    for entry in FORWARDING.from_text(context.block.lines):
        at, options = place_of(context, entry), entry.options
        interface = options.get("dev", named[1] if named else "")
        if is_group(options.get("dst", "")):
            context.add(
                at, TunnelGroup, group=options["dst"], interface=interface, via=options.get("via", "")
            )
        elif "master" in options and options.keys().isdisjoint({"permanent", "static"}):
            context.add(at, LearnedAddress, mac=entry.mac, port=interface)


FORMATS = (
    define_format(
        "bridge fdb",
        r"^[0-9a-f]{2}(?::[0-9a-f]{2}){5} (?:dev|dst|master|vlan) \S+|^[0-9a-f]{2}(?::[0-9a-f]{2}){5} self\b",
        _fdb,
    ),
)
