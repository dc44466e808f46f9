"""Restore the files that seem unrelated to the network if a change adds, edits or removes them.

A routine edit, which cannot affect a need, only becomes an assumption.
"""

from collections.abc import Mapping
from dataclasses import replace
from stat import S_IXUSR

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.bundles import InputFileError, Member, Unread
from _mcast_site.ingest.bundles.inert_files import is_harmless_edit, is_inert
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.file_parser import digest_of
from _mcast_site.ingest.load import Site, with_restored_files
from _mcast_site.ingest.unrelated_files import places_of

_ROUTINE = "this file has changed, but not in a way that can affect a need"
Entry = Member | Unread


def restore_changed_files(old: Site, new: Site, *, is_partial: bool) -> tuple[Site, Site]:
    """Return both sites with only those files set aside that are unrelated in both, and equal or routine.

    If ``is_partial`` is true, a file that ``new`` lacks is unchanged.
    """
    before, after = _unrelated_entries(old), _unrelated_entries(new)
    differing = {key for key in after if key not in before or not is_same(before[key], after[key])}
    if not is_partial:
        differing |= before.keys() - after.keys()
    routine = _routine_changes(old, new, differing)
    changed = differing - routine.keys()
    while True:  # A restored file may refer to further files, which the other version must then use too.
        changed |= (after.keys() & _used_keys(old)) | (before.keys() & _used_keys(new))
        if changed.isdisjoint(before.keys() | after.keys()):
            break
        old = with_restored_files(old, {before[key].name for key in changed & before.keys()})
        new = with_restored_files(new, {after[key].name for key in changed & after.keys()})
        before, after = _unrelated_entries(old), _unrelated_entries(new)

    guesses = list(new.inputs.guesses)
    for key, name in routine.items():
        if key in before or key in after:
            guesses.append(AssumptionCode.CHANGE_OUT_OF_SCOPE.assumption(file=name, reason=_ROUTINE))
    return old, replace(new, inputs=replace(new.inputs, guesses=tuple(guesses)))


def changed_files(old: Site, new: Site) -> tuple[str, ...]:
    """Return the files that are edited, added or removed. Only a removed file has its name in OLD."""
    before = {file_key(old, entry.name): entry for entry in all_entries(old)}
    after = {file_key(new, entry.name): entry for entry in all_entries(new)}
    if len(before) == len(after) == 1:  # Two single files are versions of each other, whatever their names.
        before = dict(zip(after, before.values(), strict=True))
    names = []
    for key, entry in (before | after).items():
        is_kept = key in before and key in after and before[key].host == entry.host
        if not (is_kept and is_same(before[key], entry)):
            names.append(entry.name)
    return tuple(sorted(names))


def all_entries(site: Site) -> list[Entry]:
    """Return the files, keys and links of a site, including those that are set aside."""
    inputs = site.inputs
    files = (*site.given, *inputs.members, *inputs.unparsed, *inputs.kernel_state, *inputs.unrelated)
    entries: list[Entry] = [*inputs.unread, *inputs.unrelated_unread, *files]
    return list({entry.name: entry for entry in entries}.values())


def _unrelated_entries(site: Site) -> dict[str, Entry]:
    entries: list[Entry] = [*site.inputs.unrelated, *site.inputs.unrelated_unread]
    return {file_key(site, entry.name): entry for entry in entries}


def _used_keys(site: Site) -> set[str]:
    entries: list[Entry] = [*site.inputs.members, *site.inputs.unread]
    return {file_key(site, entry.name) for entry in entries}


def _content(entry: Entry) -> Member | None:
    return entry.content if isinstance(entry, Unread) else entry


def is_same(old: Entry, new: Entry) -> bool:
    """Return whether two entries have the same content and are equally executable, or are equal links."""
    before, after = _content(old), _content(new)
    if before is None or after is None:
        are_both_unknown = before is None and after is None
        return are_both_unknown and _link_target(old) == _link_target(new)
    has_other_mode = before.mode and after.mode and (before.mode ^ after.mode) & S_IXUSR
    return not has_other_mode and digest_of(before) == digest_of(after)


def _link_target(entry: Entry) -> str:
    return entry.link_target if isinstance(entry, Unread) else ""


def _routine_changes(old: Site, new: Site, keys: set[str]) -> Mapping[str, str]:
    """Return the name of each of some changed files whose change cannot affect a need, by its key."""
    if not keys:
        return {}
    before, after = _unrelated_entries(old), _unrelated_entries(new)
    places = places_of(old.inputs) | places_of(new.inputs)
    routine = {}
    for key in sorted(keys):
        name = (after.get(key) or before[key]).name
        if name in places and _is_routine(places[name].path, before.get(key), after.get(key)):
            routine[key] = name
    return routine


def _is_routine(path: str, old: Entry | None, new: Entry | None) -> bool:
    texts = []
    for entry in (old, new):
        if entry is None:
            texts.append("")
            continue
        file = _content(entry)
        if file is None:
            return is_inert(path)
        if (file.mode or 0) & S_IXUSR:
            return False
        try:
            texts.append(file.text())
        except InputFileError:
            return False
    return is_harmless_edit(path, *texts)
