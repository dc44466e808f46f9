"""Search for an order of steps in which quorum holds.

The search does not enumerate all orders. It adds new paths first, moves one host at a time, and removes old
paths last. Of several hosts that have the same changes on the same switches, it considers only the first.
"""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain
from typing import NamedTuple

from _mcast.config.cluster import ClusterConfig
from _mcast.scenario.cluster_config.editing import with_version
from _mcast_site.changes.needs.assessment import Assessment
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.reloading import reload_rejection, reloaded
from _mcast_site.changes.needs.state import SiteState, cluster_nodes, is_same_config
from . import differences, proxmox
from .assessments import assessment_of
from .config_versions import is_newer
from .safety import Harm, predict_harm
from .steps import Operation, RolloutStep, StepAction, StepTransition, perform
from .storage import loses_storage
from .syntax import CLUSTER_FW, SERVICES, StepParser, distribute

_BASE_TRIALS, _TRIALS_PER_NODE = 200, 40
"""The limit on the groups of steps that one search evaluates."""
_HOSTS = "HOST..."
"""The place of the host names in the words of a step."""
_Words = tuple[str, ...]
_Unit = tuple[_Words | RolloutStep, ...]
"""Steps that follow each other without any other step in between."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Goal:
    """The state that a rollout must reach. ``verb`` is "apply", or "revert" for a rollback.

    ``config`` is the corosync.conf, and ``label`` describes it if it is not the file of ``state``.
    """

    state: SiteState
    config: ClusterConfig
    verb: str = "apply"
    label: str = ""

    @classmethod
    def of(cls, state: SiteState) -> Goal:
        """Return the goal of reaching a version."""
        return cls(state=state, config=state.config)


@dataclass(slots=True, kw_only=True)
class Order:
    """The result of a search. If ``harm`` is not empty, it describes the last step, which is not safe.

    ``is_exhaustive`` is false if the search gave up before it had tried all of its orders.
    """

    transitions: list[StepTransition] = field(default_factory=list)
    harm: str = ""
    is_exhaustive: bool = True


class _PartialOrder(NamedTuple):
    """The steps that the search has performed so far, and the assessment of the state after them."""

    transitions: list[StepTransition]
    assessment: Assessment


class _Cost(NamedTuple):
    """The numbers of needs that a state does not meet. Costs are compared by their outages first."""

    outages: int
    broken_needs: int


@dataclass(slots=True)
class _HostSteps:
    """The remaining steps for one host: its switch ports, its cables and network files, and its firewall."""

    ports: list[_Words] = field(default_factory=list)
    network: list[_Words] = field(default_factory=list)
    firewall: list[_Words] = field(default_factory=list)

    @property
    def changes_links(self) -> bool:
        """Whether any step changes a link of the host, at either end."""
        return bool(self.ports or self.network)


class OrderSearch:
    """Finds an order with the model.

    With ``stops_nodes``, corosync is stopped on each node while its links change. With ``weighs_needs``, the
    search prefers the steps that interrupt no other need. With ``ignores_harm``, it accepts the first order.
    """

    def __init__(
        self,
        parser: StepParser,
        goal: Goal,
        *,
        stops_nodes: bool = False,
        weighs_needs: bool = True,
        ignores_harm: bool = False,
    ) -> None:
        self._parser, self._goal = parser, goal
        self._stops_nodes, self._weighs_needs = stops_nodes, weighs_needs
        self._ignores_harm = ignores_harm
        self._remaining_trials = _BASE_TRIALS + _TRIALS_PER_NODE * len(goal.state.setting.nodes)
        self._visited: set[frozenset[str]] = set()
        self._outsiders: frozenset[str] = frozenset()
        self._dead_end = Order()
        self._keeps_storage_of: SiteState | None = None

    def run(self, start: SiteState) -> Order:
        """Return a safe order, or else the longest order that was tried."""
        assessment = assessment_of(start)
        self._outsiders = frozenset(start.running) - assessment.membership.quorate
        empty = _PartialOrder(transitions=[], assessment=assessment)
        transitions = self._extend(empty)
        if transitions is not None and self._weighs_needs and loses_storage(start, transitions):
            # The costs look only one unit ahead, so search again and rule out each loss of storage.
            self._keeps_storage_of, self._visited = start, set()
            transitions = self._extend(empty) or transitions
        if transitions is not None:
            return Order(transitions=transitions)
        harm = self._dead_end.harm or "no step leads to the new state"
        return replace(self._dead_end, harm=harm, is_exhaustive=self._remaining_trials > 0)

    def pending(self, state: SiteState) -> list[str]:
        """Return the text of a step for each difference between a state and the goal."""
        steps = chain.from_iterable(self._units(state, is_complete=True))
        texts = (step.text if isinstance(step, RolloutStep) else " ".join(step) for step in steps)
        return list(dict.fromkeys(texts))

    def _extend(self, order: _PartialOrder) -> list[StepTransition] | None:
        """Search depth first for safe steps that complete an order. Return None if there are none."""
        units = list(self._units(order.assessment.state))
        if not units:
            return order.transitions
        # A unit that keeps quorum but breaks another need is tried only if all harmless units lead nowhere.
        postponed = []
        for unit in units:
            longer = self._try_unit(order, unit)
            if longer is None:
                continue
            if self._cost(longer) > self._cost(order):
                postponed.append(longer)
                continue
            complete = self._visit(longer)
            if complete is not None:
                return complete
        for longer in sorted(postponed, key=self._cost):
            complete = self._visit(longer)
            if complete is not None:
                return complete
        return None

    def _visit(self, order: _PartialOrder) -> list[StepTransition] | None:
        """Extend an order, unless the search has already reached its state in another way."""
        key = _state_key(order)
        if key in self._visited:
            return None
        self._visited.add(key)
        return self._extend(order)

    def _try_unit(self, order: _PartialOrder, unit: _Unit) -> _PartialOrder | None:
        """Perform a unit, which uses up one trial.

        Return None if no trials remain, or if a step is not safe. Such a step is recorded as a dead end.
        """
        self._remaining_trials -= 1
        if self._remaining_trials <= 0:
            return None
        transitions, current = list(order.transitions), order.assessment
        for step_or_words in unit:
            transition = perform(current.state, self._as_step(step_or_words, current.state))
            transitions.append(transition)
            after = assessment_of(transition.after)
            harm = self._harm(transition, current, after)
            if harm is not None:
                self._record_dead_end(transitions, harm, unit)
                return None
            current = after
        return _PartialOrder(transitions=transitions, assessment=current)

    def _as_step(self, step_or_words: _Words | RolloutStep, state: SiteState) -> RolloutStep:
        if isinstance(step_or_words, RolloutStep):
            return step_or_words
        (step,) = self._parser.parse(step_or_words, state)
        return step

    def _harm(self, transition: StepTransition, before: Assessment, after: Assessment) -> Harm | None:
        """Return the harm that rules a step out, or None. A step that fails is always ruled out."""
        fails = transition.is_impossible or transition.exited
        if self._ignores_harm and not fails:
            return None
        if self._keeps_storage_of is not None and loses_storage(self._keeps_storage_of, [transition]):
            return Harm(effect="running hosts lose their storage")
        return predict_harm(transition, before, after, self._outsiders)

    def _record_dead_end(self, transitions: list[StepTransition], harm: Harm, unit: _Unit) -> None:
        """Keep the failed order that best explains why no order is safe, which is usually the longest."""
        # A step that fails only because the search has stopped a node explains little.
        recent = transitions[-len(unit) :]
        has_stopped_node = any(transition.step.devices(StepAction.STOP) for transition in recent)
        is_longest = len(transitions) > len(self._dead_end.transitions)
        is_first = not self._dead_end.harm
        if is_first or (is_longest and not has_stopped_node):
            self._dead_end = Order(transitions=transitions, harm=str(harm))

    def _cost(self, order: _PartialOrder) -> _Cost:
        if not self._weighs_needs:
            return _Cost(outages=0, broken_needs=0)
        needs = order.assessment.needs.values()
        return _Cost(
            outages=sum(need.is_outage for need in needs),
            broken_needs=sum(need.health is Health.BROKEN for need in needs),
        )

    # --- candidates -----------------------------------------------------------------------------------------

    def _units(self, state: SiteState, *, is_complete: bool = False) -> Iterator[_Unit]:
        """Yield the remaining units, in the preferred order. ``is_complete`` omits all alternatives."""
        goal, verb = self._goal.state, self._goal.verb
        all_switches = {**state.switches, **goal.switches}
        switches = [name for name in all_switches if differences.switch_differs(state, goal, name)]

        # New paths come first. A complete list needs no parts of a switch, because it has the whole switch.
        switches_in_parts = [] if is_complete else switches
        yield from self._new_path_units(state, switches_in_parts)
        for node in state.foreign_addresses:
            if differences.duplicates_differ(state, goal, node):
                yield _single_step(verb, node, "duplicates")
        for node in _leaving_nodes(state, self._goal.config):
            yield _single_step("stop", "corosync", "on", node)
        if not is_complete:
            yield from self._repair_units(state, switches)
        yield from self._host_units(state, switches_in_parts, is_complete=is_complete)
        yield from self._shared_file_units(state, is_complete=is_complete)
        yield from self._corosync_units(state, is_complete=is_complete)

        # The rest of a switch comes last, because it removes the old paths.
        for name in switches:
            yield _single_step(verb, name)

    def _new_path_units(self, state: SiteState, switches: Sequence[str]) -> Iterator[_Unit]:
        """Yield the units that install a new switch, or that only add to an existing switch."""
        for name in switches:
            if name not in state.switches:
                yield _single_step(self._goal.verb, name)
            elif differences.additions(state, self._goal.state, name):
                yield _single_step(self._goal.verb, name, "additions")

    def _shared_file_units(self, state: SiteState, *, is_complete: bool) -> Iterator[_Unit]:
        """Yield the units for the services and the firewall of the whole cluster."""
        goal, verb = self._goal.state, self._goal.verb
        if differences.services_differ(state, goal) or state.service_files != goal.service_files:
            yield _single_step(verb, SERVICES)
        if state.shared_firewall != goal.shared_firewall:
            yield _single_step(verb, CLUSTER_FW)
        # If several firewall files keep the nodes from quorum, only one step for all of them repairs it.
        all_firewalls = shared_firewall_step(state, self._goal)
        if is_complete or not all_firewalls:
            return
        if not assessment_of(state).membership.is_whole:
            yield _single_step(*all_firewalls)

    def _repair_units(self, state: SiteState, switches: Sequence[str]) -> Iterator[_Unit]:
        """Yield one step for all nodes that have no quorum, so that an outage includes only one wait."""
        if self._stops_nodes:
            return
        hosts_by_part: dict[_Words, list[str]] = {}
        repaired = set()
        for node in assessment_of(state).membership.without_quorum:
            # The files in /etc/pve have their own common step.
            if node not in self._goal.state.hosts or proxmox.host_file_differs(state, self._goal.state, node):
                continue
            steps = self._host_steps(state, node, switches, is_complete=False)
            for words in (*steps.ports, *steps.network, *steps.firewall):
                position = words.index(node, 1)
                hosts_by_part.setdefault((*words[:position], _HOSTS, *words[position + 1 :]), []).append(node)
                repaired.add(node)
        if len(repaired) < 2:
            return
        step: list[str] = []
        for pattern, hosts in hosts_by_part.items():
            position = pattern.index(_HOSTS)
            in_site_order = sorted(hosts, key=state.setting.nodes.index)
            step += ("+", *pattern[:position], *in_site_order, *pattern[position + 1 :])
        yield _single_step(*step[1:])

    def _host_units(self, state: SiteState, switches: Sequence[str], *, is_complete: bool) -> Iterator[_Unit]:
        """Yield the units that change one host each, together with its ports on ``switches``."""
        seen_roles = set()
        for host in self._goal.state.hosts:
            steps = self._host_steps(state, host, switches, is_complete=is_complete)
            if not (steps.changes_links or steps.firewall):
                continue
            if is_complete:
                yield (*steps.ports, *steps.network, *steps.firewall)
                continue
            # Hosts with the same role are interchangeable, so only the first of them is tried.
            role = _host_role(state, host, steps)
            if role in seen_roles:
                continue
            seen_roles.add(role)
            yield from self._host_orders(state, host, steps)

    def _host_orders(self, state: SiteState, host: str, steps: _HostSteps) -> Iterator[_Unit]:
        """Yield the orders of a host's steps. The orders in which corosync keeps running come first."""
        can_stop = host in state.running and steps.changes_links
        must_stop = can_stop and self._stops_nodes
        if not must_stop:
            yield from _orders_while_running(steps)
        if can_stop:
            yield from self._orders_while_stopped(state, host, steps)

    def _host_steps(
        self, state: SiteState, host: str, switches: Sequence[str], *, is_complete: bool
    ) -> _HostSteps:
        goal, verb = self._goal.state, self._goal.verb
        steps = _HostSteps()
        for switch in switches:
            if differences.ports_for(state, goal, switch, host):
                steps.ports.append((verb, switch, "for", host))
        if differences.cables_differ(state, goal, host):
            steps.network.append((verb, host, "cables"))
        if differences.network_differs(state, goal, host):
            steps.network.append((verb, host, "network"))
        if self._is_firewall_due(state, host, is_complete=is_complete):
            steps.firewall.append((verb, host, "firewall"))
        return steps

    def _orders_while_stopped(self, state: SiteState, host: str, steps: _HostSteps) -> Iterator[_Unit]:
        """Yield the orders of a host's steps in which its corosync is stopped while the links change."""
        stop = ("stop", "corosync", "on", host)
        start = ("start", "corosync", "on", host)
        link_steps = (*steps.ports, *steps.network)
        if proxmox.host_file_differs(state, self._goal.state, host):
            # host.fw is in /etc/pve, which is read-only while corosync is stopped.
            yield (*steps.firewall, stop, *link_steps, start)
            yield (stop, *link_steps, start, *steps.firewall)
        else:
            yield (stop, *link_steps, *steps.firewall, start)

    def _is_firewall_due(self, state: SiteState, host: str, *, is_complete: bool) -> bool:
        """Return whether the firewall of a host differs from the goal, and can change in a state."""
        if not proxmox.host_file_differs(state, self._goal.state, host):
            return differences.firewall_differs(state, self._goal.state, host)
        if host not in cluster_nodes(self._goal.config):
            return False  # The host.fw of a node that leaves no longer matters.
        # A node writes its host.fw once it runs corosync.
        return is_complete or host in state.running

    def _config(self, state: SiteState) -> ClusterConfig:
        """Return the corosync.conf to reach, whose config_version pvecm may have raised."""
        goal_config, shared = self._goal.config, state.shared_config
        is_overtaken = state.setting.is_proxmox and is_newer(shared, than=goal_config)
        if not is_overtaken:
            return goal_config
        differs_only_in_version = is_same_config(with_version(goal_config, shared.version), shared)
        return shared if differs_only_in_version else goal_config

    def _corosync_units(self, state: SiteState, *, is_complete: bool) -> Iterator[_Unit]:
        """Yield the units that install the new corosync.conf, or else those that make the nodes run it."""
        config = self._config(state)
        if _leaving_nodes(state, config) and not is_complete:
            return  # A node must leave before the others forget it.
        running = [node for node in cluster_nodes(config) if node in state.running]
        with_old_file = [node for node in running if not is_same_config(state.files[node], config)]
        if with_old_file:
            yield self._installation_unit(state, config, running, outdated=with_old_file)
        else:
            yield from self._activation_units(state, config, running, is_complete=is_complete)

    def _activation_units(
        self, state: SiteState, config: ClusterConfig, running: Sequence[str], *, is_complete: bool
    ) -> Iterator[_Unit]:
        """Yield the units that remain when all ``running`` nodes have the new corosync.conf."""
        is_shared_behind = state.setting.is_proxmox and not is_same_config(state.shared_config, config)
        # pvecm adds only a node that the shared file lists.
        can_join = is_complete or not is_shared_behind
        yield from self._start_units(state, config, can_join=can_join)

        with_old_settings = [
            node
            for node in running
            if not is_same_config(state.running[node], config) or state.has_stale_names(node)
        ]
        restarting = with_old_settings if is_complete else _first_restarts(state, config, with_old_settings)
        for node in restarting:
            yield _single_step("restart", "corosync", "on", node)

        # After the local copies have taken effect, the shared file must catch up with them.
        if not is_shared_behind:
            return
        all_run_new_settings = not with_old_settings
        if is_complete or (all_run_new_settings and proxmox.can_write(state)):
            yield (self._distribution_step(state, config),)

    def _installation_unit(
        self, state: SiteState, config: ClusterConfig, running: Sequence[str], outdated: Sequence[str]
    ) -> _Unit:
        """Return the unit that installs a corosync.conf on the ``outdated`` among the ``running`` nodes."""
        is_partly_installed = outdated != running
        # Without quorum, /etc/pve is read-only, so each node needs a local copy and a restart.
        if is_partly_installed or not assessment_of(state).membership.quorate:
            return (_copy(self._installation_text(config), outdated, config),)
        distribution = self._distribution_step(state, config)
        # Proxmox VE reloads corosync by itself.
        if not state.setting.is_proxmox and _is_reloadable(state.running[running[0]], config):
            return (distribution, ("reload", "corosync"))
        return (distribution,)

    def _start_units(self, state: SiteState, config: ClusterConfig, *, can_join: bool) -> Iterator[_Unit]:
        """Yield a unit for each listed node that has power, but does not run corosync yet."""
        for node in cluster_nodes(config):
            if node in state.running or node in state.off:
                continue
            start = ("start", "corosync", "on", node)
            if proxmox.must_join(state, node):
                if can_join:
                    yield (start,)
            elif is_same_config(state.files.get(node), config):
                yield (start,)
            else:
                installation = _copy(self._installation_text(config), [node], config)
                yield (installation, start)

    def _distribution_step(self, state: SiteState, config: ClusterConfig) -> RolloutStep:
        return RolloutStep(text=self._installation_text(config), operations=tuple(distribute(state, config)))

    def _installation_text(self, config: ClusterConfig) -> str:
        text = f"{self._goal.verb} {config.file_name}"
        return f"{text} {self._goal.label}" if self._goal.label else text


