"""Compares the nodes' corosync authentication keys, of which an archive contains only a fingerprint.

Nodes with different keys cannot form a ring. The input does not show which key is intended, so the most
common key counts as correct. Of equally common keys, the first one in the input counts as correct.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from statistics import mode

from _mcast.assumptions import Assumption, AssumptionCode
from ..bundles import Member

_NODE_RECORD = "commands/node.json"
_FINGERPRINT = re.compile(r'"authkey_fingerprint": ?"(\w+)"')


def key_fingerprints(members: Iterable[Member]) -> dict[Member, str]:
    """Return the fingerprint of each collected host's key, by the file that records it."""
    fingerprints = {}
    for member in members:
        if member.item != _NODE_RECORD:
            continue
        if match := _FINGERPRINT.search(member.text()):
            fingerprints[member] = match[1]
    return fingerprints


def key_differences(members: Iterable[Member]) -> Iterator[Assumption]:
    """Yield an assumption for each node whose authentication key differs from the most common key."""
    fingerprints = key_fingerprints(members)
    correct = mode(fingerprints.values()) if fingerprints else None
    for member, fingerprint in fingerprints.items():
        if fingerprint != correct:
            reason = "this node has a different authentication key, but the model gives all nodes one key"
            yield AssumptionCode.CLUSTER_MISMATCH.assumption(file=member.name, reason=reason, subject="key")


def key_source(members: Iterable[Member], host: str) -> str:
    """Return the peer from which a host should copy its key, or an empty string if no peer's key is known.

    The host's own key is being replaced, so it has no vote. The first peer with the correct key is returned.
    """
    peers = {}
    for member, fingerprint in key_fingerprints(members).items():
        if member.host != host:
            peers[member.host] = fingerprint
    counts = Counter(peers.values())
    return max(peers, key=lambda peer: counts[peers[peer]], default="")
