"""The procedures for a change that has no safe order, and the way back from a state."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace

from multicast_harness._internal.scenario.cluster_config.editing import with_link, with_version
from multicast_harness._internal.site.cluster import MAX_LINKS, ClusterConfig, Transport
from multicast_harness._internal.workflows.rollout.needs.state import (
    SiteState,
    cluster_nodes,
    link_addresses,
)
from multicast_harness._internal.workflows.rollout.ordering import differences
from multicast_harness._internal.workflows.rollout.ordering.search import Goal, OrderSearch
from multicast_harness._internal.workflows.rollout.ordering.steps import (
    Action,
    Operation,
    Step,
    Transition,
    is_same_config,
    perform,
)
from multicast_harness._internal.workflows.rollout.ordering.syntax import (
    CLUSTER_FW,
    SERVICES,
    StepParser,
    raised_version,
)


@dataclass(frozen=True, slots=True, kw_only=True)
class Procedure:
    """A complete sequence of steps. ``title`` is a noun phrase."""

    title: str
    transitions: tuple[Transition, ...]


def with_temporary_link(parser: StepParser, start: SiteState, goal: Goal) -> Iterator[Procedure]:
    """Yield the safe orders that first add a corosync link on another network, and finally remove it."""
    old, new = next(iter(start.running.values())), goal.config
    used = {link.number for config in (old, new) for link in config.knet.links}
    number = next((number for number in range(MAX_LINKS) if number not in used), None)
    if number is None or {old.transport, new.transport} != {Transport.KNET}:
        return
    for subnet, addresses in _spare_networks(start, goal):
        label = f"with a temporary link {number} in {subnet}"
        first, second = (
            with_link(config, number, [addresses[node] for node in cluster_nodes(config)])
            for config in (old, new)
        )
        first = with_version(first, old.version and old.version + 1)
        second = with_version(second, first.version)
        if not is_same_config(first, second):
            second = with_version(second, first.version and first.version + 1)
        goals = (
            Goal(state=start, config=first, label=f"(old, {label})"),
            replace(goal, config=second, label=f"(new, {label})"),
            replace(
                goal,
                config=with_version(new, second.version and max(second.version + 1, new.version or 0)),
                label=f"(new, without link {number})",
            ),
        )
        transitions: list[Transition] = []
        for each in goals:
            order = OrderSearch(parser, each).run(transitions[-1].after if transitions else start)
            if order.harm:
                break
            transitions += order.transitions
        else:
            yield Procedure(title=f"a temporary corosync link in {subnet}", transitions=tuple(transitions))


def _spare_networks(start: SiteState, goal: Goal) -> Iterator[tuple[str, dict[str, str]]]:
    """Yield each subnet that corosync does not use, and in which every node keeps its address."""
    nodes = start.setting.nodes
    configs = (*start.running.values(), goal.config)
    in_use = {
        address for config in configs for node in nodes for address in link_addresses(config, node).values()
    }
    subnets: dict[str, dict[str, str]] = {}
    for node in nodes:
        hosts = [state.hosts[node] for state in (start, goal.state) if node in state.hosts]
        for own in hosts[0].addresses:
            if own.value.ip not in in_use and hosts[-1].find(own.value.ip):
                subnets.setdefault(str(own.value.network), {}).setdefault(node, str(own.value.ip))
    return ((subnet, found) for subnet, found in subnets.items() if len(found) == len(nodes))


def with_full_stop(parser: StepParser, start: SiteState, goal: Goal) -> Procedure:
    """Return the procedure that stops the HA services and corosync on all nodes while everything changes."""
    transitions: list[Transition] = []

    def current() -> SiteState:
        return transitions[-1].after if transitions else start

    def add(*words: str) -> None:
        transitions.extend(perform(current(), step) for step in parser.parse(words, current()))

    target, verb = goal.state, goal.verb
    if start.running:
        add("stop", "corosync", "on", "all")
    for name in {**start.switches, **target.switches}:
        if differences.switch_differs(start, target, name):
            add(verb, name)
    tests = (differences.cables_differ, differences.network_differs, differences.firewall_differs)
    if hosts := [name for name in target.hosts if any(differs(start, target, name) for differs in tests)]:
        add(verb, *hosts)
    if differences.services_differ(start, target):
        add(verb, SERVICES)
    members = list(cluster_nodes(goal.config))
    if not all(is_same_config(start.files.get(node), goal.config) for node in members):
        transitions.append(perform(current(), _copy_to_all(verb, goal.config)))
    add("start", "corosync", "on", *members)
    if start.shared_firewall != target.shared_firewall:
        add(verb, CLUSTER_FW)
    return Procedure(
        title="a stop of the HA services and of corosync on all nodes", transitions=tuple(transitions)
    )


def _copy_to_all(verb: str, config: ClusterConfig) -> Step:
    operations = (Operation(action=Action.COPY, device=node, config=config) for node in cluster_nodes(config))
    return Step(text=f"{verb} {config.file_name} on all", operations=tuple(operations))


def find_rollback(parser: StepParser, state: SiteState) -> Procedure:
    """Return the steps that lead from a state back to OLD, with a full stop if no order is safe."""
    transitions: list[Transition] = []
    for name in sorted(state.off):
        (step,) = parser.parse(("power", "on", name), state)
        transitions.append(perform(state, step))
        state = transitions[-1].after
    old = Goal.of(parser.old)
    goal = replace(old, verb="revert", config=raised_version(old.config, state))
    order = OrderSearch(parser, goal, weighs_needs=False).run(state)
    found = Procedure(title="the reverted steps", transitions=tuple(order.transitions))
    found = with_full_stop(parser, state, goal) if order.harm else found
    transitions += found.transitions
    if not state.is_armed:
        last = transitions[-1].after if transitions else state
        transitions.append(perform(last, *parser.parse(("start", "ha"), last)))
    return replace(found, transitions=tuple(transitions))
