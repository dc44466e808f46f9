"""Parser for the summary of ``mcast listen``, which lists queriers and received groups.

A querier is reported as missing only if the command listened for at least the default query interval. The
wording of earlier versions is also accepted.
"""

import re
from dataclasses import replace

from _mcast_site.facts.host_multicast import GroupArrived, GroupFlooded, GroupJoined
from _mcast_site.facts.snooping import Family, NoQuerier, QuerierSeen
from ....facts.patterns import QUERY_INTERVAL_S
from ..base.output_format import ParseContext, define_format, parse_float
from ..base.text import Line

_NETWORK = r"(?P<family>IGMP|MLD)(?: in VLAN (?P<vlan>[\d.]+))?"
_NOBODY = re.compile(rf"^{_NETWORK}: no querier (?:seen|heard) for (?P<for>[\d.]+) s")
_QUERIER = re.compile(
    rf"^{_NETWORK}: querier (?P<address>[0-9a-fA-F.:]+)(?P<here> \([^)]*\))?"
    r" (?:sent (?:a query|queries)|asked) at .*"
    r"\((?:IGMP|MLD) v(?P<version>[123])[^,)]*(?:, every (?P<every>[\d.]+) s)?\)"
)
_PART = re.compile(
    r"^(?:data(?: for link-local groups)?:|reported groups:|PIM routers:|damaged:|not in this summary:|note:"
    r"|joined by this host:|flooded, not joined by this host:"
    r"|(?:possible causes|causes that fit,) if multicast is lost or flooded:"
    r"|members heard:|this host is in:|flooded: this host did not ask for it"
    r"|what this fits, if multicast is lost or comes where nobody wants it:)$"
)
_STREAM = re.compile(
    r"^ {4}(?P<group>[0-9a-fA-F.:]+)(?: port (?P<port>\d{1,5}))?(?: in VLAN \S+)?"
    r" from (?P<source>[0-9a-fA-F.:]+)"
    r".*?: (?:\d+ packets? out and )?(?P<datagrams>\d{1,18})(?: in\b| packets?(?! out))"
)
_OWN = re.compile(r"^ {4}(?P<group>[0-9a-fA-F.:]*[0-9a-fA-F]): ")
_GROUP_LINE = re.compile(r"^ {4}(?:2[23]\d\.|[fF]{2}\w\w:)")
_OWN_GROUPS = frozenset({"joined by this host:", "this host is in:"})
_LOSER = re.compile(r"^ {4}(?P<address>\S+) sent (?P<more>\d{1,9}) more queries although another querier ")
_TITLE = re.compile(r"^\S+: listened for [\d.]+ s$")


def _summary(context: ParseContext) -> None:
    where = part = ""
    groups = [line.text for line in context.block.lines if _GROUP_LINE.match(line.text)]
    is_all_tagged = bool(groups) and all(" in VLAN " in text for text in groups)
    for line in context.block.lines:
        if _PART.match(line.text):
            part = line.text
            context.at(line)
        elif part and line.text.startswith("    "):
            context.at(line)
            if part.startswith(("data", "flooded")):
                _stream(context, line, where, flooded=part.startswith("flooded"))
            elif part in _OWN_GROUPS and (joined := _OWN.match(line.text)):
                context.add(line, GroupJoined, group=joined["group"], interface=where)
        elif line.text.startswith("    "):
            context.at(line)  # details of the preceding querier
            if loser := _LOSER.match(line.text):
                _note_loser(context, loser["address"], int(loser["more"]))
        if _TITLE.match(line.text):
            where = line.text.partition(":")[0]
            context.at(line)
        elif match := _NOBODY.match(line.text):
            at, for_s = context.at(line), parse_float(match["for"]) or 0.0
            if for_s >= QUERY_INTERVAL_S and (match["vlan"] or not is_all_tagged):
                context.facts.append(
                    NoQuerier(
                        where=_at(context, where),
                        at=at,
                        family=Family(match["family"]),
                        vlan=match["vlan"] or "",
                        heard_for_s=for_s,
                    )
                )
        elif match := _QUERIER.match(line.text):
            context.facts.append(
                QuerierSeen(
                    where=_at(context, where),
                    at=context.at(line),
                    family=Family(match["family"]),
                    address=match["address"],
                    vlan=match["vlan"] or "",
                    version=int(match["version"]),
                    own=match["here"] is not None,
                    interval_s=parse_float(match["every"]),
                )
            )


def _note_loser(context: ParseContext, address: str, more: int) -> None:
    """Record that a querier listed earlier in the output kept sending queries after losing the election."""
    for index, fact in enumerate(context.facts):
        if isinstance(fact, QuerierSeen) and fact.address == address:
            context.facts[index] = replace(fact, after_losing=more)


def _stream(context: ParseContext, line: Line, interface: str, *, flooded: bool) -> None:
    """Parse a line of the ``mcast listen`` summary that counts the datagrams of a joined or flooded group."""
    match = _STREAM.match(line.text)
    if match is None:
        return
    at, datagrams = context.at(line), int(match["datagrams"])
    if flooded:
        context.facts.append(
            GroupFlooded(
                where=_at(context, interface),
                at=at,
                group=match["group"],
                datagrams=datagrams,
                interface=interface,
            )
        )
        return
    context.add(
        at,
        GroupArrived,
        group=match["group"],
        source=match["source"],
        datagrams=datagrams,
        interface=interface,
        port=int(match["port"]) if match["port"] else None,
    )


def _at(context: ParseContext, interface: str) -> str:
    return " of ".join(name for name in (interface, context.block.host) if name)


FORMATS = (
    define_format(
        "mcast listen",
        r"^\S+: listened for [\d.]+ s$|^(?:IGMP|MLD)(?: in VLAN [\d.]+)?: (?:no )?querier ",
        _summary,
    ),
)
