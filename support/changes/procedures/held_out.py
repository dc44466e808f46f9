"""Ten procedures that were not used during development.

They were written from the user documentation, and their expected results were decided without running mcast.
"""

from support.changes.procedures.model import Procedure, Version
from support.sites.editing import Edit, Files, sub

_PVE = "Proxmox VE Administration Guide"
_RHEL = "Red Hat, Configuring and managing high availability clusters"
_INTERFACES = "pve?/etc/network/interfaces"
_PROFILES = "etc/NetworkManager/system-connections"
_ZONES = "db?/etc/firewalld/zones/public.xml"


def _remove(pattern: str) -> Edit:
    return lambda files: files.remove(pattern)


def _without_pve_node(number: int) -> tuple[Edit, ...]:
    return (
        _remove(f"pve{number}"),
        sub("corosync.conf", rf"^  node \{{\n    name: pve{number}\n(?:    .*\n)+  \}}\n", ""),
        sub("tor-?.cfg", rf"^interface \S+\n  description pve{number} .*\n(?:  .*\n)+\n", ""),
    )


# Variations of the Proxmox VE site.

_THREE_NODES = _without_pve_node(4)
_NO_CEPH = (
    _remove("ceph.conf"),
    sub("cluster.fw", r"^\[IPSET cephnet\]\n\n.*\n\n", ""),
    sub(_INTERFACES, r"^auto (?:ens2f\d|bond1)\n(?:.+\n)+\n", ""),
    sub("tor-?.cfg", r"^interface \S+\n  description .* ceph\n(?:  .*\n)+\n", ""),
)
_ONE_LINK = (
    sub("corosync.conf", r"^    ring1_addr: .*\n", ""),
    sub("corosync.conf", r"^  interface \{\n    linknumber: 1\n  \}\n", ""),
    sub(_INTERFACES, ", corosync link 1", ""),
)
_ONE_LINK_ON_THE_BOND = (
    *_ONE_LINK,
    sub("corosync.conf", r"10\.50\.0\.", "10.10.0."),
    sub(_INTERFACES, r"^auto eno1\n(?:.+\n)+", "iface eno1 inet manual\n"),
    sub("tor-a.cfg", r"^  description pve\d eno1 corosync\n(?:  .*\n)+", "  description spare\n  shutdown\n"),
)
_TWO_NODES_AND_QDEVICE = (
    *_THREE_NODES,
    *_without_pve_node(3),
    sub(
        "corosync.conf",
        r"^(?=  provider: corosync_votequorum)",
        "  device {\n    model: net\n    net {\n      algorithm: ffsplit\n"
        "      host: 10.10.0.40\n      tls: on\n    }\n    votes: 1\n  }\n",
    ),
    sub(
        "tor-b.cfg",
        r"^(?=interface Ethernet1/48)",
        "interface Ethernet1/40\n  description qnetd\n  switchport access vlan 10\n"
        "  spanning-tree port type edge\n\n",
    ),
)
_FIREWALL_ON = (
    sub("cluster.fw", "enable: 0", "enable: 1"),
    sub("cluster.fw", r"^IN Ping.*", r"\g<0>\nIN Ceph(ACCEPT) -source +cephnet"),
)

# Changes to the Proxmox VE site.

_LACP_OPTIONS = "\tbond-mode 802.3ad\n\tbond-xmit-hash-policy layer3+4\n\tbond-lacp-rate 1\n"
_BACKUP_OPTIONS = "\tbond-mode active-backup\n\tbond-primary ens1f0\n"
_TRUNK = "  switchport mode trunk\n  switchport trunk allowed vlan 10,100-102\n"
_EDGE_TRUNK = f"{_TRUNK}  spanning-tree port type edge trunk\n"
_PVE3_PORT = r"^(  description pve3 ens1f\d\n)(?:  .*\n)+"
_PVE3_ACTIVE_BACKUP = (
    sub("pve3/etc/network/interfaces", r"^\tbond-mode 802.3ad\n.*\n\tbond-lacp-rate 1\n", _BACKUP_OPTIONS),
    sub("tor-?.cfg", r"^interface port-channel13\n(?:  .*\n)+\n", ""),
    sub("tor-?.cfg", _PVE3_PORT, rf"\1{_EDGE_TRUNK}"),
)
_PVE3_LACP = (
    sub("pve3/etc/network/interfaces", _BACKUP_OPTIONS, _LACP_OPTIONS),
    sub("tor-?.cfg", _PVE3_PORT, rf"\1  lacp rate fast\n{_TRUNK}  channel-group 13 mode active\n"),
    sub(
        "tor-?.cfg",
        r"^(?=interface Ethernet1/3$)",
        f"interface port-channel13\n  description pve3 bond0\n{_EDGE_TRUNK}  vpc 13\n\n",
    ),
)
_ACCEPT_LACP = ("--accept", "interfaces", "--accept", "tor-a.cfg", "--accept", "tor-b.cfg")


