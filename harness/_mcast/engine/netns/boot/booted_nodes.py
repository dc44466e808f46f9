"""Boot the nodes that have ``init``, and follow their power steps and their own reboots."""

from collections import Counter
from collections.abc import Callable
from functools import partial

from _mcast.analysis.observations.boots import BootErrorKind, BootFinished
from _mcast.engine.common.base import Options
from _mcast.engine.common.programs import node_folder
from _mcast.errors import LabError
from _mcast.plan.types.booting import BOOT_LIMIT_S, JOURNAL_DELAY_S
from _mcast.plan.types.fencing import ResetCause
from _mcast.plan.types.model import Action, ActionKind
from ..fencing.node_resets import NodeResets
from ..lab_part import LabContext, LabPart
from ..network.devices import Devices
from ..sandbox.node_power import NodePower
from ..workloads.probes import Probes
from ..workloads.traffic import TrafficSockets
from .booted_corosync import CorosyncJournal
from .booted_streams import BootedStreams
from .booted_system import BootedSystem
from .saved_settings import Setting, find_ignored_settings
from .system_files import system_files
from .systemd_journal import JournalEntry, LoggedError, SystemEvent

_FIRMWARE_S = 1.0
"""The time for which a node that reboots itself is off."""
_BOOT_BEAT_S = 0.02
_NETWORK_LIMIT_S = 10.0
"""The time allowed for addresses and carriers after the first boot. Their absence is not an error."""


