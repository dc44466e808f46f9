"""A lab's process imports only the modules that it needs, because imports are slow in User-Mode Linux."""

import subprocess
import sys

import pytest


def told(code):
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    return done.stdout.split()


@pytest.mark.slow
def test_lab_does_not_import_scenario_modules_or_their_dependencies():
    loaded = told(
        "import sys, _mcast.engine.netns.lab;"
        "import _mcast.engine.virtual.guest_init;"
        "import _mcast.engine.netns.workloads.probes;"
        "print(*sys.modules)"
    )
    own = "_mcast."
    assert own + "engine.netns.linux.messages" in loaded
    unwanted = {"pydantic", "yaml", "networkx"}
    unwanted |= {
        own + "scenario.model",
        own + "plan.build",
        own + "scenario.profiles.loader",
        own + "scenario.cluster_config.read",
    }
    assert unwanted & set(loaded) == set()


@pytest.mark.slow
@pytest.mark.parametrize("first", ["_mcast.engine.netns.lab", "pyroute2"])
def test_pyroute2_remains_fully_usable_after_lab_import(first):
    code = (
        f"import {first}, _mcast.engine.netns.lab, pyroute2;"
        "from pyroute2 import NDB, netlink;"
        "print(pyroute2.IPRoute.__name__, NDB.__name__, netlink.nla.__name__, hasattr(pyroute2, 'nothing'))"
    )
    assert told(code) == ["IPRoute", "NDB", "nla", "False"]
