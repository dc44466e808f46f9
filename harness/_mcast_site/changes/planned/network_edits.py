"""Propose edits of a host's network file that may produce a setting. The caller parses each proposal."""

import re
from collections.abc import Iterator, Sequence
from ipaddress import ip_interface

from .network_settings import BRIDGE_OPTIONS, Key

_VALUES = {
    "mtu": r"mtu(?:bytes)?\W+(\d+)",
    "id": r"(?:\b|_)(?:id|tag)\W+(\d+)\b",
    "mode": r"(?:\b|_)mode\W+([\w.-]+)",
    "updelay": r"up-?delay(?:sec)?\W+(\d+)",
    "lacp_rate": r"lacp\w*-?rate\W+(\w+)",
    "pvid": r"bridge[-_](?:pvid|access)\s+(\d+)",
}
"""Matches the value of a setting in any file format."""
_BRIDGE_KEYWORD = re.compile(r"snoop|querier|ifaddr|qifaddr|router|vlan.?(?:aware|filtering)", re.IGNORECASE)
_BOOLEANS = (("0", "1"), ("no", "yes"), ("off", "on"), ("false", "true"))
_LISTS = {"vid": r"\s*bridge[-_]vids\s", "master": r"\s*(?:bridge[-_]ports|bond[-_]slaves|slaves)\s"}
"""Matches the lines of an interfaces file that list VLANs or ports."""

# Each template is a section and a line. The line may refer to the value, the destination, the gateway, the
# interface, and a number that is not in use.
_Templates = dict[str, tuple[str, str]]
_IFUPDOWN: _Templates = {
    "mtu": ("", "mtu {value}"),
    "id": ("", "vlan-id {value}"),
    "mode": ("", "bond-mode {value}"),
    "updelay": ("", "bond-updelay {value}"),
    "lacp_rate": ("", "bond-lacp-rate 1"),  # ifupdown2 and ifenslave both accept the number
    "address": ("", "address {value}"),
    "gateway": ("", "gateway {gateway}"),
    "route": ("", "post-up ip route replace {destination} via {gateway}"),
    "direct route": ("", "post-up ip route replace {destination} dev {interface}"),
    "pvid": ("", "bridge-pvid {value}"),
    "vid": ("", "bridge-vids {value}"),
    "vlan_filtering": ("", "bridge-vlan-aware {yes_no}"),
    "mcast_vlan_snooping": ("", "post-up ip link set dev $IFACE type bridge mcast_vlan_snooping {value}"),
    # These hooks work with both ifupdown and ifupdown2.
    **{
        f"mcast_{name}": ("", f"post-up echo {{value}} > /sys/class/net/$IFACE/bridge/multicast_{name}")
        for name in ("snooping", "querier", "query_use_ifaddr", "router")
    },
}
_NETPLAN: _Templates = {
    "mtu": ("", "mtu: {value}"),
    "mode": ("parameters:", "mode: {value}"),
    "updelay": ("parameters:", "up-delay: {value}"),
    "lacp_rate": ("parameters:", "lacp-rate: {value}"),
    "address": ("addresses:", "- {value}"),
    "gateway": ("routes:", "- to: {destination}\n  via: {gateway}"),
    "route": ("routes:", "- to: {destination}\n  via: {gateway}"),
    "direct route": ("routes:", "- to: {destination}\n  scope: link"),
}
_KEYFILE: _Templates = {
    "mtu": ("[ethernet]", "mtu={value}"),
    "mode": ("[bond]", "mode={value}"),
    "updelay": ("[bond]", "updelay={value}"),
    "lacp_rate": ("[bond]", "lacp_rate={value}"),
    "address": ("[ipv{version}]", "address{number}={value}"),
    "gateway": ("[ipv{version}]", "gateway={gateway}"),
    "route": ("[ipv{version}]", "route{number}={destination},{gateway}"),
    "direct route": ("[ipv{version}]", "route{number}={destination}"),
    "mcast_snooping": ("[bridge]", "multicast-snooping={true_false}"),
    "mcast_querier": ("[bridge]", "multicast-querier={true_false}"),
    "mcast_query_use_ifaddr": ("[bridge]", "multicast-query-use-ifaddr={true_false}"),
    "mcast_router": ("[bridge]", "multicast-router=enabled"),
}
_NETWORKD: _Templates = {
    "mtu": ("[Link]", "MTUBytes={value}"),
    "mode": ("[Bond]", "Mode={value}"),
    "updelay": ("[Bond]", "UpDelaySec={value}ms"),
    "lacp_rate": ("[Bond]", "LACPTransmitRate={value}"),
    "address": ("[Network]", "Address={value}"),
    "gateway": ("[Network]", "Gateway={gateway}"),
    "route": ("", "\n[Route]\nDestination={destination}\nGateway={gateway}"),
    "direct route": ("", "\n[Route]\nDestination={destination}\nScope=link"),
    "mcast_snooping": ("[Bridge]", "MulticastSnooping={yes_no}"),
    "mcast_querier": ("[Bridge]", "MulticastQuerier={yes_no}"),
}
_IFCFG: _Templates = {
    "mtu": ("", "MTU={value}"),
    "gateway": ("", "GATEWAY={gateway}"),
    "mode": ("BONDING_OPTS", "mode={value}"),
    "updelay": ("BONDING_OPTS", "updelay={value}"),
    "lacp_rate": ("BONDING_OPTS", "lacp_rate={value}"),
    **{
        f"mcast_{name}": ("BRIDGING_OPTS", f"multicast_{name}={{value}}")
        for name in ("snooping", "querier", "query_use_ifaddr", "router")
    },
}