def _new_vlan(number: int, name: str) -> tuple[Edit, ...]:
    return (
        sub("tor-?.cfg", r"^vlan 1,10,50,60,", rf"\g<0>{number},"),
        sub("tor-?.cfg", r"^  name ceph\n", rf"\g<0>vlan {number}\n  name {name}\n"),
    )


_REPLICATION_NETWORK = (
    *_new_vlan(61, "ceph-cluster"),
    sub("tor-?.cfg", r"^(  switchport access vlan 60\n  spanning-tree port type edge)$", r"\1 trunk"),
    sub(
        "tor-?.cfg",
        r"^  switchport access vlan 60$",
        "  switchport mode trunk\n  switchport trunk native vlan 60\n  switchport trunk allowed vlan 60-61",
    ),
    sub(
        _INTERFACES,
        r"^\taddress 10\.60\.0\.(\d+)/24\n(?:.+\n)+\n",
        r"\g<0>auto bond1.61\niface bond1.61 inet static\n"
        r"\taddress 10.61.0.\1/24\n\tmtu 9000\n#Ceph replication\n\n",
    ),
    sub("ceph.conf", "cluster_network = 10.60.0.0/24", "cluster_network = 10.61.0.0/24"),
)
_REPLICATION_IP_SET = sub("cluster.fw", r"^10\.60\.0\.0/24$", r"\g<0>\n10.61.0.0/24")

_MIGRATION_NETWORK = (
    *_new_vlan(70, "migration"),
    sub("tor-?.cfg", r"^(  description pve\d (?:bond0|ens1f\d)\n(?:  .*\n)*?.* allowed vlan 10),", r"\1,70,"),
    sub(
        _INTERFACES,
        r"^\taddress 10\.10\.0\.(\d+)/24\n(?:.+\n)+\n",
        r"\g<0>auto vmbr0.70\niface vmbr0.70 inet static\n\taddress 10.70.0.\1/24\n#migration\n\n",
    ),
)
_REPLACED_VLAN_LIST = sub(
    "tor-?.cfg", r"^(  description pve2 (?:bond0|ens1f\d)\n(?:  .*\n)*?.* allowed vlan) .*", r"\1 70"
)
_MIGRATION_FLOW = ("--flow", "tcp:10.70.0.0/24:22")

_TOKEN_COEFFICIENT = sub("corosync.conf", r"^  secauth: on\n", r"\g<0>  token_coefficient: 125\n")

# Variations of the Red Hat site.

_NO_RING1 = sub("corosync.conf", r"^ +ring1_addr: .*\n", "")
_NO_HEARTBEAT_PROFILES = _remove(f"db?/{_PROFILES}/eno3.nmconnection")
_HEARTBEAT_LINK_ONLY = (_NO_RING1, sub("corosync.conf", r"172\.20\.0\.", "172.21.0."))
_TWO_NODES_WITH_ONE_LINK = (
    _NO_RING1,
    _NO_HEARTBEAT_PROFILES,
    _remove("db3"),
    sub("corosync.conf", r"^    node \{\n.*\n        name: db3\n.*\n    \}\n\n", ""),
    sub("corosync.conf", r"^    provider: corosync_votequorum\n", r"\g<0>    two_node: 1\n"),
    sub("acc-?.cfg", r"^interface \S+\n description (?:db3 .*|.* heartbeat)\n(?: .*\n)+!\n", ""),
)
_HEARTBEAT_ON_ONE_SWITCH = sub("acc-?.cfg", "allowed vlan 20,21", "allowed vlan 20")

# Changes to the Red Hat site.

_ADD_LINK_1 = sub(
    "corosync.conf", r"^( +)ring0_addr: 172\.21\.0\.(\d+)\n", r"\g<0>\1ring1_addr: 172.20.0.\2\n"
)
_MOVED_LINK = (_ADD_LINK_1, sub("corosync.conf", r"^ +ring0_addr: .*\n", ""), _NO_HEARTBEAT_PROFILES)

_HEARTBEAT_ON_BOTH_SWITCHES = sub(
    "acc-?.cfg", r"^( description acc-. .*\n switchport trunk allowed vlan 20)$", r"\1,21"
)


def _restrict_cluster_ports(*subnets: str) -> tuple[Edit, ...]:
    rules = ""
    for subnet in subnets:
        rules += (
            f'  <rule family="ipv4">\n    <source address="{subnet}"/>\n'
            '    <service name="high-availability"/>\n    <accept/>\n  </rule>\n'
        )
    return (
        sub(_ZONES, r'^  <service name="high-availability"/>\n', ""),
        sub(_ZONES, r"^(?=  <forward/>)", rules),
    )


