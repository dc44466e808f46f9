"""Candidate changes on switches and their links: snooping, queriers, resets to defaults, VLANs and MTUs."""

from collections.abc import Iterator
from itertools import chain

from pydantic import BaseModel

from _mcast.net.protocols.dialect import Dialect
from _mcast.net.protocols.querier_config import QuerierConfig
from _mcast.plan.topology.numbering import device_names
from _mcast.plan.types.model import ActionKind, Plan, PlanSwitch
from _mcast.scenario.sections.network import Link, Network
from _mcast.scenario.sections.switches import Switch
from .model import CandidateChange, Place, Risk, single_change

_NO_SETTINGS = frozenset(
    {
        "profile",
        "emulated",
        "count",
        "vlans",
        "on",
        "vlan",
        "address",
        "address6",
        "mtu",
        "port",
        "starts",
        "nics",
        "routes",
        "bond",
        "name",
        "svi_unit",
        "tagged",
        "ports",
        "acls",
        "acl_in",
        "acl_out",
        "lines",
        "stp",
        "state",
        "svi",
        "private",
        "mlag_peer",
        "vlan_aware",
        "vlan_snooping",
        "forward_firewall",
    }
)
"""The scenario keys that describe the identity and topology of a switch or router.

These keys are not settings, so a fix never resets them to their defaults.
"""
_TIMES = frozenset({"query_interval", "max_response", "robustness", "startup_interval"})
"""The scenario keys of the querier timers.

The default timers are consistent with each other and with the switch timeouts.
"""
_SHORT_QUERY_INTERVAL_S = 60
"""The shortest default query interval among the platforms."""


def switch_changes(network: Network, plan: Plan) -> Iterator[CandidateChange]:
    """Yield the candidate changes for switches, router queriers, trunks and MTUs."""
    return chain(
        _resets_to_defaults(network),
        _hosts_of_queriers(network, plan),
        _switches(network, plan),
        _queriers(network, plan),
        _shorter_query_intervals(network, plan),
        _links(network),
        _sizes(network, plan),
        _routers(network),
        _vxlans(network),
    )


def _hosts_of_queriers(network: Network, plan: Plan) -> Iterator[CandidateChange]:
    """Propose a router port for a host that drops its bridge's queries because they come from its address."""
    for section, name, written in network.switch_entries():
        for host in plan.hosts:
            if host.name not in network.nodes or host.name in (written.router_ports or ()):
                continue
            bridge = plan.switch(host.switch)
            if bridge.chassis != name or not bridge.queries_from(host.address):
                continue
            ports = ", ".join((*(written.router_ports or ()), host.name))
            text = f"forward all groups on {name} to its own host, {host.name}"
            yield single_change(("network", section, name, "router_ports"), f"[{ports}]", text, Risk.NONE)


def _switches(network: Network, plan: Plan) -> Iterator[CandidateChange]:
    for section, name, written in network.switch_entries():
        if written.lacks_vlan_snooping:
            continue  # bridge_changes covers these bridges
        for place, domains, where in _domains(name, written, plan):
            yield from _snooping_changes(("network", section, name, *place), domains, where)


def _domains(name: str, written: Switch, plan: Plan) -> Iterator[tuple[Place, tuple[PlanSwitch, ...], str]]:
    """Yield the broadcast domains of a switch definition: either the whole switch or each of its VLANs.

    Each item holds the domain's key path within the definition, the matching switches in the plan, and a
    display name.
    """
    names = set(device_names(name, written.count))
    own = [switch for switch in plan.switches if switch.chassis in names]
    called = name if written.count is None else f"{name}1"
    if written.count is not None and written.count > 1:
        called = f"{name}1 to {name}{written.count}"
    if not written.vlans or written.lacks_vlan_snooping:
        yield (), tuple(own), called
        return
    for vlan in written.vlans:
        if of_vlan := tuple(switch for switch in own if switch.vlan == vlan):
            yield ("vlans", str(vlan)), of_vlan, f"{called} in VLAN {vlan}"


