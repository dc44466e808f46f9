"""The parsers store the tagging of general and hybrid ports, and the kind of a Comware aggregation."""

import pytest

from _mcast_site.ingest.configs.base.line_coverage import LineStatus
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.switchports import switchports

HYBRID, GENERAL = "port link-type hybrid", "switchport mode general"
ADD = "switchport general allowed vlan add"
NATIVE_TAGGED = {"native_tagged": True}


def parse(platform, *lines):
    text = "".join(f" {line}\n" for line in lines)
    return read(f"interface GigabitEthernet1/0/1\n{text}", "sw.cfg", platform)


@pytest.mark.parametrize(
    ("platform", "lines", "settings"),
    [
        ("huawei", [HYBRID, "port hybrid tagged vlan all"], NATIVE_TAGGED),
        ("huawei", [HYBRID, "port hybrid untagged vlan all"], {"untagged_vlans": "1-4094"}),
        ("huawei", ["port hybrid untagged vlan 20"], {"untagged_vlans": "20"}),
        ("huawei", ["port hybrid tagged vlan 20"], {}),
        ("comware", [HYBRID, "port hybrid vlan 20 to 21 untagged"], {"untagged_vlans": "20-21"}),
        ("comware", [HYBRID, "port hybrid vlan 20 untagged", "port hybrid pvid vlan 20"], {}),
        ("comware", [HYBRID, "port hybrid vlan 20 untagged", "undo port hybrid vlan 20"], {}),
        ("comware", [HYBRID, "port hybrid vlan 20 untagged", "port hybrid vlan 20 tagged"], {}),
        ("dell-n", [GENERAL, f"{ADD} 20"], {"untagged_vlans": "20"}),
        ("dell-n", [GENERAL, f"{ADD} 20", "switchport general allowed vlan remove 20"], {}),
        ("dell-n", [GENERAL, f"{ADD} 1,20 tagged"], NATIVE_TAGGED),
        ("cisco-sg", [GENERAL, f"{ADD} 20"], {}),
        ("cisco-sg", [GENERAL, f"{ADD} 20 untagged"], {"untagged_vlans": "20"}),
    ],
)
def test_egress_tagging_of_a_port(platform, lines, settings):
    (port,) = parse(platform, *lines).device.ports.values()
    assert port.settings == settings


@pytest.mark.parametrize(
    ("platform", "lines", "is_stored"),
    [
        ("dell-n", [GENERAL, f"{ADD} 20 tagged"], True),
        ("dell-n", [GENERAL, f"{ADD} all untagged"], False),
        ("dell-n", ["switchport mode trunk", f"{ADD} 20 tagged"], False),
        ("dell-n", [GENERAL, "switchport trunk allowed vlan 20"], False),
        ("dell-n", [f"{ADD} 20 tagged"], False),
        ("comware", [HYBRID, "port trunk pvid vlan 20"], False),
        ("comware", ["igmp-snooping static-group 239.1.1.1 vlan 20"], True),
        ("comware", ["igmp-snooping host-join 239.1.1.1 vlan 20"], False),
    ],
)
def test_statement_is_marked_unless_its_whole_effect_is_stored(platform, lines, is_stored):
    coverage = parse(platform, *lines).coverage
    line, status, _ = list(coverage)[len(lines)]
    assert (status is LineStatus.USED and not coverage.unstored(line)) is is_stored


@pytest.mark.parametrize(
    ("mode", "lag", "lag_mode"),
    [("route", "Route-Aggregation1", "routed"), ("bridge", "Bridge-Aggregation1", "access")],
)
def test_link_mode_selects_the_aggregation_of_a_comware_port(mode, lag, lag_mode):
    found = parse("comware", f"port link-mode {mode}", "port link-aggregation group 1")
    assert {name: each.members for name, each in found.device.lags.items()} == {lag: ["GigabitEthernet1/0/1"]}
    assert switchports(found.device)[lag].mode == lag_mode
