"""Timeline steps that power hosts and switches off and on, and that pause and resume hosts.

Each step becomes an action that marks the event, followed by ordinary actions on links and queriers. Bonds
and the spanning tree therefore react as they do to any other loss of carrier.
"""

from collections.abc import Iterator

from _mcast.assumptions import AssumptionCode
from _mcast.net.protocols.dialect import Dialect
from _mcast.scenario.sections.timeline import Step
from _mcast.scenario.source.duration import text as seconds
from ..resolve.names import ErrorCollector, Loc, Names
from ..topology.vlans import report_unknown_switch
from ..types.model import ActionKind
from .cable_steps import LinkSteps
from .changes import Change
from .switch_steps import SwitchSteps

SHUTDOWN_S = 2.0
"""The time that a host's links stay up after a shutdown, so that its programs can notify their peers."""
POWER_ACTIONS = frozenset({"shutdown", "crash", "boot", "pause", "resume", "power_off", "power_on"})
_SWITCH_ACTIONS = frozenset({"power_off", "power_on"})


class _Halt(Step):
    """The generated step that completes a shutdown by taking the host's links down."""


def halting_steps(step: Step, at_s: float) -> Iterator[tuple[float, Step]]:
    """Yield the time and the step that complete a shutdown. Yield nothing if ``step`` is not a shutdown."""
    if step.shutdown is not None:
        yield round(at_s + SHUTDOWN_S, 9), _Halt.model_construct(at=step.at, shutdown=step.shutdown)


