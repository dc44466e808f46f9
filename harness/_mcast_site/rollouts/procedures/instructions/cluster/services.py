"""The commands that start and stop corosync, its quorum device and the HA services."""

from collections.abc import Sequence
from enum import Enum, auto

from _mcast.config.cluster import ClusterConfig, Program
from _mcast_site.changes.needs.state import SiteState, cluster_nodes
from _mcast_site.rollouts.procedures.ordering.assessments import assessment_of
from ..files import quote
from ..model import CommandBlock

_FENCING_ENABLED = "crm_attribute --name fencing-enabled --query --quiet 2>/dev/null"
_HAS_PACEMAKER = "[ -e /var/lib/pacemaker/cib/cib.xml ]"
_HAS_RGMANAGER = "[ -x /etc/init.d/rgmanager ]"
_DEVICE = "corosync-qdevice"
_PROXMOX_UNITS = ("pve-ha-lrm", "pve-ha-crm")
"""The HA services in the order in which they stop. An LRM keeps its watchdog until a CRM has answered it."""
_ORDER_NOTE = "Wait until this has finished on all of these nodes. Otherwise, a node may be fenced."


class Stack(Enum):
    """The software that manages a cluster."""

    PROXMOX = auto()
    PCS = auto()
    SYSTEMD = auto()
    """Corosync, with Pacemaker on the nodes that turn out to have its configuration."""
    CMAN = auto()

    @classmethod
    def of(cls, state: SiteState) -> Stack:
        """Return the software of a site."""
        if state.config.program is Program.CMAN:
            return cls.CMAN
        if state.setting.is_proxmox:
            return cls.PROXMOX
        return cls.PCS if state.setting.has_pcs else cls.SYSTEMD


def _only_if(condition: str, command: str) -> str:
    return f"if {condition}; then {command}; fi"


def _in_phases(nodes: Sequence[str], phases: Sequence[str]) -> list[CommandBlock]:
    """Return blocks in which all nodes complete each command before any node begins the next one."""
    if not nodes:
        return []
    if len(nodes) == 1:
        return [CommandBlock(devices=tuple(nodes), lines=tuple(phases))]
    blocks = []
    for number, command in enumerate(phases, 1):
        is_last = number == len(phases)
        notes = () if is_last else (_ORDER_NOTE,)
        blocks.append(CommandBlock(devices=tuple(nodes), lines=(command,), notes=notes))
    return blocks


# --- stopping -----------------------------------------------------------------------------------------------


def _manager_stops(state: SiteState) -> list[str]:
    """Return the commands that stop the HA services of a node, in the order in which they must run."""
    match Stack.of(state):
        case Stack.PROXMOX:
            return [f"systemctl stop {unit}" for unit in _PROXMOX_UNITS] if state.is_armed else []
        case Stack.PCS:
            return ["systemctl stop pacemaker"]
        case Stack.SYSTEMD:
            return [_only_if(_HAS_PACEMAKER, "systemctl stop pacemaker")]
        case Stack.CMAN:
            return [_only_if(_HAS_RGMANAGER, "service rgmanager stop")] if state.is_armed else []


def stop_blocks(state: SiteState, nodes: Sequence[str]) -> list[CommandBlock]:
    """Return the blocks that stop the HA services on some nodes, and only then corosync."""
    stop = _corosync_stop(state, nodes)
    # pcs stops the services of a single node in the right order.
    if Stack.of(state) is Stack.PCS and len(nodes) == 1:
        return _in_phases(nodes, [stop])
    return _in_phases(nodes, [*_manager_stops(state), stop])


def _corosync_stop(state: SiteState, nodes: Sequence[str]) -> str:
    match Stack.of(state):
        case Stack.PCS:
            return "pcs cluster stop" if _keeps_majority(state, nodes) else "pcs cluster stop --force"
        case Stack.CMAN:
            return "service cman stop"
        case _:
            return "systemctl stop corosync"


def shutdown_blocks(state: SiteState, nodes: Sequence[str], command: str) -> list[CommandBlock]:
    """Return the blocks that shut some nodes down. A single node stops its services in the right order."""
    if len(nodes) > 1:
        return _in_phases(nodes, [*_manager_stops(state), command])
    return _in_phases(nodes, [command])


def _keeps_majority(state: SiteState, nodes: Sequence[str]) -> bool:
    """Return whether pcs agrees to stop some nodes. It counts the votes, and ignores any tie breaker."""
    votes_by_node = assessment_of(state).membership.votes.counts
    are_all_running = all(node in votes_by_node for node in nodes)
    if not nodes or not are_all_running:
        return False
    config = state.running[nodes[0]]
    total_votes, expected_votes = votes_by_node[nodes[0]]
    leaving_votes = sum(entry.votes for name, entry in cluster_nodes(config).items() if name in nodes)
    quorum = 1 if config.two_node else expected_votes // 2 + 1
    return total_votes - leaving_votes >= quorum


