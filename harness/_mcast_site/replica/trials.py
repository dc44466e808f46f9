"""The short trials on a replica, which send probes or run keepalived."""

from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from dataclasses import replace
from ipaddress import ip_network
from itertools import count, pairwise

from _mcast.assumptions import AssumptionCode
from _mcast.engine.netns.linux.tools import find_tool
from _mcast.engine.netns.replica.trial import Observation, Stage, Trial, TrialHost
from _mcast.engine.netns.workloads.paths import Path
from .kernel_state.model import DeviceChange, HostChange, HostState, RestoreStep, commands_by_host
from .kernel_state.rule_sets import drop_rejected
from .side_effects import lookups, other_paths, side_effects
from .site_replica import SiteReplica

RunTrial = Callable[[Trial], Sequence[Observation]]
_PROBE_S = 1.8
"""Long enough for enough probes after one repeated ARP request."""
_START_S = 5.0
"""The time that keepalived needs to start."""
_RECOVERY_S = 50.0
"""The time after which the kernel has revalidated a wrong neighbour entry that a fault left behind."""
_UNSOLICITED_REPORTS_S = 1.2
"""The time after a join in which a host repeats its report without a query."""
_BUSY_BURST = 10
_EPHEMERAL_PORT = 49152
_SPEED = 30.0
"""The factor by which a trial in real time shortens the timers of snooping switches."""
_MAX_RESTORE_ROUNDS = 12


