"""The fixture accepts what its users commonly write, and explains their slips."""

import re
from datetime import timedelta
from pathlib import Path

import pytest

from multicast_harness import LabFailure, ProgramStartError, open_lab, scenario_from_data

pytestmark = [pytest.mark.lab, pytest.mark.xdist_group("user-programs")]

NETWORK = {"switches": {"sw1": {"profile": "unmanaged"}}, "nodes": {"n": {"count": 2, "on": "sw1"}}}


@pytest.fixture(scope="module")
def lab(tmp_path_factory, kernel):
    folder = tmp_path_factory.mktemp("habits")
    with open_lab(scenario_from_data({"network": NETWORK}), backend="virtual", folder=folder) as opened:
        yield opened


@pytest.fixture
def app(lab):
    program = lab.nodes["n1"].start("sh", "-c", "echo up n2; sleep 3; echo up n3; echo up n4; sleep 999")
    yield program
    program.stop(within="1s")


@pytest.mark.parametrize("duration", [2, 2.0, "2s", "2000ms", timedelta(seconds=2)])
def test_duration_can_have_a_unit(lab, duration):
    began = lab.now
    lab.sleep(duration)
    assert lab.now - began == pytest.approx(2, abs=0.01)


def test_several_patterns_match_in_any_order(app):
    assert app.wait_for("up n3", "up n2", within="5s").text == "up n3"
    assert app.wait_for("up", within=1).text == "up n4"


def test_several_patterns_share_one_deadline(lab, app):
    began = lab.now
    with pytest.raises(LabFailure, match="did not print 'up n9' within 5 s"):
        app.wait_for("up n3", "up n9", within=5)
    assert lab.now - began == pytest.approx(5, abs=0.01)


def test_failed_wait_names_a_line_before_the_previous_match(app):
    app.wait_for("up n3", within=5)
    with pytest.raises(
        LabFailure, match=r"such a line at [\d.]+ s, but the search starts after the previous"
    ):
        app.wait_for("up n2", within=1)
    with pytest.raises(LabFailure) as raised:
        app.wait_for("up n9", within=1)
    assert "previous" not in str(raised.value)


@pytest.mark.parametrize(
    ("slip", "error", "hint"),
    [
        (lambda lab, app: lab.sleep("2"), ValueError, "unit"),
        (lambda lab, app: lab.sleep(None), ValueError, "number of seconds"),
        (lambda lab, app: app.wait_for("up", timeout=5), TypeError, 'use "within"'),
        (lambda lab, app: app.wait_for("up", 5), TypeError, "usage: wait_for(pattern, *others, within)"),
        (lambda lab, app: app.wait_for(["a", "b"], within=5), TypeError, "separate string"),
        (lambda lab, app: lab.nodes["n1"].run("ip -br addr"), ProgramStartError, '("ip", "-br", "addr")'),
        (lambda lab, app: lab.nodes["n1"].run("true", shell=True), TypeError, '"sh", "-c"'),
        (lambda lab, app: lab.nodes["n1"].start("true", files={"/a": Path("a")}), TypeError, "to contents"),
        (lambda lab, app: lab.nodes["r1"], KeyError, "n1, n2"),
        (lambda lab, app: lab.wait_until(False, within=1), TypeError, "lambda"),
        (lambda lab, app: lab.do({"link_down": "n1"}), TypeError, "as keywords"),
        (lambda lab, app: lab.expect({"deliver": "video"}), TypeError, "as keywords"),
    ],
)
def test_likely_slip_gets_a_hint(lab, app, slip, error, hint):
    with pytest.raises(error, match=re.escape(hint)):
        slip(lab, app)


def test_state_shows_only_the_last_run_of_a_polled_command(lab):
    for _ in range(5):
        lab.nodes["n2"].run("hostname")
    assert lab.describe().count("): hostname") == 1
