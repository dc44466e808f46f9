"""Edits that should not change the result of a scenario. Each returns the keys to merge over a variant."""

import json
from collections.abc import Callable, Iterable
from random import Random
from typing import Any

from _mcast.plan.build import build
from _mcast.plan.resolve.device_names import is_cable
from _mcast.plan.types.model import Plan
from _mcast.scenario.loader import LoadedVariant, revise_variant
from _mcast.scenario.source import merge, parse, to_data

Patch = dict[str, Any]
Edit = Callable[[LoadedVariant, Plan], Patch]


def add_command(variant: LoadedVariant, plan: Plan) -> Patch:
    """Give one entry of ``nodes`` a command without effect."""
    nodes = to_data(variant.tree)["network"]["nodes"]
    plain = [name for name, node in nodes.items() if "linux" not in node]
    if not plain:
        return {}
    return {
        "network": {
            "nodes": {Random(plan.name).choice(plain): {"linux": {"commands": ["ip link set lo up"]}}}
        }
    }


def start_later(variant: LoadedVariant, plan: Plan) -> Patch:
    """Start one traffic entry 1 ms later."""
    starts = {
        name: entry.start for name, entry in variant.scenario.traffic.items() if hasattr(entry, "start")
    }
    if not starts:
        return {}
    name, start = Random(plan.name).choice(list(starts.items()))
    offset = f"{start.offset_s + 0.001:.6f}s"
    return {"traffic": {name: {"start": f"{start.step} + {offset}" if start.step else offset}}}


def change_seed(_: LoadedVariant, plan: Plan) -> Patch:
    """Select a seed that the repetitions of strict mode have not tried."""
    return {"seed": plan.seed + 1000}


def add_idle_node(variant: LoadedVariant, plan: Plan) -> Patch:
    """Add a node next to the first node, and keep it out of the traffic that selects all nodes."""
    nodes = list(dict.fromkeys(host.owner for host in plan.nodes))
    streams = {stream.name: stream for stream in plan.streams}
    traffic = {}
    for name, entry in to_data(variant.tree).get("traffic", {}).items():
        traffic[name] = {key: nodes for key, value in entry.items() if value == "all"}
        if name in streams and "mesh" not in entry:
            traffic[name] = {"senders": streams[name].senders, "receivers": streams[name].receivers}
    switch, _ = plan.place_of(plan.nodes[0])
    if is_cable(switch):
        return {}
    return {"network": {"nodes": {"idle": {"on": switch}}}, "traffic": traffic}


EDITS: tuple[Edit, ...] = (add_command, start_later, change_seed, add_idle_node)


def apply(variant: LoadedVariant, patches: Iterable[Patch]) -> Plan:
    """Return the plan of an edited variant. Raises ScenarioError."""

    def merge_patches(tree: Any) -> Any:
        for patch in patches:
            tree = merge(tree, parse(json.dumps(patch), variant.file))
        return tree

    return build(revise_variant(variant, early=lambda tree: tree, late=merge_patches))
