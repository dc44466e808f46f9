"""A second set of model-labelled faults for repairs.py, chosen before the product was run on any of them.

The name of each case starts with "further-".
"""

from benchmarks.agreement.runbook_cases.faults import Fault, own_corosync_conf
from support.changes.rollouts import layouts
from support.changes.rollouts.edits import Edit, append, insert_after, insert_before, replace
from support.changes.rollouts.layouts import CONF, NETPLAN, WITHOUT_FIREWALLD, Layout
from support.changes.rollouts.rollouts import CLUSTER_FIREWALL, NFTABLES


def _variant(layout: Layout, suffix: str, *edits: Edit) -> Layout:
    """Return another healthy layout, which differs from ``layout`` by the edits."""
    return Layout(f"{layout.name}-{suffix}", layout.source, layout.stack, (*layout.edits, *edits))


def _corosync_vlan(file: str) -> tuple[Edit, ...]:
    """Add the tagged VLAN 50 to all ports of an Arista switch."""
    trunk = """   switchport trunk native vlan 10
   switchport trunk allowed vlan 10,50
   switchport mode trunk
"""
    return (
        insert_after(file, "   name servers\n!\n", "vlan 50\n   name corosync\n!\n"),
        replace(file, "allowed vlan 10\n", "allowed vlan 10,50\n"),
        replace(file, "   switchport access vlan 10\n", trunk),
    )


_MULTICAST_TRANSPORT = replace(
    CONF,
    "transport: knet\n    crypto_cipher: aes256\n    crypto_hash: sha256\n",
    "transport: udp\n    crypto_cipher: none\n    crypto_hash: none\n",
)
_ARISTA_QUERIER = "ip igmp snooping vlan 10 querier\nip igmp snooping vlan 10 querier address 10.48.10.2\n!\n"
_NETPLAN_VLAN = """  vlans:
    cluster:
      id: 50
      link: bond0
      addresses: [10.48.50.1<n>/24]
"""
_ARISTA_MULTICAST = _variant(
    layouts.ARISTA,
    "multicast",
    _MULTICAST_TRANSPORT,
    insert_before("leaf1.cfg", "spanning-tree mode", _ARISTA_QUERIER),
)
_JUNIPER_MULTICAST = _variant(layouts.JUNIPER, "multicast", WITHOUT_FIREWALLD, _MULTICAST_TRANSPORT)
_ARISTA_TAGGED = _variant(
    layouts.ARISTA,
    "tagged",
    *_corosync_vlan("leaf1.cfg"),
    *_corosync_vlan("leaf2.cfg"),
    append(NETPLAN, _NETPLAN_VLAN),
    insert_after(CONF, "ring0_addr: 10.48.10.1<n>\n", "        ring1_addr: 10.48.50.1<n>\n"),
)

_ACCESS_LIST_WITHOUT_IGMP = """ip access-list SERVERS
   10 permit icmp any any
   20 permit tcp 10.48.10.0/24 any
   30 permit udp 10.48.10.0/24 any
!
"""
# The last rule was added with "iptables -A", so it is never reached. The rules are stateless, because
# connection tracking would accept the packets of each peer as replies.
_IPTABLES_IN_WRONG_ORDER = """*filter
:INPUT ACCEPT [0:0]
:FORWARD ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
-A INPUT -p icmp -j ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -s 172.20.0.0/24 -p tcp -j ACCEPT
-A INPUT -j REJECT --reject-with icmp-host-prohibited
-A INPUT -p udp -m udp --dport 5404:5412 -j ACCEPT
COMMIT
"""
# Link 1 uses UDP port 5406.
_EGRESS_FILTER_FOR_ONE_LINK = """table inet egress {
\tchain output {
\t\ttype filter hook output priority 0; policy drop;
\t\toifname "lo" accept
\t\tct state established,related accept
\t\tip protocol icmp accept
\t\ttcp dport { 22, 443 } accept
\t\tudp dport { 53, 123, 5405 } accept
\t}
}
"""
_THIRD_NODE = """    node {
        ring0_addr: 10.48.10.13
        name: db3
        nodeid: 3
    }
"""

