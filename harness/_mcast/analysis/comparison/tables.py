"""Comparison of switch tables in two runs: members and their filters, router ports, querier and mode.

The handling of unregistered groups is compared only if both runs emulate the switch. A native switch does not
report that it floods for lack of a querier, so its behaviour shows only in the deliveries.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from ipaddress import IPv6Address

from _mcast.net.protocols.bridge_table import ALL_SNOOPERS
from _mcast.net.protocols.dialect import Dialect, solicited_node
from _mcast.plan.types.model import Plan
from _mcast.scenario.profiles import DataPlane
from ..observations.causes import in_brackets
from ..verdicts import phrases
from .limits import Limits
from .series import Series, Span, TableKey, unequal_spans

_MODES = {
    "off": "has snooping disabled",
    "flood": "has snooping enabled and floods unregistered groups",
    "router-ports": "has snooping enabled and forwards unregistered groups only to router ports",
    "drop": "has snooping enabled and drops unregistered groups",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class TableDifference:
    """A snooping table entry that differs between two runs, with the time span and the state in each run."""

    line: TableKey
    span: Span
    left: str
    right: str


def table_differences(
    plan: Plan,
    left: Mapping[TableKey, Series],
    right: Mapping[TableKey, Series],
    limits: Limits,
    until_s: float,
) -> tuple[TableDifference, ...]:
    """Return the snooping table entries that differ significantly between two runs.

    The entries are sorted by time, and then by the order of the devices in the plan.
    """
    devices = (*(switch.name for switch in plan.switches), *(host.name for host in plan.hosts))
    order = {name: index for index, name in enumerate(devices)}
    genuine = {switch.name for switch in plan.switches if switch.data_plane is not DataPlane.EMULATED}
    bridges_own = frozenset(groups_of_bridges(plan))
    routers = {route.goes_out for route in plan.routes}
    found: list[TableDifference] = []
    for line in sorted({*left, *right}):
        if (line.table == "mode" and line.device in genuine) or line.group in bridges_own:
            continue
        if line.table == "member" and line.device in routers:
            continue  # If the routes depend on this table, the deliveries show any difference.
        ours, theirs = left.get(line, Series()), right.get(line, Series())
        span = limits.first(tuple(unequal_spans(ours, theirs, until_s)))
        if span is not None:
            found.append(
                TableDifference(
                    line=line,
                    span=span,
                    left=_has(line, ours, span.from_s, until_s),
                    right=_has(line, theirs, span.from_s, until_s),
                )
            )
    found.sort(
        key=lambda difference: (
            difference.span.from_s,
            order.get(difference.line.device, len(order)),
            difference.line,
        )
    )
    return tuple(found)


def groups_of_bridges(plan: Plan) -> Iterator[str]:
    """Yield the multicast groups that Linux bridges join themselves because they have an IPv6 address.

    A real bridge joins these groups like a host, but a simulated bridge does not.
    """
    for switch in plan.switches:
        own = switch.querier_ready.get(Dialect.MLD)
        if switch.data_plane is DataPlane.LINUX_BRIDGE and own is not None:
            yield str(ALL_SNOOPERS)
            yield str(solicited_node(IPv6Address(int(own.address))))


def _has(line: TableKey, series: Series, at_s: float, until_s: float) -> str:
    """Describe a table entry's state at ``at_s`` in one run, including when and why the state began and
    ended.
    """
    now, then = series.at(at_s), series.after(at_s)
    since = f" since {phrases.format_time(now.at_s)}{in_brackets(now.cause)}" if now.at_s > 0 else ""
    next_at = (
        ""
        if then is None or then.at_s >= until_s
        else f"{phrases.format_time(then.at_s)}{in_brackets(then.cause)}"
    )
    if now.state is None:
        return f"{_lacks(line)}{since}{f'; this changes at {next_at}' if next_at else ''}"
    return f"{_holds(line, now.state)}{since} until {next_at or 'the end of the run'}"


def _holds(line: TableKey, state: str) -> str:
    mld = "MLD " if line.protocol == "mld" else ""
    match line.table:
        case "member":
            of = f" ({state})" if state else ""
            return f"has {line.port} as a member port for {line.group}{of}"
        case "router-port":
            return f"has {line.port} as {'an MLD' if mld else 'a'} router port"
        case "querier":
            return f"has {state} as the {mld}querier"
        case _:
            return f"{_MODES.get(state, state)}{' (MLD)' if mld else ''}"


def _lacks(line: TableKey) -> str:
    mld = "MLD " if line.protocol == "mld" else ""
    match line.table:
        case "member":
            return f"does not have {line.port} as a member port for {line.group}"
        case "router-port":
            return f"does not have {line.port} as {'an MLD' if mld else 'a'} router port"
        case "querier":
            return f"has no {mld}querier"
        case _:
            return f"does not report whether {mld}snooping is enabled"
