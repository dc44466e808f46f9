"""Draw networks of Linux bridges and kernel bonds with default timers, and overlapping faults.

Each run lasts long enough for the querier and membership timeouts to expire. A late restart or link flap
erases memberships, so that the deliveries reveal the time of the next query.
"""

from dataclasses import dataclass, field
from itertools import pairwise
from random import Random

from .drafts import DURATION_S, GROUPS, Pair, Section, as_timeline, scenario

_BOND_MODES = (
    "active-backup",
    "active-backup",
    "802.3ad",
    "802.3ad",
    "balance-xor",
    "balance-rr",
    "balance-tlb",
    "balance-alb",
)
_AGGREGATED_MODES = ("802.3ad", "balance-xor", "balance-rr")


@dataclass(slots=True)
class _Draft:
    rng: Random
    ip_version: int
    has_tree: bool
    switches: Section = field(default_factory=dict)
    routers: Section = field(default_factory=dict)
    nodes: Section = field(default_factory=dict)
    links: list[list[str]] = field(default_factory=list)
    timeline: list[Section] = field(default_factory=list)

    def likely(self, probability: float) -> bool:
        return self.rng.random() < probability

    @property
    def bridges(self) -> list[str]:
        return [name for name, switch in self.switches.items() if switch["profile"] == "linux-bridge"]


def _add_switches(draft: _Draft) -> None:
    rng = draft.rng
    names = [f"sw{number}" for number in range(1, rng.randint(2 if draft.has_tree else 1, 3) + 1)]
    for name in names:
        if draft.has_tree:
            draft.switches[name] = {"profile": "linux-bridge", "stp": {"mode": "stp"}}
        elif draft.likely(0.75):
            draft.switches[name] = {"profile": "linux-bridge"}
        else:
            draft.switches[name] = {"profile": "class-c", "mld": {"snooping": "on"}}
    draft.links = [list(pair) for pair in pairwise(names)]
    if draft.has_tree and len(names) == 3:
        draft.links.append([names[2], names[0]])
    if not draft.has_tree and draft.likely(0.45):
        draft.switches["vmbr0"] = {"profile": "linux-bridge", "bond": _draw_bond(draft, names)}
    for name in draft.bridges:
        if draft.likely(0.25):
            draft.switches[name]["source_filtering"] = "on"


def _draw_bond(draft: _Draft, switches: list[str]) -> Section:
    mode, first = draft.rng.choice(_BOND_MODES), draft.rng.choice(switches)
    second = first if mode in _AGGREGATED_MODES else draft.rng.choice(switches)
    bond: Section = {"mode": mode, "on": [first, second]}
    if mode == "802.3ad" and draft.likely(0.5):
        bond["lacp_rate"] = "fast"
    return bond


def _add_queriers(draft: _Draft) -> None:
    rng = draft.rng
    for number in range(1, rng.choice((1, 1, 1, 2)) + 1):
        if draft.bridges and draft.likely(0.65):
            querier = rng.choice(("on", {"address": f"10.77.254.{number}"}))
            draft.switches[rng.choice(draft.bridges)]["querier"] = querier
            continue
        router: Section = {"on": rng.choice(list(draft.switches))}
        if draft.ip_version == 4:
            router["querier"] = {"version": rng.choice((2, 3))}
        else:
            router["mld_querier"] = {"version": rng.choice((1, 2))}
        draft.routers[f"r{number}"] = router


def _add_nodes(draft: _Draft) -> None:
    rng, switches = draft.rng, list(draft.switches)
    for number in range(1, rng.randint(3, 4) + 1):
        node: Section = {"on": "vmbr0" if "vmbr0" in switches and number == 2 else rng.choice(switches)}
        if not draft.has_tree and draft.likely(0.2):
            node = {"bond": _draw_bond(draft, switches)}
        if draft.likely(0.12):
            node |= {"igmp_version": 2} if draft.ip_version == 4 else {"mld_version": 1}
        draft.nodes[f"n{number}"] = node
    draft.nodes["idle"] = {"on": rng.choice(switches)}


def _links_of(draft: _Draft) -> list[list[str]]:
    """Return the links as a step names them, including whole bonds and their members."""
    links = [*draft.links, *draft.links]
    for name, device in (draft.switches | draft.nodes | draft.routers).items():
        if "bond" in device:
            first, second = device["bond"]["on"]
            links += [[name, first], [name, second], [f"{name}:eno1", first], [f"{name}:eno2", second]]
        elif "on" in device:
            links.append([name, device["on"]])
    return links


def _draw_fault(draft: _Draft) -> tuple[Section, Section | None]:
    """Return the step that begins a fault, and the step that ends it, if there is one."""
    rng = draft.rng
    link, switch = rng.choice(_links_of(draft)), rng.choice(list(draft.switches))
    node = rng.choice([name for name in draft.nodes if name != "idle"])
    queriers = [*draft.routers, *(name for name, item in draft.switches.items() if "querier" in item)]
    querier = rng.choice(queriers)
    key = "mld_querier" if draft.ip_version == 6 and querier in draft.routers else "querier"
    member = {"node": node, "stream": "feed"}
    faults: list[tuple[Section, Section | None]] = [
        *[({"link_down": link}, {"link_up": link})] * 4,
        ({"silence": {"between": link}}, {"restore": {"between": link}}),
        ({"power_off": switch}, {"power_on": switch}),
        ({"restart_switch": switch}, None),
        ({"restart_node": node}, None),
        ({f"stop_{key}": querier}, {f"start_{key}": querier}),
        ({"leave": member}, {"join": member}),
        ({"interface_down": node}, {"interface_up": node}),
        ({"remove_address": node}, {"add_address": node}),
    ]
    return rng.choice(faults)


def _add_faults(draft: _Draft) -> None:
    rng = draft.rng
    first_s = rng.randint(20, 120)
    steps = []
    for start_s in (first_s, first_s + rng.randint(3, 30)):
        begin, end = _draw_fault(draft)
        steps.append((start_s, begin))
        if end is not None and draft.likely(0.9):
            steps.append((start_s + rng.randint(10, 70), end))
    late_s = rng.randint(230, 300)
    if draft.likely(0.5):
        steps.append((late_s, {"restart_switch": rng.choice(list(draft.switches))}))
    else:
        link = rng.choice(_links_of(draft))
        steps += [(late_s, {"link_down": link}), (late_s + 5, {"link_up": link})]
    draft.timeline = as_timeline(steps)


def draw_snooping(rng: Random) -> Pair:
    """Return the scenarios of the model and the reference. Only the reference runs the kernel's STP."""
    draft = _Draft(rng, ip_version=rng.choice((4, 4, 6)), has_tree=rng.random() < 0.12)
    for add in (_add_switches, _add_queriers, _add_nodes, _add_faults):
        add(draft)
    members = [name for name in draft.nodes if name != "idle"]
    is_specific = draft.likely(0.25)
    feed = {
        "group": GROUPS[draft.ip_version, is_specific],
        "senders": members[:1] if is_specific else members[:2],
        "receivers": members,
        "source_specific": is_specific,
    }
    network = {
        "switches": draft.switches,
        "routers": draft.routers,
        "nodes": draft.nodes,
        "links": draft.links,
    }
    scenarios = []
    for is_native in (False, True):
        tree = {"spanning_tree": {"root": "sw1", "native": is_native}} if draft.has_tree else {}
        scenarios.append(scenario(DURATION_S, network | tree, feed, draft.timeline))
    return scenarios[0], scenarios[1]
