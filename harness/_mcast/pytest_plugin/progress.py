"""Show the progress of slow work while pytest captures the output."""

import sys
from contextlib import nullcontext

import pytest


def show_progress(config: pytest.Config, activity: str) -> None:
    """Print to the real standard error, which also reaches the terminal from an xdist worker."""
    if config.getoption("verbose") < 0:
        return
    capture = config.pluginmanager.getplugin("capturemanager")
    with capture.global_and_fixture_disabled() if capture else nullcontext():
        print(f"\n{activity} ", end="", file=sys.stderr, flush=True)  # noqa: T201
