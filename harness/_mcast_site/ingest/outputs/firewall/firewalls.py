"""Parsers for the output of ``iptables-save``, ``iptables -S``, ``iptables -L`` and ``nft list ruleset``.

Each listing becomes a fact, which the diagnosis evaluates for the traffic in use. It is also evaluated for
the default flows, such as membership queries, and each flow that it drops becomes a ``HostFilter``.
"""

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from ipaddress import ip_network
from itertools import zip_longest

from _mcast.net.protocols.firewall.conditions import ALL_PORTS, Field
from _mcast.net.protocols.firewall.names import PROTOCOLS
from _mcast.net.protocols.firewall.rules import FirewallRule, TooManyRulesError
from _mcast_site.diagnosis.topics.firewall.firewalls import make_filter
from _mcast_site.diagnosis.topics.firewall.flows import DEFAULT_FLOWS
from _mcast_site.diagnosis.topics.firewall.host_firewall import HostFirewalls
from _mcast_site.facts.firewall import AddressSet, FirewallRules
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.host_filters import Filtered, HostFilter, Origin
from _mcast_site.facts.snooping import Family
from _mcast_site.model.firewall import IP_TOOLS, ListedRule, Listing, Table, may_drop, tested_ranges
from _mcast_site.model.openings import ALL_GROUPS
from ..base.commands import normalise_command
from ..base.output_format import Block, ParseContext, define_format
from ..base.text import Line, parse_prompt
from .guest_chains import guest_chain_lines
from .iptables_listing import HIDDEN_INTERFACE, LISTING_START
from .listings import NFT_START, SAVED_START, parse_listings

_VERSIONS = {"iptables": 4, "ip6tables": 6}
_IP_FAMILIES = frozenset({"ip", "ip6", "inet"})
_IPSET = re.compile(r"^(?:create|(?P<add>add)) (?P<name>\S+) (?P<entry>\S+)")
_LINK_LAYER_DROP = r"-j (?:DROP|REJECT)\b|\b(?:drop|reject)\b|^:\S+ DROP"
_TYPED_CALL = re.compile(
    r"(?:(?P<tool>ip6?tables)\S*|nft) ?(?:-w )?(?:(?P<edit>-[AIDFP](?: [^;&|$]*)?)|(?!-t \w+ -[AID] |-N ).*)"
)
"""Matches a call of a firewall tool. The group ``edit`` holds the options that change the filter table."""
_SHORT_TITLE = re.compile(r"(?:num +)?target +prot ")
_CLUSTER_TRAFFIC = {
    Field.PROTOCOL: [(PROTOCOLS[name], PROTOCOLS[name]) for name in ("vrrp", "pim")],
    Field.DESTINATION: [(int(groups[0]), int(groups[-1])) for groups in map(ip_network, ALL_GROUPS.values())],
    **{field: [(5403, 5412)] for field in ALL_PORTS},
}
_FORWARDED = "firewall rules that drop forwarded packets, which can include bridged multicast"
_UNEVALUATED = "the rule drops multicast or cluster traffic of a kind that the diagnosis does not evaluate"
_OTHER_TRAFFIC = "firewall rules for traffic that does not appear in the input"
_TOO_LARGE = "the ruleset is too large to evaluate"
_NO_INTERFACES = "iptables -L does not show interface matches without -v"


def _listings(context: ParseContext) -> None:
    for listing in parse_listings(context.block.lines, context.block.command, context.block.source):
        tables = listing.tables
        unparsed = [table for table in tables if table.tool in IP_TOOLS and table.parsed is None]
        # The lines of a table that cannot be parsed are left as unrecognised input.
        skipped = {rule.line for table in unparsed for rule in table.rules}
        context.understood |= {rule.line for rule in listing.rules} - skipped
        if listing.tool in IP_TOOLS and (not tables or len(unparsed) < len(tables)):
            _add_listing(context, listing)
        for table in tables:
            _report_unevaluated(context, table)
        if any(table.find(may_drop) for table in tables) and any(
            _SHORT_TITLE.match(line.text) for line in context.block.lines
        ):
            context.report(
                context.block.lines[0],
                "the interfaces of rules, which iptables -L shows only with -v",
                GapKind.NOT_CHECKED,
            )


def read_typed_rules(lines: Sequence[Line], source: str, host: str) -> Iterator[ParseContext]:
    """Yield the rules that the iptables commands in a pasted session have left on each host."""
    typed: dict[tuple[str, str], list[Line]] = {}
    for line, following in zip_longest(lines, lines[1:]):
        prompt = parse_prompt(line.text) if "tables" in line.text or "nft " in line.text else None
        call = _TYPED_CALL.fullmatch(normalise_command(prompt.command)) if prompt else None
        if prompt is None or call is None:
            continue
        key = (prompt.host or host, call["tool"] or "iptables")
        if not call["edit"]:
            typed.pop(key, None)  # A later listing or a restored file supersedes the commands.
        elif following is None or not following.text or parse_prompt(following.text):
            # A successful command prints nothing.
            typed.setdefault(key, []).append(replace(line, text=call["edit"]))
    for (name, tool), edits in typed.items():
        context = ParseContext(block=Block(lines=tuple(edits), source=source, host=name), is_evaluated=True)
        for listing in parse_listings(edits, tool, source):
            if any(table.find(may_drop) for table in listing.tables):
                _add_listing(context, listing)
                yield context


