"""A healthy cluster of three nodes on one Catalyst switch, and edits of its files.

Node N has 10.0.10.1N on eno1 and 10.0.20.1N on eno2. The cards are connected to the access ports 1N and 2N in
the VLANs 10 and 20. Corosync uses the first address, and the switch is the gateway.
"""

from collections.abc import Iterable, Mapping
from pathlib import Path

from _mcast_site.changes.needs.assessment import Assessment, NeedResult
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.changes.needs.versions import Versions, resolve_versions
from _mcast_site.ingest.load import Site, load_site
from support.sites.editing import Edit, Files, append, sub, write

HEALTHY, DEGRADED, UNKNOWN, BROKEN = Health
NODES = ("n1", "n2", "n3")
INTERFACES = """\
auto eno1
iface eno1 inet static
 address 10.0.10.1{0}/24
 gateway 10.0.10.1
auto eno2
iface eno2 inet static
 address 10.0.20.1{0}/24
"""
NODE = "node {{\nname: n{0}\nnodeid: {0}\nring0_addr: 10.0.10.1{0}\n}}\n"
COROSYNC = (
    "totem {\nversion: 2\ncluster_name: lab\ntransport: knet\n}\n"
    "quorum {\nprovider: corosync_votequorum\n}\n"
    f"nodelist {{\n{''.join(map(NODE.format, '123'))}}}\n"
)


def port(number: int, description: str, *settings: str) -> str:
    """Return the configuration of a switch port."""
    lines = (f"description {description}", *settings)
    return f"interface GigabitEthernet1/0/{number}\n" + "".join(f" {line}\n" for line in lines)


def access(vlan: int) -> tuple[str, ...]:
    """Return the settings of an access port."""
    return "switchport mode access", f"switchport access vlan {vlan}"


def trunk(vlans: str) -> tuple[str, ...]:
    """Return the settings of a trunk."""
    return "switchport mode trunk", f"switchport trunk allowed vlan {vlans}"


def switch(name: str, *blocks: str) -> str:
    """Return the configuration of a switch with the VLANs 10, 20 and 30."""
    head = (
        f"version 16.12\nhostname {name}\nsystem mtu 1500\nvtp mode transparent\nvlan 10\nvlan 20\nvlan 30\n"
    )
    return head + "".join(blocks)


def interfaces(node: str) -> str:
    """Return the path of a node's network file. The node may be a glob."""
    return f"{node}/etc/network/interfaces"


def set_port(number: int | str, *settings: str, file: str = "sw.cfg") -> Edit:
    """Replace the settings of the ports whose number matches a pattern, and keep their descriptions."""
    block = rf"(^interface GigabitEthernet1/0/{number}\n description .*\n)( .*\n)*"
    return sub(file, block, r"\1" + "".join(f" {line}\n" for line in settings))


def add_to_port(number: int | str, setting: str) -> Edit:
    """Add a setting to the ports whose number matches a pattern."""
    return sub("sw.cfg", rf"(^interface GigabitEthernet1/0/{number}\n description .*\n)", rf"\1 {setting}\n")


def add_to_card(node: str, card: str, setting: str) -> Edit:
    """Add a setting to the stanza of an interface."""
    return sub(interfaces(node), rf"(^iface {card} .*\n)", rf"\1 {setting}\n")


def totem(text: str) -> Edit:
    """Add settings to the section totem."""
    return sub("corosync.conf", "^version: 2\n", f"version: 2\n{text}\n")


def quorum(text: str) -> Edit:
    """Add settings to the section quorum."""
    return sub("corosync.conf", "votequorum\n", f"votequorum\n{text}\n")


def transport(name: str) -> Edit:
    """Replace the transport."""
    return sub("corosync.conf", "transport: knet", f"transport: {name}")


def firewall(node: str, **rules: str) -> Edit:
    """Give a node an enabled nftables rule set. Each keyword names a hook."""
    chains = "".join(
        f"chain {hook} {{\ntype filter hook {hook} priority 0;\n{text}\n}}\n" for hook, text in rules.items()
    )

    def edit(files: Files) -> None:
        files.write(f"{node}/etc/nftables.conf", f"table inet filter {{\n{chains}}}\n")
        unit = f"{node}/etc/systemd/system/sysinit.target.wants/nftables.service"
        files.write(unit, "[Service]\nExecStart=/usr/sbin/nft -f /etc/nftables.conf\n")

    return edit


def remove(pattern: str) -> Edit:
    """Delete files or folders."""
    return lambda files: files.remove(pattern)


def combined(*edits: Edit) -> Edit:
    """Return the edit that applies several edits in order."""

    def edit(files: Files) -> None:
        for each in edits:
            each(files)

    return edit


def tagged(vlan: int) -> Edit:
    """Move the first address of n3 to a VLAN interface."""
    return sub(interfaces("n3"), r"eno1\b", f"eno1.{vlan}")


