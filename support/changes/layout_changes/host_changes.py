"""Changes to the addresses, VLAN tags, bonds and firewalls of each layout's hosts, and to corosync.conf."""

from collections.abc import Iterator

from support.changes.layout_changes.model import Change, Parameters, harmful, harmless, unlabelled
from support.changes.layout_changes.switch_changes import below
from support.sites.editing import Edit, append, sub, write

NEXT_VERSION = sub("**/corosync.conf", "config_version: 3", "config_version: 4")
ACCEPT_COROSYNC = "-p udp -m multiport --dports 5404:5412 -j ACCEPT"
ACCEPT_MULTICAST = "-m addrtype --dst-type MULTICAST -j ACCEPT"
ACCEPT_SERVICES = (
    "-m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT",
    "-i lo -j ACCEPT",
    "-p icmp -j ACCEPT",
    "-p tcp -m multiport --dports 22,2224,3300,6789,6800:7300,8006 -j ACCEPT",
)
_PACEMAKER_LAYOUTS = ("centos-multicast", "netplan-aruba", "rhel-juniper")


def host_folder(layout: str, node: int) -> str:
    """Return the folder that represents the root directory of a node."""
    if layout == "collected":
        return f"mcast-pve{node}/files"
    return f"db{node}" if layout in _PACEMAKER_LAYOUTS else f"pve{node}"


def input_rules(layout: str, node: int, *rules: str) -> Edit:
    """Return the edit that replaces a node's iptables rule set with rules for the INPUT chain."""
    lines = ["*filter", ":INPUT ACCEPT [0:0]", ":FORWARD ACCEPT [0:0]", ":OUTPUT ACCEPT [0:0]"]
    lines += [f"-A INPUT {rule}" for rule in rules]
    file = "etc/sysconfig/iptables" if layout == "centos-multicast" else "etc/iptables/rules.v4"
    return write(f"{host_folder(layout, node)}/{file}", "\n".join((*lines, "COMMIT", "")))


def host_changes(layout: str, values: Parameters) -> Iterator[Change]:
    """Yield the changes to the network configuration of one node."""
    folder = host_folder(layout, values.node)
    if layout == "centos-multicast":
        yield from _ifcfg(f"{folder}/etc/sysconfig/network-scripts/ifcfg-em1", values)
    elif layout == "netplan-aruba":
        yield from _netplan(f"{folder}/etc/netplan/*.yaml", values)
    elif layout == "rhel-juniper":
        yield from _network_manager(f"{folder}/etc/NetworkManager/system-connections/bond0.nm*", values)
    else:
        yield from _ifupdown(f"{folder}/etc/network/interfaces", values)
        yield from _ifupdown_layers(layout, f"{folder}/etc/network/interfaces", values)


def _wrong_address(file: str, node: int) -> Edit:
    """Return the edit that mistypes the last octet of each of a node's addresses."""
    return sub(file, rf"(\d+\.\d+\.\d+)\.1{node}\b", rf"\1.11{node}")


def _ifcfg(file: str, values: Parameters) -> Iterator[Change]:
    yield harmless("add-address", append(file, f"IPADDR1=172.20.0.{values.node}\nPREFIX1=24\n"))
    yield harmful("mistyped-address", _wrong_address(file, values.node))
    yield harmful("not-started-at-boot", sub(file, "ONBOOT=yes", "ONBOOT=no"))


def _netplan(file: str, values: Parameters) -> Iterator[Change]:
    yield harmless("add-address", sub(file, r"/24\]", f"/24, 172.20.0.{values.node}/24]"))
    yield harmless("other-primary-member", sub(file, "primary: eno1", "primary: eno2"))
    yield harmful("mistyped-address", _wrong_address(file, values.node))
    yield unlabelled("host-mtu", below(file, "    bond0:", f"      mtu: {values.mtu}"))


def _network_manager(file: str, values: Parameters) -> Iterator[Change]:
    yield harmless("add-address", below(file, "address1=.*", f"address2=172.20.0.{values.node}/24"))
    yield harmless("fast-lacp-on-host", below(file, "miimon=100", "lacp_rate=fast"))
    yield harmful("mistyped-address", _wrong_address(file, values.node))
    yield harmful("bond-without-lacp", sub(file, "mode=802.3ad", "mode=active-backup"))


def _ifupdown(file: str, values: Parameters) -> Iterator[Change]:
    bridge = (
        f"\nauto vmbr9\niface vmbr9 inet static\n\taddress 172.20.{values.node}.1\n"
        "\tnetmask 255.255.255.0\n\tbridge_ports none\n\tbridge_stp off\n\tbridge_fd 0\n"
    )
    yield harmless("add-internal-bridge", append(file, bridge))
    yield harmful("mistyped-address", _wrong_address(file, values.node))


