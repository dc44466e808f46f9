"""A replica does not reproduce an observed ring that its fault prevents, whatever the timing of its run."""

from types import SimpleNamespace

import pytest

from _mcast_site.health.measurement import RunHealth
from _mcast_site.replica.cluster_runs import ClusterRuns
from _mcast_site.replica.cluster_scenario import Onset
from tests.unit.replica.cluster_paths import ADDRESSES, APPLICATION, PATHS
from tests.unit.replica.memberships import ALL, ALONE, SPLIT, WHOLE, observe

OUTDATED = observe(ALL, ALL, "n3")
"""A state in which n1 and n2 have not completed a new ring yet."""


@pytest.mark.parametrize(
    ("deaf_node", "states", "is_reproduced"),
    [
        ("n1", [WHOLE, OUTDATED], False),
        ("n1", [WHOLE, observe(ALL, "n2", "n3")], False),
        ("n1", [WHOLE, ALONE], False),
        ("n1", [ALONE], False),
        ("n3", [WHOLE, OUTDATED], True),
        ("n3", [WHOLE, SPLIT], True),
        ("n3", [ALONE], True),
        # A tracked connection can carry the token although new probes are lost.
        ("n1", [WHOLE, SPLIT], True),
    ],
)
def test_fault_must_permit_the_observed_ring(tmp_path, deaf_node, states, is_reproduced):
    runs = ClusterRuns(SimpleNamespace(application=APPLICATION), SPLIT, "model", tmp_path, None)
    runs.lost = [path for path in PATHS.values() if path.receiver == deaf_node]
    views = {node: frozenset(state.views[node] for state in states) for node in ADDRESSES}

    differences, is_compatible = runs._compare(RunHealth(symptom=states[-1], views=views), Onset())

    runs.close()
    assert is_compatible is is_reproduced
    assert differences or is_reproduced
