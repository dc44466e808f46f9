"""The ten procedures that were used during development."""

from support.changes.procedures.model import Procedure, Version
from support.sites.editing import Files, sub

_PVE = "Proxmox VE Administration Guide"
_RHEL = "Red Hat, Configuring and managing high availability clusters"
_INTERFACES = "pve?/etc/network/interfaces"
_NEXT_VERSION = sub("corosync.conf", "config_version: 7", "config_version: 8")

_THIRD_LINK = (
    _NEXT_VERSION,
    sub("corosync.conf", r"^    ring1_addr: 10.10.0.(\d+)$", r"\g<0>\n    ring2_addr: 10.60.0.\1"),
)
_FIREWALL_ON = sub("cluster.fw", "enable: 0", "enable: 1")
_CEPH_RULE = sub("cluster.fw", r"^IN Ping.*", r"\g<0>\nIN Ceph(ACCEPT) -source +cephnet")
_JUMBO_HOSTS = sub(_INTERFACES, r"^\taddress 10.50.0.\d+/24$", r"\g<0>\n\tmtu 9000")
_JUMBO_PORTS = sub("tor-a.cfg", r"^  description pve\d eno1 corosync$", r"\g<0>\n  mtu 9216")
_NEW_SUBNET = (
    _NEXT_VERSION,
    sub(_INTERFACES, r"10\.50\.0\.", "10.51.0."),
    sub("corosync.conf", r"10\.50\.0\.", "10.51.0."),
)
_UDPU = (
    sub("corosync.conf", r"^ *crypto_.*\n", ""),
    sub("corosync.conf", r"^ *ring1_addr.*\n", ""),
    sub("corosync.conf", "transport: knet", "transport: udpu"),
)
_TO_KNET = (sub("corosync.conf", "transport: udpu", "transport: knet"),)
_NODE_4 = """\
    node {
        ring0_addr: 172.20.0.14
        ring1_addr: 172.21.0.14
        name: db4
        nodeid: 4
    }
"""
_HEARTBEAT_VLAN = (
    sub("acc-b.cfg", r"^vlan 21$", "vlan 31"),
    sub("acc-b.cfg", "access vlan 21", "access vlan 31"),
)
_DEVICE = sub(
    "corosync.conf",
    r"^    provider: corosync_votequorum$",
    r"\g<0>\n    device {\n        model: net\n        net {\n            host: 172.20.0.40\n"
    r"            algorithm: lms\n        }\n    }",
)


def _add_node(heartbeat_vlan: int) -> tuple:
    def edit(files: Files) -> None:
        files.copy("db3", "db4")
        files.write("db4/etc/hostname", "db4\n")
        for profile in ("bond0", "eno3"):
            files.substitute(
                f"db4/etc/NetworkManager/system-connections/{profile}.nmconnection", r"\.0\.13/", ".0.14/"
            )
        files.substitute("corosync.conf", r"^        nodeid: 3\n    \}\n", r"\g<0>\n" + _NODE_4)
        for switch, port, card, vlan in (
            ("a", 4, "eno1", 20),
            ("b", 4, "eno2", 20),
            ("b", 14, "eno3", heartbeat_vlan),
        ):
            block = (
                f"interface GigabitEthernet1/0/{port}\n description db4 {card}\n switchport access "
                f"vlan {vlan}\n"
                " switchport mode access\n spanning-tree portfast\n!\n"
            )
            files.substitute(f"acc-{switch}.cfg", r"^(?=interface GigabitEthernet1/0/47)", block)

    return (edit,)


def _device_port(vlan: int) -> tuple:
    block = (
        f"interface GigabitEthernet1/0/40\n description qnetd\n switchport access vlan {vlan}\n"
        " switchport mode access\n spanning-tree portfast\n!\n"
    )
    return (_DEVICE, sub("acc-b.cfg", r"^(?=interface GigabitEthernet1/0/47)", block))


