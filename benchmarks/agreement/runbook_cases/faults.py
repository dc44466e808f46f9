"""The model-labelled faults in configuration files that repairs.py builds into its labs."""

import shutil
from dataclasses import dataclass
from pathlib import Path

from support.changes.rollouts import layouts
from support.changes.rollouts.edits import Edit, append, insert_after, insert_before, remove, replace
from support.changes.rollouts.layouts import CONF, INTERFACES, WITHOUT_FIREWALLD, Layout
from support.changes.rollouts.rollouts import ACCESS_LIST, CLUSTER_FIREWALL, IPTABLES, NFTABLES


@dataclass(frozen=True, slots=True)
class Fault:
    """The edits that turn a healthy layout into a broken site."""

    layout: Layout
    title: str
    edits: tuple[Edit, ...]

    @property
    def name(self) -> str:
        return f"{self.layout.name}-{self.title}"


def own_corosync_conf(node: str, old: str, new: str) -> Edit:
    """Give one node a corosync.conf that differs from the common file."""
    file = f"{node}/etc/corosync/corosync.conf"

    def edit(site: Path) -> None:
        (site / file).parent.mkdir()
        shutil.copy(site / CONF, site / file)
        replace(file, old, new)(site)

    return edit


_NEXUS_FIREWALL = (remove("db<n>/etc/sysconfig/iptables"), append("db<n>/etc/sysconfig/iptables", IPTABLES))
_STATELESS_IPTABLES = IPTABLES.replace("-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT\n", "")

MULTICAST_FAULTS = (
    Fault(
        layouts.PVE_MULTICAST,
        "querier-on-guest-vlan",
        (replace("ex2200.conf", "igmp interface vlan.20", "igmp interface vlan.30"),),
    ),
    Fault(
        layouts.NEXUS,
        "querier-removed",
        (replace("core.cfg", "vlan configuration 20\n  ip igmp snooping querier 10.50.20.2\n", ""),),
    ),
    Fault(
        layouts.NEXUS,
        "firewall-drops-queries",
        (*_NEXUS_FIREWALL, replace("db2/etc/sysconfig/iptables", "-A INPUT -p igmp -j ACCEPT\n", "")),
    ),
    Fault(
        layouts.NEXUS,
        "firewall-drops-multicast",
        (
            *_NEXUS_FIREWALL,
            replace("db3/etc/sysconfig/iptables", "-p udp -m udp", "-d 10.50.20.13/32 -p udp -m udp"),
        ),
    ),
    Fault(
        layouts.NEXUS,
        "other-multicast-address",
        (
            insert_after(
                CONF,
                "transport: udp\n",
                "    interface {\n        linknumber: 0\n        mcastaddr: 239.192.20.1\n    }\n",
            ),
            own_corosync_conf("db2", "239.192.20.1", "239.192.20.2"),
        ),
    ),
)
_SWITCH_FAULTS = (
    Fault(
        layouts.CATALYST,
        "wrong-access-vlan",
        (
            replace(
                "cat1.cfg", "pve2 eno3\n switchport access vlan 50", "pve2 eno3\n switchport access vlan 100"
            ),
        ),
    ),
    Fault(
        layouts.CATALYST,
        "access-list",
        (*ACCESS_LIST, replace("cat1.cfg", "range 5404 5412", "range 5504 5512")),
    ),
    Fault(
        layouts.CATALYST,
        "switch-without-jumbo-frames",
        (insert_after(INTERFACES, "10.51.50.1<n>/24\n", "\tmtu 9000\n"),),
    ),
    Fault(
        layouts.MIKROTIK,
        "bond-not-tagged",
        (replace("crs.rsc", ",bond-pve3 vlan-ids=10\n", " vlan-ids=10\n"),),
    ),
    Fault(
        layouts.HEARTBEAT,
        "port-shut-down",
        (insert_after("acc-b.cfg", "db1 eno3 heartbeat\n", " shutdown\n"),),
    ),
    Fault(
        layouts.JUNIPER,
        "bond-in-wrong-vlan",
        (
            WITHOUT_FIREWALLD,
            append("ex1.conf", "set vlans backup vlan-id 40\n"),
            replace(
                "ex1.conf",
                "ae2 unit 0 family ethernet-switching vlan members servers",
                "ae2 unit 0 family ethernet-switching vlan members backup",
            ),
        ),
    ),
    Fault(
        layouts.ARISTA,
        "trunk-lacks-vlan",
        (
            replace("db3/etc/netplan/00-installer-config.yaml", "primary: eno1", "primary: eno2"),
            replace("leaf2.cfg", "allowed vlan 10\n", "allowed vlan 20\n"),
        ),
    ),
)
_HOST_FAULTS = (
    Fault(
        layouts.HOMELAB, "mistyped-address", (replace("pve3/etc/network/interfaces", "44.13/24", "44.31/24"),)
    ),
    Fault(
        layouts.MIKROTIK,
        "bridge-lacks-vlan",
        (replace("pve2/etc/network/interfaces", "vids 2-4094", "vids 100-200"),),
    ),
    Fault(
        layouts.MESH,
        "one-small-mtu",
        (
            insert_after(INTERFACES, "address 10.46.0.1<n>/24\n", "\tmtu 9000\n"),
            replace("pve2/etc/network/interfaces", "\tmtu 9000\n", ""),
        ),
    ),
    Fault(
        layouts.HEARTBEAT,
        "wrong-prefix",
        (replace("db2/etc/NetworkManager/system-connections/eno3.nmconnection", "0.12/24", "0.12/32"),),
    ),
)
_FIREWALL_FAULTS = (
    Fault(
        layouts.HOMELAB,
        "iptables-wrong-ports",
        (
            append("pve<n>/etc/iptables/rules.v4", _STATELESS_IPTABLES),
            replace("pve2/etc/iptables/rules.v4", "5404:5412", "5504:5512"),
        ),
    ),
    Fault(
        layouts.ARISTA,
        "nftables-drops-udp",
        (
            append("db<n>/etc/nftables.conf", NFTABLES),
            insert_before("db1/etc/nftables.conf", "\t\tct state", "\t\tudp dport 5000-5999 drop\n"),
        ),
    ),
    Fault(
        layouts.CATALYST,
        "host-firewall-drops-link",
        (
            CLUSTER_FIREWALL,
            append(
                "pve1/etc/pve/nodes/pve1/host.fw",
                "[RULES]\nIN DROP -source 10.51.50.0/24\nOUT DROP -dest 10.51.50.0/24\n",
            ),
        ),
    ),
)
_COROSYNC_FAULTS = (Fault(layouts.ARISTA, "other-cipher", (own_corosync_conf("db3", "aes256", "aes128"),)),)
FAULTS = {
    fault.name: fault
    for fault in (*MULTICAST_FAULTS, *_SWITCH_FAULTS, *_HOST_FAULTS, *_FIREWALL_FAULTS, *_COROSYNC_FAULTS)
}
