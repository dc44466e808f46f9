"""Selects the openings that let flows pass a host's firewall, and the tool that must add them.

A packet must pass every base chain, so each chain that drops it needs a rule. A front end rebuilds its chains
whenever it reloads, so these chains are changed through the front end.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from _mcast.net.protocols.firewall.conditions import Field, simple_conditions
from _mcast.net.protocols.firewall.names import PROTOCOLS
from _mcast.net.protocols.firewall.packet import ICMPV6
from _mcast.net.protocols.firewall.rules import FirewallRule, RuleAction
from _mcast.secrets import redact
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.facts.firewall import FirewallRules, FirewallZone
from _mcast_site.facts.host_filters import Filtered, HostFilter
from _mcast_site.facts.names import join_names
from _mcast_site.facts.snooping import Family
from _mcast_site.model.firewall import Table
from _mcast_site.model.openings import (
    ADDRESS_RESOLUTION,
    ALL_GROUPS,
    FRONT_END_PROGRAMS,
    MEMBERSHIP,
    SAFE_NAME,
    ChainAddress,
    Manager,
    Opening,
    firewalld_commands,
    proxmox_commands,
    ufw_commands,
    zone_move,
)
from .flows import HostFlow, Purpose, filtered_flows, host_flows
from .host_firewall import Blocker, host_firewalls

_Changes = list[tuple[str, str]]
"""Commands, each with its undo command. The list is empty if the right commands are not known."""

_ZONE_CHAIN = re.compile(r"(?:filter_)?IN_(?P<zone>[\w-]+?)(?:(?P<early>_deny|_pre)|_post|_allow)?")
_AFTER_UFW_RULES = re.compile(r"ufw6?-(?:user|skip-to-policy|reject)-")
"""Matches the chains that ufw's own rules precede. The chains from before.rules come earlier."""
_AFTER_PROXMOX_RULES = re.compile(r"PVEFW-(?:HOST-|Drop|Reject|reject)|GROUP-\S+-(?:IN|OUT)$")
"""Matches the chains of pve-firewall that the rules of host.fw precede. The blacklist comes earlier."""
_SCOPE = frozenset({Field.SOURCE, Field.DESTINATION, Field.IN_INTERFACE, Field.OUT_INTERFACE})
_HOP_BY_HOP = 0
_OPENED = {Filtered.PROBE: Filtered.MULTICAST, Filtered.REPORTS: Filtered.IGMP}
"""The traffic that the advice accepts, where it is more than the dropped traffic."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Advice:
    """The commands that change a firewall, and those that revert the change. Both are empty if unknown.

    ``difference`` is a clause that describes how the host differs from its peers, if the commands remove that
    difference.
    """

    commands: tuple[str, ...] = ()
    undo: tuple[str, ...] = ()
    difference: str = ""


def advise(case: FactIndex, host: str, flows: Iterable[HostFlow]) -> Advice:
    """Return the commands that accept the flows on a host.

    The advice is empty unless there is a command for every chain, because a part of it would have no effect.
    """
    firewall = case.derived(host_firewalls).get(host)
    changes: dict[str, str] = {}
    differences = []
    for flow in flows:
        for blocker in firewall.blockers(flow) if firewall else ():
            difference, moves = _zone_change(case, blocker, flow)
            if not (needed := moves or _changes(blocker, flow)):
                return Advice()
            changes.update(needed)
            differences.append(difference)
    undo = tuple(reversed(changes.values()))
    return Advice(commands=tuple(changes), undo=undo, difference=join_names(differences))


def format_remedy(traffic: str, advice: Mapping[str, Advice]) -> str:
    """Describe how to allow traffic on several hosts. Hosts with the same commands are listed together."""
    hosts: dict[tuple[str, ...], list[str]] = {}
    for host, own in advice.items():
        hosts.setdefault(own.commands, []).append(host or "the host")
    text = f"allow {traffic} on {join_names(advice) or 'the host'}"
    if differences := join_names(own.difference for own in advice.values()):
        text += f", where {differences}"
    programs = {command.split()[0] for commands in hosts for command in commands}
    if "ufw" in programs and "VRRP" in traffic:
        text += ", with a rule for all protocols, because ufw before 0.36.2 cannot match VRRP"
    if () in hosts or not programs <= FRONT_END_PROGRAMS:
        text += ", and make the change permanent"
    parts = [
        (f"on {join_names(names)}, " if len(hosts) > 1 else "") + "; ".join(commands)
        for commands, names in hosts.items()
        if commands
    ]
    if "pvesh" in programs:
        parts.append("this needs quorum, so first run pve-firewall stop on a node that lacks it")
    return f"{text}: {'; '.join(parts)}" if parts else text


def with_advice(
    case: FactIndex, finding: RuleFinding | None, filters: Sequence[HostFilter]
) -> RuleFinding | None:
    """Add the commands for each host's own firewall. A finding without a site has them only in its remedy."""
    if finding is None:
        return None
    advice = {one.where: advise(case, one.where, filtered_flows(case, one)) for one in filters}
    first = advice[finding.site.host] if finding.site is not None else Advice()
    opened = (replace(one, drops=_OPENED.get(one.drops, one.drops)).traffic for one in filters)
    remedy = format_remedy(join_names(opened), advice)
    finding = replace(finding, remedy=remedy, commands=first.commands, undo=first.undo)
    if filters[0].family is not Family.MLD or filters[0].drops not in {Filtered.IGMP, Filtered.REPORTS}:
        return finding
    notes = dict.fromkeys(note for dropped in filters for note in _next_header_notes(case, dropped))
    return replace(
        finding,
        text="; ".join((finding.text, *notes)),
        title="a host's firewall drops MLD",
        command="ip6tables-save; nft list ruleset",
        tells="look for a rule or policy that drops ICMPv6 type 130 (MLD queries), 131 or 143 (MLD reports)",
    )


