"""A candidate change that an administrator can make, expressed as an edit of a scenario file.

A change sets one or more values in the file and has a risk level.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import IntEnum


class Risk(IntEnum):
    """The potential of a change to do harm. Changes with a lower risk are tried first."""

    NONE = 1
    """The change is recommended by the documentation."""
    SOME = 3
    """The change affects more than the cluster's multicast traffic."""
    MUCH = 9
    """The change floods all ports or abandons multicast."""


Place = tuple[str | int, ...]
Change = tuple[Place, str]
"""A location in the scenario file and its new value as YAML text."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CandidateChange:
    """One candidate change. ``about`` describes its drawback, if it has one."""

    text: str
    risk: Risk
    changes: tuple[Change, ...]
    about: str = ""
