"""The data model of a draft scenario, in which each item records the input that it was derived from."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from _mcast.assumptions import Assumption

ScenarioValue = str | int | float | bool | Mapping[str, "ScenarioValue"] | tuple["ScenarioValue", ...]
"""A value that can appear in a scenario file."""


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftSwitch:
    """A switch in a draft scenario, with its configured settings for the draft's VLANs.

    ``is_read`` is true if the switch's configuration was part of the input. For a host bridge, ``bond``
    describes the uplink bond and ``why`` cites where the bond was found in the input.
    """

    name: str
    title: str
    settings: Mapping[str, ScenarioValue]
    is_read: bool = True
    bond: Mapping[str, ScenarioValue] = field(default_factory=dict)
    why: str = ""
    has_guessed_ports: bool = False

    @property
    def ends(self) -> tuple[tuple[str, str], ...]:
        """The switch and port to which each member link of a host bridge's uplink bond is connected.

        An unknown port is an empty string.
        """
        return _bond_ends(self.bond)


def _bond_ends(bond: Mapping[str, ScenarioValue]) -> tuple[tuple[str, str], ...]:
    on = bond.get("on")
    parts = (str(end).partition(":") for end in (on if isinstance(on, tuple) else ()))
    return tuple((re.sub(r"\.\d+$", "", switch), port) for switch, _, port in parts)


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftNode:
    """A node of a draft scenario and its connection to a switch.

    ``why`` cites the input line that shows the connection, and is empty if the connection is a guess. If
    ``bond`` is set, it determines the switches that the node is connected to. An MTU of None means the
    default. ``firewall`` maps each firewall tool to its rules.
    """

    name: str
    on: str
    vlan: int | None = None
    bond: Mapping[str, ScenarioValue] = field(default_factory=dict)
    address: str = ""
    has_made_up_address: bool = False
    mtu: int | None = None
    port_mtu: int | None = None
    multicast_mtu: int | None = None
    """The size above which the node's link drops multicast packets, as InfiniBand does."""
    why: str = ""
    has_guessed_ports: bool = False
    """Whether only some of the switch ports of the bond are known."""
    firewall: Mapping[str, str] = field(default_factory=dict)
    port: str = ""
    """The switch port to which the node is connected, or an empty string if the port is unknown.

    If the port is known, its settings determine ``vlan`` and ``port_mtu``.
    """
    tagged: bool = False
    """Whether the node sends frames that are already tagged with its VLAN ID (``vlan``)."""
    is_read: bool = False
    """Whether the node's network configuration was part of the input."""
    prefix_length: int | None = None
    """The prefix length of ``address``, or None if the draft's subnet applies."""
    nic: str = "eth0"
    nics: tuple[DraftNode, ...] = ()
    """The node's other interfaces. They all have the node's name and are distinguished by ``nic``."""
    default_nic: str = ""
    """The interface that has the default route, or an empty string for the first interface."""
    is_down: bool = False
    further_interfaces: tuple[str, ...] = ()
    """The host's interface names for the node's additional links."""
    renamed_interfaces: Mapping[str, str] = field(default_factory=dict)
    """Maps each interface name that the importer wrote into ``firewall`` to its name on the host."""
    has_interface_patterns: bool = False
    """Whether the host's firewall uses interface wildcards, which apply only to the first interface."""
    kernel: Mapping[str, int] = field(default_factory=dict)
    """The node's kernel settings, under their scenario keys."""

    @property
    def interfaces(self) -> tuple[DraftNode, ...]:
        """All interfaces of the node, starting with this object, which represents the first interface."""
        return (self, *self.nics)

    @property
    def ends(self) -> tuple[tuple[str, str], ...]:
        """The switch and port to which each of the node's links is connected.

        An unknown port is an empty string.
        """
        return _bond_ends(self.bond) or ((self.on, self.port),)


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftLink:
    """A link between two switches in a draft scenario.

    ``why`` cites where the link was found in the input, and is empty if the link is a guess. ``vlan`` is the
    VLAN that the link carries untagged. If ``vlan`` is None, the link carries the VLANs in ``vlans``, or all
    VLANs common to both ends if ``vlans`` is also None.
    """

    between: tuple[str, str]
    vlan: int | None = None
    vlans: tuple[int, ...] | None = None
    mtu: tuple[int, int] | None = None
    why: str = ""
    ports: tuple[str, str] = ("", "")
    """The switch port at each end of the link, or an empty string for an unknown port.

    The link's ``vlan`` field applies only to unknown ports.
    """
    is_bundled: bool = False
    """Whether the link belongs to the same LAG as an earlier link, and therefore does not create a loop."""

    @property
    def ends(self) -> tuple[tuple[str, str], ...]:
        """The switch and port at each end of the link."""
        return tuple(zip(self.between, self.ports, strict=True))


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeCable:
    """A physical link from a node to a switch port.

    ``interface`` is text from the input that may contain the name of the node's interface.
    """

    switch: str
    port: str
    why: str
    interface: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class DraftCabling:
    """The nodes and physical connections of a draft, kept for drafting the same network after a configuration
    change.

    ``nodes`` contains the name and address of each node. ``tags`` specifies whether a node sends tagged
    frames, for nodes whose host configuration does not show this. ``guesses`` contains the guessed switch of
    each node whose port is unknown. Both refer to the first cluster link, whose interface is ``first_nic``.
    """

    nodes: tuple[tuple[str, str], ...] = ()
    node_cables: Mapping[str, tuple[NodeCable, ...]] = field(default_factory=dict)
    tags: Mapping[str, bool] = field(default_factory=dict)
    guesses: Mapping[str, str] = field(default_factory=dict)
    switch_cables: tuple[DraftLink, ...] = ()
    first_nic: str = ""
    vlans: Mapping[str, int | None] = field(default_factory=dict)
    """The VLAN of each further link, by the name of its interface."""

    def with_first_nic(self, nic: str) -> DraftCabling:
        """Return the same connections for a cluster whose lowest link number has changed."""
        cables = dict(self.node_cables)
        for name in self.tags.keys() | self.guesses.keys():
            cables[f"{name}.{self.first_nic}"] = cables.get(name, ())
            cables[name] = cables.get(f"{name}.{nic}", ())
        return replace(self, node_cables=cables, tags={}, guesses={}, first_nic=nic)


