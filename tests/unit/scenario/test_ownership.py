"""Which files with the name of a scenario are this harness's, and which another tool's."""

from pathlib import Path

import pytest

from _mcast.scenario.loader import files
from _mcast.scenario.model import Scenario
from _mcast.scenario.ownership import KEYS, describe_skipped_files, is_scenario_file

ROOT = Path(__file__).parents[3]
OURS = """\
scenario: A title
source: a test
network: {switches: {sw1: {}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {totem: {group: 239.192.3.20}}
expect: [{deliver: totem, result: all}]
"""


def is_ours_with(folder, text):
    path = folder / "x.scenario.yaml"
    path.write_bytes(text if isinstance(text, bytes) else text.encode())
    return is_scenario_file(path)


@pytest.mark.parametrize(
    "text",
    [
        OURS,
        OURS.replace("network", "netwrok").replace("expect", "expects"),
        OURS.replace("scenario: A title\nsource: a test\n", ""),
        OURS.replace("expect: [", "expect: {["),
        OURS.replace("A title", "Übung").encode("latin-1"),
        "\ufeff" + OURS,
        "{" + OURS.replace("\n", ",") + "}",
        "".join(f"  {line}\n" for line in OURS.splitlines()),
    ],
    ids=["right", "typos", "no title", "no YAML", "not UTF-8", "BOM", "braces", "indented"],
)
def test_scenario_file_is_recognised_despite_errors(tmp_path, text):
    assert is_ours_with(tmp_path, text)


@pytest.mark.parametrize(
    "text",
    [
        "",
        "name: log in\nsteps: [{click: button}]\n",
        "scenario: hello\ndescription: a flow\nseed: 1\nendpoints: []\ntimeline: []\n",
        "- scenario: one\n- scenario: two\n",
        "scenario: Checkout\nsource: basket.json\nsteps: [{pay: {network: visa}}]\nexpect: {status: 200}\n",
        "just words\n",
        "{{ title }}: [\n",
        "config:\n  scenario: x\n  source: y\n  network: z\n",
        "\0\1\2",
    ],
)
def test_file_of_other_tool_is_not_recognised(tmp_path, text):
    assert not is_ours_with(tmp_path, text)


@pytest.mark.parametrize(
    "network",
    [
        "topolgy: two-switches",
        "Netwrok: {nodes: {n1: {}}}",
        "net: {switches: {sw1: {}}}",
        "  topology: two-switches",
        "variants: {small: {network: {switches: {sw1: {}}}}}",
        "traffic: {totem: {group: 239.192.3.20}}",
    ],
)
def test_scenario_without_top_level_network_key_is_recognised(tmp_path, network):
    assert is_ours_with(tmp_path, f"scenario: A title\nsource: a test\n{network}\nexpect: []\n")


@pytest.mark.parametrize(
    "network",
    [
        "topology: one-switch",
        "network: {switches: {sw1: {}}}",
        "network: {nodes: {n1: {}}}\nexpekt: []",
        "variants: {first: {topology: one-switch}}",
    ],
)
def test_scenario_with_only_a_title_and_a_network_is_recognised(tmp_path, network):
    assert is_ours_with(tmp_path, f"scenario: A title\n{network}\n")


def test_title_with_a_network_of_another_kind_is_not_recognised(tmp_path):
    assert not is_ours_with(tmp_path, "scenario: Log in on a slow line\nnetwork: {latency: 300}\n")


def test_unreadable_file_is_not_recognised(tmp_path):
    assert not is_scenario_file(tmp_path / "gone.scenario.yaml")


def test_every_scenario_with_network_is_recognised():
    required = {name for name, field in Scenario.model_fields.items() if field.is_required()}
    assert required == {"scenario"}
    assert required | {"network", "topology", "variants"} <= KEYS <= set(Scenario.model_fields)
    assert all(is_scenario_file(path) for path in files([ROOT / "scenarios"]))


def test_long_list_of_skipped_files_is_abbreviated():
    told = describe_skipped_files(Path(f"{number}.scenario.yaml") for number in range(6))
    assert told.endswith("0.scenario.yaml, 1.scenario.yaml, 2.scenario.yaml, 3.scenario.yaml and 2 more")
