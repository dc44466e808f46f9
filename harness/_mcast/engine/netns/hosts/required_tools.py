"""Find the tools that the firewalls and commands of a plan's hosts need."""

from _mcast.config.ovs_commands import VSCTL
from _mcast.errors import HostError
from _mcast.plan.types.model import Plan
from ..linux.tools import find_tool
from ..switches import vswitchd

_PACKAGES = {"ip": "iproute2", "bridge": "iproute2", "tc": "iproute2", "nft": "nftables", "ipset": "ipset"}
"""The Debian package of each tool. The remaining tools are part of iptables."""


def tool_users(plan: Plan) -> dict[str, str]:
    """Return each tool that the plan's hosts need, with a description of its first use."""
    users: dict[str, str] = {}
    for host in plan.hosts:
        for rule in host.firewall:
            users.setdefault(rule.tool, f"the firewall rules of {host.name}")
    hosts = ((host.name, host.commands) for host in plan.hosts)
    for name, commands in (*hosts, *((action.target, action.commands) for action in plan.actions)):
        for command in commands:
            users.setdefault(command.argv[0], f"the commands of {name}")
    if plan.has_address_moves:
        users.setdefault("ip", "the move_address steps")
    return users


def check_tools(plan: Plan) -> None:
    """Raise HostError, with the package to install, if a tool that the plan's hosts need is missing."""
    users = tool_users(plan)
    if VSCTL in users and (find_tool(VSCTL) is None or vswitchd.missing()):
        tool, package = vswitchd.missing() or (VSCTL, vswitchd.TOOLS["ovs-vswitchd"])
        raise HostError(
            f"{users[VSCTL]} require Open vSwitch, but {tool} is not installed", f"apt-get install {package}"
        )
    for tool, user in users.items():
        if tool != "sysctl" and find_tool(tool) is None:
            package = _PACKAGES.get(tool, "iptables")
            raise HostError(f"{user} require {tool}, which is not installed", f"apt-get install {package}")
