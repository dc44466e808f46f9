"""Apply the timeline steps for hosts to the processes and files in their sandboxes."""

import signal
from collections.abc import Callable
from functools import partial

from _mcast.net.sockets.loop import Loop
from _mcast.plan.types.booting import BOOT_LIMIT_S
from _mcast.plan.types.model import Action, ActionKind
from .process_table import Spared
from .sandboxes import Sandboxes

_SHUTDOWN_S = 1.5
"""The time that programs get to exit on a shutdown. The host's links stay up slightly longer."""


class NodePower:
    """Freezes and ends the processes of hosts, and knows which hosts cannot run a program.

    ``speed`` is the number of scenario seconds per real second. ``booted_nodes`` run systemd, which stops
    their processes itself.
    """

    def __init__(
        self, sandboxes: Sandboxes, loop: Loop, speed: float, booted_nodes: tuple[str, ...] = ()
    ) -> None:
        self.sandboxes = sandboxes
        self._loop = loop
        self._speed = speed
        self.off: set[str] = set()
        self.paused: set[str] = set()
        self._booted_nodes = booted_nodes
        self.booting: dict[str, list[Callable[[], None]]] = {}
        """The nodes whose boot has not finished, each with the functions that wait for it."""
        self._ending: dict[str, Action] = {}
        """The step that has stopped each host whose processes have not been killed yet."""

    def describe_obstacle(self, host: str) -> str:
        """State why a host cannot run a program. Return an empty string if it can."""
        if host in self.off:
            return f"{host} is off; boot it first"
        return f"{host} is paused; resume it first" if host in self.paused else ""

    def when_booted(self, host: str, function: Callable[[], None]) -> None:
        """Call a function now, or when a booting host has finished. A loss of power cancels the call."""
        if host in self.booting:
            self.booting[host].append(function)
        else:
            function()

    def finish_boot(self, host: str) -> None:
        """Call the functions that wait for the boot of a host."""
        for function in self.booting.pop(host):
            function()

    def wait_for_boot(self, host: str) -> None:
        """Run the lab while a host is booting. Raises LabError if the host keeps rebooting."""
        self._loop.wait_for(
            lambda: host not in self.booting or host in self.paused,
            2 * BOOT_LIMIT_S,
            lambda: f"the boot of {host}",
        )

    def follow(self, action: Action, spared: Spared | None = None) -> None:
        """Apply an action. ``spared`` programs stay stopped at a resume, and get no SIGTERM at a shutdown."""
        host, send = action.target, partial(self.sandboxes.signal_all, action.target)
        match action.kind:
            case ActionKind.PAUSE:
                self.paused.add(host)
                send(signal.SIGSTOP)
            case ActionKind.RESUME:
                self.paused.discard(host)
                send(signal.SIGCONT, spared)
            case ActionKind.SHUTDOWN if host in self._booted_nodes:
                self._power_off(action, BOOT_LIMIT_S)
            case ActionKind.SHUTDOWN:
                send(signal.SIGTERM, spared)
                send(signal.SIGCONT)
                self._power_off(action, _SHUTDOWN_S)
            case ActionKind.CRASH:
                # Killing a process closes its sockets, so that must wait until the next actions have taken
                # the links down. Until then the processes are frozen, so that they cannot react to the links.
                send(signal.SIGSTOP)
                self._power_off(action, 0.0)
            case ActionKind.BOOT:
                self._kill(self._ending.get(host))
                self.sandboxes.discard(host)
                self.off.discard(host)
            case ActionKind.LINUX:
                self.sandboxes.write_files(host, action.files)
            case ActionKind.INSTALL:
                self.sandboxes.install(host, action.image)
            case _:
                pass

    def _power_off(self, action: Action, after_s: float) -> None:
        self.paused.discard(action.target)
        self.booting.pop(action.target, None)
        self.off.add(action.target)
        self._ending[action.target] = action
        self._loop.call_at(self._loop.now() + after_s / self._speed, partial(self._kill, action))

    def _kill(self, action: Action | None) -> None:
        if action is not None and self._ending.get(action.target) is action:
            del self._ending[action.target]
            self.sandboxes.signal_all(action.target, signal.SIGKILL)
