"""Test in the model whether a network that the input does not describe drops all multicast."""

from dataclasses import dataclass

from _mcast.plan.build import build
from _mcast.scenario.loader import LoadedVariant
from _mcast.scenario.source import Data
from _mcast.testing.trial import Edit, TimedBatch, edited
from ..diagnosis.traffic import Traffic
from ..health.symptom import Symptom
from ..search.fix.model import CandidateChange, Risk
from ..search.fix.search import apply_changes, is_healthy
from .forecast import SHORT_S, Forecast, cluster_of, forecast, until
from .loss_trace import trace_losses

FILTERED_KEY = "all-multicast-filtered"
FILTERED_TEXT = "the network drops all multicast between the nodes, and delivers unicast"


@dataclass(frozen=True, slots=True, kw_only=True)
class FilteredNetwork:
    """A prediction in which the nodes' links drop multicast, and a transport that works despite it."""

    failing: Forecast
    unicast: CandidateChange


def try_filtered_network(
    variant: LoadedVariant, observed: Symptom, batch: TimedBatch, traffic: Traffic
) -> FilteredNetwork | None:
    """Inject the loss of all multicast into a working network. Return None unless it matches the evidence.

    Raises TimeLimitError.
    """
    cluster = cluster_of(build(variant))
    if cluster is None:
        return None
    edits: list[Edit] = []
    for node in cluster.hosts:
        impairment: Data = {"loss": "100%", "only": "multicast", "from": node}
        edits.append((("network", "nodes", node, "impair"), impairment))
    filtered = edited(variant, edits)
    plan = build(filtered)
    trace = trace_losses(filtered, plan, batch, traffic)
    if trace is None or not trace.explains(observed):
        return None
    failing = forecast(until(filtered, plan, SHORT_S), batch, traffic, trace.losses)
    change = ("traffic", cluster.name, "transport"), "udpu"
    unicast = CandidateChange(text="use the transport udpu", risk=Risk.MUCH, changes=(change,))
    fixed = apply_changes(failing.variant, [unicast])
    if failing.failure is None or failing.differences(observed) or not is_healthy(build(fixed), batch):
        return None
    return FilteredNetwork(failing=failing, unicast=unicast)
