"""The result of auditing a cluster configuration: the settings that a plan does not represent."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum

from multicast_harness.assumptions import AssumptionKind

SECOND_LINK = "only the first link of the cluster is modelled"
BROADCAST = "broadcast is not modelled, so the ring runs over multicast"
NOT_MODELLED = "this cluster setting is not modelled"
REPEATED = "only the first section of this kind is modelled"

_SAFE_NAME = re.compile(r"[A-Za-z_][\w.-]{0,47}")
_SAFE_VALUE = re.compile(r"[\w.:-]{1,45}")
_SECRET_KEY = re.compile(r"key|pass|secret|cert", re.IGNORECASE)


class Scope(Enum):
    """The results that an ignored setting can affect."""

    ALL = "all"
    QUORUM = "quorum"
    """Only expectations about quorum. The setting does not change the ring."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Gap:
    """An ignored setting. ``line`` is relative to the configuration, and ``text`` contains no secrets."""

    line: int
    text: str
    reason: str
    kind: AssumptionKind = AssumptionKind.NOT_MODELLED
    scope: Scope = Scope.ALL


@dataclass(frozen=True, slots=True)
class Setting:
    """A value and its line. The value may be a secret, so pass it through ``quote`` before showing it."""

    line: int
    value: str = field(repr=False)


@dataclass(frozen=True, slots=True, kw_only=True)
class Audit:
    """The gaps of one configuration, and the settings whose effect depends on the scenario.

    ``settings`` uses the key names of corosync.conf for both file formats. ``encryption`` is equal for two
    nodes if they can decrypt each other's packets.
    """

    gaps: tuple[Gap, ...]
    settings: Mapping[str, Setting]
    addresses: tuple[Setting, ...] = ()
    """The address of each node on the first link."""
    encryption: tuple[str, str] = ("none", "none")


def quote(key: str, value: str = "") -> str:
    """Return ``key: value`` for display, or only the key if the value could be a secret or free text."""
    if not _SAFE_NAME.fullmatch(key):
        return ""
    return f"{key}: {value}" if _SAFE_VALUE.fullmatch(value) and not _SECRET_KEY.search(key) else key
