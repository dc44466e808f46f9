"""Run the installed corosync, corosync-qdevice and corosync-qnetd for ``tool: system``."""

import json
import random
import sys
from collections.abc import Mapping
from pathlib import Path

from _mcast.analysis.observations.model import (
    LOGGED_PAUSE,
    ClusterFormed,
    ClusterLink,
    ClusterReload,
    ClusterReloadRejected,
    ClusterStartFailed,
    FencingReady,
    HostDisturbance,
    Remark,
    ToolCrashed,
)
from _mcast.config.cluster import Transport
from _mcast.net.protocols.ha_manager import ROUND_S
from _mcast.net.protocols.probes.program import Event
from _mcast.plan.types.fencing import DEVICE_FEED_S, FencingKind
from _mcast.plan.types.model import Plan
from _mcast.plan.types.outages import RESTART_S, find_restarts
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.corosync_fields import host_name
from _mcast.plan.workloads.corosync_paths import CONFIG_FILE
from _mcast.scenario.cluster_config.corosync_safety import has_quorum_device
from ..node_programs.isolation import CLIENT_LIBRARIES
from .corosync_config import node_files, node_name
from .corosync_log import (
    FAILED_TO_START,
    CorosyncLines,
    DaemonExited,
    FencingStarted,
    LinkLogged,
    PauseLogged,
    ReloadLogged,
    ReloadNoted,
    ReloadRejected,
    RingLogged,
    StartAborted,
    StartFailed,
)
from .event_records import EventContext, RecordConverter, with_same_fields
from .host_programs import InstalledProgram, ProgramRole, ScheduledProgram, address_of
lazy from . import pacemaker_config

_SCRIPT = (
    "import sys; sys.path.append(sys.argv[1]); "
    "from _mcast.engine.node_programs.{module} import main; "
    "sys.exit(main(sys.argv[2:]))"
)
"""The script that runs the daemons and a test application. Its first argument is the source root."""
_SOURCE_ROOT = Path(__file__).parents[3]
_RING_NUMBERS_PER_S = 100
"""An upper bound on the increase of a cluster's ring sequence number per second.

A real node stores its last ring number on disk. If it restarts with a lower number, its peers ignore it for a
while. A lab node therefore restarts with a number that is higher than any earlier ring number.
"""
_FENCING_PROGRAMS: dict[FencingKind, dict[str, str]] = {
    FencingKind.PROXMOX: {},
    FencingKind.PACEMAKER: {"pacemakerd": "pacemaker"},
    FencingKind.SBD: {"pacemakerd": "pacemaker", "sbd": "sbd"},
}


def observer_command(plan: Plan, tool: PlanCorosync, hosted: ScheduledProgram) -> tuple[str, ...]:
    """Return the command that runs only the test application, for a node that starts corosync itself."""
    return (*_script("corosync_observer"), *_arguments(plan, tool, hosted))


def _script(module: str) -> tuple[str, ...]:
    return sys.executable, "-I", "-S", "-c", _SCRIPT.format(module=module), str(_SOURCE_ROOT)


def _command_lines(plan: Plan, tool: PlanCorosync, interface: str) -> Mapping[ProgramRole, tuple[str, ...]]:
    del plan, tool, interface
    script = _script("corosync_node")
    return {ProgramRole.SERVER: (*script, "qnetd"), ProgramRole.CLIENT: (*script, "node")}


def _arguments(plan: Plan, tool: PlanCorosync, hosted: ScheduledProgram) -> tuple[str, ...]:
    """Return the last argument of the script, which holds the settings of one host."""
    if hosted.role is ProgramRole.SERVER:
        return (str(_server_port(tool)),)
    own, host = tool.on(hosted.host), plan.host(hosted.host)
    ids = {name: tool.id_at(name, hosted.start_s) for name in tool.hosts}
    has_rebooted = hosted.start_s > tool.start_of(hosted.host)
    peers: dict[int | str, str] = {}
    for peer in tool.peers_of(hosted.host):
        is_duplicate = ids[peer] in (*peers, ids[hosted.host])  # no message is attributed to such a peer
        peers[peer if is_duplicate else ids[peer]] = str(address_of(plan.host(peer), tool))
    for node_id, peer in tool.hosts_by_id.items():  # a peer can have another ID after a restart
        if peer != hosted.host and node_id != ids[hosted.host]:
            peers.setdefault(node_id, str(address_of(plan.host(peer), tool)))
    quorums = [tool.on(name).quorum for name in tool.hosts]
    files = node_files(plan, tool, hosted.host, hosted.start_s)
    has_new_files = any(action.files for action in plan.actions)
    has_state = host.owner in plan.linux_hosts or bool(plan.host(host.owner).files)
    settings = {
        "files": files,
        "host": hosted.host,
        "name": _name_in_node_list(plan, tool, hosted.host, hosted.start_s),
        "node_id": ids[hosted.host],
        "address": str(address_of(host, tool)),
        "peers": peers,
        "cast": own.casts[0].value,
        "period_s": tool.message_s,
        "stop_after_s": tool.stop_s - hosted.start_s,
        "size": tool.size,
        "ring_number": round(hosted.start_s) * _RING_NUMBERS_PER_S if has_rebooted else 0,
        "has_device": has_quorum_device(files[CONFIG_FILE]),
        "polls_votes": has_new_files
        or any(quorum.device is not None or quorum.last_man_standing for quorum in quorums),
        "may_fail": has_state or plan.has_interface_steps(host.name),
        "takes_commands": plan.may_reload,
        **_fencing_settings(plan, tool, hosted),
    }
    return (json.dumps(settings),)


