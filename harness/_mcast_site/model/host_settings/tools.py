"""The network tools whose behaviour has been compared with the host model."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import StrEnum
from typing import NamedTuple


class Tool(StrEnum):
    """A program that applies the network files of a host, as in Debian 12 unless the name has a version."""

    IFUPDOWN = "ifupdown"
    """The original ifupdown, with the packages ifenslave, bridge-utils and vlan."""
    IFUPDOWN2_3_0 = "ifupdown2-3.0"
    IFUPDOWN2_3_9 = "ifupdown2-3.9"
    NETWORKD = "networkd"
    NETWORK_MANAGER = "networkmanager"


IFUPDOWN2 = (Tool.IFUPDOWN2_3_9, Tool.IFUPDOWN2_3_0)
ANY_IFUPDOWN = (Tool.IFUPDOWN, *IFUPDOWN2)
"""The tools that read /etc/network/interfaces."""
TOOL_CHOICES = {"ifupdown2": IFUPDOWN2, **{tool.value: (tool,) for tool in sorted(ANY_IFUPDOWN)}}
"""The values of ``--network-tool``. The files of the other tools identify them."""
RECORDED_IFUPDOWN2 = "recorded-ifupdown2"
"""Stands for the option if the archives show ifupdown2. It does not make a runbook reload all interfaces."""


class Omission(NamedTuple):
    """A setting that the files of an interface lack or specify incorrectly, although the tool needs it."""

    interface: str
    setting: str
    reason: str
    is_rejected: bool = True
    """Whether the tool rejects the interface, instead of choosing a value that the files do not show."""


@dataclass(slots=True, kw_only=True)
class Tooling:
    """The tools that may apply the files of a host, and the details of the files that matter only to them."""

    specified: str = ""
    """The value of ``--network-tool``, or else the tool that the archives show."""
    candidates: tuple[Tool, ...] = ()
    """Empty for a running state, and for a format whose tools have not been compared."""
    is_guessed: bool = False
    """Whether only the name of a bridge of Proxmox VE rules out the original ifupdown."""
    handed_down_mtus: dict[str, int] = field(default_factory=dict)
    """The MTUs of bridges and VLAN interfaces that are written so that a tool can apply them further down."""
    hook_mtus: set[str] = field(default_factory=set)
    """The interfaces whose MTU is set by a command."""
    repeated_options: list[tuple[str, str]] = field(default_factory=list)
    """The interface and the name of each single-valued option that has two values in one stanza."""
    ifupdown2_options: list[tuple[str, str]] = field(default_factory=list)
    """The interface and the name of each option that the original ifupdown lacks, except for bond options."""
    omissions: list[Omission] = field(default_factory=list)
    vlan_aware_stanzas: list[tuple[str, int]] = field(default_factory=list)
    """The interface and the line of each ``bridge-vlan-aware yes``, which ifupdown2 may allow only once."""


def format_tools(tools: Iterable[Tool]) -> str:
    """Return the names of some tools. All versions of ifupdown2 together have one name."""
    return " or ".join(tools).replace(" or ".join(IFUPDOWN2), "ifupdown2")
