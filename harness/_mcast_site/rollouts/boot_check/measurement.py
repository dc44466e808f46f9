"""Read the needs, the boot errors and the state of the hosts from the records of a boot scenario."""

import re
from dataclasses import replace
from fnmatch import fnmatchcase
from functools import cached_property
from itertools import permutations

from _mcast.analysis.observations.boots import BootError, BootErrorKind
from _mcast.analysis.observations.history import History
from _mcast.analysis.verdicts.judge import judge_history, overall
from _mcast.analysis.verdicts.model import Status
from _mcast.analysis.verdicts.redundancy import DownLink, describe_down_links, link_up_since_s
from _mcast.config.cluster import Transport
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast_site.changes.change_check.hosts.boot_result import BootResult, BootStage
from _mcast_site.changes.needs.assessment import NeedResult, Pair
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.health.measurement import RunHealth, measure_health
from _mcast_site.model.scripts.unit_changes import Properties, configured_unit, has_started, parse_units
from ..procedures.ordering.assessments import assessment_of
from . import scripts
from .command_trace import without_marks
from .disks import SHARED_COROSYNC, DiskFile
from .scenario import BootScenario
from .system_additions import compiled_firewall_paths

_POSITION = re.compile(r"(?<=line )\d+|(?<=line: )\d+|(?<=:) ?\d+(?=:)|\[\d+\]")
"""Matches the line numbers and process IDs, in which two occurrences of one error can differ."""


