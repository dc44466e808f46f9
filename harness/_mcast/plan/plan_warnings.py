"""Warnings about input that is valid but probably unintended.

Examples are a setting for the wrong protocol, a switch that is a Linux bridge because it has no profile, and
an expectation that cannot fail. Warnings do not change the plan. Invalid input is reported as an error
instead.
"""

from collections.abc import Iterable, Iterator, Mapping
from itertools import product
from pathlib import Path
from typing import Any

from ..net.protocols.dialect import Dialect
from ..scenario.loader import LoadedVariant
from ..scenario.model import Scenario, VariantRole
from ..scenario.profiles import DataPlane, renamed
from ..scenario.sections.expectations import Bounds, Deliver, Load, Loss, LossResult, Reports
from ..scenario.sections.network import Network
from ..scenario.sections.queriers import QuerierTimes
from ..scenario.sections.switches import SnoopingSettings, SwitchSettings
from ..scenario.sections.tools import CorosyncUse
from ..scenario.sections.traffic import version_of
from ..scenario.sections.window import Window
from ..scenario.source.duration import text as seconds
from .relevance import depends_on_multicast
from .resolve.device_names import chassis_of, domain_name
from .resolve.names import DoubtfulWarning, Loc, Names, StrictWarning
from .settings.firewall import PlanWarning
from .settings.mld import shares_settings
from .topology.vlans import settings_of
from .types.implementations import Made
from .types.model import ActionKind, ExpectFound, Plan, PlanSwitch
from .workloads.shared_sockets import find_socket_sharing_streams
lazy from ..scenario.cluster_config.read import read
lazy from .fencing_assumptions import find_timeout_conflicts
lazy from .knet_warnings import find_narrow_paths

LONG_S = 120.0
"""The lab run time, in real seconds, at which a scenario without a ``speed`` setting gets a warning about its
length.
"""
_FAST, _FAST_WITH_BRIDGES = 100, 30
"""The highest speed-up factors that typical timers allow, for networks without and with Linux bridges.

The limit is lower with Linux bridges because the kernel sends at most one query per second.
"""
_TTL_ZERO = (
    'with "ttl: 0", datagrams to an IPv4 group never leave the sender; use "ttl: 1" to reach the subnet'
)
_ONLY_6 = "all groups in this scenario are IPv6 groups"
_RESPONSE_S = 10.0
"""The maximum delay, in real seconds, before a Linux host answers an IGMPv1 query (RFC 2236 section 4)."""


def warnings_of(variant: LoadedVariant, names: Names, plan: Plan) -> Iterator[PlanWarning]:
    """Yield all warnings about a variant, each with its location."""
    scenario = variant.scenario
    if without_profile := list(_without_a_profile(scenario.network)):
        is_doubtful = depends_on_multicast(plan)
        yield from map(StrictWarning._make, without_profile) if is_doubtful else without_profile
    yield from _renamed(scenario.network)
    yield from _access_vlans_of_trunks(scenario.network)
    yield from _doubtful(_surplus_switches(scenario.network, names))
    yield from _inactive_queriers(scenario, names, plan)
    yield from _duplicate_querier_addresses(scenario.network, names, plan)
    ineffective = (
        *_limits_without_effect(scenario.network, names, plan),
        *_protocol_mismatches(variant, names, plan),
    )
    # A setting without an effect can be the very fault that a variant reproduces.
    yield from (
        map(StrictWarning._make, ineffective) if variant.role is VariantRole.FAULT else _doubtful(ineffective)
    )
    yield from (
        (("traffic", stream.name, "ttl"), _TTL_ZERO) for stream in plan.streams if stream.is_host_local
    )
    yield from _doubtful(_expectations(variant))
    yield from _doubtful(_self_discoveries(plan))
    yield from _clusters(scenario)
    if any(tool.program == "corosync" for tool in plan.tools):
        yield from find_narrow_paths(plan)
        yield from find_timeout_conflicts(plan)
    yield from find_late_responses(plan)
    yield from _real_time(variant, plan)


