"""A change to a site: the form in which ``diagnose``, ``fix`` and ``audit`` return a fix.

No edit contains a secret, so a change can be printed and stored.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Any, NamedTuple

from ..site_options import NO_OPTIONS, SiteOptions

START_COROSYNC = "systemctl start corosync"
"""The command that needs no file in a written fix, because a rehearsal starts every stopped corosync."""


class CommandStatus(StrEnum):
    """The result of applying commands and their undo commands to the original configuration."""

    TESTED = "tested"
    UNTESTED = "untested"
    WITHHELD = "withheld"


class SettingKey(NamedTuple):
    """A setting of a switch, of one of its VLANs or of one of its ports. ``name`` is a scenario key."""

    name: str
    vlan: int | None = None
    port: str = ""

    def __str__(self) -> str:
        port = f" of {self.port}" if self.port else ""
        vlan = f" in VLAN {self.vlan}" if self.vlan else ""
        return f'"{self.name}"{port}{vlan}'


@dataclass(frozen=True, slots=True, kw_only=True)
class SwitchCommands:
    """The configuration commands for a switch, and the settings that they must produce.

    An intended value of None is the platform's default. ``reason`` explains any status but ``TESTED``.
    ``file`` is the input file to which the commands were applied, and is empty if they could not be applied.
    """

    device: str
    commands: tuple[str, ...]
    undo: tuple[str, ...]
    intended: tuple[tuple[SettingKey, object], ...] = ()
    placeholders: tuple[str, ...] = ()
    manual: tuple[str, ...] = ()
    """The instructions for the intended settings that have no command yet."""
    status: CommandStatus = CommandStatus.UNTESTED
    reason: str = "the original configuration is not available"
    file: str = ""
    note: str = ""
    replaced_ports: tuple[str, ...] = ()
    """The ports that take the settings of their peers. Such commands have no ``intended`` settings."""

    def followed_by(self, other: SwitchCommands) -> SwitchCommands:
        """Return these commands together with further commands for the same switch."""
        return replace(
            self,
            commands=(*self.commands, *other.commands),
            undo=(*other.undo, *self.undo),
            intended=(*self.intended, *other.intended),
            placeholders=(*self.placeholders, *other.placeholders),
            manual=(*self.manual, *other.manual),
            note=self.note or other.note,
            replaced_ports=(*self.replaced_ports, *other.replaced_ports),
        )

    def as_data(self) -> dict[str, Any]:
        """Return the edit as JSON-compatible data."""
        return {
            "kind": "switch-commands",
            "device": self.device,
            "commands": list(self.commands),
            "undo": list(self.undo),
            "manual": list(self.manual),
            "status": self.status.value,
            "reason": self.reason,
        }


@dataclass(frozen=True, slots=True, kw_only=True)
class HostCommands:
    """Commands that change a running host until its next reboot.

    If a firewall front end owns the setting, ``lasting`` holds the front end's commands, or the rules for its
    file ``lasting_path``. ``summary`` describes the resulting patch of the network files, if it is known.
    """

    device: str
    commands: tuple[str, ...]
    undo: tuple[str, ...] = ()
    lasting: tuple[str, ...] = ()
    lasting_path: str = ""
    summary: str = ""

    def as_data(self) -> dict[str, Any]:
        """Return the edit as JSON-compatible data."""
        return {
            "kind": "host-commands",
            "device": self.device,
            "commands": list(self.commands),
            "undo": list(self.undo),
        }


class Hunk(NamedTuple):
    """Adjacent changed lines. ``start`` is the number of unchanged or removed lines that precede them."""

    start: int
    removed: tuple[str, ...]
    added: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class FilePatch:
    """A change to the input file ``file``. ``path`` is the file's path on the device, if it is known."""

    device: str
    file: str
    path: str = ""
    hunks: tuple[Hunk, ...]

    def as_data(self) -> dict[str, Any]:
        """Return the edit as JSON-compatible data."""
        hunks = [
            {"line": hunk.start + 1, "removed": list(hunk.removed), "added": list(hunk.added)}
            for hunk in self.hunks
        ]
        return {
            "kind": "file-patch",
            "device": self.device,
            "file": self.file,
            "path": self.path,
            "hunks": hunks,
        }


@dataclass(frozen=True, slots=True, kw_only=True)
class ManualEdit:
    """A part of a change that has neither commands nor a patch.

    ``excerpt`` holds lines of corosync.conf, which become a patch if the original file is available.
    """

    device: str
    text: str
    excerpt: tuple[str, ...] = ()

    def as_data(self) -> dict[str, Any]:
        """Return the edit as JSON-compatible data."""
        return {"kind": "manual", "device": self.device, "text": self.text}


