"""Apply a user's firewall rules to a host by running the real tools in its namespace.

The tools are run with an argument vector and a time limit, never through a shell, and receive only the
environment defined here. The rules are destroyed together with the host's namespace.
"""

from __future__ import annotations

import os
import shutil
import subprocess

from multicast_harness._internal.errors import HostError, LabError, RuleRejectedError
from multicast_harness._internal.net.sockets.system_calls import memfd_create
from multicast_harness._internal.plan.types.model import FirewallCommand, Plan, PlanHost

LIMIT_S = 10.0
"""The time limit, in seconds, for one firewall command. A command normally takes a few milliseconds."""
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
"""The search path for the firewall tools. An unprivileged user's PATH often lacks the sbin directories."""
_PACKAGES = {
    "iptables": "iptables",
    "iptables-restore": "iptables",
    "ip6tables": "iptables",
    "ip6tables-restore": "iptables",
    "nft": "nftables",
}


def check_tools(plan: Plan) -> None:
    """Raise HostError if a firewall tool that the plan's hosts need is not installed.

    The error names the package that provides the tool.
    """
    carriers = {command.tool: host.name for host in reversed(plan.hosts) for command in host.firewall}
    for tool, package in _PACKAGES.items():
        if tool in carriers and _find(tool) is None:
            raise HostError(
                f"the firewall rules of {carriers[tool]} require {tool}, which is not installed",
                f"apt-get install {package}",
            )


def set_up(host: PlanHost) -> None:
    """Apply a host's rules in the current thread's network namespace. Raises LabError or HostError."""
    # Legacy iptables locks a file in /run, which only root can write and which all namespaces share.
    lock = memfd_create("xtables.lock")
    try:
        for command in host.firewall:
            _run(host.name, command, lock)
    finally:
        os.close(lock)


def _run(host: str, command: FirewallCommand, lock: int) -> None:
    path = _find(command.tool)
    if path is None:
        raise HostError(f"{command.tool} is not installed", f"apt-get install {_PACKAGES[command.tool]}")
    try:
        done = subprocess.run(  # noqa: S603  one of five known tools, by its full path, without a shell
            (path, *command.arguments),
            input=command.text,
            capture_output=True,
            text=True,
            errors="replace",
            timeout=LIMIT_S,
            check=False,
            pass_fds=(lock,),
            env={"PATH": PATH, "LC_ALL": "C", "XTABLES_LOCKFILE": f"/proc/self/fd/{lock}"},
        )
    except subprocess.TimeoutExpired as error:
        raise LabError(f"firewall of {host}: {command} timed out after {LIMIT_S:g} s") from error
    if done.returncode:
        stderr = " / ".join(line.strip() for line in done.stderr.splitlines() if line.strip())
        refused = f"firewall of {host}: {command} failed: {stderr or f'exit status {done.returncode}'}"
        raise RuleRejectedError(
            f"{refused}; fix: correct the rule, or load the kernel module that it requires"
        )


def _find(tool: str) -> str | None:
    return shutil.which(tool, path=PATH)
