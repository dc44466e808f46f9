"""Three broken clusters, and the usual fixes for them in different places, phases and spellings.

A variation has no label, because only a booted node shows whether it works.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from itertools import product
from pathlib import Path
from random import Random

from support.scenarios.booted_sites import corosync_conf

NODES = 3
INTERFACES, RULES, COROSYNC = "etc/network/interfaces", "etc/iptables/rules.v4", "etc/corosync/corosync.conf"
QUERIER_LINE = "post-up ( echo 1 > /sys/devices/virtual/net/$IFACE/bridge/multicast_querier )"
MULTICAST_RULE = "-A INPUT -m addrtype --dst-type MULTICAST -j ACCEPT"
PORT_RULE = "-A INPUT -p udp -m state --state NEW -m multiport --dports 5404,5405 -j ACCEPT"
EN_DASH_RULE = PORT_RULE.replace("--dports", "\u2013dports")
_STANZAS = {
    "lo": "auto lo\niface lo inet loopback\n",
    "eth0": "iface eth0 inet manual\n",
    "vmbr0": "auto vmbr0\niface vmbr0 inet static\n address ADDRESS\n bridge-ports eth0\n bridge-stp off\n",
    "vmbr1": "auto vmbr1\niface vmbr1 inet manual\n bridge-ports none\n bridge-stp off\n",
}
_SPELLINGS = (
    "( echo {value} > /sys/devices/virtual/net/$IFACE/bridge/multicast_{option} )",
    "echo {value} > /sys/class/net/vmbr0/bridge/multicast_{option}",
    "ip link set vmbr0 type bridge mcast_{option} {value}",
    '/bin/echo -n "{value}" >/sys/class/net/vmbr0/bridge/multicast_{option} || true',
    "echo {value} | tee /sys/class/net/vmbr0/bridge/multicast_{option}",
    "sh -c 'echo {value} > /sys/class/net/$IFACE/bridge/multicast_{option}'",
    "echo {value}>/sys/class/net/vmbr0/bridge/multicast_{option}",
    "echo {value} > /sys/devices/net/vmbr0/bridge/multicast_{option}",
    "echo {word} > /sys/class/net/vmbr0/bridge/multicast_{option}",
    "echo {value} > /sys/class/net/vmbr0/bridge/mcast_{option}",
    "echo {value} > '/sys/class/net/$IFACE/bridge/multicast_{option}'",
    "echo \u201c{value}\u201d > /sys/class/net/vmbr0/bridge/multicast_{option}",
    "ip link set vmbr0 type bridge mcast_{option} {word}",
)

Files = Mapping[str, str | Path]
"""The content of each file of a node. A path is the target of a link."""


def interfaces(*lines: str, stanza: str = "vmbr0", options: tuple[str, ...] = ()) -> Files:
    """Return an interfaces file with further lines in one stanza, and ``options`` for the bridge."""
    stanzas = dict(_STANZAS)
    stanzas["vmbr0"] += "".join(f" {option}\n" for option in options)
    stanzas[stanza] += "".join(f" {line}\n" for line in lines)
    return {INTERFACES: "\n".join(stanzas.values())}


def saved_rules(*lines: str, path: str = RULES) -> Files:
    """Return a firewall that accepts only replies, TCP, ICMP and the packets of some further rules."""
    matches = ("-i lo", "-m state --state RELATED,ESTABLISHED", "-p icmp", "-p tcp")
    usual = [f"-A INPUT {match} -j ACCEPT" for match in matches]
    return {path: "\n".join(("*filter", ":INPUT DROP [0:0]", *usual, *lines, "COMMIT", ""))}


def script(*commands: str, path: str = "etc/rc.local") -> Files:
    """Return a shell script."""
    return {path: "\n".join(("#!/bin/sh", *commands, "exit 0", ""))}


def transport(line: str, version: int = 2) -> Files:
    """Return a corosync.conf that has a multicast address, and a line for its transport."""
    group = "interface {\nlinknumber: 0\nmcastaddr: 239.192.0.20\n}"
    return {COROSYNC: corosync_conf(NODES, f"config_version: {version}\n{line}\n{group}")}


@dataclass(frozen=True, kw_only=True)
class Cluster:
    """Three nodes on a Juniper EX. ``files`` are added to the usual files of each node."""

    snoops: bool
    queries: bool
    files: Files = field(default_factory=dict)

    def with_files(self, files: Files) -> Cluster:
        """Return the cluster with some files added or replaced."""
        return replace(self, files={**self.files, **files})

    def write(self, folder: Path) -> Path:
        """Write the configuration of the switch and a folder for each node, and return ``folder``."""
        switch = [
            "system host-name ex1",
            "interfaces vlan unit 20 family inet address 10.0.0.254/24",
            "vlans cluster vlan-id 20",
            "vlans cluster l3-interface vlan.20",
            "protocols igmp-snooping vlan all" + ("" if self.snoops else " disable"),
        ]
        if self.queries:
            switch.append("protocols igmp interface vlan.20 version 2")
        for number in range(1, NODES + 1):
            port = f"ge-0/0/{number}"
            switch.append(f'interfaces {port} description "n{number} eth0"')
            switch.append(f"interfaces {port} unit 0 family ethernet-switching vlan members cluster")
            switch.append(f"protocols rstp interface {port}.0 edge")
            for name, content in {**interfaces(), **transport("transport: udp", 1), **self.files}.items():
                path = folder / f"n{number}" / name
                path.parent.mkdir(parents=True, exist_ok=True)
                if isinstance(content, Path):
                    path.symlink_to(content)
                else:
                    path.write_text(content.replace("ADDRESS", f"10.0.0.{number}/24"), encoding="utf-8")
                    path.chmod(0o755 if content.startswith("#!") else 0o644)
        (folder / "ex1.conf").write_text("".join(f"set {line}\n" for line in switch), encoding="utf-8")
        return folder


HEALTHY = Cluster(snoops=True, queries=True)
NO_QUERIER = Cluster(snoops=True, queries=False)
CLOSED_FIREWALL = HEALTHY.with_files(saved_rules())
_ROUTER_OPTIONS = ("bridge-mcqifaddr 1", "bridge-mcrouter 2")
"""Without them, the bridge queries from 0.0.0.0, and the switch sends it no reports."""
DROPPED_QUERIES = Cluster(snoops=False, queries=True, files=saved_rules(PORT_RULE))
"""The memberships expire on the nodes' own bridges."""


