"""Build the layer of a small, runnable image from this host's programs."""

import re
import shutil
import subprocess
from contextlib import AbstractContextManager
from pathlib import Path
from unittest import mock

from _mcast import caches


def image_cache_in(folder: Path) -> AbstractContextManager[object]:
    """Keep the images of a ``with`` block out of the user's cache."""
    usual = caches.folder
    return mock.patch.object(caches, "folder", lambda name: folder if name == "images" else usual(name))


def program_layer(*names: str) -> dict[str, bytes]:
    """Return the files of some installed programs, in /bin, and of the libraries that they load."""
    programs = {f"bin/{name}": shutil.which(name) or name for name in names}
    # ldd fails if one of the programs is linked statically, but still lists the libraries of the others.
    listing = subprocess.run(["ldd", *programs.values()], capture_output=True, text=True, check=False).stdout
    libraries = {path.removeprefix("/"): path for path in re.findall(r"(/\S+) \(0x", listing)}
    return {name: Path(source).read_bytes() for name, source in (programs | libraries).items()}


def write_root(folder: Path, files: dict[str, bytes]) -> Path:
    """Write a layer as a root file system, and return its folder."""
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)
        (folder / name).chmod(0o755)
    return folder
