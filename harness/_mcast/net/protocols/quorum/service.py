"""The quorum service of a cluster node: votequorum, the synchronisation after each new ring, and qdevice.

After a ring has formed, each member sends its node info through Totem. A node that has a working quorum
device also waits for the device to vote on the new ring. The ring carries no application messages, and the
reported quorum state does not change, until all members have finished.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

from _mcast.net.wire.quorum import NO_RING, NodeInfo, Ring
from ..probes.program import Event
from .config import QuorumConfig
from .qdevice import QDevice
from .votequorum import VoteQuorum


@dataclass(frozen=True, slots=True, kw_only=True)
class QuorumChanged(Event):
    """An event for a node whose quorum state or vote counts have changed."""

    quorate: bool
    votes: int
    expected_votes: int


class QuorumService:
    """The quorum service of the node with the ID ``node``.

    After each input, the owner sends the messages in ``outbox`` to the ring, passes on the ``events``, and
    empties both lists.
    """

    def __init__(self, node: int, config: QuorumConfig) -> None:
        self.outbox: list[NodeInfo] = []
        self.events: list[QuorumChanged] = []
        self.device: QDevice | None = None
        self.is_outdated = False
        """Whether the node must exit because it has joined a node with a higher config_version."""
        self._config = config
        self._highest_version = config.config_version
        self._compares_versions = config.config_version > 0
        self._is_initial_ring = False
        self._votes = VoteQuorum(node, config)
        self._ring = NO_RING
        self._unfinished: set[int] = set()
        """The members that have not finished the synchronisation of the current ring."""
        self._reported: QuorumChanged | None = None
        self._is_complete = self._is_device_alive = self._awaits_device = False
        self._device_timeout_s = math.inf
        self._node = node
        self._members: tuple[int, ...] = ()
        self._create_device()
        self._report()

    @property
    def is_quorate(self) -> bool:
        """Whether the node has last reported that it has quorum."""
        return self._reported is not None and self._reported.quorate

    @property
    def counts(self) -> tuple[int, int]:
        """The total votes of the node's partition, and the highest expected votes of any member."""
        return self._votes.votes, self._votes.expected_votes

    @property
    def is_waiting(self) -> bool:
        """Whether wait_for_all withholds quorum from the node."""
        return self._votes.info().waiting

    @property
    def is_synchronising(self) -> bool:
        """Whether application messages must wait."""
        return bool(self._unfinished)

    @property
    def due_s(self) -> float:
        """The time at which ``tick`` must next be called."""
        if self.device is None:
            return self._votes.due_s
        return min(self._votes.due_s, self._device_timeout_s, self.device.due_s)

    def ring_formed(self, ring: Ring, members: tuple[int, ...], now: float) -> None:
        """Begin the synchronisation of a new ring."""
        self._is_initial_ring = self._ring == NO_RING
        self._highest_version = self._config.config_version
        self._ring, self._members, self._unfinished = ring, members, set(members)
        self._is_complete = len(members) == len(self._config.node_ids)
        self._votes.begin_ring(members, now)
        self._awaits_device = self._is_device_alive
        if self._awaits_device and self._config.device is not None:
            self._device_timeout_s = now + self._config.device.sync_timeout_s
        self.outbox.append(self._votes.info(synchronised=NO_RING if self._awaits_device else ring))
        if self.device is not None:
            self.device.ring_changed(ring, members, now)

    def receive(self, sender: int, info: NodeInfo, now: float) -> None:
        """Process the node info that the ring has delivered."""
        was_quorate, was_synchronising = self._votes.is_quorate, self.is_synchronising
        self._votes.receive(sender, info)
        self._highest_version = max(self._highest_version, info.config_version)
        if info.synchronised == self._ring:
            self._unfinished.discard(sender)
        if self.is_synchronising:
            return
        if was_synchronising and self._compares_versions and not self._is_initial_ring:
            # Corosync compares the versions only once, in its second ring (see cmap_sync_activate in
            # exec/cmap.c). The first ring normally contains only the node itself.
            self._compares_versions = False
            self.is_outdated = self._highest_version > self._config.config_version
        if was_synchronising:
            self._votes.finish_ring()
            if self.device is not None:
                self.device.start(now, is_complete=self._is_complete)
        self._report()
        if self.device is not None and (was_synchronising or was_quorate != self._votes.is_quorate):
            self.device.quorum_changed(now, quorate=self._votes.is_quorate)

    def tick(self, now: float) -> None:
        """Process expired timers."""
        self._votes.tick(now)
        if self.device is not None:
            self.device.tick(now)
        if self._device_timeout_s <= now:
            self._set_device(alive=False, vote=False)
        if not self.is_synchronising and self.device is None:
            self._report()

    def reload(self, config: QuorumConfig, now: float) -> None:
        """Apply a reloaded configuration, and restart qdevice if its settings have changed."""
        has_other_device = config.device != self._config.device
        self._config = config
        # The votes change first, because the loss of the device's vote sends them to the ring.
        self._votes.reload(config)
        if has_other_device:
            self._set_device(alive=False, vote=False)
            self._create_device()
        if has_other_device and self.device is not None:
            self.device.ring_changed(self._ring, self._members, now)
            self.device.start(now, is_complete=self._is_complete)
        self.outbox.append(self._votes.info())

    def leave(self) -> bool:
        """Stop the quorum device. Return whether the node must announce that it is leaving permanently."""
        if self.device is not None:
            self.device.stop()
        if self._config.allow_downscale:
            self.outbox.append(self._votes.info(leaving=True))
        return self._config.allow_downscale

    def _create_device(self) -> None:
        config = self._config
        self.device = None
        if config.device is not None and config.runs_device:
            keeps_vote = config.device.algorithm == "lms" and bool(config.wait_for_all)
            self.device = QDevice(self._node, config.device, self._cast, keeps_vote=keeps_vote)

    def _cast(self, vote: bool | None, now: float) -> None:
        if vote is not None:
            self._set_device(alive=True, vote=vote)
        elif self._is_device_alive and self._device_timeout_s == math.inf and self._config.device is not None:
            self._device_timeout_s = now + self._config.device.timeout_s

    def _set_device(self, *, alive: bool, vote: bool) -> None:
        has_changed = vote != self._votes.has_device_vote
        self._is_device_alive, self._votes.has_device_vote = alive, vote
        self._device_timeout_s = math.inf
        if has_changed or self._awaits_device:
            self.outbox.append(self._votes.info(synchronised=self._ring if self._awaits_device else NO_RING))
        self._awaits_device = False

    def _report(self) -> None:
        votes = self._votes
        state = QuorumChanged(
            quorate=votes.is_quorate, votes=votes.votes, expected_votes=votes.expected_votes
        )
        if state != self._reported:
            self._reported = state
            self.events.append(state)
