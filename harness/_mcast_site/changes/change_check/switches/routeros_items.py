"""Relate the changed properties of a RouterOS configuration to their items, and lists to their users."""

import re
from collections.abc import Hashable, Iterator, Sequence

from _mcast_site.ingest.configs.base.classify import is_negated
from _mcast_site.ingest.configs.base.line_coverage import Clause, LineCoverage
from _mcast_site.ingest.configs.read import Configuration
from ..line_diff import ConfigSetting, SettingChange

_IDENTITY = re.compile(r"(?<!\S)(?:(?:default-)?name|default|public-key)=\S+|^address=\S+")
"""Matches the property that identifies an item, such as an interface, a VPN peer or a DHCP network."""
_LIST_MENU = re.compile(r"/ip(?:v6)? firewall address-list|/interface list(?: member)?")
_RULE_MENU = re.compile(r"/ip(?:v6)? firewall (?:mangle|nat)")
_DEFINING_KEYS = frozenset({"list", "name"})
"""The properties that name an item or put it into a list, and so do not use the name."""


def without_kept_properties(changes: Sequence[SettingChange]) -> list[SettingChange]:
    """Drop the unchanged properties of edited items, which appear as both removed and added."""
    removed = {_property_key(change) for change in changes if change.kind == "removed"}
    added = {_property_key(change) for change in changes if change.kind == "added"}
    unchanged = removed & added
    unchanged.discard(None)  # The properties of items without an identity cannot be paired.
    return [change for change in changes if _property_key(change) not in unchanged]


def _property_key(change: SettingChange) -> Hashable:
    """Identify a property by its menu, its item and its value. Return None if the item has no identity."""
    clause = change.setting.clause
    if not clause.context:
        return None
    identity = _IDENTITY.search(clause.context[-1])
    if identity is None:
        return None
    return clause.outermost_block, identity[0], clause.text, is_negated(clause)


def is_firewall_rule(clause: Clause) -> bool:
    """Return whether a property belongs to a NAT or mangle rule, whose position matters."""
    return _RULE_MENU.fullmatch(clause.outermost_block) is not None


def list_name(coverage: LineCoverage, setting: ConfigSetting) -> str | None:
    """Return the address list or interface list that a setting defines or adds an entry to.

    Return None for any other setting, and for a list that consists of other lists.
    """
    if not _LIST_MENU.fullmatch(setting.clause.outermost_block):
        return None
    values = {}
    for clause in coverage.clauses(setting.line):
        key, _, value = clause.text.partition("=")
        values[key] = value
    if "include" in values or "exclude" in values:
        return None
    return values.get("list") or values.get("name")


def list_users(configuration: Configuration, name: str) -> Iterator[tuple[Clause, bool]]:
    """Yield each property that refers to a list or an interface, and whether the reference is negated.

    The ports and VLANs of bridges are omitted, because the device model contains their resolved lists.
    """
    for clause, _ in configuration.coverage.unstored_statements():
        key, _, value = clause.text.partition("=")
        mentioned_names = value.replace("!", "").split(",")
        is_reference = name in mentioned_names and key not in _DEFINING_KEYS
        is_modelled = clause.outermost_block.startswith(("/interface bridge port", "/interface bridge vlan"))
        if is_reference and not is_modelled:
            is_excluded = value.startswith("!")
            yield clause, is_excluded
