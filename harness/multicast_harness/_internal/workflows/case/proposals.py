"""The form in which the model, the rules, the needs, the peers and a replica propose a fix."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from multicast_harness._internal.diagnostics.diagnosis.cause_types import Cause, FaultSite
from multicast_harness._internal.diagnostics.diagnosis.topics.simulation import ModelFinding
from multicast_harness._internal.reporting.case import CaseFix
from multicast_harness._internal.text import all_nodes, join_names


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
class Proposal:
    """A possible part of a fix. The change of ``fix`` has not been applied to the files yet.

    ``causes`` holds the diagnosed causes that the change is meant to remove. ``origin`` is set if the change
    corrects the file in which a fault originates. It names the node or port, and is empty for a shared file.
    ``findings`` holds the faults that the files have if the change restores a need.
    """

    fix: CaseFix
    causes: tuple[Cause, ...] = ()
    origin: FaultSite | None = None
    findings: tuple[ModelFinding, ...] = ()


def describe_nodes(names: Collection[str], cluster: Collection[str]) -> str:
    """Return a phrase for some nodes of a cluster, such as "pve1 and pve2" or "all three nodes"."""
    if len(names) > 1 and set(names) == set(cluster):
        return all_nodes(len(names))
    return join_names(list(names))


def group_by_nodes(clauses: Iterable[str], cluster: Collection[str]) -> list[str]:
    """Merge the clauses that differ only in the name of one node, and abbreviate a list of all nodes."""
    groups: dict[tuple[str, str], dict[str, None]] = {}
    for clause in clauses:
        words = clause.split(" ")
        named = [word.rstrip(",") for word in words if word.rstrip(",") in cluster]
        if len(named) != 1:
            all_names = join_names(sorted(cluster))
            short = clause.replace(all_names, describe_nodes(cluster, cluster)) if all_names else clause
            groups.setdefault((short, ""), {})
            continue
        (node,) = named
        position = [word.rstrip(",") for word in words].index(node)
        before = "".join(f"{word} " for word in words[:position])
        groups.setdefault((before, clause.removeprefix(before + node)), {})[node] = None
    return [before + describe_nodes(nodes, cluster) + after for (before, after), nodes in groups.items()]
