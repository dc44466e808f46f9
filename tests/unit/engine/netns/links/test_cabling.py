"""Which interfaces a fabric's cables are made of, whoever makes them."""

from ipaddress import IPv4Address

from _mcast.engine.netns.links.cabling import RELAY, Cabling
from _mcast.engine.netns.links.wiring import HostSpec, LinkSpec, SwitchSpec

SWITCHES = [SwitchSpec(name=name, mac="02:00:00:01:00:01") for name in ("sw1", "sw2")]


def host(**settings):
    own = {"mac": "02:00:00:00:00:01", "address": IPv4Address("10.0.0.1"), "prefix_length": 24}
    return HostSpec(name="n1", switch="sw1", port="p1", port_mac="02:00:00:00:01:01", **own, **settings)


def link(**settings):
    return LinkSpec(a=("sw1", "p2"), b=("sw2", "p1"), a_mac="02:0a::", b_mac="02:0b::", **settings)


def ends(cabling):
    return [(plug.device, plug.veth.name, plug.up) for one in cabling.cables for plug in (one.near, one.far)]


def test_link_has_interface_on_each_device():
    cabling = Cabling(SWITCHES, [host(up=False)], [link()])
    assert ends(cabling) == [
        ("sw1", "p1", False),
        ("n1", "eth0", None),
        ("sw1", "p2", True),
        ("sw2", "p1", True),
    ]


def test_relayed_link_has_two_veth_pairs_that_mirror_far_end_state():
    cabling = Cabling(SWITCHES, [host(cut=True, interface="eth1")], [link(cut=True, up=False)])
    assert ends(cabling) == [
        # a host counts as up: it is set up soon
        (RELAY, "c0a", True),
        ("sw1", "p1", True),
        (RELAY, "c0b", True),
        ("n1", "eth1", None),
        (RELAY, "c1a", True),
        ("sw1", "p2", False),
        (RELAY, "c1b", False),
        ("sw2", "p1", True),
    ]
    indexes = [plug.veth.index for one in cabling.cables for plug in (one.near, one.far)]
    assert len(set(indexes)) == len(indexes)
    facing_host = cabling.inner["n1", "eth0"]
    assert facing_host.peer_index == cabling.inner["sw1", "p1"].index
