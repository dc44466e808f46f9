"""The archives and the switch configuration of a small support case."""

import io
import json
import tarfile
from collections.abc import Mapping
from pathlib import Path

NODES = ("n1", "n2", "n3")
WHOLE = dict.fromkeys(NODES, NODES)


def corosync_conf() -> str:
    nodes = "".join(
        f"  node {{\n    name: {name}\n    nodeid: {name[1]}\n    ring0_addr: 10.7.40.1{name[1]}\n  }}\n"
        for name in NODES
    )
    return (
        "totem {\n  version: 2\n  cluster_name: site\n  transport: knet\n}\n"
        f"nodelist {{\n{nodes}}}\nquorum {{\n  provider: corosync_votequorum\n}}\n"
    )


def quorumtool(node: str, members: tuple[str, ...]) -> str:
    rows = "".join(f"         {name[1]}          1 {name}{' (local)' * (name == node)}\n" for name in members)
    return (
        "Quorum information\n------------------\nQuorum provider:  corosync_votequorum\n"
        f"Nodes:            {len(members)}\nNode ID:          {node[1]}\n"
        f"Quorate:          {'Yes' if len(members) > 1 else 'No'}\n\n"
        "Votequorum information\n----------------------\nExpected votes:   3\n"
        f"Total votes:      {len(members)}\n\n"
        f"Membership information\n----------------------\n    Nodeid      Votes Name\n{rows}"
    )


def switch(third_port: str = "", rest: str = "") -> str:
    ports = "".join(
        f"interface GigabitEthernet1/0/{name[1]}\n description {name}\n switchport mode access\n"
        f" switchport access vlan 40\n{third_port if name == 'n3' else ''}!\n"
        for name in NODES
    )
    return f"version 15.2\nhostname sw1\nenable secret 5 hunter2\n!\nvlan 40\n!\n{ports}{rest}end\n"


def write_archive(path: Path, host: str, items: Mapping[str, tuple[str, str]], unreadable: str = "") -> None:
    listed = [{"path": item, "command": command, "status": "ok"} for item, (command, _) in items.items()]
    if unreadable:
        listed.append({"path": "commands/x.txt", "command": unreadable, "status": "unreadable"})
    manifest = {"format": "mcast-collect", "version": 1, "host": host, "items": listed}
    files = {"manifest.json": json.dumps(manifest)} | {item: text for item, (_, text) in items.items()}
    with tarfile.open(path, "w:gz") as archive:
        for name, text in files.items():
            entry = tarfile.TarInfo(f"mcast-{host}/{name}")
            entry.size = len(text.encode())
            archive.addfile(entry, io.BytesIO(text.encode()))
