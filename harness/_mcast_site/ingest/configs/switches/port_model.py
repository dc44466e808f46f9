"""Adds the port features, such as LACP, isolation and filters, to a switch model after the platform's parser
has run.
"""

from _mcast_site.model.devices import Device, Port, RoutedInterface
from _mcast_site.model.port_vlans import DEFAULT_VLAN
from _mcast_site.model.vlan_ranges import format_ranges, vlans
from ..base.classify import virtual_address
from ..base.line_coverage import LineCoverage
from .acl_entries import read_access_lists
from .addresses import has_options
from .aggregation import read_aggregation
from .isolation import read_isolation
from .partial_features import read_partial_features
from .port_filters import read_filters
from .setting_index import CISCO_LIKE, Setting, SettingIndex
from .source_lines import record_source_lines
from .spanning_tree.parser import read_spanning_tree

_ASSUMED_STATE = "assumed_state"
"""The key in ``lines`` that marks an interface which is down only because it lacks ``no shutdown``."""
_LEARNS_VLANS = r"[gm]vrp(?: (?:global )?enable)?|protocols [gm]vrp .*|feature vtp|set gvrp adminmode"
_PARTLY_STORED = (
    r"(?:switchport mode|port link-type|(?:port|interface)-mode) (?!(?:access|trunk|general|hybrid)$).*"
    r"|aggregated-ether-options lacp (?!(?:active|passive|periodic (?:fast|slow))$).*"
    r"|\S+ host-join .*|trunk \S+ \S+ dt-(?:trunk|lacp)"
)
"""Matches the statements that the parsers accept although the device model lacks a part of their effect.

Examples are a QinQ or negotiated port mode, the reports of a simulated host, and a distributed trunk.
"""
_MODE_SETTING = r"(?:switchport|port) (trunk|general|hybrid) .*"
_SWITCH_PORT_COMMANDS = {"dell-os9": "switchport", "cisco-nxos": "switchport", "aos-cx": "no routing"}
"""The command that a platform prints for each switch port if ports are routed by default."""


def complete_port_model(device: Device, coverage: LineCoverage) -> SettingIndex:
    """Parse a switch's port features into the device model, and return the index of the switch's settings.

    The caller uses the index to set the coverage status of the features' configuration lines.
    """
    index = SettingIndex(device, coverage)
    if device.platform != "routeros":
        record_source_lines(index)
    _vlan_states(index)
    _vlan_database(index)
    _egress_tagging(device)
    _default_routed(index)
    _default_shutdown(index)
    for setting, _ in index.find(_PARTLY_STORED):
        coverage.set_stored(setting.line, setting.clause, is_stored=False)
    _settings_of_other_modes(index)
    _address_options(index)
    _virtual_addresses(index)
    read_aggregation(index)
    read_isolation(index)
    read_spanning_tree(index)
    lists = read_access_lists(index)
    read_filters(index, lists)
    read_partial_features(index, lists)
    for port in (*device.ports.values(), *device.lags.values()) if device.platform == "cisco-ios" else ():
        if port.mode == "default" and port.allowed:
            port.settings["negotiated_mode"] = True
    return index


def _settings_of_other_modes(index: SettingIndex) -> None:
    """Mark the VLAN settings that belong to another mode than that of their port.

    A switch keeps separate settings for trunk and general ports, whereas the model has only one set.
    """
    for port, setting, match in index.of_ports(_MODE_SETTING):
        is_other_mode = port.mode in {"trunk", "general", "hybrid"} and port.mode != match[1]
        # Only an explicit command makes a port a general port.
        lacks_mode = match[1] == "general" and port.mode != "general"
        if is_other_mode or lacks_mode:
            index.coverage.set_stored(setting.line, setting.clause, is_stored=False)


def _address_options(index: SettingIndex) -> None:
    """Find the anycast and unnumbered interfaces, and the addresses that the model stores only in part."""
    for routed, setting, _ in index.of_routed(r".*(?:address virtual|anycast-gateway).*"):
        routed.is_anycast = not setting.is_no
    for routed, setting, _ in index.of_routed(r".*\bunnumbered\b.*"):
        routed.is_unnumbered = not setting.is_no
    for routed, setting, match in index.of_routed(r"(?:ip|ipv4|family inet) address (.+)"):
        if "masked" in routed.addresses or has_options(match[1].removesuffix(" preferred").split()):
            index.coverage.mark_partly_stored(setting.line)


def _virtual_addresses(index: SettingIndex) -> None:
    """Store the addresses of the virtual gateways. The other settings of their groups are not modelled."""
    for routed, setting, _ in index.of_routed(r".*[.:].*"):
        if address := virtual_address(setting.clause):
            routed.virtual_addresses += (address,)


def _vlan_states(index: SettingIndex) -> None:
    """Determine which VLANs of a switch are inactive.

    A VLAN can be deactivated by ``state suspend`` or by ``shutdown``, which are independent settings.
    """
    device = index.device
    found = [
        (vlan, setting)
        for vlan, setting, _ in index.of_vlans("shutdown|state(?: active| suspend)?")
        if setting.block.startswith("vlan ") and device.platform in {*CISCO_LIKE, "aos-cx"}
    ]
    for setting, match in index.find(r"shutdown vlan (\d{1,4})"):
        found += [(device.vlan(number), setting) for number in vlans(match[1]) or ()]
    causes: dict[int, dict[str, Setting]] = {}
    for vlan, setting in sorted(found, key=lambda entry: entry[1].line.number):
        active = causes.setdefault(vlan.number, {})
        active[setting.text.split()[0]] = setting
        if setting.is_no or setting.text == "state active":
            del active[setting.text.split()[0]]
        vlan.is_down = bool(active)
        vlan.lines["state"] = next(iter(active.values()), setting).line.number
        index.claim(setting)


