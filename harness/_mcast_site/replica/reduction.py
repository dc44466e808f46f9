"""Find the part of the hosts' state without which a replica would lose other probes."""

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import closing
from dataclasses import replace
from typing import NamedTuple

from _mcast.config.linux_commands import command
from _mcast.errors import HarnessError
from ..model.firewall import RuleLine, parse_rule_lines
from ..model.scripts.kernel_commands import Subject, parse_kernel_command
from .budget import Budget, OutOfTimeError
from .interface_stacks import owners_of, stack_of
from .investigation import Investigation
from .kernel_state.model import HostChange, HostState, RestoreStep, StateClass
from .kernel_state.rule_sets import rule_tool
from .search import needed_items
from .site_replica import KERNEL_DEFAULTS, SiteReplica
from .trial_lab import TrialLab
from .trials import Trials

MAX_TRIALS = 60
MAX_DURATION_S = 300.0


class _Part(NamedTuple):
    """A step of a host, or a ``line`` of the rules that the step loads.

    Without a step, the part consists of the bridges, bonds and VLANs below the application's addresses.
    """

    host: str
    step: RestoreStep | None = None
    line: int = 0


def reduce_replica(
    investigation: Investigation, fix: Sequence[HostChange], on_progress: Callable[[str], None]
) -> SiteReplica:
    """Return a smaller replica that loses the same probes with each cause, with none, and after a fix.

    If the lab fails, the replica is returned unchanged.
    """
    replica = investigation.replica
    on_progress("shrinking the scenario")
    with closing(TrialLab(investigation.backend, len(replica.hosts), Budget(MAX_DURATION_S))) as lab:
        try:
            return _Reduction(investigation, fix, lab).run(on_progress)
        except HarnessError, OutOfTimeError:
            return replica


def plain_steps(replica: SiteReplica, name: str) -> list[RestoreStep]:
    """Return the steps that put the application's addresses directly on the adapters of a host."""
    commands = [command("ip", "link", "set", "dev", "lo", "up")]
    for link, address in replica.application.addresses.get(name, {}).items():
        adapter = replica.network.endpoint(name, link)
        for assigned in replica.hosts[name].addresses:
            if assigned.ip == address:
                options = ("nodad",) if address.version == 6 else ()
                commands.append(command("ip", "link", "set", "dev", adapter, "up"))
                commands.append(command("ip", "address", "add", str(assigned), "dev", adapter, *options))
    return [KERNEL_DEFAULTS, *(RestoreStep(command=entry) for entry in commands)]


class _Reduction:
    """Compares reduced replicas with the whole one, which is probed when the object is created."""

    def __init__(self, investigation: Investigation, fix: Sequence[HostChange], lab: TrialLab) -> None:
        self._investigation, self._replica, self._lab = investigation, investigation.replica, lab
        resets = tuple(investigation.findings.resets)
        all_but_one = [resets[:index] + resets[index + 1 :] for index in range(len(resets))]
        whole = self._trials(self._replica)
        self._expected = {changes: whole.effect(changes) for changes in (*all_but_one, resets, tuple(fix))}

        self._unreduced = set(self._replica.helpers)
        for culprit, others in zip(investigation.findings.culprits, all_but_one, strict=True):
            # If only the daemon notices a setting, the probes cannot tell which state it depends on.
            affects_probes = self._expected[others] != self._expected[resets]
            if not affects_probes and culprit.state_class is not StateClass.FILE:
                self._unreduced.add(culprit.host)
        self._edited_lines: dict[tuple[str, str], set[int]] = {}
        for host, change in (*resets, *fix):
            for edit in change.edits:
                self._edited_lines.setdefault((host, edit.document), set()).add(edit.line)

    def run(self, on_progress: Callable[[str], None]) -> SiteReplica:
        """Search for the needed parts, beginning with the interfaces and the hosts that have a cause."""
        parts: list[_Part] = []
        for name, host in self._replica.hosts.items():
            if name not in self._unreduced:
                parts += self._parts(host)
        faulty = {culprit.host for culprit in self._investigation.findings.culprits}
        parts.sort(key=lambda part: (part.step is not None, part.host not in faulty, part.line > 0))
        return self._reduced(set(needed_items(parts, self._is_sufficient, MAX_TRIALS, on_progress)))

    def _trials(self, replica: SiteReplica) -> Trials:
        return self._investigation.trials.for_replica(self._lab.run, replica)

    def _is_sufficient(self, kept: Sequence[_Part]) -> bool:
        trials = self._trials(self._reduced(set(kept)))
        return all(trials.effect(changes) == effect for changes, effect in self._expected.items())

    def _parts(self, host: HostState) -> Iterator[_Part]:
        yield _Part(host.name)
        stack = set(self._stack_steps(host))
        for step in host.steps:
            if step not in stack:
                yield _Part(host.name, step)
            for rule in self._optional_rules(host, step):
                yield _Part(host.name, step, rule.line)

    def _optional_rules(self, host: HostState, step: RestoreStep) -> list[RuleLine]:
        """Return the rules that a step loads and that no change edits, and the chains of iptables."""
        if not step.document:
            return []
        rules = parse_rule_lines(rule_tool(step), host.documents[step.document].split("\n"))
        edited = self._edited_lines.get((host.name, step.document), ())
        return [rule for rule in rules if rule.line not in edited and (rule.is_rule or rule.tool != "nft")]

    def _stack_steps(self, host: HostState) -> Iterator[RestoreStep]:
        """Yield the steps that create the interfaces below the application's addresses, and assign these."""
        addresses = self._replica.application.addresses[host.name].values()
        assigned = {str(address) for address in host.addresses if address.ip in addresses}
        names = {"lo"}
        for address in addresses:
            for owner in owners_of(host, address):
                names.update(interface.name for interface in stack_of(host, owner.name))
        yield KERNEL_DEFAULTS
        for step in host.steps:
            parsed = parse_kernel_command(step.command.argv)
            connects = parsed.action == "add" or not {"master", "up"}.isdisjoint(parsed.argv)
            is_link = parsed.subject is Subject.LINK and parsed.options.get("name", parsed.interface) in names
            if (is_link and connects) or (parsed.subject is Subject.ADDRESS and parsed.target in assigned):
                yield step

    def _reduced(self, kept: Collection[_Part]) -> SiteReplica:
        hosts = {}
        for name, host in self._replica.hosts.items():
            hosts[name] = host if name in self._unreduced else self._reduced_host(host, kept)
        return replace(self._replica, hosts=hosts)

    def _reduced_host(self, host: HostState, kept: Collection[_Part]) -> HostState:
        """Return a host with only some parts. A removed rule leaves an empty line, so edits still apply."""
        has_stack = _Part(host.name) in kept
        stack = set(self._stack_steps(host)) if has_stack else set()
        steps = [] if has_stack else plain_steps(self._replica, host.name)
        documents = dict(host.documents)
        for step in host.steps:
            is_edited = (host.name, step.document) in self._edited_lines
            if not (is_edited or step in stack or _Part(host.name, step) in kept):
                continue
            steps.append(step)
            if step.document:
                lines = host.documents[step.document].split("\n")
                for rule in self._optional_rules(host, step):
                    if _Part(host.name, step, rule.line) not in kept:
                        lines[rule.line - 1] = ""
                documents[step.document] = "\n".join(lines)
        return replace(host, steps=tuple(steps), documents=documents)
