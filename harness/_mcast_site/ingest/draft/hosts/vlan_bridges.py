"""Converts the Linux bridge of a host, and the VLAN interfaces above and below the bridge, to scenario
settings.

A VLAN-aware bridge keeps the PVID and the VLAN list of its uplink, and ``vlan_snooping`` is always written.

A plain bridge that receives tagged frames is written with ``vlan_aware: off``. This case applies if the
node's address is on a VLAN interface or the uplink is a trunk.

A bridge on top of a VLAN interface becomes a bridge with a single VLAN, which is tagged on the uplink.

A plain bridge that receives no tagged frames becomes a bridge without VLANs.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace

from _mcast.config.tree_timers import FORWARD_DELAY_S, MAX_AGE_S
from _mcast_site.ingest.configs.linux.links import OVS
from _mcast_site.model.devices import Bridge, Feature, Port, State
from _mcast_site.model.port_index import member_vlans, untagged_vlan, vlan_set
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import format_ranges
from ..model import DraftLink, DraftNode, DraftSwitch, ScenarioValue
from ..switches.entries import vlan_keys
from ..switches.static_ports import restrict_to_devices
from .bridges import bridge_settings, scenario_bridge_name
from .path import HostPath
from .uplinks import sibling_uplinks

_Entry = dict[str, ScenarioValue]
VLAN_QUERIER_KEYS = {"interval": "query_interval", "version": "igmp_version"} | {
    key: key
    for key in (
        "max_response",
        "startup_interval",
        "startup_count",
        "other_querier_interval",
        "membership_interval",
    )
}
"""Maps each supported per-VLAN setting of ``bridge vlan global set`` to the equivalent
bridge-wide setting.
"""
_DEFAULT_BOND = "bond0"


@dataclass(frozen=True, slots=True, kw_only=True)
class HostBridge:
    """A host's Linux bridge in a draft scenario, with the node that is connected through the bridge.

    ``link`` connects the bridge to a switch, and is None if the uplink is a bond. ``uplink`` holds the VLAN
    settings of the bridge's uplink port, and is None unless the bridge forwards tagged frames.
    """

    node: DraftNode
    switch: DraftSwitch
    link: DraftLink | None
    uplink: Port | None = None
    interface: str = ""
    """The name of the bridge on its host."""

    @property
    def ends(self) -> tuple[tuple[str, str], ...]:
        """The switch ports that the bridge is connected to."""
        return self.switch.ends if self.link is None else self.link.ends[:1]

    def with_firewall(self, rules: Mapping[str, str], *, has_node: bool = True) -> HostBridge:
        """Return a copy of the host bridge with firewall rules added.

        The FORWARD chain of the rules filters the packets of the guests on the bridge.
        """
        if not rules or self.switch.settings["profile"] == "ovs":
            return self
        firewall: _Entry = {
            **({"host": self.node.name} if has_node else {}),
            "interface": self.interface,
            **rules,
        }
        if self.uplink is None and "vlans" in self.switch.settings:
            firewall["filter_tagged"] = True  # the VLAN device below the bridge has removed the tag
        settings = {**self.switch.settings, "forward_firewall": firewall}
        return replace(self, switch=replace(self.switch, settings=settings))

    def with_vlans(self, vlans: Iterable[int]) -> DraftSwitch:
        """Return the host bridge as a draft switch with the given VLANs added.

        A bridge that does not forward tagged frames is returned unchanged.
        """
        own = self.switch.settings.get("vlans")
        if self.uplink is None or not isinstance(own, Mapping):
            return self.switch
        numbers = sorted({*vlans, *map(int, own)})
        listed: _Entry = {str(number): own.get(str(number), {}) for number in numbers}
        return replace(self.switch, settings={**self.switch.settings, "vlans": listed})


def host_bridge(
    node: DraftNode, path: HostPath, *, is_on_trunk: bool = False, untagged_vlan_id: int = DEFAULT_VLAN
) -> HostBridge | None:
    """Insert a node's host bridge between the node and its switch in a draft scenario.

    Return None if the host has no bridge that can affect the node's traffic. ``node`` must still be attached
    directly to its switch. ``is_on_trunk`` specifies whether the node's switch port is a trunk.
    ``untagged_vlan_id`` is the VLAN that represents untagged frames on a bridge that is not VLAN-aware.
    """
    bridge = path.way.bridge
    if bridge is None or (bridge.kind == OVS and bridge.snooping.is_on is False):
        return None
    has_vlans = node.vlan is not None and has_vlan_filter(path, bridge)
    is_plain = node.vlan is not None and is_transparent(path, bridge) and (node.tagged or is_on_trunk)
    if has_vlans or is_plain:
        return _with_tags(node, path, bridge, untagged_vlan_id)
    return _inside_one_vlan(node, path, bridge)


def sibling_bridges(node: DraftNode, path: HostPath) -> Iterator[HostBridge]:
    """Yield the Linux bridges that share a node's uplink but are used only by guests, such as vmbr10 on
    bond0.10.

    ``node`` must still be attached directly to its switch. If the uplink has a VLAN interface for a VLAN, a
    bridge that sits directly on the uplink does not receive that VLAN. The bridges of a host therefore never
    share a VLAN.
    """
    if node.vlan is None or not all(port for _, port in node.ends):
        return
    if path.way.bridge is not None and path.way.bridge.kind == OVS:
        return
    is_tagged_at_uplink = bool(path.tags(path.layers[-2:-1]))
    for way in sibling_uplinks(path.way):
        other = HostPath(way)
        if (
            way.bridge is None
            or way.bridge.kind == OVS
            or not (is_tagged_at_uplink or other.tags(other.layers))
        ):
            continue
        guest = replace(node, vlan=way.vlan or DEFAULT_VLAN, tagged=way.vlan is not None)
        if (found := host_bridge(guest, other, is_on_trunk=True)) is not None:
            settings = restrict_to_devices(found.switch.settings, (_uplink_name(other, way.bridge),))
            yield replace(found, switch=replace(found.switch, settings=settings))


def has_vlan_filter(path: HostPath, bridge: Bridge) -> bool:
    """Return whether the draft scenario includes the VLAN filtering of a host bridge."""
    return bridge.vlan_aware and is_transparent(path, bridge)


def is_transparent(path: HostPath, bridge: Bridge) -> bool:
    """Return whether a Linux bridge carries the node's cluster traffic and receives frames with their VLAN
    tags intact.
    """
    is_own = bridge is path.way.bridge and bridge.kind != OVS and bridge.name in path.layers
    return is_own and not path.tags(path.below(bridge.name))


def snoops_per_vlan(bridge: Bridge) -> bool:
    """Return whether ``mcast_vlan_snooping`` is in effect. The kernel accepts it only with VLAN filtering."""
    return bridge.vlan_aware and bool(bridge.settings.get("vlan_snooping"))


def _inside_one_vlan(node: DraftNode, path: HostPath, bridge: Bridge) -> HostBridge:
    """Convert a host bridge that forwards only untagged frames.

    A VLAN interface below the bridge may still tag the frames on the uplink.
    """
    uplink = _uplink_name(path, bridge)
    is_tagged = node.tagged and any(port for _, port in node.ends)
    settings = _multicast_settings(node, path, bridge, uplink)
    port: _Entry = {}
    if is_tagged:
        # The VLAN interface also tags the bridge's queries, as per-VLAN snooping does.
        settings |= {"vlan_snooping": True, "vlans": {str(node.vlan): {}}}
        port = vlan_keys(Port(name=uplink, mode="trunk", allowed=str(node.vlan)))
    settings["ports"] = {uplink: port | _lines(path, bridge, uplink, port)}
    moved = replace(node, vlan=node.vlan if is_tagged else None, tagged=False)
    return _connect(node, moved, path, settings, far_vlan=node.vlan)


def _with_tags(node: DraftNode, path: HostPath, bridge: Bridge, untagged_vlan_id: int) -> HostBridge:
    """Convert a host bridge that forwards VLAN-tagged frames to its form in a draft scenario."""
    uplink = _uplink_port(path, bridge, untagged_vlan_id)
    pvid = (
        bridge.settings.get("pvid", bridge.settings.get("default_pvid"))
        if bridge.vlan_aware
        else uplink.native
    )
    own_vlan = node.vlan if node.tagged else pvid if isinstance(pvid, int) and pvid else DEFAULT_VLAN
    vlans: _Entry = {str(own_vlan): {}}
    if snoops_per_vlan(bridge):
        kernel_defaults = replace(bridge, querier=State.DEFAULT_DISABLED, settings={}, port_options={})
        settings = _multicast_settings(node, path, kernel_defaults, uplink.name)
        vlans |= _per_vlan_settings(node, path, bridge)
    else:
        settings = _multicast_settings(node, path, bridge, uplink.name)
    is_filtered = bridge.vlan_aware or uplink.allowed != "all" or uplink.native != DEFAULT_VLAN
    port = vlan_keys(uplink) if is_filtered else {}
    settings |= {} if is_filtered else {"vlan_aware": False}
    settings |= {"vlan_snooping": snoops_per_vlan(bridge), "vlans": vlans}
    settings["ports"] = {uplink.name: port | _lines(path, bridge, uplink.name, port)}
    far_vlan = node.vlan if not node.tagged or untagged_vlan(uplink) == own_vlan else None
    return replace(_connect(node, replace(node, vlan=own_vlan), path, settings, far_vlan), uplink=uplink)


def _uplink_name(path: HostPath, bridge: Bridge) -> str:
    below = path.below(bridge.name) if bridge.name in path.layers else ()
    return next(iter(below), "") or path.way.port or "uplink"


def _uplink_port(path: HostPath, bridge: Bridge, untagged_vlan_id: int) -> Port:
    """Return the uplink port of a host bridge, with the VLANs that the bridge receives on that port.

    A VLAN is excluded if the uplink has a separate VLAN interface for it, such as bond0.20 next to vmbr0.
    Such an interface receives the VLAN's frames before the bridge does.
    """
    name = _uplink_name(path, bridge)
    written = path.device.lags.get(name) or path.device.ports.get(name) or Port(name=name)
    if not bridge.vlan_aware:
        port = Port(name=name, mode="trunk", native=untagged_vlan_id, allowed="all")
    elif written.mode == "trunk":
        port = Port(name=name, mode="trunk", native=written.native or None, allowed=written.allowed or "none")
    elif default_pvid := written.vlan or bridge.settings.get("default_pvid", DEFAULT_VLAN):
        return Port(name=name, mode="access", vlan=int(default_pvid))
    else:
        return Port(name=name, mode="trunk", allowed="none")
    beside = {upper.vlan for upper in path.vlans_on(name)} - {port.native}
    allowed = member_vlans(port).difference(beside)
    return replace(port, allowed="all" if allowed == vlan_set("all") else format_ranges(allowed) or "none")


def _multicast_settings(node: DraftNode, path: HostPath, bridge: Bridge, uplink: str) -> _Entry:
    """Return the bridge-wide multicast settings of a host bridge.

    In per-port settings, the node's name represents the bridge's own interface.
    """
    found = bridge_settings(bridge, _query_source(node, path, bridge))
    if bridge.snooping.is_on is False:
        found = {"profile": found["profile"], "snooping": False}
    elif bridge.kind != OVS:
        options = bridge.port_options.get(uplink, {})
        routers = {node.name: bridge.settings.get("router"), uplink: options.get("router")}
        if permanent := tuple(name for name, mode in routers.items() if mode == "permanent"):
            found["router_ports"] = permanent
        if options.get("fast_leave"):
            found["fast_leave_ports"] = (uplink,)
    return found | ({"mtu": node.mtu} if node.mtu is not None else {})


def _query_source(node: DraftNode, path: HostPath, bridge: Bridge) -> str:
    """Return the source address of a bridge's untagged queries if ``mcast_query_use_ifaddr`` is set.

    The kernel uses the bridge's first address, or else another address of the host. The host drops these
    queries in either case. A modelled node has only one address, which therefore stands for all of them.
    """
    is_on_vlan_interface = bridge.name in path.layers and path.tags(path.above(bridge.name))
    if path.way.address and is_on_vlan_interface:
        return bridge.address.partition("/")[0] or node.address
    return node.address


def _per_vlan_settings(node: DraftNode, path: HostPath, bridge: Bridge) -> _Entry:
    """Return a host bridge's per-VLAN multicast settings, as configured with ``bridge vlan global set``."""
    found: _Entry = {}
    if bridge.snooping.is_on is False or not path.lines(bridge.name, "vlan global"):
        return found
    snooping, querier = path.device.snooping.vlans, path.device.querier.vlans
    for number in {*snooping, *querier}:
        own = querier.get(number, Feature())
        renamed = {VLAN_QUERIER_KEYS.get(key, ""): value for key, value in own.settings.items()}
        # The kernel has one mcast_query_use_ifaddr for all VLANs. Only the node's VLAN has a known address.
        renamed["query_use_ifaddr"] = bool(bridge.settings.get("query_use_ifaddr"))
        source = node.address if number == node.vlan else ""
        settings = bridge_settings(Bridge(name=bridge.name, querier=own.state, settings=renamed), source)
        del settings["profile"]
        is_off = snooping.get(number, Feature()).state is State.DISABLED
        found[str(number)] = {"snooping": False} if is_off else settings
    return found


