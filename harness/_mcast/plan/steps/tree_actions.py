"""Generates the timeline actions by which the spanning tree responds to links going down and coming up."""

import math
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from _mcast.scenario.source.duration import text as seconds
from ..resolve.device_names import chassis_of
from ..topology.links import Cable, describe_link, link_cable
from ..topology.spanning_tree import Change, SpanningTree, TreeSettings
from ..types.actions import SPANNING_TREE_PREFIX, PortBlock, notify_switches
from ..types.model import Action, ActionKind, End, PlanLink
from ..types.native_tree import StpBridge


@dataclass(frozen=True, slots=True, kw_only=True)
class LinkChangeResult:
    """The result of a "link down" or "link up" step in a network with a spanning tree.

    It holds the link ends that change state, a suffix for the step's description, and the spanning tree
    actions that follow immediately.
    """

    ends: tuple[End, ...]
    words: str
    follows: tuple[Action, ...]
    block: PortBlock | None = None
    """The state of a link that has come up and waits for the fixed convergence time."""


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
        self._settings = settings
        self._tree = SpanningTree.from_links(switches, links, settings)
        self._host_ends = {End(device=device, port=port) for device, port in settings.host_links}
        self._links = links
        self._cables = tuple(link_cable(link) for link in links)
        self._convergence_time = seconds(settings.change_over_s)

    def reconfigure(self, settings: TreeSettings) -> None:
        """Replace the timers and the edge ports. They apply from the next change of a link."""
        self._settings = settings
        self._tree.reconfigure(settings)

    def switch(self, ends: tuple[End, ...], *, up: bool, at_s: float, line: int) -> LinkChangeResult:
        """Bring the links with the given ends up or down, and update the spanning tree.

        Links to hosts do not affect the spanning tree.
        """
        own = set(ends) - self._host_ends
        links = [number for number, cable in enumerate(self._cables) if own.issuperset(cable)]
        if not links:
            return LinkChangeResult(ends=ends, words="", follows=())
        # Explanations need to know when a link that waits for the tree goes down.
        before = {link for link in links if self._tree.waits(link)} | self._tree.forwarding
        changes = [
            change for link in links for change in self._tree.switch(link, up=up, at_s=at_s, line=line)
        ]
        acts = [link for link in links if link in (self._tree.forwarding if up else before)]
        words, block = "", None
        if up and not acts and not self._settings.timers:
            waits = any(self._tree.waits(link) for link in links)
            words = (
                f" (spanning tree: starts forwarding in {self._convergence_time})"
                if waits
                else " (blocked by the spanning tree)"
            )
            block = self._waiting_block(links, at_s)
        follows = tuple(
            action for change in changes if change.link not in links for action in self._actions_for(change)
        )
        changed = [end for link in acts for end in self._cables[link]]
        changed += (end for end in ends if end in self._host_ends)
        return LinkChangeResult(ends=tuple(changed), words=words, follows=follows, block=block)

    def set_silent(self, end: End, *, silent: bool, at_s: float, line: int) -> None:
        """Start or stop losing the BPDUs that a port sends. ``until`` yields the resulting actions."""
        for number, cable in enumerate(self._cables):
            if end in cable:
                self._tree.set_silent(number, cable.index(end), silent=silent, at_s=at_s, line=line)

    def links_in_use(self) -> list[PlanLink]:
        """Return the links that are up in the plan. The silent links come last."""
        return [self._links[number] for number in self._tree.links_in_use()]

    def stp_bridges(self, with_stp: Collection[str]) -> Iterator[StpBridge]:
        """Yield the switches of the tree that belong to the given Linux bridges. Call this method last."""
        in_tree = {end.device for cable in self._cables for end in cable if end not in self._host_ends}
        for name, changes_s in self._tree.hello_changes_s.items():
            if name in in_tree and chassis_of(name) in with_stp:
                timers = tuple(self._tree.port_timers[name])
                yield StpBridge(switch=name, hello_changes_s=tuple(changes_s), port_timers=timers)

    def _waiting_block(self, links: Iterable[int], at_s: float) -> PortBlock | None:
        ends = tuple(self._cables[link][0] for link in links if self._tree.waits(link))
        if not ends:
            return None
        return PortBlock(
            ends=ends,
            name=self._name_of(ends[0]),
            since_s=at_s,
            until_s=round(at_s + self._settings.change_over_s, 9),
            reason=f"the tree must converge first (change_over: {self._convergence_time})",
        )

    def _name_of(self, end: End) -> str:
        return f"{chassis_of(end.device)}:{(self._labels or {}).get(end, end.port)}"

    def until(self, at_s: float = math.inf) -> Iterator[Action]:
        """Yield the spanning tree actions that are due by ``at_s``."""
        for change in self._tree.until(at_s):
            yield from self._actions_for(change)

    def _actions_for(self, change: Change) -> Iterator[Action]:
        if change.link is None:
            yield from notify_switches(change.switches, change.at_s, change.line)
            return
        cable = self._cables[change.link]
        kind = ActionKind.LINK_UP if change.forwards else ActionKind.LINK_DOWN
        state = "starts forwarding" if change.forwards else "is blocked"
        if change.is_bypassed:
            state = "is bypassed, because it loses BPDUs"
        block = self._block_for(change, cable)
        if block is not None:
            state += f" at {block.name}"
            state += "" if block.until_s is None else f" for {seconds(round(block.until_s - change.at_s, 9))}"
        text = f"{SPANNING_TREE_PREFIX}{describe_link((cable,), self._labels)} {state}"
        yield Action(at_s=change.at_s, kind=kind, text=text, line=change.line, ends=cable, block=block)

    def _block_for(self, change: Change, cable: Cable) -> PortBlock | None:
        if change.blocking is None:
            return None
        end = cable[change.blocking.side]
        reason = "it is an alternate port"
        if change.blocking.is_disputed:
            reason = "its peer does not receive its BPDUs (RSTP dispute)"
        elif change.blocking.until_s is not None:
            root = chassis_of(change.blocking.root)
            timers = self._settings.timers[root]
            where = timers.lines.get("forward_delay") or f"the root {root}"
            reason = (
                f"it must listen and learn first (forward_delay: {seconds(timers.forward_delay)}, {where})"
            )
        return PortBlock(
            ends=(end,),
            name=self._name_of(end),
            since_s=change.at_s,
            until_s=change.blocking.until_s,
            reason=reason,
        )
