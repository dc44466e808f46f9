"""Timeline steps that restart a node's cluster software or replace the files that it reads."""

from __future__ import annotations

from multicast_harness._internal.assumptions import AssumptionCode
from multicast_harness._internal.plan.resolve.names import ErrorCollector, Loc, Names
from multicast_harness._internal.plan.steps.changes import Change
from multicast_harness._internal.plan.steps.power_steps import PowerSteps
from multicast_harness._internal.plan.types.devices import HostFiles, PlanHost
from multicast_harness._internal.plan.types.fencing import FencingKind
from multicast_harness._internal.plan.types.implementations import Made
from multicast_harness._internal.plan.types.model import ActionKind
from multicast_harness._internal.plan.types.tools import PlanTool
from multicast_harness._internal.plan.workloads import corosync_files
from multicast_harness._internal.plan.workloads.corosync import PlanCorosync
from multicast_harness._internal.plan.workloads.corosync_fields import CONFIG_FILE

_WATCHDOG_STOPS = (
    "this step also stops the node's watchdog, which stays active if only corosync is restarted on Proxmox VE"
)


class ClusterSteps:
    """Resolves the steps for cluster software and collects validation errors."""

    def __init__(
        self,
        names: Names,
        hosts: tuple[PlanHost, ...],
        tools: tuple[PlanTool, ...],
        power: PowerSteps,
        mistakes: ErrorCollector,
    ) -> None:
        self._names = names
        self._owners = {host.name: host.owner for host in hosts}
        self._tools = tools
        self._power = power
        self._mistakes = mistakes

    def restart(self, name: str, at_s: float, loc: Loc) -> tuple[Change, ...]:
        """Return a change for each interface on which a node runs corosync."""
        name = self._names.canonical(name)
        if not self._names.known("node", name, self._names.hosts, loc, self._mistakes):
            return ()
        node = self._owners.get(name, name)
        if not self._power.check_running(node, loc):
            return ()
        changes = {}
        for tool, host in self._tools_on(node):
            if isinstance(tool, PlanCorosync) and tool.start_of(host) <= at_s < tool.stop_s:
                text = f"restart corosync on {host}"
                changes[host] = Change(kind=ActionKind.RESTART_COROSYNC, text=text, target=host)
                if tool.fencing is not None and tool.fencing.kind is FencingKind.PROXMOX:
                    self._mistakes.assume(loc, AssumptionCode.CLUSTER_SETTING, _WATCHDOG_STOPS)
        if not changes:
            self._mistakes.add(loc, f"{node} does not run corosync at that time")
        return tuple(changes.values())

    def check_files(self, node: str, files: HostFiles, loc: Loc) -> None:
        """Report the files of a ``linux`` step that are unsafe, or that a node's tools would not read."""
        tools = [tool for tool, _ in self._tools_on(node)]
        clusters = [tool for tool in tools if isinstance(tool, PlanCorosync) and tool.made is Made.SYSTEM]
        if not clusters:
            for tool in tools:
                message = f"{tool.name} reads the files of {node} only once; set them on the node instead"
                self._mistakes.add(loc, message, key=True)
            return
        if (text := dict(files).get(CONFIG_FILE)) is None:
            return
        for cluster in clusters:
            if problem := corosync_files.describe_file_error(text, node, cluster):
                self._mistakes.add((*loc, CONFIG_FILE), problem, key=True)
            if reason := corosync_files.describe_unchecked_links(text, node, cluster):
                self._mistakes.assume((*loc, CONFIG_FILE), AssumptionCode.CLUSTER_SETTING, reason)

    def _tools_on(self, node: str) -> list[tuple[PlanTool, str]]:
        """Return each tool that runs on a node, with the interface that it uses."""
        found = []
        for tool in self._tools:
            found += [(tool, host) for host in tool.hosts if self._owners.get(host) == node]
        return found