class BootedNodes(LabPart):
    """The nodes of a lab that run systemd. ``close`` is safe to call in any state."""

    def __init__(
        self,
        lab: LabContext,
        power: NodePower,
        resets: NodeResets,
        devices: Devices,
        traffic: TrafficSockets,
        tools: Probes,
    ) -> None:
        super().__init__(lab)
        self._power = power
        self._resets = resets
        self._devices = devices
        self._streams = BootedStreams(lab.plan, traffic, devices.enter_host, lab.loop)
        self._tools = tools
        self._systems: dict[str, BootedSystem] = {}
        self._initial_settings: dict[str, set[Setting]] = {}
        self._heartbeat: Callable[[], None] | None = None
        self._boots: Counter[str] = Counter()
        self._clusters: dict[str, list[CorosyncJournal]] = {}

    def start(self, options: Options) -> None:
        """Boot all nodes with their files, and wait for their units and links. Raises HarnessError."""
        if options.programs is not None:
            self._heartbeat = options.programs.heartbeat
            self._beat()
        for node in self._plan.booted_nodes:
            self._declare(node, options)
            self._boot(node)
        for node in self._plan.booted_nodes:
            self._power.wait_for_boot(node)
        self._loop.wait_until(self._streams.are_ready, self._loop.now() + _NETWORK_LIMIT_S)
        self._devices.wait_for_ports()

    def follow(self, action: Action) -> None:
        """Apply an action, after ``NodePower`` has applied it."""
        node = action.target
        system = self._systems.get(node)
        if action.kind is ActionKind.BOOT and node in self._boots:
            if system is not None:
                if not system.has_stopped_units:  # the step has cut the shutdown short
                    system.report_unfinished_jobs()
                self._forget(system)
            self._boot(node)
        elif system is not None and action.kind in {ActionKind.SHUTDOWN, ActionKind.CRASH}:
            self._check_logs(system)
            self._streams.forget(node)
            if action.kind is ActionKind.SHUTDOWN:
                system.power_off()
            else:
                self._forget(system)

    def finish(self) -> None:
        """Read the rest of the journals, and record the boots that have not finished."""
        self._loop.run_until(self._loop.now() + JOURNAL_DELAY_S)
        for node, system in self._systems.items():
            self._check_logs(system)
            if node in self._power.booting:
                system.report_unfinished_jobs()

    def close(self) -> None:
        """Stop observing the nodes. Closing the sandboxes ends their processes."""
        for system in tuple(self._systems.values()):
            self._forget(system)

    def _beat(self) -> None:
        """Show that virtual time advances. Boots compute for long within one second, so beat more often."""
        if self._heartbeat is not None:
            self._heartbeat()
            is_busy = self._power.booting or not self._boots
            self._loop.call_at(self._loop.now() + (_BOOT_BEAT_S if is_busy else 1.0), self._beat)

    def _check_logs(self, system: BootedSystem) -> None:
        system.read_journal()
        for cluster in self._clusters[system.node]:
            cluster.check_log()

    def _declare(self, node: str, options: Options) -> None:
        directory = self._plan.file.parent
        if (settings := options.programs) is not None:
            directory = settings.scenario_directory or settings.directory
        shared = () if options.controller is None else (node_folder(options.folder, node),)
        self._power.sandboxes.declare_system(node, system_files(self._plan, node, directory), shared)

    def _boot(self, node: str) -> None:
        self._boots[node] += 1
        system = BootedSystem(self._lab, node, self._boots[node])
        self._systems[node] = system
        self._clusters[node] = [CorosyncJournal(*found) for found in self._tools.clusters_on(node)]
        self._power.booting.setdefault(node, [])
        system.start(
            self._power.sandboxes,
            self._devices.namespaces()[node],
            on_entry=partial(self._follow_entry, system),
            on_exit=partial(self._follow_exit, system),
        )
        self._report_new_settings(system)
        self._loop.call_at(self._loop.now() + BOOT_LIMIT_S, partial(self._give_up, system))

    def _report_new_settings(self, system: BootedSystem) -> None:
        """Record the ignored settings that programs have saved. The plan lists those of the user's files."""
        settings = find_ignored_settings(self._power.sandboxes, system.node)
        initial = self._initial_settings.setdefault(system.node, set(settings))
        for setting in sorted(settings.keys() - initial):
            system.report(LoggedError(BootErrorKind.SETTING, "", (settings[setting],)))

    def _is_booting(self, system: BootedSystem) -> bool:
        return self._systems.get(system.node) is system and system.node in self._power.booting

    def _follow_entry(self, system: BootedSystem, entry: JournalEntry) -> None:
        for cluster in self._clusters[system.node]:
            cluster.feed(entry, self._clock.scenario(entry.monotonic_s))
            if cluster.adds_link(entry):
                system.report(LoggedError(BootErrorKind.LINK, entry.unit, (entry.message,)))
        if entry.event is SystemEvent.BOOT_FINISHED and self._is_booting(system):
            self._emit(BootFinished(at_s=self._clock.now(), host=system.node, boot=system.number))
            self._use(system.node)

    def _give_up(self, system: BootedSystem) -> None:
        """Report a boot that hangs. After a later boot, the run continues with the node as it is."""
        if not self._is_booting(system):
            return
        jobs = "; ".join(job.describe() for job in system.report_unfinished_jobs())
        if system.number == 1:
            raise LabError(f"the first boot did not finish within {BOOT_LIMIT_S:g} s: {jobs}")
        self._use(system.node)

    def _use(self, node: str) -> None:
        self._streams.follow(node)
        self._power.finish_boot(node)

    def _follow_exit(self, system: BootedSystem) -> None:
        node = system.node
        system.read_journal()
        self._forget(system)
        if node in self._power.off:
            return
        if self._clock.zero_s is None:
            raise LabError(f"systemd on {node} exited during the first boot; see journal-{node}.txt")
        # The network stack has outlived systemd. The reset replaces it, so that unsaved settings are lost.
        if system.stays_off:
            self._resets.reset(node, ResetCause.POWER_OFF, boots=False)
        elif self._resets.is_enabled:
            waiting = self._power.booting.get(node, [])
            self._resets.reset(node, ResetCause.REBOOT, boots=False)
            self._resets.power_on(node, after_s=_FIRMWARE_S)
            self._power.booting[node] = waiting

    def _forget(self, system: BootedSystem) -> None:
        self._systems.pop(system.node).close()
        self._streams.forget(system.node)
