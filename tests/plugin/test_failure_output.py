"""The whole output of a failed Python test, from the files of the guide, matches a golden file.

Set UPDATE_GOLDEN=1 to rewrite that file.
"""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from _mcast.engine.kernels import cache
from _mcast.errors import HostError
from support.processes.transcripts import save_files

GOLDEN = Path(__file__).parents[1] / "golden/failed_python_test.txt"
VARYING = {r" in [\d.]+s\b": "", r"-[0-9a-f]{8}-lab": "-lab", r"SMCRoute v\S+": "SMCRoute", r"\[\d+\]:": ":"}
VARYING[r"(\d+\.\d)\d\d s\b"] = r"\1 s"  # the milliseconds depend on the build of Python


@pytest.mark.lab
def test_failed_test_prints_the_golden_output(tmp_path):
    try:
        cache.find()
    except HostError as error:
        pytest.skip(str(error))
    if not shutil.which("/usr/sbin/smcrouted"):
        pytest.skip("smcroute is not installed; fix: sudo .ci/install smcroute")
    save_files("docs/guides/testing-programs.md", tmp_path)
    environment = {name: value for name, value in os.environ.items() if name != "CI"}
    output = subprocess.run(
        (sys.executable, "-m", "pytest", "--quiet", "test_routes.py"),
        cwd=tmp_path,
        env=environment | {"COLUMNS": "120", "MCAST_DATE": "2030-01-31"},
        capture_output=True,
        text=True,
        check=False,
    ).stdout.replace(str(tmp_path), "/project")
    for pattern, replacement in VARYING.items():
        output = re.sub(pattern, replacement, output)
    if os.environ.get("UPDATE_GOLDEN"):
        GOLDEN.write_text(output, encoding="utf-8")
    assert output == GOLDEN.read_text(encoding="utf-8")
