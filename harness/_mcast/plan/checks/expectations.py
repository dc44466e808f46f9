"""Resolve the streams, hosts, ports and time windows of expectations.

:meth:`Expectations.horizon_s` is called first, because a scenario without an explicit duration runs until
every expectation can be evaluated. An expectation that cannot be evaluated, such as one whose window is empty
or contains no datagram, is a validation error. This prevents expectations from passing vacuously.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import assert_never

from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.sections.connections import Connects
from _mcast.scenario.sections.expectations import (
    ClusterState,
    DelayLimits,
    Deliver,
    Found,
    Heals,
    Load,
    LossResult,
    Matrix,
    Outcome,
    Queries,
    Reports,
    RouterState,
    Silence,
    Stops,
    SwitchState,
)
from _mcast.scenario.sections.expectations import Expectation as Written
from _mcast.scenario.sections.program_expectations import Exits, NeverPrints, Prints
from _mcast.scenario.sections.window import Window
from _mcast.scenario.source.duration import text as seconds
from ..resolve.names import ErrorCollector, Loc, Names
from ..resolve.times import TimeResolver
from ..topology.network import PlannedNetwork
from ..types.connections import PlanConnections
from ..types.model import (
    ROUNDING,
    UNBOUNDED,
    Audience,
    Cast,
    DelayBounds,
    Expectation,
    ExpectDelivery,
    ExpectHeal,
    ExpectLoad,
    ExpectMatrix,
    ExpectSilence,
    ExpectStop,
    Origin,
    PlanStream,
    Subject,
)
from ..types.outages import Outages
from ..types.programs import PlanProgram
from ..workloads.traffic import Streams
from .connections import ConnectionReader
from .programs import ProgramReader, implicit_expectations, program_window
from .queriers import QuerierReader
from .reader import Reader
from .reports import ReportReader, bounds, share_bounds
from .tables import TableReader
lazy from .cluster_states import ClusterReader
lazy from .discovered_nodes import DiscoveryReader

_CLUSTER_PERIOD_S = 60.0
"""The length of a cluster's period if the scenario has neither ``until`` nor ``duration``."""
DEFAULT_WINDOW_DATAGRAMS = 10
"""The number of datagrams per sender that are evaluated if an expectation has no end time."""

_AUDIENCES = {audience.value: audience for audience in Audience if audience is not Audience.NAMED}
_StreamWindow = Deliver | Stops | Heals | Silence
_AboutDevices = (
    SwitchState
    | RouterState
    | Queries
    | Reports
    | ClusterState
    | Connects
    | Found
    | Prints
    | NeverPrints
    | Exits
)


