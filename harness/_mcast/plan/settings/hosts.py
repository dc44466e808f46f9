"""Determine the IGMP and MLD behaviour of hosts, and the memberships that a switch can learn from their
reports.

Before a scenario starts, a lab waits until the switches have learned the initial group memberships. This
module decides whether a switch must learn, may learn or can never learn each membership. The functions have
no side effects.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from enum import Enum

from _mcast.net.protocols.dialect import Dialect, source_specific
from _mcast.net.protocols.header_checks import describe_header_defect
from _mcast.net.protocols.host_config import HostConfig
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import GroupLimit, SnoopingConfig
from _mcast.net.wire.membership import Address
from ..resolve.addresses6 import link_local
from ..resolve.device_names import owner_of
from ..types.model import Cast, Plan, PlanHost, PlanStream, PlanSwitch
lazy from ..types.filtering import dropped_reports

UNSOLICITED_V2_S = 10.0
UNSOLICITED_V3_S = 1.0
"""The Unsolicited Report Intervals of IGMPv2 and IGMPv3, in seconds.

See RFC 2236 section 8.10 and RFC 9776 section 8.11.
"""


class LearningCertainty(Enum):
    """Whether a switch must, may or cannot learn a membership."""

    CERTAIN = "certain"
    POSSIBLE = "possible"
    NEVER = "never"


def queriers_at_start(plan: Plan) -> Iterator[QuerierConfig]:
    """Yield the IGMP and MLD queriers that initially run on switches and hosts."""
    behaviours = (behaviour for switch in plan.switches for behaviour in switch.behaviour.values())
    yield from (querier for behaviour in behaviours if (querier := behaviour.effective_querier()) is not None)
    queriers = (querier for host in plan.hosts for querier in host.querier.values())
    yield from (querier.config for querier in queriers if querier.on)


def with_ipv6_hosts(plan: Plan) -> Plan:
    """Give a link-local address to the hosts that have no planned IPv6, whose programs can still use it."""
    hosts = []
    for host in plan.hosts:
        address = host.link_local or link_local(host.mac)
        hosts.append(replace(host, address6=host.address6 or address, link_local=address))
    return replace(plan, hosts=tuple(hosts))


def mld_version(plan: Plan, host: PlanHost) -> int:
    """Return the MLD version that a host uses.

    This is the version forced by the scenario, if any, and otherwise the lowest version among the queriers
    that run initially.
    """
    versions = (querier.version for querier in queriers_at_start(plan) if querier.dialect is Dialect.MLD)
    return host.forced_version.get(Dialect.MLD, min(versions, default=Dialect.MLD.records_version))


def igmp_querier(switch: PlanSwitch) -> QuerierConfig | None:
    """Return the IGMP querier that initially runs on a switch, or None."""
    behaviour = switch.behaviour.get(Dialect.IGMP)
    return None if behaviour is None else behaviour.effective_querier()


def sort_by_querier_address(switches: Iterable[PlanSwitch]) -> list[PlanSwitch]:
    """Sort switches into startup order, with the lowest querier address first.

    A Linux bridge does not send queries while it receives queries from another querier, so the first querier
    to start would suppress the others. When all queriers start together, the lowest address must win the
    election (RFC 2236 section 3).
    """

    def rank(switch: PlanSwitch) -> tuple[bool, int]:
        querier = igmp_querier(switch)
        address = 0 if querier is None else int(querier.address)
        return address == 0, address

    return sorted(switches, key=rank)


def longest_response_s(plan: Plan) -> float:
    """Return the longest time that hosts may take to report after a query or join, in scenario time."""
    times_s = (querier.max_response_s for querier in queriers_at_start(plan))
    return max(times_s, default=UNSOLICITED_V3_S)


def count_initial_groups(plan: Plan) -> int:
    """Return the maximum number of groups per protocol that a switch can learn before the timeline starts."""
    groups = {stream.group for stream in plan.streams if stream.cast is Cast.MULTICAST}
    groups.update(group for host in plan.hosts for group in host.own_groups)
    of_ipv6 = sum(group.version == 6 for group in groups)
    return max(of_ipv6, len(groups) - of_ipv6)


def learning_certainty(
    switch: PlanSwitch, host: PlanHost, stream: PlanStream, groups: int
) -> LearningCertainty:
    """Return whether a switch will certainly, possibly or never learn a host's membership from the host's
    reports.

    The result is uncertain in these cases:

    - The host has a firewall, or the switch has a filter, which may drop the reports.
    - The switch has no room for all ``groups``.
    - The group requires a source-specific join, but an older querier makes the host omit the sources.
    - The host starts with a newer protocol version than the switch supports, and falls back only after
      receiving an older query.
    """
    is_filtered = _filters_reports(switch, host, stream.group)
    certainty = (
        LearningCertainty.NEVER if is_filtered else _unfiltered_certainty(switch, host, stream, groups)
    )
    if is_filtered is None and certainty is LearningCertainty.CERTAIN:
        return LearningCertainty.POSSIBLE
    return certainty


def _filters_reports(switch: PlanSwitch, host: PlanHost, group: Address) -> bool | None:
    """Return whether a switch drops a host's reports on arrival, or None if that is uncertain."""
    igmp = switch.behaviour.get(Dialect.IGMP)
    blocked = [limit.port for limit in igmp.storm_control if not limit.rate_per_s] if igmp else []
    if blocked and switch.name != host.switch:
        return None
    if host.port in blocked or not switch.filters:
        return host.port in blocked
    return dropped_reports(switch, host, group)


