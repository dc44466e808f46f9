"""The interface that every backend implements: run a plan and emit observations.

Backends do not evaluate expectations or produce verdicts. A backend calls ``emit`` for each record as it
becomes available, and always tears down everything it built.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from _mcast.analysis.observations.model import Record
from _mcast.plan.types.model import Plan
from .inspection import HostInspector
from .real_switch import RealSwitch

if TYPE_CHECKING:
    import socket
    from collections.abc import Mapping

    from _mcast.plan.live_steps import LiveScenario
    from ..images.prepared import PreparedImage
    from .programs import Controller, ProgramSettings

Emit = Callable[[Record], None]


def _always() -> bool:
    return True


@dataclass(frozen=True, slots=True, kw_only=True)
class PersistentLabSettings:
    """Settings for a persistent lab, including its name and its control socket.

    If ``scenario.at_rest`` is set, the scenario is not run and the network stays in its state at time 0.
    ``wanted`` is a callback that is invoked when the scenario ends. If the callback returns False, the lab is
    not left running.
    """

    name: str
    address: socket.socket
    scenario: LiveScenario
    wanted: Callable[[], bool] = _always


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """User options for a run that are not part of the plan.

    ``captures`` lists the (switch, port) pairs whose traffic is written to ``folder/<switch>-<port>.pcap``.
    ``hold`` leaves the lab running after the scenario ends, until the user interrupts it. If ``keep`` is also
    set, other commands can use the lab while it is left running. ``folder`` must exist.
    """

    folder: Path
    captures: tuple[tuple[str, str], ...] = ()
    hold: bool = False
    keep: PersistentLabSettings | None = None
    report_within_s: float = 0.1
    """The maximum delay between an event in a lab and the emission of the records for that event.

    The delay is measured on the clock of the lab's kernel.
    """
    programs: ProgramSettings | None = None
    """The settings for user programs, or None if the user has not allowed programs to run."""
    images: Mapping[str, PreparedImage] = field(default_factory=dict)
    """The images that have been prepared for the lab, by their names in the scenario."""
    allow_host_control: bool = False
    """Whether programs keep the privileges to set the host's clock, reboot it and load kernel modules."""
    controller: Controller | None = None
    """The connection to a test that controls the lab. If it is set, the plan's traffic is not sent."""
    real_switch: RealSwitch | None = None
    inspector: HostInspector | None = None
    """If it is set, a lab records the state of some hosts in ``folder`` at the end of the scenario."""
    stall_log: int | None = None
    """The descriptor of the log of a ``ProcessorWatch``, for a lab that runs in real time."""


class UnsupportedSetting(str):
    """An error message about a setting, usually a timer value, that a backend does not support.

    The message also identifies the scenario setting that may have specified the value. ``device`` is a
    switch, a VLAN of a switch, or a host. ``setting`` is the key path below the device in the scenario file,
    such as ("querier", "max_response"). ``value_s`` is the timer value, which may be explicit in the scenario
    file or a default. Backends cannot distinguish these two cases. It is None if the setting is not a timer.
    """

    __slots__ = ("device", "setting", "value_s")

    device: str
    setting: tuple[str, ...]
    value_s: float | None

    def __new__(
        cls, text: str, *, device: str, setting: tuple[str, ...], value_s: float | None
    ) -> UnsupportedSetting:
        """Create an error message that also identifies the unsupported device setting."""
        made = super().__new__(cls, text)
        made.device, made.setting, made.value_s = device, setting, value_s
        return made


def is_cpu_bound(backend: Backend) -> bool:
    """Return whether a backend's runs are CPU-bound and therefore independent of wall-clock time."""
    return backend.virtual or getattr(backend, "computes", False)


class Backend(Protocol):
    """The interface of a backend, which executes plans.

    A backend may have four optional attributes. ``computes`` is True if runs are CPU-bound instead of
    waiting for a clock. ``prepare()`` is a hook that the worker pool calls in the parent process before
    forking each run. ``kernel`` is the release of the kernel that labs run on, if they do not use the host's
    kernel. ``connect(plan, options, emit)`` starts a lab that a test controls, if that lab cannot run in a
    child process.
    """

    name: str
    virtual: bool
    """Whether the backend runs in virtual time.

    The output of such a backend does not depend on the host. The same plan always produces the same records,
    and no files are left in ``Options.folder``.
    """

    def refusals(self, plan: Plan) -> tuple[str, ...]:
        """Return the reasons why this backend cannot run the plan, such as a timer that is too short.

        The check does not build a lab. A reason caused by a setting is returned as an ``UnsupportedSetting``,
        so that the error can point to that setting in the scenario file.
        """
        ...

    def check_host(self) -> None:
        """Raise HostError with a suggested fix if this host cannot run the backend."""
        ...

    def check_tools(self, plan: Plan) -> None:
        """Raise HostError with a suggested fix if this host lacks a program that the plan needs."""
        ...

    def run(self, plan: Plan, options: Options, emit: Emit) -> None:
        """Build the network, wait for it to converge, execute and record the timeline, and tear the network
        down.

        Raises LabError if the lab fails and KeyboardInterrupt if interrupted, in both cases after the
        teardown.
        """
        ...
