"""Parses the switch features that isolate ports within a VLAN: protected ports, private VLANs and SPAN."""

import re

from _mcast_site.model.devices import Device, Port
from _mcast_site.model.vlan_ranges import vlans
from ..base.line_rules import Impact
from ..base.ports import parse_port_list
from .cisco import full_interface_name, lag_name, listed_interfaces
from .setting_index import CISCO_LIKE, Setting, SettingIndex

_PROTECTED = (
    r"switchport (?:protected(?:-port| (?P<number>\d))?|isolated)|protected-port"
    r"|port-isolate enable(?: group (?P<group>\d+))?|horizon=(?P<horizon>\d+)"
)
_VLAN_TYPE = r"private-vlan (primary|isolated|community)(?: primary[ -]vlan (\d{1,4}))?"
_SPAN_DESTINATION = (
    r"(?P<session>monitor session \S+ )?destination (?:interface )?(?P<ports>[A-Za-z-]+ ?\d.*?)"
    r"(?: encapsulation (?:replicate|dot1q))?"
)


def read_isolation(index: SettingIndex) -> None:
    """Parse a switch's protected ports, private VLANs and SPAN destination ports into the device model."""
    _protected_ports(index)
    _private_vlans(index)
    if index.device.platform in CISCO_LIKE:
        _span_destinations(index)


def _protected_ports(index: SettingIndex) -> None:
    """Parse the protected ports of a switch.

    The model supports only one isolation group per switch, so a configuration with several groups is not
    modelled.
    """
    device = index.device
    found = [
        (port, setting, match["number"] or match["group"] or match["horizon"] or "1")
        for port, setting, match in index.of_ports(_PROTECTED)
    ]
    for setting, match in index.find(r"protected-ports (\S+)") if device.platform == "procurve" else ():
        names = (
            name.capitalize() if name[:3].lower() == "trk" else name
            for name in parse_port_list(match[1]) or ()
        )
        found += [(device.lags.get(name) or device.port(name), setting, "1") for name in names]
    groups = {group for _, setting, group in found if not setting.is_no}
    if len(groups) > 1:
        return
    for port, setting, _ in found:
        port.protected = not setting.is_no
        port.lines["protected"] = setting.line.number
    for port, setting, _ in found:
        if not port.lag or device.lags[port.lag].protected == port.protected:
            index.claim(setting)
    for setting, match in index.find(r"port-isolate group (\d+)"):
        if match[1] in groups and not setting.is_no:
            index.claim(setting)
            for child in (other for other in index.settings if other.block == setting.text):
                index.coverage.mark_not_understood(
                    child.line, "exceptions to port isolation are not modelled"
                )


def _private_vlans(index: SettingIndex) -> None:
    """Parse the private VLANs of a switch. A secondary VLAN that has no primary VLAN is omitted."""
    device = index.device
    types: dict[int, tuple[str, Setting]] = {}
    primaries: dict[int, int] = {}
    for vlan, setting, match in index.of_vlans(_VLAN_TYPE):
        types[vlan.number] = ("" if setting.is_no else match[1], setting)
        if match[2] and not setting.is_no:
            primaries[vlan.number] = int(match[2])
    associations = list(index.of_vlans(r"private-vlan association (?:add )?([\d,-]+)"))
    if any(setting.is_no for _, setting, _ in associations):
        return
    for vlan, _, match in associations:
        primaries |= dict.fromkeys(vlans(match[1]) or (), vlan.number)
    for number, (kind, setting) in types.items():
        if kind in {"isolated", "community"} and (primary := device.vlans.get(primaries.get(number, 0))):
            vlan = device.vlans[number]
            vlan.private, vlan.primary, primary.private = kind, primary.number, "primary"
            vlan.lines["private"] = setting.line.number
            index.claim(setting)
    for number, (kind, setting) in types.items():
        if kind == "primary" == device.vlans[number].private:
            device.vlans[number].lines["private"] = setting.line.number
            index.claim(setting)
    for vlan, setting, match in associations:
        if set(vlans(match[1]) or (0,)) == _secondaries(device, vlan.number) & set(vlans(match[1]) or ()):
            index.claim(setting)
    _private_ports(index)


def _secondaries(device: Device, primary: int) -> set[int]:
    return {vlan.number for vlan in device.vlans.values() if vlan.primary == primary}


