"""Share the assessment of a state between the search, the prediction and the runbook."""

from collections.abc import Mapping
from functools import lru_cache

from _mcast_site.changes.needs.assessment import Assessment, NeedResult
from _mcast_site.changes.needs.state import SiteState


@lru_cache(maxsize=128)
def assessment_of(state: SiteState) -> Assessment:
    """Return the assessment of a state, with the results that earlier callers have computed.

    States are compared by identity. For a state that only one function uses, create an ``Assessment``.
    """
    return Assessment(state)


def is_link_need(name: str) -> bool:
    """Return whether the name of a need stands for a corosync link, as "link0" does."""
    return name.startswith("link")


def link_needs(needs: Mapping[str, NeedResult]) -> list[NeedResult]:
    """Return the results for the corosync links among the results for all needs."""
    return [need for name, need in needs.items() if is_link_need(name)]
