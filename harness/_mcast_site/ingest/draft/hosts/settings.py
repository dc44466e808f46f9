"""Reports the parsed host settings that a draft scenario does not include.

A setting counts as consumed if removing it would change the draft. Every other setting is reported, unless it
has its default value or a rule in this module shows that it has no effect. Newly parsed settings are
therefore reported by default.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import fields, replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast_site.ingest.configs.base.line_coverage import topic_of_keyword
from _mcast_site.ingest.configs.base.line_rules import TrafficSelector
from _mcast_site.ingest.configs.linux.ifupdown_options import is_multicast_option
from _mcast_site.ingest.configs.linux.links import DOWN, PEER_PORT
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.model.attachments import OVS
from _mcast_site.model.devices import Bridge, Port, RoutedInterface, Settings, State, Value, VlanInterface
from _mcast_site.model.host_settings.defaults import (
    USUAL_MIIMON_MS,
    is_default,
    resolve_bond,
    resolve_port,
    resolve_settings,
)
from _mcast_site.model.host_settings.table import BOND_OPTIONS, FAILOVER_OPTIONS
from _mcast_site.model.host_settings.tool_doubts import guessed_settings, relevant_doubts
from ..bonds import bond
from ..model import DraftNode
from .path import HostPath
from .uplinks import Uplink
from .vlan_bridges import has_vlan_filter, host_bridge, snoops_per_vlan

_LIKE_THE_MODEL: Mapping[str, Collection[Value]] = {
    "hash_max": range(512, 1 << 32),
    "miimon": (USUAL_MIIMON_MS,),
    "min_links": (1,),
    "num_grat_arp": range(1, 256),  # The first notification is sent at once, and others only repeat it.
    "peer_notif_delay": range(1 << 32),
}
"""The values other than the defaults with which a host behaves like the model."""
_CHECKED_ELSEWHERE = frozenset({"mtu", "vlans", "pvid", "vlan_mode", "other_addresses", DOWN, PEER_PORT})
"""The host settings that this module skips because ``host_assumptions`` checks them.

That module compares them with the other interfaces that carry the cluster traffic.
"""
_QUERIER_ONLY = frozenset({"query_use_ifaddr", "query_interval", "startup_interval", "startup_count"})
_BRIDGE_WIDE = _QUERIER_ONLY | {
    "router",
    "igmp_version",
    "mld_version",
    "membership_interval",
    "last_member_count",
    "last_member_interval",
    "max_response",
    "other_querier_interval",
}
"""The bridge-wide multicast settings that have no effect if ``mcast_vlan_snooping`` is enabled.

With that option, each VLAN has separate values for these settings.
"""
_SNOOPING_ONLY = _BRIDGE_WIDE | {
    "vlan_snooping",
    "hash_max",
    "fast_leave",
    "multicast_to_unicast",
    "max_groups",
    "flood_all",
    "flood_reports",
}
_OF_STANDBY_LINKS = ("primary", "primary_reselect", "resend_igmp", "num_grat_arp", "fail_over_mac")
_HANDLED_FIELDS = frozenset(
    {
        "name",
        "description",
        "settings",
        "address",
        "mtu",
        "vlan",
        "over",
        "mode",
        "native",
        "allowed",
        "members",
        "lacks_members",
        "bundling",
        "kind",
        "ports",
        "lacks_ports",
        "vlan_aware",
        "snooping",
        "querier",
        "port_options",
    }
)
_FILTERING = {
    "vrf": TrafficSelector.ANY,
    "fail_mode": TrafficSelector.ANY,
    "multicast": TrafficSelector.MULTICAST,
    "flood_unknown": TrafficSelector.MULTICAST,
    "max_groups": TrafficSelector.MULTICAST,
}
"""The settings that drop some traffic unless they have their default value."""
_REASONS = {
    "autostart": "{} is not started at boot, but the model assumes that it is up",
    "multicast": "multicast is disabled on {}, which is not modelled",
    "stp": "{} runs spanning tree, and BPDU guard on the switch would disable its port",
    "vlan_snooping": "per-VLAN snooping on {} is ignored; it requires a VLAN-aware bridge on the uplink",
    "flood_unknown": "{} does not flood unregistered multicast, which is not modelled",
    "fail_mode": "{} forwards only the traffic that its OpenFlow rules allow, and they are not modelled",
    "vrf": "{} is in a VRF, which is not modelled",
}
_SPELLINGS = {
    "autostart": r"ONBOOT|STARTMODE|autoconnect",
    "multicast": r"\bmulticast(?: ?=| o)",
    "hash_max": r"hash.?max|table-size",
    "last_member_count": r"last.member.count|mclmc",
    "last_member_interval": r"last.member.interval|mclmi",
    "membership_interval": r"membership.interval|mcmi|aging-time",
    "max_response": r"response.interval|mcqri",
    "other_querier_interval": r"querier.interval|mcqpi",
    "fast_leave": r"fast.?leave|portmcfl",
    "flood_unknown": r"flood",
    "flood_all": r"snooping-flood(?!-)",
    "xmit_hash_policy": r"hash.?policy",
    "miimon": r"mii.?mon",
    "num_grat_arp": r"grat|unsol",
    "lacp_rate": r"lacp.?(?:transmit)?(?:rate|time)",
}
"""Patterns that locate the configuration line of a host setting in any file format.

