"""Convert a device to plain data, omitting the settings that its configuration does not specify."""

from dataclasses import asdict, fields

from _mcast.algorithms import group_by
from _mcast.config.cluster import ClusterConfig, ClusterNode, Program, Ring
from _mcast_site.model.devices import (
    Bridge,
    Device,
    Feature,
    Groups,
    Port,
    RoutedInterface,
    Settings,
    State,
    Tunnel,
    Vlan,
    state,
)
from _mcast_site.model.port_flags import enabled_flags
from _mcast_site.model.tree_settings import TreeScopeSettings
from _mcast_site.model.vlan_ranges import format_ranges
from .base.ports import format_port_list

_DATA = dict[str, object]
_NAMED = frozenset({"name", "number", "is_derived"})
"""The device model fields that have a different name in JSON and YAML output."""


def device_data(device: Device) -> _DATA:
    """Return a device as a dictionary for JSON or YAML output."""
    undeclared = device.named - device.vlans.keys()
    found: _DATA = {
        "platform": device.platform,
        "release": device.release or "unknown",
        "model": device.product,
        "host": device.host or "unknown",
        "vlans": [_vlan(vlan) for _, vlan in sorted(device.vlans.items())],
        "vlans_named": format_ranges(undeclared),
        "snooping": feature_data(device.snooping),
        "querier": feature_data(device.querier),
        "static_groups": _static_groups(device),
        "mld": _mld(device.mld),
        "mtu": device.mtu,
        "routed": [_routed(interface) for interface in device.routed.values()],
        "management": [_routed(interface) for interface in device.management.values()],
        "ports": [_port(port, "port") for port in device.ports.values()],
        "lags": [_port(lag, "lag") for lag in device.lags.values()],
        "spanning_tree": _tree(device.tree) | _vlan_trees(device) or None,
        "mlag_domain": device.mlag_domain,
        "stack_members": format_ranges(device.stack_members),
        "acls": {name: [_without_empty(asdict(entry)) for entry in acl] for name, acl in device.acls.items()}
        or None,
        "bridges": [_bridge(bridge) for bridge in device.bridges.values()],
        "vlan_ifs": [
            _without_empty({"if": interface.name, "vlan": interface.vlan, "over": interface.over})
            for interface in device.vlan_ifs.values()
        ],
        "tunnels": [
            _without_empty({"tunnel": tunnel.name, **_other_fields(tunnel)})
            for tunnel in device.tunnels.values()
        ],
        "cluster": None if device.cluster is None else _cluster(device.cluster),
    }
    return {key: value for key, value in found.items() if value not in ("", [], None) or key == "vlans"}


def feature_data(feature: Feature) -> _DATA:
    """Return the state and settings of snooping or of a querier as a dictionary.

    The dictionary contains both the global values and the per-VLAN values.
    """
    found: _DATA = {"global": feature.state.value, **_settings(feature.settings)}
    vlans = {vlan: _of_vlan(settings) for vlan, settings in sorted(feature.vlans.items())}
    if any(vlans.values()):
        found["vlans"] = {vlan: settings for vlan, settings in vlans.items() if settings}
    return found


def _static_groups(groups: Groups) -> list[_DATA]:
    return [
        _without_empty({"group": entry.group, "vlan": entry.vlan, "ports": list(entry.ports)})
        for entry in groups.static_groups
    ]


def _mld(groups: Groups) -> _DATA | None:
    """Return the MLD settings of a switch as a dictionary, or None if MLD is not configured."""
    found: _DATA = {"snooping": feature_data(groups.snooping), "querier": feature_data(groups.querier)}
    found = {name: data for name, data in found.items() if data != feature_data(Feature())}
    return found | ({"static_groups": _static_groups(groups)} if groups.static_groups else {}) or None


def _of_vlan(feature: Feature) -> object:
    data = {} if feature.state is State.UNKNOWN else {"is": feature.state.value}
    return feature.state.value if data and not feature.settings else {**data, **_settings(feature.settings)}


def _settings(settings: Settings) -> _DATA:
    """Return the settings with each Boolean value replaced by a name such as "enabled" or "disabled"."""
    return {key: state(value).value if isinstance(value, bool) else value for key, value in settings.items()}


def _vlan(vlan: Vlan) -> _DATA:
    return _without_empty(
        {
            "id": vlan.number,
            "name": vlan.name,
            "mtu": vlan.mtu,
            "down": vlan.is_down,
            "tagged": format_port_list(vlan.tagged),
            "untagged": format_port_list(vlan.untagged),
            "private": vlan.private,
            "primary": vlan.primary,
        }
    )