def _doubtful(warnings: Iterable[PlanWarning]) -> Iterator[DoubtfulWarning]:
    """Mark warnings that mean that the run tests something other than the author has asked for.

    The other warnings describe a misconfiguration that the run reproduces faithfully.
    """
    return map(DoubtfulWarning._make, warnings)


def _clusters(scenario: Scenario) -> Iterator[PlanWarning]:
    """Warn about likely errors in a corosync configuration that corosync itself accepts silently."""
    for name, written in scenario.traffic.items():
        if isinstance(written, CorosyncUse) and written.config is not None:
            for remark in read(written.config, Path("config")).remarks:
                yield (
                    ("traffic", name, "config"),
                    f"line {remark.line} of the cluster configuration: {remark.message}",
                )


# --- the network --------------------------------------------------------------------------------------------


def _without_a_profile(network: Network) -> Iterator[PlanWarning]:
    """Warn about switches that have no vendor profile.

    Such a switch is a Linux bridge, which users often do not expect.
    """
    for name, switch in network.switches.items():
        if not {"profile", "emulated"} & switch.model_fields_set and not switch.real:
            message = (
                f"{name} has no profile, so it is a Linux bridge, which floods multicast until it detects a "
                'querier; for a different switch, set a profile such as "profile: juniper-ex" (run "mcast '
                'profiles" for a list)'
            )
            yield ("network", "switches", name), message


def _renamed(network: Network) -> Iterator[PlanWarning]:
    """Warn about switches that use the old name of a renamed profile, and give the reason for the rename."""
    for name, switch in network.switches.items():
        if message := renamed(switch.profile):
            yield ("network", "switches", name, "profile"), message


def _access_vlans_of_trunks(network: Network) -> Iterator[PlanWarning]:
    """Warn about trunk ports that set only the access VLAN (``vlan``), which has no effect on a trunk."""
    for section, name, switch in network.switch_entries():
        for label, port in switch.ports.items():
            if port.mode == "trunk" and port.model_fields_set & {"vlan", "vlans", "native"} == {"vlan"}:
                message = '"vlan" has no effect on a trunk; use "vlans" or "native" instead'
                yield ("network", section, name, "ports", label, "vlan"), message


def _surplus_switches(network: Network, names: Names) -> Iterator[PlanWarning]:
    """Warn when a node or router definition lists more switches to connect to than it defines hosts."""
    hosts = [
        (("network", "nodes", name), entry.member_of or name, entry.on)
        for name, entry in network.nodes.items()
    ]
    hosts += [
        (("network", "routers", name), name, (router.on,))
        for name, router in network.routers.items()
        if router.on
    ]
    for loc, name, written in hosts:
        count = len(names.several.get(name, (name,)))
        found = [place for text in written for place in _switches(text, names)]
        if len(found) > count:
            without = ", ".join(dict.fromkeys(found[count:]))
            defined = "1 host" if count == 1 else f"{count} hosts"
            yield (
                (*loc, "on"),
                (
                    f"{name} defines {defined} but lists {len(found)} switches, so none of its hosts is "
                    f"connected to {without}"
                ),
            )


def _switches(text: str, names: Names) -> tuple[str, ...]:
    name = text.partition(":")[0]
    return names.expanded(name, names.switches) or names.expanded(name, names.domains)


def _inactive_queriers(scenario: Scenario, names: Names, plan: Plan) -> Iterator[PlanWarning]:
    """Warn about queriers that do not run because snooping is disabled on their switch."""
    later = {step.set.switch for step in scenario.timeline if step.set is not None and step.set.snooping}
    switches = {switch.name: switch for switch in plan.switches}
    for section, name, written in scenario.network.switch_entries():
        device = names.several.get(name, (name,))[0]
        for vlan in names.vlans.get(device, (None,)):
            domain = domain_name(device, vlan)
            if switches[domain].behaviour[Dialect.IGMP].snooping or {device, domain} & later:
                continue
            levels = list(settings_of(written, vlan, ("network", section, name)))
            is_intended = plan.role == VariantRole.FAULT or any(item.snooping is False for item, _ in levels)
            for settings, loc in levels:
                if settings.querier:
                    message = (
                        f'the querier of {domain} does not run because snooping is off; set "snooping: on"'
                    )
                    warning = (*loc, "querier"), message
                    yield warning if is_intended else DoubtfulWarning._make(warning)


