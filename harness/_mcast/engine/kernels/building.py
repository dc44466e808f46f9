# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Build a User Mode Linux kernel with time-travel support from the distribution's source package.

``options.config`` enables only the options that labs need, which keeps the kernel small and quick to build.
The source is unpacked next to the location of the finished kernel, and is removed after the build.
"""

import hashlib
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import astuple, dataclass
from importlib.resources import files
from pathlib import Path

from _mcast.errors import HostError, LabError, reporting_write_errors
from . import (
    address_space_patches,
    cache,
    determinism_patches,
    link_patches,
    memory_patches,
    ownership_patches,
    polling_patches,
    portability_patches,
    shared_folder_patches,
    snapshot_patches,
    socket_buffer_patches,
    speed_patches,
)
from .cache import Kernel
from .patching import change
from .support import require_supported_host

CHANGES = (
    *determinism_patches.CHANGES,
    *polling_patches.CHANGES,
    *snapshot_patches.CHANGES,
    *speed_patches.CHANGES,
    *link_patches.CHANGES,
    *ownership_patches.CHANGES,
    *portability_patches.CHANGES,
    *address_space_patches.CHANGES,
    *socket_buffer_patches.CHANGES,
    *shared_folder_patches.CHANGES,
    *memory_patches.CHANGES,
)
CHANGE_NOTICE = (
    "/* Changed by the multicast-harness project for labs in virtual time, last on 2027-01-05. */\n"
)
"""The first line of each patched file. Section 2 of GPL-2.0 requires it, with the date of the last change."""
SOURCES = Path("/usr/src")
"""The folder in which Debian's linux-source-* packages install their archives."""
_NEEDED = {"gcc": "gcc", "make": "make", "flex": "flex", "bison": "bison", "bc": "bc", "xz": "xz-utils"}
"""The required programs and the Debian packages that provide them."""
_DIGEST_FILE = "digest"
_SOURCE_DIGEST_FILE = "source-digest"
_LAST_LINES = 15
_COMPILED = re.compile(r"^\s+(?:CC|AS|LD|AR)\s+(\S+)")

ProgressCallback = Callable[[str], None]
"""A callback that receives short progress messages."""


@dataclass(frozen=True, slots=True, kw_only=True)
class MissingRequirement:
    """A missing build requirement, with a description (``what``) and the Debian package that provides it."""

    what: str
    package: str


def missing(source: Path | None) -> tuple[MissingRequirement, ...]:
    """Return the requirements for building a kernel that this host lacks.

    ``source`` is the kernel source to build. None selects the distribution's source package.
    """
    found = [
        MissingRequirement(what=program, package=package)
        for program, package in _NEEDED.items()
        if shutil.which(program) is None
    ]
    if not _has_headers():
        found.append(MissingRequirement(what="the C library headers", package="libc6-dev"))
    if source is None and newest_source() is None:
        found.append(MissingRequirement(what="the kernel source", package="linux-source"))
    return tuple(found)


def _has_headers() -> bool:
    """Return whether gcc finds the C library headers.

    The headers may be missing because Debian's gcc package recommends them but does not depend on them.
    """
    command = ("gcc", "-E", "-x", "c", "-")
    try:
        found = subprocess.run(command, input=b"#include <sys/types.h>", capture_output=True, check=False)  # noqa: S603
    except OSError:
        return False
    return found.returncode == 0


def newest_source() -> Path | None:
    """Return the newest kernel source archive installed by the distribution, or None."""
    found = sorted(SOURCES.glob("linux-source-*.tar.*"), key=lambda path: _numbers(path.name))
    return found[-1] if found else None