def stopped_conditions(state: SiteState) -> list[str]:
    """Return the conditions that hold on a node after stop_blocks."""
    if Stack.of(state) is Stack.CMAN:
        return ["! cman_tool status >/dev/null 2>&1"]
    units = _PROXMOX_UNITS if Stack.of(state) is Stack.PROXMOX else ()
    return [f"! systemctl -q is-active {unit}" for unit in (*units, "corosync")]


# --- starting -----------------------------------------------------------------------------------------------


def start_blocks(state: SiteState, nodes: Sequence[str], earlier: SiteState) -> list[CommandBlock]:
    """Return the blocks that start corosync on some nodes as it runs in ``state``, and then the HA services.

    Pacemaker starts last, because it fences the nodes that are missing when it gains quorum.
    """
    if len(nodes) == 1:
        return [_single_start(state, nodes[0], earlier)]
    notes: tuple[str, ...] = ()
    if Stack.of(state) is Stack.CMAN:
        notes = ("Do not wait for one node before you begin on the next one, because cman waits for quorum.",)
    corosync_blocks, manager_blocks = [], []
    for node in nodes:
        corosync = _corosync_starts(state, node, earlier)
        manager = _manager_starts(state, is_new=node not in earlier.members)
        corosync_blocks.append(CommandBlock(devices=(node,), lines=tuple(corosync), notes=notes))
        manager_blocks.append(CommandBlock(devices=(node,), lines=tuple(manager)))
    return [*corosync_blocks, *manager_blocks]


def _single_start(state: SiteState, node: str, earlier: SiteState) -> CommandBlock:
    """Return one block that starts all services, for a node that need not wait for other nodes."""
    manager = _manager_starts(state, is_new=node not in earlier.members)
    if Stack.of(state) is Stack.PCS:  # pcs starts corosync too.
        return CommandBlock(devices=(node,), lines=(*manager, *_device_starts(state, node, earlier)))
    return CommandBlock(devices=(node,), lines=(*_corosync_starts(state, node, earlier), *manager))


def _corosync_starts(state: SiteState, node: str, earlier: SiteState) -> list[str]:
    if Stack.of(state) is Stack.CMAN:
        return ["service cman start"]
    return ["systemctl start corosync", *_device_starts(state, node, earlier)]


def _device_starts(state: SiteState, node: str, earlier: SiteState) -> list[str]:
    """Return the commands for the quorum device of a node on which corosync has just started."""
    config = state.running.get(node) or state.files[node]
    return device_lines(earlier.last_running(node), config, is_stopped=True)


def _manager_starts(state: SiteState, *, is_new: bool = False) -> list[str]:
    """Return the commands that start the HA services. A node that ``is_new`` has no CIB of Pacemaker yet."""
    match Stack.of(state):
        case Stack.PROXMOX:
            return ["systemctl start pve-ha-crm pve-ha-lrm"] if state.is_armed else []
        case Stack.PCS:
            return ["pcs cluster start"]
        case Stack.SYSTEMD:
            condition = "command -v pacemakerd >/dev/null" if is_new else _HAS_PACEMAKER
            return [_only_if(condition, "systemctl start pacemaker")]
        case Stack.CMAN:
            if state.is_armed:
                return [_only_if(_HAS_RGMANAGER, "service rgmanager start")]
            return ["fence_tool leave"]  # cman joins the fence domain when it starts.


def restart_block(state: SiteState, node: str, earlier: SiteState) -> CommandBlock:
    """Return the block that restarts corosync on a node, so that it runs as in ``state``."""
    if Stack.of(state) is Stack.PROXMOX:
        return CommandBlock(
            devices=(node,), lines=("systemctl restart corosync", *_device_starts(state, node, earlier))
        )
    (stop,) = stop_blocks(earlier, [node])
    start = _single_start(state, node, earlier)
    return CommandBlock(devices=(node,), lines=(*stop.lines, *start.lines))


def started_conditions(state: SiteState) -> list[str]:
    """Return the conditions for the HA services of a node after start_blocks."""
    match Stack.of(state):
        case Stack.PROXMOX:
            negation = "" if state.is_armed else "! "
            return [f"{negation}systemctl -q is-active {unit}" for unit in _PROXMOX_UNITS]
        case Stack.PCS:
            return ["systemctl -q is-active pacemaker"]
        case Stack.SYSTEMD:
            return [_only_if(_HAS_PACEMAKER, "systemctl -q is-active pacemaker")]
        case Stack.CMAN:
            running = _only_if(_HAS_RGMANAGER, "service rgmanager status >/dev/null")
            is_in_domain = 'fence_tool ls | grep -q "^member count"'
            return [is_in_domain, running] if state.is_armed else [f"! {is_in_domain}"]


