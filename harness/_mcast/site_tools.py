"""The only module of the harness that loads the site tools.

Each function imports its part on first use, so running a scenario normally loads none of them.
"""

lazy import click

lazy from _mcast_site.case.lab_inspector import LabInspector
lazy from _mcast_site.changes import advice
lazy from _mcast_site.cli import commands
lazy from .engine.common.inspection import HostInspector
lazy from .engine.runner.outcome import Outcome
lazy from .plan.types.model import Plan
lazy from .reporting.html.customer import Advice


def load_command(name: str) -> click.Command:
    """Return a subcommand of ``mcast`` that the site tools implement."""
    return commands.load_command(name)


def load_inspector() -> HostInspector:
    """Return the inspector that diagnoses the state of a lab's hosts."""
    return LabInspector()


def declared_advice(outcome: Outcome) -> tuple[Advice, Plan] | None:
    """Return the commands and the plan of the fix that a run's scenario file defines, or None."""
    return advice.declared_advice(outcome)


def advice_for(outcome: Outcome) -> tuple[Advice, Plan] | None:
    """Like ``declared_advice``, but search for a fix if the file defines none. Raises ScenarioError."""
    return advice.advice_for(outcome)
