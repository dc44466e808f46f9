"""The result of checking a configuration change, before the user's acceptances are applied."""

from __future__ import annotations

from dataclasses import dataclass

from multicast_harness._internal.assumptions import (
    Assumption,
)
from multicast_harness._internal.changes.change_check.cluster_check import (
    ClusterComparison,
)
from multicast_harness._internal.changes.change_check.comparison import NetworkComparison
from multicast_harness._internal.changes.change_check.line_diff import Unverified
from multicast_harness._internal.changes.change_check.losses import ConnectivityLoss
from multicast_harness._internal.changes.change_check.needs_check import (
    NeedsComparison,
)
from multicast_harness._internal.changes.change_check.rejections import (
    Rejection,
)


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckResult:
    """The outcome of checking a configuration change.

    ``skipped_vlans`` lists the VLANs that also change but were not checked because the caller selected
    another VLAN.
    """

    comparisons: tuple[NetworkComparison, ...]
    rejections: tuple[Rejection, ...]
    unverified: tuple[Unverified, ...]
    assumptions: tuple[Assumption, ...]
    skipped_vlans: tuple[int, ...]
    notes: tuple[str, ...]
    cluster: ClusterComparison | None = None
    losses: tuple[ConnectivityLoss, ...] = ()
    needs: NeedsComparison | None = None
