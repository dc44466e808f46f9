"""Fixtures for the tests of the needs."""

import pytest

from tests.unit.changes.needs.sharing_cluster import SharingCluster
from tests.unit.changes.needs.three_nodes import CachingCluster, Cluster


@pytest.fixture
def cluster(tmp_path) -> Cluster:
    """A healthy cluster, whose files a test can edit."""
    return Cluster(tmp_path)


@pytest.fixture(scope="module")
def cached_cluster(tmp_path_factory) -> Cluster:
    """Like ``cluster``, for the tests of a module that do not modify the loaded sites."""
    return CachingCluster(tmp_path_factory.mktemp("cluster"))


@pytest.fixture(scope="session")
def shared_cluster(tmp_path_factory) -> Cluster:
    """Like ``cached_cluster``, but the versions also share the files and the parsed form of equal devices."""
    return SharingCluster(tmp_path_factory.mktemp("cluster"))