def _snooping_changes(loc: Place, switches: tuple[PlanSwitch, ...], where: str) -> Iterator[CandidateChange]:
    of_mld = [switch.behaviour.get(Dialect.MLD) for switch in switches]
    if any(mld is not None and mld.snooping and mld.querier is None for mld in of_mld):
        yield single_change((*loc, "mld", "querier"), "on", f"enable an MLD querier on {where}", Risk.NONE)
    behaviours = [switch.behaviour[Dialect.IGMP] for switch in switches]
    if not all(igmp.snooping for igmp in behaviours):
        text = f"enable snooping on {where}"
        yield single_change((*loc, "snooping"), "on", text, Risk.SOME)
    if not any(igmp.snooping for igmp in behaviours):
        changes = (((*loc, "snooping"), "on"), ((*loc, "querier"), "on"))
        yield CandidateChange(
            text=f"enable snooping and a querier on {where}", risk=Risk.SOME, changes=changes
        )
        return
    queriers = [igmp.querier for igmp in behaviours]
    if not all(queriers):
        yield single_change((*loc, "querier"), "on", f"enable a querier on {where}", Risk.NONE)
    elif any(querier is not None and querier.address.is_unspecified for querier in queriers):
        text = f"give the querier on {where} a source address"
        yield single_change((*loc, "querier", "address"), "null", text, Risk.NONE)
    text = f"disable snooping on {where}"
    about = "all multicast is then flooded to every port"
    yield single_change((*loc, "snooping"), "off", text, Risk.MUCH, about)


def _resets_to_defaults(network: Network) -> Iterator[CandidateChange]:
    """Propose resetting each explicit switch or querier setting to its default."""
    for section in ("switches", "bridges", "routers"):
        for name, entry in getattr(network, section).items():
            yield from _reset_settings(("network", section, name), entry, name)
            for number, vlan in (getattr(entry, "vlans", None) or {}).items():
                place = ("network", section, name, "vlans", str(number))
                yield from _reset_settings(place, vlan, f"{name} in VLAN {number}")


def _reset_settings(place: Place, entry: BaseModel, where: str) -> Iterator[CandidateChange]:
    for key in sorted(entry.model_fields_set - _NO_SETTINGS):
        value = getattr(entry, key)
        if key == "storm_control" and value and set(value) <= set(getattr(entry, "ports", ())):
            continue  # port_changes covers the limits of named ports
        is_filter = key == "refused_groups"
        if is_filter and isinstance(entry, Switch) and any(map(entry.groups_refused_on, entry.ports)):
            continue  # port_changes covers the filters of named ports
        if isinstance(value, BaseModel):
            yield from _reset_settings(
                (*place, key), value, f"the {'MLD settings' if key == 'mld' else key} of {where}"
            )
        elif value is not None and key not in {"snooping", "querier"}:  # these have dedicated changes
            risk = Risk.NONE if key in _TIMES else Risk.SOME
            yield single_change((*place, key), "null", f"reset {key} to its default on {where}", risk)


def _links(network: Network) -> Iterator[CandidateChange]:
    """Propose allowing all VLANs on each trunk that has a restricted VLAN list."""
    for index, link in enumerate(network.links if isinstance(network.links, tuple) else ()):
        if isinstance(link, Link) and link.vlans is not None:
            text = f"allow all VLANs on the link {' - '.join(link.between)}"
            yield single_change(("network", "links", index, "vlans"), "null", text, Risk.NONE)


def _queriers(network: Network, plan: Plan) -> Iterator[CandidateChange]:
    """Propose that routers ignore queries from other subnets, if the scenario forges packets."""
    if not any(action.kind is ActionKind.FORGE for action in plan.actions):
        return
    for name in network.routers:
        text = f"configure {name} to ignore queries from other subnets"
        yield single_change(
            ("network", "routers", name, "querier", "ignores_queries"), "off-subnet", text, Risk.SOME
        )


