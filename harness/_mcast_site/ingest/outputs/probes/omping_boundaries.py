"""Find the boundaries between the omping outputs of different nodes in pasted text.

omping lists its peers but not the local node, and prints the summaries of all peers together. A summary after
a blank line or title therefore belongs to another node, as do replies from a different set of peers. Text
without such separators is split according to the number of peers per node, which is two in a three-node
cluster.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise

from ..base.text import Line

_OF_PEER = re.compile(
    r"^\s*(?P<peer>\S+)\s+: +(?:(?P<cast>uni|multi|broad)cast, (?P<ended>xmt/rcv)?|waiting|joined|response)"
)


@dataclass(frozen=True, slots=True, kw_only=True)
class _PeerLine:
    """A line of omping output that refers to one peer.

    ``ended`` is true for a summary line, and ``first`` is true for the peer's first summary line.
    """

    number: int
    peer: str
    ended: bool
    first: bool


def find_output_starts(lines: Sequence[Line], asked: int) -> frozenset[int]:
    """Return the line numbers at which the omping output of another node begins.

    ``asked`` is the number of peers in each node's output, or 0 if that number is unknown.
    """
    found: set[int] = set()
    peers: set[str] = set()
    ended = False
    for piece in _chunks(lines):
        now = {item.peer for item in piece}
        if peers and len(peers) >= asked and (ended or now.isdisjoint(peers)):
            found.add(piece[0].number)
            peers, ended = set(), False
        peers |= now
        ended = ended or any(item.ended for item in piece)
        found |= _repeated([item for item in piece if item.first], asked)
    return frozenset(found)


def _chunks(lines: Sequence[Line]) -> Iterator[list[_PeerLine]]:
    """Split omping output into chunks that each come from a single node.

    A chunk ends after a summary, and at any blank line or title that is not inside a summary.
    """
    gaps = {line.number for before, line in pairwise(lines) if not before.text or before.text.endswith(":")}
    matches = [(line, match) for line in lines if (match := _OF_PEER.match(line.text))]
    if any(match["ended"] and match["cast"] != "uni" and line.number in gaps for line, match in matches):
        gaps = set()
    piece: list[_PeerLine] = []
    for line, match in matches:
        ended = match["ended"] is not None or line.text.endswith("never received")
        if piece and (line.number in gaps or (piece[-1].ended and not ended)):
            yield piece
            piece = []
        first = ended and match["cast"] == "uni"
        piece.append(_PeerLine(number=line.number, peer=match["peer"], ended=ended, first=first))
    if piece:
        yield piece


def _repeated(summary: Sequence[_PeerLine], peer_count: int) -> set[int]:
    """Find the boundaries between the outputs of different nodes in a block of consecutive omping summaries.

    Return the line number at which each output after the first begins, or an empty set if the block cannot be
    split.
    """
    names = [item.peer for item in summary]
    all_nodes = set(names)
    count = len(all_nodes)
    size = peer_count or count - 1
    again = names[:count] == names[count : 2 * count]  # the same node's summary twice
    if size < 2 or len(names) <= size or len(names) % size or again:
        return set()
    outputs = [names[at : at + size] for at in range(0, len(names), size)]
    missing = {frozenset(all_nodes.difference(output)) for output in outputs}
    if any(len(set(output)) < size for output in outputs) or len(missing) < len(outputs):
        return set()
    return {item.number for item in summary[size::size]}
