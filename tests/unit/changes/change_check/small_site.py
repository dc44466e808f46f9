"""The files of three nodes on one switch, as dictionaries."""

NODES = (1, 2, 3)
BRIDGE = (
    "auto vmbr0\niface vmbr0 inet static\n address 10.0.10.1{}/24\n gateway 10.0.10.1\n bridge-ports {}\n"
)
BOND = (
    "auto bond0\niface bond0 inet manual\n"
    " bond-slaves eno1 eno2\n bond-mode active-backup\n bond-miimon 100\n"
)


def cluster(bond=""):
    files, nodes = {}, ""
    for number in NODES:
        nodes += f"node {{\nname: pve{number}\nnodeid: {number}\nring0_addr: 10.0.10.1{number}\n}}\n"
        files[f"pve{number}/etc/network/interfaces"] = bond + BRIDGE.format(
            number, "bond0" if bond else "eno1"
        )
    totem = "totem {\nversion: 2\ncluster_name: lab\ntransport: knet\n}\n"
    quorum = "quorum {\nprovider: corosync_votequorum\n}\n"
    return files | {"corosync.conf": f"{totem}{quorum}nodelist {{\n{nodes}}}\n"}


def edited(files, name, old, new):
    assert old in files[name]
    return files | {name: files[name].replace(old, new)}


def catalyst(extra="", cards=(1,)):
    text = "version 16.12\nhostname sw\nvtp mode transparent\nvlan 10\nvlan 20\n"
    cables = "Device A,Termination A,Device B,Termination B\n"
    for number in NODES:
        for card in cards:
            name = f"GigabitEthernet1/0/{card}{number}"
            text += f"interface {name}\n switchport mode trunk\n switchport trunk native vlan 10\n"
            text += f" description mail{card}{number}\n"
            cables += f"pve{number},eno{card},sw,{name}\n"
    text += "interface GigabitEthernet1/0/48\n description uplink\n switchport mode trunk\n"
    return {"sw.cfg": f"{text}{extra}end\n", "cables.csv": cables}


STORAGE = {"pve1/etc/pve/storage.cfg": "nfs: nas\n\texport /tank\n\tserver 10.0.40.5\n\toptions vers=4.2\n"}
ROUTER = """\
# 2026-01-01 10:00:00 by RouterOS 7.16
/interface bridge
add name=bridge1 vlan-filtering=yes
/interface vlan
add interface=bridge1 name=vlan10 vlan-id=10
add interface=bridge1 name=vlan40 vlan-id=40
/interface list
add name=LAN
/interface list member
add interface=vlan10 list=LAN
/interface bridge port
add bridge=bridge1 interface=ether1 pvid=10 comment="pve1 eno1"
add bridge=bridge1 interface=ether2 pvid=10 comment="pve2 eno1"
add bridge=bridge1 interface=ether3 pvid=10 comment="pve3 eno1"
add bridge=bridge1 interface=ether4 pvid=40
/interface bridge vlan
add bridge=bridge1 tagged=bridge1 vlan-ids=10
add bridge=bridge1 tagged=bridge1 vlan-ids=40
/ip address
add address=10.0.10.1/24 interface=vlan10
add address=10.0.40.1/24 interface=vlan40
/ip dhcp-client
add interface=ether8
/ip firewall address-list
add address=10.0.10.8/29 list=nodes
add address=10.0.10.8/30 list=few
/ip firewall filter
add action=accept chain=forward connection-state=established,related
add action=accept chain=forward in-interface-list=LAN out-interface=ether8
add action=accept chain=forward in-interface=vlan10 out-interface=vlan40
add action=drop chain=forward
"""
SITE = cluster() | catalyst()
RESOLVER, CHRONY = "pve1/etc/resolv.conf", "pve1/etc/chrony/chrony.conf"
SYSCTL, RULES = "pve1/etc/sysctl.d/90-net.conf", "pve1/etc/nftables.conf"


def chain(hook, rule):
    return f"table inet filter {{\nchain {hook} {{\ntype filter hook {hook} priority 0;\n{rule}\n}}\n}}\n"


def ports(template):
    return "".join(template.format(number=number, text=f"pve{number} eno1") for number in NODES)


IOS = (
    "version 16.12\nhostname sw\nip routing\nvlan 10\n"
    + ports("interface GigabitEthernet1/0/{number}\n description {text}\n switchport access vlan 10\n")
    + "interface Vlan10\n ip address 10.0.10.1 255.255.255.0\n"
)
