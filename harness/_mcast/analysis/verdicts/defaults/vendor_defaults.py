"""Decide which settings of a switch profile a verdict depends on.

Running the scenario again with other values would multiply the cost of every run. Instead, the records show
which mechanisms of each switch handled the traffic. For each setting, a rule checks whether the corresponding
mechanism was used.

As long as a querier keeps all snooping tables up to date, the rules assume that a switch forwards reports as
RFC 4541 requires. They also assume that the switch keeps its snooping entries for two query intervals if its
profile specifies this. Without these two assumptions, every passing verdict would list the corresponding
settings. The rules can therefore omit a decisive setting, which strict mode finds by trying its alternatives.
"""

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property
from ipaddress import ip_address

from _mcast.analysis.observations.history import History
from _mcast.net.protocols.dialect import Dialect, is_link_local_group, never_pruned, source_specific
from _mcast.net.protocols.effects import Unregistered
from _mcast.net.protocols.forwarding_rules import LINK_LOCAL_MACS
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.net.protocols.snooping_config import FloodUntil, RelayTo, SnoopingConfig
from _mcast.net.wire.ethernet import multicast_mac
from _mcast.net.wire.membership import Address
from _mcast.net.wire.pim import Hello
from _mcast.plan.types.model import Action, ActionKind, PlanHost, PlanStream
from _mcast.plan.types.routing import following_interfaces, proxy_upstreams
from _mcast.scenario.profiles import DataPlane
from ..paths import egress_ports, networks_until, reachable_switches
from .switch_activity import Activity, replay
lazy from ..filters.memberships import is_filtered

_SMALL_TABLE = 100
"""The number of groups from which the limits are reported. No profile has a lower limit for a switch."""
_FIRST_RESPONSE_S = 10.0
"""The time, in seconds, for which some switches keep flooding after the first query.

The value is the query's maximum response time.
"""


@dataclass(frozen=True, kw_only=True)
class Evaluated:
    """The multicast traffic that an expectation evaluates.

    ``inspected`` names the switches whose state the expectation checks. From ``isolated_s`` on, no working
    links lead to the receivers, so the activity of the switches is irrelevant.
    """

    groups: frozenset[Address] = frozenset()
    senders: frozenset[str] = frozenset()
    receivers: frozenset[str] = frozenset()
    receivers_are_members: bool = True
    inspected: frozenset[str] = frozenset()
    from_s: float
    until_s: float
    isolated_s: float = math.inf
    tolerated_s: float = 0.0
    """The time after ``from_s`` in which a loss cannot affect the result."""


