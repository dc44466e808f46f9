"""A fast path for membership reports that only refresh existing switch table entries.

Nearly all control traffic in a large network consists of responses to queries. Each response refreshes an
entry in every switch on the path to the querier. If no other frame is in transit, no other event can
interleave with the report, so the switches process the report one after another without using the event
queue.

If a report only refreshed timers, the next identical report simply restarts the same timers. This shortcut is
valid while ``EventQueue.changes`` stays the same. An unchanged counter means that no table, link or setting
has changed, and that the network has carried no frames other than general queries and reports that refresh
existing entries.
"""

from _mcast.net.protocols.frame_classification import Renewal
from .cables import LinkEnd
from .event_queue import EventQueue
from .switches import SimulatedSwitch


class RefreshCache:
    """Speeds up repeated membership reports by caching the snooping timers that a host's last report
    restarted.

    The timers are cached only if the report did nothing in the switches except restart these timers.
    """

    __slots__ = ("_changes", "_events", "_frame", "_renewals")

    def __init__(self, events: EventQueue) -> None:
        self._events = events
        self._frame = b""
        self._renewals: tuple[Renewal, ...] = ()
        self._changes = -1
        """The value that the network's change counter (``EventQueue.changes``) had when this cache was
        filled.

        The cached snooping timers are valid only while the counter keeps this value.
        """

    def send(self, end: LinkEnd, frame: bytes) -> None:
        """Send a frame from one end of a link, using the fast path for membership reports where possible.

        The frame bypasses the event queue at each switch where it only refreshes existing snooping entries.
        """
        events = self._events
        if events.frames:
            end.carry(frame)
        elif frame is not self._frame or self._changes != events.changes or not self._renew(events.now):
            self._frame, self._changes = frame, -1
            self._explore(end, frame)

    def _renew(self, now: float) -> bool:
        """Restart the switch timers that the previous identical report refreshed.

        Return False if any of these timers has expired in the meantime.
        """
        for timer, lives_s in self._renewals:
            if not timer.running:
                return False
            timer.due = now + lives_s
        self._events.events += len(self._renewals)
        return True

    def _explore(self, end: LinkEnd, frame: bytes) -> None:
        """Pass a membership report from switch to switch until it does more than refresh existing snooping
        entries.

        If the report only refreshes entries along its whole path, cache the timers that it restarted.
        """
        events = self._events
        renewals: list[Renewal | None] = []
        while isinstance(switch := end.far, SimulatedSwitch):
            machine = switch.machine_for(frame)
            is_plain = end.is_unimpaired and not switch.filters_frames
            if not is_plain or switch.keeps_reports_from_nodes or machine is None:
                end.carry(frame)
                return
            meaning = machine.classify(end.far_port, frame)
            onward = machine.refresh_classified(meaning, events.now)
            if onward is None:
                end.carry(frame)
                return
            events.events += 1
            renewals.append(machine.renewal(meaning))
            if len(onward) != 1:
                switch.pass_on(onward, frame)
                if onward:
                    return
                break
            end = switch.ends[onward[0]]
        else:
            end.carry(frame)
            if end.far is None or not end.is_unimpaired or end.far.heeds(frame):
                return
        known = tuple(renewal for renewal in renewals if renewal is not None)
        if len(known) == len(renewals):
            self._renewals, self._changes = known, events.changes
