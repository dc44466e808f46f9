"""Find the nodes that an operator cannot reach with SSH."""

from collections.abc import Sequence
from functools import lru_cache
from itertools import product

from _mcast.net.wire.membership import Address
from .assessment import Assessment
from .catalogue import SSH, SSH_PORT
from .delivery import Connection, Health
from .state import SiteState


@lru_cache(maxsize=16)
def nodes_without_ssh(state: SiteState) -> tuple[str, ...]:
    """Return the nodes that have power, but whose management address no other node reaches.

    The input does not show where the operator connects from, so the other nodes stand in for that place.
    """
    nodes = [node for node in state.setting.nodes if node in state.powered_hosts]
    if SSH in state.setting.ignored or len(nodes) < 2:
        return ()
    assessment = Assessment(state)
    return tuple(node for node in nodes if not _is_reachable(assessment, node, nodes))


def _is_reachable(assessment: Assessment, node: str, nodes: Sequence[str]) -> bool:
    addresses = _login_addresses(assessment.state, node)
    if not addresses:
        return True  # Without an address, no connection can be traced, so no fault is reported.
    for address, peer in product(addresses, nodes):
        if peer == node:
            continue
        connection = Connection(sender=peer, receiver=node, destination=address, port=SSH_PORT)
        if assessment.outcome(connection).health is not Health.BROKEN:
            return True
    return False


def _login_addresses(state: SiteState, node: str) -> list[Address]:
    """Return a node's management address, or all of its addresses if the input does not single one out."""
    host = state.hosts[node]
    has_default_route = any(route.gateway and not route.destination.prefixlen for route in host.routes)
    management = state.management_address(node)
    if management is not None and (host.named_address or has_default_route):
        return [management]
    return [address.value.ip for address in host.addresses]
