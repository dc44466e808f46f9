"""Compare the planner's broadcast domains with real VLAN-filtering bridges, VLAN interfaces and bonds.

python -m benchmarks.agreement.real_ports [--count 100] [--first 0] [--kernel VERSION]

Each seed is a chain of three Linux bridges and six hosts, with random port modes, VLANs, tags, shut ports and
bond modes. A User Mode Linux kernel builds it with iproute2, and every host sends one broadcast. The exit
code is 1 if the plan connects two hosts that the kernel does not, or if it differs without listing an
assumption. Run .ci/kernel first.
"""

import argparse
import json
import sys
import tempfile
from collections import Counter
from itertools import pairwise, permutations
from pathlib import Path
from random import Random

import networkx

from _mcast.engine.kernels import cache
from _mcast.plan.build import build_all
from support.reference import machine

VLANS = (1, 10, 20)
BRIDGES, HOSTS = ("a", "b", "c"), 6
BOND_OPTIONS = {
    "active": "mode 802.3ad lacp_rate fast",
    "passive": "mode 802.3ad lacp_rate fast lacp_active off",
    "off": "mode balance-xor",
}


class Case:
    """One random network, as a scenario and as iproute2 commands."""

    def __init__(self, seed: int) -> None:
        self.rng = Random(seed)
        self.seed = seed
        self.bridges = {name: {"ports": {}} for name in BRIDGES}
        self.nodes, self.links, self.cables = {}, [], []
        self.commands = {}
        for name, bridge in self.bridges.items():
            bridge["vlan_aware"] = self.rng.random() > 0.15
            self.run(name, "ip", f"link add br0 up type bridge vlan_filtering {bridge['vlan_aware']:d}")
        for near, far in pairwise(BRIDGES):
            modes = self.rng.choice(
                [("", "")] * 3 + [("active", "passive"), ("off", "off"), self.any_modes()]
            )
            self.connect(near, f"to{far}", far, f"to{near}", 2 if any(modes) else 1)
            self.add_port(near, f"to{far}", modes[0], trunk=self.rng.random() < 0.85)
            self.add_port(far, f"to{near}", modes[1], trunk=self.rng.random() < 0.85)
            self.links.append([f"{near}:to{far}", f"{far}:to{near}"])
        for number in range(1, HOSTS + 1):
            self.add_host(f"n{number}", number)

    def any_modes(self) -> tuple[str, str]:
        """Return the modes of two bonds, which may not match."""
        return self.rng.choice(list(BOND_OPTIONS)), self.rng.choice(list(BOND_OPTIONS))

    def run(self, device: str, tool: str, *commands: str) -> None:
        """Add commands for a device."""
        self.commands.setdefault((f"{device}-{self.seed}", tool), []).extend(commands)

    def connect(self, near: str, near_port: str, far: str, far_port: str, count: int) -> None:
        """Add one link, or the member links of a bond."""
        for suffix in ("1", "2") if count > 1 else ("",):
            self.cables.append(
                f"link add {near_port}{suffix} netns {near}-{self.seed} type veth "
                f"peer name {far_port}{suffix} netns {far}-{self.seed}"
            )

    def add_bond(self, device: str, name: str, options: str) -> None:
        """Add a bond of two links."""
        self.run(device, "ip", f"link add {name} type bond miimon 100 {options}")
        self.run(device, "ip", f"link set {name}1 master {name}", f"link set {name}2 master {name}")

    def add_port(self, bridge: str, name: str, lacp: str, *, trunk: bool) -> None:
        """Add a port or port-channel with random VLAN settings."""
        rng, port = self.rng, {}
        if lacp:
            port |= {"members": [f"{name}1", f"{name}2"], "lacp": lacp}
            self.add_bond(bridge, name, BOND_OPTIONS[lacp])
            if rng.random() < 0.2:
                self.bridges[bridge]["ports"][f"{name}1"] = {"state": "down"}
                self.run(bridge, "ip", f"link set {name}1 down")
        port["state"] = "down" if rng.random() < 0.04 else "up"
        self.run(bridge, "ip", f"link set {name} master br0 {port['state']}")
        self.bridges[bridge]["ports"][name] = port
        if not self.bridges[bridge]["vlan_aware"]:
            return
        untagged, tagged = rng.choice([1, 1, 1, 1, 10, 20, "none"] if trunk else [1, 10, 10, 20]), []
        if trunk:
            tagged = [vlan for vlan in VLANS[1:] if rng.random() < 0.9]
        port |= {"mode": "trunk", "native": untagged, "vlans": tagged} if trunk else {"vlan": untagged}
        self.run(
            bridge, "bridge", f"vlan del dev {name} vid 1", *(f"vlan add dev {name} vid {v}" for v in tagged)
        )
        if untagged != "none":
            self.run(bridge, "bridge", f"vlan add dev {name} vid {untagged} pvid untagged")

    def add_host(self, name: str, number: int) -> None:
        """Add a host that may tag its frames and may have a bond."""
        rng = self.rng
        bridge, tag = rng.choice(BRIDGES), rng.choice([0, 0, 10, 10, 20])
        mode = rng.choice(["", "", "", "802.3ad", "balance-xor", "active-backup"])
        self.connect(name, "eth", bridge, name, 2 if mode else 1)
        trunk = rng.random() < (0.9 if tag else 0.2)
        lacp = {"802.3ad": "active", "balance-xor": "off"}.get(mode, "")
        if mode and rng.random() < 0.2:
            lacp = rng.choice(["", *BOND_OPTIONS])
        ends = [f"{name}1", f"{name}2"] if mode else [name]
        for port in [name] if lacp else ends:
            self.add_port(bridge, port, lacp, trunk=trunk)
        on = [f"{bridge}:{end}" for end in ends]
        self.nodes[name] = {"bond": {"mode": mode, "on": on}} if mode else {"on": on}
        if mode:
            self.add_bond(name, "eth", f"mode {mode}")
        self.run(name, "ip", "link set eth up")
        if tag:
            self.nodes[name] |= {"vlan": tag, "tagged": True}
            self.run(name, "ip", f"link add link eth name tag up type vlan id {tag}")
        self.run(name, "ip", f"address add 10.0.0.{number}/24 dev {'tag' if tag else 'eth'}")

    def job(self) -> dict:
        """Return the case for the guest."""
        steps = [(*key, commands) for key, commands in self.commands.items()]
        return {
            "namespaces": [f"{name}-{self.seed}" for name in (*self.bridges, *self.nodes)],
            "steps": [("", "ip", self.cables), *sorted(steps, key=lambda step: step[1] != "ip")],
            "hosts": {
                name: (f"{name}-{self.seed}", "tag" if "vlan" in node else "eth")
                for name, node in self.nodes.items()
            },
        }

    def scenario(self) -> str:
        """Return the case as a scenario file."""
        network = {"bridges": self.bridges, "nodes": self.nodes, "links": self.links}
        return json.dumps({"scenario": "ports", "source": "generated", "network": network})