def _shorter_query_intervals(network: Network, plan: Plan) -> Iterator[CandidateChange]:
    """Propose a shorter query interval where memberships or router ports expire between queries."""
    settings = [switch.behaviour[Dialect.IGMP] for switch in plan.switches if not switch.is_bond]
    snooping = [igmp for igmp in settings if igmp.snooping]
    kept = {igmp.membership_interval_s for igmp in snooping} | {
        igmp.router_port_interval_s for igmp in snooping
    }
    shortest_s = min(kept - {0}, default=0)
    often = f"{min(_SHORT_QUERY_INTERVAL_S, int(shortest_s / 2))}s"
    for place, written, querier, where in _active_queriers(network, plan):
        if querier.query_interval_s + querier.max_response_s > shortest_s > 0:
            change = (
                ((*place, "querier", "query_interval"), often)
                if isinstance(written, BaseModel)
                else ((*place, "querier"), f"{{query_interval: {often}}}")
            )
            yield CandidateChange(
                text=f"set the query interval to {often[:-1]} s on {where}", risk=Risk.NONE, changes=(change,)
            )


def _active_queriers(network: Network, plan: Plan) -> Iterator[tuple[Place, object, QuerierConfig, str]]:
    """Yield the location, scenario value, planned configuration and display name of each querier."""
    for section, name, written in network.switch_entries():
        for place, domains, where in _domains(name, written, plan):
            entry = (written.vlans or {})[int(place[-1])] if place else written
            for querier in [switch.behaviour[Dialect.IGMP].querier for switch in domains][:1]:
                if querier is not None:
                    yield ("network", section, name, *place), entry.querier, querier, where
    for host in plan.routers:
        if host.name in network.routers and (querying := host.querier.get(Dialect.IGMP)) is not None:
            own = network.routers[host.name].querier
            yield ("network", "routers", host.name), own, querying.config, host.name


def _sizes(network: Network, plan: Plan) -> Iterator[CandidateChange]:
    """Propose using the largest MTU in the network on all ports and nodes."""
    mtus = {host.mtu for host in plan.hosts} | {port.mtu for switch in plan.switches for port in switch.ports}
    if len(mtus) == 1:
        return
    written = list(_written_mtus(network))
    yield CandidateChange(
        text=f"set the MTU to {max(mtus)} on every port and node",
        risk=Risk.SOME,
        changes=((("network", "mtu"), str(max(mtus))), *((place, "null") for place in written)),
        about="every device on the path must support this MTU",
    )


def _written_mtus(network: Network) -> Iterator[Place]:
    for section in ("switches", "bridges", "routers", "nodes"):
        for name, entry in getattr(network, section).items():
            for key in ("mtu", "port_mtu"):
                if getattr(entry, key, None) is not None:
                    yield ("network", section, name, key)
            for label, port in getattr(entry, "ports", {}).items():
                if port.mtu is not None:
                    yield ("network", section, name, "ports", label, "mtu")
    if isinstance(network.links, tuple):
        for index, link in enumerate(network.links):
            if getattr(link, "mtu", None) is not None:
                yield ("network", "links", index, "mtu")


def _routers(network: Network) -> Iterator[CandidateChange]:
    for name, router in network.routers.items():
        if router.nics is not None and router.routes is not True and not router.proxy:
            text = f"enable multicast routing on {name}"
            about = "every group is then forwarded to every network"
            yield single_change(("network", "routers", name, "routes"), "on", text, Risk.SOME, about)


def _vxlans(network: Network) -> Iterator[CandidateChange]:
    for name, vxlan in network.vxlans.items():
        if vxlan.on_port:
            text = f"attach {name} to the bridge on every hypervisor"
            yield single_change(("network", "vxlans", name, "on_port"), "null", text, Risk.NONE)
