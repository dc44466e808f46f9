"""The recorded interfaces and routing rules of a host."""

UP = "BROADCAST,MULTICAST,UP,LOWER_UP"
PORT = "bridge_slave state forwarding priority 32 cost 2 learning on isolated off"
MEMBER = "bond_slave state BACKUP mii_status UP"
RULES = "0:\tfrom all lookup local\n32766:\tfrom all lookup main\n32767:\tfrom all lookup default\n"


def link(name, *details, flags=UP, mtu=1500, master="", address="", mac="02:00:00:00:0N:01"):
    lines = [
        f"2: {name}: <{flags}> mtu {mtu} {f'master {master} ' if master else ''}state UP qlen 1000",
        f"link/ether {mac} brd ff:ff:ff:ff:ff:ff promiscuity 0 minmtu 68 maxmtu 65535",
        *details,
        "numtxqueues 1 numrxqueues 1",
        *([f"inet {address} scope global {name.partition('@')[0]}", "valid_lft forever"] if address else []),
    ]
    return "\n    ".join(lines) + "\n"


def plain(name="eno1", address="10.0.0.1N/24", **options):
    return {"ip -d address": link(name, address=address, **options)}


def bonded(first="eno1", second="eno2", *, vlan=30, mtu=1500, mode="active-backup", master="bond0"):
    links = [
        link(first, MEMBER, master="bond0", mtu=mtu),
        link(second, MEMBER, master=master, mtu=mtu),
        link("bond0", f"bond mode {mode} active_slave {second} miimon 100 updelay 200", mtu=mtu),
        link("v@bond0", f"vlan protocol 802.1Q id {vlan} <REORDER_HDR>", address="10.0.0.1N/24", mtu=mtu),
    ]
    return {"ip -d address": "".join(links)}


def bridged(vlans="eno1  1 PVID Egress Untagged\n      30-40\n", guests=""):
    bridge = link("vmbr0", "bridge stp_state 0 vlan_filtering 1 mcast_snooping 1", address="10.0.0.1N/24")
    return {
        "ip -d address": link("eno1", PORT, master="vmbr0") + bridge + guests,
        "bridge -d vlan show": f"port  vlan-id\n{vlans}vmbr0  1 PVID Egress Untagged\n",
    }
