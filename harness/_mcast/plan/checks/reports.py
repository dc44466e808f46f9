"""Resolve expectations on the statistics that a probe tool reports.

Each expectation specifies the reporting hosts, their peers and the bounds on the statistics.
"""

import math

from _mcast.scenario.sections.expectations import Bounds, Reports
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
        hosts = self._select(written.to, tool.hosts, (*loc, "to"), f"{tool.name} does not run on")
        peers = self._peers(tool, written, hosts, loc)
        last_s = None if written.last is None else self.times.range_s(written.last, (*loc, "last"))
        if len(self.errors) > before:
            return None
        return ExpectReport(
            where=where,
            tool=tool.number,
            cast=written.by,
            hosts=hosts,
            peers=peers,
            ended_by_s=min(self.duration_s, ended_by_s(tool, self.speed)),
            loss=None if written.loss is None else share_bounds(written.loss.at_least, written.loss.at_most),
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
        peers = self._select(written.senders, known_peers, place, f"{tool.name} does not send requests to")
        if len(hosts) == 1 and peers == hosts:
            self.errors.add(place, "a node does not report on itself; specify a different sender")
        return peers

    def _select(
        self, written: tuple[str, ...], known: tuple[str, ...], loc: Loc, outside: str
    ) -> tuple[str, ...]:
        empty = f"no nodes are selected; available: {', '.join(known)}" if known else ""
        return self.names.who(written, loc, self.errors, everyone=known, if_outside=outside, if_empty=empty)


def share_bounds(at_least: float | None, at_most: float | None) -> tuple[float, float]:
    """Return the lower and upper bound of a share, which default to 0 and 1."""
    return at_least or 0.0, 1.0 if at_most is None else at_most


def bounds(written: Bounds | None) -> tuple[int, int] | None:
    """Return the lower and upper bound of a count, or None if no bounds are given."""
    if written is None:
        return None
    return written.at_least or 0, UNBOUNDED if written.at_most is None else written.at_most
