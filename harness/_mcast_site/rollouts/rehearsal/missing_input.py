"""The needs that the input does not decide, and for which a replica therefore tests only a guess."""

from _mcast.config.etc_hosts import HOSTS_FILE
from _mcast.text import abbreviate
from _mcast_site.changes.needs.assessment import Assessment, NeedResult, Pair
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.state import SiteState

_MAX_NAMED = 3


def guessed_pairs(assessment: Assessment) -> dict[str, set[Pair]]:
    """Return the senders and receivers whose path is not in the input, by the name of their need.

    A doubt about a rule does not count, because a lab loads the rule and decides it.
    """
    pairs: dict[str, set[Pair]] = {}
    for need in assessment.catalogue:
        for connection in need.connections:
            outcome = assessment.outcome(connection)
            if outcome.health is Health.UNKNOWN and outcome.place is None:
                pairs.setdefault(need.name, set()).add((connection.sender, connection.receiver))
    return pairs


def describe_missing_files(need: NeedResult, state: SiteState) -> str:
    """Name the nodes' files that would decide an unknown need. Return an empty string if none would."""
    nodes = [node for node in state.running if state.hosts[node].configuration is None]
    if need.pairs:
        nodes = [node for node in nodes if any(node in pair for pair in need.pairs)]
    if not nodes or need.place is not None:
        return ""
    text = f"the network configuration of {abbreviate(nodes, _MAX_NAMED)}"
    for host in state.hosts.values():
        for file in host.files:
            if file.path not in {"", HOSTS_FILE}:  # The missing nodes probably use the same network tool.
                return f"{text}, such as {nodes[0]}{file.path}"
    return text
