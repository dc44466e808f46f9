"""The networks of the cases. The first three come from the generators of the narrower comparisons."""

import json
from itertools import product
from random import Random

from benchmarks.agreement.cluster_agreement_cases import generator as clusters
from benchmarks.agreement.link_agreement_cases import generator as bonds
from benchmarks.agreement.link_agreement_cases.networks import HOST, describe_network
from support.scenarios.random_networks import generator as snooping
from support.scenarios.random_networks.drawn import likely
from .draft import GROUP, ON_OFF, Draft, Section, pick
from .filters import draw_acl, draw_firewall

_SEEDS = 1 << 30
_MAX_DURATION_S = 70
_MAX_CLUSTER_NODES = 4
_PROFILES = ("class-a", "class-b", "class-c", "class-d", "linux-bridge", "linux-bridge")
_QUERIER = {"query_interval": "10s", "max_response": "1s"}
_HOSTS = ("n1", "n2", "n3")


def snooping_network(rng: Random) -> Draft:
    """Draw switches of all profiles, with queriers, faulty hosts, streams and steps."""
    drawn, steps, duration_s = snooping.draw(rng.randrange(_SEEDS), max_nodes=4, durations_s=range(80, 141))
    links = [list(link) for link in drawn.links]
    network = {"switches": drawn.switches, "routers": drawn.routers, "nodes": drawn.nodes, "links": links}
    if drawn.ring:
        network["spanning_tree"] = {"change_over": "30s"}
    if drawn.ipv6:
        network["subnet6"] = "fd77::/64"
    return Draft(
        rng=rng,
        network=network,
        hosts=list(drawn.nodes),
        links=links + _access_links(drawn.nodes),
        duration_s=duration_s,
        has_ipv6=drawn.ipv6,
        traffic=drawn.streams,
        timeline=steps,
    )


def bonded_network(rng: Random) -> Draft:
    """Draw a host with a bond, and faults of its members and switches."""
    case = bonds.generate(rng.randrange(_SEEDS))
    while case.end_s > _MAX_DURATION_S:
        case = bonds.generate(rng.randrange(_SEEDS))
    # The copy shares no sections, so that a later change affects only one device.
    network = json.loads(json.dumps(describe_network(case.network, with_commands=False)))
    if case.network.mode in {"802.3ad", "balance-xor"} and likely(_side_rng(network), 0.4):
        _use_round_robin(network)
    return Draft(
        rng=rng,
        network=network,
        hosts=[HOST, "n1", "n2"],
        links=[["n1", network["nodes"]["n1"]["on"]]],
        duration_s=case.end_s,
        timeline=[{"at": f"{phase.start_s}s", **phase.step} for phase in case.phases[1:]],
    )


def _side_rng(network: Section) -> Random:
    """Return a generator for one further choice, which does not change the other draws of a seed."""
    return Random(json.dumps(network))


def _use_round_robin(network: Section) -> None:
    """Replace the host's aggregated bond with a balance-rr bond on a static port-channel."""
    bond = network["nodes"][HOST]["bond"]
    bond["mode"] = "balance-rr"
    for key in ("lacp_rate", "xmit_hash_policy"):
        bond.pop(key, None)
    for switch, key in product(network["switches"].values(), ("lacp", "lacp_rate")):
        switch["ports"]["Po1"].pop(key, None)


def configured_cluster(rng: Random) -> Draft:
    """Draw a cluster with a corosync.conf and a fault."""
    while True:
        case = clusters.generate(rng.randrange(_SEEDS))
        cluster = case.scenario["traffic"]["ring"]
        # If a link without delay loses all large messages, virtual time is as slow as real time.
        is_slow = cluster.get("size", 0) > 1000 or case.end_s > _MAX_DURATION_S
        if len(cluster["corosync"]) <= _MAX_CLUSTER_NODES and not is_slow:
            break
    # Without prefix lengths, every result would have an assumption about the subnets.
    for node in case.scenario["network"]["nodes"].values():
        for interface in node.get("nics", {"eth0": node}).values():
            interface["address"] += "/24"
    switch = case.scenario["network"]["switches"]["sw"]
    switches = {f"sw{index + 1}": {"profile": switch["profile"]} for index in range(switch["count"])}
    return Draft(
        rng=rng,
        network=case.scenario["network"] | {"switches": switches},
        hosts=cluster["corosync"],
        links=[["sw1", "sw2"]],
        duration_s=case.end_s,
        traffic={"ring": cluster | {"messages": "1/s"}},
        timeline=case.scenario["timeline"],
        event_times_s=case.steps_s,
    )


