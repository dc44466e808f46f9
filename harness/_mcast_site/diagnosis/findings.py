"""The result type of diagnosis rules, and helpers that format names and times for the result text."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TypedDict, Unpack

from _mcast.text import describe_paths
from ..facts.names import join_names
from ..facts.observation import Fact
from .cause_types import FaultSite
from .fact_index import ProbePair


@dataclass(frozen=True, slots=True, kw_only=True)
class RuleFinding:
    """The result of a diagnosis rule, with the facts that support the result.

    ``text`` is a sentence without a final full stop. ``title``, ``command``, ``at``, ``tells`` and ``remedy``
    replace the general wording of the cause, unless they are empty. ``commands`` applies the fix at the
    ``site``, and ``undo`` reverts it.
    """

    text: str
    facts: tuple[Fact, ...]
    site: FaultSite | None = None
    title: str = ""
    command: str = ""
    at: str = ""
    tells: str = ""
    remedy: str = ""
    commands: tuple[str, ...] = ()
    undo: tuple[str, ...] = ()


class _Details(TypedDict, total=False):
    site: FaultSite | None
    title: str
    command: str
    at: str
    tells: str
    remedy: str
    commands: tuple[str, ...]
    undo: tuple[str, ...]


def make_finding(text: str, facts: Iterable[Fact], **details: Unpack[_Details]) -> RuleFinding | None:
    """Return a diagnosis rule's finding with the given text and supporting facts.

    Return None if there are no supporting facts.
    """
    shown = tuple(facts)
    return RuleFinding(text=text, facts=shown, **details) if shown else None


def facts_of_pairs(pairs: Sequence[ProbePair]) -> tuple[Fact, ...]:
    """Return the unicast and multicast statistics of all the given probe results, as facts."""
    return tuple(fact for pair in pairs for fact in pair.facts)


def format_path(pairs: Sequence[ProbePair]) -> str:
    """Format senders and receivers as "from n2 and n3 to n1". Unknown receivers are omitted."""
    return describe_paths((pair.peer for pair in pairs), (pair.node for pair in pairs), join_names)


def format_transition_time(pairs: Sequence[ProbePair]) -> str:
    """Format when multicast stopped or began: "after 262 s", "after 261 to 270 s", or as a reply number."""
    times = sorted(pair.pattern.turned_s for pair in pairs if pair.pattern.turned_s is not None)
    if times:
        low, high = f"{times[0]:.0f}", f"{times[-1]:.0f}"
        return f"after {low} s" if low == high else f"after {low} to {high} s"
    turned = sorted(pair.pattern.turned for pair in pairs if pair.pattern.turned is not None)
    return f"after reply {turned[0]}" if turned else "at an unknown time"
