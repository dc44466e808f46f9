"""Convert options from Mininet's command line to a plan, through a generated scenario."""

import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import yaml

from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from _mcast.plan.types.model import Plan


def plan_of(**written: object) -> Plan:
    """Build a plan from scenario file settings that are given as keyword arguments.

    If the settings are invalid, print the error messages and exit.
    """
    scenario = {"scenario": "a Mininet network", "source": "mn", "traffic": {}, "expect": [], **written}
    with TemporaryDirectory() as folder:
        path = Path(folder) / "mininet.scenario.yaml"
        path.write_text(yaml.safe_dump(scenario), encoding="utf-8")
        try:
            (plan,) = build_all(path)
        except ScenarioError as error:
            sys.exit("\n".join(problem.message for problem in error.problems))
    return plan
