"""A hypervisor that is a member on its own Linux bridge, with the results measured for each querier."""

from pathlib import Path

_SCENARIO = """\
scenario: A hypervisor is a member on its own bridge
source: measured on Linux 6.1 and 7.3
speed: 1
duration: 300s
network:
  subnet: 10.9.0.0/24
  bridges:
    vmbr0: {{{bridge}}}
  nodes:
    pve: {{on: vmbr0, address: 10.9.0.1}}
    guest: {{on: vmbr0, address: 10.9.0.2}}
traffic:
  totem: {{group: 239.192.3.20, rate: 1/s}}
expect:
  - {{deliver: totem, from: 15s, until: 245s, result: all}}
  - {{deliver: totem, from: 295s, result: {result}}}
"""
OWN_ADDRESS = "querier: {address: 10.9.0.1}"
_HOST_IS_CUT_OFF = "{matrix: {pve: guest, guest: none}}"
MEASURED = {
    "own-address": (OWN_ADDRESS, _HOST_IS_CUT_OFF),
    "own-address-igmpv3": ("querier: {address: 10.9.0.1, version: 3}", _HOST_IS_CUT_OFF),
    "host-is-router": (f"{OWN_ADDRESS}, router_ports: [pve]", "all"),
    "no-address": ("querier: {address: 0.0.0.0}", "all"),
}


def write_scenario(folder: Path, bridge: str, result: str) -> Path:
    """Write a scenario with the given bridge settings, which expects ``result`` after 295 s."""
    file = folder / "bridge.scenario.yaml"
    file.write_text(_SCENARIO.format(bridge=bridge, result=result), encoding="utf-8")
    return file
