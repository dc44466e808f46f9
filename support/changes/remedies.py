"""The common remedies for lost multicast, each with a broken site and a plausible mistaken version.

The expected results are model-labelled.
"""

import shutil
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from support.sites.editing import Edit, Files, append, sub, write
from support.sites.layouts import LAYOUTS

EXAMPLE = Path(__file__).parents[2] / "examples/querier"


@dataclass(frozen=True, kw_only=True)
class Remedy:
    """A remedy. ``fault`` breaks the ``site``, and ``correct`` and ``mistaken`` edit the broken site.

    ``steps`` is the order of the rollout, if it is given. ``precautions`` lists the files for which
    ``check-change`` reports a precaution that the user must accept. ``probe`` is the output of a multicast
    test of the broken site. It is given if the fault depends on an unverified default of a switch.
    """

    name: str
    site: Path
    fault: Sequence[Edit] = ()
    correct: Sequence[Edit]
    mistaken: Sequence[Edit]
    steps: Sequence[str] = ()
    precautions: Sequence[str] = ()
    probe: str = ""

    def write(self, edits: Sequence[Edit], folder: Path, *, with_probe: bool = False) -> tuple[Path, Path]:
        """Write the broken site and an edited copy of it, and return both folders."""
        old = shutil.copytree(self.site, folder / "old")
        for edit in self.fault:
            edit(Files(old))
        new = shutil.copytree(old, folder / "new")
        for edit in edits:
            edit(Files(new))
        if with_probe and self.probe:
            (old / "omping.txt").write_text(self.probe)
        return old, new


def _lossy_omping(*peers: str) -> str:
    """Return the summary of a ten-minute omping test in which multicast stops after 260 s."""
    times = "min/avg/max/std-dev = 0.103/0.126/0.217/0.011"
    lines = []
    for peer in peers:
        lines.append(f"{peer} :   unicast, xmt/rcv/%loss = 600/600/0%, {times}\n")
        lines.append(f"{peer} : multicast, xmt/rcv/%loss = 600/260/56% (seq>=2 56%), {times}\n")
    return "".join(lines)


def _from_example(version: str) -> Edit:
    return lambda files: shutil.copytree(EXAMPLE / version, files.folder, dirs_exist_ok=True)


def _remove(pattern: str) -> Edit:
    return lambda files: files.remove(pattern)


# Proxmox VE on a Juniper EX. The cluster is in VLAN 20, and the guests are in VLAN 30.
_PROXMOX = LAYOUTS / "pve5-multicast"
_PROXMOX_PROBE = _lossy_omping("10.49.20.12", "10.49.20.13")
_NO_EX_QUERIER = sub("ex2200.conf", r"^set protocols igmp interface .*\n", "")
_EX_UPLINK = """\
set interfaces ge-0/0/23 description "{neighbour}"
set interfaces ge-0/0/23 unit 0 family ethernet-switching port-mode trunk
set interfaces ge-0/0/23 unit 0 family ethernet-switching vlan members cluster
set interfaces ge-0/0/23 unit 0 family ethernet-switching vlan members guests
"""
_SRX = """\
set version 12.1X46-D86
set system host-name srx240
set interfaces ge-0/0/1 description "ex2200 ge-0/0/23"
set interfaces ge-0/0/1 vlan-tagging
set interfaces ge-0/0/1 unit 20 vlan-id 20
set interfaces ge-0/0/1 unit 20 family inet address 10.49.20.1/24
set interfaces ge-0/0/1 unit 30 vlan-id 30
set interfaces ge-0/0/1 unit 30 family inet address 10.49.30.1/24
set security zones security-zone trust host-inbound-traffic protocols all
set security zones security-zone trust interfaces ge-0/0/1.20
set security zones security-zone trust interfaces ge-0/0/1.30
"""
_IOS_ROUTER = """\
version 15.4
hostname gateway
!
ip multicast-routing
!
interface GigabitEthernet0/1
 description ex2200 ge-0/0/23
 no ip address
!
interface GigabitEthernet0/1.20
 encapsulation dot1Q 20
 ip address 10.49.20.1 255.255.255.0
!
interface GigabitEthernet0/1.30
 encapsulation dot1Q 30
 ip address 10.49.30.1 255.255.255.0
!
end
"""
_BRIDGE_QUERIER = "\tpost-up ( echo 1 > /sys/devices/virtual/net/$IFACE/bridge/multicast_querier )\n"
_BRIDGE_ADDRESS = _BRIDGE_QUERIER.replace("multicast_querier", "multicast_query_use_ifaddr")
_BRIDGE_ROUTER = "\tpost-up ( echo 2 > /sys/devices/virtual/net/$IFACE/bridge/multicast_router )\n"
_ROUTER_PORT = "set protocols igmp-snooping vlan cluster interface ge-0/0/1.0 multicast-router-interface\n"
_FULL_STOP = (
    "stop ha",
    "stop corosync on pve1 pve2 pve3",
    "apply corosync.conf on pve1 pve2 pve3",
    "start corosync on pve1 pve2 pve3",
    "start ha",
)


