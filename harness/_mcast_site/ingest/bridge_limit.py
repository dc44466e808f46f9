"""Find the VLAN-aware bridges that ifupdown2 ignores, because it is configured to support only one.

Debian's ifupdown2.conf sets multiple_vlan_aware_bridge_support to 0, and that of Proxmox VE sets it to 1.
With 0, ifupdown2 discards every stanza with ``bridge-vlan-aware yes`` except for the first.
"""

import re
from typing import NamedTuple

from ..model.host_settings.tools import Tool
from .bundles import Member
from .bundles.service_files import all_files, etc_path
from .configs.read import Configuration
from .host_systems import deciding_sign
from .load import Site
from .service_inputs import read_text

IFUPDOWN2_CONF = "/etc/network/ifupdown2/ifupdown2.conf"
_SUPPORTS_SEVERAL = re.compile(
    r"^multiple_vlan_aware_bridge_support[ \t]*[=:](?![ \t]*0[ \t]*$)", re.MULTILINE
)


class IgnoredBridge(NamedTuple):
    """A bridge and the place of its ``bridge-vlan-aware`` option.

    ``is_certain`` is false if the input lacks ifupdown2.conf, or if the order of the stanzas is unknown.
    """

    name: str
    file: str
    line: int
    is_certain: bool


def ignored_bridges(site: Site, host: Configuration) -> list[IgnoredBridge]:
    """Return the bridges of a host that ifupdown2 does not create, or may not create."""
    tooling = host.device.tooling
    if len(tooling.vlan_aware_stanzas) < 2 or tooling.candidates == (Tool.IFUPDOWN,):
        return []
    source = next((file.member for file in site.files if file.member.name == host.coverage.source), None)
    if source is None:
        return []
    settings = _settings_file(site, source.host)
    if settings is None and deciding_sign(site).proves_proxmox:
        return []
    if settings is not None and _SUPPORTS_SEVERAL.search(read_text(settings)):
        return []
    places = [(name, *source.locate(line)) for name, line in tooling.vlan_aware_stanzas]
    # The joined text has the included files at its end, whereas ifupdown2 reads them at their source lines.
    is_certain = settings is not None and len({file for _, file, _ in places}) == 1
    return [IgnoredBridge(name, file, line, is_certain) for name, file, line in places[1:]]


def lost_bridges(old_site: Site, old: Configuration | None, site: Site, host: Configuration) -> set[str]:
    """Return the bridges that a change certainly makes ifupdown2 ignore. ``old`` is None for a new host.

    A running host may have created a bridge in another way, if its old files have the same fault.
    """
    earlier = {bridge.name for bridge in ignored_bridges(old_site, old)} if old else set()
    return {bridge.name for bridge in ignored_bridges(site, host) if bridge.is_certain} - earlier


def _settings_file(site: Site, host: str) -> Member | None:
    for member in (*all_files(site.inputs), *site.inputs.unrelated):
        if member.host == host and etc_path(member) == IFUPDOWN2_CONF:
            return member
    return None
