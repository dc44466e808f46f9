"""Plan a cluster whose nodes have their own /etc/corosync/corosync.conf.

The installed corosync reads such a file unchanged, even if the file is invalid or contradicts the files of
other nodes. The plan only describes the file, so that a run can be evaluated and explained.
"""

import math
import re
from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import Any

from _mcast.assumptions import AssumptionCode
from _mcast.config.cluster import ClusterConfig, ClusterNode, Transport
from _mcast.config.etc_hosts import HOSTS_FILE, parse_hosts
from _mcast.scenario.cluster_config.cmap import effective_node_id
from _mcast.scenario.cluster_config.corosync_conf import examine
from _mcast.scenario.cluster_config.corosync_safety import has_quorum_device, unsafe_lines
from _mcast.scenario.cluster_config.sections import parse
from _mcast.scenario.sections.cluster_options import QuorumKeys
from _mcast.scenario.sections.tools import CorosyncSettings, CorosyncUse
from ..settings.boot_files import read_boot_files
from ..types.devices import PlanHost
from ..types.implementations import Made
from ..types.tool_use import Use
from .cluster_links import find_interface
from .corosync_fields import CorosyncFields, NodeConfiguration, ResolvedName, host_name
from .corosync_paths import CONFIG_FILE
from .corosync_settings import read_embedded_config, ring_settings
from .ring_names import resolve_ring_names

_ADDED_ADDRESS = re.compile(r"\ba\w* (?:add|replace) (?:local )?([0-9a-f.:]+)")
"""An address that a node's ``ip address`` command adds."""
_IDENTIFYING_FILES = (CONFIG_FILE, "/etc/hosts", "/etc/hostname")
_REPLACED_KEYS = frozenset(
    (
        *CorosyncSettings.model_fields,
        *QuorumKeys.model_fields,
        "two_node",
        "votes",
        "expected_votes",
        "except_",
    )
) - {"links"}
"""The scenario keys that have no effect if every node has a file."""


class NodeFile:
    """The corosync.conf of one node, and the node's own entry in the node list."""

    def __init__(self, use: Use[CorosyncUse], host: PlanHost) -> None:
        self._use = use
        self._devices = tuple(device for device in use.devices if device.owner == host.owner)
        commands = "\n".join(f"{command}\n{command.input}" for command in host.commands)
        self._added = set(_ADDED_ADDRESS.findall(commands))
        self._addresses: dict[str, list[str]] = {}
        files = dict(host.files)
        for entry in parse_hosts(files.get("/etc/hosts", "").splitlines()):
            self._addresses.setdefault(entry.name, []).append(str(entry.address))
        self.text = files[CONFIG_FILE]
        self.config = _parse(self.text)
        self.entry = self._find_entry(host)
        self.node_id = effective_node_id(self.config, self.entry) or 0

    def _find_entry(self, host: PlanHost) -> ClusterNode:
        """Find the node by its host name and then by its addresses, as corosync's find_local_node does."""
        names = [(node, name) for node in self.config.nodes for name in (node.name, node.address)]
        own_name = host_name(host).partition(".")[0]
        found = [node for node, name in names if name.partition(".")[0] == own_name]
        found += [
            node for node, name in names if self.interface(name) or self._added & {*self._resolve(name)}
        ]
        return found[0] if found else ClusterNode(address="")

    def _resolve(self, name: str) -> list[str]:
        return self._addresses.get(name.lower(), [name])

    def interface(self, name: str) -> str:
        """Return the node's interface that has an address or a name, or "" if there is no such interface."""
        found = (find_interface(self._devices, address) for address in self._resolve(name))
        return next((device.name for device in found if device), "")

    def describe(self, host: str, at_s: float) -> NodeConfiguration:
        """Return the facts about this file that the evaluation of a run needs."""
        config, addresses = self.config, dict(self.entry.links)
        links = config.knet.links if config.transport is Transport.KNET else config.knet.links[:1]
        return NodeConfiguration(
            host=host,
            at_s=at_s,
            node_id=self.node_id,
            name=self.entry.name,
            listed_ids=tuple(effective_node_id(config, node) or 0 for node in config.nodes),
            transport=config.transport,
            knet=replace(config.knet, links=links),
            interfaces=tuple(self.interface(addresses.get(link.number, "")) for link in links),
            quorum=config.quorum,
        )

    def settings(self, cluster: CorosyncFields) -> dict[str, Any]:
        """Return the file's settings by ``PlanCorosync`` field name, for the links of ``cluster``."""
        config = self.config
        if config.group is not None and config.group.version != cluster.version:
            config = replace(config, group=None)
        links = {link.number: link for link in config.knet.links}
        return {
            **ring_settings(self._use, CorosyncSettings(), config),
            "knet": replace(config.knet, links=tuple(links.get(n.number, n) for n in cluster.knet.links)),
            "two_node": config.two_node,
            "quorum": config.quorum,
            "expected_votes": config.expected_votes or sum(node.votes for node in config.nodes),
            "verbatim": config.settings,
        }


