"""Write generated interfaces in the format of each tool. An option that a format lacks is left out."""

import yaml

from _mcast_site.model.host_settings.table import BOND_OPTIONS, BRIDGE_OPTIONS, PORT_OPTIONS, ValueType
from benchmarks.agreement.host_tool_cases.generator import Interface

Files = dict[str, str]
"""The text of each file by its path."""


def _text(value: object, separator: str = " ") -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    return separator.join(value) if isinstance(value, list) else str(value)


def _ini(sections: dict[str, list[str]]) -> str:
    return "".join("\n".join((f"[{name}]", *lines, "")) for name, lines in sections.items() if lines)


def _master(stack: list[Interface], name: str) -> Interface | None:
    return next((upper for upper in stack if name in upper.lower and upper.kind != "vlan"), None)


def ifupdown(stack: list[Interface]) -> Files:
    """The alternative notation has no ``auto`` line for a card, and numbers for the choices of a bond."""
    lines = []
    for interface in stack:
        if interface.address or not (interface.kind == "card" and interface.is_alternative):
            lines.append(f"auto {interface.name}")
        lines.append(f"iface {interface.name} inet {'static' if interface.address else 'manual'}")
        if interface.address:
            lines.append(f" address {interface.address}")
        if interface.mtu:
            lines.append(f" mtu {interface.mtu}")
        if interface.kind == "bond":
            lines += _ifupdown_bond(interface)
        elif interface.kind == "bridge":
            lines += _ifupdown_bridge(interface, stack)
        elif interface.kind == "vlan" and (interface.is_alternative or "." not in interface.name):
            lines.append(f" vlan-raw-device {interface.lower[0]}")
    return {f"/etc/network/interfaces.d/{stack[0].name}": "\n".join(lines) + "\n"}


def _ifupdown_bond(bond: Interface) -> list[str]:
    lines = [f" bond-slaves {_text(bond.lower)}"]
    for key, value in bond.options.items():
        values = value if isinstance(value, list) else [value]
        if bond.is_alternative and key != "mode" and BOND_OPTIONS[key].choices:
            values = [BOND_OPTIONS[key].choices.index(value)]
        lines += [f" bond-{key.replace('_', '-')} {item}" for item in values]
    return lines


def _ifupdown_bridge(bridge: Interface, stack: list[Interface]) -> list[str]:
    port = next(interface for interface in stack if interface.name in bridge.lower)
    lines = [f" bridge-ports {port.name}", " bridge-maxwait 0"]
    tree = {"stp": "stp", "forward_delay": "fd", "max_age": "maxage"}
    owners = ((bridge.options, BRIDGE_OPTIONS, ""), (port.port_options, PORT_OPTIONS, f"{port.name}="))
    for options, table, prefix in owners:
        for key, value in options.items():
            text = table[key].choices.index(value) if key == "router" else _text(value)
            if name := tree.get(key) or table[key].ifupdown:
                lines.append(f" bridge-{name} {prefix}{text}")
    return lines


def networkd(stack: list[Interface]) -> Files:
    """The alternative notation sets the MTU of a virtual interface in its .network file."""
    files = {}
    for interface in stack:
        path = f"/etc/systemd/network/{interface.name}"
        sections = {
            "Match": [f"Name={interface.name}"],
            "Network": ["ConfigureWithoutCarrier=yes"],
            "Bridge": [],
        }
        mtu = [f"MTUBytes={interface.mtu}"] if interface.mtu else []
        if interface.kind == "card" or interface.is_alternative:
            sections["Link"], mtu = mtu, []
        if interface.kind != "card":
            header = [f"Name={interface.name}", f"Kind={interface.kind}", *mtu]
            files[f"{path}.netdev"] = _ini({"NetDev": header, _section(interface): _netdev(interface)})
        if interface.address:
            sections["Network"].append(f"Address={interface.address}")
        for upper in stack:
            if interface.name in upper.lower:
                sections["Network"].append(f"{_section(upper)}={upper.name}")
            if upper.options.get("primary") == interface.name:
                sections["Network"].append("PrimarySlave=yes")
        for key, value in interface.port_options.items():
            text = {"disabled": "no", "auto": "query"}.get(value, _text(value))
            sections["Bridge"].append(f"{PORT_OPTIONS[key].networkd}={text}")
        files[f"{path}.network"] = _ini(sections)
    return files


def _section(interface: Interface) -> str:
    return "VLAN" if interface.kind == "vlan" else interface.kind.title()


def _netdev(interface: Interface) -> list[str]:
    lines = [f"Id={interface.vlan}"] if interface.vlan else []
    others = {"mode": "Mode", "stp": "STP", "forward_delay": "ForwardDelaySec", "max_age": "MaxAgeSec"}
    for key, value in interface.options.items():
        row = BOND_OPTIONS.get(key) or BRIDGE_OPTIONS.get(key)
        unit = "ms" if row and row.type is ValueType.MILLISECONDS else ""
        if name := others.get(key) or row.networkd:
            lines.append(f"{name}={_text(value)}{unit}")
    return lines


def keyfiles(stack: list[Interface]) -> Files:
    files = {}
    for interface in stack:
        kind = "ethernet" if interface.kind == "card" else interface.kind
        sections = {
            "connection": [f"id={interface.name}", f"type={kind}", f"interface-name={interface.name}"]
        }
        sections[kind] = [_keyfile_option(key, value) for key, value in interface.options.items()]
        if interface.vlan:
            sections["vlan"] = [f"id={interface.vlan}", f"parent={interface.lower[0]}"]
        if interface.mtu:
            sections["ethernet"] = [f"mtu={interface.mtu}"]
        if master := _master(stack, interface.name):
            sections["connection"] += [f"master={master.name}", f"slave-type={master.kind}"]
        else:
            sections["ipv4"] = sections["ipv6"] = ["method=disabled"]
        if interface.address:
            sections["ipv4"] = ["method=manual", f"address1={interface.address}"]
        files[f"/etc/NetworkManager/system-connections/{interface.name}.nmconnection"] = _ini(sections)
    return files


def _keyfile_option(key: str, value: object) -> str:
    if key == "mode" or key in BOND_OPTIONS:
        return f"{key}={_text(value, ',')}"
    if row := BRIDGE_OPTIONS.get(key):
        key = row.keyword.replace("mcast", "multicast")
        value = value * 100 if row.type is ValueType.SECONDS else value
    return f"{key.replace('_', '-')}={str(value).lower().replace('permanent', 'enabled')}"


def netplan(stack: list[Interface], renderer: str) -> Files:
    network = {"version": 2, "renderer": renderer}
    for interface in stack:
        entry = {"dhcp4": False}
        if interface.vlan:
            entry |= {"id": interface.vlan, "link": interface.lower[0]}
        elif interface.lower:
            entry["interfaces"] = interface.lower
        if interface.mtu:
            entry["mtu"] = interface.mtu
        if interface.address:
            entry["addresses"] = [interface.address]
        for key, value in interface.options.items():
            row = BOND_OPTIONS.get(key) or BRIDGE_OPTIONS.get(key)
            if name := row.netplan if row else key.replace("_", "-"):
                entry.setdefault("parameters", {})[name] = value
        section = "ethernets" if interface.kind == "card" else f"{interface.kind}s"
        network.setdefault(section, {})[interface.name] = entry
    return {f"/etc/netplan/{stack[0].name}.yaml": yaml.safe_dump({"network": network}, sort_keys=False)}