def _duplicate_querier_addresses(network: Network, names: Names, plan: Plan) -> Iterator[PlanWarning]:
    """Warn about switch queriers that use a host's address, because that host drops their queries.

    A host on a static router port of the querier is exempt, because it needs no membership.
    """
    hosts = {str(host.address): host for host in plan.hosts}
    entries = {
        device: ("network", section, name)
        for section, name, _ in network.switch_entries()
        for device in names.several.get(name, (name,))
    }
    for switch in plan.switches:
        querier = None if switch.is_bond else switch.behaviour[Dialect.IGMP].querier
        host = None if querier is None else hosts.get(str(querier.address))
        if host is None or switch.chassis not in entries:
            continue
        if host.switch == switch.name and host.port in switch.behaviour[Dialect.IGMP].static_router_ports:
            continue
        name = host.name
        message = (
            f"the querier of {switch.name} uses the same address as {name}, so {name} ignores its queries"
        )
        yield entries[switch.chassis], message


def _limits_without_effect(network: Network, names: Names, plan: Plan) -> Iterator[PlanWarning]:
    """Warn about limits on group memberships that have no effect because no socket on the node joins more
    than one group.
    """
    shared = find_socket_sharing_streams(plan.streams)
    joins = {(action.target, action.stream) for action in plan.actions if action.kind is ActionKind.JOIN}
    joins |= {(host, stream.number) for stream in plan.streams for host in stream.receivers}
    busy = {plan.host(host).node or host for host, number in joins if number in shared}
    for name, written in network.nodes.items():
        if written.igmp_max_memberships is not None and busy.isdisjoint(names.several.get(name, (name,))):
            message = (
                f"igmp_max_memberships has no effect because no socket on {name} joins more than one group; "
                'only the groups of one stream share a socket, so list them in one stream, as in "groups: '
                '239.1.1.1-239.1.1.33"'
            )
            yield ("network", "nodes", name, "igmp_max_memberships"), message


# --- IGMP and MLD -------------------------------------------------------------------------------------------


def _protocol_mismatches(variant: LoadedVariant, names: Names, plan: Plan) -> Iterator[PlanWarning]:
    """Warn about IGMP settings that appear to be intended for IPv6 groups."""
    versions = {version_of(traffic) for traffic in variant.scenario.traffic.values()}
    if 6 not in versions:
        return
    only_6 = versions == {6}
    network = variant.scenario.network
    switches = {switch.name: switch for switch in plan.switches}
    for name, written in network.switches.items():
        device = names.several.get(name, (name,))[0]
        for vlan in names.vlans.get(device, (None,)):
            planned = switches[domain_name(device, vlan)]
            for settings, loc in settings_of(written, vlan, ("network", "switches", name)):
                yield from _igmp_only_settings(variant, settings, loc, planned, only_6=only_6)
    if only_6:
        yield from _queriers(network)
        yield from _steps(variant, plan)


def _igmp_only_settings(
    variant: LoadedVariant, settings: SwitchSettings, loc: Loc, switch: PlanSwitch, *, only_6: bool
) -> Iterator[PlanWarning]:
    """Warn about switch settings that apply only to IGMP but were probably intended for MLD."""
    mld = switch.behaviour.get(Dialect.MLD)
    if shares_settings(switch) or mld is None:
        return
    set_for_mld = set() if settings.mld is None else settings.mld.model_fields_set
    for key in (*SnoopingSettings.model_fields, "querier"):
        value = getattr(settings, key)
        if value is None or key in set_for_mld:
            continue
        if key == "snooping" and value != mld.snooping:
            why = f"MLD snooping is {'on' if mld.snooping else 'off'} on this switch"
        elif key != "snooping" and value is not False and only_6:
            why = _ONLY_6
        else:
            continue
        yield (*loc, key), _igmp_only_message(variant, settings, loc, key, why)


