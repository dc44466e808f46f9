"""Build the networks of a sample site with one plain bridge per VLAN, in the caller's network namespace.

A bond or VLAN interface is a single veth device. Its cable is a bridge with two ports, because a veth pair
alone would report an oversized frame to the sender, whereas a real switch drops it silently.
"""

import re
from dataclasses import dataclass
from pathlib import Path

from benchmarks.accuracy.diagnosis_cases.lab import LabError, ip_batch, shell
from benchmarks.accuracy.replica_cases.lab import BOOT_SWITCH, Node

_DEFAULT_MTU, _CABLE_MTU = 1500, 16000


@dataclass(frozen=True, slots=True, kw_only=True)
class Attachment:
    """An interface of every host. The description of its switch port is the host's name and ``card``."""

    interface: str
    vlan: int
    switch: str
    card: str


_ATTACHMENTS = {
    "pve": (
        Attachment(interface="eno1", vlan=50, switch="tor-a", card="eno1"),
        Attachment(interface="vmbr0.10", vlan=10, switch="tor-a", card="bond0"),
        Attachment(interface="bond1", vlan=60, switch="tor-a", card="bond1"),
    ),
    "rhel": (
        Attachment(interface="bond0", vlan=20, switch="acc-a", card="eno1"),
        Attachment(interface="eno3", vlan=21, switch="acc-b", card="eno3"),
    ),
}


def _find_block(path: Path, first_line: str) -> str:
    """Return the indented lines that follow the beginning of a line."""
    found = re.search(rf"^ *{re.escape(first_line)}\b.*\n((?:[ \t].*\n)*)", path.read_text(), re.MULTILINE)
    if not found:
        raise LabError(f'{path} does not contain "{first_line}"')
    return found[1]


def _parse_mtu(text: str) -> int:
    found = re.search(r"\bmtu[ =](\d+)", text)
    return int(found[1]) if found else _DEFAULT_MTU


def _read_interface(host_folder: Path, interface: str) -> tuple[str, int]:
    """Return the address with its prefix length, and the MTU."""
    profile = host_folder / f"etc/NetworkManager/system-connections/{interface}.nmconnection"
    if profile.exists():
        text = profile.read_text()
    else:
        text = _find_block(host_folder / "etc/network/interfaces", f"iface {interface}")
    (address,) = re.findall(r"address(?: |1=)([\d./]+)", text)
    return address, _parse_mtu(text)


class Network:
    """The switches and the hosts' interfaces, which start with the configuration in ``folder``."""

    def __init__(self, site: str, nodes: dict[str, Node], folder: Path) -> None:
        self._attachments, self._nodes = _ATTACHMENTS[site], nodes
        self._addresses: dict[tuple[str, str], str] = {}
        self.switches = {attachment.switch for attachment in self._attachments}
        shell(BOOT_SWITCH)
        for attachment in self._attachments:
            shell(f"ip link add vlan{attachment.vlan} up type bridge")
            for host in nodes:
                self._connect(host, attachment)
        for host, node in nodes.items():
            node.run("ip link set lo up")
            self.configure_host(host, folder)
            for switch in self.switches:
                self.configure_ports(switch, host, folder)

    def _connect(self, host: str, attachment: Attachment) -> None:
        port, pid = f"{host}-{attachment.vlan}", self._nodes[host].process.pid
        cable = f"up mtu {_CABLE_MTU} master {port}-cable type veth peer name"
        commands = [
            f"link add {port}-cable up type bridge",
            f"link add {port}-a {cable} {attachment.interface} netns {pid}",
            f"link add {port}-b {cable} {port}",
            f"link set {port} up master vlan{attachment.vlan}",
        ]
        shell(ip_batch(commands))

    def configure_ports(self, switch: str, host: str, folder: Path) -> None:
        """Set the MTU of the ports that lead from a switch to a host."""
        for attachment in self._attachments:
            if attachment.switch == switch:
                block = _find_block(folder / f"{switch}.cfg", f"description {host} {attachment.card}")
                shell(f"ip link set {host}-{attachment.vlan} mtu {_parse_mtu(block)}")

    def configure_host(self, host: str, folder: Path) -> None:
        """Set the MTUs of a host, and replace the addresses that differ."""
        commands = []
        for attachment in self._attachments:
            interface = attachment.interface
            address, mtu = _read_interface(folder / host, interface)
            commands.append(f"link set {interface} up mtu {mtu}")
            if self._addresses.get((host, interface)) != address:
                commands += [f"address flush dev {interface}", f"address add {address} dev {interface}"]
                self._addresses[host, interface] = address
        self._nodes[host].run(ip_batch(commands))

    def find_path_problem(self, host: str, source: str, target: str) -> str:
        """Ping with the DF bit at the MTU of the interface that has ``source``. Return "" on success."""
        node = self._nodes[host]
        listing = node.run(f"ip -oneline address show to {source}")
        if not listing:
            return f"no interface of {host} has {source}"
        mtu = int(node.run(f"cat /sys/class/net/{listing.split()[1]}/mtu"))
        output = node.run(f"ping -n -M do -c 1 -w 3 -s {mtu - 28} -I {source} {target}", check=False)
        return "" if "bytes from" in output else f"{host} cannot ping {target} with {mtu} bytes"