@dataclass(frozen=True, slots=True, kw_only=True)
class Draft:
    """Everything needed to write a scenario file. ``remarks`` become comments for the user."""

    vlan: int | None
    why_vlan: str
    is_vlan_guessed: bool = False
    subnet: str
    switches: tuple[DraftSwitch, ...]
    nodes: tuple[DraftNode, ...]
    links: tuple[DraftLink, ...]
    cluster: str
    """The original text of the cluster configuration, or an empty string."""
    servers: tuple[DraftNode, ...] = ()
    """The hosts that the cluster depends on but that do not run corosync, such as the qnetd host."""
    routers: tuple[DraftNode, ...] = ()
    cluster_links: tuple[int, ...] = ()
    """The numbers of the corosync links on which every node has an IPv4 address."""
    message_size: int | None = None
    """The size of the messages that fill the cluster's packets, or None if MTUs cannot matter."""
    fencing: str = ""
    """The name of the cluster's fencing policy, or an empty string."""
    specified_fencing: Mapping[str, Any] | None = None
    """The ``fencing`` section for the policy that the user specified, or None if the policy is a guess."""
    armed_nodes: tuple[str, ...] | None = None
    """The nodes of Proxmox VE whose watchdog the collected HA status shows as armed. None means all nodes."""
    needs_system_tool: bool = False
    """Whether a lab must run the installed corosync, because the built-in nodes would behave differently."""
    remarks: tuple[str, ...] = ()
    assumptions: tuple[Assumption, ...] = ()
    """The parts of the input that could affect the result but that the draft ignores, guesses or
    approximates.
    """
    tests_failover: bool = True
    """Whether the timeline disconnects the active link of each bond that spans several switches."""
    untested_links: frozenset[tuple[str, str]] = frozenset()
    """The active links that the timeline leaves out, because they are already disconnected."""
    cabling: DraftCabling = field(default_factory=DraftCabling, compare=False)
    outline: Draft | None = field(default=None, compare=False)
    """A simplified version of the draft, with no port names and with each host bridge untagged in a single
    VLAN.

    Earlier releases wrote scenarios in this form. A re-import compares an existing scenario with this version
    to recognise the nodes and links that the user has not edited.
    """

    @property
    def interfaces(self) -> tuple[DraftNode, ...]:
        """The interfaces of all nodes, servers and routers."""
        return tuple(nic for host in (*self.nodes, *self.servers, *self.routers) for nic in host.interfaces)

    @property
    def has_ring(self) -> bool:
        """Whether the links form a loop, so that the switches need a spanning tree."""
        return forms_loop(self.links)


def forms_loop(links: Iterable[DraftLink]) -> bool:
    """Return whether links between switches form a loop."""
    parts: dict[str, set[str]] = {}
    for link in (link for link in links if not link.is_bundled):
        smaller, larger = sorted((parts.setdefault(name, {name}) for name in link.between), key=len)
        if smaller is larger:
            return True
        larger |= smaller
        parts |= dict.fromkeys(smaller, larger)
    return False
