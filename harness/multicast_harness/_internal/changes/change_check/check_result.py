"""The result of checking a configuration change, before the user's acceptances are applied."""

from __future__ import annotations

from dataclasses import dataclass

from multicast_harness._internal.assumptions import (
    Assumption,
)
from .cluster_check import ClusterComparison
from .comparison import NetworkComparison
from .hosts.boot_result import BootResult
from .line_diff import Unverified
from .losses import ConnectivityLoss
from .needs_check import NeedsComparison
from .rejections import Rejection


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
    boot: BootResult | None = None
