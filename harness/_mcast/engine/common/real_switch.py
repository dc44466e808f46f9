"""The options with which the user puts a real switch into a run. They never come from a scenario file."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Self

from _mcast.errors import ArgumentError
from _mcast.plan.resolve.addresses import mac_bytes
from _mcast.scenario.values import parse_mac


def parse_switch_mac(text: str) -> bytes:
    """Parse a MAC address that the user attributes to the switch. Raises ArgumentError."""
    try:
        return mac_bytes(parse_mac(text))
    except ValueError as error:
        raise ArgumentError("real_switch", str(error)) from None


@dataclass(frozen=True, slots=True, kw_only=True)
class RealSwitch:
    """A switch of the scenario, and the host interface for each of its ports or their peers."""

    name: str
    interfaces: Mapping[str, str]
    allow_other_hosts: bool = False
    listen_s: float | None = None
    """The time to listen for other hosts before sending, or None to let the runner choose."""
    macs: tuple[bytes, ...] = ()
    """The switch's own MAC addresses, which do not count as other hosts."""

    @classmethod
    def parse(cls, text: str, *, allow_other_hosts: bool = False, listen_s: float | None = None) -> Self:
        """Parse a mapping such as ``sw1:n1=eth1,n2=eth2,switch-mac=ADDRESS``. Raises ArgumentError."""
        name, _, ports = text.partition(":")
        interfaces: dict[str, str] = {}
        macs = []
        for entry in ports.split(","):
            port, _, interface = entry.strip().partition("=")
            if not (name and port and interface):
                message = f"expected SWITCH:PORT=INTERFACE,..., such as sw1:n1=eth1,n2=eth2, but got {text!r}"
                raise ArgumentError("real_switch", message)
            if port in interfaces:
                raise ArgumentError("real_switch", f"{port} is mapped twice in {text!r}")
            if port == "switch-mac":
                macs.append(parse_switch_mac(interface))
            else:
                interfaces[port] = interface
        if listen_s is not None and not 1 <= listen_s <= 3600:
            raise ArgumentError("listen_s", "the time to listen first must be from 1 to 3600 seconds")
        return cls(
            name=name,
            interfaces=interfaces,
            allow_other_hosts=allow_other_hosts,
            listen_s=listen_s,
            macs=tuple(macs),
        )
