"""The table of corosync keys decides what is run, copied and rejected."""

from pathlib import Path

import pytest

from _mcast.errors import ScenarioError
from _mcast.scenario.cluster_config.corosync_safety import unsafe_lines
from _mcast.scenario.cluster_config.read import read
from _mcast.scenario.cluster_config.redaction import without_secrets


def nested(key, value):
    *sections, name = key.split(".")
    return "".join(f"{section} {{\n" for section in sections) + f"{name}: {value}\n" + "}\n" * len(sections)


def test_dscp_key_of_newer_releases_may_be_run():
    assert unsafe_lines(nested("totem.ip_dscp", "cs6")) == ()


@pytest.mark.parametrize(
    "key",
    [
        "totem.key",
        "totem.keyfile",
        "totem.future_option",
        "quorum.expected_votes_tracking",
        "quorum.device.heuristics.exec_ping",
        "logging.logfile",
        "logging.*",
        "logging.logger_subsys.debug",
        "system.state_dir",
        "system.priority",
        "resources.watchdog_device",
        "nozzle.name",
        "uidgid.uid",
        "<cluster>.name",
    ],
)
def test_key_that_can_affect_the_host_is_not_run(key):
    assert key in dict(unsafe_lines(nested(key, "1"))).values()


@pytest.mark.parametrize(
    "key", ["totem.key", "totem.knet_key", "nozzle.name", "quorum.device.heuristics.exec_a", "quorum.name"]
)
def test_possible_secret_is_not_copied(key):
    assert "hunter" not in without_secrets(nested(key, "hunter"))


def test_logging_value_that_corosync_rejects_is_an_error():
    with pytest.raises(ScenarioError) as raised:
        read(nested("totem.version", "2") + nested("logging.debug", "yes"), Path("corosync.conf"))
    assert [problem.line for problem in raised.value.problems] == [5]
