"""Apply a switch's settings to a Linux bridge, and change only the parts that differ."""

import socket
import struct
import time

from benchmarks.agreement.runbook_lab import system
from benchmarks.agreement.runbook_lab.switches.model import Port, Settings

_BOND_OPTIONS = {
    "static": "mode balance-xor",
    "active": "mode 802.3ad lacp_active on",
    "passive": "mode 802.3ad lacp_active off",
}
_UNUSED = Port(is_enabled=False, mtu=0)
# A Linux bridge filters multicast only while it knows a querier. Its own querier provides that state, and the
# output chain hides it from the network. The configured queriers send through the port "cpu".
_SET_UP = """link add br0 up type bridge vlan_filtering 1 vlan_default_pvid 0
link set br0 type bridge mcast_snooping 1 mcast_vlan_snooping 1
link add cpu up mtu 9216 master br0 type veth peer name svi
link set svi up
"""
_TABLE = """flush ruleset
add table bridge switch
add chain bridge switch output { type filter hook output priority 0; policy drop; }
add chain bridge switch ingress { type filter hook prerouting priority 0; }
"""


def _checksum(data: bytes) -> bytes:
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    return struct.pack("!H", 0xFFFF - total % 0xFFFF)


def _general_query(vlan: int, source: str) -> bytes:
    """Return a tagged frame with an IGMPv2 general query, whose maximum response time is 10 s."""
    start = bytes.fromhex("46c0 0020 0000 0000 0102")
    rest = socket.inet_aton(source) + socket.inet_aton("224.0.0.1") + bytes.fromhex("9404 0000")
    ethernet = bytes.fromhex("01005e000001 02005e0000fe") + struct.pack("!3H", 0x8100, vlan, 0x0800)
    return ethernet + start + _checksum(start + rest) + rest + bytes.fromhex("1164 ee9b 0000 0000")


