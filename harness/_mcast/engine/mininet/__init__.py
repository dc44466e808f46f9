"""The ``mininet`` backend: a netns lab whose namespaces, switches and links are created by Mininet.

``MininetWiring`` runs Mininet in a helper process and takes over the network that it creates. No other part
of the package imports Mininet.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from ..netns import NetnsBackend

if TYPE_CHECKING:
    from ..netns.links.wiring import HostSpec, LinkSpec, SwitchSpec, Wiring


class MininetBackend(NetnsBackend):
    """Runs a plan in a network that Mininet builds."""

    name = "mininet"

    def __init__(self) -> None:
        super().__init__(_wiring)

    def check_host(self) -> None:
        """Raise HostError with a suggested fix if this host cannot run labs or lacks Mininet."""
        from .installed import interpreter  # noqa: PLC0415

        interpreter()
        super().check_host()


def _wiring(switches: Sequence[SwitchSpec], hosts: Sequence[HostSpec], links: Sequence[LinkSpec]) -> Wiring:
    from .wiring import MininetWiring  # noqa: PLC0415  loads netlink

    return MininetWiring(switches, hosts, links)
