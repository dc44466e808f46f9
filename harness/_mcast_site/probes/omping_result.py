"""The result of an omping run as data and text: unicast and multicast statistics per peer, and a conclusion.

Received sequence numbers are stored as ranges, in bounded memory, to determine when multicast stopped.
"""

from __future__ import annotations

from typing import Any

from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast.net.protocols.probes.omping_config import OmpingConfig, Peer, TransportMethod
from _mcast.net.protocols.probes.program import AnswerReceived, Event, PeerStatistics, RequestSent
from _mcast.net.wire.membership import Address
from ..diagnosis.conclusion import conclusion
from ..diagnosis.tally import SequenceTracker
from ..facts.patterns import ProbeFigures
from ..facts.probes import PeerSilent
from .json_statistics import as_json

_IN_FLIGHT_S = 0.5
"""The time, in seconds, for which the reply to an omping query may still be in flight when the run ends."""


class OmpingResult:
    """Collects the events of an omping run.

    Timestamps come from the clock of the driver that runs the omping program.
    """

    def __init__(self, config: OmpingConfig) -> None:
        self._config = config
        self._figures = dict[tuple[Address, AnswerCast], PeerStatistics]()
        self._tallies = dict[tuple[Address, AnswerCast], SequenceTracker]()
        self._last_query = dict[Address, tuple[int, float]]()
        self._began_s: float | None = None
        self._ended_s = 0.0

    def record_event(self, effect: Event, at_s: float) -> None:
        """Record an event from the omping program, such as a sent request or a received reply."""
        if self._began_s is None:
            self._began_s = at_s
        if isinstance(effect, RequestSent):
            self._last_query[effect.peer] = (effect.sequence, at_s)
        elif isinstance(effect, AnswerReceived):
            tally = self._tallies.get((effect.peer, effect.cast))
            if tally is None:
                tally = self._tallies[effect.peer, effect.cast] = SequenceTracker()
            tally.record_reply(effect.sequence, duplicate=effect.duplicate, size=effect.size)
        elif isinstance(effect, PeerStatistics):
            self._figures[effect.peer, effect.cast] = effect
            self._ended_s = at_s

    @property
    def is_complete(self) -> bool:
        """Whether omping has reported the statistics of all peers.

        The statistics are emitted together at the end of the run.
        """
        return len(self._figures) == 2 * len(self._config.peers)

    def conclusion(self) -> tuple[str, ...]:
        """Describe the losses and their probable cause, with one line per group of similar peers.

        The result is empty if there are no statistics.
        """
        answered = list[ProbeFigures]()
        silent = list[PeerSilent]()
        for peer in self._config.peers:
            of_peer = [figures for (of, _), figures in self._figures.items() if of == peer.address]
            if any(figures.received for figures in of_peer):
                answered += [self._fact(peer, figures) for figures in of_peer]
            elif of_peer:
                silent.append(PeerSilent(peer=peer.name, tool="omping"))
        return conclusion(answered, silent)

    def _fact(self, peer: Peer, figures: PeerStatistics) -> ProbeFigures:
        config = self._config
        tally = self._tallies.get((figures.peer, figures.cast), SequenceTracker())
        sequence, asked_s = self._last_query.get(peer.address, (0, 0.0))
        is_in_flight = sequence > (tally.last or 0) and self._ended_s - asked_s < _IN_FLIGHT_S
        return ProbeFigures(
            where=str(config.local),
            tool="omping",
            peer=peer.name,
            cast=figures.cast,
            sent=figures.sent - 1 if is_in_flight else figures.sent,
            received=figures.received,
            duplicates=figures.duplicates,
            first=figures.first,
            last=tally.last,
            gaps=tally.gaps,
            interval_s=config.period_s or None,
            group=str(config.answer_destination),
            size=tally.size,
            source_specific=config.mode is TransportMethod.SSM,
            mean_s=figures.mean_s,
        )

    def as_json(self, status: int) -> dict[str, Any]:
        """Return the object that ``--json`` prints.

        Times are in milliseconds unless the key ends in ``_s``.
        """
        config = self._config
        return {
            "tool": "omping",
            "status": status,
            "local": str(config.local),
            "group": str(config.answer_destination),
            "port": config.port,
            "mode": config.mode.value,
            "role": config.role.value,
            "period_s": config.period_s,
            "ran_s": round(self._ended_s - (self._began_s or 0.0), 3) if self._figures else None,
            "peers": [
                {"name": peer.name, "address": str(peer.address)} | self._peer_statistics(peer.address)
                for peer in config.peers
            ],
            "conclusion": list(self.conclusion()),
        }

    def _peer_statistics(self, peer: Address) -> dict[str, Any]:
        """Return a peer's unicast and multicast statistics.

        The peer counts as having responded if at least one unicast reply was received.
        """
        found = {cast: figures for (of, cast), figures in self._figures.items() if of == peer}
        unicast = found.get(AnswerCast.UNICAST)
        answered = unicast is not None and unicast.received > 0
        return {"answered": answered} | {cast.value: as_json(figures) for cast, figures in found.items()}
