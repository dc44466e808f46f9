"""Connect the power switch and the watchdogs to the nodes and the timeline of a lab."""

import os
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from _mcast.engine.kernels import cache as kernel_cache
from _mcast.engine.node_programs.isolation import WATCHDOG, is_virtual_time
from _mcast.errors import HostError
from _mcast.net.sockets.loop import Loop
from _mcast.plan.types.fencing import ResetCause
from _mcast.plan.types.model import Action, ActionKind
from .character_device import CharacterDevice
from .node_resets import NodeResets
from .power_switch import PowerSwitch
from .watchdogs import Watchdogs


class FencingDevices:
    """The power switch and the watchdogs of a lab. ``close`` is safe to call in any state.

    ``namespaces`` returns the current network namespace of each device.
    """

    def __init__(self, resets: NodeResets, loop: Loop, namespaces: Callable[[], dict[str, int]]) -> None:
        self.resets = resets
        self._loop = loop
        self._namespaces = namespaces
        self._switch = PowerSwitch(resets, loop)
        self._watchdogs = Watchdogs(loop, self._node_of, lambda node: resets.reset(node, ResetCause.WATCHDOG))
        self._stack = ExitStack()

    def open(self) -> None:
        """Create the devices. The watchdog exists only in virtual time, where /dev is not the host's."""
        self._stack.callback(self._switch.close)
        namespaces = self._namespaces()
        for node in self.resets.nodes:
            self._switch.listen(node, namespaces[node])
        if is_virtual_time():
            try:
                device = CharacterDevice(WATCHDOG.name, self._watchdogs, self._loop)
            except FileNotFoundError:
                raise HostError("this kernel cannot provide a watchdog device", kernel_cache.REMEDY) from None
            self._stack.callback(device.close)

    def follow(self, action: Action) -> None:
        """Update the devices after an action has been executed."""
        if action.kind in {ActionKind.CRASH, ActionKind.SHUTDOWN, ActionKind.BOOT}:
            self._watchdogs.power_off(action.target)
        if action.kind is ActionKind.BOOT and action.target in self.resets.nodes:
            self._switch.listen(action.target, self._namespaces()[action.target])

    def close(self) -> None:
        """Remove the devices."""
        self._stack.close()

    def _node_of(self, process: int) -> str | None:
        own = Path(f"/proc/{process}/ns/net").stat().st_ino
        namespaces = self._namespaces()
        return next((node for node in self.resets.nodes if os.fstat(namespaces[node]).st_ino == own), None)
