"""Read the next hops of policy-based routing from a switch configuration."""

from __future__ import annotations

import re
from contextlib import suppress
from ipaddress import IPv4Address

from .base.line_coverage import LineCoverage

_NEXT_HOP = re.compile(r"\s*(?:set ip|apply) .*next-hop (.+)")


def policy_next_hops(ledger: LineCoverage) -> set[IPv4Address]:
    """Return the next hops that the route maps set, regardless of the packets that they match."""
    hops = set()
    for line in ledger.lines:
        if match := _NEXT_HOP.match(line.text):
            for token in match[1].split():
                with suppress(ValueError):
                    hops.add(IPv4Address(token))
    return hops
