"""The steps of a rollout, and the state that each step leads to."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from enum import Enum, auto

from multicast_harness._internal.scenario.cluster_config.old_versions import CURRENT_VERSION
from multicast_harness._internal.site.cluster import ClusterConfig
from multicast_harness._internal.workflows.rollout.needs.assessment import Assessment
from multicast_harness._internal.workflows.rollout.needs.state import (
    SiteState,
    cluster_nodes,
    effective_settings,
    link_addresses,
)


class Action(Enum):
    """The kinds of operation. Those up to ``COPY`` take a part of the configuration from another state."""

    NETWORK = auto()
    CABLES = auto()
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

    action: Action
    device: str = ""
    source: SiteState | None = None
    subjects: frozenset[str] | None = None
    config: ClusterConfig | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Step:
    """Operations that happen at the same time. ``text`` is the step in the syntax of a steps file.

    The next step follows no earlier than ``hold_s`` later.
    """

    text: str
    operations: tuple[Operation, ...] = ()
    hold_s: float = 0.0

    def devices(self, *actions: Action) -> list[str]:
        """Return the devices to which any of some actions applies."""
        return [operation.device for operation in self.operations if operation.action in actions]


@dataclass(frozen=True, slots=True, kw_only=True)
class Transition:
    """A step with the states before and after it. ``remarks`` describes the operations that had no effect.

    ``reloader`` is the node on which corosync is reloaded. ``exited`` lists the nodes on which corosync
    starts and exits again. ``is_impossible`` is true if the step cannot be performed in this state.
    """

    step: Step
    before: SiteState
    after: SiteState
    remarks: tuple[str, ...] = ()
    reloader: str = ""
    exited: tuple[str, ...] = ()
    is_impossible: bool = False
    interim: SiteState | None = None
    """The state while corosync restarts, if the step restarts it on any node."""


def perform(state: SiteState, step: Step) -> Transition:
    """Return the effect of a step."""
    transition = Transition(step=step, before=state, after=state)
    for operation in step.operations:
        transition = _perform(transition, operation)
    after = transition.after
    if after is state:
        return transition
    is_device_restart = bool(step.hold_s and step.devices(Action.POWER_OFF))
    after = replace(after, lasts_s=step.hold_s if is_device_restart else None)
    restarting = step.devices(Action.RESTART)
    if not restarting:
        return replace(transition, after=replace(after, previous=state))
    others = {node: config for node, config in after.running.items() if node not in restarting}
    interim = replace(after, running=others, previous=state)
    return replace(transition, interim=interim, after=replace(after, previous=interim))


def _perform(done: Transition, operation: Operation) -> Transition:
    state, action, name = done.after, operation.action, operation.device
    if action in {Action.DISTRIBUTE, Action.SHARED_FIREWALL} and not Assessment(state).membership.quorate:
        return _impossible(done, "/etc/pve is read-only, because no node has quorum")
    if action in {Action.DISTRIBUTE, Action.RELOAD}:
        return _reload(done, operation)
    if action in {Action.RESTART, Action.START}:
        return _start(done, name)
    if name in state.off and action is not Action.POWER_ON:
        return _impossible(done, f"{name} is off")
    return replace(done, after=_changed(state, operation))


def _impossible(done: Transition, reason: str) -> Transition:
    return replace(done, remarks=(*done.remarks, reason), is_impossible=True)


def _changed(state: SiteState, operation: Operation) -> SiteState:  # noqa: PLR0911  one return per action
    name, source = operation.device, operation.source or state
    stopped = {node: config for node, config in state.running.items() if node != name}
    match operation.action:
        case Action.NETWORK:
            return replace(state, hosts={**state.hosts, name: source.hosts[name]})
        case Action.CABLES:
            moved = {card: cable for card, cable in source.cables.items() if card.host == name}
            return replace(state, cables={**state.cables, **moved})
        case Action.FIREWALL:
            return replace(state, firewalls={**state.firewalls, name: source.firewalls.get(name)})
        case Action.SHARED_FIREWALL:
            return replace(state, shared_firewall=source.shared_firewall)
        case Action.SERVICES:
            return replace(state, ceph=source.ceph, shared_addresses=source.shared_addresses)
        case Action.SWITCH:
            return _with_switch(state, operation)
        case Action.COPY:
            assert operation.config is not None
            return replace(state, files={**state.files, name: operation.config})
        case Action.STOP:
            return replace(state, running=stopped)
        case Action.POWER_OFF:
            return replace(state, running=stopped, off=state.off | {name})
        case Action.POWER_ON:
            return replace(state, off=state.off - {name})
        case _:
            return replace(state, is_armed=operation.action is Action.ARM)


def _with_switch(state: SiteState, operation: Operation) -> SiteState:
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


def _start(done: Transition, node: str) -> Transition:
    """Start corosync with the node's file. It exits if it meets a higher config_version."""
    state = done.after
    config = state.files.get(node)
    if node in state.off or node not in state.hosts:
        return _impossible(
            done, f"{node} {'is off' if node in state.off else 'has no network configuration'}"
        )
    if config is None or node not in cluster_nodes(config):
        return _impossible(done, f"{node} has no corosync.conf that lists it")
    running = {**state.running, node: config}
    together = done.step.devices(Action.START, Action.RESTART)
    versions = [
        (state.files if peer in together else state.running).get(peer, config).version
        for peer in (*state.running, *together)
    ]
    if config.version and config.version < max(filter(None, versions)):
        del running[node]
        remark = (
            f"corosync on {node} exits, because its config_version {config.version} is lower than that of "
            "its peers"
        )
        done = replace(done, remarks=(*done.remarks, remark), exited=(*done.exited, node))
    return replace(done, after=replace(state, running=running))


