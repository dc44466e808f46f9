"""The hooks that only sessions with ``--harness-real-switch`` need."""

from dataclasses import replace

import pytest

from ..engine.common.real_switch import RealSwitch
from ..engine.runner.real_switch import check_one_configuration
from ..scenario.source.duration import parse_argument
from .items import ScenarioItem

_OPTION = "--harness-real-switch"


class RealSwitchPlugin:
    """Adds the user's real switch to the selected scenarios."""

    def __init__(self, config: pytest.Config) -> None:
        if config.getoption("numprocesses", None):
            raise pytest.UsageError(f"{_OPTION}: parallel workers cannot share a real switch; use -n 0")
        listen = config.getoption("--harness-listen-first")
        try:
            self._switch = RealSwitch.parse(
                config.getoption(_OPTION),
                allow_other_hosts=config.getoption("--harness-allow-other-hosts"),
                listen_s=None if listen is None else parse_argument(listen),
            )
        except ValueError as error:
            raise pytest.UsageError(f"{_OPTION}: {error}") from None

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        """Check the selection, and update the requests of its scenarios."""
        scenarios = [item for item in session.items if isinstance(item, ScenarioItem)]
        try:
            check_one_configuration((item.request.plan for item in scenarios), self._switch.name)
        except ValueError as error:
            raise pytest.UsageError(f"{_OPTION}: {error}") from None
        for item in scenarios:
            item.request = replace(item.request, real_switch=self._switch)