def replacements(text: str, old: str, new: str) -> Iterator[str]:
    """Yield the text with each occurrence of a word, number or address replaced in turn."""
    for match in re.finditer(rf"(?<![\w.]){re.escape(old)}(?![\w.])", text):
        yield text[: match.start()] + new + text[match.end() :]


def rename_interface(text: str, old: str, new: str) -> str:
    """Replace every reference to an interface."""
    return re.sub(rf"(?<![\w.]){re.escape(old)}(?![\w.])", new, text)


def prefix_edits(text: str, old: str, new: str) -> Iterator[str]:
    """Yield edits that may give an address another prefix length."""
    before, after = ip_interface(old), ip_interface(new)
    yield from replacements(text, old, new)
    yield from replacements(text, str(before.netmask), str(after.netmask))
    yield from replacements(text, str(before.network.prefixlen), str(after.network.prefixlen))
    yield from replacements(text, str(before.ip), new)  # The file specifies no prefix length.


def without_dhcp(text: str) -> Iterator[str]:
    """Yield edits that may turn off the DHCP client of a NetworkManager profile."""
    yield from replacements(text, "auto", "manual")
    yield from replacements(text, "dhcp", "none")


def manual_method(text: str, interface: str) -> Iterator[str]:
    """Yield edits that change the method of a stanza from static to manual."""
    for match in re.finditer(rf"(?m)^\s*iface\s+{re.escape(interface)}\s+inet6?\s+(static)", text):
        yield text[: match.start(1)] + "manual" + text[match.end(1) :]


def removals(text: str, word: str) -> Iterator[str]:
    """Yield the text without each line that contains a word, and then also without the following line."""
    lines = text.split("\n")
    for count in (1, 2):
        for index, line in enumerate(lines):
            if word in line:
                yield "\n".join((*lines[:index], *lines[index + count :]))


def corrections(text: str, key: Key, value: str) -> Iterator[str]:
    """Yield edits that change the value of an existing line."""
    if key.name in _VALUES:
        for match in re.finditer(_VALUES[key.name], text, re.IGNORECASE):
            yield text[: match.start(1)] + value + text[match.end(1) :]
        return
    lines = text.split("\n")
    for index, line in enumerate(lines):
        for corrected in _corrected_lines(line, key, value):
            yield "\n".join((*lines[:index], corrected, *lines[index + 1 :]))


def _corrected_lines(line: str, key: Key, value: str) -> Iterator[str]:
    if key.name in _LISTS and re.match(_LISTS[key.name], line):
        yield f"{line.rstrip().removesuffix(' none')} {key.item or key.interface}"
    elif key.name == "mcast_router" and _BRIDGE_KEYWORD.search(line):
        for old in "012":
            yield from replacements(line, old, value)
    elif key.name in BRIDGE_OPTIONS and _BRIDGE_KEYWORD.search(line):
        for pair in _BOOLEANS:
            yield from replacements(line, pair[1 - int(value)], pair[int(value)])


