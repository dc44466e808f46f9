"""Write the archives of a site's nodes."""

import json
from pathlib import Path

NUMBERS = (1, 2, 3)
SHARED, LOCAL = "/etc/pve/corosync.conf", "/etc/corosync/corosync.conf"
INTERFACES, RULES, CLUSTER_FW = (
    "/etc/network/interfaces",
    "/etc/iptables/rules.v4",
    "/etc/pve/firewall/cluster.fw",
)
OPEN = "*filter\n:INPUT ACCEPT [0:0]\n:FORWARD ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\nCOMMIT\n"
NAT = "*nat\n:POSTROUTING ACCEPT [0:0]\n-A POSTROUTING -s 172.17.0.0/16 -j MASQUERADE\nCOMMIT\n"


def corosync_conf(links=1, version=1):
    nodes = ""
    for n in NUMBERS:
        addresses = "".join(f"ring{link}_addr: 10.0.{link}.{n}\n" for link in range(links))
        nodes += f"node {{\nname: n{n}\nnodeid: {n}\n{addresses}}}\n"
    totem = f"totem {{\nversion: 2\ncluster_name: c\nconfig_version: {version}\nlink_mode: passive\n}}\n"
    return f"{totem}nodelist {{\n{nodes}}}\nquorum {{\nprovider: corosync_votequorum\n}}\n"


def interfaces(n, links=1):
    return "".join(f"auto eth{k}\niface eth{k} inet static\n address 10.0.{k}.{n}/24\n" for k in range(links))


def write(folder, files):
    for name, text in files.items():
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, name).write_text(text, encoding="utf-8")


def write_archives(folder, edits=None, more=None, listing=OPEN + NAT):
    """Write an extracted archive for each node. ``edits`` maps a node's number and a path to a text."""
    for n in NUMBERS:
        files = {SHARED: corosync_conf(), LOCAL: corosync_conf(), INTERFACES: interfaces(n), RULES: OPEN}
        files |= more or {}
        files |= {path: text for (number, path), text in (edits or {}).items() if number == n}
        addresses = (
            "2: eth0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP\n"
            f"    inet 10.0.0.{n}/24 scope global eth0\n"
            "3: eth1: <BROADCAST,MULTICAST> mtu 1500 state DOWN\n"
        )
        outputs = {"ip address show": addresses}
        if listing is not None:
            outputs["iptables-save -c"] = listing
        items = [{"path": f"files{path}", "file": path, "status": "ok"} for path in files]
        items += (
            {"path": f"commands/{k}.txt", "command": line, "status": "ok"} for k, line in enumerate(outputs)
        )
        manifest = {"format": "mcast-collect", "version": 1, "host": f"n{n}", "items": items}
        contents = dict(
            zip((item["path"] for item in items), (*files.values(), *outputs.values()), strict=True)
        )
        write(f"{folder}/mcast-n{n}", contents | {"manifest.json": json.dumps(manifest)})
