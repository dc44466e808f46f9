"""Locate the files of this distribution: its packages, and the bundled scenarios and examples.

In an installation from a wheel, the bundled files are in this package's folder. In a checkout or an editable
installation (``pip install --editable``), they are at the root of the checkout. This module only computes
paths and reads no files.
"""

from importlib.util import find_spec
from pathlib import Path

PRIVATE_PACKAGES = ("_mcast", "_mcast_site")
PACKAGES = ("multicast_harness", *PRIVATE_PACKAGES)
_HERE = Path(__file__).parent
_CHECKOUT = _HERE.parents[2]


def source_folders(packages: tuple[str, ...] = PACKAGES) -> list[Path]:
    """Return the folders of the installed packages, without importing them."""
    folders: dict[Path, Path] = {}
    for spec in filter(None, map(find_spec, packages)):
        # A namespace package has one location for each entry of sys.path, even if the entries are repeated.
        for location in map(Path, spec.submodule_search_locations or ()):
            folders.setdefault(location.resolve(), location)
    return list(folders.values())


def folder(name: str) -> Path:
    """Return the path of the bundled ``scenarios``, ``topologies``, ``schema`` or ``examples`` folder."""
    installed = _HERE / name
    return installed if installed.is_dir() else _CHECKOUT / name


def meant(path: Path) -> Path | None:
    """Resolve a missing ``scenarios/...`` or ``examples/...`` path to the bundled file or folder.

    Return None if the path exists or has no bundled counterpart.
    """
    if path.exists() or path.parts[:1] not in (("scenarios",), ("examples",)):
        return None
    found = folder(path.parts[0]).joinpath(*path.parts[1:])
    return found if found.exists() else None