class Trials:
    """Every trial builds the replica's network and restores its hosts from scratch, with some changes."""

    def __init__(self, run: RunTrial, replica: SiteReplica, *, is_virtual: bool = True) -> None:
        self._is_virtual = is_virtual
        self.replica = replica
        self.hosts = replica.hosts
        self.application = replica.application
        self.first_sender = ""
        """The host that sends before its peers, with empty tables. Otherwise, all hosts start together."""
        self.other_first_senders: Sequence[str] = ()
        """Further hosts that ``lost`` tries as the first sender."""
        self.is_one_way = False
        """Whether ``lost`` probes each direction separately, so that no packet passes as a reply."""
        self._run = run
        self._results: dict[object, Observation] = {}
        check = self.application.keepalived
        is_installed = check is not None and find_tool(check.argv[0])
        self.keepalived = check if is_installed else None
        """The check for keepalived, or None if keepalived does not run."""

    def for_replica(self, run: RunTrial, replica: SiteReplica) -> Trials:
        """Return the trials of another replica, whose hosts send in the same order."""
        trials = Trials(run, replica, is_virtual=self._is_virtual)
        trials.first_sender = self.first_sender
        trials.other_first_senders = self.other_first_senders
        trials.is_one_way = self.is_one_way
        return trials

    def effect(self, changes: Sequence[HostChange]) -> tuple[frozenset[Path], int]:
        """Return the paths that fail after some changes, and the number of commands that the lab rejects."""
        paths = list(self.application.paths)
        for path in self.application.paths:
            # With equal ports, a probe to the sender itself would pass a stateful firewall as its own reply.
            if path.sender == path.receiver:
                paths += [replace(path, source_port=_EPHEMERAL_PORT)]
        observation = self._probe_trial(changes, paths, self.hosts)
        return self.lost(changes, paths), len(observation.restore_errors) + len(observation.stage_errors)

    def use_default_order(self) -> None:
        """Let all hosts start together in the later trials, and probe both directions at once."""
        self.first_sender = ""
        self.other_first_senders = ()
        self.is_one_way = False

    def restore(self) -> None:
        """Remove the state that the lab rejects from the hosts, and record it in their assumptions."""
        for attempt in count(1):
            # The steps are looked up first, because each removal changes the indexes of the later steps.
            failed = self._find_rejected_steps()
            for name, step, error in failed:
                # A rule set loses its rejected lines first, and is left out entirely if the errors continue.
                reduced = None
                if step.document and attempt < _MAX_RESTORE_ROUNDS:
                    reduced = drop_rejected(self.hosts[name], step, error)
                self.hosts[name] = reduced or _without(self.hosts[name], step, error)
            # Only a reduced rule set can reveal further errors.
            has_rejected_rules = any(step.document for _, step, _ in failed)
            if not has_rejected_rules:
                return
            self._results.clear()

    def _find_rejected_steps(self) -> list[tuple[str, RestoreStep, str]]:
        """Restore all hosts, and return the host, the step and the error of each command that fails."""
        observation = self._probe_trial((), self.application.paths, self.hosts)
        rejected = []
        for (name, index), error in observation.restore_errors.items():
            rejected.append((name, self.hosts[name].steps[index], error))
        return rejected

    def lost(
        self, changes: Sequence[HostChange], paths: Sequence[Path], hosts: Collection[str] = ()
    ) -> frozenset[Path]:
        """Return the paths that fail after some changes. ``hosts`` limits the nodes that are restored."""
        restored = {*hosts, *self.replica.helpers} if hosts else set(self.hosts)
        if self.is_one_way:
            return self._lost_in_either_direction(changes, paths, restored)
        lost = self._probe_trial(changes, paths, restored).lost
        for first_sender in self.other_first_senders:
            if first_sender in restored:
                lost |= self._probe_trial(changes, paths, restored, first_sender).lost
        return lost

    def _lost_in_either_direction(
        self, changes: Sequence[HostChange], paths: Sequence[Path], hosts: Collection[str]
    ) -> frozenset[Path]:
        """Return the paths that fail if the opposite direction is not probed in the same trial."""
        # The order of the names puts the two directions between any hosts into different trials.
        ascending = [path for path in paths if path.sender < path.receiver]
        descending = [path for path in paths if path.sender >= path.receiver]
        lost: frozenset[Path] = frozenset()
        for one_direction in (ascending, descending):
            if one_direction:
                lost |= self._probe_trial(changes, one_direction, hosts).lost
        return lost

    def lost_if_first(self, first_sender: str, changes: Sequence[HostChange]) -> frozenset[Path]:
        """Return the paths that fail after some changes if a host sends first."""
        return self._probe_trial(changes, self.application.paths, self.hosts, first_sender).lost

    def start_keepalived(self, changes: Sequence[HostChange]) -> Observation:
        """Make some changes, and then start keepalived."""
        stage = Stage(commands=commands_by_host(changes), limit_s=self._settle_s)
        return self._trial(changes, self.hosts, [stage])

    def apply_while_broken(self, changes: Sequence[HostChange], paths: Sequence[Path]) -> Observation:
        """Let the fault take effect, and only then run the commands, as the user will.

        Without keepalived, the paths are probed instead.
        """
        commands = commands_by_host(changes)
        if self.keepalived is None:
            stages = [Stage(limit_s=_PROBE_S), Stage(commands=commands, limit_s=_RECOVERY_S)]
            return self._trial(changes, self.hosts, stages, paths)
        recovery = Stage(commands=commands, limit_s=_RECOVERY_S + self.keepalived.stable_s)
        return self._trial(changes, self.hosts, [Stage(limit_s=self._settle_s), recovery])

    def side_effects(self, changes: Sequence[HostChange]) -> list[str]:
        """Describe the other traffic that works without some changes, but not with them."""
        paths = other_paths(self.hosts, self.application)
        before = self._probe_trial((), paths, self.hosts)
        after = self._probe_trial(changes, paths, self.hosts)
        return list(side_effects(before, after))

    def apply_and_undo(self, changes: Sequence[HostChange], paths: Sequence[Path]) -> Observation:
        """Run the commands of some changes and then their undo commands, and probe the paths."""
        reversals = [(host, DeviceChange(commands=change.undo)) for host, change in reversed(changes)]
        undo = Stage(commands=commands_by_host(reversals), limit_s=_PROBE_S)
        return self._trial((), self.hosts, [Stage(commands=commands_by_host(changes)), undo], paths)

    @property
    def _settle_s(self) -> float:
        """The time for keepalived to start, to elect its master once more, and to show that it is stable."""
        assert self.keepalived is not None
        return _START_S + 2 * self.keepalived.stable_s

    def _probe_trial(
        self,
        changes: Sequence[HostChange],
        paths: Sequence[Path],
        hosts: Collection[str],
        first_sender: str = "",
    ) -> Observation:
        """Restore only some hosts, make the changes to them and to the switches, and probe the paths."""
        applicable = []
        for device, change in changes:
            if device in hosts or change.on_switch:
                applicable.append((device, change))
        stage = Stage(commands=commands_by_host(applicable), limit_s=_PROBE_S)
        return self._trial(applicable, hosts, [stage], paths, first_sender)

    def _trial(
        self,
        changes: Sequence[HostChange],
        names: Collection[str],
        stages: Sequence[Stage],
        paths: Sequence[Path] | None = None,
        first_sender: str = "",
    ) -> Observation:
        """Run a trial, unless its result is known. The trial runs keepalived if ``paths`` is None."""
        if not first_sender and self.first_sender in names:
            first_sender = self.first_sender
        # The commands of the changes are part of the stages. Their other parts affect how the trial starts.
        at_start = frozenset((name, change) for name, change in changes if _applies_at_start(change))
        setup_key = (
            at_start,
            frozenset(names),
            None if paths is None else tuple(paths),
            bool(self.replica.queriers),
            self.replica.is_busy,
            first_sender,
        )
        result_key = (setup_key, repr(stages))
        if result_key not in self._results:
            observations = self._run(self._new_trial(changes, names, stages, paths, first_sender))
            self._cache_results(setup_key, stages, observations)
        return self._results[result_key]

    def _cache_results(
        self, setup_key: object, stages: Sequence[Stage], observations: Sequence[Observation]
    ) -> None:
        """Store each observation under the stages that led to it, because keepalived is slow to start."""
        # Only a stage with a time limit has an observation.
        stage_counts = [number for number, stage in enumerate(stages, start=1) if stage.limit_s]
        for stage_count, observation in zip(stage_counts, observations, strict=True):
            stages_so_far = stages[:stage_count]
            self._results.setdefault((setup_key, repr(stages_so_far)), observation)

    def _new_trial(
        self,
        changes: Sequence[HostChange],
        names: Collection[str],
        stages: Sequence[Stage],
        paths: Sequence[Path] | None,
        first_sender: str,
    ) -> Trial:
        """Describe a trial for the lab. The arguments are those of ``_trial``."""
        probed = self.application.paths if paths is None else tuple(paths)
        has_multicast = any(path.destination.is_multicast for path in probed)
        expiry_s = self.replica.expiry_s if has_multicast else 0.0
        plan = self.replica.bare_plan(changes)
        is_slow = not self._is_virtual and expiry_s > _SPEED
        # The LACP timers of the hosts' bonds cannot be shortened.
        if is_slow and not any(port.runs_lacp for port in plan.live_ports):
            plan = replace(plan, speed=_SPEED)
        warm_up_s = 0.0
        if expiry_s:
            # The probes start after the memberships from the hosts' unsolicited reports have expired.
            warm_up_s = expiry_s / plan.speed + _UNSOLICITED_REPORTS_S
        restored_names = [name for name in self.hosts if name in names]
        return Trial(
            plan=plan,
            hosts=tuple(self._trial_host(name, changes) for name in restored_names),
            stages=tuple(stages),
            paths=probed,
            first_sender=first_sender,
            burst=_BUSY_BURST if self.replica.is_busy else 1,
            daemon=self.keepalived if paths is None else None,
            warm_up_s=warm_up_s,
        )

    def _trial_host(self, name: str, changes: Sequence[HostChange]) -> TrialHost:
        state = self.replica.host(name, changes)
        addresses = lookups(state, self.application)
        return TrialHost(name=name, commands=state.commands, files=state.files, lookups=addresses)


def _applies_at_start(change: DeviceChange) -> bool:
    return bool(change.edits or change.connects or change.on_switch)


def _without(host: HostState, step: RestoreStep, error: str) -> HostState:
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
    # The object of an "ip" command follows the tool and an optional address family.
    leading_words = argv[:3]
    if "route" in leading_words or "address" in leading_words:
        return _destination_scope(argv)
    value_after = dict(pairwise(argv))
    interface = value_after.get("name") or value_after.get("dev")
    has_one_interface = argv.count("dev") <= 1
    if interface and has_one_interface:
        return {"interface": interface}
    return {}


def _destination_scope(argv: Sequence[str]) -> dict[str, str]:
    """Return the destination and the table of a route or an address, or nothing if they are unreadable."""
    value_after = dict(pairwise(argv))
    default_prefix = "::/0" if "-6" in argv else "0.0.0.0/0"
    # The destination is the first word that is a prefix, unless the address has a peer.
    for word in argv:
        if word == "default":
            prefix = default_prefix
        elif "peer" in value_after:
            prefix = value_after["peer"]
        else:
            prefix = word
        with suppress(ValueError):
            network = ip_network(prefix, strict=False)
            return {"destination": str(network), "table": value_after.get("table", "main")}
    return {}
