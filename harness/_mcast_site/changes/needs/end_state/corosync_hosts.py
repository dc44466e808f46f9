"""The requirements of corosync on its own host, which show only at a restart or after a failure."""

from collections.abc import Iterator

from _mcast.config.cluster import Transport
from _mcast.config.etc_hosts import HOSTS_FILE, parse_hosts
from ..assessment import Assessment
from ..catalogue import link_connections
from ..delivery import Connection, ConnectionOutcome, Health
from ..state import SiteState, link_addresses


def own_token_outcomes(assessment: Assessment) -> Iterator[tuple[str, ConnectionOutcome]]:
    """Yield each node that has a firewall, and whether it receives the token that it sends to itself.

    With udp and udpu, a node that is alone sends the token to its own ring address. Unless the token arrives,
    the node never leaves its old membership. Kronosnet delivers that token without the IP stack.
    """
    state = assessment.state
    for node in state.running:
        config = state.resolved_running(node)
        if config.transport is Transport.KNET or state.firewall(node) is None:
            continue
        for number, address in link_addresses(config, node).items():
            if address is not None:
                to_itself = Connection(sender=node, receiver=node, source=address, destination=address)
                token, *_ = link_connections(to_itself, config, number)
                yield node, assessment.tracer.evaluate_loopback(token)


def name_outcomes(old: SiteState, state: SiteState) -> Iterator[tuple[str, str, ConnectionOutcome]]:
    """Yield each member with each ring name, and whether it resolves the name. Corosync exits otherwise."""
    for node in state.running:
        resolved = _listed_names(state, node)
        if node in old.running:
            # Corosync runs in OLD, so DNS resolves the ring names that /etc/hosts lacks there.
            resolved |= _ring_names(old, node) - _listed_names(old, node)
        for name in sorted(_ring_names(state, node)):
            outcome = ConnectionOutcome()
            if name not in resolved:
                reason = f"no /etc/hosts of {node} in the input contains {name}; does DNS resolve it there?"
                outcome = ConnectionOutcome(Health.UNKNOWN, reason)
            yield node, name, outcome


def _ring_names(state: SiteState, node: str) -> set[str]:
    names: set[str] = set()
    for entry in state.files[node].nodes:
        names.update(name for _, name in entry.names_by_link)
    return names


def _listed_names(state: SiteState, node: str) -> set[str]:
    names: set[str] = set()
    for file in state.hosts[node].files:
        if file.path == HOSTS_FILE:
            names.update(entry.name for entry in parse_hosts(file.text.split("\n")))
    return names
