"""Draw faults of single cables: the members of bonds and MLAG pairs, and trunks with several VLANs.

The model and a lab share the planner. The reference therefore gets another description of the same network
or fault, so that a wrong plan shows as a difference.
"""

from random import Random

from .drafts import GROUPS, Pair, Section, TimedStep, as_timeline, scenario

_HASH_POLICIES = ("layer2", "layer2+3", "layer3+4")
_BOND_DURATION_S = 200
"""A duration in which neighbour entries and slow LACP time out."""
_PEERS = ("n2", "n3", "n4", "n5")
_VLANS = (70, 71)


def _draw_member_fault(rng: Random, member: str, port: str) -> list[TimedStep]:
    at_s = rng.randint(10, 40)
    direction = rng.choice(
        ({"between": [member, port]}, {"from": member, "to": port}, {"from": port, "to": member})
    )
    begin, end = rng.choice(
        (
            *[({"silence": direction}, {"restore": direction})] * 3,
            ({"link_down": member}, {"link_up": member}),
        )
    )
    return [(at_s, begin), (at_s + rng.randint(20, 130), end)]


def _draw_mesh(rng: Random) -> Section:
    return {"mesh": ["n1", *_PEERS], "group": GROUPS[rng.choice((4, 4, 6)), False]}


def draw_bond(rng: Random) -> Pair:
    """Return one scenario for both sides, in which a hashing bond has a faulty member."""
    bond = {"mode": rng.choice(("802.3ad", "802.3ad", "balance-xor")), "on": ["sw1", "sw1"]}
    bond["xmit_hash_policy"] = rng.choice(_HASH_POLICIES)
    if bond["mode"] == "802.3ad":
        bond["lacp_rate"] = rng.choice(("slow", "slow", "fast"))
    nodes: Section = {"n1": {"bond": bond}} | {name: {"on": "sw1"} for name in _PEERS}
    network = {"switches": {"sw1": {"profile": "unmanaged"}}, "nodes": nodes}
    steps = _draw_member_fault(rng, f"n1.eno{rng.randint(1, 2)}", "sw1")
    drawn = scenario(_BOND_DURATION_S, network, _draw_mesh(rng), as_timeline(steps))
    return drawn, drawn


def draw_mlag(rng: Random) -> Pair:
    """Return an MLAG pair in which one peer has an additional setting, and only one member's setting matters.

    In the reference, both peers have the settings of that member's peer.
    """
    names = ("swa", "swb")
    index, odd = rng.randrange(2), rng.choice(names)
    setting: Section
    if rng.random() < 0.5:
        setting = {"lacp_rate": "fast"}
        steps = _draw_member_fault(rng, f"n1.eno{index + 1}", f"{names[index]}:Eth1")
    else:
        setting = {"acl_in": "closed"}
        steps = [(0, {"link_down": f"n1.eno{2 - index}"})]
    bond = {"mode": "802.3ad", "on": ["swa:Eth1", "swb:Eth1"], "lacp_rate": "fast"}
    bond["xmit_hash_policy"] = rng.choice(_HASH_POLICIES)
    nodes: Section = {"n1": {"bond": bond}} | {name: {"on": rng.choice(names)} for name in _PEERS}
    mesh, scenarios = _draw_mesh(rng), []
    for with_setting in ((odd,), names if odd == names[index] else ()):
        switches = {}
        for name, peer in (names, names[::-1]):
            channel = {"members": ["Eth1"], "lacp": "active", "mlag": 1}
            switches[name] = {
                "profile": "class-d",
                "mlag_peer": peer,
                "acls": {"closed": [{"action": "deny"}]},
                "ports": {"Po1": channel | setting if name in with_setting else channel},
            }
        network = {"switches": switches, "nodes": nodes, "links": [list(names)]}
        scenarios.append(scenario(_BOND_DURATION_S, network, mesh, as_timeline(steps)))
    return scenarios[0], scenarios[1]


def draw_trunk(rng: Random) -> Pair:
    """Return a fault of a cable with two VLANs. In the reference, the node has only the stream's VLAN."""
    used = rng.choice((*_VLANS, _VLANS[-1]))
    ports = {"t1": {"mode": "trunk"}, "t2": {"mode": "trunk"}}
    switch = {"profile": rng.choice(("unmanaged", "linux-bridge")), "vlans": list(_VLANS), "ports": ports}
    cable = ["n2", rng.choice(("sw1", "sw1:t2"))]
    begin, end = rng.choice(
        (
            ({"link_down": cable}, {"link_up": cable}),
            ({"link_down": "n2"}, {"link_up": "n2"}),
            ({"silence": {"between": cable}}, {"restore": {"between": cable}}),
            ({"impair": {"between": cable, "loss": "100%"}}, {"repair": cable}),
        )
    )
    at_s = rng.randint(5, 20)
    timeline = as_timeline([(at_s, begin), (at_s + rng.randint(15, 30), end)])
    hosts = [f"n1.v{used}", f"n2.v{used}"]
    feed = {"group": GROUPS[rng.choice((4, 6)), False], "senders": hosts, "receivers": hosts}
    scenarios = []
    for vlans in (_VLANS, (used,)):
        nodes = {}
        for number in (1, 2):
            nics = {f"v{vlan}": {"on": f"sw1:t{number}", "vlan": vlan, "tagged": True} for vlan in vlans}
            nodes[f"n{number}"] = {"nics": nics}
        scenarios.append(scenario(60, {"switches": {"sw1": switch}, "nodes": nodes}, feed, timeline))
    return scenarios[0], scenarios[1]
