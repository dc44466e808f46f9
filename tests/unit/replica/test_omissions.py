"""State that a replica lacks counts only if it may affect the application's traffic."""

from dataclasses import replace
from ipaddress import ip_interface

import pytest

from _mcast.assumptions import AssumptionCode
from _mcast_site.ingest.bundles import Member
from _mcast_site.replica.application import corosync_application
from _mcast_site.replica.kernel_state.daemon_files import COROSYNC
from _mcast_site.replica.kernel_state.documents import read_documents
from _mcast_site.replica.kernel_state.model import HostState, RecordedInterface
from _mcast_site.replica.omissions import relevant_omissions

NODES = "".join(f"node {{\nname: n{n}\nnodeid: {n}\nring0_addr: 10.0.0.{n}\n}}\n" for n in (1, 2))
HOST = HostState(
    name="n1",
    interfaces=(
        RecordedInterface(
            name="br0", kind="bridge", lower=("eth0",), addresses=(ip_interface("10.0.0.1/24"),)
        ),
        RecordedInterface(name="eth0"),
        RecordedInterface(name="tun0", addresses=(ip_interface("100.64.0.1/32"),)),
    ),
    documents={
        COROSYNC: f"totem {{\nversion: 2\ntransport: knet\ncluster_name: c\n}}\nnodelist {{\n{NODES}}}\n"
    },
)
UNLISTED = "-m set --match-set missing src -j DROP"


def counts(host):
    assert host.assumptions
    return bool(relevant_omissions(host, corosync_application([HOST])))


@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({}, True),
        ({"interface": "eth0"}, True),
        ({"interface": "tun0"}, False),
        ({"destination": "10.0.0.2/32"}, True),
        ({"destination": "0.0.0.0/0"}, False),
        ({"destination": "0.0.0.0/0", "table": "52"}, True),
        ({"daemon": "corosync"}, True),
        ({"daemon": "keepalived"}, False),
        ({"effect": "multicast"}, False),
    ],
)
def test_parameters_limit_the_effect_of_an_omission(parameters, expected):
    entry = AssumptionCode.STATE_NOT_RESTORED.assumption(file="listing", reason="omitted", **parameters)
    assert counts(replace(HOST, assumptions=(entry,))) is expected


@pytest.mark.parametrize(
    ("rules", "expected"),
    [
        (f"-A INPUT {UNLISTED}", True),
        (f"-A INPUT -i br0 -p udp --dport 5405 {UNLISTED}", True),
        (f"-A INPUT -p udp -j own\n-A own {UNLISTED}", True),
        ("-A OUTPUT -m string --string abc --algo bm -j DROP", True),
        (f"-A INPUT -p tcp -j own\n-A own {UNLISTED}", False),
        (f"-A INPUT -p udp --dport 53 {UNLISTED}", False),
        (f"-A INPUT -i tun0 {UNLISTED}", False),
        (f"-A INPUT -s 172.17.0.0/16 {UNLISTED}", False),
        (f"-A FORWARD {UNLISTED}", False),
        ("-A INPUT -p tcp --dport 22 -m recent --update --seconds 30 -j DROP", False),
        ("-A INPUT -p tcp --dport 80 -m string --string abc --algo bm -j DROP", False),
    ],
)
def test_omitted_rule_counts_if_the_traffic_can_reach_it(rules, expected):
    chains = "".join(f":{chain} ACCEPT [0:0]\n" for chain in ("INPUT", "FORWARD", "OUTPUT"))
    member = Member(name="listing", opener=None, command="iptables-nft-save -c")
    state = read_documents("n1", [member.with_text(f"*filter\n{chains}:own - [0:0]\n{rules}\nCOMMIT\n")])
    assert counts(replace(state, interfaces=HOST.interfaces)) is expected