def shared_firewall_step(state: SiteState, goal: Goal) -> _Words:
    """Return the words of one step that writes the changed firewall files of the running nodes to /etc/pve.

    The result is empty if no file changes.
    """
    words: list[str] = []
    nodes = [node for node in state.running if proxmox.host_file_differs(state, goal.state, node)]
    if nodes:
        words += [goal.verb, *nodes, "firewall"]
    if state.shared_firewall != goal.state.shared_firewall:
        if words:
            words.append("+")
        words += [goal.verb, CLUSTER_FW]
    return tuple(words)


def _leaving_nodes(state: SiteState, config: ClusterConfig) -> list[str]:
    """Return the running nodes that a configuration does not list."""
    members = cluster_nodes(config)
    return [node for node in state.running if node not in members]


def _single_step(*words: str) -> _Unit:
    return (words,)


def _state_key(order: _PartialOrder) -> frozenset[str]:
    """Return a value that is equal for orders which perform the same steps in any sequence."""
    key = set()
    for transition in order.transitions:
        # A stop and a later start cancel each other, so only the daemons that run at the end count.
        if not transition.step.devices(StepAction.STOP, StepAction.START):
            key.add(transition.step.text)
    for node, config in order.assessment.state.running.items():
        key.add(f"{node} runs {id(config)}")
    return frozenset(key)


