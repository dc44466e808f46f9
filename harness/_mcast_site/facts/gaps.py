"""Types that describe the parts of the input that no diagnosis rule explains or checks."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum, auto

from .observation import Place


class GapKind(Enum):
    """The reason why a diagnosis could not account for a piece of input.

    The reason determines how that input affects the verdict.
    """

    UNEXPLAINED = auto()
    """The input line reports a problem that no rule explains. This prevents the verdict "no fault found"."""
    NOT_UNDERSTOOD = auto()
    """The input line could not be parsed and may be relevant. This prevents the verdict "no fault found"."""
    INCONCLUSIVE = auto()
    """A command output is missing or contradicts another output.

    The reason is phrased as a clause so that it can be used as the verdict.
    """
    NOT_CHECKED = auto()
    """The input shows no problem, but covers a topic that no diagnostic rule checks.

    The output names the topic.
    """
    GUESS = auto()
    """The diagnosis made an assumption about the input line, which the result lists."""
    SKIPPED = auto()
    """The input line is a sentence or a comment. Its position is listed as not checked."""
    IF_BRIDGED = auto()
    """The input line matters only if the host passes bridged frames to its firewall.

    In that case, the diagnosis reports the line as a problem that no rule explains. Otherwise, the diagnosis
    lists the line's topic as not checked.
    """
    IF_TRAFFIC_UNKNOWN = auto()
    """The input line is a firewall rule that the diagnosis evaluates only for the traffic in use.

    If the traffic is unknown, the diagnosis reports the line as a problem that no rule explains.
    """
    IF_STATE_UNKNOWN = auto()
    """The input line includes further network configuration files of a host.

    It matters only if the input contains neither those files nor the running state of the host's interfaces.
    If the status output shows a healthy cluster, the line is only listed as an assumption.
    """
    IF_MEMBERS_UNKNOWN = auto()
    """The input line starts a shortened status output.

    If the input still shows that all nodes are members, the line is only listed as an assumption.
    """
    IF_ZONES_UNKNOWN = auto()
    """The input line assigns a firewalld zone. It matters only if the host's zones are not in the input."""
    IF_MATCHED = auto()
    """The input line is a link-layer rule. It is harmless if no packet of a working cluster matches."""
    IF_MEMBER = auto()
    """The input line matters only if the host has joined a multicast group.

    In that case, the diagnosis reports the line as a problem that no rule explains. Otherwise, the diagnosis
    lists the line's topic as not checked.
    """


class Selection(Enum):
    """The way in which an unevaluated switch setting may select the frames that it drops."""

    UNKNOWN = auto()
    SENDER = auto()
    """The setting treats all frames of a host alike, whether they are unicast or multicast."""
    MULTICAST = auto()
    """The setting concerns IGMP or multicast, or is a filter that may do so."""
    SIZE = auto()
    LOAD = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchSetting:
    """The reach of an unevaluated line. Without ``subjects`` (ports and VLANs), it is the whole switch."""

    switch: str
    subjects: frozenset[str]
    selection: Selection


@dataclass(frozen=True, slots=True, kw_only=True)
class Gap:
    """A piece of input that no diagnostic rule explains or checks.

    ``at`` is the input line, or None for a live measurement. ``reason`` never quotes free text from the
    input, because the input may contain secrets. ``is_uneventful`` marks an unknown log message from outside
    the cluster that reports no problem. It is not checked if the cluster is known to work. ``node``
    names a node that the line reports as lost. The line is harmless if the node was removed.
    ``has_ceased`` marks an unknown message of corosync in a complete log that has had none for a while.
    """

    kind: GapKind
    reason: str
    at: Place | None = None
    is_uneventful: bool = False
    node: str = ""
    has_ceased: bool = False
    setting: SwitchSetting | None = None