def _next_header_notes(case: FactIndex, dropped: HostFilter) -> Iterator[str]:
    """Describe the rules of the dropping base chains that are meant to accept MLD, but cannot match it."""
    firewall = case.derived(host_firewalls).get(dropped.where)
    for flow in filtered_flows(case, dropped):
        for blocker in firewall.blockers(flow) if firewall else ():
            for rule in filter(_misses_extension_headers, blocker.result.chain.rules):
                if rule.can_match(Field.MESSAGE_TYPE, [flow.message_type or 0]):
                    listed = _table(blocker).rules[rule.line - 1]
                    yield (
                        f"the rule `{redact(listed.text.strip())}` in line {listed.line} cannot match MLD, "
                        "because `ip6 nexthdr` tests the hop-by-hop header that precedes every MLD message"
                    )


def _misses_extension_headers(rule: FirewallRule) -> bool:
    return (
        rule.action in {RuleAction.ACCEPT, RuleAction.JUMP, RuleAction.GOTO}
        and rule.can_match(Field.NEXT_HEADER, [ICMPV6])
        and not rule.can_match(Field.NEXT_HEADER, [_HOP_BY_HOP])
    )


def _opening(flow: HostFlow) -> Opening:
    """Return the opening for a flow, which matches everything that ``describe_opening`` names."""
    if flow.message_type is not None:
        return (MEMBERSHIP if flow.purpose is Purpose.GROUP else ADDRESS_RESOLUTION)[flow.version]
    if flow.is_sample:
        return Opening(version=flow.version, destinations=(ALL_GROUPS[flow.version],))
    return Opening(
        version=flow.version,
        protocol=PROTOCOLS.get(flow.protocol) or int(flow.protocol),
        ports=(flow.port,) if flow.port else (),
        is_source_port=flow.is_reply,
        # Without the address, any host could reach every port by choosing this source port.
        sources=(flow.source,) if flow.is_reply and flow.source and not flow.is_outgoing else (),
        destinations=(flow.group,) if flow.group else (),
    )


def describe_opening(flow: HostFlow) -> str:
    """Name the packets that the advice for a flow accepts."""
    if not flow.is_reply:
        return f"{flow.direction} {flow.name}"
    sender = "" if flow.is_outgoing else f" of {flow.source or 'any host'}"
    return f"{flow.direction} {flow.protocol.upper()} from port {flow.port}{sender}"


def _table(blocker: Blocker) -> Table:
    base = blocker.result.chain
    return next(table for table in blocker.firewall.listing.tables if table.chains.get(base.name) is base)


def _dropping_chain(blocker: Blocker) -> str:
    owners = (name for name, chain in _table(blocker).chains.items() if blocker.result.drop in chain.rules)
    return next(owners, blocker.result.chain.name)


def _zones(case: FactIndex, host: str) -> tuple[FirewallZone, ...]:
    return next((fact.zones for fact in case.all(FirewallRules) if fact.where == host and fact.zones), ())