def _behind_router(file: str, text: str, neighbour: str) -> list[Edit]:
    """Return the edits that move the gateway addresses from the EX to a router that sends no queries."""
    return [
        _NO_EX_QUERIER,
        sub("ex2200.conf", r"^set (interfaces vlan unit|vlans \w+ l3-interface) .*\n", ""),
        append("ex2200.conf", _EX_UPLINK.format(neighbour=neighbour)),
        write(file, text),
    ]


def _on_bridge(port: str, lines: str) -> Edit:
    """Return the edit that adds lines to the bridge of pve1 that contains a port."""
    return sub("pve1/etc/network/interfaces", rf"^\tbridge_ports {port}\n", rf"\g<0>{lines}")


# Pacemaker on CentOS, in VLAN 20. db1 and db2 are connected to sw1, and db3 is connected to sw2.
_CENTOS = LAYOUTS / "centos-multicast"
_CENTOS_PROBE = _lossy_omping("10.50.20.12", "10.50.20.13")
_NODES_BY_SWITCH = {"sw1": ("db1", "db2"), "sw2": ("db3",)}


@dataclass(frozen=True, kw_only=True)
class _Syntax:
    """The templates for the configuration of a switch that snoops and has no querier."""

    header: str
    port: str
    footer: str


_CATALYST = _Syntax(
    header="""\
version 15.2
hostname {name}
!
spanning-tree mode rapid-pvst
!
vlan 20
 name cluster
!
vlan 30
 name guests
!
""",
    port="""\
interface GigabitEthernet1/0/{number}
 description {node} em1
 switchport access vlan 20
 switchport mode access
 spanning-tree portfast
!
""",
    footer="""\
interface GigabitEthernet1/0/24
 description {peer} Gi1/0/24
 switchport mode trunk
!
end
""",
)
_FASTIRON = _Syntax(
    header="""\
Current configuration:
!
ver 08.0.30tT311
!
stack unit 1
  module 1 icx6450-24-port-management-module
!
vlan 1 name DEFAULT-VLAN by port
!
vlan 20 name cluster by port
 tagged ethe 1/1/24
 untagged ethe 1/1/1 to 1/1/2
!
vlan 30 name guests by port
 tagged ethe 1/1/24
!
hostname {name}
ip multicast passive
!
""",
    port="""\
interface ethernet 1/1/{number}
 port-name {node} em1
!
""",
    footer="""\
interface ethernet 1/1/24
 port-name {peer} 1/1/24
!
end
""",
)
_FASTPATH = _Syntax(
    header="""\
!Current Configuration:
!
!System Description "GSM7328Sv2 ProSafe 24G L3 Stackable Managed Switch, 10.0.0.53, B1.0.0.9"
!System Software Version "10.0.0.53"
!
hostname "{name}"
vlan database
vlan 20,30
vlan name 20 "cluster"
vlan name 30 "guests"
set igmp 20
set igmp 30
exit

configure
set igmp
""",
    port="""\
interface 1/0/{number}
description '{node} em1'
vlan pvid 20
vlan participation exclude 1
vlan participation include 20
exit

""",
    footer="""\
interface 1/0/24
description '{peer} 1/0/24'
vlan participation include 20
vlan tagging 20
exit

exit
""",
)


def _two_switches(syntax: _Syntax) -> list[Edit]:
    """Return the edits that replace the switches of the CentOS site."""
    edits = [_remove("*.cfg")]
    for name, peer in (("sw1", "sw2"), ("sw2", "sw1")):
        text = syntax.header.format(name=name)
        for number, node in enumerate(_NODES_BY_SWITCH[name], 1):
            text += syntax.port.format(number=number, node=node)
        edits.append(write(f"{name}.cfg", text + syntax.footer.format(peer=peer)))
    return edits