@dataclass(frozen=True)
class Variation:
    """A broken cluster, and the files that are meant to repair each of its nodes."""

    title: str
    old: Cluster
    files: Files

    def write(self, folder: Path) -> tuple[Path, Path]:
        """Write OLD and NEW, and return their folders."""
        return self.old.write(folder / "old"), self.old.with_files(self.files).write(folder / "new")


DOCUMENTED = (
    Variation("the querier line", NO_QUERIER, interfaces(QUERIER_LINE)),
    Variation("the two rules", CLOSED_FIREWALL, saved_rules(MULTICAST_RULE, PORT_RULE)),
    Variation("the two rules with an en dash", CLOSED_FIREWALL, saved_rules(MULTICAST_RULE, EN_DASH_RULE)),
    Variation("udpu", NO_QUERIER, transport("transport: udpu")),
)
"""The forms in the "Multicast notes" of the Proxmox VE wiki."""


def generate_variations(seed: int = 0) -> list[Variation]:
    """Return the documented forms, followed by 96 other variations in a random order."""
    rng = Random(seed)
    chosen = [*_transports(), *rng.sample(list(_firewalls()), 24)]
    for old, option, value in ((NO_QUERIER, "querier", 1), (DROPPED_QUERIES, "snooping", 0)):
        options = _ROUTER_OPTIONS if value else ()
        word = "on" if value else "off"
        commands = [spelling.format(option=option, value=value, word=word) for spelling in _SPELLINGS]
        usual = [("vmbr0", rng.choice(("up", "post-up")), command) for command in commands[1:]]
        places = [
            ("vmbr0", "pre-up"),
            *product(("lo", "eth0", "vmbr1"), ("pre-up", "post-up")),
            ("vmbr0", "down"),
        ]
        unusual = [(*place, command) for place, command in product(places, commands[:5])]
        for stanza, phase, command in (*usual, *rng.sample(unusual, 16)):
            line = f"{phase} {command}"
            chosen.append(
                Variation(f"{stanza}: {line}", old, interfaces(line, stanza=stanza, options=options))
            )
        chosen += _other_places(old.with_files(interfaces(options=options)), commands[1])
    rng.shuffle(chosen)
    return [*DOCUMENTED, *chosen]


