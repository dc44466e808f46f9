"""What every backend offers: take a plan, run it, hand out observations.

A backend knows nothing of expectations and verdicts. It calls ``emit`` for each record as it comes, and it
always tears down what it built, whatever happens.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from multicast_harness.observations.model import Record
from multicast_harness.plan.model import Plan

if TYPE_CHECKING:
    import socket

    from multicast_harness.plan.live_steps import LiveScenario

Emit = Callable[[Record], None]


def _always() -> bool:
    return True


@dataclass(frozen=True, slots=True, kw_only=True)
class Keep:
    """What a lab needs to be used while it is held: its name, and a socket that has its address.

    A ``scenario`` at rest does not run: its network is held as it is at second 0. ``wanted`` is asked when
    the scenario is over; if it says no, the lab is not held.
    """

    name: str
    address: socket.socket
    scenario: LiveScenario
    wanted: Callable[[], bool] = _always


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """What a user may ask of a run beside the plan.

    ``captures`` are (switch, port) whose traffic goes to ``folder/<switch>-<port>.pcap``. ``hold`` keeps the
    lab after the last moment until the user interrupts; with ``keep`` it can be used meanwhile. ``folder``
    exists.
    """

    folder: Path
    captures: tuple[tuple[str, str], ...] = ()
    hold: bool = False
    keep: Keep | None = None
    report_within_s: float = 0.1
    """How long after something has happened a lab hands out its records, by its kernel's clock."""


class Refusal(str):
    """A sentence about a time that a backend cannot hold, and the setting in the file that it may come from.

    ``device`` is a switch, a VLAN of one or a host; ``setting`` the keys below it, such as ("querier",
    "max_response"). Whether the file writes ``value_s`` there, or leaves a default, no backend knows.
    """

    __slots__ = ("device", "setting", "value_s")

    device: str
    setting: tuple[str, ...]
    value_s: float

    def __new__(cls, text: str, *, device: str, setting: tuple[str, ...], value_s: float) -> Refusal:
        """Make a sentence with its setting."""
        made = super().__new__(cls, text)
        made.device, made.setting, made.value_s = device, setting, value_s
        return made


def is_timeless(backend: Backend) -> bool:
    """Whether a backend's runs wait for a processor and not for a clock, so that the hour means nothing."""
    return backend.virtual or getattr(backend, "computes", False)


class Backend(Protocol):
    """One way to make a plan real.

    It may have three things more. A pool makes use of ``computes``, True where a run waits for a processor
    and not for a clock, and ``prepare()``, called before each run in the process that forks it. ``kernel`` is
    the release of the kernel in which labs run, if it is not this machine's.
    """

    name: str
    virtual: bool
    """Whether its time is its own: nothing of this machine is in what it hands out, so that the same plan
    always gives the same records, and nothing is left in the folder of its options."""

    def refusals(self, plan: Plan) -> tuple[str, ...]:
        """Return why this backend cannot hold the plan (a timer under its floor, named), before any build.

        Where that follows from a setting it is a ``Refusal``, and told at its place.
        """
        ...

    def check_host(self) -> None:
        """Raise HostError, with the cure, if this machine cannot run the backend."""
        ...

    def check_tools(self, plan: Plan) -> None:
        """Raise HostError, with the cure, if this machine lacks a program that this plan needs."""
        ...

    def run(self, plan: Plan, options: Options, emit: Emit) -> None:
        """Build, settle, walk the timeline, record, tear down.

        Raises LabError when the lab breaks and KeyboardInterrupt when interrupted, both after the tear-down.
        """
        ...
