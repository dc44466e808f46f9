"""Check whether a Cisco or Arista access list may drop multicast traffic."""

from collections.abc import Iterable, Mapping, Sequence
from ipaddress import IPv4Network

from _mcast.net.protocols.firewall.conditions import Field
from _mcast.net.protocols.firewall.packet import IGMP, UDP
from _mcast_site.model.access_lists import MULTICAST, deciding_entries
from ..syntax.clauses import Statement
from .acl_entries import strictest_entries


def access_lists(found: Iterable[Statement]) -> Mapping[str, Sequence[Sequence[str]]]:
    """Return the rules of each access list, keyed by the list's name or number."""
    lists: dict[str, list[Sequence[str]]] = {}
    for statement in found:
        if statement.begins("ip", "access-list"):
            rules = lists.setdefault(statement.words[-1], [])
            rules.extend(_rule(child.words) for child in statement.children if not child.begins("remark"))
        elif statement.begins("access-list") and len(statement.words) > 2:
            lists.setdefault(statement.words[1], []).append(statement.words[2:])
    return lists


def dropped_protocol(rules: Sequence[Sequence[str]]) -> str:
    """Return the first protocol, IGMP or UDP, whose multicast traffic an access list may drop.

    Return an empty string if the access list permits both protocols.
    """
    entries = []
    for rule in filter(None, rules):
        entries += strictest_entries(rule)
    for name, protocol in (("igmp", IGMP), ("UDP", UDP)):
        for entry in deciding_entries(entries, {Field.PROTOCOL: (protocol, protocol)}):
            if entry.action == "deny" and MULTICAST.overlaps(IPv4Network(entry.destination or MULTICAST)):
                return name
    return ""


def _rule(words: Sequence[str]) -> Sequence[str]:
    """Return an access list rule without its sequence number."""
    return words[1:] if words[0].isdecimal() else words
