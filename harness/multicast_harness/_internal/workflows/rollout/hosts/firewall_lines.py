"""Check the changed rules of a host's firewall, and report the changes that may affect the cluster."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from ipaddress import ip_address

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.ingest.draft.evidence import HostRules
from multicast_harness._internal.ingest.draft.firewall.rule_texts import listing_of
from multicast_harness._internal.ingest.draft.progress import quote
from multicast_harness._internal.net.protocols.firewall.conditions import Field
from multicast_harness._internal.net.protocols.firewall.packet import IGMP, UDP
from multicast_harness._internal.net.protocols.firewall.rules import FirewallRule
from multicast_harness._internal.workflows.rollout.line_diff import CLUSTER_ONLY, Unverified
from multicast_harness._internal.workflows.rollout.switches.access_lists import CLUSTER_TCP_PORTS

_ACCEPTS = re.compile(r"(?: -j ACCEPT|\baccept)(?: comment .*)?$")
_DROPS = re.compile(r"(?: -j (?:DROP|REJECT.*)|\b(?:drop|reject.*))$")
_TCP, _CLIENT_PORT = 6, 49152
_PORT_FIELDS = (Field.DESTINATION_PORT, Field.DESTINATION_PORT_BYTES)
_LOGIN_PORTS = frozenset({22, 8006})
_FORWARDS = re.compile(r"^-A FORWARD |\bhook forward\b")


def unverified_rules(
    old: Sequence[HostRules], new: Sequence[HostRules], nodes: Sequence[str] | None, *, is_simulated: bool
) -> Iterator[Unverified | Assumption]:
    """Yield the changed firewall rules that may drop more cluster traffic than before.

    Adding an accept rule or removing a drop rule is harmless, except that an accept rule in a NAT table skips
    the translations after it. Rules for TCP ports that clusters do not use are yielded as assumptions instead
    of as unverified changes. Rules for UDP and IGMP are also yielded as assumptions if ``is_simulated`` is
    true, which means that the firewall is simulated with the cluster's traffic. ``nodes`` holds the addresses
    of the cluster's nodes, if all addresses are known. It is None if the input has no cluster, in which case
    any TCP service may be the purpose of the host.
    """
    before, after = list(_rules(old)), list(_rules(new))
    forwards = any(_FORWARDS.search(text) for text, *_ in (*before, *after))
    is_simulated &= not forwards and all(table.tool != "ip6tables" for table in (*old, *new))
    common = Counter(text for text, *_ in before) & Counter(text for text, *_ in after)
    sequences = []
    for kind, rules, harmless in (("removed", before, _DROPS), ("added", after, _ACCEPTS)):
        available = common.copy()
        kept = []
        for text, place, parsed, table_name in rules:
            available[text] -= 1
            if available[text] >= 0:
                kept.append((text, place))
            elif harmless.search(text) and "policy" not in text and table_name != "nat":
                continue
            elif nodes is not None and parsed and all(_is_unrelated_tcp(rule, nodes) for rule in parsed):
                yield replace(place, reason="TCP services are not checked").out_of_scope()
            elif is_simulated and parsed and all(_matches_only(rule, {UDP, IGMP}) for rule in parsed):
                yield replace(place, reason=CLUSTER_ONLY).out_of_scope(AssumptionCode.CLUSTER_TRAFFIC_ONLY)
            else:
                yield replace(place, change=kind)
        sequences.append(kept)
    for (was, _), (now, place) in zip(*sequences, strict=True):
        if was != now:
            yield replace(place, change="moved")


def _rules(listings: Sequence[HostRules]) -> Iterator[tuple[str, Unverified, list[FirewallRule], str]]:
    """Yield the text and place of each line, the rules that were parsed from it, and its table's name."""
    reason = "the rule may affect traffic that is not simulated"
    for table in (table for rules in listings for table in listing_of(rules).tables):
        parsed: dict[int, list[FirewallRule]] = {}
        for rule in (rule for chain in table.chains.values() for rule in chain.rules):
            parsed.setdefault(rule.line, []).append(rule)
        for number, listed in enumerate(table.rules, start=1):
            place = Unverified(file=table.source, line=listed.line, text=quote(listed.text), reason=reason)
            yield listed.text.strip(), place, parsed.get(number, []), table.key[1]


def _matches_only(rule: FirewallRule, protocols: set[int]) -> bool:
    others = set(range(256)) - protocols
    return not (rule.can_match(Field.PROTOCOL, others) and rule.can_match(Field.NEXT_HEADER, others))


def _is_unrelated_tcp(rule: FirewallRule, nodes: Sequence[str]) -> bool:
    """Return whether a firewall rule matches only TCP traffic that is unrelated to the cluster.

    Such a rule matches either ports that clusters do not use or logins from outside the cluster.
    """
    # Replies from a quorum server arrive at the port of the client.
    needed = (*CLUSTER_TCP_PORTS, _CLIENT_PORT)
    ports = {port for port in needed if all(rule.can_match(field, (port,)) for field in _PORT_FIELDS)}
    is_outside = bool(nodes) and not rule.can_match(Field.SOURCE, [int(ip_address(node)) for node in nodes])
    return _matches_only(rule, {_TCP}) and (not ports or (is_outside and ports <= _LOGIN_PORTS))
