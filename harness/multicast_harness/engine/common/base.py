"""The interface that every backend implements: run a plan and emit observations.

Backends do not evaluate expectations or produce verdicts. A backend calls ``emit`` for each record as it
becomes available, and always tears down everything it built.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from multicast_harness.analysis.observations.model import Record
from multicast_harness.plan.types.model import Plan

if TYPE_CHECKING:
    import socket

    from multicast_harness.plan.live_steps import LiveScenario

Emit = Callable[[Record], None]


def _always() -> bool:
    return True


@dataclass(frozen=True, slots=True, kw_only=True)
class PersistentLabSettings:
    """Settings for a persistent lab: its name and a socket bound to its address.

    If ``scenario`` is at rest, it is not run and the network stays in its state at time 0. ``wanted`` is
    called when the scenario ends. If it returns False, the lab is not left running.
    """

    name: str
    address: socket.socket
    scenario: LiveScenario
    wanted: Callable[[], bool] = _always


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """User options for a run that are not part of the plan.

    ``captures`` lists the (switch, port) pairs whose traffic is written to ``folder/<switch>-<port>.pcap``.
    ``hold`` leaves the lab running after the scenario ends, until the user interrupts it. With ``keep``, the
    lab can be used during that time. ``folder`` must exist.
    """

    folder: Path
    captures: tuple[tuple[str, str], ...] = ()
    hold: bool = False
    keep: PersistentLabSettings | None = None
    report_within_s: float = 0.1
    """Maximum delay between an event in a lab and its records, measured by the lab kernel's clock."""


class UnsupportedSetting(str):
    """A message about a timer value that a backend does not support, with the setting it may come from.

    ``device`` is a switch, a VLAN of a switch, or a host. ``setting`` is the key path below the device, such
    as ("querier", "max_response"). Backends do not know whether the scenario file sets ``value_s`` explicitly
    or uses a default.
    """

    __slots__ = ("device", "setting", "value_s")

    device: str
    setting: tuple[str, ...]
    value_s: float

    def __new__(
        cls, text: str, *, device: str, setting: tuple[str, ...], value_s: float
    ) -> UnsupportedSetting:
        """Create a message and attach the setting that it refers to."""
        made = super().__new__(cls, text)
        made.device, made.setting, made.value_s = device, setting, value_s
        return made


def is_cpu_bound(backend: Backend) -> bool:
    """Return whether a backend's runs are CPU-bound and therefore independent of wall-clock time."""
    return backend.virtual or getattr(backend, "computes", False)


class Backend(Protocol):
    """An implementation that executes plans.

    A backend may have three optional attributes. The pool uses ``computes``, which is True if runs are
    CPU-bound instead of waiting for a clock, and ``prepare()``, which it calls in the parent process before
    forking each run. ``kernel`` is the kernel release that labs run on, if it is not the host's kernel.
    """

    name: str
    virtual: bool
    """Whether the backend runs in virtual time.

    If so, its output does not depend on the host, the same plan always produces the same records, and no
    files are left in ``Options.folder``.
    """

    def refusals(self, plan: Plan) -> tuple[str, ...]:
        """Return the reasons why this backend cannot run the plan, such as a timer below its minimum.

        Nothing is built for this check. A reason caused by a setting is returned as a ``UnsupportedSetting``,
        so that it can be reported at the location of that setting.
        """
        ...

    def check_host(self) -> None:
        """Raise HostError with a suggested fix if this host cannot run the backend."""
        ...

    def check_tools(self, plan: Plan) -> None:
        """Raise HostError with a suggested fix if this host lacks a program that the plan needs."""
        ...

    def run(self, plan: Plan, options: Options, emit: Emit) -> None:
        """Build the network, let it settle, execute and record the timeline, and tear the network down.

        Raises LabError if the lab fails and KeyboardInterrupt if interrupted, in both cases after the
        teardown.
        """
        ...
