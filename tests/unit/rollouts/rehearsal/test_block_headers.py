"""The headers of blocks in the instructions for a switch that is changed by hand."""

import pytest

from _mcast_site.ingest.configs.read import read
from _mcast_site.ingest.site_network.switches import SiteSwitch
from _mcast_site.rollouts.procedures.ordering.switch_settings import settings_to_change
from tests.unit.rollouts.rehearsal.switch_runbooks import PROCURVE, catalyst

AOS_CX = "!Version ArubaOS-CX FL.10.10.1000\nhostname ash\nvlan 1,20\ninterface lag 3\n    no routing\n"
IOS = catalyst(more="line vty 0 4\n login\nrouter ospf 1\n passive-interface default").removesuffix("end\n")


@pytest.mark.parametrize(
    ("text", "addition", "listed"),
    [
        (AOS_CX, "interface lag 3\n mtu 9000\n", [2]),
        (AOS_CX, "interface lag 3\n", []),
        (AOS_CX, "interface lag 4\n mtu 9000\n", [1, 2]),
        (IOS, "interface Gi1/0/1\n mtu 9000\n", [2]),
        (IOS, "interface range Gi1/0/2-3\n mtu 9000\n", [2]),
        (IOS, "vlan 10\n name storage\n", [2]),
        (IOS, "vlan 30\n", [1]),
        (IOS, "router ospf 1\n router-id 10.0.0.9\n", [2]),
        (IOS, "line vty 0 4\n exec-timeout 5\n", [2]),
        (PROCURVE, "vlan 20\n   jumbo\n   exit\n", [2]),
    ],
    ids=lambda value: str(value).splitlines()[0],
)
def test_header_is_listed_only_if_one_version_lacks_its_block(text, addition, listed):
    old = SiteSwitch(name="ash", configuration=read(text, "old"))
    new = SiteSwitch(name="ash", configuration=read(text + addition, "new"))
    locations = [f"new:{len(text.splitlines()) + number}" for number in listed]

    for sentences in (settings_to_change(old, new), settings_to_change(new, old)):
        assert [sentence.split()[4].rstrip(".") for sentence in sentences] == locations
