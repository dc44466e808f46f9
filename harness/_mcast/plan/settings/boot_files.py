"""Read the files of a node that boots systemd, and find the settings that a lab cannot apply."""

import posixpath
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from _mcast.assumptions import AssumptionCode
from _mcast.config.boot_limits import find_limits, may_have_limits
from ..resolve.names import ErrorCollector, Loc
from ..types.booting import PlanInit
from ..types.devices import HostFiles


def plan_init(folders: Iterable[str], node: str, loc: Loc, errors: ErrorCollector) -> PlanInit:
    """Resolve the folders of a node. ``loc`` is the location of its ``init`` key."""
    init = PlanInit(folders=tuple(folder.replace("{node}", node) for folder in folders))
    try:
        sources = init.sources(errors.directory)
        for path in filter(may_have_limits, sources):
            for line, reason in find_limits(path, _read_text(sources, path)):
                errors.assume(loc, AssumptionCode.BOOT_SETTING, reason, line=f"{sources[path]}:{line}")
    except OSError as error:
        problem = f"cannot read {error.filename}: {error.strerror}"
        errors.add((*loc, "files"), f"{problem}; specify folders relative to the scenario file")
    return init


def read_boot_files(init: PlanInit, directory: Path, paths: Iterable[str]) -> HostFiles:
    """Return the contents of those ``paths`` that a node's folders contain."""
    files = []
    with suppress(OSError):  # plan_init or the lab reports an unreadable file
        sources = init.sources(directory)
        files = [(path, text) for path in paths if (text := _read_text(sources, path))]
    return tuple(files)


def _read_text(sources: Mapping[str, Path], path: str) -> str:
    """Return the content of a file, or an empty string. A link is resolved among the node's files."""
    source = sources.get(path)
    if source is not None and source.is_symlink():
        target = posixpath.join(posixpath.dirname(path), source.readlink())
        source = sources.get(posixpath.normpath(target))
    if source is None or source.is_symlink() or not source.is_file():
        return ""
    return source.read_text(encoding="utf-8", errors="replace")
