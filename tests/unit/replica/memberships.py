"""The memberships that the nodes of a replicated cluster can have."""

from _mcast_site.health.symptom import Symptom, View
from tests.unit.replica.cluster_paths import ADDRESSES

ALL = "n1 n2 n3"


def observe(*memberships):
    groups = [frozenset(members.split()) for members in memberships]
    views = [View(members=group, count=len(group)) for group in groups]
    return Symptom(size=3, views=dict(zip(ADDRESSES, views, strict=True)))


WHOLE, SPLIT, ALONE = observe(ALL, ALL, ALL), observe("n1 n2", "n1 n2", "n3"), observe("n1", "n2", "n3")