def _other_places(old: Cluster, command: str) -> Iterator[Variation]:
    for path in ("etc/rc.local", "etc/network/if-up.d/cluster", "etc/network/if-pre-up.d/cluster"):
        yield Variation(f"{path}: {command}", old, script(command, path=path))
    rule = f'ACTION=="add", KERNEL=="vmbr0", RUN+="/bin/sh -c \'{command}\'"\n'
    yield Variation(f"udev: {command}", old, {"etc/udev/rules.d/90-cluster.rules": rule})
    unit = f"[Unit]\nAfter=networking.service\n[Service]\nExecStart=/bin/sh -c '{command}'\n"
    files: Files = {
        "etc/systemd/system/cluster.service": unit,
        "etc/systemd/system/multi-user.target.wants/cluster.service": Path("../cluster.service"),
    }
    yield Variation(f"unit: {command}", old, files)


def _transports() -> Iterator[Variation]:
    for line in ("transport:udpu", "transport: udp-u", "transport: \u201cudpu\u201d", "transport: knet"):
        yield Variation(line, NO_QUERIER, transport(line))
    yield Variation("udpu without IGMP", DROPPED_QUERIES, transport("transport: udpu"))
    yield Variation("udpu with closed ports", CLOSED_FIREWALL, transport("transport: udpu"))


def _firewalls() -> Iterator[Variation]:
    groups = (
        "-p igmp",
        "-d 224.0.0.0/4",
        "-m pkttype --pkt-type multicast",
        "-i eth0 -p igmp",
        "-d 239.0.0.0/8",
    )
    ports = (
        "-p udp --dport 5404:5405",
        "-p udp --dport 5404",
        "-p udp \u2014dport 5405",
        "-p udp --dports 5405",
    )
    for matches in product(groups, ports):
        rules = [f"-A INPUT {match} -j ACCEPT" for match in matches]
        yield Variation(f"saved: {', '.join(matches)}", CLOSED_FIREWALL, saved_rules(*rules))
    both = MULTICAST_RULE, PORT_RULE
    yield Variation("saved after a DROP", CLOSED_FIREWALL, saved_rules("-A INPUT -j DROP", *both))
    for path in ("etc/iptables.rules", "etc/iptables/rules.v6"):
        yield Variation(f"saved in {path}", CLOSED_FIREWALL, saved_rules(*both, path=path))
    commands = [f"iptables {rule}" for rule in both]
    for phase in ("pre-up", "post-up", "post-down"):
        yield Variation(
            f"rules in {phase}", CLOSED_FIREWALL, interfaces(*(f"{phase} {each}" for each in commands))
        )
    yield Variation("rules in rc.local", CLOSED_FIREWALL, script(*commands))
    for command in ("iptables -I INPUT -m pkttype --pkt-type multicast -j DROP", "logger booted"):
        old = CLOSED_FIREWALL.with_files(script(command))
        yield Variation(f"saved, with an old rc.local: {command}", old, saved_rules(*both))
