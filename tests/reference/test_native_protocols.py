"""Routers against FRR, and planned trees against Linux bridges. The benchmarks run many more cases."""

import pytest

from _mcast.engine.kernels import cache
from _mcast.errors import HostError
from benchmarks.agreement import failover_times, last_hop_routers

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def _require_kernel():
    try:
        cache.find()
    except HostError as error:
        pytest.skip(str(error))


@pytest.mark.parametrize("seed", [3, 6, 8], ids=["any-source-in-ssm", "link-flap", "queries-blocked"])
def test_router_forwards_the_same_datagrams_as_frr(tmp_path, seed):
    if not last_hop_routers.PIMD.exists():
        pytest.skip("FRR is not installed; fix: run .ci/install frr")
    agrees, description = last_hop_routers.compare(tmp_path, seed)
    assert agrees, description


@pytest.mark.parametrize("seed", [100, 101], ids=["switch-link", "host-link"])
def test_tree_with_unequal_timers_blocks_as_long_as_linux_bridges(tmp_path, seed):
    _, agrees, description = failover_times.compare(tmp_path, seed)
    assert agrees, description
