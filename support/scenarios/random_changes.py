"""Generate scenarios with random ``configure`` steps, together with each of their states as a scenario.

Once a change has settled, the delivery must equal that of a network that has had the new configuration from
the start. ``mismatches`` checks this for the verdicts of any backend.
"""

import copy
import json
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

from _mcast.engine.runner.predict import predict
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan

Data = dict[str, Any]
_Fault = tuple[str, Any]
"""The key of the step that starts a fault, and the node, switch or link that it affects."""

PERIOD_S = 700
"""The duration of each state, which outlasts the querier election and the membership timeout together."""
_PROFILES = ("cisco-catalyst", "cisco-nxos", "juniper-ex", "arista", "hp-procurve")
_ACLS = {
    "NOMC": [{"action": "deny", "protocol": "udp", "destination": "239.0.0.0/8"}, {"action": "permit"}],
    "NOIGMP": [{"action": "deny", "protocol": "igmp"}, {"action": "permit"}],
}
_TRAFFIC = {
    "small": {"mesh": "all", "group": "239.1.1.1", "interval": "20s"},
    "large": {"group": "239.1.1.2", "rate": "0.05/s", "size": 4000},
}
_SUBJECTS = ({"deliver": "small"}, {"deliver": "small", "by": "unicast"}, {"deliver": "large"})
_UNDO = {"link_down": "link_up", "power_off": "power_on", "silence": "restore", "partition": "heal"}


@dataclass(frozen=True, slots=True, kw_only=True)
class RandomChanges:
    """A scenario with ``configure`` steps, and one scenario without such steps for each of its states."""

    scenario: Data
    states: tuple[Data, ...]


def generate(seed: int, *, changes: int = 3, events: bool = False, bonds: bool = False) -> RandomChanges:
    """Generate a network of three switches and its changes.

    ``events`` adds link, power, silence and partition steps. ``bonds`` adds an MLAG pair and bonded nodes.
    """
    rng = Random(seed)
    base = _network(rng, bonds=bonds)
    networks = [_mutated(rng, base)]
    faults: list[_Fault] = []
    timeline: list[Data] = []
    states = [_scenario(networks[0], [], 1)]
    for period in range(1, changes + 1):
        networks.append(_mutated(rng, rng.choice([base, networks[-1]])))
        start_s = period * PERIOD_S
        if events:
            timeline.append({"at": f"{start_s + 1}s", **_event(rng, networks[-2], faults)})
        timeline.append({"at": f"{start_s + 10}s", "configure": difference(*networks[-2:])})
        if events:
            timeline.append({"at": f"{start_s + 20}s", **_event(rng, networks[-1], faults)})
        states.append(_state_alone(networks[-1], faults))
    return RandomChanges(scenario=_scenario(networks[0], timeline, changes + 1), states=tuple(states))


def difference(before: Data, after: Data) -> Data:
    """Return the merge patch that turns one mapping into another."""
    patch: Data = dict.fromkeys(key for key in before if key not in after)
    for key, value in after.items():
        if before.get(key) == value:
            continue
        is_nested = isinstance(value, dict) and isinstance(before.get(key), dict)
        patch[key] = difference(before[key], value) if is_nested else value
    return patch


def plan_from(scenario: Data) -> Plan:
    """Plan a scenario that is given as plain data."""
    return build_all(Path("changes.scenario.yaml"), text=json.dumps(scenario, indent=1))[0]


def deliveries(verdicts: Sequence[Any]) -> list[list[str]]:
    """Return the delivery matrices of each state as text."""
    matrices = [_matrix_text(verdict.matrix.rows) for verdict in verdicts]
    size = len(_SUBJECTS)
    return [matrices[start : start + size] for start in range(0, len(matrices), size)]


def _matrix_text(rows: Sequence[Sequence[Any]]) -> str:
    return "|".join("".join(cell.value for cell in row) for row in rows)


