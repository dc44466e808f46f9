"""Evaluation of the ``duplicates`` bound of a delivery expectation."""

from __future__ import annotations

from dataclasses import replace

from multicast_harness._internal.plan.types.model import UNBOUNDED, ExpectDelivery, ExpectMatrix
from ..observations.history import History
from . import phrases
from .finding import Finding
from .model import Status
from .pairs import Pair, select


def with_duplicates(
    finding: Finding, history: History, expectation: ExpectDelivery | ExpectMatrix
) -> Finding:
    """Add the check of duplicates to the finding about losses, if the expectation has such a bound."""
    if expectation.duplicates is None:
        return finding
    least, most = expectation.duplicates
    finding = replace(finding, expected=f"{finding.expected}, with {_format_bounds(least, most)}")
    pairs = select(history, expectation.subject).pairs
    excess = [pair for pair in pairs if pair.duplicated() > most]
    if isinstance(expectation, ExpectMatrix):  # a pair that must receive nothing cannot have duplicates
        listed = dict(expectation.hears)
        pairs = tuple(pair for pair in pairs if pair.receiver in listed.get(pair.sender, ()))
    wrong = excess or [pair for pair in pairs if pair.duplicated() < least]
    if finding.status is Status.FAILED or not wrong:
        return finding
    worst = max(wrong, key=Pair.duplicated)
    amount = "too many" if excess else "too few"
    return replace(
        finding,
        status=Status.FAILED,
        got=describe_duplicates(worst),
        conclusion=f'Stream "{worst.stream.name}" has {amount} duplicate datagrams.',
        only_lost=not excess,
    )


def describe_duplicates(pair: Pair) -> str:
    """State how many datagrams of a pair arrived more than once."""
    return (
        f"{pair.receiver} received {pair.duplicated()} of {phrases.count(pair.judged, 'datagram')} from "
        f"{pair.sender} more than once"
    )


def _format_bounds(least: int, most: int) -> str:
    if most == 0:
        return "no duplicates"
    if most == UNBOUNDED:
        return f"at least {phrases.count(least, 'duplicate')} per pair"
    lower = "" if least == most else f"{least} to "
    return f"{lower}{phrases.count(most, 'duplicate')} per pair"
