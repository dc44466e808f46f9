"""Report the files in a host's /etc whose permissions change.

Programs reject a key that is no longer private, or a file that other users may write. A daemon that does not
run as root fails if it can no longer read a file. ``boot_doubts`` reports a change of the execute permission.
"""

from collections.abc import Iterator
from stat import S_IRGRP, S_IROTH, S_IWGRP, S_IWOTH

from _mcast_site.ingest.bundles import Member
from _mcast_site.ingest.bundles.inert_files import is_inert
from _mcast_site.ingest.file_keys import file_key
from _mcast_site.ingest.load import Site
from _mcast_site.ingest.unrelated_files import places_of
from ..line_diff import Unverified

_REMEDY = "restore the permissions, or copy both versions in the same way"


def changes_access(old_mode: int, new_mode: int) -> bool:
    """Return whether a change of a file's mode can matter. Losing write access is the effect of any umask."""
    if (old_mode ^ new_mode) & (S_IRGRP | S_IROTH):
        return True
    return bool(new_mode & ~old_mode & (S_IWGRP | S_IWOTH))


def permission_findings(old: Site, new: Site) -> Iterator[Unverified]:
    """Yield a doubt for each file whose access changes, unless the file cannot affect a need."""
    old_modes = {file_key(old, file.name): file.mode for file in _files(old)}
    places = places_of(new.inputs)
    for file in _files(new):
        old_mode = old_modes.get(file_key(new, file.name))
        if not (old_mode and file.mode and changes_access(old_mode, file.mode)):
            continue
        place = places.get(file.name)
        if place is not None and not is_inert(place.path):
            reason = (
                f"the permissions change from {old_mode:o} to {file.mode:o}, so a program may reject "
                "the file or be unable to read it"
            )
            yield Unverified(file=file.name, reason=reason, remedy=_REMEDY)


def _files(site: Site) -> Iterator[Member]:
    """Yield all files of a site, including the unrelated files and the secrets."""
    inputs = site.inputs
    yield from inputs.members
    yield from inputs.unrelated
    for gap in (*inputs.unread, *inputs.unrelated_unread):
        if gap.content is not None:
            yield gap.content
