"""The interface of the commands that load a host's firewall rules."""

from __future__ import annotations

from collections.abc import Hashable
from typing import Protocol


class Command(Hashable, Protocol):
    """One invocation of a firewall tool such as iptables or nft, as stored in a scenario's execution plan."""

    @property
    def tool(self) -> str:
        """The tool name: iptables, ip6tables, iptables-restore, ip6tables-restore or nft."""

    @property
    def arguments(self) -> tuple[str, ...]:
        """The command-line arguments."""

    @property
    def text(self) -> str:
        """The command's standard input."""
