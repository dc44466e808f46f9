"""List the state that decides whether the current network namespace sends, routes or receives a stream."""

from __future__ import annotations

from dataclasses import replace

from .agent import answer_all
from .firewall import collect_firewall
from .node import inspect_node
from .state import collect_routing, collect_sysctls

_LISTINGS = ("ip-address.json", "ip-route.json", "ip6-route.json", "ip-rule.json", "ip-maddress.txt")
_SYSCTLS = ("net/ipv4/conf/*/rp_filter", "net/ipv4/conf/*/mc_forwarding", "net/ipv4/igmp_*")


def list_namespace_state(host: str) -> str:
    """Return the listings, without secrets, as a terminal session on ``host`` that ``mcast read`` accepts."""
    node = inspect_node(answer_all)
    # The daemons and the files in /etc belong to the system that contains the namespace.
    kernel_files = {path: text for path, text in node.files.items() if path.startswith("/proc/")}
    node = replace(node, daemons=frozenset(), files=kernel_files)
    items = (
        *collect_routing(answer_all, node, _LISTINGS),
        collect_sysctls(answer_all, _SYSCTLS),
        *collect_firewall(answer_all, node),
    )
    outputs = ((item.command, item.text) for item in items if item.status == "ok" and item.text)
    return "".join(f"root@{host}:~# {command}\n{text.rstrip()}\n" for command, text in outputs)
