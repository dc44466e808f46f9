"""The error for a lab that does not respond."""

from unittest.mock import Mock

import pytest

from _mcast.engine.common.programs import Advance
from _mcast.engine.runner.lockstep import _ChildConnection
from multicast_harness import LabError


def test_error_states_the_whole_timeout():
    connection = object.__new__(_ChildConnection)
    connection._socket = Mock(**{"sendall.side_effect": TimeoutError})
    connection._grace_s = 1.0
    with pytest.raises(LabError, match="within 3 s"):
        connection.exchange(Advance(duration_s=2.0))
    connection._socket.settimeout.assert_called_once_with(3.0)
