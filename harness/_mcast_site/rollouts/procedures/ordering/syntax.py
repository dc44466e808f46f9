"""Parse the steps of a rollout. docs/reference/rehearsals.md describes the syntax."""

import difflib
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from _mcast.config.cluster import ClusterConfig
from _mcast.name_matching import format_names
from _mcast.scenario.cluster_config.editing import with_version
from _mcast.scenario.source import duration
from _mcast.text import split_at
from _mcast_site.changes.needs.state import SiteState, cluster_nodes, is_same_config
from _mcast_site.model.names import match_device_name
from . import differences
from .config_versions import version_number
from .steps import Operation, RolloutStep, StepAction

COROSYNC_CONF, CLUSTER_FW, SERVICES = "corosync.conf", "cluster.fw", "ceph.conf"
_CLUSTER_FILES = (COROSYNC_CONF, "cluster.conf")
MAX_WAIT_S = 3600.0
_RESTART_S = 90.0
"""The default time for which a restarting device is off, which is longer than any watchdog's timeout."""
_COROSYNC_ACTIONS = {"restart": StepAction.RESTART, "stop": StepAction.STOP, "start": StepAction.START}
_HA_ACTIONS = {"stop": StepAction.DISARM, "start": StepAction.ARM}
_HOST_PARTS = {
    "network": StepAction.NETWORK,
    "firewall": StepAction.FIREWALL,
    "cables": StepAction.CABLES,
    "duplicates": StepAction.DUPLICATES,
}
_NUMBERING = re.compile(r"\s*(?:\d+[.)]|[-*\u2022])\s+")
_VERBS = ("apply", "revert", "reload", "restart", "stop", "start", "power", "wait")
_FORMS = {
    "apply": "apply DEVICE..., apply SWITCH for HOST, apply HOST network, or apply corosync.conf on NODE...",
    "reload": "reload corosync",
    "restart": "restart corosync on NODE..., or restart DEVICE [for DURATION]",
    "stop": "stop corosync on NODE..., or stop ha",
    "start": "start corosync on NODE..., or start ha",
    "power": "power off DEVICE..., or power on DEVICE...",
    "wait": "wait DURATION",
}


class InvalidStepError(ValueError):
    """Raised when a step is invalid."""


def split_step(line: str) -> list[str]:
    """Return the words of a step, without its comment and its list marker. Raises InvalidStepError."""
    if marker := _NUMBERING.match(line):
        line = line[marker.end() :]
    try:
        words = shlex.split(line, comments=True)
    except ValueError:
        raise InvalidStepError("a quote is not closed") from None
    return [word.rstrip(",") for word in words if word != ","]


def source_folders(words: Sequence[str]) -> Iterator[str]:
    """Yield the folders from which the parts of a step take their configurations."""
    for part in split_at(words, "+"):
        match part:
            case [verb, *_, "from", folder] if verb.lower() == "apply":
                yield folder


def _is_device_restart(part: Sequence[str]) -> bool:
    """Return whether a part of a step restarts whole devices, and not only corosync."""
    if len(part) < 2:
        return False
    verb, subject = part[0].lower(), part[1].lower()
    return verb == "restart" and subject != "corosync"


def _split_duration(words: Sequence[str]) -> tuple[Sequence[str], float]:
    """Return the devices in "DEVICE... [for DURATION]", and the time for which they are off."""
    match words:
        case [*devices, "for", length] if devices:
            return devices, _duration(length)
        case _:
            return words, _RESTART_S


def _expand_all(words: Sequence[str], state: SiteState) -> list[str]:
    """Replace the word "all" with the names of the nodes that a state's cluster configuration lists."""
    names: list[str] = []
    for word in words:
        if word == "all":
            names += _listed_nodes(state)
        else:
            names.append(word)
    return list(dict.fromkeys(names))


def _listed_nodes(state: SiteState) -> list[str]:
    """Return the nodes that appear in their own corosync.conf."""
    return [node for node, config in state.files.items() if node in cluster_nodes(config)]


