"""The states that the ``configure`` steps of a plan give to its network."""

from dataclasses import dataclass

from .devices import End, PlanLink, PlanSwitch
from .disconnections import Disconnection
from .live_ports import LivePort

_MAX_SHOWN_LENGTH = 40
"""The length of the longest value that the description of a change contains."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ChangedSetting:
    """A value that a ``configure`` step changes.

    ``path`` holds its keys below ``network``, such as ``switches, sw1, ports, Gi3, vlan``. The values are in
    scenario syntax, and are empty if the key is absent. ``line`` is the line of the setting in the switch
    configuration, or else in the step.
    """

    path: tuple[str, ...]
    before: str
    after: str
    line: str

    @property
    def device(self) -> str:
        """The entry of the switch or host that has the setting, or an empty string for ``links``."""
        return self.path[1] if len(self.path) > 1 else ""

    def __str__(self) -> str:
        """Describe the change, e.g. ``sw1 ports.Gi3.vlan: 10 -> 20``."""
        if not self.device:
            return "links replaced"
        subject = f"{self.device} {'.'.join(self.path[2:])}"
        if not self.after:
            return f"{subject} removed"
        if self.after == "{}" or max(len(self.before), len(self.after)) > _MAX_SHOWN_LENGTH:
            return f"{subject} {'changed' if self.before else 'added'}"
        if not self.before:
            return f"{subject}: {self.after}"
        return f"{subject}: {self.before} -> {self.after}"


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfigureStep:
    """A ``configure`` step. ``line`` is its line in the scenario file."""

    at_s: float
    line: int
    name: str | None
    settings: tuple[ChangedSetting, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class HostPlace:
    """The switch port of a host in one state. ``up`` is false if the configuration keeps the link down."""

    host: str
    switch: str
    port: str
    up: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class NetworkState:
    """The network from one ``configure`` step until the next. ``step`` is None for the initial state.

    A state has only its own ports and links, and no pass-through devices.
    """

    step: ConfigureStep | None
    switch_names: tuple[str, ...]
    changed_switches: tuple[PlanSwitch, ...]
    """The switches that differ from those of the previous state."""
    places: tuple[HostPlace, ...]
    links: tuple[PlanLink, ...]
    live_ports: tuple[LivePort, ...]
    disconnections: tuple[Disconnection, ...]
    planned_ends: tuple[tuple[End, End], ...]
    """The link ends of this state that the plan's actions know by another name, each with that name."""
