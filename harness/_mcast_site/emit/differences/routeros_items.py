"""The identity, properties and quoting of the items in a RouterOS export."""

import re
from collections.abc import Sequence
from dataclasses import replace

from _mcast.algorithms import group_by
from _mcast_site.ingest.tickets.routeros import (
    BONDS,
    BRIDGE_PORTS,
    BRIDGE_VLANS,
    DEFAULTS,
    UNIQUE,
    Item,
    listed,
    vlan_ids,
)
from _mcast_site.model.vlan_ranges import format_ranges

BRIDGES = "interface bridge"
_MENU_DEFAULTS = {
    BRIDGES: (
        "mtu=auto protocol-mode=rstp priority=0x8000 auto-mac=yes arp=enabled igmp-version=2 "
        "fast-forward=yes mld-version=1 multicast-router=temporary-query querier-interval=4m15s "
        "query-interval=2m5s membership-interval=4m20s query-response-interval=10s forward-delay=15s "
        "dhcp-snooping=no"
    ),
    BRIDGE_PORTS: (
        "edge=auto hw=yes horizon=none bpdu-guard=no fast-leave=no trusted=no learn=auto point-to-point=auto "
        "multicast-router=temporary-query unknown-multicast-flood=yes broadcast-flood=yes priority=0x80"
    ),
    BONDS: (
        "mode=balance-rr lacp-rate=30secs transmit-hash-policy=layer-2 link-monitoring=mii min-links=0 "
        "primary=none arp=enabled"
    ),
    "interface ethernet": "auto-negotiation=yes rx-flow-control=off tx-flow-control=off arp=enabled",
}
"""The defaults that are the same in RouterOS 6 and 7 and on all models, unlike that of ``l2mtu``."""
_SETS = frozenset({"tagged", "untagged", "ports", "slaves"})
_BARE = re.compile(r"[\w.,:/@!*+-]+", re.ASCII)
_ESCAPE = re.compile(rb"\\(?:([0-9A-F]{2})|(.))")
_ESCAPED_LETTERS = {b"n": b"\n", b"r": b"\r", b"t": b"\t", b"_": b" "}
_ESCAPES = {ord(character): f"\\{character}" for character in '"\\$'}


def default(item: Item, key: str) -> str | None:
    """Return the value that a property has if the export omits it, or None if it is unknown."""
    if key == "name":
        return item.identity.get("default-name")
    own = dict(pair.split("=") for pair in _MENU_DEFAULTS.get(item.menu, "").split())
    value = own.get(key, DEFAULTS.get(key))
    # Of the properties that are empty by default, only lists and comments accept an empty value.
    return None if value == "" and key not in {*_SETS, "comment"} else value


def quote(value: str) -> str:
    """Return a value of an export in the form that the command line reads as the same text."""
    data = value.encode()
    if value.startswith('"'):
        data = _ESCAPE.sub(_unescape, data[1:-1])
    if _BARE.fullmatch(data.decode("latin-1")):
        return data.decode()
    characters = []
    for byte in data:
        # RouterOS 6 takes a "?" as a request for help, and RouterOS 7 rejects the escape "\?".
        is_plain = ord(" ") <= byte <= ord("~") and byte != ord("?")
        characters.append(_ESCAPES.get(byte, chr(byte)) if is_plain else f"\\{byte:02X}")
    return f'"{"".join(characters)}"'


def _unescape(match: re.Match[bytes]) -> bytes:
    return bytes([int(match[1], 16)]) if match[1] else _ESCAPED_LETTERS.get(match[2], match[2])


def properties(item: Item) -> dict[str, str]:
    """Return the quoted values that are not defaults, in the alphabetical order of an export."""
    values = {}
    for key in sorted(item.values):
        value = quote(item.values[key])
        if key == "vlan-ids" and vlan_ids(item):
            value = format_ranges(vlan_ids(item))
        if value not in {default(item, key), '""'}:
            values[key] = value
    return values


def comparable(item: Item) -> dict[str, str]:
    """Return the properties of an item, with the names in each list of interfaces sorted."""
    values = properties(item)
    for key in _SETS.intersection(values):
        values[key] = ",".join(sorted(values[key].strip('"').split(",")))
    return values


def format_names(names: Sequence[str]) -> str:
    """Return the value of a property that lists interfaces."""
    text = ",".join(names)
    return text if _BARE.fullmatch(text) else f'"{text}"'


def without_names(item: Item, names: Sequence[str]) -> Item:
    """Return a copy of an item whose lists lack some interfaces."""
    values = dict(item.values)
    for key in _SETS.intersection(values):
        values[key] = format_names([name for name in listed(item, key) if name not in names])
    return replace(item, values=values, origin=0)


def identifying_keys(item: Item) -> tuple[str, ...]:
    """Return the properties in which an item must differ from all others of its menu, if they are known."""
    for keys in (UNIQUE.get(item.menu, ("name",)), ("list", "interface"), ("list", "address"), ("address",)):
        if all(map(item.get, keys)):
            return keys
    return ()


def identity(item: Item) -> tuple[str, ...]:
    """Return the values that an item keeps when it changes. For an item without a name, these are all."""
    if not item.is_added:
        return "set", *item.identity.values()
    values = comparable(item)
    keys = identifying_keys(item) or [key for key in values if key not in {"comment", "disabled"}]
    return "add", *(f"{key}={values.get(key)}" for key in keys)


def pair_items(old: Sequence[Item], new: Sequence[Item]) -> dict[Item, Item]:
    """Return the old item of each new item of a menu that has one."""
    candidates = group_by(old, identity)
    pairs = {}
    for item in new:
        if same := candidates.get(identity(item)):
            pairs[item] = same.pop(0)
    # An item of the VLAN table remains the same item if it gains or loses VLANs.
    for item in new:
        if item.menu != BRIDGE_VLANS or item in pairs:
            continue
        for other in old:
            is_same_table = other not in pairs.values() and other.get("bridge") == item.get("bridge")
            if is_same_table and vlan_ids(other) & vlan_ids(item):
                pairs[item] = other
                break
    return pairs
