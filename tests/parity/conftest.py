"""Parity needs a host that can hold labs: where it cannot, its tests are skipped with the cure."""

import pytest

from _mcast.engine.netns import NetnsBackend
from _mcast.engine.runner.pool import Pool
from _mcast.errors import HostError
from .campaign import Campaign

collect_ignore_glob = ["regressions/*"]
"""Scenarios that are run here, in a lab and in the model, not as items of their own."""


@pytest.fixture(scope="session")
def campaign(tmp_path_factory):
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))
    with Pool(repeats=False) as pool:
        yield Campaign(pool, tmp_path_factory.mktemp("parity"))
