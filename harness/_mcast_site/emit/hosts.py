"""Generates the commands for the parts of a fix that change hosts or the cluster configuration."""

import re
import shlex
from collections.abc import Iterator, Mapping
from dataclasses import replace

from _mcast.net.protocols.firewall.names import PROTOCOLS
from _mcast.net.protocols.firewall.nft_statements import NftStatement, join_tokens, statements
from _mcast.plan.topology.numbering import device_names
from _mcast.plan.types.model import Plan
from _mcast.scenario.model import Scenario
from _mcast.scenario.profiles import Profile
from _mcast.scenario.sections.bonds import Bond
from _mcast.scenario.sections.firewall import Firewall
from _mcast.scenario.sections.network import Network, Nodes
from _mcast.scenario.sections.tools import CorosyncUse
from ..model.openings import MANAGED_TABLES, TRANSLATED_ZONES, Opening, firewalld_commands, nft_arguments
from . import data
from .cluster_steps import cluster_steps, fence_delay_steps
from .model import ChangeKind
from .network import DeviceCommands, commands_for_changes
from .steps import ChangeStep, Steps, build_step
from .substitution import TemplateValues

_IMPORTED_NIC = re.compile(r"eth0|link\d+|qdevice")
"""Matches the names that the importer gives to interfaces, whatever they are called on the real host."""
_OPENING = re.compile(
    r"INPUT (?:-d (?P<group>[\d./]+)|-p (?P<protocol>igmp|tcp|udp|\d+)(?: --dport (?P<ports>\d+(?::\d+)?))?)"
    r" -j ACCEPT"
)
_ZONE_NOTE = "add --zone if the interface is not in the default zone, and repeat the command with --permanent"
_INSERTION = re.compile(r"(?:(?P<program>ip6?tables\S*) )?(?P<table>-t \w+ )?-I (?P<rule>.*)")
"""Matches an iptables rule that is inserted at the top of a chain, with or without the program name."""


def commands_between(
    before: Scenario,
    after: Scenario,
    other: str = "",
    plans: tuple[Plan, Plan] | None = None,
    profiles: Mapping[str, Profile] | None = None,
) -> tuple[DeviceCommands, ...]:
    """Return the commands for all differences between two scenarios that have the same devices.

    ``other`` names the fallback platform for switches whose profile has no command templates. ``plans`` holds
    the plans of both scenarios, from which the changes to kronosnet, token and quorum settings are derived.
    ``profiles`` holds their custom profiles.
    """
    return (
        *commands_for_changes(before.network, after.network, other, profiles),
        *_changed_hosts(before, after),
        *_changed_linux_state(before, after),
        *_changed_clusters(before, after, plans),
    )


def _changed_hosts(before: Scenario, after: Scenario) -> Iterator[DeviceCommands]:
    """Yield the commands for the nodes that differ, grouping nodes with identical steps."""
    alike: list[tuple[tuple[ChangeStep, ...], list[str]]] = []
    for name, nodes in after.network.nodes.items():
        steps = tuple(_of_nodes(before.network, after.network, before.network.nodes[name], nodes))
        names = next((names for known, names in alike if known == steps), None)
        if names is None:
            alike.append((steps, names := []))
        names.extend(device_names(name, nodes.count))
    for section, name, switch in after.network.switch_entries():
        old = getattr(before.network, section)[name]
        steps = (
            *_of_bond(old.bond, switch.bond),
            *_of_firewall(old.forward_firewall, switch.forward_firewall),
        )
        if steps:
            alike.append((steps, list(device_names(name, switch.count))))
    for steps, names in alike:
        if steps:
            yield _part(tuple(names), data.HOST, steps)
    for name, nodes in after.network.nodes.items():
        if nodes.address is not None and nodes.address != before.network.nodes[name].address:
            where = f"set the address {nodes.address} in the host's network configuration"
            yield _part((name,), data.HOST, (), (where,))


def _changed_linux_state(before: Scenario, after: Scenario) -> Iterator[DeviceCommands]:
    """Yield a manual step for each host whose native commands or files differ."""
    for section in ("nodes", "routers"):
        for name, host in getattr(after.network, section).items():
            if host.linux != getattr(getattr(before.network, section).get(name), "linux", None):
                yield _part((name,), data.HOST, (), ('apply the changed "linux" commands and files',))


def _changed_clusters(
    before: Scenario, after: Scenario, plans: tuple[Plan, Plan] | None
) -> Iterator[DeviceCommands]:
    """Yield the corosync and Pacemaker commands for the clusters that differ."""
    for name, use in after.traffic.items():
        steps = (*_of_cluster(before.traffic[name], use), *(cluster_steps(*plans, name) if plans else ()))
        if steps:
            yield _part((f"the cluster {name}",), data.COROSYNC, steps)
        if plans and (steps := tuple(fence_delay_steps(*plans, name))):
            yield _part((f"the cluster {name}",), data.PACEMAKER, steps)


def _part(
    devices: tuple[str, ...], platform: str, steps: tuple[ChangeStep, ...], without: tuple[str, ...] = ()
) -> DeviceCommands:
    found = data.platform(platform)
    return DeviceCommands(
        devices=devices, title=found.title, platform=found, steps=Steps(steps=steps, without=without)
    )


