"""Recognises the configuration formats that have no parser, so that a message can name them."""

import re
from functools import cache

from .base.platform import Mark

UCI_SECTION = re.compile(
    r"^config (?:interface|device|bridge-vlan|switch(?:_vlan)?|globals|defaults|zone|rule)(?: \S+)?[ \t\r]*\n"
    r"[ \t]*(?:option|list) \w+ |^network\.[\w@\[\]-]+=(?:interface|device|bridge-vlan)\s*$",
    re.MULTILINE,
)
"""Matches the start of a section in an OpenWrt configuration file or in the output of ``uci show``."""
OPENWRT = (
    "OpenWrt (UCI) configuration is not supported; "
    "give the output of ip -d address, bridge vlan show and bridge -d mdb show to mcast diagnose instead"
)
_SWITCH_MARKS = {
    "Cisco IOS XR": r"!! IOS XR Configuration|interface (?:Bundle-Ether\d|MgmtEth\d)|end-policy$",
    "Cisco ASA": r"(?:ASA|PIX|FWSM) Version \d|security-level \d+$",
    "Mellanox Onyx": r"(?:no )?cli default prefix-modes |protocol mlag$|interface mlag-port-channel ",
    "Cumulus Linux NVUE or NCLU": r"(?:nv set|net add) (?:interface|bridge|bond|system) ",
    "ExtremeXOS": r"# Module \w+ configuration\.|configure vlan \S+ (?:tag|add ports?) \d",
    "D-Link": r"config vlan (?:vlanid )?\S+ add (?:un)?tagged ",
    "TP-Link": r"!(?:TL-S[GLX]|T[123]\d00G-)|switchport pvid \d",
    "VyOS or EdgeOS": r"set interfaces (?:ethernet eth|bonding bond|bridge br)\d|ethernet eth\d+ \{$",
    "FortiOS or FortiSwitchOS": r"#config-version=F|config (?:system|switch) (?:global|interface)$",
    "AlliedWare Plus": r"interface port\d+\.\d+\.\d+",
    "Zyxel": r"(?:fixed|forbidden) (?:\"\"|\d[\d,-]*)$",
    "Nokia SR OS or SR Linux": r"# TiMOS-|(?:set / )?interface ethernet-\d+/\d+ ",
}
"""Maps each unsupported switch platform to a pattern for lines that no supported platform prints."""
_RANCID_TYPE = re.compile(r"^[!#;]RANCID-CONTENT-TYPE: (?P<type>[\w-]{1,30})", re.MULTILINE)
_SUPPORTED_TYPES = re.compile(
    r"(?:cisco|ios)(?!-?xr|-?wlc)|arista|juniper|junos|mikrotik|routeros|force10|dnos|dell|smc|hp|foundry"
    r"|brocade|netgear|edgeswitch|aruba|h3c|cmw|comware|huawei|vrp"
)
"""Matches the start of the RANCID device types that may belong to a supported platform."""


def unsupported_format(text: str) -> str:
    """Return a message if the text is a configuration in an unsupported format, or an empty string."""
    if UCI_SECTION.search(text):
        return OPENWRT
    name = unsupported_switch(text)
    return name and f"{name} configuration is not supported; describe this device in a scenario file instead"


def unsupported_switch(text: str) -> str:
    """Return the name of the unsupported platform that a configuration comes from, or an empty string."""
    if any(_any_mark().matches(text)):
        return next(name for name, mark in _SWITCH_MARKS.items() if any(Mark(mark).matches(text)))
    header = _RANCID_TYPE.search(text)
    return header["type"] if header and not _SUPPORTED_TYPES.match(header["type"]) else ""


@cache
def _any_mark() -> Mark:
    return Mark("|".join(_SWITCH_MARKS.values()))
