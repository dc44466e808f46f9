"""Generated names for the VLANs, interfaces and bonds in a plan."""

from _mcast.scenario.values import split_vlan


def domain_name(switch: str, vlan: int | None) -> str:
    """Return the name of a broadcast domain: ``sw1.20`` for VLAN 20 of sw1, or ``sw1`` without VLANs."""
    return switch if vlan is None else f"{switch}.{vlan}"


def interface_name(node: str, interface: str) -> str:
    """Return the device name of an interface, e.g. ``n1.eth1`` for eth1 of n1."""
    return f"{node}.{interface}"


_BOND = ".bond"


def bond_name(host: str) -> str:
    """Return the name of the device that represents a host's bond, e.g. ``n1.bond`` for n1."""
    return f"{host}{_BOND}"


def owner_of(device: str) -> str:
    """Return the name of the node or bridge that owns a bond device.

    For example, the owner of ``n1.bond`` is n1, and the owner of ``br.bond.20`` is br. The name of any other
    device is returned unchanged.
    """
    chassis = chassis_of(device)
    return chassis.removesuffix(_BOND) if chassis.endswith(_BOND) else device


def chassis_of(name: str) -> str:
    """Return the name of the physical switch, e.g. sw1 for both ``sw1.20`` and ``sw1``."""
    return split_vlan(name)[0]


_CABLE = "~"


def cable_name(first: str, second: str) -> str:
    """Return the name of the device that represents a direct cable, e.g. ``n1.eth1~n2.eth1``."""
    return f"{first}{_CABLE}{second}"


def is_cable(device: str) -> bool:
    """Return whether a device represents a direct cable. A scenario cannot give a device such a name."""
    return _CABLE in device
