"""The network tool decides the MTU of a bridged VLAN, which matters only if the bridge's MTU follows it."""

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.configs.read import read
from _mcast_site.model.host_settings.tool_doubts import relevant_doubts, tool_doubts

FILE = (
    "auto eno1\niface eno1 inet manual\n mtu 9000\n"
    "auto br0\niface br0 inet static\n address 10.0.0.1/24\n bridge-ports eno1.20\n"
)


@pytest.mark.parametrize(("option", "is_doubted"), [(" mtu 1500\n", False), ("", True)])
def test_mtu_is_doubted_only_if_the_bridge_does_not_specify_one(option, is_doubted):
    device = read(FILE + option).device
    assert AssumptionCode.NETWORK_TOOL in {doubt.code for doubt in tool_doubts(device)}
    assert any(doubt.code is AssumptionCode.NETWORK_TOOL for doubt in relevant_doubts(device)) is is_doubted
