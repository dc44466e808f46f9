"""Diagnosis rules for keepalived's virtual address assignments, router settings and logs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding, make_finding
from _mcast_site.facts.event_kinds import EventKind
from _mcast_site.facts.hosts import ServiceState
from _mcast_site.facts.logs import LogEvent
from _mcast_site.facts.names import join_names
from _mcast_site.facts.text import name_nodes
from _mcast_site.facts.traffic import VrrpInUse
from ..corosync.log_findings import Findings, describe
from .outages import DAY_S, recent_events
from .state import VirtualAddresses, final_roles

_MAX_ROUTERS = 16
"""The number of routers per virtual router whose settings are compared with those of every other router."""
_MIN_CONFLICTS = 3
"""The minimum number of advertisements from a second master that a normal election cannot explain."""
_MIN_CHANGES = 3
"""The minimum number of unplanned takeovers or faults within a day for a router to count as flapping."""
_PLANNED_S = 10
"""The time within which a takeover is attributed to the start or stop of a router."""


# --- addresses -------------------------------------------------------------------------------------------


def find_shared_virtual_addresses(case: FactIndex) -> Findings:
    """Find virtual IP addresses in keepalived.conf that are assigned to more than one host."""
    virtual = case.derived(VirtualAddresses)
    for address in virtual.instances:
        if len(holders := virtual.holders.get(address, {})) > 1:
            text = f"{join_names(holders)} each hold the virtual address {address}"
            yield make_finding(text, holders.values(), title=text)


def _shared_addresses(case: FactIndex) -> Findings:
    virtual = case.derived(VirtualAddresses)
    for address in virtual.shared():
        holders = virtual.holders[address]
        if case.traffic.node(str(address)) is None:  # Ring addresses have their own rules.
            text = f"{join_names(holders)} each hold the address {address}"
            yield make_finding(text, holders.values(), title=text)


def find_shared_addresses_of_routers(case: FactIndex) -> Findings:
    """Find additional addresses that are assigned to more than one host when VRRP is in use."""
    return _shared_addresses(case) if case.traffic.vrrp else iter(())


def find_other_shared_addresses(case: FactIndex) -> Findings:
    """Find additional addresses that are assigned to more than one host when there is no evidence of VRRP."""
    return iter(()) if case.traffic.vrrp else _shared_addresses(case)


def find_unassigned_addresses(case: FactIndex) -> Findings:
    """Find virtual addresses that are not assigned to any router. This rule requires at least two routers."""
    virtual = case.derived(VirtualAddresses)
    for address, instances in virtual.instances.items():
        others = {} if address in virtual.holders else virtual.hosts_without(address)
        if len(others) > 1 and {instance.where for instance in instances} <= {"", *others}:
            text = f"the virtual address {address} is missing on {join_names(others)}"
            yield make_finding(text, others.values(), title=text)


# --- settings --------------------------------------------------------------------------------------------


def _router(instance: VrrpInUse) -> str:
    return instance.where or str(instance.at)


def _differences(case: FactIndex, one: VrrpInUse, other: VrrpInUse) -> Iterator[str]:
    """Describe each setting that prevents two routers from accepting each other's advertisements."""
    first, second = (
        {"virtual_router_id": str(instance.vrid or ""), **dict(instance.settings)}
        for instance in (one, other)
    )
    for name, value in first.items():
        if value and second.get(name) and second[name] != value:
            yield f"{name} is {value} on {_router(one)}, but {second[name]} on {_router(other)}"
    if one.password_digest and other.password_digest and one.password_digest != other.password_digest:
        yield f"the VRRP password (auth_pass) differs between {_router(one)} and {_router(other)}"
    if not (one.peers and other.peers):
        return
    listings = case.derived(VirtualAddresses).listings
    for sender, receiver in ((one, other), (other, one)):
        own = {str(prefix.ip) for prefix in listings.get(receiver.where, ())}
        versions = {":" in address for address in own}
        known = {receiver.source} - {""} or (own if any((":" in p) in versions for p in sender.peers) else ())
        if known and not {*known, *own} & set(sender.peers):
            yield f"unicast_peer on {_router(sender)} lists no address of {_router(receiver)}"


def _pairs(instances: Sequence[VrrpInUse]) -> Iterator[tuple[VrrpInUse, VrrpInUse]]:
    """Yield the pairs of instances on different routers. A later copy of a router's file takes precedence."""
    routers = list({_router(instance): instance for instance in instances}.values())
    for index, one in enumerate(routers[:_MAX_ROUTERS]):
        yield from ((one, other) for other in routers[index + 1 :])


def _settings_finding(text: str, pair: tuple[VrrpInUse, VrrpInUse]) -> RuleFinding | None:
    return make_finding(
        text,
        pair,
        site=FaultSite(host=pair[0].where, peer=pair[1].where),
        title=text,
        command="grep -A 30 vrrp_instance /etc/keepalived/keepalived.conf",
        at="on each router",
        tells="the routers of one virtual address must agree on this setting",
        remedy="make this setting consistent in keepalived.conf on these routers, and reload keepalived",
    )


def find_differing_settings(case: FactIndex) -> Findings:
    """Find routers that configure the same virtual address with incompatible settings."""
    groups = case.derived(VirtualAddresses).instances.values()
    for pair in {tuple(map(id, pair)): pair for instances in groups for pair in _pairs(instances)}.values():
        yield from (_settings_finding(text, pair) for text in _differences(case, *pair))


