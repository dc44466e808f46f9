"""Changes to the VLANs, ports, LAGs and access lists of each layout's switches."""

from collections.abc import Callable, Iterator

from support.changes.layout_changes.model import Change, Parameters, harmful, harmless, unlabelled
from support.sites.editing import Edit, append, sub


def in_block(file: str, header: str, old: str, new: str) -> Edit:
    """Return the edit that replaces a pattern in the indented block below a header line."""
    return sub(file, rf"^({header}\n(?:[ \t].*\n)*?[ \t]+){old}", rf"\g<1>{new}")


def below(file: str, header: str, line: str) -> Edit:
    """Return the edit that inserts a line below a header line."""
    return sub(file, rf"^{header}\n", rf"\g<0>{line}\n")


def _catalyst(values: Parameters) -> Iterator[Change]:
    file, vlan = "cat1.cfg", values.vlan
    trunk = f"interface GigabitEthernet1/0/{values.node}"
    access = f"interface GigabitEthernet1/0/{values.node + 6}"
    new_vlan = sub(file, "^vlan 100$", rf"vlan {vlan}\n name lab\n!\n\g<0>")
    allowed = "switchport trunk allowed vlan"

    def access_list(entry: str) -> tuple[Edit, Edit]:
        text = f"ip access-list extended NODES\n {entry}\n permit ip any any\n!\nend"
        return sub(file, "^end$", text), below(file, access, " ip access-group NODES in")

    yield harmless("allow-vlan", new_vlan, sub(file, f"{allowed} 10,100", f"{allowed} 10,100,{vlan}"))
    yield harmless(
        "unused-native-vlan", new_vlan, below(file, trunk, f" switchport trunk native vlan {vlan}")
    )
    yield harmless("jumbo-frames", below(file, "vtp mode transparent", f"system mtu {values.mtu}"))
    yield harmless("acl-denies-telnet", *access_list("deny tcp any any eq telnet"))
    yield harmful(
        "replace-allowed-list", new_vlan, in_block(file, trunk, f"{allowed} .*", f"{allowed} {vlan}")
    )
    yield harmful("tagged-vlan-becomes-native", below(file, trunk, " switchport trunk native vlan 10"))
    yield harmful("wrong-access-vlan", in_block(file, access, "(switchport access vlan) 50", r"\2 100"))
    yield harmful("shut-down-port", below(file, access, " shutdown"))
    yield harmful("acl-denies-udp", *access_list("deny udp any any range 5000 6000"))


def _nexus(values: Parameters) -> Iterator[Change]:
    file, vlan, port = "tor.cfg", values.vlan, f"interface Ethernet1/{values.node}"
    new_vlan = sub(file, "^vlan 1,20$", f"vlan 1,20,{vlan}")

    yield harmless("allow-vlan", new_vlan, sub(file, "allowed vlan 20", f"allowed vlan 20,{vlan}"))
    yield harmless("jumbo-frames", below(file, port, "  mtu 9216"))
    yield harmful("wrong-access-vlan", new_vlan, in_block(file, port, "(.*access vlan) 20", rf"\2 {vlan}"))
    yield harmful("shut-down-port", in_block(file, port, "no shutdown", "shutdown"))


def _aruba_cx(values: Parameters) -> Iterator[Change]:
    vlan, port, uplink = values.vlan, f"interface 1/1/{values.node}", "interface 1/1/24"
    new_vlan = sub("cx1.cfg", "^spanning-tree$", rf"vlan {vlan}\n\g<0>")
    wrong_vlan = f"vlan access {vlan}"

    yield harmless("add-vlan", new_vlan)
    yield harmless("jumbo-frames", below("cx1.cfg", port, f"    mtu {values.mtu}"))
    yield harmful(
        "wrong-vlan-of-active-member", new_vlan, in_block("cx1.cfg", port, "vlan access 10", wrong_vlan)
    )
    yield harmful("shut-down-backup-member", in_block("cx2.cfg", port, "no shutdown", "shutdown"))
    yield harmful("shut-down-active-member", in_block("cx1.cfg", port, "no shutdown", "shutdown"))
    # All active members are on cx1, so the fault appears only after a failover.
    yield harmful(
        "prune-uplink", in_block("cx2.cfg", uplink, "vlan trunk allowed all", "vlan trunk allowed 1")
    )


