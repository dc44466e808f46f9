"""The result of checking a configuration change, before the user's acceptances are applied."""

from collections.abc import Sequence
from dataclasses import dataclass

from _mcast.assumptions import Assumption
from ..needs.catalogue import QUORUM
from ..needs.end_state.guest_vlans import GUEST_VLANS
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
    deciding_default: Assumption | None = None
    """The unverified vendor default with whose alternative a loss of multicast does not occur."""

    def impaired_needs(self, losses: Sequence[ConnectivityLoss]) -> set[str]:
        """Return the names of the needs that fail a check other than their trace.

        ``losses`` lists the losses that the user has not accepted.
        """
        names = {rejection.need for rejection in self.rejections}
        # The need of the guests only compares the nodes, so it is met if they all lose a VLAN.
        if any(loss.vlans for loss in losses):
            names.add(GUEST_VLANS)
        for comparison in self.comparisons:
            if comparison.worse and comparison.network.is_cluster:
                names.add("link0")  # Only the first link is simulated.
            if comparison.fences_node:
                names.add(QUORUM)
        if self.cluster is not None and self.cluster.worse and not self.cluster.loses_only_paths:
            names.add(QUORUM)
        return names
