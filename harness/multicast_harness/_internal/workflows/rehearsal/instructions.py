"""The commands that an operator runs to perform, check and undo a step."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from difflib import unified_diff

from multicast_harness._internal.ingest.draft.site_network.hosts import Host
from multicast_harness._internal.ingest.node_firewalls import FirewallFiles
from multicast_harness._internal.scenario.cluster_config.editing import resolved_text
from multicast_harness._internal.site.cluster import ClusterConfig, Program
from multicast_harness._internal.text import join_names
from multicast_harness._internal.workflows.rehearsal.switch_commands import switch_commands
from multicast_harness._internal.workflows.rollout.line_diff import changed_settings
from multicast_harness._internal.workflows.rollout.needs.access import nodes_without_ssh
from multicast_harness._internal.workflows.rollout.needs.state import SiteState
from multicast_harness._internal.workflows.rollout.ordering.steps import (
    Action,
    Operation,
    Transition,
    perform,
)

ANY_NODE = "one node"
_NETWORK_RELOADS = {"ifupdown2": "ifreload -a", "netplan": "netplan apply", "networkd": "networkctl reload"}
"""The command that activates all files of a host, by a part of the platform's name."""
_FIREWALL_RELOADS = {
    "pve-firewall": "pve-firewall compile >/dev/null && pve-firewall restart",
    "firewalld": "firewall-cmd --reload",
}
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


@dataclass(frozen=True, slots=True)
class Commands:
    """Lines to enter on some devices. A line that starts with "#" describes a manual action or an edit."""

    devices: tuple[str, ...]
    lines: tuple[str, ...]


def step_commands(transition: Transition) -> list[Commands]:
    """Return the commands that perform a step."""
    before, after = transition.before, transition.after
    commands = (_commands(operation, before, after) for operation in transition.step.operations)
    groups = _merged([*commands, *_quorum_device_commands(before, after)])
    return _with_console_notes(groups, before, [*_partial_states(transition), after])


def undo_commands(transition: Transition) -> list[Commands]:
    """Return the commands that restore the state before a step."""
    before, after = transition.after, transition.before
    found = []
    for operation in reversed(transition.step.operations):
        action = _INVERSE.get(operation.action, operation.action)
        undone = _commands(
            Operation(action=action, device=operation.device, subjects=operation.subjects), before, after
        )
        if action in {Action.RELOAD, Action.RESTART}:
            undone = Commands(
                undone.devices,
                ("# restore the previous corosync.conf first, if it has changed", *undone.lines),
            )
        found.append(undone)
    groups = _merged([*found, *_quorum_device_commands(before, after)])
    return _with_console_notes(groups, before, [*_partial_states(transition), after])


def _partial_states(transition: Transition) -> Iterator[SiteState]:
    """Yield the states within a step, because an operator enters its commands on one device at a time."""
    operations = transition.step.operations
    for count, operation in enumerate(operations[:-1], 1):
        if operation.action in {Action.SWITCH, Action.NETWORK, Action.CABLES, Action.FIREWALL}:
            yield perform(transition.before, replace(transition.step, operations=operations[:count])).after


def _with_console_notes(
    groups: Sequence[Commands], before: SiteState, later: Sequence[SiteState]
) -> list[Commands]:
    """Warn before the commands for a node that SSH does not reach, and before those that cut it off."""
    unreachable = nodes_without_ssh(before)
    noted = []
    for group in groups:
        lines = group.lines
        if nodes := [name for name in group.devices if name in unreachable]:
            lines = (f"# use the console of {join_names(nodes)}, because SSH is cut off", *lines)
        noted.append(Commands(group.devices, lines))
    lost: list[str] = []
    for state in later:
        lost += [node for node in nodes_without_ssh(state) if node not in (*unreachable, *lost)]
    if lost and noted:
        first = noted[0]
        mark = "!" if first.lines[0] == "configure terminal" else "#"
        note = f"{mark} first open the console of {join_names(lost)}, because these commands cut off SSH"
        noted[0] = Commands(first.devices, (note, *first.lines))
    return noted


def _quorum_device_commands(before: SiteState, after: SiteState) -> Iterator[Commands]:
    """Yield the commands for the nodes that gain, lose or change their quorum device."""
    for node in (node for node in after.running if node in before.running):
        old, new = (state.running[node].quorum.device for state in (before, after))
        if old != new:
            verb = "disable --now" if new is None else "enable --now" if old is None else "restart"
            yield Commands((node,), (f"systemctl {verb} corosync-qdevice",))


def check_commands(transition: Transition) -> list[str]:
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


def _merged(groups: Iterator[Commands] | Sequence[Commands]) -> list[Commands]:
    devices: dict[tuple[str, ...], list[str]] = {}
    for group in groups:
        devices.setdefault(group.lines, []).extend(group.devices)
    return [Commands(tuple(names), lines) for lines, names in devices.items() if lines]


