"""Fixes for port-level faults and for bridges that share their querier state between VLANs."""

from pathlib import Path

import pytest

from _mcast.plan.build import build
from _mcast.scenario.loader import load
from _mcast_site.emit.hosts import commands_between
from _mcast_site.search.fix.search import apply_changes, find_fixes

SCENARIOS = Path(__file__).parents[4] / "scenarios"
SHARED_STATE = """\
scenario: the cluster's VLAN needs a querier, and the guests' VLAN floods
source: a test
network:
  switches:
    sw1: {profile: juniper-ex, vlans: {10: {snooping: off}, 20: {}}}
  bridges:
    pve1-vmbr0: {vlans: [10, 20], vlan_snooping: off}
    pve2-vmbr0: {vlans: [10, 20], vlan_snooping: off}
  links: [[sw1, pve1-vmbr0], [sw1, pve2-vmbr0]]
  nodes:
    pve1: {on: pve1-vmbr0, vlan: 20, tagged: on}
    pve2: {on: pve2-vmbr0, vlan: 20, tagged: on}
traffic:
  totem: {group: 239.192.3.20, rate: 1/s}
expect:
  - {deliver: totem, from: 60s, until: 600s, result: all}
"""


def best_fix(path):
    """Return the search result for a file's first variant, and the commands for the best fix."""
    fault, *others = load(path).variants
    expect = next((variant for variant in others if variant.role.value == "fix"), None)
    result = find_fixes(fault, build(fault), expect=expect)
    fixed = apply_changes(fault, result.fixes[0].moves)
    return result, commands_between(fault.scenario, fixed.scenario, "cisco-ios")


@pytest.mark.parametrize(
    ("name", "device", "line", "undo"),
    [
        ("switch-ports/shut-port", "alder", "no shutdown", "shutdown"),
        (
            "switch-ports/lacp-mode-mismatch",
            "birch",
            "channel-group 1 mode active",
            "channel-group 1 mode on",
        ),
        ("vlans/suspended-vlan", "birch", "state active", "state suspend"),
        ("vlans/svi-down", "alder", "no shutdown", "shutdown"),
        (
            "vlans/native-vlan-mismatch",
            "alder",
            "switchport trunk native vlan 1",
            "switchport trunk native vlan 40",
        ),
        ("switch-settings/acl-drops-igmp", "sw1", "1 permit igmp any any", "no 1"),
        ("switch-settings/protected-ports", "sw1", "no switchport protected", "switchport protected"),
        (
            "switch-settings/storm-control-zero",
            "sw1",
            "no storm-control multicast level",
            "storm-control multicast level 0",
        ),
        (
            "linux-bridge/docker-drops-bridged-packets",
            "pve1-vmbr0",
            "iptables -I FORWARD -m physdev --physdev-is-bridged -j ACCEPT",
            "iptables -D FORWARD -m physdev --physdev-is-bridged -j ACCEPT",
        ),
    ],
)
def test_one_device_gets_commands_without_placeholders(name, device, line, undo):
    _, (commands,) = best_fix(SCENARIOS / f"{name}.scenario.yaml")
    step = commands.steps.steps[0]
    assert (commands.devices, commands.steps.without, step.names) == ((device,), (), {})
    assert (step.lines[-1].strip(), step.undo[-1].strip()) == (line, undo)


def test_a_change_without_a_template_is_described_instead_of_dropped():
    _, (commands,) = best_fix(SCENARIOS / "vlans/tag-mismatch.scenario.yaml")
    assert commands.steps.steps == ()
    assert "make A3 a trunk for VLAN 40" in commands.steps.without[0]


def test_a_port_name_cannot_add_a_command(tmp_path):
    text = (SCENARIOS / "switch-ports/shut-port.scenario.yaml").read_text("utf-8")
    path = tmp_path / "odd.scenario.yaml"
    path.write_text(text.replace("Gi1/0/3", "Gi1/0/3; reload"), encoding="utf-8")
    _, (commands,) = best_fix(path)
    assert (commands.steps.steps, len(commands.steps.without)) == ((), 1)


@pytest.mark.slow
@pytest.mark.parametrize("omitted", ["", ", vlan_snooping: off"], ids=["stated", "default"])
def test_a_querier_that_stops_another_vlan_is_rejected(tmp_path, omitted):
    path = tmp_path / "site.scenario.yaml"
    path.write_text(SHARED_STATE.replace(omitted, ""), encoding="utf-8")
    result, commands = best_fix(path)
    querier = "enable a querier on sw1 in VLAN 20"
    assert ([move.text for move in result.rejected[0].moves], result.rejected[0].harmed_vlans) == (
        [querier],
        (10,),
    )
    per_vlan = "enable per-VLAN snooping on pve1-vmbr0, pve2-vmbr0"
    assert [move.text for move in result.fixes[0].moves] == [querier, per_vlan]
    assert [part.device for part in commands] == ["pve1-vmbr0", "pve2-vmbr0", "sw1"]
    assert commands[0].steps.steps[0].lines == ("ip link set dev vmbr0 type bridge mcast_vlan_snooping 1",)
