"""Timeline steps that control a node's cluster software or replace the files that it reads."""

from ..resolve.names import ErrorCollector, Loc, Names
from ..types.devices import HostFiles, PlanHost
from ..types.implementations import Made
from ..types.model import ActionKind
from ..types.outages import RESTART_S
from ..types.tools import PlanTool
from ..workloads import corosync_files
from ..workloads.corosync import PlanCorosync
from ..workloads.corosync_paths import CONFIG_FILE
from .changes import Change
from .power_steps import PowerSteps


class ClusterSteps:
    """Resolves the steps for cluster software and collects validation errors."""

    def __init__(
        self,
        names: Names,
        hosts: tuple[PlanHost, ...],
        tools: tuple[PlanTool, ...],
        power: PowerSteps,
        errors: ErrorCollector,
    ) -> None:
        self._names = names
        self._owners = {host.name: host.owner for host in hosts}
        self._tools = tools
        self._power = power
        self._errors = errors
        self._stopped_s: dict[str, float] = {}
        """The time of the stop on each interface whose cluster software is currently stopped."""

    def control(self, kind: ActionKind, name: str, at_s: float, loc: Loc) -> tuple[Change, ...]:
        """Return a change for each interface on which a node runs corosync."""
        name = self._names.canonical(name)
        if not self._names.known("node", name, self._names.hosts, loc, self._errors):
            return ()
        node = self._owners.get(name, name)
        if not self._power.check_running(node, loc):
            return ()
        clusters = {host: tool for tool, host in self._tools_on(node) if isinstance(tool, PlanCorosync)}
        if not clusters:
            self._errors.add(loc, f"{node} does not run corosync")
        changes = []
        for host, cluster in clusters.items():
            if problem := self._describe_error(kind, cluster, host, at_s):
                self._errors.add(loc, problem)
                continue
            if kind is ActionKind.STOP_COROSYNC:
                self._stopped_s[host] = at_s
            elif kind is ActionKind.START_COROSYNC:
                del self._stopped_s[host]
            changes.append(Change(kind=kind, text=f"{kind.value} on {host}", target=host))
        return tuple(changes)

    def _describe_error(self, kind: ActionKind, cluster: PlanCorosync, host: str, at_s: float) -> str:
        """State why a step is impossible at a time. Return an empty string if it is possible."""
        stopped_s = self._stopped_s.get(host)
        if kind is ActionKind.START_COROSYNC:
            if stopped_s is None:
                return f"corosync on {host} is not stopped at that time; use restart_corosync"
            if stopped_s > cluster.start_of(host) and round(at_s - stopped_s, 9) < RESTART_S:
                return (
                    f"corosync on {host} is still exiting; start it at least {RESTART_S:g} s after the stop"
                )
        elif stopped_s is not None:
            return f"corosync on {host} is stopped at that time; use start_corosync first"
        if kind is ActionKind.RELOAD_COROSYNC and cluster.made is not Made.SYSTEM:
            return f'the built-in node on {host} cannot reload its configuration; set "tool: system"'
        if at_s >= cluster.stop_s or (at_s < cluster.start_of(host) and kind is not ActionKind.STOP_COROSYNC):
            return f"{host} does not run corosync at that time"
        return ""

    def check_files(self, node: str, files: HostFiles, loc: Loc) -> None:
        """Report the files of a ``linux`` step that are unsafe, or that a node's tools would not read."""
        tools = [tool for tool, _ in self._tools_on(node)]
        clusters = [tool for tool in tools if isinstance(tool, PlanCorosync) and tool.made is Made.SYSTEM]
        if not clusters:
            for tool in tools:
                message = f"{tool.name} reads the files of {node} only once; set them on the node instead"
                self._errors.add(loc, message, key=True)
            return
        if (text := dict(files).get(CONFIG_FILE)) is None:
            return
        for cluster in clusters:
            if problem := corosync_files.describe_file_error(text, node, cluster):
                self._errors.add((*loc, CONFIG_FILE), problem, key=True)

    def _tools_on(self, node: str) -> list[tuple[PlanTool, str]]:
        """Return each tool that runs on a node, with the interface that it uses."""
        found = []
        for tool in self._tools:
            found += [(tool, host) for host in tool.hosts if self._owners.get(host) == node]
        return found
