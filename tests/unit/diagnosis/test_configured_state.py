"""The network configuration of a host is compared with its ``ip`` listings."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.review.summary import review
from _mcast_site.diagnosis.topics.hosts.configured_state import Part, deviations
from _mcast_site.ingest.outputs.read import read

BRIDGE = "auto vmbr0\niface vmbr0 inet static\n address 10.6.18.10/24\n bridge-ports enp4s0\n"
BOND = "auto bond0\niface bond0 inet static\n address 10.6.18.10/24\n bond-slaves eno1 eno2\n"
VLAN = "auto eno1.20\niface eno1.20 inet static\n address 10.6.18.10/24\n"
NO_QUORUM = """\
root@oak:~# pvecm status
Votequorum information
----------------------
Expected votes:   2
Highest expected: 2
Total votes:      1
Quorum:           2 Activity blocked
"""


def link(name, options="mtu 1500", address="", flags="UP,LOWER_UP"):
    text = f"2: {name}: <BROADCAST,MULTICAST,{flags}> {options}\n    link/ether 02:00:00:00:00:01\n"
    return text + (f"    inet {address} scope global\n" if address else "")


def facts(config, *links, command="ip address", rest=""):
    loopback = "1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536\n    inet 127.0.0.1/8 scope host lo\n"
    return read(f"{config}\nroot@oak:~# {command}\n{loopback}{''.join(links)}{rest}", "oak.txt").facts


def parts(found):
    return [(each.configured.name, each.part) for each in deviations(FactIndex.of(found))]


VMBR0 = link("vmbr0", address="10.6.18.10/24")
BOND0 = link("bond0", address="10.6.18.10/24", flags="MASTER,UP,LOWER_UP")
PORT = link("enp4s0", "mtu 1500 master vmbr0")


def member(name):
    return link(name, "mtu 1500 master bond0", flags="SLAVE,UP,LOWER_UP")


def test_renamed_bridge_port_is_the_first_cause_and_cites_the_unused_adapter():
    cause = diagnose(facts(BRIDGE, link("enp3s0", flags="DYNAMIC"), VMBR0, rest=NO_QUORUM))[0]
    assert (cause.key, cause.certainty) == ("bridge-port-blocked", "probable")
    assert [fact.name for fact in cause.supports[0].facts] == ["vmbr0", "vmbr0", "enp3s0"]


@pytest.mark.parametrize(
    ("config", "links", "expected"),
    [
        (BRIDGE, (link("enp4s0"), VMBR0), ("vmbr0", Part.BRIDGE_PORT)),
        (BRIDGE, (VMBR0, link("tap100i0", "mtu 1500 master vmbr0")), ("vmbr0", Part.BRIDGE_PORT)),
        (BRIDGE, (PORT, link("vmbr0")), ("vmbr0", Part.ADDRESS)),
        (BRIDGE + " mtu 9000\n", (PORT, VMBR0), ("vmbr0", Part.SETTING)),
        (BOND, (member("eno1"), BOND0), ("bond0", Part.BOND_MEMBER)),
        (BOND, (member("eno1"), link("eno2"), BOND0), ("bond0", Part.BOND_MEMBER)),
        (VLAN, (link("eno1np0"),), ("eno1.20", Part.ADDRESS)),
        (
            VLAN,
            (link("eno1"), link("eno1.20@eno1", address="10.6.18.10/24"), "    vlan protocol 802.1Q id 2\n"),
            ("eno1.20", Part.SETTING),
        ),
    ],
)
def test_difference_prevents_an_all_clear(config, links, expected):
    found = facts(config, *links)
    assert parts(found) == [expected]
    assert review(found, diagnose(found), ()).unexplained


def test_vlan_that_a_bridge_port_lacks_is_a_difference():
    config = BRIDGE + " bridge-vlan-aware yes\n bridge-vids 20 30\n"
    listing = "root@oak:~# bridge vlan\nport   vlan-id\nenp4s0   1 PVID Egress Untagged\n         20\n"
    assert parts(facts(config, PORT, VMBR0, rest=listing)) == [("enp4s0", Part.SETTING)]
    assert parts(facts(config, PORT, VMBR0, rest=listing + "         30\n")) == []


@pytest.mark.parametrize(
    ("config", "links"),
    [
        (BRIDGE, (PORT, VMBR0)),
        (BOND, (member("eno1"), member("eno2"), BOND0)),
        (BRIDGE, (link("nic0", "mtu 1500 master vmbr0"), "    altname enp4s0\n", VMBR0)),
        (BRIDGE + "iface spare inet static\n address 10.9.9.9/24\n", (PORT, VMBR0)),
        (BRIDGE + "auto eno9\niface eno9 inet manual\n mtu 9000\n", (PORT, VMBR0)),
        (BRIDGE, (link("eth0", address="10.6.18.11/24"),)),
        (BRIDGE, ("3: vmbr0: <BROADCAST,UP,LOWER_UP> mtu 1500\n    inet 10.6.18.10/24 scope global\n",)),
    ],
    ids=["bridge", "bond", "altname", "not started", "absent adapter", "other host", "ip -4"],
)
def test_matching_or_inconclusive_listing_has_no_difference(config, links):
    assert parts(facts(config, *links)) == []
