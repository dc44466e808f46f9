"""Parses the statements that decide which bridge is the root, and which redundant ports block."""

import re
from typing import NamedTuple

from _mcast_site.ingest.configs.base.classify import is_negated, rule_for
from _mcast_site.ingest.configs.base.line_coverage import Clause
from _mcast_site.ingest.configs.base.setting_effects.links import ROOT_ELECTION
from _mcast_site.model.vlan_ranges import vlans

_VLAN_LIST = re.compile(r" vlan(?:-id)? (\d[\d,-]*)(?= )")
_DEFAULT_VALUE = re.compile(r"(?:priority[ =](?:32768|32k|0x8000|128|0x80)|cost auto)$")


class ElectionSetting(NamedTuple):
    """A priority or a path cost in one VLAN. ``vlan`` is None if the statement names no VLAN."""

    statement: str
    vlan: int | None


def election_settings(clause: Clause) -> set[ElectionSetting]:
    """Return the settings of a statement, with one setting for each VLAN that it lists.

    The result is empty for any other kind of statement, and for a statement that specifies the default.
    """
    if rule_for(clause) is not ROOT_ELECTION or is_negated(clause) or _DEFAULT_VALUE.search(clause.text):
        return set()
    match = _VLAN_LIST.search(clause.text)
    listed = vlans(match[1]) if match else None
    if listed is None:
        return {ElectionSetting(clause.text, None)}
    statement = _VLAN_LIST.sub("", clause.text)
    return {ElectionSetting(statement, vlan) for vlan in listed}