_MULTICAST_FAULTS = (
    Fault(
        layouts.NEXUS,
        "uplink-cuts-off-querier",
        (
            replace("tor.cfg", "vlan 1,20\n", "vlan 1,20,30\n"),
            # The keyword "add" was omitted when VLAN 30 was added to the trunk.
            replace("tor.cfg", "allowed vlan 20\n", "allowed vlan 30\n"),
        ),
    ),
    Fault(
        layouts.NEXUS,
        "long-query-interval",
        (insert_after("core.cfg", "querier 10.50.20.2\n", "  ip igmp snooping query-interval 600\n"),),
    ),
    Fault(
        _ARISTA_MULTICAST,
        "access-list-drops-reports",
        (
            insert_before("leaf1.cfg", "end\n", _ACCESS_LIST_WITHOUT_IGMP),
            insert_after("leaf1.cfg", "description db2 eno1\n", "   ip access-group SERVERS in\n"),
        ),
    ),
    Fault(
        _JUNIPER_MULTICAST,
        "snooping-switched-on",
        (append("ex1.conf", "set protocols igmp-snooping vlan servers\n"),),
    ),
    Fault(
        layouts.PVE_MULTICAST,
        "cluster-firewall-drops-groups",
        (CLUSTER_FIREWALL, append("cluster.fw", "IN DROP -dest 224.0.0.0/4 # silence mDNS and SSDP\n")),
    ),
)
_SWITCH_FAULTS = (
    Fault(layouts.CATALYST, "vlan-not-created", (replace("cat1.cfg", "vlan 50\n name corosync\n!\n", ""),)),
    Fault(
        layouts.CATALYST,
        "tagged-vlan-is-native",
        (insert_after("cat1.cfg", "description pve3 eno1\n", " switchport trunk native vlan 10\n"),),
    ),
    Fault(
        layouts.MIKROTIK,
        "bond-not-in-bridge",
        (replace("crs.rsc", "add bridge=bridge interface=bond-pve2\n", ""),),
    ),
)
_HOST_FAULTS = (
    Fault(
        layouts.MIKROTIK,
        "bond-without-lacp",
        (replace("pve3/etc/network/interfaces", "bond-mode 802.3ad", "bond-mode balance-rr"),),
    ),
    Fault(
        layouts.CATALYST, "interface-not-auto", (replace("pve2/etc/network/interfaces", "auto eno3\n", ""),)
    ),
    Fault(
        layouts.HOMELAB,
        "wrong-bridge-port",
        (replace("pve2/etc/network/interfaces", "bridge-ports eno1", "bridge-ports enp2s0"),),
    ),
    Fault(
        layouts.MESH,
        "route-on-wrong-adapter",
        (replace("pve2/etc/network/interfaces", "10.46.0.11/32 dev ens1f1", "10.46.0.11/32 dev ens1f0"),),
    ),
    Fault(
        _ARISTA_TAGGED,
        "wrong-vlan-id",
        (replace("db3/etc/netplan/00-installer-config.yaml", "id: 50", "id: 500"),),
    ),
    Fault(
        layouts.JUNIPER,
        "stale-hosts-entry",
        (WITHOUT_FIREWALLD, replace("db2/etc/hosts", "10.47.10.11 db1", "10.47.10.21 db1")),
    ),
)
_FIREWALL_FAULTS = (
    Fault(
        _ARISTA_TAGGED,
        "egress-filter-lacks-port",
        (append("db<n>/etc/nftables.conf", _EGRESS_FILTER_FOR_ONE_LINK),),
    ),
    Fault(
        layouts.HEARTBEAT,
        "accept-after-reject",
        (append("db<n>/etc/sysconfig/iptables", _IPTABLES_IN_WRONG_ORDER),),
    ),
    # The witness has the rules of a cluster node, which do not accept TCP port 5403.
    Fault(layouts.QDEVICE, "witness-drops-qnetd-port", (append("witness/etc/nftables.conf", NFTABLES),)),
)
_COROSYNC_FAULTS = (
    Fault(layouts.HEARTBEAT, "mistyped-link-address", (replace(CONF, "172.21.0.13", "172.12.0.13"),)),
    Fault(layouts.ARISTA, "stale-node-list", (own_corosync_conf("db1", _THIRD_NODE, ""),)),
    Fault(
        layouts.QDEVICE,
        "wrong-witness-address",
        (replace(CONF, "host: 192.168.44.5", "host: 192.168.44.50"),),
    ),
)
FURTHER_FAULTS = {
    f"further-{fault.name}": fault
    for fault in (*_MULTICAST_FAULTS, *_SWITCH_FAULTS, *_HOST_FAULTS, *_FIREWALL_FAULTS, *_COROSYNC_FAULTS)
}
