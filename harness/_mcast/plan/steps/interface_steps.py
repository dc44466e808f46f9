"""Timeline steps that take a node's interface down and up, and that remove and restore its addresses.

An interface that is down also loses its carrier, so ordinary link actions follow. Switches, bonds and the
spanning tree therefore react as they do to any other loss of carrier.
"""

from _mcast.scenario.sections.timeline import Step
from ..resolve.device_names import interface_name
from ..resolve.names import ErrorCollector, Loc, Names
from ..topology.network import PlannedNetwork
from ..types.actions import INTERFACE_ACTIONS
from ..types.live_ports import by_interface
from ..types.model import ActionKind
from .cable_steps import LinkSteps
from .changes import Change
from .power_steps import PowerSteps

_WORDING = {
    ActionKind.INTERFACE_DOWN: ("take the interface of {} down", "the interface of {} is already down"),
    ActionKind.INTERFACE_UP: ("bring the interface of {} up", "the interface of {} is already up"),
    ActionKind.REMOVE_ADDRESS: ("remove the address of {}", "the address of {} is already removed"),
    ActionKind.ADD_ADDRESS: ("add the address of {}", "{} already has its address"),
}
"""The description of each action, and of the state in which it is an error."""
_FAULT_ENDED_BY = {
    ActionKind.INTERFACE_UP: ActionKind.INTERFACE_DOWN,
    ActionKind.ADD_ADDRESS: ActionKind.REMOVE_ADDRESS,
}


class InterfaceSteps:
    """Resolves the interface and address steps in chronological order, and collects validation errors."""

    def __init__(
        self,
        names: Names,
        network: PlannedNetwork,
        links: LinkSteps,
        power: PowerSteps,
        errors: ErrorCollector,
    ) -> None:
        self._names = names
        self._network = network
        self._links = links
        self._power = power
        self._errors = errors
        self._faults: set[tuple[str, ActionKind]] = set()

    def changes(self, step: Step, written: str, loc: Loc) -> tuple[Change, ...]:
        """Return the changes that a step makes, or an empty tuple if the step is invalid."""
        kind = INTERFACE_ACTIONS[step.action]
        hosts = (
            host for host in self._network.hosts if interface_name(host.owner, host.interface) == written
        )
        name = next((host.name for host in hosts), self._names.canonical(written))
        if not self._check_interface(name, loc):
            return ()
        fault = _FAULT_ENDED_BY.get(kind, kind)
        if ((name, fault) in self._faults) is (kind is fault):
            self._errors.add(loc, f"{_WORDING[kind][1].format(name)} at that time")
            return ()
        changes = self._apply(kind, name, loc)
        if kind is ActionKind.INTERFACE_UP:  # the host can report its groups only once it has a carrier
            return *changes, Change(
                kind=ActionKind.RESTART_NODE, text=f"{name} starts its network", target=name
            )
        return changes

    def restore(self, name: str, loc: Loc) -> tuple[Change, ...]:
        """Return the changes that end the faults of an interface, because its node restarts its network."""
        changes: list[Change] = []
        for kind, fault in _FAULT_ENDED_BY.items():
            if (name, fault) in self._faults:
                changes += self._apply(kind, name, loc)
        return tuple(changes)

    def forget(self, node: str) -> None:
        """Forget the faults of a node that loses its network stack. It boots with its configured state."""
        interfaces = self._names.interfaces_of(node)
        self._faults = {entry for entry in self._faults if entry[0] not in interfaces}

    def _apply(self, kind: ActionKind, name: str, loc: Loc) -> tuple[Change, ...]:
        self._faults ^= {(name, _FAULT_ENDED_BY.get(kind, kind))}
        change = Change(kind=kind, text=_WORDING[kind][0].format(name), target=name)
        if kind in {ActionKind.REMOVE_ADDRESS, ActionKind.ADD_ADDRESS}:
            return (change,)
        return change, *self._links.set_interface(name, loc, up=kind is ActionKind.INTERFACE_UP)

    def _check_interface(self, name: str, loc: Loc) -> bool:
        names, errors = self._names, self._errors
        if name in names.routers or name in names.switches:
            errors.add(loc, f'{name} is not a node; use "link_down" and "link_up" for its links')
            return False
        if not names.known("node", name, (*names.nodes, *names.interfaces), loc, errors):
            return False
        host = next((host for host in self._network.hosts if host.name == name), None)
        if host is None:  # the node is invalid, which has been reported
            return False
        if not host.managed or name in by_interface(self._network.wiring.live_ports):
            errors.add(loc, f'{host.owner} configures its own interfaces; use a "linux" step instead')
            return False
        return self._power.check_running(host.owner, loc)
