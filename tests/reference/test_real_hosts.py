"""The model against hosts that Debian's ifupdown2 has configured.

benchmarks/agreement/real_hosts.py runs many more.
"""

import pytest

from _mcast.engine.kernels import cache
from _mcast.errors import HostError
from support.reference import cases, comparison, machine, networks

HOST_PAIRS = {f"hosts pve{a} pve{b}" for a in (1, 2, 3) for b in (1, 2, 3) if a != b}


@pytest.fixture(scope="module")
def measure():
    try:
        kernel = cache.find()
    except HostError as error:
        pytest.skip(str(error))
    if not machine.IFUPDOWN2.exists():
        pytest.skip("ifupdown2 has not been unpacked; fix: run .ci/unpack ifupdown2")
    return lambda network: machine.run_cached(kernel, networks.job(network), machine.CACHE / "reference")[
        "missed"
    ]


@pytest.mark.slow
def test_a_querier_in_another_vlan_stops_the_cluster_as_predicted(measure, tmp_path):
    network = cases.TABLE["querier-in-other-vlan"]
    real = measure(network)
    assert {pair for pair, lost in real.items() if lost and "guests20" not in pair} == HOST_PAIRS
    assert all(260 <= real[pair][0] <= 280 and real[pair][-1] == 599 for pair in HOST_PAIRS)
    assert comparison.differences(network, real, comparison.predict(network, tmp_path)) == []


@pytest.mark.slow
def test_generated_bridges_with_queriers_on_active_backup_bonds_deliver_as_predicted(measure, tmp_path):
    network = cases.generate(44)
    assert {(host.uplink, host.options) for host in network.hosts} == {("active-backup", (cases.QUERIER,))}
    real = measure(network)
    assert any(real.values())
    assert not all(real.values())
    assert comparison.differences(network, real, comparison.predict(network, tmp_path)) == []


def lost_from(start_s, *pairs):
    return {pair: [*range(start_s, 600, 2)] if pair in pairs else [] for pair in sorted(HOST_PAIRS)}


@pytest.mark.parametrize(
    ("row", "predicted", "differing"),
    [
        ("no-querier", lost_from(276, "hosts pve1 pve2"), 0),
        ("no-querier", lost_from(300, "hosts pve1 pve2"), 1),
        ("no-querier", lost_from(200, "hosts pve1 pve2"), 1),
        ("no-querier", lost_from(260), 1),
        ("no-querier", lost_from(260, "hosts pve2 pve1"), 2),
        ("own-querier", lost_from(260, "hosts pve2 pve1"), 0),
    ],
)
@pytest.mark.slow
def test_only_timer_noise_and_the_outcome_of_an_election_are_tolerated(row, predicted, differing):
    real = lost_from(261, "hosts pve1 pve2")
    assert len(comparison.differences(cases.TABLE[row], real, predicted)) == differing
