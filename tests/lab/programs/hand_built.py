"""Compare the hosts of a lab with hosts that are built by hand, inside a further node of the same lab."""

import re
import sys
from dataclasses import dataclass
from pathlib import Path

from multicast_harness import open_lab, scenario_from_data

HERE = Path(__file__).parent
OBSERVE = (sys.executable, "-IS", HERE / "observe_host.py")
LAST_RESORT = "metric 4261412864"

DIFFERENCES = {
    "Interface indexes": r"link \S+ ifindex ",
    "Segmentation offload": r"link \S+ gso_max_segs ",
    "Packet sockets": r"^\+ ss ",
    "Duplicate address detection": r"^\+ address .* nodad$",
    "Routes between routers": rf"^\+ ip -4 route .*/\d+ via 10\.\S+ dev \S+ {LAST_RESORT}$",
    "Default route without a router": rf"^\+ ip -4 route .*: default .*{LAST_RESORT}",
    "Reverse path filter": r"/conf/eth\d/rp_filter ",
    "IPv6 subnet": r"fd77::",
}
"""The pattern of each permitted difference, by its name in the manual, which gives the reason."""
ALWAYS = frozenset({"Interface indexes", "Segmentation offload", "Packet sockets"})

_FUNCTIONS = """
set -e
ip netns add switches
host() { for name; do ip netns add $name; ip -n $name link set lo up; done; }
switch() { for name; do ip -n switches link add $name up type bridge mcast_snooping 0; done; }
cable() {
    ip -n $1 link add $2 type veth peer name $1$2 netns switches
    ip -n switches link set $1$2 master $3 up
}
address() { ip -n $1 address add $3 brd + dev $2; ip -n $1 link set $2 up; }
plug() { cable $1 $2 $3; address $1 $2 $4; }
forward() { for name; do ip netns exec $name sysctl -qw net.ipv4.ip_forward=1; done; }
"""
_SWITCHES = {name: {"profile": "unmanaged"} for name in ("left", "middle", "right")}


@dataclass(frozen=True)
class Layout:
    """A network, the commands that build it by hand, and the differences that are expected besides ALWAYS."""

    network: dict
    commands: str
    differences: frozenset[str] = frozenset()


def _nics(*places, **settings):
    return {f"eth{n}": {"on": on, "address": address, **settings} for n, (on, address) in enumerate(places)}


def _routed(**router_settings):
    routers = {
        "r1": _nics(("left", "10.1.0.1/24"), ("middle", "10.9.0.1/24"), querier="off"),
        "r2": _nics(("middle", "10.9.0.2/24"), ("right", "10.2.0.1/24"), querier="off"),
    }
    return {
        "nodes": {
            "bench": {"on": "right", "address": "10.2.0.10/24"},
            "a": {"on": "left", "address": "10.1.0.10/24"},
            "d": {"nics": _nics(("left", "10.1.0.20/24"), ("right", "10.2.0.20/24"))},
        },
        "routers": {name: {"nics": nics, **router_settings} for name, nics in routers.items()},
    }


_ROUTED = """
switch left middle right; host a d r1
plug a eth0 left 10.1.0.10/24
plug d eth0 left 10.1.0.20/24; plug d eth1 right 10.2.0.20/24
plug r1 eth0 left 10.1.0.1/24; plug r1 eth1 middle 10.9.0.1/24; forward r1
for name in a d; do ip -n $name route add default via 10.1.0.1; done
"""
_BENCH = {"on": "left", "address": "10.1.0.99/24"}
_TWO_NETWORKS = _nics(("left", "10.1.0.10/24"), ("right", "10.2.0.10/24"))
_TWO_NETWORKS_BY_HAND = (
    "switch left right; host a; plug a eth0 left 10.1.0.10/24; plug a eth1 right 10.2.0.10/24"
)

