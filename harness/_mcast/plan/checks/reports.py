"""Resolve expectations on the statistics that a probe tool reports.

Each expectation specifies the reporting hosts, their peers and the bounds on the statistics.
"""

import math

from _mcast.scenario.sections.expectations import Bounds, Loss, Reports
from _mcast.scenario.source.duration import text as seconds
from ..resolve.names import Loc
from ..types.model import UNBOUNDED, ExpectReport, Origin
from ..types.tools import PlanTool
from ..workloads.tool_runs import ended_by_s
from .reader import Reader

_NEED_REQUESTS = ("loss", "duplicates", "first")
"""The statistics that are available only from probe tools that send requests."""


class ReportReader(Reader):
    """Resolves expectations about the statistics that probe tools report, and collects validation errors."""

    def read(self, written: Reports, loc: Loc, where: Origin) -> ExpectReport | None:
        """Resolve an expectation on a probe tool's report. Return None if the expectation is invalid."""
        before = len(self.errors)
        tool = self.streams.tool(written.reports, (*loc, "reports"), self.errors)
        if tool is None:
            return None
        self._check_cast(tool, written, loc)
        self._check_time(tool, loc)
        hosts = self._hosts(tool, written, loc)
        peers = self._peers(tool, written, hosts, loc)
        last_s = self._last(written, loc)
        if len(self.errors) > before:
            return None
        return ExpectReport(
            where=where,
            tool=tool.number,
            cast=written.by,
            hosts=hosts,
            peers=peers,
            ended_by_s=min(self.duration_s, ended_by_s(tool, self.speed)),
            loss=_shares(written.loss),
            duplicates=bounds(written.duplicates),
            first=bounds(written.first),
            last_s=last_s,
            distance=bounds(written.distance),
            size=bounds(written.size),
            status=written.exit,
        )

    def _check_cast(self, tool: PlanTool, written: Reports, loc: Loc) -> None:
        for key in () if tool.asks else _NEED_REQUESTS:
            if getattr(written, key) is not None:
                message = f'{tool.program} does not send requests, so it cannot report "{key}"'
                self.errors.add((*loc, key), message)
        casts = [cast.value for cast in tool.casts]
        if written.by not in casts:
            message = f'{tool.name} receives no {written.by} replies; set "by" to {" or ".join(casts)}'
            self.errors.add((*loc, "by"), message)

    def _check_time(self, tool: PlanTool, loc: Loc) -> None:
        """Record an error if the probe tool is stopped before it has sent all of its requests.

        The tool's report would then not describe the test that the scenario specifies.
        """
        if tool.stop_s < tool.asks_until_s < math.inf:
            until, end = seconds(tool.asks_until_s), seconds(tool.stop_s)
            self.errors.add(
                (*loc, "reports"),
                f"{tool.name} is stopped at {end}, but needs until {until} to send all of its requests",
            )

    def _hosts(self, tool: PlanTool, written: Reports, loc: Loc) -> tuple[str, ...]:
        place = (*loc, "to")
        hosts = self.names.who(written.to, place, self.errors, everyone=tool.hosts)
        self._check_selection(hosts, tool.hosts, place, f"{tool.name} does not run on")
        return hosts

    def _peers(self, tool: PlanTool, written: Reports, hosts: tuple[str, ...], loc: Loc) -> tuple[str, ...]:
        """Return the peers whose statistics a ``reports`` expectation checks.

        For a probe tool that sends no requests, the default is an empty tuple, which means any sender.
        """
        place = (*loc, "senders")
        if not tool.asks:
            if written.senders == ("all",):
                return ()
            return self.names.who(written.senders, place, self.errors, everyone=self.names.nodes)
        known_peers = tuple(dict.fromkeys(peer for host in tool.hosts for peer in tool.peers_of(host)))
        peers = self.names.who(written.senders, place, self.errors, everyone=known_peers)
        self._check_selection(peers, known_peers, place, f"{tool.name} does not send requests to")
        if len(hosts) == 1 and peers == hosts:
            self.errors.add(place, "a node does not report on itself; specify a different sender")
        return peers

    def _check_selection(
        self, named: tuple[str, ...], known: tuple[str, ...], place: Loc, prefix: str
    ) -> None:
        outsiders = [name for name in named if name not in known]
        if outsiders:
            self.errors.add(place, f"{prefix} {', '.join(outsiders)}")
        elif not named and known:
            self.errors.add(place, f"no nodes are selected; available: {', '.join(known)}")

    def _last(self, written: Reports, loc: Loc) -> tuple[float, float] | None:
        if written.last is None:
            return None
        place = (*loc, "last")
        begin_s, end_s = (
            self.times.at_s(moment, (*place, index)) for index, moment in enumerate(written.last)
        )
        if begin_s is None or end_s is None:
            return None
        if end_s <= begin_s:
            self.errors.add(
                place, f"the end of the range ({seconds(end_s)}) must be after its start ({seconds(begin_s)})"
            )
        return begin_s, end_s


def _shares(written: Loss | None) -> tuple[float, float] | None:
    if written is None:
        return None
    return (
        0.0 if written.at_least is None else written.at_least,
        1.0 if written.at_most is None else written.at_most,
    )


def bounds(written: Bounds | None) -> tuple[int, int] | None:
    """Return the lower and upper bound of a count, or None if no bounds are given."""
    if written is None:
        return None
    return written.at_least or 0, UNBOUNDED if written.at_most is None else written.at_most