def _host_role(state: SiteState, host: str, steps: _HostSteps) -> Hashable:
    """Return a value that is equal for hosts which have the same kinds of step on the same switches."""
    changed_switches = tuple(switch for _verb, switch, _for, _host in steps.ports)
    changed_parts = tuple(part for _verb, _host, part in (*steps.network, *steps.firewall))
    connections = set()
    for card, cable in state.cables.items():
        if card.host == host:
            is_port_known = bool(cable.port)
            connections.add((cable.switch, is_port_known))
    return changed_switches, changed_parts, frozenset(connections), host in state.running


def _orders_while_running(steps: _HostSteps) -> Iterator[_Unit]:
    """Yield the distinct orders of a host's steps, beginning with the usual one."""
    yield (*steps.ports, *steps.network, *steps.firewall)
    if steps.ports and steps.network:
        yield (*steps.network, *steps.ports, *steps.firewall)
    # The old firewall may drop the traffic on a new interface or address.
    if steps.firewall and steps.changes_links:
        yield (*steps.firewall, *steps.ports, *steps.network)


def _first_restarts(state: SiteState, config: ClusterConfig, stale: Sequence[str]) -> list[str]:
    """Return the nodes among ``stale`` that are worth restarting next.

    A node whose own address changes may have to restart before or after the others. Otherwise the nodes are
    interchangeable, so the result has at most one node of each kind.
    """
    new_entries = cluster_nodes(config)
    moved, unmoved = [], []
    for node in stale:
        old_entry = cluster_nodes(state.running[node])[node]
        if old_entry == new_entries[node]:
            unmoved.append(node)
        else:
            moved.append(node)
    return moved[:1] + unmoved[:1]


def _is_reloadable(running: ClusterConfig, file: ClusterConfig) -> bool:
    """Return whether a reload succeeds, and applies any change."""
    return not reload_rejection(running, file) and not is_same_config(reloaded(running, file), running)


def _copy(text: str, nodes: Sequence[str], config: ClusterConfig) -> RolloutStep:
    operations = tuple(Operation(action=StepAction.COPY, device=node, config=config) for node in nodes)
    return RolloutStep(text=f"{text} on {' '.join(nodes)}", operations=operations)