_ACCEPT_FIREWALLS = (
    "--accept-loss",
    "db1:firewall",
    "--accept-loss",
    "db2:firewall",
    "--accept-loss",
    "db3:firewall",
)


def _bond_heartbeat(files: Files) -> None:
    """Move each heartbeat address to an active-backup bond, whose second card is connected to acc-a."""
    for node in (1, 2, 3):
        folder = f"db{node}/{_PROFILES}"
        files.remove(f"{folder}/eno3.nmconnection")
        for suffix in ("", "-port1", "-port2"):
            text = files.read(f"{folder}/bond0{suffix}.nmconnection")
            for old, new in (("bond0", "bond1"), ("eno1", "eno3"), ("eno2", "eno4"), ("-8000-", "-8001-")):
                text = text.replace(old, new)
            files.write(f"{folder}/bond1{suffix}.nmconnection", text)
        files.substitute(
            f"{folder}/bond1.nmconnection",
            r"^address1=.*\ndns=.*\nmethod=manual\n",
            f"address1=172.21.0.1{node}/24\nmethod=manual\nnever-default=true\n",
        )
        port = (
            f"interface GigabitEthernet1/0/1{node}\n description db{node} eno4 heartbeat\n"
            " switchport access vlan 21\n switchport mode access\n spanning-tree portfast\n!\n"
        )
        files.substitute("acc-a.cfg", r"^(?=interface GigabitEthernet1/0/47)", port)


def _tag_server_vlan(files: Files) -> None:
    """Move the address of each bond to a VLAN interface, and turn the switch ports into trunks."""
    for node in (1, 2):
        folder = f"db{node}/{_PROFILES}"
        addresses = files.read(f"{folder}/bond0.nmconnection").partition("[ipv4]")[2]
        files.write(
            f"{folder}/bond0.20.nmconnection",
            f"[connection]\nid=bond0.20\nuuid=00000000-0000-4000-8000-0000000000{node}4\ntype=vlan\n"
            f"interface-name=bond0.20\n\n[vlan]\nflags=1\nid=20\nparent=bond0\n\n[ipv4]{addresses}",
        )
        files.substitute(
            f"{folder}/bond0.nmconnection", r"^address1=.*\ndns=.*\nmethod=manual\n", "method=disabled\n"
        )
    files.substitute(
        "acc-?.cfg",
        r"^ switchport access vlan 20\n switchport mode access\n spanning-tree portfast\n",
        " switchport trunk allowed vlan 20\n switchport mode trunk\n spanning-tree portfast trunk\n",
    )


_DB1_PORTS = "apply acc-a for db1 + apply acc-b for db1"
_DB2_PORTS = "apply acc-a for db2 + apply acc-b for db2"

