"""Checks on probe statistics. Each returns a finding or None and is independent of any cause."""

from __future__ import annotations

from collections.abc import Sequence
from ipaddress import IPv4Address, IPv4Network, ip_address

from multicast_harness.diagnostics.diagnosis.fact_index import Complaint, Pair, asked_often
from multicast_harness.diagnostics.diagnosis.facts import NothingHeard, ProbeFigures
from multicast_harness.diagnostics.diagnosis.findings import Found, found, names, of_pairs, path, seconds
from multicast_harness.diagnostics.diagnosis.patterns import (
    AGES_S,
    GOOD_LOSS,
    LITTLE_LOSS,
    MEMBERSHIP_S,
    OUTWEIGHS,
    Shape,
)
from multicast_harness.net.protocols.probes.program import Cast

_SSM = IPv4Network("232.0.0.0/8")
_LOCAL = IPv4Network("224.0.0.0/24")
_ALIAS_MASK = 0x007FFF00
"""The bits of an IPv4 group that map to its MAC address (RFC 1112 section 6.4), except the last octet."""


def _stopped_at_expiry(pair: Pair) -> bool:
    turned_s = pair.pattern.turned_s
    return turned_s is not None and AGES_S[0] <= turned_s <= AGES_S[1]


def stopped_when_memberships_age_out(case: Complaint) -> Found | None:
    """Find pairs whose multicast stopped at about the time when memberships age out."""
    pairs = [pair for pair in case.only_multicast_lost(Shape.STOPPED) if _stopped_at_expiry(pair)]
    return found(_stopped(pairs), of_pairs(pairs))


def arrived_for_one_interval(case: Complaint) -> Found | None:
    """Find pairs that got about one membership interval of multicast, with no known stop time."""
    pairs = [pair for pair in case.only_multicast_lost(Shape.SOME_LOST) if _stopped_at_expiry(pair)]
    text = (
        f"multicast from {path(pairs)} was received for only {seconds(pairs).removeprefix('after ')} in total"
    )
    return found(f"{text}; {_describe_unicast(pairs)}", of_pairs(pairs))


def stopped_otherwise(case: Complaint) -> Found | None:
    """Find pairs whose multicast stopped at a time that matches no usual ageing time."""
    pairs = [pair for pair in case.only_multicast_lost(Shape.STOPPED) if not _stopped_at_expiry(pair)]
    return found(_stopped(pairs), of_pairs(pairs))


def _stopped(pairs: Sequence[Pair]) -> str:
    return f"multicast from {path(pairs)} stopped {seconds(pairs)}; {_describe_unicast(pairs)}"


def _describe_unicast(pairs: Sequence[Pair]) -> str:
    """Describe the unicast delivery between the same nodes."""
    tested = [pair.unicast for pair in pairs if pair.unicast is not None]
    if not tested:
        return "unicast was not tested"
    good = all(unicast.loss < GOOD_LOSS for unicast in tested)
    return "there was no unicast loss" if good else "there was little unicast loss"


def never_came(case: Complaint) -> Found | None:
    """Find pairs that received unicast but no multicast."""
    pairs = case.only_multicast_lost(Shape.NEVER)
    return found(
        f"no multicast was delivered from {path(pairs)}; {_describe_unicast(pairs)}", of_pairs(pairs)
    )


def some_never_came(case: Complaint) -> Found | None:
    """Find pairs that received no multicast while other pairs did."""
    pairs = case.only_multicast_lost(Shape.NEVER)
    if not any(pair.multicast.received for pair in case.pairs):
        return None
    return found(
        f"no multicast was delivered from {path(pairs)}, but multicast from other nodes was received",
        of_pairs(pairs),
    )


def one_peer_never_came(case: Complaint) -> Found | None:
    """Detect that the only reporting node received no multicast from exactly one of its peers."""
    pairs = case.only_multicast_lost(Shape.NEVER)
    if len(case.nodes) != 1 or len(pairs) != 1 or len(case.pairs) == 1 or len(case.cut_off) > 1:
        return None
    return found(f"{pairs[0].peer} is the only node from which no multicast was received", of_pairs(pairs))


