"""The programs that confirm the results of the probes: corosync, keepalived, or the probes themselves."""

from collections import Counter
from collections.abc import Sequence
from typing import Protocol

from _mcast.engine.netns.replica.trial import Observation
from _mcast.engine.netns.workloads.paths import Path
from ..health.symptom import Symptom
from .cluster_runs import ClusterRuns, FaultRun, FixRun
from .cluster_scenario import Onset
from .kernel_state.model import HostChange
from .linux_states import can_revert
from .matching import working_paths
from .trials import Trials

_NOT_HEALED = (
    "these commands did not heal the running replica, although it is healthy if it starts without the cause; "
    "the daemon or the host may need a restart"
)
_FAILS_AT_RESTART = "after this fix, the replica does not survive a restart of corosync on each node"
_MAX_FIRST_SENDERS = 2


class Daemon(Protocol):
    """Runs an application in a replica. ``fails`` must be called first."""

    @property
    def working(self) -> frozenset[Path]:
        """The paths that work on the real hosts, according to the evidence."""

    def fails(
        self, resets: Sequence[HostChange], lost: Sequence[Path], likely_fix: Sequence[HostChange]
    ) -> bool:
        """Return whether the recorded state fails. The ``resets`` bring back its ``lost`` paths.

        The test of the ``likely_fix`` may start in the background.
        """

    def heals(self, resets: Sequence[HostChange]) -> bool:
        """Return whether the application works with some changes."""

    def test_fix(self, changes: Sequence[HostChange]) -> list[str]:
        """Apply changes to the broken application as a user would, and describe what fails."""


class OnlyProbes:
    """An application whose daemon does not run. The probes are its only check."""

    working: frozenset[Path] = frozenset()

    def __init__(self, trials: Trials) -> None:
        self._trials = trials

    def fails(
        self, resets: Sequence[HostChange], lost: Sequence[Path], likely_fix: Sequence[HostChange]
    ) -> bool:
        """Return False, because no daemon has failed."""
        del resets, lost, likely_fix
        return False

    def heals(self, resets: Sequence[HostChange]) -> bool:
        """Return whether all probes arrive with some changes."""
        return not self._trials.lost(resets, self._trials.application.paths)

    def test_fix(self, changes: Sequence[HostChange]) -> list[str]:
        """Run the commands on the broken hosts, and describe what fails."""
        result = self._trials.apply_while_broken(changes, self._trials.application.paths)
        problems = list(result.stage_errors)
        if not result.is_healthy:
            problems.append(_NOT_HEALED)
        return problems


class Keepalived(OnlyProbes):
    """The installed keepalived. ``recorded`` is its state without any change."""

    recorded: Observation | None = None

    def fails(
        self, resets: Sequence[HostChange], lost: Sequence[Path], likely_fix: Sequence[HostChange]
    ) -> bool:
        """Return whether a virtual router fails, if necessary with another first sender.

        The last result is stored in ``recorded``. The later trials keep a first sender that shows a fault.
        """
        del resets, likely_fix
        previous_sender = self._trials.first_sender
        for sender in (previous_sender, *_unicast_senders(lost)):
            self._trials.first_sender = sender
            self.recorded = self._trials.start_keepalived(())
            if not self.recorded.is_healthy:
                return True
        self._trials.first_sender = previous_sender
        return False

    def heals(self, resets: Sequence[HostChange]) -> bool:
        """Return whether every virtual router has one master with some changes."""
        return self._trials.start_keepalived(resets).is_healthy


class Corosync:
    """A cluster under load. ``fault`` is the best reproduction, and ``fix`` the last test of a fix."""

    def __init__(self, trials: Trials, runs: ClusterRuns) -> None:
        self._trials = trials
        self.runs = runs
        observed = runs.observed or Symptom()
        self.working = frozenset(working_paths(observed, trials.application.paths))
        self.fault: FaultRun | None = None
        self.fix: FixRun | None = None

    def fails(
        self, resets: Sequence[HostChange], lost: Sequence[Path], likely_fix: Sequence[HostChange]
    ) -> bool:
        """Return whether the cluster fails, however the fault has begun. Store the run in ``fault``."""
        self.runs.lost = lost
        has_survived_loss = bool(lost) and self.working.issuperset(lost)
        if has_survived_loss:
            # The real cluster still uses these paths, so only a fault under a running cluster is tried.
            revertible_resets = tuple(filter(can_revert, resets))
            self.fault = self.runs.run_fault(Onset(healthy=revertible_resets))
        else:
            known_sender = self._trials.first_sender
            first_senders = [known_sender] if known_sender else _unicast_senders(lost)
            self.fault = self.runs.reproduce(resets, first_senders, likely_fix)
        return not self.fault.is_healthy

    def heals(self, resets: Sequence[HostChange]) -> bool:
        """Return whether the cluster is complete and stable with some changes."""
        assert self.fault is not None
        return self.runs.heals(self.fault.scenario.onset, resets)

    def test_fix(self, changes: Sequence[HostChange]) -> list[str]:
        """Apply the changes, restart corosync on each node in turn, and describe what fails."""
        assert self.fault is not None
        self.fix = self.runs.run_fix(self.fault.scenario.onset, changes)
        if self.fix.errors:
            return list(self.fix.errors)
        if self.fix.survives_restarts:
            return []
        if self.fix.recovers:
            return [_FAILS_AT_RESTART]
        return [_NOT_HEALED]


def _unicast_senders(lost: Sequence[Path]) -> list[str]:
    """Return the hosts whose fault can depend on which host sends first, such as a NAT rule."""
    losses = Counter(path.sender for path in lost if not path.destination.is_multicast)
    return [sender for sender, _ in losses.most_common(_MAX_FIRST_SENDERS)]