def _name_in_node_list(plan: Plan, tool: PlanCorosync, host: str, at_s: float) -> str:
    node = plan.host_at(host, at_s)
    return host_name(node) if CONFIG_FILE in dict(node.files) else node_name(tool.installed_ids[host])


def _fencing_settings(plan: Plan, tool: PlanCorosync, hosted: ScheduledProgram) -> dict[str, object]:
    host, at_s, policy = hosted.host, hosted.start_s, tool.installed_fencing
    if policy is None:
        return {}
    if policy.kind is FencingKind.PROXMOX:
        restarts = find_restarts(plan.actions).get(host, ())
        timers = {
            "has_services": policy.nodes is None or host in policy.nodes,
            "timeout_s": policy.timeout_s,
            "phase_s": random.Random(f"{plan.seed} {host} {at_s}").uniform(0, ROUND_S),  # noqa: S311
            "feed_s": DEVICE_FEED_S,
            "restarted_s": RESTART_S if any(restart.until_s == at_s for restart in restarts) else None,
            "ends_in_restart": any(restart.from_s == hosted.stop_s for restart in restarts),
        }
        return {"proxmox": timers}
    delays = dict(policy.delays)
    own = tool.configuration_at(host, at_s)
    nodes = []
    for name in tool.hosts:
        file, node_id = tool.configuration_at(name, at_s), tool.id_at(name, at_s)
        node = pacemaker_config.ClusterNode(
            plug=plan.host(name).owner,
            name=(file.name if file else "") or _name_in_node_list(plan, tool, name, at_s),
            node_id=node_id,
            delay_s=delays.get(name, 0.0),
            is_listed=own is None or node_id in own.listed_ids,
        )
        nodes.append(node)
    timeout_s = round(policy.timeout_s) if policy.kind is FencingKind.SBD else 0
    cib = pacemaker_config.cluster_information_base(policy, nodes)
    return {"pacemaker": {"cib": cib, "sbd_timeout_s": timeout_s}}


def _server_port(tool: PlanCorosync) -> int | None:
    return None if tool.quorum.device is None else tool.quorum.device.port


def _extra_programs(plan: Plan, tool: PlanCorosync, role: ProgramRole) -> dict[str, str]:
    if role is ProgramRole.SERVER:
        return {"corosync-qnetd": "corosync-qnetd"}
    programs = {"corosync-cfgtool": "corosync"} if plan.has_reloads else {}
    # A booted node starts its own daemons.
    if tool.quorum.device is not None and not set(tool.hosts).issubset(plan.booted_nodes):
        programs["corosync-qdevice"] = "corosync-qdevice"
    if tool.installed_fencing is not None:
        programs |= _FENCING_PROGRAMS[tool.installed_fencing.kind]
    return programs


def _lacks(tool: PlanCorosync, version: str) -> str:
    """Return an error message if the installed corosync does not support the transport that the plan
    requires.

    Otherwise, return an empty string. By default, newer versions are built for kronosnet only, which
    ``corosync -v`` reports.
    """
    if "without_udpu" not in version.split() or tool.transport is Transport.KNET:
        return ""
    return f"the installed corosync was built without the {tool.transport.value} transport"


def _pause(event: PauseLogged, when: EventContext) -> HostDisturbance:
    detail = f'{when.host} logged "{event.message}"'
    return HostDisturbance(
        at_s=when.at_s, what=LOGGED_PAUSE, host=when.host, late_s=event.duration_s, detail=detail
    )


def _aborted(event: StartAborted, when: EventContext) -> HostDisturbance:
    del event
    return HostDisturbance(at_s=when.at_s, what="aborted", host=when.host)


def _reload_note(event: ReloadNoted, when: EventContext) -> Remark:
    text = f"corosync on {when.host} did not apply all of the reload at {when.at_s:.1f} s: {event.message}"
    return Remark(at_s=when.at_s, text=text)


LOGGED_RECORDS: Mapping[type[Event], RecordConverter] = {
    RingLogged: with_same_fields(ClusterFormed),
    LinkLogged: with_same_fields(ClusterLink),
    PauseLogged: _pause,
    ReloadLogged: with_same_fields(ClusterReload),
    ReloadRejected: with_same_fields(ClusterReloadRejected),
    ReloadNoted: _reload_note,
    StartFailed: with_same_fields(ClusterStartFailed),
    StartAborted: _aborted,
    DaemonExited: with_same_fields(ToolCrashed),
    FencingStarted: with_same_fields(FencingReady),
}
INSTALLED_COROSYNC = InstalledProgram(
    command_lines=_command_lines,
    arguments=_arguments,
    reader=CorosyncLines,
    package="corosync",
    is_script=True,
    libraries=CLIENT_LIBRARIES,
    needs=("corosync",),
    extra_programs=_extra_programs,
    tcp_port=_server_port,
    version=("corosync", "-v"),
    lacks=_lacks,
    deliberate_exits=(
        "is different than my config version",  # cmap_sync_activate in exec/cmap.c
        "Shutting down and staying down after fatal error",  # Pacemaker, which then stops corosync
        FAILED_TO_START,
    ),
    keeps_answers=False,
)
