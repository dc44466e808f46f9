"""The short experiments of a calibration, which need a querier and use separate groups.

A message that has no effect may have been rejected, but also dropped by a rate limit, delayed, or ignored for
lack of table space. A negative result therefore needs a control: a valid report for a new group, sent right
after the message on the same port. Each of the other causes would affect that report too.

The trials have these limits:

- Storm control of about 50 frames per second can make the timed experiments fail.
- A switch that needs about 2 s or more to act on a message hides its fast leave.
- ``last_member_count`` is not determined on a switch that ignores leaves and group-specific queries, such as
  Open vSwitch with ``mcast-snooping-flood-reports``.
- A Linux bridge that has its querier enabled but no IPv6 address ignores MLD queries, so ``mld_snooping`` is
  not determined.
"""

from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from functools import partial
from ipaddress import IPv4Address

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.snooping_config import HeaderCheck
from _mcast.net.wire import ethernet, ipv4, ipv6
from _mcast.net.wire.membership import (
    Address,
    GroupRecord,
    Leave,
    Message,
    Query,
    RecordReport,
    RecordType,
    Report,
    addresses,
)
from .bench import LEARNING_S, Bench, Change, Experiment, InconclusiveError, Received
from .observations import Role, Round, Trial

FAST_QUERY_INTERVAL_S = 2.0

_MAX_LAST_MEMBER_COUNT = 10
_MAX_LATENCY_S = 10.0
_AGEING_WAIT_S = 10.0
_SUPPRESSION_RESPONSE_S = 5.0
_START_GAP_S = 0.15
_PAUSES_S = (1.0, 2.0, 4.0)
"""The idle time before each attempt of a trial that runs alone, in which a rate limit recovers."""
_MAX_ABANDONED = 3
"""The number of trials that may fail in all attempts before the remaining trials get only one attempt."""
_PRUNED = (Role.REGISTERED, Role.MEMBER)
_PREFIXES = {Dialect.IGMP: "239.77.0.0", Dialect.MLD: "ff15::77:0"}
_LEAVE_WAIT_S = 1.5
_LINK_LOCAL_GROUP = IPv4Address("224.0.0.254")  # reserved for experiments (RFC 4727)
_SSM_PREFIX = "232.77.0.0"
_ALIAS_BIT = 1 << 23
"""The lowest bit of an IPv4 group that is not part of its MAC address."""
_REDUNDANT_REPORTS = 4
_CONTROL_FAILED = "a valid report had no effect; the switch may limit the IGMP rate or the number of groups"

_Name = Trial | HeaderCheck
_Start = Callable[[], Experiment[Role | None]]
"""Starts an attempt of a trial, which either returns its receivers or stores another result in the round."""
_Query = Callable[[Address | None, float], None]


def _record(group: Address, *sources: Address) -> RecordReport:
    kind = RecordType.ALLOW if sources else RecordType.TO_EX
    return RecordReport(records=(GroupRecord(type=kind, group=group, sources=sources),))


