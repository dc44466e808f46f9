"""Mininet's helper process hides /tmp, but can still import the modules that are installed there."""

import subprocess
import tempfile
from pathlib import Path

import pytest

from _mcast.engine import mininet
from _mcast.engine.mininet.installed import interpreter
from _mcast.errors import HostError

pytestmark = pytest.mark.lab

SCRIPT = """
import os, runpy, sys
builder, folder = sys.argv[1:]
sys.path.append(os.path.join(folder, "lib"))
runpy.run_path(builder)["_hide_shared_tmp"]()
import imported_late
print(*os.listdir(folder))
"""


def test_module_path_below_tmp_stays_visible():
    try:
        mininet.MininetBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))
    builder = Path(mininet.__file__).with_name("builder.py")
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        Path(folder, "lib").mkdir()
        Path(folder, "lib", "imported_late.py").touch()
        Path(folder, "unrelated").touch()
        command = ("unshare", "--mount", interpreter(), "-B", "-c", SCRIPT, builder, folder)
        result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert result.stdout.split() == ["lib"], result.stderr
