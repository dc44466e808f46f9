"""Active and standby member links of bonds. A standby link is up at both ends but carries no traffic."""

from __future__ import annotations

from collections.abc import Iterable

from multicast_harness._internal.engine.model.cables import LinkEnd
from multicast_harness._internal.plan.types.model import Plan

Ends = dict[tuple[str, str], LinkEnd]
"""All link ends, keyed by device and port."""


class BondLinks:
    """Tracks which member links of bonds are on standby and which are up."""

    def __init__(self, plan: Plan, ends: Ends) -> None:
        self._ends = ends
        self._cables = {link.a: link.b for link in plan.links if plan.switch(link.a[0]).is_bond}
        self._standing_by = {link.a for link in plan.links if link.a in self._cables and not link.carries}
        self._up = {link.a: link.up for link in plan.links if link.a in self._cables}

    def is_up(self, end: tuple[str, str]) -> bool:
        """Return whether a bond's member link is up. A standby link counts as up."""
        return self._up[end]

    def set_link(self, near: LinkEnd, *, up: bool) -> None:
        """Bring a link up or down. A bond's standby link carries no traffic even when it is up."""
        far = self._ends[near.far_device, near.far_port]
        for end in (near, far):
            key = (end.device, end.port)
            if key in self._cables:
                self._up[key] = up
                up = up and key not in self._standing_by
        near.up = far.up = up

    def carry(self, bond: str, ports: Iterable[str]) -> None:
        """Fail over a bond, so that only the member links on the given ports are active."""
        carrying = set(ports)
        for a, b in self._cables.items():
            if a[0] == bond:
                (self._standing_by.discard if a[1] in carrying else self._standing_by.add)(a)
                self._ends[a].up = self._ends[b].up = self._up[a] and a[1] in carrying
