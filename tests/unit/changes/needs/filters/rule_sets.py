"""Edits that give the cluster of ``three_nodes`` NAT rules, access lists and routers."""

from support.sites.editing import Edit, append, sub, write
from tests.unit.changes.needs.three_nodes import NO_GATEWAY_INTERFACE, combined, firewall

_PRIORITIES = {"prerouting": -100, "output": -100, "postrouting": 100}


def nat(node: str, **rules: str) -> Edit:
    """Give a node a firewall with only NAT rules. Each keyword names a hook."""
    chains = ""
    for hook, text in rules.items():
        chains += f"chain {hook} {{\ntype nat hook {hook} priority {_PRIORITIES[hook]};\n{text}\n}}\n"
    table = f"table inet nat {{\n{chains}}}\n"
    return combined(firewall(node, input="accept"), append(f"{node}/etc/nftables.conf", table))


def access_list(interface: int | str, direction: str, *entries: str, file: str = "sw.cfg") -> Edit:
    """Apply a list with exactly these entries to a port with a number, or to an interface such as Vlan10."""
    name = f"{interface}-{direction}".lower()
    title = f"GigabitEthernet1/0/{interface}" if isinstance(interface, int) else interface
    lines = "".join(f" {entry}\n" for entry in entries)
    return combined(
        append(file, f"ip access-list extended list-{name}\n{lines}"),
        sub(file, f"^interface {title}\n", rf"\g<0> ip access-group list-{name} {direction}\n"),
    )


def denying(interface: int | str, direction: str, match: str, *, file: str = "sw.cfg") -> Edit:
    """Like ``access_list``, for a list that permits all packets except for some."""
    return access_list(interface, direction, f"deny {match}", "permit ip any any", file=file)


def router(name: str, *addresses: str, gateway: str = "") -> Edit:
    """Add a RouterOS device with one address on each of ether1, ether2 and so on."""
    text = f"# 2024-05-01 10:00:00 by RouterOS 7.14.3\n/system identity\nset name={name}\n/ip address\n"
    for number, address in enumerate(addresses, start=1):
        text += f"add address={address} interface=ether{number}\n"
    if gateway:
        text += f"/ip route\nadd gateway={gateway}\n"
    return write(f"{name}.rsc", text)


def rules(name: str, menu: str, *settings: str) -> Edit:
    """Add items to a menu of a RouterOS device, such as "firewall nat"."""
    return append(f"{name}.rsc", f"/ip {menu}\n" + "".join(f"add {line}\n" for line in settings))


def drop(name: str, match: str = "") -> Edit:
    """Let a router drop the forwarded packets that match."""
    return rules(name, "firewall filter", f"action=drop chain=forward {match}".strip())


INNER_ROUTER = combined(
    NO_GATEWAY_INTERFACE, router("inner", "10.0.10.1/24", "10.1.0.1/30", "10.0.30.1/24", gateway="10.1.0.2")
)
"""The gateway of the nodes. It also serves 10.0.30.0/24, and its default route leads to 10.1.0.2."""
EDGE_ROUTER = combined(
    router("edge", "10.1.0.2/30", "198.51.100.2/30", gateway="198.51.100.1"),
    rules("edge", "route", "dst-address=10.0.0.0/16 gateway=10.1.0.1"),
)
"""The router between ``INNER_ROUTER`` and the Internet."""
