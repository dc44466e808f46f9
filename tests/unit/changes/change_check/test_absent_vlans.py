"""A host's bridge may drop the VLANs that its switch port is known not to carry."""

import pytest

from _mcast_site.changes.change_check.gate import ChangeCheck

BRIDGE = """\
auto vmbr0
iface vmbr0 inet manual
	bridge-ports eno1
	bridge-vlan-aware yes
	bridge-vids 2-4094
"""
BONDED = "auto bond0\niface bond0 inet manual\n\tbond-slaves eno1 eno2\n" + BRIDGE.replace("eno1", "bond0")
TWO_CARDS = BRIDGE + "auto eno2\niface eno2 inet static\n\taddress 10.9.0.1/24\n"


def trunk(description, vlans="31,32", number=1):
    return (
        f"interface GigabitEthernet1/0/{number}\n description {description}\n"
        f" switchport trunk allowed vlan {vlans}\n switchport mode trunk\n"
    )


@pytest.fixture
def prune(check_hosts, monkeypatch):
    """Restrict the bridge of a host to the VLANs 31 and 32."""
    monkeypatch.setattr(ChangeCheck, "networks", ())

    def run(host, ports):
        switch = {"oak.cfg": f"version 15.2\nhostname oak\nvlan 31\nvlan 32\nvlan 33\n{ports}"}
        old, new = ({"hv1/etc/network/interfaces": text} for text in (host, host.replace("2-4094", "31 32")))
        return check_hosts(switch | old, switch | new)

    return run


@pytest.mark.parametrize(
    ("host", "ports"),
    [
        (BRIDGE, trunk("hv1 eno1")),
        (BRIDGE, trunk("hv1")),
        (BRIDGE, "vtp mode transparent\n" + trunk("hv1", "31,32,100-200")),
        (TWO_CARDS, trunk("hv1 eno1") + trunk("hv1 eno2", "33", 2)),
        (BONDED, trunk("hv1") + trunk("hv1", number=2)),
    ],
    ids=["card", "host", "undeclared", "other-card", "bond"],
)
def test_dropping_absent_vlans_passes(prune, host, ports):
    assert prune(host, ports).status == "passed"


@pytest.mark.parametrize(
    ("host", "ports"),
    [(BRIDGE, trunk("hv1 eno1", "31-33")), (BONDED, trunk("hv1 eno1") + trunk("hv1 eno2", "31-33", 2))],
    ids=["card", "bond"],
)
def test_loss_names_only_the_carried_vlans(prune, host, ports):
    assert [loss.vlans for loss in prune(host, ports).losses] == [(33,)]


@pytest.mark.parametrize(
    ("host", "ports"),
    [
        (BRIDGE, trunk("hv2 eno1")),
        (BRIDGE, trunk("dr-hv1 eno1")),
        (BRIDGE, trunk("hv1 eno2")),
        (TWO_CARDS, trunk("hv1")),
        (BONDED, trunk("hv1 bond0")),
        (BRIDGE, trunk("hv1 eno1") + " switchport vlan mapping 200 31\n"),
        (BRIDGE, trunk("hv1 eno1") + " switchport access vlan 31\n switchport mode dot1q-tunnel\n"),
        (BRIDGE, "interface GigabitEthernet1/0/1\n description hv1 eno1\n no switchport\n"),
    ],
    ids=["other-host", "similar-name", "other-card", "either-card", "half-bond", "mapping", "qinq", "routed"],
)
def test_dropping_vlans_fails_if_the_vlans_of_the_port_are_unknown(prune, host, ports):
    assert [200 in loss.vlans for loss in prune(host, ports).losses] == [True]