def unicast_lost(case: Complaint) -> Found | None:
    """Find partial unicast loss that is comparable to the multicast loss."""
    outweighed = set(_minor_unicast_loss(case))
    lost = [result for result in _lossy_unicast(case) if result not in outweighed]
    worst = max((result.loss_percent for result in lost), default=0)
    return found(
        f"up to {worst}% of the unicast from {names(result.peer for result in lost)} was also lost", lost
    )


def little_unicast_lost(case: Complaint) -> Found | None:
    """Find unicast loss that is far smaller than the multicast loss."""
    outweighed = set(_minor_unicast_loss(case))
    lost = [result for result in _lossy_unicast(case) if result in outweighed]
    worst = max((result.loss_percent for result in lost), default=0)
    peers = names(result.peer for result in lost)
    return found(
        f"{worst}% of the unicast from {peers} was also lost, but multicast loss was much higher", lost
    )


def _lossy_unicast(case: Complaint) -> list[ProbeFigures]:
    figures = case.all(ProbeFigures)
    return [
        result
        for result in figures
        if result.cast is Cast.UNICAST and result.received and result.loss >= GOOD_LOSS
    ]


def _minor_unicast_loss(case: Complaint) -> list[ProbeFigures]:
    """Return the unicast results whose loss is much lower than the multicast loss.

    A small unicast loss is compared with the worst multicast loss of any pair.
    """
    related = [pair.unicast for pair in case.pairs if pair.unicast is not None and pair.unicast_good]
    worst = max((pair.multicast.loss for pair in case.cut_off), default=0.0)
    little = [result for result in _lossy_unicast(case) if result.loss <= min(LITTLE_LOSS, worst / OUTWEIGHS)]
    return [*related, *little]


def lost_at_speed(case: Complaint) -> Found | None:
    """Find steady partial multicast loss in a fast test without unicast loss at the same rate."""
    pairs = [pair for pair in case.failing if pair.steady and pair.unicast and asked_often(pair.multicast)]
    return found(_steady_loss(pairs, "throughout a high-rate test"), of_pairs(pairs))


def lost_all_along(case: Complaint) -> Found | None:
    """Find steady partial multicast loss in a slow test."""
    pairs = [pair for pair in case.failing if pair.steady and not asked_often(pair.multicast)]
    seen = any(pair.shape is Shape.SCATTERED for pair in pairs)
    alike = len(pairs) > 1 or all(pair.multicast.loss <= LITTLE_LOSS for pair in pairs)
    return found(_steady_loss(pairs, "throughout the test"), of_pairs(pairs) if seen or alike else ())


def _steady_loss(pairs: Sequence[Pair], when: str) -> str:
    losses = sorted(pair.multicast.loss_percent for pair in pairs) or [0]
    share = f"{losses[0]}" if losses[0] == losses[-1] else f"{losses[0]} to {losses[-1]}"
    return f"{share}% of the multicast from {path(pairs)} was lost {when}; {_describe_unicast(pairs)}"


def only_unicast_shown(case: Complaint) -> Found | None:
    """Detect that the input is an excerpt from the middle of a run that has only unicast replies."""
    with_multicast = {(pair.node, pair.peer) for pair in case.pairs}
    alone = [
        result
        for result in case.all(ProbeFigures)
        if result.skipped
        and result.cast is Cast.UNICAST
        and (result.where, result.peer) not in with_multicast
    ]
    first = min((result.skipped + 1 for result in alone), default=0)
    text = (
        f"the input starts at reply {first} and contains only a few unicast replies from "
        f"{names(result.peer for result in alone)}"
    )
    return found(text, alone)


def on_and_off(case: Complaint) -> Found | None:
    """Find pairs whose multicast stopped and resumed."""
    pairs = case.only_multicast_lost(Shape.ON_AND_OFF)
    return found(
        f"multicast from {path(pairs)} stopped and later resumed; {_describe_unicast(pairs)}", of_pairs(pairs)
    )


