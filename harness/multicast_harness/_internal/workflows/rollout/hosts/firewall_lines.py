"""Compare two versions of a host's firewall, and report the changed lines that drop more packets."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from ipaddress import ip_address
from pathlib import PurePath
from typing import NamedTuple

from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.ingest.draft.evidence import HostRules
from multicast_harness._internal.ingest.draft.firewall.rule_texts import listing_of
from multicast_harness._internal.ingest.draft.progress import quote
from multicast_harness._internal.net.protocols.firewall.conditions import Field
from multicast_harness._internal.net.protocols.firewall.difference import (
    DroppedTraffic,
    TableDifference,
    compare_tables,
    has_side_effect,
)
from multicast_harness._internal.net.protocols.firewall.outcomes import ANYTHING
from multicast_harness._internal.net.protocols.firewall.packet import IGMP, UDP
from multicast_harness._internal.net.protocols.firewall.rules import Action, FirewallRule
from multicast_harness._internal.site.firewall import Table
from multicast_harness._internal.workflows.rollout.blame import Culprit
from multicast_harness._internal.workflows.rollout.line_diff import CLUSTER_ONLY, Unverified
from multicast_harness._internal.workflows.rollout.losses import ConnectivityLoss
from multicast_harness._internal.workflows.rollout.switches.access_lists import CLUSTER_TCP_PORTS

_ACCEPTS = re.compile(r"(?: -j ACCEPT|\baccept)(?: comment .*)?$")
_DROPS = re.compile(r"(?: -j (?:DROP|REJECT.*)|\b(?:drop|reject.*))$")
_MAY_BE_INVALID = re.compile(rf"{ANYTHING}|--[sd]ports?$|-[sd] ")
_LOGS = re.compile(r" -j (?:NF)?LOG\b|\blog\b")
_STRUCTURE = re.compile(
    r"[*:].*|COMMIT|(?:table \w+|chain|set) \S+ \{|type [\w .]+;?"
    r"|(?:type filter hook [\w +-]+; ?)?(?:policy \w+;?)?"
    r"|flags interval;?|auto-merge;?|(?:elements = \{)?[\s\da-f.:/,-]*\}?"
)
"""Matches the declarations of tables, chains and constant sets."""
_TCP, _CLIENT_PORT = 6, 49152
_PORT_FIELDS = (Field.DESTINATION_PORT, Field.DESTINATION_PORT_BYTES)
_LOGIN_PORTS = frozenset({22, 8006})
_FORWARDS = re.compile(r"^-A FORWARD |\bhook forward\b")


class _Line(NamedTuple):
    """A line of a firewall table. ``number`` is its position in the table, from 1."""

    text: str
    place: Unverified
    rules: Sequence[FirewallRule]
    table: Table
    number: int


def firewall_findings(
    old: Sequence[HostRules], new: Sequence[HostRules], nodes: Sequence[str] | None, *, is_simulated: bool
) -> Iterator[ConnectivityLoss | Unverified | Assumption]:
    """Yield the changed lines of a firewall that drop more packets than before, or may do so.

    Traffic that loses its accept rule is a loss. Of the other lines, those for TCP ports that clusters do not
    use are assumptions. So are those for UDP and IGMP if ``is_simulated`` is true, which means that the
    firewall is simulated with the cluster's traffic. ``nodes`` holds the addresses of the cluster's nodes, if
    all addresses are known. It is None if the input has no cluster, in which case any TCP service may be the
    purpose of the host.
    """
    before, after = list(_lines(old)), list(_lines(new))
    forwards = any(_FORWARDS.search(line.text) for line in (*before, *after))
    is_simulated &= not forwards and all(table.tool != "ip6tables" for table in (*old, *new))
    host = next((rules.host or PurePath(rules.source).name for rules in (*new, *old)), "")
    changes = list(_changes(before, after))
    differences = _differences(before, after, changes)
    losses: dict[str, list[Culprit]] = {}
    for line in changes:
        place, difference = line.place, differences[_identity(line.table)]
        dropped = None if difference is None else _dropped_by(line, difference)
        if dropped is not None and dropped.was_permitted:
            change = "changed" if place.change == "moved" else place.change
            culprit = Culprit(file=place.file, line=place.line, change=change, text=place.text)
            losses.setdefault(dropped.example, []).append(culprit)
        elif place.change == "added" and any(
            _MAY_BE_INVALID.match(word) for rule in line.rules for word in rule.unsupported
        ):
            yield replace(
                place, reason="the rule was not understood; an invalid rule prevents the file from loading"
            )
        elif _only_accepts_more(line) or (difference and not dropped and _is_covered(line, difference)):
            continue
        elif nodes is not None and _is_unrelated_line(line, nodes, drops_more=dropped is not None):
            yield replace(place, reason="TCP services are not checked").out_of_scope()
        elif is_simulated and line.rules and all(_matches_only(rule, {UDP, IGMP}) for rule in line.rules):
            yield replace(place, reason=CLUSTER_ONLY).out_of_scope(AssumptionCode.CLUSTER_TRAFFIC_ONLY)
        elif dropped is not None and dropped.example:
            yield replace(place, reason=f"the firewall drops more traffic, such as {dropped.example}")
        else:
            yield place
    for example, culprits in losses.items():
        reason = f"the firewall of {host} no longer accepts {example}"
        yield ConnectivityLoss(device=host, port="firewall", reason=reason, responsible=tuple(culprits))


def _lines(listings: Sequence[HostRules]) -> Iterator[_Line]:
    reason = "the rule may affect traffic that is not simulated"
    for table in (table for rules in listings for table in listing_of(rules).tables):
        parsed: dict[int, list[FirewallRule]] = {}
        for rule in (rule for chain in table.chains.values() for rule in chain.rules):
            parsed.setdefault(rule.line, []).append(rule)
        for number, listed in enumerate(table.rules, start=1):
            place = Unverified(file=table.source, line=listed.line, text=quote(listed.text), reason=reason)
            yield _Line(listed.text.strip(), place, parsed.get(number, []), table, number)


def _identity(table: Table) -> Hashable:
    return table.tool, table.key, table.is_legacy


def _changes(before: Sequence[_Line], after: Sequence[_Line]) -> Iterator[_Line]:
    """Yield the lines that are removed, added or moved. Lines in different chains or tables are distinct."""

    unparsed = {_identity(line.table) for line in (*before, *after) if not line.table.chains}

    def key(line: _Line) -> Hashable:
        identity = _identity(line.table)
        return line.text, identity, () if identity in unparsed else tuple(rule.text for rule in line.rules)

    common = Counter(map(key, before)) & Counter(map(key, after))
    kept: dict[Hashable, dict[str, list[_Line]]] = {}
    for change, lines in (("removed", before), ("added", after)):
        available = common.copy()
        for line in lines:
            available[key(line)] -= 1
            if available[key(line)] >= 0:
                kept.setdefault(_identity(line.table), {}).setdefault(change, []).append(line)
            else:
                yield line._replace(place=replace(line.place, change=change))
    for sides in kept.values():
        for was, now in zip(*sides.values(), strict=True):
            if key(was) != key(now):
                yield now._replace(place=replace(now.place, change="moved"))


def _differences(
    before: Sequence[_Line], after: Sequence[_Line], changes: Sequence[_Line]
) -> dict[Hashable, TableDifference | None]:
    """Compare each changed table. The result is None if the rules of a table are not completely known."""
    differences: dict[Hashable, TableDifference | None] = {}
    for identity in {_identity(line.table) for line in changes}:
        old, new = (
            [line.table for line in lines if line.number == 1 and _identity(line.table) == identity]
            for lines in (before, after)
        )
        differences[identity] = None
        if (
            len(old) <= 1
            and len(new) == 1
            and all(table.chains and table.is_complete for table in (*old, *new))
        ):
            own = [line for line in changes if _identity(line.table) == identity]
            removed, added = (
                {line.number for line in own if line.place.change == change}
                for change in ("removed", "added")
            )
            tables = ((side and side[0].parsed) or {} for side in (old, new))
            differences[identity] = compare_tables(*tables, removed=removed, added=added)
    return differences


def _dropped_by(line: _Line, difference: TableDifference) -> DroppedTraffic | None:
    lines = {"removed": difference.removed, "added": difference.added, "moved": difference.unexplained}
    return lines[line.place.change].get(line.number)


def _only_accepts_more(line: _Line) -> bool:
    """Return whether a line is an added accept rule or a removed drop rule, whatever its conditions.

    An accept rule in a NAT table is an exception, because it skips the translations after it.
    """
    pattern = {"added": _ACCEPTS, "removed": _DROPS}.get(line.place.change)
    return (
        bool(pattern and pattern.search(line.text))
        and "policy" not in line.text
        and line.table.key[1] != "nat"
    )


def _is_covered(line: _Line, difference: TableDifference) -> bool:
    """Return whether the comparison of a table shows every effect of a line."""
    if not difference.is_exact or (line.place.change == "moved" and any(map(has_side_effect, line.rules))):
        return False
    if line.rules and line.table.key[1] == "nat":
        return False  # programs such as Docker add their translations at run time
    if not line.rules:
        rules = (rule for chain in line.table.chains.values() for rule in chain.rules)
        has_unresolved_set = any(rule.unsupported and "@" in rule.text for rule in rules)
        return _STRUCTURE.fullmatch(line.text) is not None and not (
            difference.unexplained or has_unresolved_set
        )
    is_unknown = any(rule.action is Action.NOTHING and rule.unsupported for rule in line.rules)
    return not is_unknown or _LOGS.search(line.text) is not None


def _is_unrelated_line(line: _Line, nodes: Sequence[str], *, drops_more: bool) -> bool:
    """Return whether a line concerns only TCP traffic outside the cluster, and withdraws no permission."""
    withdraws = drops_more and line.place.change == "removed"
    return bool(line.rules) and not withdraws and all(_is_unrelated_tcp(rule, nodes) for rule in line.rules)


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