LAYOUTS = {
    "subnets": Layout(_routed(unicast_routes="off"), _ROUTED, frozenset({"Reverse path filter"})),
    "static-routes": Layout(_routed(), _ROUTED, frozenset({"Routes between routers", "Reverse path filter"})),
    "no-router": Layout(
        {"nodes": {"bench": _BENCH, "a": {"nics": _TWO_NETWORKS, "default_route": "eth1"}}},
        _TWO_NETWORKS_BY_HAND,
        frozenset({"Default route without a router", "Reverse path filter"}),
    ),
    "default-addresses": Layout(
        {
            "nodes": {
                "bench": {"on": "right"},
                "a": {"nics": {"eth0": {"on": "left"}, "eth1": {"on": "right"}}},
            },
            "routers": {"r1": {"nics": {"eth0": {"on": "left"}, "eth1": {"on": "right"}}, "querier": "off"}},
        },
        """
        switch left right; host a r1; forward r1
        plug a eth0 left 10.78.0.2/16; plug a eth1 right 10.77.0.3/16
        plug r1 eth0 left 10.78.255.1/16; plug r1 eth1 right 10.77.255.2/16
        ip -n a route add default via 10.78.255.1
        """,
        frozenset({"Reverse path filter"}),
    ),
    "ipv6": Layout(
        {
            "nodes": {
                "bench": _BENCH,
                "a": {
                    "on": "left",
                    "address": "10.1.0.10/24",
                    "address6": "fd77::a",
                    "default_route": "none",
                },
            }
        },
        "switch left; host a; plug a eth0 left 10.1.0.10/24; ip -n a address add fd77::a/64 dev eth0",
    ),
    "ipv6-two-networks": Layout(
        {
            "nodes": {
                "bench": {"on": "right", "address": "10.2.0.99/24", "address6": "fd77::99"},
                "a": {"nics": _TWO_NETWORKS, "default_route": "none"},
            }
        },
        _TWO_NETWORKS_BY_HAND,
        frozenset({"IPv6 subnet"}),
    ),
    "bond": Layout(
        {
            "nodes": {
                "bench": _BENCH,
                "a": {
                    "bond": {"mode": "active-backup", "on": ["left", "left"]},
                    "address": "10.1.0.10/24",
                    "default_route": "none",
                },
            }
        },
        """
        switch left; host a; ip -n a link add eth0 type bond mode active-backup miimon 100
        for name in eth0m1 eth0m2; do cable a $name left; ip -n a link set $name master eth0; done
        address a eth0 10.1.0.10/24
        """,
    ),
}


def compare(name, backend, folder, steps=()):
    """Return the names of the differences that occur, and the differing lines that no entry permits."""
    layout = LAYOUTS[name]
    scenario = scenario_from_data({"scenario": name, "network": {"switches": _SWITCHES, **layout.network}})
    differing = []
    with open_lab(scenario, backend=backend, directory=folder, folder=folder, shared=[HERE]) as lab:
        bench, hosts = lab.nodes["bench"], {**lab.nodes, **lab.routers}
        bench.run("sh", "-c", _FUNCTIONS + layout.commands)
        built = [host for host in bench.run("ls", "/run/netns").stdout.split() if host in hosts]
        for host in built:
            hosts[host].run("true")  # a boot replaces only the namespace of a host that has been used
        for step in steps:
            lab.do(step)
            lab.sleep(1)
        for host in built:
            by_hand = _observe(lab, bench, "ip", "netns", "exec", host)
            in_lab = _observe(lab, hosts[host])
            differing += [f"{'+' if line in in_lab else '-'} {line}" for line in sorted(by_hand ^ in_lab)]
    found, unlisted = set(), []
    expected = {*ALWAYS, "Duplicate address detection", *layout.differences}
    for line in differing:
        entries = [
            entry for entry, pattern in DIFFERENCES.items() if entry in expected and re.search(pattern, line)
        ]
        found.update(entries[:1])
        unlisted += [] if entries else [line]
    return found - {"Duplicate address detection"}, unlisted


def _observe(lab, node, *prefix):
    """Return the facts about a host, once its links are up and its addresses are usable."""

    def is_ready():
        listing = node.run(*prefix, "ip", "address").stdout
        return (
            listing.count("inet6 fe80") >= listing.count("    inet 10.")
            and "tentative" not in listing
            and "NO-CARRIER" not in listing
        )

    lab.wait_until(is_ready, within=30, every=0.5)
    return set(node.run(*prefix, *OBSERVE).stdout.splitlines())
