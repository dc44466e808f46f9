"""Port lists in VLAN definitions, such as ``1/1/1 to 1/1/4``, ``13-14,19,Trk1-Trk4`` and ``0/8,13-16``.

On some platforms, each VLAN definition lists its member ports. The VLANs of a port are then derived from all
VLAN definitions.
"""

import re
from collections.abc import Iterable, Sequence

from _mcast_site.model.devices import Device, Port, Vlan
from _mcast_site.model.vlan_ranges import format_ranges

_NUMBERED = re.compile(r"(?P<before>(?:.{0,60}\D)?)(?P<number>\d{1,5})")
_LAG = re.compile(r"lag|trk|port-channel", re.IGNORECASE)
_MAX_PORTS = 200
"""The maximum number of ports in a port range. No switch slot has more ports than this."""


def expand_port_range(first: str, last: str) -> list[str] | None:
    """Return the ports from ``first`` to ``last``, or None if they do not form a valid range."""
    start, end = _NUMBERED.fullmatch(first), _NUMBERED.fullmatch(last)
    if start is None or end is None or end["before"].lower() not in {"", start["before"].lower()}:
        return None
    numbers = range(int(start["number"]), int(end["number"]) + 1)
    if not 0 < len(numbers) <= _MAX_PORTS:
        return None
    return [f"{start['before']}{number}" for number in numbers]


def parse_port_list(text: str) -> list[str] | None:
    """Expand a comma-separated list of ports and port ranges. Return None if the list is invalid.

    A port number without a slot prefix inherits the slot of the preceding port.
    """
    found: list[str] = []
    slot = ""
    for part in text.replace(" ", "").split(","):
        first, _, last = part.partition("-")
        first = slot + first if first.isdigit() else first
        ports = expand_port_range(first, last or first)
        if ports is None:
            return None
        found.extend(ports)
        slot = first[: first.rfind("/") + 1]
    return found


def set_members(vlan: Vlan, ports: Sequence[str], *, is_tagged: bool, is_no: bool = False) -> None:
    """Add tagged or untagged member ports to a VLAN, or remove them if ``is_no`` is true."""
    members = vlan.tagged if is_tagged else vlan.untagged
    removed = set(ports if is_no else ())
    members[:] = [port for port in dict.fromkeys((*members, *ports)) if port not in removed]


def format_port_list(ports: Iterable[str]) -> str:
    """Format ports as a list of ranges, such as ``1/1/1-4, lag 3``."""
    runs: list[tuple[str, int, int]] = []
    for port in ports:
        numbered = _NUMBERED.fullmatch(port)
        before, number = (numbered["before"], int(numbered["number"])) if numbered else (port, -1)
        if runs and number > 0 and runs[-1][0] == before and runs[-1][2] == number - 1:
            runs[-1] = (before, runs[-1][1], number)
        else:
            runs.append((before, number, number))
    return ", ".join(
        before if first < 0 else f"{before}{first}" + (f"-{last}" if last > first else "")
        for before, first, last in runs
    )


def derive_port_vlans(device: Device) -> None:
    """Derive the VLANs of each port and LAG from the port lists of the VLANs."""
    tagged: dict[str, list[int]] = {}
    untagged: dict[str, list[int]] = {}
    for vlan in device.vlans.values():
        for name in vlan.tagged:
            tagged.setdefault(name, []).append(vlan.number)
        for name in vlan.untagged:
            untagged.setdefault(name, []).append(vlan.number)
    for name in dict.fromkeys((*untagged, *tagged)):
        if name not in device.lags:
            _add(device, name)
    for port in (*device.ports.values(), *device.lags.values()):
        if port.mode == "default":
            # Older releases list the members of a LAG instead of the LAG.
            names = (name for name in (port.name, *port.members) if name in tagged or name in untagged)
            name = next(names, port.name)
            _carry(port, tagged.get(name, ()), untagged.get(name, ()))


def _add(device: Device, name: str) -> None:
    """Add a port or LAG that appears only in VLAN port lists. The members of such a LAG are unknown."""
    if _LAG.match(name):
        device.lag(name).lacks_members = True
    else:
        device.port(name)


def _carry(port: Port, tagged: Sequence[int], untagged: Sequence[int]) -> None:
    if len(untagged) > 1:
        port.settings["untagged_vlans"] = format_ranges(untagged)
    if not set(tagged).isdisjoint(untagged):
        port.settings["native_tagged"] = True
    if tagged:
        port.mode, port.allowed = "trunk", format_ranges((*tagged, *untagged))
        port.native = untagged[-1] if untagged else port.native
    elif untagged:
        port.mode, port.vlan = "access", untagged[-1]
