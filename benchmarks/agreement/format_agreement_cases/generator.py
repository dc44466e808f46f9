"""Combine a network, traffic, features and expectations into a scenario that the model and a lab accept.

Odd seeds have a cluster. The parts are drawn independently, so some combinations are invalid. The planner
decides: an invalid expectation is removed, and any other error causes a new attempt with the same kind of
network. A seed can therefore yield another scenario after the validation has changed.
"""

import copy
from dataclasses import dataclass
from pathlib import Path
from random import Random

import yaml

from _mcast.engine.runner.backends import create
from _mcast.errors import ScenarioError
from _mcast.plan.build import build_all
from . import features, networks, traffic
from .draft import Draft, Section
from .expectations import draw_expectations

_MAX_ATTEMPTS = 40
_SHARED_NETWORKS = (
    networks.flat_network,
    networks.flat_network,
    networks.named_ports,
    networks.hypervisor,
    networks.routed_network,
    networks.multihomed_network,
    networks.bonded_network,
    networks.redundant_network,
    networks.overlay,
    networks.direct_cable,
)
_STREAM_NETWORKS = (*_SHARED_NETWORKS, *[networks.snooping_network] * 4, networks.bonded_network)
_CLUSTER_NETWORKS = (*_SHARED_NETWORKS, *[networks.configured_cluster] * 4, networks.flat_network)


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """The scenario files of a seed. They differ only in the implementation of corosync."""

    model_text: str
    reference_text: str


class _Dumper(yaml.CSafeDumper):
    def ignore_aliases(self, data: object) -> bool:
        del data
        return True


def _flow(value: object) -> str:
    text = yaml.dump(value, Dumper=_Dumper, default_flow_style=True, sort_keys=False, width=1 << 20)
    return text.strip().replace("\n", "\n    ")


def _format(seed: int, draft: Draft, traffic_section: Section) -> str:
    """Return the scenario file, which ends with one line for each expectation."""
    lines = [f"scenario: Generated from seed {seed}", "source: agreement.format_agreement"]
    lines += [f"seed: {seed}", f"duration: {draft.duration_s:g}s", f"network: {_flow(draft.network)}"]
    lines += [f"traffic: {_flow(traffic_section)}", f"timeline: {_flow(draft.timeline)}", "expect:"]
    lines += [f"  - {_flow(expectation)}" for expectation in draft.expect]
    return "\n".join(lines) + "\n"


def _draw(seed: int, attempt: int) -> Draft:
    rng = Random(f"format agreement {seed} {attempt}")
    index, has_cluster = divmod(seed, 2)
    candidates = _CLUSTER_NETWORKS if has_cluster else _STREAM_NETWORKS
    draft = candidates[index % len(candidates)](rng)
    # A network that comes with its own faults gets fewer features, so that some traffic still arrives.
    share = 0.35 if draft.timeline else 0.75
    if not draft.traffic and has_cluster:
        draft.duration_s = min(draft.duration_s, max(25, round(draft.change_times_s[-2]) + 15))
        traffic.add_cluster(draft)
    elif not draft.traffic:
        traffic.add_streams(draft)
    if not has_cluster and draft.likely(0.5):
        traffic.add_probe_tool(draft)
    for group in features.FOR_CLUSTERS if has_cluster else features.FOR_STREAMS:
        if draft.likely(share) and draft.links:
            rng.choice(group)(draft)
    draft.timeline.sort(key=lambda step: float(step["at"].removesuffix("s")))
    draft.expect = list(draw_expectations(draft))
    return draft


def _validate(seed: int, draft: Draft) -> str:
    """Remove the invalid expectations. Return any other problem, or an empty string."""
    while True:
        text = _format(seed, draft, draft.traffic)
        try:
            (plan,) = build_all(Path("generated.scenario.yaml"), text=text)
        except ScenarioError as error:
            first_line = text.count("\n") - len(draft.expect) + 1
            invalid = {problem.line - first_line for problem in error.problems}
            if min(invalid) < 0:
                return str(error)
            draft.expect = [entry for index, entry in enumerate(draft.expect) if index not in invalid]
        else:
            return "; ".join((*create("model").refusals(plan), *create("virtual").refusals(plan)))


def generate(seed: int) -> Case:
    """Return the case of a seed."""
    for attempt in range(_MAX_ATTEMPTS):
        draft = _draw(seed, attempt)
        problem = _validate(seed, draft)
        if problem:
            continue
        installed = copy.deepcopy(draft.traffic)
        if "ring" in installed:
            installed["ring"]["tool"] = "system"
        model_text = _format(seed, draft, draft.traffic)
        return Case(model_text=model_text, reference_text=_format(seed, draft, installed))
    raise AssertionError(f"seed {seed} yields no valid scenario: {problem}")
