"""Find the settings that break a replica, and the narrowest changes that repair it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from itertools import zip_longest

from multicast_harness._internal.engine.netns.replica.paths import Path
from multicast_harness._internal.engine.netns.replica.trial import Observation
from multicast_harness._internal.workflows.replica.kernel_state.model import Change, StateClass, Suspect
from multicast_harness._internal.workflows.replica.replica import HostChange, Replica
from multicast_harness._internal.workflows.replica.search import smallest_set, without_redundant

_MAX_UNEXPLAINED_PAIRS = 3
"""The search by probes ends after it has failed to explain the loss between this many pairs of hosts."""


@dataclass(slots=True, kw_only=True)
class Findings:
    """The results of the experiments so far.

    ``lost`` and ``daemon`` describe the replica as it was recorded. ``heals`` is True if resetting all causes
    leaves no fault. ``repairs`` has one change for each cause, and then for each latent setting.
    ``is_verified`` is True if the repairs healed the replica while it was running, and no probe was lost.
    ``doubts`` explains what failed when the repairs were tested.
    """

    lost: tuple[Path, ...] = ()
    daemon: Observation | None = None
    causes: list[Suspect] = field(default_factory=list)
    heals: bool = False
    latent: list[Suspect] = field(default_factory=list)
    """The settings that drop probes, but that do not make the daemon fail."""
    repairs: list[Change] = field(default_factory=list)
    is_verified: bool = False
    doubts: list[str] = field(default_factory=list)

    @property
    def daemon_fails(self) -> bool:
        """Whether the real daemon ran, and was not healthy."""
        return self.daemon is not None and not self.daemon.is_healthy

    @property
    def is_faulty(self) -> bool:
        """Whether the probes or the daemon show a fault."""
        return bool(self.lost) or self.daemon_fails

    @property
    def culprits(self) -> list[Suspect]:
        """The causes and the latent settings, all of which a fix must correct."""
        return [*self.causes, *self.latent]

    @property
    def corrections(self) -> list[tuple[Suspect, Change]]:
        """The settings that have a repair so far, each with its repair."""
        return list(zip(self.culprits, self.repairs, strict=False))

    @property
    def changes(self) -> list[HostChange]:
        """The repairs with their hosts."""
        return [(suspect.host, change) for suspect, change in self.corrections]


class Experiments:
    """Fills in ``findings`` step by step, so that an interrupted search still has a result."""

    def __init__(
        self, replica: Replica, suspects: Sequence[Suspect], on_progress: Callable[[str], None]
    ) -> None:
        self.findings = Findings()
        self._replica = replica
        self._suspects = suspects
        self._on_progress = on_progress
        self._paths: Sequence[Path] = ()

    def run(self, paths: Sequence[Path]) -> None:
        """Search with probes, which are quick, and let the daemon confirm or correct the result."""
        self._paths = paths
        self._choose_first_sender()
        lost = self._replica.lost((), paths)
        findings = self.findings = Findings(lost=tuple(path for path in paths if path in lost))
        findings.daemon = self._replica.start_daemon(()) if self._replica.daemon is not None else None
        findings.heals = self._explain_lost_paths(findings.causes)
        findings.repairs = self._repairs_for_probes()
        if findings.daemon_fails:
            self._explain_daemon()
        if findings.causes and findings.heals:
            self._explain_other_orders()
            findings.repairs = self._repairs_for_probes()
            self._verify()

    @property
    def _first_senders(self) -> Sequence[str]:
        """The hosts to try as the first sender. In a large cluster, these include the affected nodes."""
        return self._replica.application.daemon_hosts or sorted({path.sender for path in self._paths})

    def _choose_first_sender(self) -> None:
        """Keep the usual order if it shows a fault, and otherwise look for a first sender that shows one.

        NAT applies only to the first packet of a connection, and a host that cannot resolve its peers learns
        their addresses from their requests. Such faults are hidden if the peers send first.
        """
        replica = self._replica
        replica.first_sender, replica.other_first_senders = "", ()
        usual = replica.lost((), self._paths)
        # If all hosts start together, the probes can show such a fault although the daemon escapes it.
        failing = {path.sender for path in usual if not path.destination.is_multicast}
        for first in ("", *self._first_senders):
            if first and first not in failing and replica.lost_if_first(first, ()) <= usual:
                continue
            replica.first_sender = first
            if replica.lost((), self._paths) if replica.daemon is None else not self._heals_daemon(()):
                return
        replica.first_sender = ""

    def _explain_other_orders(self) -> None:
        """Add the latent settings that drop probes only if a certain host sends first."""
        replica, resets = self._replica, _resets(self.findings.culprits)
        remaining = replica.lost(resets, self._paths)
        senders = [first for first in self._first_senders if replica.lost_if_first(first, resets) - remaining]
        if senders:
            replica.other_first_senders = senders
            self._explain_lost_paths(self.findings.latent)

    def _explain_daemon(self) -> None:
        """Add the causes that only affect the daemon. Those that only affect the probes become latent."""
        findings = self.findings
        found = by_probes = findings.causes
        is_repaired = bool(found) and findings.heals and self._works_while_broken(findings.changes)
        findings.heals = False
        if not is_repaired and not (found and self._heals_daemon(found)):
            # Probes do not read the daemon's files, so these files are now the most likely cause.
            others = [suspect for suspect in self._ranked(self._replica.hosts) if suspect not in found]
            others.sort(key=lambda suspect: suspect.state_class is not StateClass.FILE)
            more = smallest_set(others, lambda tried: self._heals_daemon([*found, *tried]), _group)
            if more is None:
                return
            found = [*found, *more]
        findings.causes, findings.repairs = without_redundant(found, self._heals_daemon), []
        findings.latent = [suspect for suspect in by_probes if suspect not in findings.causes]
        findings.heals = True

    def _repairs_for_probes(self) -> list[Change]:
        culprits = self.findings.culprits
        still_lost = self._replica.lost(_resets(culprits), self._paths)
        resets = [culprit.reset for culprit in culprits]
        return self._narrowest(lambda tried: self._replica.lost(tried, self._paths) <= still_lost, resets)

    def _verify(self) -> None:
        """Test the repairs and their undo commands. Choose wider repairs if the daemon needs them."""
        findings = self.findings
        if not self._works_while_broken(findings.changes):
            findings.repairs = self._narrowest(self._works_while_broken, findings.repairs)
        self._drop_covered_repairs()
        result = self._replica.apply_while_broken(findings.changes, self._paths)
        lost = self._replica.lost(findings.changes, self._paths)
        has_repairs = all(
            suspect.repairs is None or change is not suspect.reset for suspect, change in findings.corrections
        )
        findings.is_verified = has_repairs and not lost and self._works_while_broken(findings.changes)
        findings.doubts += result.stage_errors
        if not result.is_healthy:
            findings.doubts.append(
                "these commands did not heal the running replica, although it is healthy if it starts "
                "without the cause; the daemon or the host may need a restart"
            )
        if path := next((path for path in self._paths if path in lost), None):
            findings.doubts.append(
                f"after these commands, the replica still loses probes from {path.sender} to {path.receiver}"
            )
        self._check_undo()

    def _drop_covered_repairs(self) -> None:
        """Remove the settings that other repairs already bypass, such as a later rule of the same chain."""
        findings = self.findings
        for index, suspect in reversed(list(enumerate(findings.culprits))):
            # A cause remains a cause even if the repair of a latent setting bypasses it.
            is_cause = suspect in findings.causes
            changes = findings.changes[: len(findings.causes)] if is_cause else findings.changes
            others = [change for position, change in enumerate(changes) if position != index]
            if not others or self._replica.lost(others, self._paths) - self._replica.lost(
                changes, self._paths
            ):
                continue
            if self._works_while_broken(others):
                (findings.causes if is_cause else findings.latent).remove(suspect)
                del findings.repairs[index]

    def _explain_lost_paths(self, found: list[Suspect]) -> bool:
        """Add to the causes or the latent settings, and return whether no loss remains.

        One pair of hosts is healed at a time. A replica of only that pair is quicker, and is used unless the
        loss depends on a third host.
        """
        findings, replica = self.findings, self._replica
        others = [culprit for culprit in findings.culprits if culprit not in found]
        given_up: set[Path] = set()
        failures = 0
        remaining = replica.lost(_resets(findings.culprits), self._paths)
        while remaining - given_up and failures < _MAX_UNEXPLAINED_PAIRS:
            lost = next(path for path in self._paths if path in remaining - given_up)
            pair = {lost.sender, lost.receiver}
            paths = [p for p in self._paths if {p.sender, p.receiver} == pair and p.link == lost.link]
            more = None
            for hosts in (pair, replica.hosts):
                if more is None and replica.lost(_resets(findings.culprits), paths, hosts):
                    more = self._heal_paths(paths, set(hosts))
            failures += more is None
            found += more or ()
            given_up.update(paths if more is None else ())
            remaining = replica.lost(_resets(findings.culprits), self._paths)
        found[:] = without_redundant(
            found, lambda tried: replica.lost(_resets([*others, *tried]), self._paths) <= remaining
        )
        return not remaining

    def _heal_paths(self, paths: Sequence[Path], hosts: set[str]) -> list[Suspect] | None:
        known = self.findings.culprits
        # Probes do not read files.
        suspects = [s for s in self._ranked(hosts) if s not in known and s.state_class is not StateClass.FILE]

        def heals(tried: Sequence[Suspect]) -> bool:
            self._on_progress(
                f"probing {paths[0].sender} and {paths[0].receiver} in the replica, with {len(tried)} of "
                f"{len(suspects)} settings reset"
            )
            return not self._replica.lost(_resets([*known, *tried]), paths, hosts)

        return smallest_set(suspects, heals, _group)

    def _ranked(self, hosts: Iterable[str]) -> list[Suspect]:
        """Interleave the suspects of some hosts, starting with the host that is part of most lost paths."""
        losses = Counter(host for path in self.findings.lost for host in (path.sender, path.receiver))
        ordered = sorted(hosts, key=lambda host: (-losses[host], host))
        lists = ([suspect for suspect in self._suspects if suspect.host == host] for host in ordered)
        return [suspect for row in zip_longest(*lists) for suspect in row if suspect is not None]

    def _heals_daemon(self, suspects: Sequence[Suspect]) -> bool:
        name = self._replica.application.name
        self._on_progress(f"running {name} in the replica, with {len(suspects) or 'no'} settings reset")
        return self._replica.start_daemon(_resets(suspects)).is_healthy

    def _works_while_broken(self, changes: Sequence[HostChange]) -> bool:
        self._on_progress("testing the fix in the replica")
        result = self._replica.apply_while_broken(changes, self._paths)
        return result.is_healthy and not result.stage_errors

    def _narrowest(
        self, works: Callable[[Sequence[HostChange]], bool], fallbacks: Sequence[Change]
    ) -> list[Change]:
        """Choose the first repair of each setting that works while the later settings are reset."""
        causes = self.findings.culprits
        chosen, results = _resets(causes), list(fallbacks)
        for index, cause in enumerate(causes):
            for repair in cause.repairs(self._affected_paths(cause)) if cause.repairs is not None else ():
                tried = [*chosen[:index], (cause.host, repair), *chosen[index + 1 :]]
                if works(tried):
                    chosen, results[index] = tried, repair
                    break
        return results

    def _affected_paths(self, cause: Suspect) -> list[Path]:
        """Return the paths of a cause's host, on the links that the cause disrupts, or else on all links."""
        others = _resets(other for other in self.findings.culprits if other is not cause)
        links = {path.link for path in self._replica.lost(others, self._paths)}
        own = [path for path in self._paths if cause.host in {path.sender, path.receiver}]
        return [path for path in own if path.link in links] or own

    def _check_undo(self) -> None:
        """Record a doubt unless the undo commands succeed and bring back the original loss."""
        findings = self.findings
        if not any(change.undo for change in findings.repairs):
            return
        result = self._replica.apply_and_undo(findings.changes, self._paths)
        findings.doubts += [error for error in result.stage_errors if error not in findings.doubts]
        if findings.lost and not result.lost:
            findings.doubts.append("in the replica, the undo commands did not restore the original state")


def _resets(suspects: Iterable[Suspect]) -> list[HostChange]:
    return [(suspect.host, suspect.reset) for suspect in suspects]


def _group(suspect: Suspect) -> tuple[str, StateClass]:
    return suspect.host, suspect.state_class