def read_node_files(use: Use[CorosyncUse], cluster: CorosyncFields) -> dict[str, NodeFile]:
    """Return the file with which each node first starts. Report the files that a lab cannot run."""
    found = {}
    for device in use.devices:
        if device.name not in cluster.hosts:
            continue
        host = _with_files_at(use, device, _first_start_s(use, cluster, device))
        if CONFIG_FILE not in dict(host.files):
            if host.init is not None:
                use.mistake("corosync", f'{host.owner} has no {CONFIG_FILE}; add it to its "init" files')
            continue
        if use.common["made"] is not Made.SYSTEM:
            _assume(use, "corosync", f'{CONFIG_FILE} of {host.owner} is only used with "tool: system"')
            continue
        found[host.name] = NodeFile(use, host)
        text = dict(device.files).get(CONFIG_FILE, "")  # the file of a step is checked with that step
        if text and (problem := describe_file_error(text, host.owner, cluster)):
            use.mistake("tool", problem)
    return found


def read_configurations(
    use: Use[CorosyncUse], cluster: CorosyncFields, first_files: Mapping[str, NodeFile]
) -> tuple[NodeConfiguration, ...]:
    """Describe the file with which each node first starts, and the files of later steps."""
    found = [file.describe(host, 0.0) for host, file in first_files.items()]
    for device in use.devices:
        if device.name not in cluster.hosts or cluster.made is not Made.SYSTEM:
            continue
        first_s = _first_start_s(use, cluster, device)
        for at_s in dict.fromkeys(at_s for at_s, _ in _file_steps(use, device) if at_s > first_s):
            host = _with_files_at(use, device, at_s)
            if CONFIG_FILE in dict(host.files):
                found.append(NodeFile(use, host).describe(host.name, at_s))
    return tuple(found)


def read_ring_names(
    use: Use[CorosyncUse], cluster: CorosyncFields, files: Mapping[str, NodeFile]
) -> tuple[ResolvedName, ...]:
    """Resolve the node list of each node's own file, or else of its embedded configuration."""
    has_steps = any(step.linux is not None and HOSTS_FILE in step.linux.files for _, step in use.steps)
    if not has_steps and not any(HOSTS_FILE in dict(device.files) for device in use.devices):
        return ()
    quiet = replace(use, errors=use.errors.scratch())  # the errors have been reported
    exceptions = {use.names.canonical(name): own for name, own in use.written.except_.items() if own.config}
    configs: dict[str, ClusterConfig | None] = {}
    for host in (device for device in use.devices if device.name in cluster.hosts):
        config = read_embedded_config(quiet, exceptions.get(host.name, use.written), (), cluster.hosts)
        configs[host.name] = files[host.name].config if host.name in files else config
        has_names = config is not None and any(node.names_by_link for node in config.nodes)
        if (
            has_names
            and host.name not in files
            and any(HOSTS_FILE in new for _, new in _file_steps(use, host))
        ):
            _assume(
                use,
                "config",
                f"the {HOSTS_FILE} that a step gives {host.owner} does not change its ring names",
            )
    return tuple(resolve_ring_names(use, cluster, configs))


def _selects(use: Use[CorosyncUse], name: str | None, host: PlanHost) -> bool:
    """Return whether the name in a step stands for a host, or for another interface of its node."""
    if name is None:
        return False
    names = use.names.several.get(name, (use.names.canonical(name),))
    return any(device.name in names for device in use.devices if device.owner == host.owner)


def _file_steps(use: Use[CorosyncUse], host: PlanHost) -> Iterator[tuple[float, Mapping[str, str]]]:
    for at_s, step in use.steps:
        if step.linux is not None and _selects(use, step.linux.node, host):
            yield at_s, step.linux.files


