"""Querier timers and counts derived from the query interval, max response time and robustness variable.

The formulas are the same as in ``QuerierConfig`` (RFC 2236 section 8, RFC 9776 section 8, RFC 9777 section
9). A switch profile also specifies the derived values. If one of the three base settings changes, the derived
values are recomputed, unless the scenario file sets them explicitly or the platform treats them as
independent. The functions have no side effects.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace

from .querier_config import QuerierConfig


def derived_values(querier: QuerierConfig) -> Mapping[str, float | int]:
    """Return the values that the RFCs derive from a querier's other settings, keyed by field name."""
    plain = replace(querier, startup_interval_s=None, startup_count=None, other_querier_interval_s=None)
    return {
        "startup_interval_s": plain.startup_query_interval_s,
        "startup_count": plain.startup_query_count,
        "other_querier_interval_s": plain.other_querier_present_interval_s,
        "last_member_count": plain.robustness,
    }


def update_derived(before: QuerierConfig, after: QuerierConfig, fixed: Collection[str]) -> QuerierConfig:
    """Return the querier configuration ``after`` with its derived timers and counts recomputed.

    Only values affected by a change since ``before`` are updated. Fields named in ``fixed`` are left
    unchanged. Counts of 0, which disable the queries, and None values, which are always derived, are also
    left unchanged.
    """
    then, now = derived_values(before), derived_values(after)
    moved = {
        name: value
        for name, value in now.items()
        if name not in fixed and value != then[name] and getattr(after, name)
    }
    return replace(after, **moved)  # type: ignore[arg-type]  # each value has its field's type
