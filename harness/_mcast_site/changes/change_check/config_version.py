"""Check that a changed cluster configuration has a higher ``config_version`` than the one it replaces.

Corosync exits if it first joins peers that have a higher version (corosync.conf(5)). Proxmox VE copies the
shared file to a node unless its version is missing, zero or lower than the node's (pve-cluster's dcdb.c).
Neither rejects an equal version.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from _mcast.config.cluster import Program
from _mcast_site.ingest.cluster_inputs.config_copies import cluster_differences
from _mcast_site.ingest.file_parser import InputFile
from ..needs.cluster_versions import may_keep_version
from .line_diff import Unverified, changed_settings
from .pairing import pair_files

VERSION_SETTING = re.compile(r"\s*config_version\s*:|[^#]*\bconfig_version\s*=")


@dataclass(frozen=True, slots=True, kw_only=True)
class StaleVersion:
    """A version that was not increased. ``is_refused`` is true if the file cannot be rolled out."""

    finding: Unverified
    is_refused: bool = False


def stale_versions(old: Sequence[InputFile], new: Sequence[InputFile]) -> Iterator[StaleVersion]:
    """Yield a result for each changed cluster configuration whose version is not higher than before.

    A cluster that has no version today is not checked. Neither is a change that only gives some nodes the
    configuration that the others already have.
    """
    old_digests = {file.name: file.digest for file in old}
    copies = [(file.member.path, file.digest == old_digests.get(file.name)) for file in new if file.cluster]
    if may_keep_version(copies) and not any(cluster_differences(new)):
        return
    for before, after in pair_files(old, new):
        if before is None or after is None or before.cluster is None or after.cluster is None:
            continue
        # A missing version counts as 0.
        old_version = before.cluster.version or 0
        new_version = after.cluster.version or 0
        if not old_version or new_version > old_version:
            continue
        if new_version == old_version and not _has_changed_settings(before, after):
            continue
        yield _describe_stale_version(after, after.cluster.program, old_version, new_version)


def _describe_stale_version(
    file: InputFile, program: Program, old_version: int, new_version: int
) -> StaleVersion:
    """Return the consequence of a version in the new ``file`` that is not higher than the old version."""
    is_corosync = program is Program.COROSYNC
    is_refused = is_corosync and 0 < new_version < old_version
    if is_refused:
        reason = (
            f"config_version falls from {old_version} to {new_version}, so Proxmox VE does not install "
            "the file, and a node that starts with it exits when it joins the other nodes"
        )
    elif is_corosync and not new_version:
        reason = "Proxmox VE does not install a file whose config_version is missing or 0"
    else:
        reason = "config_version is not increased, so a node that misses the change is not detected"
    line = _version_line(file)
    finding = Unverified(
        file=str(file.path),
        line=line,
        text=f"config_version: {new_version}" if line else "",
        reason=f"{reason}; set config_version to {old_version + 1}",
    )
    return StaleVersion(finding=finding, is_refused=is_refused)


def _version_line(file: InputFile) -> int:
    """Return the number of the last line that sets config_version, or 0 if there is none."""
    numbers = [number for number, text in enumerate(file.lines, 1) if VERSION_SETTING.match(text)]
    return max(numbers, default=0)


def _has_changed_settings(old: InputFile, new: InputFile) -> bool:
    """Return whether the cluster configuration changes in more than its comments, layout and logging."""
    if old.digest == new.digest:
        return False
    for before, after in zip(old.configurations, new.configurations, strict=False):
        if before.device.cluster is None:
            continue
        if changed_settings(before, after, old.output_lines, new.output_lines):
            return True
    return False
