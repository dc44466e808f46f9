"""Recognise the unknown statements that cannot distinguish new traffic from the traffic of today.

To treat one port, VLAN, address or frame size differently, a statement must name it, or name a feature that
classifies frames. A statement that does neither has the same effect before and after a change.
"""

from __future__ import annotations

import re

from multicast_harness._internal.site.devices import Device
from .classify import peer_addresses
from .line_coverage import Clause

_TOPICS = (
    # VLANs
    r"vlan|vxlan|dot1|802|qinq|trunk|[gm]vrp|\b(?:un)?tag|\b(?:p?vid|vtp|native|vni|evpn|tunnel|encap)",
    # ports
    r"interface|switchport|ether|bridg|\b(?:port|(?:up|down)?link|shut|speed|breakout|transceiver|errdis)",
    # frame sizes
    r"mtu|mru|jumbo|giant|frame|packet|fragment|size|length|\bmss",
    # filters and limits
    r"acl|qos|access|filter|firewall|secur|protect|guard|inspect|isolat|polic|limit|storm|suppress|verif",
    r"\b(?:deny|permit|drop|discard|block|restrict|rule|class|d?dos|attack|defen[cds]|auth|max|rate)",
    # addresses and protocols
    r"\b(?:mac|arp|nd\b|tcp|udp|dhcp|rout|vrf|source|destination|learn|forward|mirror|traffic)|flow",
    # LAGs and spanning tree
    r"lacp|lag\b|aggregat|channel|bond|spanning|stp|bpdu|\b(?:vpc|vlt|vsx|mst|r?pvst|loop|ring|erps|eaps)",
    # multicast
    r"cast|igmp|snoop|quer|flood|\b(?:mld|pim|mvr)",
)
_FORWARDING = re.compile("|".join(_TOPICS), re.IGNORECASE)
_IDENTIFIER = re.compile(r"\d[/:.,-][\da-f]|\d to \d|\b[a-z]{1,3}\d+\b", re.IGNORECASE)
"""Matches an address, a range or the abbreviated name of a port."""
_NUMBER = re.compile(r"\b\d{1,9}\b")
_QUANTITY = re.compile(r"(?:time(?:out|r)?|interval|level|version|retr(?:y|ies)|slot|unit|member) \d+(?!\S)")
_FRAME_SIZES = range(1280, 16385)


def is_unselective(device: Device, clause: Clause) -> bool:
    """Return whether a statement and its blocks mention nothing by which a switch can select frames."""
    text = _QUANTITY.sub("", str(clause))
    for server in peer_addresses(clause):
        text = text.replace(server, "")
    names = {*device.ports, *device.lags, *device.acls, *(vlan.name for vlan in device.vlans.values())}
    if _FORWARDING.search(text) or _IDENTIFIER.search(text) or not names.isdisjoint(text.split()):
        return False
    for number in map(int, _NUMBER.findall(text)):
        is_vlan = number in device.vlans or number in device.named
        if is_vlan or number in _FRAME_SIZES or 0 < number <= len(device.ports):
            return False
    return True
