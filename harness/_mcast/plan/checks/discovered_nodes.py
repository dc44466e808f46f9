"""Discovery expectations: which nodes find each other, and how quickly."""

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
        hosts = self._nodes(tool, written.by, (*loc, "by"))
        others = self._nodes(tool, written.others, (*loc, "others"))
        if not hosts and len(self.errors) == before:
            self.errors.add(
                (*loc, "by"), '"by" selects no nodes; specify at least one node that performs the discovery'
            )
        by_s = discovery_deadline_s(tool, hosts, written.within)
        self.times.check_within_duration(by_s, (*loc, "within"), self.duration_s)
        if len(self.errors) > before:
            return None
        return ExpectFound(
            where=where, tool=tool.number, hosts=hosts, others=others, within_s=written.within, by_s=by_s
        )

    def _nodes(self, tool: PlanDiscovery, written: tuple[str, ...], loc: Loc) -> tuple[str, ...]:
        found = self.names.who(written, loc, self.errors, everyone=tool.hosts)
        if outsiders := [name for name in found if name not in tool.hosts]:
            self.errors.add(loc, f"the discovery {tool.name} does not include {', '.join(outsiders)}")
        return found
