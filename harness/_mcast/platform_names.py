"""Accept either name of a platform: that of its configuration format, or that of its switch profile."""

from __future__ import annotations

from collections.abc import Collection

PLATFORM_PROFILES = {
    "aos-cx": "aruba-cx",
    "arista-eos": "arista",
    "cisco-ios": "cisco-catalyst",
    "cisco-sg": "cisco-sg300",
    "dell-os9": "dell-force10",
    "fastiron": "brocade-icx",
    "fastpath": "netgear-m4300",
    "junos": "juniper-ex",
    "junos-els": "juniper-els",
    "openvswitch": "ovs",
    "procurve": "hp-procurve-data-driven",
    "routeros": "mikrotik",
}
"""The platforms with two names: the name of the configuration format, and that of the switch profile."""


def resolve_platform(name: str, known: Collection[str]) -> str:
    """Return the spelling of a platform's name that ``known`` contains, or else the unchanged name."""
    for spellings in PLATFORM_PROFILES.items():
        if name in spellings and name not in known:
            return next((spelling for spelling in spellings if spelling in known), name)
    return name
