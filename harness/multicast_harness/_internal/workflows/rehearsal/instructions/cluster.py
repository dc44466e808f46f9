"""The instructions for the steps that change, start or stop the cluster software."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from difflib import unified_diff

from multicast_harness._internal.scenario.cluster_config.editing import resolved_text
from multicast_harness._internal.site.cluster import ClusterConfig, Program
from multicast_harness._internal.workflows.rehearsal.instructions.model import (
    Commands,
    Instructions,
)
from multicast_harness._internal.workflows.rollout.needs.state import SiteState
from multicast_harness._internal.workflows.rollout.ordering.steps import (
    Action,
    Operation,
    Transition,
)

ANY_NODE = "one node"
_PROXMOX_COMMANDS = {
    Action.RESTART: ("systemctl restart corosync",),
    Action.STOP: ("systemctl stop pve-ha-lrm", "systemctl stop pve-ha-crm corosync"),
    Action.START: ("systemctl start corosync pve-ha-crm pve-ha-lrm",),
    Action.DISARM: (
        "systemctl stop pve-ha-lrm",
        "# when that has finished on all nodes:",
        "systemctl stop pve-ha-crm",
    ),
    Action.ARM: ("systemctl start pve-ha-crm pve-ha-lrm",),
    Action.RELOAD: ("corosync-cfgtool -R",),
}
_PACEMAKER_COMMANDS = {
    Action.RESTART: ("pcs cluster stop", "pcs cluster start"),
    Action.STOP: ("pcs cluster stop",),
    Action.START: ("pcs cluster start",),
    Action.DISARM: ("pcs property set stonith-enabled=false",),
    Action.ARM: ("pcs property set stonith-enabled=true",),
    Action.RELOAD: ("pcs cluster reload corosync",),
}
_CMAN_COMMANDS = {
    Action.RESTART: ("service rgmanager stop", "service cman restart", "service rgmanager start"),
    Action.STOP: ("service rgmanager stop", "service cman stop"),
    Action.START: ("service cman start", "service rgmanager start"),
    Action.DISARM: ("service rgmanager stop", "fence_tool leave"),
    Action.ARM: ("fence_tool join", "service rgmanager start"),
    Action.RELOAD: ("cman_tool version -r",),
}
_POWER = {
    Action.POWER_OFF: "# switch the device off, or begin its restart",
    Action.POWER_ON: "# switch the device on, or wait until it has restarted",
}
_INVERSE = {
    Action.STOP: Action.START,
    Action.START: Action.STOP,
    Action.DISARM: Action.ARM,
    Action.ARM: Action.DISARM,
    Action.POWER_OFF: Action.POWER_ON,
    Action.POWER_ON: Action.POWER_OFF,
}


def cluster_instructions(transition: Transition) -> Instructions:
    """Return the instructions for a step that only concerns the cluster software or the power of devices."""
    before, after = transition.before, transition.after
    commands = [_commands(operation, before, after) for operation in transition.step.operations]
    commands += _quorum_device_commands(before, after)
    undo = []
    for operation in reversed(transition.step.operations):
        action = _INVERSE.get(operation.action, operation.action)
        undo.append(_commands(Operation(action=action, device=operation.device), after, before))
    undo += _quorum_device_commands(after, before)
    return Instructions(commands=tuple(commands), undo=tuple(undo))


def health_checks(transition: Transition) -> list[Commands]:
    """Return the checks of the cluster's health that follow every step."""
    state = transition.after
    return [Commands(tuple(state.running or state.setting.nodes), tuple(_check_lines(transition)))]


def _quorum_device_commands(before: SiteState, after: SiteState) -> Iterator[Commands]:
    """Yield the commands for the nodes that gain, lose or change their quorum device."""
    for node in (node for node in after.running if node in before.running):
        old, new = (state.running[node].quorum.device for state in (before, after))
        if old != new:
            verb = "disable --now" if new is None else "enable --now" if old is None else "restart"
            yield Commands((node,), (f"systemctl {verb} corosync-qdevice",))