def scattered(case: Complaint) -> Found | None:
    """Find sporadic multicast loss where unicast was also lost or was not tested."""
    pairs = [
        pair
        for pair in case.pairs
        if pair.shape is Shape.SCATTERED and (pair.unicast is None or pair.unicast.loss >= GOOD_LOSS)
    ]
    return found(f"multicast from {path(pairs)} was lost sporadically", of_pairs(pairs))


def came_late(case: Complaint) -> Found | None:
    """Find pairs whose multicast began to arrive late."""
    pairs = case.only_multicast_lost(Shape.BEGAN_LATE)
    text = f"multicast from {path(pairs)} started to arrive {seconds(pairs)} and then continued without loss"
    return found(text, of_pairs(pairs))


def two_sides(case: Complaint) -> Found | None:
    """Detect that the nodes form sets that receive multicast only from each other."""
    sides = case.sides()
    if not sides:
        return None
    members = "; ".join(names(side) for side in sides)
    return found(
        f"the nodes form partitions that receive multicast only internally: {members}", of_pairs(case.failing)
    )


def all_came_for_long(case: Complaint) -> Found | None:
    """Detect that all multicast arrived for longer than any switch's membership interval."""
    lasted_s = _lasted_s(case)
    if not case.pairs or len(case.complete) < len(case.pairs) or lasted_s is None or lasted_s < AGES_S[1]:
        return None
    return found(f"there was no multicast loss for {lasted_s:.0f} s", of_pairs(case.complete))


def all_came_shortly(case: Complaint) -> Found | None:
    """Detect a loss-free run that ended before memberships age out, with no known querier."""
    lasted_s = _lasted_s(case)
    if not case.pairs or len(case.complete) < len(case.pairs) or case.queriers:
        return None
    if lasted_s is None or lasted_s >= AGES_S[1]:
        return None
    ages = f"memberships take {MEMBERSHIP_S:.0f} s to expire"
    if lasted_s >= MEMBERSHIP_S:
        ages = "memberships take 300 s to expire on some switches"
    return found(f"the test lasted only {lasted_s:.0f} s, and {ages}", of_pairs(case.complete))


def _lasted_s(case: Complaint) -> float | None:
    """Return the duration of the longest run, or None if unknown."""
    known = [pair.multicast.lasted_s for pair in case.pairs if pair.multicast.lasted_s is not None]
    return max(known, default=None)


def nothing_failed(case: Complaint) -> Found | None:
    """Detect that no pair lost multicast."""
    complete = case.complete
    return (
        found("there was no multicast loss", of_pairs(complete)) if len(complete) == len(case.pairs) else None
    )


def one_is_deaf(case: Complaint) -> Found | None:
    """Find a node that lost multicast from all peers while the other nodes lost none."""
    if len(case.nodes) < 2:
        return None
    for node in case.nodes:
        own = case.of_node(node)
        others = [pair for pair in case.pairs if pair.node != node]
        if all(pair.cut for pair in own) and all(pair.whole for pair in others):
            text = f"{node or 'one node'} lost multicast from {names(pair.peer for pair in own)}"
            return found(f"{text}, while {names(pair.node for pair in others)} had no loss", of_pairs(own))
    return None


def one_is_mute(case: Complaint) -> Found | None:
    """Find a peer whose multicast all reporting nodes lost while they lost no other multicast."""
    peers = tuple(dict.fromkeys(pair.peer for pair in case.pairs))
    for peer in peers:
        matching = case.of_peer(peer)
        others = [pair for pair in case.pairs if pair.peer != peer]
        if len(matching) < 2 or not others:
            continue
        if all(pair.cut for pair in matching) and all(pair.whole for pair in others):
            text = f"{names(pair.node for pair in matching)} lost multicast from {peer}"
            return found(f"{text}, but not from any other node", of_pairs(matching))
    return None


