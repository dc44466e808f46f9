"""The result of auditing a cluster configuration: the settings that the simulation does not model."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from _mcast.assumptions import AssumptionKind
from _mcast.config.cluster import ClusterNode
from _mcast.config.corosync_keys import NETWORK_SECTIONS, KeyUse, find_key, key_names
from ..source.suggestions import closest

SECOND_LINK = "only the first link of the cluster is modelled"
NOT_MODELLED = "this cluster setting is not modelled"
REPEATED = "only the first section of this kind is modelled"

_SAFE_NAME = re.compile(r"[A-Za-z_][\w.-]{0,47}")
_SAFE_VALUE = re.compile(r"[\w.:-]{1,45}")
_SECRET_KEY = re.compile(r"key|pass|secret|cert", re.IGNORECASE)


@dataclass(frozen=True, slots=True, kw_only=True)
class Gap:
    """A cluster setting that the plan ignores.

    ``line`` is the line number within the cluster configuration. ``text`` quotes the setting and contains no
    secrets.
    """

    line: int
    text: str
    reason: str
    kind: AssumptionKind = AssumptionKind.NOT_MODELLED
    is_passed_on: bool = False
    """Whether the setting is passed to the installed corosync, so that only the built-in node ignores it."""


@dataclass(frozen=True, slots=True)
class Setting:
    """The value of a cluster setting and its line number.

    The value may be a secret, so pass it through ``quote`` before displaying it.
    """

    line: int
    value: str = field(repr=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class Audit:
    """The result of auditing one cluster configuration.

    ``gaps`` lists the settings that the plan ignores. ``settings`` holds the settings whose effect depends on
    the scenario, under the key names of corosync.conf for both file formats. Two nodes can decrypt each
    other's packets if their ``encryption`` values are equal.
    """

    gaps: tuple[Gap, ...]
    settings: Mapping[str, Setting]
    addresses: tuple[Setting, ...] = ()
    """The address of each cluster node on the first corosync link (ring 0)."""
    encryption: tuple[str, str] = ("none", "none")
    links: Mapping[int, Setting] = field(default_factory=dict)
    """The address of the first node on each link, by link number."""
    nodes: frozenset[ClusterNode] = frozenset()
    device: Setting | None = None
    """The host of the quorum device, if there is one."""


def quote(key: str, value: str = "") -> str:
    """Return ``key: value`` for display, or only the key if the value could be a secret or free text."""
    if not _SAFE_NAME.fullmatch(key):
        return ""
    return f"{key}: {value}" if _SAFE_VALUE.fullmatch(value) and not _SECRET_KEY.search(key) else key


def setting_gap(section: str, name: str, setting: Setting, noun: str = "key") -> Gap | None:
    """Return the gap for an unknown or unmodelled setting of either file format, or None if there is none."""
    key = find_key(section, name)
    if key is None:
        # The value of an unknown key is never quoted, because it may be a secret under a misspelt name.
        reason = f"this {noun} is not recognised, so it was ignored{closest(name, key_names(section))}"
        return Gap(line=setting.line, text=quote(name), reason=reason, kind=AssumptionKind.NOT_PARSED)
    if key.use_of(setting.value) is not KeyUse.UNMODELLED:
        return None
    text = quote(name, setting.value)
    return Gap(line=setting.line, text=text, reason=NOT_MODELLED, is_passed_on=section in NETWORK_SECTIONS)
