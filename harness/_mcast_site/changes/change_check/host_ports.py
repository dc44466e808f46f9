"""Find the switch ports behind the network cards of a host whose configuration is in the input."""

import re
from collections.abc import Collection
from functools import cached_property

from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.hosts.uplinks import possible_host_names
from _mcast_site.ingest.draft.port_usage import KNOWN_MODES
from _mcast_site.model.cabling import Candidate
from _mcast_site.model.cards.placement import SubnetPlaces, place_cards
from _mcast_site.model.cards.uplinks import ConfiguredHost
from _mcast_site.model.descriptions import Certainty
from _mcast_site.model.port_index import member_vlans
from _mcast_site.model.port_trees import longest_root_delay_s, port_tree, trunk_trees
from .inventory import Inventory
from .switches.fabric import AttachedPort, End

_OTHER_VLANS = re.compile(r"vlan|dot1q|qinq|encapsulation|service instance|[gm]vrp", re.IGNORECASE)
"""Matches the unstored statements with which a port may carry VLANs that are not in its VLAN list."""


class HostPorts:
    """The switch ports that descriptions and neighbour tables assign to a host before a change."""

    def __init__(self, host: Configuration, inventory: Inventory) -> None:
        self._host, self._inventory = host, inventory

    @cached_property
    def _candidates(self) -> list[Candidate]:
        """The switch ports that may lead to the host, according to the first of its possible names."""
        names = possible_host_names(self._host)
        if not names:
            return []
        return self._inventory.cabling.candidates(names[:1])

    @cached_property
    def _ports(self) -> dict[str, list[Candidate]]:
        """Maps each card in use to the ports of which one leads to it, unless it may use another port."""
        host = ConfiguredHost(name="", device=self._host.device).request_ports(self._candidates, {})
        used = {card for uplink in host.uplinks for card in uplink.cards}
        ports = {}
        for card, found in place_cards(self._inventory.index, [host], SubnetPlaces()).items():
            if card.name in used and found.possible and found.is_exhaustive:
                ports[card.name] = found.possible
        return ports

    @cached_property
    def carried_vlans(self) -> dict[str, frozenset[int]]:
        """Maps each card whose switch port is known to the VLANs that this port may carry."""
        carried = {}
        for card, ports in self._ports.items():
            if not all(self._has_known_vlans(port) for port in ports):
                continue
            vlans: set[int] = set()
            for port in ports:
                vlans |= self._vlans(port)
            carried[card] = frozenset(vlans)
        return carried

    @cached_property
    def disabled_cards(self) -> set[str]:
        """The cards that may be connected to a switch port that is shut down."""
        return {card for card, ports in self._ports.items() if any(port.is_down for port in ports)}

    @cached_property
    def port_delays_s(self) -> dict[str, float]:
        """Maps each card whose switch port is known to the time for which that port blocks after link-up."""
        index = self._inventory.index
        delays_s: dict[str, float] = {}
        for card, ports in self._ports.items():
            for candidate in ports:
                switch, name = candidate.group
                if not name:
                    continue
                port = index.group(switch, name)
                vlans = member_vlans(port) & self._inventory.active_vlans
                tree = port_tree(index.devices[switch], port, vlans)
                root_delay_s = longest_root_delay_s(tree, trunk_trees(index.devices.values(), vlans))
                # If the card may be on several ports, the slowest port counts.
                delays_s[card] = max(delays_s.get(card, 0.0), tree.host_delay_s(root_delay_s))
        return delays_s

    def may_lack(self, lags: Collection[End], remaining: Collection[End], total: int) -> bool:
        """Return whether the host's bond may use none of the ``remaining`` members of a switch's LAG.

        ``lags`` holds the LAG or both legs of the MLAG, which had ``total`` members before the change.
        """
        ports = [port for port in self._candidates if port.group in lags]
        if not ports:
            return False
        all_bonds = list(self._host.device.lags.values())
        named_bonds = [bond for bond in all_bonds if _any_names(ports, [bond.name, *bond.members])]
        remaining_ports = [port for port in ports if (port.switch, port.name) in remaining]
        # If the descriptions name no bond, any bond of the host may be on the LAG.
        for bond in named_bonds or all_bonds:
            is_confirmed = _any_names(remaining_ports, bond.members)
            fits_on_lost_members = len(bond.members) <= total - len(remaining)
            if fits_on_lost_members and not is_confirmed:
                return True
        return False

    def _has_known_vlans(self, candidate: Candidate) -> bool:
        """Return whether a port reliably leads to the host, and carries only its configured VLANs."""
        switch, name = candidate.group
        if not name or candidate.certainty <= Certainty.DOUBTFUL:
            return False
        configuration, index = self._inventory.switches[switch], self._inventory.index
        if _may_carry_unlisted_vlans(configuration, name):
            return False
        # A port without any VLAN setting may belong to a switch that ignores VLAN tags.
        port = index.parsed(switch, name)
        is_configured = bool(port.vlan or port.allowed) or port.mode == "trunk"
        if not is_configured or port.mode not in KNOWN_MODES:
            return False
        port_with_defaults = index.port(switch, name)
        return port_with_defaults.mode != "routed"

    def _vlans(self, candidate: Candidate) -> frozenset[int]:
        switch, name = candidate.group
        device = self._inventory.switches[switch].device
        listed = AttachedPort(switch, self._inventory.index.port(switch, name)).vlans
        return frozenset(vlan for vlan in listed if device.has_vlan(vlan) is not False)


def _may_carry_unlisted_vlans(switch: Configuration, port: str) -> bool:
    """Return whether a layer 3 interface, a VLAN interface or an unstored statement adds VLANs to a port."""
    for routed in switch.device.routed.values():
        if port in {routed.name, routed.parent}:
            return True
    for vlan_interface in switch.device.vlan_ifs.values():
        if vlan_interface.over == port:
            return True
    for clause, subjects in switch.coverage.unstored_statements():
        if port in subjects and _OTHER_VLANS.search(clause.text):
            return True
    return False


def _any_names(ports: Collection[Candidate], interfaces: Collection[str]) -> bool:
    """Return whether the description or the neighbour of any port names one of a host's interfaces."""
    return any(port.names_any(interfaces) for port in ports)