def mismatches(changes: RandomChanges, verdicts: Sequence[Any]) -> Iterator[str]:
    """Describe each state whose delivery differs from the model's prediction for that state alone."""
    for number, (state, found) in enumerate(zip(changes.states, deliveries(verdicts), strict=True)):
        [expected] = deliveries(predict(plan_from(state)).outcome.verdicts)
        if found != expected:
            yield f"state {number}: got {found}, but the state alone gives {expected}"


def _scenario(network: Data, timeline: list[Data], periods: int) -> Data:
    expect = []
    for end_s in range(PERIOD_S, PERIOD_S * periods + 1, PERIOD_S):
        window = {"from": f"{end_s - 50}s", "until": f"{end_s - 5}s", "result": "all"}
        expect += [subject | window for subject in _SUBJECTS]
    return {
        "scenario": "Random changes",
        "source": "generated",
        "speed": 1,
        "duration": f"{PERIOD_S * periods}s",
        "network": network,
        "traffic": _TRAFFIC,
        "timeline": timeline,
        "expect": expect,
    }


# --- the network --------------------------------------------------------------------------------------------


def _network(rng: Random, *, bonds: bool) -> Data:
    switches: Data = {}
    for number in (1, 2, 3):
        switches[f"s{number}"] = {
            "profile": rng.choice(_PROFILES),
            "mtu": 9000,
            "snooping": True,
            "querier": number == 1,
            "acls": _ACLS,
            "vlans": {"10": {}, "20": {}},
            "ports": {"Gi9": {"vlan": rng.choice([10, 20])}},
        }
    nodes: Data = {}
    for number, switch in enumerate(("s1", "s1", "s2", "s3"), 1):
        switches[switch]["ports"][f"Gi{number}"] = {"vlan": 10}
        nodes[f"n{number}"] = {"on": f"{switch}:Gi{number}", "mtu": 9000}
    links = []
    for a, b in [(1, 2), (2, 3), *[(1, 3)] * rng.randint(0, 1)]:
        for near, far in ((a, b), (b, a)):
            trunk = {"mode": "trunk", "vlans": "10,20", "native": 10}
            channel = {"members": [f"Te{far}1", f"Te{far}2"], "lacp": "active" if near < far else "passive"}
            switches[f"s{near}"]["ports"][f"Po{far}"] = trunk | channel
        links += ([f"s{a}:Te{b}{member}", f"s{b}:Te{a}{member}"] for member in (1, 2))
    if bonds:
        _add_bonds(switches, nodes)
    return {"spanning_tree": True, "switches": switches, "nodes": nodes, "links": links}


def _add_bonds(switches: Data, nodes: Data) -> None:
    for switch, peer in (("s1", "s2"), ("s2", "s1")):
        switches[switch]["mlag_peer"] = peer
        switches[switch]["ports"]["Gi5"] = {"vlan": 10}
        switches[switch]["ports"]["Gi60"] = {"vlan": 10, "members": ["Fa6"], "lacp": "active", "mlag": 6}
    standby = {"mode": "active-backup", "primary": "eno1", "on": ["s1:Gi5", "s2:Gi5"]}
    nodes["n5"] = {"mtu": 9000, "bond": standby}
    nodes["n6"] = {"mtu": 9000, "bond": {"mode": "802.3ad", "on": ["s1:Fa6", "s2:Fa6"]}}


def _mutated(rng: Random, network: Data) -> Data:
    changed = copy.deepcopy(network)
    for _ in range(rng.randint(1, 3)):
        name = rng.choice(list(changed["switches"]))
        rng.choice(_MUTATIONS)(rng, changed, name)
    return changed


def _port(rng: Random, network: Data, switch: str, *prefixes: str) -> Data:
    """Return a random port whose name has one of the prefixes, or a spare mapping if there is none."""
    ports = network["switches"][switch]["ports"]
    names = [name for name in ports if name.startswith(prefixes)]
    return ports[rng.choice(names)] if names else {"vlan": 10, "native": 10}


def _change_access_vlan(rng: Random, network: Data, switch: str) -> None:
    port = _port(rng, network, switch, "Gi")
    port["vlan"] = 30 - port["vlan"]


