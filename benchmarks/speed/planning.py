"""Measure how long it takes to load and plan a campus network with named ports.

    python -m benchmarks.speed.planning

Every switch has 40 access ports and 100 VLANs, and is joined to a core switch by a port-channel. The cases
vary the number of switches, and how many of the ports have a host.
"""

from __future__ import annotations

import tempfile
import time
from pathlib import Path

from _mcast.plan.build import build
from _mcast.scenario.loader import load

PORTS, VLANS = 40, 100
CASES = ((5, 3), (50, 3), (5, 200), (50, 2000))
"""The number of access switches and the number of hosts."""


def scenario(switches: int, hosts: int) -> str:
    """Return a scenario in which three hosts share a VLAN, and further hosts use all VLANs in turn."""
    vlans = list(range(101, 101 + VLANS))
    channel = "{{mode: trunk, members: [Te{0}/1, Te{0}/2], lacp: active}}".format
    lines = ["scenario: campus", "source: generated", "speed: 100", "network:", "  switches:"]
    lines += [
        "    core:",
        "      profile: cisco-nxos",
        "      querier: on",
        f"      vlans: {vlans}",
        "      ports:",
    ]
    lines += [f"        Po{number}: {channel(number)}" for number in range(switches)]
    for number in range(switches):
        lines += [f"    sw{number}:", "      profile: cisco-catalyst", f"      vlans: {vlans}"]
        lines += [f"      storm_control: {{{', '.join(f'Gi{port}: 500/s' for port in range(PORTS))}}}"]
        lines += ["      ports:", f"        Po1: {channel(1)}"]
        for port in range(PORTS):
            vlan = vlans[(port * number + port) % VLANS]
            lines.append(
                f'        Gi{port}: {{vlan: {vlan}, lines: {{port: "sw{number}.cfg:{4 * port + 1}"}}}}'
            )
    lines.append("  nodes:")
    lines += [f'    n{host}: {{on: "sw{host % switches}:Gi{host // switches}"}}' for host in range(hosts)]
    lines.append("  links:")
    lines += [f'    - ["core:Po{number}", "sw{number}:Po1"]' for number in range(switches)]
    lines.append("traffic: {totem: {group: 239.192.3.20, senders: n0, receivers: [n1, n2]}}")
    lines.append("expect: [{deliver: totem, until: 300s, result: all}]")
    return "\n".join(lines) + "\n"


def main() -> None:
    """Print the CPU time of each case."""
    print("switches  ports  hosts  domains  load s  plan s")
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "campus.scenario.yaml")
        path.write_text(scenario(*CASES[0]), encoding="utf-8")
        build(load(path).variants[0])  # pays for the imports
        for switches, hosts in CASES:
            path.write_text(scenario(switches, hosts), encoding="utf-8")
            start_s = time.process_time()
            variant = load(path).variants[0]
            loaded_s = time.process_time()
            plan = build(variant)
            planned_s = time.process_time()
            sizes = f"{switches:8}  {switches * PORTS:5}  {hosts:5}  {len(plan.switches):7}"
            print(f"{sizes}  {loaded_s - start_s:6.2f}  {planned_s - loaded_s:6.2f}")


if __name__ == "__main__":
    main()
