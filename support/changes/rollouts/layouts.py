"""The healthy sites that the cases edit. They are support/layouts, adapted to the programs of the lab."""

import shutil
from dataclasses import dataclass
from pathlib import Path

from support.changes.rollouts.edits import Edit, append, insert_after, remove, replace
from support.sites.stacks import COROSYNC, PACEMAKER, PROXMOX

_SUPPORT = Path(__file__).resolve().parents[2]
CONF = "corosync.conf"
INTERFACES = "pve<n>/etc/network/interfaces"
PROFILES = "db<n>/etc/NetworkManager/system-connections"
NETPLAN = "db<n>/etc/netplan/00-installer-config.yaml"


@dataclass(frozen=True, slots=True)
class Layout:
    name: str
    source: str
    stack: str
    edits: tuple[Edit, ...] = ()

    def write(self, folder: Path, edits: tuple[Edit, ...]) -> None:
        """Write the site with further edits, in place of any earlier copy."""
        shutil.rmtree(folder, ignore_errors=True)
        shutil.copytree(_SUPPORT / self.source, folder)
        for edit in (*self.edits, *edits):
            edit(folder)

    @property
    def options(self) -> list[str]:
        """The options that describe the cluster stack to ``mcast rehearse``."""
        return ["--fencing", "none" if self.stack == COROSYNC else self.stack]


def profile(name: str, number: int, address: str, kind: str = "ethernet", settings: str = "") -> Edit:
    """Add a NetworkManager profile to each node."""
    text = f"""[connection]
id={name}
uuid=5a1b0c00-0000-4000-8000-0000000<n>00{number}
type={kind}
interface-name={name}

[{kind}]
{settings}
[ipv4]
address1={address}
method=manual

[ipv6]
method=disabled
"""
    return append(f"{PROFILES}/{name}.nmconnection", text)


def _arista(name: str, adapter: str, peer: str) -> tuple[Edit, ...]:
    file = f"{name}.cfg"
    header = f"! device: {name} (DCS-7050SX3-48YC8, EOS-4.30.5M)\n!\nhostname {name}\n!\n"
    access_port = f"""interface Ethernet<n>
   description db<n> {adapter}
   switchport access vlan 10
   spanning-tree portfast
!
"""
    uplink = f"""interface Ethernet24
   description {peer} Ethernet24
   switchport trunk allowed vlan 10
   switchport mode trunk
!
end
"""
    vlans = "spanning-tree mode mstp\n!\nvlan 10\n   name servers\n!\n"
    return append(file, header + vlans), append(file, access_port), append(file, uplink)


HOMELAB = Layout("homelab", "layouts/homelab-single-nic", PROXMOX)
CATALYST = Layout("catalyst", "layouts/two-links-catalyst", PROXMOX)
MIKROTIK = Layout("mikrotik", "layouts/lacp-mikrotik", PROXMOX)
MESH = Layout("mesh", "layouts/mesh-routed", PROXMOX, (remove("ceph.conf"),))
QDEVICE = Layout("qdevice", "layouts/qdevice-netgear", PROXMOX, (remove("office.cfg"),))
JUNIPER = Layout("juniper", "layouts/rhel-juniper", PACEMAKER)
# Corosync 3 supports multicast only without encryption.
PVE_MULTICAST = Layout(
    "pve-multicast",
    "layouts/pve5-multicast",
    PROXMOX,
    (replace(CONF, "  secauth: on\n", "  secauth: off\n  transport: udp\n"),),
)
# Debian's NetworkManager cannot read ifcfg files.
NEXUS = Layout(
    "nexus",
    "layouts/centos-multicast",
    COROSYNC,
    (remove("db<n>/etc/sysconfig/network-scripts"), profile("em1", 10, "10.50.20.1<n>/24,10.50.20.1")),
)
ARISTA = Layout(
    "arista",
    "layouts/netplan-aruba",
    COROSYNC,
    (
        remove("cx1.cfg"),
        remove("cx2.cfg"),
        *_arista("leaf1", "eno1", "leaf2"),
        *_arista("leaf2", "eno2", "leaf1"),
    ),
)
HEARTBEAT = Layout("heartbeat", "changes/procedures/sites/rhel", PACEMAKER, (remove("db<n>/etc/firewalld"),))

WITHOUT_FIREWALLD = remove("db<n>/etc/firewalld")
"""firewalld is the most expensive program of the lab, so only the cases about it keep it."""


def totem(line: str) -> Edit:
    return insert_after(CONF, "totem {\n", f"  {line}\n")


def quorum(line: str) -> Edit:
    return insert_after(CONF, "provider: corosync_votequorum\n", f"  {line}\n")
