"""Summarises the cause of a datagram's loss from a list of reasons.

The reasons lead from a switch's forwarding decision back through its snooping tables, membership reports and
queries. All reasons are shown as evidence. The code that finds a reason also marks its role, because only
that code knows whether the records prove the reason. A *root cause* is a setting or event that started the
failure, and a *consequence* is the effect on a switch. Unmarked reasons are evidence only.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from .rules import in_brackets
lazy from .network_state import NetworkState


@dataclass(frozen=True, slots=True, kw_only=True)
class Reason:
    """A line of evidence that is the root cause of a datagram's loss, or its consequence for a switch."""

    text: str
    statement: str
    """The wording to use in the summary of the explanation."""
    is_root_cause: bool
    includes_effect: bool = False
    is_certain: bool = True
    """Whether the records prove the effect. A lossy link, for example, may not have lost the messages."""
    is_transient: bool = False
    """Whether the cause ends by itself, such as a host's wait for the next query."""

    def __str__(self) -> str:
        return self.text


Evidence = Reason | str
"""A line of evidence. A plain string has no role in the summary."""


def root_cause(text: str, rule: str = "", *, statement: str = "", includes_effect: bool = False) -> Reason:
    """Append the citation for ``rule`` to ``text``, and mark the result as a root cause.

    The summary of the explanation uses ``statement``, or ``text`` if no statement is given. Set
    ``includes_effect`` if the statement already describes the effect, so that the summary does not repeat the
    effect.
    """
    cited = text + in_brackets(rule)
    return Reason(
        text=cited, statement=statement or text, is_root_cause=True, includes_effect=includes_effect
    )


def possible_cause(text: str, *, statement: str = "") -> Reason:
    """Mark a fault as a root cause whose effect the run's records do not prove."""
    return replace(root_cause(text, statement=statement), is_certain=False)


def transient_cause(text: str, *, statement: str = "", includes_effect: bool = False) -> Reason:
    """Mark a root cause that can explain only a short loss."""
    return replace(root_cause(text, statement=statement, includes_effect=includes_effect), is_transient=True)


def is_certain(reasons: Iterable[Evidence]) -> bool:
    """Return whether none of the reasons is merely a possible cause."""
    return all(reason.is_certain for reason in reasons if isinstance(reason, Reason))


def is_transient(reasons: Iterable[Evidence]) -> bool:
    """Return whether the last root cause among the reasons can explain only a short loss."""
    causes = [reason for reason in reasons if isinstance(reason, Reason) and reason.is_root_cause]
    return bool(causes) and causes[-1].is_transient


def consequence(text: str, rule: str = "", *, statement: str) -> Reason:
    """Return ``text`` with its citation, marked as the consequence of a root cause.

    The root cause appears later in the same list of reasons.
    """
    return Reason(text=text + in_brackets(rule), statement=statement, is_root_cause=False)


def root_causes(network: NetworkState, reasons: Iterable[Evidence]) -> str:
    """Return the root causes among the given reasons, formatted as sentences.

    Return an empty string if no reason is marked as a root cause.
    """
    marked = (reason for reason in reasons if isinstance(reason, Reason))
    return sentences(network, *(reason.statement for reason in marked if reason.is_root_cause))


def cause_of_drop(network: NetworkState, decision: str, reasons: Sequence[Evidence]) -> str:
    """State why a switch drops a datagram: the root causes, followed by their most direct consequence.

    If ``reasons`` contains no root cause, state the switch's ``decision`` and add that the cause is unknown.
    """
    marked = [reason for reason in reasons if isinstance(reason, Reason)]
    causes = [reason for reason in marked if reason.is_root_cause]
    effects = [reason.statement for reason in marked if not reason.is_root_cause]
    if not causes:
        return sentences(network, decision, *effects[-1:], "the run's records do not show the root cause")
    if not effects or causes[-1].includes_effect:
        return root_causes(network, causes)
    link = "As a result," if is_certain(causes) else "This may be why"
    return f"{root_causes(network, causes)} {link} {effects[-1]}."


def sentences(network: NetworkState, *clauses: str) -> str:
    """Join the non-empty clauses as sentences. A name or an address at the start is not capitalised."""
    return " ".join(_sentence(network, clause) for clause in dict.fromkeys(clauses) if clause)


def _sentence(network: NetworkState, clause: str) -> str:
    word = clause.partition(" ")[0]
    if word.isalpha() and word not in network.device_names and word not in network.plan.port_names:
        clause = clause[0].upper() + clause[1:]
    return clause if clause.endswith(".") else f"{clause}."