@dataclass(frozen=True, slots=True, kw_only=True)
class KeyCopy:
    """The replacement of a node's corosync key with the key of the node ``source``."""

    device: str
    source: str

    def as_data(self) -> dict[str, Any]:
        """Return the edit as JSON-compatible data."""
        return {"kind": "key-copy", "device": self.device, "source": self.source}


@dataclass(frozen=True, slots=True, kw_only=True)
class AddressRemoval:
    """The removal of an address of the node ``device`` from another device, such as a guest, with ``mac``."""

    device: str
    address: str
    mac: str

    def as_data(self) -> dict[str, Any]:
        """Return the edit as JSON-compatible data."""
        return {"kind": "address-removal", "device": self.device, "address": self.address, "mac": self.mac}


SiteEdit = SwitchCommands | HostCommands | FilePatch | KeyCopy | AddressRemoval | ManualEdit


@dataclass(frozen=True, slots=True, kw_only=True)
class SelectedDefault:
    """An alternative to the unverified ``setting`` of a built-in profile, as a key and value of a scenario.

    ``text`` names the profile, the setting and both values.
    """

    profile: str
    setting: str
    key: str
    value: str | int | bool | tuple[str, ...]
    text: str


class UnknownNetwork(StrEnum):
    """The treatment of multicast in the part of a network that the input does not describe."""

    FORWARDS = "forwards"
    SNOOPS = "snoops-without-querier"
    QUERIES = "snoops-with-querier"
    DROPS = "drops-multicast"


@dataclass(frozen=True, slots=True, kw_only=True)
class FaultConditions:
    """The conditions that a reproduction adds to the input, because its fault appears only under them.

    Corosync starts on the ``first_node`` before it starts on the other nodes.
    """

    default: SelectedDefault | None = None
    network: UnknownNetwork = UnknownNetwork.FORWARDS
    has_heavy_load: bool = False
    first_node: str = ""


NO_CONDITIONS = FaultConditions()


@dataclass(frozen=True, slots=True, kw_only=True)
class SiteChange:
    """The edits of one fix.

    ``inputs`` names the files, folders and archives that the edits were applied to. ``options`` describes
    their site. ``problems`` lists the reasons why the edits could not be applied to those files.
    """

    edits: tuple[SiteEdit, ...] = ()
    inputs: tuple[str, ...] = ()
    problems: tuple[str, ...] = ()
    options: SiteOptions = NO_OPTIONS
    conditions: FaultConditions = NO_CONDITIONS
    """The conditions under which a diagnosis has reproduced the fault, and in which a rehearsal starts."""

    @property
    def obstacles(self) -> tuple[str, ...]:
        """The reasons why the change cannot be written as a planned site. There are none if it can."""
        reasons: list[str] = []
        for edit in self.edits:
            if isinstance(edit, SwitchCommands):
                reasons += (f"{edit.device}: {text}" for text in edit.manual)
            if isinstance(edit, ManualEdit):
                place = f" on {edit.device}" if edit.device else ""
                reasons.append(f"it needs a manual edit{place}: {edit.text}")
        reasons += self.problems
        if not reasons and not self.inputs:
            reasons.append("the original configuration files are not available")
        return tuple(dict.fromkeys(reasons))

    @property
    def is_manual(self) -> bool:
        """Whether the change consists only of instructions, which cannot be applied to any file."""
        return all(isinstance(edit, ManualEdit) and not edit.excerpt for edit in self.edits)

    def describe(self) -> str:
        """Return a sentence that names the way to a runbook, or the reasons why there is none."""
        if self.obstacles:
            return f"--write-fix cannot write this fix: {'; '.join(self.obstacles)}"
        return "to rehearse this fix and get its runbook, repeat this command with --write-fix DIR"

    def switch_commands(self, device: str) -> SwitchCommands | None:
        """Return the commands for a switch, or None if the change has none."""
        for edit in self.edits:
            if isinstance(edit, SwitchCommands) and edit.device == device:
                return edit
        return None

    def as_data(self) -> dict[str, Any]:
        """Return the change as JSON-compatible data."""
        return {
            "edits": [edit.as_data() for edit in self.edits],
            "writable": not self.obstacles,
            "obstacles": list(self.obstacles),
        }