def _unfiltered_certainty(
    switch: PlanSwitch, host: PlanHost, stream: PlanStream, groups: int
) -> LearningCertainty:
    dialect = Dialect.of(stream.group)
    behaviour = switch.behaviour.get(dialect)
    if behaviour is None or not behaviour.snooping:
        return LearningCertainty.CERTAIN
    speaks = host.emulated.get(dialect)
    if speaks is not None and not (speaks.reports and _passes_header_checks(behaviour, speaks)):
        return LearningCertainty.NEVER
    if stream.source_specific and set(stream.senders) <= {host.name}:
        return LearningCertainty.NEVER  # the host is the only sender, so it joins no source
    if behaviour.refused_groups and refuses_group(switch, _port_of(switch, host), stream.group):
        return LearningCertainty.NEVER
    any_source = behaviour.any_source_in_ssm or not source_specific(stream.group)
    if not any_source and not stream.source_specific:
        return LearningCertainty.NEVER
    of_port = behaviour.above_most_groups is not GroupLimit.ALL_TO_PORT
    rooms = (behaviour.most_groups, behaviour.most_groups_per_port if of_port else 0)
    taken = len({entry.group for entry in behaviour.static_groups})
    full = any(0 < room < groups + taken for room in rooms)
    doubtful = (
        host.firewall
        or host.has_linux_state
        or full
        or not any_source
        or may_use_unsupported_version(switch, host, stream.group)
    )
    return LearningCertainty.POSSIBLE if doubtful else LearningCertainty.CERTAIN


def refuses_group(switch: PlanSwitch, port: str, group: Address) -> bool:
    """Return whether a switch is configured to ignore the reports for a group that arrive on a port."""
    if not switch.snoops(group):
        return False
    return any(entry.includes(group, port) for entry in switch.behaviour[Dialect.of(group)].refused_groups)


def _port_of(switch: PlanSwitch, host: PlanHost) -> str:
    """Return the name of the switch port to which a host or the host's bond is connected.

    Return an empty string if the host is not connected to the switch.
    """
    return next((port.name for port in switch.ports if owner_of(port.peer) == host.name), "")


def may_use_unsupported_version(switch: PlanSwitch, host: PlanHost, group: Address) -> bool:
    """Return whether a host may report in a version that the switch does not support."""
    dialect = Dialect.of(group)
    behaviour, machine = switch.behaviour.get(dialect), host.emulated.get(dialect)
    spoken = host.forced_version.get(dialect, dialect.records_version)
    spoken = spoken if machine is None else machine.newest_version
    return behaviour is not None and behaviour.newest_version < spoken


def _passes_header_checks(behaviour: SnoopingConfig, host: HostConfig) -> bool:
    """Return whether a host's reports pass the switch's header checks."""
    read = behaviour.recognises(router_alert=host.router_alert)
    return read and not describe_header_defect(behaviour, host)
