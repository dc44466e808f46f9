"""Report the links that lose BPDUs to the spanning tree, and start the storms of unidirectional links.

BPDUs are neither IP packets nor unicast frames, so only an impairment of all frames affects them.
"""

from collections.abc import Iterable, Sequence

from _mcast.assumptions import AssumptionCode
from _mcast.scenario.sections.switch_tree import TreeMode
from ..resolve.names import ErrorCollector, Loc
from ..topology.links import link_cable
from ..topology.loops import find_loops
from ..topology.spanning_tree import TreeSettings
from ..types.devices import End, ImpairedEnd, PlanLink
from ..types.impairment import FrameKind, Impairment
from .changes import Change
from .loop_steps import LoopSteps
from .tree_actions import TreeActions

_BPDU_BYTES = 38
"""The size of a configuration BPDU with its LLC header."""
_HARMLESS_LOSS = {TreeMode.STP: 0.5, TreeMode.RSTP: 0.1}
"""The loss at which 1 in 1,000 series of BPDUs expires. STP must lose ten BPDUs in a row, and RSTP three."""
_SOME_LOST = (
    "the spanning tree ignores a link that loses only some frames, but a real one can lose enough BPDUs to "
    "open a blocked port and form a loop"
)
_FIXED_TIME = (
    "a silent link is assumed to be detected as by STP with a max_age of 20 s; to use other timers, give the "
    'switches "stp" settings and omit "change_over"'
)
_REPAIRED = (
    "the spanning tree is assumed to notice a repaired link at once, but a real network has a loop or loses "
    "frames for a few seconds"
)
_DISPUTE = (
    "RSTP is assumed to block a unidirectional link, but a switch without the dispute mechanism forms a loop"
)


class SilentLinks:
    """Follows the impairments of the links between switches. Calls must be chronological."""

    def __init__(
        self,
        tree: TreeActions,
        links: Sequence[PlanLink],
        settings: TreeSettings,
        loops: LoopSteps,
        errors: ErrorCollector,
    ) -> None:
        self._tree = tree
        self._settings = settings
        self._loops = loops
        self._errors = errors
        self._is_redundant = bool(find_loops(links))
        self._is_rapid = any(timers.mode is TreeMode.RSTP for timers in settings.timers.values())
        self._peers: dict[End, End] = {}
        for link in links:
            if link.a not in settings.host_links:
                near, far = link_cable(link)
                self._peers |= {near: far, far: near}
        self._silent: set[End] = set()
        self._loc: Loc | None = None
        """The location of the latest step that has silenced or repaired a link."""

    def follow(self, impaired: Iterable[ImpairedEnd], at_s: float, line: int, loc: Loc) -> None:
        """Take over the new impairments of link ends."""
        before = set(self._silent)
        for entry in impaired:
            if entry.end not in self._peers:
                continue
            loss = _bpdu_loss(entry.impairments)
            if (loss == 1) is not (entry.end in self._silent):
                self._silent ^= {entry.end}
                self._tree.set_silent(entry.end, silent=loss == 1, at_s=at_s, line=line)
                self._loc = loc
            if _HARMLESS_LOSS[TreeMode.RSTP if self._is_rapid else TreeMode.STP] < loss < 1:
                self._assume(loc, _SOME_LOST)
        silenced, repaired = self._silent - before, before - self._silent
        if silenced and not self._settings.timers:
            self._assume(loc, _FIXED_TIME)
        if self._is_rapid and any(self._peers[end] not in self._silent for end in silenced):
            self._assume(loc, _DISPUTE)
        if repaired:
            self._assume(loc, _REPAIRED)

    def check_members(self, impaired: Iterable[ImpairedEnd], loc: Loc) -> None:
        """Record an assumption if a ``silence`` step affects only some members of a port-channel."""
        for entry in impaired:
            has_silent_member = any(item.cable and _drops_bpdus(item) for item in entry.impairments)
            if has_silent_member and entry.end in self._peers and entry.end not in self._silent:
                self._assume(loc, _SOME_LOST)

    def update_storms(self) -> list[Change]:
        """Return the changes that start or end storms since the previous call."""
        if self._loc is None:
            return []
        return self._loops.set_tree(self._tree.links_in_use(), self._loc)

    def _assume(self, loc: Loc, reason: str) -> None:
        if self._is_redundant:
            self._errors.assume(loc, AssumptionCode.SILENT_LINK, reason)


def _drops_bpdus(impairment: Impairment) -> bool:
    is_selected = impairment.kind is FrameKind.ALL and (impairment.larger_than or 0) < _BPDU_BYTES
    return is_selected and impairment.effective_loss > 0


def _bpdu_loss(impairments: Iterable[Impairment]) -> float:
    """Return the share of the BPDUs that the impairments of one link end drop.

    A port-channel sends its BPDUs over one member link, which is unknown. They count as lost only if all
    members lose them.
    """
    arriving = 1.0
    members: dict[int, float] = {}
    count = 0
    for impairment in filter(_drops_bpdus, impairments):
        if impairment.cable is None:
            arriving *= 1 - impairment.effective_loss
        else:
            number, count = impairment.cable.number, impairment.cable.count
            members[number] = max(members.get(number, 0.0), impairment.effective_loss)
    if members and len(members) == count:
        arriving *= 1 - min(members.values())
    return 1 - arriving
