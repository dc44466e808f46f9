"""Discovery expectations: which nodes find each other, and how quickly."""

from functools import partial

from _mcast.scenario.sections.expectations import Found
from ..resolve.names import Loc
from ..types.model import ExpectFound, Origin
from ..workloads.discovery import PlanDiscovery
from .reader import Reader


def discovery_deadline_s(tool: PlanDiscovery, hosts: tuple[str, ...], within_s: float) -> float:
    """Return the time at which peer discovery is due to have completed on all of ``hosts``."""
    pairs = ((host, peer) for host in hosts for peer in tool.peers_of(host))
    starts_s = [max(tool.start_of(host), tool.start_of(peer)) for host, peer in pairs]
    return max(starts_s, default=tool.start_s) + within_s


class DiscoveryReader(Reader):
    """Resolves discovery expectations and collects validation errors."""

    def read(self, written: Found, loc: Loc, where: Origin) -> ExpectFound | None:
        """Resolve a peer discovery expectation. Return None if the expectation is invalid."""
        before = len(self.errors)
        tool = self.streams.tool(written.found, (*loc, "found"), self.errors)
        if tool is None:
            return None
        if not isinstance(tool, PlanDiscovery):
            message = f"{tool.name} runs {tool.program}, which does not perform peer discovery"
            self.errors.add((*loc, "found"), message)
            return None
        outside = f"the discovery {tool.name} does not include"
        select = partial(self.names.who, errors=self.errors, everyone=tool.hosts, if_outside=outside)
        empty = '"by" selects no nodes; specify at least one node that performs the discovery'
        hosts = select(written.by, (*loc, "by"), if_empty=empty)
        others = select(written.others, (*loc, "others"))
        by_s = discovery_deadline_s(tool, hosts, written.within)
        self.times.check_within_duration(by_s, (*loc, "within"), self.duration_s)
        if len(self.errors) > before:
            return None
        return ExpectFound(
            where=where, tool=tool.number, hosts=hosts, others=others, within_s=written.within, by_s=by_s
        )
