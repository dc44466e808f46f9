"""The path that explanations find through a plan's network if all of its links are up."""

from dataclasses import replace

from _mcast.analysis.explanation.network_state import NetworkState
from _mcast.analysis.explanation.path import path_between
from _mcast.analysis.observations.history import History
from _mcast.plan.types.model import Plan


def exits(plan: Plan, sender: str, receiver: str) -> tuple[tuple[str, str], ...]:
    """Return the egress (switch, port) pairs between two hosts, in path order."""
    links = tuple(replace(link, up=True, blocked=False) for link in plan.links)
    network = NetworkState(History((), replace(plan, links=links)))
    path = path_between(network, sender, receiver, 0.0)
    return tuple((link.near.device, link.near.port) for link in path[1:])
