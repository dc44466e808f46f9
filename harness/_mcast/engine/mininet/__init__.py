"""The ``mininet`` backend: a netns lab whose namespaces, switches and links are created by Mininet.

``MininetWiring`` runs Mininet in a helper process and takes over the network that it creates. No other part
of the package imports Mininet.
"""

from collections.abc import Sequence

from ..netns import NetnsBackend
lazy from ..netns.links.wiring import HostSpec, LinkSpec, SwitchSpec, Wiring
lazy from .installed import interpreter
lazy from .wiring import MininetWiring


class MininetBackend(NetnsBackend):
    """Runs a plan in a network that Mininet builds."""

    name = "mininet"

    def __init__(self) -> None:
        super().__init__(_wiring)

    def check_host(self) -> None:
        """Raise HostError with a suggested fix if this host cannot run labs or lacks Mininet."""
        interpreter()
        super().check_host()


def _wiring(switches: Sequence[SwitchSpec], hosts: Sequence[HostSpec], links: Sequence[LinkSpec]) -> Wiring:
    return MininetWiring(switches, hosts, links)
