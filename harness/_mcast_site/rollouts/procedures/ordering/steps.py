"""The steps of a rollout, and the state that each step leads to."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto
from itertools import groupby

from _mcast.config.cluster import ClusterConfig, Program
from _mcast.scenario.cluster_config.editing import with_version
from _mcast_site.changes.needs.reloading import fixed_changes, reload_rejection, reloaded
from _mcast_site.changes.needs.state import SiteState, cluster_nodes
from . import proxmox
from .assessments import assessment_of
from .config_versions import version_number


class StepAction(Enum):
    """The kinds of operation. Those up to ``COPY`` take a part of the configuration from another state."""

    NETWORK = auto()
    CABLES = auto()
    DUPLICATES = auto()
    """Other devices give up the addresses of a node."""
    FIREWALL = auto()
    SHARED_FIREWALL = auto()
    SERVICES = auto()
    """Ceph and keepalived begin to use their new configuration."""
    SWITCH = auto()
    COPY = auto()
    """A node gets a corosync.conf, but does not load it."""
    DISTRIBUTE = auto()
    """Proxmox VE installs a corosync.conf on all quorate nodes, and reloads corosync."""
    RELOAD = auto()
    RESTART = auto()
    STOP = auto()
    START = auto()
    DISARM = auto()
    ARM = auto()
    POWER_OFF = auto()
    POWER_ON = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class Operation:
    """An action on one device, or on the whole cluster if ``device`` is empty.

    ``source`` is the state whose configuration is applied. ``subjects`` restricts the change of a switch to
    some ports and VLANs. ``config`` is the new corosync.conf.
    """

    action: StepAction
    device: str = ""
    source: SiteState | None = None
    subjects: frozenset[str] | None = None
    config: ClusterConfig | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class RolloutStep:
    """Operations that happen at the same time. ``text`` is the step in the syntax of a steps file.

    The next step follows no earlier than ``hold_s`` later.
    """

    text: str
    operations: tuple[Operation, ...] = ()
    hold_s: float = 0.0

    @property
    def actions(self) -> set[StepAction]:
        """The actions of all operations."""
        return {operation.action for operation in self.operations}

    def devices(self, *actions: StepAction) -> list[str]:
        """Return the devices to which any of some actions applies."""
        return [operation.device for operation in self.operations if operation.action in actions]


@dataclass(frozen=True, slots=True, kw_only=True)
class StepTransition:
    """A step with the states before and after it. ``remarks`` describes the operations that had no effect.

    ``reloader`` is the node on which corosync is reloaded. ``exited`` lists the nodes on which corosync
    starts and exits again. ``is_impossible`` is true if the step cannot be performed in this state.
    """

    step: RolloutStep
    before: SiteState
    after: SiteState
    remarks: tuple[str, ...] = ()
    reloader: str = ""
    exited: tuple[str, ...] = ()
    is_impossible: bool = False
    interim: SiteState | None = None
    """The state while corosync restarts, if the step restarts it on any node."""
    unfiltered: tuple[str, ...] = ()
    """The nodes on which the firewall of Proxmox VE stops during the step, so that /etc/pve is writable."""
    undo_version: int = 0
    """The config_version of the step's undo, if it needs a higher one. See ``with_undo_versions``."""


def perform(state: SiteState, step: RolloutStep) -> StepTransition:
    """Return the effect of a step. The step ends at an operation that is impossible."""
    transition = StepTransition(
        step=step, before=state, after=state, unfiltered=_nodes_to_unfilter(state, step)
    )
    for operation in step.operations:
        transition = _perform(transition, operation)
        if transition.is_impossible:
            break
    if transition.after is state:
        return transition
    return _with_history(transition)


def _with_history(transition: StepTransition) -> StepTransition:
    """Give the state after a step its duration and its predecessor, and let /etc/pve synchronise."""
    step, before = transition.step, transition.before
    is_device_restart = bool(step.hold_s and step.devices(StepAction.POWER_OFF))
    lasts_s = step.hold_s if is_device_restart else None
    restarting_devices = before.restarting & transition.after.off
    if is_device_restart:
        restarting_devices |= set(step.devices(StepAction.POWER_OFF))
    after = replace(transition.after, lasts_s=lasts_s, restarting=restarting_devices)

    # Quorum depends on the history, so a state without the restarting nodes precedes the result.
    previous = before
    interim = None
    restarting = step.devices(StepAction.RESTART)
    if restarting:
        others = {node: config for node, config in after.running.items() if node not in restarting}
        interim = replace(after, running=others, previous=before)
        previous = interim
    after = proxmox.synchronised(replace(after, previous=previous))
    return replace(transition, interim=interim, after=after)