A setting is listed only if searching for its key would not find the line.
"""


def unconsumed_settings(path: HostPath, node: DraftNode) -> Iterator[Assumption]:
    """Yield an assumption for each host interface setting that the draft scenario omits.

    Only the interfaces that carry cluster traffic are checked.
    """
    device = path.device
    for table in (device.routed, device.vlan_ifs, device.ports, device.lags):
        for name, interface in table.items():
            if path.includes(name) and name != path.veth_port:  # Its settings are those of a bridge port.
                yield from _unknown_fields(path, interface)
                if not isinstance(interface, VlanInterface):
                    consumed = _consumed_by_bond(path, interface)
                    yield from _report(path, name, interface.settings, consumed, node.name)
    for bridge in path.bridges:
        yield from _unknown_fields(path, bridge)
        yield from _of_bridge(path, node, bridge)
    for doubt in (*relevant_doubts(device), *guessed_settings(device)):
        if not path.includes(doubt.interface):
            continue
        assumption = path.assume(doubt.code, doubt.reason, doubt.interface, _line_pattern(doubt.setting))
        if doubt.code is AssumptionCode.USUAL_TOOL and is_multicast_option(doubt.setting):
            assumption = assumption.with_parameters(subject="multicast")
        yield assumption


def filtering_settings(host: Configuration) -> Iterator[tuple[str, TrafficSelector, Assumption]]:
    """Yield the stored settings that can drop some of the traffic of any interface, with that interface."""
    device = host.device
    for name in device.network.interfaces:
        settings = resolve_settings(device, name)
        for bridge in device.bridges.values():
            settings |= resolve_port(bridge, name)
        if name in device.routed and device.routed[name].vrf:
            settings["vrf"] = device.routed[name].vrf
        for key in sorted(settings.keys() & _FILTERING.keys()):
            path = HostPath(Uplink(host=host, interface=name, address=""))
            yield name, _FILTERING[key], _not_modelled(path, name, key)


def _of_bridge(path: HostPath, node: DraftNode, bridge: Bridge) -> Iterator[Assumption]:
    without_effect: set[str] = set()
    if bridge.snooping.is_on is False:
        without_effect |= _SNOOPING_ONLY
    elif bridge.querier is not State.ENABLED:
        without_effect |= _QUERIER_ONLY
    if path.way.address:
        without_effect.add("mld_version")  # the cluster uses IPv4
    if snoops_per_vlan(bridge) and has_vlan_filter(path, bridge):
        without_effect |= _BRIDGE_WIDE | {"vlan_snooping"}
    if has_vlan_filter(path, bridge):
        without_effect.add("default_pvid")
    drafted = host_bridge(node, path) if bridge is path.way.bridge else None

    def is_consumed(changed: Bridge) -> bool:
        return (
            drafted is not None and host_bridge(node, HostPath(replace(path.way, bridge=changed))) != drafted
        )

    for port, options in bridge.port_options.items():
        if path.includes(port):
            others = ((key, {**bridge.port_options, port: _without(options, key)}) for key in options)
            consumed = {key for key, changed in others if is_consumed(replace(bridge, port_options=changed))}
            yield from _report(path, port, options, without_effect | consumed)
    if bridge.snooping.is_on is False:
        without_effect.add("flood_unknown")
    without_effect.add("query_use_ifaddr")  # a bridge without an address sends its queries from 0.0.0.0
    for key in bridge.settings:
        if is_consumed(replace(bridge, settings=_without(bridge.settings, key))):
            without_effect.add(key)
    # The draft contains the timers, but not the reaction of the switch to the bridge's BPDUs.
    without_effect = (without_effect | {"forward_delay", "max_age"}) - {"stp"}
    yield from _report(path, bridge.name, bridge.settings, without_effect)


def _consumed_by_bond(path: HostPath, interface: Port | RoutedInterface) -> set[str]:
    """Return the names of the bond settings that need no assumption.

    These settings are either included in the draft scenario or have no effect.
    """
    way = path.way
    if way.bond is None or interface is not way.bond:
        return set()
    keys = BOND_OPTIONS.keys() - resolve_bond(path.device, way.bond).keys()
    if len(way.bond.members) == 1:
        keys |= {*_OF_STANDBY_LINKS, "lacp_rate", "xmit_hash_policy", "miimon"}
    drafted = bond("", way, (), ("",))
    for key in way.bond.settings:
        changed = replace(way.bond, settings=_without(way.bond.settings, key))
        if bond("", replace(way, bond=changed), (), ("",)) != drafted:
            keys.add(key)
    return keys


def _without(settings: Settings, key: str) -> Settings:
    return {name: value for name, value in settings.items() if name != key}


def _report(
    path: HostPath, interface: str, settings: Settings, skipped: Collection[str], node: str = ""
) -> Iterator[Assumption]:
    bridge = path.device.bridges.get(interface)
    is_ovs = bridge is not None and bridge.kind == OVS
    for key, value in settings.items():
        is_like_the_model = isinstance(value, int) and value in _LIKE_THE_MODEL.get(key, ())
        is_consumed = key in skipped or key in _CHECKED_ELSEWHERE
        if not (is_like_the_model or is_consumed or is_default(key, value, is_ovs=is_ovs)):
            yield _not_modelled(path, interface, key, node)


def _unknown_fields(
    path: HostPath, interface: Bridge | Port | RoutedInterface | VlanInterface
) -> Iterator[Assumption]:
    blank = type(interface)(name=interface.name)
    for field in fields(interface):
        if field.name not in _HANDLED_FIELDS and getattr(interface, field.name) != getattr(blank, field.name):
            yield _not_modelled(path, interface.name, field.name)


def _line_pattern(key: str) -> str:
    return _SPELLINGS.get(key, key.replace("_", ".?"))


def _not_modelled(path: HostPath, interface: str, key: str, node: str = "") -> Assumption:
    reason = _REASONS.get(key, f"the {key} setting of {{}} is not modelled").format(interface)
    pattern = _line_pattern(key)
    concerns_igmp = key in _SNOOPING_ONLY and key != "mld_version"  # IPv6 unicast depends on MLD
    code = AssumptionCode.MULTICAST_SETTING if concerns_igmp else AssumptionCode.HOST_SETTING
    assumption = path.assume(code, reason, interface, pattern).with_topic(topic_of_keyword(key))
    # Open vSwitch has its own names for the delays of a bond.
    is_failover_option = key.removeprefix("bond_") in FAILOVER_OPTIONS
    return assumption.with_parameters(failover=node) if is_failover_option else assumption
