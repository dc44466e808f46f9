"""Find the pass of a lab that depends on a Linux bridge which does not run its STP.

With a computed spanning tree, a lab drops all frames until a port forwards. A real bridge already sends
queries and snoops before that, and restarts its queries with each BPDU. Only the model has these effects.
"""

from collections.abc import Iterator
from dataclasses import replace

from _mcast.analysis.verdicts.model import Status
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.engine.runner.predict import predict_or_interrupt
from _mcast.plan.types.model import Plan
from _mcast.verdict.counterexamples import as_counterexample
from .variations import failed_expectations

_REASON = (
    "this expectation fails if a Linux bridge sends queries and snoops as its STP does, which a lab with a "
    'computed spanning tree omits; use the model, or set "spanning_tree: {native: on}"'
)


def find_omitted_stp_effects(plan: Plan) -> Iterator[Assumption]:
    """Yield a counterexample if the model passes only without these effects. Raises KeyboardInterrupt."""
    switches = tuple(replace(switch, restart_delay=None) for switch in plan.switches)
    like_lab = replace(plan, stp_bridges=(), switches=switches)
    if plan.native_trees or like_lab == plan:
        return
    if predict_or_interrupt(like_lab).outcome.status is not Status.PASSED:
        return
    for expectation in failed_expectations(predict_or_interrupt(plan).outcome):
        where = expectation.where
        code = AssumptionCode.COMPUTED_TREE
        yield as_counterexample(code.assumption(file=str(where.file), line=where.line, reason=_REASON))
