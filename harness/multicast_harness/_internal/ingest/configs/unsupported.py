"""Recognises the configuration formats that have no parser, so that a message can name them."""

from __future__ import annotations

import re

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


def unsupported_format(text: str) -> str:
    """Return a message if the text is a configuration in an unsupported format, or an empty string."""
    return OPENWRT if UCI_SECTION.search(text) else ""
