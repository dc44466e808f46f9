"""Scenario models for the Linux state of nodes and routers: native commands and files."""

from typing import Annotated, Self

from pydantic import Discriminator, Field, StringConstraints, Tag, model_validator

from ..fields import DeviceName, Name, OnOff, Texts
from ..strict import Strict

_Verbatim = Annotated[str, StringConstraints(strip_whitespace=False)]


class CommandWithInput(Strict):
    """A command and the text that it reads, such as a rule set."""

    run: str = Field(description="The command line, such as nft -f - or iptables-restore.")
    input: _Verbatim = Field("", description="The standard input of the command.")


_Command = Annotated[
    Annotated[str, Tag("text")] | Annotated[CommandWithInput, Tag("settings")],
    Discriminator(lambda value: "settings" if isinstance(value, dict | CommandWithInput) else "text"),
]


class LinuxState(Strict):
    """Commands and files that a lab applies to a host. The model cannot evaluate them."""

    commands: tuple[_Command, ...] = Field(
        (),
        description="Commands that run in order, without a shell: ip, bridge, tc, sysctl, nft, iptables, "
        "ip6tables, ebtables, arptables, ipset or ovs-vsctl.",
    )
    files: dict[str, _Verbatim] = Field(
        default_factory=dict,
        description="Files that the host's programs see. Maps a path to its content: /etc/hosts, "
        "/etc/hostname, /etc/resolv.conf, /etc/gai.conf, or a file in /etc/corosync, /etc/keepalived, "
        "/etc/cluster or /etc/pve.",
    )


class _IncludingState(LinuxState):
    """Commands and files that can include named states. The loader replaces ``state`` with their content."""

    state: Name | tuple[Name, ...] = Field(
        (),
        description='One or more names from "linux_states". Their commands run first, in order, and "files" '
        "overrides their files.",
    )


class Linux(_IncludingState):
    """The Linux state of a node or router, which is in effect before the scenario starts."""

    managed: OnOff = Field(
        True,
        description="If off, the lab creates the interfaces but leaves them down and unconfigured. The "
        '"address" key then only names the address that the traffic uses.',
    )


class Init(Strict):
    """The settings of a node that boots the systemd of its image."""

    files: Texts = Field(
        (), description="Folders that are copied over the image, in order. {node} is the node's name."
    )


class LinuxStep(_IncludingState):
    """A change to the Linux state of a running node or router."""

    node: DeviceName = Field(description="The node or router, or an entry with a count for all its nodes.")

    @model_validator(mode="after")
    def _has_changes(self) -> Self:
        if not (self.commands or self.files or self.state):
            raise ValueError('this step changes nothing; add "commands" or "files"')
        return self
