"""The stash key through which the sharding options reach the runner.

This module is loaded into every pytest run, so it imports only pytest.
"""

import pytest

lazy from ..testing.sharding.local_shard import LocalShard

PART_KEY: pytest.StashKey[LocalShard] = pytest.StashKey()
"""Config stash key for the shard of the selected scenarios that this machine runs.

The key is set only in a sharded session.
"""
