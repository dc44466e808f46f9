"""Derive the network of a scenario's variant ``fix`` from the chosen fix.

The patched files are imported again, so the variant contains the change that ``--write-fix`` writes. The
model's own changes are used only where no import can show the fix.
"""

from collections.abc import Iterator

from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.source import Data, parse, to_data
from _mcast.testing.scenario_data import scenario_sections, variant_changes, without_citations
from _mcast.testing.trial import GENERATED, Edit, edited
from ..changes.planned.folder import planned_site, with_loaded_edits
from ..ingest.edited_archives import has_edited_front_end
from ..ingest.load import Site
from ..search.fix.model import CandidateChange
from ..search.fix.search import apply_changes
from .change import with_applied_change
from .forecast import import_site, load_draft, without_guessed_snooping
from .proposals import ChosenFix, Proposal


def fixed_variant(
    failing: LoadedVariant, fix: ChosenFix, site: Site, *, replays: bool = False
) -> LoadedVariant | None:
    """Apply a fix to a variant that was imported from a site. Raises HarnessError.

    With ``replays``, the variant has the interfaces that were observed to be down. Return None if a part of
    the fix is neither an edit of the files nor a change in the model.
    """
    if not fix.change.obstacles:
        return edited(failing, file_edits(fix, site, replays=replays))
    moves: list[CandidateChange] = []
    for part in fix.parts:
        moves += part.moves
    return apply_changes(failing, moves) if all(part.moves for part in fix.parts) else None


def omitted_part(fix: ChosenFix, site: Site, *, replays: bool) -> Proposal | None:
    """Return a part of a written fix that the imported network does not show, if any. Raises HarnessError."""
    if fix.change.obstacles:
        return None
    for part in fix.parts:
        # A replica combines its repairs in one part, so the effect of each on the model is unknown.
        if part.fix.tested_in == "replica" and len(part.causes) > 1:
            return part
        if len(fix.parts) > 1 and not part.moves:
            alone = ChosenFix.of(with_applied_change(part.fix, site))
            if not file_edits(alone, site, replays=replays):
                return part
    return None


def file_edits(fix: ChosenFix, site: Site, *, replays: bool = False) -> list[Edit]:
    """Return the edits of an imported scenario that result from writing a fix. Raises HarnessError."""
    planned = planned_site(fix.change, site)
    edits = imported_edits(site, planned, replays=replays)
    if has_edited_front_end(site, planned):
        # The import uses the listed rules, which the front end has not generated again.
        for part in fix.parts:
            for move in part.moves:
                rules = (change for change in move.changes if "firewall" in change[0])
                edits += ((place, to_data(parse(text, GENERATED))) for place, text in rules)
    return edits


def imported_edits(site: Site, planned: Site, *, replays: bool) -> list[Edit]:
    """Return the differences between the imports of a site and of its planned files. Raises HarnessError."""
    new = with_loaded_edits(site, planned)
    return list(_differences(_imported(site, replays=replays), _imported(new, replays=replays)))


def _imported(site: Site, *, replays: bool) -> dict[str, Data]:
    """Return the network and the traffic of a site, without references to its files."""
    sections = scenario_sections(load_draft(without_guessed_snooping(import_site(site)), replays=replays))
    return {key: without_citations(sections[key]) for key in ("network", "traffic") if key in sections}


def _differences(old: dict[str, Data], new: dict[str, Data], place: tuple[str, ...] = ()) -> Iterator[Edit]:
    """Yield an edit for each differing value, so that a variant keeps the settings that no file specifies."""
    for key in variant_changes(old, new):
        before, after = old.get(key), new.get(key)
        if isinstance(before, dict) and isinstance(after, dict):
            yield from _differences(before, after, (*place, key))
        else:
            yield (*place, key), after
