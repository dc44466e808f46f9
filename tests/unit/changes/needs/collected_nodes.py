"""Edits that turn the nodes of the cluster in ``three_nodes`` into unpacked archives of ``mcast collect``."""

import hashlib
import json
from collections.abc import Mapping
from dataclasses import replace
from functools import lru_cache
from ipaddress import ip_interface

from _mcast_site.changes.needs.state import ByIdentity, SiteState
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.collect.boot_scripts import BOOT_SCRIPTS
from _mcast_site.ingest.load import Site
from support.sites.collected_sites import WORKING, quorum_status
from support.sites.editing import Edit, Files
from tests.unit.changes.needs.three_nodes import remove

NODE_RECORD = "commands/node.json"
OPEN_FIREWALL = {"iptables-save -c": ""}
STOPPED = {"corosync-quorumtool -s": "Cannot initialize CMAP service\n"}
WITHOUT_SWITCH = remove("sw.cfg")
"""Saves the time for parsing the switch, in the tests that concern only the hosts."""
_ITEMS = {BOOT_SCRIPTS: "", NODE_RECORD: "mcast collect"}
"""The command of each item that has a fixed path in an archive."""


def archive(node: str, *contents: Mapping[str, str], host: str = "") -> Edit:
    """Move the files of a node into an archive, in which they are below ``files``.

    Each of the ``contents`` maps commands, absolute paths or items to their texts. ``host`` replaces the name
    of the node in the manifest.
    """
    texts: dict[str, str] = {}
    for content in contents:
        texts.update(content)

    def edit(files: Files) -> None:
        if (files.folder / node / "etc").exists():
            (files.folder / node / "files").mkdir()
            (files.folder / node / "etc").rename(files.folder / node / "files/etc")
        items = []
        for name, text in texts.items():
            if name.startswith("/"):
                item = {"path": f"files{name}", "file": name}
            elif name in _ITEMS:
                item = {"path": name, "command": _ITEMS[name]}
            else:
                item = {"path": f"commands/{name.replace(' ', '_')}", "command": name}
            items.append({**item, "status": "ok"})
            files.write(f"{node}/{item['path']}", text)
        manifest = {"format": "mcast-collect", "version": 1, "host": host or node, "items": items}
        files.write(f"{node}/manifest.json", json.dumps(manifest))

    return edit


def card(name: str, *addresses: str, flags: list[str] = WORKING, **fields: object) -> dict:
    """Return an entry of ``ip -j address show``. The name and the addresses determine the MAC address."""
    entries = []
    for address in map(ip_interface, addresses):
        family = "inet" if address.version == 4 else "inet6"
        entries.append({"family": family, "local": str(address.ip), "prefixlen": address.network.prefixlen})
    mac = "02:00:" + hashlib.sha256(f"{name} {addresses}".encode()).digest()[:4].hex(":")
    link = {"ifname": name, "flags": [*flags, "MULTICAST"], "mtu": 1500, "link_type": "ether", "address": mac}
    return {**link, "addr_info": entries, **fields}


def listings(*cards: dict) -> dict[str, str]:
    """Return the output of ``ip`` for a host with some interfaces, and with the routes to their subnets."""
    links = []
    routes = ""
    for each in cards:
        links.append({key: value for key, value in each.items() if key != "addr_info"})
        for entry in each["addr_info"]:
            subnet = ip_interface((entry["local"], entry["prefixlen"])).network
            routes += f"{subnet} dev {each['ifname']} proto kernel scope link src {entry['local']}\n"
    return {
        "ip -j -d -s -s link show": json.dumps(links),
        "ip -j address show": json.dumps(cards),
        "ip route show table all": routes,
    }


def working_cards(number: int) -> dict[str, str]:
    """Return the listings of a node whose cards match its files."""
    return listings(card("eno1", f"10.0.10.1{number}/24"), card("eno2", f"10.0.20.1{number}/24"))


def status(*members: int) -> dict[str, str]:
    """Return the status of a node whose membership consists of some nodes."""
    return {"corosync-quorumtool -s": quorum_status(members)}


def neighbours(*entries: str) -> dict[str, str]:
    """Return a neighbour table."""
    return {"ip neigh show": "".join(f"{entry}\n" for entry in entries)}


def key_record(fingerprint: str) -> dict[str, str]:
    """Return the record of a node with the fingerprint of its corosync key."""
    return {NODE_RECORD: json.dumps({"authkey_fingerprint": fingerprint})}


def from_files(site: Site) -> Site:
    """Return a site whose collected hosts are built from their files instead of their running state."""
    return replace(site, persistent={snapshot.host for snapshot in site.inputs.snapshots})


def state_of(site: Site) -> SiteState:
    """Resolve a site that does not change. The rows of a table share the result."""
    return _resolve(ByIdentity(site))


@lru_cache(maxsize=16)
def _resolve(site: ByIdentity[Site]) -> SiteState:
    return resolve_versions([site.value, site.value]).states[0]
