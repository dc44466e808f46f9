"""Build a site from Linux bridges, and find the addresses that do not reach their gateway or a peer."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import permutations
from pathlib import Path

from support.changes.address_edits.site import GATEWAY, MANAGEMENT, NODES, Site
from support.reference import machine

GUEST = machine.GUEST.with_name("address_guest.py")
SITES_PER_BOOT = 20
Failure = tuple[str, str]
"""A source and a destination. They are equal if two nodes have the same address."""


class _Commands:
    """The commands that build a site. All switches share a namespace, and ``prefix`` makes names unique."""

    def __init__(self, site: Site, prefix: str) -> None:
        self._site, self._prefix = site, prefix
        self._lines: dict[tuple[str, str], list[str]] = defaultdict(list)
        self._add_switches()
        self._add_gateway()
        for node in NODES:
            self._add_node(node)

    def _add_switches(self) -> None:
        ip, bridge = self._lines["fabric", "ip"], self._lines["fabric", "bridge"]
        for switch in self._site.vlans:
            ip.append(f"link add {switch} up type bridge vlan_filtering 1 vlan_default_pvid 0")
        ip.append("link add cat1-trunk type veth peer name cat2-trunk")
        for (device, card), port in self._site.ports.items():
            name = f"{device}-{card}"
            if card != "trunk":
                ip.append(f"link add {name} type veth peer name {card} netns {self._prefix}{device}")
            ip.append(f"link set {name} master {port.switch} {'down' if port.is_down else 'up'}")
            carried = {port.untagged} if port.allowed is None else port.allowed
            for vlan in sorted(carried & {1, *self._site.vlans[port.switch]}):
                flags = " pvid untagged" if vlan == port.untagged else ""
                bridge.append(f"vlan add dev {name} vid {vlan}{flags}")

    def _add_gateway(self) -> None:
        site = self._site
        if ("router", "eth0") in site.ports:
            namespace, parent, vlan = "router", "eth0", MANAGEMENT
        else:
            namespace, parent, vlan = "fabric", site.last_switch, site.gateway_vlan
            self._lines["fabric", "bridge"].append(f"vlan add dev {parent} vid {vlan} self")
        self._lines[namespace, "ip"] += [
            f"link set {parent} up",
            f"link add link {parent} name gateway up type vlan id {vlan}",
            f"address add {GATEWAY}/24 dev gateway",
        ]

    def _add_node(self, node: str) -> None:
        ip, bridge = self._lines[node, "ip"], self._lines[node, "bridge"]
        ip += ["link add vmbr0 up type bridge vlan_filtering 1", "link set eno1 master vmbr0 up"]
        bridge += [f"vlan add dev eno1 vid {vlan}" for vlan in sorted(self._site.bridge_vlans[node])]
        for address in self._site.addresses_of(node):
            name = address.interface
            if address.tag:
                ip.append(f"link add link vmbr0 name {name} type vlan id {address.tag}")
                bridge.append(f"vlan add dev vmbr0 vid {address.tag} self")
            ip += [f"link set {name} mtu {address.mtu} up", f"address add {address.value} dev {name}"]

    def _probes(self) -> Iterator[tuple[str, str, str, int]]:
        addresses = self._site.addresses
        for node in NODES:
            yield self._prefix + node, str(addresses[node, MANAGEMENT].value.ip), GATEWAY, 1500
        for ((node, network), own), ((_, peer_network), peer) in permutations(addresses.items(), 2):
            # lo stays down, so the probe of a duplicate address fails.
            if network == peer_network:
                yield self._prefix + node, str(own.value.ip), str(peer.value.ip), min(own.mtu, peer.mtu)

    def job(self) -> dict[str, object]:
        steps = []
        for (namespace, program), lines in self._lines.items():
            steps.append({"in": self._prefix + namespace, "program": program, "lines": lines})
        namespaces = [self._prefix + name for name in ("fabric", "router", "printer", *NODES)]
        return {"namespaces": namespaces, "steps": steps, "probes": list(self._probes())}


def failed_probes(kernel: Path, sites: Sequence[Site]) -> list[set[Failure]]:
    """Return the failures of each site. Equal sites are built only once."""
    distinct = [site for index, site in enumerate(sites) if site not in sites[:index]]
    failures = []
    for start in range(0, len(distinct), SITES_PER_BOOT):
        batch = distinct[start : start + SITES_PER_BOOT]
        networks = [_Commands(site, f"s{index}-").job() for index, site in enumerate(batch)]
        failures += machine.run(kernel, {"networks": networks}, GUEST)["failed"]
    return [set(map(tuple, failures[distinct.index(site)])) for site in sites]
