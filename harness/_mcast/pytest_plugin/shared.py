"""Definitions that the plugin's modules share.

This module is loaded into every pytest run, so it imports only pytest.
"""

from collections.abc import Callable

import pytest

lazy from .runner import Runner

REMARK = "remark"
"""The name of the pytest user property that holds a remark about a run, shown in the terminal summary."""
WARNING = "scenario_warning"
"""The name of the pytest user property that holds a warning about a scenario or its run."""
DURATION = "simulated_s"
"""The name of the pytest user property that holds the scenario time that a run has covered."""
CHOSEN_LAB = "chosen_lab"
"""The name of the pytest user property that holds the backend which ``auto`` has selected."""
BACKEND_SETTING = "harness_backend"
"""The name of the ini setting that provides the default of ``--harness-backend``."""
FAULT_CAUSE = "fault_cause"
"""The name of the pytest user property that holds the cause of a passing fault variant's symptom."""
CHANGE = "change"
"""The name of the pytest user property that holds the differences of a fix from its fault."""
RETRIES = "retries"
"""The name of the pytest user property that holds the number of retries of a run, if it was retried."""
FIXTURE = "mcast_lab"
"""The name of the fixture that provides a lab, and of the marker that describes the lab."""
CASE_FIXTURE = "_mcast_lab_case"
"""The name of the fixture that carries the backend and the seed of one run of a test."""
SEARCH_FIXTURE = "mcast_search"
"""The name of the fixture that runs a fault search, and of the marker that its tests receive."""
ASSUMPTIONS = "harness_assumptions"
"""The name of the test report attribute that holds a scenario's assumptions.

The assumptions are stored as plain data so that xdist can send them between processes.
"""
SKIP_REASON = "harness_skip_reason"
"""The name of the test report attribute that holds the reason why a scenario or a lab test was skipped."""
RUNNER_KEY: pytest.StashKey[Runner] = pytest.StashKey()
"""Config stash key for the session's runner."""
TOLD_KEY: pytest.StashKey[dict[str, None]] = pytest.StashKey()
"""Config stash key for the messages in the terminal summary, including those from xdist workers."""
START_KEY: pytest.StashKey[Callable[[], None]] = pytest.StashKey()
"""The item stash key for the callable that starts a test item's lab before pytest runs the item."""

IS_CALLED_KEY: pytest.StashKey[bool] = pytest.StashKey()
"""The item stash key that is set while the test function itself runs."""


def selected_backends(config: pytest.Config) -> list[str]:
    """Return the backends of the option or the ini setting, which override the key of a scenario.

    ``auto`` in the ini setting is not returned, because it applies only to scenarios without that key.
    """
    setting = config.getini(BACKEND_SETTING)
    return config.getoption("--harness-backend") or ([] if setting in {"", "auto"} else [setting])


def controls_lab(item: pytest.Item) -> bool:
    """Return whether an item uses one of the fixtures that open labs."""
    return not {FIXTURE, SEARCH_FIXTURE}.isdisjoint(getattr(item, "fixturenames", ()))


def tell(config: pytest.Config, *sentences: str) -> None:
    """Add messages to the terminal summary, ignoring duplicates and empty strings."""
    config.stash.setdefault(TOLD_KEY, {}).update(dict.fromkeys(filter(None, sentences)))
