"""The fault catalogue reflects the scenario files."""

import re
from pathlib import Path

import pytest

from _mcast.scenario.faults import read_catalogue
from _mcast.scenario.loader import load
from docs.tools.fault_reference import render

ROOT = Path(__file__).parents[3]

FILE = """\
scenario: No querier
source: [RFC 4541, a forum]
symptom: [it stops, it never worked]
about: >-
  A switch that snoops
  forgets its members.
network: {switches: {sw1: {profile: juniper-ex}}, nodes: {n: {count: 2, on: sw1}}}
traffic: {totem: {group: 239.192.3.20}}
variants:
  as-found: {role: fault, speed: 100, expect: [{stops: totem, between: [255s, 275s]}]}
  asked:
    role: fix
    about: A querier is switched on.
    network: {switches: {sw1: {querier: on}}}
"""


@pytest.mark.slow
def test_every_bundled_scenario_has_a_source_a_symptom_and_a_unique_name() -> None:
    entries = read_catalogue(ROOT / "scenarios")
    assert [entry.name for entry in entries if not (entry.texts("source") and entry.texts("symptom"))] == []
    assert len({entry.name for entry in entries}) == len(entries) > 0


@pytest.mark.slow
def test_every_bundled_variant_has_a_description() -> None:
    """The catalogue does not show a variant's settings, so only its description states what it changes."""
    page = render()["scenarios"]
    assert re.findall(r"^- `[^`]+` \((?:fault|fix|control|fixes `[^`]+`)\)$", page, re.MULTILINE) == []


def test_source_is_optional_outside_the_catalogue() -> None:
    loaded = load(Path("mine.scenario.yaml"), text=FILE.replace("source: [RFC 4541, a forum]\n", ""))
    assert [variant.scenario.source for variant in loaded.variants] == [(), ()]


def test_an_entry_contains_all_descriptive_fields(tmp_path: Path) -> None:
    (tmp_path / "my-cause").mkdir()
    (tmp_path / "my-cause" / "silent.scenario.yaml").write_text(FILE, encoding="utf-8")
    text = "".join(render(tmp_path).values())
    assert "| it stops | My cause | [silent](#silent) |\n| it never worked | My cause | [silent]" in text
    assert text.endswith("""\
## My cause

### silent

**No querier.** A switch that snoops forgets its members.

    mcast run scenarios/my-cause/silent.scenario.yaml

[Variants](../../scenarios/my-cause/silent.scenario.yaml):

- `as-found` (fault)
- `asked` (fix): A querier is switched on.

Sources:

- RFC 4541
- a forum
""")


def test_the_most_common_symptom_comes_first(tmp_path: Path) -> None:
    for folder, name, symptom in (("vlans", "a", "rare"), ("vlans", "b", "usual"), ("hosts", "c", "usual")):
        (tmp_path / folder).mkdir(exist_ok=True)
        text = FILE.replace("[it stops, it never worked]", symptom)
        (tmp_path / folder / f"{name}.scenario.yaml").write_text(text, encoding="utf-8")
    rows = re.findall(r"^\| (.*?) ?\| (.*) \| \[(\w)\]", render(tmp_path)["symptoms"], re.MULTILINE)
    expected = [
        ("usual", "VLANs", "b"),
        ("", "Host configuration and behaviour", "c"),
        ("rare", "VLANs", "a"),
    ]
    assert rows == expected