def _routed(interface: RoutedInterface) -> _DATA:
    first = {
        "if": interface.name,
        "vlan": interface.vlan,
        "address": interface.address,
        "vrf": interface.vrf,
        "down": interface.is_down,
        "acl_in": interface.acl_in,
        "acl_out": interface.acl_out,
    }
    asks = {
        "querier": "enabled" if interface.is_igmp_querier else "",
        "mld_querier": "enabled" if interface.is_mld_querier else "",
    }
    rest = {
        "mtu": interface.mtu,
        "ip_mtu": interface.ip_mtu,
        "pim": interface.pim,
        **_settings(interface.settings),
    }
    return _without_empty({**first, **rest, **asks, "to": interface.description})


def _port(port: Port, kind: str) -> _DATA:
    members = ", ".join(port.members) or ("unknown" if port.lacks_members else "none")
    of_lag = {"members": members, "mode": port.bundling or "unknown"}
    mode = {"mode": port.mode} if kind == "port" else {**of_lag, "port_mode": port.mode}
    return _without_empty(
        {
            kind: port.name,
            **mode,
            "vlan": port.vlan,
            "native": port.native,
            "allowed": port.allowed,
            "mtu": port.mtu,
            "down": port.is_down,
            **({"lag": port.lag} if kind == "port" else {}),
            **_port_features(port),
            **_settings(port.settings),
            "to": port.description,
        }
    )


def _port_features(port: Port) -> _DATA:
    return {
        "lacp": "passive" if port.lacp == "passive" else "",
        "mlag": port.mlag,
        "peer_link": port.is_peer_link,
        "tagged_only": port.is_tagged_only,
        **{flag.key: True for flag in enabled_flags(port)},
        "acl_in": port.acl_in,
        "acl_out": port.acl_out,
        "refused_groups": list(port.refused_groups),
        "spanning_tree": _tree(port.tree),
    }


def _tree(tree: TreeScopeSettings) -> _DATA:
    values = {name: getattr(tree, name) for name in tree.lines if getattr(tree, name) is not None}
    return _settings(
        {name: str(value) if isinstance(value, str) else value for name, value in values.items()}
    )


def _vlan_trees(device: Device) -> _DATA:
    groups = group_by(device.vlan_trees, lambda vlan: device.vlan_trees[vlan])
    return {"vlans": {format_ranges(vlans): _tree(tree) for tree, vlans in groups.items()}} if groups else {}


def _bridge(bridge: Bridge) -> _DATA:
    found: _DATA = {field.name: getattr(bridge, field.name) for field in fields(bridge)}
    ports = ", ".join(bridge.ports) or ("unknown" if bridge.lacks_ports else "none")
    named = {"bridge": found.pop("name"), **found, "ports": ports, "lacks_ports": False}
    named |= {"snooping": bridge.snooping.value, "querier": bridge.querier.value}
    del named["settings"], named["tree"]
    named["spanning_tree"] = _tree(bridge.tree)
    named["port_options"] = {port: _settings(options) for port, options in bridge.port_options.items()}
    return {**_without_empty(named), **_settings(bridge.settings)}


def _cluster(cluster: ClusterConfig) -> _DATA:
    rings = [
        {
            "ring": ring.number,
            **_without_empty({**_other_fields(ring), "group_by": "derived" if ring.is_derived else ""}),
        }
        for ring in cluster.rings
    ]
    found: _DATA = {
        "name": cluster.name,
        "transport": cluster.transport.value,
        "transport_by": "file" if cluster.is_transport_set else "default",
        "rings": rings,
        "netmtu": cluster.net_mtu,
        "token_ms": cluster.token_ms,
        "rrp_mode": cluster.rrp_mode,
        "two_node": cluster.two_node,
        "expected_votes": cluster.expected_votes,
        "qdevice": cluster.qdevice,
        "nodes": [_cluster_node(node, cluster.program) for node in cluster.nodes],
    }
    return _without_empty(found)


def _cluster_node(node: ClusterNode, program: Program) -> _DATA:
    found: _DATA = {
        "name": node.name,
        "id": node.node_id,
        "votes": node.votes if node.has_votes else None,
        "address": ""
        if program is Program.CMAN
        else dict(node.addresses).get(0),  # cman uses the name as the address.
        "altname": node.altname,
    }
    return _without_empty(found)


def _other_fields(item: Tunnel | Ring) -> _DATA:
    """Return the dataclass fields of ``item`` that are not renamed in JSON and YAML output."""
    return {field.name: getattr(item, field.name) for field in fields(item) if field.name not in _NAMED}


def _without_empty(found: _DATA) -> _DATA:
    """Drop the entries whose value is empty or false."""
    return {key: value for key, value in found.items() if value not in ("", None, False, {}, [])}
