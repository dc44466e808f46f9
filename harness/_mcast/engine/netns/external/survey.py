"""Find other hosts on a switch from the frames that arrive before any test traffic is sent."""

from collections.abc import Callable, Collection, Mapping
from ipaddress import ip_address

from _mcast.errors import ArgumentError
from _mcast.net.protocols.listening.frames import PROTOCOL_UDP
from _mcast.net.sockets.packet import Frame
from _mcast.net.wire import ethernet, igmp, ipv4, ipv6, mld
from _mcast.net.wire.malformed import Malformed
from _mcast.net.wire.membership import Message, Query, addresses
from _mcast.text import abbreviate

LISTEN_S = 10.0
CONVERGENCE_S = 60.0
"""The time to wait for the ports to forward. A spanning tree takes up to 50 s."""
ALLOW_OTHER_HOSTS = "--allow-other-hosts"

_SWITCH_DESTINATIONS = (bytes.fromhex("0180c20000"), bytes.fromhex("01000c"))
"""The address prefixes of IEEE link protocols (STP, LACP, LLDP) and of Cisco's (CDP, DTP, PVST+)."""
_SWITCH_ETHERTYPES = {0x6002, 0x8899, 0x88B7, 0x88CC, 0x9000}
"""The MOP remote console, Realtek's loop detection, vendor-specific protocols, LLDP and keepalives."""
_MAX_LLC_LENGTH = 1500
_SNAP = bytes.fromhex("aaaa03")
_MNDP_PORTS = (5678).to_bytes(2, "big") * 2
"""The UDP source and destination ports of MikroTik's neighbour discovery."""
_ALL_SNOOPERS = {ip_address("224.0.0.106"), ip_address("ff02::6a")}
"""The groups that snooping switches join for multicast router discovery (RFC 4286)."""
_ROUTING_DESTINATIONS = {
    bytes.fromhex(prefix + group) for prefix in ("01005e0000", "3333000000") for group in ("05", "0d", "12")
}
"""The MAC addresses of the IPv4 and IPv6 groups for OSPF, PIM and VRRP."""
_MAX_SENDERS = 1000
_MAX_LISTED = 5


class Survey:
    """Classifies the senders of frames, and rejects other hosts unless ``confirm`` accepts them.

    ``switch_macs`` are the addresses that the user has attributed to the switch. The first querier of each
    protocol and VLAN is taken to be the switch too, because a router's queries look the same. Its other
    frames, such as the ARP requests of a management interface, are ignored. A querier that runs a routing
    protocol counts as another host, because the VLAN may then be in production.
    """

    def __init__(self, confirm: Callable[[Survey], bool], switch_macs: Collection[bytes] = ()) -> None:
        self.listened_s = 0.0
        self.is_confirmed = False
        self._confirm = confirm
        self._ignored = set(switch_macs)
        self._local_names: Mapping[bytes, str] = {}
        self._senders: dict[bytes, str] = {}
        self._routers: set[bytes] = set()
        self._queriers: dict[tuple[int, int], bytes] = {}

    def set_interfaces(self, names: Mapping[bytes, str], listening: Collection[bytes]) -> None:
        """Record this host's interface names by MAC address, and ignore the listening interfaces' frames."""
        self._local_names = names
        self._ignored.update(listening)

    def observe(self, frame: Frame) -> None:
        """Record the sender of a frame."""
        header = ethernet.decode(frame.data)
        if header.source in self._ignored or len(self._senders) >= _MAX_SENDERS or _is_link_protocol(header):
            return
        message = _membership_message(frame.data)
        if message is not None and (groups := set(addresses(message))) and groups <= _ALL_SNOOPERS:
            return
        name = self._local_names.get(header.source)
        owner = f" (this host's {name}; take it down or unplug it)" if name else ""
        self._senders.setdefault(header.source, f"{header.source.hex(':')} on {frame.port}{owner}")
        if header.destination in _ROUTING_DESTINATIONS:
            self._routers.add(header.source)
        if isinstance(message, Query):
            self._queriers.setdefault((header.ethertype, frame.vlan), header.source)

    @property
    def queriers(self) -> tuple[str, ...]:
        """The queriers that are taken to be the switch, each formatted as ``52:54:00:12:34:56 on eth1``."""
        return tuple(self._senders[mac] for mac in sorted(set(self._queriers.values()) - self._routers))

    @property
    def other_hosts(self) -> tuple[str, ...]:
        """The remaining senders, in the same format."""
        queriers = self.queriers
        return tuple(sender for sender in self._senders.values() if sender not in queriers)

    def describe(self) -> str:
        """Describe the senders, and the limits of the observation."""
        text = f"listened for {self.listened_s:.0f} s and found "
        if self.other_hosts:
            text += f"other hosts: {abbreviate(self.other_hosts, _MAX_LISTED)}"
        else:
            text += "no other host (silent hosts and multicast that the switch filters cannot be detected)"
        if self.queriers:
            text += (
                f"; queries from {abbreviate(self.queriers, _MAX_LISTED)} are assumed to be the switch's own"
            )
        return text

    def check(self) -> None:
        """Raise ArgumentError if there are other hosts, unless the user accepts or has accepted the risk."""
        if self.is_confirmed or not self.other_hosts:
            return
        self.is_confirmed = self._confirm(self)
        if not self.is_confirmed:
            message = (
                f"{self.describe()}; test traffic could disturb them; use a VLAN without other hosts, or "
                f"accept the risk with {ALLOW_OTHER_HOSTS} (in pytest: --harness-allow-other-hosts). If an "
                "address is the switch's own, pass --switch-mac ADDRESS to mcast calibrate, or add "
                "switch-mac=ADDRESS to the port mapping of a run"
            )
            raise ArgumentError("interfaces", message)


def _is_link_protocol(frame: ethernet.EthernetFrame) -> bool:
    """Return whether a frame belongs to a protocol with which switches find neighbours or loops."""
    if frame.destination.startswith(_SWITCH_DESTINATIONS) or frame.ethertype in _SWITCH_ETHERTYPES:
        return True
    if frame.ethertype <= _MAX_LLC_LENGTH:
        # Protocols such as EDP and FDP use their vendor's OUI, whereas IP over SNAP uses zero (RFC 1042).
        return frame.payload.startswith(_SNAP) and not frame.payload.startswith(_SNAP + bytes(3))
    try:
        is_ipv6 = frame.ethertype == ethernet.ETHERTYPE_IPV6
        packet = ipv6.decode(frame.payload) if is_ipv6 else ipv4.decode(frame.payload)
    except Malformed:
        return False
    return packet.protocol == PROTOCOL_UDP and packet.payload.startswith(_MNDP_PORTS)


def _membership_message(frame: bytes) -> Message | None:
    try:
        control = igmp.parse_igmp_frame(frame) or mld.parse_mld_frame(frame)
    except Malformed:
        return None
    return None if control is None else control.message
