"""Find the differences between the booted hosts and the real ones that could reverse a result."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path, PurePosixPath

from _mcast.analysis.observations.boots import BootError, BootErrorKind
from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config import boot_software
from _mcast.config.boot_limits import find_limits, has_condition
from _mcast.config.cluster import Transport
from _mcast.engine.images.prepared import DEFAULT_PATH
from _mcast.engine.runner.images import is_file
from _mcast.secrets import HIDDEN, has_hidden_payload
from _mcast_site.changes.change_check.hosts.boot_result import BootStage
from _mcast_site.changes.change_check.hosts.unbootable_changes import unapplied_settings
from _mcast_site.changes.change_check.line_diff import Unverified
from _mcast_site.changes.needs.catalogue import QUORUM
from _mcast_site.changes.needs.delivery import Health
from _mcast_site.changes.needs.start_state.start_comparison import start_mismatches
from _mcast_site.changes.needs.state import SiteState, link_addresses
from _mcast_site.ingest.bundles.catalogue import is_secret
from _mcast_site.ingest.configs.hooks import hooks_by_line
from _mcast_site.ingest.draft.fencing import StackSign
from _mcast_site.ingest.host_systems import deciding_sign
from _mcast_site.ingest.load import Site
from _mcast_site.model.host_settings.sysctl_files import ASSUMED_TUNING, has_sysctls, only_tunes, sets_limit
from _mcast_site.model.scripts.boot_files import (
    SCRIPT_PATH,
    Reach,
    hardware_settings,
    is_executed,
    optional_programs,
    reach_of,
    reach_of_file,
)
from _mcast_site.model.scripts.startup_lines import is_sysctl_file
from _mcast_site.replica.plans import SOURCE
from _mcast_site.site_options import MULTICAST_WORKS
from ..procedures.ordering.assessments import assessment_of
from .control import Scope
from .disks import DiskFile, HostDisks
from .measurement import BootMeasurement
from .pinned_cards import applied_pins
from .scenario import START_S
from .system_additions import (
    compiled_firewall_paths,
    has_proxmox_defaults,
    missing_firewall_rules,
    overridden_sysctls,
)

_OTHER_IMAGE = "add the missing program to the host's files, or use --image"
_STARTUP_FOLDERS = ("/udev/", "/systemd/", "/netplan/", "/NetworkManager/")
"""The folders in which even an unchanged line can decide whether a program or an interface starts."""


@dataclass(frozen=True, slots=True)
class Gap:
    """Something that the lab has not applied. ``reach`` is the effect that it may have on the real hosts.

    ``files`` holds the names of the affected files in both versions. If the gap ``disables`` them, even their
    other lines may have had no effect, so accepting the gap does not make them tested.
    """

    doubt: Unverified
    scope: Scope
    reach: Reach = Reach.UNKNOWN
    files: frozenset[str] = frozenset()
    disables: bool = False
    programs: tuple[str, ...] = ()
    """The programs that the image may lack."""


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
) -> Iterator[Gap]:
    """Yield the gaps that the files show. ``root`` contains the image."""
    start, state = states
    if _needs_key(state) and not _needs_key(start):
        reason = "corosync now needs the same authkey on all nodes, but the lab has used a stand-in"
        yield Gap(_setting("", reason), Scope.BOOT, Reach.NONE)
    for name, host in disks.items():
        pins = applied_pins(name, host, states)
        for path in host.old | host.new:
            if path not in pins:
                yield from _file_gaps(host, path)
        for file, line, reason in missing_firewall_rules(state, name):
            yield Gap(_setting(file, reason, line), Scope.FILES, files=frozenset({file}), disables=True)
        for doubt in _keyfile_doubts(host.keyfiles()):
            yield Gap(doubt, Scope.VERDICT)
        firewall = state.firewalls.get(name)
        if firewall and firewall.tables and not any(file.path for file in firewall.originals):
            reason = f"the input does not show which file loads the rules of {name}"
            files = frozenset(file.name for file in firewall.originals) | {firewall.files[0][1]}
            yield Gap(_setting(firewall.files[0][1], reason), Scope.BOOT, files=files, disables=True)
    yield from _stand_in_gaps(sites[0], disks)
    yield from _software_gaps(disks, root)
    for snapshot in sites[0].inputs.snapshots:
        reason = (
            "a collected archive lacks the host's own units and scripts, so the host has booted without them"
        )
        remedy = "give a copy of each host's files instead"
        code = AssumptionCode.REPLICA_INCOMPLETE
        yield Gap(Unverified(file=snapshot.name, reason=reason, code=code, remedy=remedy), Scope.BOOT)


def _stand_in_gaps(site: Site, disks: Mapping[str, HostDisks]) -> Iterator[Gap]:
    """Yield the changed lines that the settings of Proxmox VE override."""
    sign, guess = deciding_sign(site), ""
    if sign in {StackSign.BRIDGE_NAME, StackSign.CONFIG_VERSION}:
        guess = f"; Proxmox VE is only assumed, because {sign.value}"
    for host in disks.values():
        for file, line, reason in overridden_sysctls(host):
            doubt = _setting(file.name, reason + guess, line)
            yield Gap(doubt, Scope.FILES, Reach.NONE, frozenset({file.name}))


def _software_gaps(disks: Mapping[str, HostDisks], root: Path) -> Iterator[Gap]:
    """Yield one gap for each program that the files need, and that the image lacks."""
    users: dict[str, list[str]] = {}
    for host in disks.values():
        for software, file in host.software():
            users.setdefault(software.program, []).append(file.name)
    for program, names in users.items():
        if not _has_program(root, program):
            doubt = _missing_program(program, names[-1])
            yield Gap(doubt, Scope.FILES, files=frozenset(names), disables=True, programs=(program,))
    for host in disks.values():
        for program, name in _optional_programs(host).items():
            if not _has_program(root, program):
                doubt = _missing_program(program, name)
                yield Gap(doubt, Scope.FILES, files=frozenset({name}), programs=(program,))


def _has_program(root: Path, program: str) -> bool:
    return any(is_file(root, PurePosixPath(folder, program)) for folder in DEFAULT_PATH.split(":"))


def _missing_program(program: str, file: str) -> Unverified:
    reason = f"the hosts' files need {program}, which is not in the image"
    return Unverified(file=file, reason=reason, code=AssumptionCode.IMAGE, remedy=_OTHER_IMAGE)


def _keyfile_doubts(keyfiles: Sequence[DiskFile]) -> Iterator[Unverified]:
    """Yield the profiles with a wrong mode, if another profile shows that the input preserves modes."""
    if any(file.is_private for file in keyfiles):
        for file in keyfiles:
            if not file.is_private:
                reason = "NetworkManager needs mode 0600, which this file has only in the lab"
                yield _setting(file.name, reason)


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


def _setting(file: str, reason: str, line: int = 0) -> Unverified:
    return Unverified(file=file, line=line, reason=reason, code=AssumptionCode.BOOT_SETTING)


def _names(host: HostDisks, paths: Collection[str]) -> frozenset[str]:
    """Return the names that both versions of some files have in the input."""
    files = [disk[path] for disk in (host.old, host.new) for path in paths if path in disk]
    return frozenset(file.name for file in files if file.name)


def _file_gaps(host: HostDisks, path: str) -> Iterator[Gap]:
    """Yield the gaps in one file. They also concern the changed scripts that the file calls."""
    new = host.new.get(path)
    file = new or host.old[path]
    called = [] if file.is_link else [each for each in SCRIPT_PATH.findall(file.text) if each in host.changed]
    files = _names(host, [path, *called])
    is_changed = path in host.changed or bool(called)
    if new and is_changed and _is_job(host, path):
        doubt = _setting(file.name, "a scheduled job may run only after the measurement")
        yield Gap(doubt, Scope.FILES, files=files, disables=True)
    if file.is_link:
        return
    if path in host.changed:
        for doubt in _changed_settings(host, path):
            # A parameter of the whole kernel sets a limit, which the light load of a lab does not reach.
            reach = Reach.NONE if is_sysctl_file(path) or not doubt.line else Reach.UNKNOWN
            yield Gap(doubt, Scope.FILES, reach, files, disables=_has_condition(host, path))
    if new is None:
        return
    doubts = []
    if has_removed_secret(new.text):
        doubts.append(_setting(new.name, "a secret or a command has been removed from this file"))
    if new.is_executable and new.input_mode is None:
        doubts.append(_setting(new.name, "the input does not show whether this script is executable"))
    reach = Reach.UNKNOWN
    if any(folder in path for folder in _STARTUP_FOLDERS):
        if not (doubts or is_changed):
            reach = reach_of_file(path, new.text) if is_executed(path) else Reach.NETWORK
        doubts += [_setting(new.name, reason, number) for number, reason in find_limits(path, new.text)]
    for doubt in doubts:
        yield Gap(doubt, Scope.FILES if is_changed else Scope.NONE, reach, files, _has_condition(host, path))


def _is_job(host: HostDisks, path: str) -> bool:
    """Return whether a file schedules a job, or is the unit that a timer starts."""
    return boot_software.is_scheduled(path) or f"{path.removesuffix('.service')}.timer" in host.new


def _has_condition(host: HostDisks, path: str) -> bool:
    return any(has_condition(path, disk[path].text) for disk in (host.old, host.new) if path in disk)


def _changed_settings(host: HostDisks, path: str) -> Iterator[Unverified]:
    """Yield the added and the removed settings that a lab cannot apply, unless they only tune the kernel."""
    texts = ({name: disk[name].text for name in filter(has_sysctls, disk)} for disk in (host.old, host.new))
    is_proxmox = has_proxmox_defaults(host)
    if is_sysctl_file(path) and only_tunes(path, *texts, is_proxmox=is_proxmox, skips_namespace=True):
        return
    old, new = host.old.get(path), host.new.get(path)
    for file, other in ((new, old), (old, new)):
        if file is not None:
            other_text = other.text if other and other.is_executable == file.is_executable else ""
            for number, reason in unapplied_settings(path, file.text, other_text):
                yield _setting(file.name, reason, number)


def file_assumptions(host: HostDisks) -> Iterator[Assumption]:
    """Yield the differences that are not gaps, because the real host already runs with these settings."""
    code = AssumptionCode.HOST_SETTING
    if not all(file.is_private for file in host.keyfiles()):
        yield code.assumption(file=SOURCE, reason="NetworkManager's profiles are assumed to have mode 0600")
    for path, file in host.new.items():
        if path in host.changed and is_sysctl_file(path) and sets_limit(file.text):
            yield Unverified(file=file.name, reason=ASSUMED_TUNING).out_of_scope()
        if is_executed(path) or path.startswith("/etc/network/") or file.content.startswith(b"#!"):
            for setting in hardware_settings(path, file.text).values():
                yield code.assumption(file=file.name, reason=f"a lab cannot apply {setting}")


def is_limit_of_lab(error: BootError) -> bool:
    """Return whether an error may result from something that only the real host has."""
    text = " ".join(error.messages)
    return boot_software.shows_missing_software(text) or any(
        is_secret(word.strip("\"':,")) for word in text.split()
    )


def run_gaps(measurement: BootMeasurement, old_site: Site, doubts: Sequence[Unverified]) -> Iterator[Gap]:
    """Yield the gaps that the run shows. ``doubts`` are those of the prediction."""
    yield from _error_gaps(measurement)
    # Any other file, such as storage.cfg, specifies needs and does not configure the network.
    active = modelled_files(measurement.scenario.new) | {doubt.file for doubt in doubts}
    for name, host in measurement.scenario.disks.items():
        if not measurement.is_complete(name):
            reason = f"{name} did not finish installing the change or rebooting"
            remedy = "use --write-scenario, and run that scenario"
            yield Gap(Unverified(file="", reason=reason, remedy=remedy), Scope.VERDICT)
            continue
        required = {*host.changed, *_distribution_files(measurement.scenario.new, name)}
        for state in (measurement.scenario.old, measurement.scenario.new):
            required -= compiled_firewall_paths(state, name)
        for path in measurement.unused(name):
            is_regular = path in host.new and not host.new[path].is_link
            if path in required and is_regular and not boot_software.is_in_known_folder(path):
                reason = f"no software in the image has read {path}"
                code = AssumptionCode.IMAGE
                doubt = Unverified(file=host.new[path].name, reason=reason, code=code, remedy=_OTHER_IMAGE)
                reach = Reach.UNKNOWN if doubt.file in active else Reach.NONE
                yield Gap(doubt, Scope.FILES, reach, _names(host, [path]), disables=True)
    for reason in _start_mismatches(measurement, old_site):
        yield Gap(start_mismatch(reason), Scope.BOOT)


def modelled_files(state: SiteState) -> set[str]:
    """Return the names of the network and firewall files that the model has read."""
    files = [file for host in state.hosts.values() for file in host.files]
    for firewall in filter(None, (*state.firewalls.values(), state.shared_firewall)):
        files += firewall.originals
    return {file.name for file in files}


def start_mismatch(reason: str) -> Unverified:
    """Return the doubt about a lab in which OLD does not behave as it does on the site."""
    remedy = "add the missing files of the hosts and switches to OLD"
    return Unverified(file="", reason=reason, code=AssumptionCode.START_MISMATCH, remedy=remedy)


def _error_gaps(measurement: BootMeasurement) -> Iterator[Gap]:
    errors = measurement.errors(BootStage.REBOOTED)
    incomplete = {(error.host, error.unit) for error in errors if is_limit_of_lab(error)}
    for error in errors:
        if is_limit_of_lab(error):
            programs = boot_software.missing_programs(" ".join(error.messages))
            yield replace(_missing_feature(error, measurement), programs=tuple(programs))
        elif _is_race_at_start(error, measurement):
            reason = f"corosync has aborted while the nodes were starting: {error.describe()}"
            remedy = "configure the network and the firewall before corosync starts, or use --image"
            yield Gap(Unverified(file="", reason=reason, remedy=remedy), Scope.VERDICT)
        elif error.kind == BootErrorKind.SETTING or (error.host, error.unit) in incomplete:
            continue
        elif not measurement.is_new(error):
            reason = f"with the old and the new files, {error.describe()}"
            code = AssumptionCode.BOOT_ERROR
            doubt = Unverified(file="", reason=reason, code=code, remedy="correct the error")
            yield Gap(doubt, Scope.BOOT, Reach.NONE)  # The real host has this error too.
    # The lab cannot show what is lost with a command that it has never run.
    for error in measurement.errors(BootStage.OLD):
        if is_limit_of_lab(error) and (error.host, error.unit) not in incomplete:
            yield replace(_missing_feature(error, measurement), scope=Scope.BOOT, reach=Reach.NONE)


def _missing_feature(error: BootError, measurement: BootMeasurement) -> Gap:
    """Return the gap for an error. It is limited to some hooks if it quotes only those, in both boots."""
    reason = f"the lab lacks a program, a key or a kernel feature: {error.describe()}"
    doubt = Unverified(file="", reason=reason, code=AssumptionCode.IMAGE, remedy=_OTHER_IMAGE)
    hooks = hooks_by_line(measurement.scenario.new.hosts[error.host].configuration).values()
    commands = [command for hook in hooks for command in hook.commands]
    new = replace(error, messages=measurement.new_messages(error))
    unchanged = [message for message in error.messages if message not in new.messages]
    quoted = [[each for each in commands if " ".join(each.argv) in message] for message in unchanged]
    if error.kind == BootErrorKind.HOOK and quoted and all(quoted) and not is_limit_of_lab(new):
        return Gap(doubt, Scope.NONE, max(map(reach_of, quoted)))
    # A script that the error names may have stopped there.
    scripts = _names(measurement.scenario.disks[error.host], SCRIPT_PATH.findall(" ".join(error.messages)))
    return Gap(doubt, Scope.BOOT, files=scripts, disables=bool(scripts))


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