def _procurve(values: Parameters) -> Iterator[Change]:
    file, node = "rack1.cfg", values.node
    others = ",".join(f"Trk{number}" for number in (1, 2, 3) if number != node)
    new_vlan = f'vlan {values.vlan}\n   name "lab"\n   tagged Trk1-Trk3\n   no ip address\n   exit\n'

    yield harmless("allow-vlan", append(file, new_vlan))
    yield harmless("jumbo-frames", below(file, "vlan 50", "   jumbo"))
    yield harmful("remove-lag-from-vlan", in_block(file, "vlan 50", "tagged .*", f"tagged {others}"))
    yield harmful("shut-down-member", below(file, f"interface {2 * node}", "   disable"))
    yield harmful("static-lag", sub(file, f"trk{node} lacp", f"trk{node} trunk"))


def _routeros(values: Parameters) -> Iterator[Change]:
    file, bond = "crs.rsc", f"bond-pve{values.node}"
    new_vlan = f"add bridge=bridge tagged=bond-pve1,bond-pve2,bond-pve3 vlan-ids={values.vlan}"
    member = rf"default-name=sfp-sfpplus{2 * values.node} \] .*"

    yield harmless("allow-vlan", below(file, "/interface bridge vlan", new_vlan))
    yield harmless("fast-lacp", sub(file, f"mode=802.3ad name={bond}", r"lacp-rate=1sec \g<0>"))
    yield harmless("unused-native-vlan", sub(file, f"interface={bond}$", rf"\g<0> pvid={values.vlan}"))
    yield harmful("remove-lag-from-vlan", sub(file, f",{bond}(.* vlan-ids=10)$", r"\1"))
    yield harmful("shut-down-member", sub(file, member, r"\g<0> disabled=yes"))
    yield unlabelled("static-lag", sub(file, f"mode=802.3ad name={bond}", f"mode=balance-xor name={bond}"))


def _netgear(values: Parameters) -> Iterator[Change]:
    file, vlan = "office.cfg", values.vlan
    port, witness = f"interface 1/0/{values.node}", "interface 1/0/3"
    new_vlan = sub(file, "^vlan 100$", f"vlan 100,{vlan}")

    yield harmless("allow-vlan", new_vlan, sub(file, "(include|tagging) 100$", rf"\g<0>,{vlan}"))
    yield harmless("jumbo-frames", below(file, port, f"mtu {values.mtu}"))
    yield harmful("wrong-native-vlan", below(file, port, "vlan pvid 100"))
    yield harmful("shut-down-witness-port", below(file, witness, "shutdown"))
    yield harmful("exclude-witness-from-vlan", below(file, witness, "vlan participation exclude 1"))


def _junos_els(values: Parameters) -> Iterator[Change]:
    file, node = "ex1.conf", values.node
    new_vlan = append(file, f"set vlans lab vlan-id {values.vlan}\n")

    yield harmless("add-vlan", new_vlan)
    yield harmless("jumbo-frames", append(file, f"set interfaces ae{node} mtu {values.mtu}\n"))
    yield harmless("passive-lacp", sub(file, f"(ae{node} .* lacp) active", r"\1 passive"))
    yield harmful("wrong-access-vlan", new_vlan, sub(file, f"(ae{node} .* members) servers", r"\1 lab"))
    yield harmful("shut-down-member", append(file, f"set interfaces ge-1/0/{node} disable\n"))
    yield harmful("shut-down-lag", append(file, f"set interfaces ae{node} disable\n"))
    yield unlabelled("static-lag", sub(file, rf"^set interfaces ae{node} .* lacp active\n", ""))


def _junos(values: Parameters) -> Iterator[Change]:
    file, port = "ex2200.conf", f"ge-0/0/{values.node}"

    yield harmless("add-vlan", append(file, f"set vlans lab vlan-id {values.vlan}\n"))
    yield harmless("jumbo-frames", append(file, f"set interfaces {port} mtu {values.mtu}\n"))
    yield harmful("wrong-access-vlan", sub(file, f"({port} .* members) cluster", r"\1 guests"))
    yield harmful("shut-down-port", append(file, f"set interfaces {port} disable\n"))


SWITCH_CHANGES: dict[str, Callable[[Parameters], Iterator[Change]]] = {
    "centos-multicast": _nexus,
    "lacp-mikrotik": _routeros,
    "netplan-aruba": _aruba_cx,
    "ovs-procurve": _procurve,
    "pve3-cman": _junos,
    "pve5-multicast": _junos,
    "qdevice-netgear": _netgear,
    "rhel-juniper": _junos_els,
    "two-links-catalyst": _catalyst,
}
"""The changes for each layout that has a switch configuration."""