def _lines(path: HostPath, bridge: Bridge, uplink: str, port: _Entry) -> _Entry:
    """Return the numbers of the configuration lines that define a host bridge's uplink port.

    With ifupdown2, a port inherits the VLANs of its bridge, so the bridge's lines may be cited.
    """
    patterns = {
        "port": r"\b(?:ports|interfaces|addif|master|controller|bridge ?=)",
        "vlans": r"vids\b|bridge.trunk|\bvlans? ?[=:]|_VLANS|vlan add",
        "native": r"pvid",
        "vlan": r"bridge.access|pvid|vlan.?(?:aware|filtering)",
    }
    found: _Entry = {}
    for key, pattern in patterns.items():
        lines = path.lines(uplink, pattern) or path.lines(bridge.name, pattern)
        if lines and (key in port or key == "port"):
            found[key] = f"{path.way.host.coverage.source}:{lines[-1].number}"
    return {"lines": found} if found else {}


def _with_spanning_tree(settings: _Entry, path: HostPath, bridge: Bridge, uplink: str) -> _Entry:
    """Add the timers of a Linux bridge that runs STP. Its uplink blocks, because STP has no edge ports."""
    ports = settings["ports"]
    if not bridge.settings.get("stp") or not isinstance(ports, Mapping):
        return settings
    tree: _Entry = {}
    for key, default_s in (("forward_delay", FORWARD_DELAY_S), ("max_age", MAX_AGE_S)):
        if (time_s := bridge.settings.get(key, default_s)) != default_s:
            tree[key] = f"{time_s:g}s"
    port: _Entry = {"portfast": False, **own} if isinstance(own := ports[uplink], Mapping) else {}
    if lines := path.lines(bridge.name, r"stp"):
        cited = f"{path.way.host.coverage.source}:{lines[-1].number}"
        tree["lines"] = {"mode": cited}
        port["lines"] = {
            **(known if isinstance(known := port.get("lines"), Mapping) else {}),
            "portfast": cited,
        }
    return {**settings, "stp": tree, "ports": {**ports, uplink: port}}


