"""Check whether a Cisco or Arista access list may drop multicast traffic.

The first matching rule applies, and every list ends with an implicit deny. IGMP and the cluster's UDP traffic
therefore pass only if a rule permits them for all addresses before any rule that may deny them.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from ..syntax.clauses import Statement
from .interfaces import is_address, is_group

_PROTOCOLS = {"igmp": {"igmp", "ip", "2"}, "UDP": {"udp", "ip", "17"}}
"""The protocols that a cluster needs, each with the access list keywords that match it."""
_ANY = "any"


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
    return next((protocol for protocol in _PROTOCOLS if not _passes(rules, protocol)), "")


def _rule(words: Sequence[str]) -> Sequence[str]:
    """Return an access list rule without its sequence number."""
    return words[1:] if words[0].isdecimal() else words


def _passes(rules: Sequence[Sequence[str]], protocol: str) -> bool:
    for action, *words in filter(None, rules):
        if action == "deny" and words and (words[0] == "host" or is_address(words[0].partition("/")[0])):
            return False  # a standard list drops all traffic of this source
        if not words or words[0] not in _PROTOCOLS[protocol] | {_ANY}:
            continue
        if action == "permit" and words in ([_ANY], [words[0], _ANY, _ANY]):
            return True
        if action == "deny" and not _is_to_unicast(words[1:]):
            return False
    return False


def _is_to_unicast(words: Sequence[str]) -> bool:
    """Return whether the destination of a rule is a unicast address."""
    addresses = [
        word for word in (token.partition("/")[0] for token in words) if is_address(word) or word == _ANY
    ]
    return addresses[-1:] not in ([], [_ANY]) and not any(map(is_group, addresses))
