"""Recognises the routes and routing rules of a VPN, which no collected file configures."""

import re
from itertools import pairwise

from ..kernel_state.model import DeviceChange, LastingChange, SettingOwner, StateClass, Suspect
from .nodes import RecordedNode

_VPN = re.compile(r"(?:tailscale|wg|tun(?!l)|zt).*")


def vpn_change(interface: str, suspect: Suspect, change: DeviceChange) -> LastingChange:
    """Return the advice for a route or a routing rule that the VPN on an interface has installed."""
    deletes_route = suspect.state_class is StateClass.ROUTE and not change.summary
    if deletes_route:
        argv = change.commands[0].argv
        destination = argv[argv.index("route") + 2]  # The command is "ip route VERB DESTINATION ...".
    else:
        destination = "the cluster's addresses"
    return LastingChange(
        text=f"remove {destination} from the routes of the VPN on {interface}",
        owner=SettingOwner.VPN,
        undone_by="a reboot or a restart of the VPN",
        note="the VPN installs its routes and rules again, unless its configuration changes",
    )


def vpn_interface(node: RecordedNode, suspect: Suspect) -> str:
    """Return the VPN interface of a route, or of a route in the table that a rule selects."""
    if suspect.state_class not in {StateClass.ROUTE, StateClass.RULE}:
        return ""
    value_after = dict(pairwise(suspect.reset.commands[0].argv))
    table = value_after.get("lookup")
    if table == "local":  # Every interface with an address has routes in this table.
        return ""
    for route in node.host.routing.routes:
        interface = route.options.get("dev", "")
        if not _VPN.fullmatch(interface):
            continue
        is_suspect_route = str(route.row) == suspect.quote
        is_in_selected_table = bool(table) and route.options.get("table") == table
        if is_suspect_route or is_in_selected_table:
            return interface
    return ""
