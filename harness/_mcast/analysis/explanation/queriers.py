"""Explanations of missing queries: there is no querier, the querier has stopped, or its queries are lost.

Hosts send reports when they join a group and when they are queried, so without queries all table entries
expire (RFC 2236 section 3, RFC 2710 section 4). Each function yields a sequence of sentences, in which each
sentence explains the previous sentence.
"""

import math
from collections.abc import Iterable, Iterator

from _mcast.net.protocols.dialect import source_specific
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import HeaderCheck, SnoopingConfig
from _mcast.plan.types.model import ActionKind, Forgery
from _mcast.scenario.source.duration import text as seconds
from _mcast.text import join_names
from ..observations.model import Igmp, TableUpdate
from ..observations.phrases import format_time
from . import rules
from .filters import explain_filtered_queries
from .firewalls import describe_programs, trace_linux_state
from .path import path_between
from .port_faults import inactive_vlan_interface
from .reasons import Evidence, possible_cause, root_cause, transient_cause
from .shared_querier import explain_untagged_queries
from .steps import ExecutedStep
from .subject import UNSPECIFIED, TracedDatagram, link_effect
from .versions import describe_unsupported_queries
from .vxlans import trace_loss_on_vxlan

_DEFAULT_RESPONSE_S = 10.0
"""The default Query Response Interval, in seconds (RFC 2236 section 8.3, RFC 2710 section 7.3)."""


def trace_missing_queries(case: TracedDatagram, switch: str) -> Iterator[Evidence]:
    """Yield the reasons why a switch has received no query since its last query, or none at all."""
    queries = case.queries(switch)
    return trace_no_query_since(case, switch, queries[-1]) if queries else trace_never_queried(case, switch)


def trace_never_queried(case: TracedDatagram, switch: str) -> Iterator[Evidence]:
    """Explain why a switch has never received or sent a query."""
    domain = case.network.domain(switch)
    running: list[str] = []
    stopped: list[str] = []
    elsewhere: list[str] = []
    for device in case.network.queriers():
        runs = case.querier_of(device) is not None
        if _switch_of(case, device) not in domain:
            if runs:
                elsewhere.append(device)
        elif runs:
            running.append(device)
        elif case.network.last_querier_step(device, case.at_s, case.protocol) is not None:
            stopped.append(device)
    if running:
        yield from _queries_not_received(case, switch, running[0])
        return
    programs = describe_programs(
        case, *(host.name for host in case.network.plan.hosts if host.switch in domain)
    )
    has_program_queried = programs and any(map(case.queries, domain))
    querier = f"{case.protocol.upper()} querier"
    changed = _cite_missing_querier(case, switch, elsewhere)
    if stopped:
        yield root_cause(f"the querier on {stopped[0]} was {describe_querier_change(case, stopped[0])}")
    elif elsewhere and not has_program_queried:
        yield root_cause(_other_domain(case, switch, elsewhere) + changed)
    elif _other_protocol(case, switch) and not has_program_queried:
        present, missing = ("MLD", "IGMP") if case.protocol == "igmp" else ("IGMP", "MLD")
        yield root_cause(f"the network has an {present} querier but no {missing} querier{changed}")
    elif programs:
        yield root_cause(
            f"the scenario defines no {querier} in this network{changed}, and no query from a program has "
            f"reached {switch}"
        )
    else:
        yield root_cause(f"no switch, router or host in the network runs an {querier}{changed}")


def trace_unrecognised_querier(case: TracedDatagram, switch: str, query: Igmp) -> Iterator[Evidence]:
    """Explain why a switch knows no querier although it has received a query."""
    device = case.network.device_with(query.source)
    querier = case.network.querier_of(device, query.at_s, case.protocol) if device else None
    if device and (unsupported := describe_unsupported_queries(case, switch, device)):
        yield root_cause(
            f"{unsupported}, which {switch} receives but does not support",
            rules.UNKNOWN_MESSAGES[case.protocol],
        )
    elif querier is not None and (why := _why_not_processed(case, device, querier, switch)):
        yield why
    else:
        yield f"the last query was sent by {case.named(query.source)} at {format_time(query.at_s)}"
        yield from trace_no_query_since(case, switch, query)