def _with_files_at(use: Use[CorosyncUse], host: PlanHost, at_s: float) -> PlanHost:
    files = dict(host.files)
    if host.init is not None:
        files.update(read_boot_files(host.init, use.errors.directory, _IDENTIFYING_FILES))
    for step_s, replaced in _file_steps(use, host):
        if step_s <= at_s:
            files.update(replaced)
    return replace(host, files=tuple(files.items()))


def _first_start_s(use: Use[CorosyncUse], cluster: CorosyncFields, host: PlanHost) -> float:
    """Return the time at which corosync first starts on a host, or infinity if it never starts."""
    start_s = cluster.start_of(host.name)
    for at_s, step in use.steps:
        if at_s <= start_s and _selects(use, step.stop_corosync, host):
            start_s = math.inf
        elif _selects(use, step.start_corosync, host):
            return min(start_s, at_s)
    return start_s


def describe_file_error(text: str, node: str, cluster: CorosyncFields) -> str:
    """State why a lab cannot run a node's corosync.conf. Return an empty string if it can."""
    for line, name in unsafe_lines(text):
        problem = f"line {line} of {CONFIG_FILE} on {node} ({name}) is not allowed in a lab"
        return f"{problem}; keep only totem, node list and quorum settings"
    if not has_quorum_device(text):
        return ""
    device = f"the quorum device in {CONFIG_FILE} on {node}"
    if not cluster.qnetd_host:
        return f'no node runs qnetd for {device}; name one with "quorum_device: NODE"'
    if dict(_parse(text).settings).get("quorum.device.net.tls") != "off":
        return f'{device} uses TLS, but a lab has no certificates; set "tls: off"'
    return ""


@lru_cache(maxsize=32)
def _parse(text: str) -> ClusterConfig:
    config = examine(parse(text, Path(CONFIG_FILE), []), Path(CONFIG_FILE), [])
    # The parser guesses udp for a file in the style of corosync 2, but corosync 3 defaults to knet.
    return config if config.is_transport_set else replace(config, transport=Transport.KNET)


def shared_settings(
    use: Use[CorosyncUse],
    cluster: CorosyncFields,
    files: Mapping[str, NodeFile],
    configurations: tuple[NodeConfiguration, ...],
) -> dict[str, Any]:
    """Return the settings of a cluster in which every node has a file. The most common file applies."""
    counts = Counter(file.text for file in files.values())
    usual = max(files.values(), key=lambda file: counts[file.text])
    # "links: up" must cover every link that any node has.
    links = {link.number: link for file in (*files.values(), usual) for link in file.config.knet.links}
    numbers = sorted(links) if usual.config.transport is Transport.KNET else sorted(links)[:1]
    planned = {link.number: cluster.endpoints(link) for link in cluster.knet.links}
    link_hosts = []
    for number in numbers:
        own = {host: file.interface(dict(file.entry.links).get(number, "")) for host, file in files.items()}
        defaults = zip(cluster.hosts, planned.get(number, cluster.hosts), strict=True)
        link_hosts.append(tuple(own[host] or default for host, default in defaults))
    knet = replace(cluster.knet, links=tuple(links[number] for number in numbers))
    settings = usual.settings(replace(cluster, knet=knet))
    settings["votes"] = tuple(files[host].entry.votes for host in cluster.hosts)
    replaced = use.written.model_fields_set & _REPLACED_KEYS
    # The server runs if any node has a device, and listens on the port of that node's file.
    devices = (usual.config.quorum.device, *(found.quorum.device for found in configurations))
    if device := next(filter(None, devices), None):
        settings["quorum"] = replace(usual.config.quorum, device=device)
        if use.written.quorum_device and use.written.quorum_device.model_fields_set <= {"on"}:
            replaced -= {"quorum_device"}
    else:
        settings["qnetd_host"] = ""
    for key in sorted(replaced):
        if key not in settings or settings[key] != getattr(cluster, key):
            _assume(
                use, key.rstrip("_"), f"this key is ignored, because every node has its own {CONFIG_FILE}"
            )
    return settings | {"link_hosts": tuple(link_hosts)}


def _assume(use: Use[CorosyncUse], key: str, reason: str) -> None:
    use.errors.assume(("traffic", use.common["name"], key), AssumptionCode.CLUSTER_SETTING, reason)
