"""Convert private VLANs (RFC 5517) to packet filters in the broadcast domain of the primary VLAN.

On real switches, a frame stays in the secondary VLAN of its ingress port while it crosses trunks. Frames in a
plan carry no VLAN tags, so the filters identify the frames of a secondary VLAN by their sender instead.
"""

from collections.abc import Iterator, Mapping, Sequence

from _mcast.scenario.profiles import DataPlane
from _mcast.scenario.sections.switches import Vlan
from ..resolve.names import ErrorCollector
from ..types.devices import PlanSwitch, Port
from ..types.filters import FilterKind, SwitchFilter
from .switch_entry import SwitchEntry


def plan_private_vlans(
    switches: Sequence[PlanSwitch], entries: Mapping[str, SwitchEntry], errors: ErrorCollector
) -> dict[str, list[SwitchFilter]]:
    """Return the packet filters that enforce private VLAN isolation, keyed by broadcast domain.

    Only broadcast domains that carry frames of a secondary VLAN have such filters.
    """
    network = _Network(switches, entries)
    found: dict[str, list[SwitchFilter]] = {}
    done: set[tuple[str, int]] = set()
    for switch in switches:
        for number, vlan in network.secondaries(switch).items():
            if (switch.name, number) in done or vlan.private is None:
                continue
            region = network.region(switch, number)
            done.update((name, number) for name in region)
            senders = network.senders(region, number)
            loc = (*entries[switch.chassis].loc, "vlans", str(number), "private")
            line = vlan.lines.get("private") or errors.scenario_line(loc)
            for member in region.values() if senders else ():
                if ports := tuple(network.closed_ports(member, number)):
                    found.setdefault(member.name, []).append(
                        SwitchFilter(
                            kind=FilterKind.PRIVATE_VLAN,
                            egress=ports,
                            senders=senders,
                            name=f"{number} ({vlan.private.type})",
                            line=line,
                        )
                    )
    return found


class _Network:
    """The broadcast domains of a plan and their switch settings, used to trace private VLANs through the
    network.
    """

    def __init__(self, switches: Sequence[PlanSwitch], entries: Mapping[str, SwitchEntry]) -> None:
        self._switches = {switch.name: switch for switch in switches}
        self._entries = {
            switch.name: entries[switch.chassis]
            for switch in switches
            if switch.chassis in entries and not switch.is_bond
        }

    def secondaries(self, switch: PlanSwitch) -> dict[int, Vlan]:
        """Return the secondary private VLANs that are associated with the VLAN of the given
        broadcast domain.
        """
        entry = self._entries.get(switch.name)
        vlans = {} if entry is None else entry.written.vlans or {}
        return {
            number: vlan
            for number, vlan in vlans.items()
            if vlan.private and vlan.private.primary == switch.vlan
        }

    def region(self, start: PlanSwitch, number: int) -> dict[str, PlanSwitch]:
        """Return the broadcast domains that are reachable from ``start`` over trunks that carry a given
        secondary VLAN.
        """
        found, waiting = {start.name: start}, [start]
        for switch in waiting:
            for port in switch.ports:
                if port.peer not in found and self._extends(switch, port, number):
                    found[port.peer] = self._switches[port.peer]
                    waiting.append(found[port.peer])
        return found

    def senders(self, region: Mapping[str, PlanSwitch], number: int) -> tuple[str, ...]:
        """Return the names of all devices that connect, directly or indirectly, to the access ports of a
        secondary VLAN.
        """
        waiting = [
            port.peer
            for switch in region.values()
            if number in self.secondaries(switch)
            for port in switch.ports
            if self._entries[switch.name].access_vlans.get(port.name) == number
        ]
        found: dict[str, None] = {}
        for name in waiting:
            if name not in found and name not in region:
                found[name] = None
                waiting += (
                    (port.peer for port in self._switches[name].ports) if name in self._switches else ()
                )
        return tuple(found)

    def closed_ports(self, switch: PlanSwitch, number: int) -> Iterator[str]:
        """Yield the egress ports on which a switch must block the frames of a secondary private VLAN."""
        entry, secondaries = self._entries[switch.name], self.secondaries(switch)
        private = secondaries[number].private if number in secondaries else None
        for port in switch.ports:
            written, own = entry.port(port.label), entry.access_vlans.get(port.name)
            if self._extends(switch, port, number):
                continue
            if private is None:
                is_open = False
            elif own in secondaries:
                is_open = own == number and private.type == "community"
            else:  # an unnamed access port of the primary VLAN is promiscuous
                is_open = not port.tagged if written is None else written.promiscuous
            if not is_open:
                yield port.name

    def _extends(self, switch: PlanSwitch, port: Port, number: int) -> bool:
        """Return whether a port's link carries a secondary VLAN to another switch."""
        far = self._switches.get(port.peer)
        if far is None or not self._carries(switch, port, number):
            return False
        return any(self._carries(far, end, number) for end in far.ports if end.name == port.peer_port)

    def _carries(self, switch: PlanSwitch, port: Port, number: int) -> bool:
        entry = self._entries.get(switch.name)
        if entry is None:
            return False
        vlan, written = (entry.written.vlans or {}).get(number), entry.port(port.label)
        exists = switch.platform is DataPlane.LINUX_BRIDGE if vlan is None else vlan.state == "active"
        if written is None:
            return exists and port.name not in entry.access_vlans
        return exists and written.mode == "trunk" and written.allows(number) and not written.promiscuous
