"""Generates the timeline actions by which the spanning tree responds to links going down and coming up."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from multicast_harness._internal.plan.topology.links import describe_link, link_cable
from multicast_harness._internal.plan.topology.spanning_tree import Change, SpanningTree, TreeSettings
from multicast_harness._internal.plan.types.model import Action, ActionKind, End, PlanLink
from multicast_harness._internal.scenario.source.duration import text as seconds

SPANNING_TREE_PREFIX = "spanning tree: "
"""The prefix that marks the description of an action initiated by the spanning tree."""


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkChangeResult:
    """The result of a "link down" or "link up" step in a network with a spanning tree.

    It holds the link ends that change state, a suffix for the step's description, and the spanning tree
    actions that follow immediately.
    """

    ends: tuple[End, ...]
    words: str
    follows: tuple[Action, ...]


class TreeActions:
    """Tracks the spanning tree along a timeline. Calls must be made in chronological order."""

    def __init__(
        self,
        switches: Sequence[str],
        links: Sequence[PlanLink],
        settings: TreeSettings,
        labels: Mapping[End, str] | None = None,
    ) -> None:
        self._labels = labels
        joined = [(link.a[0], link.b[0]) for link in links]
        plugged = [number for number, link in enumerate(links) if link.up or link.blocked]
        self._tree = SpanningTree(switches, joined, plugged, settings)
        self._cables = tuple(link_cable(link) for link in links)
        self._convergence_time = seconds(settings.change_over_s)

    def switch(self, ends: tuple[End, ...], *, up: bool, at_s: float, line: int) -> LinkChangeResult:
        """Bring the links with the given ends up or down, and update the spanning tree.

        Links to hosts do not affect the spanning tree.
        """
        links = [number for number, cable in enumerate(self._cables) if set(cable) <= set(ends)]
        if not links:
            return LinkChangeResult(ends=ends, words="", follows=())
        before = set(self._tree.forwarding)
        changes = [
            change for link in links for change in self._tree.switch(link, up=up, at_s=at_s, line=line)
        ]
        acts = [link for link in links if link in (self._tree.forwarding if up else before)]
        words = ""
        if up and not acts:
            waits = any(self._tree.waits(link) for link in links)
            words = (
                f" (spanning tree: starts forwarding in {self._convergence_time})"
                if waits
                else " (blocked by the spanning tree)"
            )
        follows = tuple(
            action for change in changes if change.link not in links for action in self._actions_for(change)
        )
        return LinkChangeResult(
            ends=tuple(end for link in acts for end in self._cables[link]), words=words, follows=follows
        )

    def until(self, at_s: float = math.inf) -> Iterator[Action]:
        """Yield the spanning tree actions that are due by ``at_s``."""
        for change in self._tree.until(at_s):
            yield from self._actions_for(change)

    def _actions_for(self, change: Change) -> Iterator[Action]:
        if change.link is None:
            for switch in change.switches:
                yield Action(
                    at_s=change.at_s,
                    kind=ActionKind.TOPOLOGY_CHANGE,
                    text=f"{SPANNING_TREE_PREFIX}{switch} is notified of a topology change",
                    line=change.line,
                    target=switch,
                )
            return
        cable = self._cables[change.link]
        kind = ActionKind.LINK_UP if change.forwards else ActionKind.LINK_DOWN
        text = (
            f"{SPANNING_TREE_PREFIX}{describe_link((cable,), self._labels)} "
            f"{'starts forwarding' if change.forwards else 'is blocked'}"
        )
        yield Action(at_s=change.at_s, kind=kind, text=text, line=change.line, ends=cable)