def perform_all(state: SiteState, steps: Iterable[RolloutStep]) -> Iterator[StepTransition]:
    """Perform each step in the state that the previous step has left."""
    for step in steps:
        transition = perform(state, step)
        state = transition.after
        yield transition


def final_state(start: SiteState, transitions: Sequence[StepTransition]) -> SiteState:
    """Return the state after the last of some steps, or ``start`` if there are none."""
    return transitions[-1].after if transitions else start


def state_within(transition: StepTransition, count: int) -> SiteState:
    """Return the state after the first ``count`` operations of a step."""
    step_so_far = replace(transition.step, operations=transition.step.operations[:count])
    return perform(transition.before, step_so_far).after


def perform_in_turn(transition: StepTransition) -> list[StepTransition]:
    """Return the parts of a step between which an operator may pause.

    Nodes that stop or start together form one part, because their HA services are stopped meanwhile.
    """
    groups = _group_operations(transition.step.operations, transition.before.setting.nodes)
    # While the firewalls are stopped for a step, its parts have no separate effect.
    if len(groups) <= 1 or transition.unfiltered:
        return [transition]
    parts = perform_all(transition.before, (replace(transition.step, operations=group) for group in groups))
    return [replace(part, undo_version=transition.undo_version) for part in parts]


def _group_operations(operations: Sequence[Operation], nodes: Sequence[str]) -> list[tuple[Operation, ...]]:
    """Split a step into the runs of consecutive operations that belong together."""

    def group_key(operation: Operation) -> object:
        if operation.action in {StepAction.STOP, StepAction.POWER_OFF}:
            return "nodes down" if operation.device in nodes else "other devices down"
        if operation.action in {StepAction.START, StepAction.POWER_ON}:
            return "up"
        if operation.action is StepAction.COPY:
            return "copy"
        return id(operation)  # Any other operation forms a group by itself.

    return [tuple(group) for _, group in groupby(operations, group_key)]


def with_undo_versions(transitions: Sequence[StepTransition]) -> list[StepTransition]:
    """Give each step a config_version for its undo, which is higher than those of all later steps and undos.

    The same commands then work directly after the step, and after the later steps have been undone.
    """
    version = 0
    for transition in transitions:
        for config in (*transition.after.files.values(), transition.after.shared_config):
            version = max(version, version_number(config))
    numbered = []
    for transition in reversed(transitions):
        version += _versions_for_undo(transition)
        numbered.append(replace(transition, undo_version=version))
    numbered.reverse()
    return numbered


def _versions_for_undo(transition: StepTransition) -> int:
    """Return the number by which the undo of a step raises config_version."""
    before, after, step = transition.before, transition.after, transition.step
    if step.devices(StepAction.DISTRIBUTE):
        # Proxmox VE installs only a higher version, and each edit by pvecm raises the version by one.
        edits = proxmox.ToolEdits.between(after.shared_config, before.shared_config)
        return max(1, edits.count)
    # Unlike corosync, cman refuses to load a lower version.
    if step.devices(StepAction.COPY, StepAction.RELOAD) and before.config.program is Program.CMAN:
        return 1
    return 0


def _nodes_to_unfilter(state: SiteState, step: RolloutStep) -> tuple[str, ...]:
    """Return the nodes whose firewall must stop, because it withholds the quorum that its repair needs."""
    changes_only_firewalls = step.actions <= {StepAction.FIREWALL, StepAction.SHARED_FIREWALL}
    if not changes_only_firewalls:
        return ()
    writers = [operation.device for operation in step.operations if _writes_shared_file(state, operation)]
    if all(proxmox.can_write(state, node) for node in writers):
        return ()
    after = state
    for operation in step.operations:
        after = _state_after(after, operation)
    return proxmox.firewalls_to_stop(state, replace(after, previous=state), writers)


def _writes_shared_file(state: SiteState, operation: Operation) -> bool:
    """Return whether an operation writes to /etc/pve."""
    source = operation.source or state
    if operation.action is StepAction.FIREWALL:
        return proxmox.host_file_differs(state, source, operation.device)
    if operation.action is StepAction.SERVICES:
        return proxmox.ceph_file_differs(state, source)
    return operation.action in {StepAction.DISTRIBUTE, StepAction.SHARED_FIREWALL}