def _cite_missing_querier(case: TracedDatagram, switch: str, elsewhere: Iterable[str]) -> str:
    """Cite the change that has left the receiver in a network without a querier, if there is one."""
    changes = case.network.changes
    if removed := changes.cite_snooping(sorted(case.network.domain(switch)), "querier"):
        return removed
    for device in elsewhere:
        if separated := changes.cite_separation(device, switch):
            return separated
    return changes.cite_move(case.receiver)


def _other_domain(case: TracedDatagram, switch: str, devices: list[str]) -> str:
    """Explain why the queriers in other broadcast domains do not serve a switch.

    The plan omits VLANs that no host reaches, so a switch may run queriers in more VLANs than those listed.
    """
    network, device = case.network, devices[0]
    there = _switch_of(case, device)
    place = device if device == there else f"{device} (attached to {there})"
    here_vlan, there_vlan = network.switches[switch].vlan, network.switches[there].vlan
    if here_vlan != there_vlan and there_vlan is not None:
        here = "this network" if here_vlan is None else f"VLAN {here_vlan}"
        if device == there:
            chassis = network.switches[device].chassis
            domains = (network.switches[name] for name in devices if name in network.switches)
            vlans = sorted({one.vlan for one in domains if one.chassis == chassis and one.vlan} - {here_vlan})
            listed = f"VLANs {join_names(list(map(str, vlans)))}" if vlans[1:] else f"VLAN {vlans[0]}"
            return (
                f"there is no querier in {here}; {chassis} runs a querier in {listed}, but a querier serves "
                "only its own VLAN"
            )
        return f"there is no querier in {here}; the querier on {place} serves only VLAN {there_vlan}"
    return (
        f"there is no querier in the broadcast domain of {switch}; the querier on {place} is not linked to it"
    )


def _other_protocol(case: TracedDatagram, switch: str) -> bool:
    other = "mld" if case.protocol == "igmp" else "igmp"
    devices = _possible_queriers(case, switch)
    return any(case.network.querier_of(device, case.at_s, other) is not None for device in devices)


def _possible_queriers(case: TracedDatagram, switch: str) -> list[str]:
    """Return the devices in a switch's network that may run a querier."""
    domain = case.network.domain(switch)
    return [device for device in case.network.queriers() if _switch_of(case, device) in domain]


def _switch_of(case: TracedDatagram, device: str) -> str:
    """Return the switch to which a host is connected, or the device itself if it is a switch."""
    return device if device in case.network.switches else case.network.hosts[device].switch


def describe_querier_change(case: TracedDatagram, device: str) -> str:
    """Describe when a querier was stopped: ``stopped at 60.0 s ("r1: querier off", line 14)``."""
    if case.cite(device, "querier"):
        return _describe_stop(case, device)
    step = case.network.last_querier_step(device, case.at_s, case.protocol)
    if step is None:
        return "disabled from the start"
    return f"{'stopped' if step.action.kind is ActionKind.STOP_QUERIER else 'started'} at {step.when}"


def _queries_not_received(case: TracedDatagram, switch: str, device: str) -> Iterator[Evidence]:
    """Explain why a switch does not receive the queries that another device's querier sends."""
    if why := explain_untagged_queries(case, device, switch) or trace_silent_querier(case, device):
        yield why
        return
    if lost := tuple(trace_lost_queries(case, device, switch)):
        yield root_cause(f"the queries from {device} do not reach {switch}")
        yield from lost
    else:
        yield f"{device} runs a querier, and no link or switch is known to drop its queries"


def trace_silent_querier(case: TracedDatagram, device: str) -> Evidence:
    """Explain why a device's querier sends no queries.

    Return an empty string if the querier does send queries or if the cause is unknown.
    """
    querier = case.querier_of(device)
    if querier is None:
        return ""
    if device in case.network.switches:
        config = case.behaviour(device)
        if config is not None and config.effective_querier() is None:
            return _why_inactive(case, device, config)
        if any(query.sent for query in case.queries(device)):
            return ""
    if querier.start_delay_s > case.at_s:
        delay = seconds(querier.start_delay_s)
        return transient_cause(f"the querier on {device} waits {delay} before it sends its first query")
    if (known := _other_querier(case, device, querier)) is not None:
        return root_cause(
            f"{device} sends no queries because it has treated {case.named(known.address)} as the elected "
            f"querier {case.since(known.at_s)}",
            rules.ELECTION[case.protocol],
        )
    return ""