class PowerSteps:
    """Resolves power steps in chronological order and collects validation errors."""

    def __init__(self, names: Names, links: LinkSteps, switches: SwitchSteps, errors: ErrorCollector) -> None:
        self._names = names
        self._links = links
        self._switches = switches
        self._errors = errors
        self._off: set[str] = set()
        self._halting: set[str] = set()
        self._paused: set[str] = set()
        self._queriers: dict[str, tuple[tuple[str, Dialect], ...]] = {}
        """The queriers that each device ran until it was switched off or paused."""

    def changes(self, step: Step, name: str, loc: Loc) -> tuple[Change, ...]:  # noqa: PLR0911  one per step
        """Return the changes that a power step makes, or an empty tuple if the step is invalid."""
        if isinstance(step, _Halt):
            return self._halt(name, loc)
        if not self._check_device(step.action, name, loc) or not self._check_state(step.action, name, loc):
            return ()
        match step.action:
            case "power_off":
                return self._power_off(name, loc)
            case "power_on":
                return self._power_on(name, loc)
            case "boot":
                return self._boot(name, loc)
            case "pause":
                return self._pause(name, loc)
            case "resume":
                return self._resume(name, loc)
            case _:
                return self._stop(name, loc, clean=step.shutdown is not None)

    def check_running(self, name: str, loc: Loc) -> bool:
        """Return whether a host can run a command now. Report an error if it is off or paused."""
        for hosts, state, remedy in ((self._off, "off", "boot"), (self._paused, "paused", "resume")):
            if name in hosts:
                self._errors.add(loc, f"{name} is {state} at that time; {remedy} it first")
                return False
        return True

    def _check_device(self, action: str, name: str, loc: Loc) -> bool:
        names, errors = self._names, self._errors
        if action in _SWITCH_ACTIONS:
            if name in names.hosts:
                errors.add(loc, f"{name} is not a switch; use shutdown, crash or boot for a host")
            elif name in names.domains and name not in names.switches:
                errors.add(loc, f"{name} is a VLAN; specify the whole switch")
            elif name not in names.switches:
                report_unknown_switch(name, names, loc, errors)
            return name in names.switches
        if name in names.switches:
            errors.add(loc, f"{name} is a switch; use power_off or power_on")
            return False
        if name in {*names.interfaces, *names.router_interfaces} or names.canonical(name) != name:
            errors.add(loc, f"{name} is an interface; specify the host, {name.rpartition('.')[0]}")
            return False
        return names.known("node", name, names.hosts, loc, errors)

    def _check_state(self, action: str, name: str, loc: Loc) -> bool:
        if action == "pause":
            return self.check_running(name, loc)
        on = action in {"boot", "power_on"}
        if action == "resume":
            if name in self._paused:
                return True
            message = f"{name} is not paused at that time"
        elif on and name in self._halting:
            message = f"{name} is still shutting down; boot it at least {seconds(SHUTDOWN_S)} after that step"
        elif on is not (name in self._off):
            message = f"{name} is already {'on' if on else 'off'} at that time"
        else:
            (self._off.remove if on else self._off.add)(name)
            return True
        self._errors.add(loc, message)
        return False

    def _stop(self, name: str, loc: Loc, *, clean: bool) -> tuple[Change, ...]:
        interfaces = self._names.interfaces_of(name)
        kind, verb = (ActionKind.SHUTDOWN, "shuts down") if clean else (ActionKind.CRASH, "crashes")
        resumed: tuple[Change, ...] = ()
        if clean:
            self._halting.add(name)
            if name in self._paused:  # the programs must run to handle the request to exit
                resumed = self._mark(ActionKind.RESUME, name, "resumes")
        self._paused.discard(name)
        return (
            *resumed,
            *self._mark(kind, name, verb),
            *self._stop_queriers(name, interfaces, loc),
            *(() if clean else self._links.power(interfaces, loc, on=False)),
        )

    def _mark(self, kind: ActionKind, name: str, verb: str) -> tuple[Change, ...]:
        """Return the change that marks an event, for each interface of a host."""
        interfaces = self._names.interfaces_of(name)
        return tuple(Change(kind=kind, text=f"{host} {verb}", target=host) for host in interfaces)

    def _pause(self, name: str, loc: Loc) -> tuple[Change, ...]:
        self._paused.add(name)
        queriers = self._stop_queriers(name, self._names.interfaces_of(name), loc)  # a querier is a daemon
        return *self._mark(ActionKind.PAUSE, name, "is paused"), *queriers

    def _resume(self, name: str, loc: Loc) -> tuple[Change, ...]:
        self._paused.remove(name)
        return *self._mark(ActionKind.RESUME, name, "resumes"), *self._start_queriers(name, loc)

    def _halt(self, name: str, loc: Loc) -> tuple[Change, ...]:
        if name not in self._halting:  # the shutdown step was invalid
            return ()
        self._halting.remove(name)
        return self._links.power(self._names.interfaces_of(name), loc, on=False)

    def _boot(self, name: str, loc: Loc) -> tuple[Change, ...]:
        interfaces = self._names.interfaces_of(name)
        return (
            *self._mark(ActionKind.BOOT, name, "boots"),
            *self._links.power(interfaces, loc, on=True),
            *self._mark(ActionKind.RESTART_NODE, name, "starts its network"),
            *self._start_queriers(name, loc),
        )

    def _power_off(self, name: str, loc: Loc) -> tuple[Change, ...]:
        links = self._links.power((name,), loc, on=False)
        queriers = self._stand_in(name, loc)
        return (Change(kind=ActionKind.POWER_OFF, text=f"{name} loses power", target=name), *queriers, *links)

    def _stand_in(self, name: str, loc: Loc) -> tuple[Change, ...]:
        """Stop the queriers of a switch that is off, if it still forwards for an MLAG peer."""
        peers = self._links.stands_in_for(name)
        if not peers:
            return ()
        self._errors.assume(
            loc,
            AssumptionCode.MLAG_SIMPLIFIED,
            f"bonds that span {name} and {', '.join(peers)} are simulated as ports of {name}, so {name} "
            "still forwards their traffic over the peer link while it is off",
        )
        return self._stop_queriers(name, self._names.domains_of(name), loc)

    def _power_on(self, name: str, loc: Loc) -> tuple[Change, ...]:
        # A switch that has forwarded for its MLAG peer holds the snooping entries that the peer would
        # synchronise. It has lost all other entries with their links.
        restarted = () if self._links.has_live_peer(name) else self._names.domains_of(name)
        return (
            Change(kind=ActionKind.POWER_ON, text=f"{name} is powered on", target=name),
            *(
                Change(kind=ActionKind.RESTART_SWITCH, text=f"restart {domain}", target=domain)
                for domain in restarted
            ),
            *self._links.power((name,), loc, on=True),
            *self._start_queriers(name, loc),
        )

    def release_queriers(self, loc: Loc) -> None:
        """Undo the stop of the queriers of the switches that are off, so that they can be reconfigured."""
        for name in self._off.intersection(self._names.switches):
            self._start_queriers(name, loc)

    def hold_queriers(self, loc: Loc) -> None:
        """Stop the queriers of the switches that are off but still forward for an MLAG peer."""
        for name in sorted(self._off.intersection(self._names.switches)):
            self._stand_in(name, loc)

    def _stop_queriers(self, name: str, parts: tuple[str, ...], loc: Loc) -> tuple[Change, ...]:
        running = [(part, dialect) for part in parts for dialect in Dialect]
        changes = [
            change
            for part, dialect in running
            if (change := self._switches.turn(part, dialect, loc, on=False))
        ]
        stopped = ((change.target, change.dialect) for change in changes)
        self._queriers[name] = (*self._queriers.get(name, ()), *stopped)  # a paused host can also crash
        return tuple(changes)

    def _start_queriers(self, name: str, loc: Loc) -> tuple[Change, ...]:
        stopped = self._queriers.pop(name, ())
        changes = (self._switches.turn(part, dialect, loc, on=True) for part, dialect in stopped)
        return tuple(change for change in changes if change is not None)