class Domain:
    """The switches connected to the hosts that an expectation checks, and their IGMP or MLD activity."""

    def __init__(self, history: History, evaluated: Evaluated, dialect: Dialect) -> None:
        self._history = history
        self._plan = plan = history.plan
        self._evaluated = evaluated
        self.dialect = dialect
        self.receivers_are_members = evaluated.receivers_are_members
        self.covers_start = evaluated.from_s < _FIRST_RESPONSE_S
        self.inspected = evaluated.inspected
        tunnels = {vxlan.group for vxlan in plan.vxlans if evaluated.senders}
        self.groups = {
            group
            for group in evaluated.groups | tunnels
            if group.is_multicast and Dialect.of(group) is dialect and not never_pruned(group)
        }
        self._networks = networks_until(plan, evaluated.until_s)
        self._names: set[str] = set()
        self.egress_ports: dict[str, set[str]] = {}
        hosts: dict[str, PlanHost] = {}
        for network in self._networks:
            starts = {network.host(name).switch for name in evaluated.senders if self.groups}
            starts |= evaluated.inspected
            names = reachable_switches(network, starts) if starts else frozenset()
            self._names |= names
            hosts.update((host.name, host) for host in network.hosts if host.switch in names)
            if self.groups:
                for name, ports in egress_ports(network, evaluated.senders, evaluated.receivers).items():
                    self.egress_ports.setdefault(name, set()).update(ports)
        self._hosts = list(hosts.values())

    def depends_on(self, name: str, setting: str) -> bool:
        """Return whether changing a profile setting on the named switch could change the verdict."""
        if setting == "learn_router_from_pim" and self._has_hello_of_program(name):
            return True
        switch = self.switches.get(name)
        if switch is None or self._evaluated.isolated_s < self._evaluated.from_s:
            return False
        return any(self._uses(version, setting) for version in self._versions_of(switch))

    def _has_hello_of_program(self, switch: str) -> bool:
        """Return whether a switch has received a program's PIM hello. A test can read the router ports."""
        if not self._history.programs.executions:
            return False
        routers = map(self._plan.host, following_interfaces(self._plan.routes))
        planned = {querier.config.address for router in routers for querier in router.querier.values()}
        for hello in self._history.pim_hellos:
            source = ip_address(hello.source)
            is_received = hello.switch == switch and hello.at_s <= self._evaluated.until_s
            if is_received and self.dialect.matches_family(source) and source not in planned:
                return True
        return False

    def _versions_of(self, switch: _Switch) -> Iterator[_Switch]:
        """Yield a switch once for each configuration that a ``configure`` step gives it.

        The rules examine the first configuration of a switch, so each configuration takes that place.
        """
        yield switch
        later = (network.switch(switch.name).behaviour[self.dialect] for network in self._networks[1:])
        for config in dict.fromkeys(later):
            yield replace(switch, configs=(config, *switch.configs))

    def _uses(self, switch: _Switch, setting: str) -> bool:
        rule = _ALWAYS_ACTIVE.get(setting)
        if rule is not None:
            return rule(switch, self)
        # A setting without a rule is reported, so that a new setting cannot be overlooked.
        return switch.snoops and _WHILE_SNOOPING.get(setting, lambda *_: True)(switch, self)

    @cached_property
    def switches(self) -> dict[str, _Switch]:
        """The switches that can carry the traffic checked by the expectation and that support its protocol
        (IGMP or MLD).
        """
        groups = [str(group) for group in self.groups]
        changes: dict[str, list[SnoopingConfig]] = {}
        for action in self.actions:
            if self.dialect in action.behaviour:
                changes.setdefault(action.target, []).append(action.behaviour[self.dialect])
        until_s = min(self._evaluated.until_s, math.nextafter(self._evaluated.isolated_s, -math.inf))
        return {
            switch.name: _Switch(
                name=switch.name,
                configs=(switch.behaviour[self.dialect], *changes.get(switch.name, ())),
                on_path=bool(self.egress_ports.get(switch.name)),
                is_native=switch.data_plane is not DataPlane.EMULATED and not self._history.is_predicted,
                did=replay(
                    self._history.switches.until(switch.name, max(until_s, 0.0)),
                    self.dialect.value,
                    groups,
                    self.egress_ports.get(switch.name, ()),
                    self._evaluated.from_s + self._evaluated.tolerated_s,
                ),
            )
            for switch in self._plan.switches
            if switch.name in self._names and self.dialect in switch.behaviour
        }

    @cached_property
    def actions(self) -> list[Action]:
        """The timeline steps that affect the part of the network that the expectation checks.

        Steps after the end of the expectation's time window are excluded.
        """
        devices = self._names | {host.name for host in self._hosts}
        return [
            action
            for action in self._plan.actions
            if action.at_s <= self._evaluated.until_s and not devices.isdisjoint(action.devices)
        ]

    @cached_property
    def _kinds(self) -> set[ActionKind]:
        return {action.kind for action in self.actions}

    def saw(self, *kinds: ActionKind) -> bool:
        """Return whether the timeline contained a step of any of the given kinds."""
        return not self._kinds.isdisjoint(kinds)

    @cached_property
    def queriers(self) -> list[QuerierConfig]:
        """The configurations of the queriers that are active at any time in this part of the network."""
        started = {action.target for action in self.actions if action.kind is ActionKind.START_QUERIER}
        on_hosts = [
            querier.config
            for host in self._hosts
            if (querier := host.querier.get(self.dialect)) and (querier.on or host.name in started)
        ]
        return on_hosts + [querier for switch in self.switches.values() for querier in switch.queriers]

    @cached_property
    def is_steady(self) -> bool:
        """Whether a querier kept all snooping tables up to date, so that the switches' timeouts had no
        effect.
        """
        snooping = [switch.did for switch in self.switches.values() if switch.snoops]
        return (
            bool(self.queriers)
            and self._kinds <= {ActionKind.JOIN, ActionKind.LEAVE}
            and not any(did.member_aged or did.lacked_querier or did.lost_querier for did in snooping)
        )

    @cached_property
    def is_timing_visible(self) -> bool:
        """Whether the timing of the queries can affect the verdict."""
        snooping = [switch for switch in self.switches.values() if switch.snoops]
        return (
            not self.is_steady
            or bool(self.inspected)
            or self.saw(ActionKind.LEAVE)
            or any(host.emulated for host in self._hosts)
            or any(switch.waited_visibly for switch in snooping)
            or any(self.is_tight(switch.configs[0].membership_interval_s) for switch in snooping)
        )

    def is_tight(self, timeout_s: float) -> bool:
        """Return whether a timeout is shorter than twice the query interval of any querier."""
        return any(0 < timeout_s < 2 * querier.query_interval_s for querier in self.queriers)

    def outlasts(self, timeout_s: float) -> bool:
        """Return whether more than half of the given timeout has elapsed by the end of the expectation's time
        window.

        The result is true for a timeout of 0, so that an unverified "never expires" is reported too.
        """
        return 2 * self._evaluated.until_s > timeout_s

    @cached_property
    def withheld(self) -> bool:
        """Whether snooping stopped any switch from forwarding the checked traffic to a port that leads to a
        receiver.
        """
        return any(switch.did.withheld for switch in self.switches.values())

    @cached_property
    def streams(self) -> list[PlanStream]:
        """The streams that are sent to the multicast groups that the expectation checks."""
        return [stream for stream in self._plan.streams if stream.group in self.groups]

    @cached_property
    def uses_sources(self) -> bool:
        """Whether a receiver uses source-specific multicast for the evaluated traffic."""
        return any(stream.source_specific for stream in self.streams) or any(
            map(source_specific, self.groups)
        )

    @cached_property
    def may_have_ttl_1(self) -> bool:
        """Whether an evaluated IPv4 group can reach a switch with a TTL of 1.

        The TTL of a program or a VXLAN is unknown, and is 1 by default. Each router decrements it.
        """
        if self.dialect is not Dialect.IGMP:
            return False
        replies = (stream for tool in self._plan.tools for stream in tool.answers())
        streams = [stream for stream in (*self.streams, *replies) if stream.group in self.groups]
        if self._plan.programs or self.groups - {stream.group for stream in streams}:
            return True
        routers = {self._plan.host(route.came_in).owner for route in self._plan.routes}
        return any(stream.ttl <= 1 + len(routers) for stream in streams)

    @cached_property
    def hosts_check_sources(self) -> bool:
        """Whether a host or a packet filter may discard a query because of its source address."""
        for network in self._networks:
            for name in (host.name for host in self._hosts):
                host = network.host(name)
                if host.emulated or host.firewall or network.switch(host.switch).filters:
                    return True
        return any(host.owner in self._plan.linux_hosts for host in self._hosts)

    @cached_property
    def shares_mac(self) -> bool:
        """Whether an evaluated group maps to the same multicast MAC address as another group."""
        own = {multicast_mac(group) for group in self.groups}
        all_groups = {stream.group for stream in self._plan.streams} | {
            tool.heard_group for tool in self._plan.tools
        }
        return (
            len(own) < len(self.groups)
            or any(mac.startswith(LINK_LOCAL_MACS) for mac in own)
            or any(multicast_mac(group) in own for group in all_groups - self.groups if group.is_multicast)
        )

    @cached_property
    def has_zero_querier(self) -> bool:
        """Whether any query is sent from the unspecified address (0.0.0.0 or ``::``)."""
        sources = [querier.address for querier in self.queriers]
        sources += [action.forgery.source for action in self.actions if action.forgery is not None]
        return any(source.is_unspecified for source in sources)

    @cached_property
    def following_routers(self) -> dict[str, QuerierConfig]:
        """The router interfaces whose routes follow memberships, with their querier configurations."""
        names = following_interfaces(self._plan.routes)
        hosts = (host for host in self._hosts if host.name in names and self.dialect in host.querier)
        return {host.name: host.querier[self.dialect].config for host in hosts}

    @cached_property
    def has_pim(self) -> bool:
        """Whether a host sent a PIM hello. A router's hellos matter only if it can lose the election."""
        pim_routers = self.following_routers.keys() - proxy_upstreams(self._plan.routes).keys()
        if pim_routers and len(self.queriers) > len(pim_routers):
            return True
        if any(route.downstream for route in self._plan.routes if route.goes_out in self.following_routers):
            return True
        return any(action.forgery and isinstance(action.forgery.message, Hello) for action in self.actions)

    @cached_property
    def has_unusual_headers(self) -> bool:
        """Whether an IGMP or MLD message may lack a header field that the RFCs require."""
        return (
            self.saw(ActionKind.FORGE)
            or any(not querier.router_alert for querier in self.queriers)
            or any(host.emulated for host in self._hosts)
        )

    @cached_property
    def mixes_versions(self) -> bool:
        """Whether any device is limited to an older version of IGMP or MLD."""
        newest = self.dialect.records_version
        return any(host.emulated or host.forced_version for host in self._hosts) or any(
            config.newest_version < newest for switch in self.switches.values() for config in switch.configs
        )

    @cached_property
    def uses_newest_version(self) -> bool:
        """Whether hosts send IGMPv3 or MLDv2 reports, because no older querier makes them fall back."""
        newest = self.dialect.records_version
        versions = {querier.version for querier in self.queriers}
        return not versions or newest in versions or self.filters_membership

    @cached_property
    def filters_membership(self) -> bool:
        """Whether a packet filter drops queries or reports, which is harmless only without snooping."""
        queriers = {querier.address for querier in self.queriers}
        filtered = []
        for network in self._networks:
            hosts = (network.host(host.name) for host in self._hosts)
            filtered += [
                (network, host) for host in hosts if host.firewall or network.switch(host.switch).filters
            ]
        if not filtered:
            return False
        return any(
            is_filtered(network, host, group, queriers) for network, host in filtered for group in self.groups
        )