def _other_querier(case: TracedDatagram, device: str, own: QuerierConfig) -> TableUpdate | None:
    """Return a device's latest querier table update if it shows that another device is the querier.

    Otherwise, return None.
    """
    known = [line for line in case.querier_lines(device) if line.present]
    return known[-1] if known and known[-1].address != str(own.address) else None


def _standby(case: TracedDatagram, switch: str, gone: str) -> Evidence:
    """Explain why a standby querier has not taken over from the former querier ``gone``.

    Return an empty string if there is no standby querier. A standby querier waits for the Other Querier
    Present Interval (RFC 9776 section 8.5), or forever if that interval is 0.
    """
    for device in _possible_queriers(case, switch):
        querier = case.querier_of(device)
        if querier is None or device == gone or not (why := trace_silent_querier(case, device)):
            continue
        known = _other_querier(case, device, querier)
        if known is None or case.network.device_with(known.address) != gone:
            return why
        queries = case.queries(_switch_of(case, device))
        query_times = [query.at_s for query in queries if query.source == known.address]
        elected = case.network.querier_of(gone, known.at_s, case.protocol) if gone else None
        if device in case.network.hosts and elected is not None and elected.supports_sources:
            querier = querier.adopting(elected.robustness, elected.advertised_interval_s)
        interval_s = querier.other_querier_present_interval_s
        until_s = max(query_times, default=known.at_s) + interval_s
        until = f"until {format_time(until_s)}" if interval_s else "indefinitely"
        return root_cause(
            f"the standby querier on {device} has not taken over because it treats "
            f"{case.named(known.address)} as the elected querier {until}",
            rules.ELECTION[case.protocol],
        )
    return ""


def _why_inactive(case: TracedDatagram, device: str, config: SnoopingConfig) -> Evidence:
    switch = case.network.switches[device]
    if not config.snooping:
        changed = case.cite(device, "snooping")
        return root_cause(f"the querier on {device} is inactive because snooping is disabled{changed}")
    if config.querier_yields_to_router_port and config.static_router_ports:
        port = case.towards(device, config.static_router_ports[0])
        return root_cause(
            (
                f"the querier on {device} is inactive because port {case.network.label(device, port)} "
                f"is a static router port{case.cite(device, 'router_ports')}"
            ),
            rules.setting(switch, config, "querier_yields_to_router_port"),
        )
    if config.querier_needs_address and config.querier is not None and config.querier.address.is_unspecified:
        if fault := inactive_vlan_interface(case.network, device):
            return root_cause(f"the querier on {device} is inactive because {fault}")
        return root_cause(
            f"the querier on {device} is inactive because it has no IP address to send queries from"
            + case.cite(device, "querier", "address"),
            rules.setting(switch, config, "querier_needs_address"),
        )
    return root_cause(f"the querier on {device} is inactive because hosts would reject its source address")


def trace_lost_queries(case: TracedDatagram, device: str, goal: str) -> Iterator[Evidence]:
    """Describe the link or switch, if any, that blocks queries from ``device`` to ``goal``."""
    querier = case.querier_of(device)
    way = path_between(case.network, device, goal, case.at_s)
    for index, cable in enumerate(way):
        before = way[index - 1].far
        if index and (lost := trace_loss_on_vxlan(case, before.device, before.port, cable.near.port)):
            yield from lost
            return
        passes, words = link_effect(case, cable, case.queries_of(querier))
        if passes is not True:
            if passes is None:
                yield possible_cause(f"queries can be lost because {words}")
            else:
                yield root_cause(f"queries are lost because {words}")
            return
        if why := explain_filtered_queries(case, way, index, querier):
            yield why
            return
        if querier is not None and (why := _why_not_processed(case, device, querier, cable.far.device)):
            yield why
            return


