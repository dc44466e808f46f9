# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Find the kernels in the user's cache and in the kernel wheel.

Both have one folder per release, which holds the kernel and its configuration.
"""

import re
import subprocess
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from importlib.util import find_spec
from pathlib import Path

from _mcast import caches
from _mcast.errors import HostError
from .support import require_supported_host

BUILD = "mcast kernel build"
REMEDY = f"install the kernel wheel of this release, or run {BUILD}"
WHEEL_PACKAGE = "multicast_harness_kernel"
MARK = "-mcast10"
"""The suffix that the harness appends to the release string of the kernels it builds.

The number in the suffix is the version of the patches and configuration. Kernels with an unknown suffix are
ignored.
"""
WHEEL_SERIES = MARK.removeprefix("-mcast")
"""The first number in the version of a matching kernel wheel. The kernel's version follows it."""
_DIGITS = re.compile(r"\d+")


@dataclass(frozen=True, slots=True, kw_only=True)
class Kernel:
    """A built kernel that is ready to run."""

    release: str
    path: Path

    @property
    def age(self) -> tuple[int, ...]:
        """The kernel release as a numeric sort key, so that 6.12 sorts after 6.1."""
        return tuple(map(int, _DIGITS.findall(self.release)))


def folder() -> Path:
    """Return the cache folder for kernels."""
    return caches.folder("kernels")


def wheel_folder() -> Path | None:
    """Return the folder of the installed kernel wheel, or None. The wheel is not imported."""
    spec = find_spec(WHEEL_PACKAGE)
    return Path(spec.origin).parent if spec is not None and spec.origin is not None else None


def _stored_kernels() -> list[Kernel]:
    """Return the kernels of any release of the harness, newest first. The cache wins a tie."""
    found = []
    for place in (folder(), wheel_folder()):
        if place is not None:
            found += [Kernel(release=path.parent.name, path=path) for path in place.glob("*/linux")]
    return sorted(found, key=lambda kernel: kernel.age, reverse=True)


def kernels() -> tuple[Kernel, ...]:
    """Return the kernels with the current patches, newest first."""
    return tuple(kernel for kernel in _stored_kernels() if kernel.release.endswith(MARK))


def describe_mismatch() -> str:
    """Describe a kernel that belongs to another release of the harness, or return an empty string."""
    for kernel in _stored_kernels():
        if not kernel.release.endswith(MARK):
            place = "the cache" if kernel.path.parents[1] == folder() else "the installed kernel wheel"
            return _mismatch(f"{kernel.release} in {place}")
    return ""


def _mismatch(kernel: str) -> str:
    return (
        f"the kernel {kernel} does not match this release of the harness, "
        f"which needs a kernel *{MARK} (wheel version {WHEEL_SERIES}.*)"
    )


@cache
def release(kernel: Path) -> str:
    """Return the release that a kernel reports. Raises HostError if the harness cannot use the file."""
    try:
        command = (kernel, "--version")
        result = subprocess.run(command, capture_output=True, text=True, check=False, timeout=10)  # noqa: S603
        why = result.stderr.strip() or f"it exited with status {result.returncode}"
    except PermissionError as error:
        # Archives such as CI artifacts can drop the permission, and a rebuild would be needless.
        remedy = f"run chmod +x {kernel}, on a file system that is not mounted with noexec"
        raise HostError(f"the kernel {kernel} is not executable", remedy) from error
    except OSError as error:
        why = str(error.strerror)
    except subprocess.TimeoutExpired:
        why = "it timed out when run with --version"
    else:
        if result.returncode == 0:
            reported = result.stdout.strip()
            if not reported.endswith(MARK):
                raise HostError(_mismatch(f"{reported} in {kernel}"), REMEDY)
            return reported
    problem = f"{kernel} is not a User Mode Linux kernel that runs on this host: {why}"
    raise HostError(problem, _replacement_remedy(kernel))


def _replacement_remedy(kernel: Path) -> str:
    if kernel.parent.parent == wheel_folder():
        return f"install the kernel wheel again with pip install --force-reinstall, or run {BUILD}"
    if kernel.parent.parent == folder():
        return f"delete {kernel.parent}, and then {REMEDY}"
    return f"run {BUILD}"


def find(wanted: str = "") -> Path:
    """Return the newest kernel that matches a version, or the newest of all if ``wanted`` is empty.

    A kernel that does not run is skipped if another match does. A value that contains a slash is treated as a
    path. Raises HostError if no kernel matches.
    """
    if "/" in wanted:
        return Path(wanted).resolve()
    found = kernels()
    pattern = rf"{re.escape(wanted)}\b(?!\d)" if wanted else ""
    matches = [kernel.path for kernel in found if re.match(pattern, kernel.release)]
    for path in matches:
        with suppress(HostError):
            release(path)
            return path
    if matches:
        return matches[0]
    if not found:
        require_supported_host()
        raise HostError(describe_mismatch() or "the kernel for virtual time is not installed", REMEDY)
    there = ", ".join(kernel.release for kernel in found)
    raise HostError(
        f"kernel {wanted} has not been built; available kernels: {there}",
        f"run {BUILD} --source linux-{wanted}.tar.xz",
    )
