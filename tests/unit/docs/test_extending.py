"""The recipes of docs/internals/extending.md work as written."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from _mcast_site.emit import data
from _mcast_site.emit.model import ChangeKind
from _mcast_site.facts.snooping import QuerierSeen
from _mcast_site.ingest.configs import read as configurations
from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.outputs import read
from _mcast_site.ingest.outputs.base.output_format import build_prefilter
from _mcast_site.model.devices import State

ROOT = Path(__file__).parents[3]
PAGE = (ROOT / "docs/internals/extending.md").read_text(encoding="utf-8")
FAILING_SCENARIO = re.search(
    r"^```yaml\n(.*?)^```$",
    (ROOT / "docs/guides/reports.md").read_text(encoding="utf-8"),
    re.DOTALL | re.MULTILINE,
)

SOURCES = (ROOT / "harness/_mcast", ROOT / "harness/_mcast_site", ROOT)
PLACEHOLDER = re.compile(r"NAME|VENDOR")


def locate(path: str) -> Path | None:
    """Return the file or folder that the page means by a path."""
    return next((source / path for source in SOURCES if (source / path).exists()), None)


def code(heading: str) -> str:
    """Return the first Python example below a heading."""
    found = re.search(rf"^## {heading}\n.*?^```python\n(.*?)^```$", PAGE, re.DOTALL | re.MULTILINE)
    assert found, heading
    return found[1]


def test_paths_exist() -> None:
    paths = [PLACEHOLDER.split(path)[0] for path in re.findall(r"`(\w+/[\w./-]*)`", PAGE)]

    assert len(paths) > 30
    assert [path for path in paths if locate(path) is None] == []


def test_names_are_defined_in_their_modules() -> None:
    named = re.findall(r"`([\w/]+\.py)` \(`(\w+)`\)", PAGE)

    assert len(named) >= 10
    for path, name in named:
        module = locate(path)
        assert module, path
        text = module.read_text(encoding="utf-8")
        assert re.search(rf"^(?:(?:def|class) {name}\b|{name}\b.* =)", text, re.MULTILINE), (path, name)


def test_the_command_templates_are_valid(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    # The block is labelled "yml" because test_docs.py loads every "yaml" block as a scenario.
    found = re.search(r"^```yml\n(.*?)^```$", PAGE, re.DOTALL | re.MULTILINE)
    assert found
    (tmp_path / "acme.yaml").write_text(found[1], encoding="utf-8")
    monkeypatch.setattr(data, "FOLDER", tmp_path)
    platform = data.platform.__wrapped__("acme")
    assert [method.lines for method in platform.ways(ChangeKind.QUERIER_OFF)] == ["no ip igmp querier"]


def test_show_command_parser_recipe_works(monkeypatch: pytest.MonkeyPatch) -> None:
    module: dict[str, object] = {}
    exec(code("Adding a show command"), module)
    shapes = module["FORMATS"]
    assert isinstance(shapes, tuple)
    monkeypatch.setattr(read, "FORMATS", shapes)
    monkeypatch.setattr(read, "_MAY_BEGIN", build_prefilter(shapes))
    (found,) = read.read("IGMP querier of VLAN 20: 10.0.0.254\n").facts
    assert isinstance(found, QuerierSeen)
    assert (found.vlan, found.address) == ("20", "10.0.0.254")


@pytest.mark.slow
@pytest.mark.usefixtures("warm_python")
def test_backend_recipe_runs_scenarios(tmp_path: Path) -> None:
    assert FAILING_SCENARIO
    (tmp_path / "conftest.py").write_text(code("Adding a backend"), encoding="utf-8")
    (tmp_path / "failing.scenario.yaml").write_text(FAILING_SCENARIO[1], encoding="utf-8")
    command = (sys.executable, "-m", "pytest", "--harness-backend", "perfect", "failing.scenario.yaml")
    result = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False, timeout=60)
    assert "2 passed" in result.stdout, result.stdout + result.stderr


def test_configuration_parser_recipe_works(monkeypatch: pytest.MonkeyPatch) -> None:
    module: dict[str, object] = {}
    exec(code("Adding a configuration format"), module)
    monkeypatch.setattr(configurations, "PLATFORMS", module["PLATFORMS"])
    found = configurations.read("! Acme\nhostname core\nno ip igmp snooping\nip igmp filter 7\n")
    assert found is not None
    assert (found.device.host, found.device.snooping.state) == ("core", State.DISABLED)
    assert found.coverage.counts()[LineStatus.NOT_UNDERSTOOD] == 1
