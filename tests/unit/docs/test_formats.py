"""docs/reference/formats.md describes every record, and every key that the commands print as JSON."""

import json
import re
from collections.abc import Iterator
from dataclasses import fields
from pathlib import Path
from typing import Any

import pytest

from _mcast.analysis.comparison.model import Comparison, Difference, DifferenceKind, Tolerance
from _mcast.analysis.observations.record import KINDS
from _mcast.cli import execute
from _mcast.reporting.text.comparison import as_data
from _mcast.scenario.profiles import load
from _mcast.testing.platforms.table import HEADINGS, Row, data
from _mcast_site.facts.experiments import ResetSetting
from _mcast_site.facts.observation import Fact

PAGE = (Path(__file__).parents[3] / "docs/reference/formats.md").read_text(encoding="utf-8")

SCENARIO = """\
scenario: No querier
source: a test
speed: 100
duration: 300s
network:
  switches: {sw1: {profile: juniper-ex}}
  nodes: {n: {count: 3, on: sw1}}
traffic: {totem: {group: 239.192.3.20, senders: n1}}
expect: [{deliver: totem, result: all}]
"""

PASTED = """\
ex1> show igmp-snooping vlans
VLAN      Interfaces Groups MRouters Receivers RxVlans
cluster           17      0        0         0       0
n2 :   unicast, xmt/rcv/%loss = 600/600/0%, min/avg/max/std-dev = 0.110/0.154/0.300/0.040
n2 : multicast, xmt/rcv/%loss = 600/264/56%, min/avg/max/std-dev = 0.120/0.164/0.320/0.042
who knows
"""


def section(heading: str) -> str:
    """Return the text under a heading, up to the next heading of the same or a higher level."""
    level = heading.partition(" ")[0]
    found = re.search(
        rf"^{re.escape(heading)}\n(.*?)(?=^#{{1,{len(level)}}} |\Z)", PAGE, re.DOTALL | re.MULTILINE
    )
    assert found, heading
    return found[1]


def keys(data: Any) -> Iterator[str]:
    """Yield every dictionary key in the data, recursively."""
    match data:
        case dict():
            for key, value in data.items():
                yield key
                yield from keys(value)
        case list():
            for item in data:
                yield from keys(item)


def undocumented_keys(data: Any, text: str) -> set[str]:
    return set(keys(data)) - set(re.findall(r"`(\w+)`", text))


@pytest.mark.parametrize("kind", KINDS)
def test_every_field_of_a_record_is_described_and_has_a_type(kind: str) -> None:
    common = section("## run.jsonl").partition("\n### ")[0]
    before, _, rest = section(f"### {kind}").partition("\nFields: ")
    typed, _, after = rest.partition("\n")
    names = [field.name for field in fields(KINDS[kind])]
    assert re.findall(r"`(\w+)` \([\w ]+\)", typed) == names

    described = [*re.findall(r"^\| (.*?) \|", common, re.MULTILINE), before, after]
    assert not undocumented_keys(dict.fromkeys(names), " ".join(described))


def test_only_existing_record_types_are_described() -> None:
    assert re.findall(r"^### (.*)$", section("## run.jsonl"), re.MULTILINE) == list(KINDS)


@pytest.fixture
def file(tmp_path: Path) -> str:
    path = tmp_path / "silent.scenario.yaml"
    path.write_text(SCENARIO, encoding="utf-8")
    return str(path)


def json_output(capsys: pytest.CaptureFixture[str], *arguments: str) -> Any:
    execute([*arguments])
    return json.loads(capsys.readouterr().out)


def test_run_json_keys_are_documented(file: str, capsys: pytest.CaptureFixture[str]) -> None:
    outcome = json_output(capsys, "predict", "--json", file)
    assert outcome["expectations"][0]["first_wrong"]
    outcome["expectations"][0]["explanation"] = None  # covered by test_explanation_json_keys_are_documented
    assert not undocumented_keys(outcome, section("## run, predict and judge"))


def test_comparison_json_keys_are_documented() -> None:
    difference = Difference(
        subject=DifferenceKind.TABLE, at_s=1.0, until_s=9.0, hop="sw1", left="member p1", right="nothing"
    )
    tolerance = Tolerance(parts=((1.0, "a query can be delayed by this much"),))
    comparison = Comparison(left="netns", right="model", tolerance=tolerance, differences=(difference,))
    assert not undocumented_keys(as_data(comparison), section("## run, predict and judge"))


def test_explanation_json_keys_are_documented(file: str, capsys: pytest.CaptureFixture[str]) -> None:
    found = json_output(capsys, "explain", file, "--from", "n1", "--to", "n2", "--json")
    assert found["hops"]
    assert not undocumented_keys(found, section("## explain"))


def test_diagnosis_json_keys_are_documented(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "pasted.txt").write_text(PASTED, encoding="utf-8")
    found = json_output(capsys, "read", "--json", str(tmp_path / "pasted.txt"))
    assert found["causes"]
    assert found["files"][0]["not_understood"]
    for part in found["files"][0]["sections"]:
        for fact in part["facts"]:
            assert fact["at"]["line"]
            for key in set(fact) - {"fact", "where", "at"}:  # keys specific to one type of fact
                del fact[key]
    assert not undocumented_keys(found, section("## read"))


def test_every_fact_type_is_documented() -> None:
    named = set(re.findall(r"^\| `([A-Z]\w+)` \| \S", section("## read"), re.MULTILINE))
    kinds = [*Fact.__subclasses__(), ResetSetting]  # Commands import this type only on demand.
    kinds += [subclass for kind in kinds for subclass in kind.__subclasses__()]
    assert named == {kind.__name__ for kind in kinds}


def test_profiles_json_keys_are_documented(capsys: pytest.CaptureFixture[str]) -> None:
    profile = json_output(capsys, "profiles", "juniper-ex", "--json")
    profile["settings"] = list(profile["settings"].values())  # setting names belong to the profile format
    assert not undocumented_keys(profile, section("## profiles"))


def test_platforms_json_keys_are_documented() -> None:
    (row,) = data([Row(profile=load("juniper-ex"), cells=("works",) * len(HEADINGS))])
    row["outcomes"] = []  # the keys are the column headings of the table
    assert not undocumented_keys(row, section("## platforms"))


def test_what_if_json_keys_are_documented(file: str, capsys: pytest.CaptureFixture[str]) -> None:
    found = json_output(capsys, "what-if", file, "--vary", "nodes.n.count=2,3", "--format", "json")
    row = found["variants"][0]["rows"][0]
    assert row["outcomes"]
    assert row.pop("setting") == {"nodes.n.count": 2}
    del found["variants"][0]["rows"][1:]
    text = section("## what-if") + section("## run, predict and judge")
    assert not undocumented_keys(found, text)
