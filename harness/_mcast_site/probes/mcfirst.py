"""``mcfirst``: join a group and report the datagrams received, like mcfirst 0.9.1."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from _mcast.net.protocols.probes.mcfirst import McFirst
from _mcast.net.protocols.probes.program import AnswerReceived, Event
from _mcast.net.protocols.probes.ssmping_config import McFirstConfig
from _mcast.net.wire.membership import Address
from .ssmping_arguments import MCFIRST, Arguments, resolve_group, resolve_host_and_group
from .ssmping_output import ToolOutput, run_tool

_MAX_SENDERS = 256


def main(words: Sequence[str] | None = None) -> int:
    """Run mcfirst and return its exit status. ``words`` defaults to the process's arguments."""
    return run_tool(MCFIRST, words, _listen)


def _listen(args: Arguments) -> int:
    assert args.port is not None, "argument parsing guarantees that a port is set"
    source: Address | None = None
    if len(args.names) == 1:
        joined = resolve_group(args.names[0], args.version)
    else:
        host, joined = resolve_host_and_group(args.names, args.version)
        source = host.address
    config = McFirstConfig(
        group=joined,
        port=args.port,
        source=source,
        count=args.count,
        time_s=args.time_s,
        rates_only=args.rates_only,
    )
    output = _ReceiverOutput(args.json)
    joins = "Failed to join multicast group" if source is None else "Failed to join multicast channel"
    status = output.run(McFirst(config), args.via, "bind [multicast]", joins)
    output.print_json(
        {
            "tool": "mcfirst",
            "status": status,
            "group": str(config.group),
            "port": config.port,
            "source": None if source is None else str(source),
        }
        | output.found()
    )
    return status


class _ReceiverOutput(ToolOutput):
    """Counts received datagrams by sender, and records the first and last arrival times."""

    def __init__(self, as_json: bool) -> None:
        super().__init__(as_json)
        self._start_s: float | None = None
        self._first_s: float | None = None
        self._last_s: float | None = None
        self._by_sender: dict[Address, list[int]] = {}
        self._received = 0
        self._bytes = 0

    def __call__(self, effect: Event, at_s: float, /) -> None:
        """Handle an event from the mcfirst program.

        The first event marks the time when the group was joined.
        """
        super().__call__(effect, at_s)
        if self._start_s is None:
            self._start_s = at_s
        if isinstance(effect, AnswerReceived):
            self._last_s = at_s - self._start_s
            if self._first_s is None:
                self._first_s = self._last_s
            self._received += 1
            self._bytes += effect.size
            if effect.peer in self._by_sender or len(self._by_sender) < _MAX_SENDERS:
                counts = self._by_sender.setdefault(effect.peer, [0, 0])
                counts[0] += 1
                counts[1] += effect.size

    def found(self) -> dict[str, Any]:
        """Return the reception statistics as a dictionary.

        Times are in seconds after the group was joined. Only the first 256 senders are listed.
        """
        return {
            "received": self._received,
            "bytes": self._bytes,
            "first_after_s": None if self._first_s is None else round(self._first_s, 6),
            "last_after_s": None if self._last_s is None else round(self._last_s, 6),
            "senders": [
                {"address": str(sender), "received": received, "bytes": size}
                for sender, (received, size) in self._by_sender.items()
            ],
        }