@dataclass(frozen=True, kw_only=True)
class _Switch:
    name: str
    configs: tuple[SnoopingConfig, ...]
    """The switch's initial snooping configuration, followed by the configurations that timeline
    steps apply.
    """
    on_path: bool
    is_native: bool
    did: Activity

    @cached_property
    def has_snooping(self) -> bool:
        return any(config.snooping for config in self.configs)

    @property
    def snoops(self) -> bool:
        return not self.is_native and self.has_snooping

    @cached_property
    def queriers(self) -> list[QuerierConfig]:
        return [querier for config in self.configs if (querier := config.effective_querier())]

    @property
    def waited_visibly(self) -> bool:
        """Whether traffic reached a port that leads to a receiver only because the switch floods until it
        knows of a querier.
        """
        return self.did.awaited_querier and self.did.needed_flooding

    def enabled_queriers(self) -> Iterator[QuerierConfig]:
        """Yield the queriers that are configured on the switch, including queriers that never
        send a query.
        """
        return (config.querier for config in self.configs if config.querier is not None)


def _snooping(switch: _Switch, domain: Domain) -> bool:
    if switch.is_native:
        return False
    if switch.name in domain.inspected or any(switch.enabled_queriers()):
        return True
    if switch.configs[0].snooping:
        return switch.did.withheld or _relays(switch, domain)
    would_deliver = domain.is_steady and not (domain.withheld or domain.filters_membership)
    return switch.on_path and not (would_deliver and _only_members(domain))


