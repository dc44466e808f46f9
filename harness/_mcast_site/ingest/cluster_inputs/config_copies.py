"""Chooses one of the copies of the cluster configuration, and reports the copies that differ from it.

Each node has a copy of corosync.conf or cluster.conf, but the model uses one configuration for all nodes.
The first of these rules that decides selects the copy:

1. A standalone file takes precedence over the copies that were collected from nodes, because the user has
   supplied it deliberately. Of several standalone files, the last one is used.
2. The copy whose shared settings occur most often is used, so that the model is right for most nodes.
3. The copy with the highest version is used, because every edit is meant to raise the version.
4. The first copy in the input is used.

The shared settings are the node list and all settings that must be equal on the nodes of a healthy cluster.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from _mcast.assumptions import Assumption, AssumptionCode
from _mcast.config.cluster import ClusterConfig
from ..file_parser import InputFile

_LOCAL_SETTING = re.compile(
    r"(?:logging|system|resources|uidgid|qb)\.|totem\.(?:keyfile|nodeid)|.*bindnetaddr"
)
"""Matches the settings that may differ between the nodes of a healthy cluster."""
_MAX_LISTED_KEYS = 4


class _Setting(NamedTuple):
    key: str
    value: str


class _Copy(NamedTuple):
    file: InputFile
    settings: frozenset[_Setting]
    version: int


def choose_cluster(files: Iterable[InputFile]) -> InputFile | None:
    """Return the file whose cluster configuration is used for all nodes, or None if there is no such file."""
    chosen = _choose_copy(_copies(files))
    return None if chosen is None else chosen.file


def cluster_differences(files: Sequence[InputFile]) -> Iterator[Assumption]:
    """Yield an assumption for each cluster configuration that differs from the chosen one."""
    copies = _copies(files)
    chosen = _choose_copy(copies)
    if chosen is None:
        return
    source = chosen.file.member.name
    for copy in copies:
        differing = copy.settings ^ chosen.settings
        if differing:
            listed = _list_keys(differing)
            reason = f"this file differs in {listed} from {source}, which the model uses for all nodes"
            yield AssumptionCode.CLUSTER_MISMATCH.assumption(file=copy.file.member.name, reason=reason)


def _copies(files: Iterable[InputFile]) -> list[_Copy]:
    copies = []
    for file in files:
        if file.cluster is None:
            continue
        version = file.cluster.version or 0
        copies.append(_Copy(file, _shared_settings(file.cluster), version))
    return copies


def _choose_copy(copies: Sequence[_Copy]) -> _Copy | None:
    # Only a file that was collected from a node has a command.
    standalone = [copy for copy in copies if not copy.file.member.command]
    if standalone:
        return standalone[-1]
    counts = Counter(copy.settings for copy in copies)
    return max(copies, key=lambda copy: (counts[copy.settings], copy.version), default=None)


def _shared_settings(cluster: ClusterConfig) -> frozenset[_Setting]:
    shared = {_Setting("the node list", repr(node)) for node in cluster.nodes}
    for key, value in cluster.settings:
        if not _LOCAL_SETTING.match(key):
            shared.add(_Setting(key, value))
    if not cluster.settings:
        # The parser lists no settings for a cluster.conf, so its text is compared, apart from the spacing.
        shared.add(_Setting("content", " ".join(cluster.text.split())))
    return frozenset(shared)


def _list_keys(settings: Iterable[_Setting]) -> str:
    keys = sorted({setting.key for setting in settings})
    listed = ", ".join(keys[:_MAX_LISTED_KEYS])
    return f"{listed} and more" if len(keys) > _MAX_LISTED_KEYS else listed
