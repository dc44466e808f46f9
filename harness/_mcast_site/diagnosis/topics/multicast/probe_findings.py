"""Diagnostic checks on the statistics of probe tools.

Each check returns a finding or None, and can serve as evidence for any fault cause.
"""

from __future__ import annotations

from collections.abc import Sequence
from ipaddress import IPv4Address, IPv4Network

from _mcast.net.addresses import try_parse
from _mcast.net.protocols.probes.cast import AnswerCast
from _mcast_site.diagnosis.fact_index import FactIndex, ProbePair, is_high_rate
from _mcast_site.diagnosis.findings import (
    RuleFinding,
    facts_of_pairs,
    format_path,
    format_transition_time,
    make_finding,
)
from _mcast_site.facts.names import join_names
from _mcast_site.facts.patterns import (
    DOMINANT_LOSS_RATIO,
    EXPIRY_RANGE_S,
    MEMBERSHIP_S,
    MINOR_LOSS,
    NEGLIGIBLE_LOSS,
    LossShape,
    ProbeFigures,
)
from _mcast_site.facts.probes import NothingHeard

_SSM = IPv4Network("232.0.0.0/8")
_LOCAL = IPv4Network("224.0.0.0/24")
_ALIAS_MASK = 0x007FFF00
"""A mask for the bits of an IPv4 group address that map to its MAC address, excluding the last octet.

RFC 1112 section 6.4 defines the mapping.
"""


def _stopped_at_expiry(pair: ProbePair) -> bool:
    turned_s = pair.pattern.turned_s
    return turned_s is not None and EXPIRY_RANGE_S[0] <= turned_s <= EXPIRY_RANGE_S[1]


def find_stop_at_membership_expiry(case: FactIndex) -> RuleFinding | None:
    """Find probe results in which multicast stopped at about the time when snooping memberships age out."""
    pairs = [pair for pair in case.only_multicast_lost(LossShape.STOPPED) if _stopped_at_expiry(pair)]
    return make_finding(_stopped(pairs), facts_of_pairs(pairs))


def find_delivery_for_one_interval(case: FactIndex) -> RuleFinding | None:
    """Find probe results that suggest that multicast stopped after about one membership interval.

    The check applies if the stop time is unknown, and estimates that time from the number of multicast
    replies received.
    """
    pairs = [pair for pair in case.only_multicast_lost(LossShape.SOME_LOST) if _stopped_at_expiry(pair)]
    text = (
        f"multicast {format_path(pairs)} was received for only "
        f"{format_transition_time(pairs).removeprefix('after ')} in total"
    )
    return make_finding(f"{text}; {_describe_unicast(pairs)}", facts_of_pairs(pairs))


def has_probed_expiry(case: FactIndex) -> bool:
    """Return whether a probe lost its multicast after about one membership interval."""
    return bool(find_stop_at_membership_expiry(case) or find_delivery_for_one_interval(case))


def find_stop_at_other_time(case: FactIndex) -> RuleFinding | None:
    """Find probe results in which multicast stopped at a time that matches no typical membership timeout."""
    pairs = [pair for pair in case.only_multicast_lost(LossShape.STOPPED) if not _stopped_at_expiry(pair)]
    return make_finding(_stopped(pairs), facts_of_pairs(pairs))


def _stopped(pairs: Sequence[ProbePair]) -> str:
    return (
        f"multicast {format_path(pairs)} stopped {format_transition_time(pairs)}; {_describe_unicast(pairs)}"
    )


def _describe_unicast(pairs: Sequence[ProbePair]) -> str:
    """Describe how well unicast was delivered between the given pairs of nodes."""
    tested = [pair.unicast for pair in pairs if pair.unicast is not None]
    if not tested:
        return "unicast was not tested"
    good = all(unicast.loss < NEGLIGIBLE_LOSS for unicast in tested)
    return "there was no unicast loss" if good else "there was little unicast loss"


