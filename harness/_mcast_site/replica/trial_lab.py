"""The lab that stays open between the trials of a replica, and runs them in its process."""

import tempfile
from collections.abc import Sequence
from contextlib import ExitStack, closing
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import cast

from _mcast.engine.common.programs import Call, default_settings
from _mcast.engine.netns.replica.trial import Observation, Trial
from _mcast.engine.runner import backends
from _mcast.engine.runner.folder import claim
from _mcast.errors import LabError
from _mcast.files import write_atomically
from _mcast.plan.live_steps import LiveScenario
from _mcast.scenario.loader import load
from _mcast.testing.fixture.session import LabFailure, Session
lazy from _mcast.engine.netns.replica.execution import run_trial
from .budget import Budget

_EMPTY_LAB = """\
scenario: The lab whose process runs the trials of a replica
source: mcast diagnose
duration: 1s
network: {switches: {sw1: {profile: class-a}}, nodes: {n1: {on: sw1}}}
"""
_SECONDS_PER_HOST = 8.0
"""The real time that restoring a host and starting its daemon may take on a busy machine."""


class StalledError(LabError):
    """Raised when virtual time stops, because a daemon computes without a pause."""


class TrialLab:
    """Runs trials. The lab starts with the first trial, and starts again after a trial has ended it."""

    def __init__(self, backend: str, hosts: int, budget: Budget) -> None:
        self._budget = budget
        self._backend = backend
        self._setup_limit_s = _SECONDS_PER_HOST * hosts
        self._stack = ExitStack()
        self._session: Session | None = None

    def run(self, trial: Trial) -> Sequence[Observation]:
        """Run a trial. Raises StalledError, OutOfTimeError, LabError or HostError."""
        self._budget.check()
        if self._session is None or not self._session.is_usable:
            self.close()
            self._session = self._open()
        warm_ups_s = trial.warm_up_s * len(trial.stages)
        stages_s = sum(stage.limit_s for stage in trial.stages)
        call = Call(
            function=partial(run_trial, trial), duration_s=self._setup_limit_s + warm_ups_s + stages_s
        )
        try:
            observations = self._session.request(call)
        except LabFailure as error:
            problem, _, _ = str(error).partition(";")
            raise StalledError(problem) from error
        return cast("list[Observation]", observations)

    def close(self) -> None:
        """Tear the lab down and remove its folder."""
        self._stack.close()

    def _open(self) -> Session:
        """Start a minimal lab in a temporary folder. Each trial builds its own network in that process."""
        folder = Path(self._stack.enter_context(tempfile.TemporaryDirectory(prefix="mcast-replica-")))
        file = folder / "replica.scenario.yaml"
        write_atomically(file, _EMPTY_LAB)
        live = LiveScenario(variant=load(file).variants[0], at_rest=True)
        plan = replace(live.plan(), speed=1.0)
        settings = replace(default_settings(folder), stall_limit_s=self._setup_limit_s)
        session = Session(live, plan, backends.create(self._backend), claim(folder, "lab"), settings)
        return self._stack.enter_context(closing(session))