def _perform(transition: StepTransition, operation: Operation) -> StepTransition:
    """Add the effect of one operation to a transition that covers the earlier operations of its step."""
    state, action, name = transition.after, operation.action, operation.device
    if obstacle := _obstacle(transition, operation):
        return _impossible(transition, obstacle)
    if action is StepAction.DISTRIBUTE:
        assert operation.config is not None
        return _distribute(transition, operation.config)
    if action is StepAction.RELOAD:
        return _reload(transition)
    if action in {StepAction.RESTART, StepAction.START}:
        if proxmox.must_join(state, name):
            return _join(transition, name)
        return _start(transition, name)
    if action is StepAction.DISARM and state.setting.policy == "sbd":
        transition = _with_remark(
            transition, "the watchdog of SBD stays armed, because SBD ignores stonith-enabled"
        )
    return replace(transition, after=_state_after(state, operation))


def _obstacle(transition: StepTransition, operation: Operation) -> str:
    """Return the reason why an operation cannot be performed, or an empty string."""
    state, action, name = transition.after, operation.action, operation.device
    if name in state.off and action is not StepAction.POWER_ON:
        return f"{name} is off"
    # A step that stops the firewalls regains quorum first, and can then write to /etc/pve.
    needs_quorum = _writes_shared_file(state, operation) and not transition.unfiltered
    if needs_quorum and not proxmox.can_write(state, name):
        return proxmox.describe_read_only(state, name)
    if action is StepAction.COPY and operation.config is not None:
        return proxmox.copy_obstacle(state, name, operation.config)
    # Pacemaker stores this setting in the running cluster, whereas Proxmox VE only stops local services.
    changes_fencing = action in {StepAction.DISARM, StepAction.ARM}
    needs_running_cluster = changes_fencing and not state.setting.is_proxmox
    if needs_running_cluster and not state.running:
        return "the fencing of a stopped cluster cannot be changed"
    return ""


def _with_remark(transition: StepTransition, remark: str) -> StepTransition:
    return replace(transition, remarks=(*transition.remarks, remark))


def _impossible(transition: StepTransition, reason: str) -> StepTransition:
    return replace(_with_remark(transition, reason), is_impossible=True)


def _state_after(state: SiteState, operation: Operation) -> SiteState:  # noqa: PLR0911  one return per action
    """Return the state after an operation that neither starts nor reloads corosync."""
    name = operation.device
    source = operation.source or state
    other_daemons = {node: config for node, config in state.running.items() if node != name}
    match operation.action:
        case StepAction.NETWORK:
            return state.with_host(source.hosts[name])
        case StepAction.CABLES:
            moved = {card: cable for card, cable in source.cables.items() if card.host == name}
            return replace(state, cables={**state.cables, **moved})
        case StepAction.DUPLICATES:
            duplicates = source.foreign_addresses.get(name, ())
            return replace(state, foreign_addresses={**state.foreign_addresses, name: duplicates})
        case StepAction.FIREWALL:
            return replace(state, firewalls={**state.firewalls, name: source.firewalls.get(name)})
        case StepAction.SHARED_FIREWALL:
            return replace(state, shared_firewall=source.shared_firewall)
        case StepAction.SERVICES:
            return _with_services(state, source)
        case StepAction.SWITCH:
            return _with_switch(state, operation)
        case StepAction.COPY:
            assert operation.config is not None
            return replace(state, files={**state.files, name: operation.config})
        case StepAction.STOP:
            return replace(state, running=other_daemons)
        case StepAction.POWER_OFF:
            return replace(state, running=other_daemons, off=state.off | {name})
        case StepAction.POWER_ON:
            return replace(state, off=state.off - {name})
        case _:  # ARM or DISARM, because the caller handles the actions that start or reload corosync.
            return replace(state, is_armed=operation.action is StepAction.ARM)


def _with_switch(state: SiteState, operation: Operation) -> SiteState:
    """Return the state in which a switch is removed, replaced as a whole, or changed in some of its parts."""
    assert operation.source is not None
    name, switches = operation.device, dict(state.switches)
    target = operation.source.switches.get(name)
    if target is None:
        switches.pop(name, None)
    elif operation.subjects is None or name not in switches:
        switches[name] = target
    else:
        switches[name] = switches[name].with_parts(operation.subjects, target.configuration)
    return replace(state, switches=switches)


def _with_services(state: SiteState, source: SiteState) -> SiteState:
    # A new ceph.conf does not move the monitors, so the state remembers those of the first file.
    monitor_map = state.monitor_map
    if not monitor_map and state.ceph:
        monitor_map = state.ceph.monitors
    return replace(
        state,
        ceph=source.ceph,
        monitor_map=monitor_map,
        shared_addresses=source.shared_addresses,
        service_files=source.service_files,
    )