def _why_not_processed(case: TracedDatagram, device: str, querier: QuerierConfig, switch: str) -> Evidence:
    """Explain why a switch does not process a device's queries.

    Return an empty string if the switch does process the queries, or if ``switch`` names a host.
    """
    config = case.behaviour(switch) if switch in case.network.switches else None
    if config is None or not config.snooping or querier.router_alert:
        return ""
    section = rules.HEADERS[case.protocol]
    if not config.recognises(router_alert=False):
        return root_cause(
            f"{switch} treats the queries from {device} as ordinary data because they lack the "
            "Router Alert option",
            section,
        )
    if HeaderCheck.ROUTER_ALERT in config.checks:
        rule = rules.setting(case.network.switches[switch], config, "checks")
        return root_cause(
            f"{switch} drops the queries from {device} because they lack the Router Alert option",
            f"{section}; {rule}",
        )
    return ""


def trace_ignored_any_source_join(case: TracedDatagram, switch: str) -> Evidence:
    """Explain that a switch ignores any-source joins for a group in the source-specific multicast range."""
    return root_cause(
        f"{switch} ignores any-source joins for {case.group} because the group is in the "
        "source-specific multicast (SSM) range",
        rules.SSM_RANGE,
    )


def trace_missing_sources(case: TracedDatagram, switch: str) -> Iterator[Evidence]:
    """Yield an explanation if a switch ignores the receiver's reports because the reports list no sources.

    Hosts omit the source list when they receive queries of an older protocol version, even from a querier
    that lost the election.
    """
    config = case.behaviour(switch)
    wants_sources = config is not None and not config.any_source_in_ssm and source_specific(case.stream.group)
    if not wants_sources or not case.stream.source_specific:
        return
    if reason := trace_older_querier(case, switch):
        yield reason
        yield trace_ignored_any_source_join(case, switch)


def trace_older_querier(case: TracedDatagram, switch: str) -> Evidence:
    """Name the querier in a switch's network that makes the receiver omit its sources, or return ""."""
    for device in _possible_queriers(case, switch):
        querier = case.querier_of(device)
        if querier is not None and not querier.supports_sources and not trace_silent_querier(case, device):
            version = f"{case.protocol.upper()}v{querier.version}"
            return root_cause(
                f"{device} sends {version} queries, so {case.receiver} omits the sources from its reports",
                rules.OLDER_QUERIER[case.protocol],
            )
    return ""


# --- queries that have stopped ------------------------------------------------------------------------------


def trace_no_query_since(case: TracedDatagram, switch: str, last: Igmp) -> Iterator[Evidence]:
    """Explain why a switch has received no further query since the query ``last``."""
    if forged := forgery_of(case, last):
        forger, line = forged.action.target, forged.action.line
        yield root_cause(
            f"{forger} forged a query from {last.source} at {format_time(last.at_s)} (line {line})"
        )
        yield from _real_querier_silent(case, switch)
        return
    device = switch if last.sent else case.network.device_with(last.source)
    if not device:
        if last.source in UNSPECIFIED:
            yield from _single_query(case, switch, last)
        return
    yield from _querier_silent_since(case, switch, device, last)
    if standby := _standby(case, switch, device):
        yield standby


