"""A change must not pass if it stops the refresh of the cluster's memberships."""

import pytest

from _mcast.assumptions import AssumptionCode
from multicast_harness import check_change, rehearse
from support.sites.switch_effect_sites import NODES, catalyst, write_site

pytestmark = pytest.mark.slow
QUERIER = "ip igmp snooping querier address 10.0.0.250\nip igmp snooping querier\n"
UPLINK = "interface GigabitEthernet1/0/24\n description core\n switchport mode trunk\n"
ACL = "ip access-list extended RING\n deny igmp any any\n permit ip any any\n"
OPTIONS = {"accept_loss": ["firewall", "ash:"], "lab": False}
QUERIERS = pytest.mark.parametrize(
    ("top", "code"),
    [(QUERIER, AssumptionCode.PROFILE_VALUE), (UPLINK, AssumptionCode.QUERIER)],
    ids=["known", "behind-trunk"],
)


def site(folder, switch, rule="-A INPUT -p tcp --dport 23 -j DROP"):
    write_site(folder, switch, transport="udp")
    for number in NODES:
        path = folder / f"n{number}/etc/iptables/rules.v4"
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"*filter\n:INPUT ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n{rule}\nCOMMIT\n")
    return folder


def common_doubts(old, new):
    """Return the codes with which both commands withhold the pass."""
    checked = {doubt.code for doubt in check_change(old, new, **OPTIONS).unverified}
    return checked & {doubt.code for doubt in rehearse(old, new, **OPTIONS).open_doubts}


@QUERIERS
@pytest.mark.parametrize("match", ["INPUT ! -s 10.0.0.0/29", "OUTPUT"])
def test_firewall_that_drops_igmp_withholds_the_pass(tmp_path, top, code, match):
    old = site(tmp_path / "old", catalyst(top))
    new = site(tmp_path / "new", catalyst(top), f"-A {match} -p igmp -j DROP")

    assert code in common_doubts(old, new)


@QUERIERS
def test_access_list_that_drops_reports_withholds_the_pass(tmp_path, top, code):
    old = site(tmp_path / "old", catalyst(top))
    new = site(tmp_path / "new", catalyst(top + ACL, " spanning-tree portfast\n ip access-group RING in\n"))

    assert code in common_doubts(old, new)


def test_removed_querier_withholds_the_pass(tmp_path):
    old, new = site(tmp_path / "old", catalyst(QUERIER)), site(tmp_path / "new", catalyst())

    assert AssumptionCode.PROFILE_VALUE in common_doubts(old, new)


def test_firewall_that_permits_the_querier_passes(tmp_path):
    old = site(tmp_path / "old", catalyst(QUERIER))
    new = site(tmp_path / "new", catalyst(QUERIER), "-A INPUT ! -s 10.0.0.0/24 -p igmp -j DROP")

    assert check_change(old, new, **OPTIONS).status == "passed"


def test_firewall_that_drops_the_known_queries_fails(tmp_path):
    old = site(tmp_path / "old", catalyst(QUERIER))
    new = site(tmp_path / "new", catalyst(QUERIER), "-A INPUT ! -s 10.0.0.0/29 -p igmp -j DROP")

    assert [need.latest.name for need in check_change(old, new, **OPTIONS).failed_needs] == ["memberships"]
