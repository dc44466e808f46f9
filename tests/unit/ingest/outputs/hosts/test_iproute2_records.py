"""The text and the JSON of a listing give equal records. The samples follow iproute2 7.1."""

import json

import pytest

from _mcast_site.ingest.outputs.base.text import Line
from _mcast_site.ingest.outputs.hosts.iproute2.bridges import FORWARDING, GROUPS, VLANS
from _mcast_site.ingest.outputs.hosts.iproute2.links import LINKS
from _mcast_site.ingest.outputs.hosts.iproute2.routes import NEIGHBOURS, ROUTES, RULES
from _mcast_site.replica.kernel_state.link_listing import read_links
from _mcast_site.replica.kernel_state.links import select_links
from _mcast_site.replica.kernel_state.listings import Recording

HEAD = "3: br0: <UP> mtu 1500 state UP\n    link/ether 02:00:00:00:00:01 promiscuity 0\n    "
GENERAL = {
    "ifname": "br0",
    "flags": ["UP"],
    "mtu": 1500,
    "operstate": "UP",
    "link_type": "ether",
    "address": "02:00:00:00:00:01",
    "promiscuity": 0,
    "addr_info": [],
}


def from_text(listing, text):
    return listing.from_text([Line(number=n, text=line) for n, line in enumerate(text.split("\n"), 1)])


def with_kind(kind, **data):
    return GENERAL | {"linkinfo": {"info_kind": kind, "info_data": data}}


QUERIER = with_kind("bridge", mcast_querier_state_ipv4={"mcast_querier_ipv4_addr": "0.0.0.0"})


@pytest.mark.parametrize(
    ("listing", "text", "record"),
    [
        (LINKS, HEAD + "bridge mcast_querier_ipv4_addr 0.0.0.0", QUERIER),
        (LINKS, HEAD + "bridge mcast_query_interval 500", with_kind("bridge", mcast_query_intvl=500)),
        (
            LINKS,
            HEAD + "vxlan id 4 remote fd00::2 dev eth0 ttl auto nolearning noudp6zerocsumtx",
            with_kind(
                "vxlan", id=4, remote6="fd00::2", link="eth0", ttl=0, learning=False, udp_zero_csum6_tx=False
            ),
        ),
        (
            LINKS,
            HEAD + "bond mode 802.3ad lacp_rate fast ad_aggregator 1",
            with_kind("bond", mode="802.3ad", ad_lacp_rate="fast", ad_info={"aggregator": 1}),
        ),
        (
            LINKS,
            HEAD
            + "alias to vlan 5 inet 10.0.0.9/8\n    altname enp9s0\n    inet 10.9.0.1 peer 10.9.0.2/32 br0:1",
            GENERAL
            | {
                "altnames": ["enp9s0"],
                "addr_info": [
                    {"local": "10.9.0.1", "address": "10.9.0.2", "prefixlen": 32, "label": "br0:1"}
                ],
            },
        ),
        (
            ROUTES,
            "10.8.0.0/16 via inet6 fd00::2 dev eth3 onlink mtu 1400",
            {
                "dst": "10.8.0.0/16",
                "via": {"family": "inet6", "host": "fd00::2"},
                "dev": "eth3",
                "flags": ["onlink"],
                "metrics": [{"mtu": 1400}],
            },
        ),
        (
            ROUTES,
            "default \n\tnexthop via 10.0.0.1 dev eth3 weight 2",
            {
                "dst": "default",
                "flags": [],
                "nexthops": [{"gateway": "10.0.0.1", "dev": "eth3", "weight": 2}],
            },
        ),
        (
            RULES,
            "7:\tnot from 10.1.0.0/24 sport 5 dport 5404-5405 prohibit",
            {"priority": 7, "not": None, "src": "10.1.0.0", "srclen": 24, "sport": 5, "sport_mask": "0xffff"}
            | {"dport_start": 5404, "dport_end": 5405, "action": "prohibit"},
        ),
        (
            NEIGHBOURS,
            "10.0.0.7 dev eth3 router  used 3/3/3probes 0 FAILED ",
            {"dst": "10.0.0.7", "dev": "eth3", "router": None, "used": 3, "state": ["FAILED"]},
        ),
        (
            VLANS,
            "eth2   20-22 Egress Untagged",
            {"ifname": "eth2", "vlans": [{"vlan": 20, "vlanEnd": 22, "flags": ["Egress Untagged"]}]},
        ),
        (
            FORWARDING,
            "02:00:00:00:00:09 dev eth2 sticky master br0 static",
            {
                "mac": "02:00:00:00:00:09",
                "ifname": "eth2",
                "flags": ["sticky"],
                "master": "br0",
                "state": "static",
            },
        ),
        (
            GROUPS,
            "dev br0 port eth2 grp 239.1.1.5 permanent vid 20    0.00",
            {"mdb": [{"dev": "br0", "port": "eth2", "grp": "239.1.1.5", "state": "permanent", "vid": 20}]},
        ),
    ],
)
def test_text_and_json_give_equal_records(listing, text, record):
    (parsed,) = from_text(listing, text)
    assert [parsed] == listing.from_json([record])


@pytest.mark.parametrize(
    ("options", "unknown"),
    [
        ("future miimon 100", {"future": "on"}),
        ("future 7 miimon 100", {"future": "7"}),
        ("future slow miimon 100", {"future": "slow"}),
        ("miimon 100 future", {"future": "on"}),
    ],
)
def test_unknown_option_is_kept_and_does_not_displace_the_next(options, unknown):
    (link,) = from_text(LINKS, f"{HEAD}bond {options} addrgenmode eui64")
    assert link.data == {"miimon": "100"} | unknown


class JsonListing:
    """A collected ``ip -j -d`` listing of one interface."""

    name = "ip.json"

    def __init__(self, command, record):
        self.command, self._record = command, record

    def text(self):
        return json.dumps([self._record])


@pytest.mark.parametrize(
    ("record", "unrestored"),
    [
        (QUERIER, []),
        (with_kind("vxlan", id=4, reserved_bits="0xf7ffffff000000ff", udp_csum=True, localbypass=True), []),
        (
            with_kind("vxlan", id=4, reserved_bits="0xf7ffffff00000000"),
            ["br0: reserved_bits 0xf7ffffff00000000"],
        ),
        (with_kind("bridge", future=3), ["br0: future 3"]),
    ],
)
def test_only_settings_count_as_state_that_is_not_restored(record, unrestored):
    recording = Recording("n1", [JsonListing(name, record) for name in ("ip -j -d link", "ip -j address")])
    select_links(recording, read_links(recording))
    assert [assumption.text for assumption in recording.assumptions] == unrestored
