"""Parser for the link status that ``corosync-cfgtool -s``, ``-sb`` and ``-n`` print, in full or in part.

The formats follow corosync 2.4 to 3.1 (tools/corosync-cfgtool.c).
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from _mcast_site.facts.cluster import ClusterLink, TotemSettings
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.hosts import KnetLink
from _mcast_site.facts.traffic import BY_POSITION, ReachablePeers
from ..base.output_format import ParseContext, define_format, parse_int
from ..base.text import Line

_TITLE = re.compile(
    r"^\s*Printing (?:ring|link) status\.$"
    r"|^\s*Local node ID (?P<local>\d+)(?:, transport (?P<transport>\w+))?$"
)
_LINK = re.compile(r"^\s*(?:RING|LINK|Link) ID (?P<link>\d{1,2})\b(?P<knet> (?:udp|sctp)$)?")
_ADDRESS = re.compile(r"^\s*(?:id|addr)\s*= ?(?P<address>\S+)$")
_STATUS = re.compile(r"^\s*status(?:\s*=|:)\s*(?P<status>.*)$")
_RING_STATUS = re.compile(r"^\s*status\s*= (?:ring|Marking (?:seqid \d+ )?ringid) (?P<link>\d) ")
_OF_NODE = re.compile(
    r"^\s*node(?P<id>id)?:? *(?P<node>\d{1,10}):\s+(?:(?P<state>localhost|connected|disconnected"
    r"|knet error|config error|can't decode status)"
    r"|link enabled: ?[01]\s+link connected: ?(?P<connected>[01]))"
)
_BRIEF = re.compile(r"[0-7nd?]{1,1024}")
"""Matches the output of ``-sb``, which has one character for each node in the order of the node IDs."""
_BRIEF_STATES = dict.fromkeys("2367", "connected") | {
    "n": "localhost",
    "d": "config error",
    "?": "knet error",
}
"""A digit is a bit mask: 1 for enabled, 2 for connected and 4 for dynamically connected."""
_PEER = re.compile(r"^\s*nodeid: (?P<node>\d{1,10}) reachable\b")
_PEER_LINK = re.compile(r"^\s*LINK: (?P<link>\d)\b(?P<state>.*?)(?: mtu: (?P<mtu>\d{1,6}))?$")
_ENDS = re.compile(r"\((?:(?P<source>[^\s()>]+)->)?(?P<target>[^\s()>]+)\)")
_BEGINS = "|".join(
    (
        *(pattern.pattern for pattern in (_TITLE, _LINK, _RING_STATUS, _OF_NODE, _PEER)),
        r"^\s*LINK: \d .*\benabled\b",
    )
)


@dataclass(slots=True, kw_only=True)
class _Link:
    """The parsed status of one link.

    ``number`` is empty if the link's heading is missing. ``nodes`` contains the state of each node.
    """

    line: Line
    number: str = ""
    address: str = ""
    status: str = ""
    nodes: dict[str, str] = field(default_factory=dict)


def _parse(context: ParseContext) -> None:
    """Parse the ring faults of corosync 2, or the per-node link states of corosync 3."""
    transport = _transport(context)
    links = _links(context)
    peer_links = list(_peer_links(context, is_monitored=transport in {"", "knet"}))
    context.facts += (*peer_links, *(() if links else _reachable_peers(context, peer_links)))
    for link in links:
        context.add(
            link.line,
            ClusterLink,
            link=link.number,
            address=link.address,
            faulty="FAULTY" in link.status,
            lost=tuple(node for node, state in link.nodes.items() if state == "disconnected"),
            reached=tuple(node for node, state in link.nodes.items() if state == "connected"),
            size=len(link.nodes),
        )
        if not _is_known(list(link.nodes.values())):
            context.report(link.line, "corosync does not report the state of this link for every node")
    nodes = {node for link in links for node in link.nodes}
    for link in links:
        if missing := _missing_part(link, nodes):
            context.report_missing(link.line, missing, GapKind.NOT_UNDERSTOOD)
    first = context.block.lines[0]
    if not links and first.text.endswith("ring status."):
        context.report(first, "corosync lists no ring, so it may not be bound to an address")
    elif not links and not any(_PEER_LINK.match(line.text) for line in context.block.lines):
        context.report(
            first,
            "the output lists no link: it is shortened, or no other node is reachable",
            GapKind.INCONCLUSIVE,
        )


def _transport(context: ParseContext) -> str:
    """Record and return the transport. Only kronosnet links have a protocol and a source address."""
    for line in context.block.lines:
        title, link = _TITLE.match(line.text), _LINK.match(line.text)
        if title:
            context.at(line)
        is_knet = (link and link["knet"]) or (_PEER_LINK.match(line.text) and "->" in line.text)
        if transport := (title and title["transport"]) or ("knet" if is_knet else ""):
            context.add(line, TotemSettings, transport=transport)
            return transport
    return ""


def _links(context: ParseContext) -> list[_Link]:
    """Group the lines of ``-s`` by link. A repeated field starts a link whose title was removed."""
    links: list[_Link] = []

    def current(line: Line, *, is_repeated: bool) -> _Link:
        if not links or is_repeated:
            links.append(_Link(line=line))
        return links[-1]

    for line in context.block.lines:
        last = links[-1] if links else _Link(line=line)
        has_state = bool(last.nodes or last.status)
        if title := _LINK.match(line.text):
            links.append(_Link(line=line, number=title["link"]))
        elif address := _ADDRESS.match(line.text):
            current(line, is_repeated=has_state or bool(last.address)).address = address["address"]
        elif node := _OF_NODE.match(line.text):
            state = node["state"] or ("connected" if node["connected"] == "1" else "disconnected")
            # corosync 3.0.0 and 3.0.1 print an index from 0 instead of the node ID.
            name = node["node"] if node["id"] else f"{BY_POSITION}{int(node['node']) + 1}"
            current(line, is_repeated=name in last.nodes).nodes[name] = state
        elif status := _STATUS.match(line.text):
            link = current(line, is_repeated=has_state)
            link.status = status["status"]
            link.nodes |= _brief_states(link.status)
            if ring := _RING_STATUS.match(line.text):
                link.number = ring["link"]
        else:
            continue
        context.at(line)
    return links


def _brief_states(status: str) -> dict[str, str]:
    return {
        f"{BY_POSITION}{position}": _BRIEF_STATES.get(char, "disconnected")
        for position, char in enumerate(status if _BRIEF.fullmatch(status) else "", start=1)
    }


def _is_known(states: Sequence[str]) -> bool:
    """Return whether each node has a definite state. corosync 3.1.1 also prints "n" for a disabled link."""
    return states.count("localhost") <= 1 and {*states} <= {"localhost", "connected", "disconnected"}


def _reachable_peers(context: ParseContext, links: Sequence[KnetLink]) -> Iterator[ReachablePeers]:
    """Yield the nodes that ``-n`` lists, unless the output is visibly truncated."""
    first, *rest = (line for line in context.block.lines if line.text)
    title = _TITLE.match(first.text)
    peers = [(line, match["node"]) for line in rest if (match := _PEER.match(line.text))]
    for line, following in pairwise((*rest, None)):
        if line and _PEER.match(line.text) and not (following and _PEER_LINK.match(following.text)):
            context.report_missing(line, "the links of this node", GapKind.NOT_UNDERSTOOD)
    is_shortened = bool(context.gaps) or any("..." in line.text for line in rest)
    if title and title["transport"] and not is_shortened and (peers or context.block.command.endswith(" -n")):
        yield ReachablePeers(
            where=context.block.host,
            at=context.at(first),
            local=title["local"],
            peers=tuple(node for _, node in peers),
            rows=frozenset(link.at for link in links if link.at),
        )


def _missing_part(link: _Link, nodes: set[str]) -> str:
    """Describe the missing part of a link's status. ``nodes`` holds the nodes listed for any link."""
    if not link.number:
        return "the number of this link"
    if not link.nodes:
        return "" if link.status else f"the state of link {link.number}"
    states = set(link.nodes.values())
    has_names = link.line.text.endswith(("udp", "sctp"))  # corosync 3.0 does not mark the local node
    is_partial = link.nodes.keys() != nodes or (has_names and "localhost" not in states)
    return f"some nodes of link {link.number}" if is_partial else ""


