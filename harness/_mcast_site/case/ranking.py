"""Apply proposed changes, evaluate them with the needs of the cluster, and select the best combination."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from ..changes.planned.apply import apply_change
from ..changes.planned.firewalls import is_firewall_file
from ..diagnosis.cause_types import FaultSite
from ..ingest.load import Site
from ..model.changes import FilePatch, SiteChange, SiteEdit, SwitchCommands
from .proposals import Proposal
from .site_needs import NeedEffect, SiteNeeds


@dataclass(frozen=True, slots=True, kw_only=True)
class Selection:
    """Some proposals, the result of applying them together, and its effect on the needs."""

    parts: tuple[Proposal, ...] = ()
    change: SiteChange = field(default_factory=SiteChange)
    effect: NeedEffect = field(default_factory=NeedEffect)

    @property
    def is_usable(self) -> bool:
        """Whether the change can be written, and impairs no need."""
        return not self.change.obstacles and not self.effect.impairs_need

    @property
    def removes_filter(self) -> bool:
        """Whether the change detaches an access list, or deletes firewall rules without a replacement."""
        for edit in self.change.edits:
            if isinstance(edit, FilePatch) and is_firewall_file(edit.path) and _deletes_lines(edit):
                return True
        return self.effect.detaches_access_list

    @property
    def devices(self) -> set[str]:
        """The names of the devices that the change edits."""
        return {edit.device for edit in self.change.edits}

    @property
    def size(self) -> int:
        """The number of switch commands and changed lines."""
        size = 0
        for edit in self.change.edits:
            if isinstance(edit, SwitchCommands):
                size += len(edit.commands)
            elif isinstance(edit, FilePatch):
                size += sum(len(hunk.removed) + len(hunk.added) for hunk in edit.hunks)
        return size


def _deletes_lines(patch: FilePatch) -> bool:
    """Return whether a patch removes lines that it neither replaces nor moves."""
    added = {line for hunk in patch.hunks for line in hunk.added}
    return any(not hunk.added and not added.issuperset(hunk.removed) for hunk in patch.hunks)


class Ranking:
    """Evaluates and ranks the proposals for one site. Without ``needs``, it can only apply them."""

    def __init__(self, site: Site, needs: SiteNeeds | None) -> None:
        self.site, self.needs = site, needs
        self._results: dict[str, tuple[SiteChange, NeedEffect]] = {}

    def evaluate(self, parts: Sequence[Proposal]) -> Selection:
        """Apply some proposals together to the files, and evaluate the needs of the resulting site."""
        edits: list[SiteEdit] = []
        problems: list[str] = []
        for part in parts:
            edits += part.fix.change.edits
            problems += part.fix.change.problems
        proposed = SiteChange(edits=tuple(edits), problems=tuple(problems))
        if proposed.is_manual:
            return Selection(parts=tuple(parts), change=proposed)
        key = repr(proposed)
        if key not in self._results:
            applied = apply_change(proposed, self.site)
            self._results[key] = applied, self.needs.restored_needs(applied) if self.needs else NeedEffect()
        change, effect = self._results[key]
        return Selection(parts=tuple(parts), change=change, effect=effect)

    def leaves_needs(self, selection: Selection) -> bool:
        """Return whether a diagnosed need is still not healthy after a change."""
        return self.needs is not None and not selection.effect.needs.issuperset(self.needs.unmet)

    def extend(self, selection: Selection, proposals: Iterable[Proposal]) -> Selection:
        """Add the best proposal to a selection, for as long as a proposal restores a further need."""
        if not self.leaves_needs(selection):
            return selection
        options = _without_ambiguous([self.evaluate([proposal]) for proposal in proposals])
        ranked = sorted(options, key=lambda option: _rank(option, options), reverse=True)
        while self.leaves_needs(selection) and (extended := self._add_first(selection, ranked)):
            selection = extended
        return selection

    def _add_first(self, selection: Selection, ranked: Sequence[Selection]) -> Selection | None:
        """Add the first option that restores more needs. Return None if there is no such option."""
        before = selection.effect.diagnosed
        for option in ranked:
            # An option without an effect of its own may remove the second of two faults on one path.
            own = option.effect.diagnosed
            if option.parts[0] in selection.parts or option.change.obstacles or (own and own <= before):
                continue
            extended = self.evaluate((*selection.parts, *option.parts))
            if extended.is_usable and extended.effect.diagnosed > before:
                return extended
        return None


def _rank(option: Selection, options: Sequence[Selection]) -> tuple[bool, bool, int, bool, int]:
    """Return the sort key of a single proposal. The best proposal has the highest key."""
    fix = option.parts[0].fix
    has_better = any(_works_around(option, other) or _is_needlessly_wide(option, other) for other in options)
    is_direct = bool(option.effect.diagnosed) and not has_better
    is_verified = fix.is_verified and not fix.remaining
    return is_direct, is_verified, len(option.effect.restored), not option.removes_filter, -option.size


def _works_around(option: Selection, other: Selection) -> bool:
    """Return whether an option leaves all or a part of the fault that ``other`` corrects at its origin."""
    origin, own = other.parts[0].origin, option.effect.restored
    if origin is None or not own <= other.effect.restored:
        return False
    if other.removes_filter:  # A rehearsal fails if the filter still blocks any need.
        return option.effect.needs < other.effect.needs
    return own != other.effect.restored or not _changes_origin(option.change, origin, other.change)


def _is_needlessly_wide(option: Selection, other: Selection) -> bool:
    """Return whether ``other`` achieves as much as an option, and changes only devices that are at fault."""
    at_fault: set[str] = set()
    for cause in other.parts[0].causes:
        at_fault.update(cause.devices)
    is_narrower = other.devices <= at_fault and other.devices < option.devices
    return is_narrower and not other.removes_filter and option.effect.restored <= other.effect.restored


def _changes_origin(change: SiteChange, origin: FaultSite, correction: SiteChange) -> bool:
    """Return whether a change edits the port, the node or the shared file that a correction edits."""
    if origin.switch:
        commands = change.switch_commands(origin.switch)
        if commands is None:
            return False
        return origin.port in (*commands.replaced_ports, *(key.port for key, _ in commands.intended))
    if origin.host:
        return any(edit.device == origin.host for edit in change.edits)
    files = {edit.file for edit in correction.edits if isinstance(edit, FilePatch)}
    return any(isinstance(edit, FilePatch) and edit.file in files for edit in change.edits)


def _without_ambiguous(options: Sequence[Selection]) -> list[Selection]:
    """Remove the corrections of peers that differ from each other, if either of them could be wrong."""
    places: dict[object, set[tuple[str, str, str]]] = {}
    for option in options:
        if (origin := option.parts[0].origin) is not None and option.effect.diagnosed:
            places.setdefault(option.effect.restored, set()).add((origin.host, origin.switch, origin.port))
    ambiguous = [restored for restored, origins in places.items() if len(origins) > 1]
    return [each for each in options if each.parts[0].origin is None or each.effect.restored not in ambiguous]