class StepParser:
    """Resolves steps against the state in which they are performed. ``folders`` holds further versions."""

    def __init__(
        self, old: SiteState, new: SiteState, folders: Mapping[str, SiteState] | None = None
    ) -> None:
        self.old, self.new = old, new
        self._folders = folders or {}
        self._switches: list[str] = []
        self._hosts: list[str] = []
        for state in (old, new, *self._folders.values()):
            self._switches += [name for name in state.switches if name not in self._switches]
            self._hosts += [name for name in state.hosts if name not in self._hosts]

    def parse(self, words: Sequence[str], state: SiteState) -> list[RolloutStep]:
        """Return the step, or the several steps of a restart. Raises InvalidStepError."""
        text = shlex.join(words)
        if len(words) == 2 and words[0].lower() == "wait":
            return [RolloutStep(text=text, hold_s=_duration(words[1]))]
        parts = split_at(words, "+")
        if any(_is_device_restart(part) for part in parts):
            return self._restart(parts, state)
        operations: list[Operation] = []
        for part in parts:
            operations += self._operations(part, state)
        return [RolloutStep(text=text, operations=tuple(operations))]

    def _restart(self, parts: Sequence[Sequence[str]], state: SiteState) -> list[RolloutStep]:
        """Return the steps that power devices off and on. The other parts accompany the first step."""
        names_by_duration: dict[float, list[str]] = {}
        other_words: list[str] = []
        for part in parts:
            if _is_device_restart(part):
                _verb, *arguments = part
                device_words, length_s = _split_duration(arguments)
                devices = self._devices(device_words, state)
                names_by_duration.setdefault(length_s, []).extend(devices)
            else:  # These words continue the "power off" step, so each part keeps its separator.
                other_words += ("+", *part)
        return self._power_cycle(names_by_duration, other_words, state)

    def _power_cycle(
        self, names_by_duration: Mapping[float, Sequence[str]], other_words: Sequence[str], state: SiteState
    ) -> list[RolloutStep]:
        """Return one step that turns all devices off, and a step for each time at which some return."""
        all_names: list[str] = []
        for names in names_by_duration.values():
            all_names += names
        steps = self.parse(["power", "off", *all_names, *other_words], state)
        # Each step lasts until the next devices return.
        elapsed_s = 0.0
        for length_s, names in sorted(names_by_duration.items()):
            steps[-1] = replace(steps[-1], hold_s=length_s - elapsed_s)
            steps += self.parse(["power", "on", *names], state)
            elapsed_s = length_s
        return steps

    def _operations(self, words: Sequence[str], state: SiteState) -> list[Operation]:
        """Return the operations of one part of a step. Keywords may have any case, but names keep theirs."""
        match [word.lower() for word in words]:
            case ["apply", _, *_]:
                subjects, source = self._split_source(words[1:])
                return self._apply(subjects, state, source)
            case ["revert", _, *_]:
                return self._apply(words[1:], state, self.old, is_rollback=True)
            case ["reload", "corosync"]:
                return [Operation(action=StepAction.RELOAD)]
            case [verb, "ha"] if verb in _HA_ACTIONS:
                return [Operation(action=_HA_ACTIONS[verb])]
            case [verb, "corosync", "on", _, *_] if verb in _COROSYNC_ACTIONS:
                node_words = words[3:]
                return self._corosync_operations(_COROSYNC_ACTIONS[verb], node_words, state)
            case ["power", "off" | "on" as position, _, *_]:
                devices = self._devices(words[2:], state)
                return list(self._power(devices, state, turns_on=position == "on"))
            case _:
                first_word = words[0] if words else ""
                raise _syntax_error(first_word)

    def _split_source(self, words: Sequence[str]) -> tuple[Sequence[str], SiteState]:
        """Return the subjects in "SUBJECT... [from FOLDER]", and the state from which they are taken."""
        match words:
            case [*subjects, "from", folder] if subjects:
                return subjects, self._folders[folder]
            case _:
                return words, self.new

    def _corosync_operations(
        self, action: StepAction, words: Sequence[str], state: SiteState
    ) -> list[Operation]:
        """Return the operations that start, stop or restart corosync on the nodes that ``words`` names."""
        if action is StepAction.START:
            eligible = [node for node in _listed_nodes(state) if node not in state.running]
        else:
            eligible = list(state.running)
        operations = []
        for node in self._nodes(words, eligible):
            if action is StepAction.START and node in state.running:
                raise InvalidStepError(f"corosync is already running on {node}")
            if action is StepAction.STOP and node not in state.running:
                raise InvalidStepError(f"corosync is already stopped on {node}")
            operations.append(Operation(action=action, device=node))
        return operations

    def _power(self, names: Sequence[str], state: SiteState, *, turns_on: bool) -> Iterator[Operation]:
        for name in names:
            if not turns_on:
                yield Operation(action=StepAction.POWER_OFF, device=name)
                continue
            yield Operation(action=StepAction.POWER_ON, device=name)
            if name in _listed_nodes(state):  # A node starts corosync when it boots.
                yield Operation(action=StepAction.START, device=name)

    def _apply(
        self, words: Sequence[str], state: SiteState, source: SiteState, *, is_rollback: bool = False
    ) -> list[Operation]:
        """Return the operations that take the parts which ``words`` names from ``source``."""
        match list(words):
            case [file, "on", *names] if file in _CLUSTER_FILES and names:
                config = self._config(state, source, is_rollback=is_rollback)
                nodes = self._nodes(names, all_nodes=list(cluster_nodes(config)))
                return [Operation(action=StepAction.COPY, device=node, config=config) for node in nodes]
            case [switch, "for", *hosts] if hosts:
                return [self._ports_of_hosts(switch, hosts, state, source)]
            case [switch, "additions"]:
                name = self._resolve(switch, self._switches, "switch")
                subjects = differences.additions(state, source, name)
                return [Operation(action=StepAction.SWITCH, device=name, source=source, subjects=subjects)]
            case [*hosts, part] if part in _HOST_PARTS and hosts:
                return list(self._host_operations(_HOST_PARTS[part], hosts, source))
            case _:
                return self._whole_files_and_devices(words, state, source, is_rollback=is_rollback)

    def _host_operations(
        self, action: StepAction, words: Sequence[str], source: SiteState
    ) -> Iterator[Operation]:
        """Yield an operation for each host that ``words`` names."""
        for word in _expand_all(words, source):
            host = self._resolve(word, list(source.hosts), "host")
            yield Operation(action=action, device=host, source=source)

    def _whole_files_and_devices(
        self, words: Sequence[str], state: SiteState, source: SiteState, *, is_rollback: bool
    ) -> list[Operation]:
        """Return the operations for a list in which each word names a file of the cluster or a device."""
        operations: list[Operation] = []
        for word in _expand_all(words, source):
            if word in _CLUSTER_FILES:
                operations += distribute(state, self._config(state, source, is_rollback=is_rollback))
            elif word == CLUSTER_FW:
                operations.append(Operation(action=StepAction.SHARED_FIREWALL, source=source))
            elif word in {SERVICES, "keepalived.conf"}:
                operations.append(Operation(action=StepAction.SERVICES, source=source))
            else:
                operations += self._whole_device(self._device(word), state, source)
        return operations

    def _ports_of_hosts(
        self, switch: str, hosts: Sequence[str], state: SiteState, source: SiteState
    ) -> Operation:
        """Return the operation that changes only the ports of a switch which lead to some hosts."""
        name = self._resolve(switch, self._switches, "switch")
        subjects: frozenset[str] = frozenset()
        for word in _expand_all(hosts, source):
            host = self._resolve(word, self._hosts, "host")
            subjects |= differences.ports_for(state, source, name, host)
        return Operation(action=StepAction.SWITCH, device=name, source=source, subjects=subjects)

    def _whole_device(self, name: str, state: SiteState, source: SiteState) -> Iterator[Operation]:
        if name in self._switches:
            yield Operation(action=StepAction.SWITCH, device=name, source=source)
            return
        if differences.cables_differ(state, source, name):
            yield Operation(action=StepAction.CABLES, device=name, source=source)
        if differences.network_differs(state, source, name):
            yield Operation(action=StepAction.NETWORK, device=name, source=source)
        if differences.firewall_differs(state, source, name):
            yield Operation(action=StepAction.FIREWALL, device=name, source=source)

    def _config(self, state: SiteState, source: SiteState, *, is_rollback: bool) -> ClusterConfig:
        return raised_version(source.config, state) if is_rollback else source.config

    def _nodes(self, words: Sequence[str], all_nodes: Sequence[str]) -> list[str]:
        """Return the nodes that some words name. The single word "all" stands for ``all_nodes``."""
        if list(words) == ["all"]:
            return list(all_nodes)
        return [self._resolve(word, self.old.setting.nodes, "node") for word in words]

    def _devices(self, words: Sequence[str], state: SiteState) -> list[str]:
        return [self._device(word) for word in _expand_all(words, state)]

    def _device(self, word: str) -> str:
        return self._resolve(word, [*self._switches, *self._hosts], "device")

    def _resolve(self, word: str, names: Sequence[str], kind: str) -> str:
        if name := match_device_name(word, names):
            return name
        raise InvalidStepError(f'"{word}" is not a {kind}{_suggestion(word, names)}')


