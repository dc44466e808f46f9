"""Find a pass that depends on the kernel version of a Linux bridge that sends IGMPv3 or MLDv2 queries.

The model follows Linux 7.2. Linux 6.1 and 6.12 omit the exponential encoding of the times in a query.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.net.protocols.querier_config import QuerierConfig, QueryEncoding
from _mcast.net.protocols.snooping_config import SnoopingConfig
from _mcast.plan.resolve.device_names import chassis_of
from _mcast.plan.snooping_settings import change_linux_bridges, snooping_configurations
from _mcast.plan.types.model import Plan
from _mcast.verdict.counterexamples import as_counterexample
from .other_seeds import MAX_SEEDS
from .variations import failed_expectations

_REASON = (
    "this expectation can fail on Linux 6.1 and 6.12, where the queries of {} misstate a max response time "
    "above 12.7 s (32.7 s in MLDv2) and a query interval above 127 s; use shorter times, IGMPv2 or MLDv1"
)


def find_failing_kernels(plan: Plan) -> Iterator[Assumption]:
    """Yield a counterexample for each bridge whose misread queries can fail a passing plan.

    Raises KeyboardInterrupt.
    """
    bridges = set()
    for name, config in snooping_configurations(plan):
        if config.is_linux_bridge and (querier := config.effective_querier()) and _is_misread(querier):
            bridges.add(chassis_of(name))
    if not bridges or not (line := _failing_line(change_linux_bridges(plan, _with_older_encoding))):
        return
    for bridge in sorted(bridges):
        finding = AssumptionCode.KERNEL_VERSION.assumption(
            file=str(plan.file), line=line, reason=_REASON.format(bridge), switch=bridge
        )
        yield as_counterexample(finding)


def _is_misread(querier: QuerierConfig) -> bool:
    older = replace(querier, encoding=QueryEncoding.OLDER_LINUX)
    response_s = max(querier.max_response_s, querier.last_member_interval_s)
    return querier.supports_sources and (
        older.advertised_response_s(response_s) != querier.advertised_response_s(response_s)
        or older.advertised_interval_s != querier.advertised_interval_s
    )


def _with_older_encoding(config: SnoopingConfig) -> SnoopingConfig:
    if config.querier is None:
        return config
    return replace(config, querier=replace(config.querier, encoding=QueryEncoding.OLDER_LINUX))


def _failing_line(plan: Plan) -> int | None:
    """Try many seeds, because the hosts then delay their reports at random for up to several minutes."""
    for seed in range(plan.seed, plan.seed + MAX_SEEDS):
        if failed := failed_expectations(predict_or_interrupt(replace(plan, seed=seed)).outcome):
            return failed[0].where.line
    return None