def _zone_change(case: FactIndex, blocker: Blocker, flow: HostFlow) -> tuple[str, _Changes]:
    """Move a ring interface to the firewalld zone that accepts the cluster's traffic on all other nodes.

    Return the difference and the commands. Both are empty unless the zone has the same settings on all nodes.
    """
    host, interface = blocker.firewall.where, flow.interface
    dropping = _ZONE_CHAIN.fullmatch(_dropping_chain(blocker))
    if dropping is None or not flow.link or not SAFE_NAME.fullmatch(interface):
        return "", []
    usual: list[FirewallZone] = []
    for node in case.traffic.peers(host, flow.link):
        peer = case.traffic.name_of(node.nodeid or node.name)
        name, firewall = case.traffic.interface(peer, flow.link), case.derived(host_firewalls).get(peer)
        bound = [zone for zone in _zones(case, peer) if name in zone.interfaces]
        flows = [other for other in host_flows(case, peer) if other.link == flow.link]
        if not bound or firewall is None or any(map(firewall.drop, flows)):
            return "", []
        usual.append(bound[0])
    own = _zones(case, host)
    names = {zone.name for zone in usual}
    if len(names) != 1 or dropping["zone"] in names or not all(zone.is_defined_in(own) for zone in usual):
        return "", []
    (target,) = names
    undo = zone_move(interface, dropping["zone"])
    if not any(interface in zone.interfaces for zone in own):
        removal = f"firewall-cmd --zone={target} --remove-interface={interface}"
        undo = removal, f"{removal} --permanent"
    return (
        f"{interface} is in the firewalld zone {dropping['zone']} instead of {target} as on the other nodes",
        list(zip(zone_move(interface, target), undo, strict=True)),
    )


def _with_permanent(command: str, undo: str) -> _Changes:
    """Repeat a command for firewalld's permanent configuration, without which a reload reverts the change."""
    return [(command, undo), (f"{command} --permanent", f"{undo} --permanent")]


def _changes(blocker: Blocker, flow: HostFlow) -> _Changes:
    result, tool, table, opening = blocker.result, blocker.firewall.tool, _table(blocker), _opening(flow)
    dropping_chain = _dropping_chain(blocker)
    is_zoned = result.table == "filter" and "INPUT_ZONES" in table.chains and "_direct" not in dropping_chain
    if "firewalld" in {tool, result.table} or (is_zoned and not flow.is_outgoing):
        return _firewalld(blocker, dropping_chain, opening)
    if result.table == "proxmox-firewall" or _AFTER_PROXMOX_RULES.match(dropping_chain):
        return [proxmox_commands(opening, "out" if flow.is_outgoing else "in")]
    is_ufw_policy = result.is_policy and Manager.UFW.owns_any(table.chains)
    if (
        tool == "ufw" or is_ufw_policy or _AFTER_UFW_RULES.match(dropping_chain)
    ) and not opening.message_types:
        return _ufw(blocker, flow, opening)
    # A rule that nft adds to a table of iptables-nft can make that table unreadable for iptables.
    if tool != "nft" or blocker.firewall.listing.warns_of_iptables(table):
        tool = ("ip6tables" if flow.version == 6 else "iptables") + blocker.back_end
    chain = ChainAddress(tool, result.family, result.table, result.chain.name)
    insertions = map(chain.insertion, chain.matches(opening)) if chain.has_safe_names else ()
    return [(str(insert), str(undo)) for insert, undo in insertions]


def _tested_fields(rule: FirewallRule) -> set[Field]:
    return {condition.field for condition in simple_conditions(rule.conditions)}


def _firewalld(blocker: Blocker, dropping_chain: str, opening: Opening) -> _Changes:
    """Change the zone of the dropping rule, or else of the interface. The default zone has no name here.

    A zone has no effect on outgoing packets or on policies.
    """
    if blocker.result.chain.hook != "input" or "_policy_" in dropping_chain:
        return []
    names = [dropping_chain]
    for chain in _table(blocker).chains.values():
        bound = (rule for rule in chain.rules if Field.IN_INTERFACE in _tested_fields(rule))
        names += (rule.target for rule in bound if rule.can_match(Field.IN_INTERFACE, [blocker.interface]))
    found = next(filter(None, map(_ZONE_CHAIN.fullmatch, names)), None)
    zone, early = found.groups() if found else ("", "")
    return _with_permanent(*firewalld_commands(opening, zone, precedes_denials=bool(early)))


def _ufw(blocker: Blocker, flow: HostFlow, opening: Opening) -> _Changes:
    tested = _tested_fields(blocker.result.drop) if blocker.result.drop else set()
    # ufw skips a new rule if an existing rule differs from it only in its action.
    needs_interface = (
        opening.ports and tested & {Field.SOURCE_PORT, Field.DESTINATION_PORT} and not tested & _SCOPE
    )
    # The rules of `ufw route` have a different syntax.
    if flow.routed_to or (needs_interface and not SAFE_NAME.fullmatch(flow.interface)):
        return []
    if flow.purpose is Purpose.VRRP:  # ufw knows this protocol only since version 0.36.2.
        if flow.peer and not flow.is_outgoing:
            opening = Opening(version=flow.version, sources=(flow.source,))
        else:
            opening = Opening(version=flow.version, destinations=(flow.destination,))
    direction = "out" if flow.is_outgoing else "in"
    return [ufw_commands(opening, direction, flow.interface if needs_interface else "")]