def additions(text: str, platform: str, key: Key, value: str) -> Iterator[str]:
    """Yield edits that add a line for a setting. For a route, ``key`` names the outgoing interface."""
    name = key.name
    destination, _, gateway = key.item.partition(" ")
    if name == "route" and gateway == key.interface:
        name = "direct route"
    elif name == "route" and destination.endswith("/0"):
        name = "gateway"
    numbers = re.findall(rf"(?m)^{key.name}(\d+)=", text)
    fields = {
        "value": key.item or value,
        "yes_no": "yes" if value == "1" else "no",
        "true_false": "true" if value == "1" else "false",
        "interface": key.interface,
        "destination": destination,
        "gateway": gateway,
        "version": 6 if ":" in key.item else 4,
        "number": max(map(int, numbers), default=0) + 1,
    }
    templates, insert = _FORMATS.get(platform, ({}, _add_to_section))
    if name in templates:
        section, line = templates[name]
        lines = text.removesuffix("\n").split("\n")
        for edited in insert(lines, key.interface, section.format(**fields), line.format(**fields)):
            yield "\n".join(edited) + "\n"


def new_vlan_interface(text: str, name: str, parent: str, vlan: str) -> str:
    """Append the stanza of a VLAN interface to an interfaces file."""
    lines = ["", f"auto {name}", f"iface {name} inet manual"]
    if name != f"{parent}.{vlan}":
        lines += [f"\tvlan-raw-device {parent}", f"\tvlan-id {vlan}"]
    return text.removesuffix("\n") + "\n" + "\n".join(lines) + "\n"


def _indentation(line: str) -> str:
    return line[: len(line) - len(line.lstrip())]


def _block_end(lines: Sequence[str], start: int) -> int:
    """Return the index after the last line that is indented more than the line at ``start``."""
    end = start + 1
    for index in range(start + 1, len(lines)):
        if lines[index].strip() and len(_indentation(lines[index])) <= len(_indentation(lines[start])):
            break
        if lines[index].strip():
            end = index + 1
    return end


def _add_to_stanza(lines: list[str], interface: str, _section: str, line: str) -> Iterator[list[str]]:
    for index, header in enumerate(lines):
        if header.split()[:2] == ["iface", interface]:
            end = _block_end(lines, index)
            indentation = _indentation(lines[end - 1]) or "\t"
            # Only the static method configures an address.
            opening = header.replace(" manual", " static") if line.startswith("address") else header
            yield [*lines[:index], opening, *lines[index + 1 : end], indentation + line, *lines[end:]]


def _add_to_mapping(lines: list[str], interface: str, section: str, line: str) -> Iterator[list[str]]:
    for index, header in enumerate(lines):
        if header.strip() not in {f"{interface}:", f"{interface}: {{}}"}:
            continue
        end = _block_end(lines, index)
        indentation = _indentation(lines[index + 1]) if end > index + 1 else _indentation(header) + "  "
        edited = [*lines[:index], header.replace(" {}", ""), *lines[index + 1 :]]
        existing = [at for at in range(index, end) if section and lines[at].startswith(indentation + section)]
        position, added = end, line.split("\n")
        if existing and lines[existing[0]].rstrip().endswith("]") and len(added) == 1:
            items = lines[existing[0]].rstrip().removesuffix("]")
            edited[existing[0]] = f"{items}, {line.removeprefix('- ')}]"
            added = []
        elif existing:
            position = existing[0] + 1
            indentation = _indentation("".join(lines[position : position + 1]))
        elif section:
            added = [section, *(f"  {each}" for each in added)]
        yield [*edited[:position], *(indentation + each for each in added), *edited[position:]]


def _add_to_section(lines: list[str], _interface: str, section: str, line: str) -> Iterator[list[str]]:
    if section and section in lines:
        position = lines.index(section) + 1
        yield [*lines[:position], line, *lines[position:]]
    else:
        yield [*lines, *(("", section) if section else ()), line]


def _add_to_variable(lines: list[str], _interface: str, variable: str, line: str) -> Iterator[list[str]]:
    for index, assignment in enumerate(lines):
        if variable and assignment.startswith(f"{variable}="):
            options = assignment.partition("=")[2].strip("\"'")
            yield [*lines[:index], f'{variable}="{options} {line}"', *lines[index + 1 :]]
            return
    yield [*lines, f'{variable}="{line}"' if variable else line]


_FORMATS = {
    "linux-ifupdown": (_IFUPDOWN, _add_to_stanza),
    "linux-ifupdown2": (_IFUPDOWN, _add_to_stanza),
    "netplan": (_NETPLAN, _add_to_mapping),
    "networkmanager": (_KEYFILE, _add_to_section),
    "systemd-networkd": (_NETWORKD, _add_to_section),
    "ifcfg": (_IFCFG, _add_to_variable),
}
