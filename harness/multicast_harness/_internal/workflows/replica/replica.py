"""A replica of recorded hosts, and the kinds of trial that can be run on it."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from ipaddress import ip_network
from itertools import count, pairwise

from multicast_harness._internal.assumptions import AssumptionCode
from multicast_harness._internal.engine.netns.hosts.commands import find_tool
from multicast_harness._internal.engine.netns.replica.paths import Path
from multicast_harness._internal.engine.netns.replica.trial import Observation, Stage, Trial, TrialHost
from multicast_harness._internal.net.wire.membership import Address
from multicast_harness._internal.site.linux_commands import LinuxCommand, command
from multicast_harness._internal.workflows.replica.application import Application
from multicast_harness._internal.workflows.replica.kernel_state.documents import drop_rejected
from multicast_harness._internal.workflows.replica.kernel_state.model import Change, HostState, Step
from multicast_harness._internal.workflows.replica.wiring import (
    MEMBERSHIP_S,
    Wiring,
    querier_commands,
)

HostChange = tuple[str, Change]
RunTrial = Callable[[Trial], Sequence[Observation]]

_INHERITED = ("net.ipv4.ip_forward", "net.ipv4.conf.all.rp_filter", "net.ipv4.conf.default.rp_filter")
_KERNEL_DEFAULTS = Step(command=command("sysctl", "-w", *(f"{key}=0" for key in _INHERITED)))
"""Resets the settings that a new namespace inherits from this machine, and that distributions change."""
_PROBE_S = 1.8
"""Long enough for enough probes after one repeated ARP request."""
_START_S = 5.0
"""The time that a daemon needs to start and to bring up its links."""
_RECOVERY_S = 50.0
"""The time after which the kernel has revalidated a wrong neighbour entry that a fault left behind."""
_UNSOLICITED_REPORTS_S = 1.2
"""The time after a join in which a host repeats its report without a query."""
_MAX_RESTORE_ROUNDS = 12


class Replica:
    """Recorded hosts on plain switches. Every trial restores them from scratch, with some changes."""

    def __init__(
        self, run: RunTrial, hosts: Iterable[HostState], wiring: Wiring, application: Application
    ) -> None:
        self.hosts = {host.name: replace(host, steps=(_KERNEL_DEFAULTS, *host.steps)) for host in hosts}
        self.wiring = wiring
        self.application = application
        self.queriers: Mapping[str, Address] = {}
        """The switches that snoop, with their querier addresses."""
        self.first_sender = ""
        """The host that sends before its peers, with empty tables. Otherwise, all hosts start together."""
        self.other_first_senders: Sequence[str] = ()
        """Further hosts that ``lost`` tries as the first sender."""
        self._run = run
        self._results: dict[object, Observation] = {}
        check = application.daemon
        self.daemon = check if check is not None and find_tool(check.argv[0]) else None
        """The check for the application's daemon, or None if no daemon can run."""
        self.why_no_daemon = "is not installed on this machine"

    def use_only_probes(self, reason: str) -> None:
        """Stop running the daemon. ``reason`` completes a sentence that starts with the daemon's name."""
        if self.daemon is not None:
            self.daemon, self.why_no_daemon = None, reason

    def restore(self) -> None:
        """Remove the state that the lab rejects from the hosts, and record it in their assumptions."""
        for attempt in count(1):
            errors = self._probe_trial((), self.application.paths, self.hosts).restore_errors
            failed = [(name, self.hosts[name].steps[index], error) for (name, index), error in errors.items()]
            for name, step, error in failed:
                # A rule set loses its rejected lines first, and is left out entirely if the errors continue.
                is_reducible = step.document and attempt < _MAX_RESTORE_ROUNDS
                reduced = drop_rejected(self.hosts[name], step, error) if is_reducible else None
                self.hosts[name] = reduced or _without(self.hosts[name], step, error)
            if not any(step.document for _, step, _ in failed):
                return
            self._results.clear()

    def lost(
        self, changes: Sequence[HostChange], paths: Sequence[Path], hosts: Collection[str] = ()
    ) -> frozenset[Path]:
        """Return the paths that fail after some changes. ``hosts`` limits the replica to these hosts."""
        hosts = hosts or self.hosts
        others = (first for first in self.other_first_senders if first in hosts)
        lost = self._probe_trial(changes, paths, hosts).lost
        return lost.union(*(self._probe_trial(changes, paths, hosts, first).lost for first in others))

    def lost_if_first(self, first_sender: str, changes: Sequence[HostChange]) -> frozenset[Path]:
        """Return the paths that fail after some changes if a host sends first."""
        return self._probe_trial(changes, self.application.paths, self.hosts, first_sender).lost

    def start_daemon(self, changes: Sequence[HostChange]) -> Observation:
        """Make some changes, and then start the daemon."""
        return self._trial(changes, self.hosts, [Stage(commands=_commands(changes), limit_s=self.settle_s)])

    def apply_while_broken(self, changes: Sequence[HostChange], paths: Sequence[Path]) -> Observation:
        """Let the fault take effect, and only then run the commands, as the user will.

        Without a daemon, the paths are probed instead.
        """
        if self.daemon is None:
            stages = [Stage(limit_s=_PROBE_S), Stage(commands=_commands(changes), limit_s=_RECOVERY_S)]
            return self._trial(changes, self.hosts, stages, paths)
        recovery = Stage(commands=_commands(changes), limit_s=_RECOVERY_S + self.daemon.stable_s)
        return self._trial(changes, self.hosts, [Stage(limit_s=self.settle_s), recovery])

    def apply_and_undo(self, changes: Sequence[HostChange], paths: Sequence[Path]) -> Observation:
        """Run the commands of some changes and then their undo commands, and probe the paths."""
        undo = _commands((host, Change(commands=change.undo)) for host, change in reversed(changes))
        stages = [Stage(commands=_commands(changes)), Stage(commands=undo, limit_s=_PROBE_S)]
        return self._trial((), self.hosts, stages, paths)

    def trial_host(self, name: str, changes: Sequence[HostChange] = ()) -> TrialHost:
        """Return a host with the parts of some changes that apply before it is restored."""
        own = [change for host, change in changes if host == name]
        state = self.hosts[name].edited(edit for change in own for edit in change.edits)
        connected = {adapter for change in own for adapter in change.connects}
        adapters = tuple(
            replace(adapter, has_carrier=True) if adapter.name in connected else adapter
            for adapter in self.wiring.adapters[name]
        )
        files = state.files if name in self.application.daemon_hosts else {}
        return TrialHost(name=name, adapters=adapters, commands=state.commands, files=files)

    @property
    def settle_s(self) -> float:
        """The time for a daemon to start, to form its membership once more, and to show that it is stable."""
        assert self.application.daemon is not None
        return _START_S + 2 * self.application.daemon.stable_s

    def _probe_trial(
        self, changes: Sequence[HostChange], paths: Sequence[Path], hosts: Collection[str], first: str = ""
    ) -> Observation:
        changes = [(host, change) for host, change in changes if host in hosts]
        stage = Stage(commands=_commands(changes), limit_s=_PROBE_S)
        return self._trial(changes, hosts, [stage], paths, first)

    def _trial(
        self,
        changes: Sequence[HostChange],
        names: Collection[str],
        stages: Sequence[Stage],
        paths: Sequence[Path] | None = None,
        first: str = "",
    ) -> Observation:
        """Run a trial, unless its result is known. The trial runs the daemon if ``paths`` is None."""
        before = frozenset(entry for entry in changes if entry[1].edits or entry[1].connects)
        first = first or (self.first_sender if self.first_sender in names else "")
        start = before, frozenset(names), paths and tuple(paths), bool(self.queriers), first
        if (start, repr(stages)) not in self._results:
            hosts = [self.trial_host(name, changes) for name in self.hosts if name in names]
            trial = Trial(
                hosts=(*hosts, *filter(None, [self.wiring.router])),
                stages=tuple(stages),
                paths=self.application.paths if paths is None else tuple(paths),
                first_sender=first,
                daemon=self.daemon if paths is None else None,
                switch_commands=tuple(querier_commands(self.queriers)),
                warm_up_s=_UNSOLICITED_REPORTS_S + MEMBERSHIP_S if self.queriers else 0.0,
            )
            # Starting the daemons is expensive, so the result of each earlier stage is cached too.
            prefixes = (stages[:end] for end, stage in enumerate(stages, start=1) if stage.limit_s)
            for prefix, observation in zip(prefixes, self._run(trial), strict=True):
                self._results.setdefault((start, repr(prefix)), observation)
        return self._results[start, repr(stages)]