def _ifupdown_layers(layout: str, file: str, values: Parameters) -> Iterator[Change]:
    """Yield the changes that depend on the bonds, bridges and VLAN interfaces of a layout."""
    jumbo = f"\tmtu {values.mtu}"
    if layout in {"homelab-single-nic", "collected", "qdevice-netgear"}:
        yield harmful("bridge-without-port", sub(file, "bridge-ports eno1", "bridge-ports none"))
        yield harmless("forward-delay", sub(file, "bridge-fd 0", "bridge-fd 2"))
    if layout in {"lacp-mikrotik", "two-links-catalyst"}:
        yield harmless("restrict-bridge-vlans", sub(file, "2-4094", f"10 100 {values.vlan}"))
        yield harmful("wrong-tag", sub(file, r"vmbr0\.10", "vmbr0.100"))
    if layout == "lacp-mikrotik":
        yield harmless("hash-policy", sub(file, r"layer2\+3", "layer3+4"))
    if layout == "two-links-catalyst":
        # The switch keeps its MTU of 1500 bytes.
        yield unlabelled("host-mtu", below(file, "iface eno3 inet static", jumbo))
    if layout == "ovs-procurve":
        yield harmless("fast-lacp-on-host", sub(file, "lacp=active", r"\g<0> other_config:lacp-time=fast"))
        yield harmful("wrong-tag", sub(file, "tag=50", f"tag={values.vlan}"))
    if layout == "mesh-routed":
        yield harmful("missing-route", sub(file, r"^\t(up|down) ip route .*( dev ens1f1|del .*)\n", ""))
    if layout == "mesh-broadcast":
        yield harmless("faster-link-monitoring", sub(file, "bond-miimon 100", "bond-miimon 50"))
        yield harmful("mesh-bond-not-broadcast", sub(file, "bond-mode broadcast", "bond-mode active-backup"))
        yield unlabelled("host-mtu", below(file, "iface bond0 inet static", jumbo))
    if layout == "mesh-rstp":
        yield harmless("path-cost", sub(file, "rstp-path-cost=150", "rstp-path-cost=200"))
        yield harmful("wrong-ceph-subnet", sub(file, r"address 10\.46\.0", "address 10.64.0"))


def firewall_changes(layout: str, values: Parameters) -> Iterator[Change]:
    """Yield the changes to the firewall of one node."""
    if layout == "rhel-juniper":
        zone = f"db{values.node}/etc/firewalld/zones/public.xml"
        yield harmless("close-cockpit", sub(zone, r'.*"cockpit".*\n', ""))
        yield harmless("open-port", below(zone, ".*<short>.*", '  <port port="9100" protocol="tcp"/>'))
        yield harmful("close-cluster-ports", sub(zone, r'.*"high-availability".*\n', ""))
        return

    def rules(*lines: str) -> Edit:
        return input_rules(layout, values.node, *lines)

    yield harmless("drop-rpcbind", rules("-p udp --dport 111 -j DROP", "-p tcp --dport 111 -j DROP"))
    yield harmless("allow-list", rules(*ACCEPT_SERVICES, ACCEPT_COROSYNC, ACCEPT_MULTICAST, "-j DROP"))
    yield harmful("drop-udp-range", rules("-p udp --dport 5000:6000 -j DROP"), repair=[rules()])
    ssh_from_office = rules("-p tcp --dport 22 ! -s 198.51.100.0/24 -j DROP")
    yield harmful("ssh-only-from-office", ssh_from_office, repair=[rules()])
    # Connection tracking may accept the packets of the other nodes as replies.
    yield unlabelled("allow-list-without-corosync", rules(*ACCEPT_SERVICES, "-j DROP"))


def cluster_changes(layout: str, values: Parameters) -> Iterator[Change]:
    """Yield the changes to corosync.conf or cluster.conf."""
    token_ms = 2000 * (values.node + 1)
    if layout == "pve3-cman":
        version = sub("cluster.conf", 'config_version="4"', 'config_version="5"')
        totem = below("cluster.conf", "  <cman .*", f'  <totem token="{10 * token_ms}"/>')
        yield harmless("token-timeout", version, totem)
        return
    file = "**/corosync.conf"
    versions = [] if layout in _PACEMAKER_LAYOUTS else [NEXT_VERSION]
    yield harmless("token-timeout", *versions, below(file, "totem {", f"  token: {token_ms}"))
    if layout != "rhel-juniper":
        mistyped = sub(file, rf"(ring0_addr: .*)\.1{values.node}$", rf"\1.11{values.node}")
        yield harmful("mistyped-ring-address", *versions, mistyped, repair=None)