class Expectations:
    """Resolves the expectations of one variant and collects validation errors."""

    def __init__(
        self,
        variant: LoadedVariant,
        names: Names,
        network: PlannedNetwork,
        times: TimeResolver,
        errors: ErrorCollector,
        programs: tuple[PlanProgram, ...] = (),
    ) -> None:
        self._programs = programs
        self._variant = variant
        self._names = names
        self._network = network
        self._times = times
        self._errors = errors
        self.connections: tuple[PlanConnections, ...] = ()
        self.outages: Outages = {}
        """The periods in which hosts are off, or have stopped their cluster software."""

    # --- duration -------------------------------------------------------------------------------------------

    def horizon_s(self, streams: Streams) -> tuple[float, float]:
        """Return the latest time that any expectation refers to, and the longest send interval.

        Only the send intervals of the streams that the expectations cover are considered.
        """
        latest_s = max((at_s for entry in self.connections for at_s in entry.times_s), default=0.0)
        period_s = 0.0
        for index, written in enumerate(self._variant.scenario.expect):
            loc: Loc = ("expect", index)
            if isinstance(written, SwitchState | RouterState | ClusterState | Connects):
                if written.at is not None:
                    latest_s = max(latest_s, self._times.at_s(written.at, (*loc, "at")) or 0.0)
                elif isinstance(written, ClusterState):
                    latest_s = max(latest_s, self._end_s(written, loc, 0.0, _CLUSTER_PERIOD_S))
                continue
            if isinstance(written, Prints | NeverPrints | Exits):
                latest_s = max(latest_s, program_window(written, loc, self._times)[1] or 0.0)
                continue
            if isinstance(written, Queries):
                latest_s = max(latest_s, self._end_s(written, loc, 0.0, 0.0))
                continue
            if isinstance(written, Reports):
                reporting = (tool for tool in streams.tools if tool.name == written.reports)
                latest_s = max(
                    [
                        latest_s,
                        *(tool.start_s + DEFAULT_WINDOW_DATAGRAMS * tool.period_s for tool in reporting),
                    ]
                )
                continue
            if isinstance(written, Found):
                looking = (tool for tool in streams.tools if tool.name == written.found)
                starts_s = (tool.start_of(host) for tool in looking for host in tool.hosts)
                latest_s = max([latest_s, *(start_s + written.within for start_s in starts_s)])
                continue
            judged = self._evaluated_streams(written, streams, loc)
            slowest_s = max((stream.period_s for stream in judged), default=0.0)
            start_s = max((stream.start_s for stream in judged), default=0.0)
            latest_s = max(latest_s, self._end_s(written, loc, start_s, DEFAULT_WINDOW_DATAGRAMS * slowest_s))
            period_s = max(period_s, slowest_s)
        return latest_s, period_s

    def _end_s(self, written: Window, loc: Loc, start_s: float, evidence_s: float) -> float:
        """Return the end time of an expectation's time window.

        A window without an explicit end lasts ``evidence_s`` seconds.
        """
        if written.until is not None:
            return self._times.at_s(written.until, (*loc, "until")) or 0.0
        begins_s = start_s
        if written.opens is not None:
            key, moment = written.opens
            begins_s = max(start_s, self._times.at_s(moment, (*loc, key)) or 0.0)
        if isinstance(written, Heals):
            begins_s += written.within
        if isinstance(written, Stops):
            begins_s = max(begins_s, self._times.at_s(written.between[1], (*loc, "between", 1)) or 0.0)
        return begins_s + evidence_s

    def _evaluated_streams(
        self, written: _StreamWindow | Load, streams: Streams, loc: Loc
    ) -> tuple[PlanStream, ...]:
        if isinstance(written, Load):
            if written.stream is None:
                return streams.multicast
            return streams.named(written.stream, Cast.MULTICAST, (*loc, "stream"), self._errors)
        key, name = _stream_of(written)
        found = streams.named(name, Cast(written.by), (*loc, key), self._errors)
        if written.groups is None or not found:
            return found
        for group in written.groups:
            if not any(stream.group == group for stream in found):
                self._errors.add((*loc, "groups"), f"{name} is not sent to {group}")
        return tuple(stream for stream in found if stream.group in written.groups)

    # --- expectation types ----------------------------------------------------------------------------------

    def read(
        self, streams: Streams, joiners: frozenset[tuple[str, int]], duration_s: float
    ) -> tuple[Expectation, ...]:
        """Resolve all expectations, in the order in which they appear in the scenario file.

        ``joiners`` holds a (node, stream number) pair for every join on the timeline.
        """
        found: list[Expectation] = []
        for index, written in enumerate(self._variant.scenario.expect):
            expectation = self._read(written, ("expect", index), streams, joiners, duration_s)
            if expectation is not None:
                found.append(expectation)
        return (*found, *implicit_expectations(self._variant, self._programs, duration_s))

    def _read(
        self,
        written: Written,
        loc: Loc,
        streams: Streams,
        joiners: frozenset[tuple[str, int]],
        duration_s: float,
    ) -> Expectation | None:
        where = self._where(loc, written.why)
        if isinstance(written, _AboutDevices):
            return self._about_devices(written, loc, where, streams, duration_s)
        before = len(self._errors)
        judged = self._evaluated_streams(written, streams, loc)
        subject = self._subject(written, loc, judged, joiners, duration_s)
        if subject is None or len(self._errors) > before:
            return None
        self._check_evidence(judged, subject.from_s, subject.until_s, loc)
        return self._about_streams(written, loc, where, subject, judged, joiners)

    def _about_devices(  # noqa: PLR0911  one return per kind of expectation
        self,
        written: _AboutDevices,
        loc: Loc,
        where: Origin,
        streams: Streams,
        duration_s: float,
    ) -> Expectation | None:
        def reader[ReaderT: Reader](kind: type[ReaderT]) -> ReaderT:
            return kind(
                names=self._names,
                network=self._network,
                times=self._times,
                errors=self._errors,
                streams=streams,
                outages=self.outages,
                speed=self._variant.scenario.speed,
                duration_s=duration_s,
            )

        match written:
            case SwitchState():
                return reader(TableReader).read(written, loc, where)
            case RouterState() | Queries():
                return reader(QuerierReader).read(written, loc, where)
            case Reports():
                return reader(ReportReader).read(written, loc, where)
            case ClusterState():
                return reader(ClusterReader).read(written, loc, where)
            case Prints() | NeverPrints() | Exits():
                has_duration = self._variant.scenario.duration is not None
                return reader(ProgramReader).read(
                    written, loc, where, self._programs, has_duration=has_duration
                )
            case Connects():
                return reader(ConnectionReader).read(written, loc, where, self.connections)
            case Found():
                return reader(DiscoveryReader).read(written, loc, where)
            case _:
                assert_never(written)

    def _about_streams(
        self,
        written: _StreamWindow | Load,
        loc: Loc,
        where: Origin,
        subject: Subject,
        judged: tuple[PlanStream, ...],
        joiners: frozenset[tuple[str, int]],
    ) -> Expectation | None:
        match written:
            case Deliver():
                delivery = self._deliver(written, loc, where, subject, judged[0], joiners)
                return replace(
                    delivery,
                    duplicates=bounds(written.duplicates),
                    latency=_delay_bounds(written.latency),
                    jitter=_delay_bounds(written.jitter),
                    reordered=bounds(written.reordered),
                )
            case Stops():
                return self._stops(written, loc, where, subject)
            case Heals():
                return self._heals(written, loc, where, subject, judged)
            case Silence():
                return self._silence(written, loc, where, subject, judged[0].period_s)
            case Load():
                at_least, at_most = share_bounds(written.at_least, written.at_most)
                return ExpectLoad(
                    where=where, subject=subject, share_at_least=at_least, share_at_most=at_most
                )
            case _:
                assert_never(written)

    def _where(self, loc: Loc, why: str | None) -> Origin:
        place = self._variant.where(loc)
        text = self._variant.text(loc, leave_out=frozenset({"why"}))
        return Origin(file=place.file, line=place.line, text=text, why=why or "")

    def _deliver(
        self,
        written: Deliver,
        loc: Loc,
        where: Origin,
        subject: Subject,
        stream: PlanStream,
        joiners: frozenset[tuple[str, int]],
    ) -> ExpectDelivery | ExpectMatrix:
        match written.result:
            case Outcome.ALL:
                return ExpectDelivery(where=where, subject=subject, loss_at_least=0.0, loss_at_most=0.0)
            case Outcome.NONE:
                return ExpectDelivery(where=where, subject=subject, loss_at_least=1.0, loss_at_most=1.0)
            case LossResult(loss=loss):
                at_least, at_most = share_bounds(loss.at_least, loss.at_most)
                return ExpectDelivery(
                    where=where, subject=subject, loss_at_least=at_least, loss_at_most=at_most
                )
            case Matrix(matrix=matrix):
                return self._matrix(matrix, (*loc, "result", "matrix"), where, subject, stream, joiners)
            case _:
                assert_never(written.result)

    def _matrix(
        self,
        matrix: dict[str, tuple[str, ...]],
        loc: Loc,
        where: Origin,
        subject: Subject,
        stream: PlanStream,
        joiners: frozenset[tuple[str, int]],
    ) -> ExpectMatrix:
        """Resolve an expected reception matrix, which lists the receivers of each sender.

        The receiver name "all" stands for all intended receivers of the stream except the sender.
        """
        everyone = self._audience_names(subject, stream, joiners)
        rows: dict[str, tuple[str, ...]] = {}
        for sender, receivers in matrix.items():
            row_loc = (*loc, sender)
            names = self._names.expanded(sender, subject.senders)
            if not names:
                self._errors.add(row_loc, f"{sender} does not send {stream.name}", key=True)
            outside = "the receivers of this expectation do not include"
            hears = self._names.who(receivers, row_loc, self._errors, everyone=everyone, if_outside=outside)
            for name in names:
                rows[name] = tuple(other for other in hears if other != name)
        judged = replace(subject, senders=tuple(rows))
        return ExpectMatrix(where=where, subject=judged, hears=tuple(rows.items()))

    def _audience_names(
        self, subject: Subject, stream: PlanStream, joiners: frozenset[tuple[str, int]]
    ) -> tuple[str, ...]:
        members = {*stream.receivers, *(name for name, number in joiners if number == stream.number)}
        match subject.audience:
            case Audience.MEMBERS:
                return tuple(name for name in self._names.hosts if name in members)
            case Audience.NON_MEMBERS:
                return self._names.nodes
            case Audience.ROUTER_PORTS:
                return self._names.routers
            case Audience.NAMED:
                return subject.names
            case _:
                assert_never(subject.audience)

    def _heals(
        self, written: Heals, loc: Loc, where: Origin, subject: Subject, judged: tuple[PlanStream, ...]
    ) -> ExpectHeal:
        by_s = subject.from_s + written.within
        if by_s >= subject.until_s:
            self._errors.add(
                (*loc, "within"),
                f"the recovery deadline ({seconds(by_s)}) must be before the end of the time window "
                f"({seconds(subject.until_s)})",
            )
        else:
            self._check_evidence(judged, by_s, subject.until_s, loc)
        return ExpectHeal(where=where, subject=subject, since_s=subject.from_s, by_s=by_s)

    def _silence(
        self, written: Silence, loc: Loc, where: Origin, subject: Subject, period_s: float
    ) -> ExpectSilence:
        at_most_s = UNBOUNDED if written.at_most is None else written.at_most
        if at_most_s < period_s * (1 - ROUNDING):
            message = (
                f"at_most cannot be met: {written.silence} is sent every {seconds(period_s)}, so there is "
                "always a gap of that length"
            )
            self._errors.add((*loc, "at_most"), message)
        return ExpectSilence(
            where=where, subject=subject, at_least_s=written.at_least or 0.0, at_most_s=at_most_s
        )

    def _stops(self, written: Stops, loc: Loc, where: Origin, subject: Subject) -> ExpectStop | None:
        place = (*loc, "between")
        if (between_s := self._times.range_s(written.between, place)) is None:
            return None
        earliest_s, latest_s = between_s
        if earliest_s < subject.from_s or latest_s >= subject.until_s:
            window = f"{seconds(subject.from_s)} to {seconds(subject.until_s)}"
            self._errors.add(
                place,
                f'"between" must lie within the time window ({window}) and end before it, so that the stop '
                "can be observed",
            )
        return ExpectStop(where=where, subject=subject, earliest_s=earliest_s, latest_s=latest_s)

    # --- hosts and time windows -----------------------------------------------------------------------------

    def _subject(
        self,
        written: _StreamWindow | Load,
        loc: Loc,
        judged: tuple[PlanStream, ...],
        joiners: frozenset[tuple[str, int]],
        duration_s: float,
    ) -> Subject | None:
        if not judged:
            if isinstance(written, Load) and written.stream is None:
                self._errors.add(loc, "the scenario has no multicast traffic for this expectation to check")
            return None
        key = "load" if isinstance(written, Load) else "to"
        audience, names = self._audience(
            written.load if isinstance(written, Load) else written.to, (*loc, key)
        )
        if audience is Audience.MEMBERS and not self._has_members(judged, joiners):
            hint = '; a host with a program is a receiver only if you list it under "receivers"'
            message = f"no host ever joins {judged[0].name}{hint if self._programs else ''}"
            self._errors.add((*loc, key), message)
        window = self._times.window_s(written, loc, min(stream.start_s for stream in judged), duration_s)
        if window is None:
            return None
        return Subject(
            streams=tuple(stream.number for stream in judged),
            senders=self._senders(written, loc, judged),
            audience=audience,
            names=names,
            from_s=window[0],
            until_s=window[1],
        )

    def _has_members(self, judged: tuple[PlanStream, ...], joiners: frozenset[tuple[str, int]]) -> bool:
        numbers = {stream.number for stream in judged}
        return any(stream.receivers for stream in judged) or any(number in numbers for _, number in joiners)

    def _audience(self, written: tuple[str, ...], loc: Loc) -> tuple[Audience, tuple[str, ...]]:
        if len(written) == 1 and written[0] in _AUDIENCES:
            audience = _AUDIENCES[written[0]]
            if audience is Audience.ROUTER_PORTS and not self._names.routers:
                self._errors.add(loc, '"router-ports" selects no hosts because the network has no routers')
            return audience, ()
        empty = "no hosts are selected; use members, non-members, router-ports or host names"
        names = self._names.who(written, loc, self._errors, everyone=self._names.nodes, if_empty=empty)
        return Audience.NAMED, names

    def _senders(
        self, written: _StreamWindow | Load, loc: Loc, judged: tuple[PlanStream, ...]
    ) -> tuple[str, ...]:
        everyone = tuple(dict.fromkeys(sender for stream in judged for sender in stream.senders))
        if isinstance(written, Load):
            return everyone
        name = judged[0].name
        return self._names.who(
            written.senders,
            (*loc, "senders"),
            self._errors,
            everyone=everyone,
            if_outside=f"{name} is not sent by",
            if_empty=f"no senders are selected; {name} is sent by {', '.join(everyone)}" if everyone else "",
        )

    def _check_evidence(self, judged: Iterable[PlanStream], from_s: float, until_s: float, loc: Loc) -> None:
        """Check that each stream sends at least one datagram in the expectation's time window.

        Without a datagram to evaluate, the expectation could never fail.
        """
        due: dict[str, bool] = {}
        for stream in judged:
            sends = stream.sequence_at(until_s) > stream.sequence_at(from_s)
            due[stream.name] = due.get(stream.name, False) or sends
        for name in (name for name, sends in due.items() if not sends):
            window = f"from {seconds(from_s)} to {seconds(until_s)}"
            self._errors.add(loc, f"there is nothing to check, because {name} sends no datagrams {window}")


def _stream_of(written: _StreamWindow) -> tuple[str, str]:
    """Return the scenario key that names an expectation's stream, such as "deliver", and the stream name."""
    match written:
        case Deliver():
            return "deliver", written.deliver
        case Stops():
            return "stops", written.stops
        case Heals():
            return "heals", written.heals
        case Silence():
            return "silence", written.silence
        case _:
            assert_never(written)


def _delay_bounds(written: DelayLimits | None) -> DelayBounds | None:
    if written is None:
        return None
    return DelayBounds(
        at_least_s=written.at_least or 0.0,
        at_most_s=written.at_most or UNBOUNDED,
        percentile=written.percentile,
    )
