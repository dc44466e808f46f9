"""The complete firewall of each node, from all of its tools, for evaluation and for loading in a lab."""

from .compiler import compile_node_firewall
from .files import FirewallFiles
from .firewall import Decision, NodeFirewall, removal_commands
from .selection import SiteFirewalls

__all__ = [
    "Decision",
    "FirewallFiles",
    "NodeFirewall",
    "SiteFirewalls",
    "compile_node_firewall",
    "removal_commands",
]