def _change_trunk(rng: Random, network: Data, switch: str) -> None:
    port = _port(rng, network, switch, "Po")
    port |= rng.choice([{"vlans": 10}, {"vlans": 20}, {"native": 30 - port["native"]}, {"lacp": "passive"}])


def _change_port(rng: Random, network: Data, switch: str) -> None:
    acl = {rng.choice(["acl_in", "acl_out"]): rng.choice(list(_ACLS))}
    _port(rng, network, switch, "Gi", "Po").update(rng.choice([{"mtu": 1500}, {"state": "down"}, acl]))


def _isolate_ports(rng: Random, network: Data, switch: str) -> None:
    _port(rng, network, switch, "Gi")["protected"] = True
    _port(rng, network, switch, "Gi", "Po")["protected"] = True


def _toggle_multicast(rng: Random, network: Data, switch: str) -> None:
    key = rng.choice(["querier", "snooping"])
    network["switches"][switch][key] = not network["switches"][switch][key]


def _change_vlan(rng: Random, network: Data, switch: str) -> None:
    vlans = network["switches"][switch]["vlans"]
    vlan = rng.choice(["10", "20"])
    if rng.random() < 0.5:
        vlans[vlan] = {"state": "suspended"}
    elif len(vlans) > 1:
        del vlans[vlan]


def _move_cable(rng: Random, network: Data, switch: str) -> None:
    nodes = [node for node in network["nodes"].values() if "on" in node]
    if all(node["on"] != f"{switch}:Gi9" for node in nodes):
        rng.choice(nodes)["on"] = f"{switch}:Gi9"


def _dissolve_channel(rng: Random, network: Data, switch: str) -> None:
    """Turn the members of a port-channel into separate ports, at only one end of its links."""
    ports = network["switches"][switch]["ports"]
    if channels := [name for name, port in ports.items() if "members" in port]:
        channel = ports.pop(rng.choice(channels))
        settings = {key: value for key, value in channel.items() if key not in {"members", "lacp", "mlag"}}
        for member in channel["members"]:
            ports[member] = dict(settings)


def _set_static_ports(rng: Random, network: Data, switch: str) -> None:
    settings = network["switches"][switch]
    port = rng.choice([name for name in settings["ports"] if name.startswith("Gi") and len(name) == 3])
    settings |= rng.choice([{"router_ports": [port]}, {"static_groups": {"239.1.1.1": [port]}}])


_MUTATIONS: tuple[Callable[[Random, Data, str], None], ...] = (
    *(_change_access_vlan, _change_trunk, _change_port, _toggle_multicast) * 2,
    _isolate_ports,
    _change_vlan,
    _move_cable,
    _dissolve_channel,
    _set_static_ports,
)


# --- other steps --------------------------------------------------------------------------------------------


def _event(rng: Random, network: Data, faults: list[_Fault]) -> Data:
    """Return a step that starts or ends a fault, and update the list of active ``faults``."""
    node = rng.choice(["n1", "n2", "n3", "n4"])
    candidates: list[_Fault] = [
        ("link_down", node),
        ("link_down", rng.choice(network["links"])),
        ("power_off", "s3"),
        ("silence", node),
        ("partition", node),
    ]
    fault = rng.choice(faults if faults and rng.random() < 0.5 else candidates)
    if fault not in faults:
        faults.append(fault)
        return {fault[0]: _target(network, fault)}
    faults.remove(fault)
    return {_UNDO[fault[0]]: _target(network, fault)}


def _target(network: Data, fault: _Fault) -> Any:
    key, name = fault
    return {"between": [name, network["nodes"][name]["on"]]} if key == "silence" else name


def _state_alone(network: Data, faults: Sequence[_Fault]) -> Data:
    """Return a scenario that has a network and its faults from the start."""
    links = []
    for link in network["links"]:
        state = "down" if ("link_down", link) in faults else "up"
        links.append({"between": link, "state": state})
    others = [fault for fault in faults if fault[1] not in network["links"]]
    steps = [{"at": "1s", fault[0]: _target(network, fault)} for fault in others]
    return _scenario(network | {"links": links}, steps, 1)
