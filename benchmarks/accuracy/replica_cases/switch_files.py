"""Write the running configuration of a switch in the syntax of Cisco IOS, Cisco NX-OS or Arista EOS."""

from collections.abc import Iterable
from ipaddress import ip_interface

from benchmarks.accuracy.replica_cases.switches import ALL_VLANS, Port, Switch

_HEADERS = {
    "ios": "Building configuration...\n\nCurrent configuration : 4096 bytes\n!\nversion 15.2\n"
    "service timestamps log datetime msec\nservice password-encryption\n!\nhostname {name}\n!\n"
    "no aaa new-model\nip domain-name example.net\nvtp mode transparent\nspanning-tree mode rapid-pvst",
    "nxos": "!Command: show running-config\nversion 9.3(10) Bios:version 05.45\nhostname {name}\n"
    "feature interface-vlan\nfeature lldp\nip domain-lookup",
    "eos": "! Command: show running-config\n! device: {name} (DCS-7050SX3-48YC8, EOS-4.28.3M)\n!\n"
    "transceiver qsfp default-mode 4x10G\n!\nhostname {name}\n!\nspanning-tree mode mstp",
}
_FOOTERS = {
    "ios": "ntp server 192.0.2.123\n!\nline vty 0 4\n transport input ssh\n!\nend",
    "nxos": "ntp server 192.0.2.123\nline console\nline vty",
    "eos": "ntp server 192.0.2.123\n!\nend",
}
_INDENTS = {"ios": " ", "nxos": "  ", "eos": "   "}
Section = tuple[str, list[str]]


def _join_vlans(vlans: Iterable[int]) -> str:
    return ",".join(map(str, sorted(vlans))) or "none"


def format_access_list_heading(platform: str, name: str) -> str:
    return f"ip access-list {'extended ' * (platform == 'ios')}{name}"


def format_access_group(platform: str, name: str) -> str:
    return f"ip {'port ' * (platform == 'nxos')}access-group {name} in"


def _list_port_lines(platform: str, port: Port) -> list[str]:
    lines = [f"description {port.description}", *["switchport"] * (platform == "nxos")]
    if port.mode == "access":
        lines.append(f"switchport access vlan {port.access_vlan}")
        lines += ["switchport mode access"] * (platform == "ios")
        lines.append("spanning-tree port type edge" if platform == "nxos" else "spanning-tree portfast")
    else:
        lines.append("switchport mode trunk")
        if port.allowed_vlans != ALL_VLANS:
            lines.append(f"switchport trunk allowed vlan {_join_vlans(port.allowed_vlans)}")
    if port.is_protected:
        lines.append("switchport protected")
    if port.mtu:
        lines.append(f"mtu {port.mtu}")
    if port.access_list:
        lines.append(format_access_group(platform, port.access_list))
    lines += [f"storm-control {traffic} level {level}" for traffic, level in port.storm_levels.items()]
    return lines + (["shutdown"] if port.is_shut else ["no shutdown"] * (platform == "nxos"))


def _list_snooping_sections(switch: Switch) -> list[Section]:
    sections: list[Section] = []
    for vlan in sorted(switch.flooded_vlans):
        if switch.platform == "nxos":
            sections.append((f"vlan configuration {vlan}", ["no ip igmp snooping"]))
        else:
            sections.append((f"no ip igmp snooping vlan {vlan}", []))
    for vlan, address in switch.queriers.items():
        if switch.platform == "nxos":
            sections.append((f"vlan configuration {vlan}", [f"ip igmp snooping querier {address}"]))
        else:
            sections.append((f"ip igmp snooping vlan {vlan} querier address {address}", []))
            sections.append((f"ip igmp snooping vlan {vlan} querier", []))
    return sections


def _format_address(platform: str, text: str) -> str:
    address = ip_interface(text)
    if address.version == 6:
        return f"ipv6 address {address}"
    return f"ip address {address.ip} {address.netmask}" if platform == "ios" else f"ip address {address}"


def format_configuration(switch: Switch) -> str:
    platform = switch.platform
    sections: list[Section] = []
    if platform == "ios" and switch.mtu > 1500:
        sections.append((f"system mtu jumbo {switch.mtu}", []))
    if platform == "nxos":
        sections.append((f"vlan {_join_vlans([1, *switch.vlans])}", []))
    sections += [(f"vlan {vlan}", [f"name {name}"]) for vlan, name in sorted(switch.vlans.items())]
    sections += _list_snooping_sections(switch)
    for name, entries in switch.access_lists.items():
        lines = [f"{number} {entry}" for number, entry in sorted(entries.items())]
        sections.append((format_access_list_heading(platform, name), lines))
    for port in switch.ports.values():
        sections.append((f"interface {port.name}", _list_port_lines(platform, port)))
    for vlan, address in sorted(switch.addresses.items()):
        lines = [*["no shutdown"] * (platform == "nxos"), _format_address(platform, address)]
        sections.append((f"interface Vlan{vlan}", lines))
    separator = "" if platform == "nxos" else "!"
    text = [_HEADERS[platform].format(name=switch.name), separator]
    for heading, lines in sections:
        text += [heading, *(_INDENTS[platform] + line for line in lines), separator]
    return "\n".join([*text, _FOOTERS[platform], ""])