class Trials:
    """Experiments on three ports. ``version`` is the newest IGMP version that the switch has accepted."""

    def __init__(self, bench: Bench, *, member: str, bystander: str, router: str, version: int = 2) -> None:
        self._bench = bench
        self.member, self.bystander, self.router = member, bystander, router
        self._roles = {member: Role.MEMBER, bystander: Role.BYSTANDER, router: Role.ROUTER}
        self._version = version
        self._prunes = True

    def run(self, results: Round, query: _Query, keep_querier: Callable[[], None]) -> Experiment[None]:
        """Run the trials concurrently, and then run the timed and the inconclusive trials one at a time.

        ``query`` sends a query with a given group and max response time, and ``keep_querier`` sends the
        periodic queries.
        """
        bench, self._prunes = self._bench, results.state.prunes
        trials: dict[_Name, _Start] = {}

        def attempt(name: _Name, delay_s: float) -> Experiment[None]:
            yield from bench.sleep(delay_s)
            try:
                if (receivers := (yield from trials[name]())) is not None:
                    results.receivers[name] = receivers
                results.failures.pop(name, None)
            except InconclusiveError as error:
                results.failures[name] = str(error)

        for batch in self._batches(results):
            trials |= batch
            attempts = [attempt(name, number * _START_GAP_S) for number, name in enumerate(batch, 1)]
            yield from bench.repeating(keep_querier, FAST_QUERY_INTERVAL_S, bench.together(*attempts))
        timed: dict[_Name, _Start] = {
            Trial.SUPPRESSION: partial(self._suppression, results, query),
            Trial.LEAVE: partial(self._leave, results),
            Trial.GROUP_QUERY: partial(self._group_query, results, query),
        }
        if bench.latency_s:  # a slow switch may have taken all reports for answers to the frequent queries
            timed |= {name: trials[name] for name in (Trial.REPORTS, Trial.RECORDS)}
        trials |= timed
        abandoned = 0
        for name in [*results.failures, *(timed if self._prunes else ())]:
            for pause_s in _PAUSES_S if abandoned < _MAX_ABANDONED else _PAUSES_S[:1]:
                keep_querier()
                yield from attempt(name, pause_s)
                if name not in results.failures:
                    break
            abandoned += name in results.failures

    def measure_latency(self) -> Experiment[None]:
        """Raise the bench's latency to the time that a report needs to change the forwarding, if it does."""
        bench, ports = self._bench, (self.member, self.bystander)
        flooded = yield from bench.reach(bench.new_group(), self._roles)
        before = {port: port in flooded for port in ports}
        # The second sample starts just after an update, which is the worst case if updates are periodic.
        for port in ports:
            group, since_s = bench.new_group(), bench.now
            bench.join(port, group)
            yield from bench.sleep(_START_GAP_S)
            change = yield from bench.watch(
                group, self.router, before, limit_s=_MAX_LATENCY_S, resolution=0, since_s=since_s
            )
            if change.happened and change.earliest_s:
                # A long gap between the two polls is a delay of this host, not of the switch.
                bench.latency_s = max(bench.latency_s, min(change.latest_s, change.earliest_s + LEARNING_S))

    def joined(
        self, version: int, prefix: str = _PREFIXES[Dialect.IGMP], control: Dialect = Dialect.IGMP
    ) -> Experiment[Role]:
        """Join a new group with a report of the given version, and return the receivers of the group."""
        group = self._bench.new_group(prefix)
        dialect = Dialect.of(group)
        has_records = version == dialect.records_version
        message = _record(group) if has_records else Report(version=version, group=group)
        return self._after(self._bench.frame(self.member, message, dialect), group, control)

    def _send_with_control(self, frame: bytes, dialect: Dialect = Dialect.IGMP) -> Address:
        """Send copies of a frame from the member, each followed by a control. Return the control's group."""
        port, control = self.member, self._bench.new_group(_PREFIXES[dialect])
        for item in (frame, self._bench.frame(port, self._report(control), dialect)) * 3:
            self._bench.send(port, item, copies=1)
        return control

    def _require_member(self, group: Address, source: Address | None = None) -> Experiment[None]:
        """Raise InconclusiveError unless the switch delivers a group to the member, and does not flood it."""
        if (yield from self._receivers(group, source)) not in _PRUNED:
            raise InconclusiveError(_CONTROL_FAILED)

    def queries_after_leaves(self) -> Experiment[list[Received]]:
        """Leave a group that has another member several times, and return the queries for the group."""
        bench, group = self._bench, self._bench.new_group()
        for _ in range(3):
            for port in (self.member, self.bystander):
                bench.send(port, bench.frame(port, Report(version=2, group=group)))
            yield from bench.wait_for_switch()
            bench.send(self.member, bench.frame(self.member, Leave(group=group)))
            yield from bench.sleep(_LEAVE_WAIT_S + bench.latency_s)
        return self._received(Query, group)

    def _batches(self, results: Round) -> Iterator[dict[_Name, _Start]]:
        """Yield the sets of concurrent trials. The results of the first set determine the second set."""
        bench, mld = self._bench, _PREFIXES[Dialect.MLD]
        group = bench.new_group()
        records = (_record(group),) if self._version == 3 else (self._report(group), Leave(group=group))
        yield {
            Trial.UNREGISTERED: partial(self._receivers, bench.new_group()),
            Trial.LINK_LOCAL: partial(self._receivers, _LINK_LOCAL_GROUP),
            Trial.AGEING: partial(self._ageing, results),
            Trial.JOINED_MLD_V1: partial(self.joined, 1, mld),
            Trial.REPORTS: partial(self._relayed, self._report(bench.new_group())),
            Trial.RECORDS: partial(self._relayed, *records),
        }
        batch: dict[_Name, _Start] = {Trial.BAD_CHECKSUM: partial(self._bad_checksum, bench.new_group())}
        if self._prunes:
            batch = {
                Trial.JOINED_V1: partial(self.joined, 1),
                Trial.JOINED_V2: partial(self.joined, 2),
                Trial.JOINED_V3: partial(self.joined, 3),
                Trial.ANY_SOURCE_IN_SSM: partial(self.joined, self._version, _SSM_PREFIX),
                Trial.ALIAS: self._alias,
                Trial.OTHER_SOURCE: self._other_source,
            }
            for check in HeaderCheck:
                group = bench.new_group()
                batch[check] = partial(self._after, self._violating(check, group), group)
        mld_receivers = results.receivers.get(Trial.JOINED_MLD_V1)
        if mld_receivers in (*_PRUNED, None):
            batch[Trial.JOINED_MLD_V2] = partial(self.joined, 2, mld, Dialect.MLD)
            batch[Trial.JOINED_IPV6_LINK_LOCAL] = partial(self.joined, 1, "ff12::77:0", Dialect.MLD)
        if mld_receivers not in _PRUNED:
            batch[Trial.BAD_MLD_CHECKSUM] = partial(self._bad_checksum, bench.new_group(mld))
        yield batch

    def _report(self, group: Address) -> Report:
        return Report(version=min(self._version, 2) if group.version == 4 else 1, group=group)

    def _violating(self, check: HeaderCheck, group: Address) -> bytes:
        """Return a report that fails exactly one header check."""
        bench, member, report = self._bench, self.member, self._report(group)
        match check:
            case HeaderCheck.ROUTER_ALERT:
                return bench.frame(member, report, router_alert=False)
            case HeaderCheck.HOPS:
                return bench.frame(member, report, hops=2)
            case HeaderCheck.DESTINATION:
                return bench.frame(member, report, destination=bench.new_group())
            case HeaderCheck.TRAFFIC_CLASS:
                frame = ethernet.decode(bench.frame(member, _record(group) if self._version == 3 else report))
                packet = replace(ipv4.decode(frame.payload), tos=0)
                return ethernet.encode(replace(frame, payload=ipv4.encode(packet)))

    def _roles_of(self, ports: Collection[str]) -> Role:
        roles = Role.NONE
        for port in ports:
            roles |= self._roles.get(port, Role.NONE)
        return roles

    def _receivers(self, group: Address, source: Address | None = None) -> Experiment[Role]:
        return self._roles_of((yield from self._bench.reach(group, self._roles, source)))

    def _after(
        self, report: bytes, group: Address, control: Dialect = Dialect.IGMP, source: Address | None = None
    ) -> Experiment[Role]:
        """Send a report from the member port, and return the receivers of a group.

        Only a report without an effect is repeated with a control, because each control uses a table entry.
        """
        self._bench.send(self.member, report)
        yield from self._bench.wait_for_switch()
        receivers = yield from self._receivers(group, source)
        if receivers in _PRUNED or (control is Dialect.IGMP and not self._prunes):
            return receivers
        control_group = self._send_with_control(report, control)
        yield from self._bench.wait_for_switch()
        return (yield from self._while_member(control_group, self._receivers(group, source)))

    def _while_member(
        self, group: Address, probe: Experiment[Role], source: Address | None = None
    ) -> Experiment[Role]:
        """Run a probe, and require that the member port is registered for a group before and after it."""
        yield from self._require_member(group, source)
        receivers = yield from probe
        yield from self._require_member(group, source)
        return receivers

    def _new_member(self) -> Experiment[Address]:
        """Register the member port for a new group, and return the group."""
        bench, group = self._bench, self._bench.new_group()
        bench.send(self.member, bench.frame(self.member, self._report(group)))
        yield from bench.wait_for_switch()
        yield from self._require_member(group)
        return group

    def _alias(self) -> Experiment[Role]:
        """Return the receivers of a group that shares its MAC address with a joined group."""
        group = yield from self._new_member()
        return (yield from self._while_member(group, self._receivers(group + _ALIAS_BIT)))

    def _other_source(self) -> Experiment[Role | None]:
        """Join one source, and return the receivers of another. Return None if the join is rejected."""
        bench, group = self._bench, self._bench.new_group(_SSM_PREFIX)
        included, other = bench.address(self.router), bench.address(self.member)
        report = bench.frame(self.member, _record(group, included))
        if (yield from self._after(report, group, source=included)) != Role.REGISTERED:
            return None
        return (yield from self._while_member(group, self._receivers(group, other), included))

    def _received(self, kind: type[Message], group: Address) -> list[Received]:
        """Return the messages of one type for a group."""
        return [
            received
            for received in self._bench.messages
            if isinstance(received.frame.message, kind) and group in addresses(received.frame.message)
        ]

    def _relayed(self, *messages: Message) -> Experiment[Role]:
        """Send messages repeatedly, and return the ports that receive the last message at least once.

        The repetitions span several queries, because a switch may relay answers and joins differently.
        """
        bench = self._bench
        for _ in range(9):
            for message in messages:
                bench.send(self.member, bench.frame(self.member, message), copies=1)
            yield from bench.sleep(0.7)
        yield from bench.sleep(bench.latency_s)
        relayed = self._received(type(messages[-1]), next(addresses(messages[-1])))
        return self._roles_of({received.port for received in relayed})

    def _bad_checksum(self, group: Address) -> Experiment[Role]:
        """Return the receivers of a report with a wrong checksum, which a snooping switch discards."""

        def build(port: str, token: bytes) -> bytes:
            # The token invalidates the checksum. It is part of the packet, because bridges may strip padding.
            frame = ethernet.decode(
                self._bench.frame(port, Report(version=1, group=group), Dialect.of(group))
            )
            if group.version == 4:
                packet = ipv4.decode(frame.payload)
                payload = ipv4.encode(replace(packet, payload=packet.payload + token))
            else:
                packet6 = ipv6.decode(frame.payload)
                payload = ipv6.encode(replace(packet6, payload=packet6.payload + token))
            return ethernet.encode(replace(frame, payload=payload))

        return self._roles_of((yield from self._bench.reach_of(build, self._roles, self._bench.latency_s)))

    def _suppression(self, results: Round, query: _Query) -> Experiment[None]:
        """Answer a query several times, and count the answers at the router port."""
        bench, member = self._bench, self.member
        group, control = bench.new_group(), bench.new_group()
        query(None, _SUPPRESSION_RESPONSE_S)
        yield from bench.sleep(_PAUSES_S[0])
        bench.send(member, bench.frame(member, self._report(group)), copies=_REDUNDANT_REPORTS)
        bench.send(member, bench.frame(member, self._report(control)))
        yield from bench.wait_for_switch()
        yield from self._require_member(control)
        relayed = sum(received.port == self.router for received in self._received(Report, group))
        share = relayed / _REDUNDANT_REPORTS
        if not share or 0.3 < share < 0.7:
            raise InconclusiveError(f"the router port received {share:.0%} of the redundant reports")
        results.suppresses_reports = share < 0.5

    def _ageing(self, results: Round) -> Experiment[None]:
        """Find out whether a member is removed after a few unanswered queries."""
        if self._prunes:
            since_s = self._bench.now
            group = yield from self._new_member()
            results.unanswered = yield from self._removal(group, _AGEING_WAIT_S, since_s)

    def _removal(self, group: Address, limit_s: float, since_s: float | None = None) -> Experiment[Change]:
        """Wait until a group no longer reaches the member, or is flooded because it has no members."""
        expected = {self.member: True, self.bystander: False}
        return self._bench.watch(group, self.router, expected, limit_s=limit_s, resolution=0, since_s=since_s)

    def _leave(self, results: Round) -> Experiment[None]:
        bench = self._bench
        group = yield from self._new_member()
        control = self._send_with_control(bench.frame(self.member, Leave(group=group)))
        change = yield from self._removal(group, _LEAVE_WAIT_S + bench.latency_s)
        if not change.happened:
            yield from self._require_member(control)
        results.after_leave = change
        results.queried_after_leave = bool(self._received(Query, group))

    def _group_query(self, results: Round, query: _Query) -> Experiment[None]:
        group = yield from self._new_member()
        query(group, results.response_s)
        limit_s = (_MAX_LAST_MEMBER_COUNT + 1) * results.response_s
        change = yield from self._removal(group, limit_s)
        # A control report on a router port has no visible effect, so the forwarded query is the control.
        if change.happened or self._received(Query, group):
            results.after_group_query = change