def device_lines(old: ClusterConfig | None, new: ClusterConfig, *, is_stopped: bool = False) -> list[str]:
    """Return the commands that make corosync-qdevice follow a configuration that corosync has loaded.

    The daemon stops with corosync, but does not start with it, and it reads its settings only at its start.
    """
    had_device = old is not None and old.quorum.device is not None
    if new.quorum.device is None:
        return [f"systemctl disable --now {_DEVICE}"] if had_device else []
    if old is None or not had_device:
        # An enabled device would also start corosync at boot.
        enable = _only_if("systemctl -q is-enabled corosync", f"systemctl enable {_DEVICE}")
        return [enable, f"systemctl start {_DEVICE}"]
    if is_stopped:
        return [f"systemctl start {_DEVICE}"]
    if _device_settings(old) != _device_settings(new):
        return [f"systemctl restart {_DEVICE}"]
    return []


def _device_settings(config: ClusterConfig) -> dict[str, str]:
    return {key: value for key, value in config.settings if key.startswith("quorum.device.")}


# --- the whole cluster --------------------------------------------------------------------------------------


def fencing_blocks(state: SiteState, earlier: SiteState) -> list[CommandBlock]:
    """Return the blocks that arm or disarm fencing, so that it is as in state."""
    if state.is_armed == earlier.is_armed:
        return []
    stack = Stack.of(state)
    if stack in {Stack.PCS, Stack.SYSTEMD}:
        # Since Pacemaker 3.0.2, the old name of the property counts only while the new name is unset.
        update = f"crm_attribute --name fencing-enabled --update {str(state.is_armed).lower()}"
        lines = _stonith_command(state), _only_if(f"{_FENCING_ENABLED} >/dev/null", update)
        return [CommandBlock(devices=(_quorate_node(state),), lines=lines)]
    nodes = list(state.running)
    if stack is Stack.PROXMOX:  # The watchdog is armed only while the HA services run.
        commands = _manager_starts(state) if state.is_armed else _manager_stops(earlier)
        return _in_phases(nodes, commands)
    # With cman, fencing applies to the members of the fence domain, and rgmanager needs that membership.
    if state.is_armed:
        return _in_phases(nodes, ["fence_tool join", *_manager_starts(state)])
    return _in_phases(nodes, [*_manager_stops(earlier), "fence_tool leave"])


def _stonith_command(state: SiteState) -> str:
    """Return the command that enables or disables the fencing of Pacemaker, so that it is as in state."""
    enabled = "true" if state.is_armed else "false"
    if Stack.of(state) is Stack.PCS:
        return f"pcs property set stonith-enabled={enabled}"
    return _only_if(_HAS_PACEMAKER, f"crm_attribute --name stonith-enabled --update {enabled}")


def fencing_conditions(state: SiteState) -> list[str]:
    """Return the conditions that hold on each running node after fencing_blocks."""
    if Stack.of(state) in {Stack.PROXMOX, Stack.CMAN}:
        return started_conditions(state)
    enabled = "true" if state.is_armed else "false"
    value = f"{_FENCING_ENABLED} || crm_attribute --name stonith-enabled --query --quiet"
    query = f"{{ {value}; }} | grep -qx {enabled}"
    if Stack.of(state) is Stack.PCS:
        return [query]
    return [_only_if(_HAS_PACEMAKER, query)]


def _quorate_node(state: SiteState) -> str:
    """Return the first running node that has quorum, or else the first running node."""
    quorate = assessment_of(state).membership.quorate
    for node in state.running:
        if node in quorate:
            return node
    return next(iter(state.running))


def reload_command(state: SiteState) -> str:
    """Return the command that makes all members of a ring reload their files."""
    commands = {Stack.PCS: "pcs cluster reload corosync", Stack.CMAN: "cman_tool version -r -S"}
    return commands.get(Stack.of(state), "corosync-cfgtool -R")


def forget_lines(state: SiteState, names: Sequence[str]) -> list[str]:
    """Return the commands that make Pacemaker forget the nodes which corosync no longer lists."""
    match Stack.of(state):
        case Stack.PCS:
            return [f"pcs cluster node clear {quote(name)}" for name in names]
        case Stack.SYSTEMD:
            return [_only_if(_HAS_PACEMAKER, f"crm_node --force --remove {quote(name)}") for name in names]
        case _:
            return []
