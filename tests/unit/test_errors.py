"""Errors cross from a lab's process to its parent whole, whatever their constructors take."""

import errno
import pickle
from pathlib import Path

import pytest

from _mcast.engine.netns.linux.netlink import NotificationsLostError, RefusedError
from _mcast.engine.runner.backends import UnknownBackendError
from _mcast.errors import (
    ExitCode,
    HarnessError,
    HostError,
    HostRefusedError,
    LabError,
    Problem,
    RuleRejectedError,
    ScenarioError,
)

PROBLEM = Problem(file=Path("a.scenario.yaml"), line=3, column=1, message="is wrong")


@pytest.mark.parametrize(
    "error",
    [
        LabError("waited 10 s"),
        HostError("nft is not installed", "apt-get install nftables"),
        HostRefusedError("the link was refused", "load the module"),
        RuleRejectedError("the rule was refused"),
        ScenarioError((PROBLEM,)),
        UnknownBackendError("netsn"),
        NotificationsLostError("lost"),
        RefusedError("the kernel refused it", errno.EOPNOTSUPP, 2, "a newer kernel"),
    ],
    ids=lambda error: type(error).__name__,
)
def test_errors_survive_pickling(error: HarnessError) -> None:
    error.add_note("while running it")
    found = pickle.loads(pickle.dumps(error))

    assert type(found) is type(error)
    assert str(found) == str(error)
    assert vars(found) == vars(error)
    assert found.exit_code is error.exit_code


def test_kernel_rejection_is_host_error_with_hint() -> None:
    refused = RefusedError("the kernel refused it", errno.EOPNOTSUPP, needs="a newer kernel")

    assert refused.exit_code is ExitCode.HOST_CANNOT
    assert str(refused) == "the kernel refused it; fix: a newer kernel"
    assert (
        RefusedError("x", errno.ENOMEM, needs="a newer kernel").cure
        == "free some memory, or use a smaller lab"
    )
