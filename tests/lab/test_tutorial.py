"""The tutorial's test with the ``mcast_lab`` fixture passes in a lab."""

import os
import re
import shutil
import sys
from pathlib import Path

import pytest
from multicast_harness import open_lab

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("user-programs")]

ROOT = Path(__file__).parents[2]


def test_fixture_example_in_the_tutorial_passes(tmp_path, monkeypatch):
    tutorial = (ROOT / "docs/guides/tutorial.md").read_text(encoding="utf-8")
    scenario = re.findall(r"^```yaml\n(.*?)^```$", tutorial, re.DOTALL | re.MULTILINE)[-1]
    (source,) = re.findall(r"^```python\n(.*?)^```$", tutorial, re.DOTALL | re.MULTILINE)
    (tmp_path / "complaint.scenario.yaml").write_text(scenario, encoding="utf-8")
    shutil.copy(ROOT / "examples/python-cluster/cluster", tmp_path)
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)
    names = {}
    exec(source, names)
    example = names["test_cluster_removes_a_disconnected_node"]
    (marker,) = example.pytestmark
    assert marker.name == "mcast_lab"
    with open_lab(*marker.args, directory=tmp_path, folder=tmp_path) as lab:
        example(lab)