def one_report_lost_all(case: Complaint) -> Found | None:
    """Detect that the only reporting node lost multicast from all peers, but received some at first."""
    if len(case.nodes) != 1 or len(case.cut_off) < 2 or len(case.cut_off) < len(case.pairs):
        return None
    if all(pair.shape is Shape.NEVER for pair in case.pairs):
        return None
    node = case.nodes[0] or "the tested node"
    return found(f"{node} lost multicast from all other nodes", of_pairs(case.failing))


def stopped_at_one(case: Complaint) -> Found | None:
    """Detect that multicast stopped at only one of several reporting nodes."""
    pairs = [pair for pair in case.only_multicast_lost(Shape.STOPPED, Shape.SOME_LOST) if pair.cut]
    at = {pair.node for pair in pairs}
    if len(at) != 1 or len(case.nodes) < 2:
        return None
    return found(f"multicast stopped only on {pairs[0].node}", of_pairs(pairs))


def stopped_though_queried(case: Complaint) -> Found | None:
    """Detect that multicast stopped although a querier is present."""
    pairs = [pair for pair in case.only_multicast_lost(Shape.STOPPED, Shape.SOME_LOST) if pair.cut]
    if not case.queriers or not pairs:
        return None
    queriers = names(querier.address for querier in case.queriers)
    text = f"multicast from {path(pairs)} stopped although a querier is present ({queriers})"
    return found(text, (*of_pairs(pairs), *case.queriers))


def never_came_to_one_node(case: Complaint) -> Found | None:
    """Detect that the only reporting node has several peers and received multicast from none."""
    pairs = case.only_multicast_lost(Shape.NEVER)
    if len(case.nodes) != 1 or len(pairs) < 2 or len(pairs) < len(case.pairs):
        return None
    return found(
        f"no multicast was delivered from {path(pairs)}; {_describe_unicast(pairs)}", of_pairs(pairs)
    )


def never_came_to_anybody(case: Complaint) -> Found | None:
    """Detect that at least two nodes reported and none of them received multicast."""
    pairs = case.only_multicast_lost(Shape.NEVER)
    if len(case.nodes) < 2 or len(pairs) < len(case.pairs):
        return None
    text = f"no node received any multicast (tested from {path(pairs)}); {_describe_unicast(pairs)}"
    return found(text, of_pairs(pairs))


def never_came_to_the_one(case: Complaint) -> Found | None:
    """Detect that there is only one pair and it received no multicast."""
    pairs = case.only_multicast_lost(Shape.NEVER)
    if len(case.pairs) != 1:
        return None
    return found(f"no multicast was delivered from {path(pairs)}", of_pairs(pairs))


def some_multicast_came(case: Complaint) -> Found | None:
    """Find pairs that received any multicast."""
    pairs = [pair for pair in case.pairs if pair.multicast.received]
    return found(f"multicast was delivered from {path(pairs)}", of_pairs(pairs))


def nothing_heard(case: Complaint) -> Found | None:
    """Find listeners that received nothing for their group."""
    listened = case.all(NothingHeard)
    return found(f"no datagrams were received for {names(listener.group for listener in listened)}", listened)


def never_came_in_ssm_range(case: Complaint) -> Found | None:
    """Find any-source joins of a group in 232/8 that received no multicast."""
    pairs = [
        pair
        for pair in case.only_multicast_lost(Shape.NEVER)
        if not pair.multicast.source_specific and _within(pair.multicast.group, _SSM)
    ]
    groups = names(pair.multicast.group for pair in pairs)
    return found(f"no datagrams were received for {groups} after an any-source join", of_pairs(pairs))


def other_groups_fail_too(case: Complaint) -> Found | None:
    """Find groups outside 232/8 that also received no multicast."""
    pairs = [
        pair
        for pair in case.only_multicast_lost(Shape.NEVER)
        if pair.multicast.group and not _within(pair.multicast.group, _SSM)
    ]
    groups = names(pair.multicast.group for pair in pairs)
    return found(f"no datagrams were received for {groups} either", of_pairs(pairs))


def group_is_link_local(case: Complaint) -> Found | None:
    """Find probes that used a link-local group, which switches must flood."""
    pairs = [pair for pair in case.pairs if _within(pair.multicast.group, _LOCAL)]
    return found(f"{names(pair.multicast.group for pair in pairs)} is in 224.0.0.0/24", of_pairs(pairs))