def _commands(changes: Iterable[HostChange]) -> dict[str, list[LinuxCommand]]:
    commands: dict[str, list[LinuxCommand]] = {}
    for host, change in changes:
        commands.setdefault(host, []).extend(change.commands)
    return commands


def _without(host: HostState, step: Step, error: str) -> HostState:
    """Return a host without a step that the lab rejected."""
    assumption = AssumptionCode.STATE_NOT_RESTORED.assumption(
        file=step.file,
        line=step.line,
        text=str(step.command),
        reason=f"the replica lacks this state, because the lab rejected it: {error.splitlines()[0]}",
    ).with_parameters(**_scope(step.command.argv))
    steps = tuple(other for other in host.steps if other is not step)
    return replace(host, steps=steps, assumptions=(*host.assumptions, assumption))


def _scope(argv: Sequence[str]) -> dict[str, str]:
    """Return the parameters that limit the effect of a rejected command to a destination or an interface."""
    if argv[0] == "ipset":
        return {"effect": "none"}  # Each rule that needs a set is rejected too, and has its own assumption.
    options = dict(pairwise(argv))
    if {"route", "address"}.isdisjoint(argv[:3]):
        interface = options.get("name") or options.get("dev")
        return {"interface": interface} if interface and argv.count("dev") <= 1 else {}
    for word in argv:
        with suppress(ValueError):
            default = "::/0" if "-6" in argv else "0.0.0.0/0"
            network = ip_network(default if word == "default" else options.get("peer", word), strict=False)
            return {"destination": str(network), "table": options.get("table", "main")}
    return {}
