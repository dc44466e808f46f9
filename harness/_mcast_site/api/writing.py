"""Write a fix as the planned site, which ``rehearse`` and ``check_change`` accept as NEW."""

from pathlib import Path

from _mcast.api.scenarios import FilePath
from ..changes.planned.folder import UnwritableFixError, WrittenFix, write_change
from ..model.changes import SiteChange


def write_fix(change: SiteChange | None, folder: FilePath) -> WrittenFix:
    """Write the files that a fix changes to a folder, as the option ``--write-fix`` does.

    ``change`` is the ``change`` of a ``Case``, of a ``FixResult`` or of an audit's remedy. The result holds
    the arguments for ``rehearse``. No secret is copied, and only an unedited earlier output is replaced.

    Raises UnwritableFixError if there is no fix or it needs a manual edit, and HostError if the folder cannot
    be written.
    """
    if change is None:
        raise UnwritableFixError("there is no fix to write")
    return write_change(change, Path(folder))