def acl(number: int, direction: str, rule: str) -> Edit:
    """Apply an access list with one rule and a final permit to a port."""
    text = f"ip access-list extended filter\n {rule}\n permit ip any any\n"
    return combined(append("sw.cfg", text), add_to_port(number, f"ip access-group filter {direction}"))


def bond(mode: str, *settings: str) -> Edit:
    """Let n3 have its first address on a bond of both cards, whose ports are in VLAN 10."""
    lines = "".join(f" {line}\n" for line in (f"bond-mode {mode}", "bond-miimon 100", *settings))
    text = f"auto bond0\niface bond0 inet static\n address 10.0.10.13/24\n bond-slaves eno1 eno2\n{lines}"
    return combined(write(interfaces("n3"), text), set_port(23, *access(10)))


def lag(mode: str, ports: str = "[12]3") -> Edit:
    """Put the ports of n3 into a LAG with a mode of ``channel-group``."""
    group = "interface Port-channel1\n switchport mode access\n switchport access vlan 10\n"
    return combined(append("sw.cfg", group), add_to_port(ports, f"channel-group 1 mode {mode}"))


JUMBO_HOSTS = add_to_card("n?", "eno1", "mtu 9000")
JUMBO_SWITCH = sub("sw.cfg", "system mtu 1500", "system mtu 9000")
SECOND_LINK = sub("corosync.conf", r"ring0_addr: 10.0.10.(\d+)\n", r"\g<0>ring1_addr: 10.0.20.\1\n")
WITHOUT_N3 = combined(sub("corosync.conf", r"node \{\nname: n3\n[^}]*\}\n", ""), remove("n3"))
QUORUM_DEVICE = combined(
    quorum("device {\nmodel: net\nvotes: 1\nnet {\nhost: 10.0.10.99\nalgorithm: ffsplit\n}\n}"),
    append("sw.cfg", port(9, "qnetd eno1", *access(10))),
)
NO_GATEWAY_INTERFACE = sub("sw.cfg", r"^interface Vlan10\n.*\n", "")
N3_ON_SECOND_SWITCH = combined(
    sub("sw.cfg", r"^interface GigabitEthernet1/0/[12]3\n( .*\n)*", ""),
    append("sw.cfg", port(48, "sw2 Gi1/0/48", *trunk("10,20"))),
    write(
        "sw2.cfg",
        switch(
            "sw2",
            port(13, "n3 eno1", *access(10)),
            port(23, "n3 eno2", *access(20)),
            port(48, "sw Gi1/0/48", *trunk("10,20")),
        ),
    ),
)


class Cluster:
    """Writes edited versions of the cluster into a folder, and resolves them."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._count = 0

    def site(self, edits: Iterable[Edit] = ()) -> Site:
        """Load one version."""
        self._count += 1
        files = Files(self._folder / f"version{self._count}")
        files.write("corosync.conf", COROSYNC)
        ports = ""
        for number in (1, 2, 3):
            files.write(interfaces(f"n{number}"), INTERFACES.format(number))
            ports += port(10 + number, f"n{number} eno1", *access(10))
            ports += port(20 + number, f"n{number} eno2", *access(20))
        files.write("sw.cfg", switch("sw", ports, "interface Vlan10\n ip address 10.0.10.1 255.255.255.0\n"))
        for edit in edits:
            edit(files)
        return load_site([files.folder])

    def versions(self, old: Iterable[Edit] = (), new: Iterable[Edit] = (), **options) -> Versions:
        """Resolve OLD and NEW. NEW has the edits of OLD, followed by its own."""
        old, new = list(old), list(new)
        old_site = self.site(old)
        return resolve_versions([old_site, self.site(old + new) if new else old_site], **options)

    def state(self, *edits: Edit, **options) -> SiteState:
        """Resolve a site that does not change."""
        return self.versions(edits, **options).states[0]

    def change(self, old: Iterable[Edit], new: Iterable[Edit], **options) -> tuple[Assessment, Assessment]:
        """Return the assessments of OLD and NEW."""
        before, after = self.versions(old, new, **options).states
        return Assessment(before), Assessment(after)

    def assess(self, old: Site, new: Site) -> tuple[Assessment, Assessment]:
        """Like ``change``, but for two independent versions."""
        before, after = resolve_versions([old, new]).states
        return Assessment(before), Assessment(after)


class CachingCluster(Cluster):
    """Parses each list of edits only once, which halves the cost of rows that share their OLD."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self._sites: dict[tuple[Edit, ...], Site] = {}

    def site(self, edits: Iterable[Edit] = ()) -> Site:
        """Return the version that the same edit objects have produced before, or else load it."""
        key = tuple(edits)
        if key not in self._sites:
            self._sites[key] = super().site(key)
        return self._sites[key]


def faults(needs: Mapping[str, NeedResult]) -> dict[str, Health]:
    """Return the health of the needs that are not healthy."""
    return {name: need.health for name, need in needs.items() if need.health is not HEALTHY}
