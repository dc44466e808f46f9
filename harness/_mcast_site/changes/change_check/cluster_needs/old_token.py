"""Test a result against the shorter default token timeout of corosync 3.0, which a site may still run."""

from collections.abc import Iterator, Mapping
from dataclasses import replace

from _mcast.analysis.verdicts.model import FencingState
from _mcast.assumptions import AssumptionCode
from _mcast.engine.batch.coordinator import Batch
from _mcast.scenario.cluster_config.old_versions import OLD_TOKEN_MS
from _mcast_site.changes.needs.state import SiteState
from _mcast_site.ingest.load import Site
from ..comparison import NetworkComparison, compare
from ..line_diff import Downtime, Unverified


def may_have_old_token(site: Site, *states: SiteState) -> bool:
    """Return whether a state has the default token timeout of corosync 3, whose minor version is unknown."""
    if any("." in release for release in site.corosync_releases):
        return False
    return any(with_old_token(state).config.token_s < state.config.token_s for state in states)


def with_old_token(state: SiteState) -> SiteState:
    """Return a state in which all nodes have the default token timeout of corosync 3.0."""
    config = replace(state.config, default_token_s=OLD_TOKEN_MS / 1000)
    files, running = dict.fromkeys(state.files, config), dict.fromkeys(state.running, config)
    return replace(state, files=files, running=running, shared_config=config)


def for_old_release(doubt: Unverified) -> Unverified:
    """Return a finding that holds only for corosync 3.0, and that asks for the version."""
    return replace(
        doubt,
        reason=f"if the nodes run corosync 3.0, whose default token timeout is 1 s, {doubt.reason}",
        code=AssumptionCode.COROSYNC_VERSION,
        remedy="add the output of corosync -v to OLD",
    )


def fencing_doubts(
    comparison: NetworkComparison, traffic: Mapping[str, object], old: SiteState, batch: Batch
) -> Iterator[Unverified]:
    """Simulate a safe interruption again with the shorter timeout, and report a risk of fencing."""
    is_safe = comparison.fencing is not None and comparison.fencing.state is FencingState.SAFE
    if is_safe and comparison.transition[0].gaps:
        token = f"{round(with_old_token(old).config.token_s * 1000)}ms"
        risk = compare(comparison.network, batch, lambda _: None, {**traffic, "token": token}).fencing
        if risk is not None and risk.state is not FencingState.SAFE:
            yield for_old_release(Downtime(file="", reason=risk.text, needs_input=True))
