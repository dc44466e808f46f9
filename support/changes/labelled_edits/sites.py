"""Healthy sites, and the same sites after a list of edits.

A site has two switches that are joined by a trunk or a LAG. The ``core`` switch is the querier and the
spanning-tree root; the other one is the ``edge`` switch. Each has two cluster nodes, two hosts in a second
VLAN and two spare ports. The nodes run corosync over multicast.
"""

import tomllib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

from .template import Scope, render


@dataclass(frozen=True)
class Platform:
    """A configuration format. ``device`` is the kind of device that it configures."""

    name: str
    template: str
    device: str = "switch"
    port_format: str = "{}"  # of a port in a list of ports
    port_separator: str = ","
    requires: tuple[str, ...] = ()  # site options that are always set


PLATFORMS = {
    platform.name: platform
    for platform in (
        Platform("cisco-ios", "cisco-ios"),
        Platform("cisco-nxos", "cisco-nxos"),
        Platform("cisco-sg", "cisco-sg"),
        Platform("arista-eos", "arista-eos"),
        Platform("dell-os9", "dell-os9", port_format="1/{}"),
        Platform("dell-os10", "dell-os10"),
        Platform("dell-n", "dell-n"),
        Platform("fastiron", "fastiron", port_format="ethe 1/1/{}", port_separator=" "),
        Platform("netiron", "netiron", port_format="ethe 1/{}", port_separator=" "),
        Platform("fastpath", "fastpath"),
        Platform("aos-cx", "aos-cx"),
        Platform("procurve", "procurve"),
        Platform("junos", "junos"),
        Platform("junos-els", "junos-els"),
        Platform("routeros", "routeros", port_format="ether{}"),
        Platform("comware", "comware"),
        Platform("comware-5", "comware"),
        Platform("huawei", "huawei"),
        Platform("linux-ifupdown", "ifupdown", "host"),
        Platform("linux-ifupdown2", "ifupdown2", "host", requires=("tagged",)),
        Platform("netplan", "netplan", "host", requires=("tagged",)),
        Platform("systemd-networkd", "networkd", "host"),
        Platform("networkmanager", "networkmanager", "host"),
        Platform("nmcli", "nmcli", "host"),
        Platform("ifcfg", "ifcfg", "host"),
        Platform("openvswitch", "openvswitch", "host", requires=("tagged",)),
        Platform("iptables", "iptables", "host"),
        Platform("nftables", "nftables", "host"),
        Platform("corosync", "corosync", "cluster"),
        Platform("cman", "cman", "cluster"),
    )
}


@dataclass(frozen=True)
class Edit:
    """An entry of ``edits.toml``, which describes the fields."""

    name: str
    harmful: bool
    reason: str
    on: str = "one"
    device: str = ""
    port: str = ""
    needs: str = ""
    routine: bool = False
    variables: dict[str, str] = field(default_factory=dict)


def _load_edits() -> Iterator[Edit]:
    catalogue = tomllib.loads(Path(__file__).with_name("edits.toml").read_text(encoding="utf-8"))
    for label, entries in catalogue.items():
        for name, entry in entries.items():
            yield Edit(name, label == "harmful", **entry)


EDITS = {edit.name: edit for edit in _load_edits()}


