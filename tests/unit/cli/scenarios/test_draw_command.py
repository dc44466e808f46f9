"""``mcast draw``: every format, every kind of file, and what is refused."""

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest

from _mcast.errors import ExitCode

TOPOLOGIES = Path(__file__).parents[4] / "topologies"
MARKUP = """<script>alert("1")</script> ]]> & 'all'"""


def test_scenario_is_drawn_in_every_format(scenario, mcast, tmp_path):
    file = str(scenario("one", "fine"))
    assert (
        mcast("draw", file, "-o", "network.svg").err
        == "network.svg: wrote the network diagram of one::fine\n"
    )
    assert ElementTree.parse(tmp_path / "network.svg").getroot().tag.endswith("svg")
    assert mcast("draw", file, "-o", "network.drawio").code is ExitCode.PASSED
    assert ElementTree.parse(tmp_path / "network.drawio").getroot().tag == "mxfile"
    result = mcast("draw", file, "--format", "dot")
    assert result.out.startswith(("graph", "strict graph"))
    assert "n3" in result.out


def test_topology_and_run_folder_can_be_drawn(scenario, mcast):
    assert "sw1" in mcast("draw", str(TOPOLOGIES / "one-switch.topology.yaml")).out
    mcast("run", str(scenario("one", "fine")), "--backend", "fake", "--folder", "runs")
    (folder,) = Path("runs").iterdir()
    assert "sw1" in mcast("draw", str(folder)).out


@pytest.mark.parametrize("form", ["svg", "dot"])
def test_markup_in_user_text_is_escaped(tmp_path, mcast, form):
    file = tmp_path / "markup.scenario.yaml"
    network = {"switches": {"sw1": {"profile": "class-a"}}, "nodes": {"n": {"count": 2, "on": "sw1"}}}
    keys = {"scenario": MARKUP, "source": MARKUP, "duration": "1s", "network": network}
    file.write_text(json.dumps(keys), encoding="utf-8")
    result = mcast("draw", str(file), "--format", form)
    assert result.code is ExitCode.PASSED
    if form == "dot":
        assert r"<script>alert(\"1\")</script>" in result.out
    else:
        texts = [
            text
            for element in ElementTree.fromstring(result.out).iter()
            for text in (element.text, *element.attrib.values())
        ]
        assert any(text and MARKUP in text for text in texts)


def test_invalid_input_or_output_is_reported(scenario, mcast):
    file = str(scenario("one", "fine"))
    assert "use one of the extensions .svg, .dot, .drawio" in mcast("draw", file, "-o", "network.png").err
    assert "no such file" in mcast("draw", "nothing.scenario.yaml").err
    assert "the folder nowhere does not exist" in mcast("draw", file, "-o", "nowhere/network.svg").err
