"""The shipped scenarios and what the model makes of each, which several tests look at: computed once."""

from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from _mcast.analysis.observations.model import Record
from _mcast.plan.types.model import Plan
from support.scenarios.bundled import PLANS
from support.scenarios.predicted import records_of


@cache
def records(name: str) -> tuple[Record, ...]:
    """What the model records of a plan, by the plan's name."""
    return records_of(PLANS[name])


def together(plan: Plan) -> pytest.MarkDecorator:
    """Brings tests of one file to one process, which then has the records already."""
    return pytest.mark.xdist_group(f"predicted: {plan.file.name}")


def by_plan(wanted: Callable[[Plan], bool]) -> list[Any]:
    """A parameter for each plan that is wanted."""
    return [pytest.param(plan, marks=together(plan), id=name) for name, plan in PLANS.items() if wanted(plan)]


def folder_of_plans(case: dict[str, Any]) -> Path:
    """Return the topic folder of a case from ``by_file``, so that the slice of a sweep has every topic."""
    return case["plans"][0].file.parent


def by_file(name: Callable[[Path], str], wanted: Callable[[Plan], bool] = lambda plan: True) -> list[Any]:
    """A parameter for each file: those of its plans that are wanted, if there are any."""
    found: dict[Path, list[Plan]] = {}
    for plan in filter(wanted, PLANS.values()):
        found.setdefault(plan.file, []).append(plan)
    return [pytest.param(plans, marks=together(plans[0]), id=name(file)) for file, plans in found.items()]
