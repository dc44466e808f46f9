"""Small sites for the tests of predictions: nodes with one card each, on two Catalyst switches."""

from dataclasses import dataclass, field
from pathlib import Path

from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.rollouts.procedures.ordering.safety import predict_harm
from _mcast_site.rollouts.procedures.ordering.steps import perform
from _mcast_site.rollouts.procedures.ordering.syntax import StepParser, split_step

VLAN = 20
QUORUM_DEVICE = "device {\nmodel: net\nvotes: 1\nnet {\nhost: 10.0.0.99\nalgorithm: ffsplit\n}\n}"


@dataclass(frozen=True, kw_only=True)
class Uplink:
    """One end of the port-channel between the switches. ``mode`` is that of ``channel-group``."""

    mode: str = "active"
    allowed: str = f"1,{VLAN}"
    native: int = 1


@dataclass(frozen=True, kw_only=True)
class Site:
    """A site whose ``nodes`` maps each node to its switch, ash or fir.

    ``switch_lines`` holds further lines by switch, and ``files`` holds further files by path. With
    ``bridge``, each node has its address on vmbr0, which makes the site a Proxmox VE cluster.
    """

    nodes: dict = field(default_factory=lambda: {"n1": "ash", "n2": "ash", "n3": "fir"})
    quorum: str = ""
    transport: str = "knet"
    version: int = 1
    uplinks: tuple = (Uplink(), Uplink())
    switch_lines: dict = field(default_factory=dict)
    bridge: bool = False
    bridge_lines: dict = field(default_factory=dict)
    files: dict = field(default_factory=dict)

    @property
    def corosync_conf(self):
        lines = ["totem {", "version: 2", "cluster_name: test", f"config_version: {self.version}"]
        lines += [f"transport: {self.transport}", "}"]
        lines += ["quorum {", "provider: corosync_votequorum", self.quorum, "}", "nodelist {"]
        for number, node in enumerate(self.nodes, 1):
            lines += ["node {", f"name: {node}", f"nodeid: {number}", f"ring0_addr: 10.0.0.{number}", "}"]
        return "\n".join([*lines, "}", ""])

    def write(self, folder):
        files = {"corosync.conf": self.corosync_conf, **self.files}
        files["ash.cfg"] = self._switch("ash", "fir", self.uplinks[0])
        files["fir.cfg"] = self._switch("fir", "ash", self.uplinks[1])
        for number, node in enumerate(self.nodes, 1):
            name = "vmbr0" if self.bridge else "eno1"
            lines = [f"auto {name}", f"iface {name} inet static", f" address 10.0.0.{number}/24"]
            if self.bridge:
                lines += [" bridge-ports eno1", self.bridge_lines.get(node, "")]
            files[f"{node}/etc/network/interfaces"] = "\n".join([*lines, ""])
        for name, text in files.items():
            path = Path(folder, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
        return folder

    def _switch(self, name, peer, uplink):
        lines = ["version 15.2", f"hostname {name}", "spanning-tree mode rapid-pvst", f"vlan {VLAN}"]
        lines.append(self.switch_lines.get(name, "!"))
        trunk = [" switchport mode trunk", f" switchport trunk allowed vlan {uplink.allowed}"]
        trunk.append(f" switchport trunk native vlan {uplink.native}")
        lines += ["interface Port-channel1", *trunk]
        hosts = dict(enumerate(self.nodes, 1))
        places = dict(self.nodes)
        if "device" in self.quorum:
            hosts[9], places["qnetd"] = "qnetd", "fir"
        for number, host in hosts.items():
            if places[host] == name:
                lines += [f"interface GigabitEthernet1/0/{number}", f" description {host} eno1"]
                lines += [" switchport mode access", f" switchport access vlan {VLAN}"]
                lines.append(" spanning-tree portfast")
        for number in (47, 48):
            lines += [f"interface GigabitEthernet1/0/{number}", f" description {peer} Gi1/0/{number}"]
            lines += [*trunk, f" channel-group 1 mode {uplink.mode}"]
        return "\n".join([*lines, "end", ""])


def parser_for(folder, old, new=None, *, has_switches=True):
    """Write two versions of a site, and return the parser of the steps between them."""
    paths = old.write(folder / "old"), (new or old).write(folder / "new")
    if not has_switches:
        for path in list(folder.glob("*/*.cfg")):
            path.unlink()
    return StepParser(*resolve_versions(read_snapshots(*paths, lambda _: None)).states)


def perform_all(parser, *lines):
    """Return the transition of each step."""
    transitions, state = [], parser.old
    for line in lines:
        for step in parser.parse(split_step(line), state):
            transitions.append(perform(state, step))
            state = transitions[-1].after
    return transitions


def harmful_steps(transitions):
    """Return the numbers of the steps that are predicted not to be safe."""
    start = Assessment(transitions[0].before)
    outsiders = frozenset(start.state.running) - start.membership.quorate
    numbers = []
    for number, transition in enumerate(transitions, 1):
        if predict_harm(transition, Assessment(transition.before), Assessment(transition.after), outsiders):
            numbers.append(number)
    return numbers