class Site:
    """A site with seeded names, VLAN numbers and ports. Edits apply to the devices of ``platform``."""

    def __init__(self, platform: Platform, rng: Random, needs: str = "") -> None:
        self.platform = platform
        options = {option for option in ("lag", "jumbo", "filtered") if rng.random() < 0.3}
        if platform.device != "switch":
            options.discard("filtered")
        options |= {term for term in needs.split() if not term.startswith("!")}
        options -= {term[1:] for term in needs.split() if term.startswith("!")}
        self.flags = {platform.name, *platform.requires, *options}
        self.switches = rng.choice([("sw-a", "sw-b"), ("rack4-top", "rack7-top"), ("dc1-sw01", "dc1-sw02")])
        node_prefix = rng.choice(["pve", "node", "hv0", "db"])
        self.nodes = [f"{node_prefix}{number}" for number in range(1, 5)]
        self.host_prefix = rng.choice(["cam", "desk", "kiosk"])
        self.port_numbers = [rng.sample(range(1, 21), 6) for _ in self.switches]
        self.target = rng.randrange(4)  # the edited node, or its switch
        vlan, other, new = rng.sample(range(10, 250), 3)
        self.variables = {
            "vlan": str(vlan),
            "other": str(other),
            "new": str(new),
            "trunk": f"{vlan},{other}",
            "vlan_name": rng.choice(["cluster", "corosync", "ring0"]),
            "other_name": rng.choice(["office", "video", "clients"]),
            "net": f"10.{vlan}.0",
            "other_net": f"10.{other}.0",
            "group": f"239.192.{rng.randrange(1, 250)}.{rng.randrange(1, 250)}",
            "udp_port": "5405",
            "label": "",
            "peer": "",
            "id": "",
            "ntp": "192.0.2.10",
            "dns": "192.0.2.53",
            "syslog": "192.0.2.14",
            "location": "Room-12",
            "secret": f"{rng.getrandbits(128):032x}",
            "time": "09:14:07",
            "motd": "Authorised access only.",
            "admin_net": "198.51.100.0",
            "version": "7",
            **{f"node{number}": node for number, node in enumerate(self.nodes, 1)},
        }

    def files(self, edits: Sequence[Edit] = ()) -> dict[str, str]:
        """Return the text of every configuration file by name, with ``edits`` applied."""
        device, template = self.platform.device, self.platform.template
        files: dict[str, str] = {}
        for index in range(2):
            if device == "switch":
                scope = self._switch(index, _select(edits, index, self.target // 2))
                files |= _render(template, scope)
            else:
                files |= _render("cisco-ios", self._switch(index, []))
        for index, node in enumerate(self.nodes if device == "host" else []):
            variables = {"name": node, "id": str(index + 1), "address": f"$net.{11 + index}"}
            files |= _render(template, self._scope(set(), variables, _select(edits, index, self.target)))
        for node in self.nodes if "firewalled" in self.flags else []:
            files |= _render("iptables", self._scope(set(), {"name": node}, []))
        if device == "cluster":
            return files | _render(template, self._scope(set(), {}, edits))
        return files | _render("corosync", self._scope(set(), {}, []))

    def _scope(self, flags: set[str], variables: dict[str, str], edits: Sequence[Edit]) -> Scope:
        scope = Scope(self.flags | flags | {edit.name for edit in edits}, dict(self.variables))
        for overrides in (variables, *(edit.variables for edit in edits)):
            scope.variables |= {name: scope.substitute(value) for name, value in overrides.items()}
        return scope

    def _switch(self, index: int, edits: Sequence[Edit]) -> Scope:
        role = {("core", "edge")[index]}
        variables = {"name": self.switches[index], "peer": self.switches[1 - index], "id": str(index + 2)}
        variables["uplink_label"] = f"uplink to {variables['peer']}"
        switch = self._scope(role, variables, edits)
        first, second = self.nodes[2 * index : 2 * index + 2]
        ports = [
            ({"node", "nodes"}, first, "$vlan"),
            ({"nodes"}, second, "$vlan"),
            ({"host"}, f"{self.host_prefix}-{2 * index + 1}", "$other"),
            (set(), f"{self.host_prefix}-{2 * index + 2}", "$other"),
            ({"spare"}, "", "1"),
            (set(), "", "1"),
        ]
        for number, (kinds, label, pvid) in zip(self.port_numbers[index], ports, strict=True):
            own = variables | {"port": str(number), "label": label, "pvid": pvid}
            port = self._scope(role | kinds, own, [edit for edit in edits if edit.port in {"", *kinds}])
            if port.variables["label"]:
                port.flags.add("used")
            switch.ports.append(port)
            switch.variables |= {f"{kind}_port": str(number) for kind in kinds}
        switch.ports.sort(key=lambda port: int(port.variables["port"]))
        for vlan in ("vlan", "other"):
            switch.variables[f"{vlan}_ports"] = self.platform.port_separator.join(
                self.platform.port_format.format(port.variables["port"])
                for port in switch.ports
                if port.variables["pvid"] == self.variables[vlan]
            )
        trunk = sorted(switch.variables["trunk"].split(","), key=int)
        switch.variables |= {"trunk": ",".join(trunk), "trunk_words": " ".join(trunk)}
        switch.uplinks = [Scope(switch.flags, switch.variables | {"port": port}) for port in ("22", "23")]
        return switch


def _select(edits: Sequence[Edit], index: int, target: int) -> list[Edit]:
    """Return the edits that apply to the device at ``index``."""
    return [edit for edit in edits if index == {"one": target, "all": index, "core": 0, "edge": 1}[edit.on]]


def _render(template: str, scope: Scope) -> dict[str, str]:
    """Render a device's files and apply the edits that are the same on every platform."""
    files = render(template, scope)
    if scope.holds("switch-file-missing") and scope.ports:
        return {}
    if scope.holds("switch-file-empty") and scope.ports:
        return dict.fromkeys(files, "")
    if scope.holds("final-blank-line"):
        files = {name: f"{text}\n" for name, text in files.items()}
    if scope.holds("line-endings") and scope.ports:  # a carriage return can break a Linux host's files
        files = {name: text.replace("\n", "\r\n") for name, text in files.items()}
    return files
