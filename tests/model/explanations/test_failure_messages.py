"""Failure messages name the setting, port or file that the user has to look at."""

import pytest

from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.plan.vendor_defaults import _QUERIER, _TOPIC_OF
from _mcast.scenario.missing_files import describe_missing
from _mcast.scenario.profiles import load
from _mcast_site.search.fix.result import LabProof

BONDED = """\
scenario: a bond whose second switch port lacks the VLAN
source: none
duration: 60s
network:
  switches:
    sw1:
      profile: cisco-nxos
      querier: on
      vlans: [10, 20]
      ports:
        E1: {{mode: trunk}}
        E2: {{mode: trunk, vlans: 20}}
        E3: {{vlan: 10}}
{bridges}
  nodes:
    a: {a}
    b: {{on: "sw1:E3"}}
traffic:
  data: {{mesh: [a, b], group: 239.1.1.10, interval: 1s}}
timeline:
  - {{at: 20.3s, link_down: "sw1:E1"}}
expect:
  - {expectation}
"""
BOND = 'bond: {mode: active-backup, on: ["sw1:E1", "sw1:E2"]}'
OWNERS = {
    "br": {"bridges": f"  bridges: {{br: {{vlans: [10, 20], {BOND}}}}}", "a": "{on: br, vlan: 10}"},
    "a": {"bridges": "", "a": f"{{{BOND}, vlan: 10, tagged: on}}"},
}


def verdict_of(tmp_path, owner, expectation):
    file = tmp_path / "bonded.scenario.yaml"
    file.write_text(BONDED.format(expectation=expectation, **OWNERS[owner]), encoding="utf-8")
    (plan,) = build_all(file)
    (verdict,) = predict(plan).outcome.verdicts
    return verdict


@pytest.mark.parametrize("owner", OWNERS)
@pytest.mark.parametrize("sender", ["a", "b"])
def test_failover_cause_names_port_without_the_vlan(tmp_path, owner, sender):
    verdict = verdict_of(tmp_path, owner, f"{{deliver: data, senders: {sender}, from: 30s, result: all}}")
    assert "the trunk E2 of sw1 does not allow VLAN 10 (bonded.scenario.yaml:12)" in verdict.cause
    assert "has been down" not in verdict.cause


def test_switch_tables_use_configured_port_names(tmp_path):
    verdict = verdict_of(tmp_path, "br", "{switch: sw1.10, at: 15s, groups: {239.1.1.10: [E3]}}")
    assert verdict.expected.endswith("239.1.1.10 -> E3")
    assert verdict.got.endswith("239.1.1.10 -> E1 E3")
    assert verdict.conclusion == "The switch sw1.10 has 2 member ports (E1 E3) for 239.1.1.10 at 15.0 s."


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("s1", "s1.scenario.yaml"),
        ("s1.yaml", "s1.scenario.yaml"),
        ("querrier.scenario.yaml", "querier.scenario.yaml"),
        ("other.scenario.yaml", None),
        ("absent/s1", None),
    ],
)
def test_a_missing_file_suggests_a_similar_one(tmp_path, typed, meant):
    for name in ("s1.scenario.yaml", "s2.scenario.yaml", "querier.scenario.yaml"):
        (tmp_path / name).touch()
    hint = f'; did you mean "{tmp_path / meant}"?' if meant else ""
    assert describe_missing(tmp_path / typed) == f"no such file or folder{hint}"


def test_every_profile_setting_has_a_description():
    settings = {origin.setting for origin in load("cisco-nxos").provenance}
    assert not {setting for setting in settings - set(_TOPIC_OF) if not setting.startswith(_QUERIER)}


def test_lab_proof_describes_inconclusive_and_unfinished_runs():
    assert str(LabProof(before="inconclusive", after="not run: no memory")) == (
        "the run without the fix was inconclusive, and the run with it did not finish (no memory)"
    )
