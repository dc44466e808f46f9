"""Validate the steps and tools of the nodes that boot systemd."""

from collections.abc import Iterable, Sequence

from _mcast.scenario.model import Scenario
from ..resolve.names import ErrorCollector, Names
from ..types.actions import COROSYNC_ACTIONS
from ..types.devices import PlanHost
from ..types.implementations import Made
from ..types.tools import PlanTool
lazy from .corosync import PlanCorosync


def check_booted_nodes(
    scenario: Scenario,
    names: Names,
    hosts: Sequence[PlanHost],
    tools: Iterable[PlanTool],
    errors: ErrorCollector,
) -> None:
    """Report the steps and tools with which the lab would take over the work of a node's systemd."""
    booted = {host.name for host in hosts if host.init}
    for index, step in enumerate(scenario.timeline):
        name, remedy = "", ""
        if step.action in COROSYNC_ACTIONS:
            name, remedy = getattr(step, step.action), "run systemctl or corosync-cfgtool as a program"
        elif step.install is not None:
            name, remedy = step.install.node, "install the packages with a program"
        elif step.linux is not None and step.linux.files:
            name, remedy = step.linux.node, "write the files with a program"
        if name and booted.intersection(names.several.get(name, (names.canonical(name),))):
            errors.add(("timeline", index, step.action), f'{name} has "init"; {remedy} instead')
    for tool in tools:
        if problem := _describe_conflict(tool, booted):
            errors.add(("traffic", tool.name), f'a node with "init" {problem}', key=True)


def _describe_conflict(tool: PlanTool, booted: set[str]) -> str:
    if not isinstance(tool, PlanCorosync):
        is_installed = tool.made is Made.SYSTEM and not booted.isdisjoint(tool.parties)
        return f'uses the built-in {tool.program}; remove "tool", or add a program' if is_installed else ""
    if tool.qnetd_host in booted:
        return 'starts corosync-qnetd itself; remove "quorum_device"'
    nodes = booted.intersection(tool.hosts)
    if nodes and tool.made is not Made.SYSTEM:
        return 'runs its own corosync; add "tool: system"'
    if nodes and tool.installed_fencing is not None:
        return 'cannot run the fencing software of the lab; remove "tool" from "fencing"'
    if any(tool.start_of(node) > 0 for node in nodes):
        return 'starts corosync when it boots; remove "start" and "starts"'
    return ""
