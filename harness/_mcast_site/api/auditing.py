"""Audit a cluster by simulating each single failure in its network."""

from dataclasses import replace

from _mcast.api.scenarios import Source, variant_of
from _mcast.engine.batch.coordinator import Batch
from _mcast.verdict.acceptance import unaccepted
from ..changes.planned.origin import apply_to_origin, has_unknown_switch, may_run_old_corosync, member_names
from ..search.audit import run
from ..search.audit.model import AuditResult
from .site_options import parse_site_options


def audit(
    scenario: Source,
    *,
    cluster: str | None = None,
    fencing: str | None = None,
    max_pause_s: float | None = None,
    pairs: bool = False,
    strict: bool = False,
    executor: Batch | None = None,
    on_progress: run.OnProgress | None = None,
) -> AuditResult:
    """Predict the effect of every single failure on a scenario's cluster, and rank the harmful failures.

    The arguments correspond to the options of ``mcast audit``. If ``strict`` is true, a passing result that
    depends on any assumption is reported as unverified. After Ctrl-C, the function returns the partial
    result. Raises HarnessError.
    """
    options = parse_site_options(fencing=fencing)
    variant = variant_of(scenario)
    result = run.audit(
        variant,
        cluster=cluster,
        fencing=options.fencing,
        max_pause_s=max_pause_s,
        pairs=pairs,
        batch=executor,
        on_progress=on_progress,
        has_unknown_switch=has_unknown_switch,
        may_run_old_corosync=may_run_old_corosync,
        member_names=member_names,
    )
    changes = apply_to_origin(
        [finding.remedy.change for finding in result.findings], variant, options.fencing
    )
    findings = []
    for finding, change in zip(result.findings, changes, strict=True):
        findings.append(replace(finding, remedy=replace(finding.remedy, change=change)))
    result = replace(result, findings=tuple(findings))
    if not strict:
        return result
    doubts = unaccepted(result.assumptions, variant.scenario.accepted)
    accepted = tuple(item for item in result.assumptions if item not in doubts)
    return replace(result, doubts=result.doubts + doubts, assumptions=accepted)