def distribute(state: SiteState, config: ClusterConfig) -> list[Operation]:
    """Return the operations that install a corosync.conf on all nodes, as the cluster's own tools do."""
    if state.setting.is_proxmox:
        return [Operation(action=StepAction.DISTRIBUTE, config=config)]
    nodes = (node for node in cluster_nodes(config) if node not in state.off)
    return [Operation(action=StepAction.COPY, device=node, config=config) for node in nodes]


def raised_version(config: ClusterConfig, state: SiteState) -> ClusterConfig:
    """Return an earlier configuration with a config_version that the nodes accept in a state."""
    installed = [*state.files.values(), state.shared_config]
    newest = max(installed, key=version_number)
    if newest.version is None or newest is config:
        return config
    # If the newest file already has the wanted settings, no further version is needed.
    if is_same_config(with_version(config, newest.version), newest):
        return newest
    return with_version(config, newest.version + 1)


def _syntax_error(first_word: str) -> InvalidStepError:
    """Return the error for a step that has none of the known forms."""
    verb = first_word.lower()
    if verb not in _VERBS:
        return InvalidStepError(f'"{first_word}" is not a step{_suggestion(first_word, _VERBS)}')
    if verb == "revert":
        verb = "apply"  # Both verbs take the same arguments.
    return InvalidStepError(f"the step is incomplete or has extra words; write {_FORMS[verb]}")


def _duration(text: str) -> float:
    with suppress(ValueError):
        length_s = duration.parse(text)
        if 0 < length_s <= MAX_WAIT_S:
            return length_s
    raise InvalidStepError(f'"{text}" is not a duration of up to one hour, such as 30s or 5m')


def _suggestion(word: str, names: Sequence[str]) -> str:
    """Return the end of an error message, with the name that is closest to a word or else with all names."""
    close_matches = difflib.get_close_matches(word.lower(), names, n=1)
    if close_matches:
        return f'; did you mean "{close_matches[0]}"?'
    return f"; use one of: {format_names(names)}"