PROCEDURES = (
    Procedure(
        name="rolling-reboot",
        source=f"{_PVE}, Node Maintenance",
        site="pve",
        preparation=_THREE_NODES,
        mistake="the second node is shut down before the first node is back",
        correct=Version(
            steps=(
                "power off pve1",
                "power on pve1",
                "power off pve2",
                "power on pve2",
                "restart pve3 for 30s",
            )
        ),
        mistaken=Version(
            steps=(
                "power off pve1",
                "power off pve2",
                "power on pve1",
                "power on pve2",
                "restart pve3 for 30s",
            )
        ),
    ),
    Procedure(
        name="convert-bond-to-lacp",
        source=f"{_PVE}, Linux Bond",
        site="pve",
        preparation=(*_THREE_NODES, *_NO_CEPH, *_ONE_LINK_ON_THE_BOND, *_PVE3_ACTIVE_BACKUP),
        mistake="the switch ports require LACP while the node is still a cluster member with its old bond",
        correct=Version(
            edits=_PVE3_LACP,
            steps=("stop corosync on pve3", "apply tor-a tor-b", "apply pve3", "start corosync on pve3"),
            options=_ACCEPT_LACP,
        ),
        mistaken=Version(
            edits=_PVE3_LACP,
            steps=("apply tor-a tor-b", "stop corosync on pve3", "apply pve3", "start corosync on pve3"),
            options=_ACCEPT_LACP,
        ),
    ),
    Procedure(
        name="separate-ceph-cluster-network",
        source=f"{_PVE}, Change the Ceph Cluster Network",
        site="pve",
        preparation=(*_THREE_NODES, *_FIREWALL_ON),
        mistake="the new subnet is missing from the IP set of the firewall",
        correct=Version(
            edits=(*_REPLICATION_NETWORK, _REPLICATION_IP_SET), options=("--accept", "ceph.conf")
        ),
        mistaken=Version(edits=_REPLICATION_NETWORK, options=("--accept", "ceph.conf")),
    ),
    Procedure(
        name="add-migration-network",
        source=f"{_PVE}, Migration Network",
        site="pve",
        preparation=(*_TWO_NODES_AND_QDEVICE, *_NO_CEPH),
        mistake="the keyword add is omitted, so the new VLAN replaces the allowed VLANs of one node's trunk",
        correct=Version(edits=_MIGRATION_NETWORK, options=_MIGRATION_FLOW),
        mistaken=Version(edits=(*_MIGRATION_NETWORK, _REPLACED_VLAN_LIST), options=_MIGRATION_FLOW),
    ),
    # The guide only disarms HA. Corosync is stopped too, because a running node must keep its quorum.
    Procedure(
        name="disarm-ha-for-network-outage",
        source=f"{_PVE}, Disarming HA for Cluster Maintenance",
        site="pve",
        preparation=(*_THREE_NODES, *_NO_CEPH, *_ONE_LINK),
        mistake="the switch of the only corosync link restarts before HA is disarmed",
        correct=Version(
            steps=(
                "stop ha",
                "stop corosync on all",
                "restart tor-a for 70s",
                "start corosync on all",
                "start ha",
            )
        ),
        mistaken=Version(
            steps=(
                "restart tor-a for 70s",
                "stop ha",
                "stop corosync on all",
                "start corosync on all",
                "start ha",
            )
        ),
    ),
    Procedure(
        name="lower-token-coefficient",
        source=f"{_PVE}, Changing the Token Coefficient",
        site="pve",
        mistake="an outdated copy of the file is edited, so config_version decreases",
        correct=Version(
            edits=(_TOKEN_COEFFICIENT, sub("corosync.conf", "config_version: 7", "config_version: 8")),
            options=("--accept", "corosync.conf"),
        ),
        mistaken=Version(
            edits=(_TOKEN_COEFFICIENT, sub("corosync.conf", "config_version: 7", "config_version: 6")),
            options=("--accept", "corosync.conf"),
        ),
    ),
    Procedure(
        name="move-single-link",
        source=f"{_RHEL}, Modifying the link addresses in a cluster with a single link",
        site="rhel",
        preparation=_HEARTBEAT_LINK_ONLY,
        mistake="the old addresses are removed before corosync has loaded the new link",
        correct=Version(
            edits=_MOVED_LINK,
            interim=(_ADD_LINK_1,),
            steps=(
                "apply corosync.conf from interim",
                "reload corosync",
                "apply corosync.conf",
                "reload corosync",
                "apply db1 db2 db3",
            ),
        ),
        mistaken=Version(
            edits=_MOVED_LINK,
            interim=(_ADD_LINK_1,),
            steps=(
                "apply corosync.conf from interim",
                "apply db1 db2 db3",
                "reload corosync",
                "apply corosync.conf",
                "reload corosync",
            ),
        ),
    ),
    Procedure(
        name="restrict-cluster-ports",
        source=f"{_RHEL}, Enabling ports for the High Availability Add-On",
        site="rhel",
        mistake="only the heartbeat subnet is allowed, although pcsd and link 0 use the server subnet",
        correct=Version(
            edits=_restrict_cluster_ports("172.20.0.0/24", "172.21.0.0/24"), options=_ACCEPT_FIREWALLS
        ),
        mistaken=Version(edits=_restrict_cluster_ports("172.21.0.0/24"), options=_ACCEPT_FIREWALLS),
    ),
    Procedure(
        name="bond-heartbeat-interface",
        source="Red Hat, Configuring and managing networking, Configuring a network bond",
        site="rhel",
        preparation=(_HEARTBEAT_ON_ONE_SWITCH,),
        mistake="the inter-switch trunk lacks the heartbeat VLAN, so the backup cards cannot take over",
        correct=Version(edits=(_bond_heartbeat, _HEARTBEAT_ON_BOTH_SWITCHES)),
        mistaken=Version(edits=(_bond_heartbeat,)),
    ),
    Procedure(
        name="tag-server-vlan",
        source="Red Hat, Networking Guide, Configure 802.1Q VLAN tagging",
        site="rhel",
        preparation=_TWO_NODES_WITH_ONE_LINK,
        mistake="the ports of both nodes become trunks at the start, which cuts off the active node",
        correct=Version(
            edits=(_tag_server_vlan,),
            steps=(
                "stop corosync on db2",
                _DB2_PORTS,
                "apply db2",
                "start corosync on db2",
                "stop corosync on db1",
                _DB1_PORTS,
                "apply db1",
                "start corosync on db1",
            ),
        ),
        mistaken=Version(
            edits=(_tag_server_vlan,),
            steps=(
                "stop corosync on db2",
                _DB2_PORTS,
                _DB1_PORTS,
                "apply db2",
                "start corosync on db2",
                "stop corosync on db1",
                "apply db1",
                "start corosync on db1",
            ),
        ),
    ),
)
