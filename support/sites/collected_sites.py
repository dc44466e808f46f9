"""Unpacked archives of a three-node cluster, whose files, interfaces and status a test chooses."""

import json
from pathlib import Path

NODES = (1, 2, 3)
INTERFACES = "/etc/network/interfaces"
JOURNAL = "journalctl --no-pager"
_SPECIAL_PATHS = {"mcast collect": "commands/node.json", JOURNAL: "logs/journal.log"}
WORKING, NO_CARRIER, DOWN = ["UP", "LOWER_UP"], ["NO-CARRIER", "UP"], []


def corosync_conf(transport="knet"):
    text = f"totem {{\n version: 2\n cluster_name: site\n transport: {transport}\n"
    text += " crypto_cipher: none\n crypto_hash: none\n}\nnodelist {\n"
    for number in NODES:
        text += f" node {{\n  name: n{number}\n  nodeid: {number}\n  ring0_addr: 10.0.0.{number}\n }}\n"
    return text + "}\nquorum {\n provider: corosync_votequorum\n}\n"


def interfaces_file(number, *, starts=True):
    """Return a file with the management card eth0 and the cluster's card eth1."""
    management = f"auto eth0\niface eth0 inet static\n address 10.9.0.{number}/24\n gateway 10.9.0.254\n"
    cluster = f"iface eth1 inet static\n address 10.0.0.{number}/24\n"
    return management + ("auto eth1\n" if starts else "") + cluster


def listings(number, flags=WORKING):
    """Return the output of ``ip`` by its command. ``flags`` are those of eth1, or None if it is missing."""
    cards = []
    routes = "default via 10.9.0.254 dev eth0\n"
    for name, subnet, card_flags in (("eth0", "10.9.0", WORKING), ("eth1", "10.0.0", flags)):
        if card_flags is not None:
            address = {"family": "inet", "local": f"{subnet}.{number}", "prefixlen": 24, "scope": "global"}
            addresses = [address] if card_flags else []
            cards.append({"ifname": name, "flags": card_flags, "mtu": 1500, "addr_info": addresses})
        if card_flags:
            routes += f"{subnet}.0/24 dev {name} proto kernel scope link src {subnet}.{number}\n"
    return {
        "ip -j -d -s -s link show": json.dumps(cards),
        "ip -j address show": json.dumps(cards),
        "ip route show table all": routes,
    }


def quorum_status(members):
    rows = "".join(f"         {number}          1 n{number}\n" for number in members)
    is_quorate = len(members) > 1
    return (
        f"Quorum information\n------------------\nNodes:            {len(members)}\n"
        f"Quorate:          {'Yes' if is_quorate else 'No'}\n\n"
        "Votequorum information\n----------------------\nExpected votes:   3\n"
        f"Total votes:      {len(members)}\nFlags:            {'Quorate' if is_quorate else ''}\n\n"
        f"Membership information\n----------------------\n    Nodeid      Votes Name\n{rows}"
    )


def write_site(folder: Path, partitions=(NODES,), overrides=None, transport="knet") -> Path:
    """Write the archives. ``overrides`` replaces files and outputs by node number, and by path or command."""
    for members in partitions:
        for number in members:
            texts = {
                "/etc/corosync/corosync.conf": corosync_conf(transport),
                INTERFACES: interfaces_file(number),
                "corosync-quorumtool -s": quorum_status(members),
                "iptables-save -c": "",
                **listings(number),
                **(overrides or {}).get(number, {}),
            }
            _write_archive(folder / f"n{number}", texts)
    return folder


def _write_archive(folder, texts):
    items = []
    for name, text in texts.items():
        is_file = name.startswith("/")
        path = f"files{name}" if is_file else f"commands/{name.replace(' ', '_')}"
        path = _SPECIAL_PATHS.get(name, path)
        items.append({"path": path, "file" if is_file else "command": name, "status": "ok"})
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)
    manifest = {"format": "mcast-collect", "version": 1, "host": folder.name, "items": items}
    (folder / "manifest.json").write_text(json.dumps(manifest))


def write_fix(folder: Path, files) -> Path:
    """Write a fix for the archives in the sibling folder "old". ``files`` maps HOST/PATH to its new text."""
    folder.mkdir()
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    (folder / "mcast-fix.json").write_text(json.dumps({"version": 1, "inputs": ["../old"], "originals": {}}))
    return folder
