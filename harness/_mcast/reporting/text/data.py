"""A run's verdicts as JSON data, for ``--json`` and other programs.

Keys may be added, but existing keys never change their meaning.
"""

from dataclasses import asdict
from typing import Any

from _mcast.analysis.explanation import Explanation, Hop, lines
from _mcast.analysis.verdicts.judge import overall
from _mcast.analysis.verdicts.model import Matrix, NodeFencing, Verdict, result_assumptions
from _mcast.plan.relevance import omitted_assumptions
from _mcast.plan.types.model import Plan


def as_json(plan: Plan, verdicts: tuple[Verdict, ...]) -> dict[str, Any]:
    """Return the result of a run as JSON-compatible data.

    Times are in scenario seconds. Each matrix row is a string with one symbol per receiver: ``#`` for
    everything received, ``+`` for some, ``.`` for nothing, and a space if the pair was not evaluated.
    """
    omitted = [assumption.as_data() for assumption in omitted_assumptions(plan)]
    return {
        "name": plan.name,
        "title": plan.title,
        "file": str(plan.file),
        "variant": plan.variant,
        "role": plan.role,
        "seed": plan.seed,
        "speed": plan.speed,
        "duration_s": plan.duration_s,
        "status": overall(verdicts).value,
        "expectations": [_verdict(verdict) for verdict in verdicts],
        "assumptions": [assumption.as_data() for assumption in result_assumptions(plan, verdicts)],
        **({"omitted_assumptions": omitted} if omitted else {}),
    }


def _verdict(verdict: Verdict) -> dict[str, Any]:
    where, first = verdict.expectation.where, verdict.first_wrong
    return {
        "file": str(where.file),
        "line": where.line,
        "text": where.text,
        "why": where.why,
        "status": verdict.status.value,
        "expected": verdict.expected,
        "got": verdict.got,
        "first_wrong": None if first is None else asdict(first),
        "cause": verdict.cause,
        "explanation": None if verdict.explanation is None else explanation_data(verdict.explanation),
        "machine": verdict.machine,
        "matrix": None if verdict.matrix is None else _matrix(verdict.matrix),
        **({"activity": list(verdict.activity)} if verdict.activity else {}),
        **_outages(verdict),
    }


def _outages(verdict: Verdict) -> dict[str, Any]:
    """Return the JSON fields that are specific to cluster verdicts: notes, longest pause and fencing."""
    data: dict[str, Any] = {"notes": list(verdict.notes)} if verdict.notes else {}
    if verdict.longest_pause_s is not None:
        data["longest_pause_s"] = round(verdict.longest_pause_s, 3)
    if verdict.fencing:
        data["fencing"] = [fencing_data(found) for found in verdict.fencing]
    return data


def fencing_data(found: NodeFencing) -> dict[str, Any]:
    """Return the fencing outcome for one node as JSON-compatible data."""
    times = {"from_s": found.from_s, "outage_s": found.outage_s, "margin_s": found.margin_s}
    return {
        "node": found.node,
        "state": found.state.value,
        **{key: None if value is None else round(value, 3) for key, value in times.items()},
        "reset_s": None if found.reset_s is None else [round(at_s, 3) for at_s in found.reset_s],
        "text": found.text,
    }


def explanation_data(found: Explanation) -> dict[str, Any]:
    """Return the explanation of a datagram's delivery as JSON-compatible data.

    The ``lines`` key contains the text of the explanation as shown in a report.
    """
    return {
        "stream": found.stream,
        "group": found.group,
        "sender": found.sender,
        "receiver": found.receiver,
        "at_s": found.at_s,
        "delivered": found.delivered,
        "summary": found.summary,
        "hops": [_hop(hop) for hop in found.hops],
        "lines": list(lines(found)),
    }


def _hop(hop: Hop) -> dict[str, Any]:
    return {
        "kind": hop.kind.value,
        "device": hop.device,
        "port": hop.port,
        "passes": hop.passes,
        "why": hop.why,
        "rule": hop.rule,
        "because": list(hop.because),
        "knew": hop.knew,
        "unknown": hop.unknown,
    }


def _matrix(matrix: Matrix) -> dict[str, Any]:
    return {
        "senders": list(matrix.senders),
        "receivers": list(matrix.receivers),
        "rows": ["".join(cell.value for cell in row) for row in matrix.rows],
        "wrong": [list(pair) for pair in matrix.wrong],
    }
