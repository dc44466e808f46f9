"""The rollouts whose runbooks the benchmark follows."""

import re
from dataclasses import dataclass
from pathlib import Path

from support.changes.rollouts import layouts
from support.changes.rollouts.edits import Edit, append, insert_after, insert_before, remove, replace
from support.changes.rollouts.layouts import (
    CONF,
    INTERFACES,
    NETPLAN,
    PROFILES,
    WITHOUT_FIREWALLD,
    Layout,
    profile,
    quorum,
    totem,
)


@dataclass(frozen=True, slots=True)
class Rollout:
    """A change of a layout. ``base`` edits both OLD and NEW, and ``old`` and ``new`` edit one of them.

    The cluster of a repair is not healthy in OLD.
    """

    layout: Layout
    title: str
    new: tuple[Edit, ...] = ()
    old: tuple[Edit, ...] = ()
    base: tuple[Edit, ...] = ()
    options: tuple[str, ...] = ()
    is_repair: bool = False

    @property
    def name(self) -> str:
        return f"{self.layout.name}-{self.title}"

    def write(self, folder: Path) -> None:
        """Write the sites "old" and "new". A changed corosync.conf gets the next version."""
        self.layout.write(folder / "old", self.base + self.old)
        self.layout.write(folder / "new", self.base + self.new)
        old, new = ((folder / name / CONF).read_text() for name in ("old", "new"))
        if old != new:
            new = re.sub(r"(?<=config_version: )\d+", lambda found: str(int(found[0]) + 1), new)
            (folder / "new" / CONF).write_text(new)


def _interface(name: str, address: str) -> Edit:
    return insert_before(
        INTERFACES, "source ", f"auto {name}\niface {name} inet static\n\taddress {address}\n\n"
    )


def _second_link(first: str, second: str) -> Edit:
    return insert_after(CONF, f"ring0_addr: {first}\n", f"    ring1_addr: {second}\n")


def _steps(*steps: str) -> tuple[str, ...]:
    return tuple(f"--step={step}" for step in steps)


_FULL_STOP = ("stop corosync on all", "apply corosync.conf", "start corosync on all")
_LINK_1 = insert_before(CONF, "  ip_version", "  interface {\n    linknumber: 1\n  }\n")
IPTABLES = """*filter
:INPUT DROP [0:0]
:FORWARD ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
-A INPUT -i lo -j ACCEPT
-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A INPUT -p icmp -j ACCEPT
-A INPUT -p igmp -j ACCEPT
-A INPUT -p udp -m udp --dport 5404:5412 -j ACCEPT
-A INPUT -p tcp -j ACCEPT
COMMIT
"""
_IP6TABLES = "*filter\n:INPUT DROP [0:0]\n-A INPUT -i lo -j ACCEPT\n-A INPUT -p ipv6-icmp -j ACCEPT\nCOMMIT\n"
NFTABLES = """table inet host {
\tchain input {
\t\ttype filter hook input priority 0; policy accept;
\t\tiifname "lo" accept
\t\tct state established,related accept
\t\tip protocol icmp accept
\t\ttcp dport { 22, 2224 } accept
\t\tudp dport 5405-5412 accept
\t\tdrop
\t}
}
"""
CLUSTER_FIREWALL = append("cluster.fw", "[OPTIONS]\nenable: 1\n\n[RULES]\nIN Ping(ACCEPT)\n")
ACCESS_LIST = (
    insert_before(
        "cat1.cfg",
        "end\n",
        "ip access-list extended COROSYNC\n permit udp 10.51.50.0 0.0.0.255 any range 5404 5412\n"
        " permit icmp any any\n deny ip any any\n!\n",
    ),
    insert_after("cat1.cfg", " switchport mode access\n", " ip access-group COROSYNC in\n"),
)
_QUORUM_DEVICE = """  device {
    model: net
    net {
      algorithm: ffsplit
      host: 192.168.44.5
      tls: on
    }
    votes: 1
  }
"""
_NEXUS_QUERIER = "vlan configuration 20\n  ip igmp snooping querier 10.50.20.2\n"
_HOST_FIREWALL = "pve<n>/etc/pve/nodes/pve<n>/host.fw"
_CATALYST_LAG = """ switchport trunk allowed vlan 10,100
 switchport mode trunk
 channel-group <n> mode active
"""