def _only_members(domain: Domain) -> bool:
    return domain.receivers_are_members and not domain.saw(ActionKind.LEAVE)


def _newest_version(switch: _Switch, domain: Domain) -> bool:
    """Return whether the verdict could change if the switch ignored IGMPv3 or MLDv2 reports.

    The groups would then be unregistered, which members do not notice if the switch floods such groups.
    """
    config = switch.configs[0]
    awaits_querier = config.flood_until is not FloodUntil.NEVER and not domain.queriers
    would_flood = awaits_querier or config.unregistered is Unregistered.FLOOD
    is_visible = not would_flood or domain.withheld or not domain.receivers_are_members
    is_checked = switch.name in domain.inspected or (switch.on_path and is_visible)
    return domain.mixes_versions or (is_checked and domain.uses_newest_version)


def _query_source(switch: _Switch, domain: Domain) -> bool:
    """Return whether another device, or an expectation, can react to the source address of the queries."""
    has_observer = len(domain.switches) > 1 or len(domain.queriers) > 1 or bool(domain.inspected)
    return any(switch.enabled_queriers()) and (has_observer or domain.hosts_check_sources)


def _querier(switch: _Switch, domain: Domain) -> bool:
    if switch.configs[0].querier is not None:
        return True
    could_help = domain.withheld or any(other.did.needed_flooding for other in domain.switches.values())
    return not domain.is_steady and (could_help or bool(domain.inspected))


