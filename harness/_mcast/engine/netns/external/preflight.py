"""The check that precedes all IGMP and test traffic to a real switch, in calibrations and in runs.

Its probes are broadcasts that are not IP packets. They are sent with the MAC address of each interface, and
then with the address of every device behind it. A run repeats the second test at its end. The only port of a
VLAN cannot be probed, so the check then listens for 70 s by default.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from _mcast.net.sockets.interfaces import interfaces
from .cabling_check import check_addresses, check_cabling
from .ports import ExternalPort, receive_frames
from .survey import CONVERGENCE_S, LISTEN_S, Survey


@dataclass(frozen=True, slots=True, kw_only=True)
class Preflight:
    """The expected cabling, as the interface names in each VLAN, and the survey of other hosts."""

    vlans: Sequence[Sequence[str]]
    survey: Survey
    listen_s: float = LISTEN_S
    node_macs: Mapping[bytes, str] = field(default_factory=dict)
    """The interface of each source address that the test traffic uses besides the interfaces' own."""

    def check(self, ports: Mapping[str, ExternalPort]) -> None:
        """Wait until the ports forward, listen for other hosts, and test the nodes' addresses.

        Raises CablingError, or ArgumentError if the survey rejects other hosts.
        """
        survey = self.survey
        names = {interface.mac: interface.name for interface in reversed(interfaces())}
        survey.set_interfaces(names, [port.mac for port in ports.values()])
        check_cabling(self._by_vlan(ports), CONVERGENCE_S, survey.observe)
        left_s = self.listen_s
        while left_s > 0:
            duration_s = min(left_s, LISTEN_S)
            for frame in receive_frames(ports.values(), duration_s):
                survey.observe(frame)
            survey.listened_s += duration_s
            left_s -= duration_s
            survey.check()
        self.verify_cabling(ports)

    def verify_cabling(self, ports: Mapping[str, ExternalPort]) -> None:
        """Raise CablingError unless the switch still forwards from the interfaces' and nodes' addresses."""
        vlans = self._by_vlan(ports)
        check_cabling(vlans)
        for vlan in vlans:
            check_addresses(vlan, self.node_macs)

    def _by_vlan(self, ports: Mapping[str, ExternalPort]) -> list[list[ExternalPort]]:
        return [[ports[name] for name in vlan] for vlan in self.vlans]
