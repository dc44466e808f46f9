"""Fixtures for the tests of the cablings."""

import pytest

from tests.unit.changes.needs.cablings.sharing_cluster import SharingCluster
from tests.unit.changes.needs.three_nodes import Cluster


@pytest.fixture(scope="session")
def shared_cluster(tmp_path_factory) -> Cluster:
    """A healthy cluster, for tests that do not modify the loaded sites."""
    return SharingCluster(tmp_path_factory.mktemp("cluster"))