def _commands(operation: Operation, before: SiteState, after: SiteState) -> Commands:
    action, name, is_proxmox = operation.action, operation.device, before.setting.is_proxmox
    fixed = _PROXMOX_COMMANDS if is_proxmox else _PACEMAKER_COMMANDS
    is_cman = _runs_cman(before)
    if is_cman:
        fixed = _CMAN_COMMANDS
    lines: Sequence[str]
    match action:
        case Action.SWITCH:
            lines = switch_commands(before.switches.get(name), after.switches.get(name))
        case Action.NETWORK:
            lines = _network(before.hosts.get(name), after.hosts.get(name), is_proxmox=is_proxmox)
        case Action.CABLES:
            moved = [(card, cable) for card, cable in after.cables.items() if cable != before.cables[card]]
            lines = [
                f"# connect {card.name} to {cable.port} on {cable.switch}"
                for card, cable in moved
                if card.host == name
            ]
        case Action.FIREWALL | Action.SHARED_FIREWALL:
            lines = list(_firewall(before, after, name))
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


def _network(old: Host | None, new: Host | None, *, is_proxmox: bool) -> list[str]:
    if new is None:
        return []
    if new.configuration is None:
        return [f"# configure these addresses: {', '.join(str(own.value) for own in new.addresses)}"]
    changes = changed_settings(old.configuration, new.configuration) if old and old.configuration else []
    lines = [
        f"# install {new.configuration.ledger.source}{', which makes these changes:' if changes else ''}"
    ]
    for change in changes:
        place = f"{change.setting.subjects[0]}: " if change.setting.subjects else ""
        lines.append(f"#   {'-' if change.kind == 'removed' else '+'} {place}{change.text}")
    changed = {name for change in changes for name in change.setting.subjects}
    names = [name for name in new.tracer.interfaces if name in changed or not changes]
    return [
        *lines,
        *_activation(old, new, "ifupdown2" if is_proxmox else new.configuration.platform.name, names),
    ]


def _activation(old: Host | None, new: Host, platform: str, changed: Sequence[str]) -> Iterator[str]:
    """Yield the commands that activate a host's files, and leave its other interfaces alone."""
    known = old.tracer.interfaces if old else {}
    if reload := next((line for part, line in _NETWORK_RELOADS.items() if part in platform), ""):
        yield reload
    elif "ifupdown" in platform:
        yield from (f"ifdown --force {shlex.quote(name)}" for name in reversed(changed) if name in known)
        yield from (f"ifup {shlex.quote(name)}" for name in changed)
    else:
        yield "nmcli connection reload"
        for name in changed:
            # Only a new interface, port or bonding mode needs the link to restart.
            was, now = known.get(name), new.tracer.interfaces[name]
            is_same = (
                old and was and was.master == now.master and old.uplinks.get(name) == new.uplinks.get(name)
            )
            yield f"nmcli {'device reapply' if is_same else 'connection up ifname'} {shlex.quote(name)}"
        removed = (name for name, found in known.items() if found.kind and name not in new.tracer.interfaces)
        yield from (f"nmcli device delete {shlex.quote(name)}" for name in removed)


def _firewall(before: SiteState, after: SiteState, node: str) -> Iterator[str]:
    if node:
        old, new = before.firewalls.get(node), after.firewalls.get(node)
    else:
        old, new = before.shared_firewall, after.shared_firewall
    present = new or old
    if present is None:
        yield "# nothing changes, because the input has no firewall files for this step"
        return

    paths = dict(new.files) if new else {}
    for path, source in paths.items():
        yield f"# install {source} as {path}" if path else f"# install {source}"
    old_files = old.files if old else ()
    for path, source in old_files:
        if path not in paths:
            yield f"# remove {path or source}"

    if present.tool in _FIREWALL_RELOADS:
        yield _FIREWALL_RELOADS[present.tool]
        return
    if new is not None:
        yield from _load_rules(new)
    if old is not None:
        yield from _unload_tables(old, new)


def _load_rules(firewall: FirewallFiles) -> Iterator[str]:
    """Yield a command for each rule file, with the tool of the file's address family."""
    tools = {table.source: table.tool for table in firewall.tables}
    for path, source in firewall.files:
        tool = tools[source]
        loader = "nft -f" if tool == "nft" else f"{tool}-restore <"
        yield f"{loader} {shlex.quote(path or source)}"


def _unload_tables(old: FirewallFiles, new: FirewallFiles | None) -> Iterator[str]:
    """Yield the commands that remove the tables which only ``old`` has. The host may have further tables."""
    remaining = {(table.tool, table.key) for table in new.tables} if new else set()
    for table in old.tables:
        if (table.tool, table.key) in remaining:
            continue
        family, name = map(shlex.quote, table.key)
        if table.tool == "nft":
            # A new file that begins with "flush ruleset" has already deleted the table.
            yield f"nft add table {family} {name} && nft delete table {family} {name}"
            continue
        # The policies come first, because a chain that drops by default would drop everything once flushed.
        for chain_name, chain in table.chains.items():
            if chain.hook:
                yield f"{table.tool} -t {name} -P {shlex.quote(chain_name)} ACCEPT"
        yield f"{table.tool} -t {name} -F"
        yield f"{table.tool} -t {name} -X"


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