def find_total_loss(case: FactIndex) -> RuleFinding | None:
    """Find probe results in which a node received unicast but no multicast from a peer."""
    pairs = case.only_multicast_lost(LossShape.NEVER)
    return make_finding(
        f"no multicast was delivered {format_path(pairs)}; {_describe_unicast(pairs)}",
        facts_of_pairs(pairs),
    )


def find_total_loss_on_some_pairs(case: FactIndex) -> RuleFinding | None:
    """Find node/peer pairs that received no multicast while other pairs did receive multicast."""
    pairs = case.only_multicast_lost(LossShape.NEVER)
    if not any(pair.multicast.received for pair in case.pairs):
        return None
    return make_finding(
        f"no multicast was delivered {format_path(pairs)}, but multicast from other nodes was received",
        facts_of_pairs(pairs),
    )


def find_total_loss_from_one_peer(case: FactIndex) -> RuleFinding | None:
    """Detect that a node received no multicast from exactly one of its peers.

    The check applies only if a single node reported probe statistics.
    """
    pairs = case.only_multicast_lost(LossShape.NEVER)
    if len(case.nodes) != 1 or len(pairs) != 1 or len(case.pairs) == 1 or len(case.pairs_with_outage) > 1:
        return None
    return make_finding(
        f"{pairs[0].peer} is the only node from which no multicast was received", facts_of_pairs(pairs)
    )


def find_unicast_loss(case: FactIndex) -> RuleFinding | None:
    """Find partial unicast loss that is comparable to the multicast loss."""
    outweighed = set(_minor_unicast_loss(case))
    lost = [result for result in _lossy_unicast(case) if result not in outweighed]
    worst = max((result.loss_percent for result in lost), default=0)
    return make_finding(
        f"up to {worst}% of the unicast from {join_names(result.peer for result in lost)} was also lost", lost
    )


def find_minor_unicast_loss(case: FactIndex) -> RuleFinding | None:
    """Find unicast loss that is far smaller than the multicast loss."""
    outweighed = set(_minor_unicast_loss(case))
    lost = [result for result in _lossy_unicast(case) if result in outweighed]
    worst = max((result.loss_percent for result in lost), default=0)
    peers = join_names(result.peer for result in lost)
    return make_finding(
        f"{worst}% of the unicast from {peers} was also lost, but multicast loss was much higher", lost
    )


def _lossy_unicast(case: FactIndex) -> list[ProbeFigures]:
    return [
        result
        for result in case.all(ProbeFigures)
        if result.cast is AnswerCast.UNICAST and result.received and result.loss >= NEGLIGIBLE_LOSS
    ]


def _minor_unicast_loss(case: FactIndex) -> list[ProbeFigures]:
    """Return the unicast probe results whose loss is much lower than the multicast loss.

    If the unicast loss is small, it is compared with the highest multicast loss of any node/peer pair.
    """
    related = [pair.unicast for pair in case.pairs if pair.unicast is not None and pair.unicast_good]
    worst = max((pair.multicast.loss for pair in case.pairs_with_outage), default=0.0)
    little = [
        result
        for result in _lossy_unicast(case)
        if result.loss <= min(MINOR_LOSS, worst / DOMINANT_LOSS_RATIO)
    ]
    return [*related, *little]


def find_loss_at_high_rate(case: FactIndex) -> RuleFinding | None:
    """Find steady partial multicast loss in a high-rate probe run that shows no comparable unicast loss."""
    pairs = [
        pair
        for pair in case.failing
        if pair.has_steady_loss and pair.unicast and is_high_rate(pair.multicast)
    ]
    return make_finding(_steady_loss(pairs, "throughout a high-rate test"), facts_of_pairs(pairs))


