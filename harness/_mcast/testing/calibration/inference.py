"""Derive profile values from the observations of a calibration.

A value counts as measured only if the observations rule out the other explanations that are noted here.
"""

import math
import statistics
from collections.abc import Iterator
from dataclasses import dataclass

from _mcast.net.protocols.snooping_config import FloodUntil, HeaderCheck
from _mcast.net.wire.membership import Query
from _mcast.scenario.profiles.model import Profile, Value
from .bench import LEARNING_S
from .observations import IGNORED_QUERIES, Observations, Role, Round, Trial
from .timers import TIMER_SLACK, Bounds, Timers

LINK_LOCAL = "floods_ipv4_link_local"
MLD_VERSION = "newest_mld_version"
"""The names of two findings for which profiles have no setting."""

_UNREGISTERED = {Role.ALL: "flood", Role.ROUTER: "router-ports", Role.NONE: "drop"}
_RELAY = {Role.ROUTER: "router-ports", Role.ROUTER | Role.BYSTANDER: "all"}
_MIN_SILENCE_S = 260.0
"""The time without queries that shows that there is no querier: two standard query intervals and a margin."""
QUERY_INTERVAL = "querier_defaults.query_interval"
_OTHER_QUERIER_INTERVAL = "querier_defaults.other_querier_interval"
_MAX_FAST_LEAVE_S = 1.9
"""A later removal could be due to the standard last member query time, however slow the switch is."""
_TRIALS: dict[str, tuple[Trial | HeaderCheck, ...]] = {
    "snooping": (Trial.BAD_CHECKSUM,),
    "mld_snooping": (Trial.JOINED_MLD_V1, Trial.BAD_MLD_CHECKSUM),
    "floods_link_groups": (Trial.JOINED_IPV6_LINK_LOCAL,),
    MLD_VERSION: (Trial.JOINED_MLD_V2,),
    LINK_LOCAL: (Trial.LINK_LOCAL,),
    "unregistered": (Trial.UNREGISTERED,),
    "newest_version": (Trial.JOINED_V2, Trial.JOINED_V3),
    "lookup": (Trial.ALIAS,),
    "source_filtering": (Trial.OTHER_SOURCE, Trial.ALIAS),
    "any_source_in_ssm": (Trial.ANY_SOURCE_IN_SSM,),
    "checks": tuple(HeaderCheck),
    "relay_reports_to": (Trial.REPORTS,),
    "relay_records_to": (Trial.RECORDS, Trial.JOINED_V2),
    "report_suppression": (Trial.SUPPRESSION,),
    "fast_leave": (Trial.LEAVE, Trial.JOINED_V2),
    "last_member_count": (Trial.GROUP_QUERY,),
}
"""The settings that the trials determine, and the trials whose failure loses each setting."""
_UNOBSERVABLE = {
    "mld_snooping": "the switch inspects MLD but does not prune, so it may ignore the MLD queries",
    "floods_link_groups": "the switch was not seen to prune IPv6 multicast",
    MLD_VERSION: "the switch was not seen to prune IPv6 multicast",
    "source_filtering": "the switch forwards by MAC address, or ignores source-specific reports",
    "relay_records_to": "the switch supports only IGMPv1",
    "fast_leave": "the switch supports only IGMPv1",
    "last_member_count": "the switch ignored a group-specific query, but may apply the count to its own",
}
"""The reasons why successful trials give no value for a setting."""
_NEEDS_SNOOPING = "the value depends on snooping, which was not determined"
_NEEDS_UNREGISTERED = "the value depends on unregistered, which was not determined"
_LATER_SETTINGS = {
    "querier": _NEEDS_SNOOPING,
    "flood_until": _NEEDS_UNREGISTERED,
    "membership_interval": "no sample is valid; the switch may have dropped reports or flushed its table",
    "router_port_interval": "no router port expired on its own; it may be static, or flooding resumed first",
    "learn_router_from_pim": "all ports were already router ports; add an interface",
    "learn_router_from_zero": "all ports were already router ports; add an interface",
}
"""The other settings of every snooping switch, and the likely reason if a complete run gives no result."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Finding:
    """The result for one setting.

    If the setting was not measured, ``note`` gives the reason, and ``value`` is None or the best estimate.
    """

    setting: str
    value: Value | None
    measured: bool
    note: str = ""
    is_lower_bound: bool = False
    is_lost: bool = False
    """Whether an experiment failed, as opposed to showing that the value cannot be observed."""


def _measured(setting: str, value: Value) -> Finding:
    return Finding(setting=setting, value=value, measured=True)


def _undetermined(setting: str, note: str, estimate: Value | None = None) -> Finding:
    return Finding(setting=setting, value=estimate, measured=False, note=note)


def _lost(setting: str, note: str) -> Finding:
    return Finding(setting=setting, value=None, measured=False, note=note, is_lost=True)


def infer(seen: Observations, base: Profile, *, own_querier: bool = False) -> dict[str, Finding]:
    """Return the findings by setting. A setting is missing only if no experiment applies to it.

    ``base`` never supplies a value. It only withholds values that have a second explanation which the base
    makes likely. ``own_querier`` is the user's statement that any queries come from the switch itself.
    """
    inference = _Inference(seen, base, own_querier)
    for step in (
        inference.trials,
        inference.timers,
        inference.flooding,
        inference.querier,
        inference.zero,
        inference.missing,
    ):
        for finding in step():
            inference.findings[finding.setting] = finding
    return inference.findings


def _round_values(results: Round, latency_s: float) -> dict[str, Value | None]:
    """Return the values that one round of trials supports. None stands for an unexpected result."""
    receivers = results.receivers.get
    values: dict[str, Value | None] = {}
    if (link_local := receivers(Trial.LINK_LOCAL)) is not None:
        values[LINK_LOCAL] = link_local == Role.ALL
    mld_snooping = {Role.REGISTERED: True, Role.MEMBER: True, Role.ALL: False, None: None}
    values["mld_snooping"] = mld_snooping.get(receivers(Trial.JOINED_MLD_V1))
    if values["mld_snooping"] is False and receivers(Trial.BAD_MLD_CHECKSUM) != Role.ALL:
        del values["mld_snooping"]  # the switch may snoop, but flood because it ignores our queries
    elif values["mld_snooping"]:
        mld_pruned = receivers(Trial.JOINED_MLD_V1)
        floods = {mld_pruned: False, Role.ALL: True}
        values["floods_link_groups"] = floods.get(receivers(Trial.JOINED_IPV6_LINK_LOCAL))
        if Trial.JOINED_MLD_V2 in results.receivers:
            values[MLD_VERSION] = 2 if receivers(Trial.JOINED_MLD_V2) == mld_pruned else 1
    if results.state.prunes:
        return values | _snooping_values(results) | _leave_values(results, latency_s)
    # A snooping switch also floods if all ports are router ports, but it does not forward every IGMP frame.
    if receivers(Trial.BAD_CHECKSUM) == Role.ALL and receivers(Trial.REPORTS) == Role.ROUTER | Role.BYSTANDER:
        return values | {"snooping": False}
    return {"snooping": None}


def _snooping_values(results: Round) -> dict[str, Value | None]:
    receivers = results.receivers.get
    unregistered = receivers(Trial.UNREGISTERED)
    if unregistered is None or unregistered not in _UNREGISTERED:
        return {"snooping": True, "unregistered": None}

    def registers(trial: Trial | HeaderCheck) -> bool | None:
        """Return whether the group of a trial was forwarded as a registered or an unregistered group."""
        return {Role.REGISTERED: True, unregistered: False, None: None}.get(receivers(trial))

    versions = tuple(map(registers, (Trial.JOINED_V1, Trial.JOINED_V2, Trial.JOINED_V3)))
    newest: dict[tuple[bool | None, ...], int] = {(False, False): 1, (True, False): 2, (True, True): 3}
    checks = {check.value: registers(check) for check in HeaderCheck}
    failed = tuple(check for check, passes in checks.items() if not passes)
    values: dict[str, Value | None] = {
        "snooping": True,
        "unregistered": _UNREGISTERED[unregistered],
        "newest_version": newest.get(versions[1:]) if any(versions) else None,
        "lookup": {True: "mac", False: "ip", None: None}[registers(Trial.ALIAS)],
        "any_source_in_ssm": registers(Trial.ANY_SOURCE_IN_SSM),
        "checks": None if None in checks.values() else failed,
        "report_suppression": results.suppresses_reports,
        "relay_reports_to": _RELAY.get(receivers(Trial.REPORTS) or Role.NONE),
    }
    if versions[1]:
        values["relay_records_to"] = _RELAY.get(receivers(Trial.RECORDS) or Role.NONE)
    # A lookup by MAC address hides source filters.
    if Trial.OTHER_SOURCE in results.receivers and values["lookup"] == "ip":
        filters = {Role.REGISTERED: False, Role.ROUTER: True, unregistered: True, None: None}
        values["source_filtering"] = filters.get(receivers(Trial.OTHER_SOURCE))
    return values


def _leave_values(results: Round, latency_s: float) -> dict[str, Value | None]:
    values: dict[str, Value | None] = {}
    leave, query = results.after_leave, results.after_group_query
    # A switch that does not understand leaves floods them.
    if leave is not None and results.receivers.get(Trial.JOINED_V2) == Role.REGISTERED:
        is_prompt = leave.latest_s <= min(LEARNING_S + latency_s, _MAX_FAST_LEAVE_S)
        is_late = leave.latest_s > LEARNING_S + latency_s
        values["fast_leave"] = None
        # A very short last member query time looks like fast leave, but comes with queries.
        if is_prompt and not results.queried_after_leave:
            values["fast_leave"] = True
        elif is_late and (results.queried_after_leave or not leave.happened):
            values["fast_leave"] = False
    if query is not None and query.happened:
        count = math.floor(query.latest_s / results.response_s + 0.05)
        is_multiple = count > 0 and query.latest_s - count * results.response_s < 0.7 + latency_s
        # A delayed poll leaves room for a lower count.
        is_unique = query.earliest_s > (count - 0.5) * results.response_s
        values["last_member_count"] = count if is_multiple and is_unique else None
    elif query is not None and values.get("fast_leave"):
        # Without fast leave, the switch may ignore other queriers and still count its own queries.
        values["last_member_count"] = 0
    return values


def _timer(setting: str, bounds: Bounds | None, base: Profile) -> Iterator[Finding]:
    """Yield the finding for a timer, unless it has no valid sample."""
    if bounds is None:
        return
    shortest_s, longest_s = bounds.shortest_s, bounds.longest_s
    if bounds.is_precise:
        yield _measured(setting, bounds.value_s)
    elif longest_s == math.inf:
        bound_s = float(math.floor(shortest_s))
        note = f"at least {bound_s:g} s, which is as long as the run waited"
        yield Finding(setting=setting, value=bound_s, measured=False, note=note, is_lower_bound=True)
    elif bounds.is_consistent:
        note = f"between {shortest_s:.0f} s and {longest_s:.0f} s; the samples do not bound it within 5%"
        # An estimate replaces the base value, so the range must exclude that value and be reasonably narrow.
        expected_s = base.value_of(setting)
        fits_base = isinstance(expected_s, float) and shortest_s <= expected_s <= longest_s
        yield _undetermined(
            setting, note, None if fits_base or longest_s > 2 * shortest_s else bounds.value_s
        )
    else:
        yield _lost(setting, "the samples of the timer disagree")


class _Inference:
    """The steps of the inference. Each step may use the findings of earlier steps."""

    def __init__(self, seen: Observations, base: Profile, own_querier: bool) -> None:
        self.findings: dict[str, Finding] = {}
        self._seen = seen
        self._base = base
        self._own_querier = own_querier
        # While the calibration is the querier, a switch may repeat its queries under the switch's address.
        self._before = seen.general_queries(-math.inf, seen.querying_from_s or math.inf)
        self._silence = seen.silences[0]
        self._after = seen.general_queries(self._silence.from_s + 1, self._silence.until_s)
        self._has_querier = bool(self._before or self._after)
        self._was_silent = seen.listened_s >= _MIN_SILENCE_S and not self._has_querier
        self._answers_leaves = bool(seen.leave_queries) and not self._is_leave_proxy()
        self._timers = Timers(seen)

    def _value(self, setting: str) -> Value | None:
        finding = self.findings.get(setting)
        return finding.value if finding is not None and finding.measured else None

    def _is_leave_proxy(self) -> bool:
        """Return whether the switch answers leaves without being a querier.

        Such a switch queries from 0.0.0.0, also while there is another querier, and never takes over from it.
        """
        seen = self._seen
        return (
            seen.expired is not None
            and all(received.frame.source.is_unspecified for received in seen.leave_queries)
            and all(results.queried_after_leave for results in seen.rounds)
        )

    def trials(self) -> Iterator[Finding]:
        """Yield the values on which both rounds of trials agree."""
        if len(self._seen.rounds) < 2:
            return
        rounds, latency_s = self._seen.rounds, self._seen.latency_s
        first, second = (_round_values(results, latency_s) for results in rounds)
        failures = rounds[0].failures | rounds[1].failures
        for setting, trials in _TRIALS.items():
            value = first.get(setting)
            if reasons := [failures[trial] for trial in trials if trial in failures]:
                yield _lost(setting, reasons[0])
            elif setting not in first | second:
                if setting in _UNOBSERVABLE and first.get("unregistered"):
                    yield _undetermined(setting, _UNOBSERVABLE[setting])
            elif value != second.get(setting):
                yield _lost(
                    setting, "the two rounds of trials disagree; the ports may have different settings"
                )
            elif value is None and setting == "snooping":
                yield _lost(setting, f"all ports are router ports, or {IGNORED_QUERIES}")
            elif value is None:
                delay = f"; the switch needs up to {latency_s:.1f} s to act on a message" if latency_s else ""
                yield _lost(setting, f"the result of the trial fits no single value{delay}")
            elif setting == "snooping" and not value and self._seen.quiet and self._seen.quiet.prunes:
                yield _lost(setting, "the switch stopped pruning multicast during the run")
            elif setting == "last_member_count" and not value and self._has_querier:
                yield _undetermined(setting, "an active querier would also ignore group-specific queries")
            else:
                yield _measured(setting, value)

    def timers(self) -> Iterator[Finding]:
        """Yield the lifetimes of members and router ports."""
        if self._seen.counts_queries():
            note = "the switch removes members after unanswered queries, so the time depends on the querier"
            yield _undetermined("membership_interval", note)
        yield from _timer("membership_interval", self._timers.membership(), self._base)
        yield from _timer("router_port_interval", self._timers.router_port(), self._base)

    def flooding(self) -> Iterator[Finding]:
        """Yield the behaviour without a querier."""
        seen, setting = self._seen, "flood_until"
        quiet, expired = seen.quiet, seen.expired
        unregistered = self._value("unregistered")
        if quiet is None or unregistered is None:
            return
        if self._has_querier:
            yield _undetermined(setting, "a querier is active; disable it to measure this value")
        elif not quiet.prunes:
            # After a topology change, some switches flood until they receive queries, but only once.
            if expired is None or expired.prunes:
                estimate = "querier" if expired is None or expired.routers else None
                yield _undetermined(setting, "flooding was not seen to resume after the queries", estimate)
                return
            if quiet.is_blocked:
                note = "the ports block flooding, so that even members receive nothing without a querier"
                yield _undetermined(setting, note, "never")
            else:
                yield _measured(setting, "querier")
            yield from _timer(_OTHER_QUERIER_INTERVAL, self._timers.other_querier(), self._base)
        elif expired is not None and not expired.routers and expired != quiet:
            yield _undetermined(setting, "the switch forwarded differently before and after the queries")
        elif quiet.unregistered == set(seen.ports) and unregistered != "flood":
            yield _measured(setting, "router-port")
        elif doubt := self._hidden_router(floods=unregistered == "flood"):
            yield _undetermined(setting, doubt)
        else:
            yield _measured(setting, "never")

    def _hidden_router(self, *, floods: bool) -> str:
        """Return a reason to suspect that the switch pruned multicast because of a querier or router port.

        If the switch floods unregistered groups anyway, a router port makes no difference.
        """
        seen, expected = self._seen, self._base.flood_until
        assert seen.quiet is not None
        if not self._was_silent:
            return f"ruling out a querier takes at least {_MIN_SILENCE_S:g} s"
        if self._answers_leaves and expected is FloodUntil.QUERIER:
            return "the switch answers leaves with queries, so it may be a querier with a long interval"
        if floods:
            return ""
        if seen.quiet.routers:
            return f"{min(seen.quiet.routers)} is a static router port"
        if seen.has_other_hosts or expected is FloodUntil.ROUTER_PORT:
            return "the switch did not flood, but another port of the VLAN may be a router port"
        return "" if not seen.quiet.unregistered else "the ports receive different unregistered groups"

    def _is_own_querier(self) -> bool:
        """Return whether the queries come from the switch.

        A switch forwards another querier's group-specific queries to all members, but sends its own only to
        the port that left.
        """
        queries = self._seen.leave_queries
        if len({received.frame.source_mac for received in (*self._before, *self._after)}) != 1:
            return False
        senders = {received.frame.source_mac for received in (*queries, *self._before)}
        ports = {received.port for received in queries}
        is_port_specific = len(queries) >= 2 and len(senders) == 1 and ports == {self._seen.leaving_port}
        return bool(self._before) and (is_port_specific or (self._own_querier and len(ports) < 2))

    def querier(self) -> Iterator[Finding]:
        """Yield the state and the settings of the switch's own querier."""
        seen, base = self._seen, self._base
        if seen.quiet is None or self._value("snooping") is False:
            return
        if self._is_own_querier():
            yield from self._querier_settings()
        elif self._has_querier:
            note = "queries arrive, possibly from another device; add --own-querier if the switch sends them"
            yield _undetermined("querier", note)
        elif base.querier and base.querier_needs_address:
            yield _undetermined("querier", "no queries arrive, but it may only lack an address", False)
        elif seen.quiet.prunes and seen.quiet.routers and base.querier_yields_to_router_port:
            yield _undetermined("querier", "no queries arrive, but a static router port may suspend them")
        elif self._answers_leaves or not self._was_silent:
            yield _undetermined("querier", "no general query arrived, but the query interval may be longer")
        elif self._value("snooping"):
            yield _measured("querier", False)

    def _querier_settings(self) -> Iterator[Finding]:
        seen, last = self._seen, self._before[-1].frame
        query = last.message
        assert isinstance(query, Query)
        yield _measured("querier", True)
        yield _measured("querier_defaults.version", query.version)
        if query.version > 1 and query.max_response_s:
            yield _measured("querier_defaults.max_response", float(query.max_response_s))
        if query.robustness:
            yield _measured("querier_defaults.robustness", query.robustness)
        if last.source.is_unspecified:
            yield _measured("querier_needs_address", False)
            yield _undetermined("queries_from_zero", "the switch may have no address in this VLAN", True)
        else:
            yield _measured("queries_from_zero", False)
        for received in seen.leave_queries[:1]:
            assert isinstance(received.frame.message, Query)
            yield _measured("last_member_interval", float(received.frame.message.max_response_s))
        timers = self._timers
        if (interval := timers.query_interval()) is None:
            gaps = timers.query_gaps()
            estimate_s = round(statistics.median(gaps), 1) if gaps else None
            yield _undetermined(QUERY_INTERVAL, "the queries were too few or too irregular", estimate_s)
        yield from _timer(QUERY_INTERVAL, interval, self._base)
        yield from _timer("querier_defaults.startup_interval", timers.startup_interval(), self._base)
        yield from _timer(_OTHER_QUERIER_INTERVAL, timers.other_querier(), self._base)

    def zero(self) -> Iterator[Finding]:
        """Yield the reactions to PIM hellos and to queries from 0.0.0.0."""
        seen, state = self._seen, self._seen.after_zero_query
        learned = dict(seen.becomes_router)
        if state and state.prunes and seen.expired and not (seen.expired.prunes and seen.expired.routers):
            # This result replaces the later one, in which the query had to compete with another querier.
            is_static = not seen.expired.prunes and seen.router not in self._silence.expired_ports()
            if not is_static:
                learned["learn_router_from_zero"] = seen.router in state.routers
        for setting, value in learned.items():
            yield _measured(setting, value)
        if state is None:
            return
        is_blocked = seen.quiet is not None and seen.quiet.is_blocked and seen.quiet == seen.expired
        if is_blocked or self._value("flood_until") == "querier":
            yield _measured("querier_defaults.zero_address_wins", state.prunes)
        elif isinstance(interval_s := self._value(QUERY_INTERVAL), float) and self._after:
            from_s, until_s = self._silence.until_s + 1, seen.zero_queries_until_s
            if until_s - from_s > TIMER_SLACK * interval_s:
                yield _measured(
                    "querier_defaults.zero_address_wins", not seen.general_queries(from_s, until_s)
                )

    def missing(self) -> Iterator[Finding]:
        """Yield the settings that should have a finding by now, with the likely reason for its absence."""
        if self._value("snooping") is False:
            return
        reasons = dict.fromkeys(_TRIALS, _NEEDS_UNREGISTERED) | _LATER_SETTINGS
        if self._value("querier") or self._value("flood_until") == "querier":
            reasons[_OTHER_QUERIER_INTERVAL] = "the switch was not seen to time out the calibration's querier"
            reasons["querier_defaults.zero_address_wins"] = (
                "the effect of queries from 0.0.0.0 was not visible"
            )
        if not self._seen.is_complete or len(self._seen.rounds) < 2:
            reasons = dict.fromkeys(
                reasons, "the run was interrupted, or stopped for the reason in the warnings"
            )
        if "snooping" in self.findings and not self._value("snooping"):
            reasons = dict.fromkeys(reasons, _NEEDS_SNOOPING)
        for setting, reason in reasons.items():
            if setting not in self.findings:
                yield _lost(setting, reason)