class Bridge:
    """The data plane of one switch, in a separate network namespace."""

    def __init__(self, name: str) -> None:
        self.name = name
        self._devices: dict[str, str] = {}
        self._applied = Settings()
        self.is_querier_silent = False
        self.stays_off = False
        system.require(["ip", "netns", "add", name])
        self._batch("ip", _SET_UP.splitlines())
        self._load_filters({})
        system.start_thread(self._send_queries)

    def add_port(self, port: str) -> str:
        """Return the name that the caller must give to the device of a port."""
        return self._devices.setdefault(port, f"port{len(self._devices)}")

    def set_power(self, *, is_on: bool) -> None:
        """Take the carrier from all ports, or restore it. The switch keeps its settings and its tables."""
        if is_on and self.stays_off:
            return
        ports = self._present(self._applied)
        devices = [self._devices[name] for name, port in ports.items() if port.is_enabled]
        self._batch("ip", [f"link set {device} {'up' if is_on else 'down'}" for device in devices])

    def _batch(self, program: str, lines: list[str]) -> None:
        if lines:
            system.require([program, "-n", self.name, "-batch", "-"], "\n".join(lines) + "\n")

    def apply(self, settings: Settings) -> None:
        old_ports, ports = self._present(self._applied), self._present(settings)
        links, vlans = [], []
        # The mode of a bond with members cannot change, so the bond is created again.
        for name, old in list(old_ports.items()):
            if old.lag_mode and old.lag_mode != ports.get(name, _UNUSED).lag_mode:
                links.append(f"link del {self._devices[name]}")
                old_ports = {key: port for key, port in old_ports.items() if name not in (key, port.lag)}
        for name in sorted(ports, key=lambda name: not ports[name].lag_mode):
            old = old_ports.get(name, _UNUSED)
            links += self._link_commands(name, old, ports[name])
            before = {} if old.lag else self._memberships(old, self._applied)
            if not ports[name].lag:
                vlans += self._vlan_commands(name, before, self._memberships(ports[name], settings))
        self._batch("ip", links + self._address_commands(settings))
        self._batch("bridge", self._snooping_commands(settings) + vlans)
        if self._filters(ports) != self._filters(self._present(self._applied)):
            self._load_filters(self._filters(ports))
        self._applied = settings

    def _present(self, settings: Settings) -> dict[str, Port]:
        return {name: port for name, port in settings.ports.items() if port.lag_mode or name in self._devices}

    def _link_commands(self, name: str, old: Port, new: Port) -> list[str]:
        device = self.add_port(name)
        commands = []
        if new.lag_mode and old is _UNUSED:
            commands.append(f"link add {device} type bond miimon 100 {_BOND_OPTIONS[new.lag_mode]}")
        is_moved = old is _UNUSED or old.lag != new.lag
        if is_moved:
            master = self.add_port(new.lag) if new.lag else "br0"
            commands += [f"link set {device} nomaster down", f"link set {device} master {master}"]
        changes_rate = new.lag_mode in {"active", "passive"} and old.is_lacp_fast != new.is_lacp_fast
        if changes_rate:
            rate = "fast" if new.is_lacp_fast else "slow"
            commands += [f"link set {device} down", f"link set {device} type bond lacp_rate {rate}"]
        if not new.lag and (is_moved or old.mtu != new.mtu):
            commands.append(f"link set {device} mtu {new.mtu}")
        if is_moved or changes_rate or old.is_enabled != new.is_enabled:
            commands.append(f"link set {device} {'up' if new.is_enabled else 'down'}")
        return commands

    @staticmethod
    def _memberships(port: Port, settings: Settings) -> dict[int, str]:
        memberships = dict.fromkeys(port.tagged & settings.vlans, "")
        if port.untagged in settings.vlans:
            memberships[port.untagged] = "pvid untagged"
        return memberships

    def _vlan_commands(self, name: str, old: dict[int, str], new: dict[int, str]) -> list[str]:
        device = self._devices[name]
        commands = [f"vlan del dev {device} vid {vlan}" for vlan in old.keys() - new.keys()]
        return commands + [
            f"vlan add dev {device} vid {vlan} {flags}" for vlan, flags in new.items() - old.items()
        ]

    def _address_commands(self, settings: Settings) -> list[str]:
        old, new = self._applied.addresses.items(), settings.addresses.items()
        commands = [f"link del svi.{vlan}" for vlan, _ in old - new]
        for vlan, address in new - old:
            commands.append(f"link add svi.{vlan} up link svi type vlan id {vlan}")
            commands.append(f"address add {address} dev svi.{vlan}")
        return commands

    def _snooping_commands(self, settings: Settings) -> list[str]:
        commands = []
        for vlan in settings.vlans:
            if vlan not in self._applied.vlans:
                commands += [f"vlan add dev br0 vid {vlan} self", f"vlan add dev cpu vid {vlan}"]
            is_snooping = vlan in settings.snooping
            if vlan not in self._applied.vlans or is_snooping != (vlan in self._applied.snooping):
                is_filtering = is_snooping and not settings.floods_without_querier
                options = f"mcast_snooping {is_snooping:d} mcast_querier {is_filtering:d}"
                commands.append(f"vlan global set dev br0 vid {vlan} {options}")
        return commands

    def _filters(self, ports: dict[str, Port]) -> dict[str, tuple[str, ...]]:
        return {self._devices[name]: port.ingress_rules for name, port in ports.items() if port.ingress_rules}

    def _load_filters(self, filters: dict[str, tuple[str, ...]]) -> None:
        text = _TABLE
        for device, rules in filters.items():
            text += "".join(f"add rule bridge switch ingress iifname {device} {rule}\n" for rule in rules)
        system.require(["nsenter", f"--net=/run/netns/{self.name}", "nft", "-f", "-"], text)

    def _send_queries(self) -> None:
        with system.network_namespace(self.name):
            sender = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        sender.bind(("svi", 0))
        due_s: dict[int, float] = {}
        while True:
            time.sleep(2)
            queriers = {} if self.is_querier_silent else self._applied.queriers
            due_s = {vlan: due_s.get(vlan, 0) for vlan in queriers}
            for vlan, (source, interval_s) in queriers.items():
                if time.monotonic() >= due_s[vlan]:
                    sender.send(_general_query(vlan, source))
                    due_s[vlan] = time.monotonic() + interval_s
