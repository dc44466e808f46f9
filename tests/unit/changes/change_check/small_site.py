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