def _add_listing(context: ParseContext, listing: Listing) -> None:
    first = _line(listing.rules[0])
    fact = FirewallRules(
        where=context.block.host,
        at=context.at(first),
        tool=listing.tool,
        version=_VERSIONS.get(listing.tool),
        listing=listing,
    )
    filters = [found for family in Family for found in default_filters(context, fact, family)]
    context.facts += (*filters, fact)
    context.report(first, _OTHER_TRAFFIC, GapKind.NOT_CHECKED)
    for table in () if filters else listing.tables:
        for index in table.find(_drops_cluster_traffic):
            context.report(_line(table.rules[index]), _UNEVALUATED, GapKind.IF_TRAFFIC_UNKNOWN)


def _drops_cluster_traffic(rule: FirewallRule) -> bool:
    """Return whether a drop rule specifies a multicast group, or a protocol or port that clusters use."""
    for field, ranges in _CLUSTER_TRAFFIC.items() if may_drop(rule) else ():
        for low, high in tested_ranges(rule, field):
            if any(first <= low <= last or first <= high <= last for first, last in ranges):
                return True
    return False


def default_filters(
    context: ParseContext, fact: FirewallRules, family: Family, skipped: Collection[Filtered] = ()
) -> list[HostFilter]:
    """Return a fact for each default flow that a listing drops or may drop.

    An outgoing flow must be dropped on every interface. If it is dropped on only some, a gap is reported.
    """
    firewall = HostFirewalls([fact])
    flows = {traffic: flow for traffic, flow in DEFAULT_FLOWS[family].items() if traffic not in skipped}
    try:
        results = {traffic: firewall.drops_by_origin(flow) for traffic, flow in flows.items()}
    except TooManyRulesError:
        context.report(_line(fact.rules[0]), _TOO_LARGE)
        return []
    filters = []
    for traffic, drops in results.items():
        if traffic is Filtered.PROBE and drops.keys() == results[Filtered.MULTICAST].keys():
            continue  # The fact about the cluster's multicast also applies to the probe.
        if not any(drops.values()):
            filters += [_accepted_probe(context, fact)] if traffic is Filtered.PROBE else []
            continue
        found = make_filter(family, traffic, drops)
        verdicts = {origin.drops for origin in drops}
        if None in verdicts and any(
            table.find(lambda rule: HIDDEN_INTERFACE in rule.unsupported) for table in fact.listing.tables
        ):
            found = replace(found, doubt=_NO_INTERFACES)
        if not flows[traffic].is_outgoing or verdicts == {True}:
            filters.append(found)
        elif True in verdicts and found.at is not None:
            reason = f"the firewall drops {traffic.description} on some interfaces"
            context.report(Line(number=found.at.line, text=""), reason, GapKind.IF_TRAFFIC_UNKNOWN)
    return filters


def _accepted_probe(context: ParseContext, fact: FirewallRules) -> HostFilter:
    """Return the fact that omping's multicast passes a firewall that may drop the cluster's multicast."""
    policies = (
        table.rules[chain.policy_line - 1]
        for table in fact.listing.tables
        for chain in table.chains.values()
        if chain.hook == "input" and not chain.accepts
    )
    rule = next(policies, fact.rules[0])
    return HostFilter(
        where=fact.where,
        at=context.at(_line(rule)),
        drops=Filtered.PROBE,
        words=rule.text.strip(),
        origins=(Origin(drops=False),),
    )


def _report_unevaluated(context: ParseContext, table: Table) -> None:
    """Report the rules that drop packets in places that the host's own IP traffic does not reach."""
    is_iptables = table.tool in _VERSIONS
    if is_iptables and not any(c.hook and (c.rules or c.policy_line) for c in table.chains.values()):
        for index in table.find(may_drop)[:1]:
            reason = "the listing has no built-in chain, so this rule could not be evaluated"
            context.report(_line(table.rules[index]), reason)
    is_ip = table.key[0] in _IP_FAMILIES
    unevaluated = set(table.find(_drops_or_jumps, "ingress") if is_ip else table.matching(_LINK_LAYER_DROP))
    forwarded = table.find(_drops_or_jumps, "forward") if is_ip else []
    of_guests = guest_chain_lines([rule.text for rule in table.rules])
    for index in sorted({*of_guests, *unevaluated, *(forwarded[:1] if is_iptables else forwarded)}):
        line = _line(table.rules[index])
        if index in of_guests:
            context.report(line, "the firewalls of Proxmox VE guests", GapKind.NOT_CHECKED)
        elif index in unevaluated:
            context.report(line, "bridge, netdev and ingress rules are not evaluated", GapKind.IF_MATCHED)
        else:
            context.report(line, _FORWARDED, GapKind.IF_BRIDGED)


def _drops_or_jumps(rule: FirewallRule) -> bool:
    return may_drop(rule) or bool(rule.target)


def _line(rule: ListedRule) -> Line:
    return Line(number=rule.line, text=rule.text)


def _ipsets(context: ParseContext) -> None:
    sets: dict[str, tuple[Line, list[str]]] = {}
    for line in context.block.lines:
        if match := _IPSET.match(line.text):
            context.at(line)
            entries = sets.setdefault(match["name"], (line, []))[1]
            entries += [match["entry"] + " nomatch" * (" nomatch" in line.text)] if match["add"] else []
    for name, (line, entries) in sets.items():
        context.add(line, AddressSet, name=name, entries=tuple(entries))


FORMATS = (
    define_format(
        "iptables",
        rf"{SAVED_START}|^(?:\[\d+:\d+\] +)?-[PAN] +\S+|^:[A-Z]+ +(?:ACCEPT|DROP) +\[",
        _listings,
    ),
    define_format("iptables -L", LISTING_START, _listings),
    define_format("nft list ruleset", NFT_START, _listings),
    define_format("ipset save", r"^create \S+ (?:hash|bitmap|list):", _ipsets),
)
