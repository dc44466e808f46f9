"""Checks for links that deliver packets in only one direction."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from _mcast.algorithms import group_by
from _mcast_site.diagnosis.cause_types import FaultSite
from _mcast_site.diagnosis.cluster_ports import ClusterPorts
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.diagnosis.findings import RuleFinding
from _mcast_site.diagnosis.graded_findings import shell
from _mcast_site.facts.hosts import KnetLink
from _mcast_site.facts.names import join_names
from ..hosts.host_paths import ring_paths
from ..hosts.link_directions import Delivery, LinkDirection, link_directions


def find_one_way_loss(case: FactIndex) -> Iterator[RuleFinding]:
    """Find kronosnet links that lose all packets in one direction, and the node that these links share."""
    directions = case.derived(link_directions)
    lost: dict[int, list[LinkDirection]] = {}
    for direction, delivery in directions.items():
        if delivery is Delivery.NONE and directions.get(direction.reverse()) is Delivery.ALL:
            lost.setdefault(direction.link, []).append(direction)
    for link, found in lost.items():
        senders = group_by(found, lambda direction: direction.sender)
        receivers = group_by(found, lambda direction: direction.receiver)
        groups = receivers if len(receivers) < len(senders) else senders
        for group in groups.values():
            yield _finding(case, str(link), group)


def _finding(case: FactIndex, link: str, lost: Sequence[LinkDirection]) -> RuleFinding:
    first = lost[0]
    senders, receivers = join_names(item.sender for item in lost), join_names(item.receiver for item in lost)
    if len(lost) == 1:
        site = FaultSite(host=first.sender, peer=first.receiver, link=link)
        title = f"link {link} fails only in the direction from {senders} to {receivers}"
        parts = f"{_equipment(case, senders, link)}, and {_equipment(case, receivers, link)}"
    elif senders == first.sender:
        site, parts = FaultSite(host=senders, link=link), _equipment(case, senders, link)
        title = (
            f"the packets that {senders} sends on link {link} are lost although it receives from {receivers}"
        )
    else:
        site, parts = FaultSite(host=receivers, link=link), _equipment(case, receivers, link)
        title = f"{receivers} receives nothing on link {link} although its packets reach {senders}"
    name_of = case.traffic.name_of
    ends = {(name_of(end.where), name_of(end.peer)): end for end in case.all(KnetLink) if end.link == link}
    near, far = ends[first.sender, first.receiver], ends[first.receiver, first.sender]
    node = case.traffic.node(first.sender)
    return RuleFinding(
        text=(
            f"on link {link}, {first.sender} received {near.pings_received} pings from {first.receiver}, but "
            f"only {near.pongs_received} replies to its own {near.pings_sent} pings"
        ),
        facts=(near, far),
        site=site,
        title=title,
        command=shell("tcpdump -c 20 -ni any src host {}", (node and node.address(link)) or "ADDRESS"),
        at=f"on {first.sender} and on {first.receiver}",
        tells=(
            f"if the packets leave {first.sender} and do not reach {first.receiver}, check {parts}; "
            "otherwise a route or a filter on one of the nodes drops them"
        ),
        remedy=f"check {parts}, and replace the part that fails in one direction",
    )


def _equipment(case: FactIndex, node: str, link: str) -> str:
    """Name the parts that connect a node to its switch on a link, as far as they are known."""
    cards: list[str] = []
    for path in ring_paths(case):
        if (case.traffic.name_of(path.host.name), path.link) == (node, link):
            cards += (card.name for card in path.stack if not path.host.lower(card))
    ports: list[str] = []
    for entry in case.derived(ClusterPorts).attachments:
        if entry.is_exact and (entry.node, entry.link) == (node, link):
            ports += (f"{port.name} on {switch}" for switch, port in entry.ends)
    adapter = f"{join_names(cards)} on {node}" if cards else node
    return f"the transceiver and cable of {adapter} and its switch port {join_names(ports)}".rstrip()
