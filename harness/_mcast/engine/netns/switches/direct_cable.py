"""A direct cable between two nodes, which forwards the carrier and every frame, even LACPDUs."""

from _mcast.net.sockets.loop import Loop
from _mcast.plan.types.model import PlanSwitch
from ..links.relay_bypass import Bypass
from .passthrough import PassthroughSwitch


class DirectCable(PassthroughSwitch):
    """The driver of the two-port device that represents a direct cable."""

    def __init__(self, cable: PlanSwitch, namespace: int, loop: Loop) -> None:
        self.name = cable.name
        first, second = (port.name for port in cable.ports)
        self._bypass = Bypass(namespace, {first: second, second: first}, loop)

    def close(self) -> None:
        """Stop following the carriers."""
        self._bypass.close()
