"""Lab tests need a host that can hold labs: where it cannot, they are skipped with the cure."""

import pytest

from _mcast.engine.kernels import cache
from _mcast.engine.netns import NetnsBackend
from _mcast.errors import HostError


@pytest.fixture(autouse=True, scope="session")
def _host_can_hold_labs():
    try:
        NetnsBackend().check_host()
    except HostError as error:
        pytest.skip(str(error))


@pytest.fixture(scope="session")
def kernel():
    """The kernel for virtual time."""
    try:
        return cache.find()
    except HostError as error:
        pytest.skip(str(error))
