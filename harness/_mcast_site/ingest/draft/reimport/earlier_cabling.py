"""Reuses the physical connections from an earlier draft scenario when a changed configuration is imported."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast_site.model.cabling import Cabling, Candidate
from _mcast_site.model.descriptions import Certainty
from ..attachment_points import AttachmentPoint, in_vlan
from ..model import NodeCable


def node_cables(places: Sequence[AttachmentPoint], ends: Sequence[tuple[str, str]]) -> Iterator[NodeCable]:
    """Yield the physical links of a node, for reuse in a later draft.

    ``ends`` lists the switch ports to which the current draft attaches the node.
    """
    for switch, port in ends:
        own = [place for place in places if place.switch == switch]
        exact = [place for place in own if place.name == port]
        in_lag = [place for place in own if place.lag is not None and port in place.lag.members]
        if candidates := exact or in_lag:
            yield NodeCable(switch=switch, port=port, why=candidates[0].why, interface=candidates[0].said)


def kept_ports(
    earlier: Sequence[NodeCable],
    found: Sequence[Candidate],
    *,
    node: str,
    cabling: Cabling,
    vlan: int | None,
) -> tuple[AttachmentPoint, ...]:
    """Return the earlier switch ports of a node, or nothing if a configuration change has moved its links.

    ``earlier`` lists the node's previous links, and ``found`` lists the ports that the new input associates
    with the node. A neighbour table can move a link to a new port. Port descriptions move a link only if none
    of the previous ports is still described as leading to the node, and a newly described port forwards the
    cluster's VLAN.
    """
    index, kept = cabling.index, []
    for cable in (cable for cable in earlier if cable.switch in index.devices):
        port = index.parsed(cable.switch, cable.port) if cable.port else None
        if port is None or not cabling.tables.contradicts(cable.switch, port, node):
            place = in_vlan(cabling, cabling.candidate(cable.switch, port, cable.why, cable.interface), vlan)
            kept.append(replace(place, is_certain=True))
    named = {place.group for place in found if place.certainty > Certainty.DOUBTFUL}
    is_still_named = any(place.group in named for place in kept)
    is_moved = bool(cabling.tables.leading_to(node)) or any(index.forwards(*end, vlan) for end in named)
    return () if is_moved and not is_still_named else tuple(kept)