def find_steady_loss(case: FactIndex) -> RuleFinding | None:
    """Find steady partial multicast loss in a probe run with a low request rate."""
    pairs = [pair for pair in case.failing if pair.has_steady_loss and not is_high_rate(pair.multicast)]
    seen = any(pair.shape is LossShape.SCATTERED for pair in pairs)
    alike = len(pairs) > 1 or all(pair.multicast.loss <= MINOR_LOSS for pair in pairs)
    return make_finding(
        _steady_loss(pairs, "throughout the test"), facts_of_pairs(pairs) if seen or alike else ()
    )


def _steady_loss(pairs: Sequence[ProbePair], when: str) -> str:
    losses = sorted(pair.multicast.loss_percent for pair in pairs) or [0]
    share = f"{losses[0]}" if losses[0] == losses[-1] else f"{losses[0]} to {losses[-1]}"
    return f"{share}% of the multicast {format_path(pairs)} was lost {when}; {_describe_unicast(pairs)}"


def find_unicast_only_excerpt(case: FactIndex) -> RuleFinding | None:
    """Detect that the input is an excerpt from the middle of a probe run and contains only
    unicast replies.
    """
    with_multicast = {(pair.node, pair.peer) for pair in case.pairs}
    alone = [
        result
        for result in case.all(ProbeFigures)
        if result.skipped
        and result.cast is AnswerCast.UNICAST
        and (result.where, result.peer) not in with_multicast
    ]
    first = min((result.skipped + 1 for result in alone), default=0)
    text = (
        f"the input starts at reply {first} and contains only a few unicast replies from "
        f"{join_names(result.peer for result in alone)}"
    )
    return make_finding(text, alone)


def find_intermittent_outages(case: FactIndex) -> RuleFinding | None:
    """Find probe results in which multicast stopped and later resumed."""
    pairs = case.only_multicast_lost(LossShape.ON_AND_OFF)
    return make_finding(
        f"multicast {format_path(pairs)} stopped and later resumed; {_describe_unicast(pairs)}",
        facts_of_pairs(pairs),
    )


def find_sporadic_loss(case: FactIndex) -> RuleFinding | None:
    """Find sporadic multicast loss where unicast was also lost or was not tested."""
    pairs = [
        pair
        for pair in case.pairs
        if pair.shape is LossShape.SCATTERED
        and (pair.unicast is None or pair.unicast.loss >= NEGLIGIBLE_LOSS)
    ]
    return make_finding(f"multicast {format_path(pairs)} was lost sporadically", facts_of_pairs(pairs))


def find_late_start(case: FactIndex) -> RuleFinding | None:
    """Find probe results in which multicast began to arrive late."""
    pairs = case.only_multicast_lost(LossShape.BEGAN_LATE)
    text = (
        f"multicast {format_path(pairs)} started to arrive "
        f"{format_transition_time(pairs)} and then continued without loss"
    )
    return make_finding(text, facts_of_pairs(pairs))


def find_partitions(case: FactIndex) -> RuleFinding | None:
    """Detect that the nodes are split into partitions, and receive multicast only within their partition."""
    sides = case.partitions()
    if not sides:
        return None
    members = "; ".join(join_names(side) for side in sides)
    return make_finding(
        f"the nodes form partitions that receive multicast only internally: {members}",
        facts_of_pairs(case.failing),
    )


def find_long_loss_free_run(case: FactIndex) -> RuleFinding | None:
    """Detect that a probe ran without multicast loss for longer than any switch's membership interval."""
    lasted_s = _loss_free_s(case)
    if lasted_s is None or lasted_s < EXPIRY_RANGE_S[1]:
        return None
    return make_finding(
        f"there was no multicast loss for {lasted_s:.0f} s", facts_of_pairs(case.loss_free_pairs)
    )


