"""Format output lines exactly as omping 0.0.5 does, with times in milliseconds.

There is one difference. If a peer stops before any query is counted, omping divides by zero and prints a loss
of -2147483648 %, whereas this implementation prints 0 %.
"""

from __future__ import annotations

from _mcast.net.wire.membership import Address
from .cast import AnswerCast
from .omping_config import TransportMethod
from .omping_remote import AnswerCounters, Remote
from .program import OutputLine

WAITING = "waiting for response msg"
STOPPED_BY_SERVER = "server told us to stop"
ALL_SENT = "given amount of query messages was sent"
NUMBERS_EXHAUSTED = "maximum number of query messages exhausted"
VERSION_RECEIVED = "remote version received"
_NEVER_ANSWERED = "response message never received"
_MS = 1000.0
_PRINTABLE = range(ord(" "), 0x7F)


class Lines:
    """Formats lines that start with a peer's name, padded to the width of the longest name."""

    def __init__(self, remotes: tuple[Remote, ...]) -> None:
        self._remotes = remotes
        self._width = max((len(remote.name) for remote in remotes), default=0)

    def of(self, remote: Remote, text: str) -> OutputLine:
        """Return an omping output line that consists of a peer's padded name and ``text``."""
        return OutputLine(text=f"{remote.name:<{self._width}} : {text}")

    def joined(self, remote: Remote, mode: TransportMethod, group: Address) -> OutputLine:
        """Return the line printed when a peer has granted a session and querying starts."""
        source = remote.address if mode is TransportMethod.SSM else "*"
        return self.of(remote, f"joined (S,G) = ({source}, {group}), pinging")

    def answer(
        self,
        remote: Remote,
        cast: AnswerCast,
        *,
        sequence: int,
        size: int,
        distance: int | None,
        trip_s: float | None,
        duplicate: bool,
        averages: bool,
    ) -> OutputLine:
        """Return the omping output line for a received answer.

        If ``averages`` is true, the line includes the average round-trip time and the loss so far.
        """
        text = f"{cast.value:>9}, seq={sequence}{' (dup)' if duplicate else ''}, size={size} bytes"
        if distance is not None:
            text += f", dist={distance}"
        if trip_s is not None:
            text += f", time={trip_s * _MS:.3f}ms"
        if averages:
            text += f" ({_average(remote, cast, trip_s)}{_loss_so_far(remote, cast)}% loss)"
        return self.of(remote, text)

    def summary(self) -> list[OutputLine]:
        """Return the statistics of every peer, preceded by an empty line."""
        lines = [OutputLine(text="")]
        for remote in self._remotes:
            if not remote.tallies[AnswerCast.UNICAST].received:
                lines.append(self.of(remote, _NEVER_ANSWERED))
                continue
            lines += [
                self.of(remote, _statistics(remote, cast, tally)) for cast, tally in remote.tallies.items()
            ]
        return lines

    def versions(self) -> list[OutputLine]:
        """Return the output lines that show each peer's omping version, preceded by an empty line."""
        lines = [OutputLine(text="")]
        for remote in self._remotes:
            if remote.info is None:
                lines += [self.of(remote, "response message not received"), OutputLine(text="")]
            else:
                lines.append(self.of(remote, _escaped(remote.info)))
        return lines


def loss_percent(sent: int, received: int) -> int:
    """Return the packet loss in percent, truncated as in omping.

    Return 0 if more packets were received than sent.
    """
    if received > sent or sent == 0:
        return 0
    return int((1.0 - received / sent) * 100.0)


def _average(remote: Remote, cast: AnswerCast, trip_s: float | None) -> str:
    return "" if trip_s is None else f"{remote.tallies[cast].trips.mean_s * _MS:.3f} avg, "


def _loss_so_far(remote: Remote, cast: AnswerCast) -> int:
    """Return the packet loss so far for a peer.

    Multicast and broadcast loss is counted from the first answer received.
    """
    tally = remote.tallies[cast]
    sent = remote.sent
    if cast is not AnswerCast.UNICAST and tally.first is not None:
        sent = max(0, sent - tally.first + 1)
    return loss_percent(sent, tally.received)


def _statistics(remote: Remote, cast: AnswerCast, tally: AnswerCounters) -> str:
    sent, received, trips = remote.sent, tally.received, tally.trips
    times = (0.0,) * 4
    if trips.count:
        times = (trips.least_s, trips.mean_s, trips.most_s, trips.deviation_s())
    duplicates = f"+{tally.duplicates}" if tally.duplicates else ""
    text = f"{cast.value:>9}, xmt/rcv/%loss = {sent}/{received}{duplicates}/{loss_percent(sent, received)}%"
    if cast is not AnswerCast.UNICAST and tally.first is not None and tally.first > 1:
        text += f" (seq>={tally.first} {_loss_so_far(remote, cast)}%)"
    return f"{text}, min/avg/max/std-dev = {'/'.join(f'{time_s * _MS:.3f}' for time_s in times)}"


def _escaped(info: bytes) -> str:
    r"""Escape a peer's bytes as omping does: \\ for a backslash and \xNN for non-printable bytes."""
    return "".join(
        _ESCAPES.get(byte) or (chr(byte) if byte in _PRINTABLE else f"\\x{byte:02X}") for byte in info
    )


_ESCAPES = {ord("\\"): "\\\\"}