def _numbers(text: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", text)))


def _read_options() -> str:
    return files("_mcast.engine.kernels").joinpath("options.config").read_text("ascii")


def content_digest() -> str:
    """Return a digest of the patches and the configuration from which a kernel would be built now."""
    patches = [astuple(patch) for patch in CHANGES]
    return hashlib.sha256(repr((cache.MARK, patches, CHANGE_NOTICE, _read_options())).encode()).hexdigest()


def is_up_to_date(kernel: Kernel) -> bool:
    """Return whether a cached kernel was built from exactly the current patches and configuration."""
    return _read_digest(kernel, _DIGEST_FILE) == content_digest()


def is_built_from(kernel: Kernel, archive: Path) -> bool:
    """Return whether a cached kernel was built from exactly this source archive."""
    return _read_digest(kernel, _SOURCE_DIGEST_FILE) == _archive_digest(archive)


def _read_digest(kernel: Kernel, name: str) -> str | None:
    try:
        return kernel.path.with_name(name).read_text(encoding="ascii")
    except FileNotFoundError:
        return None


def _archive_digest(archive: Path) -> str:
    with archive.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def apply_patches(tree: Path) -> None:
    """Patch a source tree, and add the change notice to each file that has changed."""
    for path in change(tree, CHANGES):
        notice = f"# {CHANGE_NOTICE}" if path.name == "Kconfig" else CHANGE_NOTICE
        path.write_text(notice + path.read_text(encoding="utf-8"), encoding="utf-8")


def build(source: Path | None, jobs: int, tell: ProgressCallback) -> Kernel:
    """Build a kernel from a source archive or folder, and store the kernel in the cache.

    If ``source`` is None, the distribution's source package is used. Raises HostError if this host is
    unsupported or lacks a requirement. Raises LabError, with the last lines of compiler output, if the build
    fails.
    """
    require_supported_host()
    if lacking := missing(source):
        descriptions = ", ".join(requirement.what for requirement in lacking)
        packages = " ".join(requirement.package for requirement in lacking)
        remedy = f"apt install {packages}"
        if shutil.which("apt") is None:
            remedy = (
                "install the missing programs with your package manager, and pass a source archive from "
                f"kernel.org to {cache.BUILD} --source"
            )
        raise HostError(f"cannot build a kernel without {descriptions}", remedy)
    wanted = source or newest_source()
    assert wanted is not None
    kept = cache.folder()
    with reporting_write_errors(kept, option="XDG_CACHE_HOME=DIR"):
        kept.mkdir(parents=True, exist_ok=True)
        workspace = tempfile.TemporaryDirectory(prefix=".building-", dir=kept)
    with workspace as made, ExitStack() as before_removal:
        before_removal.callback(tell, "removing the build folder")
        tree = (_copied if wanted.is_dir() else _unpacked)(wanted, Path(made), tell)
        apply_patches(tree)
        output = Path(made) / "output"
        output.mkdir()
        options = output / "options"
        options.write_text(_read_options(), encoding="ascii")
        make = ("make", "-C", str(tree), f"O={output}", "ARCH=um", f"LOCALVERSION={cache.MARK}")
        tell("configuring")
        _run((*make, f"KCONFIG_ALLCONFIG={options}", "allnoconfig"))
        if lost := _missing_options(options, output / ".config", tree):
            raise LabError(
                f"this kernel source cannot be configured with options that labs require: {', '.join(lost)}"
            )
        _run((*make, f"-j{jobs}", "linux"), tell)
        release = (output / "include/config/kernel.release").read_text(encoding="ascii").strip()
        return _install(release, wanted, output, kept)


def _unpacked(archive: Path, folder: Path, tell: ProgressCallback) -> Path:
    tell(f"unpacking {archive.name}")
    _run(("tar", "-C", str(folder), "--exclude=*/Documentation/*/*", "-xf", str(archive)))
    (tree,) = (path for path in folder.iterdir() if path.is_dir())
    return tree


def _copied(source: Path, folder: Path, tell: ProgressCallback) -> Path:
    tell(f"copying {source}")
    tree = folder / "source"
    _run(("cp", "-a", "--reflink=auto", "--", str(source.resolve()), str(tree)))
    return tree


def _missing_options(options: Path, config: Path, tree: Path) -> list[str]:
    """Return the requested kernel configuration options that did not take effect in the generated
    configuration.

    Options that do not exist in this kernel version are ignored.
    """
    written = set(config.read_text(encoding="ascii").splitlines())
    lost = [
        line.partition("=")[0].removeprefix("CONFIG_")
        for line in options.read_text(encoding="ascii").splitlines()
        if line.startswith("CONFIG_") and line not in written
    ]
    return [f"CONFIG_{name}" for name in lost if _has_option(tree, name)]


def _has_option(tree: Path, option: str) -> bool:
    found = subprocess.run(  # noqa: S603  the option name is our own
        ("grep", "-rqE", "--include=Kconfig*", rf"^\s*(menu)?config {option}$", str(tree)),  # noqa: S607
        check=False,
    )
    return found.returncode == 0


def _run(command: tuple[str, ...], tell: ProgressCallback | None = None) -> None:
    """Run a build step. On failure, raise LabError with the last lines of its output."""
    last_lines: list[str] = []
    done = 0
    with subprocess.Popen(  # noqa: S603  make and tar, without a shell
        command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as process:
        assert process.stdout is not None
        for line in process.stdout:
            last_lines = [*last_lines[1 - _LAST_LINES :], line.rstrip()]
            if tell is not None and (compiled := _COMPILED.match(line)) is not None:
                done += 1
                tell(f"compiling file {done}: {compiled[1]}")
    if process.returncode:
        raise LabError(f"{command[0]} exited with status {process.returncode}:\n" + "\n".join(last_lines))


def _install(release: str, source: Path, output: Path, kept: Path) -> Kernel:
    """Move the kernel into the cache atomically, so that a partial kernel is never visible."""
    new = output.parent / "kept"
    new.mkdir()
    (output / "linux").rename(new / "linux")
    (output / ".config").rename(new / "config")
    (new / _DIGEST_FILE).write_text(content_digest(), encoding="ascii")
    if source.is_file():
        (new / _SOURCE_DIGEST_FILE).write_text(_archive_digest(source), encoding="ascii")
    subprocess.run(("strip", str(new / "linux")), check=False)  # noqa: S603, S607  stripping is optional
    place = kept / release
    if place.exists():
        place.rename(output.parent / "replaced")
    new.rename(place)
    return Kernel(release=release, path=place / "linux")