def _flood_until(switch: _Switch, domain: Domain) -> bool:
    did = switch.did
    could_have_flooded = (
        did.lacked_querier or (did.unregistered and did.lacked_router_port) or domain.covers_start
    )
    return switch.waited_visibly or (did.withheld and could_have_flooded)


def _membership_interval(switch: _Switch, domain: Domain) -> bool:
    timeout_s = switch.configs[0].membership_interval_s
    if not (switch.on_path or switch.name in domain.inspected):
        return False
    unrefreshed = switch.did.lacked_querier or switch.did.lost_querier or domain.is_tight(timeout_s)
    return switch.did.member_aged or (unrefreshed and domain.outlasts(timeout_s))


def _router_port_interval(switch: _Switch, domain: Domain) -> bool:
    if len(domain.switches) == 1 and not domain.inspected and domain.receivers_are_members:
        return False
    return switch.did.lost_querier or domain.is_tight(switch.configs[0].router_port_interval_s)


def _relays(switch: _Switch, domain: Domain) -> bool:
    """Return whether the verdict can depend on the ports to which a switch forwards membership reports.

    The choice of ports affects only other switches.
    """
    others = [other for other in domain.switches.values() if other is not switch and other.snoops]
    relays_to_all = RelayTo.ALL in {switch.configs[0].relay_reports_to, switch.configs[0].relay_records_to}
    if relays_to_all:
        return bool(others) and switch.did.lacked_querier
    return any(other.did.withheld for other in others) and switch.did.lacked_querier


def _leaves(switch: _Switch, domain: Domain) -> bool:
    affected = switch.on_path or switch.name in domain.inspected or bool(switch.queriers)
    return affected and domain.saw(ActionKind.LEAVE, ActionKind.FORGE)


def _limits(switch: _Switch, _: Domain) -> bool:
    config = switch.configs[0]
    smallest = min(filter(None, (config.most_groups, config.most_groups_per_port, _SMALL_TABLE)))
    return len(switch.did.groups) >= smallest


def _query_timing(switch: _Switch, domain: Domain) -> bool:
    return bool(switch.queriers) and domain.is_timing_visible


def _response_time(switch: _Switch, domain: Domain) -> bool:
    relearns = domain.saw(ActionKind.START_QUERIER, ActionKind.RESTART_SWITCH, ActionKind.TOPOLOGY_CHANGE)
    waits = any(other.waited_visibly or other.did.member_aged for other in domain.switches.values())
    return bool(switch.queriers) and (relearns or waits or bool(domain.inspected))


def _startup(switch: _Switch, domain: Domain) -> bool:
    return bool(switch.queriers) and (
        bool(domain.inspected) or domain.saw(ActionKind.LEAVE, ActionKind.STOP_QUERIER)
    )


def _robustness(switch: _Switch, domain: Domain) -> bool:
    return bool(switch.queriers) and (bool(domain.inspected) or switch.did.lost_querier)


def _election(switch: _Switch, domain: Domain) -> bool:
    return switch.did.lost_querier and (
        bool(switch.queriers) or switch.did.awaited_querier or bool(domain.inspected)
    )


