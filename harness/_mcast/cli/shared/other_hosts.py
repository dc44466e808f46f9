"""The user's confirmation that test traffic may be sent to a switch on which other hosts are present."""

import sys
from collections.abc import Callable

import click

from _mcast.engine.netns.external.survey import ALLOW_OTHER_HOSTS, Survey
from .heartbeat import HEARTBEAT

allow_other_hosts_option = click.option(
    ALLOW_OTHER_HOSTS,
    is_flag=True,
    help="Send test traffic to the real switch even if other hosts are present, which it could disturb.",
)


def can_prompt() -> bool:
    """Return whether the user can answer a prompt."""
    return sys.stdin.isatty() and sys.stderr.isatty()


def confirmation(allowed: bool) -> Callable[[Survey], bool]:
    """Return the ``confirm`` callback of a survey. ``allowed`` is the value of the option."""

    def confirm(survey: Survey) -> bool:
        if allowed or not can_prompt():
            return allowed
        question = "Test traffic can interrupt their multicast for several minutes. Continue?"
        with HEARTBEAT.muted():
            return click.confirm(f"{survey.describe()}\n{question}", err=True)

    return confirm