def _start(transition: StepTransition, node: str) -> StepTransition:
    """Start corosync with the node's file. It exits if it meets a higher config_version."""
    state = transition.after.with_current_names(node)
    config = state.files.get(node)
    if node not in state.hosts:
        return _impossible(transition, f"{node} has no network configuration")
    if config is None or node not in cluster_nodes(config):
        return _impossible(transition, f"{node} has no corosync.conf that lists it")
    running = {**state.running, node: config}
    if config.version and config.version < _highest_version(transition):
        del running[node]
        remark = (
            f"corosync on {node} exits, because its config_version {config.version} is lower than that of "
            "its peers"
        )
        transition = replace(_with_remark(transition, remark), exited=(*transition.exited, node))
    return replace(transition, after=replace(state, running=running, members=state.members | {node}))


def _highest_version(transition: StepTransition) -> int:
    """Return the highest config_version that a node meets when it starts in a step, or 0."""
    state = transition.after
    configs = dict(state.running)
    # The nodes that start in the same step load their files, whatever they ran before.
    for node in transition.step.devices(StepAction.START, StepAction.RESTART):
        if node in state.files:
            configs[node] = state.files[node]
    versions = [version_number(config) for config in configs.values()]
    return max(versions, default=0)


def _join(transition: StepTransition, node: str) -> StepTransition:
    """Add a node as ``pvecm add`` does, which raises the config_version of the whole cluster."""
    if obstacle := proxmox.join_obstacle(transition.after, node):
        return _impossible(transition, obstacle)
    shared = transition.after.shared_config
    # A file without a version stays without one.
    version = shared.version + 1 if shared.version else shared.version
    config = with_version(shared, version)
    if config.version:
        transition = _with_remark(transition, f"pvecm add raises config_version to {config.version}")
    transition = _distribute(transition, config)
    with_copy = replace(transition.after, files={**transition.after.files, node: config})
    return _start(replace(transition, after=with_copy), node)


def _distribute(transition: StepTransition, config: ClusterConfig) -> StepTransition:
    """Write /etc/pve/corosync.conf, which replaces the files of the quorate nodes and reloads corosync."""
    state = transition.after
    edits = proxmox.ToolEdits.of(state, config)
    if obstacle := edits.obstacle(state):
        return _impossible(transition, obstacle)
    # Each edit by pvecm raises the version by one, so the edits may overtake the version of the new file.
    old_version = version_number(state.shared_config)
    version_after_edits = old_version + edits.count
    is_overtaken = 0 < old_version < version_number(config) < version_after_edits
    if is_overtaken:
        config = with_version(config, version_after_edits)
        transition = _with_remark(transition, f"pvecm raises config_version to {config.version}")
    files = dict(state.files)
    for node in _reloading_nodes(state):
        if proxmox.overwrites(config, files[node]):
            files[node] = config
    distributed = replace(state, files=files, shared_config=config)
    return _reload(replace(transition, after=distributed), earlier=state)


def _reloading_nodes(state: SiteState) -> tuple[str, ...]:
    """Return the partition that has quorum, or else the largest one."""
    membership = assessment_of(state).membership
    for members in membership.partitions:
        if membership.quorate.issuperset(members):
            return members
    return membership.partitions[0] if membership.partitions else ()


def _reload(transition: StepTransition, earlier: SiteState | None = None) -> StepTransition:
    """Reload corosync. ``earlier`` is the state before the files changed, if they changed just now."""
    state = transition.after
    state_at_request = state if earlier is None else earlier
    members = _reloading_nodes(state_at_request)
    if not members:
        return _impossible(transition, "corosync is not running on any node")
    running = dict(state.running)
    remarks = list(transition.remarks)
    for node in members:
        file = state.files[node]
        if rejection := reload_rejection(state.resolved_running(node), state.resolved_file(node)):
            remarks.append(f"corosync rejects the reload: {rejection}")
            continue
        state = state.with_current_names(node)
        running[node] = reloaded(running[node], file)
        ignored = fixed_changes(running[node], file)
        remarks += [f"corosync ignores the new {setting} until it restarts" for setting in ignored]

    return replace(
        transition,
        after=replace(state, running=running),
        remarks=tuple(dict.fromkeys(remarks)),
        reloader=_choose_reloader(state, members),
    )


def _choose_reloader(state: SiteState, members: Sequence[str]) -> str:
    """Return the node that requests a reload, which stays in the cluster if any of the members does."""
    for node in members:
        if node in cluster_nodes(state.files[node]):
            return node
    return members[0]