def _igmp_only_message(variant: LoadedVariant, settings: SwitchSettings, loc: Loc, key: str, why: str) -> str:
    """Return the warning that a switch setting applies only to IGMP.

    The message quotes the setting's value, and abbreviates a list or mapping to "...".
    """
    has_parts = isinstance(getattr(settings, key), QuerierTimes | tuple)
    value = "..." if has_parts else variant.text((*loc, key))
    return f'{key} applies only to IGMP, and {why}; for MLD, use "mld: {{{key}: {value}}}"'


def _queriers(network: Network) -> Iterator[PlanWarning]:
    sections: tuple[tuple[str, Mapping[str, Any]], ...] = (
        ("routers", network.routers),
        ("nodes", network.nodes),
    )
    for section, hosts in sections:
        for name, host in hosts.items():
            loc = ("network", section, name)
            parts = (host, *(host.nics or {}).values())
            if host.querier and not any("mld_querier" in part.model_fields_set for part in parts):
                yield loc, f'{name} sends only IGMP queries, but {_ONLY_6}; for MLD, set "mld_querier: on"'
    for name, nodes in network.nodes.items():
        if nodes.igmp_version is not None and nodes.mld_version is None:
            place = ("network", "nodes", name, "igmp_version")
            yield (
                place,
                f"igmp_version applies only to IGMP, and {_ONLY_6}; for MLD, set mld_version to 1 or 2",
            )


def _steps(variant: LoadedVariant, plan: Plan) -> Iterator[PlanWarning]:
    own = {switch.chassis for switch in plan.switches if shares_settings(switch)}
    for index, step in enumerate(variant.scenario.timeline):
        loc: Loc = ("timeline", index)
        for key in ("start_querier", "stop_querier"):
            target = getattr(step, key)
            if target is not None and chassis_of(target) not in own:
                instead = key.replace("querier", "mld_querier")
                yield (*loc, key), f"{key} applies only to IGMP, and {_ONLY_6}; for MLD, use {instead}"
        if step.set is None or step.set.mld is not None or chassis_of(step.set.switch) in own:
            continue
        for key in step.set.model_fields_set - {"switch"}:
            place = (*loc, "set")
            yield (*place, key), _igmp_only_message(variant, step.set, place, key, _ONLY_6)


# --- expectations ------------------------------------------------------------------------------------------


def _expectations(variant: LoadedVariant) -> Iterator[PlanWarning]:
    expected, traffic = variant.scenario.expect, variant.scenario.traffic
    if not expected:
        example = (
            f'; add one, such as "expect: [{{deliver: {next(iter(traffic))}, result: all}}]"'
            if traffic
            else ""
        )
        yield ("scenario",), f"the scenario has no expectations, so a run can neither pass nor fail{example}"
    for index, expectation in enumerate(expected):
        loc: Loc = ("expect", index)
        for key, value in expectation:
            if isinstance(value, Bounds) and not value.at_least and value.at_most is None:
                yield (*loc, key), f'"{key}" can never fail, because every number is at least 0'
        match expectation:
            case Deliver(
                result=LossResult(loss=loss), duplicates=None, latency=None, jitter=None, reordered=None
            ):
                yield from _unfailing_bounds(loss, (*loc, "result"))
            case Load():
                yield from _unfailing_bounds(expectation, loc)
            case Reports(loss=Loss() as loss):
                yield from _unfailing_bounds(loss, (*loc, "loss"))
            case _:
                pass


def _self_discoveries(plan: Plan) -> Iterator[PlanWarning]:
    for index, found in enumerate(plan.expectations):
        if isinstance(found, ExpectFound) and len(found.hosts) == 1 and found.others == found.hosts:
            yield (
                ("expect", index),
                "this expectation can never fail, because a node does not discover itself",
            )


def _unfailing_bounds(bounds: Loss | Load, loc: Loc) -> Iterator[PlanWarning]:
    if not bounds.at_least and bounds.at_most in {None, 1.0}:
        yield loc, "this expectation can never fail, because its bounds allow any value from 0% to 100%"


# --- run time -----------------------------------------------------------------------------------------------


