"""Add the actions by which ports that are not edge ports block after their link comes up.

A blocking port keeps its carrier and drops all frames in both directions, which is planned as an additional
impairment of both link ends. Timeline steps cannot remove that impairment. The planner passes its actions
through ``PortBlocker``, and ``ResetTracker`` passes them through it again together with unplanned boots.
The time in which a bond negotiates LACP after link-up is planned in the same way.
"""

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from _mcast.algorithms import group_by
from _mcast.scenario.source.duration import text as seconds
from ..resolve.reachability import adjacency_lists, breadth_first_search
from .actions import SPANNING_TREE_PREFIX, Action, ActionKind, PortBlock, notify_switches
from .devices import BLOCKING_PORT, End, ImpairedEnd, PlanHost, PlanLink, PlanSwitch, Port

LINK_STATES = {ActionKind.LINK_UP: True, ActionKind.LINK_DOWN: False}


def has_port_delays(switches: Iterable[PlanSwitch]) -> bool:
    """Return whether any port blocks after its link comes up, or after its switch restarts."""
    ports = ((switch, port) for switch in switches for port in switch.ports)
    return any(port.delay or port.negotiation_s or switch.restart_delay for switch, port in ports)


class PortBlocker:
    """Tracks the blocking ports along a timeline. Call its methods in chronological order.

    ``switches`` and ``links`` must include the bonds.
    """

    def __init__(
        self,
        switches: Sequence[PlanSwitch],
        hosts: Sequence[PlanHost],
        links: Sequence[PlanLink],
        impaired: Iterable[ImpairedEnd],
    ) -> None:
        self._hosts = hosts
        self._switches = {switch.name: switch for switch in switches}
        self._ports: dict[End, Port] = {}
        self._peers: dict[End, End] = {}
        self._ports_of: dict[str, list[End]] = defaultdict(list)
        """The ports with a delay that lead to each host or bond."""
        self._restarting: dict[End, Port] = {}
        """The ports that block after a restart of their switch, each with that delay."""
        self._read_delays(switches)
        self._links = [link for link in links if not self._switches[link.a[0]].is_bond]
        self._up = {_end(host.switch, host.port) for host in hosts if host.up}
        for link in links:
            if link.up:
                self._up.update((_end(*link.a), _end(*link.b)))
        self._impairments = {entry.end: entry.impairments for entry in impaired}
        self._blocked: set[End] = set()
        self._timers: dict[End, PortBlock] = {}
        """The blocked ports whose link is up."""
        self._forwarded_s = -math.inf

    def _read_delays(self, switches: Iterable[PlanSwitch]) -> None:
        """Replace the delays of all ports."""
        self._ports.clear()
        self._ports_of.clear()
        self._restarting.clear()
        for switch in switches:
            for port in switch.ports:
                has_delay = port.delay is not None or port.negotiation_s
                if has_delay or switch.restart_delay:
                    end, peer = _end(switch.name, port.name), _end(port.peer, port.peer_port)
                    self._peers[end], self._peers[peer] = peer, end
                if has_delay:
                    self._ports[end] = port
                    self._ports_of[port.peer].append(end)
                if switch.restart_delay:
                    self._restarting[end] = replace(port, delay=switch.restart_delay, negotiation_s=0.0)
        for host in self._hosts:
            if self._switches[host.switch].is_bond:
                self._ports_of[host.name] = self._ports_of[host.switch]

    def block_before(self, action: Action) -> list[Action]:
        """Return the actions that block the ports whose link ``action`` brings up, or restarts."""
        if action.kind is ActionKind.LINK_UP:
            ends = [end for end in action.ends if end in self._ports and end not in self._up]
            return self._block(ends, action, action.at_s)
        if action.kind is ActionKind.IMPAIR:  # LACP resumes the ports in ``ends``, which it had suspended
            return self._block([end for end in action.ends if end in self._ports], action, action.at_s)
        if action.kind is ActionKind.RESTART_NODE:
            return self.block_host(action, action.at_s)
        if action.kind is ActionKind.RESTART_SWITCH:
            ends = [end for end in self._restarting if end.device == action.target and end in self._up]
            return self._block(ends, action, action.at_s)
        return []

    def block_host(self, action: Action, since_s: float) -> list[Action]:
        """Return the actions that block the ports of the host ``action.target`` as of ``since_s``."""
        up = (end for end in self._ports_of.get(action.target, ()) if end in self._up)
        ends = [end for end in up if end not in self._timers or self._timers[end].since_s != since_s]
        return self._block(ends, action, since_s)

    def _block(self, ends: Iterable[End], cause: Action, since_s: float) -> list[Action]:
        vlans = group_by(ends, lambda end: (self._switches[end.device].chassis, end.port))
        is_restart = cause.kind is ActionKind.RESTART_SWITCH
        actions = []
        for (chassis, _), own in vlans.items():
            port = (self._restarting if is_restart else self._ports)[own[0]]
            # A suspended port resumes only when LACP has already converged.
            negotiation_s = 0.0 if cause.kind is ActionKind.IMPAIR else port.negotiation_s
            negotiated_s = round(since_s + negotiation_s, 9)
            name = f"{chassis}:{port.label or port.name}"
            if port.delay is None:
                until_s, reason = negotiated_s, "its bond negotiates LACP"
                text = f"{name} negotiates LACP for {seconds(negotiation_s)} after link-up"
            else:
                until_s = round(negotiated_s + port.delay.delay_s, 9)
                reason = f"it is not an edge port ({port.delay.setting}, {port.delay.line})"
                after = "LACP has converged" if negotiation_s else "the restart" if is_restart else "link-up"
                text = f"{SPANNING_TREE_PREFIX}{name} blocks for {seconds(port.delay.delay_s)} after {after}"
            block = PortBlock(
                ends=tuple(own),
                name=name,
                since_s=since_s,
                until_s=until_s,
                reason=reason,
                negotiated_s=negotiated_s if negotiation_s else None,
            )
            if until_s > cause.at_s:
                action = Action(
                    at_s=cause.at_s,
                    kind=ActionKind.SILENCE,
                    text=text,
                    line=cause.line,
                    block=block,
                    is_unplanned=cause.is_unplanned,
                )
                actions.append(action)
        return actions

    def release(self, blocking: Sequence[Action]) -> Iterator[Action]:
        """Yield the actions that end simultaneous blocks, and the resulting topology changes.

        Each action must be passed to ``follow`` when it is due.
        """
        neighbours = adjacency_lists(
            (link.a[0], link.b[0]) for link in self._links if _end(*link.a) in self._up
        )
        notified: set[str] = set()
        for action in blocking:
            assert action.block is not None
            assert action.block.until_s is not None
            prefix = "" if action.block.is_only_negotiation else SPANNING_TREE_PREFIX
            text = f"{prefix}{action.block.name} starts forwarding"
            released = replace(action, at_s=action.block.until_s, kind=ActionKind.RESTORE, text=text)
            yield released
            if action.block.is_only_negotiation:
                continue
            for end in action.block.ends:
                if end.device not in notified:
                    notified.update(breadth_first_search(end.device, neighbours.__getitem__))
        names = [name for name, switch in self._switches.items() if name in notified and not switch.is_bond]
        for notice in notify_switches(names, released.at_s, released.line):
            yield replace(notice, block=released.block, is_unplanned=released.is_unplanned)

    def is_running(self, block: PortBlock) -> bool:
        """Return whether a block has neither ended nor been replaced because its link went down."""
        return any(self._timers.get(end) == block for end in block.ends)

    def follow(self, action: Action) -> Action | None:
        """Return an action with the impairments that the ports' states require, or None if it is obsolete."""
        if action.kind is ActionKind.RECONFIGURE:
            return self._reconfigure(action)
        if action.kind in LINK_STATES:
            for end in action.ends:
                if LINK_STATES[action.kind]:
                    self._up.add(end)
                else:
                    self._up.discard(end)
                    if end in self._ports:  # no link-up would end the block of any other port
                        self._timers.pop(end, None)
            return action
        if action.block is not None:
            return self._follow_block(action, action.block)
        if not action.impaired:
            return action
        self._impairments.update((entry.end, entry.own_impairments) for entry in action.impaired)
        impaired = (replace(self._state_of(entry.end), members=entry.members) for entry in action.impaired)
        return replace(action, impaired=tuple(impaired))

    def _reconfigure(self, action: Action) -> Action:
        """Take over the new delays. A blocking port that has become an edge port forwards at once."""
        self._read_delays(action.switches)
        released = sorted(
            self._blocked - self._ports.keys() - self._restarting.keys(),
            key=lambda end: (end.device, end.port),
        )
        for end in released:
            self._blocked.remove(end)
            self._timers.pop(end, None)
        return replace(action, impaired=self._states_of_links(released))

    def _follow_block(self, action: Action, block: PortBlock) -> Action | None:
        if action.kind is ActionKind.TOPOLOGY_CHANGE:
            return action if action.at_s == self._forwarded_s else None
        if action.kind is ActionKind.SILENCE:
            ends = list(block.ends)
            self._blocked.update(ends)
            self._timers.update(dict.fromkeys(ends, block))
            return replace(action, impaired=self._states_of_links(ends))
        ends = [end for end in block.ends if self._timers.get(end) == block]
        if not ends:
            return None
        for end in ends:
            del self._timers[end]
            self._blocked.remove(end)
        self._forwarded_s = action.at_s
        return replace(action, ends=tuple(ends), impaired=self._states_of_links(ends))

    def _states_of_links(self, ports: Iterable[End]) -> tuple[ImpairedEnd, ...]:
        return tuple(self._state_of(end) for port in ports for end in (port, self._peers[port]))

    def _state_of(self, end: End) -> ImpairedEnd:
        own = self._impairments.get(end, ())
        if end in self._blocked or self._peers.get(end) in self._blocked:
            return ImpairedEnd(end=end, impairments=(*own, BLOCKING_PORT))
        return ImpairedEnd(end=end, impairments=own)


def _end(device: str, port: str) -> End:
    return End(device=device, port=port)