def _connect(
    node: DraftNode, moved: DraftNode, path: HostPath, settings: _Entry, far_vlan: int | None
) -> HostBridge:
    """Connect a host bridge to the node's switch ports, and attach the node to the bridge.

    An unknown switch port is assumed to be an access port in the VLAN ``far_vlan``.
    """
    bridge = path.way.bridge or Bridge(name="")
    name, uplink = scenario_bridge_name(node, bridge), _uplink_name(path, bridge)
    suffix = "" if far_vlan is None else f".{far_vlan}"
    bond, link = dict(node.bond), None
    if bond:
        bond["on"] = tuple(f"{switch}:{port}" if port else f"{switch}{suffix}" for switch, port in node.ends)
        bond |= {} if uplink == _DEFAULT_BOND else {"port": uplink}
    else:
        vlan = None if node.port else far_vlan
        link = DraftLink(between=(node.on, name), ports=(node.port, uplink), vlan=vlan, why=node.why)
    settings = _with_spanning_tree(settings, path, bridge, uplink)
    # The bridge forwards traffic from a named port, whereas an unnamed port represents the host itself.
    own_port = path.veth_port if moved.vlan is None else ""
    if own_port and isinstance(ports := settings["ports"], Mapping):
        settings = {**settings, "ports": {**ports, own_port: {}}}
    why = f"connected through its local bridge {bridge.name}"
    return HostBridge(
        node=replace(moved, on=name, port=own_port, bond={}, port_mtu=None, why=why),
        switch=DraftSwitch(
            name=name,
            title=path.way.host.platform.title,
            settings=settings,
            bond=bond,
            why=node.why,
            has_guessed_ports=node.has_guessed_ports,
        ),
        link=link,
        interface=bridge.name,
    )