def _private_ports(index: SettingIndex) -> None:
    device = index.device
    modes = {
        port.name: (match[1], setting)
        for port, setting, match in index.of_ports(r"switchport mode private-vlan (.+)")
        if port.mode == "private-vlan"
    }
    pattern = r"switchport private-vlan (host-association|mapping) (\d{1,4}) (?:add )?([\d,-]+)"
    for port, setting, match in index.of_ports(pattern):
        mode, mode_setting = modes.get(port.name, ("", setting))
        listed, secondaries = set(vlans(match[3]) or ()), _secondaries(device, int(match[2]))
        if setting.is_no or not listed:
            continue
        if (mode, match[1]) == ("host", "host-association") and listed <= secondaries:
            port.vlan = min(listed)
        elif (mode, match[1]) == ("promiscuous", "mapping") and listed == secondaries:
            port.vlan, port.promiscuous = int(match[2]), True
            port.lines["promiscuous"] = setting.line.number
        else:
            continue
        port.mode, port.lines["vlan"] = "access", setting.line.number
        index.claim(setting, mode_setting)
    for name, (_, setting) in modes.items():
        if (device.lags.get(name) or device.ports[name]).mode == "private-vlan":
            index.coverage.mark_not_understood(setting.line, "this private VLAN port is not modelled")
    for port, setting, match in index.of_ports(r"private-vlan port-type (promiscuous|secondary)"):
        vlan = device.vlans.get(port.vlan or 0)
        is_promiscuous = match[1] == "promiscuous"
        if vlan and vlan.private and is_promiscuous == (vlan.private == "primary") and not setting.is_no:
            port.promiscuous, port.lines["promiscuous"] = is_promiscuous, setting.line.number
            index.claim(setting)
    for port in (*device.ports.values(), *device.lags.values()) if device.platform == "arista-eos" else ():
        vlan = device.vlans.get(port.vlan or 0)
        port.promiscuous = port.mode != "trunk" and vlan is not None and vlan.private == "primary"


def _span_destinations(index: SettingIndex) -> None:
    """Parse the SPAN destination ports, which send only mirrored traffic.

    NX-OS marks these ports with ``switchport monitor``.
    """
    device = index.device
    active: dict[str, tuple[Port, Setting]] = {}
    if device.platform == "cisco-nxos":
        for port, setting, _ in index.of_ports("switchport monitor"):
            _set_destination(active, port, setting)
            index.claim(setting)
    else:
        for setting, match in index.find(rf"{_SPAN_DESTINATION}|(?P<removed>monitor session \S+)"):
            if match["removed"] and setting.is_no:
                session = "monitor session " if match["removed"].endswith(" all") else f"{match['removed']} "
                active = {
                    name: entry for name, entry in active.items() if not entry[1].text.startswith(session)
                }
                index.claim(setting)
            elif match["session"] and (ports := _ports(device, match["ports"])):
                for port in ports:
                    _set_destination(active, port, setting)
                index.claim(setting)
        for setting, _ in index.find(r"monitor session \S+ (?:source|filter) .*"):
            index.coverage.assess(
                setting.line, Impact.ON_CHANGE, "mirroring a port does not change its traffic"
            )
    for port, setting in active.values():
        port.mode, port.lines["mode"] = "monitor", setting.line.number
        port.lines.setdefault("port", setting.line.number)


def _set_destination(active: dict[str, tuple[Port, Setting]], port: Port, setting: Setting) -> None:
    if setting.is_no:
        active.pop(port.name, None)
    else:
        active[port.name] = (port, setting)


def _ports(device: Device, text: str) -> list[Port]:
    """Return the switch ports in an interface list such as ``Gi1/0/1 - 2 , Po3``.

    Return an empty list if the text also contains options.
    """
    names = [full_interface_name(name.replace(" ", "")) for name in listed_interfaces(text)]
    if "ingress" in text or not all(
        re.fullmatch(r"(?i:[a-z-]*(?:ethernet|gige|channel))[\d/]+", name) for name in names
    ):
        return []
    return [
        device.lag(lag_name(device, name[len("port-channel") :]))
        if name.lower().startswith("port-channel")
        else device.port(name)
        for name in names
    ]
