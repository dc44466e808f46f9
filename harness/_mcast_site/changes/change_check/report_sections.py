"""The sections of a ``mcast check-change`` report about rejections, losses and simulations."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from _mcast.text import abbreviate
from _mcast_site.model.vlan_ranges import format_vlans
from .blame import Culprit
from .cluster_check import ClusterComparison
from .comparison import NetworkComparison
from .line_diff import GUESTS_TITLE
from .listings import responsible_lines
from .losses import ConnectivityLoss
from .network_report import comparison_lines, format_subtitle
from .rejections import Rejection

MAX_LISTED = 20
_MAX_CUT_OFF = 5


@dataclass(frozen=True, slots=True, kw_only=True)
class ReportSection:
    """The section of a ``mcast check-change`` report that covers one VLAN or one set of equivalent VLANs.

    ``title`` never contains text from the input files.
    """

    title: str
    lines: tuple[str, ...]
    is_failed: bool
    responsible: tuple[Culprit, ...]


def rejection_sections(rejections: Sequence[Rejection]) -> list[ReportSection]:
    """Return one section for each title, in which each reason appears once."""
    by_title: dict[str, dict[str, list[Culprit]]] = {}
    for rejection in rejections:
        by_title.setdefault(rejection.title, {}).setdefault(rejection.reason, []).extend(
            rejection.responsible
        )
    sections = []
    for title, by_reason in by_title.items():
        lines, responsible = [], []
        for reason, culprits in by_reason.items():
            lines.append(f"{'cut off' if title == GUESTS_TITLE else 'invalid'}: {reason}")
            lines += responsible_lines(culprits)
            responsible += culprits
        sections.append(
            ReportSection(title=title, lines=tuple(lines), is_failed=True, responsible=tuple(responsible))
        )
    return sections


def cluster_section(cluster: ClusterComparison, *, is_failed: bool) -> ReportSection:
    """Return the section about the simulation of corosync."""
    lines = [f"worse: {problem}" for problem in cluster.worse]
    lines += cluster.remarks
    lines += responsible_lines(cluster.responsible)
    title = "Cluster links and quorum"
    return ReportSection(
        title=title, lines=tuple(lines), is_failed=is_failed, responsible=cluster.responsible
    )


def loss_section(title: str, losses: Sequence[ConnectivityLoss], *, is_failed: bool) -> ReportSection:
    """Return a section that lists losses of connectivity with their responsible lines."""
    lines = []
    for loss in losses[:MAX_LISTED]:
        lines.append(loss.reason)
        if loss.cut_off:
            lines.append(f"  cut off: {abbreviate(loss.cut_off, _MAX_CUT_OFF)}")
        lines += (f"  {line}" for line in responsible_lines(loss.responsible))
    if len(losses) > MAX_LISTED:
        lines.append(f"and {len(losses) - MAX_LISTED} more; use --json to list them")
    responsible = _distinct_culprits(losses) if is_failed else ()
    return ReportSection(title=title, lines=tuple(lines), is_failed=is_failed, responsible=responsible)


def _distinct_culprits(results: Sequence[ConnectivityLoss | NetworkComparison]) -> tuple[Culprit, ...]:
    culprits: list[Culprit] = []
    for result in results:
        culprits += result.responsible
    return tuple(dict.fromkeys(culprits))


def vlan_section(
    comparisons: Sequence[NetworkComparison], is_tolerated: Callable[[NetworkComparison], bool]
) -> ReportSection:
    """Combine the simulations of one VLAN, which may carry several corosync links as well as other hosts."""
    first, *others = comparisons
    title = format_vlans(first.network.vlans)
    if first.network.is_cluster:
        title += " (cluster)"
    lines = list(comparison_lines(first))
    for comparison in others:
        lines.append(f"{format_subtitle(comparison.network, first.network)}:")
        lines += (f"  {line}" for line in comparison_lines(comparison))
    responsible = _distinct_culprits(comparisons)
    lines += responsible_lines(responsible)

    has_regression = any(comparison.worse and not is_tolerated(comparison) for comparison in comparisons)
    is_failed = has_regression or any(comparison.fences_node for comparison in comparisons)
    return ReportSection(title=title, lines=tuple(lines), is_failed=is_failed, responsible=responsible)
