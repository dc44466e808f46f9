"""An invalid platform file is reported as an ordinary error, with its position and cause."""

import shutil

import pytest

from _mcast.cli import execute
from _mcast.errors import ExitCode, ScenarioError
from _mcast_site.emit import data
from _mcast_site.emit.rollout import disable_bridge_snooping

SCENARIO = """\
scenario: One switch with a querier
source: a test
duration: 10s
network:
  switches: {sw1: {profile: cisco-nxos, querier: on}}
  nodes: {n: {count: 2, on: sw1}}
"""
TEMPLATE = """\
title: Acme
profiles: []
typed: in configuration mode
versions: [2]
sources: {manual: The manual}
changes:
  querier on:
    lines: querier {vlan}
    undo: no querier {vlan}
    proof: show querier
    source: manual
    verified: true
"""


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """Replace the folder of platform files with a copy."""
    copy = shutil.copytree(data.FOLDER, tmp_path / "platforms")
    monkeypatch.setattr(data, "FOLDER", copy)
    data.platform.cache_clear()
    yield copy
    data.platform.cache_clear()


def emit(folder, template):
    (folder / "acme.yaml").write_text(template, encoding="utf-8")
    scenario = folder.parent / "one.scenario.yaml"
    scenario.write_text(SCENARIO, encoding="utf-8")
    return execute(["emit", str(scenario)])


def test_a_valid_template_is_accepted(folder):
    assert emit(folder, TEMPLATE) is ExitCode.PASSED


@pytest.mark.parametrize(
    ("old", "new", "line", "cause"),
    [
        (TEMPLATE, "- a list", 1, "must be a mapping"),
        ("title: Acme\n", "", 1, 'the required key "title" is missing'),
        ("    proof: show querier\n", "", 8, 'the required key "proof" is missing'),
        ("lines:", "line:", 8, 'unknown key "line"; did you mean "lines"?'),
        ("querier on:", "querier onn:", 7, 'unknown change "querier onn"; did you mean "querier on"?'),
        ("[2]", "2", 4, 'invalid value for "versions": expected a list'),
        ("{manual: The manual}", "none", 5, 'invalid value for "sources": expected a mapping'),
        ("true", "perhaps", 12, 'invalid value for "verified"'),
        ("source: manual", "source: guide", 11, 'source "guide" is not defined'),
        ("no querier {vlan}", "no querier {vlna}", 9, 'unknown template field "{vlna}"'),
        ("no querier {vlan}", "no querier {seconds}", 9, 'unknown template field "{seconds}"'),
        ("configuration mode", "mode {mtu}", 3, 'unknown template field "{mtu}"'),
    ],
)
def test_an_error_names_the_file_and_the_cause(folder, capsys, old, new, line, cause):
    assert emit(folder, TEMPLATE.replace(old, new)) is ExitCode.BAD_INPUT
    error = capsys.readouterr().err
    assert error.startswith(f"{folder / 'acme.yaml'}:{line}:")
    assert cause in error


@pytest.mark.parametrize("template", ["", "title: [", "1: 2"])
def test_a_malformed_file_is_named(folder, capsys, template):
    assert emit(folder, template) is ExitCode.BAD_INPUT
    assert capsys.readouterr().err.startswith(f"{folder / 'acme.yaml'}:")


def test_a_missing_required_change_is_named(folder):
    (folder / "linux-bridge.yaml").write_text(TEMPLATE, encoding="utf-8")
    with pytest.raises(ScenarioError, match=r'linux-bridge\.yaml:1:1: the required change "snooping off"'):
        disable_bridge_snooping()
