"""Compare the two boots of each host, and report the differences that no probe tests."""

from collections.abc import Iterator, Sequence

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.text import abbreviate
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.change_check.line_diff import MeasuredChange, Unverified
from _mcast_site.changes.change_check.rejections import Rejection
from _mcast_site.model.host_settings.sysctl_changes import SysctlChange, compare_sysctls
from _mcast_site.model.scripts.unit_changes import has_stopped, is_skipped, untested_properties
from _mcast_site.replica.plans import SOURCE
from ..procedures.ordering.assessments import assessment_of
from ..rehearsal.host_links import host_table
from . import scripts
from .failures import boot_failure
from .measurement import BootMeasurement
from .system_additions import disables_firewall

_BOOTS = BootStage.OLD, BootStage.REBOOTED
_MAX_NAMED = 5


def state_findings(measurement: BootMeasurement) -> Iterator[Rejection | Unverified]:
    """Yield the harm that no need shows, such as a lost firewall, address or route, or a new rate limit."""
    scenario = measurement.scenario
    for host in scenario.disks:
        before, after = (measurement.listing(host, stage) for stage in _BOOTS)
        lost, gained = before - after, after - before
        saved = scenario.new.firewalls.get(host)
        has_saved_rules = saved is not None and any(table.rules for table in saved.tables)
        unexplained = list(_unexplained(sorted(lost), host, measurement))
        problems = [f"has lost its {', '.join(unexplained)}"] if unexplained else []
        has_lost_ipv4 = scripts.HAS_RULES in lost and (scripts.DENIES in lost or has_saved_rules)
        lost_ipv6 = lost & {scripts.IPV6 + scripts.HAS_RULES, scripts.IPV6 + scripts.DENIES}
        if (has_lost_ipv4 or len(lost_ipv6) == 2) and not disables_firewall(scenario.disks[host]):
            yield boot_failure(
                measurement, host, f"after the reboot, the firewall of {host} is no longer loaded"
            )
        elif scripts.DENIES in lost:
            problems.append("no longer drops the packets that its firewall does not list")
        elif scripts.IPV6 + scripts.DENIES in lost or (lost_ipv6 and scripts.HAS_RULES not in lost):
            problems.append("has lost the rules or the policy of its IPv6 firewall")
        if any(line.startswith(scripts.PENDING) for line in gained):
            problems.append("has a sleeping script or a timer that may act after the measurement")
        if any(line.startswith(scripts.RATE_LIMIT) for line in gained):
            problems.append("has a new rate limit, which the light load of the lab does not test")
        if entries := sorted(line for line in gained if line.startswith(scripts.STATIC)):
            problems.append(f"has a new {entries[0]}, but the lab has other hardware addresses")
        problems += _sysctl_problems(measurement, host)
        yield from _unit_doubts(measurement, host)
        for problem in problems:
            yield MeasuredChange(
                file="", reason=f"after the reboot, {host} {problem}", code=AssumptionCode.HOST_SETTING
            )


def _unit_doubts(measurement: BootMeasurement, host: str) -> Iterator[Unverified]:
    """Yield the differences between a host's units whose effect the run has not shown."""
    old_units, new_units = (measurement.units(host, stage) for stage in _BOOTS)
    ordinary = old_units.get("networking.service", {})
    absent: set[str] = set()
    for stage in _BOOTS:
        absent.update(measurement.output(host, stage, scripts.ABSENT_UNITS).split())
    for name in sorted(old_units.keys() | new_units.keys()):
        old, new = old_units.get(name, {}), new_units.get(name, {})
        code = AssumptionCode.BOOT_SETTING
        if has_stopped(old, new):
            reason = f"after the reboot, {host} no longer runs {name}"
        elif is_skipped(old, new):
            reason = (
                f"a condition has skipped the commands of {name} on {host}, so their effect is not tested"
            )
            code = AssumptionCode.SKIPPED_COMMAND
        elif keys := list(untested_properties(old, new, absent, ordinary)):
            reason = f"the run has not tested the new {abbreviate(keys, _MAX_NAMED)} of {name} on {host}"
        else:
            continue
        yield MeasuredChange(file="", reason=reason, code=code)


