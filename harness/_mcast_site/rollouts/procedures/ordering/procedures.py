"""The procedures for a change that has no safe order, and the rollback from a state."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from _mcast.config.cluster import MAX_LINKS, ClusterConfig, Transport
from _mcast.net.wire.membership import Address
from _mcast.scenario.cluster_config.editing import with_link, with_version, without_device
from _mcast_site.changes.needs.state import SiteState, cluster_nodes, is_same_config, link_addresses
from . import differences, proxmox
from .assessments import assessment_of
from .config_versions import is_newer
from .safety import predict_harm
from .search import Goal, OrderSearch, shared_firewall_step
from .steps import Operation, RolloutStep, StepAction, StepTransition, final_state, perform, perform_all
from .syntax import StepParser, raised_version


@dataclass(frozen=True, slots=True, kw_only=True)
class RolloutProcedure:
    """A complete sequence of steps. ``title`` is a noun phrase."""

    title: str
    transitions: tuple[StepTransition, ...]


class _StepRecorder:
    """Performs steps one after another, and collects their transitions."""

    def __init__(self, parser: StepParser, start: SiteState) -> None:
        self._parser, self._start = parser, start
        self.transitions: list[StepTransition] = []

    @property
    def state(self) -> SiteState:
        """The state after the last step."""
        return final_state(self._start, self.transitions)

    def add(self, *words: str) -> None:
        """Parse the words of a step, and perform it."""
        self.transitions += perform_all(self.state, self._parser.parse(words, self.state))

    def add_step(self, step: RolloutStep) -> None:
        """Perform a step."""
        self.transitions.append(perform(self.state, step))

    def change_devices(self, goal: Goal) -> None:
        """Change the switches and then the hosts, apart from the files in /etc/pve."""
        for name in {**self._start.switches, **goal.state.switches}:
            if differences.switch_differs(self._start, goal.state, name):
                self.add(goal.verb, name)
        for words in _host_steps(self.state, goal.state):
            self.add(goal.verb, *words)


def with_outsiders_stopped(parser: StepParser, start: SiteState, goal: Goal) -> RolloutProcedure | None:
    """Return a repair during which the nodes without quorum are stopped, or None if there is no safe one.

    A node that reaches only some members of a working ring can stall that ring until the repair is complete.
    """
    membership = assessment_of(start).membership
    outsiders = [node for node in start.running if node not in membership.quorate]
    if not outsiders or not membership.quorate or not is_same_config(start.config, goal.config):
        return None
    rollout = _StepRecorder(parser, start)
    rollout.add("stop", "corosync", "on", *outsiders)
    rollout.change_devices(goal)
    remainder = OrderSearch(parser, goal).run(rollout.state)
    transitions = (*rollout.transitions, *remainder.transitions)
    if remainder.harm or not _is_safe(transitions):
        return None
    return RolloutProcedure(title="a stop of corosync on the nodes without quorum", transitions=transitions)


def with_temporary_link(parser: StepParser, start: SiteState, goal: Goal) -> Iterator[RolloutProcedure]:
    """Yield the safe orders that first add a corosync link on another network, and finally remove it."""
    old = next(iter(start.running.values()))  # The first running node stands for the whole cluster.
    new = goal.config
    # Only kronosnet can add and remove links while it runs.
    if old.transport is not Transport.KNET or new.transport is not Transport.KNET:
        return
    link_number = _free_link_number(old, new)
    if link_number is None:
        return
    for subnet, addresses in _spare_networks(start, goal):
        label = f"with a temporary link {link_number} in {subnet}"
        old_with_link = _with_link_on(old, link_number, addresses)
        new_with_link = _with_link_on(new, link_number, addresses)
        # The link is added, then carries the cluster during the real change, and is finally removed.
        goals = (
            Goal(state=start, config=old_with_link, label=f"(old, {label})"),
            replace(goal, config=with_version(new_with_link, old.version), label=f"(new, {label})"),
            replace(goal, label=f"(new, without link {link_number})"),
        )
        transitions = _reach_in_turn(parser, start, goals)
        if transitions:
            yield RolloutProcedure(title=f"a temporary corosync link in {subnet}", transitions=transitions)


def _with_link_on(config: ClusterConfig, link_number: int, addresses: Mapping[str, str]) -> ClusterConfig:
    """Return a configuration with a further link. ``addresses`` holds the address of each node."""
    in_node_order = [addresses[node] for node in cluster_nodes(config)]
    return with_link(config, link_number, in_node_order)


def _free_link_number(old: ClusterConfig, new: ClusterConfig) -> int | None:
    """Return the lowest link number that neither configuration uses, or None if all are in use."""
    used = {link.number for link in (*old.knet.links, *new.knet.links)}
    for number in range(MAX_LINKS):
        if number not in used:
            return number
    return None


def with_device_removed(parser: StepParser, start: SiteState, goal: Goal) -> RolloutProcedure | None:
    """Return a safe order in which Proxmox VE has no quorum device while nodes join or leave, or None."""
    old, new = start.shared_config, goal.config
    if not start.setting.is_proxmox:
        return None
    if not proxmox.ToolEdits.between(old, new).is_device_in_the_way:
        return None
    goals = []
    if old.quorum.device is not None:
        goals.append(Goal(state=start, config=without_device(old), label="(old, without the quorum device)"))
    if new.quorum.device is not None:
        goals.append(replace(goal, config=without_device(new), label="(new, without the quorum device)"))
    transitions = _reach_in_turn(parser, start, [*goals, goal])
    if not transitions:
        return None
    title = "the removal of the quorum device while the nodes change"
    return RolloutProcedure(title=title, transitions=transitions)


def _reach_in_turn(parser: StepParser, start: SiteState, goals: Sequence[Goal]) -> tuple[StepTransition, ...]:
    """Return a safe order that reaches each goal with a config_version that the nodes accept, or no steps."""
    transitions: list[StepTransition] = []
    for goal in goals:
        state = final_state(start, transitions)
        # The earlier goals may have used up the version that this goal's file specifies.
        config = goal.config
        raised = raised_version(config, state)
        if is_newer(raised, than=config):
            config = raised
        order = OrderSearch(parser, replace(goal, config=config)).run(state)
        if order.harm:
            return ()
        transitions += order.transitions
    return tuple(transitions)


def _spare_networks(start: SiteState, goal: Goal) -> Iterator[tuple[str, dict[str, str]]]:
    """Yield each subnet that corosync does not use, and in which every node keeps its address.

    Each subnet comes with the address of each node.
    """
    nodes = start.setting.nodes
    corosync_addresses = _corosync_addresses(start, goal)
    addresses_by_subnet: dict[str, dict[str, str]] = {}
    for node in nodes:
        for subnet, address in _lasting_addresses(start, goal, node):
            if address not in corosync_addresses:
                node_addresses = addresses_by_subnet.setdefault(subnet, {})
                node_addresses.setdefault(node, str(address))

    for subnet, node_addresses in addresses_by_subnet.items():
        if len(node_addresses) == len(nodes):
            yield subnet, node_addresses


def _corosync_addresses(start: SiteState, goal: Goal) -> set[Address | None]:
    """Return the link addresses of all nodes before and after a rollout."""
    addresses: set[Address | None] = set()
    for config in (*start.running.values(), goal.config):
        for node in start.setting.nodes:
            addresses.update(link_addresses(config, node).values())
    return addresses


def _lasting_addresses(start: SiteState, goal: Goal, node: str) -> Iterator[tuple[str, Address]]:
    """Yield each address that a node has both before and after a rollout, preceded by its subnet."""
    # A node that joins or leaves has only one version.
    old_host = start.hosts.get(node) or goal.state.hosts[node]
    new_host = goal.state.hosts.get(node) or old_host
    for address in old_host.addresses:
        if new_host.find(address.value.ip):
            yield str(address.value.network), address.value.ip


def with_full_stop(parser: StepParser, start: SiteState, goal: Goal) -> RolloutProcedure:
    """Return the procedure that stops the HA services and corosync on all nodes while everything changes."""
    # /etc/pve is read-only meanwhile, so its firewall files change after the start, or else before the stop.
    transitions = _full_stop(parser, start, goal, first=())
    firewall_step = shared_firewall_step(start, goal)
    if firewall_step and not _is_safe(transitions):
        with_firewall_first = _full_stop(parser, start, goal, first=firewall_step)
        if _is_safe(with_firewall_first):
            transitions = with_firewall_first
    title = "a stop of the HA services and of corosync on all nodes"
    return RolloutProcedure(title=title, transitions=transitions)


def _full_stop(
    parser: StepParser, start: SiteState, goal: Goal, first: Sequence[str]
) -> tuple[StepTransition, ...]:
    """Return the steps of a full stop. ``first`` holds the words of a step that precedes it, if any."""
    rollout = _StepRecorder(parser, start)
    if first:
        rollout.add(*first)
    if start.running:
        rollout.add("stop", "corosync", "on", "all")

    rollout.change_devices(goal)
    nodes = [node for node in cluster_nodes(goal.config) if node not in start.off]
    all_have_new_file = all(is_same_config(start.files.get(node), goal.config) for node in nodes)
    if not all_have_new_file:
        rollout.add_step(_copy_to(nodes, goal.verb, goal.config))

    members = [node for node in nodes if not proxmox.must_join(start, node)]
    rollout.add("start", "corosync", "on", *members)
    # New nodes can join, and the files in /etc/pve can change, only when the cluster has quorum again.
    remainder = OrderSearch(parser, goal, weighs_needs=False, ignores_harm=True).run(rollout.state)
    return (*rollout.transitions, *remainder.transitions)


def _host_steps(state: SiteState, target: SiteState) -> Iterator[Sequence[str]]:
    """Yield the subjects of the steps that change the hosts, apart from their files in /etc/pve."""
    whole_hosts, only_cables, only_network = [], [], []
    for name in target.hosts:
        has_new_cables = differences.cables_differ(state, target, name)
        has_new_network = differences.network_differs(state, target, name)
        if proxmox.host_file_differs(state, target, name):
            # A step for the whole host would include its host.fw, which cannot be written now.
            if has_new_cables:
                only_cables.append(name)
            if has_new_network:
                only_network.append(name)
        elif has_new_cables or has_new_network or differences.firewall_differs(state, target, name):
            whole_hosts.append(name)
    if whole_hosts:
        yield whole_hosts
    if only_cables:
        yield (*only_cables, "cables")
    if only_network:
        yield (*only_network, "network")


def _is_safe(transitions: Sequence[StepTransition]) -> bool:
    for transition in transitions:
        before, after = assessment_of(transition.before), assessment_of(transition.after)
        if predict_harm(transition, before, after, outsiders=frozenset()):
            return False
    return True


def _copy_to(nodes: Sequence[str], verb: str, config: ClusterConfig) -> RolloutStep:
    operations = (Operation(action=StepAction.COPY, device=node, config=config) for node in nodes)
    names = "all" if len(nodes) == len(cluster_nodes(config)) else " ".join(nodes)
    return RolloutStep(text=f"{verb} {config.file_name} on {names}", operations=tuple(operations))


def find_rollback(parser: StepParser, state: SiteState) -> RolloutProcedure:
    """Return the steps that lead from a state back to OLD, with a full stop if no order is safe."""
    rollback = _StepRecorder(parser, state)
    for name in sorted(state.off - parser.old.off):
        rollback.add("power", "on", name)
    reversion = _revert_configuration(parser, rollback.state)
    rollback.transitions += reversion.transitions
    if not state.is_armed:
        rollback.add("start", "ha")
    return replace(reversion, transitions=tuple(rollback.transitions))


def _revert_configuration(parser: StepParser, state: SiteState) -> RolloutProcedure:
    """Return a safe order that restores the configuration of OLD, or else a full stop."""
    goal = Goal(state=parser.old, config=raised_version(parser.old.config, state), verb="revert")
    order = OrderSearch(parser, goal, weighs_needs=False).run(state)
    if order.harm:
        return with_full_stop(parser, state, goal)
    return RolloutProcedure(title="the reverted steps", transitions=tuple(order.transitions))
