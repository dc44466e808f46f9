"""Change the cluster configuration from multicast to a unicast transport."""

import re

from _mcast.config.cluster import ClusterConfig, Program, Transport
from _mcast.scenario.cluster_config.old_versions import CURRENT_VERSION
from _mcast_site.ingest.load import Site
from ..needs.cluster_versions import installed_version
from .cluster import ALL_NODES, copies_of, parse_copy, with_setting
from .files import NoPatchError, PlannedFiles

_MULTICAST_KEYS = frozenset({"mcastaddr", "broadcast", "ttl"})
"""The settings of an interface that only multicast uses. Corosync rejects a TTL with any other transport."""
_CMAN_TAG = re.compile(r"<cman\b[^>]*")
_CMAN_TRANSPORT = re.compile(r"""\s+(?:transport|broadcast)\s*=\s*(["']).*?\1""")
_CMAN_VERSION = re.compile(r"""(<cluster\b[^>]*?\bconfig_version\s*=\s*["'])(\d+)""")
_FIRST_WITH_NODE_LIST = 2


def unicast_transports(site: Site, config: ClusterConfig) -> list[Transport]:
    """Return the unicast transports that a site's corosync can run, best first."""
    installed = installed_version(site)
    has_knet = installed.is_evident and installed.major >= CURRENT_VERSION
    if has_knet and all(node.node_id for node in config.nodes):  # Kronosnet does not derive node IDs.
        return [Transport.KNET, Transport.UDPU]
    return [Transport.UDPU]


def change_transport(files: PlannedFiles, config: ClusterConfig, transport: Transport) -> None:
    """Edit all copies of the configuration. ``config`` provides the nodes. Raises NoPatchError."""
    copies = copies_of(files, config.program)
    if not copies:
        raise NoPatchError(f"the input has no {config.file_name}")
    texts = {member: files.text(member) for member in copies}
    for member, text in texts.items():
        if config.program is Program.CMAN:
            versions = [int(match[2]) for match in map(_CMAN_VERSION.search, texts.values()) if match]
            edited = _cman_text(text, max(versions, default=0) + 1)
        else:
            edited = _corosync_text(text, config, transport)
        files.update(member, edited, member.host or ALL_NODES)


def _corosync_text(text: str, config: ClusterConfig, transport: Transport) -> str:
    root, lines = parse_copy(text), text.split("\n")
    obsolete: set[int] = set()
    for path, section in root.walk():
        if path == "totem.interface":
            obsolete.update(entry.line for entry in section.entries if entry.key in _MULTICAST_KEYS)
    text = "\n".join(line for number, line in enumerate(lines, 1) if number not in obsolete)
    text = with_setting(text, "totem", "transport", transport.value)
    if any(root.named("nodelist")):
        return text
    if config.major_version < _FIRST_WITH_NODE_LIST or len(config.rings) > 1:
        raise NoPatchError("the addresses of the nodes must be added to corosync.conf manually")
    # Without a node ID, corosync keeps deriving it from the address.
    node_list = ["nodelist {"]
    for node in config.nodes:
        node_list += ["  node {", f"    ring0_addr: {node.address}", "  }"]
    return "\n".join((text.rstrip("\n"), "", *node_list, "}", ""))


def _cman_text(text: str, version: int) -> str:
    """Return a cluster.conf with the transport udpu and another config_version."""
    attribute = f'transport="{Transport.UDPU}"'
    if tag := _CMAN_TAG.search(text):
        attributes = _CMAN_TRANSPORT.sub("", tag[0].removeprefix("<cman"))
        text = f"{text[: tag.start()]}<cman {attribute}{attributes}{text[tag.end() :]}"
    else:
        text = text.replace("</cluster>", f"  <cman {attribute}/>\n</cluster>")
    return _CMAN_VERSION.sub(rf"\g<1>{version}", text, count=1)