def _access_links(nodes: Section) -> list[list[str]]:
    return [[name, node["on"]] for name, node in nodes.items() if "on" in node]


def _draw_switches(rng: Random, count: int) -> Section:
    switches: Section = {f"sw{number}": {"profile": rng.choice(_PROFILES)} for number in range(1, count + 1)}
    if likely(rng, 0.7):
        switches["sw1"] |= {"snooping": "on", "querier": dict(_QUERIER), "address": "10.77.254.1"}
    return switches


def _draft(rng: Random, network: Section, *links: list[str]) -> Draft:
    all_links = [*links, *_access_links(network["nodes"])]
    return Draft(rng=rng, network=network, hosts=list(_HOSTS), links=all_links, has_ipv6=likely(rng, 0.25))


def flat_network(rng: Random) -> Draft:
    """Draw two switches whose link may have another MTU, be impaired or be down."""
    nodes = {"n1": {"on": "sw1"}, "n2": {"on": rng.choice(("sw1", "sw2"))}, "n3": {"on": "sw2"}}
    trunk = ["sw1", "sw2"]
    choices = {"mtu": (1400, [9000, 1500]), "state": ("down",), "impair": ({"delay": "2ms"},)}
    link = {"between": trunk, **pick(rng, choices, 0.2)}
    network = {"switches": _draw_switches(rng, 2), "nodes": nodes, "links": [link]}
    network |= pick(rng, {"mtu": (1400, 9000), "subnet": ("10.76.0.0/15",), "ipv6": ("on",)}, 0.2)
    draft = _draft(rng, network, trunk)
    if "state" in link:
        draft.add_steps({"link_up": trunk})
    return draft


def redundant_network(rng: Random) -> Draft:
    """Draw a ring of three switches with a spanning tree, and fail one of its links."""
    switches = _draw_switches(rng, 3)
    tree = {"mode": rng.choice(("stp", "rstp")), "forward_delay": "4s", "max_age": "6s"}
    for switch in switches.values():
        switch["stp"] = tree | pick(rng, {"portfast": ON_OFF})
    links = [["sw1", "sw2"], ["sw2", "sw3"], ["sw1", "sw3"]]
    network = {
        "switches": switches,
        "nodes": {host: {"on": switch} for host, switch in zip(_HOSTS, switches, strict=True)},
        "links": links,
        "spanning_tree": {"root": rng.choice(list(switches))} | pick(rng, {"change_over": ("1s", "5s")}),
    }
    draft = _draft(rng, network, *links)
    draft.add_steps(rng.choice(({"link_down": rng.choice(links)}, {"configure": {"links": links[:2]}})))
    return draft


