"""Plans from a few lines of the language, and what the model makes of them."""

import textwrap
from pathlib import Path

from _mcast.analysis.observations.history import History
from _mcast.analysis.observations.model import Ended, Record
from _mcast.engine.model.simulation import Simulation
from _mcast.plan.build import build
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import load


def plan_of(folder: Path, text: str, variant: str = "") -> Plan:
    """The plan of a scenario that is written here; of its only variant unless another is named."""
    file = folder / "written.scenario.yaml"
    file.write_text(textwrap.dedent(text), encoding="utf-8")
    variants = load(file).variants
    return build(next(one for one in variants if variant in (one.name, "")))


def records_of(plan: Plan) -> tuple[Record, ...]:
    """Everything that the model records, as a run's file would end."""
    records: list[Record] = []
    Simulation(plan, records.append).run()
    records.append(Ended(at_s=plan.duration_s, status="complete"))
    return tuple(records)


def history_of(plan: Plan) -> History:
    """The model's records, indexed."""
    return History(records_of(plan), plan)
