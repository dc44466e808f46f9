"""Run the spanning tree protocols of Linux bridges and Open vSwitch in a lab, and record port states."""

import time
from collections.abc import Callable, Mapping

from _mcast.analysis.observations.model import PortState
from _mcast.errors import LabError
from _mcast.net.sockets.loop import Alarm
from _mcast.plan.types.live_ports import PortStatus
from _mcast.plan.types.native_tree import NativeTree
from ..lab_part import LabContext, LabPart
from ..links.fabric import Fabric
from ..linux import link_states
from ..switches.open_vswitch import OpenVSwitch
from .drivers import SwitchDriver

_POLL_S = 0.5
_STABLE_S = 3.0
"""The time without a state change after which the tree counts as converged. The hello time is 2 s."""
_CENTISECONDS = 100
_STATUSES = {"forwarding": PortStatus.FORWARDING, "disabled": PortStatus.DOWN}
_TRANSIENT = frozenset({"listening", "learning"})


class NativeTrees(LabPart):
    """The switches of a lab that run their own spanning tree. ``switches`` contains their drivers."""

    def __init__(self, lab: LabContext, fabric: Fabric, switches: Mapping[str, SwitchDriver]) -> None:
        super().__init__(lab)
        self._fabric = fabric
        self._switches = switches
        self._trees = {tree.switch: tree for tree in lab.plan.native_trees}
        self._recorded: dict[str, PortStatus] = {}
        self._poll = Alarm(lab.loop, lambda _: self._record())

    def controls(self, switch: str) -> bool:
        """Return whether a switch decides for itself when its ports forward."""
        return switch in self._trees

    def start(self) -> None:
        """Enable the protocol on the Linux bridges, and then bring up the links between the switches."""
        for tree in self._trees.values():
            if not isinstance(self._switches[tree.switch], OpenVSwitch):
                options = {
                    "priority": tree.priority,
                    "forward_delay": round(tree.forward_delay_s * _CENTISECONDS),
                    "max_age": round(tree.max_age_s * _CENTISECONDS),
                    "stp_state": 1,
                }
                self._fabric.bridge_options(tree.switch, options)
        for link in self._plan.links if self._trees else ():
            if link.up:
                self._fabric.set_link(*link.a, up=True)

    def converge(self, wait: Callable[[float], None]) -> None:
        """Wait until the port states no longer change, and start to record them. Raises LabError."""
        if not self._trees:
            return
        limit_s = max(2 * (tree.max_age_s + 2 * tree.forward_delay_s) for tree in self._trees.values())
        began_s = changed_s = time.monotonic()
        states = self._read()
        while not _TRANSIENT.isdisjoint(states.values()) or time.monotonic() < changed_s + _STABLE_S:
            if time.monotonic() > began_s + limit_s:
                listed = ", ".join(f"{port} is {state}" for port, state in states.items())
                raise LabError(f"the spanning tree has not converged after {limit_s:g} s: {listed}")
            wait(_POLL_S)
            states, before = self._read(), states
            if states != before:
                changed_s = time.monotonic()
        self._record()

    def _read(self) -> dict[str, str]:
        """Return the protocol's name for the state of every port, keyed by ``switch:port``."""
        found = {}
        for tree in self._trees.values():
            for port, state in self._states_of(tree).items():
                found[f"{tree.switch}:{port}"] = state
        return found

    def _states_of(self, tree: NativeTree) -> dict[str, str]:
        driver = self._switches[tree.switch]
        if not isinstance(driver, OpenVSwitch):
            ports = self._fabric.port_states(tree.switch).items()
            return {
                name: (port.port_state or link_states.PortState.DISABLED).name.lower() for name, port in ports
            }
        found = {}
        for name, status in driver.vswitchd.port_statuses(
            "rstp_status" if tree.is_rapid else "status"
        ).items():
            role, state = (
                status.get("rstp_port_role", ""),
                status.get("rstp_port_state", status.get("stp_state")),
            )
            if role == "Disabled":
                state = "disabled"
            elif state == "Discarding" and role in {"Root", "Designated"}:
                state = "listening"
            if state is not None:
                found[name] = state.lower()
        return found

    def _record(self) -> None:
        for port, name in self._read().items():
            state = _STATUSES.get(name, PortStatus.BLOCKING)
            if self._recorded.get(port) is not state:
                self._recorded[port] = state
                self._emit(PortState(at_s=self._clock.now(), port=port, state=state.value))
        self._poll.set(self._loop.now() + _POLL_S)
