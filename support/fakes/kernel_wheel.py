"""Replace the installed kernel wheel, so that a test behaves the same with and without it."""

import os
from pathlib import Path

import pytest

from _mcast.engine.kernels import cache


def shadow_kernel_wheel(patch: pytest.MonkeyPatch, folder: Path) -> Path:
    """Put a package without kernels before the wheel, also for child processes. Return its folder."""
    package = folder / cache.WHEEL_PACKAGE
    package.mkdir(parents=True)
    (package / "__init__.py").touch()
    patch.syspath_prepend(folder)
    patch.setenv("PYTHONPATH", str(folder), prepend=os.pathsep)
    return package