def changes_paths(measurement: BootMeasurement) -> bool:
    """Return whether the boots differ in anything that selects a path, as opposed to the firewall rules."""
    scenario = measurement.scenario
    old, new = (
        {need.name: need.connections for need in assessment_of(state).catalogue}
        for state in (scenario.old, scenario.new)
    )
    if scenario.changes_switches or old != new:
        return True
    for host in scenario.disks:
        before, after = (_paths(measurement, host, stage) for stage in _BOOTS)
        if before != after or _sysctl_changes(measurement, host):
            return True
    return False


def _paths(measurement: BootMeasurement, host: str, stage: BootStage) -> set[str]:
    """Return a host's interfaces and routes, except for the link-local ones, whose addresses are random."""
    lines = {line for line in measurement.listing(host, stage) if line.startswith(scripts.INTERFACE)}
    for command in scripts.PATH_LISTINGS:
        lines.update(measurement.output(host, stage, command).splitlines())
    return {line for line in lines if not line.startswith(("local fe80:", "anycast fe80:"))}


def _unexplained(lost: Sequence[str], host: str, measurement: BootMeasurement) -> Iterator[str]:
    """Yield the lost lines about routes and interfaces, except for the changes that the model evaluates."""
    scenario = measurement.scenario
    old, new = (host_table(state.hosts[host], ()) for state in (scenario.old, scenario.new))
    specified = {_listed_route(route) for route in new.routes}
    for line in lost:
        if line.startswith(scripts.ROUTE) and (old.routes == new.routes or line in specified):
            yield line
        elif line.startswith(scripts.INTERFACE):
            before, after = (table.links.get(line.split()[1]) for table in (old, new))
            if before is None or (
                after and (before.master, before.addresses) == (after.master, after.addresses)
            ):
                yield line


def _listed_route(arguments: Sequence[str]) -> str:
    """Return the line with which a booted host lists a route that has a gateway."""
    destination = "default" if arguments[0].endswith("/0") else arguments[0]
    prefix = destination.removesuffix("/128" if ":" in destination else "/32")
    return scripts.ROUTE + " ".join((prefix, *arguments[1:3]))


def _sysctl_changes(measurement: BootMeasurement, host: str) -> list[SysctlChange]:
    old, new = (measurement.sysctls(host, stage) for stage in _BOOTS)
    before, after = (measurement.addressed_interfaces(host, stage) for stage in _BOOTS)
    return compare_sysctls(old, new, before & after)


def _sysctl_problems(measurement: BootMeasurement, host: str) -> list[str]:
    """Describe one change for each risk, because a global sysctl also changes those of the interfaces."""
    problems: dict[str, str] = {}
    for change in _sysctl_changes(measurement, host):
        if change.risk:
            problems.setdefault(change.risk, f"has {change}, so {change.risk}")
    return list(problems.values())


def sysctl_assumptions(measurement: BootMeasurement) -> Iterator[Assumption]:
    """Yield the harmless changes to sysctls. Hosts with the same changes share an assumption."""
    hosts_by_changes: dict[tuple[str, ...], list[str]] = {}
    for host in measurement.scenario.disks:
        changes = tuple(str(change) for change in _sysctl_changes(measurement, host) if not change.risk)
        if changes:
            hosts_by_changes.setdefault(changes, []).append(host)
    for changes, hosts in hosts_by_changes.items():
        reason = (
            f"only the cluster's traffic has tested {abbreviate(changes, _MAX_NAMED)} "
            f"on {abbreviate(hosts, _MAX_NAMED)}"
        )
        yield AssumptionCode.CLUSTER_TRAFFIC_ONLY.assumption(file=SOURCE, reason=reason)