def find_short_loss_free_run(case: FactIndex) -> RuleFinding | None:
    """Detect a loss-free probe run that was too short for snooping memberships to age out.

    The check applies only if no querier is known.
    """
    lasted_s = _loss_free_s(case)
    if lasted_s is None or lasted_s >= EXPIRY_RANGE_S[1] or case.queriers:
        return None
    ages = f"memberships take {MEMBERSHIP_S:.0f} s to expire"
    if lasted_s >= MEMBERSHIP_S:
        ages = "memberships take 300 s to expire on some switches"
    return make_finding(
        f"the test lasted only {lasted_s:.0f} s, and {ages}", facts_of_pairs(case.loss_free_pairs)
    )


def _loss_free_s(case: FactIndex) -> float | None:
    """Return the duration of the longest probe run, or None if it is unknown or any run lost multicast."""
    if len(case.loss_free_pairs) < len(case.pairs):
        return None
    known = [pair.multicast.duration_s for pair in case.pairs if pair.multicast.duration_s is not None]
    return max(known, default=None)


def find_loss_free_run(case: FactIndex) -> RuleFinding | None:
    """Detect that no probe result shows multicast loss."""
    complete = case.loss_free_pairs
    return (
        make_finding("there was no multicast loss", facts_of_pairs(complete))
        if len(complete) == len(case.pairs)
        else None
    )


def find_node_not_receiving(case: FactIndex) -> RuleFinding | None:
    """Find a node that lost multicast from all peers while the other nodes had no loss."""
    if len(case.nodes) < 2:
        return None
    for node in case.nodes:
        own = case.pairs_for_node(node)
        others = [pair for pair in case.pairs if pair.node != node]
        if all(pair.has_outage for pair in own) and all(pair.is_loss_free for pair in others):
            text = f"{node or 'one node'} lost multicast from {join_names(pair.peer for pair in own)}"
            return make_finding(
                f"{text}, while {join_names(pair.node for pair in others)} had no loss", facts_of_pairs(own)
            )
    return None


def find_node_not_received(case: FactIndex) -> RuleFinding | None:
    """Find a peer whose multicast was lost at every reporting node, while multicast from all other peers
    arrived.
    """
    peers = tuple(dict.fromkeys(pair.peer for pair in case.pairs))
    for peer in peers:
        matching = case.pairs_for_peer(peer)
        others = [pair for pair in case.pairs if pair.peer != peer]
        if len(matching) < 2 or not others:
            continue
        if all(pair.has_outage for pair in matching) and all(pair.is_loss_free for pair in others):
            text = f"{join_names(pair.node for pair in matching)} lost multicast from {peer}"
            return make_finding(f"{text}, but not from any other node", facts_of_pairs(matching))
    return None


def find_outage_in_single_report(case: FactIndex) -> RuleFinding | None:
    """Detect that a node initially received some multicast and then lost multicast from all its peers.

    The check applies only if a single node reported probe results.
    """
    if (
        len(case.nodes) != 1
        or len(case.pairs_with_outage) < 2
        or len(case.pairs_with_outage) < len(case.pairs)
    ):
        return None
    if all(pair.shape is LossShape.NEVER for pair in case.pairs):
        return None
    node = case.nodes[0] or "the tested node"
    return make_finding(f"{node} lost multicast from all other nodes", facts_of_pairs(case.failing))


def _stopped_pairs(case: FactIndex) -> list[ProbePair]:
    return [pair for pair in case.pairs_with_outage if pair.shape in {LossShape.STOPPED, LossShape.SOME_LOST}]


def find_stop_on_one_node(case: FactIndex) -> RuleFinding | None:
    """Detect that several nodes reported probe statistics, and multicast stopped at only one of them.

    A node that never received multicast does not show that other memberships have survived.
    """
    pairs = _stopped_pairs(case)
    at = {pair.node for pair in pairs}
    receivers = {pair.node for pair in case.pairs if pair.shape is not LossShape.NEVER}
    if len(at) != 1 or len(receivers) < 2:
        return None
    return make_finding(f"multicast stopped only on {pairs[0].node}", facts_of_pairs(pairs))