_HOMELAB = (
    Rollout(
        layouts.HOMELAB,
        "second-link",
        new=(_interface("eno2", "10.45.0.1<n>/24"), _second_link("192.168.44.1<n>", "10.45.0.1<n>"), _LINK_1),
    ),
    Rollout(layouts.HOMELAB, "token", new=(totem("token: 5000"),)),
    Rollout(layouts.HOMELAB, "reboot", options=_steps("restart pve1", "restart corosync on pve2")),
    Rollout(layouts.HOMELAB, "wait-for-all", new=(quorum("wait_for_all: 1"),)),
    Rollout(
        layouts.HOMELAB,
        "dedicated-network",
        new=(_interface("eno2", "10.45.0.1<n>/24"), replace(CONF, "192.168.44.1<n>", "10.45.0.1<n>")),
    ),
    Rollout(
        layouts.HOMELAB,
        "cluster-firewall",
        base=(CLUSTER_FIREWALL,),
        new=(append("cluster.fw", "IN ACCEPT -p tcp -dport 9100\n"),),
    ),
    Rollout(
        layouts.HOMELAB,
        "iptables",
        base=(
            append("pve<n>/etc/iptables/rules.v4", IPTABLES),
            append("pve<n>/etc/iptables/rules.v6", _IP6TABLES),
        ),
        new=(
            insert_before(
                "pve<n>/etc/iptables/rules.v4", "COMMIT", "-A INPUT -p udp -m udp --dport 161 -j ACCEPT\n"
            ),
            insert_before(
                "pve<n>/etc/iptables/rules.v6", "COMMIT", "-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT\n"
            ),
        ),
    ),
)
_CATALYST = (
    Rollout(
        layouts.CATALYST,
        "storage-vlan",
        base=(replace("cat1.cfg", "vlan 10,100\n", "vlan 10\n switchport trunk allowed vlan add 100\n"),),
        new=(
            insert_before("cat1.cfg", "vlan 50\n name", "vlan 30\n name storage\n!\n"),
            replace("cat1.cfg", "allowed vlan 10\n", "allowed vlan 10,30\n"),
            _interface("vmbr0.30", "10.51.30.1<n>/24"),
        ),
    ),
    Rollout(
        layouts.CATALYST,
        "vlan-move",
        new=(replace("cat1.cfg", "vlan 50\n", "vlan 60\n"),),
    ),
    Rollout(
        layouts.CATALYST,
        "jumbo-frames",
        new=(
            insert_after("cat1.cfg", "vtp mode transparent\n", "system mtu 9000\n"),
            insert_after(INTERFACES, "10.51.50.1<n>/24\n", "\tmtu 9000\n"),
        ),
    ),
    Rollout(
        layouts.CATALYST,
        "lacp-bond",
        new=(
            replace("cat1.cfg", "pve<n> eno2\n shutdown\n", "pve<n> eno2\n" + _CATALYST_LAG),
            replace(
                "cat1.cfg",
                "pve<n> eno1\n switchport trunk allowed vlan 10,100\n switchport mode trunk\n",
                "pve<n> eno1\n" + _CATALYST_LAG,
            ),
            insert_before(
                "cat1.cfg",
                "interface GigabitEthernet1/0/1\n",
                "interface Port-channel<n>\n switchport trunk allowed vlan 10,100\n switchport mode trunk\n"
                " spanning-tree portfast trunk\n!\n",
            ),
            replace(INTERFACES, "bridge-ports eno1", "bridge-ports bond0"),
            insert_before(
                INTERFACES,
                "auto vmbr0\n",
                "auto bond0\niface bond0 inet manual\n\tbond-slaves eno1 eno2\n\tbond-miimon 100\n"
                "\tbond-mode 802.3ad\n\n",
            ),
        ),
    ),
    Rollout(
        layouts.CATALYST,
        "access-list",
        base=ACCESS_LIST,
        new=(replace("cat1.cfg", "any range 5404 5412", "any range 5400 5420"),),
    ),
    Rollout(
        layouts.CATALYST,
        "host-firewall",
        base=(CLUSTER_FIREWALL,),
        new=(append(_HOST_FIREWALL, "[RULES]\nIN ACCEPT -p tcp -dport 9283\n"),),
    ),
)
_MIKROTIK = (
    Rollout(
        layouts.MIKROTIK,
        "second-link",
        new=(
            insert_before(
                "crs.rsc",
                "/ip address",
                "add bridge=bridge tagged=bond-pve1,bond-pve2,bond-pve3 vlan-ids=50\n",
            ),
            _interface("vmbr0.50", "10.44.50.1<n>/24"),
            _second_link("10.44.10.1<n>", "10.44.50.1<n>"),
            _LINK_1,
        ),
    ),
    Rollout(
        layouts.MIKROTIK,
        "lacp-rate",
        new=(
            replace("crs.rsc", "add mode=802.3ad", "add lacp-rate=1sec mode=802.3ad"),
            insert_after(INTERFACES, "bond-mode 802.3ad\n", "\tbond-lacp-rate 1\n"),
        ),
    ),
    Rollout(
        layouts.MIKROTIK,
        "jumbo-frames",
        new=(
            replace("crs.rsc", 'f0"\n', 'f0" l2mtu=9092\n'),
            replace("crs.rsc", 'f1"\n', 'f1" l2mtu=9092\n'),
            insert_after(INTERFACES, "bond-miimon 100\n", "\tmtu 9000\n"),
            insert_after(INTERFACES, "bridge-fd 0\n", "\tmtu 9000\n"),
            insert_after(INTERFACES, "gateway 10.44.10.1\n", "\tmtu 1500\n"),
        ),
    ),
)
_JUNIPER = (
    Rollout(
        layouts.JUNIPER,
        "firewalld",
        new=(
            insert_before(
                "db<n>/etc/firewalld/zones/public.xml",
                "  <forward/>",
                '  <port port="9100" protocol="tcp"/>\n',
            ),
        ),
    ),
    Rollout(
        layouts.JUNIPER,
        "jumbo-frames",
        base=(WITHOUT_FIREWALLD,),
        new=(
            insert_after("ex1.conf", '"db<n> bond0"\n', "set interfaces ae<n> mtu 9216\n"),
            insert_before(f"{PROFILES}/bond0.nmconnection", "[bond]", "[ethernet]\nmtu=9000\n\n"),
        ),
    ),
    Rollout(
        layouts.JUNIPER,
        "backup-vlan",
        base=(
            WITHOUT_FIREWALLD,
            replace("ex1.conf", "interface-mode access", "interface-mode trunk"),
            insert_after("ex1.conf", '"db<n> bond0"\n', "set interfaces ae<n> native-vlan-id 10\n"),
        ),
        new=(
            append("ex1.conf", "set vlans backup vlan-id 40\n"),
            append("ex1.conf", "set interfaces ae<n> unit 0 family ethernet-switching vlan members backup\n"),
            profile("bond0.40", 40, "10.47.40.1<n>/24", "vlan", "id=40\nparent=bond0\n"),
        ),
    ),
)
_MULTICAST = (
    Rollout(
        layouts.PVE_MULTICAST,
        "missing-querier",
        old=(replace("ex2200.conf", "set protocols igmp interface vlan.20 version 2\n", ""),),
        is_repair=True,
    ),
    Rollout(
        layouts.PVE_MULTICAST,
        "kronosnet",
        new=(
            replace(CONF, "  secauth: off\n  transport: udp\n", "  secauth: on\n"),
            replace(CONF, "    bindnetaddr: 10.49.20.11\n    ringnumber: 0\n", "    linknumber: 0\n"),
        ),
        options=_steps("stop ha", *_FULL_STOP, "start ha"),
    ),
    Rollout(
        layouts.PVE_MULTICAST,
        "snooping-off",
        new=(append("ex2200.conf", "set protocols igmp-snooping vlan cluster disable\n"),),
    ),
    Rollout(layouts.NEXUS, "missing-querier", old=(replace("core.cfg", _NEXUS_QUERIER, ""),), is_repair=True),
    Rollout(
        layouts.NEXUS,
        "second-querier",
        new=(insert_after("tor.cfg", "  name cluster\n", _NEXUS_QUERIER.replace("20.2", "20.3")),),
    ),
    Rollout(
        layouts.NEXUS,
        "querier-move",
        new=(
            replace("core.cfg", _NEXUS_QUERIER, ""),
            insert_after("tor.cfg", "  name cluster\n", _NEXUS_QUERIER.replace("20.2", "20.3")),
        ),
        options=_steps("apply tor", "apply core"),
    ),
    Rollout(
        layouts.NEXUS,
        "iptables",
        new=(remove("db<n>/etc/sysconfig/iptables"), append("db<n>/etc/sysconfig/iptables", IPTABLES)),
    ),
    Rollout(
        layouts.NEXUS,
        "unicast",
        new=(replace(CONF, "transport: udp", "transport: udpu"),),
        options=_steps(*_FULL_STOP),
    ),
)
_QDEVICE = (
    Rollout(layouts.QDEVICE, "add", old=(replace(CONF, _QUORUM_DEVICE, ""),)),
    Rollout(layouts.QDEVICE, "timeout", new=(insert_after(CONF, "model: net\n", "    timeout: 15000\n"),)),
    Rollout(
        layouts.QDEVICE,
        "maintenance",
        options=_steps(
            "stop corosync on pve1",
            "start corosync on pve1",
            "stop corosync on pve2",
            "start corosync on pve2",
        ),
    ),
)
_OTHERS = (
    Rollout(layouts.ARISTA, "switch-restarts", options=_steps("restart leaf1", "restart leaf2")),
    Rollout(
        layouts.ARISTA,
        "jumbo-frames",
        new=(insert_before(NETPLAN, "      addresses: [10.48.10.1<n>/", "      mtu: 9000\n"),),
    ),
    Rollout(
        layouts.ARISTA,
        "second-link",
        new=(
            *(
                insert_after(file, "   name servers\n!\n", "vlan 50\n   name corosync\n!\n")
                for file in ("leaf1.cfg", "leaf2.cfg")
            ),
            *(
                replace(file, "allowed vlan 10\n", "allowed vlan 10,50\n")
                for file in ("leaf1.cfg", "leaf2.cfg")
            ),
            *(
                replace(
                    file,
                    "   switchport access vlan 10\n",
                    "   switchport trunk native vlan 10\n   switchport trunk allowed vlan 10,50\n"
                    "   switchport mode trunk\n",
                )
                for file in ("leaf1.cfg", "leaf2.cfg")
            ),
            append(
                NETPLAN,
                "  vlans:\n    bond0.50:\n      id: 50\n      link: bond0\n"
                "      addresses: [10.48.50.1<n>/24]\n",
            ),
            _second_link("10.48.10.1<n>", "10.48.50.1<n>"),
        ),
    ),
    Rollout(
        layouts.ARISTA,
        "nftables",
        base=(append("db<n>/etc/nftables.conf", NFTABLES),),
        new=(insert_before("db<n>/etc/nftables.conf", "\t\tdrop\n", "\t\ttcp dport 9100 accept\n"),),
    ),
    Rollout(
        layouts.MESH,
        "jumbo-frames",
        new=(insert_after(INTERFACES, "address 10.46.0.1<n>/24\n", "\tmtu 9000\n"),),
    ),
    Rollout(
        layouts.MESH,
        "link-priority",
        new=(insert_after(CONF, "linknumber: 1\n", "    knet_link_priority: 10\n"),),
    ),
    Rollout(layouts.HEARTBEAT, "last-man-standing", new=(quorum("last_man_standing: 1"),)),
    Rollout(
        layouts.HEARTBEAT,
        "second-link",
        old=(
            replace(CONF, "        ring1_addr: 172.21.0.1<n>\n", ""),
            remove(f"{PROFILES}/eno3.nmconnection"),
        ),
    ),
    Rollout(
        layouts.HEARTBEAT,
        "bond-primary",
        new=(
            replace(
                f"{PROFILES}/bond0.nmconnection",
                "miimon=100\nmode=active-backup\nprimary=eno1",
                "miimon=50\nmode=active-backup\nprimary=eno2",
            ),
        ),
    ),
    Rollout(layouts.HEARTBEAT, "token", new=(totem("token: 10000"),)),
)
ROLLOUTS = {
    rollout.name: rollout
    for rollout in (*_HOMELAB, *_CATALYST, *_MIKROTIK, *_JUNIPER, *_MULTICAST, *_QDEVICE, *_OTHERS)
}