def planned_pairs(case: Case, folder: Path) -> tuple[set[tuple[str, str]], bool]:
    """Return the pairs of hosts that the plan connects, and whether it lists an assumption."""
    path = folder / f"{case.seed}.scenario.yaml"
    path.write_text(case.scenario(), encoding="utf-8")
    plan = build_all(path)[0]
    graph = networkx.Graph((link.a[0], link.b[0]) for link in plan.links if link.carries)
    graph.add_nodes_from(case.nodes)
    graph.add_edges_from((host.name, host.switch) for host in plan.hosts if host.up)
    pairs = {pair for pair in permutations(case.nodes, 2) if networkx.has_path(graph, *pair)}
    return pairs, bool(plan.assumptions)


def main() -> int:
    """Print each unexpected difference and the totals."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--count", type=int, default=100)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--kernel", default="", help="a version or a path; the default is the newest")
    arguments = parser.parse_args()
    cases = [Case(seed) for seed in range(arguments.first, arguments.first + arguments.count)]
    guest = machine.GUEST.with_name("broadcast_guest.py")
    measured = machine.run(cache.find(arguments.kernel), {"cases": [case.job() for case in cases]}, guest)[
        "pairs"
    ]
    totals = Counter[str]()
    with tempfile.TemporaryDirectory() as folder:
        for case, pairs in zip(cases, measured, strict=True):
            real, (planned, assumes) = set(map(tuple, pairs)), planned_pairs(case, Path(folder))
            if real == planned:
                outcome = "same"
            elif planned < real and assumes:
                is_one_way = all(pair[::-1] not in real for pair in real - planned)
                extra = "in one direction" if is_one_way else "in both directions"
                outcome = f"the kernel also connects hosts {extra}, and the plan lists an assumption"
            else:
                outcome = "unexpected"
                print(
                    f"{case.seed}: only planned {sorted(planned - real)}, only real {sorted(real - planned)}"
                )
            totals[outcome] += 1
    print(
        f"{sum(map(len, measured))} of {len(cases) * HOSTS * (HOSTS - 1)} pairs are connected in the kernel"
    )
    for outcome, count in totals.most_common():
        print(f"{count:5}  {outcome}")
    return int("unexpected" in totals)


if __name__ == "__main__":
    sys.exit(main())
