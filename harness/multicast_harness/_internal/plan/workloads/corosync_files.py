"""Plan a cluster whose nodes have their own /etc/corosync/corosync.conf.

The installed corosync reads such a file unchanged, even if the file is invalid or contradicts the files of
other nodes. The plan only describes the file, so that a run can be evaluated and explained.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from multicast_harness._internal.assumptions import AssumptionCode
from multicast_harness._internal.plan.types.devices import PlanHost
from multicast_harness._internal.plan.types.implementations import Made
from multicast_harness._internal.plan.types.tool_use import Use
from multicast_harness._internal.plan.workloads.cluster_links import find_interface
from multicast_harness._internal.plan.workloads.corosync_fields import CONFIG_FILE, CorosyncFields, host_name
from multicast_harness._internal.plan.workloads.corosync_settings import ring_settings
from multicast_harness._internal.scenario.cluster_config.cmap import effective_node_id
from multicast_harness._internal.scenario.cluster_config.corosync_conf import examine
from multicast_harness._internal.scenario.cluster_config.corosync_safety import (
    has_quorum_device,
    unsafe_lines,
)
from multicast_harness._internal.scenario.cluster_config.sections import parse
from multicast_harness._internal.scenario.sections.cluster_options import QuorumKeys
from multicast_harness._internal.scenario.sections.tools import CorosyncSettings, CorosyncUse
from multicast_harness._internal.site.cluster import ClusterConfig, ClusterNode, Transport

_ADDED_ADDRESS = re.compile(r"\ba\w* (?:add|replace) (?:local )?([0-9a-f.:]+)")
"""An address that a node's ``ip address`` command adds."""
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
        for line in files.get("/etc/hosts", "").splitlines():
            words = line.partition("#")[0].split()
            for name in words[1:]:
                self._addresses.setdefault(name, []).append(words[0])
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
        return self._addresses.get(name, [name])

    def interface(self, name: str) -> str:
        """Return the node's interface that has an address or a name, or "" if there is no such interface."""
        found = (find_interface(self._devices, address) for address in self._resolve(name))
        return next((device.name for device in found if device), "")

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
    """Return the files that the installed corosync uses, by host. Report the files that a lab cannot run."""
    found = {}
    for host in use.devices:
        if host.name not in cluster.hosts or CONFIG_FILE not in dict(host.files):
            continue
        if use.common["made"] is not Made.SYSTEM:
            _assume(use, "corosync", f'{CONFIG_FILE} of {host.owner} is only used with "tool: system"')
            continue
        found[host.name] = NodeFile(use, host)
        if problem := describe_file_error(found[host.name].text, host.owner, cluster):
            use.mistake("tool", problem)
    return found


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


def describe_unchecked_links(text: str, node: str, cluster: CorosyncFields) -> str:
    """State that a later file changes the links that a run is evaluated for, or return an empty string."""
    config, planned = _parse(text), {link.number for link in cluster.knet.links}
    if config.transport is cluster.transport and {link.number for link in config.knet.links} <= planned:
        return ""
    return (
        f"this file changes the transport or adds a link on {node}, but link expectations and explanations "
        "cover only the links of the initial configuration"
    )


def _parse(text: str) -> ClusterConfig:
    config = examine(parse(text, Path(CONFIG_FILE), []), Path(CONFIG_FILE), [])
    # The parser guesses udp for a file in the style of corosync 2, but corosync 3 defaults to knet.
    return config if config.is_transport_set else replace(config, transport=Transport.KNET)


def shared_settings(
    use: Use[CorosyncUse], cluster: CorosyncFields, files: Mapping[str, NodeFile]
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
    devices = (file.config.quorum.device for file in (usual, *files.values()))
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
    use.mistakes.assume(("traffic", use.common["name"], key), AssumptionCode.CLUSTER_SETTING, reason)
