"""A host of a lab looks like a host that was built by hand, apart from the differences in the manual."""

import os
import re
import subprocess
import tempfile
from pathlib import Path

import pytest

from _mcast.engine.mininet import MininetBackend
from _mcast.errors import HostError
from tests.lab import another_user
from tests.lab.programs.hand_built import ALWAYS, DIFFERENCES, LAYOUTS, compare

pytestmark = pytest.mark.lab

ROOT = Path(__file__).parents[3]
AS_ORDINARY_USER = """
import os, sys
from tests.lab.programs.hand_built import compare
os.environ["XDG_CACHE_HOME"] = os.environ["HOME"] = sys.argv[1]
print(*compare("subnets", "netns", sys.argv[1])[1], sep="\\n", end="")
"""


def check(layout, backend, folder, steps=()):
    found, unlisted = compare(layout, backend, folder, steps)
    assert not unlisted, "\n".join(unlisted)
    assert found == ALWAYS | LAYOUTS[layout].differences


@pytest.mark.parametrize("layout", LAYOUTS)
@pytest.mark.release
def test_hosts_in_virtual_time_have_only_listed_differences(layout, kernel, tmp_path):
    check(layout, "virtual", tmp_path)


@pytest.mark.parametrize("layout", ["subnets", "default-addresses", "ipv6"])
def test_hosts_in_namespaces_have_only_listed_differences(layout, tmp_path):
    check(layout, "netns", tmp_path)


def test_hosts_of_mininet_have_only_listed_differences(tmp_path):
    try:
        MininetBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))
    check("static-routes", "mininet", tmp_path)


def test_hosts_without_root_have_only_listed_differences():
    user = another_user.NOBODY if os.geteuid() == 0 else 0
    with tempfile.TemporaryDirectory() as folder:
        Path(folder).chmod(0o777)
        result = subprocess.run(
            another_user.command(user, AS_ORDINARY_USER, folder, sees=ROOT),
            env={**os.environ, "PYTHONPATH": str(ROOT)},
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )
    assert (result.returncode, result.stdout) == (0, ""), result.stderr


@pytest.mark.parametrize(
    "steps",
    [
        ("restart_node=a", "restart_node=d"),
        ("crash=d", "crash=r1", "boot=d", "boot=r1"),
        ("interface_down=d", "interface_up=d", "remove_address=a", "add_address=a"),
    ],
    ids=["restart", "boot", "interface-steps"],
)
@pytest.mark.release
def test_hosts_are_unchanged_after_steps(steps, kernel, tmp_path):
    check("static-routes", "virtual", tmp_path, steps)


@pytest.mark.quick
def test_manual_lists_the_same_network_differences():
    page = (ROOT / "docs/reference/programs.md").read_text()
    assert re.findall(r"^\| Network \| ([^|]+) \|", page, re.MULTILINE) == list(DIFFERENCES)
