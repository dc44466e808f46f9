"""A device of a scenario after its number and addresses have been assigned."""

from dataclasses import dataclass
from ipaddress import IPv4Address

from ..resolve.names import Loc


@dataclass(frozen=True, slots=True, kw_only=True)
class NumberedDevice:
    """A device with its number and addresses assigned, before its links are resolved.

    ``loc`` is the device's location in the scenario file.
    """

    name: str
    number: int
    loc: Loc
    mac: str
    address: IPv4Address
    mtu: int
    vlan: int | None = None
    """The VLAN ID, if this planned device represents one VLAN of a switch. Otherwise the value is None."""
    root: bool = False
    """Whether a switch is the root of the spanning tree."""
    interface: str = "eth0"
    node: str = ""
    """The name of the multihomed node that owns this interface.

    The name is set only for a node's additional interfaces. See ``NodeInterface``.
    """
    prefix_length: int = 0
    """The prefix length of the device's own subnet, or 0 if the device is in ``network.subnet``."""
    turn: int = 0
    """A node's position in its group. See ``NodeInterface``."""