def find_unmatched_instances(case: FactIndex) -> Findings:
    """Find instances that have the same virtual router ID but no address in common with another router."""
    groups = case.derived(VirtualAddresses).instances
    matched = {id(i) for instances in groups.values() for pair in _pairs(instances) for i in pair}
    alone: dict[tuple[int, int], list[VrrpInUse]] = {}
    for address, instances in groups.items():
        for instance in instances:
            if instance.vrid and id(instance) not in matched:
                alone.setdefault((instance.vrid, address.version), []).append(instance)
    for (vrid, _), instances in alone.items():
        for pair in _pairs(instances):
            routers = join_names(map(_router, pair))
            yield _settings_finding(f"virtual router {vrid} has different addresses on {routers}", pair)


# --- logs ------------------------------------------------------------------------------------------------


def find_conflicts(case: FactIndex) -> Findings:
    """Find recent advertisements from a second master."""
    for event in reversed(recent_events(case.timeline, EventKind.VRRP_CONFLICT)):
        if event.count >= _MIN_CONFLICTS:
            yield make_finding(describe(case.timeline, event), (event,))


def _by_instance(case: FactIndex) -> dict[str, list[LogEvent]]:
    """Return the final router states, grouped by instance. A stopped router is included in every instance."""
    instances: dict[str, list[LogEvent]] = {}
    for (_, name), event in case.derived(final_roles).items():
        instances.setdefault(name, []).append(event)
    return {name: [*events, *instances.get("", ())] if name else events for name, events in instances.items()}


def find_logged_masters(case: FactIndex) -> Findings:
    """Find VRRP instances that have several masters at the end of the logs."""
    for name, events in _by_instance(case).items():
        if len(masters := [event for event in events if event.kind is EventKind.VRRP_MASTER]) > 1:
            nodes = name_nodes([event.where for event in masters])
            yield make_finding(f"{nodes} each became the master of {name} and did not step down", masters)


def _routers_down(case: FactIndex) -> dict[str, LogEvent | ServiceState]:
    """Return the evidence for each router whose keepalived is stopped or in the fault state."""
    configured = {instance.where for instance in case.all(VrrpInUse) if instance.addresses}
    recent = {
        e.at
        for kind in (EventKind.VRRP_STOPPED, EventKind.SERVICE_FAILED)
        for e in recent_events(case.timeline, kind, DAY_S)
    }
    units = {unit.where: unit for unit in case.all(ServiceState) if unit.unit == "keepalived"}
    return {
        **{
            host: event
            for (host, _), event in case.derived(final_roles).items()
            if event.kind is EventKind.VRRP_FAULT
            or (event.kind is EventKind.VRRP_STOPPED and (host in configured or event.at in recent))
        },
        **{host: unit for host, unit in units.items() if unit.state in {"failed", "inactive"}},
    }


def _describe_down(down: Mapping[str, LogEvent | ServiceState]) -> str:
    hosts: dict[str, list[str]] = {}
    for host, fact in down.items():
        is_fault = isinstance(fact, LogEvent) and fact.kind is EventKind.VRRP_FAULT
        hosts.setdefault("in the fault state" if is_fault else "stopped", []).append(host or "a router")
    return "keepalived is " + ", and ".join(
        f"{state} on {join_names(names)}" for state, names in hosts.items()
    )


def find_routers_down(case: FactIndex) -> Findings:
    """Find routers whose keepalived is stopped or in the fault state at the end of the input."""
    down = _routers_down(case)
    title = _describe_down(down)
    for host, fact in down.items():
        yield make_finding(_describe_down({host: fact}), (fact,), site=FaultSite(host=host), title=title)


def find_all_routers_down(case: FactIndex) -> RuleFinding | None:
    """Detect that every router is stopped or in the fault state. This rule requires at least two routers."""
    down, roles = _routers_down(case), case.derived(final_roles)
    routers = {*down, *(instance.where for instance in case.all(VrrpInUse) if instance.where)}
    is_working = any(
        event.kind in {EventKind.VRRP_MASTER, EventKind.VRRP_BACKUP}
        and not isinstance(down.get(host), ServiceState)
        for (host, _), event in roles.items()
    )
    if len(down) < max(len(routers), 2) or is_working:
        return None
    text = _describe_down(down)
    return make_finding(text, down.values(), title=f"no VRRP router is in service: {text}")


def find_flapping(case: FactIndex) -> Findings:
    """Find instances that repeatedly took over or failed, although no router was started or stopped."""
    restarts = {EventKind.VRRP_STARTED, EventKind.VRRP_STOPPED, EventKind.BOOT}
    times = (event.time_s for event in case.timeline.events if event.kind in restarts)
    planned = {round(time_s) for time_s in times if time_s is not None}
    for kind, change in (
        (EventKind.VRRP_MASTER, "became the master"),
        (EventKind.VRRP_FAULT, "entered the fault state"),
    ):
        changes: dict[tuple[str, str], dict[object, LogEvent]] = {}
        for event in recent_events(case.timeline, kind, DAY_S):
            second = round(event.time_s or 0)
            if planned.isdisjoint(range(second - _PLANNED_S, second + 3)):
                # keepalived can log one change twice, and several files can contain the same line.
                changes.setdefault((event.where, event.detail), {})[second or event.at] = event
        for (host, name), found in changes.items():
            last_s = max(event.time_s or 0 for event in found.values())
            events = [event for event in found.values() if last_s - (event.time_s or 0) <= DAY_S]
            if len(events) >= _MIN_CHANGES:
                text = f"the VRRP instance {name} on {name_nodes([host])} {change} {len(events)} times"
                yield make_finding(text, events[-_MIN_CHANGES:], title=text)
