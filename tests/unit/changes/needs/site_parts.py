"""Further edits of the cluster in ``three_nodes``: services, command output, archives and partial input."""

import json
from collections.abc import Iterable, Mapping

from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.versions import resolve_versions
from support.sites.editing import Edit, Files, append, sub, write
from tests.unit.changes.needs.three_nodes import NODES, Cluster, combined, interfaces, remove

NO_SWITCH = remove("sw.cfg")
NO_NODE_FILES = remove("n?")
NO_COROSYNC_CONF = remove("corosync.conf")
NO_N3_FILES = remove("n3")
NO_GATEWAYS = sub(interfaces("n?"), " gateway.*\n", "")
NO_DESCRIPTIONS = sub("sw.cfg", "^ description .*\n", "")
FOURTH_NODE = sub("corosync.conf", r"\}\n\Z", "node {\nname: n4\nnodeid: 4\nring0_addr: 10.0.10.14\n}\n}\n")


def resolve_states(cluster: Cluster, *versions: Iterable[Edit], **options) -> tuple[SiteState, ...]:
    """Resolve any number of versions. Each one applies its edits to the healthy cluster."""
    return resolve_versions([cluster.site(edits) for edits in versions], **options).states


def addresses_of(state: SiteState, host: str) -> list[str]:
    """Return the addresses of a host, with their prefix lengths."""
    return [str(address.value) for address in state.hosts[host].addresses]


def ring_address(old: str, new: str) -> Edit:
    """Replace an address in corosync.conf."""
    return sub("corosync.conf", old, new)


def without_second_card(node: str) -> Edit:
    """Delete the stanza of eno2."""
    return sub(interfaces(node), r"^auto eno2\n.*\n.*\n", "")


def add_stanza(node: str, name: str, *settings: str, method: str = "inet static") -> Edit:
    """Add an interface that starts at boot."""
    lines = "".join(f" {line}\n" for line in settings)
    return append(interfaces(node), f"auto {name}\niface {name} {method}\n{lines}")


def hosts_file(node: str, *entries: str) -> Edit:
    """Write a node's /etc/hosts."""
    return write(f"{node}/etc/hosts", "".join(f"{entry}\n" for entry in entries))


def ceph_conf(*settings: str) -> Edit:
    """Write a ceph.conf with some global settings."""
    return write("ceph.conf", "[global]\n" + "".join(f"{setting}\n" for setting in settings))


def vrrp_instance(address: str = "10.0.20.100", interface: str = "eno2", settings: str = "") -> str:
    """Return a section of keepalived.conf."""
    return (
        f"vrrp_instance on_{interface} {{\ninterface {interface}\nvirtual_router_id 1\n{settings}\n"
        f"virtual_ipaddress {{\n{address}\n}}\n}}\n"
    )


def keepalived_conf(text: str, hosts: Iterable[str] = ("n1", "n2")) -> Edit:
    """Give some hosts the same keepalived.conf."""
    return combined(*(write(f"{host}/etc/keepalived/keepalived.conf", text) for host in hosts))


def cluster_conf(elements: str = "") -> Edit:
    """Replace corosync.conf with the cluster.conf of cman."""
    nodes = ""
    for number, node in enumerate(NODES, start=1):
        nodes += f'<clusternode name="{node}" nodeid="{number}"/>\n'
    text = f'<cluster name="lab" config_version="1">\n{elements}\n<clusternodes>\n{nodes}</clusternodes>\n'
    return combined(NO_COROSYNC_CONF, write("cluster.conf", f"{text}</cluster>\n"))


def corosync_banner(release: str, node: str = "n1") -> Edit:
    """Add the output of ``corosync -v``."""
    text = f"root@{node}:~# corosync -v\nCorosync Cluster Engine, version '{release}'\n"
    return write(f"{node}-version.txt", text)


def proxmox_rules(*rules: str, node: str = "") -> Edit:
    """Write an enabled cluster.fw of Proxmox VE, or the host.fw of a node."""
    path = f"{node}/etc/pve/nodes/{node}/host.fw" if node else "etc/pve/firewall/cluster.fw"
    return write(path, "[OPTIONS]\nenable: 1\n[RULES]\n" + "".join(f"{rule}\n" for rule in rules))


def lldp_table(*entries: tuple[str, str, int]) -> Edit:
    """Add the neighbour table of the switch. Each entry has a host, its card and the number of a port."""
    text = "sw#show lldp neighbors\nDevice ID           Local Intf     Hold-time  Capability      Port ID\n"
    for host, card, number in entries:
        text += f"{host:<20}{f'Gi1/0/{number}':<15}{120:<11}{'S':<16}{card}\n"
    return write("neighbours.txt", text)


def archive(node: str, outputs: Mapping[str, str] | None = None, absent: Iterable[str] = ()) -> Edit:
    """Turn the folder of a node into an unpacked archive. ``absent`` names the commands that it lacks."""

    def edit(files: Files) -> None:
        folder = files.folder / node
        items = [{"command": command, "status": "absent"} for command in absent]
        for path in sorted(folder.rglob("*")):
            if path.is_file():
                name = f"/{path.relative_to(folder)}"
                files.write(f"{node}/files{name}", path.read_text())
                items.append({"path": f"files{name}", "file": name, "status": "ok"})
        files.remove(f"{node}/etc")
        for command, text in (outputs or {}).items():
            name = f"commands/{command.replace(' ', '_')}"
            files.write(f"{node}/{name}", text)
            items.append({"path": name, "command": command, "status": "ok"})
        manifest = {"format": "mcast-collect", "version": 1, "host": node, "items": items}
        files.write(f"{node}/manifest.json", json.dumps(manifest))

    return edit