_REMOVE_NODE = (_NEXT_VERSION, sub("corosync.conf", r"^  node \{\n    name: pve4\n(?:    .*\n)+  \}\n", ""))

PROCEDURES = (
    Procedure(
        name="add-redundant-link",
        source=f"{_PVE}, Adding Redundant Links To An Existing Cluster",
        site="pve",
        mistake="one address has a typing error",
        correct=Version(edits=_THIRD_LINK),
        mistaken=Version(edits=(*_THIRD_LINK, sub("corosync.conf", "10.60.0.13", "10.60.0.31"))),
    ),
    Procedure(
        name="enable-firewall",
        source=f"{_PVE}, Enabling the Firewall",
        site="pve",
        mistake="the rule for Ceph is missing",
        correct=Version(edits=(_FIREWALL_ON, _CEPH_RULE)),
        mistaken=Version(edits=(_FIREWALL_ON,)),
    ),
    Procedure(
        name="jumbo-frames",
        source=f"{_PVE}, Network Configuration",
        site="pve",
        mistake="the switch ports keep their MTU",
        correct=Version(edits=(_JUMBO_HOSTS, _JUMBO_PORTS)),
        mistaken=Version(edits=(_JUMBO_HOSTS,)),
    ),
    Procedure(
        name="renumber-cluster-network",
        source=f"{_PVE}, Separate After Cluster Creation",
        site="pve",
        mistake="corosync is restarted on all nodes at once",
        correct=Version(edits=_NEW_SUBNET),
        mistaken=Version(
            edits=_NEW_SUBNET,
            steps=("apply pve1 pve2 pve3 pve4", "apply corosync.conf", "restart corosync on all"),
        ),
    ),
    Procedure(
        name="remove-node",
        source=f"{_PVE}, Remove a Cluster Node",
        site="pve",
        mistake="the node is deleted while it is running",
        correct=Version(edits=_REMOVE_NODE, steps=("stop corosync on pve4", "apply corosync.conf")),
        mistaken=Version(edits=_REMOVE_NODE, steps=("apply corosync.conf", "stop corosync on pve4")),
    ),
    Procedure(
        name="switch-firmware",
        source=f"{_PVE}, Corosync Redundancy",
        site="pve",
        mistake="both switches restart at the same time",
        correct=Version(steps=("restart tor-a", "restart tor-b")),
        mistaken=Version(steps=("restart tor-a tor-b",)),
    ),
    Procedure(
        name="change-transport",
        source=f"{_RHEL}, Modifying the corosync.conf file",
        site="rhel",
        preparation=_UDPU,
        mistake="the nodes are restarted one at a time",
        correct=Version(
            edits=_TO_KNET, steps=("stop corosync on all", "apply corosync.conf", "start corosync on all")
        ),
        mistaken=Version(
            edits=_TO_KNET, steps=("apply corosync.conf", *(f"restart corosync on db{n}" for n in (1, 2, 3)))
        ),
    ),
    Procedure(
        name="add-node",
        source=f"{_RHEL}, Adding cluster nodes",
        site="rhel",
        mistake="the heartbeat port of the new node is in the wrong VLAN",
        correct=Version(edits=_add_node(21)),
        mistaken=Version(edits=_add_node(20)),
    ),
    Procedure(
        name="add-quorum-device",
        source=f"{_RHEL}, Configuring a quorum device",
        site="rhel",
        mistake="the port of the quorum server is in the wrong VLAN",
        correct=Version(edits=_device_port(20)),
        mistaken=Version(edits=_device_port(21)),
    ),
    Procedure(
        name="move-heartbeat-vlan",
        source=f"{_RHEL}, Modifying a link in an existing cluster",
        site="rhel",
        mistake="one port stays in the deleted VLAN",
        correct=Version(edits=_HEARTBEAT_VLAN),
        mistaken=Version(
            edits=(
                *_HEARTBEAT_VLAN,
                sub("acc-b.cfg", r"(db3 eno3 heartbeat\n switchport access vlan) 31", r"\1 21"),
            )
        ),
    ),
)
