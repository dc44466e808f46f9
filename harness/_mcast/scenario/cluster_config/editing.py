"""Edit a cluster configuration, and translate it for the installed corosync.

An edit changes single lines of the user's text, so the result keeps its comments, host names and secrets.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from _mcast.config.cluster import ClusterConfig, ClusterNode, Program
from _mcast.config.corosync_keys import CMAN_ROOT, key_names
from .cluster_conf import elements
from .cmap import flatten, link_number
from .old_versions import CURRENT_VERSION, for_version
from .read import normalise, read
from .redaction import format_sections
from .sections import ConfigEntry, Section, parse

_FILE = Path("corosync.conf")
_CMAN_VERSION = re.compile(r"""(<cluster\b[^>]*?\bconfig_version\s*=\s*["'])[^"']*""")


class _LineEditor:
    """Collects changes to the lines of a corosync.conf. The sections keep their original line numbers."""

    def __init__(self, text: str) -> None:
        self.root = parse(text, _FILE, [])
        self._original = text.splitlines()
        self._lines = [[line] for line in self._original]

    @property
    def text(self) -> str:
        """The edited text."""
        return "".join(f"{line}\n" for lines in self._lines for line in lines)

    def set(self, section: Section, key: str, value: str | None) -> None:
        """Change or add an entry. None removes it."""
        entries = [entry for entry in section.entries if entry.key == key]
        for entry in entries:
            indent = self._original[entry.line - 1][: entry.column - 1]
            self._lines[entry.line - 1][0:1] = [] if value is None else [f"{indent}{key}: {value}"]
        if value is not None and not entries:
            self.append(section, [f"{key}: {value}"])

    def append(self, section: Section, lines: Sequence[str]) -> None:
        """Insert lines after the last entry of a section."""
        last: ConfigEntry | Section = section.entries[-1] if section.entries else section
        indent = self._original[last.line - 1][: last.column - 1]
        self._lines[last.line - 1] += (f"{indent}{line}" for line in lines)

    def remove(self, section: Section) -> None:
        """Remove a section with its subsections."""
        depth = 0
        for index in range(section.line - 1, len(self._lines)):
            words = self._original[index].strip()
            self._lines[index] = []
            if not words.startswith("#"):
                depth += words.endswith("{") - (words == "}")
            if depth == 0:
                return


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
    return format_sections(root) + "\n"


def file_text(config: ClusterConfig) -> str:
    """Return the text of a configuration as it is stored on a node. It may contain secrets."""
    if config.xml_declaration:
        return config.xml_declaration + config.text.lstrip(" ")
    return config.text


def key_file(config: ClusterConfig) -> str:
    """Return the path of the key that corosync reads, or an empty string if it reads none."""
    if config.program is Program.CMAN or config.knet.cipher == config.knet.hash == "none":
        return ""
    settings = flatten(parse(config.text, _FILE, []))
    if "totem.keyfile" in settings:
        return settings["totem.keyfile"].value
    return "" if "totem.key" in settings else "/etc/corosync/authkey"


def text_with_version(config: ClusterConfig, version: str) -> str:
    """Return the text of a configuration with another value of config_version."""
    if config.program is Program.CMAN:
        return _CMAN_VERSION.sub(lambda match: match[1] + version, file_text(config), count=1)
    return text_with_settings(config, {"totem.config_version": version})


def text_with_settings(config: ClusterConfig, settings: Mapping[str, str | None]) -> str:
    """Return a corosync.conf with other values for some cmap keys. None removes a key.

    The keys must belong to ``totem``, to ``quorum`` or to ``totem.interface.0``.
    """
    editor = _LineEditor(config.text)
    first_link: list[str] = []
    for name, value in settings.items():
        path, _, key = name.replace(".0.", ".").rpartition(".")
        sections = [each for found, each in editor.root.walk() if found == path and not link_number(each)]
        holders = [section for section in sections if section.last(key)]
        for section in holders or sections[:1]:
            editor.set(section, key, value)
        if path == "totem.interface" and not sections and value is not None:
            first_link.append(f"  {key}: {value}")
    if first_link:
        editor.append(_child(editor.root, "totem"), ["interface {", *first_link, "}"])
    return editor.text


def with_version(config: ClusterConfig, version: int | None) -> ClusterConfig:
    """Return a configuration with another config_version. None leaves the version as it is."""
    if version is None or version == config.version:
        return config
    settings = config.settings
    if config.program is Program.COROSYNC:
        settings = tuple((dict(settings) | {"totem.config_version": str(version)}).items())
    text, _ = normalise(text_with_version(config, str(version)))
    return replace(config, version=version, settings=settings, text=text)


def with_link(config: ClusterConfig, number: int, addresses: Sequence[str]) -> ClusterConfig:
    """Return a configuration with a further link, given the address of each entry of the node list."""
    editor = _LineEditor(config.text)
    nodes = []
    for section, node, address in zip(_nodes(editor.root), config.nodes, addresses, strict=True):
        editor.set(section, f"ring{number}_addr", address)
        if section.last("name") is None:  # Corosync requires the names if there are several links.
            editor.set(section, "name", node.name or node.address)
        links = tuple(sorted((*node.addresses, (number, address))))
        nodes.append(replace(node, address=links[0][1], links=links))
    edited = _parse_like(editor.text, config)
    return replace(edited, nodes=tuple(nodes), quorum=config.quorum)  # The text does not resolve the names.


def _parse_like(text: str, config: ClusterConfig) -> ClusterConfig:
    """Parse a file with the defaults of the corosync that runs ``config``."""
    parsed = for_version(read(text, _FILE), config.major_version)
    return replace(parsed, default_token_s=config.default_token_s)


def without_device(config: ClusterConfig) -> ClusterConfig:
    """Return a configuration without its quorum device."""
    editor = _LineEditor(config.text)
    for path, section in editor.root.walk():
        if path == "quorum.device":
            editor.remove(section)
    return replace(_parse_like(editor.text, config), nodes=config.nodes)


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
        section.entries.append(ConfigEntry(key=key, value=value, line=line, column=1))
    section.entries = [
        replace(entry, value=value) if entry.key == key else entry for entry in section.entries
    ]