def _real_time(variant: LoadedVariant, plan: Plan) -> Iterator[PlanWarning]:
    """Warn if a lab run would take minutes because the scenario sets no speed.

    Scenarios that run installed programs are exempt, because installed programs must run in real time.
    So are those for which the default backend selects virtual time, because a run reports a missing kernel.
    """
    if "speed" in variant.scenario.model_fields_set or plan.duration_s < LONG_S:
        return
    if plan.backend in {"auto", "virtual"} or any(tool.made is Made.SYSTEM for tool in plan.tools):
        return
    if not plan.backend and (plan.booted_nodes or not plan.programs):
        return
    minutes = plan.duration_s / 60
    takes = f"{minutes:.0f} minute{'s' * (round(minutes) != 1)}"
    if plan.programs or plan.booted_nodes or plan.connections:
        subject = "programs" if plan.programs or plan.booted_nodes else "connections"
        message = (
            f"{subject} cannot run at a higher speed, so a real-time lab takes {takes}; "
            'use "mcast run --backend virtual" to skip idle time, and "speed: 1" to silence this warning'
        )
        yield _duration_location(variant), message
        return
    bridges = (switch for switch in plan.switches if switch.data_plane is DataPlane.LINUX_BRIDGE)
    queries = any(bridge.behaviour[Dialect.IGMP].querier for bridge in bridges)
    speed = _FAST_WITH_BRIDGES if queries else _FAST
    message = (
        f'no speed is set, so a lab run takes {takes} of real time; with "speed: {speed}" it takes '
        f"{seconds(round(plan.duration_s / speed, 1))}"
    )
    yield _duration_location(variant), message


def _duration_location(variant: LoadedVariant) -> Loc:
    """Return the location of the value in the scenario file that determines the duration of the run.

    If no single value determines the duration, return the location of the scenario's title.
    """
    if variant.scenario.duration is not None:
        return ("duration",)
    ends = [
        (expectation.until.offset_s, index)
        for index, expectation in enumerate(variant.scenario.expect)
        if isinstance(expectation, Window) and expectation.until is not None
    ]
    return ("expect", max(ends)[1], "until") if ends else ("scenario",)


# Warn if a scenario's ``speed`` leaves no time for the responses to IGMPv1 queries.


def find_late_responses(plan: Plan) -> Iterator[PlanWarning]:
    """Yield a warning if memberships can expire in a lab before its hosts respond to a query.

    A Linux host uses the fixed delay for IGMPv1 queries and, if it is forced to IGMPv1, for IGMPv3 queries.
    """
    kernel_hosts = [host for host in plan.nodes if Dialect.IGMP not in host.emulated]
    if not kernel_hosts:
        return
    has_v1_host = any(host.forced_version.get(Dialect.IGMP) == 1 for host in kernel_hosts)
    all_settings = [switch.behaviour for switch in plan.switches]
    all_settings += [action.behaviour for action in plan.actions]
    snooping = [igmp for settings in all_settings if (igmp := settings.get(Dialect.IGMP)) and igmp.snooping]
    queriers = [querier for igmp in snooping if (querier := igmp.effective_querier())]
    queriers += [own.config for host in plan.hosts if (own := host.querier.get(Dialect.IGMP))]
    query_intervals_s = {
        querier.query_interval_s
        for querier in queriers
        if querier.version == 1 or (querier.version == 3 and has_v1_host)
    }
    speeds = []
    for query_s, membership_s in product(
        query_intervals_s, {igmp.membership_interval_s for igmp in snooping}
    ):
        # With a smaller margin, the memberships also expire on a real network.
        if membership_s - query_s >= _RESPONSE_S and membership_s < plan.duration_s:
            speeds.append((membership_s - query_s) / _RESPONSE_S)
    if speeds and plan.speed > min(speeds):
        message = (
            f"Linux answers an IGMPv1 query within {_RESPONSE_S:g} s of real time, so memberships can expire "
            f"in a lab at this speed; use speed {min(speeds):.4g} or less, or the virtual backend"
        )
        yield ("speed",), message
