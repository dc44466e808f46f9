"""Pasted sessions, support reports and configuration files of a small cluster."""

from pathlib import Path

NODES = (1, 2, 3)
CONF = (
    "totem {\n version: 2\n cluster_name: site\n}\nquorum {\n provider: corosync_votequorum\n}\nnodelist {\n"
    + "".join(f" node {{\n  name: n{n}\n  nodeid: {n}\n  ring0_addr: 10.0.0.{n}\n }}\n" for n in NODES)
    + "}\n"
)
KNET_CONF = CONF.replace("site\n", "site\n transport: knet\n")


def status(local, members=NODES):
    rows = "".join(f"         {n}          1 10.0.0.{n}{' (local)' * (n == local)}\n" for n in members)
    return (
        f"Quorum information\n------------------\nNodes:            {len(members)}\n"
        f"Quorate:          {'Yes' if len(members) > 1 else 'No'}\n\n"
        "Votequorum information\n----------------------\nExpected votes:   3\n"
        f"Total votes:      {len(members)}\n\n"
        f"Membership information\n----------------------\n    Nodeid      Votes Name\n{rows}"
    )


def interfaces(node, vlan=20, vids="2-4094"):
    return (
        "auto eno1\niface eno1 inet manual\n\nauto vmbr0\niface vmbr0 inet manual\n\tbridge-ports eno1\n"
        f"\tbridge-vlan-aware yes\n\tbridge-vids {vids}\n\n"
        f"auto vmbr0.{vlan}\niface vmbr0.{vlan} inet static\n\taddress 10.0.0.{node}/24\n\n"
        "source /etc/network/interfaces.d/*\n"
    )


def switch(*allowed):
    ports = "".join(
        f"interface GigabitEthernet1/0/{n}\n description n{n}\n switchport mode trunk\n"
        f" switchport trunk allowed vlan {vlans}\n!\n"
        for n, vlans in zip(NODES, allowed, strict=True)
    )
    return f"version 15.2\nhostname sw1\n!\nvlan 20\n!\nvlan 30\n!\n{ports}end\n"


def write(folder: Path, files) -> str:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    return str(folder)


def sosreports(folder, extra):
    for n in NODES:
        keyfile = (
            "[connection]\nid=eth0\ntype=ethernet\ninterface-name=eth0\nzone=public\n\n"
            f"[ipv4]\nmethod=manual\naddress1=10.0.0.{n}/24\n"
        )
        files = {"hostname": f"n{n}\n", "etc/corosync/corosync.conf": KNET_CONF}
        files["etc/NetworkManager/system-connections/eth0.nmconnection"] = keyfile
        files["sos_commands/corosync/corosync-quorumtool_-s"] = status(n)
        write(folder / f"sosreport-n{n}", files | extra)
    return str(folder)
