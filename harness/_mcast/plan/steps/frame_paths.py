"""Track along a timeline where a flooded frame can get to, given the state of the links and bonds.

Only faults that drop every frame count. Snooping, filters and partitions are ignored, so the result is exact
for ARP, and is an upper bound for multicast.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence

from ..resolve.device_names import chassis_of
from ..resolve.reachability import breadth_first_search
from ..topology.bonds import HOST_PORT, PlannedBond
from ..topology.links import link_cable
from ..types.impairment import FrameKind
from ..types.model import Action, ActionKind, End, ImpairedEnd, PlanHost, PlanLink
from .mii_monitor import select_member


class FramePaths:
    """The links of a network with their current state. Actions must be passed in chronological order."""

    def __init__(
        self,
        hosts: Iterable[PlanHost],
        links: Iterable[PlanLink],
        impaired: Iterable[ImpairedEnd],
        bonds: Sequence[PlannedBond] = (),
    ) -> None:
        links = (*links, *(link for bond in bonds for link in bond.all_links))
        cables = [(host.cable, host.up) for host in hosts]
        cables += [(link_cable(link), link.up) for link in links]
        self._peers: dict[End, End] = {}
        self._ports: dict[str, list[End]] = defaultdict(list)
        self._down: set[End] = set()
        for (near, far), is_up in cables:
            self._peers[near], self._peers[far] = far, near
            self._ports[near.device].append(near)
            self._ports[far.device].append(far)
            if not is_up:
                self._down.update((near, far))
        self._impairments = {entry.end: entry.impairments for entry in impaired}
        self._active: dict[str, str | None] = {}
        for bond in bonds:
            plugged = [link.a[1] for link in bond.links if link.up]
            self._active[bond.device.chassis] = select_member(bond.written, plugged, None)
        self._floods: dict[tuple[End, FrameKind], frozenset[End]] = {}

    def follow(self, action: Action) -> bool:
        """Apply an action, and return whether it can have changed a path."""
        if action.kind is ActionKind.LINK_UP:
            self._down.difference_update(action.ends)
        elif action.kind is ActionKind.LINK_DOWN:
            self._down.update(action.ends)
        elif action.kind is ActionKind.CHANGE_OVER:
            self.set_active(chassis_of(action.target), action.ends[0].port if action.ends else None)
        elif not action.impaired:
            return False
        self._impairments.update((entry.end, entry.impairments) for entry in action.impaired)
        self._floods.clear()
        return True

    def set_active(self, bond: str, member: str | None) -> None:
        """Record the member through which a bond forwards."""
        self._active[bond] = member
        self._floods.clear()

    def connected_to(self, device: str) -> set[str]:
        """Return the devices in the same broadcast domain, regardless of the state of the links."""

        def neighbours(name: str) -> list[str]:
            return [self._peers[end].device for end in self._ports[name]]

        return set(breadth_first_search(device, neighbours))

    def is_up(self, end: End) -> bool:
        """Return whether a link end has a carrier."""
        return end in self._peers and end not in self._down

    def is_two_way(self, end: End) -> bool:
        """Return whether a link carries a broadcast from ``end`` and the unicast reply."""
        return self._passes(end, FrameKind.ALL) and self._passes(self._peers[end], FrameKind.UNICAST)

    def sent_by(self, host: str, kind: FrameKind = FrameKind.ALL) -> frozenset[End]:
        """Like ``flood``, but for a frame that a host sends."""
        return self.flood(End(device=host, port="eth0"), kind)

    def flood(self, start: End, kind: FrameKind) -> frozenset[End]:
        """Return the link ends that receive a frame that leaves ``start``. ALL stands for a broadcast."""
        if (start, kind) not in self._floods:
            received: set[End] = set()
            flooded = {start.device}
            senders = [start]
            while senders:
                sender = senders.pop()
                if not self._passes(sender, kind):
                    continue
                receiver = self._peers[sender]
                received.add(receiver)
                if receiver.device not in flooded and self._forwards(receiver):
                    flooded.add(receiver.device)
                    others = (end for end in self._ports[receiver.device] if end != receiver)
                    senders += filter(self._forwards, others)
            self._floods[start, kind] = frozenset(received)
        return self._floods[start, kind]

    def _forwards(self, end: End) -> bool:
        """Return False for a standby member of a bond."""
        bond = chassis_of(end.device)
        return bond not in self._active or end.port in {HOST_PORT, self._active[bond]}

    def _passes(self, sender: End, kind: FrameKind) -> bool:
        for impairment in self._impairments.get(sender, ()):
            is_whole_link = impairment.cable is None or impairment.cable.count == 1
            selects = impairment.kind in {FrameKind.ALL, kind} and impairment.larger_than is None
            if is_whole_link and selects and impairment.effective_loss == 1:
                return False
        return self.is_up(sender)