def _reload(done: Transition, operation: Operation) -> Transition:
    state = done.after
    membership = Assessment(state).membership
    members = next((each for each in membership.partitions if membership.quorate.issuperset(each)), None)
    members = members or next(iter(membership.partitions), None)
    if members is None:
        return _impossible(done, "corosync is not running on any node")
    files, running, remarks = dict(state.files), dict(state.running), list(done.remarks)
    if operation.config is not None:
        files |= dict.fromkeys(members, operation.config)
    for node in members:
        if rejection := reload_rejection(running[node], files[node]):
            remarks.append(f"corosync rejects the reload: {rejection}")
        else:
            running[node] = _reloaded(running[node], files[node])
            remarks += (
                f"corosync ignores the new {name} until it restarts"
                for name in fixed_changes(running[node], files[node])
            )
    reloader = next((node for node in members if node in cluster_nodes(files[node])), members[0])
    after = replace(state, files=files, running=running)
    return replace(done, after=after, remarks=tuple(dict.fromkeys(remarks)), reloader=reloader)


def reload_rejection(running: ClusterConfig, file: ClusterConfig) -> str:
    """Return the reason why corosync would reject a whole reload, or an empty string."""
    for node in cluster_nodes(running).keys() & cluster_nodes(file).keys():
        old, new = (dict(cluster_nodes(config)[node].addresses) for config in (running, file))
        for number in link_addresses(running, node).keys() & new.keys():
            if old[number] != new[number]:
                return f"it cannot change the address of an existing link ({node}, link {number})"
    return ""


def fixed_changes(running: ClusterConfig, file: ClusterConfig) -> Iterator[str]:
    """Yield the changed settings that a running corosync ignores."""
    settings: dict[str, tuple[object, object]] = {
        "transport": (running.transport, file.transport),
        "cluster_name": (running.name, file.name),
        "netmtu": (running.net_mtu, file.net_mtu),
        "mcastaddr": (running.group, file.group if running.transport is file.transport else running.group),
        "mcastport": (running.port, file.port),
    }
    if running.major_version < CURRENT_VERSION:
        settings["encryption"] = (running.knet.cipher, running.knet.hash), (file.knet.cipher, file.knet.hash)
    return (name for name, (old, new) in settings.items() if old != new)


def _reloaded(running: ClusterConfig, file: ClusterConfig) -> ClusterConfig:
    if not any(fixed_changes(running, file)):
        return file
    kept = replace(file, transport=running.transport, name=running.name, net_mtu=running.net_mtu)
    if running.major_version < CURRENT_VERSION:
        kept = replace(kept, major_version=running.major_version, knet=running.knet)
    return replace(kept, group=running.group, port=running.port)


def is_same_config(first: ClusterConfig | None, second: ClusterConfig | None) -> bool:
    """Return whether two configurations exist and have the same settings."""
    if first is None or second is None:
        return False
    return first is second or effective_settings(first) == effective_settings(second)