def named_ports(rng: Random) -> Draft:
    """Draw two switches with VLANs, named ports and filters, and reconfigure them."""
    filters = {"acl_in": ("edge",), "acl_out": ("edge",)}
    faults = {"state": ("down",), "mtu": (1400,), "vlan": (20,), "mode": ("routed",)}
    switches = {}
    for name in ("sw1", "sw2"):
        ports = {"t1": {"mode": "trunk", **pick(rng, {"native": ("none", 20), "vlans": ("10-30", 10)})}}
        for port in ("g1", "g2", "g3", "g4"):
            ports[port] = {"vlan": 10} | pick(rng, filters | {"protected": ("on",)}, 0.15)
            ports[port] |= pick(rng, faults, 0.04)
        vlan = pick(rng, filters | {"svi": ("up", "down"), "address": (f"10.77.254.{name[-1]}",)}, 0.2)
        switches[name] = {
            "profile": rng.choice(("class-a", "class-b", "class-c", "cisco-catalyst")),
            "vlans": {10: vlan | {"querier": dict(_QUERIER)}, 20: pick(rng, {"state": ("suspended",)})},
            "ports": ports,
            "acls": {"edge": draw_acl(rng)},
        }
    if likely(rng, 0.3):
        private = {"type": rng.choice(("isolated", "community")), "primary": 10}
        for switch in switches.values():
            switch["vlans"][30] = {"private": private}
            switch["ports"] |= {"g1": {"vlan": 30}, "g2": {"vlan": 10, "promiscuous": "on"}}
    switches["sw2"]["ports"]["t2"] = {"mode": "trunk"}
    router = rng.choice(({"on": "sw2:g4"}, {"on": "sw2:t2", "vlan": 10, "tagged": "on"}))
    nodes = {"n1": {"on": "sw1:g1"}, "n2": {"on": "sw1:g2"}, "n3": {"on": "sw2:g1"}}
    trunk = ["sw1:t1", "sw2:t1"]
    network = {"switches": switches, "nodes": nodes, "routers": {"r1": router}, "links": [trunk]}
    draft = _draft(rng, network, trunk)
    port_change = rng.choice(({"vlan": 20}, {"acl_in": "edge"}, {"mtu": 1300}, {"state": "down"}))
    changes = {
        "switches": ({"sw1": {"ports": {"g2": port_change}}},),
        "nodes": ({"n2": {"on": "sw2:g3"}},),
        "routers": ({"r1": {"on": "sw1:g4"}},),
    }
    if change := draft.pick(changes, 0.4):
        draft.add_steps({"configure": change})
    return draft


def hypervisor(rng: Random) -> Draft:
    """Draw a Linux bridge with its host n1 and the guest n2, behind a switch with VLANs."""
    switch = {"profile": rng.choice(("class-a", "class-c")), "vlans": [10, 20], "querier": dict(_QUERIER)}
    bridge: Section = pick(rng, {"querier": (_QUERIER,), "snooping": ("off",)}, 0.2)
    nodes: Section = {"n1": {"on": "br0"}, "n2": {"on": "br0"}, "n3": {"on": "sw1.10"}}
    network: Section = {"switches": {"sw1": switch}, "bridges": {"br0": bridge}, "nodes": nodes}
    draft = _draft(rng, network)
    uplink = rng.choice(("access", "trunk", "unaware", "bond"))
    if uplink == "access":
        network["links"] = [{"between": ["br0", "sw1"], "vlan": 10}]
        draft.add_steps({"configure": {"bridges": {"br0": {"snooping": rng.choice(ON_OFF)}}}})
    elif uplink == "trunk":
        network["links"] = [{"between": ["br0", "sw1"], "vlans": [10]}]
        bridge |= {"vlans": [10, 20], "vlan_snooping": "off"}
        if draft.likely(0.6):
            draft.add_steps({"set": {"switch": "br0", "vlan_snooping": "on"}})
    elif uplink == "unaware":
        network["links"] = [["br0", "sw1"]]
        bridge["vlan_aware"] = "off"
    else:
        switch["ports"] = {"g1": {"mode": "trunk"}, "g2": {"mode": "trunk"}}
        bridge["ports"] = {"up0": {"mode": "trunk", "vlans": "10,20"}}
        bridge["bond"] = {"mode": "active-backup", "on": ["sw1:g1", "sw1:g2"], "port": "up0"}
        draft.add_steps({"link_down": "sw1:g1"})
    if uplink != "access":
        nodes["n1"]["vlan"] = nodes["n2"]["vlan"] = 10
    if draft.likely(0.4):
        options = draft.pick({"host": ("n1",), "interface": ("vmbr0",), "filter_tagged": ON_OFF}, 0.6)
        bridge["forward_firewall"] = draw_firewall(draft, "FORWARD") | options
    return draft


