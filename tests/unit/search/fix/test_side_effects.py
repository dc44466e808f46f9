"""``mcast fix`` warns about the VLANs that its proof does not cover."""

import json

import pytest
from click.testing import CliRunner

from _mcast_site.cli.configs.fix import command

SCENARIO = """\
scenario: a cluster behind bridges
source: a test
network:
  switches:
    sw1: {{profile: juniper-ex, vlans: [20]}}
    br1: {{profile: linux-bridge, snooping: {snooping}}}
  nodes:
    n1: {{on: br1}}
    n2: {{on: sw1, vlan: 20}}
  links:
    - {{between: [sw1, br1], vlan: 20}}
traffic:
  totem: {{group: 239.192.3.20, rate: 1/s}}
expect:
  - {{deliver: totem, until: 400s, result: all}}
"""


@pytest.mark.parametrize(("snooping", "lines"), [("on", [6]), ("off", [])])
def test_a_new_querier_may_affect_the_other_vlans_of_a_snooping_bridge(tmp_path, snooping, lines):
    file = tmp_path / "site.scenario.yaml"
    file.write_text(SCENARIO.format(snooping=snooping), encoding="utf-8")
    arguments = [str(file), "--no-lab", "--json", "--jobs", "1"]
    result = json.loads(CliRunner().invoke(command, arguments, standalone_mode=False).stdout)
    assert result["fixes"][0][0]["text"] == "enable a querier on sw1 in VLAN 20"
    assert [entry["line"] for entry in result["assumptions"] if "other VLANs" in entry["reason"]] == lines


@pytest.mark.parametrize(("count", "is_sampled"), [(3, False), (5, True)])
def test_partly_probed_vlan_is_an_assumption(tmp_path, count, is_sampled):
    file = tmp_path / "site.scenario.yaml"
    edge = f"    edge: {{count: {count}, profile: class-d, vlans: [30]}}\n  nodes:"
    file.write_text(SCENARIO.format(snooping="off").replace("  nodes:", edge), encoding="utf-8")
    arguments = [str(file), "--no-lab", "--json", "--jobs", "1"]
    result = json.loads(CliRunner().invoke(command, arguments, standalone_mode=False).stdout)
    assert any("VLAN 30" in entry["reason"] for entry in result["assumptions"]) is is_sampled