def _on_catalyst(pattern: str, *lines: str) -> Edit:
    return sub(pattern, r"^spanning-tree mode", "\n".join((*lines, r"\g<0>")))


# Without a router port, these switches flood once the memberships have expired, which would end the fault.
_CATALYSTS_WITHOUT_QUERIER = (
    *_two_switches(_CATALYST),
    _on_catalyst("sw*.cfg", "ip igmp snooping vlan 20 mrouter interface Gi1/0/24"),
)
# These switches flood a group without members. A lasting fault needs a querier and a node that ignores it.
_NETGEARS_WITH_SILENT_NODE = (
    *_two_switches(_FASTPATH),
    sub("sw1.cfg", r"^set igmp 20\n", r"\g<0>set igmp querier 20\nset igmp querier 20 address 10.50.20.2\n"),
    sub("sw1.cfg", r"^set igmp\n", r"\g<0>set igmp querier\nset igmp querier version 2\n"),
    sub("db2/etc/sysconfig/iptables", "^COMMIT", r"-A INPUT -p igmp -j DROP\n\g<0>"),
)

_IPTABLES = "db*/etc/sysconfig/iptables"
_DEFAULT_RULES = sub(
    _IPTABLES,
    "^COMMIT",
    """\
-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
-A INPUT -p icmp -j ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -p tcp -m state --state NEW -m multiport --dports 22,2224 -j ACCEPT
-A INPUT -j REJECT --reject-with icmp-host-prohibited
COMMIT""",
)
_MULTICAST_RULE = "-A INPUT -m addrtype --dst-type MULTICAST -j ACCEPT\n"
_PORT_RULE = "-A INPUT -p udp -m state --state NEW -m multiport --dports 5404,5405 -j ACCEPT\n"
_BOTH_RULES = sub(_IPTABLES, "^-A INPUT -j REJECT", rf"{_MULTICAST_RULE}{_PORT_RULE}\g<0>")
_NEXT_VERSION = sub("corosync.conf", "config_version: 3", "config_version: 4")
_NEXT_CMAN_VERSION = sub("cluster.conf", 'config_version="4"', 'config_version="5"')


def _cman_transport(transport: str) -> Edit:
    return sub("cluster.conf", 'authkey"/>', f'authkey" transport="{transport}"/>')