def _queries_on_link_up(switch: _Switch, domain: Domain) -> bool:
    """Return whether a query after link-up could have ended a loss. A querier sends that query anyway."""
    if not domain.withheld or (switch.queriers and len(domain.queriers) == len(switch.queriers)):
        return False
    return any(
        action.kind is ActionKind.LINK_UP and switch.name in action.devices for action in domain.actions
    )


def _yields_to_any_querier(switch: _Switch, domain: Domain) -> bool:
    """Return whether the switch can win an election against another querier, with a visible effect."""
    own = {querier.address for querier in switch.queriers}
    others = {querier.address for querier in domain.queriers} - own
    can_win = bool(own) and any(int(address) > min(map(int, own)) for address in others)
    return can_win and (domain.is_timing_visible or domain.withheld or not domain.receivers_are_members)


def _topology_change(_: _Switch, domain: Domain) -> bool:
    return domain.saw(ActionKind.TOPOLOGY_CHANGE)


EXACT_RULES = frozenset(
    {"querier_needs_address", "learn_router_from_zero", "querier_defaults.zero_address_wins"}
)
"""The settings that a run has not used only if no switch had any occasion to apply them.

Changing any number of these unused settings gives the same run. The other rules estimate the effect of one
change, which does not rule out an effect in combination.
"""
_Rule = Callable[[_Switch, Domain], bool]
_ALWAYS_ACTIVE: dict[str, _Rule] = {"snooping": _snooping, "mld_snooping": _snooping}
_WHILE_SNOOPING: dict[str, _Rule] = {
    "newest_version": _newest_version,
    "querier": _querier,
    "querier_needs_address": lambda switch, _: any(
        querier.address.is_unspecified for querier in switch.enabled_queriers()
    ),
    "queries_from_zero": _query_source,
    "querier_yields_to_router_port": lambda switch, _: any(
        config.querier and config.static_router_ports for config in switch.configs
    ),
    "unregistered": lambda switch, _: switch.did.unregistered,
    "flood_until": _flood_until,
    "explicit_unregistered": _flood_until,
    "membership_interval": _membership_interval,
    "last_member_interval": _leaves,
    "last_member_count": _leaves,
    "fast_leave": _leaves,
    "lookup": lambda switch, domain: switch.on_path and (domain.shares_mac or domain.uses_sources),
    "source_filtering": lambda switch, domain: switch.on_path and domain.uses_sources,
    "any_source_in_ssm": lambda _, domain: any(map(source_specific, domain.groups)),
    "floods_link_groups": lambda _, domain: any(map(is_link_local_group, domain.groups)),
    "floods_ttl_1": lambda switch, domain: switch.did.withheld and domain.may_have_ttl_1,
    "queries_on_link_up": _queries_on_link_up,
    "yields_to_any_querier": _yields_to_any_querier,
    "most_groups": _limits,
    "most_groups_per_port": _limits,
    "above_most_groups": _limits,
    "checks": lambda _, domain: domain.has_unusual_headers,
    "router_port_interval": _router_port_interval,
    "learn_router_from_zero": lambda _, domain: domain.has_zero_querier,
    "learn_router_from_pim": lambda _, domain: domain.has_pim,
    "relay_reports_to": _relays,
    "relay_records_to": _relays,
    "report_suppression": _leaves,
    "on_topology_change": _topology_change,
    "topology_change_queries": _topology_change,
    "querier_defaults.version": lambda switch, domain: (
        bool(switch.queriers)
        and (
            domain.uses_sources
            or domain.mixes_versions
            or bool(domain.inspected)
            or domain.saw(ActionKind.LEAVE)
        )
    ),
    "querier_defaults.query_interval": _query_timing,
    "querier_defaults.max_response": _response_time,
    "querier_defaults.robustness": _robustness,
    "querier_defaults.startup_interval": _startup,
    "querier_defaults.startup_count": _startup,
    "querier_defaults.start_delay": _query_timing,
    "querier_defaults.other_querier_interval": _election,
    "querier_defaults.zero_address_wins": lambda _, domain: domain.has_zero_querier,
}
