"""Edit a cluster configuration. The results are equivalent files without comments and secrets."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

from multicast_harness._internal.scenario.cluster_config.cluster_conf import elements
from multicast_harness._internal.scenario.cluster_config.old_versions import CURRENT_VERSION, for_version
from multicast_harness._internal.scenario.cluster_config.read import normalise, read
from multicast_harness._internal.scenario.cluster_config.redaction import (
    format_elements,
    format_sections,
    without_secrets,
)
from multicast_harness._internal.scenario.cluster_config.sections import Entry, Section, parse
from multicast_harness._internal.site.cluster import ClusterConfig, ClusterNode, Program
from multicast_harness._internal.site.corosync_keys import CMAN_ROOT, key_names

_FILE = Path("corosync.conf")


def resolved_text(config: ClusterConfig) -> str:
    """Return the text of a configuration in its own format.

    A corosync.conf gets the addresses that have replaced its host names.
    """
    if config.program is Program.CMAN:
        return without_secrets(config.text) + "\n"
    return _format(_resolved_sections(config))


def corosync_text(config: ClusterConfig) -> str:
    """Return a configuration of either format as a corosync.conf that has a node list and a quorum provider.

    The file is written for the configuration's own version of corosync.
    """
    root = _cman_sections(config) if config.program is Program.CMAN else _resolved_sections(config)
    if not _nodes(root):
        _add_node_list(root, config)
    if config.major_version < CURRENT_VERSION:
        # With corosync 1, cman or Pacemaker counts the votes.
        _set(_child(root, "quorum"), "provider", "corosync_votequorum")
    return _format(root)


def with_version(config: ClusterConfig, version: int | None) -> ClusterConfig:
    """Return a configuration with another config_version. None leaves the version as it is."""
    if config.program is Program.CMAN:
        cluster = elements(normalise(config.text)[0], _FILE)
        if version is not None:
            cluster.attributes["config_version"] = str(version)
        text = format_elements(cluster)
    else:
        root = _resolved_sections(config)
        if version is not None:
            for totem in root.named("totem"):
                _set(totem, "config_version", str(version))
        text = _format(root)
    edited = read(text, _FILE)
    if config.program is Program.CMAN or not any(node.links for node in edited.nodes):
        edited = replace(edited, nodes=config.nodes)  # The file does not contain the resolved nodes.
    return for_version(edited, config.major_version)


def with_link(config: ClusterConfig, number: int, addresses: Sequence[str]) -> ClusterConfig:
    """Return a configuration with a further link, given the address of each entry of the node list."""
    root = _resolved_sections(config)
    for node, address in zip(_nodes(root), addresses, strict=True):
        _set(node, f"ring{number}_addr", address)
    return for_version(read(_format(root), _FILE), config.major_version)


def _format(root: Section) -> str:
    return format_sections(root) + "\n"


def _resolved_sections(config: ClusterConfig) -> Section:
    root = parse(normalise(config.text)[0], _FILE, [])
    # A file for corosync 2 may have no node list, although its nodes are known.
    for section, node in zip(_nodes(root), config.nodes, strict=False):
        _set_identity(section, node)
    for path, section in root.walk():
        if path == "quorum.device.net" and config.quorum.device is not None:
            _set(section, "host", config.quorum.device.host)
    return root


def _set_identity(section: Section, node: ClusterNode) -> None:
    for number, address in node.addresses:
        _set(section, f"ring{number}_addr", address)
    if node.name:
        _set(section, "name", node.name)


def _add_node_list(root: Section, config: ClusterConfig) -> None:
    """Add a node list, which replaces the ``member`` sections and the ID that each node sets for itself."""
    for totem in root.named("totem"):
        totem.entries = [entry for entry in totem.entries if entry.key != "nodeid"]
        for interface in totem.named("interface"):
            interface.sections.clear()
    node_list = _child(root, "nodelist")
    for node in config.nodes:
        section = Section(name="node", line=node_list.line, column=1)
        node_list.sections.append(section)
        _set_identity(section, node)
        _set(section, "quorum_votes", str(node.votes))
        if node.node_id:
            _set(section, "nodeid", str(node.node_id))


def _cman_sections(config: ClusterConfig) -> Section:
    """Return the totem and quorum sections with which corosync behaves as it does under cman."""
    root = Section(name="", line=1, column=1)
    totem = _child(root, "totem")
    for element in elements(normalise(config.text)[0], _FILE).find("totem"):
        for key, value in element.attributes.items():
            if key in key_names(f"{CMAN_ROOT}.totem"):
                _set(totem, key, " ".join(value.split()))
    _set(totem, "version", "2")
    _set(totem, "cluster_name", " ".join(config.name.split()))
    _set(totem, "config_version", str(config.version or 0))
    _set(totem, "transport", config.transport.value)
    _set(totem, "token", str(round(config.token_s * 1000)))
    _set(totem, "token_coefficient", "0")
    _set(totem, "token_retransmits_before_loss_const", str(config.times.retransmits_before_loss))
    interface = _child(totem, "interface")
    _set(interface, "ringnumber", "0")
    _set(interface, "mcastport", str(config.port))
    if config.broadcast:
        _set(interface, "broadcast", "yes")
    elif config.transport.needs_multicast:
        _set(interface, "mcastaddr", config.rings[0].group)
        _set(interface, "ttl", str(config.ttl))
    quorum = _child(root, "quorum")
    if config.two_node:
        _set(quorum, "two_node", "1")
        _set(quorum, "wait_for_all", "0")  # Only votequorum makes two_node wait for both nodes.
    elif config.expected_votes:
        _set(quorum, "expected_votes", str(config.expected_votes))
    return root


def _child(parent: Section, name: str) -> Section:
    """Return the first subsection with a name, which is appended if there is none."""
    for section in parent.named(name):
        return section
    lines = [child.line for child in parent.sections] + [entry.line for entry in parent.entries]
    section = Section(name=name, line=max(lines, default=parent.line), column=1)
    parent.sections.append(section)
    return section


def _nodes(root: Section) -> list[Section]:
    return [section for path, section in root.walk() if path == "nodelist.node"]


def _set(section: Section, key: str, value: str) -> None:
    if section.last(key) is None:
        line = max((entry.line for entry in section.entries), default=section.line)
        section.entries.append(Entry(key=key, value=value, line=line, column=1))
    section.entries = [
        replace(entry, value=value) if entry.key == key else entry for entry in section.entries
    ]