def _vlan_database(index: SettingIndex) -> None:
    """Determine whether a switch configuration lists all of the switch's VLANs.

    IOS writes VLANs 1 to 1005 to the configuration only in VTP transparent and off modes. On any platform, a
    configuration without a host name or without VLANs is treated as an excerpt, which may omit VLANs.
    """
    device = index.device
    learns = any(not setting.is_no for setting, _ in index.find(_LEARNS_VLANS))
    if device.platform == "routeros":
        device.lists_vlans = False
    elif device.platform != "cisco-ios" and device.host and device.vlans and not learns:
        device.lists_vlans = True
    for setting, match in index.find(r"vtp mode (\w+)(?: vlan)?"):
        is_local = match[1] in {"transparent", "off"} and not setting.is_no
        device.lists_vlans = True if is_local and (device.host or device.vlans) else None
        device.lines["lists_vlans"] = setting.line.number
        if is_local:
            index.claim(setting)


def _egress_tagging(device: Device) -> None:
    """Find the general and hybrid ports that tag their native VLAN, or that send another VLAN untagged."""
    for port in (*device.ports.values(), *device.lags.values()):
        # VRP does not print the link type of a hybrid port if that is the default.
        if port.mode not in {"general", "hybrid", "default"}:
            continue
        native = port.native or DEFAULT_VLAN
        untagged = {number for number, is_tagged in port.is_sent_tagged.items() if not is_tagged}
        if port.is_sent_tagged.get(native):
            port.settings["native_tagged"] = True
        if untagged - {native}:
            port.settings["untagged_vlans"] = format_ranges(untagged)


def _default_routed(index: SettingIndex) -> None:
    """Mark unconfigured ports as routed if the switch is known to route on its ports by default.

    The default depends on the model, so it is inferred from the other ports. The inference is limited to
    files that name their release, because a hand-written file may omit the command on some ports.
    """
    device = index.device
    command = _SWITCH_PORT_COMMANDS.get(device.platform, "switchport")
    switched = {port.name for port, s, _ in index.of_ports("switchport|routing") if s.clause.text == command}
    is_declared = any(
        setting.clause.text in {"switchport default mode routed", "no system default switchport"}
        for setting, _ in index.find(".*default.*")
    )
    is_inferred = device.release and device.platform in _SWITCH_PORT_COMMANDS
    for group in (device.ports, device.lags):
        if is_declared or (is_inferred and not switched.isdisjoint(group)):
            for port in group.values():
                has_vlans = port.vlan or port.native or port.allowed
                if port.mode == "default" and port.name not in switched and not has_vlans:
                    port.mode = "routed"


def _default_shutdown(index: SettingIndex) -> None:
    """Mark interfaces as down if they lack ``no shutdown`` or ``enable`` on a platform that disables
    interfaces by default.

    Such platforms print the command for every enabled interface. If no comparable interface has the command,
    the configuration was abridged or written by hand, and the interfaces are assumed to be up.
    """
    device = index.device
    groups: list[list[Port] | list[RoutedInterface]] = []
    if device.platform == "aos-cx":
        groups = [list(device.ports.values()), list(device.lags.values())]
    elif device.platform == "netiron":
        groups = [[port for port in device.ports.values() if not port.lag]]
    elif device.platform == "cisco-nxos":
        groups = [[svi for svi in device.routed.values() if svi.name.lower().startswith("vlan")]]
        # NX-OS prints only the state that differs from the default, which is configurable.
        ports = [port for port in device.ports.values() if port.mode != "routed" and not port.lag]
        if device.release and not any(port.is_down for port in ports):
            groups.append(ports)
    for group in groups:
        if any("state" in interface.lines and not interface.is_down for interface in group):
            for interface in group:
                if "state" not in interface.lines and interface.lines.get("port") not in {
                    None,
                    interface.lines.get("members"),
                }:
                    interface.is_down = True
                    interface.lines["state"] = interface.lines[_ASSUMED_STATE] = interface.lines["port"]


def keep_default_state(device: Device, earlier: Device) -> None:
    """Enable the ports that were only assumed to be down, if an earlier version shows that they are up.

    An edit that adds the first ``no shutdown`` to a file does not shut the other ports down.
    """
    for port in wrongly_assumed_down(device, earlier):
        port.is_down = False
        del port.lines["state"], port.lines[_ASSUMED_STATE]


def wrongly_assumed_down(device: Device, earlier: Device) -> list[Port]:
    """Return the ports that are assumed to be down, although an earlier version has them up by default."""
    ports = []
    for name, port in earlier.ports.items():
        is_up_by_default = not port.is_down and "state" not in port.lines
        later = device.ports.get(name)
        if not is_up_by_default or later is None or not later.is_down:
            continue
        if _ASSUMED_STATE in later.lines:
            ports.append(later)
    return ports