class BootMeasurement:
    """The results of one run of a ``scenario``."""

    def __init__(self, scenario: BootScenario, history: History) -> None:
        self.scenario, self.history = scenario, history
        self._cluster = next(tool for tool in history.plan.tools if isinstance(tool, PlanCorosync))
        self.needs = {stage: self._needs(stage) for stage in BootStage}

    @property
    def fails_scenario(self) -> bool:
        """Whether the run has violated an expectation of the scenario that a user can save."""
        return overall(judge_history(self.history, self.history.plan.expectations)) is Status.FAILED

    def health(self, stage: BootStage) -> RunHealth:
        """Return the health of the cluster at the end of a stage."""
        period = self.scenario.periods[stage]
        names = {node: node for node in self._cluster.hosts}
        return measure_health(self.history, self._cluster, (period.since_s, period.check_s), names)

    def _needs(self, stage: BootStage) -> dict[str, NeedResult]:
        health, at_s = self.health(stage), self.scenario.periods[stage].check_s
        symptom = health.symptom
        works = all(map(health.is_working, self._cluster.hosts)) and not (
            symptom.is_split or symptom.is_stalled
        )
        ring_fault = "" if works else symptom.describe()
        needs = {QUORUM: _result(QUORUM, QUORUM, ring_fault, [])}
        has_links = self.scenario.state(stage).config.transport is Transport.KNET
        probes = self.scenario.probes.names.get(at_s, {})
        for need in assessment_of(self.scenario.state(stage)).catalogue:
            if need.link is not None:
                links = self._down_links(need.link, at_s) if has_links else []
                fault = describe_down_links(links)[0] if links else ring_fault
                pairs = [(link.node, link.peer) for link in links]
                needs[need.name] = _result(need.name, need.title, fault, pairs, is_redundant=works)
            elif need.name in probes and not need.faults:
                results = [self.history.connections.failed(name, at_s) for name in probes[need.name]]
                if None in results:
                    continue
                pairs = sorted(set().union(*filter(None, results)))
                fault = " cannot connect to ".join(pairs[0]) if pairs else ""
                needs[need.name] = _result(need.name, need.title, fault, pairs)
        return needs

    def _down_links(self, number: int, at_s: float) -> list[DownLink]:
        """Return the directions in which a link is down. The plan knows only the links of OLD."""
        links = (
            DownLink(link=number, node=node, peer=peer) for node, peer in permutations(self._cluster.hosts, 2)
        )
        return [link for link in links if link_up_since_s(self.history, self._cluster, link, at_s) is None]

    def errors(self, stage: BootStage) -> list[BootError]:
        """Return the errors of the boot with which the stage ``OLD`` or ``REBOOTED`` begins."""
        period = self.scenario.periods[stage]
        is_first = stage is BootStage.OLD
        errors = []
        for error in self.history.boot_errors:
            is_in_stage = error.at_s <= period.check_s and (error.boot == 1) is is_first
            if is_in_stage and error.kind != BootErrorKind.LINK:  # A new link is measured as a need.
                errors.append(replace(error, messages=tuple(map(without_marks, error.messages))))
        return errors

    def is_new(self, error: BootError) -> bool:
        """Return whether the old files have booted without an error."""
        return _identity(error) not in map(_identity, self.errors(BootStage.OLD))

    def new_messages(self, error: BootError) -> tuple[str, ...]:
        """Return those messages of an error that its host has not logged with the old files."""
        known: set[str] = set()
        for old in self.errors(BootStage.OLD):
            if old.host == error.host:
                known.update(_POSITION.sub("", message) for message in old.messages)
        return tuple(message for message in error.messages if _POSITION.sub("", message) not in known)

    def listing(self, host: str, stage: BootStage) -> set[str]:
        """Return the lines with which a host has listed its state in the stage ``OLD`` or ``REBOOTED``."""
        return set(self._inspection(host, stage))

    def output(self, host: str, stage: BootStage, command: str) -> str:
        """Return the part of a host's ``listing`` that one of ``scripts.LISTINGS`` has printed."""
        lines = (line.partition(":") for line in self._inspection(host, stage))
        return "".join(f"{text}\n" for prefix, _, text in lines if prefix == command)

    def sysctls(self, host: str, stage: BootStage) -> dict[str, str]:
        """Return the network sysctls in a host's ``listing``, by their paths below /proc/sys."""
        values = {}
        for line in self.output(host, stage, scripts.SYSCTL).splitlines():
            path, _, value = line.removeprefix("/proc/sys/").partition(":")
            values[path] = " ".join(value.split())
        return values

    def units(self, host: str, stage: BootStage) -> dict[str, Properties]:
        """Return the properties of the units in a host's ``listing``, by their names."""
        return parse_units(self.output(host, stage, scripts.UNITS))

    def addressed_interfaces(self, host: str, stage: BootStage) -> set[str]:
        """Return the interfaces that have a global address in a host's ``listing``."""
        rows = (line.split() for line in self.listing(host, stage) if line.startswith(scripts.INTERFACE))
        return {name for _, name, attribute, *_ in rows if attribute == "address"}

    def _inspection(self, host: str, stage: BootStage) -> list[str]:
        for execution in self.history.programs.executions:
            started = execution.started
            is_due = started.at_s >= self.scenario.periods[stage].since_s
            if is_due and (started.program, started.host) == (scripts.INSPECT, host):
                return [line.text for line in execution.lines]
        return []

    def is_complete(self, host: str) -> bool:
        """Return whether a host has installed the change, and has listed its whole state."""
        if not self.listing(host, BootStage.REBOOTED):
            return False
        for execution in self.history.programs.executions:
            started, exited = execution.started, execution.exited
            is_required = started.host == host and started.program in {scripts.INSTALL, scripts.INSPECT}
            if is_required and (exited is None or exited.status != 0):
                return False
        return True

    def unread(self, host: str) -> list[str]:
        """Return the paths of the files from NEW that no program of a host has read after the reboot."""
        listing = self.listing(host, BootStage.REBOOTED) | {scripts.READ + SHARED_COROSYNC}
        files = self.scenario.disks[host].new
        paths = [path for path, file in files.items() if file.name and not file.is_link]
        return [path for path in paths if scripts.READ + path not in listing]

    def unused(self, host: str) -> list[str]:
        """Return the paths of a host's files and links that neither boot has used."""
        disks = self.scenario.disks[host]
        used = self._used(host, BootStage.OLD, disks.old) | self._used(host, BootStage.REBOOTED, disks.new)
        return [path for path, file in (disks.old | disks.new).items() if file.name and path not in used]

    def _used(self, host: str, stage: BootStage, disk: dict[str, DiskFile]) -> set[str]:
        listing = self.listing(host, stage) | {scripts.READ + SHARED_COROSYNC}
        started = [name for name, unit in self.units(host, stage).items() if has_started(unit)]
        used = set()
        for path, file in disk.items():
            unit = configured_unit(path) if path in self.scenario.disks[host].changed else ""
            if unit and not any(fnmatchcase(name, unit) for name in started):
                continue  # systemd also reads the files of a unit that another unit only refers to.
            target = file.link_target(path) if file.is_link else path  # A link has no usable access time.
            if scripts.READ + target in listing or (unit and file.is_link):
                used.add(path)
        return used

    @cached_property
    def summary(self) -> BootResult:
        """The measurements for the report."""
        faults = {}
        for stage, needs in self.needs.items():
            faults[stage] = {name: need.reason for name, need in needs.items() if need.reason}
        units: set[str] = set()
        unread = []
        for host, disks in self.scenario.disks.items():
            units.update(disks.implied_units)
            changed = disks.changed.keys() - compiled_firewall_paths(self.scenario.new, host)
            unread += [disks.new[path].name for path in self.unread(host) if path in changed]
        probes = self.scenario.probes.names.get(self.scenario.periods[BootStage.REBOOTED].check_s, {})
        return BootResult(
            image=str(self.scenario.image),
            units=tuple(sorted(units)),
            hosts=tuple(self.scenario.disks),
            measured=tuple(self.needs[BootStage.REBOOTED]),
            probed=tuple(name for name in self.needs[BootStage.REBOOTED] if name in probes),
            faults=faults,
            unread=tuple(unread),
            changes_switches=self.scenario.changes_switches,
        )


def _result(
    name: str, title: str, fault: str, pairs: list[Pair], *, is_redundant: bool = False
) -> NeedResult:
    return NeedResult(
        name=name,
        title=title,
        health=Health.BROKEN if fault else Health.HEALTHY,
        reason=fault and f"on the booted hosts, {fault}",
        is_redundant=is_redundant,
        pairs=dict.fromkeys(pairs, Health.BROKEN),
    )


def _identity(error: BootError) -> tuple[str, str]:
    return error.host, _POSITION.sub("", " ".join(error.messages) or error.unit)