def find_stop_despite_querier(case: FactIndex) -> RuleFinding | None:
    """Detect that multicast stopped although a querier is present."""
    pairs = _stopped_pairs(case)
    if not case.queriers or not pairs:
        return None
    queriers = join_names(querier.address for querier in case.queriers)
    text = f"multicast {format_path(pairs)} stopped although a querier is present ({queriers})"
    return make_finding(text, (*facts_of_pairs(pairs), *case.queriers))


def find_total_loss_in_single_report(case: FactIndex) -> RuleFinding | None:
    """Detect that a node with several peers received no multicast from any peer.

    The check applies only if a single node reported probe results.
    """
    pairs = case.only_multicast_lost(LossShape.NEVER)
    if len(case.nodes) != 1 or len(pairs) < 2 or len(pairs) < len(case.pairs):
        return None
    return find_total_loss(case)


def find_total_loss_on_all_nodes(case: FactIndex) -> RuleFinding | None:
    """Detect that at least two nodes reported probe statistics, and none of them received multicast."""
    pairs = case.only_multicast_lost(LossShape.NEVER)
    if len(case.nodes) < 2 or len(pairs) < len(case.pairs):
        return None
    text = f"no node received any multicast (tested {format_path(pairs)}); {_describe_unicast(pairs)}"
    return make_finding(text, facts_of_pairs(pairs))


def find_total_loss_on_single_pair(case: FactIndex) -> RuleFinding | None:
    """Detect that the probe results cover only one node and one peer, and that the node received no
    multicast.
    """
    pairs = case.only_multicast_lost(LossShape.NEVER)
    if len(case.pairs) != 1:
        return None
    return make_finding(f"no multicast was delivered {format_path(pairs)}", facts_of_pairs(pairs))


def find_delivered_multicast(case: FactIndex) -> RuleFinding | None:
    """Find probe results in which at least one multicast reply was received."""
    pairs = [pair for pair in case.pairs if pair.multicast.received]
    return make_finding(f"multicast was delivered {format_path(pairs)}", facts_of_pairs(pairs))


def find_listeners_without_data(case: FactIndex) -> RuleFinding | None:
    """Find listeners that received nothing for their group."""
    listened = case.all(NothingHeard)
    return make_finding(
        f"no datagrams were received for {join_names(listener.group for listener in listened)}", listened
    )


def find_total_loss_in_ssm_range(case: FactIndex) -> RuleFinding | None:
    """Find probes that used an any-source join for a group in the SSM range (232/8) and received no
    multicast.
    """
    pairs = [
        pair
        for pair in case.only_multicast_lost(LossShape.NEVER)
        if not pair.multicast.source_specific and _within(pair.multicast.group, _SSM)
    ]
    groups = join_names(pair.multicast.group for pair in pairs)
    return make_finding(
        f"no datagrams were received for {groups} after an any-source join", facts_of_pairs(pairs)
    )


def find_total_loss_outside_ssm_range(case: FactIndex) -> RuleFinding | None:
    """Find probes that used a group outside the SSM range (232/8) and received no multicast."""
    pairs = [
        pair
        for pair in case.only_multicast_lost(LossShape.NEVER)
        if pair.multicast.group and not _within(pair.multicast.group, _SSM)
    ]
    groups = join_names(pair.multicast.group for pair in pairs)
    return make_finding(f"no datagrams were received for {groups} either", facts_of_pairs(pairs))


def find_link_local_groups(case: FactIndex) -> RuleFinding | None:
    """Find probes that used a link-local group, which switches must flood."""
    pairs = [pair for pair in case.pairs if _within(pair.multicast.group, _LOCAL)]
    return make_finding(
        f"{join_names(pair.multicast.group for pair in pairs)} is in 224.0.0.0/24", facts_of_pairs(pairs)
    )


