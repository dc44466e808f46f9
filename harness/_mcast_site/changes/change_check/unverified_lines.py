"""Select the unverified changes that a report lists, so that each line appears only once."""

from collections.abc import Hashable, Sequence
from dataclasses import replace

from _mcast_site.ingest.file_parser import FileStatus, InputFile
from .acceptance import acceptance_key
from .blame import Culprit
from .cluster_check import ClusterComparison
from .comparison import NetworkComparison
from .line_diff import BootDoubt, EndangeredNeed, SettingChange, Unverified
from .needs_check import NeedsComparison
from .rejections import Rejection


def responsible_places(
    comparisons: Sequence[NetworkComparison],
    cluster: ClusterComparison | None,
    needs: NeedsComparison | None,
    rejections: Sequence[Rejection],
    new_files: Sequence[InputFile],
) -> set[tuple[str, int]]:
    """Return the file and the number of each line that causes a failure. A whole file has the number 0."""
    culprits: list[Culprit] = []
    for comparison in comparisons:
        culprits += comparison.responsible
    for rejection in rejections:
        culprits += rejection.responsible
    if cluster is not None:
        culprits += cluster.responsible
    if needs is not None:
        culprits += needs.responsible
    places = {(culprit.file, culprit.line) for culprit in culprits}
    if rejections:
        invalid_files = [file for file in new_files if file.status is FileStatus.INVALID]
        places.update((str(file.path), 0) for file in invalid_files)
    return places


def one_per_line(unverified: Sequence[Unverified], excluded: set[tuple[str, int]]) -> tuple[Unverified, ...]:
    """Return the most serious finding for each line that is not ``excluded``.

    A finding that another option accepts is kept too, so that accepting one does not hide the other.
    """
    # Only the first finding for a line is kept, so those that are the easiest to resolve come last.
    ordered = sorted(unverified, key=_ease_of_resolution)
    by_place: dict[tuple[str, int, str, Hashable], Unverified] = {}
    for item in ordered:
        may_repair = isinstance(item, BootDoubt) and item.may_repair  # It puts the failure itself in doubt.
        if (item.file, item.line) in excluded and not may_repair:
            continue
        # A whole file can have several findings, which differ in their text or reason.
        detail = "" if item.line else (item.text or item.reason)
        first = by_place.setdefault(key := (item.file, item.line, detail, acceptance_key(item)), item)
        if may_repair and isinstance(first, BootDoubt):
            by_place[key] = replace(first, may_repair=True)
    return tuple(by_place.values())


def _ease_of_resolution(item: Unverified) -> tuple[bool, bool, bool]:
    """Rank a finding. Lost redundancy can be accepted as a whole, and a lab can resolve some doubts."""
    is_resolved_by_lab = not item.needs_input
    return item.is_lost_redundancy, is_resolved_by_lab, not isinstance(item, EndangeredNeed)


def unverified_settings(
    changes: Sequence[SettingChange], reason: str, *, needs_input: bool
) -> list[Unverified]:
    """Report each of some changed settings as unverified."""
    return [replace(change.unverified(reason), needs_input=needs_input) for change in changes]


def unverified_files(
    old: Sequence[InputFile], new: Sequence[InputFile], reason: str, *, needs_input: bool
) -> list[Unverified]:
    """Report each new or changed file as unverified."""
    old_versions = {(file.name, file.digest) for file in old}
    changed = [file for file in new if (file.name, file.digest) not in old_versions]
    return [Unverified(file=str(file.path), reason=reason, needs_input=needs_input) for file in changed]
