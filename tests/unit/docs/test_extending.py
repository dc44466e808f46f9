"""The recipes of docs/internals/extending.md work as they stand there."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest
from multicast_harness.diagnostics.diagnosis.facts import QuerierSeen
from multicast_harness.ingest.configs import read as configurations
from multicast_harness.ingest.configs.base.line_coverage import Fate
from multicast_harness.ingest.configs.base.model import State
from multicast_harness.ingest.outputs import read
from multicast_harness.ingest.outputs.base.output_format import quick

ROOT = Path(__file__).parents[3]
PAGE = (ROOT / "docs/internals/extending.md").read_text(encoding="utf-8")
FIRST_SCENARIO = re.search(
    r"^```yaml\n(.*?)^```$", (ROOT / "README.md").read_text(encoding="utf-8"), re.DOTALL | re.MULTILINE
)


def code(heading: str) -> str:
    """The Python below a heading."""
    found = re.search(rf"^## {heading}\n.*?^```python\n(.*?)^```$", PAGE, re.DOTALL | re.MULTILINE)
    assert found, heading
    return found[1]


def test_a_show_command_is_read(monkeypatch: pytest.MonkeyPatch) -> None:
    module: dict[str, object] = {}
    exec(code("A show command"), module)
    shapes = module["SHAPES"]
    assert isinstance(shapes, tuple)
    monkeypatch.setattr(read, "SHAPES", shapes)
    monkeypatch.setattr(read, "_MAY_BEGIN", quick(shapes))
    (found,) = read.read("IGMP querier of VLAN 20: 10.0.0.254\n").facts
    assert isinstance(found, QuerierSeen)
    assert (found.vlan, found.address) == ("20", "10.0.0.254")


def test_a_backend_runs_scenarios(tmp_path: Path) -> None:
    assert FIRST_SCENARIO
    (tmp_path / "conftest.py").write_text(code("A backend"), encoding="utf-8")
    (tmp_path / "mine.scenario.yaml").write_text(FIRST_SCENARIO[1], encoding="utf-8")
    asked = (sys.executable, "-m", "pytest", "--harness-backend", "perfect", "mine.scenario.yaml")
    ran = subprocess.run(asked, cwd=tmp_path, capture_output=True, text=True, check=False, timeout=60)
    assert "2 passed" in ran.stdout, ran.stdout + ran.stderr


def test_a_configuration_is_read(monkeypatch: pytest.MonkeyPatch) -> None:
    module: dict[str, object] = {}
    exec(code("A configuration"), module)
    monkeypatch.setattr(configurations, "PLATFORMS", module["PLATFORMS"])
    found = configurations.read("! Acme\nhostname core\nno ip igmp snooping\nip igmp filter 7\n")
    assert found is not None
    assert (found.device.host, found.device.snooping.state) == ("core", State.DISABLED)
    assert found.ledger.counts()[Fate.NOT_UNDERSTOOD] == 1
