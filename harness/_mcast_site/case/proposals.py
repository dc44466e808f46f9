"""The form in which each source proposes a fix, and the one fix that a case chooses from the proposals."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace

from _mcast.assumptions import Assumption
from _mcast.text import all_nodes, join_names, split_at_nodes
from ..diagnosis.cause_types import Cause, FaultSite
from ..diagnosis.topics.simulation import ModelFinding
from ..model.changes import FaultConditions, HostCommands, SiteChange
from ..search.fix.model import CandidateChange
from .presentation.content import CaseFix


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
class Proposal:
    """A possible part of a fix. The change of ``fix`` has not been applied to the files yet.

    ``causes`` holds the diagnosed causes that the change is meant to remove. ``origin`` is set if the change
    corrects the file in which a fault originates. It names the node or port, and is empty for a shared file.
    ``findings`` holds the faults that the files have if the change restores a need. ``moves`` holds the
    same change as edits of the imported scenario, if the model has run it. ``commands`` have the
    effect of its file patches on the running hosts, if they are known.
    """

    fix: CaseFix
    causes: tuple[Cause, ...] = ()
    origin: FaultSite | None = None
    findings: tuple[ModelFinding, ...] = ()
    moves: tuple[CandidateChange, ...] = ()
    commands: tuple[HostCommands, ...] = ()
    changes_transport: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class ChosenFix:
    """The only fix of a case. The action, the patch, the scenario and the runbook are derived from it.

    ``report`` describes the ``parts`` together, and its change is the result of applying them to the files.
    """

    report: CaseFix
    parts: tuple[Proposal, ...]
    workaround: SiteChange | None = None
    """The change that is written instead of a fix for a switch whose configuration is not in the input."""

    @classmethod
    def of(cls, fix: CaseFix) -> ChosenFix:
        """Return a fix that has a single part, whose change has already been applied."""
        return cls(report=fix, parts=(Proposal(fix=fix),))

    @property
    def change(self) -> SiteChange:
        """The edits of the site's files."""
        return self.report.change

    def with_conditions(self, conditions: FaultConditions) -> ChosenFix:
        """Return the fix with the conditions under which its fault has been reproduced."""
        report = replace(self.report, change=replace(self.change, conditions=conditions))
        workaround = self.workaround and replace(self.workaround, conditions=conditions)
        return replace(self, report=report, workaround=workaround)

    def includes(self, proposed: CaseFix | None) -> bool:
        """Return whether the change of a proposed fix is one of the parts."""
        return proposed is not None and any(part.fix.change == proposed.change for part in self.parts)


def describe_nodes(names: Collection[str], cluster: Collection[str]) -> str:
    """Return a phrase for some nodes of a cluster, such as "pve1 and pve2" or "all three nodes"."""
    if len(names) > 1 and set(names) == set(cluster):
        return all_nodes(len(names))
    return join_names(list(names))


def group_by_nodes(clauses: Iterable[str], cluster: Collection[str]) -> list[str]:
    """Merge the clauses that differ only in the name of one node, and abbreviate a list of all nodes."""
    groups: dict[tuple[str, ...], dict[str, None]] = {}
    for clause in clauses:
        parts, named = split_at_nodes(clause, cluster)
        if len(named) != 1:
            parts = (clause.replace(join_names(sorted(cluster)), describe_nodes(cluster, cluster)),)
        groups.setdefault(parts, {}).update(dict.fromkeys(named))
    return [describe_nodes(nodes, cluster).join(parts) for parts, nodes in groups.items()]


def describe_omissions(omissions: Sequence[Assumption]) -> str:
    """Name the first omission that leaves a fix unverified, and count the others."""
    more = f", and {len(omissions) - 1} more among the assumptions" if len(omissions) > 1 else ""
    return f"{omissions[0].location} ({omissions[0].reason}){more}"