def _check_lines(transition: Transition) -> list[str]:
    """Return the commands that show whether the next step may follow, each with the expected result."""
    state, step = transition.after, transition.step
    if _runs_cman(state):
        expected = f"Nodes: {len(state.running)}, and no blocked activity" if state.running else "not running"
        return [f"cman_tool status  # {expected}"]
    if not state.running:
        return ["systemctl is-active corosync  # inactive on all nodes"]
    status = "pvecm status" if state.setting.is_proxmox else "corosync-quorumtool -s"
    checks = [f"{status}  # Quorate: Yes, with {len(state.running)} nodes"]
    if not step.devices(Action.COPY, Action.DISARM, Action.ARM):
        checks.append("corosync-cfgtool -s  # on each node: all links are connected, unless listed as broken")
    if state.ceph is not None and not step.devices(
        Action.COPY, Action.RELOAD, Action.RESTART, Action.DISTRIBUTE
    ):
        checks.append("ceph -s  # all monitors are in quorum, and all OSDs are up")
    return checks


def _commands(operation: Operation, before: SiteState, after: SiteState) -> Commands:
    action, name, is_proxmox = operation.action, operation.device, before.setting.is_proxmox
    fixed = _PROXMOX_COMMANDS if is_proxmox else _PACEMAKER_COMMANDS
    is_cman = _runs_cman(before)
    if is_cman:
        fixed = _CMAN_COMMANDS
    lines: Sequence[str]
    match action:
        case Action.SERVICES:
            lines = ["# install the new ceph.conf or keepalived.conf, and restart their daemons node by node"]
        case Action.COPY | Action.DISTRIBUTE:
            lines = list(_corosync_conf(operation, before, after))
        case Action.POWER_OFF | Action.POWER_ON:
            is_node = name in before.setting.nodes and action is Action.POWER_OFF
            lines = ["systemctl poweroff  # or reboot" if is_node else _POWER[action]]
        case Action.START if (is_proxmox or is_cman) and not after.is_armed:
            # The HA services stay stopped until their own step.
            lines = ["service cman start" if is_cman else "systemctl start corosync"]
        case _:
            lines = fixed[action]
    everywhere = action in {Action.DISARM, Action.ARM} and (is_proxmox or is_cman)
    return Commands((name or ("all nodes" if everywhere else ANY_NODE),), tuple(lines))


def _runs_cman(state: SiteState) -> bool:
    return state.config.program is Program.CMAN


def _corosync_conf(operation: Operation, before: SiteState, after: SiteState) -> Iterator[str]:
    changed = (node for node, config in after.files.items() if config is not before.files.get(node))
    node = operation.device or next(changed, "")
    old, new = before.files.get(node), after.files.get(node)
    if new is None:
        return
    is_shared = operation.action is Action.DISTRIBUTE
    is_cman, shared = new.program is Program.CMAN, f"/etc/pve/{new.file_name}"
    local = "/etc/cluster/cluster.conf" if is_cman else "/etc/corosync/corosync.conf"
    path = f"{shared}.new" if is_shared else local
    if is_shared:
        yield f"cp {shared} {path}"
    if old is None:
        yield f"# copy {path} and /etc/corosync/authkey from a member, or join with the cluster's own tool"
        return
    yield f"# edit {path}:"
    yield from (f"#   {line}" for line in _differences(old, new))
    if (old.version or 0) > (new.version or 0):
        yield f"# set config_version to {(old.version or 0) + 1}, because the nodes reject a lower version"
    if is_shared:
        yield "# activate the file in the HA tab of the web interface" if is_cman else f"mv {path} {shared}"
    elif before.setting.is_proxmox:
        yield f"# when the cluster has quorum again, copy this file to {shared}"


def _differences(old: ClusterConfig, new: ClusterConfig) -> Iterator[str]:
    """Yield the changed lines. The line of a node is prefixed with the node's name."""
    before, after = (resolved_text(config).splitlines() for config in (old, new))
    lines = list(unified_diff(before, after, n=len(before) + len(after), lineterm=""))[3:]
    for index, line in enumerate(lines):
        if line[0] != " ":
            yield f"{line[0]} {_node_at(lines, index)}{line[1:].strip()}"


def _node_at(lines: Sequence[str], index: int) -> str:
    start = next((at for at in range(index, -1, -1) if lines[at].endswith(("{", "}"))), 0)
    if lines[start][1:].strip() != "node {" or lines[start][0] != " ":
        return ""
    names = (line.partition("name: ")[2] for line in lines[start:] if line[1:].strip().startswith("name: "))
    return f"{next(names, 'node')}: "