def find_link_local_aliases(case: FactIndex) -> RuleFinding | None:
    """Find probes whose group shares a MAC address with a group in 224.0.0.0/24."""
    pairs = [pair for pair in case.pairs if is_link_local_alias(pair.multicast.group)]
    groups = join_names(pair.multicast.group for pair in pairs)
    return make_finding(
        f"{groups} maps to the same MAC address as a group in 224.0.0.0/24", facts_of_pairs(pairs)
    )


def is_link_local_alias(group: str) -> bool:
    """Return whether an IPv4 group outside 224.0.0.0/24 has the same MAC address as a group in that range."""
    address = try_parse(IPv4Address, group)
    return address is not None and address not in _LOCAL and not int(address) & _ALIAS_MASK


def _within(group: str, network: IPv4Network) -> bool:
    address = try_parse(IPv4Address, group)
    return address is not None and address in network


def find_duplicates(case: FactIndex) -> RuleFinding | None:
    """Find duplicate replies that are too frequent to be incidental."""
    duplicated = [
        result
        for result in case.all(ProbeFigures)
        if result.duplicates >= 2 and result.duplicates >= NEGLIGIBLE_LOSS * result.received
    ]
    count = sum(result.duplicates for result in duplicated)
    return make_finding(
        f"{count} duplicate replies were received from {join_names(result.peer for result in duplicated)}",
        duplicated,
    )


def find_size_dependent_loss(case: FactIndex) -> RuleFinding | None:
    """Detect that small multicast datagrams arrived while larger datagrams were lost."""
    sized = [pair for pair in case.pairs if pair.multicast.size is not None]
    whole = [pair for pair in sized if pair.shape is LossShape.COMPLETE]
    small = max((pair.multicast.size or 0 for pair in whole), default=0)
    lost = [
        pair
        for pair in sized
        if whole and pair.shape is not LossShape.COMPLETE and (pair.multicast.size or 0) > small
    ]
    large = min((pair.multicast.size or 0 for pair in lost), default=0)
    return make_finding(
        f"{small}-byte datagrams were delivered, but {large}-byte datagrams were lost", facts_of_pairs(lost)
    )


def find_unresponsive_peers(case: FactIndex) -> RuleFinding | None:
    """Find peers that did not respond at all."""
    silent = case.unresponsive_peers
    unresponsive = [result for result in _no_unicast(case) if result not in _unicast_with_multicast(case)]
    peers = join_names(fact.peer for fact in silent or unresponsive)
    refused = ": connection refused" if any(silence.refused for silence in silent) else ""
    return make_finding(f"{peers} did not respond, even by unicast{refused}", (*silent, *unresponsive))


def find_multicast_without_unicast(case: FactIndex) -> RuleFinding | None:
    """Find peers whose multicast arrived but whose unicast did not."""
    lost = [result for result in _no_unicast(case) if result in _unicast_with_multicast(case)]
    peers = join_names(result.peer for result in lost)
    return make_finding(f"multicast replies were received from {peers}, but no unicast replies", lost)


def _no_unicast(case: FactIndex) -> list[ProbeFigures]:
    return [
        result
        for result in case.all(ProbeFigures)
        if result.cast is AnswerCast.UNICAST and result.sent and not result.received
    ]


def _unicast_with_multicast(case: FactIndex) -> list[ProbeFigures]:
    return [pair.unicast for pair in case.pairs if pair.unicast is not None and pair.multicast.received]


def find_partly_responsive_peers(case: FactIndex) -> RuleFinding | None:
    """Find peers that responded to one node but not to another."""
    missing = {silence.peer for silence in case.unresponsive_peers}
    answered = [
        pair for pair in case.pairs if pair.peer in missing and pair.unicast and pair.unicast.received
    ]
    peers, nodes = (join_names(pair.peer for pair in answered), join_names(pair.node for pair in answered))
    return make_finding(f"{peers} responded to {nodes or 'another node'}", facts_of_pairs(answered))
