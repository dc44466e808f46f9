"""Parser for the output of iputils ``ping``, used to find out which packet sizes get through."""

import re
from dataclasses import replace

from _mcast_site.facts.probes import Pinged
from ..base.output_format import ParseContext, define_format
from ..base.text import Line

_BEGINS = r"^PING (?P<peer>[^\s(]+) ?\(\S+\) .*?\d+\((?P<size>\d{1,6})\) bytes of data"
_COUNTS = re.compile(r"^(?P<sent>\d{1,9}) packets transmitted, (?P<received>\d{1,9}) (?:packets )?received")
_EXTRA = re.compile(r"\+(\d{1,9}) (duplicates|corrupted)")
_TIMES = re.compile(r"^(?:rtt|round-trip) min/avg/max\S* = [\d.]+/(?P<mean>\d{1,9}(?:\.\d{1,9})?)/")
_BETWEEN = re.compile(r"^(?:\d+ bytes from |From |ping: |--- |rtt |\^C|pipe )", re.IGNORECASE)


def _pings(context: ParseContext) -> None:
    """Parse one or more consecutive ``ping`` runs, each of which ends with a statistics summary."""
    begun: tuple[Line, str, int] | None = None
    for line in context.block.lines:
        if match := re.match(_BEGINS, line.text):
            begun = (line, match["peer"], int(match["size"]))
        elif begun is not None and (counts := _COUNTS.match(line.text)):
            first, peer, size = begun
            context.add(
                first,
                Pinged,
                peer=peer,
                size=size,
                sent=int(counts["sent"]),
                received=int(counts["received"]),
                extras=tuple((name, int(count)) for count, name in _EXTRA.findall(line.text)),
            )
        elif (times := _TIMES.match(line.text)) and context.facts and isinstance(context.facts[-1], Pinged):
            context.facts[-1] = replace(context.facts[-1], mean_s=float(times["mean"]) / 1000)
        elif not _BETWEEN.match(line.text):
            continue
        context.at(line)


_MTR = r"^HOST: \S+ +Loss% +Snt "
_HOP = re.compile(
    r"\s*\d+\.(?:\|--)? (?P<peer>\S+) +(?P<loss>\d{1,3}\.\d)%? +(?P<sent>\d{1,9}) "
    r"(?: *[\d.]+ +(?P<mean>\d{1,9}(?:\.\d{1,9})?))?"
)
_MTR_SIZE = 64


def _mtr(context: ParseContext) -> None:
    """Parse an ``mtr`` report. Only the last hop counts, because routers limit the rate of their replies."""
    context.at(context.block.lines[0])
    hops = [(hop, context.at(line)) for line in context.block.lines if (hop := _HOP.match(line.text))]
    if hops:
        last, at = hops[-1]
        sent = int(last["sent"])
        received = round(sent * (1 - float(last["loss"]) / 100))
        has_mean = last["mean"] and context.block.lines[0].text.split()[4:6] == ["Last", "Avg"]
        mean_s = float(last["mean"]) / 1000 if has_mean else None
        context.add(
            at, Pinged, peer=last["peer"], size=_MTR_SIZE, sent=sent, received=received, mean_s=mean_s
        )


FORMATS = (define_format("ping", _BEGINS, _pings), define_format("mtr", _MTR, _mtr, repeats=True))