REMEDIES = (
    Remedy(
        name="querier-on-juniper-switch",
        site=EXAMPLE / "old",
        correct=[_from_example("new")],
        mistaken=[_from_example("mistaken")],
    ),
    Remedy(
        name="querier-on-cisco-switch",
        site=_CENTOS,
        fault=_CATALYSTS_WITHOUT_QUERIER,
        correct=[
            _on_catalyst("sw1.cfg", "ip igmp snooping querier address 10.50.20.2", "ip igmp snooping querier")
        ],
        mistaken=[
            _on_catalyst(
                "sw1.cfg",
                "ip igmp snooping vlan 30 querier address 10.50.20.2",
                "ip igmp snooping vlan 30 querier",
            )
        ],
    ),
    Remedy(
        name="querier-on-juniper-router",
        site=_PROXMOX,
        fault=_behind_router("srx240.conf", _SRX, "srx240 ge-0/0/1"),
        correct=[append("srx240.conf", "set protocols igmp interface ge-0/0/1.20 version 2\n")],
        mistaken=[append("srx240.conf", "set protocols igmp interface ge-0/0/1.30 version 2\n")],
    ),
    Remedy(
        name="querier-on-cisco-router",
        site=_PROXMOX,
        fault=_behind_router("gateway.cfg", _IOS_ROUTER, "gateway Gi0/1"),
        correct=[sub("gateway.cfg", r"^ ip address 10.49.20.1 .*\n", r"\g<0> ip pim sparse-mode\n")],
        mistaken=[sub("gateway.cfg", r"^ ip address 10.49.30.1 .*\n", r"\g<0> ip pim sparse-mode\n")],
    ),
    Remedy(
        name="querier-on-linux-bridge",
        site=_PROXMOX,
        fault=[_NO_EX_QUERIER],
        # By default, a bridge queries from 0.0.0.0, and the switch then relays no reports to it (RFC 4541,
        # section 2.1.1). The bridge of a node needs these reports, because it snoops too.
        correct=[_on_bridge("eth0", _BRIDGE_ROUTER + _BRIDGE_ADDRESS + _BRIDGE_QUERIER)],
        # The host drops queries from its own address, so its membership on its own bridge expires.
        mistaken=[_on_bridge("eth0", _BRIDGE_ADDRESS + _BRIDGE_QUERIER)],
    ),
    Remedy(
        name="querier-on-linux-bridge-at-router-port",
        site=_PROXMOX,
        # The switch relays reports to a static router port, so the default source address is sufficient.
        fault=[_NO_EX_QUERIER, append("ex2200.conf", _ROUTER_PORT)],
        correct=[_on_bridge("eth0", _BRIDGE_QUERIER)],
        mistaken=[_on_bridge("eth1", _BRIDGE_QUERIER)],
    ),
    Remedy(
        name="no-snooping-on-juniper",
        site=_PROXMOX,
        fault=[_NO_EX_QUERIER],
        correct=[sub("ex2200.conf", "igmp-snooping vlan all$", r"\g<0> disable")],
        mistaken=[append("ex2200.conf", "set protocols igmp-snooping vlan guests disable\n")],
        probe=_PROXMOX_PROBE,
    ),
    Remedy(
        name="no-snooping-on-cisco",
        site=_CENTOS,
        fault=_CATALYSTS_WITHOUT_QUERIER,
        correct=[_on_catalyst("sw*.cfg", "no ip igmp snooping")],
        mistaken=[_on_catalyst("sw*.cfg", "no ip igmp snooping vlan 30")],
        probe=_CENTOS_PROBE,
    ),
    Remedy(
        name="no-snooping-on-brocade",
        site=_CENTOS,
        fault=_two_switches(_FASTIRON),
        correct=[sub("sw*.cfg", r"^ip multicast passive\n", "")],
        mistaken=[sub("sw1.cfg", r"^ip multicast passive\n", "")],
        probe=_CENTOS_PROBE,
    ),
    Remedy(
        name="no-snooping-on-netgear",
        site=_CENTOS,
        fault=_NETGEARS_WITH_SILENT_NODE,
        correct=[sub("sw*.cfg", r"^set igmp.*\n", "")],
        mistaken=[sub("sw*.cfg", r"^set igmp 30\n", "")],
    ),
    Remedy(
        name="iptables-rule-order",
        site=_CENTOS,
        fault=[_DEFAULT_RULES],
        correct=[_BOTH_RULES],
        # "iptables -A" appends the rules after the REJECT rule.
        mistaken=[sub(_IPTABLES, "^COMMIT", rf"{_MULTICAST_RULE}{_PORT_RULE}\g<0>")],
    ),
    Remedy(
        name="iptables-igmp",
        site=_CENTOS,
        fault=[_DEFAULT_RULES],
        correct=[_BOTH_RULES],
        # The nodes still reject queries, so their memberships expire on the switch.
        mistaken=[sub(_IPTABLES, "^-A INPUT -j REJECT", rf"{_PORT_RULE}\g<0>")],
    ),
    Remedy(
        name="udpu-in-corosync-conf",
        site=_PROXMOX,
        fault=[_NO_EX_QUERIER],
        correct=[_NEXT_VERSION, sub("corosync.conf", r"^  secauth: on\n", r"\g<0>  transport: udpu\n")],
        # Corosync reads the transport only from the totem section itself.
        mistaken=[_NEXT_VERSION, sub("corosync.conf", r"ringnumber: 0\n", r"\g<0>    transport: udpu\n")],
        steps=_FULL_STOP,
        precautions=["corosync.conf"],
        probe=_PROXMOX_PROBE,
    ),
    Remedy(
        name="udpu-in-cluster-conf",
        site=LAYOUTS / "pve3-cman",
        fault=[_NO_EX_QUERIER],
        correct=[_NEXT_CMAN_VERSION, _cman_transport("udpu")],
        # The transport "udp" is the default, and uses multicast.
        mistaken=[_NEXT_CMAN_VERSION, _cman_transport("udp")],
        steps=_FULL_STOP,
        precautions=["cluster.conf"],
        probe=_PROXMOX_PROBE,
    ),
)
