"""The imports of the init processes of the kernel for virtual time."""

import subprocess
import sys

import pytest


@pytest.mark.slow
def test_pyroute2_is_not_imported_before_proc_is_mounted() -> None:
    """pyroute2 parses /proc/net/psched on import, and the guest reads the host's file as empty."""
    package = "_mcast.engine.virtual"
    script = f"import sys, {package}.guest_init, {package}.persistent_init; print('pyroute2' in sys.modules)"

    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, check=True)

    assert done.stdout == "False\n"