def routed_network(rng: Random) -> Draft:
    """Draw two networks and a router that has multicast routes or is a proxy."""
    nics: Section = {"eth0": {"on": "sw1"}, "eth1": {"on": "sw2"}}
    nodes: Section = {"n1": {"on": "sw1"}, "n2": {"on": "sw1"}, "n3": {"on": "sw2"}}
    router: Section = {"nics": nics, "querier": dict(_QUERIER)}
    draft = _draft(rng, {"switches": _draw_switches(rng, 2), "nodes": nodes, "routers": {"r1": router}})
    draft.ttl = rng.choice((2, 8))
    for nic in nics.values():
        nic.update(draft.pick({"querier": ("off", _QUERIER), "mtu": (1300,)}, 0.2))
        if draft.has_ipv6:
            nic["mld_querier"] = dict(_QUERIER)
    route = draft.pick({"from": ("eth0",), "to": ("eth1",), "groups": (draft.group,), "ttl_threshold": (4,)})
    router["routes"] = [route] if route else "on"
    router |= draft.pick({"forwarding": ("members", "members", "static")})
    if likely(_side_rng(draft.network), 0.4):
        router["proxy"] = "eth0"
        for section, key in product((router, nics["eth0"]), ("routes", "forwarding", "mld_querier")):
            section.pop(key, None)
        nics["eth0"].pop("querier", None)
    if draft.likely(0.4):
        for number, interface in enumerate((*nodes.values(), *nics.values()), 1):
            interface["address"] = f"10.{interface['on'][-1]}.0.{number}/24"
    if draft.likely(0.5):
        ((tool, rules),) = draw_firewall(draft, "FORWARD").items()
        if tool == "nft":
            commands = [{"run": "nft -f -", "input": rules}]
        else:
            commands = [f"{tool} {rule}" for rule in rules]
        if draft.likely(0.5):
            router["linux"] = {"commands": commands}
        else:
            draft.add_steps({"linux": {"node": "r1", "commands": commands}})
    return draft


def overlay(rng: Random) -> Draft:
    """Draw guests on two hypervisors that a VXLAN connects."""
    vxlan = {"group": rng.choice(("239.0.0.5", "239.0.0.5", "ff05::5")), "endpoints": {"h": "br"}}
    vxlan |= pick(rng, {"vni": (42,), "ttl": (4,), "port": (8472,), "on_port": (["h2"],)}, 0.25)
    nodes: Section = {"n1": {"on": "br1"}, "n2": {"on": "br1"}, "n3": {"on": "br2"}}
    network = {"switches": _draw_switches(rng, 1), "bridges": {"br": {"count": 2}}, "nodes": nodes}
    draft = _draft(rng, network | {"vxlans": {"lan": vxlan}}, ["h1", "sw1"])
    if draft.likely(0.6):
        for guest in nodes.values():
            guest["mtu"] = 1400
    nodes["h"] = {"count": 2, "on": "sw1"}
    if draft.likely(0.4):
        match = rng.choice(("-p udp --dport 4789", "-p udp --dport 8472", "-p igmp", f"-d {GROUP}"))
        nodes["h"]["firewall"] = {"iptables": [f"-A {rng.choice(('INPUT', 'OUTPUT'))} {match} -j DROP"]}
    return draft


def multihomed_network(rng: Random) -> Draft:
    """Draw nodes with two interfaces, on separate or connected switches."""
    nodes = {}
    has_subnets = likely(rng, 0.6)
    for number, host in enumerate(_HOSTS, 1):
        nics = {"eth0": {"on": "sw1"}, "eth1": {"on": "sw2"}}
        if has_subnets:
            nics["eth0"]["address"] = f"10.1.0.{number}/24"
            nics["eth1"]["address"] = f"10.2.0.{number}/24"
        routing = pick(rng, {"default_route": ("eth0", "eth1", "none"), "rp_filter": (1, 2)}, 0.2)
        nodes[host] = {"nics": nics, **routing}
    network = {"switches": _draw_switches(rng, 2), "nodes": nodes, **pick(rng, {"links": ("chain",)})}
    draft = _draft(rng, network, ["n1.eth0", "sw1"], ["n3.eth0", "sw1"], ["n3.eth1", "sw2"])
    if draft.likely(0.25):
        draft.add_steps({"configure": {"nodes": {"n2": {"nics": {"eth0": {"on": "sw2"}}}}}})
    return draft


def direct_cable(rng: Random) -> Draft:
    """Draw two nodes that are connected without a switch."""
    nodes = {
        "n1": {"nics": {"eth0": {"on": "n2.eth0"}, "eth1": {"on": "sw1"}}},
        "n2": {"nics": {"eth0": {"on": "n1.eth0"}, "eth1": {"on": "sw1"}}},
    }
    draft = _draft(rng, {"switches": _draw_switches(rng, 1), "nodes": nodes}, ["n1.eth0", "n2.eth0"])
    draft.hosts = list(nodes)
    return draft