def group_is_alias(case: Complaint) -> Found | None:
    """Find probes whose group shares a MAC address with a group in 224.0.0.0/24."""
    pairs = [pair for pair in case.pairs if is_alias(pair.multicast.group)]
    groups = names(pair.multicast.group for pair in pairs)
    return found(f"{groups} maps to the same MAC address as a group in 224.0.0.0/24", of_pairs(pairs))


def is_alias(group: str) -> bool:
    """Return whether an IPv4 group outside 224.0.0.0/24 shares its MAC address with a group inside it."""
    address = _ipv4(group)
    return address is not None and address not in _LOCAL and not int(address) & _ALIAS_MASK


def _within(group: str, network: IPv4Network) -> bool:
    address = _ipv4(group)
    return address is not None and address in network


def _ipv4(text: str) -> IPv4Address | None:
    try:
        address = ip_address(text)
    except ValueError:
        return None
    return address if isinstance(address, IPv4Address) else None


def came_twice(case: Complaint) -> Found | None:
    """Find duplicate replies that are too frequent to be incidental."""
    duplicated = [
        result
        for result in case.all(ProbeFigures)
        if result.duplicates >= 2 and result.duplicates >= GOOD_LOSS * result.received
    ]
    count = sum(result.duplicates for result in duplicated)
    return found(
        f"{count} duplicate replies were received from {names(result.peer for result in duplicated)}",
        duplicated,
    )


def only_long_lost(case: Complaint) -> Found | None:
    """Detect that multicast of one size arrived while larger datagrams did not."""
    sized = [pair for pair in case.pairs if pair.multicast.size is not None]
    whole = [pair for pair in sized if pair.shape is Shape.COMPLETE]
    small = max((pair.multicast.size or 0 for pair in whole), default=0)
    lost = [
        pair
        for pair in sized
        if whole and pair.shape is not Shape.COMPLETE and (pair.multicast.size or 0) > small
    ]
    large = min((pair.multicast.size or 0 for pair in lost), default=0)
    return found(
        f"{small}-byte datagrams were delivered, but {large}-byte datagrams were lost", of_pairs(lost)
    )


def somebody_silent(case: Complaint) -> Found | None:
    """Find peers that did not respond at all."""
    silent = case.silent
    peers = names(silence.peer for silence in silent)
    unresponsive = [result for result in _no_unicast(case) if result not in _unicast_with_multicast(case)]
    if not silent:
        return found(
            f"{names(result.peer for result in unresponsive)} did not respond, even by unicast", unresponsive
        )
    refused = ": connection refused" if any(silence.refused for silence in silent) else ""
    return found(f"{peers} did not respond, even by unicast{refused}", (*silent, *unresponsive))


def only_multicast_came(case: Complaint) -> Found | None:
    """Find peers whose multicast arrived but whose unicast did not."""
    lost = [result for result in _no_unicast(case) if result in _unicast_with_multicast(case)]
    peers = names(result.peer for result in lost)
    return found(f"multicast replies were received from {peers}, but no unicast replies", lost)


def _no_unicast(case: Complaint) -> list[ProbeFigures]:
    figures = case.all(ProbeFigures)
    return [
        result for result in figures if result.cast is Cast.UNICAST and result.sent and not result.received
    ]


def _unicast_with_multicast(case: Complaint) -> list[ProbeFigures]:
    return [pair.unicast for pair in case.pairs if pair.unicast is not None and pair.multicast.received]


def silent_to_some_only(case: Complaint) -> Found | None:
    """Find peers that responded to one node but not to another."""
    missing = {silence.peer for silence in case.silent}
    answered = [
        pair for pair in case.pairs if pair.peer in missing and pair.unicast and pair.unicast.received
    ]
    peers, nodes = (names(pair.peer for pair in answered), names(pair.node for pair in answered))
    return found(f"{peers} responded to {nodes or 'another node'}", of_pairs(answered))
