"""A candidate change that an administrator can make, expressed as an edit of a scenario file.

A change sets one or more values in the file and has a risk level.
"""

from dataclasses import dataclass
from enum import Enum, IntEnum


class Permitted(Enum):
    """A class of traffic that a new firewall rule or access list entry permits."""

    MEMBERSHIP = "IGMP or MLD"
    MULTICAST = "all multicast"
    APPLICATION = "the ports or the protocol of the cluster or application"


class Risk(IntEnum):
    """The potential of a change to do harm. Changes with a lower risk are tried first."""

    NONE = 1
    """The lowest risk level, for a configuration change that the documentation recommends."""
    SOME = 3
    """The medium risk level, for a configuration change that affects more than the cluster's multicast
    traffic.
    """
    MUCH = 9
    """The highest risk level, for a configuration change that floods multicast to all ports or stops using
    multicast.
    """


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
    tunes_cluster: bool = False
    """Whether the change alters how a cluster reacts to failures, and could therefore hide a fault."""
    permits: Permitted | None = None
    """The traffic that the change lets through a firewall or an access list."""


def single_change(place: Place, value: str, text: str, risk: Risk, about: str = "") -> CandidateChange:
    """Return a candidate change that sets one value in the scenario file."""
    return CandidateChange(text=text, risk=risk, changes=((place, value),), about=about)
