"""Format a comparison of two runs as text or data, with the first difference in detail.

This module performs no I/O.
"""

from collections.abc import Iterator
from typing import Any, assert_never

from _mcast.analysis.comparison.model import Agreement, Comparison, Difference
from _mcast.analysis.verdicts import phrases

_MORE_SHOWN = 3


def phrase(comparison: Comparison) -> str:
    """Return the result of a comparison as a suffix for the summary line: ``same result on model``."""
    match comparison.agreement:
        case Agreement.ALIKE:
            return f"same result on {comparison.right}"
        case Agreement.DIFFERENT:
            if comparison.quirk:
                return f"differs from {comparison.right} because of a known quirk"
            return f"differs unexpectedly from {comparison.right}"
        case Agreement.INCONCLUSIVE:
            return f"cannot be compared with {comparison.right}"
        case _:
            assert_never(comparison.agreement)


def lines(comparison: Comparison) -> tuple[str, ...]:
    """Return the details of a comparison as lines of text.

    The result is empty if the runs agree as expected.
    """
    return tuple(_lines(comparison))


def _lines(comparison: Comparison) -> Iterator[str]:
    left, right, first = comparison.left, comparison.right, comparison.first
    if first is not None:
        yield f"{left} and {right} first differ at {phrases.format_time(first.at_s)}: {first.hop}"
        yield from (f"    {line}" for line in _sides(comparison, first))
        for difference in comparison.differences[1 : 1 + _MORE_SHOWN]:
            sides = "; ".join(_sides(comparison, difference))
            yield f"    then at {phrases.format_time(difference.at_s)}: {difference.hop}: {sides}"
        if (more := len(comparison.differences) - 1 - _MORE_SHOWN) > 0:
            yield f"    and {phrases.count(more, 'more difference')}"
        yield f"    timing tolerance: {_tolerance(comparison)}"
        yield from (f"    {note}" for note in comparison.chance)
    yield from (f"{left} and {right} cannot be compared: {doubt}" for doubt in comparison.doubts)
    if comparison.quirk and first is not None:
        yield f"the scenario declares a quirk that explains the difference: {comparison.quirk}"
    elif comparison.quirk and not comparison.doubts:
        yield f"{left} and {right} agree, although the scenario declares a quirk: {comparison.quirk}"


def _sides(comparison: Comparison, difference: Difference) -> tuple[str, str]:
    return f"{comparison.left} {difference.left}", f"{comparison.right} {difference.right}"


def _tolerance(comparison: Comparison) -> str:
    tolerance = comparison.tolerance
    parts = ", ".join(f"{phrases.format_time(seconds)} because {why}" for seconds, why in tolerance.parts)
    return f"differences of up to {phrases.format_time(tolerance.seconds)} are ignored ({parts})"


def as_data(comparison: Comparison) -> dict[str, Any]:
    """Return the comparison as JSON-compatible data. Times are in scenario seconds."""
    return {
        "left": comparison.left,
        "right": comparison.right,
        "agreement": comparison.agreement.value,
        "quirk": comparison.quirk,
        "tolerance_s": round(comparison.tolerance.seconds, 3),
        "tolerance": [{"seconds": seconds, "why": why} for seconds, why in comparison.tolerance.parts],
        "partings": [_difference(difference) for difference in comparison.differences],
        "doubts": list(comparison.doubts),
        "chance": list(comparison.chance),
    }


def _difference(difference: Difference) -> dict[str, Any]:
    return {
        "subject": difference.subject.value,
        "at_s": difference.at_s,
        "until_s": difference.until_s,
        "hop": difference.hop,
        "hosts": list(difference.hosts),
        "left": difference.left,
        "right": difference.right,
    }
