"""Nodes that run an omping each, on a network of virtual time."""

import random
from ipaddress import ip_address

from _mcast.net.protocols.probes.omping import Omping
from _mcast.net.protocols.probes.omping_config import OmpingConfig, Peer
from _mcast.net.protocols.probes.program import OutputLine, PeerStatistics
from _mcast.net.wire.membership import Address
from support.fakes import program_network
from support.fakes.program_network import Network

__all__ = ["Network", "Node", "mesh"]


class Node(program_network.Node):
    """One omping, and what it said."""

    def __init__(self, config, seed=7):
        self.config = config
        self.omping = Omping(config, random.Random(f"{seed} {config.local}"))
        super().__init__(self.omping, config.local, port=40000 + int(config.local) % 1000, hops=config.hops)

    @property
    def lines(self):
        return [effect.text for effect in self.of(OutputLine) if not effect.error]

    def figures(self):
        """By peer and cast, the last that were said."""
        return {(str(figures.peer), figures.cast): figures for figures in self.of(PeerStatistics)}


def mesh(number, network="10.77.0.", **settings):
    """Configurations of nodes that all ask each other."""
    addresses: list[Address] = [ip_address(f"{network}{n}") for n in range(1, number + 1)]
    return [
        Node(
            OmpingConfig(
                local=own,
                peers=tuple(Peer(name=str(other), address=other) for other in addresses if other != own),
                **settings,
            )
        )
        for own in addresses
    ]
