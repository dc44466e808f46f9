"""Find the differences between the booted hosts and the real ones that could reverse a result."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path, PurePosixPath

from multicast_harness._internal.analysis.observations.boots import BootError
from multicast_harness._internal.assumptions import Assumption, AssumptionCode
from multicast_harness._internal.changes.change_check.hosts.boot_result import BootStage
from multicast_harness._internal.changes.change_check.line_diff import Unverified
from multicast_harness._internal.changes.needs.catalogue import QUORUM
from multicast_harness._internal.changes.needs.delivery import Health
from multicast_harness._internal.changes.needs.start_state.start_comparison import start_mismatches
from multicast_harness._internal.changes.needs.state import SiteState, link_addresses
from multicast_harness._internal.engine.images.prepared import DEFAULT_PATH
from multicast_harness._internal.engine.runner.images import is_file
from multicast_harness._internal.ingest.bundles.catalogue import is_secret
from multicast_harness._internal.ingest.load import Site
from multicast_harness._internal.replica.site_replica import SOURCE
from multicast_harness._internal.secrets import HIDDEN, has_hidden_payload
from multicast_harness._internal.site.cluster import Transport
from multicast_harness._internal.site.scripts import boot_software
from multicast_harness._internal.site.scripts.boot_files import (
    hardware_settings,
    is_executed,
    optional_programs,
)
from multicast_harness._internal.site.scripts.boot_limits import find_limits
from multicast_harness._internal.site_options import MULTICAST_WORKS
from ..procedures.ordering.assessments import assessment_of
from .disks import DiskFile, HostDisks
from .measurement import BootMeasurement
from .scenario import START_S

_OTHER_IMAGE = "add the missing program to the host's files, or use --image"
_ALWAYS_DECISIVE = ("/udev/", "/systemd/", "/netplan/", "/NetworkManager/")
"""The folders in which even an unchanged line can decide whether a program or an interface starts."""


def obstacles(states: Sequence[SiteState], disks: Mapping[str, HostDisks]) -> Iterator[str]:
    """Yield the reasons why a site cannot be booted at all."""
    old, new = states
    if old.files.keys() != new.files.keys() or old.switches.keys() != new.switches.keys():
        yield "the change adds or removes a node or a switch"
    for node in sorted(old.files.keys() - disks.keys()):
        yield f"the input has no network files of {node}"
    for node in old.files:
        if None in link_addresses(old.resolved_file(node), node).values():
            yield f"the address of {node} is a host name, and the input has no /etc/hosts for it"


def has_removed_secret(text: str) -> bool:
    """Return whether a file has lost more than its comments and messages to the secret filter."""
    code = boot_software.without_comments(text)
    return has_hidden_payload(code) or HIDDEN in code.replace(f'"{HIDDEN}"', "")


def input_gaps(
    sites: Sequence[Site], states: Sequence[SiteState], disks: Mapping[str, HostDisks], root: Path
) -> Iterator[Unverified]:
    """Yield the gaps that the files show. ``root`` contains the image."""
    start, state = states
    if _needs_key(state) and not _needs_key(start):
        yield _gap("", "corosync now needs the same authkey on all nodes, but the lab has used a stand-in")
    needed: dict[str, str] = {}
    for name, host in disks.items():
        needed |= {software.program: file.name for software, file in host.software()}
        needed |= _optional_programs(host)
        for path, file in host.new.items():
            yield from _file_gaps(path, file, host.old.get(path))
        yield from _keyfile_gaps(host.keyfiles())
        firewall = state.firewalls.get(name)
        if firewall and firewall.tables and not any(file.path for file in firewall.originals):
            yield _gap(firewall.files[0][1], f"the input does not show which file loads the rules of {name}")
    if state.shared_firewall is not None:
        for shared in state.shared_firewall.originals:
            for software in boot_software.needed_software(shared.path, shared.text):
                needed[software.program] = shared.name
    for program, name in needed.items():
        if not any(is_file(root, PurePosixPath(folder, program)) for folder in DEFAULT_PATH.split(":")):
            reason = f"the hosts' files need {program}, which is not in the image"
            yield Unverified(file=name, reason=reason, code=AssumptionCode.IMAGE, remedy=_OTHER_IMAGE)
    for snapshot in sites[0].inputs.snapshots:
        reason = (
            "a collected archive lacks the host's own units and scripts, so the host has booted without them"
        )
        remedy = "give a copy of each host's files instead"
        yield Unverified(
            file=snapshot.name, reason=reason, code=AssumptionCode.REPLICA_INCOMPLETE, remedy=remedy
        )


def _keyfile_gaps(keyfiles: Sequence[DiskFile]) -> Iterator[Unverified]:
    """Yield the profiles with a wrong mode, if another profile shows that the input preserves modes."""
    if any(file.is_private for file in keyfiles):
        for file in keyfiles:
            if not file.is_private:
                yield _gap(file.name, "NetworkManager needs mode 0600, which this file has only in the lab")


def _optional_programs(host: HostDisks) -> dict[str, str]:
    """Return the new programs whose absence would cause no error, each with the name of its caller."""
    supplied = {PurePosixPath(path).name for path in host.new}
    programs: dict[str, str] = {}
    for path, file in host.new.items():
        if path in host.changed:
            added = optional_programs(path, file.text)
            if path in host.old:
                added -= optional_programs(path, host.old[path].text)
            programs |= {
                name: file.name for name in sorted(added) if PurePosixPath(name).name not in supplied
            }
    return programs


def _needs_key(state: SiteState) -> bool:
    return state.config.transport is Transport.KNET and state.config.knet.hash != "none"


def _gap(file: str, reason: str, line: int = 0) -> Unverified:
    return Unverified(file=file, line=line, reason=reason, code=AssumptionCode.BOOT_SETTING)


def _file_gaps(path: str, file: DiskFile, old: DiskFile | None) -> Iterator[Unverified]:
    if file != old and boot_software.is_scheduled(path):
        yield _gap(file.name, "a scheduled job may run only after the measurement")
    if file.is_link:
        return
    if has_removed_secret(file.text):
        yield _gap(file.name, "a secret or a command has been removed from this file")
    if file.is_executable and file.input_mode is None:
        yield _gap(file.name, "the input does not show whether this script is executable")
    if file != old:
        existing = (
            hardware_settings(path, old.text) if old and old.is_executable == file.is_executable else {}
        )
        for command, setting in hardware_settings(path, file.text).items():
            if command not in existing:
                yield _gap(file.name, f"a lab cannot apply {setting}")
    lines = file.text.split("\n")
    old_lines = old.text.split("\n") if old else []
    for number, reason in find_limits(path, file.text):
        if lines[number - 1] not in old_lines or any(folder in path for folder in _ALWAYS_DECISIVE):
            yield _gap(file.name, reason, number)


def file_assumptions(host: HostDisks) -> Iterator[Assumption]:
    """Yield the differences that are not gaps, because the real host already runs with these settings."""
    code = AssumptionCode.HOST_SETTING
    if not all(file.is_private for file in host.keyfiles()):
        yield code.assumption(file=SOURCE, reason="NetworkManager's profiles are assumed to have mode 0600")
    for path, file in host.new.items():
        if is_executed(path) or path.startswith("/etc/network/") or file.content.startswith(b"#!"):
            for setting in hardware_settings(path, file.text).values():
                yield code.assumption(file=file.name, reason=f"a lab cannot apply {setting}")


def is_limit_of_lab(error: BootError) -> bool:
    """Return whether an error may result from something that only the real host has."""
    text = " ".join(error.messages)
    return boot_software.shows_missing_software(text) or any(
        is_secret(word.strip("\"':,")) for word in text.split()
    )


def run_gaps(measurement: BootMeasurement, old_site: Site) -> Iterator[Unverified]:
    """Yield the gaps that the run shows."""
    for error in measurement.errors(BootStage.REBOOTED):
        if is_limit_of_lab(error):
            reason = f"the lab lacks a program, a key or a kernel feature: {error.describe()}"
            yield Unverified(file="", reason=reason, code=AssumptionCode.IMAGE, remedy=_OTHER_IMAGE)
        elif _is_race_at_start(error, measurement):
            reason = f"corosync has aborted while the nodes were starting: {error.describe()}"
            remedy = "configure the network and the firewall before corosync starts, or use --image"
            yield Unverified(file="", reason=reason, remedy=remedy)
    for host, disks in measurement.scenario.disks.items():
        if not measurement.is_complete(host):
            reason = f"{host} did not finish installing the change or rebooting"
            yield Unverified(file="", reason=reason, remedy="use --write-scenario, and run that scenario")
            continue
        required = {*disks.changed, *_distribution_files(measurement.scenario.new, host)}
        for path in measurement.unread(host):
            if path in required and not boot_software.is_in_known_folder(path):
                reason = f"no software in the image has read {path}"
                name = disks.new[path].name
                yield Unverified(file=name, reason=reason, code=AssumptionCode.IMAGE, remedy=_OTHER_IMAGE)
    for reason in _start_mismatches(measurement, old_site):
        remedy = "add the missing files of the hosts and switches to OLD"
        yield Unverified(file="", reason=reason, code=AssumptionCode.START_MISMATCH, remedy=remedy)


def _is_race_at_start(error: BootError, measurement: BootMeasurement) -> bool:
    """Return whether corosync has failed an assertion during the reboot, which all nodes begin at once."""
    is_early = error.at_s < measurement.scenario.periods[BootStage.REBOOTED].start_s + START_S
    has_aborted = any(map(boot_software.shows_failed_assertion, error.messages))
    return error.unit == "corosync.service" and is_early and has_aborted


def _distribution_files(state: SiteState, host: str) -> list[str]:
    """Return the paths of a host's network and rule files that only some distributions read."""
    files = list(state.hosts[host].files)
    if firewall := state.firewalls.get(host):
        files += firewall.originals
    return [file.path for file in files if boot_software.is_distribution_specific(file.path)]


def _start_mismatches(measurement: BootMeasurement, site: Site) -> Iterator[str]:
    start, symptom = assessment_of(measurement.scenario.old), measurement.health(BootStage.OLD).symptom
    for mismatch in start_mismatches(start, site, keeps_connections=False, measured=symptom):
        yield mismatch.reason
    quorum = measurement.needs[BootStage.OLD][QUORUM]
    stated = site.options.multicast
    if stated and (stated == MULTICAST_WORKS) != (quorum.health is Health.HEALTHY):
        yield f"OLD boots into a {quorum.health} cluster, which contradicts --multicast {stated}"
