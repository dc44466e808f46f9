"""Plans the control of a fix from a few lines of YAML, without running anything."""

from pathlib import Path

from _mcast.plan.build import build
from _mcast.plan.controls import ControlPlan, plan_control
from _mcast.scenario.loader import LoadedVariant, load

BASE = """
scenario: three-nodes
duration: 100s
network: {switches: {sw1: {profile: rfc-4541}}, nodes: {n1: {on: sw1}, n2: {on: sw1}, n3: {on: sw1}}}
traffic: {feed: {group: 239.1.1.1, senders: n1, receivers: [n2, n3]}}
"""
NEW_NODE = "network: {nodes: {n4: {on: sw1}}}"
NEW_ROUTER = "network: {routers: {r1: {on: sw1, querier: on}}}"
PING = "traffic: {ping: {omping: all, count: 20}}"
CLUSTER = "traffic: {pve: {corosync: all, transport: knet}}"


def load_pair(expect: str, fault: str, fix: str) -> tuple[LoadedVariant, LoadedVariant]:
    """Load a fault and a fix. Each is given as the content of a flow mapping, and is merged over ``BASE``."""
    variants = f"""
variants:
  broken: {{role: fault, expect: [{{switch: sw1, at: 1s, querier: none}}], {fault}}}
  fixed: {{role: fix, expect: [{expect}], {fix}}}
"""
    broken, fixed = load(Path("control.scenario.yaml"), text=BASE + variants).variants
    return broken, fixed


def control_of(expect: str, fault: str = "", fix: str = "") -> ControlPlan:
    """Plan the control of a fix that has the expectations ``expect``."""
    broken, fixed = load_pair(expect, fault, fix)
    return plan_control(fixed, build(fixed), broken)