def _querier_silent_since(case: TracedDatagram, switch: str, device: str, last: Igmp) -> Iterator[Evidence]:
    if case.querier_of(device) is None:
        was_planned = case.network.querier_of(device, last.at_s, case.protocol) is not None
        if not was_planned and device in case.network.hosts and (programs := describe_programs(case, device)):
            yield f"that query came from a program ({programs}), whose query interval is unknown"
            yield from trace_lost_queries(case, device, switch)
            return
        if not was_planned and device in case.network.hosts and (linux := trace_linux_state(case, device)):
            yield linux
            return
        yield root_cause(f"the querier on {device} was {_describe_stop(case, device)}")
        return
    if case.network.configure_count and _switch_of(case, device) not in case.network.domain(switch):
        changed = case.network.changes.cite_separation(device, switch)
        yield root_cause(f"the querier on {device} is no longer linked to {switch}{changed}")
        return
    if why := trace_silent_querier(case, device):
        yield why
        return
    restart = case.last_step(device, ActionKind.RESTART_NODE, ActionKind.RESTART_SWITCH)
    if restart is not None and restart.at_s >= last.at_s:
        yield transient_cause(f"the querier {device} restarted at {restart.when}")
        yield from trace_lost_queries(case, device, switch)
        return
    lost = tuple(trace_lost_queries(case, device, switch))
    if lost:
        yield from lost
    elif (querier := case.querier_of(device)) is not None:
        interval = f"the querier on {device} sends a query every {seconds(querier.query_interval_s)}"
        if case.at_s - last.at_s <= querier.query_interval_s:
            yield transient_cause(f"{interval}, and the next query is not due yet")
        else:
            yield interval


def _describe_stop(case: TracedDatagram, device: str) -> str:
    """Describe the timeline step that stopped a device's querier, either directly or by reconfiguring the
    switch.
    """
    own = case.network.last_querier_step(device, case.at_s, case.protocol)
    configured = None
    for step in case.network.until(case.at_s):
        if step.action.kind is ActionKind.CONFIGURE and step.action.target == device:
            was_running = case.network.querier_of(device, math.nextafter(step.at_s, -math.inf), case.protocol)
            if was_running or not step.configure_number:
                configured = step
    steps = [step for step in (own, configured) if step is not None]
    if not steps:
        return "never enabled"
    last = max(steps, key=lambda step: step.at_s)
    if last.configure_number and (changed := case.cite(device, "querier")):
        return f"stopped at {format_time(last.at_s)}{changed}"
    return f"stopped at {last.when}"


def _single_query(case: TracedDatagram, switch: str, last: Igmp) -> Iterator[Evidence]:
    """Explain the origin of a query whose source address is 0.0.0.0.

    A switch sends such a query if it has no IP address, or after a topology change.
    """
    domain = case.network.domain(switch)
    hosts = (host.name for host in case.network.plan.querying_hosts if host.switch in domain)
    for device in (*domain, *hosts):
        querier = case.querier_of(device)
        if querier is not None and querier.address.is_unspecified:
            return
    for device in sorted(case.network.at(last.at_s).domain(switch)):
        querier = case.network.querier_of(device, last.at_s, case.protocol)
        if querier is not None and querier.address.is_unspecified:
            if device in case.network.domain(switch):
                yield root_cause(f"the querier on {device} was {_describe_stop(case, device)}")
            else:
                yield from _querier_silent_since(case, switch, device, last)
            return
    if describe_programs(case, *case.network.hosts) or trace_linux_state(case, *case.network.hosts):
        yield f"no querier of the scenario sends from {last.source}, but a host may have sent the query"
        return
    yield root_cause(f"the query from {last.source} was a one-off, and no querier sends from that address")


def _real_querier_silent(case: TracedDatagram, switch: str) -> Iterator[Evidence]:
    for device in _possible_queriers(case, switch):
        if why := trace_silent_querier(case, device):
            yield why
            return


def forgery_of(case: TracedDatagram, query: Igmp) -> ExecutedStep | None:
    """Return the timeline step that forged a query, or None if the query was not forged."""
    found, device = None, case.network.device_with(query.source)
    for step in case.network.steps:
        forgery: Forgery | None = step.action.forgery
        if forgery is None or str(forgery.source) != query.source:
            continue
        # A lab can record the query before its step, but only a forgery has the address of no device.
        has_begun = step.action.at_s <= query.at_s + case.network.history.guard_s
        if has_begun or (found is None and not device):
            found = step
    honest = bool(device) and case.network.querier_of(device, query.at_s, case.protocol) is not None
    return None if honest else found


def response_time_s(case: TracedDatagram, source: str) -> float:
    """Return the maximum response time of the querier at ``source``, or the RFC default if it is unknown."""
    querier = case.querier_of(case.network.device_with(source))
    return _DEFAULT_RESPONSE_S if querier is None else querier.max_response_s
