"""Reads the OLD and NEW arguments of ``mcast check-change``: single files, folders or archives."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from multicast_harness._internal.errors import ScenarioError
from multicast_harness._internal.ingest.bundles import InputFileError, Inputs, Member, MemberKind, open_inputs
from multicast_harness._internal.ingest.cluster_inputs import ClusterFile, choose_cluster
from multicast_harness._internal.ingest.configs.linux.running_state import RUNNING_STATE
from multicast_harness._internal.ingest.host_inputs import files_with_status, network_files, select_members
from multicast_harness._internal.ingest.input_files import ParsedInputs, parse_member
from multicast_harness._internal.ingest.observed_state import observed_faults
from multicast_harness._internal.scenario.loader import SUFFIX
from multicast_harness._internal.secrets import redact
from multicast_harness._internal.workflows.rollout.snapshot import EMPTY, UNKNOWN_FORMAT, InputFile
from multicast_harness._internal.workflows.rollout.unevaluated import is_sysctl, unevaluated_settings

_FILTERS_BRIDGED = re.compile(r"^net\.bridge\.bridge-nf-call-iptables ?= ?1", re.MULTILINE)
_Entries = dict[str, Member | InputFile]
"""The files of OLD or NEW by name. A file that cannot be parsed is already an ``InputFile``."""


def read_snapshots(
    old: Path, new: Path, on_progress: Callable[[str], None] = lambda _: None
) -> tuple[list[InputFile], list[InputFile]]:
    """Read the configuration files from before and after a change.

    An unchanged file is parsed only once. Raises HarnessError on failure.
    """
    old_entries, entries = _both_sides(old, new)
    before: dict[str, InputFile] = {}
    after = []
    for name, entry in old_entries.items():
        on_progress(name)
        other = entries.get(name)
        is_same = (
            isinstance(entry, Member)
            and isinstance(other, Member)
            and _digest(entry) == _digest(other) != b""
        )
        before[name] = _read(name, other if is_same and other else entry, is_current=True)
    _require_configuration(old, list(before.values()))
    for name, entry in entries.items():
        on_progress(name)
        was = before.get(name)
        now = was if was and was.member is entry else _read(name, entry, switch_platform(was) if was else "")
        if was and was.is_switch and now.problem == UNKNOWN_FORMAT:
            message = f"{now.path} is no longer a switch configuration; save the device's configuration again"
            raise InputFileError(message)
        after.append(now)
    if not after:
        _require_configuration(new, after)
    return list(before.values()), [*after, *_cluster_differences(list(before.values()), after)]


def _cluster_differences(old: list[InputFile], new: list[InputFile]) -> Iterator[InputFile]:
    """Report nodes whose cluster configurations differ, because only one configuration is simulated.

    A difference is reported as an assumption if the change does not modify these files, and as unverified
    otherwise.
    """
    copies = [
        ClusterFile(source=str(file.path), config=file.cluster, text=file.cluster_text, is_collected=False)
        for file in new
        if file.cluster is not None
    ]
    if not any(file.cluster and file.member and file.member.command for file in new):
        return
    versions = [{(file.name, file.digest) for file in side if file.cluster} for side in (old, new)]
    for difference in choose_cluster(copies)[1]:
        yield InputFile(
            name=f"{difference.file}: {difference.reason}",
            path=Path(difference.file),
            problem=difference.reason,
            is_assumption=versions[0] == versions[1],
        )


def _require_configuration(path: Path, files: list[InputFile]) -> None:
    if not any(file.configurations for file in files):
        raise InputFileError(f"{path} contains no recognised configuration")


def switch_platform(file: InputFile) -> str:
    """Return the name of the switch platform that a configuration file is written for.

    Return an empty string if the file contains no switch or mixes several platforms.
    """
    platforms = {found.platform for found in file.configurations}
    return next((platform.name for platform in platforms if platform.profile and len(platforms) == 1), "")


def _both_sides(old: Path, new: Path) -> tuple[_Entries, _Entries]:
    """List the files in OLD and NEW.

    Hosts whose network configuration was edited are compared file by file.
    """
    before, after = open_inputs((old.as_posix(),)), open_inputs((new.as_posix(),))
    edited = {host for host, *_ in _network_files(before) ^ _network_files(after)}
    old_entries, entries = _entries(old, before, edited), _entries(new, after, edited)
    if list(old_entries) == [old.name] and list(entries) == [new.name] and not (old.is_dir() or new.is_dir()):
        entries = {old.name: entries[new.name]}
    was, now = _unevaluated(old, before, edited), _unevaluated(new, after, edited)
    for side, files, others in ((old_entries, was, now), (entries, now, was)):
        for name, file in files.items():
            if name not in others or not file.digest == others[name].digest != b"":
                side[name] = file
    return old_entries, entries


def _unevaluated(root: Path, inputs: Inputs, edited: Collection[str]) -> dict[str, InputFile]:
    """Return the settings that the model does not evaluate, so that a change to them is not overlooked."""
    hosts = {snapshot.name: snapshot.host for snapshot in inputs.snapshots if snapshot.host}
    problem = "settings that can affect the network have changed here, and the model does not evaluate them"
    files = {}
    for member in unevaluated_settings(inputs, select_members(inputs, edited).members):
        if member.size:
            name = f"{_key(root, member.name, hosts)}: unevaluated"
            files[name] = InputFile(
                name=name, path=Path(member.name), digest=_digest(member), problem=problem
            )
    return files


def _network_files(inputs: Inputs) -> set[tuple[str, str, bytes]]:
    return {(member.host, member.path, _digest(member)) for member in network_files(inputs.members)}


def _entries(root: Path, inputs: Inputs, edited: Collection[str]) -> _Entries:
    selection = select_members(inputs, edited)
    hosts = {snapshot.name: snapshot.host for snapshot in inputs.snapshots if snapshot.host}
    entries: _Entries = {
        _key(root, member.name, hosts): member
        for member in selection.members
        if not member.name.endswith(SUFFIX)
    }
    used = {member.name for member in (*selection.members, *network_files(inputs.members))}
    for member in inputs.members:
        if member.kind is MemberKind.CONFIGURATION and member.name not in used:
            name = _key(root, member.name, hosts)
            problem = "the model does not use this file"
            unused = InputFile(name=name, path=Path(member.name), digest=_digest(member), problem=problem)
            entries[name] = unused
    entries |= _bridge_filtering(root, inputs, selection.members, hosts)
    unreadable = {gap.name for gap in inputs.unread if gap.status == "unreadable" and not gap.host}
    for assumption in (*observed_faults(inputs, pasted=files_with_status(inputs)), *selection.assumptions):
        name = _key(root, assumption.file, hosts)
        path, is_unknown = Path(assumption.file), assumption.file in unreadable
        file = InputFile(name=name, path=path, problem=assumption.reason)
        if is_unknown:
            entries[name] = file
        else:
            name = f"{name}: {assumption.reason}"
            entries[name] = replace(file, name=name, is_assumption=True, assumption_kind=assumption.kind)
    return entries


def _bridge_filtering(
    root: Path, inputs: Inputs, used: Sequence[Member], hosts: Mapping[str, str]
) -> _Entries:
    """Return the br_netfilter setting of each host whose running state is not compared."""
    compared = {member.host for member in used if RUNNING_STATE.name in member.platforms}
    entries: _Entries = {}
    for member in inputs.members:
        if is_sysctl(member) and member.host not in compared:
            name = _key(root, member.name, hosts)
            digest = b"on" if _FILTERS_BRIDGED.search(member.text()) else b"off"
            problem = "the effect of bridge-nf-call-iptables is not evaluated"
            entries[name] = InputFile(name=name, path=Path(member.name), digest=digest, problem=problem)
    return entries


def _key(root: Path, name: str, hosts: Mapping[str, str]) -> str:
    """Return the key used to pair the old and new versions of a file.

    The name of a node's archive contains the collection time, so the key uses the host name instead.
    """
    for end in (*(at for at, sign in enumerate(name) if sign in "/["), len(name)):
        if name[:end] in hosts:
            return hosts[name[:end]] + name[end:]
    return root.name if name == root.as_posix() else name.removeprefix(f"{root.as_posix()}/")


def _digest(member: Member) -> bytes:
    """Return the SHA-256 digest of a file, or empty bytes if the file cannot be read."""
    digest = hashlib.sha256()
    try:
        with member.open() as stream:
            while chunk := stream.read(1 << 18):
                digest.update(chunk)
    except InputFileError:
        return b""
    return digest.digest()


def _read(name: str, entry: Member | InputFile, platform: str = "", *, is_current: bool = False) -> InputFile:
    return entry if isinstance(entry, InputFile) else read_file(name, entry, platform, is_current=is_current)


def read_file(name: str, member: Member, platform: str = "", *, is_current: bool = False) -> InputFile:
    """Parse one configuration file.

    ``platform`` is the platform detected in the file's old version, because editing a file does not change
    its platform. Raises ScenarioError if ``is_current`` is true and the file is an invalid cluster
    configuration.
    """
    file = InputFile(name=name, path=Path(member.name), digest=_digest(member), member=member)
    given, text = ParsedInputs(), ""
    try:
        if not (text := member.text()).strip():
            return replace(file, problem=EMPTY)
        parse_member(given, member, "")
        if platform and any(
            found.platform.profile and found.platform.name != platform for found in given.devices
        ):
            parse_member(given := ParsedInputs(), member, platform)
    except InputFileError as error:
        return replace(file, problem=str(error))
    except ScenarioError as error:
        if is_current:
            raise
        return replace(file, text=text, problem=redact(str(error.problems[0])), is_rejected=True)
    if not given.devices:
        return replace(file, problem=given.unsupported.get(member.name, UNKNOWN_FORMAT))
    return replace(
        file,
        text=text,
        configurations=tuple(given.devices),
        cluster=given.cluster,
        cluster_text=given.cluster_text,
        evidence=given.evidence,
        output_lines=given.output_lines[member.name],
    )
