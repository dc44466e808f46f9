"""Resolves host names to IPv4 addresses with the collected copies of /etc/hosts and the output of getent.

Each IPv4 entry is one vote for the address of a name. ``host_addresses`` requires a unanimous vote, because
nodes that resolve a name differently have no common address for it. ``usual_addresses`` accepts a majority,
for callers that need an address even then.
"""

from collections import Counter
from collections.abc import Iterable

from _mcast.config.etc_hosts import HOSTS_FILE, parse_hosts
from ..bundles import Member


def host_addresses(members: Iterable[Member]) -> dict[str, str]:
    """Map host names to IPv4 addresses, for the names on which all entries agree."""
    addresses = {}
    for name, votes in _address_votes(members).items():
        if len(votes) == 1:
            addresses[name] = next(iter(votes))
    return addresses


def usual_addresses(members: Iterable[Member]) -> dict[str, str]:
    """Map each host name to the IPv4 address with the most entries. The first address wins a tie."""
    return {name: votes.most_common(1)[0][0] for name, votes in _address_votes(members).items()}


def _address_votes(members: Iterable[Member]) -> dict[str, Counter[str]]:
    votes: dict[str, Counter[str]] = {}
    for member in filter(_lists_hosts, members):
        for entry in parse_hosts(member.lines()):
            if entry.address.version == 4:
                votes.setdefault(entry.name, Counter())[str(entry.address)] += 1
    return votes


def _lists_hosts(member: Member) -> bool:
    return member.path == HOSTS_FILE or member.command.startswith("getent ")
