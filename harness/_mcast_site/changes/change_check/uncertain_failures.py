"""Name the unverified vendor default on which a failure rests."""

from collections.abc import Sequence

from _mcast.assumptions import Assumption
from _mcast.engine.batch.coordinator import Batch
from ..needs.cablings.snooping import deciding_default
from ..needs.cablings.stated_multicast import lost_connections
from ..needs.state import SiteState
from .comparison import NetworkComparison
from .needs_check import NeedsCheck


def default_behind_outage(state: SiteState) -> Assumption | None:
    """Return a default with whose alternative the cluster's lost multicast would arrive, or None."""
    return None if lost_connections(state.without_snooping()) else deciding_default(state)


def default_behind_failure(
    needs: NeedsCheck | None, comparisons: Sequence[NetworkComparison], batch: Batch, *, require_healthy: bool
) -> Assumption | None:
    """Return a default that decides a failed corosync link, or else the first regression, or None."""
    if needs is not None:
        fails = any(link.is_faulty and (link.is_worse or require_healthy) for link in needs.comparison.links)
        if fails and (default := default_behind_outage(needs.new)):
            return default
    return next((comparison.deciding_default(batch) for comparison in comparisons if comparison.worse), None)


def describe_deciding_default(default: Assumption | None) -> str:
    """Return a clause for a failed verdict that begins with a semicolon, or an empty string."""
    if default is None:
        return ""
    value = f'{default.parameter("profile")} has "{default.parameter("reversed_by")}"'
    remedy = "measure it with mcast calibrate, or state it with --profile"
    if default.parameter("setting") == "learn_router_from_zero":
        remedy += "; a Linux bridge avoids it with multicast_query_use_ifaddr 1 and multicast_router 2"
    return f"; an unverified default decides this loss: multicast arrives if {value} ({remedy})"