def _of_nodes(before: Network, after: Network, old: Nodes, new: Nodes) -> Iterator[ChangeStep]:
    is_real = new.nics is not None and not _IMPORTED_NIC.fullmatch(new.default_nic)
    interface = {"interface": new.default_nic} if is_real else {}
    if new.rp_filter != old.rp_filter and new.rp_filter == 2:
        yield _step(data.HOST, ChangeKind.RP_FILTER, interface, "loose reverse path filtering")
    if new.default_route != old.default_route:
        yield _step(data.HOST, ChangeKind.INTERFACE, interface, f"multicast route via {new.default_nic}")
    if old.igmp_version is not None and new.igmp_version is None:
        values = {**interface, "version": str(old.igmp_version)}
        yield _step(data.HOST, ChangeKind.HOST_VERSION, values, "use the querier's IGMP version")
    if new.igmp_max_memberships is not None and new.igmp_max_memberships != old.igmp_max_memberships:
        values = {"count": str(new.igmp_max_memberships), "count_before": str(old.igmp_max_memberships or 20)}
        yield _step(
            data.HOST,
            ChangeKind.MEMBERSHIPS,
            values,
            f"up to {new.igmp_max_memberships} group memberships per socket",
        )
    yield from _of_bond(old.bond, new.bond)
    for name, nic in (new.nics or {}).items():
        yield from _of_bond((old.nics or {}).get(name, nic).bond, nic.bond)
    size, size_before = new.mtu or after.mtu, old.mtu or before.mtu
    if size != size_before:
        values = {**interface, "mtu": str(size), "mtu_before": str(size_before)}
        yield _step(data.HOST, ChangeKind.MTU, values, f"MTU {size}")
    yield from _of_firewall(old.firewall, new.firewall)


def _of_bond(old: Bond | None, new: Bond | None) -> Iterator[ChangeStep]:
    if new is None or old is None:
        return
    if new.lacp_rate != old.lacp_rate:
        yield _step(data.HOST, ChangeKind.LACP_RATE, {}, "LACPDUs every second")
    if new.updelay != old.updelay:
        values = {"ms": str(round(new.updelay * 1000)), "ms_before": str(round(old.updelay * 1000))}
        yield _step(data.HOST, ChangeKind.UPDELAY, values, f"updelay of {new.updelay:g} s")


def _of_firewall(old: Firewall | None, new: Firewall | None) -> Iterator[ChangeStep]:
    """Yield a step for each inserted firewall rule. Existing rules are not repeated."""
    if new is None or old is None:
        return
    for tool in ("iptables", "ip6tables"):
        for rule in getattr(new, tool) or ():
            if rule not in (getattr(old, tool) or ()) and (found := _INSERTION.fullmatch(rule)):
                table = found["table"] or ""
                values = {
                    "tool": f"{found['program'] or tool} {table}".strip(),
                    "rule": f"-I {found['rule']}",
                    "rule_undone": f"-D {found['rule']}",
                }
                step = _step(data.HOST, ChangeKind.FIREWALL, values, "firewall rule")
                is_firewalld = any(TRANSLATED_ZONES in text for text in getattr(old, tool) or ())
                yield _firewalld_step(step, found["rule"]) if is_firewalld else step
    for rule in new.nft or ():
        if rule not in (old.nft or ()) and rule.startswith("insert rule "):
            yield from (_nft_step(statement) for statement in statements(rule) if statement.verb == "insert")


def _firewalld_step(step: ChangeStep, rule: str) -> ChangeStep:
    """Replace an iptables command, which cannot override the rules of firewalld, with firewall-cmd."""
    match = _OPENING.fullmatch(rule)
    if match is None:
        return replace(step, watch=MANAGED_TABLES["firewalld"])
    opening = Opening(
        version=4,
        protocol=PROTOCOLS.get(match["protocol"]) or int(match["protocol"] or 0),
        destinations=(match["group"],) if match["group"] else (),
        ports=tuple(map(int, match["ports"].split(":"))) if match["ports"] else (),
    )
    added, removed = firewalld_commands(opening, "", precedes_denials=True)
    return replace(step, lines=(added,), undo=(removed,), proof="firewall-cmd --list-all", watch=_ZONE_NOTE)


def _nft_step(rule: NftStatement) -> ChangeStep:
    chain = shlex.join((rule.family, rule.table, rule.name))
    values = {"chain": chain, "rule": shlex.join(nft_arguments(join_tokens(rule.words)))}
    step = _step(data.HOST, ChangeKind.NFT_RULE, values, "firewall rule")
    return replace(step, watch=MANAGED_TABLES.get(rule.table, step.watch))


def _of_cluster(old: object, new: object) -> Iterator[ChangeStep]:
    if not isinstance(old, CorosyncUse) or not isinstance(new, CorosyncUse):
        return
    if new.group is not None and new.group != old.group:
        values = {"group": str(new.group)}
        yield _step(data.COROSYNC, ChangeKind.MULTICAST_ADDRESS, values, f"multicast address {new.group}")
    if new.netmtu != old.netmtu and new.netmtu is not None:
        yield _step(data.COROSYNC, ChangeKind.NETMTU, {"mtu": str(new.netmtu)}, f"netmtu {new.netmtu}")
    if new.ttl != old.ttl and new.ttl is not None:
        yield _step(data.COROSYNC, ChangeKind.TTL, {"ttl": str(new.ttl)}, f"ttl {new.ttl}")
    if new.transport != old.transport:
        values = {"transport": str(new.transport)}
        yield _step(data.COROSYNC, ChangeKind.TRANSPORT, values, f"transport {new.transport}")
    if old.except_ and not new.except_:
        yield _step(data.COROSYNC, ChangeKind.ONE_CONFIGURATION, {}, "identical configuration on all nodes")


def _step(platform: str, kind: ChangeKind, values: dict[str, str], description: str) -> ChangeStep:
    found = data.platform(platform)
    return build_step(
        found, data.required_ways(platform, kind), TemplateValues(values=values), kind, description
    )