def _peer_links(context: ParseContext, *, is_monitored: bool) -> Iterator[KnetLink]:
    """Convert the output of ``-n``, which lists only the nodes that are reachable.

    If the line with a node's ID was removed, the node is identified by its address.
    """
    peer, previous = "", ""
    for line in context.block.lines:
        if reachable := _PEER.match(line.text):
            peer, previous = reachable["node"], ""
            context.at(line)
        elif link := _PEER_LINK.match(line.text):
            peer, previous = peer if link["link"] > previous else "", link["link"]
            at, words, ends = context.at(line), link["state"].split(), _ENDS.search(link["state"])
            if not peer:
                context.report_missing(line, "the ID of the node", GapKind.NOT_UNDERSTOOD)
            if is_monitored and "enabled" in words and (ends is None or ends["source"]):
                yield KnetLink(
                    where=context.block.host,
                    at=at,
                    peer=peer or (ends["target"] if ends else "?"),
                    link=link["link"],
                    connected="connected" in words,
                    mtu=parse_int(link["mtu"]),
                )


def _identify(text: str) -> str:
    if _TITLE.match(text):
        return text.split(maxsplit=1)[0]
    if link := _LINK.match(text):
        return f"link {link['link']}"
    return f"node {peer['node']}" if (peer := _PEER.match(text)) else ""


FORMATS = (define_format("corosync-cfgtool -s", re.sub(r"\?P<\w+>", "?:", _BEGINS), _parse, once=_identify),)
